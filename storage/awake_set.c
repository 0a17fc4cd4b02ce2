#include "storage/awake_set.h"

#include <stdlib.h>

#include "base/check.h"
#include "storage/group/group_int.h"
#include "storage/store_int.h"

enum { CHUNK_GROUPS = 256 };

#define AWAKE UINT64_MAX

/* Chunks never move, so they are read without a lock. */
struct awake_set_chunk {
    _Atomic uint64_t active_at[CHUNK_GROUPS]; /* an epoch, or AWAKE */
    struct group *groups[CHUNK_GROUPS];
    struct awake_set_chunk *_Atomic next;
};

void awake_set_add(struct awake_set *a, struct group *g)
{
    size_t n = atomic_load(&a->n), i = n % CHUNK_GROUPS;

    if (i == 0) {
        struct awake_set_chunk *chunk = xcalloc(1, sizeof *chunk);

        atomic_store(a->last == NULL ? &a->first : &a->last->next, chunk);
        a->last = chunk;
    }
    a->last->groups[i] = g;
    g->active_at = &a->last->active_at[i];
    awake_set_wake(g);
    atomic_store(&a->n, n + 1);
}

void awake_set_wake(struct group *g)
{
    atomic_store(g->active_at, AWAKE);
}

void awake_set_rest(struct group *g)
{
    atomic_store(g->active_at, atomic_load(&g->store->awake.epoch));
    group_mark(g); /* passes may have begun between the load and the store */
}

void awake_set_fini(struct awake_set *a)
{
    for (struct awake_set_chunk *chunk = a->first, *next; chunk != NULL; chunk = next) {
        next = chunk->next;
        free(chunk);
    }
}

void group_mark(struct group *g)
{
    _Atomic uint64_t *epoch = &g->store->awake.epoch;
    uint64_t now, old;

    if (g->active_at == NULL) /* it is being opened, and will count as awake */
        return;
    do { /* passes that began before the mark was stored have missed it, and made it too old */
        now = atomic_load(epoch);
        old = atomic_load(g->active_at);
        while (old < now && !atomic_compare_exchange_weak(g->active_at, &old, now))
            continue;
    } while (atomic_load(epoch) != now);
}

void group_scan_begin(struct group_scan *scan, struct store *s, size_t n_idle)
{
    scan->since = scan->began;
    scan->began = atomic_fetch_add(&s->awake.epoch, 1);
    scan->n = atomic_load(&s->awake.n);
    scan->chunk = atomic_load(&s->awake.first);
    scan->at = 0;
    scan->turn = scan->n - scan->turn <= scan->n_idle ? 0 : scan->turn + scan->n_idle;
    scan->n_idle = n_idle;
    if (n_idle >= scan->n)
        scan->turn = 0;
}

struct group *group_scan_next(struct group_scan *scan)
{
    while (scan->at < scan->n) {
        size_t at = scan->at++, i = at % CHUNK_GROUPS;

        if (i == 0 && at > 0)
            scan->chunk = atomic_load(&scan->chunk->next);
        if (atomic_load(&scan->chunk->active_at[i]) >= scan->since ||
            (at >= scan->turn && at - scan->turn < scan->n_idle))
            return scan->chunk->groups[i];
    }
    return NULL;
}

void group_scan_repeat(struct group_scan *scan)
{
    scan->began = scan->since;
}
