/*
 * new_ids.h - ids of indexes that a transaction has made and not committed yet: the keys under them are its own.
 *
 * Nobody else knows of such an id, so rows under it take no locks and go ahead of the commit (txn_make_private). Two system tables, no
 * part of the catalog's versions, make that safe. One has a counter for each table, raised outside of the transaction: an id is given once, whatever becomes
 * of who took it. The other has a note for each id under which rows have gone ahead. The commit deletes it; one whose transaction is over says that
 * the rows are abandoned (sql/ddl/ddl_abandoned.c). Thread: the transaction's.
 */
#ifndef MRD_SQL_NEW_IDS_H
#define MRD_SQL_NEW_IDS_H

#include "sql/catalog/catalog.h"

/* n ids in a row, from `least` on at least, that nobody had before. A transaction of its own. */
enum status new_ids_take(struct txn_space *s, const struct txn_patience *how, uint32_t table_id,
                         uint32_t least, uint32_t n, uint32_t *out_first,
                         struct err *err) MRD_CHECKED;
/* The table is dropped, and so is its counter. */
enum status new_ids_drop(struct txn *t, uint32_t table_id, struct err *err) MRD_CHECKED;
/* The transaction has taken this id, or that of the table: the index's keys are private. */
void new_ids_own(struct txn *t, uint32_t table_id, uint32_t index_id);
/* Records the residency of the private range at `start` (left_encode) in its note, if no rows have
 * gone there yet. The catalog cannot supply it later if the table itself is never committed. */
void new_ids_set_residency(struct txn *t, struct bytes start, struct bytes residency);

struct ahead_note {
    struct bytes key;
    struct bytes guard; /* locked for as long as the transaction may commit */
    uint32_t table_id, index_id;
    struct bytes residency; /* for left_decode; empty if the rows have none */
};
/* At most n_max of the notes, those of one transaction together, into mem. guard: only those that have this one; empty: any. after: only those
 * with a higher guard; empty: any. */
struct ahead_query {
    struct bytes guard, after;
    enum txn_lock lock;
    size_t n_max;
};
enum status new_ids_notes(struct txn *t, const struct ahead_query *q, struct arena *mem,
                          struct ahead_note **out, size_t *out_n, struct err *err) MRD_CHECKED;

#endif
