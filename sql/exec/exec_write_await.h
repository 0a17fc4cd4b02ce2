/*
 * exec_write_await.h - how ON CONFLICT looks for conflicts at the weak isolation levels.
 *
 * It waits for a transaction that is writing the conflicting row, and then looks again. It locks
 * the keys that are free, and none that it skips (T36). The caller has checked txn_can_await().
 *
 * Thread: the run's.
 */
#ifndef MRD_SQL_EXEC_WRITE_AWAIT_H
#define MRD_SQL_EXEC_WRITE_AWAIT_H

#include "sql/exec/exec_write.h"

/* Reads the entry of a unique index whose key the pool holds. ST_NOTFOUND: the key is free. */
enum status await_entry(struct write_env *w, const struct index *ix, struct bytes *out_value,
                        struct err *err) MRD_CHECKED;

/* Returns whether DO UPDATE finds a single row's conflict in this index with await_row_of_key(). */
bool awaits_row_of_key(const struct write_env *w, const struct index *ix);
/* Locks the row that has the same key as `row` in a secondary index, but not its entry, for which
 * the row's writers and FOR KEY SHARE would wait. ST_NOTFOUND: the key is free, and locked. ST_OK
 * without out->index: the key keeps changing hands, and the caller must lock the entry. */
enum status await_row_of_key(struct write_env *w, const struct index *ix, const struct datum *row,
                             struct write_conflict *out, struct err *err) MRD_CHECKED;

/* An entry of a secondary index that a batch has found, and the key of its row. */
struct found_entry {
    struct mvcc_item *entry;
    struct bytes row_key;
};
/* Waits for the writers of these rows. If a row has changed, its entry may be outdated, and is
 * removed from `known`, in which all entries lie. */
enum status await_rows_behind(struct txn *t, struct found_entry *found, size_t n,
                              struct known_keys *known, struct err *err) MRD_CHECKED;

#endif
