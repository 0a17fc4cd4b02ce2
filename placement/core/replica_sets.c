/*
 * First the *family* is chosen: the sets that tablets may use. Sets that are in use join it, the
 * fullest first, as long as no node gets too many peers. A node with too few peers then gets new
 * sets, with other such nodes or by taking another node's place. Last, tablets leave the sets
 * outside the family, and move between its sets until the bytes are even. Those moves lower the sum
 * of the squared bytes of nodes and of links, so that a node's peers also have like shares of it.
 */
#include "placement/core/replica_sets.h"

#include <stdlib.h>
#include <string.h>

#include "base/array.h"
#include "base/check.h"
#include "base/rng.h"

enum {
    PEERS_WANTED = REPLICA_SETS_PEERS_MAX - 2,
    /* In a second attempt, the sets in use get only so many peers at first. New sets then join old
     * nodes with new ones, without which bytes may not even out between the two. */
    PEERS_KEPT = PEERS_WANTED - 2,
    TRIES = 32,        /* to make a set for a node */
    SAMPLES = 12,      /* distant sets that a move considers */
    NEIGHBORS_MAX = 16 /* sets of one node that a move considers */
};
/* In parts of a node's average bytes: the least gain for each copy, first and last, and the spread
 * at which a region is even enough. */
enum { GAIN_PART_FIRST = 8, GAIN_PART_LAST = 512, EVEN_PART = 16 };

struct indexes {
    ARRAY_OF(size_t)
};

struct set {
    struct layout layout; /* in canonical order */
    size_t shape;
    size_t sample; /* a tablet of that shape */
    int64_t bytes;
    struct indexes tablets; /* those that may move */
    bool is_in_family;
};

/* The sets with the same kinds of replicas in the same regions. */
struct shape {
    size_t sample; /* a set */
    struct indexes family;
};

struct link {
    uint32_t n_sets; /* of the family, and of tablets that cannot move */
    int64_t bytes;
};

struct node {
    size_t n_peers;
    int64_t bytes;
    struct indexes family;
    bool is_saturated; /* it can get no more sets */
};

struct search {
    const struct replica_sets_input *in;
    const struct topology *t;
    const size_t *region_of;
    struct node *nodes;
    struct link *links; /* t->n squared */
    ARRAY_OF(struct set)
    size_t n_used; /* the first sets, which tablets had at the start */
    struct {
        ARRAY_OF(struct shape)
    } shapes;
    int64_t link_part; /* a link's bytes count by this part; it grows, so that nodes prevail */
    struct rng rng;
};

size_t replica_sets_most_peers(const struct topology *t, const struct plan_tablet *tablets,
                               size_t n)
{
    bool *is_peer = xcalloc(t->n * t->n + 1, sizeof *is_peer);
    size_t most = 0;

    for (const struct plan_tablet *tb = tablets; tb < tablets + n; tb++)
        for (size_t a = 0; a < tb->is.now.n; a++)
            for (size_t b = 0; b < tb->is.now.n; b++)
                is_peer[tb->is.now.at[a].node * t->n + tb->is.now.at[b].node] = a != b;
    for (size_t a = 0; a < t->n; a++) {
        size_t n_peers = 0;

        for (size_t b = 0; b < t->n; b++)
            n_peers += is_peer[a * t->n + b];
        most = n_peers > most ? n_peers : most;
    }
    free(is_peer);
    return most;
}

/* Sets */

static struct link *link_of(const struct search *s, size_t a, size_t b)
{
    return &s->links[a < b ? a * s->t->n + b : b * s->t->n + a];
}

static uint64_t rank_of(const struct search *s, struct replica r)
{
    return (uint64_t)r.kind << 48 | (uint64_t)s->region_of[r.node] << 32 | r.node;
}

/* Orders by kind, as a layout must be, then by region and node. */
static void make_canonical(const struct search *s, struct layout *io)
{
    for (size_t i = 1; i < io->n; i++) {
        struct replica r = io->at[i];
        size_t k = i;

        for (; k > 0 && rank_of(s, io->at[k - 1]) > rank_of(s, r); k--)
            io->at[k] = io->at[k - 1];
        io->at[k] = r;
    }
}

static int compare_layouts(const struct layout *a, const struct layout *b)
{
    if (a->n != b->n)
        return a->n < b->n ? -1 : 1;
    return memcmp(a->at, b->at, a->n * sizeof *a->at);
}

