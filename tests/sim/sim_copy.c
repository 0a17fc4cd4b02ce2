/*
 * A store that comes back from a copy of its disk.
 *
 * If that was made before its last start, the world brings it back only when all others durably know that start: then no vote
 * of the copy may ever count, and everything else is checked as ever. Whoever hears it all the same (mutant copy_is_heard) loses
 * what was acknowledged. If it was made since, while the store was running, the others refuse it by what they remember; a crash
 * may make them forget. So it comes back only when all others durably hold what it has lost: then it does no harm either way.
 * But a leader may rely on support that the copy knows nothing of (mutant copy_promises_anew): copy_event brings that about.
 */
#include "sim.h"

#include "base/check.h"
#include "storage/group/group_int.h"
#include "storage/log/plog.h"
#include "storage/paxos/paxos_int.h"
#include "storage/store_int.h"

static uint64_t start_of(const struct sim_node *n)
{
    return lineage_last(identity_own_starts(n->store->identities)).number;
}

struct search {
    node_id node;
    uint64_t start;
    bool found;
};

static void compare(void *arg, const struct plog_peer *peer)
{
    struct search *s = arg;

    s->found |= peer->node == s->node && peer->last.number == s->start;
}

/* Would every other node know the last start of n even after a crash? */
static bool is_known(struct world *w, const struct sim_node *n)
{
    for (size_t i = 0; i < w->n_nodes; i++) {
        struct search s = {.node = n->id, .start = start_of(n)};
        struct err err;

        if (&w->nodes[i] != n &&
            (plog_peers_load(w->nodes[i].durable, compare, &s, &err) != ST_OK || !s.found))
            return false;
    }
    return true;
}

/* Does every other node hold all that n had synced, and its promise, whatever happens to it? Looked at for one group only. */
static bool is_covered(struct world *w, struct sim_node *n)
{
    const struct plog *log = &node_group(n)->paxos->log;

    if (w->prof.n_cuts > 0 || w->prof.splits)
        return false;
    for (size_t i = 0; i < w->n_nodes; i++) {
        struct sim_node *other = &w->nodes[i];

        if (other == n)
            continue;
        if (!other->up || other->witness || ballot_cmp(other->synced, n->synced) != 0 ||
            other->last_synced < n->last_synced ||
            ballot_cmp(plog_ballot(&node_group(other)->paxos->log, n->last_synced),
                       plog_ballot(log, n->last_synced)) != 0)
            return false;
    }
    return true;
}

static void bring_back(struct world *w, struct sim_node *n)
{
    sim_trace(w, "n%u comes back from a copy of its disk", n->id);
    node_crash(w, n);
    node_close_stopped_log(n);
    engine_close(n->durable);
    memdisk_free(n->disk);
    n->disk = w->copy.disk;
    n->durable = engine_mem_open_durable(n->disk);
    n->copied = true;
    w->copy.disk = NULL;
    w->copy.back = n->id;
    w->copy.had = n->last_synced;
    sim_event(w, w->now + rng_between(&w->chance, 0, w->prof.lease_ns / 5), EV_RESTART, n->id, 0, 0,
              NULL);
}

static bool may_come_back(struct world *w, struct sim_node *n)
{
    return n->up && (start_of(n) == w->copy.start ? is_covered(w, n) : is_known(w, n));
}

static void cut_off(struct world *w, node_id a, node_id b)
{
    sim_trace(w, "n%u and n%u do not hear each other", a, b);
    w->cut[a][b] = w->cut[b][a] = a != b;
}

/* Nobody writes. The others are started anew, and forget what n told them. Then the leader that n follows loses them; and once they are
 * no longer bound to it, it loses n as well, which is the copy from then on. */
void copy_event(struct world *w, uint64_t step)
{
    struct sim_node *n = sim_node(w, w->copy.node), *leader = sim_node(w, n->synced.node);
    int64_t lease = w->prof.lease_ns;

    if (w->healed)
        return;
    if (leader->role != PAXOS_LEADER || (step > 0 && !may_come_back(w, n))) {
        w->copy.calm_until = w->now;
        return;
    }
    for (size_t i = 0; i < w->n_nodes; i++) {
        struct sim_node *other = &w->nodes[i];

        if (other == n || other == leader)
            continue;
        if (step == 0) {
            node_crash(w, other);
            sim_event(w, w->now, EV_RESTART, other->id, 0, 0, NULL);
        } else if (step == 1) {
            cut_off(w, leader->id, other->id);
        }
    }
    if (step < 2) {
        sim_event(w, w->now + (step == 0 ? 3 * lease / 2 : 17 * lease / 16), EV_COPY, 0, step + 1,
                  0, NULL);
        return;
    }
    cut_off(w, leader->id, n->id);
    bring_back(w, n);
}

static bool plan_return(struct world *w, struct sim_node *n)
{
    int64_t lease = w->prof.lease_ns;

    if (w->copy.returns || start_of(n) != w->copy.start || n->synced.node == n->id ||
        w->copy.promised.node == n->id || ballot_cmp(n->synced, w->copy.promised) == 0)
        return false;
    w->copy.returns = true;
    w->idle_until = w->copy.calm_until = w->now + 5 * lease;
    memset(w->cut, 0, sizeof w->cut);
    sim_event(w, w->now + lease / 4, EV_COPY, 0, 0, 0, NULL);
    return true;
}

bool copy_fault(struct world *w, struct sim_node *n)
{
    if (w->copy.back != 0 || !n->up)
        return false;
    if (w->copy.disk == NULL) {
        sim_trace(w, "the disk of n%u is copied", n->id);
        w->copy.disk = memdisk_copy(n->disk, rng_next(&w->chance));
        w->copy.node = n->id;
        w->copy.start = start_of(n);
        w->copy.promised = n->synced;
        return true;
    }
    n = sim_node(w, w->copy.node);
    if (n->up && plan_return(w, n))
        return true;
    if (!may_come_back(w, n))
        return false;
    bring_back(w, n);
    return true;
}

/* What the world knows of the disk that was there before holds no more. */
void copy_found(struct sim_node *n)
{
    const struct group *g = node_group(n);

    n->copied = false;
    n->dropped = g->paxos->log.first - 1;
    n->flushed = n->taken = n->synced = g->opened.promised;
    n->last = n->last_flushed = n->last_taken = n->last_synced = g->paxos->log.last;
}

void copy_drop(struct world *w)
{
    memdisk_free(w->copy.disk);
}
