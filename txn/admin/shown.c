#include "txn/admin/shown.h"

#include <stdlib.h>

#include "base/check.h"
#include "txn/space_int.h"

/* Items that are gathered under a leader's mutex. */
struct gather {
    struct arena *mem;
    int64_t now_mono;
    void *items; /* heap */
    size_t size, n, cap, n_max;
    bool more;
};

static void *next_item(struct gather *g)
{
    if (g->n == g->n_max) {
        g->more = true;
        return NULL;
    }
    if (g->n == g->cap) {
        g->cap = g->cap == 0 ? 64 : 2 * g->cap;
        g->items = xrealloc(g->items, g->cap * g->size);
    }
    return (char *)g->items + g->n++ * g->size;
}

static void *end_gather(struct gather *g, size_t *out_n)
{
    void *copy = arena_alloc(g->mem, g->n * g->size + 1);

    if (g->n > 0)
        memcpy(copy, g->items, g->n * g->size);
    free(g->items);
    *out_n = g->n;
    return copy;
}

static bool take_lock(void *arg, const struct lock_view *v)
{
    struct gather *g = arg;
    struct txn_shown_lock *l = next_item(g);

    if (l == NULL)
        return false;
    *l = (struct txn_shown_lock){.start = arena_copy(g->mem, v->start),
                                 .end = arena_copy(g->mem, v->end),
                                 .exclusive = v->mode == LOCK_EXCLUSIVE,
                                 .waits = v->waits,
                                 .for_ns = g->now_mono - v->since_mono,
                                 .by = v->owner->id};
    for (; l->n_blockers < v->n_blockers && l->n_blockers < TXN_SHOWN_BLOCKERS; l->n_blockers++)
        l->blockers[l->n_blockers] = v->blockers[l->n_blockers];
    return true;
}

static void take_table_lock(void *arg, const struct txn_shown_lock *shown)
{
    struct gather *g = arg;
    struct txn_shown_lock *l = next_item(g);

    if (l == NULL)
        return;
    *l = *shown;
    l->start = l->end = arena_copy(g->mem, shown->start);
}

bool txn_show_locks(struct txn_space *s, size_t n_max, struct arena *mem,
                    struct txn_shown_lock **out, size_t *out_n)
{
    struct gather g = {.mem = mem, .now_mono = space_mono(s), .size = sizeof **out, .n_max = n_max};

    tables_show(s, take_table_lock, &g);
    for (struct group *at = NULL; (at = store_next_group(s->o.store, at)) != NULL;)
        leader_each_lock(space_leader(at), take_lock, &g);
    *out = end_gather(&g, out_n);
    return g.more;
}

static bool take_holder(void *arg, const struct leader_holder *v)
{
    struct txn_shown_holder *h = next_item(arg);

    if (h != NULL)
        *h = (struct txn_shown_holder){
            .id = v->id, .age = v->age, .n_locks = v->n_locks, .waits = v->waits, .ends = v->ends};
    return h != NULL;
}

static void take_table_waiter(void *arg, const struct txn_shown_lock *l)
{
    if (l->waits)
        (void)take_holder(arg, &(struct leader_holder){.id = l->by,
                                                       .age = l->by.start,
                                                       .waits = true}); /* `more` tells */
}

bool txn_show_holders(struct txn_space *s, size_t n_max, struct arena *mem,
                      struct txn_shown_holder **out, size_t *out_n)
{
    struct gather g = {.mem = mem, .size = sizeof **out, .n_max = n_max};

    tables_show(s, take_table_waiter, &g);
    for (struct group *at = NULL; (at = store_next_group(s->o.store, at)) != NULL;)
        leader_each_holder(space_leader(at), take_holder, &g);
    *out = end_gather(&g, out_n);
    return g.more;
}

uint64_t txn_n_writes(const struct txn *t)
{
    return t->has_writes ? t->writes.tree.n : 0;
}

node_id txn_node(const struct txn_space *s)
{
    return s->o.node;
}

tstamp txn_now(const struct txn_space *s)
{
    struct tt_interval now = tt_now(s->o.tt);

    return tt_is_void(now) ? 0 : now.latest;
}

tstamp txn_earliest(const struct txn_space *s)
{
    struct tt_interval now = tt_now(s->o.tt);

    return tt_is_void(now) ? 0 : now.earliest;
}
