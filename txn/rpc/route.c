#include "txn/rpc/route.h"

#include <stdlib.h>

#include "base/check.h"
#include "base/key_span.h"
#include "storage/store.h"

void routes_init(struct routes *r, struct store *s, node_id self)
{
    *r = (struct routes){.store = s, .self = self};
    pthread_mutex_init(&r->mu, NULL);
}

static void forget_all(struct routes *r)
{
    for (size_t i = 0; i < r->n; i++)
        free(r->known[i]);
    r->n = 0;
}

void routes_fini(struct routes *r)
{
    forget_all(r);
    free(r->known);
    pthread_mutex_destroy(&r->mu);
}

bool route_covers(const struct tablet_range *r, struct bytes key, bool below)
{
    if (!below)
        return range_holds(r, key);
    return key_before_end(r->start, key) && !key_end_below(r->end, key);
}

static struct route with_bytes(const struct route *found, struct arena *mem)
{
    struct route out = *found;

    out.range.start = mem == NULL ? bytes_of(NULL, 0) : arena_copy(mem, out.range.start);
    out.range.end = mem == NULL ? bytes_of(NULL, 0) : arena_copy(mem, out.range.end);
    return out;
}

struct route routes_of(struct group *g)
{
    return (struct route){*tablet_range(group_tablet(g)), group_number(g), group_leader(g),
                          group_is_member(g)};
}

/* The first that begins behind the key; below: at the key, or behind it. */
static size_t behind(const struct routes *r, struct bytes key, bool below)
{
    size_t lo = 0, hi = r->n;

    if (below && key.len == 0)
        return r->n;
    while (lo < hi) {
        size_t mid = (lo + hi) / 2;
        int c = bytes_cmp(r->known[mid]->range.start, key);

        if (below ? c < 0 : c <= 0)
            lo = mid + 1;
        else
            hi = mid;
    }
    return lo;
}

/* What others have said of the key is later than what a replica here says that has not applied a split yet. */
static bool is_newer(const struct route *known, const struct route *here)
{
    return !here->here || known->range.generation > here->range.generation;
}

struct route routes_find(struct routes *r, struct bytes key, bool below, struct arena *mem)
{
    struct group *g = below ? store_group_below(r->store, key) : store_group_at(r->store, key);
    struct route out = {0};
    size_t i;

    if (g != NULL) {
        out = routes_of(g);
        if (!out.here) /* no data, or none yet: what it takes for its range is only how a database begins */
            out = (struct route){.leader = out.leader};
    }
    pthread_mutex_lock(&r->mu);
    i = behind(r, key, below);
    if (i > 0 && route_covers(&r->known[i - 1]->range, key, below) &&
        is_newer(r->known[i - 1], &out)) {
        out = *r->known[i - 1];
        if (out.leader == r->self) /* it led; whoever leads here needs no route */
            out.leader = 0;
    }
    out = with_bytes(&out, mem);
    pthread_mutex_unlock(&r->mu);
    return out;
}

node_id routes_leader_of(struct routes *r, group_id group)
{
    struct group *g = store_group(r->store, group);
    node_id leader = 0;

    if (g != NULL && group_is_member(g))
        return group_leader(g);
    pthread_mutex_lock(&r->mu);
    for (size_t i = 0; i < r->n && leader == 0; i++)
        if (r->known[i]->group == group && r->known[i]->leader != r->self)
            leader = r->known[i]->leader;
    pthread_mutex_unlock(&r->mu);
    return leader;
}

static struct route *copy_of(const struct route *hint)
{
    struct route *own = xmalloc(sizeof *own + hint->range.start.len + hint->range.end.len);

    *own = *hint;
    range_own(&own->range, own + 1);
    return own;
}

/* What it overlaps is older, and goes; or one of that is newer: then the hint is of no use. */
static bool make_room(struct routes *r, const struct route *hint)
{
    size_t kept = 0;

    for (size_t i = 0; i < r->n; i++)
        if (key_span_overlaps(KEY_SPAN_OF(&r->known[i]->range), KEY_SPAN_OF(&hint->range)) &&
            r->known[i]->range.generation > hint->range.generation)
            return false;
    for (size_t i = 0; i < r->n; i++) {
        if (key_span_overlaps(KEY_SPAN_OF(&r->known[i]->range), KEY_SPAN_OF(&hint->range)))
            free(r->known[i]);
        else
            r->known[kept++] = r->known[i];
    }
    r->n = kept;
    return true;
}

void routes_learn(struct routes *r, const struct route *hint)
{
    size_t at;

    if (hint->group == 0 || hint->range.none)
        return;
    pthread_mutex_lock(&r->mu);
    if (r->n >= ROUTES_MAX)
        forget_all(r);
    if (make_room(r, hint)) {
        if (r->n == r->cap) {
            r->cap = r->cap == 0 ? 16 : r->cap * 2;
            r->known = xrealloc(r->known, r->cap * sizeof *r->known);
        }
        at = behind(r, hint->range.start, false);
        memmove(r->known + at + 1, r->known + at, (r->n - at) * sizeof *r->known);
        r->known[at] = copy_of(hint);
        r->n++;
    }
    pthread_mutex_unlock(&r->mu);
}

void routes_confirm(struct routes *r, struct bytes key, bool below, group_id group, node_id leader)
{
    size_t i;

    pthread_mutex_lock(&r->mu);
    i = behind(r, key, below);
    if (i > 0 && route_covers(&r->known[i - 1]->range, key, below)) {
        struct route *known = r->known[i - 1];

        /* A node that leads both does not say that a tablet was split or merged. */
        known->leader = leader;
        if (known->group != group) {
            free(known);
            r->n--;
            memmove(r->known + i - 1, r->known + i, (r->n - i + 1) * sizeof *r->known);
        }
    }
    pthread_mutex_unlock(&r->mu);
}

void routes_doubt(struct routes *r, group_id group, node_id leader)
{
    pthread_mutex_lock(&r->mu);
    for (size_t i = 0; i < r->n; i++)
        if (r->known[i]->group == group && r->known[i]->leader == leader)
            r->known[i]->leader = 0;
    pthread_mutex_unlock(&r->mu);
}

node_id routes_anybody(struct routes *r, unsigned n)
{
    node_id nodes[STORE_NODES_MAX];
    size_t n_nodes = store_node_ids(r->store, nodes);

    for (size_t i = 0; i < n_nodes; i++) {
        node_id node = nodes[(n + i) % n_nodes];

        if (node != r->self)
            return node;
    }
    return 0;
}