static bool is_same_shape(const struct search *s, const struct layout *a, const struct layout *b)
{
    bool same = a->n == b->n;

    for (size_t i = 0; i < a->n && same; i++)
        same = rank_of(s, a->at[i]) >> 32 == rank_of(s, b->at[i]) >> 32;
    return same;
}

static size_t add_set(struct search *s, const struct layout *layout, size_t sample)
{
    size_t shape = 0;

    while (shape < s->shapes.n &&
           !is_same_shape(s, layout, &s->items[s->shapes.items[shape].sample].layout))
        shape++;
    if (shape == s->shapes.n)
        *ARRAY_PUSH(&s->shapes) = (struct shape){.sample = s->n};
    *ARRAY_PUSH(s) = (struct set){.layout = *layout, .shape = shape, .sample = sample};
    return s->n - 1;
}

static void count_links(struct search *s, const struct layout *l, int sign)
{
    for (size_t a = 0; a < l->n; a++)
        for (size_t b = 0; b < a; b++) {
            struct link *link = link_of(s, l->at[a].node, l->at[b].node);
            bool was = link->n_sets > 0;

            link->n_sets += (uint32_t)sign;
            if (was == (link->n_sets > 0))
                continue;
            s->nodes[l->at[a].node].n_peers += (size_t)sign;
            s->nodes[l->at[b].node].n_peers += (size_t)sign;
        }
}

static void count_bytes(struct search *s, const struct layout *l, int64_t bytes)
{
    for (size_t a = 0; a < l->n; a++) {
        s->nodes[l->at[a].node].bytes += l->at[a].kind != REPLICA_WITNESS ? bytes : 0;
        for (size_t b = 0; b < a; b++)
            link_of(s, l->at[a].node, l->at[b].node)->bytes += bytes;
    }
}

static int by_layout(const void *a, const void *b, void *layouts)
{
    const struct layout *all = layouts;
    size_t x = *(const size_t *)a, y = *(const size_t *)b;
    int order = compare_layouts(&all[x], &all[y]);

    return order != 0 ? order : (x > y) - (x < y);
}

static bool is_movable(const struct search *s, size_t tablet, const struct layout *l)
{
    for (size_t i = 0; i < l->n; i++)
        if (s->t->nodes[l->at[i].node].state != NODE_UP)
            return false;
    return s->in->may_have(s->in->arg, tablet, l);
}

static void find_sets(struct search *s, struct layout *layouts)
{
    struct indexes movable = {0};

    for (size_t i = 0; i < s->in->n; i++) {
        count_bytes(s, &layouts[i], s->in->tablets[i].bytes);
        if (is_movable(s, i, &layouts[i])) {
            make_canonical(s, &layouts[i]);
            *ARRAY_PUSH(&movable) = i;
        } else {
            count_links(s, &layouts[i], 1);
        }
    }
    if (movable.n > 0)
        qsort_r(movable.items, movable.n, sizeof *movable.items, by_layout, layouts);
    for (size_t k = 0; k < movable.n; k++) {
        size_t i = movable.items[k];

        if (k == 0 || compare_layouts(&layouts[i], &s->items[s->n - 1].layout) != 0)
            (void)add_set(s, &layouts[i], i); /* it is the last one */
        s->items[s->n - 1].bytes += s->in->tablets[i].bytes;
        *ARRAY_PUSH(&s->items[s->n - 1].tablets) = i;
    }
    s->n_used = s->n;
    ARRAY_FINI(&movable);
}

/* The family */

/* Counts the layout's links, unless they would give one of its nodes more than `limit` peers. */
static bool try_links(struct search *s, const struct layout *l, size_t limit)
{
    bool fits = true;

    count_links(s, l, 1);
    for (size_t i = 0; i < l->n; i++)
        fits &= s->nodes[l->at[i].node].n_peers <= limit;
    if (!fits)
        count_links(s, l, -1);
    return fits;
}

static void join_family(struct search *s, size_t set)
{
    const struct layout *l = &s->items[set].layout;

    s->items[set].is_in_family = true;
    for (size_t i = 0; i < l->n; i++)
        *ARRAY_PUSH(&s->nodes[l->at[i].node].family) = set;
}

static void leave_family(struct search *s, size_t set)
{
    const struct layout *l = &s->items[set].layout;

    s->items[set].is_in_family = false;
    for (size_t i = 0; i < l->n; i++) {
        struct indexes *family = &s->nodes[l->at[i].node].family;
        size_t k = 0;

        while (family->items[k] != set)
            k++;
        ARRAY_REMOVE(family, k);
    }
}

