#include "storage/snapshot/snapshot_claims.h"

#include "base/check.h"
#include "storage/group/group_int.h"
#include "storage/snapshot/snapshot_shell_int.h"

enum { HOLD_AFTER_S = 10 };

void snapshot_claims_init(struct snapshot_claims *c)
{
    pthread_mutex_init(&c->mu, NULL);
}

void snapshot_claims_fini(struct snapshot_claims *c)
{
    for (size_t i = 0; i < SNAPSHOT_CLAIMS; i++)
        snapshot_reader_free(c->at[i].reader);
    ARRAY_FINI(&c->holds);
    pthread_mutex_destroy(&c->mu);
}

/* With g == NULL it finds a free claim. */
static struct snapshot_claim *find_locked(struct snapshot_claims *c, const struct group *g)
{
    for (size_t i = 0; i < SNAPSHOT_CLAIMS; i++)
        if (c->at[i].group == g)
            return &c->at[i];
    return NULL;
}

/* Returns SNAPSHOT_LANES if all are held. */
static size_t free_lane_locked(const struct snapshot_claims *c)
{
    bool is_held[SNAPSHOT_LANES] = {false};
    size_t lane = 0;

    for (size_t i = 0; i < SNAPSHOT_CLAIMS; i++)
        is_held[c->at[i].lane] |= c->at[i].holds_lane;
    while (lane < SNAPSHOT_LANES && is_held[lane])
        lane++;
    return lane;
}

static bool is_paused_locked(const struct snapshot_claims *c, struct snapshot_pause probe)
{
    for (size_t i = 0; i < SNAPSHOT_PAUSES; i++) {
        const struct snapshot_pause *p = &c->pauses[i];

        if (p->node == probe.node && p->as_sender == probe.as_sender &&
            p->until_mono > probe.until_mono && (p->group == 0 || p->group == probe.group))
            return true;
    }
    return false;
}

/* The claim replaces the hold of the group's previous transfer. */
static void hold_log_locked(struct snapshot_claims *c, const struct snapshot_claim *claim)
{
    for (size_t i = c->holds.n; i-- > 0;)
        if (c->holds.items[i].group == claim->group)
            ARRAY_REMOVE(&c->holds, i);
    atomic_store(&claim->group->snapshot_hold, claim->slot);
}

static void add_waiter_locked(struct snapshot_claims *c, struct group *g)
{
    for (size_t i = 0; i < c->n_waiters; i++)
        if (c->waiters[i] == g)
            return;
    if (c->n_waiters < SNAPSHOT_WAITERS)
        c->waiters[c->n_waiters++] = g;
}

/* Those that are refused again become waiters again. */
static void wake_waiters(struct snapshots *sh)
{
    struct snapshot_claims *c = &sh->claims;
    struct group *waiters[SNAPSHOT_WAITERS];
    size_t n;

    pthread_mutex_lock(&c->mu);
    for (n = 0; n < c->n_waiters; n++)
        waiters[n] = c->waiters[n];
    c->n_waiters = 0;
    pthread_mutex_unlock(&c->mu);
    for (size_t i = 0; i < n; i++)
        worker_call(sh->store->worker, waiters[i]);
}

/* The worker's side. */

bool snapshots_has_claim(struct snapshots *sh, const struct group *g)
{
    bool has;

    pthread_mutex_lock(&sh->claims.mu);
    has = find_locked(&sh->claims, g) != NULL;
    pthread_mutex_unlock(&sh->claims.mu);
    return has;
}

/* Sets the sender and the state of `io`, if that sender is available. */
static void try_sender_locked(struct snapshots *sh, node_id sender, struct snapshot_claim *io)
{
    const struct snapshot_pause probe = {sender, io->group->number, true, store_mono(sh->store)};
    size_t lane;

    if (sender != sh->store->o.node) {
        if (!is_paused_locked(&sh->claims, probe)) {
            io->sender = sender;
            io->state = CLAIM_READY;
        }
        return;
    }
    lane = free_lane_locked(&sh->claims);
    if (lane == SNAPSHOT_LANES)
        return;
    io->sender = sender;
    io->state = CLAIM_TAKING;
    io->lane = lane;
    io->holds_lane = true;
}

node_id snapshots_claim(struct snapshots *sh, struct group *g, node_id to, slot_no slot,
                        const node_id *senders, size_t n_senders)
{
    const struct snapshot_pause probe = {to, g->number, false, store_mono(sh->store)};
    struct snapshot_claim claim = {.group = g, .to = to, .slot = slot}, *place;
    struct snapshot_claims *c = &sh->claims;

    pthread_mutex_lock(&c->mu);
    place = find_locked(c, g) == NULL && !is_paused_locked(c, probe) ? find_locked(c, NULL) : NULL;
    for (size_t i = 0; place != NULL && claim.sender == 0 && i < n_senders; i++)
        try_sender_locked(sh, senders[i], &claim);
    if (claim.sender != 0) {
        *place = claim;
        hold_log_locked(c, place);
    } else {
        add_waiter_locked(c, g);
    }
    pthread_mutex_unlock(&c->mu);
    if (claim.state == CLAIM_READY)
        snapshots_wake(sh);
    return claim.sender;
}

node_id snapshots_take_delegated(struct snapshots *sh, struct group *g, slot_no applied)
{
    struct snapshot_claim *claim;
    node_id to = 0;

    pthread_mutex_lock(&sh->claims.mu);
    claim = find_locked(&sh->claims, g);
    if (claim != NULL && claim->state == CLAIM_REQUESTED && applied >= claim->slot) { /* N8 */
        claim->state = CLAIM_TAKING;
        to = claim->to;
    }
    pthread_mutex_unlock(&sh->claims.mu);
    return to;
}

