/* A node: the runner of jobs, as txn/jobs/jobs.c has it, and the driver's thread, which does what placement/core/course.h says. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "tests/placement/world.h"

enum { LEASE_S = 5, HOLD_S = 3, BUSY_MS = 20, IDLE_MS = 200 };

/* The catalog: as long as its leader can be reached */

static bool has_catalog(const struct world *w, const struct snode *n)
{
    node_id leader = w->groups[CATALOG].leader;

    return leader != 0 && world_reaches(w, n->id, leader);
}

static enum status no_catalog(struct err *err)
{
    return err_set(err, ST_RETRY, SQLSTATE_CANNOT_CONNECT_NOW, "nobody leads the catalog");
}

struct sjob *shell_job(struct world *w, node_id drains)
{
    for (size_t i = 0; i < JOBS; i++)
        if (w->jobs[i].id != 0 && !w->jobs[i].over && w->jobs[i].drains == drains)
            return &w->jobs[i];
    return NULL;
}

struct sjob *shell_new_job(struct world *w, node_id drains)
{
    size_t i = 0;

    while (i < JOBS - 1 && w->jobs[i].id != 0 && !w->jobs[i].over)
        i++;
    ASSERT(w->jobs[i].id == 0 || w->jobs[i].over);
    w->jobs[i] = (struct sjob){.id = ++w->n_jobs, .drains = drains, .came_at = w->now};
    world_trace(w, "job %llu comes, for node %u", (unsigned long long)w->n_jobs, drains);
    return &w->jobs[i];
}

/* What a node sees */

static void see_nodes(const struct world *w, const struct snode *n, struct view *v)
{
    size_t at = 0;

    for (node_id i = 1; i <= w->n_nodes; i++)
        at += !w->nodes[i].left;
    topology_init(&v->t, at, &v->mem);
    at = 0;
    for (node_id i = 1; i <= w->n_nodes; i++) {
        const struct snode *other = &w->nodes[i];

        if (other->left)
            continue;
        v->t.nodes[at].node = i;
        v->t.nodes[at].at = other->at;
        v->t.nodes[at++].state = world_reaches(w, n->id, i) ? NODE_UP : NODE_DOWN;
    }
}

static void see_replicas(const struct sgroup *g, group_id group, struct view *v)
{
    for (size_t i = 0; i < g->config.n; i++) {
        const struct paxos_member *m = &g->config.members[i];

        if (m->part == PAXOS_PART_NONE) /* it leaves */
            continue;
        v->t.replicas[v->t.n_replicas++] =
            (struct topology_replica){.group = group,
                                      .node = m->node,
                                      .kind = m->witness                      ? REPLICA_WITNESS
                                              : m->part == PAXOS_PART_LEARNER ? REPLICA_READ
                                                                              : REPLICA_VOTER,
                                      .leads = m->node == g->leader,
                                      .preferred = m->preference > 0 && m->part == PAXOS_PART_VOTER,
                                      .comes = paxos_member_comes(m)};
    }
}

/* What nodes say of groups that they have left. */
static void see_kept(const struct world *w, const struct snode *n, struct view *v)
{
    v->t.kept = arena_alloc(&v->mem, w->n_groups * NODES * sizeof *v->t.kept);
    for (size_t i = 0; i < w->n_groups; i++)
        for (node_id k = 1; k <= w->n_nodes; k++) {
            enum group_holds holds = w->groups[i].on[k].holds;

            if (holds != GROUP_HOLDS_NOTHING && world_reaches(w, n->id, k) &&
                paxos_config_find(&w->groups[i].config, k) == NULL)
                v->t.kept[v->t.n_kept++] =
                    (struct topology_kept){i + 1, k, holds == GROUP_HOLDS_LOG};
        }
}

static struct bytes key_of(size_t group)
{
    static const char keys[] = "abcdefghijklmnop";

    return bytes_of(&keys[group], group > 0);
}

