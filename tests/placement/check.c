/* What must hold. Nothing here asks placement/core: it counts votes by itself. */
#include <string.h>

#include "tests/placement/world.h"

enum { DOWN_FOR_SURE_S = 6 /* longer than a step that began before goes on */ };

/* Quorums */

/* Nodes that are gone, by number. */
struct gone {
    bool at[NODES + 1];
};

static bool has_quorum(const struct paxos_config *c, bool old, const struct gone *gone)
{
    size_t all = 0, left = 0, rows = 0;

    for (size_t i = 0; i < c->n; i++) {
        const struct paxos_member *m = &c->members[i];
        bool votes = (old ? m->old_part : m->part) == PAXOS_PART_VOTER;

        all += votes;
        left += votes && !gone->at[m->node];
        rows += votes && !gone->at[m->node] && !m->witness;
    }
    return left > all / 2 && rows > 0;
}

static bool lives(const struct paxos_config *c, const struct gone *gone)
{
    return has_quorum(c, false, gone) && (!c->joint || has_quorum(c, true, gone));
}

bool check_can_lose(const struct world *w, const size_t *lost, size_t n)
{
    struct gone gone = {{false}};

    for (size_t i = 0; i < n; i++)
        gone.at[lost[i]] = true;
    for (size_t i = 0; i < w->n_groups; i++)
        if (!lives(&w->groups[i].config, &gone))
            return false;
    return true;
}

/* Who is lost */

void check_step(struct world *w)
{
    for (node_id i = 1; i <= w->n_nodes; i++)
        for (node_id k = 1; k <= w->n_nodes; k++) {
            struct snode *n = &w->nodes[i];

            if (!world_reaches(w, i, k))
                n->back[k] = w->now;
            else if (w->now - n->back[k] >= GRACE)
                n->seen[k] = w->now;
        }
}

/* For so long that it has to be taken for lost. */
static bool is_silent(const struct world *w, node_id asked, node_id node)
{
    return w->nodes[node].lost || (asked != 0 && w->now - w->nodes[asked].seen[node] > LOST_AFTER);
}

/* Promises */

static bool same_domain(const struct snode *a, const struct snode *b, enum failure_domain d)
{
    if (d == DOMAIN_NODE)
        return a->id == b->id;
    return strcmp(a->at.region, b->at.region) == 0 &&
           (d == DOMAIN_REGION || strcmp(a->at.zone, b->at.zone) == 0);
}

/* Any n domains may go, besides who is gone already. */
static bool survives(const struct world *w, const struct paxos_config *c, enum failure_domain d,
                     uint32_t n, const struct gone *gone)
{
    if (n == 0)
        return lives(c, gone);
    for (size_t i = 0; i < c->n; i++) {
        struct gone more = *gone;

        for (node_id k = 1; k <= w->n_nodes; k++)
            more.at[k] |= same_domain(&w->nodes[k], &w->nodes[c->members[i].node], d);
        if (!survives(w, c, d, n - 1, &more))
            return false;
    }
    return true;
}

/* The policy that a step may have been planned by: one that has just changed is not seen yet. */
static bool is_new(const struct world *w, const struct srange *r)
{
    return w->now - r->changed_at < GRACE;
}

static bool breaks(const struct world *w, const struct policy *p, const struct paxos_config *was,
                   const struct paxos_config *is, const struct gone *gone)
{
    return survives(w, was, p->survive, p->n_survive, gone) &&
           !survives(w, is, p->survive, p->n_survive, gone);
}

/* Somebody leaves who must not stay: that counts for more than what the tablet survives. */
static bool is_forced(const struct world *w, const struct policy *p, const struct paxos_config *was,
                      const struct paxos_config *is)
{
    for (size_t i = 0; i < was->n && p->residency.n > 0; i++) {
        const struct paxos_member *m = paxos_config_find(is, was->members[i].node);

        if ((m == NULL || m->part == PAXOS_PART_NONE) &&
            policy_find(&p->residency, w->nodes[was->members[i].node].at.region) == NULL)
            return true;
    }
    return false;
}

