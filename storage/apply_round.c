#include "storage/apply_round.h"

#include "base/array.h"
#include "base/check.h"
#include "storage/group/group_int.h"
#include "storage/store_int.h"

/* Work is measured in payload bytes. */
enum {
    TABLET_WORK = 256,          /* of a tablet's state row and outcomes */
    SHARE_WORK_MAX = 256 * 1024 /* a share takes no further group: the engine likes it short */
};

/* A commit locks each of its tablets that has intents to resolve (PK3). That stalls their
 * resolvers, and ThreadSanitizer aborts a thread that holds more than 64 locks. */
enum { SHARE_LOCKS_MAX = 32 };

struct apply_round {
    struct store *store; /* borrowed */
    struct arena mem;    /* lists of payloads */
    struct {
        ARRAY_OF(struct tablet_batch)
    } batches;
    struct {
        ARRAY_OF(struct group *)
    } groups; /* of the batches */
};

struct apply_round *apply_round_new(struct store *s)
{
    struct apply_round *r = xcalloc(1, sizeof *r);

    r->store = s;
    arena_init(&r->mem, 0);
    return r;
}

void apply_round_free(struct apply_round *r)
{
    if (r == NULL)
        return;
    arena_fini(&r->mem);
    ARRAY_FINI(&r->batches);
    ARRAY_FINI(&r->groups);
    free(r);
}

static size_t work_of(const struct tablet_batch *batch)
{
    size_t work = TABLET_WORK;

    for (size_t i = 0; i < batch->n; i++)
        work += batch->payloads[i].len;
    return work;
}

static void collect(struct apply_round *r, struct group *const *groups, size_t n)
{
    arena_reset(&r->mem);
    r->batches.n = r->groups.n = 0;
    for (size_t i = 0; i < n; i++) {
        struct tablet_batch batch;

        if (!group_next_batch(groups[i], &r->mem, &batch))
            continue;
        *ARRAY_PUSH(&r->batches) = batch;
        *ARRAY_PUSH(&r->groups) = groups[i];
    }
}

/* Returns the index after the last batch that shares an engine transaction with `first`. Only this
 * thread gives the tablets intents to resolve, so their number cannot rise before the commit. */
static size_t share_end(const struct apply_round *r, size_t first)
{
    size_t end = first, work = 0, n_locks = 0;

    for (; end < r->batches.n && work < SHARE_WORK_MAX && n_locks < SHARE_LOCKS_MAX; end++) {
        work += work_of(&r->batches.items[end]);
        n_locks += tablet_unmoved_ts(r->batches.items[end].tablet) != TSTAMP_MAX;
    }
    return end;
}

/* Applies batches from `first` on in one engine transaction. Returns the index after the last. */
static size_t apply_share(struct apply_round *r, size_t first)
{
    int64_t began = store_mono(r->store);
    size_t end = share_end(r, first);
    struct err err;
    enum status st;

    st = tablet_apply_together(r->batches.items + first, end - first, &err);
    metric_add(r->store->m.apply_ns, store_mono(r->store) - began);
    metric_add(r->store->m.apply_transactions, 1);
    for (size_t i = first; i < end; i++)
        group_applied(r->groups.items[i], r->batches.items[i].n, st, &err);
    return end;
}

void apply_round_run(struct apply_round *r, struct group *const *groups, size_t n)
{
    collect(r, groups, n);
    for (size_t i = 0; i < r->batches.n;)
        i = apply_share(r, i);
}
