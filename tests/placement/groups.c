/* Tablets without consensus: what a quorum can reach is agreed on at once. members.c asks them as it asks leaders. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "storage/group/ask.h"
#include "storage/group/group_int.h"
#include "tests/placement/world.h"

struct world *the_world;

const char *config_text(const struct paxos_config *c, char out[static 256])
{
    static const char parts[] = "-LV";
    size_t len = 0;

    *out = '\0';
    for (size_t i = 0; i < c->n && len < 240; i++) {
        const struct paxos_member *m = &c->members[i];

        len += (size_t)snprintf(out + len, 256 - len, "%s%u:%s%c%s", i > 0 ? " " : "", m->node,
                                !c->joint ? "" : (const char *[]){"-", "L", "V"}[m->old_part],
                                parts[m->part], m->witness ? "w" : "");
    }
    return out;
}

/* Who can be reached */

static bool has_all(const struct sgroup *g, node_id node)
{
    return g->on[node].has >= g->bytes;
}

/* From that node, on either side of a joint configuration. */
static bool has_quorum(const struct world *w, const struct paxos_config *c, node_id from)
{
    size_t all = 0, up = 0, old_all = 0, old_up = 0;

    for (size_t i = 0; i < c->n; i++) {
        bool there = world_reaches(w, from, c->members[i].node);
        bool is = c->members[i].part == PAXOS_PART_VOTER;
        bool was = c->members[i].old_part == PAXOS_PART_VOTER;

        all += is;
        up += is && there;
        old_all += was;
        old_up += was && there;
    }
    return up > all / 2 && (!c->joint || old_up > old_all / 2);
}

static bool can_lead(const struct world *w, const struct sgroup *g, node_id node)
{
    const struct paxos_member *m = paxos_config_find(&g->config, node);

    return m != NULL && !m->witness && has_all(g, node) &&
           (m->part == PAXOS_PART_VOTER || m->old_part == PAXOS_PART_VOTER) &&
           has_quorum(w, &g->config, node);
}

/* 0: nobody can. */
static node_id somebody(struct world *w, const struct sgroup *g, bool votes_on)
{
    size_t first = rng_below(&w->rng, g->config.n);
    node_id best = 0;

    for (size_t i = 0; i < g->config.n; i++) {
        const struct paxos_member *m = &g->config.members[(first + i) % g->config.n];

        if (can_lead(w, g, m->node) && (!votes_on || m->part == PAXOS_PART_VOTER) &&
            (best == 0 || m->preference > 0))
            best = m->node;
    }
    return best;
}

/* Changes */

static void set_config(struct world *w, struct sgroup *g, const struct paxos_config *want)
{
    struct paxos_config was = g->config;
    char a[256], b[256];

    g->config = *want;
    g->config_slot++;
    g->settled_at = w->now + rng_between(&w->rng, 1, 100) * MS;
    for (size_t i = 0; i < want->n; i++) {
        const struct paxos_member *m = &want->members[i];

        if (paxos_config_find(&was, m->node) != NULL)
            continue;
        g->on[m->node].has = m->witness ? INT64_MAX : 0;
        g->on[m->node].holds = m->witness ? GROUP_HOLDS_LOG : GROUP_HOLDS_ROWS;
    }
    w->n_changes++;
    world_trace(w, "tablet %zu: %s becomes %s", (size_t)(g - w->groups), config_text(&was, a),
                config_text(want, b));
    check_change(w, (size_t)(g - w->groups), &was);
}

static void leave_joint(struct world *w, struct sgroup *g)
{
    struct paxos_config want = {.joint = false};

    for (size_t i = 0; i < g->config.n; i++) {
        struct paxos_member m = g->config.members[i];

        m.old_part = PAXOS_PART_NONE;
        if (m.part != PAXOS_PART_NONE)
            want.members[want.n++] = m;
    }
    set_config(w, g, &want);
}

