/*
 * Sessions that take table locks among their row locks (T38).
 *
 * A silent gateway may be passed over, so exclusion is checked only while no fault can have had an
 * effect. Under faults the checks are those of all sessions: correct histories, no endless wait.
 * A request and its answer that both stall silence a gateway without a fault. Then only the
 * transaction that has passed over it is exempt.
 */
#include "sim_session.h"

#include "txn/admin/version.h"
#include "txn/space_int.h"

enum { TABLES = 2, SETTLED_S = 6 }; /* by then the barriers of the last fault have expired */

/* A transaction that has passed over a gateway while a stream was stalled. */
struct passing {
    struct txn_id id;
    struct passing *next;
};

static void note_passing(struct world *w, const struct txn *t)
{
    struct passing *p = arena_zalloc(&w->mem, sizeof *p);

    *p = (struct passing){t->ref.id, w->passings};
    w->passings = p;
}

static bool must_exclude(const struct world *w, const struct txn *t)
{
    for (const struct passing *p = w->passings; p != NULL; p = p->next)
        if (txn_id_eq(p->id, t->ref.id))
            return false;
    return version_allows(txn_cluster_version(t->s), FEATURE_TABLE_LOCKS) && !w->prof.upgrades &&
           (w->r.n_faults == 0 ||
            (w->healed && t->ref.id.start > w->heal_at + SETTLED_S * (int64_t)NS_PER_S &&
             w->dead == 0));
}

static void check_holder(struct world *w, const struct txn *t, struct table_lock lock,
                         const struct txn *other)
{
    for (size_t i = 0; other != t && i < other->tables.n_granted; i++)
        if (table_locks_conflict(lock, other->tables.items[i].lock) && must_exclude(w, other))
            sim_fail(w, "n%u grants mode %d on table %u, on which n%u has granted mode %d",
                     t->ref.gateway, (int)lock.mode, lock.table, other->ref.gateway,
                     (int)other->tables.items[i].lock.mode);
}

static void check_exclusion(struct world *w, const struct txn *t, struct table_lock lock)
{
    for (size_t i = 0; i < w->n_nodes; i++)
        for (size_t k = 0; w->nodes[i].up && k < SPACE_OPEN_LISTS; k++)
            for (const struct txn *other = w->nodes[i].space->open[k].table_holders; other != NULL;
                 other = other->tables.next)
                check_holder(w, t, lock, other);
}

static enum status lock_one(struct world *w, struct txn *t, struct err *err)
{
    bool is_strong = rng_chance(&w->rng, 0.15), passed_over = false, stale;
    struct table_lock lock = {
        (uint32_t)rng_below(&w->rng, TABLES),
        (enum table_mode)(is_strong ? TABLE_SHARE + rng_below(&w->rng, TABLE_MODE_END - TABLE_SHARE)
                                    : rng_below(&w->rng, TABLE_SHARE))};
    enum table_queueing queueing = rng_chance(&w->rng, 0.3) ? TABLE_YIELDS : TABLE_QUEUES;
    enum status st;

    txn_set_repeatable(t, rng_chance(&w->rng, 0.2));
    st = is_strong ? txn_exclude_tables(t, &lock, 1, queueing, &passed_over, err)
                   : txn_lock_tables(t, &lock, 1, &stale, err);
    sim_trace(w, "%u.%u asks for mode %d on table %u: %s", t->ref.gateway, t->ref.id.counter,
              (int)lock.mode, lock.table, status_name(st));
    if (passed_over && w->now < w->stalled_until)
        note_passing(w, t);
    if (st == ST_OK && must_exclude(w, t))
        check_exclusion(w, t, lock);
    return st;
}

enum status session_lock_tables(struct session *s, struct txn *t, struct err *err)
{
    struct world *w = s->world;
    size_t mark = txn_table_mark(t);
    enum status st = ST_OK;

    if (!w->prof.table_locks || !rng_chance(&w->rng, 0.5))
        return ST_OK;
    TRY(lock_one(w, t, err));
    if (rng_chance(&w->rng, 0.02)) /* longer than a request that yields waits */
        fiber_sleep(w, NULL, rng_between(&w->rng, 0, 300 * NS_PER_MS));
    if (rng_chance(&w->rng, 0.1)) /* as by ROLLBACK TO */
        txn_unlock_tables(t, mark);
out:
    return st;
}
