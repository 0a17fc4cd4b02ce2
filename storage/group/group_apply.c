/* Applies a group's chosen slots to its tablet. */
#include "storage/group/group_int.h"

#include "base/check.h"
#include "base/clock.h"
#include "base/mutant.h"
#include "storage/store_int.h"

enum { APPLY_RETRY_NS = 100 * NS_PER_MS, MOVE_WAIT_NS = 10 * NS_PER_MS };
enum {
    MOVED_IN_A_ROUND = 8, /* parts of large transactions; with fewer, a load leaves a backlog */
    MOVED_AT_ONCE = 32    /* likewise, while the worker waits for them */
};

/* Payloads of slots from..; those that Paxos no longer holds come from the log. */
static enum status gather(struct group *g, slot_no from, struct bytes **out, size_t *out_n,
                          struct err *err)
{
    size_t n = 0, bytes = 0;
    enum status st = ST_OK;
    struct bytes *payloads;

    arena_reset(g->mem);
    payloads = arena_alloc(g->mem, GROUP_APPLY_SLOTS * sizeof *payloads);
    while (from + n <= g->view.apply && n < GROUP_APPLY_SLOTS && bytes < GROUP_APPLY_BYTES) {
        struct bytes payload = paxos_payload(g->paxos, from + n);

        if (payload.ptr == NULL) {
            struct paxos_entry *entries;
            size_t n_read;

            TRY(plog_read(g->store->log, g->number, from + n, from + n, 0, g->mem, &entries,
                          &n_read, err));
            if (n_read != 1) {
                st = err_set(err, ST_FATAL, SQLSTATE_DATA_CORRUPTED,
                             "group %llu: slot %llu is chosen, but not in the log",
                             (unsigned long long)g->number, (unsigned long long)(from + n));
                goto out;
            }
            payload =
                entries[0].kind == PAXOS_ENTRY_COMMANDS ? entries[0].payload : bytes_of("", 0);
        }
        bytes += payload.len;
        payloads[n++] = payload;
    }
    ASSERT(n > 0);
    *out = payloads;
    *out_n = n;
out:
    return st;
}

void group_tell_applied(struct group *g)
{
    struct tablet_stats now;
    const struct store_metrics *m = &g->store->m;
    slot_no applied = tablet_applied(g->tablet);

    tablet_stats(g->tablet, &now);
    metric_add(m->commands_applied, (int64_t)(now.commands - g->told.commands));
    metric_add(m->writes_applied, (int64_t)(now.writes - g->told.writes));
    metric_add(m->duplicates, (int64_t)(now.duplicates - g->told.duplicates));
    g->told = now;
    while (g->settled.head != NULL && g->settled.head->slot <= applied) {
        struct command *c = command_pop(&g->settled);

        c->applied(c);
    }
    if (g->up.applied != NULL)
        g->up.applied(g->up.arg, applied, tablet_applied_ts(g->tablet));
    group_lead_if_ready(g);
}

/* With data or a witness: the first chosen configuration that names this replica decides it, for
 * as long as its store lives. False: none has, or (which ends the store) a later one says
 * otherwise. */
static bool settle_part(struct group *g)
{
    slot_no at, applied = tablet_applied(g->tablet);
    const struct paxos_config *c = paxos_config_at(g->paxos, g->view.chosen, &at);
    const struct paxos_member *m = c != NULL ? paxos_config_find(c, g->store->o.node) : NULL;
    struct err err;

    if (m == NULL && applied == 0 && g->opened.was_member)
        tablet_set_witness(g->tablet, g->opened.was_witness);
    if (m == NULL)
        return applied > 0 || g->opened.was_member;
    if (m->witness == tablet_is_witness(g->tablet))
        return true;
    if (applied == 0) {
        tablet_set_witness(g->tablet, m->witness);
        return true;
    }
    (void)err_set(&err, ST_FATAL, SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE,
                  "tablet %llu has node %u as %s, but its store was %s: join with an empty store "
                  "and a new node id",
                  (unsigned long long)g->number, g->store->o.node,
                  m->witness ? "a witness" : "a full replica",
                  m->witness ? "a full replica" : "a witness"); /* said by store_fatal */
    store_fatal(g->store, &err);
    return false;
}

