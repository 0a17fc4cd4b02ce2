#include "storage/group/group_int.h"

#include <stdlib.h>

#include "base/check.h"
#include "base/clock.h"
#include "base/mutant.h"
#include "storage/cluster/nodes.h"
#include "storage/cluster/store_version.h"
#include "storage/snapshot/snapshot_claims.h"
#include "storage/store_int.h"

/* What Paxos must know of the log up to a snapshot: u64 slot of the configuration, the configuration. */

static void encode_config(struct buf *out, slot_no config_slot, const struct paxos_config *config)
{
    buf_put_u64(out, config_slot);
    paxos_config_encode(out, config);
}

enum status group_take_installed(struct group *g, struct err *err)
{
    struct tablet_base base = tablet_base(g->tablet);
    struct rd r = rd_of(base.config);
    struct paxos_in in = {.kind = PAXOS_IN_INSTALLED};
    struct paxos_config config;

    in.installed.slot = base.slot;
    in.installed.ballot = base.ballot;
    in.installed.config_slot = rd_u64(&r);
    in.installed.config = &config;
    if (!paxos_config_decode(&r, &config) || r.bad || rd_left(&r) != 0)
        return err_set(err, ST_FATAL, SQLSTATE_DATA_CORRUPTED,
                       "tablet %llu: malformed configuration in a snapshot",
                       (unsigned long long)g->number);
    group_step(g, &in);
    group_settle_role(g);
    return ST_OK;
}

bool group_put_config(struct group *g, struct buf *out)
{
    slot_no slot = 0;
    const struct paxos_config *config = paxos_config_at(g->paxos, g->view.last, &slot);

    if (config == NULL || config->joint || slot > g->view.chosen)
        return false;
    if (out != NULL)
        encode_config(out, slot, config);
    return true;
}

static struct ballot ballot_of(void *arg, slot_no slot)
{
    struct group *g = arg;

    return paxos_ballot_of(g->paxos, slot);
}

static bool is_member(void *arg, struct bytes config)
{
    struct group *g = arg;
    struct rd r = rd_of(config);
    struct paxos_config c;

    (void)rd_u64(&r); /* its slot */
    return paxos_config_decode(&r, &c) && paxos_config_find(&c, g->store->o.node) != NULL;
}

static struct tablet *tablet_of(void *arg, group_id group)
{
    const struct group *g = arg;
    struct group *other = store_group(g->store, group);

    return other == NULL ? NULL : other->tablet;
}

struct tablet_host group_host(struct group *g)
{
    return (struct tablet_host){g, ballot_of, is_member, tablet_of};
}

/* Sending. */

enum { SENDER_LAG_SLOTS = 64 };

static const struct paxos_config no_config; /* a deliberate bug sends it */

/* Where a witness begins: without data, but with all the log that some voter with data may need. */
static slot_no witness_slot(const struct group *g)
{
    slot_no slot = tablet_applied(g->tablet), first = g->view.first;

    if (slot > g->view.everywhere)
        slot = g->view.everywhere;
    return slot + 1 < first ? first - 1 : slot;
}

static struct snapshot_reader *take(struct group *g, slot_no slot, bool for_witness)
{
    slot_no config_slot = 0;
    const struct paxos_config *config = paxos_config_at(g->paxos, slot, &config_slot);
    struct ballot ballot = paxos_ballot_of(g->paxos, slot);
    struct snapshot_reader *reader;
    struct buf bytes = {0};

    encode_config(&bytes, config_slot, MUTATED(snapshot_without_config) ? &no_config : config);
    reader = for_witness ? snapshot_take_for_witness(g->tablet, slot, ballot, buf_bytes(&bytes))
                         : snapshot_take(g->tablet, ballot, buf_bytes(&bytes));
    buf_fini(&bytes);
    return reader;
}

/* Returns the receiver as the applied configuration has it, or NULL if this replica can send it
 * nothing. A receiver that is not named yet will be in the next slots. */
static const struct paxos_member *find_receiver(const struct group *g, node_id to)
{
    slot_no slot = tablet_applied(g->tablet), config_slot = 0;
    const struct paxos_config *config = paxos_config_at(g->paxos, slot, &config_slot);

    if (slot == 0 || config == NULL || !tablet_usable(g->tablet) || tablet_is_witness(g->tablet))
        return NULL;
    return paxos_config_find(config, to);
}

