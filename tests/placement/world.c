/* Time, faults, and what people ask for. */
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "tests/placement/world.h"

enum { TICK_MS = 50, STILL_S = 60 /* jobs that wait for people do not end */ };

void world_fail(struct world *w, const char *fmt, ...)
{
    va_list ap;

    if (w->failed)
        return;
    w->failed = true;
    va_start(ap, fmt);
    (void)vsnprintf(w->why, sizeof w->why, fmt, ap);
    va_end(ap);
    world_trace(w, "FAILED: %s", w->why);
}

void world_trace(struct world *w, const char *fmt, ...)
{
    char line[1024];
    va_list ap;

    va_start(ap, fmt);
    (void)vsnprintf(line, sizeof line, fmt, ap);
    va_end(ap);
    for (const char *c = line; *c != '\0'; c++)
        w->hash = (w->hash ^ (uint8_t)*c) * 0x100000001b3;
    if (w->trace)
        printf("%9.3f %s\n", (double)(w->now - T_START) / 1e9, line);
}

bool world_reaches(const struct world *w, node_id from, node_id to)
{
    const struct snode *a = &w->nodes[from], *b = &w->nodes[to];

    return a->up && b->up && !a->left && !b->left && a->side == b->side;
}

const struct srange *world_range(const struct world *w, size_t group)
{
    for (size_t i = 0; i < w->n_ranges; i++)
        if (group >= w->ranges[i].first && group < w->ranges[i].end)
            return &w->ranges[i];
    return NULL;
}

/* Nodes */

static void add_node(struct world *w)
{
    node_id id = (node_id)++w->n_nodes;
    struct snode *n = &w->nodes[id];
    int region = 'a' + (int)(id <= w->n_regions ? id - 1 : rng_below(&w->rng, w->n_regions));

    *n = (struct snode){.id = id, .up = true, .changed_at = w->now, .need_at = w->now};
    (void)snprintf(n->at.region, sizeof n->at.region, "%c", region);
    (void)snprintf(n->at.zone, sizeof n->at.zone, "%c%d", region, (int)rng_below(&w->rng, 3));
    n->absences.gap_ns = 5 * COURSE_LOOK_MS * MS;
    for (node_id i = 0; i <= NODES; i++)
        n->seen[i] = w->nodes[i].seen[id] = w->now;
    n->store.o.node = id;
    n->driver.o.store = &n->store;
    world_trace(w, "node %u comes, in %s", id, n->at.zone);
}

static void crash(struct world *w, struct snode *n, int64_t for_ns)
{
    if (!n->up)
        return;
    n->up = false;
    n->changed_at = w->now;
    n->up_at = for_ns == 0 ? 0 : w->now + for_ns;
    w->n_crashes++;
    shell_crash(w, n);
}

/* What it knew is gone. Not from within its own calls. */
static void forget(struct snode *n)
{
    for (size_t i = 0; i < DRIVES; i++) {
        if (n->drives[i].job == 0)
            continue;
        course_fini(&n->drives[i].course);
        n->drives[i] = (struct sdrive){.job = 0};
    }
    n->absences.n = 0;
    n->absences.looked_mono = 0;
    n->wanted = false;
}

static void start(struct world *w, struct snode *n)
{
    n->up = true;
    n->up_at = 0;
    n->changed_at = w->now;
    n->driver.stop = false;
    n->round_at = n->jobs_at = n->need_at = w->now + rng_between(&w->rng, 0, 500) * MS;
    world_trace(w, "node %u starts", n->id);
}

/* Policies */

static void print_policy(struct world *w, struct buf *out)
{
    struct rng *r = &w->rng;
    char at[4] = {'a', 'b', 'c', 'd'};
    size_t n = w->n_regions;

    for (size_t i = 0; i + 1 < n; i++) { /* which regions */
        size_t k = i + rng_below(r, n - i);
        char was = at[i];

        at[i] = at[k];
        at[k] = was;
    }
    switch (rng_below(r, n < 3 ? 3 : 7)) {
    case 0:
        buf_printf(out, "voters (%c 3), survive %s", at[0], rng_chance(r, 0.5) ? "zone" : "node");
        break;
    case 1:
        buf_printf(out, "voters (%c 1)", at[0]);
        break;
    case 2:
        buf_printf(out,
                   n < 2 ? "voters (%c 5), survive 2 nodes" : "voters (%c 2, %c 1), survive node",
                   at[0], at[1]);
        break;
    case 3:
        buf_printf(out, "voters (%c 1, %c 1, %c 1), survive region", at[0], at[1], at[2]);
        break;
    case 4:
        buf_printf(out, "voters (%c 2, %c 2, %c 1), survive region", at[0], at[1], at[2]);
        break;
    case 5:
        buf_printf(out, "voters (%c 1, %c 1), witnesses (%c 1), survive region", at[0], at[1],
                   at[2]);
        break;
    case 6:
        buf_printf(out, "voters (%c 3), read replicas (%c 1), survive node", at[0], at[1]);
        break;
    }
    if (rng_chance(r, 0.5))
        buf_printf(out, ", leaders (%c)", at[0]);
    if (rng_chance(r, 0.4))
        buf_printf(out,
                   n < 3 ? n < 2 ? ", residency (%c)" : ", residency (%c, %c)"
                         : ", residency (%c, %c, %c)",
                   at[0], at[1], at[2]);
}

