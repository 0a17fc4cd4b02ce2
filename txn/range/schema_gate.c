#include "txn/range/schema_gate.h"

#include "base/check.h"
#include "base/clock.h"
#include "base/mutant.h"

/* A lease that ends sooner is no use to a transaction that only begins. */
#define LEASE_LEAST_NS (50 * (int64_t)NS_PER_MS)

void gate_init(struct schema_gate *g)
{
    *g = (struct schema_gate){.version = 1, .revoked_from = -1};
    pthread_mutex_init(&g->mu, NULL);
}

void gate_fini(struct schema_gate *g)
{
    pthread_mutex_destroy(&g->mu);
}

tstamp gate_left(const struct schema_gate *g, tstamp latest)
{
    tstamp until = atomic_load(&g->until);

    return (atomic_load(&g->version) & 1) != 0 || until <= latest ? 0 : until - latest;
}

bool gate_is_held(struct schema_gate *g, tstamp latest)
{
    bool held;

    pthread_mutex_lock(&g->mu);
    held = atomic_load(&g->until) > latest && ((atomic_load(&g->version) & 1) == 0 || g->rest != 0);
    pthread_mutex_unlock(&g->mu);
    return held;
}

static bool whole_lease(const struct schema_gate *g, struct txn_schema_lease *out)
{
    uint32_t version = atomic_load(&g->version);

    *out =
        (struct txn_schema_lease){.from = atomic_load(&g->from), .until = atomic_load(&g->until)};
    return (version & 1) == 0 && atomic_load(&g->version) == version;
}

bool gate_is_current(const struct schema_gate *g, const struct txn_schema_lease *lease)
{
    struct txn_schema_lease now;

    return whole_lease(g, &now) && now.from == lease->from;
}

static bool is_left_locked(const struct schema_gate *g, const struct schema_scope *uses)
{
    return g->rest != 0 && !scope_meets(&g->recalled, uses);
}

static bool lease_or_rest(struct schema_gate *g, const struct schema_scope *uses,
                          struct txn_schema_lease *out)
{
    bool good;

    pthread_mutex_lock(&g->mu);
    good = whole_lease(g, out) || is_left_locked(g, uses);
    out->rest = g->rest;
    pthread_mutex_unlock(&g->mu);
    return good;
}

bool gate_lease(struct schema_gate *g, tstamp latest, const struct schema_scope *uses,
                struct txn_schema_lease *out)
{
    struct txn_schema_lease lease;
    bool good = whole_lease(g, &lease) || (uses != NULL && lease_or_rest(g, uses, &lease));

    if (!good || lease.until - latest < LEASE_LEAST_NS)
        return false;
    if (!atomic_load_explicit(&g->used, memory_order_relaxed))
        atomic_store_explicit(&g->used, true, memory_order_relaxed);
    *out = lease;
    return true;
}

bool gate_covers(struct schema_gate *g, const struct txn_schema_lease *lease,
                 const struct schema_scope *uses)
{
    bool good;

    /* Also when it has been replaced: a later recall is of a change that commits later. */
    pthread_mutex_lock(&g->mu);
    good = g->n_rests - lease->rest < GATE_RESTS_KEPT &&
           !scope_meets(&g->lacked[lease->rest % GATE_RESTS_KEPT], uses);
    pthread_mutex_unlock(&g->mu);
    return good;
}

/* Afterwards nobody finds the lease. */
static void take_away_locked(struct schema_gate *g)
{
    uint32_t version = atomic_load(&g->version);

    if ((version & 1) == 0)
        atomic_store(&g->version, version + 1);
}

bool gate_put(struct schema_gate *g, const struct leader_lease *grant)
{
    bool good;

    pthread_mutex_lock(&g->mu);
    good =
        grant->term > g->fence_term || (grant->term == g->fence_term && grant->number >= g->fence);
    /* Of two answers that overtook each other the later grant stays. */
    if (good && (grant->term > g->term || (grant->term == g->term && grant->number > g->number))) {
        take_away_locked(g);
        atomic_store(&g->from, grant->from);
        atomic_store(&g->until, grant->until);
        g->term = grant->term;
        g->number = grant->number;
        g->torn = false;
        g->rest = 0;
        atomic_fetch_add(&g->version, 1);
    }
    pthread_mutex_unlock(&g->mu);
    return good;
}

static void raise_to(_Atomic tstamp *highest, tstamp t)
{
    tstamp now = atomic_load(highest);

    while (now < t && !atomic_compare_exchange_weak(highest, &now, t))
        ;
}

/* A lease that is being renewed is there all the same. bound: up to there a lease that was given back counts. */
static bool is_surely_leased(struct schema_gate *g, const struct txn_schema_lease *lease,
                             tstamp bound)
{
    struct txn_schema_lease now;
    bool good;

    if (whole_lease(g, &now) && now.from == lease->from)
        return true;
    pthread_mutex_lock(&g->mu);
    good = (whole_lease(g, &now) && now.from == lease->from) ||
           (lease->rest != 0 && lease->rest == g->rest) ||
           (lease->from == g->revoked_from && bound <= g->revoked_bound);
    pthread_mutex_unlock(&g->mu);
    return good;
}

