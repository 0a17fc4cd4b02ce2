/* Functions and operators of arrays. */
#include <string.h>

#include "sql/func/func_int.h"
#include "sql/types/array.h"
#include "sql/types/type_ops.h"

/* Looking at them */

static enum status array_ndims(FUNC_ARGS)
{
    struct array_iter it;

    FUNC_UNUSED;
    array_open(&args[0], &it);
    *out = (struct datum){.type = TYPE_INT4, .null = it.n == 0, .i = it.shape.n_dims};
    return ST_OK;
}

static enum status cardinality(FUNC_ARGS)
{
    struct array_iter it;

    FUNC_UNUSED;
    array_open(&args[0], &it);
    return func_put_int(TYPE_INT4, (int64_t)it.n, out);
}

static enum status array_dims(FUNC_ARGS)
{
    struct array_iter it;
    const char *text = "";

    FUNC_UNUSED;
    array_open(&args[0], &it);
    for (int i = 0; i < it.shape.n_dims; i++)
        text = arena_printf(mem, "%s[%d:%d]", text, it.shape.lower[i],
                            it.shape.lower[i] + it.shape.len[i] - 1);
    *out = (struct datum){.type = TYPE_TEXT, .null = it.n == 0, .s = bytes_str(text)};
    return ST_OK;
}

/* Of the dimension that the second argument says; NULL if there is none. */
static enum status measure(int32_t (*fn)(const struct array_shape *s, int dim), FUNC_ARGS)
{
    struct array_iter it;
    int64_t dim = args[1].i;

    FUNC_UNUSED;
    array_open(&args[0], &it);
    *out = datum_null(TYPE_INT4);
    return dim < 1 || dim > it.shape.n_dims
               ? ST_OK
               : func_put_int(TYPE_INT4, fn(&it.shape, (int)dim - 1), out);
}

static int32_t length_of(const struct array_shape *s, int dim)
{
    return s->len[dim];
}

static int32_t lower_of(const struct array_shape *s, int dim)
{
    return s->lower[dim];
}

static int32_t upper_of(const struct array_shape *s, int dim)
{
    return s->lower[dim] + s->len[dim] - 1;
}

static enum status array_length(FUNC_ARGS)
{
    return measure(length_of, env, args, n, mem, out, err);
}

static enum status array_lower(FUNC_ARGS)
{
    return measure(lower_of, env, args, n, mem, out, err);
}

static enum status array_upper(FUNC_ARGS)
{
    return measure(upper_of, env, args, n, mem, out, err);
}

/* Looking for items */

static enum status need_equality(enum sql_type item, struct err *err)
{
    return type_ops(item)->key_class != TYPE_UNKNOWN
               ? ST_OK
               : err_set(err, ST_REJECT, SQLSTATE_UNDEFINED_FUNCTION,
                         "could not identify an equality operator for type %s",
                         type_called(item).s);
}

static enum status need_one_dim(const struct array_iter *it, const char *what, struct err *err)
{
    return it->shape.n_dims <= 1
               ? ST_OK
               : err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                         "%s elements in multidimensional arrays is not supported", what);
}

/* NULLs are the same. */
static bool is_same(const struct datum *a, const struct datum *b)
{
    return a->null || b->null ? a->null == b->null : datum_cmp(a, b) == 0;
}

/* The subscript of the next item that is the second argument; false if there is none. */
static bool find_next(struct array_iter *it, const struct datum *wanted, struct arena *mem,
                      int64_t *out)
{
    struct datum item;

    while (array_next(it, mem, &item)) {
        *out = it->shape.lower[0] + (int64_t)it->at - 1;
        if (is_same(&item, wanted))
            return true;
    }
    return false;
}

static enum status array_position(FUNC_ARGS)
{
    struct array_iter it;
    int64_t at, from = n == 3 ? args[2].i : INT32_MIN;
    enum status st = ST_OK;

