/*
 * Ranges of a column that a condition implies without being a plain comparison of it, and the
 * tightest of several bounds. Such a range may be wider than the condition, which stays a filter.
 */
#include "sql/catalog/row.h"
#include "sql/plan/plan_int.h"
#include "sql/types/inet.h"
#include "sql/types/interval.h"
#include "sql/types/timestamp.h"
#include "sql/types/zone.h"

static struct fact implied_fact(struct planner *p, int column, enum cmp_op op, struct bx *value)
{
    struct fact f = {.column = column, .op = op, .n = 1, .implied = true};

    f.values = arena_alloc(p->mem, sizeof(struct bx *));
    f.values[0] = value;
    return f;
}

/* Prefixes */

static size_t prefix_facts(struct planner *p, const struct rte *r, const struct bx *e,
                           struct fact *out)
{
    struct prefix_range range;
    bool is_constant = plan_prefix_range(p, e, &range);
    int column;

    if (!is_constant && !plan_late_prefix_range(p, e, &range))
        return 0;
    column = access_column_of(r, range.text);
    if (column < 0)
        return 0;
    out[0] = implied_fact(p, column, CMP_GE, range.low);
    out[1] = implied_fact(p, column, CMP_LT, range.high);
    if (is_constant) {
        out[0].shown = plan_compare(p, CMP_GE, range.text, range.low);
        out[1].shown = plan_compare(p, CMP_LT, range.text, range.high);
    }
    return 2;
}

/* A date or timestamp column that is compared with a value of a wider type */

enum { ZONE_DAYS_SAMPLED = 2, ROOM_DAYS = 10 };

/* Near a change of the offset, local times on either side of it can mean the same instant. */
static int64_t local_bound(const struct zone *zone, int64_t instant, bool low)
{
    int64_t offset_s = zone_offset(zone, instant), local = instant + offset_s * US_PER_SECOND;

    for (int64_t day = -ZONE_DAYS_SAMPLED; day <= ZONE_DAYS_SAMPLED; day++) {
        int64_t near_s = zone_offset(zone, local + day * US_PER_DAY);

        if (low ? near_s < offset_s : near_s > offset_s)
            offset_s = near_s;
    }
    return instant + offset_s * US_PER_SECOND;
}

/* The least or greatest value of the column's type for which `column op value` may hold. */
static int64_t time_bound(const struct zone *zone, enum sql_type type, enum cmp_op op, int64_t us)
{
    const int64_t last = TIMESTAMP_MAX - ROOM_DAYS * US_PER_DAY;
    bool low = op == CMP_GT || op == CMP_GE;
    int64_t rest;

    if (timestamp_infinite(us))
        return us;
    if (us > last && !low)
        return TIMESTAMP_INFINITY;
    us = local_bound(zone, us > last ? last : us + (op == CMP_GT) - (op == CMP_LT), low);
    if (type == TYPE_TIMESTAMP)
        return us;
    rest = us % US_PER_DAY;
    return us / US_PER_DAY + (low && rest > 0) - (!low && rest < 0);
}

/* Arguments: the value, the operator, whether the value has a time zone, the column's type. */
static enum status call_time_bound(const struct func_env *env, const struct datum *args, size_t n,
                                   struct arena *mem, struct datum *out, struct err *err)
{
    const struct zone *zone = args[2].i != 0 && env != NULL ? env->zone : NULL;
    enum sql_type type = (enum sql_type)args[3].i;

    (void)n, (void)mem, (void)err;
    *out = (struct datum){.type = type};
    out->i = time_bound(zone, type, (enum cmp_op)args[1].i, args[0].i);
    return ST_OK;
}

static struct fact time_fact(struct planner *p, const struct rte *r, int column, enum cmp_op op,
                             struct bx *value)
{
    static const struct func bound = {.name = "time_bound",
                                      .n_args = 4,
                                      .args = {FUNC_ANY, TYPE_INT4, TYPE_INT4, TYPE_INT4},
                                      .result = TYPE_TIMESTAMP,
                                      .volatility = FUNC_STABLE,
                                      .call = call_time_bound};
    struct bx *args[] = {value, plan_integer(p, op),
                         plan_integer(p, value->type == TYPE_TIMESTAMPTZ),
                         plan_integer(p, r->types[column])};
    struct bx *call = plan_call(p, &bound, args, sizeof args / sizeof args[0]);

    call->type = r->types[column];
    return implied_fact(p, column, op == CMP_GT || op == CMP_GE ? CMP_GE : CMP_LE, call);
}

static int widened_time_column(const struct rte *r, const struct bx *e)
{
    if (e->kind != BX_CAST)
        return -1;
    if (e->cast.arg->type == TYPE_DATE
            ? e->type != TYPE_TIMESTAMP && e->type != TYPE_TIMESTAMPTZ
            : e->cast.arg->type != TYPE_TIMESTAMP || e->type != TYPE_TIMESTAMPTZ)
        return -1;
    return access_column_at(r, e->cast.arg);
}

static size_t time_facts(struct planner *p, const struct rte *r, const struct bx *e,
                         struct fact *out)
{
    enum cmp_op op = e->func.func->cmp;

