#include "tools/meridiand/cluster_change.h"

#include <stdio.h>

#include "base/clock.h"
#include "placement/driver.h"
#include "sql/parse/ast.h"
#include "sql/session/session.h"
#include "storage/group/members.h"
#include "tools/meridiand/cluster_info.h"
#include "tools/meridiand/drill.h"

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
                       "node %u has left the cluster, and its number is spent", node);
    if (known != STORE_KNOWS_NOT)
        return ST_OK;
    st = err_set(err, ST_REJECT, SQLSTATE_UNDEFINED_OBJECT, "node %u does not exist", node);
    (void)err_hint(err, "Start it with --join and a --peer of this cluster.");
    return st;
}

static enum status check_nodes(struct store *s, const struct alter_cluster_stmt *what,
                               struct err *err)
{
    bool goes = what->change == CLUSTER_REMOVE || what->change == CLUSTER_REPLACE;
    enum status st = ST_OK;

    for (size_t i = 0; i < what->n_nodes; i++)
        TRY(check_known(s, what->nodes[i], goes && i == 0, err));
out:
    return st;
}

static enum status add(struct group *g, const struct alter_cluster_stmt *what,
                       const struct members_wait *wait, struct err *err)
{
    node_id node = what->nodes[0];

    if (what->parts[0] == CLUSTER_LEARNER)
        return members_add(g, node, wait, err);
    return members_add_voter(
        g, node, what->parts[0] == CLUSTER_WITNESS ? MEMBERS_WITNESS : MEMBERS_DATA, wait, err);
}

static enum status move(struct group *g, const struct alter_cluster_stmt *what,
                        const struct members_wait *wait, struct err *err)
{
    struct members_place to[CLUSTER_NODES_MAX];

    for (size_t i = 0; i < what->n_nodes; i++)
        to[i] = (struct members_place){
            .node = what->nodes[i],
            .part = what->parts[i] == CLUSTER_LEARNER ? PAXOS_PART_LEARNER : PAXOS_PART_VOTER,
            .witness = what->parts[i] == CLUSTER_WITNESS};
    return members_move(g, to, what->n_nodes, wait, err);
}