/* T31: the parent's leader must win the first election, or the locks that it carries are lost.
 * One slow sync, or the way to a distant node, takes longer than an election timeout. The wait is
 * never longer than the lease for which the parent would pause if that leader had died. */
static void yield_first_election(const struct group *parent, struct group *child)
{
    enum { ROUND_TRIPS = 8 };
    struct store *s = parent->store;
    node_id leader = parent->view.leader;
    int64_t wait_ns, mono_ns;

    if (s->rpc == NULL || leader == 0 || leader == s->o.node)
        return;
    wait_ns = s->o.lease_ns / 2 + ROUND_TRIPS * rpc_peer_rtt_ns(s->rpc, leader);
    (void)store_now(s, &mono_ns);
    paxos_defer_election(child->paxos,
                         mono_ns + (wait_ns < s->o.lease_ns ? wait_ns : s->o.lease_ns));
}

/* A split was applied: the right part is a group of its own from now on, led from where its parent
 * is. */
static enum status bear(struct group *g, group_id number, struct err *err)
{
    const struct group_first first = {.parent = g->number, .born = tablet_applied(g->tablet)};
    struct paxos_in in = {.kind = PAXOS_IN_CAMPAIGN};
    struct group *child = store_group(g->store, number);
    node_id founders[PAXOS_VOTERS_MAX];
    size_t n_founders;
    enum status st = ST_OK;

    if (child == NULL) {
        TRY(store_make_group(g->store, number, &first, err));
        child = store_group(g->store, number);
    } else { /* others had called it before this replica knew */
        TRY(plog_voters(g->store->engine, number,
                        &(struct plog_origin){.parent = first.parent, .born = first.born}, founders,
                        &n_founders, err));
        TRY(tablet_reload(child->tablet, err));
        TRY(group_take_installed(child, err));
        store_place_group(g->store, child);
    }
    ASSERT(child != NULL);
    child->split_from = first.parent;
    child->split_slot = first.born;
    if (g->up_term != 0)
        group_step(child, &in);
    else
        yield_first_election(g, child);
out:
    return st;
}

/* What the last slot has done to the borders of its tablet. */
static enum status follow_borders(struct group *g, struct err *err)
{
    group_id child = tablet_take_child(g->tablet), joined = tablet_take_joined(g->tablet);

    /* Gateways route by their own replicas, so followers must not wait for a heartbeat. */
    if ((child != 0 || joined != 0) && g->up_term != 0)
        group_urge(g);
    if (joined != 0)
        group_end(store_group(g->store, joined));
    group_watch_frozen(g);
    return child == 0 ? ST_OK : bear(g, child, err);
}

void group_watch_frozen(struct group *g)
{
    const struct tablet_range *range = tablet_range(g->tablet);
    slot_no since = range->frozen != 0 ? range->since : 0;

    if (since == g->watched)
        return;
    g->watched = since;
    g->kept_told = false;
    paxos_watch_kept(g->paxos, since);
    if (since != 0)
        upkeep_hurry(g->store->upkeep);
}

/* M16: what went ahead of its commit is in its place before the tablet gives keys away. On
 * each replica that takes as long as it takes. */
static bool waits_for_intents(struct group *g, const struct bytes *payloads, size_t n)
{
    if (n == 0 || !record_wants_rest(payloads[0]) || !tablet_has_intents(g->tablet) ||
        MUTATED(split_beside_intents))
        return false;
    atomic_store(&g->awaits_move, true);
    upkeep_call(g->store->upkeep);
    return true;
}

enum status group_move_intents(struct group *g, bool *out_more, struct err *err)
{
    size_t n = atomic_exchange(&g->awaits_move, false) ? MOVED_AT_ONCE : MOVED_IN_A_ROUND;

    return tablet_move(g->tablet, n, out_more, err);
}

/* M20: one large engine transaction costs less than many small ones. */
static bool defers(struct group *g)
{
    slot_no applied = tablet_applied(g->tablet);
    int64_t now;

    if (g->view.role != PAXOS_FOLLOWER || applied < g->urgent_slot ||
        g->view.chosen - applied >= GROUP_DEFER_SLOTS)
        return false;
    now = store_mono(g->store);
    return now < g->defer_until_mono && now >= atomic_load(&g->awaited_until);
}

