#include "placement/core/moves.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "base/mutant.h"
#include "base/reason.h"

/* Making */

static node_id number(const struct view *v, size_t node)
{
    return node < v->t.n ? v->t.nodes[node].node : 0;
}

static void make(const struct view *v, const struct plan_step *s, struct move *out)
{
    const struct plan_tablet *tb = &v->tablets[s->tablet];

    *out = (struct move){.group = tb->group,
                         .leader = number(v, tb->leader),
                         .kind = s->kind,
                         .out = number(v, s->out),
                         .in = number(v, s->in),
                         .copied = s->copied};
    for (size_t i = 0; i < s->to.n; i++)
        out->to[out->n_to++] = (struct move_place){number(v, s->to.at[i].node), s->to.at[i].kind};
}

/* What was begun, and the plan does not want: it goes first, as long as the tablet is this job's. */
static void make_drops(const struct view *v, struct moves *out)
{
    for (size_t i = 0; i < v->n_begun && !MUTATED(begun_in_vain_stays); i++) {
        const struct plan_tablet *tb = &v->tablets[v->begun[i].tablet];
        node_id node = number(v, v->begun[i].node);

        if (!v->begun[i].is_asked && layout_find(&tb->is.now, v->begun[i].node) == NULL)
            out->all[out->n++] = (struct move){
                .group = tb->group, .leader = number(v, tb->leader), .drops = true, .in = node};
    }
}

void moves_make(const struct view *v, struct moves *out)
{
    const struct plan *p = &v->plan;

    *out = (struct moves){.all = xcalloc(p->n + v->n_begun + 1, sizeof *out->all)};
    make_drops(v, out);
    for (size_t i = 0; i < p->n; i++) {
        bool shared = p->steps[i].kind == STEP_LEAD && p->steps[i].reason == REASON_LEADERS;

        if (!shared) /* leaders.h does it */
            make(v, &p->steps[i], &out->all[out->n++]);
    }
}

void moves_fini(struct moves *m)
{
    free(m->all);
    *m = (struct moves){0};
}

bool moves_over(const struct moves *m)
{
    return m->first == m->n;
}

/* Going on */

/* An earlier one of the same tablet is under way. */
static bool has_to_wait(const struct moves *m, size_t i)
{
    for (size_t k = m->first; k < i && !MUTATED(steps_out_of_order); k++)
        if (!m->all[k].done && m->all[k].group == m->all[i].group)
            return true;
    return false;
}

size_t moves_next(const struct moves *m, size_t i)
{
    while (i < m->n && (m->all[i].done || has_to_wait(m, i)))
        i++;
    return i;
}

void moves_result(struct moves *m, size_t i, enum status st)
{
    m->all[i].done = st == ST_OK;
    m->n_done += st == ST_OK;
    m->stale |= st != ST_OK && st != ST_RETRY;
    while (m->first < m->n && m->all[m->first].done)
        m->first++;
}

void move_explain(const struct move *m, const struct err *err, char out[static MOVES_TEXT_MAX])
{
    const char *why = err->reason == REASON_MEMBERS_PENDING ? err->detail : err->msg;
    char what[64];

    if (m->drops)
        (void)snprintf(what, sizeof what, "drops its replica on node %u", m->in);
    else if (m->kind == STEP_REPLACE)
        (void)snprintf(what, sizeof what, "gets a replica on node %u in place of node %u", m->in,
                       m->out);
    else if (m->kind == STEP_MEMBERS)
        (void)snprintf(what, sizeof what, "changes its members");
    else
        (void)snprintf(what, sizeof what, "transfers leadership to node %u", m->in);
    (void)snprintf(out, MOVES_TEXT_MAX, "tablet %llu %s: %.*s", (unsigned long long)m->group, what,
                   (int)strlen(why), why);
}
