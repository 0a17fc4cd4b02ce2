#include "placement/manual.h"

#include <stdio.h>

#include "base/clock.h"
#include "placement/driver_int.h"
#include "txn/admin/admin.h"

enum {
    LOOK_NS = 20 * NS_PER_MS,
    NEWS_NS = 2 * NS_PER_S,
    SAY_FIRST_S = 2,
    SAY_S = 5 /* how often a client hears of what goes on */
};

/* The news of a node that has just started may be on its way. Who `goes` may have gone: then that is done again. */
static enum status check_known(struct store *s, node_id node, bool goes, struct err *err)
{
    int64_t until = mono_now() + NEWS_NS;
    enum store_knows known;
    enum status st;

    while ((known = store_knows(s, node)) == STORE_KNOWS_NOT && mono_now() < until)
        mono_sleep_until(mono_now() + LOOK_NS);
    if (known == STORE_KNOWS_LEFT && !goes)
        return err_set(err, ST_REJECT, SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE,
                       "node %u was decommissioned, and its id cannot be reused", node);
    if (known != STORE_KNOWS_NOT)
        return ST_OK;
    st = err_set(err, ST_REJECT, SQLSTATE_UNDEFINED_OBJECT, "node %u does not exist", node);
    (void)err_hint(err, "Start it with --join and a --peer of this cluster.");
    return st;
}

static enum status check_nodes(struct store *s, const struct manual_change *what, struct err *err)
{
    bool goes = what->kind == MANUAL_REMOVE || what->kind == MANUAL_REPLACE;
    enum status st = ST_OK;

    for (size_t i = 0; i < what->n_nodes; i++)
        TRY(check_known(s, what->nodes[i].node, goes && i == 0, err));
out:
    return st;
}

static enum status add(struct group *g, const struct members_place *to,
                       const struct members_wait *wait, struct err *err)
{
    if (to->part == PAXOS_PART_LEARNER)
        return members_add(g, to->node, wait, err);
    return members_add_voter(g, to->node, to->witness ? MEMBERS_WITNESS : MEMBERS_DATA, wait, err);
}

/* Where no group is named, those that the node has no part in stay as they are. */
static enum status replace(struct group *g, const struct manual_change *what,
                           const struct members_wait *wait, struct err *err)
{
    node_id old = what->nodes[0].node;
    struct group_ask a;
    enum status st;

    TRY(members_ask(g, wait, &a, err));
    if (what->group != 0 || paxos_config_find(&a.config, old) != NULL)
        st = members_replace(g, old, what->nodes[1].node, wait, err);
out:
    return st;
}

static enum status change_group(struct group *g, const struct manual_change *what,
                                const struct members_wait *wait, struct err *err)
{
    node_id first = what->n_nodes > 0 ? what->nodes[0].node : 0;

    switch (what->kind) {
    case MANUAL_ADD:
        return add(g, &what->nodes[0], wait, err);
    case MANUAL_REMOVE:
        return members_remove(g, first, wait, err);
    case MANUAL_REPLACE:
        return replace(g, what, wait, err);
    case MANUAL_MOVE:
        return members_move(g, what->nodes, what->n_nodes, wait, err);
    case MANUAL_PREFER:
        return members_prefer(g, first, wait, err);
    case MANUAL_LEADER:
        return members_lead(g, first, wait, err);
    }
    return ST_OK;
}

/* No group has it any more. */
static void let_go(struct store *s, node_id node)
{
    while (store_knows(s, node) != STORE_KNOWS_LEFT) {
        store_remove_node(s, node);
        mono_sleep_until(mono_now() + LOOK_NS);
    }
}

/* What a node remembers of a group that it has left may be old. */
static bool has_part(struct group *g)
{
    return g != NULL && (group_is_member(g) || group_is_over(g));
}

/* It may have been merged meanwhile: then others are changed in its place. */
static enum status change_unless_over(struct group *g, const struct manual_change *what,
                                      const struct members_wait *wait, struct err *err)
{
    enum status st = group_is_over(g) ? ST_OK : change_group(g, what, wait, err);

    return group_is_over(g) ? ST_OK : st;
}

/* One that has no replica here. */
static enum status change_elsewhere(struct store *s, group_id group, node_id leader,
                                    const struct manual_change *what,
                                    const struct members_wait *wait, struct err *err)
{
    struct group *g = members_elsewhere(s, group, leader);
    enum status st = change_group(g, what, wait, err);

    members_forget(g);
    return st;
}

/* Who leads it, as that node says; 0: nobody does. */
static node_id find_leader(struct driver *d, group_id group)
{
    struct topology t;
    struct arena mem;
    node_id leader = 0;

    arena_init(&mem, 0);
    d->o.topology->look(d->o.topology->arg, &mem, &t);
    for (size_t i = 0; i < t.n_replicas && leader == 0; i++)
        if (t.replicas[i].group == group && t.replicas[i].leads)
            leader = t.replicas[i].node;
    arena_fini(&mem);
    return leader;
}

