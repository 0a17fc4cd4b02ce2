#include "placement/core/view.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/mutant.h"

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

struct plan_tablet *view_tablet(const struct view *v, group_id group)
{
    const struct plan_tablet key = {.group = group};

    return bsearch(&key, v->tablets, v->n, sizeof *v->tablets, by_group);
}

static bool is_drained(const struct view *v, node_id node)
{
    for (size_t i = 0; i < v->n_drained; i++)
        if (v->drained[i] == node)
            return true;
    return false;
}

static bool is_manual(const struct view *v, const struct topology_replica *r)
{
    return r->asked && v->t.unsettled && !is_drained(v, r->node);
}

static void add_replica(struct view *v, const struct topology_replica *r, node_id drains)
{
    bool is_asked = is_manual(v, r);
    struct plan_tablet *tb = view_tablet(v, r->group);
    size_t node = topology_find(&v->t, r->node);
    struct layout *l;

    if (tb == NULL || node == v->t.n)
        return;
    /* While people are at work, what they have begun counts as a read replica that they want. A
     * drain would make that a lasting one, and may need its node for a voter. */
    if (r->comes && (!is_asked || (drains != 0 && !MUTATED(drain_keeps_unfinished))) &&
        !MUTATED(begun_counts_as_placed)) {
        v->begun[v->n_begun++] =
            (struct beginning){(size_t)(tb - v->tablets), (uint32_t)node, is_asked};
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
    struct plan_tablet *tb = view_tablet(v, k->group);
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
static void find_tablets(struct view *v, node_id drains)
{
    v->tablets = arena_zalloc(&v->mem, (v->t.n_tablets + 1) * sizeof *v->tablets);
    for (size_t i = 0; i < v->t.n_tablets; i++)
        v->tablets[v->n++] = (struct plan_tablet){.group = v->t.tablets[i].group,
                                                  .leader = v->t.n,
                                                  .preferred = v->t.n,
                                                  .bytes = v->t.tablets[i].bytes,
                                                  .load = v->t.tablets[i].load};
    qsort(v->tablets, v->n, sizeof *v->tablets, by_group);
    drop_twins(v);
    v->begun = arena_alloc(&v->mem, (v->t.n_replicas + 1) * sizeof *v->begun);
    for (int k = REPLICA_VOTER; k <= REPLICA_READ; k++)
        for (size_t i = 0; i < v->t.n_replicas; i++)
            if (v->t.replicas[i].kind == (enum replica_kind)k)
                add_replica(v, &v->t.replicas[i], drains);
    for (size_t i = 0; i < v->t.n_kept; i++)
        add_kept(v, &v->t.kept[i]);
}

/* Policies */

/* What the tablets without one are placed by. */
struct shapes {
    const struct policy **all;
    size_t n;
};

/* Keys with a residency begin in the midst of the i-th tablet, by start: it could not be split yet. */
static bool lacks_cut(const struct view *v, size_t i)
{
    struct bytes start = v->t.tablets[i].start;

    while (i < v->t.n_tablets && bytes_eq(v->t.tablets[i].start, start))
        i++;
    for (size_t k = wanted_begun(v->wanted, v->n_wanted, start); k < v->n_wanted; k++) {
        if (i < v->t.n_tablets && bytes_cmp(v->wanted[k].start, v->t.tablets[i].start) >= 0)
            break;
        if (v->wanted[k].policy->residency.n > 0)
            return true;
    }
    return false;
}

/*
 * The left half of a split keeps the log, and a new replica may be sent all of that: so also rows of the right half (L13). Where those may have a residency that the
 * left half does not share, its log is cut; until then it stays in its regions.
 */

static bool has_log_to_cut(const struct view *v, const struct topology_tablet *tb)
{
    const struct policy *own = wanted_at(v->wanted, v->n_wanted, tb->start);

    for (size_t k = wanted_begun(v->wanted, v->n_wanted, tb->start); k < v->n_wanted; k++) {
        const struct policy_list *theirs = &v->wanted[k].policy->residency;

        if (theirs->n > 0 &&
            (own == NULL || own->residency.n == 0 || !policy_list_within(&own->residency, theirs)))
            return true;
    }
    return false;
}

size_t view_old_logs(struct view *v, struct bytes **out)
{
    size_t n = 0;

    *out = arena_alloc(&v->mem, (v->t.n_tablets + 1) * sizeof **out);
    for (size_t i = 0; i < v->t.n_tablets; i++)
        if (v->t.tablets[i].old_log && has_log_to_cut(v, &v->t.tablets[i]))
            (*out)[n++] = v->t.tablets[i].start;
    return n;
}

/* Its own policy would take its log to where rows in it must not be. */
static bool would_leak(const struct view *v, const struct topology_tablet *tb)
{
    const struct policy *own = tb->old_log ? wanted_at(v->wanted, v->n_wanted, tb->start) : NULL;

    for (size_t k = wanted_begun(v->wanted, v->n_wanted, tb->start); own != NULL && k < v->n_wanted;
         k++)
        if (v->wanted[k].policy->residency.n > 0 &&
            !policy_is_inside(own, &v->wanted[k].policy->residency) &&
            wanted_is_logged(&v->t, tb, &v->wanted[k]))
            return true;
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

static int by_range(const void *key, const void *range)
{
    const struct bytes *at = key;
    const struct key_span *r = range;

    if (bytes_cmp(*at, r->start) < 0)
        return -1;
    return !key_before_end(*at, r->end);
}

static bool is_pinned(const struct view *v, struct bytes key)
{
    return v->n_pinned > 0 && !MUTATED(pins_forgotten) &&
           bsearch(&key, v->pinned, v->n_pinned, sizeof *v->pinned, by_range) != NULL;
}

static bool has_lost_replica(const struct view *v, const struct plan_tablet *tb)
{
    for (size_t i = 0; i < tb->is.now.n; i++)
        if (!node_state_counts(v->t.nodes[tb->is.now.at[i].node].state))
            return true;
    return false;
}

/* The i-th tablet, which has no policy, is looked after all the same (L11). Witnesses, read replicas and a preferred leader are what somebody has asked for. */
static bool is_placed_by_default(const struct view *v, size_t i, const struct plan_tablet *tb)
{
    bool plain = tb->is.now.n >= VIEW_VOTERS_LEAST && tb->preferred == v->t.n;
    bool may_balance = !v->t.unsettled && tb->group != VIEW_CATALOG_GROUP;

    for (size_t k = 0; k < tb->is.now.n; k++) {
        plain &= tb->is.now.at[k].kind == REPLICA_VOTER;
        may_balance &= v->t.nodes[tb->is.now.at[k].node].state != NODE_AWAY;
    }
    if (!plain || is_pinned(v, v->t.tablets[i].start))
        return false;
    return has_lost_replica(v, tb) || may_balance;
}

/* A tablet on a node that is drained is the business of that job alone; what is of no concern stays where it is. */
static void place(struct view *v, struct shapes *w, node_id drains, size_t i,
                  struct plan_tablet *tb)
{
    static const struct policy none;
    struct layout *stay;

    tb->policy = wanted_at(v->wanted, v->n_wanted, v->t.tablets[i].start);
    tb->stays = drains != 0; /* once it has left that node it is another job's */
    tb->by_default = drains == 0 && tb->policy == NULL;
    if ((drained_from(v, tb) == drains || MUTATED(drained_by_two)) &&
        (!tb->by_default || is_placed_by_default(v, i, tb))) {
        if (tb->policy == NULL || lacks_cut(v, i) || would_leak(v, &v->t.tablets[i])) /* L10, L13 */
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
        struct plan_tablet *tb = view_tablet(v, v->t.tablets[i].group);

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
    /* From the right: what is cut out is then the right half of a split, with a log of its own. */
    for (size_t i = v->n_wanted; i-- > 0;) {
        const struct wanted_range *w = &v->wanted[i];

        if ((i + 1 == v->n_wanted || !bytes_eq(w->end, w[1].start)) && !begins(v, w->end))
            (*out)[n++] = w->end;
        if (!begins(v, w->start))
            (*out)[n++] = w->start;
    }
    return n;
}

/* Changes by hand */

const struct topology_tablet *view_seen(const struct view *v, group_id group)
{
    for (size_t i = 0; i < v->t.n_tablets; i++)
        if (v->t.tablets[i].group == group)
            return &v->t.tablets[i];
    return NULL;
}

static bool has_replica(const struct view *v, group_id group, node_id node)
{
    for (size_t i = 0; i < v->t.n_replicas; i++)
        if (v->t.replicas[i].group == group && v->t.replicas[i].node == node)
            return true;
    return false;
}

const struct wanted_range *view_forbids(const struct view *v, group_id group, struct key_span keys,
                                        node_id node)
{
    const struct topology_tablet *tb = view_seen(v, group);

    if (has_replica(v, group, node))
        return NULL;
    for (size_t i = 0; i < v->n_wanted; i++) {
        const struct wanted_range *w = &v->wanted[i];

        if (!wanted_allows(&v->t, w, node) && (key_span_overlaps(keys, KEY_SPAN_OF(w)) ||
                                               (tb != NULL && wanted_is_logged(&v->t, tb, w))))
            return w;
    }
    return NULL;
}

static bool needs(const struct view *v, const struct policy *p, const struct layout *now,
                  size_t node)
{
    struct layout then = {.n = 0};
    struct failure f;

    for (size_t i = 0; i < now->n_votes; i++)
        if (now->at[i].node != node)
            then.at[then.n++] = now->at[i];
    then.n_votes = then.n;
    if (then.n == now->n_votes || survive_most(&v->t, p, now, p->survive, &f) < p->n_survive)
        return false;
    return then.n == 0 || survive_most(&v->t, p, &then, p->survive, &f) < p->n_survive;
}

const struct wanted_range *view_needs(struct view *v, group_id group, node_id node)
{
    size_t at = topology_find(&v->t, node);

    if (at == v->t.n || v->t.nodes[at].state != NODE_UP)
        return NULL;
    find_tablets(v, 0);
    for (size_t i = 0; i < v->t.n_tablets; i++) {
        const struct topology_tablet *tb = &v->t.tablets[i];
        const struct policy *p = wanted_at(v->wanted, v->n_wanted, tb->start);

        if ((group == 0 || tb->group == group) && p != NULL && p->n_survive > 0 &&
            needs(v, p, &view_tablet(v, tb->group)->is.now, at))
            return &v->wanted[wanted_begun(v->wanted, v->n_wanted, tb->start) - 1];
    }
    return NULL;
}

/* New policies */

/* Of the i-th tablet, by start. What is cut out of its midst is a new group, which nobody has left. */
static enum status check_tablet(const struct view *v, const struct policy *p, size_t i,
                                struct err *err)
{
    struct key_span keys = {.start = v->t.tablets[i].start};
    struct history is = view_tablet(v, v->t.tablets[i].group)->is;
    bool has_keys = false, begins_there = false;

    if (i + 1 < v->t.n_tablets)
        keys.end = v->t.tablets[i + 1].start;
    for (size_t k = 0; k < v->n_wanted; k++) {
        if (!key_span_overlaps(keys, KEY_SPAN_OF(&v->wanted[k])))
            continue;
        has_keys = true;
        begins_there |= bytes_cmp(v->wanted[k].start, keys.start) <= 0;
    }
    if (!begins_there)
        is.left.n = 0;
    return has_keys ? layout_check_reachable(&v->t, p, v->t.tablets[i].group, &is, err) : ST_OK;
}

enum status view_check_reachable(struct view *v, const struct policy *p, struct err *err)
{
    enum status st = ST_OK;

    if (v->t.n_tablets == 0)
        return ST_OK;
    find_tablets(v, 0);
    qsort(v->t.tablets, v->t.n_tablets, sizeof *v->t.tablets, by_start);
    for (size_t i = 0; i < v->t.n_tablets; i++)
        TRY(check_tablet(v, p, i, err));
out:
    return st;
}

/* All together */

/* Whose tablet it is decides what becomes of it. */
static void leave_to_others(struct view *v, node_id drains)
{
    size_t n = 0;

    for (size_t i = 0; i < v->n_begun; i++) {
        node_id node = v->t.nodes[v->begun[i].node].node;
        node_id owner = drained_from(v, &v->tablets[v->begun[i].tablet]);

        /* A drain must not depend on the placement job, which may be paused. */
        if (owner == 0 && is_drained(v, node))
            owner = node;
        if (owner == drains)
            v->begun[n++] = v->begun[i];
    }
    v->n_begun = n;
}

static bool has_policy_that_allows(const struct view *v, const struct plan_tablet *tb, node_id node)
{
    for (size_t i = 0; i < v->n_wanted; i++)
        if (v->wanted[i].policy == tb->policy)
            return wanted_allows(&v->t, &v->wanted[i], node);
    return false;
}

/* A policy would remove what a manual change has begun as a surplus read replica, and balancing
 * would refill the node that the change empties. Only a residency takes precedence (J5). */
static void spare_manual_changes(struct view *v)
{
    bool any = false;

    for (size_t i = 0; i < v->t.n_replicas; i++) {
        const struct topology_replica *r = &v->t.replicas[i];
        struct plan_tablet *tb = is_manual(v, r) ? view_tablet(v, r->group) : NULL;
        struct layout *l;

        any |= tb != NULL;
        if (tb == NULL || !has_policy_that_allows(v, tb, r->node))
            continue;
        l = &tb->is.now;
        for (size_t k = l->n_votes; k < l->n; k++)
            if (v->t.nodes[l->at[k].node].node == r->node)
                l->at[k] = l->at[--l->n];
    }
    for (size_t i = 0; i < v->n; i++)
        v->tablets[i].defers_balance = any;
}

void view_plan(struct view *v, node_id drains)
{
    find_tablets(v, drains);
    leave_to_others(v, drains);
    place_all(v, drains);
    spare_manual_changes(v);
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
    for (size_t i = 0; i < v->n_pinned; i++) {
        sum = mix(sum, v->pinned[i].start.ptr, v->pinned[i].start.len);
        sum = mix(sum, v->pinned[i].end.ptr, v->pinned[i].end.len);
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

const struct plan_tablet *view_stays_drained(const struct view *v)
{
    for (size_t i = 0; i < v->n; i++)
        if (v->tablets[i].back == NULL && drained_from(v, &v->tablets[i]) != 0)
            return &v->tablets[i];
    return NULL;
}

/* What is worst: rows are where they must not be, and the plan does not mend that. */
static bool say_outside(const struct view *v, char *out, size_t size)
{
    for (size_t i = 0; i < v->n; i++) {
        const struct plan_tablet *tb = &v->tablets[i];

        for (size_t k = 0; k < tb->is.now.n && tb->policy->residency.n > 0; k++) {
            const struct topology_node *n = &v->t.nodes[tb->is.now.at[k].node];

            if (policy_find(&tb->policy->residency, n->at.region) != NULL)
                continue;
            (void)snprintf(out, size,
                           "residency violation: tablet %llu is on node %u in region \"%s\", and "
                           "too few nodes in the allowed regions are up",
                           (unsigned long long)tb->group, n->node, n->at.region);
            return true;
        }
    }
    return false;
}

static bool say_unfit(const struct view *v, char *out, size_t size)
{
    for (size_t i = 0; i < v->n && v->plan.n_stuck > 0; i++) {
        const struct plan_tablet *tb = &v->tablets[i];
        struct err why;

        if (tb->back != NULL || tb->by_default ||
            layout_check_reachable(&v->t, tb->policy, tb->group, &tb->is, &why) == ST_OK)
            continue;
        (void)snprintf(out, size,
                       "tablet %llu needs a new node: a full replica cannot be converted to a "
                       "witness on the same node, or the reverse",
                       (unsigned long long)tb->group);
        return true;
    }
    return false;
}

static bool say_logged(const struct view *v, char *out, size_t size)
{
    for (size_t i = 0; i < v->t.n_tablets; i++) {
        if (!would_leak(v, &v->t.tablets[i]))
            continue;
        (void)snprintf(out, size,
                       "tablet %llu cannot move until its log is truncated: the log may contain "
                       "rows with a residency",
                       (unsigned long long)v->t.tablets[i].group);
        return true;
    }
    return false;
}

bool view_blocked(const struct view *v, char *out, size_t size)
{
    const struct plan_tablet *first = NULL;
    size_t n = 0;

    if (say_outside(v, out, size) || say_unfit(v, out, size) || say_logged(v, out, size))
        return true;
    for (size_t i = 0; i < v->n; i++) {
        const struct plan_tablet *tb = &v->tablets[i];
        bool lost = tb->back == NULL && !tb->by_default && has_lost_replica(v, tb);

        n += lost;
        first = first == NULL && lost ? tb : first;
    }
    if (n > 0)
        (void)snprintf(out, size,
                       "%zu tablet%s, such as %llu, %s a replica on a lost node, and no other node "
                       "is eligible for it",
                       n, n == 1 ? "" : "s", (unsigned long long)first->group,
                       n == 1 ? "has" : "have");
    else if (v->plan.n_stuck > 0)
        (void)snprintf(out, size, "too few nodes are up for the policies of %zu tablet%s",
                       v->plan.n_stuck, v->plan.n_stuck == 1 ? "" : "s");
    return n + v->plan.n_stuck > 0;
}
