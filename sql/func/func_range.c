/* Functions and operators of the range types. Each type has overloads of its own. */
#include "sql/func/func_range.h"

#include "sql/func/func_poly.h"
#include "sql/types/multirange.h"

/* Constructors: (lower, upper [, brackets]), where NULL stands for no bound. */

static enum status construct(enum sql_type type, const struct datum *args, size_t n,
                             struct arena *mem, struct datum *out, struct err *err)
{
    struct range r = {.lower = {.value = args[0]}, .upper = {.value = args[1], .upper = true}};
    struct bytes brackets;

    if (n == 3 && args[2].null)
        return err_set(err, ST_REJECT, SQLSTATE_DATA_EXCEPTION,
                       "range constructor flags argument must not be null");
    brackets = n == 3 ? args[2].s : bytes_str("[)");
    if (brackets.len != 2 || (brackets.ptr[0] != '[' && brackets.ptr[0] != '(') ||
        (brackets.ptr[1] != ']' && brackets.ptr[1] != ')')) {
        (void)err_set(err, ST_REJECT, SQLSTATE_SYNTAX_ERROR, "invalid range bound flags");
        return err_hint(err, "Valid values are \"[]\", \"[)\", \"(]\", and \"()\".");
    }
    r.lower.inclusive = brackets.ptr[0] == '[';
    r.upper.inclusive = brackets.ptr[1] == ']';
    return range_make(type, r, mem, out, err);
}