static enum status change_one(struct driver *d, const struct manual_change *what,
                              const struct members_wait *wait, struct err *err)
{
    struct group *g = store_group(d->o.store, what->group);
    bool over = g != NULL && group_is_over(g);
    bool here = has_part(g) && !over;
    node_id leader = here || over ? 0 : find_leader(d, what->group);

    if (here)
        return change_unless_over(g, what, wait, err);
    if (leader == 0)
        return err_set(err, ST_REJECT, SQLSTATE_UNDEFINED_OBJECT,
                       "tablet %llu does not exist or has no leader",
                       (unsigned long long)what->group);
    return change_elsewhere(d->o.store, what->group, leader, what, wait, err);
}

/* All groups that this node has a part in, and then all tablets: it may have got a part in one, or lost it, in between. What is done already is not done again. */
static enum status change_all(struct driver *d, const struct manual_change *what,
                              const struct members_wait *wait, struct err *err)
{
    const struct txn_patience how = {
        wait->deadline_mono_ns == INT64_MAX ? 0 : wait->deadline_mono_ns, wait->cancel};
    struct bytes at = bytes_of(NULL, 0);
    struct txn_tablet t;
    struct arena mem;
    enum status st = ST_OK;

    arena_init(&mem, 0);
    for (struct group *g = NULL; (g = store_next_group(d->o.store, g)) != NULL;)
        if (has_part(g))
            TRY(change_unless_over(g, what, wait, err));
    do {
        TRY(txn_tablet_at(d->o.space, at, &how, &mem, &t, err));
        if (has_part(store_group(d->o.store, t.group)))
            TRY(change_unless_over(store_group(d->o.store, t.group), what, wait, err));
        else
            TRY(change_elsewhere(d->o.store, t.group, t.leader, what, wait, err));
        at = t.end;
    } while (at.len > 0);
out:
    arena_fini(&mem);
    return st;
}

/* What a client hears, now and then. */

struct news {
    const struct manual_patience *how;
    int64_t next_mono;
};

static struct news news_for(const struct manual_patience *how)
{
    return (struct news){how, mono_now() + SAY_FIRST_S * (int64_t)NS_PER_S};
}

static bool is_time(struct news *n)
{
    if (mono_now() < n->next_mono)
        return false;
    n->next_mono = mono_now() + SAY_S * (int64_t)NS_PER_S;
    return true;
}

static void say_waits(void *arg, group_id group, const char *what)
{
    struct news *n = arg;
    char text[160];

    if (!is_time(n))
        return;
    (void)snprintf(text, sizeof text, "tablet %llu is waiting: %s", (unsigned long long)group,
                   what);
    n->how->say(n->how->say_arg, text);
}

static void say_job(void *arg, const struct job *job)
{
    struct news *n = arg;
    char text[256];

    if (!is_time(n))
        return;
    (void)snprintf(text, sizeof text, "job %llu, %s: %llu steps done%s%s",
                   (unsigned long long)job->id, job->what, (unsigned long long)job->n_done,
                   *job->waits_for != '\0' ? "; " : "", job->waits_for);
    n->how->say(n->how->say_arg, text);
}

/* People add a fourth one to be safer. */
static void say_votes(struct driver *d, const struct manual_patience *how)
{
    struct group_ask a;
    char text[160];
    size_t n;

    members_look(store_group(d->o.store, TXN_CATALOG_GROUP), &a);
    n = paxos_config_voters(&a.config);
    if (n == 0 || n % 2 != 0)
        return;
    (void)snprintf(text, sizeof text,
                   "%zu voters tolerate the loss of %zu, which is no more than %zu voters tolerate",
                   n, n / 2 - 1, n - 1);
    how->say(how->say_arg, text);
}

/* Changes by hand, beside the driver */

/* Of the tablets that node a has a replica of, one that node b votes in (b == 0: any of them); 0: there is none. */
static group_id find_shared(struct driver *d, node_id a, node_id b)
{
    struct topology t;
    struct arena mem;
    group_id of_a = 0, of_b = 0;
    bool found = false;

    arena_init(&mem, 0);
    d->o.topology->look(d->o.topology->arg, &mem, &t);
    for (size_t i = 0; i < t.n_replicas && !found; i++) { /* those of a tablet stand together */
        const struct topology_replica *r = &t.replicas[i];

        of_a = r->node == a ? r->group : of_a;
        of_b = r->node == b && r->kind != REPLICA_READ ? r->group : of_b;
        found = of_a != 0 && (b == 0 || of_a == of_b);
    }
    arena_fini(&mem);
    return found ? of_a : 0;
}

