#include "sql/exec/exec_partial.h"

#include <stdlib.h>

#include "base/check.h"
#include "base/clock.h"
#include "sql/exec/exec_int.h"
#include "sql/exec/exec_push.h"
#include "sql/types/type_ops.h"

enum { AGG_HAS_ARG = 1, AGG_HAS_FILTER = 2 };
enum { FEW_GROUPS = 512 }; /* a summary of no more says nothing about those to come */
enum { STATE_ALIGN = _Alignof(max_align_t) };

/* Of keys, and of what an aggregate keeps: they have an order, a hash and a binary form, none of which asks the catalog. */
static bool can_travel(enum sql_type t)
{
    return (t >= TYPE_BOOL && t <= TYPE_VARBIT) || type_kind(t) == TYPE_ENUM;
}

static bool agg_can_travel(const struct agg *a, const struct bx *arg)
{
    return agg_can_combine(a) && (arg == NULL || a->args[0] == FUNC_ANY ||
                                  (can_travel(arg->type) && expr_alike(arg->type, a->args[0])));
}

/* Writing a reducer. */

bool partial_is_possible(const struct query *q)
{
    if (q->n_sets > 0 || q->n_group_keys > PARTIAL_ITEMS_MAX || q->n_aggs > PARTIAL_ITEMS_MAX)
        return false;
    for (size_t i = 0; i < q->n_group_keys; i++)
        if (!can_travel(q->group_keys[i]->type))
            return false;
    for (size_t i = 0; i < q->n_aggs; i++) {
        const struct bx_agg *a = q->aggs[i];

        if (a->distinct || a->n_order > 0 ||
            !agg_can_travel(a->agg, a->n_args > 0 ? a->args[0] : NULL))
            return false;
    }
    return true;
}

/* By its name and the type of its argument, as in SQL. */
static bool put_agg(struct expr_writer *w, const struct bx_agg *a)
{
    buf_put_bytes(w->out, bytes_str(a->agg->name));
    buf_put_u8(w->out, (uint8_t)((a->n_args > 0 ? AGG_HAS_ARG : 0) |
                                 (a->filter != NULL ? AGG_HAS_FILTER : 0)));
    return (a->n_args == 0 || expr_put(w, a->args[0])) &&
           (a->filter == NULL || expr_put(w, a->filter));
}

static bool put_reducer(struct buf *out, const struct plan *scan, const struct query *q,
                        const struct eval *ev)
{
    struct expr_writer w;
    size_t n_filters;
    bool good;

    buf_put_u8(out, PARTIAL_FORMAT);
    good = push_put_scan(out, scan, scan->scan.entry_want, ev, &w, &n_filters) &&
           n_filters == scan->n_filter;
    buf_put_varint(out, q->n_group_keys);
    for (size_t i = 0; good && i < q->n_group_keys; i++)
        good = expr_put(&w, q->group_keys[i]);
    buf_put_varint(out, q->n_aggs);
    for (size_t i = 0; good && i < q->n_aggs; i++)
        good = put_agg(&w, q->aggs[i]);
    return good && out->len <= TXN_FILTER_MAX;
}

struct bytes partial_pack(const struct plan *scan, const struct query *q, const struct eval *ev,
                          struct arena *mem)
{
    struct buf out = {0};
    struct bytes packed = {0};

    if (put_reducer(&out, scan, q, ev))
        packed = arena_copy(mem, buf_bytes(&out));
    buf_fini(&out);
    return packed;
}

/* Where the rows are. */

struct reduced_agg {
    const struct agg *agg;
    struct bx *arg, *filter;   /* either may be NULL */
    size_t offset;             /* of its state among those of a group */
    const struct datum *value; /* of the row at hand, as the next two: a column, or `computed` */
    struct datum computed;
    bool passes;
};

