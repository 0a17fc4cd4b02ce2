/*
 * Grouping by hash; aggregates with DISTINCT, ORDER BY and FILTER; summaries that tablets have made.
 *
 * Where memory is short the rows of new groups wait for another turn. If aggregates grow with their rows, those of the groups at hand wait as well: such
 * late rows are added a few groups at a time, in memory that is free again when these have been shown.
 *
 * A group that grows alone, because it is the only one or has many late rows, may be larger than memory: it has sorters for ORDER BY, and for
 * those values of DISTINCT that find no room in its hash table.
 *
 * Input that is sorted by some of the keys is grouped in batches, one for each value of these keys.
 */
#include "base/check.h"
#include "sql/exec/exec_partial.h"
#include "sql/exec/exec_partitions.h"
#include "sql/exec/exec_spill.h"
#include "sql/expr/expr_match.h"
#include "sql/func/agg_within.h"
#include "sql/limits.h"
#include "sql/types/collator.h"

enum {
    LATE_SHARE = 16, /* of the rows that have filled the memory: so many are added at a time */
    SORTER_ROOM = 64 * 1024 /* bytes that the tables of DISTINCT leave for each aggregate */
};

/* What one aggregate knows of one group. */
struct agg_cell {
    void *state;
    struct hash_table *seen;  /* DISTINCT: arguments met */
    struct row_store ordered; /* ORDER BY: order keys, then arguments */
    struct sorter *sorter;    /* takes these rows instead; NULL: the group does not grow alone */
    bool seen_is_full;        /* arguments that it lacks are sorted, too, and told apart then */
};

struct agg_group {
    size_t at; /* in agg.groups */
    enum { GROUP_WHOLE, GROUP_HAS_LATE_ROWS, GROUP_TAKES_LATE_ROWS } state;
    struct agg_group *next; /* in agg.completed */
    struct agg_cell cells[];
};

/* Arguments that each row gives: those of WITHIN GROUP are the group's. */
static size_t n_row_args(const struct bx_agg *a)
{
    return agg_is_within(a->agg) ? 0 : a->n_args;
}

/* True if DISTINCT knows that it has met these arguments before. */
static bool met_before(const struct node *n, const struct bx_agg *a, struct agg_cell *cell,
                       const struct datum *args, struct arena *mem)
{
    uint64_t hash = row_hash(args, a->n_args);
    size_t pos = 0, for_result = a->n_order > 0 ? mem->used : 0;
    size_t for_sorters = n->plan->agg.query->n_aggs * SORTER_ROOM;

    if (cell->seen == NULL)
        cell->seen = hash_new(mem, a->n_args);
    hash_grow_in(cell->seen, mem);
    if (hash_find(cell->seen, args, hash, &pos) != NULL)
        return true;
    cell->seen_is_full |=
        cell->sorter != NULL &&
        spill_wanted(n->run, mem, hash_growth(cell->seen) + for_result + for_sorters);
    if (!cell->seen_is_full)
        (void)hash_add(cell->seen, copy_row(args, a->n_args, mem), hash);
    return false;
}

/* A sort key that repeats an argument takes its value, so a volatile call runs once. */
static enum status eval_sort_key(const struct bx_agg *a, const struct bx *key,
                                 const struct datum *args, const struct eval *ev, struct datum *out,
                                 struct err *err)
{
    for (size_t i = 0; key->kind != BX_VAR && i < n_row_args(a); i++) {
        if (bx_matches(key, a->args[i])) {
            *out = args[i];
            return ST_OK;
        }
    }
    return bx_eval(key, ev, out, err);
}

static enum status keep_ordered(const struct bx_agg *a, struct agg_cell *cell,
                                const struct datum *args, const struct eval *ev, struct arena *mem,
                                struct err *err)
{
    size_t width = a->n_order + n_row_args(a);
    struct datum *row = arena_alloc(ev->mem, width * sizeof *row);
    enum status st = ST_OK;

    for (size_t i = 0; i < a->n_order; i++)
        TRY(eval_sort_key(a, a->order[i].key, args, ev, &row[i], err));
    if (agg_is_within(a->agg) && !a->agg->lax && row[0].null)
        return ST_OK;
    memcpy(row + a->n_order, args, n_row_args(a) * sizeof *row);
    if (cell->sorter != NULL)
        return sorter_add(cell->sorter, row, err);
    TRY(limit_row(row, width, err));
    store_add(&cell->ordered, mem, copy_row(row, width, mem));
out:
    return st;
}

