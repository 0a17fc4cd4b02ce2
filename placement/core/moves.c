#include "placement/core/moves.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "base/clock.h"
#include "base/heap.h"
#include "base/mutant.h"
#include "base/reason.h"

enum {
    LOOKAHEAD = 4 * MOVES_NODE_UNITS, /* waiting moves of a node that an admission considers */
    /* A move is pushed again after a quarter of its age, so a long copy costs few requests. */
    POLL_SHARE = 4,
    POLL_MAX_MS = 500
};

_Static_assert(TOPOLOGY_NODES_MAX <= UINT16_MAX, "struct move_load has room for an index");

struct moves_node {
    struct heap waiting; /* moves that may open, and whose first target this is */
    unsigned in, out;    /* the units in use */
    /* An earlier move has found no room in this admission. Later ones must not overtake it, or
     * small copies would starve a large one. */
    bool is_in_reserved, is_out_reserved;
};

/* Making */

static node_id number(const struct view *v, size_t node)
{
    return node < v->t.n ? v->t.nodes[node].node : 0;
}

static struct move_load load_without_copy(const struct view *v, size_t node)
{
    return (struct move_load){
        .units = 1, .targets = {(uint16_t)(node < v->t.n ? node : 0)}, .n_targets = 1};
}

static void add_sources(const struct view *v, const struct layout *from, struct move_load *io)
{
    const struct locality *target = &v->t.nodes[io->targets[0]].at;

    for (int is_near = 1; is_near >= 0; is_near--) {
        io->n_near = io->n_sources;
        for (size_t i = 0; i < from->n && io->n_sources < POLICY_VOTERS_MAX; i++) {
            const struct topology_node *node = &v->t.nodes[from->at[i].node];

            if (from->at[i].kind == REPLICA_VOTER &&
                (node->state == NODE_UP || node->state == NODE_DRAINING) &&
                locality_same(&node->at, target, DOMAIN_REGION) == (is_near == 1))
                io->sources[io->n_sources++] = (uint16_t)from->at[i].node;
        }
    }
}

static struct move_load load_of(const struct view *v, const struct plan_step *s)
{
    const struct plan_tablet *tb = &v->tablets[s->tablet];
    int64_t units = 1 + tb->bytes / MOVE_UNIT_BYTES;
    struct move_load load = {.units = (uint16_t)(units < MOVE_UNITS_MAX ? units : MOVE_UNITS_MAX)};

    for (size_t i = 0; i < s->to.n; i++)
        if (s->to.at[i].kind != REPLICA_WITNESS && layout_find(&s->from, s->to.at[i].node) == NULL)
            load.targets[load.n_targets++] = (uint16_t)s->to.at[i].node;
    if (load.n_targets == 0)
        return load_without_copy(v, s->in < v->t.n ? s->in : tb->leader);
    add_sources(v, &s->from, &load);
    return load;
}

static struct move move_of(const struct view *v, const struct plan_step *s)
{
    const struct plan_tablet *tb = &v->tablets[s->tablet];
    struct move m = {.group = tb->group,
                     .leader = number(v, tb->leader),
                     .kind = s->kind,
                     .out = number(v, s->out),
                     .in = number(v, s->in),
                     .copied = s->copied,
                     .load = load_of(v, s),
                     .evacuates = s->reason == REASON_DRAIN &&
                                  (s->kind == STEP_LEAD || s->kind == STEP_PREFER)};

    for (size_t i = 0; i < s->to.n; i++)
        m.to[m.n_to++] = (struct move_place){number(v, s->to.at[i].node), s->to.at[i].kind};
    return m;
}

static void enqueue(struct moves *m, struct move *move)
{
    heap_push(&m->nodes[move->load.targets[0]].waiting, move);
}

/* *io_last is the tablet's previous move, or NULL. */
static void append(struct moves *m, struct move move, struct move **io_last)
{
    struct move *added = &m->all[m->n++];

    *added = move;
    if (*io_last != NULL && !MUTATED(steps_out_of_order))
        (*io_last)->successor = added;
    else
        enqueue(m, added);
    *io_last = added;
}

/* What was begun, and the plan does not want: it goes first, as long as the tablet is this job's. */
static void make_drops(const struct view *v, struct moves *out, struct move **last)
{
    for (size_t i = 0; i < v->n_begun && !MUTATED(begun_in_vain_stays); i++) {
        const struct beginning *b = &v->begun[i];
        const struct plan_tablet *tb = &v->tablets[b->tablet];

        if (!b->is_asked && layout_find(&tb->is.now, b->node) == NULL)
            append(out,
                   (struct move){.group = tb->group,
                                 .leader = number(v, tb->leader),
                                 .drops = true,
                                 .in = number(v, b->node),
                                 .load = load_without_copy(v, b->node)},
                   &last[b->tablet]);
    }
}

static bool is_earlier(const void *a, const void *b, void *arg)
{
    (void)arg;
    return (const struct move *)a < (const struct move *)b;
}

