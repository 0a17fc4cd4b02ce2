/*
 * index_refill.h - computes the entries of an index again, in place.
 *
 * Unlike REINDEX, this keeps the index's id, and so its OID and its tablets. But every entry is an
 * ordinary write of the transaction, so the index must be small. Thread: the transaction's.
 */
#ifndef MRD_SQL_DDL_INDEX_REFILL_H
#define MRD_SQL_DDL_INDEX_REFILL_H

#include "sql/exec/exec_guest.h"

struct refill_options {
    struct txn *txn;
    const struct catalog *catalog;
    const char *database; /* its name, as functions see it */
    const struct guest_factory *guests;
    uint32_t lender; /* see load_usage.h */
    const bool *cancel;
};

/* Nobody else may use the table. Fails with 54000 if the index is too large. After any failure the
 * caller must undo the writes. */
enum status index_refill(const struct refill_options *o, const struct table *t,
                         const struct index *ix, struct err *err) MRD_CHECKED;

#endif