/* Lists this node and the followers that could send in its place, those in the receiver's region
 * first. A follower that lags by more than a few slots would only delay the snapshot. */
static size_t list_senders(struct group *g, node_id to, node_id out[static PAXOS_MEMBERS_MAX + 1])
{
    struct paxos_peer_view peers[PAXOS_MEMBERS_MAX];
    node_id all[PAXOS_MEMBERS_MAX + 1] = {g->store->o.node};
    size_t n_peers = paxos_peers(g->paxos, peers, PAXOS_MEMBERS_MAX), n_all = 1, n = 0;

    for (size_t i = 0; i < n_peers; i++) {
        const struct paxos_peer_view *p = &peers[i];

        if (p->node != to && p->part == PAXOS_PART_VOTER && !p->witness && p->answers &&
            !p->wants_snapshot && p->disk == DISK_ROOM &&
            p->match + SENDER_LAG_SLOTS >= tablet_applied(g->tablet))
            all[n_all++] = p->node;
    }
    for (int is_near = 1; is_near >= 0; is_near--)
        for (size_t i = 0; i < n_all; i++)
            if (nodes_share_region(g->store->nodes, all[i], to) == (is_near == 1))
                out[n++] = all[i];
    ASSERT(n == n_all);
    return n;
}

enum offer_by { BY_THIS_NODE, BY_ANY_VOTER };

static void offer(struct group *g, node_id to, enum offer_by by)
{
    struct snapshots *sh = g->store->snapshots;
    const struct paxos_member *m = find_receiver(g, to);
    node_id senders[PAXOS_MEMBERS_MAX + 1] = {g->store->o.node}, sender;
    slot_no slot = tablet_applied(g->tablet), config_slot = 0;
    size_t n_senders = 1;

    if (m == NULL || snapshots_has_claim(sh, g))
        return;
    if (m->witness) {
        slot = witness_slot(g);
        if (slot < tablet_range(g->tablet)->since)
            return; /* what the tablet held then is not known any more: it waits for the last voter */
        if (!paxos_may_give_head(g->paxos, to, slot))
            return; /* it gets the log first */
        if (slot == 0 || paxos_config_at(g->paxos, slot, &config_slot) == NULL)
            return;
    } else if (by == BY_ANY_VOTER &&
               version_allows(store_cluster_version(g->store), FEATURE_VOTER_SENDERS)) {
        n_senders = list_senders(g, to, senders);
    }
    sender = snapshots_claim(sh, g, to, slot, senders, n_senders);
    if (sender == g->store->o.node)
        snapshots_offer(sh, g, take(g, slot, m->witness));
    else if (sender != 0)
        group_urge(g); /* the follower must learn that the slot is chosen */
}

static void offer_delegated(struct group *g)
{
    struct snapshots *sh = g->store->snapshots;
    const struct paxos_member *m;
    node_id to;

    if (group_install_state(g) != GROUP_INSTALL_NONE) /* the tablet is not the worker's */
        return;
    to = snapshots_take_delegated(sh, g, tablet_applied(g->tablet));
    if (to == 0)
        return;
    m = find_receiver(g, to);
    snapshots_offer(sh, g,
                    m != NULL && !m->witness ? take(g, tablet_applied(g->tablet), false) : NULL);
}

void group_want_snapshots(struct group *g, const struct paxos_out *out)
{
    ASSERT(out->n_snapshot <= PAXOS_MEMBERS_MAX);
    g->n_behind = out->n_snapshot;
    for (size_t i = 0; i < out->n_snapshot; i++)
        g->behind[i] = out->snapshot[i];
}

static void offer_snapshots(struct group *g)
{
    node_id asked = atomic_load(&g->snapshot_asked);

    for (size_t i = 0; i < g->n_behind; i++)
        offer(g, g->behind[i], BY_ANY_VOTER);
    if (asked != 0) {
        offer(g, asked, BY_THIS_NODE); /* a scrub may have found other followers damaged too */
        atomic_store(&g->snapshot_asked, 0); /* it asks again */
    }
    if (atomic_exchange(&g->snapshot_delegated, false))
        offer_delegated(g);
}

/* Receiving. */

static struct tablet_range *copy_range(const struct tablet_range *range)
{
    struct tablet_range *own = xmalloc(sizeof *own + range->start.len + range->end.len);

    *own = *range;
    range_own(own, own + 1);
    return own;
}