/* It is drained, and down, or cut off from the node that drains it. */
static bool is_given_up(struct world *w, node_id node)
{
    const struct sjob *job = shell_job(w, node);

    return job != NULL &&
           (!w->nodes[node].up || (job->owner != 0 && !world_reaches(w, job->owner, node)));
}

/* Who has been away for long may be taken for lost, or not yet: a step that is right one way or the other is right. */
static void check_promise(struct world *w, size_t group, const struct srange *r,
                          const struct paxos_config *was, const struct gone *lost)
{
    const struct sgroup *g = &w->groups[group];
    const struct policy *p = &r->policy;
    const struct sjob *job = shell_job(w, 0);
    struct gone silent, unheard, known = *lost; /* by the leader; by the driver */

    for (node_id i = 1; i <= w->n_nodes; i++) {
        known.at[i] &= w->now - w->nodes[i].changed_at >
                       GRACE; /* else it might as well have gone after the step */
        silent.at[i] = is_silent(w, g->leader, i) || is_given_up(w, i);
        unheard.at[i] = is_silent(w, job != NULL ? job->owner : 0, i);
    }
    if (!is_new(w, r) && !is_forced(w, p, was, &g->config) &&
        breaks(w, p, was, &g->config, &known) && breaks(w, p, was, &g->config, &silent) &&
        breaks(w, p, was, &g->config, &unheard))
        world_fail(w, "tablet %zu does not survive %u %s any more", group, p->n_survive,
                   domain_name(p->survive));
}

static void check_residency(struct world *w, size_t group, const struct srange *r, node_id node)
{
    const char *region = w->nodes[node].at.region;
    bool now = r->policy.residency.n == 0 || policy_find(&r->policy.residency, region) != NULL;
    bool before = r->before.residency.n == 0 || policy_find(&r->before.residency, region) != NULL;

    if (!now && (!before || !is_new(w, r)))
        world_fail(w, "tablet %zu comes to node %u, in %s, where it must not be", group, node,
                   region);
}

static void check_drained(struct world *w, size_t group, node_id node)
{
    const struct sjob *job = shell_job(w, node);

    if (job != NULL && w->now - job->came_at > GRACE)
        world_fail(w, "tablet %zu comes to node %u, which is drained", group, node);
}

/* Places */

static uint32_t wanted(const struct policy_list *l, const char *region)
{
    const struct policy_region *r = policy_find(l, region);

    return r == NULL ? 0 : r->n;
}

/* Of those that the policy wants in the region, some are missing, or there are others. */
static bool is_kept(const struct world *w, const struct paxos_config *c, const struct policy *p,
                    const char *region)
{
    uint32_t voters = 0, witnesses = 0, learners = 0;

    for (size_t i = 0; i < c->n; i++) {
        const struct paxos_member *m = &c->members[i];

        if (strcmp(w->nodes[m->node].at.region, region) != 0)
            continue;
        if (w->nodes[m->node].lost)
            return false;
        learners += m->part == PAXOS_PART_LEARNER;
        voters += m->part == PAXOS_PART_VOTER && !m->witness;
        witnesses += m->part == PAXOS_PART_VOTER && m->witness;
    }
    return voters == wanted(&p->voters, region) && witnesses == wanted(&p->witnesses, region) &&
           learners == wanted(&p->replicas, region);
}

static bool all_kept(const struct world *w, const struct paxos_config *c, const struct policy *p)
{
    bool kept = true;

    for (size_t i = 0; i < w->n_regions; i++)
        kept &= is_kept(w, c, p, (const char[]){(char)('a' + i), '\0'});
    return kept;
}

/* Moves */

static bool votes(const struct paxos_config *c, node_id node)
{
    const struct paxos_member *m = paxos_config_find(c, node);

    return m != NULL && m->part == PAXOS_PART_VOTER;
}

static void check_flapping(struct world *w, size_t group, const struct paxos_config *was,
                           node_id node)
{
    struct sgroup *g = &w->groups[group];
    bool before = votes(was, node), now = votes(&g->config, node);

    if (w->empties != 0) /* that job cannot know what the other one has just done */
        return;
    if (now && !before && (g->on[node].n_votes > 0 || g->on[node].n_gone > 0))
        world_fail(w, "node %u gets a vote of tablet %zu again, for no new reason", node, group);
    if (before && !now && g->on[node].n_votes > 0)
        world_fail(w, "node %u loses the vote of tablet %zu that it has just got", node, group);
    g->on[node].n_votes += now && !before;
    g->on[node].n_gone += before && !now;
}

