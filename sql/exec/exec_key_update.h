/*
 * exec_key_update.h - the row locks of an UPDATE or MERGE that assigns a unique column of a
 * referenced table (rte.key_update), at the weak isolation levels.
 *
 * As in PostgreSQL, a row whose key gets another value is locked as for a DELETE: the statement
 * waits for KEY SHARE, and does not hold the row meanwhile. The snapshot's version decides that. A
 * row that is assigned the values it has, as ORMs do, is locked as by any other update.
 *
 * Thread: the run's.
 */
#ifndef MRD_SQL_EXEC_KEY_UPDATE_H
#define MRD_SQL_EXEC_KEY_UPDATE_H

#include "sql/exec/exec_int.h"

/* Notes whether `values` change a key of the row in the slots, which was the last to be added to
 * `l`. values NULL: the row may lose its keys in any case. */
enum status key_update_foresee(struct node *n, const struct rte *r, struct bx *const *values,
                               struct lookups *l, struct err *err) MRD_CHECKED;
/* Like lock_keys(), after key_update_foresee() for each row. */
enum status key_update_lock_foreseen(struct node *n, const struct rte *r, struct lookups *l,
                                     struct err *err) MRD_CHECKED;
/* Like lock_keys(), for rows that a scan has not read yet. With r->key_update it overwrites the
 * relation's slots. */
enum status key_update_lock_unseen(struct node *n, const struct rte *r, struct lookups *l,
                                   struct err *err) MRD_CHECKED;

/* Returns the relation as it has locked this item of `l`, for following the row to another key. */
static inline const struct rte *key_update_rte(struct node *n, const struct rte *r,
                                               const struct lookups *l,
                                               const struct mvcc_item *item)
{
    struct rte *with_key;

    if (l->with_key == NULL || !l->with_key[item - l->items])
        return r;
    with_key = arena_alloc(n->row_mem, sizeof *with_key);
    *with_key = *r;
    with_key->lock_keys = true;
    return with_key;
}

#endif