bool group_install_ask(struct group *g, slot_no slot, const struct tablet_range *range)
{
    int state = atomic_load(&g->install);

    if (state != GROUP_INSTALL_NONE && state != GROUP_INSTALL_GRANTED)
        return false;
    free(g->claimed); /* nobody else looks at it in these states */
    g->claimed = copy_range(range);
    atomic_store(&g->install_slot, slot);
    atomic_store(&g->install,
                 state == GROUP_INSTALL_NONE ? GROUP_INSTALL_ASKED : GROUP_INSTALL_CLEARING);
    worker_call(g->worker, g);
    return true;
}

enum group_install group_install_state(struct group *g)
{
    return (enum group_install)atomic_load(&g->install);
}

void group_install_end(struct group *g, bool installed)
{
    atomic_store(&g->install, installed ? GROUP_INSTALL_READY : GROUP_INSTALL_NONE);
    worker_call(g->worker, g);
}

/* Nothing is thrown away for what has no room. A leader has all there is; and what is chosen up to the slot here, is better applied. */
static bool of_use(const struct group *g, slot_no slot)
{
    return !store_read_only(g->store) && g->stage == GROUP_SERVING &&
           g->view.role == PAXOS_FOLLOWER && g->up_term == 0 && g->view.apply < slot;
}

/* A group that was merged is needed here until its neighbour has come to that in its log, unless that one is replaced itself. One that is not
 * born here yet is left of it in a lower generation. Where it was never frozen this node had no part in it any more: all members
 * had checkpointed that before (M15).
 *
 * Several groups in a row may have been merged. A neighbor that gives way itself merges nothing. */
bool group_may_give_way(struct group *g, group_id heir, const struct tablet_range *range)
{
    for (;;) {
        const struct tablet_range *held = tablet_range(g->tablet);
        struct group *left = registry_below(g->store->groups, held->start);

        if (held->generation >= range->generation || !range_holds(range, held->start))
            return false;
        if (left == NULL || left->number == heir ||
            tablet_range(left->tablet)->generation > held->frozen)
            return true;
        g = left;
    }
}

/* Whoever is in the way of the snapshot was merged, and goes. False: one is not over yet. */
static bool make_room(struct group *g)
{
    struct registry *r = g->store->groups;

    for (int pass = 0; pass < 2; pass++) {
        for (struct group *x = NULL; (x = registry_next(r, x)) != NULL;) {
            struct bytes start = g->claimed->start, end = g->claimed->end;

            if (x == g || g->claimed->none || !range_cut(tablet_range(x->tablet), &start, &end))
                continue;
            if (!group_may_give_way(x, g->number, g->claimed))
                return false;
            if (pass == 0)
                continue;
            group_end(x);
            tablet_give_way(x->tablet, g->tablet);
        }
    }
    return true;
}

bool group_has_snapshot_work(struct group *g)
{
    return group_install_state(g) != GROUP_INSTALL_NONE || g->n_behind > 0 ||
           atomic_load(&g->snapshot_asked) != 0 || atomic_load(&g->snapshot_delegated);
}

void group_settle_install(struct group *g)
{
    struct err err;

    switch (group_install_state(g)) {
    case GROUP_INSTALL_ASKED:
        atomic_store(&g->install, of_use(g, atomic_load(&g->install_slot)) && make_room(g)
                                      ? GROUP_INSTALL_GRANTED
                                      : GROUP_INSTALL_REFUSED);
        snapshots_wake(g->store->snapshots);
        break;
    case GROUP_INSTALL_CLEARING:
        if (!make_room(g)) {
            free(g->claimed);
            g->claimed = NULL;
        }
        atomic_store(&g->install, GROUP_INSTALL_GRANTED);
        snapshots_wake(g->store->snapshots);
        break;
    case GROUP_INSTALL_READY: /* the data is durable: now the log may begin behind it */
        ASSERT(atomic_load(&g->checkpointed) == tablet_applied(g->tablet)); /* N7 */
        atomic_store(&g->install, GROUP_INSTALL_NONE);
        store_place_group(g->store, g);
        if (group_take_installed(g, &err) == ST_OK)
            group_tell_applied(g);
        else
            store_fatal(g->store, &err);
        break;
    case GROUP_INSTALL_NONE:
    case GROUP_INSTALL_REFUSED:
    case GROUP_INSTALL_GRANTED:
        break;
    }
    offer_snapshots(g);
}