void snapshots_offer(struct snapshots *sh, struct group *g, struct snapshot_reader *reader_take)
{
    struct snapshot_claim *claim;

    pthread_mutex_lock(&sh->claims.mu);
    claim = find_locked(&sh->claims, g);
    ASSERT(claim != NULL && claim->state == CLAIM_TAKING);
    ASSERT(reader_take != NULL || claim->leader != 0);
    claim->reader = reader_take;
    claim->epoch = tablet_epoch(g->tablet);
    claim->n_clears = atomic_load(&sh->n_clears);
    claim->state = CLAIM_READY;
    pthread_mutex_unlock(&sh->claims.mu);
    snapshots_wake(sh);
}

void snapshots_note_clear(struct snapshots *sh)
{
    atomic_fetch_add(&sh->n_clears, 1);
}

/* The thread's side. */

size_t claims_request(struct snapshots *sh, const struct snapshot_claim *request)
{
    struct snapshot_claims *c = &sh->claims;
    struct snapshot_claim *place;
    size_t lane;

    ASSERT(request->state == CLAIM_REQUESTED);
    pthread_mutex_lock(&c->mu);
    lane = free_lane_locked(c);
    place = lane < SNAPSHOT_LANES && find_locked(c, request->group) == NULL ? find_locked(c, NULL)
                                                                            : NULL;
    if (place != NULL) {
        *place = *request;
        place->lane = lane;
        place->holds_lane = true;
        hold_log_locked(c, place); /* this replica may become the leader */
    }
    pthread_mutex_unlock(&c->mu);
    return place != NULL ? (size_t)(place - c->at) : SNAPSHOT_CLAIMS;
}

bool claims_withdraw(struct snapshots *sh, size_t i)
{
    struct snapshot_claim *claim = &sh->claims.at[i];
    bool is_requested;

    pthread_mutex_lock(&sh->claims.mu);
    is_requested = claim->state == CLAIM_REQUESTED;
    if (is_requested)
        claim->state = CLAIM_STARTED; /* the worker cannot take it any more */
    pthread_mutex_unlock(&sh->claims.mu);
    if (is_requested)
        claims_release(sh, i, SNAPSHOT_FAILED);
    return is_requested;
}

void claims_take_ready(struct snapshots *sh)
{
    pthread_mutex_lock(&sh->claims.mu);
    for (size_t i = 0; i < SNAPSHOT_CLAIMS; i++) {
        struct snapshot_claim *claim = &sh->claims.at[i];

        if (claim->state != CLAIM_READY)
            continue;
        ASSERT(sh->sends[i].claim.reader == NULL);
        sh->sends[i] = (struct snapshot_send){.claim = *claim};
        claim->reader = NULL;
        claim->state = CLAIM_STARTED;
    }
    pthread_mutex_unlock(&sh->claims.mu);
}

void claims_release_lane(struct snapshots *sh, size_t i)
{
    pthread_mutex_lock(&sh->claims.mu);
    sh->claims.at[i].holds_lane = false;
    pthread_mutex_unlock(&sh->claims.mu);
    wake_waiters(sh);
}

void claims_release(struct snapshots *sh, size_t i, enum snapshot_end how)
{
    int64_t until_mono = store_mono(sh->store) + HOLD_AFTER_S * (int64_t)NS_PER_S;
    struct snapshot_claims *c = &sh->claims;
    struct group *g;

    pthread_mutex_lock(&c->mu);
    ASSERT(c->at[i].state == CLAIM_STARTED);
    g = c->at[i].group;
    if (how == SNAPSHOT_DONE)
        *ARRAY_PUSH(&c->holds) = (struct snapshot_hold){g, until_mono};
    else
        atomic_store(&g->snapshot_hold, 0);
    c->at[i] = (struct snapshot_claim){.state = CLAIM_FREE};
    pthread_mutex_unlock(&c->mu);
    sh->sends[i] = (struct snapshot_send){.claim.state = CLAIM_FREE};
    worker_call(sh->store->worker, g); /* another of its replicas may wait */
    wake_waiters(sh);
}

/* A full table forgets the pause that would end first. */
void claims_pause(struct snapshots *sh, struct snapshot_pause pause)
{
    struct snapshot_pause *all = sh->claims.pauses, *place = all;

    pthread_mutex_lock(&sh->claims.mu);
    for (size_t i = 0; i < SNAPSHOT_PAUSES; i++)
        if (all[i].until_mono < place->until_mono)
            place = &all[i];
    *place = pause;
    pthread_mutex_unlock(&sh->claims.mu);
}

void claims_resume(struct snapshots *sh, node_id receiver)
{
    pthread_mutex_lock(&sh->claims.mu);
    for (size_t i = 0; i < SNAPSHOT_PAUSES; i++) {
        struct snapshot_pause *p = &sh->claims.pauses[i];

        if (p->node == receiver && !p->as_sender && p->group == 0)
            p->until_mono = 0;
    }
    pthread_mutex_unlock(&sh->claims.mu);
    wake_waiters(sh);
}

void claims_round(struct snapshots *sh, int64_t mono)
{
    struct snapshot_claims *c = &sh->claims;

    pthread_mutex_lock(&c->mu);
    while (c->holds.n > 0 && c->holds.items[0].until_mono <= mono) {
        atomic_store(&c->holds.items[0].group->snapshot_hold, 0);
        ARRAY_REMOVE(&c->holds, 0);
    }
    pthread_mutex_unlock(&c->mu);
}
