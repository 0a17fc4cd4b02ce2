#include "placement/core/view.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "placement/mutant.h"

void view_init(struct view *v)
{
    *v = (struct view){.n = 0};
    arena_init(&v->mem, 0);
}

void view_fini(struct view *v)
{
    plan_fini(&v->plan);
    arena_fini(&v->mem);
}

void view_drain(struct view *v, node_id node, node_id drains)
{
    size_t at = topology_find(&v->t, node);
    enum node_state *state = at < v->t.n ? &v->t.nodes[at].state : NULL;

    if (state == NULL)
        return;
    if (node_state_counts(*state))
        *state = *state == NODE_UP || drains == 0 ? NODE_DRAINING : NODE_DOWN;
    if (v->n_drained < TOPOLOGY_NODES_MAX)
        v->drained[v->n_drained++] = node;
}

/* Tablets */

static int by_group(const void *a, const void *b)
{
    const struct plan_tablet *x = a, *y = b;

    return (x->group > y->group) - (x->group < y->group);
}

static int by_start(const void *a, const void *b)
{
    const struct topology_tablet *x = a, *y = b;

    return bytes_cmp(x->start, y->start);
}

static void add_replica(struct view *v, const struct topology_replica *r)
{
    const struct plan_tablet key = {.group = r->group};
    struct plan_tablet *tb = bsearch(&key, v->tablets, v->n, sizeof *v->tablets, by_group);
    size_t node = topology_find(&v->t, r->node);
    struct layout *l;

    if (tb == NULL || node == v->t.n)
        return;
    if (r->comes && !PLACE_MUTATED(begun_counts_as_placed)) {
        v->begun[v->n_begun++] = (struct beginning){(size_t)(tb - v->tablets), (uint32_t)node};
        return;
    }
    l = &tb->is.now;
    if (l->n == sizeof l->at / sizeof *l->at || layout_find(l, node) != NULL)
        return;
    l->at[l->n++] = (struct replica){(uint32_t)node, r->kind};
    if (r->kind != REPLICA_READ)
        l->n_votes = l->n;
    if (r->leads)
        tb->leader = node;
    if (r->preferred)
        tb->preferred = node;
}

static void add_kept(struct view *v, const struct topology_kept *k)
{
    const struct plan_tablet key = {.group = k->group};
    struct plan_tablet *tb = bsearch(&key, v->tablets, v->n, sizeof *v->tablets, by_group);
    size_t node = topology_find(&v->t, k->node);
    struct layout *l;

    if (tb == NULL || node == v->t.n)
        return;
    l = &tb->is.left;
    if (layout_find(&tb->is.now, node) == NULL && l->n < sizeof l->at / sizeof *l->at)
        l->at[l->n++] =
            (struct replica){(uint32_t)node, k->witness ? REPLICA_WITNESS : REPLICA_VOTER};
}

/* Two nodes may say for a moment that they lead one. */
static void drop_twins(struct view *v)
{
    size_t n = 0;

    for (size_t i = 0; i < v->n; i++)
        if (n == 0 || v->tablets[n - 1].group != v->tablets[i].group)
            v->tablets[n++] = v->tablets[i];
    v->n = n;
}

/* Where they are; those that vote stand first. */
static void find_tablets(struct view *v)
{
    v->tablets = arena_zalloc(&v->mem, (v->t.n_tablets + 1) * sizeof *v->tablets);
    for (size_t i = 0; i < v->t.n_tablets; i++)
        v->tablets[v->n++] = (struct plan_tablet){.group = v->t.tablets[i].group,
                                                  .leader = v->t.n,
                                                  .preferred = v->t.n,
                                                  .bytes = v->t.tablets[i].bytes};
    qsort(v->tablets, v->n, sizeof *v->tablets, by_group);
    drop_twins(v);
    v->begun = arena_alloc(&v->mem, (v->t.n_replicas + 1) * sizeof *v->begun);
    for (int k = REPLICA_VOTER; k <= REPLICA_READ; k++)
        for (size_t i = 0; i < v->t.n_replicas; i++)
            if (v->t.replicas[i].kind == (enum replica_kind)k)
                add_replica(v, &v->t.replicas[i]);
    for (size_t i = 0; i < v->t.n_kept; i++)
        add_kept(v, &v->t.kept[i]);
}