/* ALTER TABLE t SET PLACEMENT: one that the nodes cannot keep is refused. */
static void set_policy(struct world *w, struct srange *r)
{
    node_id asked = w->groups[CATALOG].leader;
    struct buf text = {0};
    struct policy p;
    struct view v;
    struct err err;

    print_policy(w, &text);
    if (policy_parse(buf_bytes(&text), &p, &err) != ST_OK)
        world_fail(w, "%.*s: %s", (int)text.len, (const char *)text.ptr, err.msg);
    if (asked == 0)
        goto out;
    if (shell_view(w, &w->nodes[asked], 0, &v, &err) == ST_OK &&
        policy_prove(&v.t, &p, &err) == ST_OK) {
        r->before = r->changed_at == 0 ? p : r->policy;
        r->policy = p;
        r->changed_at = w->now;
        w->n_policies++;
        world_trace(w, "tablets %zu to %zu: %.*s", r->first, r->end - 1, (int)text.len,
                    (const char *)text.ptr);
    }
    view_fini(&v);
out:
    buf_fini(&text);
}

/* Keys side by side; some have no policy. */
static void make_ranges(struct world *w)
{
    for (size_t i = 1; i < w->n_groups;) {
        struct srange *r = &w->ranges[w->n_ranges];

        *r = (struct srange){.first = i, .end = i + 1 + rng_below(&w->rng, w->n_groups - i)};
        i = r->end;
        for (int k = 0; k < 20 && r->changed_at == 0; k++)
            set_policy(w, r);
        w->n_ranges += r->changed_at != 0 && rng_chance(&w->rng, 0.8);
    }
}

/* meridian node drain: refused where the others cannot take what the node has. */
static void drain(struct world *w, node_id node)
{
    node_id asked = w->groups[CATALOG].leader;
    struct view v;
    struct err err;

    if (asked == 0 || w->nodes[node].left || shell_job(w, node) != NULL)
        return;
    if (shell_view(w, &w->nodes[asked], node, &v, &err) == ST_OK && view_stays(&v, node) == NULL)
        (void)shell_new_job(w, node);
    view_fini(&v);
}

static void pause_placement(struct world *w)
{
    struct sjob *job = shell_job(w, 0);

    if (job == NULL)
        job = shell_new_job(w, 0);
    job->paused = !job->paused;
    job->owner = 0;
    world_trace(w, "placement %s", job->paused ? "pauses" : "goes on");
}

/* Faults */

static void cut(struct world *w)
{
    char region = (char)('a' + rng_below(&w->rng, w->n_regions));
    bool whole = rng_chance(&w->rng, 0.5);

    for (node_id i = 1; i <= w->n_nodes; i++)
        w->nodes[i].side = whole ? w->nodes[i].at.region[0] == region : rng_chance(&w->rng, 0.3);
    w->heal_side_at = w->now + rng_between(&w->rng, 1, 40) * SECOND;
    world_trace(w, "the network is cut, %s", whole ? "around a region" : "somewhere");
}

static void mend(struct world *w)
{
    for (node_id i = 1; i <= w->n_nodes; i++)
        w->nodes[i].side = 0;
    w->heal_side_at = INT64_MAX;
    world_trace(w, "the network is whole");
}

static void lose(struct world *w, struct snode *n)
{
    size_t lost[NODES], k = 0;

    for (node_id i = 1; i <= w->n_nodes; i++)
        if (w->nodes[i].lost || i == n->id)
            lost[k++] = i;
    if (n->lost || n->left || !check_can_lose(w, lost, k))
        return;
    n->lost = true;
    crash(w, n, 0);
    n->up_at = 0;
    world_trace(w, "node %u is lost", n->id);
}

static struct snode *driving(struct world *w)
{
    for (size_t i = 0; i < JOBS; i++)
        if (w->jobs[i].id != 0 && !w->jobs[i].over && w->jobs[i].owner != 0)
            return &w->nodes[w->jobs[i].owner];
    return &w->nodes[1 + rng_below(&w->rng, w->n_nodes)];
}

