/* Arrays to text and back, and arrays of one value. */
#include <string.h>

#include "sql/func/func_int.h"
#include "sql/types/array.h"
#include "sql/types/cast.h"
#include "sql/types/type_ops.h"
#include "sql/types/utf8.h"

/* With two arguments NULLs are left out, with three they are the last one. */
static enum status array_to_string(FUNC_ARGS)
{
    bool show_null = n == 3 && !args[2].null, any = false;
    struct array_iter it;
    struct datum item;
    struct buf made = {0};
    enum status st = ST_OK;

    *out = datum_null(TYPE_TEXT);
    if (args[0].null || args[1].null)
        return ST_OK;
    array_open(&args[0], &it);
    while (array_next(&it, mem, &item)) {
        struct bytes text;

        if (item.null && !show_null)
            continue;
        text = item.null ? args[2].s : datum_output(&item, env, mem);
        buf_put(&made, args[1].s.ptr, any ? args[1].s.len : 0);
        buf_put(&made, text.ptr, text.len);
        any = true;
        TRY(limit_value(env, mem, made.len, err));
    }
    TRY(func_put_text(arena_copy(mem, buf_bytes(&made)), out));
out:
    buf_fini(&made);
    return st;
}

/* Where the next piece ends: at a separator, behind one character if there is none to look for, or at the end. */
static size_t piece_end(struct bytes text, size_t from, const struct datum *separator)
{
    const uint8_t *found;

    if (separator->null)
        return from + utf8_step(text, from);
    if (separator->s.len == 0)
        return text.len;
    found = memmem(text.ptr + from, text.len - from, separator->s.ptr, separator->s.len);
    return found == NULL ? text.len : (size_t)(found - text.ptr);
}

static enum status string_to_array(FUNC_ARGS)
{
    enum sql_type type = type_array_of(TYPE_TEXT);
    struct bytes text = args[0].s;
    struct buf items = {0};
    struct array_shape shape;
    size_t n_items = 0, at = 0, step = args[1].null ? 0 : args[1].s.len;
    uint64_t work = 0;
    bool more;
    enum status st = ST_OK;

    *out = datum_null(type);
    if (args[0].null)
        return ST_OK;
    more = text.len > 0;
    while (more) {
        size_t end = piece_end(text, at, &args[1]);
        struct datum piece = {.type = TYPE_TEXT, .s = bytes_of(text.ptr + at, end - at)};

        piece.null = n == 3 && !args[2].null && bytes_eq(piece.s, args[2].s);
        array_put(&items, &piece);
        n_items++;
        more = end < text.len;
        at = end + step;
        TRY(limit_work(env, &work, end - at + sizeof piece, err));
    }
    shape = array_shape_of(n_items);
    TRY(array_make(type, &shape, &items, env, mem, out, err));
out:
    buf_fini(&items);
    return st;
}

/* The numbers of a one-dimensional array of integers, as many as there may be dimensions. */
static enum status read_numbers(const struct datum *array, int32_t out[ARRAY_DIMS_MAX], int *out_n,
                                struct arena *mem, struct err *err)
{
    struct array_iter it;
    struct datum item;

    if (array->null)
        return err_set(err, ST_REJECT, SQLSTATE_NULL_VALUE_NOT_ALLOWED,
                       "dimension array or low bound array cannot be null");
    array_open(array, &it);
    if (it.shape.n_dims > 1)
        return err_set(err, ST_REJECT, SQLSTATE_ARRAY_SUBSCRIPT_ERROR,
                       "wrong number of array subscripts");
    if (it.n > ARRAY_DIMS_MAX)
        return err_set(err, ST_REJECT, SQLSTATE_PROGRAM_LIMIT_EXCEEDED,
                       "number of array dimensions (%zu) exceeds the maximum allowed (%d)", it.n,
                       ARRAY_DIMS_MAX);
    for (*out_n = 0; array_next(&it, mem, &item); (*out_n)++) {
        if (item.null)
            return err_set(err, ST_REJECT, SQLSTATE_NULL_VALUE_NOT_ALLOWED,
                           "dimension values cannot be null");
        out[*out_n] = (int32_t)item.i;
    }
    return ST_OK;
}

static enum status array_fill(FUNC_ARGS)
{
    struct array_shape shape = {.lower = {1, 1, 1, 1, 1, 1}};
    struct buf one = {0}, items = {0};
    int n_lower = 0;
    uint64_t work = 0;
    size_t count;
    enum status st = ST_OK;

    TRY(read_numbers(&args[1], shape.len, &shape.n_dims, mem, err));
    if (n == 3)
        TRY(read_numbers(&args[2], shape.lower, &n_lower, mem, err));
    if (n == 3 && n_lower != shape.n_dims)
        return err_set(err, ST_REJECT, SQLSTATE_ARRAY_SUBSCRIPT_ERROR,
                       "wrong number of array subscripts");
    TRY(array_count(&shape, &count, err));
    array_put(&one, &args[0]);
    TRY(limit_value(env, mem, count * one.len, err));
    for (size_t i = 0; i < count; i++) {
        buf_put(&items, one.ptr, one.len);
        TRY(limit_work(env, &work, one.len, err));
    }
    TRY(array_make(type_array_of(args[0].type), &shape, &items, env, mem, out, err));
out:
    buf_fini(&one);
    buf_fini(&items);
    return st;
}

enum status func_put_texts(struct func_names texts, const struct func_env *env, struct arena *mem,
                           struct datum *out, struct err *err)
{
    struct array_shape shape = array_shape_of(texts.n);
    struct buf items = {0};

    for (size_t i = 0; i < texts.n; i++) {
        struct datum item = func_text(texts.items[i]);

        array_put(&items, &item);
    }
    return array_make(TYPE_ARRAY_OF(TEXT), &shape, &items, env, mem, out, err);
}

#define T     TYPE_TEXT
#define INTS  TYPE_ARRAY_OF(INT4)
#define TEXTS TYPE_ARRAY_OF(TEXT)
#define FN(fname, n, a, b, c, r, how, fn)                                        \
    {                                                                            \
        .name = fname, .n_args = n, .args = {a, b, c}, .result = r, .lax = true, \
        .volatility = how, .call = fn                                            \
    }

static const struct func table[] = {
    FN("array_to_string", 2, FUNC_ARRAY, T, T, T, FUNC_STABLE, array_to_string),
    FN("array_to_string", 3, FUNC_ARRAY, T, T, T, FUNC_STABLE, array_to_string),
    FN("string_to_array", 2, T, T, T, TEXTS, FUNC_IMMUTABLE, string_to_array),
    FN("string_to_array", 3, T, T, T, TEXTS, FUNC_IMMUTABLE, string_to_array),
    FN("array_fill", 2, FUNC_ELEMENT, INTS, INTS, FUNC_ARRAY, FUNC_IMMUTABLE, array_fill),
    FN("array_fill", 3, FUNC_ELEMENT, INTS, INTS, FUNC_ARRAY, FUNC_IMMUTABLE, array_fill),
};

const struct func_table func_array_text_table = {table, sizeof table / sizeof table[0]};