static void lead(struct world *w, struct sgroup *g, node_id node)
{
    g->leader = node;
    g->led_at = w->now;
    g->prefer_at = w->now + 2 * SECOND;
    world_trace(w, "tablet %zu: node %u leads", (size_t)(g - w->groups), node);
}

static void step_leader(struct world *w, struct sgroup *g)
{
    const struct paxos_member *m;
    node_id best;

    if (g->leader != 0 && !can_lead(w, g, g->leader)) {
        g->leader = 0;
        g->elect_at = w->now + rng_between(&w->rng, 500, 3000) * MS;
    }
    if (g->leader == 0 && w->now >= g->elect_at && (best = somebody(w, g, false)) != 0)
        lead(w, g, best);
    if (g->leader == 0 || g->config.joint || w->now < g->settled_at || w->now < g->prefer_at)
        return;
    m = paxos_config_find(&g->config, g->leader);
    best = m->preference > 0 ? 0 : somebody(w, g, true);
    if (best != 0 &&
        (m->part != PAXOS_PART_VOTER || paxos_config_find(&g->config, best)->preference > 0))
        lead(w, g, best);
}

static void step_copies(struct world *w, struct sgroup *g, int64_t ns)
{
    for (size_t i = 0; i < g->config.n && g->leader != 0; i++) {
        node_id node = g->config.members[i].node;

        if (!has_all(g, node) && world_reaches(w, g->leader, node))
            g->on[node].has += w->copy_rate * (ns / NS_PER_MS) / 1000;
    }
}

void groups_step(struct world *w, int64_t ns)
{
    for (size_t i = 0; i < w->n_groups; i++) {
        struct sgroup *g = &w->groups[i];

        step_leader(w, g);
        if (g->config.joint && g->leader != 0 && w->now >= g->settled_at)
            leave_joint(w, g);
        step_copies(w, g, ns);
    }
}

/* What members.c calls */

static size_t count_changes(const struct paxos_config *have, const struct paxos_config *want)
{
    size_t n = 0;

    for (node_id node = 1; node <= NODES; node++) {
        const struct paxos_member *a = paxos_config_find(have, node);
        const struct paxos_member *b = paxos_config_find(want, node);

        n += (a != NULL && a->part == PAXOS_PART_VOTER) !=
             (b != NULL && b->part == PAXOS_PART_VOTER);
    }
    return n;
}

/* As paxos_change.c: voters that come have caught up, and of those that are wanted a quorum is there. */
static enum paxos_verdict judge(const struct world *w, const struct sgroup *g,
                                const struct group_ask *a)
{
    size_t up = 0;

    if (a->made_of != g->config_slot || g->config.joint || w->now < g->settled_at)
        return PAXOS_BUSY;
    for (size_t i = 0; i < a->want.n; i++) {
        const struct paxos_member *m = &a->want.members[i];
        const struct paxos_member *old = paxos_config_find(&g->config, m->node);
        bool there = world_reaches(w, g->leader, m->node) && has_all(g, m->node);

        if (old != NULL && old->witness != m->witness)
            return PAXOS_FLAWED;
        if (m->part != PAXOS_PART_VOTER)
            continue;
        if (old == NULL || (old->part != PAXOS_PART_VOTER && !there))
            return PAXOS_BEHIND;
        up += there;
    }
    return up > paxos_config_voters(&a->want) / 2 ? PAXOS_TAKEN : PAXOS_BEHIND;
}

static void change(struct world *w, struct sgroup *g, const struct paxos_config *want)
{
    struct paxos_config joint = *want;

    if (count_changes(&g->config, want) <= 1) {
        set_config(w, g, want);
        return;
    }
    joint.joint = true;
    for (size_t i = 0; i < g->config.n; i++) {
        struct paxos_member m = g->config.members[i];
        size_t k = 0;

        if (m.part != PAXOS_PART_VOTER)
            continue;
        while (k < joint.n && joint.members[k].node != m.node)
            k++;
        if (k == joint.n) {
            m.part = PAXOS_PART_NONE;
            joint.members[joint.n++] = m;
        }
        joint.members[k].old_part = PAXOS_PART_VOTER;
    }
    set_config(w, g, &joint);
}