    FUNC_UNUSED;
    *out = datum_null(TYPE_INT4);
    if (args[0].null)
        return ST_OK;
    array_open(&args[0], &it);
    TRY(need_one_dim(&it, "searching for", err));
    if (n == 3 && args[2].null)
        return err_set(err, ST_REJECT, SQLSTATE_NULL_VALUE_NOT_ALLOWED,
                       "initial position must not be null");
    TRY(need_equality(it.item, err));
    while (find_next(&it, &args[1], mem, &at))
        if (at >= from)
            return func_put_int(TYPE_INT4, at, out);
out:
    return st;
}

static enum status array_positions(FUNC_ARGS)
{
    struct array_iter it;
    struct buf found = {0};
    struct datum at = {.type = TYPE_INT4};
    struct array_shape shape;
    size_t n_found = 0;
    enum status st = ST_OK;

    FUNC_UNUSED;
    *out = datum_null(type_array_of(TYPE_INT4));
    if (args[0].null)
        return ST_OK;
    array_open(&args[0], &it);
    TRY(need_one_dim(&it, "searching for", err));
    TRY(need_equality(it.item, err));
    while (find_next(&it, &args[1], mem, &at.i)) {
        array_put(&found, &at);
        n_found++;
    }
    shape = array_shape_of(n_found);
    TRY(array_make(type_array_of(TYPE_INT4), &shape, &found, env, mem, out, err));
out:
    return st;
}

/* Changing them */

static enum status one_dim_or_none(const struct array_iter *it, struct err *err)
{
    return it->shape.n_dims <= 1 ? ST_OK
                                 : err_set(err, ST_REJECT, SQLSTATE_DATA_EXCEPTION,
                                           "argument must be empty or one-dimensional array");
}

/* With one more item, at either end. NULL is as good as an empty array. */
static enum status add_item(const struct datum *array, const struct datum *item, bool first,
                            const struct func_env *env, struct arena *mem, struct datum *out,
                            struct err *err)
{
    struct array_iter it = {.shape = {.lower = {1}}};
    struct buf items = {0};
    enum status st = ST_OK;

    if (!array->null)
        array_open(array, &it);
    TRY(one_dim_or_none(&it, err));
    if (it.n == 0)
        it.shape = array_shape_of(1);
    else if ((int64_t)it.shape.lower[0] + ++it.shape.len[0] > INT32_MAX)
        return err_set(err, ST_REJECT, SQLSTATE_NUMERIC_VALUE_OUT_OF_RANGE, "integer out of range");
    if (first)
        array_put(&items, item);
    buf_put(&items, it.rest.ptr, it.rest.ptr == NULL ? 0 : rd_left(&it.rest));
    if (!first)
        array_put(&items, item);
    TRY(array_make(array->type, &it.shape, &items, env, mem, out, err));
out:
    return st;
}

static enum status array_append(FUNC_ARGS)
{
    FUNC_UNUSED;
    return add_item(&args[0], &args[1], false, env, mem, out, err);
}

static enum status array_prepend(FUNC_ARGS)
{
    FUNC_UNUSED;
    return add_item(&args[1], &args[0], true, env, mem, out, err);
}

/* The shape of both together: end to end, or one as an item of the other. */
static bool joined_shape(const struct array_shape *a, const struct array_shape *b,
                         struct array_shape *out)
{
    const struct array_shape *outer = a->n_dims >= b->n_dims ? a : b, *inner = outer == a ? b : a;
    int deeper = outer->n_dims - inner->n_dims;

    *out = *outer;
    if (deeper > 1)
        return false;
    out->len[0] += deeper == 1 ? 1 : inner->len[0];
    for (int i = deeper == 1 ? 0 : 1; i < inner->n_dims; i++) {
        if (inner->len[i] != outer->len[i + deeper] || inner->lower[i] != outer->lower[i + deeper])
            return false;
    }
    return true;
}

static enum status array_cat(FUNC_ARGS)
{
    struct array_iter a, b;
    struct array_shape shape;
    struct buf items = {0};