/* With DISTINCT the arguments count as well, so that equal ones meet. */
int agg_order(const void *arg, const struct datum *x, const struct datum *y)
{
    const struct bx_agg *a = arg;
    size_t n = a->n_order + (a->distinct ? a->n_args : 0);

    for (size_t i = 0; i < n; i++) {
        const struct bx_sort *s = i < a->n_order ? &a->order[i] : NULL;
        int c = datum_order(&x[i], &y[i], s != NULL && s->desc, s != NULL && s->nulls_first);

        if (c != 0)
            return c;
    }
    return 0;
}

/* The node's sorters are this group's until it has been shown. */
static enum status grow_alone(struct node *n, struct agg_group *g, struct err *err)
{
    const struct query *q = n->plan->agg.query;
    enum status st = ST_OK;

    for (size_t i = 0; i < q->n_aggs; i++) {
        const struct bx_agg *a = q->aggs[i];
        struct agg_cell *cell = &g->cells[i];

        if (!a->distinct && a->n_order == 0)
            continue;
        if (n->agg.sorters == NULL)
            n->agg.sorters = arena_zalloc(n->run->mem, q->n_aggs * sizeof *n->agg.sorters);
        cell->sorter = &n->agg.sorters[i];
        if (cell->sorter->mem == NULL)
            sorter_init(cell->sorter, n->run, run_take(n->run), a->n_order + n_row_args(a),
                        agg_order, a);
        sorter_clear(cell->sorter);
        for (size_t k = 0; k < cell->ordered.n; k++)
            TRY(sorter_add(cell->sorter, cell->ordered.rows[k], err));
    }
out:
    return st;
}

static enum status advance(struct node *n, const struct bx_agg *a, struct agg_cell *cell,
                           struct arena *mem, struct err *err)
{
    struct eval ev = node_eval(n);
    struct datum args[AGG_ARGS_MAX];
    bool pass = true;
    enum status st = ST_OK;

    if (a->filter != NULL)
        TRY(bx_true(a->filter, &ev, &pass, err));
    if (!pass)
        return ST_OK;
    for (size_t i = 0; i < n_row_args(a); i++)
        TRY(bx_eval_typed(a->args[i], &ev, &args[i], err));
    if (n_row_args(a) > 0 && args[0].null && !a->agg->lax)
        return ST_OK;
    if (a->distinct && met_before(n, a, cell, args, mem))
        return ST_OK;
    if (a->n_order > 0 || cell->seen_is_full)
        return keep_ordered(a, cell, args, &ev, mem, err);
    TRY(agg_step(a->agg, n->run->o.env, cell->state, args, mem, err));
out:
    return st;
}

/* Adds the row at hand to the group, which grows in mem. */
static enum status advance_all(struct node *n, struct agg_group *g, struct arena *mem,
                               struct err *err)
{
    const struct query *q = n->plan->agg.query;
    enum status st = ST_OK;

    for (size_t i = 0; i < q->n_aggs; i++)
        TRY(advance(n, q->aggs[i], &g->cells[i], mem, err));
    TRY(check_budget(mem, err));
out:
    return st;
}

/* key: in keep_mem. */
static struct agg_group *add_group(struct node *n, struct datum *key, uint64_t hash)
{
    const struct query *q = n->plan->agg.query;
    struct agg_group *g = arena_zalloc(n->keep_mem, sizeof *g + q->n_aggs * sizeof *g->cells);

    for (size_t i = 0; i < q->n_aggs; i++) {
        g->cells[i].state = arena_zalloc(n->keep_mem, q->aggs[i]->agg->state_size + 1);
        agg_init(q->aggs[i]->agg, g->cells[i].state);
    }
    g->at = hash_count(n->agg.groups);
    hash_add(n->agg.groups, key, hash)->payload = g;
    return g;
}

static bool groups_grow(const struct query *q)
{
    bool grow = false;

    for (size_t i = 0; i < q->n_aggs; i++)
        grow |= q->aggs[i]->distinct || q->aggs[i]->n_order > 0 || q->aggs[i]->agg->in_order;
    return grow && (q->n_group_keys > 0 || q->n_sets > 0);
}

/* A group's key is its keys, and behind them the number of its grouping set if there are any. */
static size_t width_of(const struct query *q)
{
    return q->n_group_keys + (q->n_sets > 0);
}

