/*
 * The path to a partitioned table. Each partition that the conditions leave gets a path of its own,
 * as a relation that has the slots of the partitioned one and an image for its table.
 */
#include "sql/catalog/partition_image.h"
#include "sql/plan/plan_int.h"
#include "sql/plan/prune.h"

enum {
    SAMPLED_MAX = 8, /* partitions from which the cost of all is estimated */
    /* A merge has a scan open in each partition. Under a LIMIT these read little. */
    MERGED_MAX = 16,
    MERGED_LIMITED_MAX = 256
};

struct partition_access {
    struct wanted_order order;
    bool *kept; /* by partition */
    size_t n_kept;
    struct scan_set late[KNOWN_ORS_MAX + 1]; /* those that need values of the execution */
    size_t n_late;
    bool single;    /* they will leave one partition at most */
    size_t met;     /* the items of the order that each partition has to meet */
    size_t n_keys;  /* the items of the order that a merge compares */
    bool backwards; /* the partitions are read from the last one on */
};

static const struct partitioning *partitioning_of(const struct rte *r)
{
    return r->table->partitioning;
}

/* Members */

static enum status new_member(struct planner *p, const struct rte *r, size_t i, struct rte **out)
{
    const struct bind_options opts = {.catalog = p->opts->catalog,
                                      .env = p->opts->env,
                                      .mem = p->mem,
                                      .computing = p->opts->computing};
    struct rte *m = arena_alloc(p->mem, sizeof *m);
    enum status st;

    *m = *r;
    m->members = NULL;
    m->n_computed = 0;
    TRY(plan_check(p));
    TRY(partition_image(opts.catalog, r->table, partitioning_of(r)->items[i].table, p->mem,
                        &m->table, p->err));
    m->types = arena_alloc(p->mem, m->n_columns * sizeof *m->types);
    for (size_t c = 0; c < m->n_columns; c++)
        m->types[c] = m->table->columns[c].type;
    if (table_has_computed(m->table))
        TRY(bind_computed(&opts, m->table, m->slot, &m->computed, &m->n_computed, p->err));
    *out = m;
out:
    return st;
}

/* Returns NULL after an error, which the planner reports at its end. */
static struct rte *member_of(struct planner *p, struct rte *r, size_t i)
{
    if (r->members == NULL)
        r->members = arena_zalloc(p->mem, partitioning_of(r)->n * sizeof(struct rte *));
    if (r->members[i] == NULL && p->failure == ST_OK)
        p->failure = new_member(p, r, i, &r->members[i]);
    return r->members[i];
}

const struct rte *plan_partition_rte(const struct rte *r, uint32_t id)
{
    const struct rte *found = r->table->id == id ? r : NULL;

    for (size_t i = 0; found == NULL && r->members != NULL && i < partitioning_of(r)->n; i++)
        found = r->members[i] != NULL ? plan_partition_rte(r->members[i], id) : NULL;
    return found;
}

/* Pruning */

static bool is_constant(const struct bx *e)
{
    return e == NULL || e->kind == BX_CONST;
}

static bool set_is_constant(const struct scan_set *set)
{
    bool constant = true;

    for (const struct scan_bound *b = set->bounds; b < set->bounds + set->n; b++) {
        constant &= is_constant(b->low) && is_constant(b->high);
        for (const struct scan_part *part = b->parts; part < b->parts + b->n_parts; part++) {
            size_t n = part->in_rows ? 0 : part->in_array ? 1 : part->n;

            for (size_t i = 0; i < n; i++)
                constant &= is_constant(part->values[i]);
        }
    }
    return constant;
}

static void apply_set(struct planner *p, const struct rte *r, struct scan_set set,
                      struct partition_access *io)
{
    const struct eval ev = {.env = p->opts->env, .mem = p->mem};

    if (!set_is_constant(&set))
        io->late[io->n_late++] = set;
    else if (p->failure == ST_OK)
        p->failure = prune_partitions(partitioning_of(r), &set, &ev, io->kept, p->err);
}

static bool is_one_key(const struct scan_bound *b, size_t n_columns)
{
    for (size_t i = 0; i < b->n_parts; i++) {
        if (b->parts[i].in_array || b->parts[i].in_rows || b->parts[i].n > 1)
            return false;
    }
    return b->n_parts == n_columns;
}

