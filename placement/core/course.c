#include "placement/core/course.h"

#include <stdio.h>
#include <stdlib.h>

#include "base/check.h"
#include "base/clock.h"
#include "base/mutant.h"

enum { PUSH_MS = 500 /* a round takes no longer, or not much */ };

void course_init(struct course *c, node_id drains, const struct course_progress *was)
{
    *c = (struct course){.drains = drains, .progress = *was};
}

void course_fini(struct course *c)
{
    moves_fini(&c->moves);
    free(c->batch);
    c->batch = NULL;
}

bool course_is_busy(const struct course *c)
{
    return c->planned && !c->over;
}

static void say(struct course *c, const char *what)
{
    (void)snprintf(c->waits_for, sizeof c->waits_for, "%.*s", (int)sizeof c->waits_for - 1, what);
}

/* Rounds */

static void begin_round(struct course *c, int64_t now)
{
    c->in_round = true;
    c->round_mono = now;
    c->has_explained = false;
    c->until_mono = now + PUSH_MS * (int64_t)NS_PER_MS;
}

static enum course_task end_round(struct course *c, int64_t now)
{
    c->in_round = false;
    if (c->moves.open.n == 0 && !c->has_explained)
        say(c, "");
    if (moves_over(&c->moves) || c->moves.stale) {
        c->planned = false;
        c->next_mono = now + (c->moves.stale ? COURSE_AGAIN_MS * (int64_t)NS_PER_MS : 0);
    }
    return COURSE_REST;
}

/* A round pushes each open move at most once, and also those that open during it. */
static bool fill_batch(struct course *c)
{
    struct move *due[COURSE_BATCH_MAX];

    if (c->batch == NULL)
        c->batch = xcalloc(COURSE_BATCH_MAX, sizeof *c->batch);
    moves_admit(&c->moves);
    c->n_batch = moves_due(&c->moves, c->round_mono, due, COURSE_BATCH_MAX);
    for (size_t i = 0; i < c->n_batch; i++) {
        c->batch[i].move = due[i];
        c->batch[i].st = ST_RETRY;
        err_clear(&c->batch[i].err);
    }
    return c->n_batch > 0;
}

static enum course_task find_next(struct course *c, int64_t now)
{
    if (c->over || (!c->planned && now < c->next_mono))
        return COURSE_REST;
    if (!c->planned) {
        c->next_mono = now + COURSE_AGAIN_MS * (int64_t)NS_PER_MS;
        c->look_mono = now + COURSE_LOOK_MS * (int64_t)NS_PER_MS;
        return COURSE_PLAN;
    }
    if (!c->in_round)
        begin_round(c, now);
    if (now < c->until_mono && fill_batch(c))
        return COURSE_PUSH;
    if (now >= c->look_mono) {
        c->look_mono = now + COURSE_LOOK_MS * (int64_t)NS_PER_MS;
        return COURSE_LOOK;
    }
    return end_round(c, now);
}

enum course_task course_next(struct course *c, int64_t now_mono)
{
    enum course_task task = c->next != COURSE_REST ? c->next : find_next(c, now_mono);
    bool answers = task != COURSE_STOP_NODE && task != COURSE_REMOVE_NODE;

    c->next = answers ? task : COURSE_REST; /* else the next view shows what came of it */
    return task;
}

static void count_done(struct course_progress *p, const struct move *m)
{
    p->n_done++;
    p->n_left--;
    p->copied += m->copied;
    p->to_copy -= m->copied;
}

void course_pushed(struct course *c, int64_t now_mono)
{
    ASSERT(c->next == COURSE_PUSH);
    c->next = COURSE_REST;
    for (size_t i = 0; i < c->n_batch; i++) {
        const struct course_push *p = &c->batch[i];

        if (p->st == ST_OK) {
            count_done(&c->progress, p->move);
        } else if (p->st != ST_RETRY || (!c->has_explained && p->move == c->moves.open.items[0])) {
            move_explain(p->move, &p->err, c->waits_for);
            c->has_explained = true;
        }
        moves_result(&c->moves, p->move, p->st, now_mono);
    }
}

/* Views */

