#include "storage/registry.h"

#include <stdlib.h>

#include "base/check.h"
#include "storage/group/group_int.h"

enum { SLOTS_FIRST = 16 };

/* Open addressing, never more than half full. Nothing is ever taken out, so that a reader needs no more than to load. */
struct table {
    struct table *before; /* may still be read: it goes with the registry */
    size_t n_slots;       /* a power of two */
    struct group *_Atomic slots[];
};

struct registry {
    struct registry_node head;
    _Atomic int n_levels; /* that have ever had a node; a search may start at any level */
    struct table *_Atomic table;
    struct group *_Atomic first;
    struct group *last;
    _Atomic size_t n;
};

static size_t slot_of(const struct table *t, group_id number)
{
    return (size_t)((number * 0x9e3779b97f4a7c15u) >> 32) & (t->n_slots - 1);
}

static struct table *table_new(size_t n_slots, struct table *before)
{
    struct table *t = xcalloc(1, sizeof *t + n_slots * sizeof t->slots[0]);

    t->n_slots = n_slots;
    t->before = before;
    return t;
}

static void table_put(struct table *t, struct group *g)
{
    size_t i = slot_of(t, g->number);

    while (atomic_load_explicit(&t->slots[i], memory_order_relaxed) != NULL)
        i = (i + 1) & (t->n_slots - 1);
    atomic_store_explicit(&t->slots[i], g, memory_order_release);
}

struct registry *registry_new(void)
{
    struct registry *r = xcalloc(1, sizeof *r);

    atomic_init(&r->table, table_new(SLOTS_FIRST, NULL));
    return r;
}

void registry_free(struct registry *r)
{
    if (r == NULL)
        return;
    for (struct group *g = atomic_load(&r->first), *next; g != NULL; g = next) {
        next = atomic_load(&g->next);
        group_close(g);
    }
    for (struct table *t = atomic_load(&r->table), *before; t != NULL; t = before) {
        before = t->before;
        free(t);
    }
    free(r);
}

void registry_add(struct registry *r, struct group *g)
{
    struct table *t = atomic_load(&r->table);
    size_t n = atomic_load(&r->n) + 1;

    ASSERT(registry_find(r, g->number) == NULL);
    if (2 * n > t->n_slots) {
        struct table *larger = table_new(2 * t->n_slots, t);

        for (struct group *each = atomic_load(&r->first); each != NULL;
             each = atomic_load(&each->next))
            table_put(larger, each);
        atomic_store_explicit(&r->table, larger, memory_order_release);
        t = larger;
    }
    table_put(t, g);
    if (r->last == NULL)
        atomic_store_explicit(&r->first, g, memory_order_release);
    else
        atomic_store_explicit(&r->last->next, g, memory_order_release);
    r->last = g;
    atomic_store_explicit(&r->n, n, memory_order_release);
}

struct group *registry_find(const struct registry *r, group_id number)
{
    const struct table *t = atomic_load_explicit(&r->table, memory_order_acquire);
    struct group *g;

    for (size_t i = slot_of(t, number);
         (g = atomic_load_explicit(&t->slots[i], memory_order_acquire)) != NULL;
         i = (i + 1) & (t->n_slots - 1))
        if (g->number == number)
            return g;
    return NULL;
}

struct group *registry_next(const struct registry *r, const struct group *g)
{
    return atomic_load_explicit(g == NULL ? &r->first : &g->next, memory_order_acquire);
}

size_t registry_count(const struct registry *r)
{
    return atomic_load_explicit(&r->n, memory_order_acquire);
}

/* By key. */

static struct group *group_at(struct registry_node *n)
{
    return (struct group *)((char *)n - offsetof(struct group, place));
}

static struct registry_node *next_of(const struct registry_node *n, int level)
{
    return atomic_load_explicit(&n->next[level], memory_order_acquire);
}

static struct bytes start_of(const struct registry_node *n)
{
    return atomic_load_explicit(&n->placed_by, memory_order_acquire)->start;
}

/* A fourth of the nodes of a level stand on the next one, by a number that is as good as chance. */
static int levels_of(group_id number)
{
    uint64_t x = number * 0x9e3779b97f4a7c15u;
    int levels = 1;

    for (x >>= 32; levels < REGISTRY_LEVELS && (x & 3) == 0; x >>= 2)
        levels++;
    return levels;
}

void registry_place(struct registry *r, struct group *g)
{
    struct registry_node *at = &r->head, *next;
    const struct tablet_range *range = tablet_range(g->tablet);
    struct bytes start = range->start;

    ASSERT(!g->place.placed);
    atomic_store_explicit(&g->place.placed_by, range, memory_order_release);
    g->place.placed = true;
    if (levels_of(g->number) > atomic_load(&r->n_levels))
        atomic_store(&r->n_levels, levels_of(g->number));
    for (int i = REGISTRY_LEVELS - 1; i >= 0; i--) {
        while ((next = next_of(at, i)) != NULL && bytes_cmp(start_of(next), start) < 0)
            at = next;
        if (i >= levels_of(g->number))
            continue;
        /* From above: who comes down by it finds the way on below. */
        atomic_store_explicit(&g->place.next[i], next, memory_order_relaxed);
    }
    at = &r->head;
    for (int i = REGISTRY_LEVELS - 1; i >= 0; i--) {
        while ((next = next_of(at, i)) != NULL && bytes_cmp(start_of(next), start) < 0)
            at = next;
        if (i < levels_of(g->number))
            atomic_store_explicit(&at->next[i], &g->place, memory_order_release);
    }
}

void registry_displace(struct registry *r, struct group *g)
{
    struct registry_node *at = &r->head, *next;
    struct bytes start;

    if (!g->place.placed)
        return;
    g->place.placed = false;
    start = start_of(&g->place);
    for (int i = REGISTRY_LEVELS - 1; i >= 0; i--) {
        struct registry_node *before;

        while ((next = next_of(at, i)) != NULL && bytes_cmp(start_of(next), start) < 0)
            at = next;
        if (i >= levels_of(g->number))
            continue;
        for (before = at; next_of(before, i) != &g->place; before = next_of(before, i))
            ASSERT(next_of(before, i) != NULL); /* others with the same first key are passed */
        atomic_store_explicit(&before->next[i], next_of(&g->place, i), memory_order_release);
    }
}

struct group *registry_at(const struct registry *r, struct bytes key)
{
    const struct registry_node *at = &r->head;
    struct registry_node *next, *found = NULL;

    for (int i = atomic_load(&r->n_levels) - 1; i >= 0; i--)
        while ((next = next_of(at, i)) != NULL && bytes_cmp(start_of(next), key) <= 0)
            at = found = next;
    if (found == NULL || !range_holds(tablet_range(group_at(found)->tablet), key))
        return NULL;
    return group_at(found);
}

struct group *registry_below(const struct registry *r, struct bytes key)
{
    const struct registry_node *at = &r->head;
    struct registry_node *next, *found = NULL;
    const struct tablet_range *range;

    for (int i = REGISTRY_LEVELS - 1; i >= 0; i--)
        while ((next = next_of(at, i)) != NULL &&
               (key.len == 0 || bytes_cmp(start_of(next), key) < 0))
            at = found = next;
    if (found == NULL)
        return NULL;
    range = tablet_range(group_at(found)->tablet);
    if (range->end.len != 0 && (key.len == 0 || bytes_cmp(range->end, key) < 0))
        return NULL;
    return group_at(found);
}