    FUNC_UNUSED;
    if (args[0].null || args[1].null) {
        *out = args[args[0].null];
        return ST_OK;
    }
    array_open(&args[0], &a);
    array_open(&args[1], &b);
    if (a.n == 0 || b.n == 0) {
        *out = args[a.n == 0];
        return ST_OK;
    }
    if (!joined_shape(&a.shape, &b.shape, &shape))
        return err_set(err, ST_REJECT, SQLSTATE_ARRAY_SUBSCRIPT_ERROR,
                       "cannot concatenate incompatible arrays");
    buf_put(&items, a.rest.ptr, rd_left(&a.rest));
    buf_put(&items, b.rest.ptr, rd_left(&b.rest));
    return array_make(args[0].type, &shape, &items, env, mem, out, err);
}

/* Items that are `old` are `new` from now on, or gone if that is no value. */
static enum status replace(const struct datum *array, const struct datum *old,
                           const struct datum *new, const struct func_env *env, struct arena *mem,
                           struct datum *out, struct err *err)
{
    struct array_iter it;
    struct buf items = {0};
    struct datum item;
    uint64_t work = 0;
    enum status st = ST_OK;

    array_open(array, &it);
    TRY(need_equality(it.item, err));
    while (array_next(&it, mem, &item)) {
        if (!is_same(&item, old))
            array_put(&items, &item);
        else if (new != NULL)
            array_put(&items, new);
        else
            it.shape.len[0]--;
        TRY(limit_work(env, &work, sizeof item, err));
    }
    TRY(array_make(array->type, &it.shape, &items, env, mem, out, err));
out:
    buf_fini(&items);
    return st;
}

static enum status array_remove(FUNC_ARGS)
{
    struct array_iter it;
    enum status st = ST_OK;

    FUNC_UNUSED;
    *out = args[0];
    if (args[0].null)
        return ST_OK;
    array_open(&args[0], &it);
    if (it.shape.n_dims > 1)
        return err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                       "removing elements from multidimensional arrays is not supported");
    TRY(replace(&args[0], &args[1], NULL, env, mem, out, err));
out:
    return st;
}

static enum status array_replace(FUNC_ARGS)
{
    FUNC_UNUSED;
    *out = args[0];
    return args[0].null ? ST_OK : replace(&args[0], &args[1], &args[2], env, mem, out, err);
}

static enum status trim_array(FUNC_ARGS)
{
    struct array_iter it;
    struct buf items = {0};
    int32_t rows;
    size_t kept;

    FUNC_UNUSED;
    array_open(&args[0], &it);
    rows = it.shape.n_dims > 0 ? it.shape.len[0] : 0;
    if (args[1].i < 0 || args[1].i > rows)
        return err_set(err, ST_REJECT, SQLSTATE_ARRAY_SUBSCRIPT_ERROR,
                       "number of elements to trim must be between 0 and %d", rows);
    kept = rows == 0 ? 0 : it.n / (size_t)rows * (size_t)(rows - args[1].i);
    it.shape.len[0] -= (int32_t)args[1].i;
    for (int i = 0; i < it.shape.n_dims; i++)
        it.shape.lower[i] = 1;
    while (it.at < kept) {
        struct bytes raw = array_next_raw(&it);

        buf_put(&items, raw.ptr, raw.len);
    }
    return array_make(args[0].type, &it.shape, &items, env, mem, out, err);
}

/* Sets: NULL equals nothing. */

static enum status has_item(const struct datum *array, const struct datum *wanted,
                            const struct func_env *env, struct arena *mem, uint64_t *io_work,
                            bool *out, struct err *err)
{
    struct array_iter it;
    struct datum item;

    array_open(array, &it);
    *out = false;
    while (!wanted->null && !*out && array_next(&it, mem, &item))
        *out = !item.null && datum_cmp(&item, wanted) == 0;
    return limit_work(env, io_work, it.at * sizeof item, err);
}