#define CONSTRUCTOR(R)                                      \
    static enum status make_##R(FUNC_ARGS)                  \
    {                                                       \
        (void)env;                                          \
        return construct(TYPE_##R, args, n, mem, out, err); \
    }
TYPES_OF_RANGES(CONSTRUCTOR)

/* Parts of a range. */

struct range range_extent(const struct datum *d, struct arena *mem)
{
    struct multirange m;
    struct range none;

    if (type_is_range(d->type))
        return range_of(d, mem);
    if (!type_is_multirange(d->type))
        return (struct range){.lower = {*d, true, false}, .upper = {*d, true, true}};
    m = multirange_of(d, mem);
    if (m.n > 0)
        return (struct range){.lower = m.items[0].lower, .upper = m.items[m.n - 1].upper};
    none = range_unbounded(multirange_range_type(d->type));
    none.empty = true;
    return none;
}

#define PART(fn, value)                               \
    enum status fn(FUNC_ARGS)                         \
    {                                                 \
        struct range r = range_extent(&args[0], mem); \
                                                      \
        FUNC_UNUSED;                                  \
        *out = value;                                 \
        return ST_OK;                                 \
    }
PART(extent_lower, r.lower.value)
PART(extent_upper, r.upper.value)
PART(extent_is_empty, datum_bool(r.empty))
PART(extent_lower_inc, datum_bool(r.lower.inclusive))
PART(extent_upper_inc, datum_bool(r.upper.inclusive))
PART(extent_lower_inf, datum_bool(!r.empty && r.lower.value.null))
PART(extent_upper_inf, datum_bool(!r.empty && r.upper.value.null))

/* Positions of two ranges. */

static bool neither_empty(const struct range *a, const struct range *b)
{
    return !a->empty && !b->empty;
}

#define PREDICATE(fn, condition)                                                       \
    enum status fn(FUNC_ARGS)                                                          \
    {                                                                                  \
        struct range a = range_extent(&args[0], mem), b = range_extent(&args[1], mem); \
                                                                                       \
        FUNC_UNUSED;                                                                   \
        return func_put_truth(condition, out);                                         \
    }
static enum status contains(FUNC_ARGS), contained(FUNC_ARGS), overlaps(FUNC_ARGS);

PREDICATE(contains, range_includes(&a, &b))
PREDICATE(contained, range_includes(&b, &a))
PREDICATE(overlaps, range_overlaps(&a, &b))
PREDICATE(extent_before, range_precedes(&a, &b))
PREDICATE(extent_after, range_precedes(&b, &a))
PREDICATE(extent_adjacent, neither_empty(&a, &b) && range_touches(&a, &b))
PREDICATE(extent_ends_no_later, neither_empty(&a, &b) && range_bound_cmp(&a.upper, &b.upper) <= 0)
PREDICATE(extent_starts_no_earlier,
          neither_empty(&a, &b) && range_bound_cmp(&a.lower, &b.lower) >= 0)

/* Set operations. */

static enum status not_contiguous(const char *operation, struct err *err)
{
    return err_set(err, ST_REJECT, SQLSTATE_DATA_EXCEPTION,
                   "result of range %s would not be contiguous", operation);
}

static enum status merge(FUNC_ARGS)
{
    struct range a = range_of(&args[0], mem), b = range_of(&args[1], mem);

    FUNC_UNUSED;
    if (!neither_empty(&a, &b))
        return range_make(args[0].type, a.empty ? b : a, mem, out, err);
    if (range_bound_cmp(&b.lower, &a.lower) <= 0)
        a.lower = b.lower;
    if (range_bound_cmp(&b.upper, &a.upper) >= 0)
        a.upper = b.upper;
    return range_make(args[0].type, a, mem, out, err);
}

static enum status unite(FUNC_ARGS)
{
    struct range a = range_of(&args[0], mem), b = range_of(&args[1], mem);

    if (neither_empty(&a, &b) && !range_overlaps(&a, &b) && !range_touches(&a, &b))
        return not_contiguous("union", err);
    return merge(env, args, n, mem, out, err);
}

static enum status intersection(FUNC_ARGS)
{
    struct range a = range_of(&args[0], mem), b = range_of(&args[1], mem);

    FUNC_UNUSED;
    a.empty = !range_overlaps(&a, &b);
    if (range_bound_cmp(&b.lower, &a.lower) > 0)
        a.lower = b.lower;
    if (range_bound_cmp(&b.upper, &a.upper) < 0)
        a.upper = b.upper;
    return range_make(args[0].type, a, mem, out, err);
}

static enum status difference(FUNC_ARGS)
{
    struct range a = range_of(&args[0], mem), b = range_of(&args[1], mem);
    bool rest_below = range_bound_cmp(&a.lower, &b.lower) < 0;
    bool rest_above = range_bound_cmp(&a.upper, &b.upper) > 0;

    FUNC_UNUSED;
    if (!range_overlaps(&a, &b))
        return range_make(args[0].type, a, mem, out, err);
    if (rest_below && rest_above)
        return not_contiguous("difference", err);
    if (rest_below)
        a.upper = range_bound_beyond(&b.lower);
    else if (rest_above)
        a.lower = range_bound_beyond(&b.upper);
    else
        a.empty = true;
    return range_make(args[0].type, a, mem, out, err);
}

#define MAKE(fname, n, R, E)                                                     \
    {                                                                            \
        .name = (fname), .n_args = (n), .args = {TYPE_##E, TYPE_##E, TYPE_TEXT}, \
        .result = TYPE_##R, .lax = true, .call = make_##R                        \
    }
#define FUNCTIONS(fname, R, E)                                                                    \
    MAKE(fname, 2, R, E), MAKE(fname, 3, R, E), FUNC_UNARY("lower", R, E, extent_lower),          \
        FUNC_UNARY("upper", R, E, extent_upper), FUNC_UNARY("isempty", R, BOOL, extent_is_empty), \
        FUNC_UNARY("lower_inc", R, BOOL, extent_lower_inc),                                       \
        FUNC_UNARY("upper_inc", R, BOOL, extent_upper_inc),                                       \
        FUNC_UNARY("lower_inf", R, BOOL, extent_lower_inf),                                       \
        FUNC_UNARY("upper_inf", R, BOOL, extent_upper_inf),                                       \
        FUNC_BINARY("range_merge", R, R, R, merge),
#define OPERATORS(fname, R, E)                                                                     \
    FUNC_BINARY("@>", R, R, BOOL, contains), FUNC_BINARY("@>", R, E, BOOL, contains),              \
        FUNC_BINARY("<@", R, R, BOOL, contained), FUNC_BINARY("<@", E, R, BOOL, contained),        \
        FUNC_BINARY("&&", R, R, BOOL, overlaps), FUNC_BINARY("-|-", R, R, BOOL, extent_adjacent),  \
        FUNC_BINARY("<<", R, R, BOOL, extent_before), FUNC_BINARY(">>", R, R, BOOL, extent_after), \
        FUNC_BINARY("&<", R, R, BOOL, extent_ends_no_later),                                       \
        FUNC_BINARY("&>", R, R, BOOL, extent_starts_no_earlier), FUNC_BINARY("+", R, R, R, unite), \
        FUNC_BINARY("*", R, R, R, intersection), FUNC_BINARY("-", R, R, R, difference),
#define EACH_RANGE(X)                      \
    X("int4range", INT4RANGE, INT4)        \
    X("int8range", INT8RANGE, INT8)        \
    X("numrange", NUMRANGE, NUMERIC)       \
    X("tsrange", TSRANGE, TIMESTAMP)       \
    X("tstzrange", TSTZRANGE, TIMESTAMPTZ) \
    X("daterange", DATERANGE, DATE)

/* The functions behind the operators. */
#define TYPE_R FUNC_RANGE
#define TYPE_E FUNC_ELEMENT

static const struct func functions[] = {
    EACH_RANGE(FUNCTIONS) FUNC_BINARY("range_contains", R, R, BOOL, contains),
    FUNC_BINARY("range_contains_elem", R, E, BOOL, contains),
    FUNC_BINARY("range_contained_by", R, R, BOOL, contained),
    FUNC_BINARY("elem_contained_by_range", E, R, BOOL, contained),
    FUNC_BINARY("range_overlaps", R, R, BOOL, overlaps),
    FUNC_BINARY("range_adjacent", R, R, BOOL, extent_adjacent),
    FUNC_BINARY("range_before", R, R, BOOL, extent_before),
    FUNC_BINARY("range_after", R, R, BOOL, extent_after),
    FUNC_BINARY("range_union", R, R, R, unite),
    FUNC_BINARY("range_intersect", R, R, R, intersection),
    FUNC_BINARY("range_minus", R, R, R, difference),
};
static const struct func operators[] = {EACH_RANGE(OPERATORS)};

const struct func_table func_range_table = {functions, sizeof functions / sizeof functions[0]};
const struct func_table oper_range_table = {operators, sizeof operators / sizeof operators[0]};