static int by_bytes(const void *a, const void *b, void *sets)
{
    const struct set *all = sets;
    size_t x = *(const size_t *)a, y = *(const size_t *)b;

    if (all[x].bytes != all[y].bytes)
        return all[x].bytes > all[y].bytes ? -1 : 1;
    return (x > y) - (x < y);
}

/* The fullest set of each shape goes first, so that rare shapes keep a set too. */
static void keep_fullest_sets(struct search *s, size_t limit)
{
    size_t *order = xcalloc(s->n + 1, sizeof *order);
    bool *has_set = xcalloc(s->shapes.n + 1, sizeof *has_set);

    for (size_t i = 0; i < s->n; i++)
        order[i] = i;
    qsort_r(order, s->n, sizeof *order, by_bytes, s->items);
    for (int pass = 0; pass < 2; pass++)
        for (size_t i = 0; i < s->n; i++) {
            const struct set *set = &s->items[order[i]];

            if (set->is_in_family || set->tablets.n == 0 || (pass == 0 && has_set[set->shape]) ||
                !try_links(s, &set->layout, limit))
                continue;
            has_set[set->shape] = true;
            join_family(s, order[i]);
        }
    free(has_set);
    free(order);
}

/* Puts the node in place of a random replica of its region. False: there is none. */
static bool put_in(struct search *s, size_t node, struct layout *io)
{
    size_t first = rng_below(&s->rng, io->n);

    for (size_t k = 0; k < io->n && layout_find(io, node) == NULL; k++) {
        struct replica *r = &io->at[(first + k) % io->n];

        if (s->region_of[r->node] == s->region_of[node]) {
            r->node = (uint32_t)node;
            return true;
        }
    }
    return false;
}

/* Replaces a replica by a random node of its zone that has room, and is no peer of `node`. */
static bool choose_partner(struct search *s, size_t node, struct layout *io, size_t replica)
{
    const struct places *ps = s->in->places;
    size_t old = io->at[replica].node;
    const struct place_region *r = &ps->regions[ps->region_of[old]];
    size_t first = rng_below(&s->rng, r->n);

    for (size_t k = 0; k < r->n; k++) {
        size_t i = r->nodes[(first + k) % r->n];

        if (ps->zone_of[i] == ps->zone_of[old] && s->t->nodes[i].state == NODE_UP &&
            (i == old || layout_find(io, i) == NULL) && link_of(s, node, i)->n_sets == 0 &&
            s->nodes[i].n_peers + io->n - 1 <= PEERS_WANTED) {
            io->at[replica].node = (uint32_t)i;
            return true;
        }
    }
    return false;
}

static bool try_new_set(struct search *s, struct layout *l, size_t sample, size_t limit)
{
    make_canonical(s, l);
    if (!s->in->may_have(s->in->arg, sample, l) || !try_links(s, l, limit))
        return false;
    join_family(s, add_set(s, l, sample));
    return true;
}

static bool add_set_with_partners(struct search *s, size_t node)
{
    const struct set *model = &s->items[rng_below(&s->rng, s->n_used)];
    struct layout l = model->layout;
    bool is_whole = l.n > 1 && put_in(s, node, &l);

    for (size_t i = 0; i < l.n && is_whole; i++)
        is_whole = l.at[i].node == node || choose_partner(s, node, &l, i);
    return is_whole && try_new_set(s, &l, model->sample, PEERS_WANTED);
}

/* The node replaces the one of its region with the most peers in one of that one's sets. */
static bool take_over_set(struct search *s, size_t node)
{
    const struct place_region *r = &s->in->places->regions[s->region_of[node]];
    size_t first = rng_below(&s->rng, r->n), from = node, set;
    struct layout was, l;

    for (size_t k = 0; k < r->n; k++)
        if (s->nodes[r->nodes[(first + k) % r->n]].n_peers > s->nodes[from].n_peers)
            from = r->nodes[(first + k) % r->n];
    if (s->nodes[from].family.n < 2)
        return false;
    set = s->nodes[from].family.items[rng_below(&s->rng, s->nodes[from].family.n)];
    was = l = s->items[set].layout;
    if (l.n < 2 || s->nodes[from].n_peers < s->nodes[node].n_peers + 2 * (l.n - 1))
        return false;
    for (size_t i = 0; i < l.n; i++) {
        if (l.at[i].node == node ||
            (l.at[i].node != from && link_of(s, node, l.at[i].node)->n_sets > 0))
            return false;
        if (l.at[i].node == from)
            l.at[i].node = (uint32_t)node;
    }
    count_links(s, &was, -1);
    if (try_new_set(s, &l, s->items[set].sample, REPLICA_SETS_PEERS_MAX)) {
        leave_family(s, set);
        return true;
    }
    count_links(s, &was, 1);
    return false;
}