void ask_leader(struct group *far, struct group_ask *io)
{
    struct world *w = the_world;
    struct sgroup *g = &w->groups[far->number - 1];

    io->leads = g->leader != 0 && world_reaches(w, far->store->o.node, g->leader);
    io->leader = io->leads ? g->leader : 0;
    if (!io->leads)
        return;
    if (io->wish == GROUP_CHANGE) {
        io->verdict = judge(w, g, io);
        if (io->verdict == PAXOS_TAKEN && !paxos_config_equal(&io->want, &g->config))
            change(w, g, &io->want);
    } else if (io->wish == GROUP_TRANSFER) {
        const struct paxos_member *m = paxos_config_find(&g->config, io->to);

        io->verdict = m == NULL || m->witness || m->part != PAXOS_PART_VOTER ? PAXOS_FLAWED
                      : can_lead(w, g, io->to) && world_reaches(w, g->leader, io->to)
                          ? PAXOS_TAKEN
                          : PAXOS_BEHIND;
        if (io->verdict == PAXOS_TAKEN) {
            check_transfer(w, far->number - 1, io->to);
            lead(w, g, io->to);
        }
    }
    io->config = g->config;
    io->config_slot = g->config_slot;
    io->settled = w->now >= g->settled_at;
}

void ask_node(struct group *far, node_id node, struct group_ask *io)
{
    const struct world *w = the_world;

    io->leads = false;
    io->leader = 0;
    if (world_reaches(w, far->store->o.node, node))
        io->holds = w->groups[far->number - 1].on[node].holds;
}

void ask_here(struct group *far, struct group_ask *io)
{
    ask_leader(far, io);
}

enum store_knows store_knows(struct store *s, node_id node)
{
    const struct snode *n = &the_world->nodes[node];

    (void)s;
    return n->id == 0 ? STORE_KNOWS_NOT : n->left ? STORE_KNOWS_LEFT : STORE_KNOWS_IT;
}

/* A driver asks all tablets as if it had no part in them. */
struct group *store_group(struct store *s, group_id group)
{
    (void)s;
    (void)group;
    return NULL;
}

bool group_is_over(const struct group *g)
{
    (void)g;
    return false;
}

node_id group_leader(struct group *g)
{
    return atomic_load(&g->leader);
}

bool group_is_member(struct group *g)
{
    (void)g;
    return false;
}

/* Making: some tablets are where their policy wants them, others anywhere. */

void groups_make(struct world *w)
{
    for (size_t i = 0; i < w->n_groups; i++) {
        struct sgroup *g = &w->groups[i];
        size_t n = w->n_nodes < 3 ? 1 : w->n_nodes >= 5 && rng_chance(&w->rng, 0.3) ? 5 : 3;
        node_id voters[5];

        for (size_t k = 0; k < n; k++)
            do {
                voters[k] = (node_id)(1 + rng_below(&w->rng, w->n_nodes));
                for (size_t j = 0; j < k; j++)
                    if (voters[j] == voters[k])
                        voters[k] = 0;
            } while (voters[k] == 0);
        g->bytes = rng_between(&w->rng, 0, 200) * MIB;
        g->config_slot = 1;
        g->load = rng_chance(&w->rng, 0.5) ? rng_between(&w->rng, 500, 5000) : 0;
        g->pinned = rng_chance(&w->rng, 0.3);
        paxos_config_of(&g->config, voters, n);
        g->first = g->config;
        for (size_t k = 0; k < n; k++) {
            g->on[voters[k]].has = g->bytes;
            g->on[voters[k]].holds = GROUP_HOLDS_ROWS;
        }
        g->leader = voters[0];
    }
}
