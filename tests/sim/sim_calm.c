/*
 * What is asked of the group once nothing goes wrong any more: it hands over quickly, to whom it is told; it rests when
 * nobody wants anything, and keeps its leader meanwhile.
 */
#include "sim_session.h"

enum {
    VOTED_NS = 500 * NS_PER_MS
}; /* so far ahead locks may be relied on (txn/range/leader_part.c) */

#include "storage/group/group_int.h"

enum { TRANSFERS = 8, TRANSFER_GAP_NS = 300 * NS_PER_MS };

static const int64_t settle_ns = 3LL * NS_PER_S; /* after the last fault */

void calm_begin(struct world *w)
{
    if (w->prof.lying_clock)
        return; /* who started with a clock that ran ahead is quiet until that time has come */
    if (w->prof.upgrades)
        return; /* the job runners keep reading, and a finalization needs every node */
    if (w->copy.back != 0)
        return; /* with a voter that is gone for good no group rests */
    sim_event(w, w->now + settle_ns, EV_CALM, 0, 0, 0, NULL);
}

/* -------- hand-overs -------- */

static struct sim_node *leader(struct world *w)
{
    for (size_t i = 0; i < w->n_nodes; i++)
        if (w->nodes[i].up && w->nodes[i].term != 0)
            return &w->nodes[i];
    return NULL;
}

/* A voter with data that has caught up; 0: there is none but the leader. */
static node_id successor(struct world *w, struct sim_node *n)
{
    size_t from = rng_below(&w->chance, w->n_nodes);

    for (size_t i = 0; i < w->n_nodes; i++) {
        node_id id = w->nodes[(from + i) % w->n_nodes].id;

        if (id != n->id && paxos_may_transfer(node_group(n)->paxos, id) == PAXOS_TAKEN)
            return id;
    }
    return 0;
}

/*
 * What is under way is synced and waits for its time; what readers were promised passes; four syncs and eight messages later
 * the next one leads, and each sync may stand behind another.
 */
static int64_t transfer_limit(const struct world *w)
{
    const struct profile *p = &w->prof;
    int64_t sync = p->slow_node != 0 ? 10 * p->sync_max_ns : p->sync_max_ns;
    int64_t packet = p->delay_max_ns + (p->reorder > 0 ? p->lease_ns / 40 : 0);
    bool overtake = packet - p->delay_min_ns > NS_PER_MS; /* then one question is asked again */

    return AHEAD_NS + 4 * p->bound_max_ns + 8 * sync + 8 * packet + 5 * NS_PER_MS +
           (overtake ? p->lease_ns / 20 : 0) + (p->n_cuts > 0 || p->splits ? VOTED_NS : 0);
}

static void hand_over(struct world *w)
{
    struct sim_node *n = leader(w);
    node_id to = n != NULL ? successor(w, n) : 0;

    if (to == 0 || group_would_defer(node_group(n)))
        return;
    w->handover.to = to;
    w->handover.at = w->now;
    members_transfer(w, n, to);
}

static void await_leader(struct world *w)
{
    if (w->now - w->handover.at > transfer_limit(w))
        sim_fail(w, "nobody serves %.1f ms after n%u was named to lead",
                 (double)(w->now - w->handover.at) / 1e6, w->handover.to);
}

void calm_serves(struct world *w, struct sim_node *n)
{
    int64_t took = w->now - w->handover.at;

    if (w->handover.to == 0)
        return;
    if (took > transfer_limit(w))
        sim_fail(w, "n%u serves %.1f ms after n%u was named to lead", n->id, (double)took / 1e6,
                 w->handover.to);
    /* It goes first, but may be overtaken if its disk is slow, or the word comes late. So it may when the leader has had to wait for long:
     * having stepped down it renews no support, the last of which may have been 3/8 of a lease old, and the voters are free without its word. */
    if (n->id != w->handover.to && w->prof.slow_node == 0 && w->prof.reorder == 0 &&
        took < w->prof.lease_ns * 5 / 8)
        sim_fail(w, "n%u serves, and n%u was named to lead", n->id, w->handover.to);
    w->handover.to = 0;
    w->r.n_calm_transfers++;
    w->r.transfer_ns += took;
    if (took > w->r.transfer_max_ns)
        w->r.transfer_max_ns = took;
}

/* -------- rest -------- */

static int64_t idle_ns(const struct world *w)
{
    return 5 * w->prof.lease_ns / 2;
}

