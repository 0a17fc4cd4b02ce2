#include "storage/group/group_int.h"

#include "base/clock.h"
#include "storage/snapshot/snapshot_claims.h"
#include "storage/store_int.h"

enum { SURE_NS = 1 * NS_PER_S };

static void refuse(struct group_ask *a)
{
    a->verdict = PAXOS_NOT_LEADER;
    a->leads = a->settled = false;
    a->leader = 0;
    a->n_peers = 0;
    a->done(a);
}

void group_ask(struct group *g, struct group_ask *a)
{
    bool over;

    pthread_mutex_lock(&g->mu);
    over = g->asks_over;
    if (!over) {
        a->next = g->asks;
        g->asks = a;
        atomic_store(&g->asked, 1);
    }
    pthread_mutex_unlock(&g->mu);
    if (over)
        refuse(a);
    else
        worker_call(g->worker, g);
}

/* With what this replica knows. */
static void answer(struct group *g, struct group_ask *a)
{
    const struct paxos_config *config;

    a->config_slot = 0;
    config = paxos_config_at(g->paxos, g->view.last, &a->config_slot);
    a->config = config != NULL ? *config : (struct paxos_config){.n = 0};
    a->settled = a->config_slot <= g->view.chosen;
    a->leads = g->up_term != 0;
    a->leader = g->view.leader;
    a->holds = tablet_applied(g->tablet) == 0 ? GROUP_HOLDS_NOTHING
               : tablet_is_witness(g->tablet) ? GROUP_HOLDS_LOG
                                              : GROUP_HOLDS_ROWS;
    a->last = a->wish == GROUP_CONFIRM ? g->view.confirmed_bound : g->view.last;
    a->chosen = a->wish == GROUP_CONFIRM ? g->view.confirmed_chosen : g->view.chosen;
    a->n_peers = paxos_peers(g->paxos, a->peers, PAXOS_MEMBERS_MAX);
    a->done(a);
}

/* How far is what is chosen? Paxos asks a quorum one question at a time: who wants to know while one is under way waits for
 * the next, since that one may have been answered before he came. */

static void confirm(struct group *g, uint64_t number)
{
    struct paxos_in in = {.kind = PAXOS_IN_CONFIRM, .confirm = number};

    group_step(g, &in);
    group_settle_role(g);
}

static void ask_quorum(struct group *g)
{
    if (g->sure != NULL || g->sure_next == NULL)
        return;
    g->sure = g->sure_next;
    g->sure_next = NULL;
    g->sure_mono = store_mono(g->store) + SURE_NS;
    confirm(g, ++g->sure_number);
}

void group_answer_sure(struct group *g)
{
    struct group_ask *a = g->sure, *next;
    bool sure = g->view.confirmed == g->sure_number;

    if (a == NULL || (!sure && store_mono(g->store) < g->sure_mono))
        return;
    if (!sure)
        confirm(g, 0); /* let it be */
    g->sure = NULL;
    for (; a != NULL; a = next) {
        next = a->next; /* `done` may free it */
        a->verdict = sure ? PAXOS_TAKEN : PAXOS_BEHIND;
        answer(g, a);
    }
    ask_quorum(g);
}

static bool is_too_late(const struct group *g, tstamp deadline)
{
    int64_t mono_ns;
    struct tt_interval now = store_now(g->store, &mono_ns);

    return tt_is_void(now) || now.latest >= deadline;
}

/* What is wanted names all members: made of others than there are now it would undo what somebody else has changed. */
static enum paxos_verdict change(struct group *g, const struct group_ask *a)
{
    struct paxos_in in = {.kind = PAXOS_IN_RECONFIGURE, .config = &a->want};
    enum paxos_verdict v;
    slot_no at = 0;

    if (paxos_config_at(g->paxos, g->view.last, &at) == NULL || at != a->made_of)
        return PAXOS_BUSY;
    if (a->deadline != 0 && is_too_late(g, a->deadline))
        return PAXOS_BUSY;
    /* A frozen group keeps its members: its neighbour counts on them (M15). */
    if (g->watched != 0 || g->won_term != 0 || tablet_applied(g->tablet) < g->alone)
        return PAXOS_BUSY;
    /* A leader that cannot transfer leadership yet would go on leading as no member. */
    if (!paxos_config_votes(&a->want, g->store->o.node) && group_would_defer(g))
        return PAXOS_BUSY;
    group_step(g, &in);
    v = g->view.verdict;
    group_settle_role(g);
    return v;
}

/* `lose` makes the tablet unusable. A snapshot is requested for as long as this node is a member. */
static enum paxos_verdict drop_state(struct group *g,
                                     enum status (*lose)(struct tablet *t, struct err *err),
                                     const char *event)
{
    struct err err;
    enum status st;

    if (group_install_state(g) != GROUP_INSTALL_NONE || g->stage != GROUP_SERVING ||
        g->view.role != PAXOS_FOLLOWER || g->up_term != 0)
        return PAXOS_BUSY;
    snapshots_note_clear(g->store->snapshots);
    st = lose(g->tablet, &err);
    if (st != ST_OK) {
        if (st != ST_RETRY && !store_is_disk_full(st, &err))
            store_fatal(g->store, &err);
        return PAXOS_BUSY;
    }
    atomic_store(&g->install, GROUP_INSTALL_GRANTED);
    store_place_group(g->store, g);
    log_event(g->store->o.log, LOG_INFO, event, "group=%llu", (unsigned long long)g->number);
    return PAXOS_TAKEN;
}

static void take_up(struct group *g, struct group_ask *a)
{
    a->verdict = PAXOS_NO_VERDICT;
    switch (a->wish) {
    case GROUP_LOOK:
        break;
    case GROUP_CHANGE:
        a->verdict = change(g, a);
        break;
    case GROUP_TRANSFER:
        a->verdict = group_want_successor(g, a->to);
        break;
    case GROUP_LEAVE:
        a->verdict = drop_state(g, tablet_leave, "group.gives_way");
        break;
    case GROUP_DISCARD: /* M15: a merge counts on every replica of a frozen tablet */
        a->verdict = tablet_range(g->tablet)->frozen != 0 || g->settled.head != NULL
                         ? PAXOS_BUSY
                         : drop_state(g, tablet_discard, "replica.discarded");
        break;
    case GROUP_CONFIRM:
        a->next = g->sure_next;
        g->sure_next = a;
        return;
    }
    answer(g, a);
}

static struct group_ask *take_asks(struct group *g, bool over)
{
    struct group_ask *a;

    pthread_mutex_lock(&g->mu);
    a = g->asks;
    g->asks = NULL;
    g->asks_over |= over;
    pthread_mutex_unlock(&g->mu);
    return a;
}

void group_answer(struct group *g)
{
    struct group_ask *a, *next;

    if (atomic_load_explicit(&g->asked, memory_order_relaxed) == 0)
        return;
    atomic_store(&g->asked, 0);
    for (a = take_asks(g, false); a != NULL; a = next) {
        next = a->next; /* `done` may free it */
        take_up(g, a);
    }
    ask_quorum(g);
}

static void refuse_all(struct group_ask *a)
{
    struct group_ask *next;

    for (; a != NULL; a = next) {
        next = a->next;
        refuse(a);
    }
}

void group_refuse_asks(struct group *g)
{
    refuse_all(take_asks(g, true));
    refuse_all(g->sure);
    refuse_all(g->sure_next);
    g->sure = g->sure_next = NULL;
}