static enum status eval_group(struct node *n, struct datum *key, struct err *err)
{
    const struct query *q = n->plan->agg.query;
    struct eval ev = node_eval(n);

    if (q->n_sets > 0)
        key[q->n_group_keys] = n->frame->slots[q->set_slot];
    for (size_t i = 0; i < q->n_group_keys; i++) {
        enum status st = ST_OK;

        if (q->n_sets > 0 && (q->sets[key[q->n_group_keys].i] >> i & 1) == 0)
            key[i] = datum_null(q->group_keys[i]->type);
        else
            st = bx_eval(q->group_keys[i], &ev, &key[i], err);
        if (st != ST_OK)
            return st;
    }
    return ST_OK;
}

/* A row from below, once for each grouping set. */
static enum status next_below(struct node *n, struct err *err)
{
    const struct query *q = n->plan->agg.query;
    enum status st = ST_OK;

    if (n->agg.set == 0)
        st = node_next(n->child, err);
    if (st != ST_OK || q->n_sets == 0)
        return st;
    n->frame->slots[q->set_slot] = (struct datum){.type = TYPE_INT4, .i = (int64_t)n->agg.set};
    n->agg.set = (n->agg.set + 1) % q->n_sets;
    return ST_OK;
}

/* The next row of presorted input. ST_NOTFOUND at the end of each batch. */
static enum status next_of_batch(struct node *n, struct err *err)
{
    const struct plan *p = n->plan;
    struct presorted *in = &n->agg.input;
    struct eval ev = node_eval(n);
    struct datum *keys;
    enum status st = ST_OK;

    if (in->holds_row)
        join_show_row(n, &p->agg.slots, in->held); /* a join below continues from these, too */
    else
        TRY(node_next(n->child, err));
    arena_reset(n->row_mem);
    keys = arena_alloc(n->row_mem, p->agg.n_presorted * sizeof *keys);
    for (size_t i = 0; i < p->agg.n_presorted; i++)
        TRY(bx_eval(p->agg.query->group_keys[p->agg.presorted[i].target], &ev, &keys[i], err));
    if (in->keys == NULL)
        in->keys = copy_row(keys, p->agg.n_presorted, n->keep_mem);
    in->holds_row = !rows_equal(keys, in->keys, p->agg.n_presorted);
    if (!in->holds_row)
        return ST_OK;
    if (in->held == NULL)
        in->held = arena_alloc(n->run->mem, (p->agg.slots.n + 1) * sizeof *in->held);
    join_take_row(n, &p->agg.slots, in->held);
    st = ST_NOTFOUND;
out:
    return st;
}

/* A row that waits is the slots, and one value more: in agg.row[slots.n]. */
static enum status read_row(struct node *n, struct spill *rows, struct err *err)
{
    const struct slot_set *slots = &n->plan->agg.slots;
    enum status st;

    if (n->agg.row_mem == NULL)
        n->agg.row_mem = run_take(n->run);
    arena_reset(n->agg.row_mem);
    st = spill_next(rows, n->agg.row_mem, n->agg.row, err);
    for (size_t i = 0; st == ST_OK && i < slots->n; i++)
        n->frame->slots[slots->slots[i]] = n->agg.row[i];
    return st;
}

/* A row from below, or one that has waited for this turn. */
static enum status next_row(struct node *n, struct err *err)
{
    if (n->agg.turns.rows != NULL)
        return read_row(n, n->agg.turns.rows, err);
    return n->plan->agg.n_presorted > 0 ? next_of_batch(n, err) : next_below(n, err);
}

/* The row at hand; or, if there is one, that group of a summary. */
static enum status put_off(struct node *n, uint64_t hash, struct bytes partial, struct err *err)
{
    const struct slot_set *slots = &n->plan->agg.slots;

    for (size_t i = 0; i < slots->n; i++)
        n->agg.row[i] =
            partial.len > 0 ? datum_null(TYPE_UNKNOWN) : n->frame->slots[slots->slots[i]];
    n->agg.row[slots->n] =
        (struct datum){.type = TYPE_BYTEA, .null = partial.len == 0, .s = partial};
    return turns_put_off(n, &n->agg.turns, slots->n + n->agg.reduces, hash, n->agg.row, err);
}

/* The row at hand, with the number of its group. */
static enum status put_late(struct node *n, struct agg_group *g, struct err *err)
{
    const struct slot_set *slots = &n->plan->agg.slots;
    struct datum *at = &n->agg.row[slots->n];