/* Before anything moves: the new node may have been given its share of the replicas already. */
static enum status check_replace(struct driver *d, node_id old, node_id new_node, struct err *err)
{
    group_id both = old == new_node ? 0 : find_shared(d, old, new_node);

    if (both == 0)
        return ST_OK;
    (void)err_set(err, ST_REJECT, SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE,
                  "node %u is already a voter of tablet %llu", new_node, (unsigned long long)both);
    return err_hint(
        err, "Let the cluster choose a new node for each replica: meridian node drain %u", old);
}

static struct driver_manual manual_of(const struct manual_change *what)
{
    struct driver_manual m = {.group = what->group, .coming = what->nodes};

    if (what->kind == MANUAL_ADD || what->kind == MANUAL_MOVE)
        m.n_coming = what->n_nodes;
    if (what->kind == MANUAL_REMOVE)
        m.going = what->nodes[0].node;
    if (what->kind == MANUAL_REPLACE) {
        m.coming = &what->nodes[1];
        m.n_coming = 1;
    }
    /* That a node comes to all tablets, or leaves them all, says nothing of where they are to be. */
    m.pins = what->kind == MANUAL_MOVE ||
             (what->group != 0 && what->kind != MANUAL_LEADER && what->kind != MANUAL_PREFER);
    return m;
}

/* The changes */

enum status manual_drain(struct driver *d, node_id node, const struct manual_patience *how,
                         struct err *err)
{
    struct news news = news_for(how);
    const struct job_wait wait = {.cancel = how->cancel,
                                  .leave = how->leave,
                                  .deadline_mono_ns = how->deadline_mono_ns,
                                  .progress = say_job,
                                  .arg = &news};
    uint64_t job;
    enum status st;

    TRY(driver_drain(d, node, &job, err));
    st = job_wait(d->o.jobs, job, &wait, err);
out:
    return st;
}

struct manual_step {
    struct driver *driver;
    struct driver_manual *manual;
    const struct members_wait *wait;
};

static enum status permit_step(void *arg, tstamp *out_deadline, struct err *err)
{
    const struct manual_step *step = arg;

    return driver_manual_permit(step->driver, step->manual, step->wait, out_deadline, err);
}

static enum status change_members(struct driver *d, const struct manual_change *what,
                                  struct driver_manual *m, struct news *news, struct err *err)
{
    const struct manual_patience *how = news->how;
    struct members_wait wait = {.deadline_mono_ns =
                                    how->deadline_mono_ns != 0 ? how->deadline_mono_ns : INT64_MAX,
                                .cancel = how->cancel,
                                .mark = MEMBERS_BY_HAND,
                                .waits = say_waits,
                                .waits_arg = news};
    bool votes = what->kind == MANUAL_ADD && what->nodes[0].part == PAXOS_PART_VOTER;
    struct manual_step step = {d, m, &wait};
    enum status st;

    wait.guard = (struct members_guard){permit_step, &step};
    if (what->group != 0)
        return change_one(d, what, &wait, err);
    if (what->kind == MANUAL_REPLACE)
        TRY(check_replace(d, what->nodes[0].node, what->nodes[1].node, err));
    if (votes || what->kind == MANUAL_REPLACE || what->kind == MANUAL_MOVE) {
        /* all tablets at once: a node waits a second or two for its first word of each */
        wait.begin = true;
        TRY(change_all(d, what, &wait, err));
        wait.begin = false;
    }
    TRY(change_all(d, what, &wait, err));
    if (what->kind == MANUAL_REMOVE || what->kind == MANUAL_REPLACE) {
        if (find_shared(d, what->nodes[0].node, 0) != 0) /* a step of the driver was under way */
            TRY(change_all(d, what, &wait, err));
        let_go(d->o.store, what->nodes[0].node);
    }
    if (votes)
        say_votes(d, how);
out:
    return st;
}

/* The members have changed even if that cannot be noted: then people are told, and it is no error. */
enum status manual_change(struct driver *d, const struct manual_change *what,
                          const struct manual_patience *how, struct err *err)
{
    struct news news = news_for(how);
    struct driver_manual m = manual_of(what);
    struct err why;
    char text[sizeof why.msg + 64];
    enum status st;

    TRY(check_nodes(d->o.store, what, err));
    TRY(driver_manual_begin(d, &m, err));
    st = change_members(d, what, &m, &news, err);
    if (st == ST_OK && driver_manual_pin(d, &m, &why) != ST_OK) {
        (void)snprintf(text, sizeof text,
                       "the replicas have moved, but rebalancing may move them again: %s", why.msg);
        how->say(how->say_arg, text);
    }
    driver_manual_end(d);
out:
    return st;
}