/* A new leader has counted nothing yet. */
static struct tablet_load load_of(const struct world *w, const struct sgroup *g)
{
    if (w->now - g->led_at < MEASURED)
        return (struct tablet_load){.known = false};
    return (struct tablet_load){true, g->load - g->load / 20, g->load + g->load / 20, false};
}

static void see_tablets(const struct world *w, const struct snode *n, struct view *v)
{
    v->t.tablets = arena_alloc(&v->mem, w->n_groups * sizeof *v->t.tablets);
    v->t.replicas = arena_alloc(&v->mem, w->n_groups * PAXOS_MEMBERS_MAX * sizeof *v->t.replicas);
    for (size_t i = 0; i < w->n_groups; i++) {
        const struct sgroup *g = &w->groups[i];

        if (g->leader == 0 || !world_reaches(w, n->id, g->leader)) {
            v->t.partial |= g->leader == 0;
            continue;
        }
        v->t.tablets[v->t.n_tablets++] = (struct topology_tablet){.group = i + 1,
                                                                  .start = key_of(i),
                                                                  .bytes = g->bytes,
                                                                  .leader = g->leader,
                                                                  .load = load_of(w, g)};
        see_replicas(g, i + 1, v);
    }
}

static void see_policies(const struct world *w, struct view *v)
{
    v->wanted = arena_alloc(&v->mem, (w->n_ranges + 1) * sizeof *v->wanted);
    for (size_t i = 0; i < w->n_ranges; i++) {
        const struct srange *r = &w->ranges[i];
        struct policy *p = arena_alloc(&v->mem, sizeof *p);

        *p = r->policy;
        v->wanted[v->n_wanted++] =
            (struct wanted_range){.start = key_of(r->first),
                                  .end = r->end == w->n_groups ? bytes_of(NULL, 0) : key_of(r->end),
                                  .policy = p,
                                  .object = "table t"};
    }
}

static void see_pins(const struct world *w, struct view *v)
{
    v->pinned = arena_alloc(&v->mem, w->n_groups * sizeof *v->pinned);
    for (size_t i = 0; i < w->n_groups; i++)
        if (w->groups[i].pinned)
            v->pinned[v->n_pinned++] = (struct key_span){key_of(i), key_of(i + 1)};
}

static enum status look(struct world *w, struct snode *n, node_id drains, struct view *out,
                        struct err *err)
{
    view_init(out);
    see_nodes(w, n, out);
    see_tablets(w, n, out);
    see_kept(w, n, out);
    absences_judge(&n->absences, w->now, LOST_AFTER, &out->t);
    if (!has_catalog(w, n))
        return no_catalog(err);
    if (drains != 0 && shell_job(w, drains) == NULL)
        view_drain(out, drains, drains);
    for (uint64_t id = 1; id <= w->n_jobs; id++)
        for (size_t i = 0; i < JOBS; i++)
            if (w->jobs[i].id == id && !w->jobs[i].over && w->jobs[i].drains != 0)
                view_drain(out, w->jobs[i].drains, drains);
    see_policies(w, out);
    see_pins(w, out);
    return ST_OK;
}

enum status shell_view(struct world *w, struct snode *n, node_id drains, struct view *out,
                       struct err *err)
{
    enum status st = look(w, n, drains, out, err);

    if (st != ST_OK)
        return st;
    view_plan(out, drains);
    w->n_plans++;
    return ST_OK;
}

/* Jobs */

static struct sdrive *drive_of(struct world *w, struct snode *n, struct sjob *job)
{
    struct sdrive *r = NULL;

    for (size_t i = 0; i < DRIVES; i++) {
        if (n->drives[i].job == job->id)
            return &n->drives[i];
        if (n->drives[i].job == 0)
            r = &n->drives[i];
    }
    ASSERT(r != NULL);
    *r = (struct sdrive){.job = job->id};
    course_init(&r->course, job->drains, &job->progress);
    world_cause(w); /* it may plan anew from halfway, and balance otherwise */
    world_trace(w, "node %u drives job %llu", n->id, (unsigned long long)job->id);
    return r;
}

static void forget(struct sdrive *r)
{
    course_fini(&r->course);
    *r = (struct sdrive){.job = 0};
}