struct reducer {
    struct pushed scan; /* its mem has the next two, and `key` */
    struct bx **keys;
    struct reduced_agg *aggs;
    size_t n_keys, n_aggs;
    size_t states_size;
    bool computes;     /* it has a key, a FILTER or an argument that is not a plain column */
    bool keeps_values; /* it has a key, min or max, so a long value can get into the summary */
    uint8_t *states;   /* of the last row's group; NULL before the first */
    struct datum *key; /* of the row at hand */
    struct arena groups_mem;
    struct hash_table *groups; /* the payload is the states */
    uint64_t n_rows;
    struct buf summary;
};

static bool get_agg(struct rd *in, struct reducer *r, struct reduced_agg *out)
{
    struct bytes name = rd_bytes(in);
    uint8_t flags = rd_u8(in);
    bool has_arg = (flags & AGG_HAS_ARG) != 0;
    enum sql_type type = TYPE_UNKNOWN;
    struct err err;

    if (in->bad || flags > (AGG_HAS_ARG | AGG_HAS_FILTER) ||
        (has_arg && (out->arg = expr_get(&r->scan.reader)) == NULL))
        return false;
    if ((flags & AGG_HAS_FILTER) != 0 &&
        ((out->filter = expr_get(&r->scan.reader)) == NULL || out->filter->type != TYPE_BOOL))
        return false;
    if (has_arg)
        type = out->arg->type;
    return agg_resolve(NULL, arena_strndup(&r->scan.mem, (const char *)name.ptr, name.len),
                       !has_arg, &type, has_arg, 0, &out->agg, &err) == ST_OK &&
           agg_can_travel(out->agg, out->arg);
}

static bool get_keys(struct rd *in, struct reducer *r)
{
    uint64_t n = rd_varint(in);

    if (in->bad || n > PARTIAL_ITEMS_MAX)
        return false;
    r->keys = arena_alloc(&r->scan.mem, ((size_t)n + 1) * sizeof *r->keys);
    r->key = arena_alloc(&r->scan.mem, ((size_t)n + 1) * sizeof *r->key);
    for (; r->n_keys < n; r->n_keys++) {
        struct bx *e = r->keys[r->n_keys] = expr_get(&r->scan.reader);

        if (e == NULL || !can_travel(e->type))
            return false;
    }
    r->computes = r->keeps_values = n > 0;
    return true;
}

static bool get_aggs(struct rd *in, struct reducer *r)
{
    uint64_t n = rd_varint(in);

    if (in->bad || n > PARTIAL_ITEMS_MAX)
        return false;
    r->aggs = arena_zalloc(&r->scan.mem, ((size_t)n + 1) * sizeof *r->aggs);
    for (; r->n_aggs < n; r->n_aggs++) {
        struct reduced_agg *a = &r->aggs[r->n_aggs];

        if (!get_agg(in, r, a))
            return false;
        a->value = a->arg == NULL ? NULL : bx_peek(a->arg, &r->scan.ev);
        if (a->value == NULL)
            a->value = &a->computed;
        a->passes = true;
        r->computes |= a->filter != NULL || (a->arg != NULL && a->value == &a->computed);
        r->keeps_values |= a->agg->first_of_type;
        a->offset = r->states_size;
        r->states_size += (a->agg->state_size + STATE_ALIGN - 1) / STATE_ALIGN * STATE_ALIGN;
    }
    return true;
}

static void close_reducer(void *reducer)
{
    struct reducer *r = reducer;

    buf_fini(&r->summary);
    arena_fini(&r->groups_mem);
    pushed_fini(&r->scan);
    free(r);
}

static void *open_reducer(struct bytes packed)
{
    struct rd in = rd_of(packed);
    enum text_rules own = text_rules_now();
    struct reducer *r;
    bool good;

    if (rd_u8(&in) != PARTIAL_FORMAT)
        return NULL;
    r = xcalloc(1, sizeof *r);
    arena_init(&r->groups_mem, 0);
    good = pushed_init(&r->scan, &in) && get_keys(&in, r) && get_aggs(&in, r) && rd_left(&in) == 0;
    (void)text_rules_use(own);
    if (!good) {
        close_reducer(r);
        return NULL;
    }
    r->scan.env.deadline_mono_ns = mono_now() + PUSH_MS * (int64_t)NS_PER_MS;
    r->groups = hash_new(&r->groups_mem, r->n_keys);
    return r;
}

