/*
 * A depth-first search follows each update to those that free its keys, and lists it after them. An
 * update that is met again while it is on the stack closes a cycle, and is split.
 */
#include "sql/changes/replication/update_order.h"

#include <stdlib.h>

#include "base/check.h"

enum visit { UNSEEN, ON_STACK, LISTED };

struct search {
    struct update_order *o;
    uint8_t *visits;      /* enum visit */
    uint32_t *next_taken; /* for each update, its first key that may still be blocked */
    uint32_t *stack;
    size_t depth, n_listed;
};

void update_order_clear(struct update_order *o)
{
    ARRAY_FINI(&o->freed);
    ARRAY_FINI(&o->taken);
    *o = (struct update_order){0};
}

static bool has_room(struct update_order *o)
{
    o->is_overfull |=
        o->freed.n + o->taken.n == UPDATE_ORDER_KEYS_MAX || o->n_updates >= UPDATE_ORDER_KEYS_MAX;
    return !o->is_overfull;
}

void update_order_frees(struct update_order *o, uint64_t hash)
{
    if (has_room(o))
        *ARRAY_PUSH(&o->freed) = (struct key_use){hash, o->n_updates, 0};
}

void update_order_takes(struct update_order *o, uint64_t hash)
{
    if (has_room(o))
        *ARRAY_PUSH(&o->taken) = (struct key_use){hash, o->n_updates, 0};
}

void update_order_next(struct update_order *o)
{
    o->n_updates += has_room(o);
}

/* The order is total, because every replay of a commit must send the same. */
static int by_hash(const void *left, const void *right)
{
    const struct key_use *a = left, *b = right;

    if (a->hash != b->hash)
        return a->hash < b->hash ? -1 : 1;
    return (a->update > b->update) - (a->update < b->update);
}

static size_t first_freed(const struct update_order *o, uint64_t hash)
{
    size_t low = 0, high = o->freed.n;

    while (low < high) {
        size_t middle = low + (high - low) / 2;

        if (o->freed.items[middle].hash < hash)
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

static bool is_freed_at(const struct update_order *o, size_t at, uint64_t hash)
{
    return at < o->freed.n && o->freed.items[at].hash == hash;
}

/* Finds an update that must be listed or split before `taken` can be taken. */
static bool find_blocker(const struct search *s, const struct key_use *taken, uint32_t *out)
{
    struct update_order *o = s->o;
    size_t first = first_freed(o, taken->hash);

    for (; is_freed_at(o, first, taken->hash); o->freed.items[first].next++) {
        size_t at = first + o->freed.items[first].next;

        if (!is_freed_at(o, at, taken->hash))
            break;
        *out = o->freed.items[at].update;
        if (s->visits[*out] != LISTED && !o->is_split[*out])
            return *out != taken->update || is_freed_at(o, at + 1, taken->hash);
    }
    return false;
}

static bool is_blocked(struct search *s, uint32_t update, uint32_t *out_by)
{
    const struct update_order *o = s->o;
    uint32_t *at = &s->next_taken[update];

    for (; *at < o->taken.n && o->taken.items[*at].update == update; ++*at) {
        if (find_blocker(s, &o->taken.items[*at], out_by))
            return true;
    }
    return false;
}

static void push(struct search *s, uint32_t update)
{
    ASSERT(s->visits[update] == UNSEEN && s->depth < s->o->n_updates);
    s->visits[update] = ON_STACK;
    s->stack[s->depth++] = update;
}

static void list_from(struct search *s, uint32_t first, bool can_reorder)
{
    struct update_order *o = s->o;

    for (push(s, first); s->depth > 0;) {
        uint32_t update = s->stack[s->depth - 1], by;

        if (o->is_split[update] || !is_blocked(s, update, &by)) {
            s->visits[update] = LISTED;
            s->depth--;
            o->sequence[s->n_listed++] = update;
        } else if (can_reorder && s->visits[by] == UNSEEN) {
            push(s, by);
        } else {
            o->is_split[by] = true;
        }
    }
}

void update_order_solve(struct update_order *o, bool can_reorder, struct arena *mem)
{
    size_t n = o->n_updates;
    struct search s = {.o = o};

    if (n == 0 || o->is_overfull)
        return;
    o->is_split = arena_zalloc(mem, n * sizeof *o->is_split);
    o->sequence = arena_alloc(mem, n * sizeof *o->sequence);
    s.visits = arena_zalloc(mem, n * sizeof *s.visits);
    s.next_taken = arena_zalloc(mem, n * sizeof *s.next_taken);
    s.stack = arena_alloc(mem, n * sizeof *s.stack);
    for (size_t i = o->taken.n; i-- > 0;)
        s.next_taken[o->taken.items[i].update] = (uint32_t)i;
    if (o->freed.n > 0)
        qsort(o->freed.items, o->freed.n, sizeof *o->freed.items, by_hash);
    for (uint32_t update = 0; update < n; update++) {
        if (s.visits[update] == UNSEEN)
            list_from(&s, update, can_reorder);
    }
    ASSERT(s.n_listed == n);
}

bool update_order_splits(const struct update_order *o, uint32_t update)
{
    return o->is_overfull || (o->is_split != NULL && o->is_split[update]);
}
