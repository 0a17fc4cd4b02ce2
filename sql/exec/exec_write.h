/*
 * exec_write.h - one row and its index entries into the transaction.
 *
 * Every writer goes through here, so that a row and its entries in all indexes, write-only ones included,
 * change together. Rows come with their computed columns filled in (rules_complete(), rules_compute()). Thread: the run's.
 */
#ifndef MRD_SQL_EXEC_WRITE_H
#define MRD_SQL_EXEC_WRITE_H

#include "sql/catalog/row.h"
#include "sql/exec/exec.h"

/* What was committed under some keys, by key. The missing ones are locked exclusively. */
struct known_keys {
    struct mvcc_item *items;
    size_t n;
};

struct freed_keys;
struct moved_rows;
struct txn_bulk;

struct write_env {
    struct txn *txn;
    struct run_pool *pool; /* scratch buffers */
    struct arena *mem;     /* lives as long as the rows that are handed in */
    const struct table *table;
    const struct catalog *catalog; /* for publications; NULL: the order of writes is not recorded */
    const struct func_env *env;    /* for messages */
    const struct known_keys *known;    /* NULL: nothing is */
    struct moved_rows *moved;          /* NULL: no cursor asks */
    enum conflict_action conflict;     /* only DO UPDATE needs the lock of a row that is there */
    struct freed_keys *freed;          /* NULL: the transaction ends with the statement */
    bool is_copy;                      /* a rewrite repeats a write that has been counted */
    bool skips_exclusions;             /* the caller checks them, or knows that they hold */
    bool was_stored;                   /* an earlier release may have stored it: any text size */
    const struct table *const *tables; /* write_look_ahead(): of each row; NULL: `table` */
    /* How to look ahead for thousands of rows; NULL: there are few. If it ends up `incomplete`,
     * the known keys are void. */
    struct txn_bulk *bulk;
};

/* exec_residency.c: before the first row of a table that is being made, and is not in `c` yet. 55000: its keys lie outside of its residency. */
enum status residency_check_new(struct txn_space *space, const struct catalog *c,
                                const struct func_env *env, const struct table *t,
                                struct err *err) MRD_CHECKED;

/* The unique index that already has the row's key, and the row it belongs to. */
struct write_conflict {
    const struct index *index;       /* NULL: none */
    struct bytes row_key, row_value; /* of the entry, if the row was not locked */
};
/* Asks at once for all keys that these rows want free, and that would be asked for one by one: from a node that does not lead each
 * question is a journey. fresh: where an updated row stands behind the old one in each; 0: they are inserted. The answers live in
 * mem. */
enum status write_look_ahead(struct write_env *w, struct datum *const *rows, size_t n, size_t fresh,
                             struct arena *mem, struct known_keys *out,
                             struct err *err) MRD_CHECKED;
/* The same for one row of a plain INSERT, if it has several unique keys. Results are in w->mem. */
enum status write_know_keys(struct write_env *w, const struct datum *row, struct known_keys *out,
                            struct err *err) MRD_CHECKED;
/* ON CONFLICT DO UPDATE, before these rows are looked for: locks the rows that have their keys in the secondary indexes of `arbiters` (0: in any).
 * UPDATE and DELETE lock a row and then its entries; the other way round would close a circle with them that PostgreSQL does not have. */
enum status write_lock_rows_first(struct write_env *w, struct datum *const *rows, size_t n,
                                  uint64_t arbiters, struct arena *mem,
                                  struct err *err) MRD_CHECKED;
/* Queues the unique keys that a row needs free for prefetching. old NULL: it is inserted. */
void write_prefetch_keys(struct write_env *w, const struct datum *old, const struct datum *fresh);
/* Queues what write_fill() or write_remove_entry() will read for that row. */
void write_prefetch_entry(struct write_env *w, const struct index *ix, const struct datum *row);
/* ON CONFLICT DO UPDATE, after write_look_ahead(): prefetches the rows that conflict with these in
 * the secondary indexes of `arbiters` (0: in any). */
enum status write_prefetch_conflicts(struct write_env *w, struct datum *const *rows, size_t n,
                                     uint64_t arbiters, struct err *err) MRD_CHECKED;
/* Looks in the indexes of `first` (bit i: index i) before the other unique ones. lock: the row that is in the way in one of `first` (0: in any) is locked, and
 * told; otherwise only the index is. */
enum status write_find_conflict(struct write_env *w, const struct datum *row, uint64_t first,
                                bool lock, struct write_conflict *out, struct err *err) MRD_CHECKED;
/* The key of the row that an entry of a secondary index belongs to; key and value live in w->mem. */
enum status write_row_key_of_entry(struct write_env *w, const struct index *ix, struct bytes key,
                                   struct bytes value, struct bytes *out,
                                   struct err *err) MRD_CHECKED;
/* Raises 23505 for the row's key in this index. */
enum status write_duplicate(const struct write_env *w, const struct index *ix,
                            const struct datum *row, struct err *err) MRD_CHECKED;
/* Adds the table to a unique violation, and "Key (a)=(1) <verdict>." if the role may see that. */
enum status write_show_key(const struct write_env *w, const struct index *ix,
                           const struct datum *row, const char *verdict, struct err *err);

/* Of a deferrable key without NULL: does another row have it, as the row's own entry is there? Who asks next waits until this
 * transaction has ended. */
enum status key_is_shared(struct write_env *w, const struct index *ix, const struct datum *row,
                          bool *out, struct err *err) MRD_CHECKED;

/* For the hidden key of a table without a primary key; seq: a number of its own within the transaction. */
struct datum write_row_id(const struct txn *t, uint64_t seq, struct arena *mem);
/* Checks exclusion constraints that are not deferrable, but no unique keys. */
enum status write_insert(struct write_env *w, const struct datum *row, struct err *err) MRD_CHECKED;
/* Checks the keys that change. */
enum status write_update(struct write_env *w, const struct datum *old, const struct datum *fresh,
                         struct err *err) MRD_CHECKED;
enum status write_delete(struct write_env *w, const struct datum *old, struct err *err) MRD_CHECKED;
/* Deletes a row that goes to another partition, so that whoever waits for it learns that. */
enum status write_move_out(struct write_env *w, const struct datum *old, const struct table *to,
                           struct err *err) MRD_CHECKED;
/* Has the row been written since the view was opened? */
enum status write_is_overtaken(struct write_env *w, uint64_t view, const struct datum *row,
                               bool *out, struct err *err) MRD_CHECKED;

/* Whose entry stands under a row's key. */
enum entry_owner { ENTRY_NONE, ENTRY_OWN, ENTRY_OTHER };
/* While an index is filled: the row's entry, unless one stands there. ENTRY_OTHER: two rows have the key of a unique
 * index; nothing was written. */
enum status write_fill(struct write_env *w, const struct index *ix, const struct datum *row,
                       enum entry_owner *out_found, struct err *err) MRD_CHECKED;
/* Deletes the entry of a row that may have none: in a unique index only if it is this row's. */
enum status write_remove_entry(struct write_env *w, const struct index *ix, const struct datum *row,
                               struct err *err) MRD_CHECKED;
/* As write_fill(), where surely no entry stands. */
enum status write_entry(struct write_env *w, const struct index *ix, const struct datum *row,
                        struct err *err) MRD_CHECKED;

/* Orders an array of struct mvcc_item. */
static inline int items_by_key(const void *a, const void *b)
{
    return bytes_cmp(((const struct mvcc_item *)a)->key, ((const struct mvcc_item *)b)->key);
}

#endif