    if (op == CMP_NONE || op == CMP_NE || e->func.args[0]->type != e->func.args[1]->type)
        return 0;
    for (int side = 0; side < 2; side++, op = cmp_swap(op)) {
        int column = widened_time_column(r, e->func.args[side]);
        struct bx *value = e->func.args[1 - side];

        if (column < 0)
            continue;
        out[0] = time_fact(p, r, column, op == CMP_EQ ? CMP_GE : op, value);
        if (op != CMP_EQ)
            return 1;
        out[1] = time_fact(p, r, column, CMP_LE, value);
        return 2;
    }
    return 0;
}

/* Subnets */

/* Arguments: a network, and whether its last address is wanted instead of the network itself. */
static enum status call_subnet_bound(const struct func_env *env, const struct datum *args, size_t n,
                                     struct arena *mem, struct datum *out, struct err *err)
{
    struct inet bound = inet_network_of(inet_of(&args[0]));

    (void)env, (void)n, (void)err;
    if (args[1].i != 0) {
        for (int i = 0; i < bound.len; i++)
            bound.bytes[i] |= (uint8_t)~inet_mask_byte(bound.prefix, i);
        bound.prefix = 8 * bound.len;
    }
    *out = datum_inet(TYPE_INET, &bound, mem);
    return ST_OK;
}

/* column << network, column <<= network, and the same from the other side. */
static size_t subnet_facts(struct planner *p, const struct rte *r, const struct bx *e,
                           struct fact *out)
{
    static const struct func bound = {.name = "subnet_bound",
                                      .n_args = 2,
                                      .args = {TYPE_INET, TYPE_INT4},
                                      .result = TYPE_INET,
                                      .call = call_subnet_bound};
    const struct func *f = e->func.func;
    bool reversed = strncmp(f->name, ">>", 2) == 0;
    int column;

    if (f->args[0] != TYPE_INET || (!reversed && strncmp(f->name, "<<", 2) != 0))
        return 0;
    column = access_column_of(r, e->func.args[reversed]);
    if (column < 0)
        return 0;
    for (int high = 0; high < 2; high++) {
        struct bx *args[] = {e->func.args[!reversed], plan_integer(p, high)};

        out[high] = implied_fact(p, column, high ? CMP_LE : CMP_GE, plan_call(p, &bound, args, 2));
    }
    return 2;
}

size_t plan_implied_ranges(struct planner *p, const struct rte *r, const struct bx *e,
                           struct fact out[2])
{
    size_t n;

    if (e->kind != BX_FUNC || e->func.n < 2 || e->func.func->routine != NULL)
        return 0;
    n = time_facts(p, r, e, out);
    if (n == 0)
        n = subnet_facts(p, r, e, out);
    return n > 0 ? n : prefix_facts(p, r, e, out);
}

/* Several bounds */

static bool is_low(const struct fact *f)
{
    return f->op == CMP_GT || f->op == CMP_GE;
}

static bool is_high(const struct fact *f)
{
    return f->op == CMP_LT || f->op == CMP_LE;
}

static bool is_constant(const struct fact *f)
{
    return f->values[0]->kind == BX_CONST && !f->values[0]->konst.null;
}

static bool is_tighter(const struct fact *a, const struct fact *b)
{
    struct buf key_a = {0}, key_b = {0};
    int cmp;

    row_put_part(&key_a, &a->values[0]->konst, KEY_ASC);
    row_put_part(&key_b, &b->values[0]->konst, KEY_ASC);
    cmp = bytes_cmp(buf_bytes(&key_a), buf_bytes(&key_b));
    buf_fini(&key_a);
    buf_fini(&key_b);
    if (cmp == 0)
        return a->op == CMP_GT || a->op == CMP_LT;
    return (cmp > 0) == is_low(a);
}

/* GREATEST or LEAST of both values. These ignore a NULL, whose own condition rejects every row. */
static void combine(struct planner *p, const struct query *q, struct fact *io, const struct fact *f)
{
    struct bx *a = io->values[0], *b = f->values[0], *both;
    size_t cond = plan_mask(q, a) != 0 ? io->cond : f->cond; /* joins must see their own */

    if (a->type != b->type || type_is_record(a->type) || type_is_array(a->type) ||
        (a->kind == BX_MINMAX && a->minmax.items[0]->kind == BX_MINMAX))
        return;
    both = arena_alloc(p->mem, sizeof *both);
    *both = (struct bx){.kind = BX_MINMAX, .type = a->type, .typmod = -1, .pos = a->pos};
    both->minmax.before = oper_same_type(is_low(f) ? CMP_GT : CMP_LT, a->type);
    both->minmax.n = 2;
    both->minmax.items = arena_alloc(p->mem, 2 * sizeof(struct bx *));
    both->minmax.items[0] = a;
    both->minmax.items[1] = b;
    *io = implied_fact(p, f->column, is_low(f) ? CMP_GE : CMP_LE, both);
    io->cond = cond;
    io->collator = f->collator;
}

void plan_add_fact(struct planner *p, const struct query *q, struct fact *facts, size_t *io_n,
                   const struct fact *f)
{
    for (size_t i = 0; (is_low(f) || is_high(f)) && i < *io_n; i++) {
        struct fact *same = &facts[i];

        if (same->column != f->column || same->collator != f->collator ||
            !(is_low(f) ? is_low(same) : is_high(same)))
            continue;
        if (!is_constant(same) || !is_constant(f))
            combine(p, q, same, f);
        else if (is_tighter(f, same))
            *same = *f;
        return;
    }
    facts[(*io_n)++] = *f;
}