static enum status change_group(struct group *g, const struct alter_cluster_stmt *what,
                                const struct members_wait *wait, struct err *err)
{
    const node_id *nodes = what->nodes;

    switch (what->change) {
    case CLUSTER_ADD:
        return add(g, what, wait, err);
    case CLUSTER_REMOVE:
        return members_remove(g, nodes[0], wait, err);
    case CLUSTER_REPLACE:
        return members_replace(g, nodes[0], nodes[1], wait, err);
    case CLUSTER_MOVE:
        return move(g, what, wait, err);
    case CLUSTER_PREFER:
        return members_prefer(g, what->n_nodes > 0 ? nodes[0] : 0, wait, err);
    case CLUSTER_LEADER:
        return members_lead(g, nodes[0], wait, err);
    case CLUSTER_DRAIN:
    case CLUSTER_DRILL:
    case CLUSTER_PAUSE:
    case CLUSTER_RESUME:
    case CLUSTER_RESET:
        break; /* they concern no single group */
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
static enum status change_unless_over(struct group *g, const struct alter_cluster_stmt *what,
                                      const struct members_wait *wait, struct err *err)
{
    enum status st = group_is_over(g) ? ST_OK : change_group(g, what, wait, err);

    return group_is_over(g) ? ST_OK : st;
}

/* One that has no replica here. */
static enum status change_elsewhere(struct store *s, group_id group, node_id leader,
                                    const struct alter_cluster_stmt *what,
                                    const struct members_wait *wait, struct err *err)
{
    struct group *g = members_elsewhere(s, group, leader);
    enum status st = change_group(g, what, wait, err);

    members_forget(g);
    return st;
}

/* Who leads it, as that node says; 0: nobody does. */
static node_id find_leader(const struct cluster_info *info, group_id group)
{
    struct topology t;
    struct arena mem;
    node_id leader = 0;

    arena_init(&mem, 0);
    info->topology->look(info->topology->arg, &mem, &t);
    for (size_t i = 0; i < t.n_replicas && leader == 0; i++)
        if (t.replicas[i].group == group && t.replicas[i].leads)
            leader = t.replicas[i].node;
    arena_fini(&mem);
    return leader;
}

static enum status change_one(const struct cluster_info *info,
                              const struct alter_cluster_stmt *what,
                              const struct members_wait *wait, struct err *err)
{
    struct group *g = store_group(info->store, what->group);
    bool over = g != NULL && group_is_over(g);
    node_id leader;

    if (has_part(g) && !over)
        return change_unless_over(g, what, wait, err);
    leader = over ? 0 : find_leader(info, what->group);
    if (leader == 0)
        return err_set(err, ST_REJECT, SQLSTATE_UNDEFINED_OBJECT,
                       "group %llu does not exist, or has no leader",
                       (unsigned long long)what->group);
    return change_elsewhere(info->store, what->group, leader, what, wait, err);
}

/* All groups that this node has a part in, and then all tablets: it may have got a part in one, or lost it, in between. What is done already is not done again. */
static enum status change_all(const struct cluster_info *info,
                              const struct alter_cluster_stmt *what,
                              const struct members_wait *wait, struct err *err)
{
    const struct txn_patience how = {
        wait->deadline_mono_ns == INT64_MAX ? 0 : wait->deadline_mono_ns, wait->cancel};
    struct bytes at = bytes_of(NULL, 0);
    struct txn_tablet t;
    struct arena mem;
    enum status st = ST_OK;

    arena_init(&mem, 0);
    for (struct group *g = NULL; (g = store_next_group(info->store, g)) != NULL;)
        if (has_part(g))
            TRY(change_unless_over(g, what, wait, err));
    do {
        TRY(txn_tablet_at(info->space, at, &how, &mem, &t, err));
        if (has_part(store_group(info->store, t.group)))
            TRY(change_unless_over(store_group(info->store, t.group), what, wait, err));
        else
            TRY(change_elsewhere(info->store, t.group, t.leader, what, wait, err));
        at = t.end;
    } while (at.len > 0);
out:
    arena_fini(&mem);
    return st;
}

/* What a client hears, now and then. */

struct news {
    const struct cluster_patience *how;
    int64_t next_mono;
};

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
    (void)snprintf(text, sizeof text, "group %llu waits: %s", (unsigned long long)group, what);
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
static void say_votes(const struct cluster_info *info, const struct cluster_patience *how)
{
    struct group_ask a;
    char text[128];
    size_t n;

    members_look(store_group(info->store, TXN_CATALOG_GROUP), &a);
    n = paxos_config_voters(&a.config);
    if (n == 0 || n % 2 != 0)
        return;
    (void)snprintf(text, sizeof text, "%zu voters survive the loss of %zu, no more than %zu do", n,
                   n / 2 - 1, n - 1);
    how->say(how->say_arg, text);
}

/* Changes by hand, beside the driver */

/* Of the tablets that node a has a replica of, one that node b votes in (b == 0: any of them); 0: there is none. */
static group_id find_shared(const struct cluster_info *info, node_id a, node_id b)
{
    struct topology t;
    struct arena mem;
    group_id of_a = 0, of_b = 0;
    bool found = false;

    arena_init(&mem, 0);
    info->topology->look(info->topology->arg, &mem, &t);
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
static enum status check_replace(const struct cluster_info *info, node_id old, node_id new_node,
                                 struct err *err)
{
    group_id both = old == new_node ? 0 : find_shared(info, old, new_node);

    if (both == 0)
        return ST_OK;
    (void)err_set(err, ST_REJECT, SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE,
                  "node %u has a vote of its own in group %llu", new_node,
                  (unsigned long long)both);
    return err_hint(err, "Let the cluster choose who takes each replica: meridian node drain %u",
                    old);
}

static struct driver_manual manual_of(const struct alter_cluster_stmt *what)
{
    struct driver_manual m = {.group = what->group, .coming = what->nodes};

    if (what->change == CLUSTER_ADD || what->change == CLUSTER_MOVE)
        m.n_coming = what->n_nodes;
    if (what->change == CLUSTER_REMOVE)
        m.going = what->nodes[0];
    if (what->change == CLUSTER_REPLACE) {
        m.coming = &what->nodes[1];
        m.n_coming = 1;
    }
    /* That a node comes to all tablets, or leaves them all, says nothing of where they are to be. */
    m.pins = what->change == CLUSTER_MOVE ||
             (what->group != 0 && what->change != CLUSTER_LEADER && what->change != CLUSTER_PREFER);
    return m;
}

/* The changes */

static enum status drain(const struct cluster_info *info, node_id node, struct news *news,
                         struct err *err)
{
    const struct job_wait how = {.cancel = news->how->cancel,
                                 .leave = news->how->leave,
                                 .deadline_mono_ns = news->how->deadline_mono_ns,
                                 .progress = say_job,
                                 .arg = news};
    uint64_t job;
    enum status st;

    TRY(driver_drain(info->driver, node, &job, err));
    st = job_wait(info->jobs, job, &how, err);
out:
    return st;
}

static enum status change_members(const struct cluster_info *info,
                                  const struct alter_cluster_stmt *what, struct news *news,
                                  struct err *err)
{
    const struct cluster_patience *how = news->how;
    struct members_wait wait = {.deadline_mono_ns =
                                    how->deadline_mono_ns != 0 ? how->deadline_mono_ns : INT64_MAX,
                                .cancel = how->cancel,
                                .waits = say_waits,
                                .waits_arg = news};
    bool votes = what->change == CLUSTER_ADD && what->parts[0] != CLUSTER_LEARNER;
    enum status st;

    if (what->group != 0)
        return change_one(info, what, &wait, err);
    if (what->change == CLUSTER_REPLACE)
        TRY(check_replace(info, what->nodes[0], what->nodes[1], err));
    if (votes || what->change == CLUSTER_REPLACE || what->change == CLUSTER_MOVE) {
        /* all tablets at once: a node waits a second or two for its first word of each */
        wait.begin = true;
        TRY(change_all(info, what, &wait, err));
        wait.begin = false;
    }
    TRY(change_all(info, what, &wait, err));
    if (what->change == CLUSTER_REMOVE || what->change == CLUSTER_REPLACE) {
        if (find_shared(info, what->nodes[0], 0) != 0) /* a step of the driver was under way */
            TRY(change_all(info, what, &wait, err));
        let_go(info->store, what->nodes[0]);
    }
    if (votes)
        say_votes(info, how);
out:
    return st;
}

/* The members have changed even if that cannot be noted: then people are told, and it is no error. */
static enum status change_by_hand(const struct cluster_info *info,
                                  const struct alter_cluster_stmt *what, struct news *news,
                                  struct err *err)
{
    const struct driver_manual m = manual_of(what);
    struct err why;
    char text[sizeof why.msg + 64];
    enum status st;

    TRY(check_nodes(info->store, what, err));
    TRY(driver_manual_begin(info->driver, &m, err));
    st = change_members(info, what, news, err);
    if (st == ST_OK && driver_manual_pin(info->driver, &m, &why) != ST_OK) {
        (void)snprintf(text, sizeof text, "the replicas have moved, but may be balanced again: %s",
                       why.msg);
        news->how->say(news->how->say_arg, text);
    }
    driver_manual_end(info->driver);
out:
    return st;
}

enum status cluster_change(void *arg, const struct alter_cluster_stmt *what,
                           const struct cluster_patience *how, struct err *err)
{
    const struct cluster_info *info = arg;
    struct news news = {how, mono_now() + SAY_FIRST_S * (int64_t)NS_PER_S};

    switch (what->change) {
    case CLUSTER_DRAIN:
        return drain(info, what->nodes[0], &news, err);
    case CLUSTER_DRILL:
        return drills_run(info->drills, what->drill.kill, what->drill.length, what->drill.abort_if,
                          how, err);
    case CLUSTER_PAUSE:
        return driver_ask(info->driver, DRIVER_PAUSE, err);
    case CLUSTER_RESUME:
        return driver_ask(info->driver, DRIVER_RESUME, err);
    case CLUSTER_RESET:
        return driver_unpin_all(info->driver, err);
    case CLUSTER_ADD:
    case CLUSTER_REMOVE:
    case CLUSTER_REPLACE:
    case CLUSTER_MOVE:
    case CLUSTER_PREFER:
    case CLUSTER_LEADER:
        break;
    }
    return change_by_hand(info, what, &news, err);
}