    for (size_t i = 0; i < slots->n; i++)
        n->agg.row[i] = n->frame->slots[slots->slots[i]];
    *at = (struct datum){.type = TYPE_INT8, .i = (int64_t)g->at};
    g->state = GROUP_HAS_LATE_ROWS;
    return turns_put_off(n, &n->agg.late, slots->n + 1, row_hash(at, 1), n->agg.row, err);
}

/* The group of that key. NULL: it has to wait for another turn. */
static struct agg_group *find_group(struct node *n, const struct datum *key, uint64_t hash)
{
    size_t pos = 0;
    struct hash_entry *e = hash_find(n->agg.groups, key, hash, &pos);

    if (e != NULL)
        return e->payload;
    if (n->agg.turns.putting_off || n->agg.late.putting_off ||
        spill_wanted_for(n->run, n->keep_mem, n->agg.groups))
        return NULL;
    return add_group(n, copy_row(key, width_of(n->plan->agg.query), n->keep_mem), hash);
}

static enum status add_row(struct node *n, struct datum *key, struct err *err)
{
    struct agg_group *g;
    uint64_t hash;
    enum status st;

    arena_reset(n->row_mem);
    TRY(eval_group(n, key, err));
    TRY(limit_row(key, width_of(n->plan->agg.query), err));
    hash = row_hash(key, width_of(n->plan->agg.query));
    g = find_group(n, key, hash);
    if (g == NULL)
        return put_off(n, hash, bytes_of(NULL, 0), err);
    /* Sooner than others go to disk: groups need room to be completed in. */
    if (n->agg.grow &&
        (n->agg.late.putting_off || spill_wanted(n->run, n->keep_mem, n->keep_mem->used)))
        return put_late(n, g, err);
    n->agg.n_added++;
    TRY(advance_all(n, g, n->keep_mem, err));
out:
    return st;
}

/* One group of a summary. */
static enum status add_partial(struct node *n, struct bytes group, struct datum *key,
                               struct err *err)
{
    const struct query *q = n->plan->agg.query;
    struct agg_partial *partials;
    struct agg_group *g;
    uint64_t hash;
    enum status st = ST_OK;

    arena_reset(n->row_mem);
    partials = arena_alloc(n->row_mem, (q->n_aggs + 1) * sizeof *partials);
    TRY(partial_get_group(group, q, n->row_mem, key, partials, err));
    hash = row_hash(key, q->n_group_keys);
    g = find_group(n, key, hash);
    if (g == NULL)
        return put_off(n, hash, group, err);
    for (size_t i = 0; i < q->n_aggs; i++)
        TRY(agg_combine(q->aggs[i]->agg, g->cells[i].state, &partials[i], n->keep_mem, err));
    TRY(check_budget(n->keep_mem, err));
out:
    return st;
}

static enum status add_summary(struct node *n, struct node *scan, struct datum *key,
                               struct err *err)
{
    struct node_stats *stats = n->run->o.stats;
    struct partial_summary summary;
    struct bytes group;
    enum status st = ST_OK;

    TRY(partial_open_summary(scan->scan.summary, &summary, err));
    while ((st = partial_next_group(&summary, &group, err)) == ST_OK)
        TRY(add_partial(n, group, key, err));
    if (st != ST_NOTFOUND)
        goto out;
    st = ST_OK;
    if (!partial_pays(&summary))
        scan->scan.reduced_for = NULL;
    if (stats != NULL) { /* the scan has counted the summary as one row */
        stats[scan->plan->id].rows += summary.n_rows - 1;
        stats[n->child->plan->id].rows += scan != n->child ? summary.n_rows - 1 : 0;
        stats[n->plan->id].n_reduced += summary.n_rows;
    }
out:
    return st;
}

/* Whatever next_row() has brought. */
static enum status add_next(struct node *n, struct datum *key, struct err *err)
{
    const struct datum *waited = &n->agg.row[n->plan->agg.slots.n];
    struct node *scan = n->agg.reduces && n->agg.turns.rows == NULL ? n->child : NULL;

    if (scan != NULL && scan->plan->kind != PLAN_SCAN)
        scan = partitions_scan(scan);
    if (scan != NULL && scan->scan.summary.len > 0)
        return add_summary(n, scan, key, err);
    if (n->agg.reduces && n->agg.turns.rows != NULL && !waited->null)
        return add_partial(n, waited->s, key, err);
    return add_row(n, key, err);
}

