#include "sql/plan/prune.h"

#include "base/check.h"
#include "sql/limits.h"
#include "sql/types/array.h"

struct pruning {
    const struct partitioning *p;
    const struct scan_bound *bound;
    size_t n_parts; /* of the bound, as far as their values can be listed */
    const struct eval *ev;
    struct datum key[CATALOG_KEY_PARTS_MAX];
    struct datum low, high;
    struct buf from, to;
    bool *needed;
    struct err *err;
};

static void need(struct pruning *x, const struct partition *member)
{
    if (member != NULL)
        x->needed[member - x->p->items] = true;
}

/* The codes in [from, to) that no slice covers belong to the default partition. */
static void need_interval(struct pruning *x, struct bytes from, struct bytes to)
{
    const struct partitioning *p = x->p;

    for (size_t i = partitioning_seek(p, from); bytes_cmp(from, to) < 0; i++) {
        if (i == p->n_slices || bytes_cmp(p->slices[i].low, from) > 0)
            need(x, partitioning_default(p));
        if (i == p->n_slices || bytes_cmp(p->slices[i].low, to) >= 0)
            return;
        x->needed[p->slices[i].partition] = true;
        from = p->slices[i].high;
    }
}

static void put_end(const struct pruning *x, const struct datum *value, bool past, struct buf *out)
{
    buf_reset(out);
    for (size_t i = 0; i < x->n_parts; i++)
        partition_put_code(out, &x->key[i]);
    if (value != NULL)
        partition_put_code(out, value);
    else
        buf_put_u8(out, BOUND_VALUE);
    if (past)
        ASSERT(key_prefix_end(out));
}

/* The first parts of the key are known, and perhaps a range of the next one. */
static void need_prefix(struct pruning *x)
{
    const struct scan_bound *b = x->bound;
    const struct datum null = datum_null(TYPE_UNKNOWN); /* which is above all values */
    bool ranged = x->n_parts == b->n_parts && bound_has_range(b);
    bool has_low = ranged && b->low != NULL, has_high = ranged && b->high != NULL;

    if (x->p->strategy == PARTITION_HASH) {
        memset(x->needed, true, x->p->n);
        return;
    }
    /* A range partition takes no key with a NULL. */
    if (x->p->strategy == PARTITION_RANGE && x->n_parts + ranged < x->p->n_columns)
        need(x, partitioning_default(x->p));
    for (size_t i = 0; i < x->n_parts; i++) {
        if (x->key[i].null) {
            need(x, partitioning_default(x->p));
            return;
        }
    }
    put_end(x, has_low ? &x->low : NULL, has_low && b->low_open, &x->from);
    if (has_high)
        put_end(x, &x->high, !b->high_open, &x->to);
    else
        put_end(x, &null, !ranged, &x->to);
    need_interval(x, buf_bytes(&x->from), buf_bytes(&x->to));
}

static enum status need_parts(struct pruning *x, size_t i);

/* Nothing equals NULL. */
static enum status need_value(struct pruning *x, size_t i)
{
    return x->key[i].null ? ST_OK : need_parts(x, i + 1);
}

static enum status need_items(struct pruning *x, size_t i, const struct bx *e)
{
    struct array_iter it;
    struct datum array;
    enum status st = bx_eval(e, x->ev, &array, x->err);

    if (st != ST_OK || array.null)
        return st;
    array_open(&array, &it);
    while (st == ST_OK && array_next(&it, x->ev->mem, &x->key[i]))
        st = need_value(x, i);
    return st == ST_OK ? limit_time(x->ev->env, x->err) : st;
}

/* Goes through all combinations of values, from part i on. */
static enum status need_parts(struct pruning *x, size_t i)
{
    const struct scan_part *part = &x->bound->parts[i];
    enum status st = ST_OK;

    if (i == x->p->n_columns) {
        need(x, partitioning_route(x->p, x->key, &x->from));
        return ST_OK;
    }
    if (i == x->n_parts) {
        need_prefix(x);
        return ST_OK;
    }
    if (part->is_null) {
        x->key[i] = datum_null(TYPE_UNKNOWN);
        return need_parts(x, i + 1);
    }
    if (part->in_array)
        return need_items(x, i, part->values[0]);
    for (size_t k = 0; k < part->n; k++) {
        TRY(bx_eval(part->values[k], x->ev, &x->key[i], x->err));
        TRY(need_value(x, i));
    }
out:
    return st;
}

static enum status need_bound(struct pruning *x, const struct scan_bound *b)
{
    enum status st = ST_OK;

    x->bound = b;
    x->n_parts = 0;
    while (x->n_parts < b->n_parts && !b->parts[x->n_parts].in_rows)
        x->n_parts++;
    if (b->low != NULL)
        TRY(bx_eval(b->low, x->ev, &x->low, x->err));
    if (b->high != NULL)
        TRY(bx_eval(b->high, x->ev, &x->high, x->err));
    if ((b->low == NULL || !x->low.null) && (b->high == NULL || !x->high.null))
        TRY(need_parts(x, 0));
out:
    return st;
}

enum status prune_partitions(const struct partitioning *p, const struct scan_set *set,
                             const struct eval *ev, bool *io_kept, struct err *err)
{
    struct pruning x = {.p = p, .ev = ev, .needed = arena_zalloc(ev->mem, p->n + 1), .err = err};
    enum status st = ST_OK;

    for (size_t i = 0; i < set->n; i++)
        TRY(need_bound(&x, &set->bounds[i]));
    for (size_t i = 0; i < p->n; i++)
        io_kept[i] &= x.needed[i];
out:
    buf_fini(&x.from);
    buf_fini(&x.to);
    return st;
}