/* All that can fail, before any state changes. */
static enum status eval_row(struct reducer *r, struct err *err)
{
    const struct eval *ev = &r->scan.ev;
    enum status st = ST_OK;

    for (size_t i = 0; i < r->n_keys; i++)
        TRY(bx_eval_typed(r->keys[i], ev, &r->key[i], err));
    for (size_t i = 0; i < r->n_aggs; i++) {
        struct reduced_agg *a = &r->aggs[i];

        if (a->filter != NULL)
            TRY(bx_true(a->filter, ev, &a->passes, err));
        if (a->passes && a->arg != NULL && a->value == &a->computed)
            TRY(bx_eval(a->arg, ev, &a->computed, err));
    }
out:
    return st;
}

static size_t length_of(const struct datum *v)
{
    return !v->null && type_ops(v->type)->form == FORM_BYTES ? v->s.len : 0;
}

/* Would the row at hand make the summary much longer at once? */
static bool is_too_long(const struct reducer *r)
{
    size_t len = 0;

    for (size_t i = 0; i < r->n_keys; i++)
        len += length_of(&r->key[i]);
    for (size_t i = 0; i < r->n_aggs; i++)
        if (r->aggs[i].agg->first_of_type && r->aggs[i].passes) /* min and max keep their value */
            len += length_of(r->aggs[i].value);
    return len > PARTIAL_ROW_BYTES_MAX;
}

/* Of the row at hand. */
static uint8_t *find_states(struct reducer *r)
{
    uint64_t hash;
    size_t pos = 0;
    struct hash_entry *e;
    uint8_t *states;

    hash = row_hash(r->key, r->n_keys);
    e = hash_find(r->groups, r->key, hash, &pos);
    if (e != NULL)
        return e->payload;
    states = arena_alloc(&r->groups_mem, r->states_size + 1);
    for (size_t i = 0; i < r->n_aggs; i++)
        agg_init(r->aggs[i].agg, states + r->aggs[i].offset);
    hash_add(r->groups, copy_row(r->key, r->n_keys, &r->groups_mem), hash)->payload = states;
    return states;
}

static enum txn_reduced add_row(struct reducer *r, struct bytes key, struct bytes value)
{
    enum pushed_verdict verdict = pushed_ask(&r->scan, key, value);
    struct err err;

    if (verdict == PUSHED_FAILS)
        return TXN_ROW_TAKEN;
    if (verdict == PUSHED_UNKNOWN || (r->computes && eval_row(r, &err) != ST_OK) ||
        (r->keeps_values && is_too_long(r)))
        return TXN_ROW_LEFT;
    if (r->n_keys > 0 || r->states == NULL)
        r->states = find_states(r);
    for (size_t i = 0; i < r->n_aggs; i++) {
        const struct reduced_agg *a = &r->aggs[i];
        enum status st = !a->passes ? ST_OK
                                    : agg_step(a->agg, &r->scan.env, r->states + a->offset,
                                               a->value, &r->groups_mem, &err);

        ASSERT(st == ST_OK); /* agg_can_combine() */
    }
    r->n_rows++;
    return r->groups_mem.used < PARTIAL_MEMORY ? TXN_ROW_TAKEN : TXN_ROW_TAKEN_LAST;
}

static enum txn_reduced reduce_row(void *reducer, struct bytes key, struct bytes value)
{
    struct reducer *r = reducer;
    enum text_rules own = text_rules_use(r->scan.rules);
    enum txn_reduced result = add_row(r, key, value);

    (void)text_rules_use(own);
    return result;
}

static void put_partial(struct buf *out, const struct agg_partial *p)
{
    size_t n = AGG_PARTIAL_WORDS;

    while (n > 0 && p->words[n - 1] == 0)
        n--;
    buf_put_u8(out, (uint8_t)(n << 1 | !p->value.null));
    for (size_t i = 0; i < n; i++)
        buf_put_varint(out, p->words[i]);
    if (!p->value.null)
        expr_put_value(out, &p->value);
}

