#include "placement/core/survive.h"

#include <stdio.h>
#include <string.h>

#include "base/check.h"
#include "base/mutant.h"

/* Where replicas go */

const struct replica *layout_find(const struct layout *l, size_t node)
{
    for (size_t i = 0; i < l->n; i++)
        if (l->at[i].node == node)
            return &l->at[i];
    return NULL;
}

bool layout_same(const struct layout *a, const struct layout *b)
{
    bool same = a->n == b->n;

    for (size_t i = 0; i < a->n && same; i++) {
        const struct replica *r = layout_find(b, a->at[i].node);

        same = r != NULL && r->kind == a->at[i].kind;
    }
    return same;
}

static void count_region(struct policy_list *list, const char *region)
{
    size_t i = 0;

    while (i < list->n && strcmp(list->at[i].name, region) != 0)
        i++;
    if (i == list->n)
        memcpy(list->at[list->n++].name, region, strlen(region) + 1);
    list->at[i].n++;
}

void layout_policy(const struct topology *t, const struct layout *l, size_t preferred,
                   struct policy *out)
{
    struct policy_list *const lists[] = {&out->voters, &out->witnesses, &out->replicas};

    memset(out, 0, sizeof *out); /* padding, too: they are compared as bytes */
    for (size_t i = 0; i < l->n; i++)
        count_region(lists[l->at[i].kind], t->nodes[l->at[i].node].at.region);
    if (preferred < t->n) {
        count_region(&out->leaders, t->nodes[preferred].at.region);
        out->leaders.at[0].n = 0;
    }
}

/* What the choice goes by, besides topology and policy. */
struct chooser {
    const struct topology *t;
    const struct policy *p;
    const struct history *is; /* NULL: there are no replicas yet */
    const int64_t *used;      /* NULL: by the number of replicas */
    struct layout l;          /* chosen so far */
};

/* What a node has against it, the worst first: less is better. */
struct cost {
    bool away;
    size_t in_zone, in_rack;
    int change; /* 0: it has such a replica; 1: another kind; 2: none, so that rows would have to be copied */
    bool full; /* rows would have to be copied, and it has no room */
    int64_t used;
};

static struct cost cost_of(const struct chooser *c, size_t node, enum replica_kind kind)
{
    const struct topology_node *n = &c->t->nodes[node];
    const struct replica *has = c->is == NULL ? NULL : layout_find(&c->is->now, node);
    struct cost cost = {.away = !node_state_counts(n->state),
                        .change = MUTATED(places_forgotten) ? 0
                                  : has == NULL             ? 2
                                                            : has->kind != kind,
                        .used = c->used != NULL ? c->used[node] : n->replicas};

    cost.full = has == NULL && !node_has_room(n, c->used != NULL ? c->used[node] : n->bytes, 1);
    for (size_t i = 0; i < c->l.n; i++) {
        const struct locality *other = &c->t->nodes[c->l.at[i].node].at;
        bool same = locality_same(&n->at, other, DOMAIN_ZONE);

        cost.in_zone += same;
        cost.in_rack += same && *n->at.rack != '\0' && strcmp(n->at.rack, other->rack) == 0;
    }
    return cost;
}

static bool is_better(const struct cost *a, const struct cost *b)
{
    if (a->away != b->away)
        return b->away;
    if (a->in_zone != b->in_zone)
        return a->in_zone < b->in_zone;
    if (a->in_rack != b->in_rack)
        return a->in_rack < b->in_rack;
    if (a->change != b->change)
        return a->change < b->change;
    if (a->full != b->full)
        return b->full;
    return a->used < b->used;
}

/* What a node may hold of a tablet, by what it has or had of it. */
enum use { USE_NONE, USE_ANY, USE_ROWS, USE_WITNESS };

static enum use use_of(const struct chooser *c, size_t node)
{
    const struct replica *has = NULL, *had = NULL;

    if (c->is != NULL) {
        has = layout_find(&c->is->now, node);
        had = has != NULL ? has : layout_find(&c->is->left, node);
    }
    if (layout_find(&c->l, node) != NULL ||
        (has == NULL && c->t->nodes[node].state != NODE_UP &&
         !(MUTATED(drained_node_gets_replicas) && c->t->nodes[node].state == NODE_DRAINING)))
        return USE_NONE;
    return had == NULL || MUTATED(witness_gets_rows) ? USE_ANY
           : had->kind == REPLICA_WITNESS            ? USE_WITNESS
                                                     : USE_ROWS;
}