static void begin_rest(struct world *w)
{
    struct sim_node *n = leader(w);

    w->idle_from = w->now;
    w->idle_until = w->now + idle_ns(w);
    /* A leader may still owe a transfer that it deferred for an open transaction (T21). */
    w->leaders_before = w->r.n_leaders + (n != NULL && node_group(n)->view.yield_to != 0);
    sim_trace(w, "clients are idle for %.3f s", (double)(w->idle_until - w->now) / 1e9);
    sim_event(w, w->idle_until, EV_CALM, 0, TRANSFERS + 1, 0, NULL);
}

/* Its leader could answer a read at once. */
static void check_awake(struct world *w)
{
    struct sim_node *n = leader(w);

    if (n == NULL || group_lease_end(node_group(n), n->term) < w->now)
        sim_fail(w, "nobody holds a lease, though the group is to stay awake");
}

/* Returns a member that should have been quiescent in the idle period and was not, or 0. */
static node_id never_quiescent(struct world *w)
{
    /* A truncation may have woken it since; or the end of a commit over several groups, that not all of them had heard of. Where commits take long
     * some that had been begun may only just have ended. */
    if (!w->prof.may_rest || w->prof.n_cuts > 0 || w->prof.splits ||
        w->prof.bound_max_ns >= SLOW_BOUND_NS)
        return 0;
    for (size_t i = 0; i < w->n_nodes; i++)
        if (members_has(w, w->nodes[i].id) && w->nodes[i].rested_at < w->idle_from)
            return w->nodes[i].id;
    return 0;
}

/* Transactions that were open when the idle period began may have used it up. Then the period
 * counts from the end of the last one. Returns true if it was extended. */
static bool extend_idle_period(struct world *w)
{
    int64_t busy_until = sessions_open(w) > 0 ? w->now
                         : w->n_txns > 0      ? w->txns[w->n_txns - 1].ended
                                              : 0;

    if (never_quiescent(w) == 0 || busy_until + idle_ns(w) <= w->now)
        return false;
    w->idle_until = busy_until + idle_ns(w);
    if (w->idle_until > w->end_at)
        return false;
    sim_trace(w, "clients stay idle for %.3f s more", (double)(w->idle_until - w->now) / 1e9);
    clients_postpone(w);
    sim_event(w, w->idle_until, EV_CALM, 0, TRANSFERS + 1, 0, NULL);
    return true;
}

static void check_rest(struct world *w)
{
    node_id active = never_quiescent(w);

    if (w->r.n_leaders > w->leaders_before)
        sim_fail(w, "another leader came, though nothing went wrong and nobody wanted anything");
    if (!w->prof.may_rest) {
        check_awake(w);
        return;
    }
    if (active != 0)
        sim_fail(w, "n%u does not rest, though nobody wants anything", active);
    w->r.n_rests++;
}

/* Half the seeds: somebody comes to a group that rests, and it is as quick as any other. The rest: its leader dies while nobody wants
 * anything, and another one leads when its lease is over. */
static void end_rest(struct world *w)
{
    struct sim_node *n = leader(w);
    int64_t wait = transfer_limit(w) + 1, lapse = 2 * w->prof.lease_ns;
    int64_t back = w->now + wait + 2 * lapse; /* it is quiet for a while after its start */

    check_rest(w);
    if (n != NULL && w->o.seed % 2 == 0 && back + settle_ns / 2 < w->end_at) {
        wait += lapse;
        w->idle_until = w->now + wait;
        w->leaders_before = w->r.n_leaders;
        w->dead = n->id;
        node_crash(w, n);
    } else {
        hand_over(w);
    }
    sim_event(w, w->now + wait, EV_CALM, 0, TRANSFERS + 2, 0, NULL);
}

static void check_successor(struct world *w)
{
    if (w->dead == 0)
        return;
    if (w->r.n_leaders == w->leaders_before)
        sim_fail(w, "n%u died while the group was at rest, and nobody took its place", w->dead);
    sim_event(w, w->now, EV_RESTART, w->dead, 0, 0, NULL);
}

void calm_event(struct world *w, uint64_t i)
{
    rng_seed(&w->chance, (w->o.seed << 16) - i);
    for (size_t n = 0; n < w->n_nodes; n++)
        space_check_locks(w, &w->nodes[n]);
    if (w->handover.to != 0) {
        await_leader(w);
        sim_event(w, w->now + TRANSFER_GAP_NS, EV_CALM, 0, i, 0, NULL);
    } else if (i < TRANSFERS) {
        hand_over(w);
        sim_event(w, w->now + TRANSFER_GAP_NS, EV_CALM, 0, i + 1, 0, NULL);
    } else if (i == TRANSFERS) {
        begin_rest(w);
    } else if (i == TRANSFERS + 1) {
        if (!extend_idle_period(w))
            end_rest(w);
    } else {
        check_successor(w);
    }
}