/* Policies */

/* What the tablets without one are placed by. */
struct shapes {
    const struct policy **all;
    size_t n;
};

/* How many ranges begin at or below the key. */
static size_t count_begun(const struct view *v, struct bytes key)
{
    size_t lo = 0, hi = v->n_wanted;

    while (lo < hi) {
        size_t mid = (lo + hi) / 2;

        if (bytes_cmp(v->wanted[mid].start, key) <= 0)
            lo = mid + 1;
        else
            hi = mid;
    }
    return lo;
}

static const struct policy *in_force(const struct view *v, struct bytes key)
{
    size_t n = count_begun(v, key);

    if (n == 0 || (v->wanted[n - 1].end.len > 0 && bytes_cmp(key, v->wanted[n - 1].end) >= 0))
        return NULL;
    return v->wanted[n - 1].policy;
}

/* Keys with a residency begin in the midst of the i-th tablet, by start: it could not be split yet. */
static bool lacks_cut(const struct view *v, size_t i)
{
    struct bytes start = v->t.tablets[i].start;

    while (i < v->t.n_tablets && bytes_eq(v->t.tablets[i].start, start))
        i++;
    for (size_t k = count_begun(v, start); k < v->n_wanted; k++) {
        if (i < v->t.n_tablets && bytes_cmp(v->wanted[k].start, v->t.tablets[i].start) >= 0)
            break;
        if (v->wanted[k].policy->residency.n > 0)
            return true;
    }
    return false;
}

/* What it would take to place a tablet as it is. Most are placed alike, and a policy is large. */
static const struct policy *shape_of(struct view *v, struct shapes *w, const struct plan_tablet *tb)
{
    struct policy p;

    layout_policy(&v->t, &tb->is.now, tb->preferred, &p);
    for (size_t i = 0; i < w->n; i++)
        if (memcmp(w->all[i], &p, sizeof p) == 0)
            return w->all[i];
    return w->all[w->n++] = memcpy(arena_alloc(&v->mem, sizeof p), &p, sizeof p);
}

/* The node whose job moves the tablet; 0: none is drained. */
static node_id drained_from(const struct view *v, const struct plan_tablet *tb)
{
    for (size_t i = 0; i < v->n_drained; i++)
        if (layout_find(&tb->is.now, topology_find(&v->t, v->drained[i])) != NULL)
            return v->drained[i];
    return 0;
}

/* A tablet on a node that is drained is the business of that job alone; what has no policy, or is of no concern, stays where it is. */
static void place(struct view *v, struct shapes *w, node_id drains, size_t i,
                  struct plan_tablet *tb)
{
    static const struct policy none;
    struct layout *stay;

    tb->policy = in_force(v, v->t.tablets[i].start);
    tb->stays = drains != 0; /* once it has left that node it is another job's */
    if ((drained_from(v, tb) == drains || PLACE_MUTATED(drained_by_two)) &&
        (drains != 0 || tb->policy != NULL)) {
        if (tb->policy == NULL || lacks_cut(v, i)) /* L10 */
            tb->policy = shape_of(v, w, tb);
        return;
    }
    tb->policy = &none;
    stay = arena_alloc(&v->mem, sizeof *stay);
    *stay = tb->is.now;
    tb->back = stay;
}

static void place_all(struct view *v, node_id drains)
{
    struct shapes shapes = {.all = arena_alloc(&v->mem, (v->n + 1) * sizeof *shapes.all)};

    if (v->n_wanted > 0)
        qsort(v->t.tablets, v->t.n_tablets, sizeof *v->t.tablets, by_start);
    for (size_t i = 0; i < v->t.n_tablets; i++) {
        const struct plan_tablet key = {.group = v->t.tablets[i].group};
        struct plan_tablet *tb = bsearch(&key, v->tablets, v->n, sizeof *v->tablets, by_group);

        if (tb->policy == NULL) /* else it is a twin */
            place(v, &shapes, drains, i, tb);
    }
}

/* Keys with a policy get tablets of their own */