static enum use use_for(enum replica_kind kind)
{
    return kind == REPLICA_WITNESS ? USE_WITNESS : USE_ROWS;
}

static int64_t wanted(const struct policy_list *l, const char *region)
{
    const struct policy_region *r = policy_find(l, region);

    return r == NULL ? 0 : r->n;
}

/* One node that may hold anything can be taken for `use`, and enough is left for what else the policy wants in the region. */
static bool leaves_room(const struct chooser *c, const char *region, enum use use)
{
    int64_t n[] = {[USE_NONE] = 0,
                   [USE_ANY] = 0,
                   [USE_ROWS] = -wanted(&c->p->voters, region) - wanted(&c->p->replicas, region),
                   [USE_WITNESS] = -wanted(&c->p->witnesses, region)};
    int64_t other;

    for (size_t i = 0; i < c->t->n; i++) {
        const struct replica *chosen = layout_find(&c->l, i);

        if (strcmp(c->t->nodes[i].at.region, region) == 0)
            n[chosen != NULL ? use_for(chosen->kind) : use_of(c, i)]++;
    }
    other = n[use == USE_ROWS ? USE_WITNESS : USE_ROWS];
    return n[USE_ANY] > (other < 0 ? -other : 0);
}

/* t->n: there is none. */
static size_t best_node(const struct chooser *c, const char *region, enum replica_kind kind)
{
    bool any = leaves_room(c, region, use_for(kind));
    struct cost least = {0};
    size_t best = c->t->n;

    for (size_t i = 0; i < c->t->n; i++) {
        struct cost cost;
        enum use use;

        if (strcmp(c->t->nodes[i].at.region, region) != 0)
            continue;
        use = use_of(c, i);
        if (use != use_for(kind) && (use != USE_ANY || !any))
            continue;
        cost = cost_of(c, i, kind);
        if (best == c->t->n || is_better(&cost, &least)) {
            least = cost;
            best = i;
        }
    }
    return best;
}

/* "eu, us" */
static void list_regions(const struct topology *t, char *out, size_t size)
{
    size_t len = 0;

    *out = '\0';
    for (size_t i = 0; i < t->n; i++) {
        const char *region = t->nodes[i].at.region;
        size_t first = 0;

        while (strcmp(t->nodes[first].at.region, region) != 0)
            first++;
        if (first == i && *region != '\0' && len < size)
            len += (size_t)snprintf(out + len, size - len, "%s%s", len > 0 ? ", " : "", region);
    }
}

static enum status no_region(const struct topology *t, const struct policy_region *r,
                             struct err *err)
{
    char regions[160];

    list_regions(t, regions, sizeof regions);
    (void)err_set(err, ST_REJECT, SQLSTATE_UNDEFINED_OBJECT, "no node is in region \"%s\"",
                  r->name);
    if (*regions == '\0')
        (void)err_hint(
            err, "Set the locality of each node, as in: meridiand --locality region=eu,zone=eu-1");
    else
        (void)err_hint(err, "Regions with nodes: %s", regions);
    return err_position(err, r->position);
}

static enum status no_room(const struct topology *t, const struct policy *p,
                           const struct policy_region *r, struct err *err)
{
    int64_t n = wanted(&p->voters, r->name) + wanted(&p->witnesses, r->name) +
                wanted(&p->replicas, r->name);
    uint32_t all = 0, up = 0;

    for (size_t i = 0; i < t->n; i++)
        if (strcmp(t->nodes[i].at.region, r->name) == 0) {
            all++;
            up += t->nodes[i].state == NODE_UP;
        }
    (void)err_set(err, ST_REJECT, SQLSTATE_INSUFFICIENT_RESOURCES,
                  "region \"%s\" has too few nodes for %d replica%s", r->name, (int)n,
                  n == 1 ? "" : "s");
    (void)err_detail(
        err, "It has %u node%s, %u of them up; a node can hold only one replica of a tablet.", all,
        all == 1 ? "" : "s", up);
    return err_position(err, r->position);
}