/* All groups resume at the same instants, and so share an engine transaction. */
static void plan_next_apply(struct group *g)
{
    const int64_t period = GROUP_DEFER_MS * (int64_t)NS_PER_MS;
    bool has_caught_up = tablet_applied(g->tablet) >= g->view.apply;

    g->defer_until_mono = has_caught_up ? (store_mono(g->store) / period + 1) * period : 0;
}

/* Tells whether chosen slots wait, and may be applied now. */
static bool may_apply(struct group *g)
{
    g->is_deferring = false;
    if (g->view.apply <= tablet_applied(g->tablet) ||
        group_install_state(g) >= GROUP_INSTALL_GRANTED) {
        g->apply_wake_mono = 0; /* or a wake that has passed keeps the worker spinning */
        return false;
    }
    g->part_unknown = !settle_part(g);
    if (g->part_unknown || (g->apply_wake_mono != 0 && g->apply_wake_mono > store_mono(g->store)))
        return false;
    g->apply_wake_mono = 0;
    g->is_deferring = defers(g);
    return !g->is_deferring;
}

void group_applied(struct group *g, size_t n_slots, enum status st, const struct err *err)
{
    if (st == ST_OK) {
        store_set_full(g->store, STORE_FULL_APPLY, NULL);
        metric_add(g->store->m.slots_applied, (int64_t)n_slots);
        plan_next_apply(g);
        group_tell_applied(g);
    } else if (st == ST_NOTFOUND) {
        atomic_store(&g->install,
                     GROUP_INSTALL_GRANTED); /* whoever looks after snapshots asks for one */
    } else if (store_is_disk_full(st, err)) {
        store_set_full(g->store, STORE_FULL_APPLY, err);
        g->apply_wake_mono = store_mono(g->store) + APPLY_RETRY_NS;
    } else if (st != ST_RETRY) {
        store_fatal(g->store, err);
    }
}

void group_apply(struct group *g)
{
    slot_no from = tablet_applied(g->tablet) + 1;
    int64_t began;
    struct bytes *payloads = NULL;
    struct err err;
    enum status st;
    size_t n = 0;

    if (!may_apply(g))
        return;
    began = store_mono(g->store);
    st = gather(g, from, &payloads, &n, &err);
    if (st == ST_OK && waits_for_intents(g, payloads, n)) {
        g->apply_wake_mono = began + MOVE_WAIT_NS;
        return;
    }
    if (st == ST_OK)
        st = tablet_apply(g->tablet, from, payloads, n, &err);
    if (st == ST_OK)
        st = follow_borders(g, &err);
    metric_add(g->store->m.apply_ns, store_mono(g->store) - began);
    metric_add(g->store->m.apply_transactions, 1);
    group_applied(g, tablet_applied(g->tablet) + 1 - from, st, &err);
}

/* Returns the payload of a slot that is in memory and concerns its own tablet only; otherwise one
 * with a NULL pointer. */
static struct bytes ordinary_payload(struct group *g, slot_no slot)
{
    struct bytes payload = paxos_payload(g->paxos, slot);

    return payload.ptr == NULL || record_is_alone(payload) ? bytes_of(NULL, 0) : payload;
}

bool group_must_apply_alone(struct group *g)
{
    slot_no next = tablet_applied(g->tablet) + 1;

    return g->view.apply >= next && ordinary_payload(g, next).ptr == NULL;
}

bool group_next_batch(struct group *g, struct arena *mem, struct tablet_batch *out)
{
    slot_no from = tablet_applied(g->tablet) + 1;
    size_t most, n = 0;
    struct bytes *payloads;

    if (atomic_load(&g->over) || !may_apply(g))
        return false;
    DCHECK(from <= g->view.apply);
    most = g->view.apply - from < GROUP_APPLY_SLOTS ? g->view.apply - from + 1 : GROUP_APPLY_SLOTS;
    payloads = arena_alloc(mem, most * sizeof *payloads);
    for (size_t bytes = 0; n < most && bytes < GROUP_APPLY_BYTES; bytes += payloads[n++].len) {
        payloads[n] = ordinary_payload(g, from + n);
        if (payloads[n].ptr == NULL)
            break;
    }
    *out = (struct tablet_batch){g->tablet, payloads, n};
    return n > 0;
}