void moves_make(const struct view *v, struct moves *out)
{
    const struct plan *p = &v->plan;
    struct move **last = xcalloc(v->n + 1, sizeof *last);

    *out = (struct moves){.all = xcalloc(p->n + v->n_begun + 1, sizeof *out->all),
                          .nodes = xcalloc(v->t.n + 1, sizeof *out->nodes),
                          .n_nodes = v->t.n,
                          .may_admit = true};
    for (size_t i = 0; i < out->n_nodes; i++)
        out->nodes[i].waiting.less = is_earlier;
    make_drops(v, out, last);
    for (size_t i = 0; i < p->n; i++) {
        bool shared = p->steps[i].kind == STEP_LEAD && p->steps[i].reason == REASON_LEADERS;

        if (!shared) /* leaders.h does it */
            append(out, move_of(v, &p->steps[i]), &last[p->steps[i].tablet]);
    }
    free(last);
}

void moves_fini(struct moves *m)
{
    for (size_t i = 0; i < m->n_nodes; i++)
        heap_fini(&m->nodes[i].waiting);
    ARRAY_FINI(&m->open);
    free(m->nodes);
    free(m->all);
    *m = (struct moves){0};
}

bool moves_over(const struct moves *m)
{
    return m->n_done == m->n;
}

/* Admission */

static bool targets_have_room(struct moves *m, const struct move_load *load)
{
    bool all = true;

    for (size_t i = 0; i < load->n_targets; i++) {
        struct moves_node *node = &m->nodes[load->targets[i]];

        node->is_in_reserved |= node->in + load->units > MOVES_NODE_UNITS;
        all &= !node->is_in_reserved;
    }
    return all;
}

/* The tablet's leader chooses the actual sender (N8). Like it, this prefers the target's region. */
static bool choose_source(struct moves *m, struct move_load *io)
{
    const struct moves_node *best = NULL;

    for (size_t i = 0; i < io->n_sources && (best == NULL || i != io->n_near); i++) {
        const struct moves_node *node = &m->nodes[io->sources[i]];

        if (!node->is_out_reserved && node->out + io->units <= MOVES_NODE_UNITS &&
            (best == NULL || node->out < best->out)) {
            best = node;
            io->source = io->sources[i];
        }
    }
    for (size_t i = 0; i < io->n_sources && best == NULL; i++)
        m->nodes[io->sources[i]].is_out_reserved = true;
    return best != NULL || io->n_sources == 0;
}

static void charge(struct moves *m, const struct move_load *load, int sign)
{
    unsigned units = (unsigned)(sign * load->units);

    for (size_t i = 0; i < load->n_targets; i++) {
        m->nodes[load->targets[i]].in += units;
        ASSERT(m->nodes[load->targets[i]].in <= MOVES_NODE_UNITS); /* J9 */
    }
    if (load->n_sources > 0) {
        m->nodes[load->source].out += units;
        ASSERT(m->nodes[load->source].out <= MOVES_NODE_UNITS); /* J9 */
    }
}

/* Takes the first waiting moves of each node. Those of a full node can only hold others back. */
static void take_candidates(struct moves *m, struct heap *out)
{
    for (size_t i = 0; i < m->n_nodes; i++) {
        struct moves_node *node = &m->nodes[i];
        size_t n = node->in < MOVES_NODE_UNITS ? LOOKAHEAD : 1;

        node->is_in_reserved = node->is_out_reserved = false;
        for (; n > 0 && node->waiting.n > 0; n--)
            heap_push(out, heap_pop(&node->waiting));
    }
}

void moves_admit(struct moves *m)
{
    struct heap candidates = {.less = is_earlier};
    bool evacuation_waits = false;

    if (!m->may_admit)
        return;
    m->may_admit = false;
    take_candidates(m, &candidates);
    for (struct move *move; (move = heap_pop(&candidates)) != NULL;) {
        if ((move->evacuates || !evacuation_waits) && targets_have_room(m, &move->load) &&
            choose_source(m, &move->load)) {
            charge(m, &move->load, 1);
            *ARRAY_PUSH(&m->open) = move;
        } else {
            evacuation_waits |= move->evacuates; /* L7 */
            enqueue(m, move);
        }
    }
    heap_fini(&candidates);
}

/* Pushes */

size_t moves_due(const struct moves *m, int64_t mono, struct move **out, size_t n_max)
{
    size_t n = 0;

    for (size_t i = 0; i < m->open.n; i++) { /* an insertion sort that keeps the first n_max */
        struct move *move = m->open.items[i];
        size_t at = n;

        if (move->due_mono > mono)
            continue;
        for (; at > 0 && out[at - 1]->due_mono > move->due_mono; at--)
            if (at < n_max)
                out[at] = out[at - 1];
        if (at < n_max)
            out[at] = move;
        n += n < n_max;
    }
    return n;
}

static void close_move(struct moves *m, struct move *move)
{
    size_t i = 0;

    while (i < m->open.n && m->open.items[i] != move)
        i++;
    ASSERT(i < m->open.n);
    ARRAY_REMOVE(&m->open, i);
    charge(m, &move->load, -1);
    m->n_done++;
    m->may_admit = true;
    if (move->successor != NULL)
        enqueue(m, move->successor);
}

void moves_result(struct moves *m, struct move *move, enum status st, int64_t now_mono)
{
    const int64_t most = POLL_MAX_MS * (int64_t)NS_PER_MS;
    int64_t pause;

    if (st == ST_OK) {
        close_move(m, move);
        return;
    }
    m->stale |= st != ST_RETRY;
    if (move->first_mono == 0)
        move->first_mono = now_mono;
    pause = (now_mono - move->first_mono) / POLL_SHARE;
    move->due_mono = now_mono + 1 + (pause < most ? pause : most);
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