bool gate_take(struct schema_gate *g, const struct txn_schema_lease *lease, tstamp t)
{
    raise_to(&g->taken, t);
    return is_surely_leased(g, lease, t); /* T9: after taken was raised */
}

bool gate_commit(struct schema_gate *g, const struct txn_schema_lease *lease, tstamp latest,
                 struct gate_pass *out)
{
    static const struct schema_scope nothing;
    struct txn_schema_lease now;

    out->recalls = (uint32_t)(atomic_fetch_add(&g->commits, 1) >> 32);
    out->until = latest + (tstamp)GATE_COMMIT_MS * NS_PER_MS + atomic_load(&g->distance_ns);
    if (!gate_lease(g, latest, lease->rest != 0 ? &nothing : NULL, &now) || now.from != lease->from)
        return false;
    if (now.until < out->until)
        out->until = now.until;
    raise_to(&g->commits_until, out->until);
    return is_surely_leased(g, lease, TSTAMP_MAX); /* T9: after it was counted */
}

bool gate_recalled_since(const struct schema_gate *g, const struct gate_pass *pass)
{
    return atomic_load(&g->commits) >> 32 != pass->recalls;
}

/* Under the mutex. Readers that were let in since are below it: they have raised `taken` first. */
static tstamp bound_now(struct schema_gate *g, tstamp least)
{
    tstamp taken = atomic_load(&g->taken);

    return taken > least ? taken : least;
}

bool gate_commit_ended(struct schema_gate *g, const struct gate_pass *pass, tstamp last,
                       struct gate_return *out)
{
    uint64_t commits = atomic_load(&g->commits);
    bool owed;

    raise_to(&g->taken, last);
    while (commits >> 32 == pass->recalls)
        if (atomic_compare_exchange_weak(&g->commits, &commits, commits - 1))
            return false;
    pthread_mutex_lock(&g->mu);
    ASSERT(g->awaited > 0);
    owed = --g->awaited == 0 && g->owed != 0;
    if (owed) {
        *out = (struct gate_return){.leader = g->owed,
                                    .term = g->fence_term,
                                    .fence = g->fence,
                                    .bound = bound_now(g, g->owed_least)};
        if (out->bound < g->revoked_bound)
            g->revoked_bound = out->bound;
        g->owed = 0;
    }
    pthread_mutex_unlock(&g->mu);
    return owed;
}

/* Afterwards nobody finds these rows leased; NULL: nor any. */
static void tear_locked(struct schema_gate *g, const struct schema_scope *rows)
{
    bool whole = (atomic_load(&g->version) & 1) == 0;

    take_away_locked(g);
    g->torn |= rows != NULL;
    if (rows == NULL || (!whole && g->rest == 0)) {
        g->rest = 0;
        return;
    }
    if (whole || MUTATED(earlier_recall_forgotten))
        g->recalled = (struct schema_scope){0};
    scope_join(&g->recalled, rows);
    if (whole || !MUTATED(rest_outlasts_recall))
        g->rest = ++g->n_rests;
    g->lacked[g->rest % GATE_RESTS_KEPT] = g->recalled;
}

/* Those that begin from now on have seen the recall, and do not keep the change waiting. */
static void await_commits_locked(struct schema_gate *g)
{
    uint64_t recalls = atomic_load(&g->commits) >> 32;

    g->awaited += (uint32_t)atomic_exchange(&g->commits, (recalls + 1) << 32);
}

void gate_recall(struct schema_gate *g, const struct schema_scope *rows, struct gate_return *io)
{
    pthread_mutex_lock(&g->mu);
    if (io->term > g->fence_term || (io->term == g->fence_term && io->fence > g->fence)) {
        g->fence_term = io->term;
        g->fence = io->fence;
    }
    if (!MUTATED(lease_kept_on_recall))
        tear_locked(g, rows);
    await_commits_locked(g);
    io->bound = bound_now(g, io->bound); /* T9: after the lease was taken away */
    if (g->revoked_from == atomic_load(&g->from) && g->revoked_bound > io->bound)
        io->bound = g->revoked_bound;
    g->owed_least = io->bound;
    g->owed = g->awaited > 0 && !MUTATED(commits_not_awaited) ? io->leader : 0;
    if (g->owed != 0 && atomic_load(&g->commits_until) > io->bound)
        io->bound = atomic_load(&g->commits_until);
    /* Of a torn lease some rows may have changed below the bound. */
    g->revoked_from = g->torn ? -1 : atomic_load(&g->from);
    g->revoked_bound = io->bound;
    pthread_mutex_unlock(&g->mu);
}