static void run_job(struct world *w, struct snode *n, struct sjob *job)
{
    bool ours = job->owner == n->id && job->life == n->life;
    struct sdrive *r;

    if (!ours && job->owner != 0 && w->now < job->lease)
        return;
    w->n_takeovers += !ours && job->owner != 0;
    job->owner = n->id;
    job->life = n->life;
    job->lease = w->now + LEASE_S * SECOND;
    r = drive_of(w, n, job);
    r->until = w->now + HOLD_S * SECOND;
    job->progress = r->course.progress;
    job->over = r->course.over;
    if (job->over)
        world_trace(w, "job %llu has ended after %llu steps", (unsigned long long)job->id,
                    (unsigned long long)job->progress.n_done);
}

static void run_jobs(struct world *w, struct snode *n)
{
    if (!has_catalog(w, n))
        return;
    if (n->wanted && shell_job(w, 0) == NULL)
        (void)shell_new_job(w, 0);
    n->wanted = false;
    for (size_t i = 0; i < JOBS; i++)
        if (w->jobs[i].id != 0 && !w->jobs[i].over && !w->jobs[i].paused)
            run_job(w, n, &w->jobs[i]);
}

/* The driver */

static enum status confirm(const struct world *w, const struct snode *n, node_id drains,
                           struct err *err)
{
    for (size_t i = 0; i < w->n_groups; i++) {
        const struct sgroup *g = &w->groups[i];

        if (g->leader == 0 || !world_reaches(w, n->id, g->leader))
            return err_set(err, ST_RETRY, SQLSTATE_CANNOT_CONNECT_NOW, "nobody leads tablet %zu",
                           i + 1);
        if (paxos_config_find(&g->config, drains) != NULL)
            return err_set(err, ST_RETRY, SQLSTATE_OBJECT_IN_USE, "tablet %zu is there", i + 1);
    }
    return ST_OK;
}

static uint64_t mix(uint64_t sum, uint64_t x)
{
    return (sum ^ x) * 0x9e3779b97f4a7c15;
}

/* Replicas may move again when nodes, tablets or policies are not what they were at the last plan. */
static void note_cause(struct world *w, const struct view *v, node_id drains, bool plans)
{
    struct sjob *job = shell_job(w, drains);
    uint64_t sum = 1 + v->t.partial;

    for (size_t i = 0; i < v->t.n; i++)
        sum = mix(mix(sum, v->t.nodes[i].node), v->t.nodes[i].state);
    for (size_t i = 0; i < v->t.n_tablets; i++)
        sum = mix(sum, v->t.tablets[i].group);
    for (size_t i = 0; i < w->n_ranges; i++)
        sum = mix(sum, (uint64_t)w->ranges[i].changed_at);
    if (job == NULL || (job->seen == sum && !(plans && job->planned != sum)))
        return;
    job->seen = sum;
    if (plans)
        job->planned = sum;
    world_cause(w);
}

static void plan(struct world *w, struct snode *n, struct course *c)
{
    struct view v;
    struct err err;

    if (shell_view(w, n, c->drains, &v, &err) == ST_OK) {
        note_cause(w, &v, c->drains, true);
        course_planned(c, w->now, &v, 0);
        world_trace(w, "node %u plans for %u: %zu steps%s %s", n->id, c->drains, c->moves.n,
                    c->over ? ", over" : "", c->waits_for);
        for (size_t i = 0; i < c->moves.n; i++)
            world_trace(w, "  tablet %llu, kind %d, %u for %u",
                        (unsigned long long)c->moves.all[i].group - 1,
                        c->moves.all[i].drops ? -1 : (int)c->moves.all[i].kind, c->moves.all[i].in,
                        c->moves.all[i].out);
    } else {
        course_blind(c, &err);
    }
    view_fini(&v);
}

static void look_again(struct world *w, struct snode *n, struct course *c)
{
    struct view v;
    struct err err;

    if (look(w, n, c->drains, &v, &err) == ST_OK) {
        note_cause(w, &v, c->drains, false);
        course_looked(c, &v);
    } else {
        course_blind(c, &err);
    }
    view_fini(&v);
}