/* The region that has no room; NULL: all have a place. */
static const struct policy_region *place_list(struct chooser *c, const struct policy_list *list,
                                              enum replica_kind kind)
{
    for (size_t i = 0; i < list->n; i++)
        for (uint32_t k = 0; k < list->at[i].n; k++) {
            size_t node = best_node(c, list->at[i].name, kind);

            if (node == c->t->n)
                return &list->at[i];
            c->l.at[c->l.n++] = (struct replica){(uint32_t)node, kind};
        }
    return NULL;
}

static const struct policy_region *place_all(struct chooser *c)
{
    const struct policy_region *full = place_list(c, &c->p->voters, REPLICA_VOTER);

    if (full == NULL)
        full = place_list(c, &c->p->witnesses, REPLICA_WITNESS);
    c->l.n_votes = c->l.n;
    return full != NULL ? full : place_list(c, &c->p->replicas, REPLICA_READ);
}

bool layout_near(const struct topology *t, const struct policy *p, const struct history *is,
                 const int64_t *used, struct layout *out)
{
    struct chooser c = {.t = t, .p = p, .is = is, .used = used};

    if (place_all(&c) != NULL)
        return false;
    *out = c.l;
    return true;
}

enum status layout_check_reachable(const struct topology *t, const struct policy *p,
                                   group_id tablet, const struct history *is, struct err *err)
{
    struct chooser from_here = {.t = t, .p = p, .is = is}, anew = {.t = t, .p = p};
    const struct policy_region *full = place_all(&from_here);

    if (full == NULL || place_all(&anew) != NULL)
        return ST_OK;
    (void)err_set(err, ST_REJECT, SQLSTATE_INSUFFICIENT_RESOURCES,
                  "tablet %llu needs a new node in region \"%s\" for this policy",
                  (unsigned long long)tablet, full->name);
    (void)err_detail(err, "A full replica of a tablet cannot be converted to a witness on the same "
                          "node, or the reverse.");
    return err_position(err, full->position);
}

enum status layout_choose(const struct topology *t, const struct policy *p, struct layout *out,
                          struct err *err)
{
    const struct policy_list *const lists[] = {&p->voters, &p->witnesses, &p->replicas,
                                               &p->residency};
    struct chooser c = {.t = t, .p = p};
    const struct policy_region *full;

    for (size_t k = 0; k < sizeof lists / sizeof *lists; k++)
        for (size_t i = 0; i < lists[k]->n; i++)
            if (!topology_has_region(t, lists[k]->at[i].name))
                return no_region(t, &lists[k]->at[i], err);
    full = place_all(&c);
    if (full != NULL)
        return no_room(t, p, full, err);
    *out = c.l;
    return ST_OK;
}

/* What is lost */

static bool is_hit(const struct topology *t, const struct failure *f, size_t node)
{
    for (size_t i = 0; i < f->n; i++)
        if (f->lost[i] == node ||
            (f->domain != DOMAIN_NODE &&
             locality_same(&t->nodes[f->lost[i]].at, &t->nodes[node].at, f->domain)))
            return true;
    return false;
}

void survive_try(const struct topology *t, const struct policy *p, const struct layout *l,
                 const struct failure *f, struct aftermath *out)
{
    *out = (struct aftermath){.votes_needed = l->n_votes / 2 + 1, .leader = t->n};
    for (size_t i = 0; i < l->n_votes; i++) {
        size_t node = l->at[i].node;

        if (is_hit(t, f, node) || !node_state_counts(t->nodes[node].state))
            continue;
        out->votes_left++;
        if (l->at[i].kind == REPLICA_VOTER &&
            (out->leader == t->n || policy_rank(p, t->nodes[node].at.region) <
                                        policy_rank(p, t->nodes[out->leader].at.region)))
            out->leader = node;
    }
    out->outcome = out->votes_left < out->votes_needed ? OUTCOME_NO_QUORUM
                   : out->leader == t->n               ? OUTCOME_NO_DATA
                                                       : OUTCOME_LEADS;
}

