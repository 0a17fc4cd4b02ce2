/*
 * update_order.h - an order for those updates of one commit that change unique keys (LR4).
 *
 * An update that takes a key must follow the one that frees it. Where that is impossible, the one
 * that frees it is split into an early delete and a late insert. Updates are numbered from 0, as
 * they are added. Keys are compared by their hashes, so a collision costs at most a needless split.
 */
#ifndef MRD_SQL_CHANGES_REPLICATION_UPDATE_ORDER_H
#define MRD_SQL_CHANGES_REPLICATION_UPDATE_ORDER_H

#include "base/arena.h"
#include "base/array.h"

/* If a commit frees and takes more keys than this, all of its updates are split. */
enum { UPDATE_ORDER_KEYS_MAX = 512 * 1024 };

struct key_use {
    uint64_t hash;
    uint32_t update;
    uint32_t next; /* in the first of the freed keys with one hash: those before it block nobody */
};

/* Starts out zeroed. */
struct update_order {
    struct {
        ARRAY_OF(struct key_use)
    } freed, taken;
    uint32_t n_updates;
    bool is_overfull;
    /* The solution, or NULL: a flag for each update, and their numbers in the order of sending. */
    bool *is_split;
    uint32_t *sequence;
};

/* Frees its memory, and leaves it empty. */
void update_order_clear(struct update_order *o);
/* The keys of the next update, followed by a call of update_order_next(). */
void update_order_frees(struct update_order *o, uint64_t hash);
void update_order_takes(struct update_order *o, uint64_t hash);
void update_order_next(struct update_order *o);
/* Unless `can_reorder`, the updates are sent by number, and more of them may be split. */
void update_order_solve(struct update_order *o, bool can_reorder, struct arena *mem);
bool update_order_splits(const struct update_order *o, uint32_t update);

#endif