/* A grouping set without keys always has a group. */
static void add_empty(struct node *n)
{
    const struct query *q = n->plan->agg.query;
    size_t width = width_of(q);

    for (size_t s = 0; s < q->n_sets; s++) {
        struct datum *key = arena_alloc(n->keep_mem, width * sizeof *key);

        if (q->sets[s] != 0)
            continue;
        for (size_t i = 0; i < q->n_group_keys; i++)
            key[i] = datum_null(q->group_keys[i]->type);
        key[q->n_group_keys] = (struct datum){.type = TYPE_INT4, .i = (int64_t)s};
        (void)add_group(n, key, row_hash(key, width));
    }
}

/* The groups of one turn. */
static enum status collect(struct node *n, struct err *err)
{
    size_t width = width_of(n->plan->agg.query);
    struct datum *key = arena_alloc(node_keep(n), (width + 1) * sizeof *key);
    enum status st = ST_OK;

    n->agg.row = arena_alloc(n->keep_mem, (n->plan->agg.slots.n + 1) * sizeof *n->agg.row);
    n->agg.groups = hash_new(n->keep_mem, width);
    n->agg.at = n->agg.n_added = 0;
    n->agg.completed = NULL;
    n->agg.input.keys = NULL;
    turns_free(&n->agg.late);
    if (n->agg.late_mem != NULL)
        arena_reset(n->agg.late_mem);
    if (width == 0)
        TRY(grow_alone(n, add_group(n, key, row_hash(key, 0)), err));
    while ((st = next_row(n, err)) == ST_OK)
        TRY(add_next(n, key, err));
    if (st != ST_OK && st != ST_NOTFOUND)
        return st;
    st = ST_OK;
    if (hash_count(n->agg.groups) == 0)
        add_empty(n);
out:
    return st;
}

/* One turn of late rows completes all of their groups if they are few, and otherwise the first one. */
static enum status collect_late(struct node *n, struct err *err)
{
    bool few = spill_count(n->agg.late.rows) <= n->agg.n_added / LATE_SHARE;
    enum status st;

    if (n->agg.late_mem == NULL)
        n->agg.late_mem = run_take(n->run);
    arena_reset(n->agg.late_mem);
    while ((st = read_row(n, n->agg.late.rows, err)) == ST_OK) {
        size_t at = (size_t)n->agg.row[n->plan->agg.slots.n].i;
        struct agg_group *g = hash_at(n->agg.groups, at)->payload;

        if (g->state == GROUP_HAS_LATE_ROWS && (few || n->agg.completed == NULL)) {
            g->state = GROUP_TAKES_LATE_ROWS;
            g->next = n->agg.completed;
            n->agg.completed = g;
            TRY(few ? ST_OK : grow_alone(n, g, err));
        }
        arena_reset(n->row_mem);
        TRY(run_check(n->run, err));
        TRY(g->state == GROUP_TAKES_LATE_ROWS ? advance_all(n, g, n->agg.late_mem, err)
                                              : put_late(n, g, err));
    }
    st = st == ST_NOTFOUND ? ST_OK : st;
out:
    return st;
}

/* Of each turn those without late rows come first. */
static enum status next_group(struct node *n, struct agg_group **out, struct err *err)
{
    enum status st = ST_OK;

    for (;;) {
        while (n->agg.at < hash_count(n->agg.groups)) {
            *out = hash_at(n->agg.groups, n->agg.at++)->payload;
            if ((*out)->state == GROUP_WHOLE)
                return ST_OK;
        }
        *out = n->agg.completed;
        if (*out != NULL) {
            n->agg.completed = (*out)->next;
            return ST_OK;
        }
        if (turns_next(&n->agg.late)) {
            TRY(collect_late(n, err));
            continue;
        }
        if (!turns_next(&n->agg.turns)) {
            if (!n->agg.input.holds_row)
                return ST_NOTFOUND;
            turns_free(&n->agg.turns);
        }
        arena_reset(n->keep_mem);
        TRY(collect(n, err));
    }
out:
    return st;
}

/* row: one that was kept to be sorted. */
static enum status step_sorted(struct node *n, const struct bx_agg *a, struct agg_cell *cell,
                               const struct datum *row, struct err *err)
{
    enum status st = ST_OK;

    TRY(agg_step(a->agg, n->run->o.env, cell->state, row + a->n_order, n->row_mem, err));
    TRY(run_check(n->run, err));
    TRY(check_budget(n->row_mem, err));
out:
    return st;
}