/* One node for each domain that has a vote. */
static size_t domains(const struct topology *t, const struct layout *l, enum failure_domain d,
                      size_t out[POLICY_VOTERS_MAX])
{
    struct failure seen = {.domain = d};

    for (size_t i = 0; i < l->n_votes; i++)
        if (!is_hit(t, &seen, l->at[i].node))
            seen.lost[seen.n++] = l->at[i].node;
    memcpy(out, seen.lost, sizeof seen.lost);
    return seen.n;
}

/* The next set of as many bits, in order of size of the number: Gosper's hack. */
static uint32_t next_set(uint32_t set)
{
    uint32_t low = set & -set, up = set + low;

    return up | (((up ^ set) / low) >> 2);
}

bool survive_each(const struct topology *t, const struct layout *l, enum failure_domain d,
                  size_t size, bool (*each)(void *arg, const struct failure *f), void *arg)
{
    size_t all[POLICY_VOTERS_MAX], n = domains(t, l, d, all);

    for (size_t k = 1; k <= size && k <= n; k++)
        for (uint32_t set = (1U << k) - 1; set < 1U << n; set = next_set(set)) {
            struct failure f = {.domain = d};

            for (size_t i = 0; i < n; i++)
                if ((set >> i & 1) != 0)
                    f.lost[f.n++] = all[i];
            if (!each(arg, &f))
                return false;
        }
    return true;
}

struct search {
    const struct topology *t;
    const struct policy *p;
    const struct layout *l;
    struct failure *breaks;
};

static bool goes_on(void *arg, const struct failure *f)
{
    struct search *s = arg;
    struct aftermath after;

    survive_try(s->t, s->p, s->l, f, &after);
    if (after.outcome != OUTCOME_LEADS)
        *s->breaks = *f;
    return after.outcome == OUTCOME_LEADS;
}

size_t survive_most(const struct topology *t, const struct policy *p, const struct layout *l,
                    enum failure_domain d, struct failure *out_breaks)
{
    struct search s = {t, p, l, out_breaks};
    bool all = survive_each(t, l, d, POLICY_VOTERS_MAX, goes_on, &s);

    ASSERT(!all); /* nobody is left when all are lost */
    return out_breaks->n - 1;
}

void failure_print(const struct topology *t, const struct failure *f, struct buf *out)
{
    buf_printf(out, "%s%s", domain_name(f->domain), f->n > 1 ? "s" : "");
    for (size_t i = 0; i < f->n; i++) {
        const struct topology_node *n = &t->nodes[f->lost[i]];

        buf_printf(out, i > 0 ? ", " : " ");
        if (f->domain == DOMAIN_NODE)
            buf_printf(out, "%u", n->node);
        else if (f->domain == DOMAIN_ZONE)
            buf_printf(out, "%s/%s", n->at.region, n->at.zone);
        else
            buf_printf(out, "%s", n->at.region);
    }
}

void failure_explain(const struct topology *t, const struct policy *p, const struct layout *l,
                     const struct failure *f, struct buf *out)
{
    struct aftermath after;

    survive_try(t, p, l, f, &after);
    ASSERT(after.outcome != OUTCOME_LEADS);
    failure_print(t, f, out);
    buf_printf(out, " %s lost, ", f->n == 1 ? "is" : "are");
    if (after.outcome == OUTCOME_NO_QUORUM)
        buf_printf(out, "%zu of %zu votes are left, and %zu are needed", after.votes_left,
                   l->n_votes, after.votes_needed);
    else
        buf_printf(out, "only witnesses are left, and a witness cannot become leader");
}

enum status policy_prove(const struct topology *t, const struct policy *p, struct err *err)
{
    struct failure f;
    struct layout l;
    struct buf why = {0};
    enum status st = layout_choose(t, p, &l, err);

    if (st != ST_OK || p->n_survive == 0 || survive_most(t, p, &l, p->survive, &f) >= p->n_survive)
        return st;
    failure_explain(t, p, &l, &f, &why);
    (void)err_set(err, ST_REJECT, SQLSTATE_INSUFFICIENT_RESOURCES,
                  "the policy does not meet its survival goal");
    (void)err_detail(err, "If %.*s.", (int)why.len, (const char *)why.ptr);
    buf_fini(&why);
    return err_position(err, p->survive_position);
}