static bool begins(const struct view *v, struct bytes at)
{
    const struct topology_tablet key = {.start = at};

    return at.len == 0 ||
           bsearch(&key, v->t.tablets, v->t.n_tablets, sizeof *v->t.tablets, by_start) != NULL;
}

size_t view_cuts(struct view *v, struct bytes **out)
{
    size_t n = 0;

    *out = arena_alloc(&v->mem, (2 * v->n_wanted + 1) * sizeof **out);
    qsort(v->t.tablets, v->t.n_tablets, sizeof *v->t.tablets, by_start);
    for (size_t i = 0; i < v->n_wanted; i++) {
        const struct wanted_range *w = &v->wanted[i];

        if (!begins(v, w->start))
            (*out)[n++] = w->start;
        if ((i + 1 == v->n_wanted || !bytes_eq(w->end, w[1].start)) && !begins(v, w->end))
            (*out)[n++] = w->end;
    }
    return n;
}

/* All together */

/* Whose tablet it is decides what becomes of it. */
static void leave_to_others(struct view *v, node_id drains)
{
    size_t n = 0;

    for (size_t i = 0; i < v->n_begun; i++)
        if (drained_from(v, &v->tablets[v->begun[i].tablet]) == drains)
            v->begun[n++] = v->begun[i];
    v->n_begun = n;
}

void view_plan(struct view *v, node_id drains)
{
    find_tablets(v);
    leave_to_others(v, drains);
    place_all(v, drains);
    plan_make(&v->t, v->tablets, v->n, &v->plan);
}

static uint64_t mix(uint64_t sum, const void *ptr, size_t len)
{
    const uint8_t *p = ptr;

    for (size_t i = 0; i < len; i++)
        sum = (sum ^ p[i]) * 0x100000001b3;
    return (sum ^ len) * 0x100000001b3;
}

uint64_t view_hash(const struct view *v)
{
    uint64_t sum = 0xcbf29ce484222325;
    struct buf text = {0};

    for (size_t i = 0; i < v->t.n; i++) {
        sum = mix(sum, &v->t.nodes[i].node, sizeof v->t.nodes[i].node);
        sum = mix(sum, &v->t.nodes[i].state, sizeof v->t.nodes[i].state);
    }
    for (size_t i = 0; i < v->n_wanted; i++) {
        const struct wanted_range *w = &v->wanted[i];

        if (i == 0 || w->policy != w[-1].policy) {
            buf_reset(&text);
            policy_print(w->policy, &text);
        }
        sum = mix(sum, w->start.ptr, w->start.len);
        sum = mix(sum, w->end.ptr, w->end.len);
        sum = mix(sum, text.ptr, text.len);
    }
    buf_fini(&text);
    return sum;
}

const struct plan_tablet *view_stays(const struct view *v, node_id node)
{
    size_t at = topology_find(&v->t, node);

    for (size_t i = 0; i < v->n; i++)
        if (layout_find(&v->tablets[i].is.now, at) != NULL)
            return &v->tablets[i];
    return NULL;
}

bool view_blocked(const struct view *v, char *out, size_t size)
{
    const struct plan_tablet *first = NULL;
    size_t n = 0;

    for (size_t i = 0; i < v->n; i++) {
        const struct plan_tablet *tb = &v->tablets[i];
        bool lost = false;

        for (size_t k = 0; k < tb->is.now.n && tb->back == NULL; k++)
            lost |= !node_state_counts(v->t.nodes[tb->is.now.at[k].node].state);
        n += lost;
        first = first == NULL && lost ? tb : first;
    }
    if (n > 0)
        (void)snprintf(out, size,
                       "%zu tablet%s, such as %llu, %s a replica on a node that is lost, and no "
                       "other node may take it",
                       n, n == 1 ? "" : "s", (unsigned long long)first->group,
                       n == 1 ? "has" : "have");
    else if (v->plan.n_stuck > 0)
        (void)snprintf(out, size, "too few nodes are up for the policies of %zu tablet%s",
                       v->plan.n_stuck, v->plan.n_stuck == 1 ? "" : "s");
    return n + v->plan.n_stuck > 0;
}