/* Does `array` have one, or all, of the items of `others`? */
static enum status has_items(const struct datum *array, const struct datum *others, bool all,
                             const struct func_env *env, struct arena *mem, struct datum *out,
                             struct err *err)
{
    struct array_iter it;
    struct datum item;
    uint64_t work = 0;
    bool has;
    enum status st = ST_OK;

    array_open(others, &it);
    TRY(need_equality(it.item, err));
    while (array_next(&it, mem, &item)) {
        TRY(has_item(array, &item, env, mem, &work, &has, err));
        if (has != all) {
            *out = datum_bool(has);
            return ST_OK;
        }
    }
    *out = datum_bool(all);
out:
    return st;
}

static enum status array_contains(FUNC_ARGS)
{
    FUNC_UNUSED;
    return has_items(&args[0], &args[1], true, env, mem, out, err);
}

static enum status array_contained(FUNC_ARGS)
{
    FUNC_UNUSED;
    return has_items(&args[1], &args[0], true, env, mem, out, err);
}

static enum status array_overlaps(FUNC_ARGS)
{
    FUNC_UNUSED;
    return has_items(&args[0], &args[1], false, env, mem, out, err);
}

#define F1(fname, a, r, fn)                                              \
    {                                                                    \
        .name = fname, .n_args = 1, .args = {a}, .result = r, .call = fn \
    }
#define F2(fname, a, b, r, fn)                                              \
    {                                                                       \
        .name = fname, .n_args = 2, .args = {a, b}, .result = r, .call = fn \
    }
/* These see NULLs. */
#define L2(fname, a, b, r, fn)                                                           \
    {                                                                                    \
        .name = fname, .n_args = 2, .args = {a, b}, .result = r, .lax = true, .call = fn \
    }
#define L3(fname, a, b, c, r, fn)                                                           \
    {                                                                                       \
        .name = fname, .n_args = 3, .args = {a, b, c}, .result = r, .lax = true, .call = fn \
    }
#define A   FUNC_ARRAY
#define CA  FUNC_COMPATIBLE_ARRAY
#define C   FUNC_COMPATIBLE
#define INT TYPE_INT4

static const struct func table[] = {
    F1("array_ndims", A, INT, array_ndims),
    F1("cardinality", A, INT, cardinality),
    F1("array_dims", A, TYPE_TEXT, array_dims),
    F2("array_length", A, INT, INT, array_length),
    F2("array_lower", A, INT, INT, array_lower),
    F2("array_upper", A, INT, INT, array_upper),
    F2("trim_array", A, INT, A, trim_array),
    L2("array_position", CA, C, INT, array_position),
    L3("array_position", CA, C, INT, INT, array_position),
    L2("array_positions", CA, C, TYPE_ARRAY_OF(INT4), array_positions),
    L2("array_append", CA, C, CA, array_append),
    L2("array_prepend", C, CA, CA, array_prepend),
    L2("array_cat", CA, CA, CA, array_cat),
    L2("array_remove", CA, C, CA, array_remove),
    L3("array_replace", CA, C, C, CA, array_replace),
    F2("arraycontains", A, A, TYPE_BOOL, array_contains),
    F2("arraycontained", A, A, TYPE_BOOL, array_contained),
    F2("arrayoverlap", A, A, TYPE_BOOL, array_overlaps),
};

const struct func_table func_array_table = {table, sizeof table / sizeof table[0]};

static const struct func operators[] = {
    L2("||", CA, C, CA, array_append),
    L2("||", C, CA, CA, array_prepend),
    L2("||", CA, CA, CA, array_cat),
    F2("@>", A, A, TYPE_BOOL, array_contains),
    F2("<@", A, A, TYPE_BOOL, array_contained),
    F2("&&", A, A, TYPE_BOOL, array_overlaps),
};

const struct func_table oper_array_table = {operators, sizeof operators / sizeof operators[0]};