/* Returns the node with the fewest peers that may get another set, or t->n. */
static size_t neediest(const struct search *s)
{
    size_t best = s->t->n;

    for (size_t i = 0; i < s->t->n; i++)
        if (s->t->nodes[i].state == NODE_UP && !s->nodes[i].is_saturated &&
            s->nodes[i].n_peers < PEERS_WANTED &&
            (best == s->t->n || s->nodes[i].n_peers < s->nodes[best].n_peers))
            best = i;
    return best;
}

static void complete_family(struct search *s)
{
    size_t n_left = s->t->n * REPLICA_SETS_PEERS_MAX; /* a node that loses a set may get another */

    for (size_t node; n_left > 0 && (node = neediest(s)) < s->t->n; n_left--) {
        bool has_grown = false;

        for (int i = 0; i < 2 * TRIES && !has_grown; i++)
            has_grown = i < TRIES ? add_set_with_partners(s, node) : take_over_set(s, node);
        s->nodes[node].is_saturated = !has_grown;
    }
}

/* Moving tablets */

/* A store that has had a tablet's rows cannot become its witness, nor the reverse. */
static bool may_receive(const struct search *s, const struct plan_tablet *tb,
                        const struct layout *from, struct replica r)
{
    const struct replica *had = layout_find(from, r.node);

    if (had != NULL)
        return had->kind == r.kind;
    had = layout_find(&tb->is.now, r.node);
    had = had != NULL ? had : layout_find(&tb->is.left, r.node);
    return (had == NULL || (had->kind == REPLICA_WITNESS) == (r.kind == REPLICA_WITNESS)) &&
           node_has_room(&s->t->nodes[r.node], s->nodes[r.node].bytes, tb->bytes);
}

/* Sums the bytes of the nodes and links that `l` has and `other` lacks, each raised by `more`. */
static int64_t weight_beyond(const struct search *s, const struct layout *l,
                             const struct layout *other, int64_t more)
{
    bool is_own[sizeof l->at / sizeof *l->at];
    int64_t sum = 0, links = 0;

    for (size_t a = 0; a < l->n; a++) {
        is_own[a] = layout_find(other, l->at[a].node) == NULL;
        if (is_own[a])
            sum += more + (l->at[a].kind != REPLICA_WITNESS ? s->nodes[l->at[a].node].bytes : 0);
        for (size_t b = 0; b < a; b++)
            if (is_own[a] || is_own[b])
                links += link_of(s, l->at[a].node, l->at[b].node)->bytes + more;
    }
    return sum + links / s->link_part;
}

struct choice {
    const struct plan_tablet *tablet;
    size_t from, to; /* sets; to == from: none is found yet */
    int64_t least_gain, gain;
};

static void consider(const struct search *s, size_t set, struct choice *io)
{
    const struct layout *from = &s->items[io->from].layout, *to = &s->items[set].layout;
    int64_t gain;

    if (s->items[set].shape != s->items[io->from].shape || set == io->from)
        return;
    gain = weight_beyond(s, from, to, 0) - weight_beyond(s, to, from, io->tablet->bytes);
    for (size_t i = 0; i < to->n; i++)
        gain -= layout_find(from, to->at[i].node) == NULL ? io->least_gain : 0;
    if (gain <= io->gain)
        return;
    for (size_t i = 0; i < to->n; i++)
        if (!may_receive(s, io->tablet, from, to->at[i]))
            return;
    io->to = set;
    io->gain = gain;
}

/* Moves one tablet of the set, if that gains enough or the set is outside the family. The last
 * arrival leaves first, because it has to be copied anyway. */
static bool move_tablet(struct search *s, size_t set, int64_t least_gain)
{
    struct set *from = &s->items[set];
    const struct indexes *family = &s->shapes.items[from->shape].family;
    size_t tablet = from->tablets.items[from->tablets.n - 1];
    struct choice c = {&s->in->tablets[tablet], set, set, least_gain,
                       from->is_in_family ? 0 : INT64_MIN};

    if (from->is_in_family && c.tablet->bytes == 0) { /* it would change nothing */
        from->tablets.items[from->tablets.n - 1] = from->tablets.items[0];
        from->tablets.items[0] = tablet;
        return false;
    }
    for (size_t i = 0; i < from->layout.n; i++) {
        const struct indexes *near = &s->nodes[from->layout.at[i].node].family;
        size_t first = near->n > NEIGHBORS_MAX ? rng_below(&s->rng, near->n) : 0;

        for (size_t k = 0; k < near->n && k < NEIGHBORS_MAX; k++)
            consider(s, near->items[(first + k) % near->n], &c);
    }
    for (size_t i = 0; i < SAMPLES && family->n > 0; i++)
        consider(s, family->items[rng_below(&s->rng, family->n)], &c);
    if (c.to == set)
        return false;
    from->tablets.n--;
    count_bytes(s, &from->layout, -c.tablet->bytes);
    *ARRAY_PUSH(&s->items[c.to].tablets) = tablet;
    count_bytes(s, &s->items[c.to].layout, c.tablet->bytes);
    return true;
}