static void put_group(struct reducer *r, const struct hash_entry *e, struct buf *out)
{
    struct agg_partial p;

    arena_reset(&r->scan.row_mem);
    for (size_t i = 0; i < r->n_keys; i++)
        expr_put_value(out, &e->key[i]);
    for (size_t i = 0; i < r->n_aggs; i++) {
        agg_to_partial(r->aggs[i].agg, (const uint8_t *)e->payload + r->aggs[i].offset,
                       &r->scan.row_mem, &p);
        put_partial(out, &p);
    }
}

static struct bytes summarize(void *reducer)
{
    struct reducer *r = reducer;
    struct buf group = {0};

    buf_put_u8(&r->summary, PARTIAL_FORMAT);
    buf_put_varint(&r->summary, r->n_rows);
    buf_put_varint(&r->summary, hash_count(r->groups));
    for (size_t i = 0; i < hash_count(r->groups); i++) {
        buf_assign(&group, bytes_of("", 1)); /* so that no group is empty */
        put_group(r, hash_at(r->groups, i), &group);
        buf_put_bytes(&r->summary, buf_bytes(&group));
    }
    buf_fini(&group);
    return buf_bytes(&r->summary);
}

const struct txn_reducers *partial_reducers(void)
{
    static const struct txn_reducers reducers = {open_reducer, reduce_row, summarize,
                                                 close_reducer};

    return &reducers;
}

/* At the gateway. */

static enum status malformed(struct err *err)
{
    return err_set(err, ST_REJECT, SQLSTATE_DATA_CORRUPTED,
                   "a partial aggregate from a tablet is malformed");
}

enum status partial_open_summary(struct bytes in, struct partial_summary *out, struct err *err)
{
    struct partial_summary s = {.rest = rd_of(in)};
    uint8_t format = rd_u8(&s.rest);

    s.n_rows = rd_varint(&s.rest);
    s.n_groups = rd_varint(&s.rest);
    if (s.rest.bad || format != PARTIAL_FORMAT)
        return malformed(err);
    *out = s;
    return ST_OK;
}

enum status partial_next_group(struct partial_summary *s, struct bytes *out, struct err *err)
{
    if (rd_left(&s->rest) == 0)
        return ST_NOTFOUND;
    *out = rd_bytes(&s->rest);
    return s->rest.bad || out->len == 0 ? malformed(err) : ST_OK;
}

static bool get_value(struct rd *in, enum sql_type type, struct arena *mem, struct datum *out)
{
    return expr_get_value(in, mem, out) && expr_alike(out->type, type);
}

static bool get_partial(struct rd *in, const struct bx_agg *a, struct arena *mem,
                        struct agg_partial *out)
{
    uint8_t head = rd_u8(in);
    size_t n = head >> 1;

    *out = (struct agg_partial){.value = datum_null(TYPE_UNKNOWN)};
    if (n > AGG_PARTIAL_WORDS)
        return false;
    for (size_t i = 0; i < n; i++)
        out->words[i] = rd_varint(in);
    return (head & 1) == 0 || (a->n_args > 0 && get_value(in, a->args[0]->type, mem, &out->value));
}

enum status partial_get_group(struct bytes group, const struct query *q, struct arena *mem,
                              struct datum *out_keys, struct agg_partial *out_partials,
                              struct err *err)
{
    struct rd in = rd_of(group);
    bool good = rd_u8(&in) == 0;

    for (size_t i = 0; good && i < q->n_group_keys; i++)
        good = get_value(&in, q->group_keys[i]->type, mem, &out_keys[i]);
    for (size_t i = 0; good && i < q->n_aggs; i++)
        good = get_partial(&in, q->aggs[i], mem, &out_partials[i]);
    return good && !in.bad && rd_left(&in) == 0 ? ST_OK : malformed(err);
}

bool partial_pays(const struct partial_summary *s)
{
    return s->n_groups <= FEW_GROUPS || s->n_rows / PARTIAL_ROWS_PER_GROUP_MIN >= s->n_groups;
}
