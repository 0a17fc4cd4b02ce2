/*
 * exec_write_await.h - how ON CONFLICT DO NOTHING looks for conflicts at the weak isolation levels.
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