static enum status drain_ordered(struct node *n, const struct bx_agg *a, struct agg_cell *cell,
                                 struct err *err)
{
    enum status st = ST_OK;

    if (cell->ordered.n > 1)
        TRY(rows_sort(n->run, &cell->ordered, agg_order, a, n->row_mem, err));
    for (size_t i = 0; i < cell->ordered.n; i++)
        TRY(step_sorted(n, a, cell, cell->ordered.rows[i], err));
out:
    return st;
}

static enum status drain_sorter(struct node *n, const struct bx_agg *a, struct agg_cell *cell,
                                struct err *err)
{
    struct sorter *s = cell->sorter;
    struct arena *last_mem = run_pool_take(n->run->o.pool);
    const struct datum *row, *last = NULL;
    enum status st = ST_OK;

    TRY(sorter_make_room(s, s->mem->used, err)); /* the result may be as large as the rows */
    TRY(sorter_finish(s, err));
    while ((st = sorter_next(s, &row, err)) == ST_OK) {
        if (last != NULL && rows_equal(last, row + a->n_order, a->n_args))
            continue;
        TRY(step_sorted(n, a, cell, row, err));
        if (cell->seen_is_full) {
            arena_reset(last_mem);
            last = copy_row(row + a->n_order, a->n_args, last_mem);
        }
    }
out:
    run_pool_give(n->run->o.pool, last_mem);
    sorter_clear(s);
    return st == ST_NOTFOUND ? ST_OK : st;
}

static enum status finish_within(struct node *n, const struct bx_agg *a, struct agg_cell *cell,
                                 struct datum *out, struct err *err)
{
    struct row_buffer rows = {.first = cell->ordered, .n = cell->ordered.n};
    enum status st = ST_OK;

    if (cell->sorter != NULL) {
        buffer_init(&rows, n->run, cell->sorter->mem, a->n_order);
        TRY(sorter_finish_into(cell->sorter, &rows, err));
    } else {
        TRY(rows_sort(n->run, &rows.first, agg_order, a, n->row_mem, err));
    }
    st = within_value(n, a, &rows, out, err);
out:
    buffer_clear(&rows);
    return st;
}

static enum status finish(struct node *n, const struct bx_agg *a, struct agg_cell *cell,
                          struct datum *out, struct err *err)
{
    enum status st;

    if (agg_is_within(a->agg))
        return finish_within(n, a, cell, out, err);
    st = cell->sorter != NULL ? drain_sorter(n, a, cell, err) : drain_ordered(n, a, cell, err);
    return st == ST_OK ? agg_final(a->agg, n->run->o.env, cell->state, n->row_mem, out, err) : st;
}

void agg_close(struct node *n)
{
    turns_free(&n->agg.turns);
    turns_free(&n->agg.late);
    for (size_t i = 0; n->agg.sorters != NULL && i < n->plan->agg.query->n_aggs; i++)
        sorter_clear(&n->agg.sorters[i]);
}

enum status agg_next(struct node *n, struct err *err)
{
    const struct query *q = n->plan->agg.query;
    bool pass = false;
    enum status st = ST_OK;

    if (!n->started) {
        turns_free(&n->agg.turns);
        n->agg.set = 0;
        n->agg.input.holds_row = false;
        n->agg.grow = groups_grow(q);
        n->agg.reduces = n->plan->agg.n_presorted == 0 && partial_is_possible(q) &&
                         partitions_reduce_for(n->child, q);
        TRY(collect(n, err));
        n->started = true;
    }
    while (!pass) {
        struct eval ev = node_eval(n);
        const struct hash_entry *e;
        struct agg_group *g;

        TRY(next_group(n, &g, err));
        arena_reset(n->row_mem);
        e = hash_at(n->agg.groups, g->at);
        for (size_t i = 0; i < q->n_group_keys; i++)
            n->frame->slots[q->group_slots[i]] =
                q->merges_spellings ? datum_collated(e->key[i], 0) : e->key[i];
        if (q->n_sets > 0)
            n->frame->slots[q->set_slot] = e->key[q->n_group_keys];
        for (size_t i = 0; i < q->n_aggs; i++)
            TRY(finish(n, q->aggs[i], &g->cells[i], &n->frame->slots[q->aggs[i]->slot], err));
        TRY(bx_all_true(n->plan->filter, n->plan->n_filter, &ev, &pass, err));
    }
out:
    return st;
}