void course_blind(struct course *c, const struct err *err)
{
    ASSERT(c->next == COURSE_PLAN || c->next == COURSE_LOOK);
    if (c->next == COURSE_PLAN)
        say(c, err->msg);
    c->next = COURSE_REST;
}

/* The tablet of an open move is no more: it was merged. One that nobody leads for a moment is missing, too. */
static bool has_lost(const struct view *v, const struct moves *m)
{
    struct topology_tablet *seen;
    bool lost = false;

    if (v->t.partial)
        return false;
    seen = xcalloc(v->t.n_tablets + 1, sizeof *seen);
    for (size_t i = 0; i < v->t.n_tablets; i++)
        seen[i] = v->t.tablets[i];
    qsort(seen, v->t.n_tablets, sizeof *seen, topology_tablet_by_group);
    for (size_t i = 0; i < m->open.n && !lost; i++)
        lost = bsearch(&(struct topology_tablet){.group = m->open.items[i]->group}, seen,
                       v->t.n_tablets, sizeof *seen, topology_tablet_by_group) == NULL;
    free(seen);
    return lost;
}

/* Nodes, tablets or policies may no longer be those that the plan was made for. */
void course_looked(struct course *c, const struct view *v)
{
    ASSERT(c->next == COURSE_LOOK);
    c->next = COURSE_REST;
    c->moves.stale |=
        (view_hash(v) != c->hash || has_lost(v, &c->moves)) && !MUTATED(old_plan_goes_on);
    c->moves.stale |= c->drains == 0 && c->settled && v->t.unsettled; /* people go first */
}

/* Nothing is left to move. The process ends first, so that its clients leave in good order; then the node is none of the cluster any more. */
static void end_drain(struct course *c, int64_t now, const struct view *v)
{
    const struct plan_tablet *stays = view_stays(v, c->drains);
    size_t at = topology_find(&v->t, c->drains);

    c->next_mono = now + COURSE_SOON_MS * (int64_t)NS_PER_MS;
    if (at == v->t.n) {
        c->over = true;
        say(c, "");
    } else if (stays != NULL) {
        (void)snprintf(
            c->waits_for, sizeof c->waits_for,
            "tablet %llu has %zu replicas, and no other node that is up can take the one "
            "on node %u",
            (unsigned long long)stays->group, stays->is.now.n, c->drains);
    } else {
        c->leave = v->t.nodes[at].state == NODE_DRAINING ? COURSE_STOP_NODE : COURSE_REMOVE_NODE;
        c->next = MUTATED(node_ends_unconfirmed) ? c->leave : COURSE_CONFIRM;
    }
}

void course_confirmed(struct course *c, enum status st, const struct err *err)
{
    ASSERT(c->next == COURSE_CONFIRM);
    c->next = COURSE_REST;
    if (st != ST_OK) {
        say(c, err->msg);
        return;
    }
    (void)snprintf(c->waits_for, sizeof c->waits_for, "node %u is shutting down", c->drains);
    c->next = c->leave;
}

/* Nothing is left to move: the job ends, unless there is something that people should see to. */
static void end_placement(struct course *c, int64_t now, const struct view *v, int64_t used_ns)
{
    int64_t pause = COURSE_LOOK_MS * (int64_t)NS_PER_MS;

    if (!view_blocked(v, c->waits_for, sizeof c->waits_for)) {
        c->over = true;
        say(c, "");
        return;
    }
    c->next_mono =
        now + (pause > COURSE_LOOK_SHARE * used_ns ? pause : COURSE_LOOK_SHARE * used_ns);
}

void course_planned(struct course *c, int64_t now_mono, const struct view *v, int64_t used_ns)
{
    ASSERT(c->next == COURSE_PLAN);
    c->next = COURSE_REST;
    moves_fini(&c->moves);
    moves_make(v, &c->moves);
    c->hash = view_hash(v);
    c->settled = !v->t.unsettled;
    c->planned = c->moves.n > 0;
    c->progress.n_left = c->moves.n;
    c->progress.to_copy = 0;
    for (size_t i = 0; i < c->moves.n; i++)
        c->progress.to_copy += c->moves.all[i].copied;
    if (!c->planned && c->drains != 0)
        end_drain(c, now_mono, v);
    else if (!c->planned)
        end_placement(c, now_mono, v, used_ns);
}