/* Treats the partition key as an index, and finds the stretches of it that are asked for. */
static void prune(struct planner *p, const struct query *q, unsigned rte, const struct pool *pool,
                  rel_set avail, struct access *out)
{
    const struct rte *r = q->rtes[rte];
    const struct partitioning *by = partitioning_of(r);
    struct partition_access *x = out->partitions;
    struct index_part parts[CATALOG_KEY_PARTS_MAX];
    const struct index key = {.parts = parts, .n_parts = by->n_columns};
    struct path *base = arena_alloc(p->mem, sizeof *base);
    struct path_set one_of;
    struct known known;

    for (size_t i = 0; i < by->n_columns; i++)
        parts[i] = (struct index_part){table_column_of_id(r->table, by->columns[i]), KEY_ASC};
    access_learn(p, q, rte, pool, avail & ~rel_bit(rte), &known);
    base->bound.parts = arena_alloc(p->mem, by->n_columns * sizeof *base->bound.parts);
    access_bound(&known, &key, base);
    if (base->bound.n_parts > 0 || bound_has_range(&base->bound))
        apply_set(p, r, (struct scan_set){&base->bound, 1}, x);
    for (size_t i = 0; i < known.n_ors; i++) {
        if (access_or(p, &known, &known.ors[i], &key, &one_of))
            apply_set(p, r, one_of.set, x);
    }
    for (size_t i = 0; i < by->n; i++)
        x->n_kept += x->kept[i];
    x->single = x->n_kept <= 1 || is_one_key(&base->bound, by->n_columns);
    for (size_t i = 0; i < base->n_used; i++)
        out->used[out->n_used++] = (struct answered){.cond = base->used[i]};
}

/* Choosing */

/* Returns whether the partitions, one after the other, are in the order of the next item. */
static bool follow_each_other(const struct rte *r, const struct partition_access *x)
{
    const struct partitioning *by = partitioning_of(r);
    const struct bx *first = x->order.exprs[x->order.items[x->order.from].target];

    return by->strategy == PARTITION_RANGE && by->n_columns == 1 &&
           (partitioning_default(by) == NULL || !x->kept[by->n - 1]) &&
           access_column_of(r, first) == table_column_of_id(r->table, by->columns[0]);
}

/* `io` has the order that each partition meets by itself. */
static void combine_orders(const struct rte *r, struct partition_access *x, struct ordering *io)
{
    const struct wanted_order *order = &x->order;

    if (x->single)
        return;
    io->unique = false;
    if (io->met <= order->from)
        return;
    if (follow_each_other(r, x))
        x->backwards = order->items[order->from].desc;
    else if (r->lock == TXN_LOCK_NONE && /* a merge would lock rows that it does not return */
             x->n_kept <= (order->limit > 0 ? MERGED_LIMITED_MAX : MERGED_MAX))
        x->n_keys = io->met - order->from;
    else
        *io = (struct ordering){.met = order->from};
}

static void add_member(const struct access *member, bool is_first, struct access *io)
{
    bool unique = member->ordering.unique &&
                  (is_first || (io->ordering.unique && io->ordering.met == member->ordering.met));

    for (size_t i = 0; is_first && i < member->n_used && io->n_used < ANSWERED_MAX; i++)
        io->used[io->n_used++] = member->used[i];
    if (is_first || member->ordering.met < io->ordering.met)
        io->ordering = member->ordering;
    io->ordering.unique = unique;
    io->rows += member->rows;
    io->cost += member->cost;
}

static void rate_members(struct planner *p, const struct query *q, unsigned rte,
                         const struct pool *pool, rel_set avail, struct access *io)
{
    const struct partition_access *x = io->partitions;
    struct rte *r = q->rtes[rte];
    size_t step = x->order.n > 0 ? 1 : x->n_kept / SAMPLED_MAX + 1, n_seen = 0, n_rated = 0;
    struct query own = *q;
    struct access member;
    double scale;

    for (size_t i = 0; i < partitioning_of(r)->n; i++) {
        if (!x->kept[i] || n_seen++ % step != 0 || (own.rtes[rte] = member_of(p, r, i)) == NULL)
            continue;
        access_choose(p, &own, rte, pool, avail, &x->order, &member);
        add_member(&member, n_rated++ == 0, io);
    }
    scale = n_rated == 0 ? 0 : (double)(x->single ? 1 : x->n_kept) / (double)n_rated;
    io->rows *= scale;
    io->rank = io->cost *= scale;
}