static void do_harm(struct world *w)
{
    struct snode *n = &w->nodes[1 + rng_below(&w->rng, w->n_nodes)];

    switch (rng_below(&w->rng, 12)) {
    case 0:
    case 1:
        crash(w, n, rng_between(&w->rng, 200, 15000) * MS);
        break;
    case 2:
        crash(w, n, rng_between(&w->rng, 15, 60) * SECOND);
        break;
    case 3:
    case 4:
        crash(w, driving(w), rng_between(&w->rng, 200, 20000) * MS);
        break;
    case 5:
        lose(w, n);
        break;
    case 6:
        cut(w);
        break;
    case 7:
        drain(w, n->id);
        break;
    case 8:
        if (w->n_nodes < NODES)
            add_node(w);
        break;
    case 9:
    case 10:
        if (w->n_ranges > 0)
            set_policy(w, &w->ranges[rng_below(&w->rng, w->n_ranges)]);
        break;
    case 11:
        pause_placement(w);
        break;
    }
}

static void heal(struct world *w)
{
    struct sjob *placement = shell_job(w, 0);

    w->healed = true;
    w->quiet_since = w->cause_at = w->now;
    mend(w);
    for (node_id i = 1; i <= w->n_nodes; i++)
        if (!w->nodes[i].up && !w->nodes[i].lost && !w->nodes[i].ended)
            w->nodes[i].up_at = w->now + 1;
    if (placement != NULL && placement->paused)
        pause_placement(w);
}

/* Time */

static void tick(struct world *w)
{
    if (w->now >= w->heal_side_at)
        mend(w);
    for (node_id i = 1; i <= w->n_nodes; i++) {
        struct snode *n = &w->nodes[i];

        if (n->up && (n->ended || n->left))
            crash(w, n, 0);
    }
    if (!w->healed && w->now >= w->fault_at) {
        do_harm(w);
        w->fault_at = w->now + (rng_chance(&w->rng, 0.3) ? rng_between(&w->rng, 20, 2000) * MS
                                                         : rng_between(&w->rng, 2, 30) * SECOND);
    }
    check_step(w);
    groups_step(w, TICK_MS * MS);
}

/* Also from within a call that waits. */
static void advance(struct world *w, int64_t until)
{
    while (w->now < until && !w->failed) {
        int64_t next = (w->now / (TICK_MS * MS) + 1) * TICK_MS * MS;

        w->now = next < until ? next : until;
        if (w->now == next)
            tick(w);
    }
    if (w->now < until)
        w->now = until;
}

int64_t mono_now(void)
{
    return the_world->now;
}

void mono_sleep_until(int64_t until_ns)
{
    advance(the_world, until_ns);
}

static bool is_still(struct world *w)
{
    bool active = false;

    if (w->now <
        T_HEAL + 2 * LOST_AFTER +
            T_QUIET) /* who is lost is replaced first, also by a driver that has just begun to count */
        return false;
    for (size_t i = 0; i < JOBS; i++)
        active |= w->jobs[i].id != 0 && !w->jobs[i].over;
    if (!active && w->now - w->quiet_since > T_QUIET)
        return true;
    return w->now - w->cause_at > STILL_S * SECOND && w->now - w->quiet_since > STILL_S * SECOND;
}

static void make(struct world *w)
{
    size_t n;

    rng_seed(&w->rng, w->seed);
    w->now = T_START;
    w->heal_side_at = INT64_MAX;
    w->fault_at = w->now + 5 * SECOND;
    w->n_regions = 1 + rng_below(&w->rng, 4);
    w->copy_rate = rng_between(&w->rng, 20, 200) * MIB;
    n = w->n_regions + 2 + rng_below(&w->rng, NODES - 4 - w->n_regions);
    while (w->n_nodes < n)
        add_node(w);
    w->n_groups = 2 + rng_below(&w->rng, GROUPS - 1);
    groups_make(w);
    make_ranges(w);
}

void world_run(struct world *w)
{
    the_world = w;
    make(w);
    while (!w->failed && w->now < T_END && (!w->healed || !is_still(w))) {
        if (!w->healed && w->now >= T_HEAL)
            heal(w);
        for (node_id i = 1; i <= w->n_nodes && !w->failed; i++) {
            struct snode *n = &w->nodes[i];

            if (!n->up)
                forget(n);
            if (!n->up && n->up_at != 0 && w->now >= n->up_at)
                start(w, n);
            if (n->up)
                shell_step(w, n);
        }
        advance(w, w->now + 10 * MS);
    }
    if (!w->failed)
        check_end(w);
    for (node_id i = 1; i <= w->n_nodes; i++)
        forget(&w->nodes[i]);
}
