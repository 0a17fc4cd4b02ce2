/* Functions and operators of multiranges. A range operand counts as the multirange of it alone. */
#include "sql/func/func_int.h"
#include "sql/func/func_poly.h"
#include "sql/func/func_range.h"
#include "sql/func/func_rows.h"
#include "sql/types/multirange.h"

static enum status construct(enum sql_type type, const struct datum *args, size_t n,
                             struct arena *mem, struct datum *out, struct err *err)
{
    struct multirange m = {arena_alloc(mem, (n + 1) * sizeof *m.items), 0};

    if (n == 1 && args[0].null) {
        *out = datum_null(type);
        return ST_OK;
    }
    for (; m.n < n; m.n++) {
        if (args[m.n].null)
            return err_set(err, ST_REJECT, SQLSTATE_NULL_VALUE_NOT_ALLOWED,
                           "multirange values cannot contain null members");
        m.items[m.n] = range_of(&args[m.n], mem);
    }
    return multirange_make(type, m, mem, out, err);
}

#define CONSTRUCTOR(M)                                      \
    static enum status make_##M(FUNC_ARGS)                  \
    {                                                       \
        (void)env;                                          \
        return construct(TYPE_##M, args, n, mem, out, err); \
    }
TYPES_OF_MULTIRANGES(CONSTRUCTOR)

static enum status of_range(FUNC_ARGS)
{
    (void)env;
    return construct(multirange_type_of(args[0].type), args, n, mem, out, err);
}

static enum status merge(FUNC_ARGS)
{
    FUNC_UNUSED;
    return range_make(multirange_range_type(args[0].type), range_extent(&args[0], mem), mem, out,
                      err);
}

/* s->at counts the bytes of the ranges that were returned. */
static enum status unnest(ROWS_ARGS)
{
    struct rd r = rd_of(s->args[0].s);

    (void)mem, (void)err;
    (void)rd_raw(&r, s->n_rows == 0 ? 0 : s->at);
    if (rd_left(&r) == 0)
        return ST_NOTFOUND;
    *out = (struct datum){.type = multirange_range_type(s->args[0].type), .s = rd_bytes(&r)};
    s->at = s->args[0].s.len - rd_left(&r);
    return ST_OK;
}

/* Positions */

/* An element stands for the range that holds only it. */
static struct multirange operand(const struct datum *d, struct arena *mem)
{
    struct range *point;

    if (type_is_range(d->type) || type_is_multirange(d->type))
        return multirange_of(d, mem);
    point = arena_alloc(mem, sizeof *point);
    *point = range_extent(d, mem);
    return (struct multirange){point, 1};
}

static bool includes(struct multirange a, struct multirange b)
{
    size_t i = 0;

    for (size_t k = 0; k < b.n; k++) {
        while (i < a.n && range_precedes(&a.items[i], &b.items[k]))
            i++;
        if (i == a.n || !range_includes(&a.items[i], &b.items[k]))
            return false;
    }
    return true;
}

#define PREDICATE(fn, condition)                                                  \
    static enum status fn(FUNC_ARGS)                                              \
    {                                                                             \
        struct multirange a = operand(&args[0], mem), b = operand(&args[1], mem); \
                                                                                  \
        FUNC_UNUSED;                                                              \
        return func_put_truth(condition, out);                                    \
    }
PREDICATE(contains, includes(a, b))
PREDICATE(contained, includes(b, a))
PREDICATE(overlaps, multirange_intersect(a, b, mem).n > 0)

/* Set operations */

static struct multirange both(struct multirange a, struct multirange b, struct arena *mem)
{
    struct multirange all = {arena_alloc(mem, (a.n + b.n + 1) * sizeof *all.items), 0};

    for (; all.n < a.n + b.n; all.n++)
        all.items[all.n] = all.n < a.n ? a.items[all.n] : b.items[all.n - a.n];
    return all;
}

/* Returns the ranges before, between and after those of m. */
static struct multirange gaps(enum sql_type type, struct multirange m, struct arena *mem)
{
    struct multirange out = {arena_alloc(mem, (m.n + 1) * sizeof *out.items), 0};
    struct range rest = range_unbounded(multirange_range_type(type));

    for (const struct range *r = m.items; r < m.items + m.n; r++) {
        if (!r->lower.value.null)
            out.items[out.n++] =
                (struct range){.lower = rest.lower, .upper = range_bound_beyond(&r->lower)};
        if (r->upper.value.null)
            return out;
        rest.lower = range_bound_beyond(&r->upper);
    }
    out.items[out.n++] = rest;
    return out;
}

#define SET_OPERATION(fn, ranges)                                                             \
    static enum status fn(FUNC_ARGS)                                                          \
    {                                                                                         \
        struct multirange a = multirange_of(&args[0], mem), b = multirange_of(&args[1], mem); \
                                                                                              \
        FUNC_UNUSED;                                                                          \
        return multirange_make(args[0].type, ranges, mem, out, err);                          \
    }
SET_OPERATION(unite, both(a, b, mem))
SET_OPERATION(intersection, multirange_intersect(a, b, mem))
SET_OPERATION(difference, multirange_intersect(a, gaps(args[0].type, b, mem), mem))

/* Short names for the tables. */
#define TYPE_M FUNC_MULTIRANGE
#define TYPE_R FUNC_RANGE
#define TYPE_E FUNC_ELEMENT

#define MAKE(fname, M, R)                                                                       \
    {                                                                                           \
        .name = (fname), .n_args = 1, .args = {TYPE_##R}, .result = TYPE_##M, .variadic = true, \
        .lax = true, .call = make_##M                                                           \
    }
#define NAMED(verb, fn)                                            \
    FUNC_BINARY("multirange_" verb "_multirange", M, M, BOOL, fn), \
        FUNC_BINARY("multirange_" verb "_range", M, R, BOOL, fn),  \
        FUNC_BINARY("range_" verb "_multirange", R, M, BOOL, fn)
#define OPERATOR(sign, fn)                                                \
    FUNC_BINARY(sign, M, M, BOOL, fn), FUNC_BINARY(sign, M, R, BOOL, fn), \
        FUNC_BINARY(sign, R, M, BOOL, fn)

static const struct func functions[] = {
    MAKE("int4multirange", INT4MULTIRANGE, INT4RANGE),
    MAKE("int8multirange", INT8MULTIRANGE, INT8RANGE),
    MAKE("nummultirange", NUMMULTIRANGE, NUMRANGE),
    MAKE("tsmultirange", TSMULTIRANGE, TSRANGE),
    MAKE("tstzmultirange", TSTZMULTIRANGE, TSTZRANGE),
    MAKE("datemultirange", DATEMULTIRANGE, DATERANGE),
    FUNC_UNARY("multirange", R, M, of_range),
    FUNC_UNARY("range_merge", M, R, merge),
    FUNC_UNARY("lower", M, E, extent_lower),
    FUNC_UNARY("upper", M, E, extent_upper),
    FUNC_UNARY("isempty", M, BOOL, extent_is_empty),
    FUNC_UNARY("lower_inc", M, BOOL, extent_lower_inc),
    FUNC_UNARY("upper_inc", M, BOOL, extent_upper_inc),
    FUNC_UNARY("lower_inf", M, BOOL, extent_lower_inf),
    FUNC_UNARY("upper_inf", M, BOOL, extent_upper_inf),
    {.name = "unnest",
     .n_args = 1,
     .args = {TYPE_M},
     .result = TYPE_R,
     .gives_rows = true,
     .next = unnest},
    NAMED("contains", contains),
    NAMED("contained_by", contained),
    NAMED("overlaps", overlaps),
    FUNC_BINARY("multirange_contains_elem", M, E, BOOL, contains),
    FUNC_BINARY("elem_contained_by_multirange", E, M, BOOL, contained),
};

static const struct func operators[] = {
    OPERATOR("@>", contains),
    OPERATOR("<@", contained),
    OPERATOR("&&", overlaps),
    OPERATOR("<<", extent_before),
    OPERATOR(">>", extent_after),
    OPERATOR("-|-", extent_adjacent),
    OPERATOR("&<", extent_ends_no_later),
    OPERATOR("&>", extent_starts_no_earlier),
    FUNC_BINARY("@>", M, E, BOOL, contains),
    FUNC_BINARY("<@", E, M, BOOL, contained),
    FUNC_BINARY("+", M, M, M, unite),
    FUNC_BINARY("*", M, M, M, intersection),
    FUNC_BINARY("-", M, M, M, difference),
};

const struct func_table func_multirange_table = {functions, sizeof functions / sizeof functions[0]};
const struct func_table oper_multirange_table = {operators, sizeof operators / sizeof operators[0]};