void partitions_choose(struct planner *p, const struct query *q, unsigned rte,
                       const struct pool *pool, rel_set avail, const struct wanted_order *order,
                       struct access *out)
{
    const struct rte *r = q->rtes[rte];
    struct partition_access *x = arena_zalloc(p->mem, sizeof *x);
    struct pool all = r->n_policies > 0 ? pool_with_policies(p, q, rte, pool) : *pool;
    size_t n = partitioning_of(r)->n;

    x->order = *order;
    x->kept = memset(arena_alloc(p->mem, n + 1), !r->only, n);
    *out =
        (struct access){.partitions = x, .n_policies = r->n_policies, .ordering.met = order->from};
    prune(p, q, rte, &all, avail, out);
    rate_members(p, q, rte, pool, avail, out);
    combine_orders(r, x, &out->ordering);
    x->met = out->ordering.met > order->from ? out->ordering.met : 0;
}

/* Planning */

static struct plan *plan_member(struct planner *p, const struct query *own, unsigned rte,
                                const struct pool *pool, rel_set avail,
                                const struct partition_access *x)
{
    struct pool copy = {arena_alloc(p->mem, (pool->n + 1) * sizeof *copy.items), pool->n, pool->n};
    struct access a;

    if (pool->n > 0)
        memcpy(copy.items, pool->items, pool->n * sizeof *copy.items);
    access_choose(p, own, rte, &copy, avail, &x->order, &a);
    if (a.ordering.met < x->met && p->failure == ST_OK)
        p->failure = err_set(p->err, ST_REJECT, SQLSTATE_INTERNAL_ERROR,
                             "the plan for a partition has lost its order");
    return access_plan(p, own, rte, &copy, avail, &a);
}

static void plan_merge_keys(struct planner *p, const struct partition_access *x, struct plan *n)
{
    struct bx_sort *keys = arena_alloc(p->mem, (x->n_keys + 1) * sizeof *keys);

    for (size_t i = 0; i < x->n_keys; i++) {
        const struct order_item *item = &x->order.items[x->order.from + i];

        keys[i] = (struct bx_sort){x->order.exprs[item->target], item->desc, item->nulls_first};
    }
    n->partitions.keys = keys;
    n->partitions.n_keys = x->n_keys;
}

struct plan *partitions_plan(struct planner *p, const struct query *q, unsigned rte,
                             struct pool *pool, rel_set avail, const struct access *a)
{
    const struct partition_access *x = a->partitions;
    struct rte *r = q->rtes[rte];
    struct plan *n = plan_new(p, PLAN_PARTITIONS), *last = NULL;
    double share = x->single && x->n_kept > 0 ? 1 / (double)x->n_kept : 1;
    struct query own = *q;

    n->rows = 0;
    n->partitions.rte = r;
    n->partitions.n = partitioning_of(r)->n;
    n->partitions.members = arena_zalloc(p->mem, (n->partitions.n + 1) * sizeof(struct plan *));
    n->partitions.sets = x->late;
    n->partitions.n_sets = x->n_late;
    n->partitions.backwards = x->backwards;
    plan_merge_keys(p, x, n);
    for (size_t i = 0; i < n->partitions.n; i++) {
        if (!x->kept[i] || (own.rtes[rte] = member_of(p, r, i)) == NULL)
            continue;
        last = n->partitions.members[i] = plan_member(p, &own, rte, pool, avail, x);
        n->rows += share * last->rows;
        n->cost += share * last->cost;
    }
    for (size_t i = 0; i < pool->n; i++) /* each member tests them */
        pool->items[i].used |= (pool->items[i].mask & ~(avail | rel_bit(rte))) == 0;
    return x->n_kept == 1 && last != NULL ? last : n;
}
