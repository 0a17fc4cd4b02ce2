/*
 * digest.h - compares a restored table with its source by digests of its rows and indexes (RT9).
 *
 * One side reads the source again and works out the keys and values that it should become. The
 * other side reads what is stored. No function of a user runs, because its results may vary. So
 * if an index of a table calls one, the table's expression and partial indexes are left to CHECK
 * TABLE.
 *
 * Thread: the source's.
 */
#ifndef MRD_SQL_RECOVERY_RESTORE_DIGEST_H
#define MRD_SQL_RECOVERY_RESTORE_DIGEST_H

#include "sql/recovery/restore/rows.h"

struct restore_comparison {
    struct txn_space *space;
    const bool *stop;
    struct restore_source *source;
    struct mapping_options tables; /* `to` is the staged or replaced table */
    struct txn *replacing;         /* the open transaction of WITH (replace), or NULL */
};

/* XX001 names the table or index that differs. */
enum status restore_compare_digests(const struct restore_comparison *c,
                                    struct err *err) MRD_CHECKED;

#endif