static bool is_even(const struct search *s)
{
    const struct places *ps = s->in->places;

    for (const struct place_region *r = ps->regions; r < ps->regions + ps->n_regions; r++) {
        int64_t least = INT64_MAX, most = 0;

        for (size_t k = 0; k < r->n; k++) {
            int64_t bytes = s->nodes[r->nodes[k]].bytes;

            if (s->t->nodes[r->nodes[k]].state != NODE_UP)
                continue;
            least = bytes < least ? bytes : least;
            most = bytes > most ? bytes : most;
        }
        if (most - least > most / EVEN_PART)
            return false;
    }
    return true;
}

static void move_tablets(struct search *s)
{
    int64_t average = 0;

    for (size_t i = 0; i < s->n; i++)
        if (s->items[i].is_in_family)
            *ARRAY_PUSH(&s->shapes.items[s->items[i].shape].family) = i;
    for (size_t i = 0; i < s->t->n; i++)
        average += s->nodes[i].bytes / (int64_t)s->t->n;
    for (int64_t part = GAIN_PART_FIRST; part <= GAIN_PART_LAST; part *= 2) {
        s->link_part = part / GAIN_PART_FIRST;
        for (bool has_moved = true; has_moved;) {
            has_moved = false;
            for (size_t i = 0; i < s->n; i++)
                has_moved |= s->items[i].tablets.n > 0 && move_tablet(s, i, average / part);
        }
        if (is_even(s))
            return;
    }
}

static void search_fini(struct search *s)
{
    for (size_t i = 0; i < s->n; i++)
        ARRAY_FINI(&s->items[i].tablets);
    for (size_t i = 0; i < s->shapes.n; i++)
        ARRAY_FINI(&s->shapes.items[i].family);
    for (size_t i = 0; i < s->t->n; i++)
        ARRAY_FINI(&s->nodes[i].family);
    ARRAY_FINI(&s->shapes);
    ARRAY_FINI(s);
    free(s->nodes);
    free(s->links);
}

static void search_init(struct search *s, const struct replica_sets_input *in,
                        struct layout *layouts)
{
    const struct topology *t = in->places->t;

    *s = (struct search){.in = in,
                         .t = t,
                         .region_of = in->places->region_of,
                         .nodes = xcalloc(t->n, sizeof *s->nodes),
                         .links = xcalloc(t->n * t->n, sizeof *s->links)};
    rng_seed(&s->rng, 1); /* L4 */
    find_sets(s, layouts);
}

/* Returns whether every tablet that may move has come to a set of the family. */
static bool search(struct search *s, size_t peers_kept)
{
    bool is_possible = s->n > 0;

    for (size_t i = 0; i < s->t->n; i++)
        is_possible &= s->nodes[i].n_peers <= REPLICA_SETS_PEERS_MAX;
    if (!is_possible)
        return false;
    keep_fullest_sets(s, peers_kept);
    complete_family(s);
    keep_fullest_sets(s, REPLICA_SETS_PEERS_MAX);
    move_tablets(s);
    for (size_t i = 0; i < s->n; i++)
        is_possible &= s->items[i].is_in_family || s->items[i].tablets.n == 0;
    return is_possible;
}

bool replica_sets_propose(const struct replica_sets_input *in, struct layout *io_layouts)
{
    struct search s;
    bool is_possible;

    search_init(&s, in, io_layouts);
    is_possible = search(&s, REPLICA_SETS_PEERS_MAX); /* this copies the least */
    if (!is_possible || !is_even(&s)) {
        search_fini(&s);
        search_init(&s, in, io_layouts);
        is_possible = search(&s, PEERS_KEPT);
    }
    for (size_t i = 0; is_possible && i < s.n; i++)
        for (size_t k = 0; k < s.items[i].tablets.n; k++)
            io_layouts[s.items[i].tablets.items[k]] = s.items[i].layout;
    search_fini(&s);
    return is_possible;
}