/* Who has gone a moment ago may be back soon. */
static void check_patience(struct world *w, size_t group, const struct paxos_config *was,
                           node_id node)
{
    const struct snode *n = &w->nodes[node];
    int64_t away = w->now - n->changed_at;
    const struct srange *r = world_range(w, group);
    const struct sjob *job = shell_job(w, 0);

    if (!votes(was, node) || votes(&w->groups[group].config, node) || n->up ||
        shell_job(w, node) != NULL || (r != NULL && !all_kept(w, was, &r->policy)))
        return;
    if (job != NULL && job->owner != 0 && w->now - w->nodes[job->owner].seen[node] > LOST_AFTER)
        return; /* it was cut off from the driver before it went down */
    if (away > DOWN_FOR_SURE_S * SECOND && away < LOST_AFTER - SECOND)
        world_fail(w, "tablet %zu has left node %u, which is away for %d s", group, node,
                   (int)(away / SECOND));
}

void check_change(struct world *w, size_t group, const struct paxos_config *was)
{
    const struct srange *r = world_range(w, group);
    const struct paxos_config *is = &w->groups[group].config;
    struct gone lost = {{false}};

    w->quiet_since = w->now;
    for (node_id i = 1; i <= w->n_nodes; i++)
        lost.at[i] = w->nodes[i].lost;
    if (paxos_config_flaw(is) != NULL)
        world_fail(w, "tablet %zu: %s", group, paxos_config_flaw(is));
    if (!lives(is, &lost))
        world_fail(w, "tablet %zu has no quorum among the nodes that will ever answer", group);
    if (r != NULL)
        check_promise(w, group, r, was, &lost);
    for (node_id i = 1; i <= w->n_nodes; i++) {
        bool comes = paxos_config_find(was, i) == NULL && paxos_config_find(is, i) != NULL;

        if (comes)
            check_drained(w, group, i);
        if (comes && r == NULL && w->groups[group].pinned && w->empties == 0)
            world_fail(w, "tablet %zu was placed by hand, and comes to node %u", group, i);
        if (comes && r != NULL)
            check_residency(w, group, r, i);
        check_flapping(w, group, was, i);
        check_patience(w, group, was, i);
    }
}

/* Leaders that keep changing places are moves without end, too. */
void check_transfer(struct world *w, size_t group, node_id to)
{
    if (w->groups[group].leader != to)
        w->quiet_since = w->now;
}

void world_cause(struct world *w)
{
    w->cause_at = w->now;
    for (size_t i = 0; i < w->n_groups; i++)
        for (node_id k = 1; k <= NODES; k++)
            w->groups[i].on[k].n_votes = w->groups[i].on[k].n_gone = 0;
}

void check_leaves(struct world *w, node_id node, const char *what)
{
    for (size_t i = 0; i < w->n_groups; i++)
        if (paxos_config_find(&w->groups[i].config, node) != NULL)
            world_fail(w, "node %u %s, and is a member of tablet %zu", node, what, i);
}

/* The end */

/* A store that has had rows takes no witness, nor the other way round. */
static bool may_have(struct world *w, const struct sgroup *g, node_id node, enum replica_kind kind)
{
    enum group_holds not = kind == REPLICA_WITNESS ? GROUP_HOLDS_ROWS : GROUP_HOLDS_LOG;

    return w->nodes[node].up && shell_job(w, node) == NULL && g->on[node].holds != not ;
}

/* Nodes from that one on are given what the policy still wants: `left`, by region and kind, `n_left` in all. Is there any way, so that the promise (if that matters) is kept? */
struct placing {
    const struct sgroup *group;
    const struct policy *policy;
    bool promised;
    uint32_t left['d' - 'a' + 1][REPLICA_READ + 1], n_left;
    struct paxos_config config;
};