/* Time passes meanwhile, and the node may die. */
static void push(struct world *w, struct snode *n, struct course *c)
{
    uint64_t life = n->life;

    for (size_t i = 0; i < c->n_batch; i++) {
        struct course_push *p = &c->batch[i];
        const struct move *m = p->move;

        w->empties = c->drains;
        p->st = driver_push(&n->driver, p->move, (struct members_guard){0}, &p->err);
        w->empties = 0;
        if (p->st == ST_OK && c->drains != 0)
            world_cause(w); /* bytes are elsewhere now */
        if (life != n->life)
            return;
        if (p->st != ST_RETRY)
            world_trace(w, "node %u: tablet %llu, kind %d, %u for %u: %s %s", n->id,
                        (unsigned long long)m->group - 1, m->drops ? -1 : (int)m->kind, m->in,
                        m->out, status_name(p->st), p->st == ST_OK ? "" : p->err.msg);
    }
    course_pushed(c, w->now);
}

static void drive(struct world *w, struct snode *n, struct sdrive *r)
{
    struct course *c = &r->course;
    uint64_t life = n->life;
    struct err err;

    while (life == n->life && w->now < r->until) {
        switch (course_next(c, w->now)) {
        case COURSE_PLAN:
            plan(w, n, c);
            break;
        case COURSE_LOOK:
            look_again(w, n, c);
            break;
        case COURSE_PUSH:
            push(w, n, c);
            break;
        case COURSE_CONFIRM:
            course_confirmed(c, confirm(w, n, c->drains, &err), &err);
            break;
        case COURSE_STOP_NODE:
            if (world_reaches(w, n->id, c->drains)) {
                check_leaves(w, c->drains, "ends");
                w->nodes[c->drains].ended = true;
            }
            break;
        case COURSE_REMOVE_NODE:
            check_leaves(w, c->drains, "leaves");
            w->nodes[c->drains].left = true;
            w->n_drained++;
            world_trace(w, "node %u has left", c->drains);
            world_cause(w);
            break;
        case COURSE_REST:
            return;
        }
    }
}

static void look_for_need(struct world *w, struct snode *n)
{
    struct moves moves = {.n = 0};
    char why[MOVES_TEXT_MAX];
    struct view v;
    struct err err;

    n->need_at = w->now + COURSE_LOOK_MS * MS;
    if (shell_view(w, n, 0, &v, &err) == ST_OK)
        moves_make(&v, &moves);
    n->wanted = moves.n > 0 || view_blocked(&v, why, sizeof why);
    moves_fini(&moves);
    view_fini(&v);
}

static void round_of(struct world *w, struct snode *n)
{
    bool busy = false, keeps = false;
    uint64_t life = n->life;

    for (size_t i = 0; i < DRIVES && life == n->life; i++) {
        struct sdrive *r = &n->drives[i];

        if (r->job == 0)
            continue;
        if (w->now >= r->until) {
            forget(r);
            continue;
        }
        drive(w, n, r);
        keeps |= r->course.drains == 0;
        busy |= course_is_busy(&r->course);
    }
    if (life != n->life)
        return;
    if (!keeps && w->now >= n->need_at && w->groups[CATALOG].leader == n->id)
        look_for_need(w, n);
    n->round_at = w->now + (busy ? BUSY_MS : IDLE_MS) * MS;
}

void shell_step(struct world *w, struct snode *n)
{
    if (w->now >= n->jobs_at) {
        run_jobs(w, n);
        n->jobs_at = w->now + rng_between(&w->rng, 50, 800) * MS;
    }
    if (w->now >= n->round_at)
        round_of(w, n);
}

/* Called while it may be in the midst of a step: its memory goes when that has returned. */
void shell_crash(struct world *w, struct snode *n)
{
    n->life++;
    __atomic_store_n(&n->driver.stop, true, __ATOMIC_RELAXED);
    world_trace(w, "node %u crashes", n->id);
}
