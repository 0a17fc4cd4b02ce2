/*
 * A leader that hands over while the group goes on: because somebody asked for it, because another one is to lead
 * (out.yield_to: a preferred one, or this node is to have no vote), because its own disk is full, so that it would
 * have to refuse every write, or because this node is many times slower than others (store_set_slow).
 *
 * As a clean stop: the floor above yields (group_yield.c), the term is shut, the floor above is told and says what it promised, and
 * Paxos then gives the lease to the one named.
 */
#include "storage/group/group_int.h"

#include "base/mutant.h"
#include "storage/store_int.h"

/* Between two hand-overs for what is wrong with this node: where all disks are full each would hand on to the next, for ever. */
#define HAND_OVER_PAUSE_NS (5 * (int64_t)NS_PER_S)
/* A deferred transfer is logged unless another one was deferred within this time. */
#define DEFERRED_LOG_NS (30 * (int64_t)NS_PER_S)

/* The peer with the longest log that could lead at once, and is well; 0: none. */
static node_id successor(const struct group *g)
{
    struct paxos_peer_view peers[PAXOS_MEMBERS_MAX];
    size_t n = paxos_peers(g->paxos, peers, PAXOS_MEMBERS_MAX);
    const struct paxos_peer_view *best = NULL;

    for (size_t i = 0; i < n; i++)
        if (peers[i].answers && peers[i].disk == DISK_ROOM &&
            !store_is_slow(g->store, peers[i].node) &&
            paxos_may_transfer(g->paxos, peers[i].node) == PAXOS_TAKEN &&
            (best == NULL || peers[i].match > best->match))
            best = &peers[i];
    return best != NULL ? best->node : 0;
}

static node_id if_able(const struct group *g, node_id node)
{
    return paxos_may_transfer(g->paxos, node) == PAXOS_TAKEN ? node : 0;
}

static bool has_vote(const struct group *g)
{
    slot_no at;
    const struct paxos_config *c = paxos_config_at(g->paxos, g->view.last, &at);

    return c != NULL && paxos_config_votes(c, g->store->o.node);
}

static node_id wanted(struct group *g, const char **out_why)
{
    int64_t mono = store_mono(g->store);
    node_id asked = g->successor_asked, to;
    bool may_try = mono >= g->deferred_mono;

    *out_why = "asked";
    g->successor_asked = 0;
    g->yield_need = YIELD_OPTIONAL;
    if (asked != 0 && may_try)
        return if_able(g, asked);
    *out_why = "preference";
    if (g->view.yield_to != 0 && may_try &&
        (!store_is_slow(g->store, g->view.yield_to) || !has_vote(g)))
        return if_able(g, g->view.yield_to);
    g->yield_need = YIELD_REQUIRED;
    *out_why = store_read_only(g->store) ? "disk_full" : "slow";
    if ((!store_read_only(g->store) && !store_is_slow(g->store, g->store->o.node)) ||
        mono < g->hand_over_again_mono)
        return 0;
    to = successor(g);
    if (to != 0)
        g->hand_over_again_mono = mono + HAND_OVER_PAUSE_NS;
    return to;
}

enum paxos_verdict group_want_successor(struct group *g, node_id to)
{
    enum paxos_verdict v;

    if (g->up_term == 0)
        return PAXOS_NOT_LEADER;
    if (to == g->store->o.node)
        return PAXOS_TAKEN;
    if (g->stage != GROUP_SERVING || g->yield_mono != 0)
        return PAXOS_BUSY;
    if (to == 0)
        to = successor(g);
    if (to == 0)
        return PAXOS_BEHIND;
    v = paxos_may_transfer(g->paxos, to);
    if (v == PAXOS_TAKEN)
        g->successor_asked = to;
    return v;
}

/* Nothing is under way any more. The term cannot be opened again, so this is tried until it is taken or lost. */
static void transfer(struct group *g)
{
    struct paxos_in in = {.kind = PAXOS_IN_TRANSFER};

    if (g->up_term != 0) {
        g->handed_term = g->up_term;
        group_tell_lost(g, "handed over");
    }
    if (paxos_may_transfer(g->paxos, g->successor) == PAXOS_BUSY)
        return; /* also once it has been taken */
    in.transfer.to = paxos_may_transfer(g->paxos, g->successor) == PAXOS_TAKEN
                         ? g->successor
                         : 0; /* whoever likes */
    if (g->up.promised != NULL)
        in.transfer.used = g->up.promised(g->up.arg, g->handed_term);
    if (MUTATED(hand_over_forgets_reads))
        in.transfer.used = tablet_applied_ts(g->tablet);
    group_step(g, &in);
    group_settle_role(g);
}

/* Starts a transfer if one is wanted. Returns what group_yield() does. */
static bool begin_transfer(struct group *g)
{
    bool was_deferred =
        store_mono(g->store) < g->deferred_mono + DEFERRED_LOG_NS && g->deferred_mono != 0;
    const char *why;
    bool done;

    g->successor = wanted(g, &why);
    if (g->successor == 0)
        return false;
    done = group_yield(g, g->yield_need);
    if (done || g->yield_mono != 0)
        log_event(g->store->o.log, LOG_INFO, "group.hand_over", "group=%llu to=%u why=%s",
                  (unsigned long long)g->number, g->successor, why);
    else if (!was_deferred)
        log_event(g->store->o.log, LOG_INFO, "group.leader_transfer_deferred",
                  "group=%llu to=%u reason=large_transaction", (unsigned long long)g->number,
                  g->successor);
    return done;
}

void group_hand_over(struct group *g)
{
    if (g->retires)
        return;
    if (g->stage == GROUP_SERVING && g->up_term != 0) {
        if (!(g->yield_mono == 0 ? begin_transfer(g) : group_yield(g, g->yield_need)))
            return;
        g->stage = GROUP_HANDING_OVER;
        group_shut_term(g);
    }
    if (g->stage != GROUP_HANDING_OVER)
        return;
    if (g->view.role != PAXOS_LEADER)
        g->stage = GROUP_SERVING;
    else if (g->flight.head == NULL)
        transfer(g);
}