static bool can_place(struct world *w, struct placing *io, node_id from)
{
    const struct gone none = {{false}};
    struct paxos_config *c = &io->config;
    uint32_t *left;

    if (io->n_left == 0)
        return !io->promised || survives(w, c, io->policy->survive, io->policy->n_survive, &none);
    if (from > w->n_nodes)
        return false;
    left = io->left[w->nodes[from].at.region[0] - 'a'];
    for (int kind = REPLICA_VOTER; kind <= REPLICA_READ; kind++) {
        bool found;

        if (left[kind] == 0 || !may_have(w, io->group, from, (enum replica_kind)kind))
            continue;
        c->members[c->n++] = (struct paxos_member){.node = from,
                                                   .part = kind == REPLICA_READ ? PAXOS_PART_LEARNER
                                                                                : PAXOS_PART_VOTER,
                                                   .witness = kind == REPLICA_WITNESS};
        left[kind]--;
        io->n_left--;
        found = can_place(w, io, from + 1);
        left[kind]++;
        io->n_left++;
        c->n--;
        if (found)
            return true;
    }
    return can_place(w, io, from + 1);
}

static bool has_room(struct world *w, const struct sgroup *g, const struct policy *p, bool promised)
{
    struct placing a = {.group = g, .policy = p, .promised = promised};

    for (size_t i = 0; i < w->n_regions; i++) {
        const char region[] = {(char)('a' + i), '\0'};

        a.left[i][REPLICA_VOTER] = wanted(&p->voters, region);
        a.left[i][REPLICA_WITNESS] = wanted(&p->witnesses, region);
        a.left[i][REPLICA_READ] = wanted(&p->replicas, region);
        for (int k = REPLICA_VOTER; k <= REPLICA_READ; k++)
            a.n_left += a.left[i][k];
    }
    return can_place(w, &a, 1);
}

/* Where both cannot be had, the promise counts for more than the regions. */
static void check_policy(struct world *w, size_t group, const struct policy *p)
{
    const struct sgroup *g = &w->groups[group];
    const struct gone none = {{false}};
    char text[256];

    if (!all_kept(w, &g->config, p) &&
        has_room(w, g, p, survives(w, &g->config, p->survive, p->n_survive, &none)))
        world_fail(w, "tablet %zu is not where its policy wants it: %s", group,
                   config_text(&g->config, text));
}

/* Without a policy each region has as many voters as at first. Lost ones are replaced where there is room, unless people have placed them. */
static void check_shape(struct world *w, size_t group)
{
    const struct sgroup *g = &w->groups[group];
    struct policy p = {.n_survive = 0};
    char text[256];

    for (size_t i = 0; i < w->n_regions; i++) {
        struct policy_region *r = &p.voters.at[p.voters.n++];
        uint32_t now = 0;

        r->name[0] = (char)('a' + i);
        for (size_t k = 0; k < g->first.n; k++)
            r->n += w->nodes[g->first.members[k].node].at.region[0] == r->name[0];
        for (size_t k = 0; k < g->config.n; k++)
            now += w->nodes[g->config.members[k].node].at.region[0] == r->name[0];
        if (now != r->n)
            world_fail(w, "tablet %zu has another shape: %s", group, config_text(&g->config, text));
    }
    if (!g->pinned && g->first.n >= VIEW_VOTERS_LEAST)
        check_policy(w, group, &p);
}

void check_end(struct world *w)
{
    char text[256];

    if (w->now >= T_END) {
        world_fail(w, "replicas still move %d s after the last fault",
                   (int)((T_END - T_HEAL) / SECOND));
        return;
    }
    for (size_t i = 0; i < w->n_groups; i++) {
        const struct srange *r = world_range(w, i);
        const struct sgroup *g = &w->groups[i];

        if (g->leader == 0)
            world_fail(w, "nobody leads tablet %zu: %s", i, config_text(&g->config, text));
        if (r != NULL)
            check_policy(w, i, &r->policy);
        else
            check_shape(w, i);
        for (size_t k = 0; r == NULL && k < g->config.n; k++)
            if (g->config.members[k].part != PAXOS_PART_VOTER)
                world_fail(w, "tablet %zu keeps what was begun: %s", i,
                           config_text(&g->config, text));
    }
}
