/* Arrays made of values, and parts of them. */
#include <string.h>

#include "sql/func/func_array.h"
#include "sql/func/func_int.h"
#include "sql/types/array.h"

/* An outer dimension around arrays that have one shape; NULLs and empty ones only among themselves. */
static enum status nested_shape(const struct datum *args, size_t n, struct array_shape *out,
                                struct err *err)
{
    struct array_shape first = {0};
    bool empty = false;

    *out = (struct array_shape){0};
    for (size_t i = 0; i < n; i++) {
        struct array_iter it = {0};

        if (!args[i].null)
            array_open(&args[i], &it);
        empty |= it.shape.n_dims == 0;
        if (it.shape.n_dims > 0 && first.n_dims == 0)
            first = it.shape;
        if (it.shape.n_dims > 0 && array_shape_cmp(&first, &it.shape) != 0)
            empty = true;
    }
    if (first.n_dims == 0)
        return ST_OK;
    if (empty)
        return err_set(err, ST_REJECT, SQLSTATE_ARRAY_SUBSCRIPT_ERROR,
                       "multidimensional arrays must have array expressions with matching "
                       "dimensions");
    if (first.n_dims == ARRAY_DIMS_MAX)
        return err_set(err, ST_REJECT, SQLSTATE_PROGRAM_LIMIT_EXCEEDED,
                       "number of array dimensions (%d) exceeds the maximum allowed (%d)",
                       first.n_dims + 1, ARRAY_DIMS_MAX);
    *out = (struct array_shape){.n_dims = first.n_dims + 1, .len = {(int32_t)n}, .lower = {1}};
    memcpy(out->len + 1, first.len, (size_t)first.n_dims * sizeof *out->len);
    memcpy(out->lower + 1, first.lower, (size_t)first.n_dims * sizeof *out->lower);
    return ST_OK;
}

static enum status array_of(FUNC_ARGS)
{
    struct array_shape shape = array_shape_of(n);
    struct buf items = {0};
    enum status st = ST_OK;

    if (type_is_array(args[0].type))
        TRY(nested_shape(args, n, &shape, err));
    for (size_t i = 0; i < n; i++) {
        struct array_iter it;

        if (!type_is_array(args[i].type)) {
            array_put(&items, &args[i]);
        } else if (!args[i].null) {
            array_open(&args[i], &it);
            buf_put(&items, it.rest.ptr, rd_left(&it.rest));
        }
    }
    TRY(array_make(type_array_of(args[0].type), &shape, &items, env, mem, out, err));
out:
    buf_fini(&items);
    return st;
}

const struct func func_array_of = {.name = "ARRAY",
                                   .n_args = 1,
                                   .args = {FUNC_ANY},
                                   .lax = true,
                                   .variadic = true,
                                   .call = array_of};

static enum status array_item(FUNC_ARGS)
{
    struct array_iter it;
    struct datum item;
    size_t at = 0;
    bool inside;

    FUNC_UNUSED;
    array_open(&args[0], &it);
    inside = it.n > 0 && (size_t)it.shape.n_dims == n - 1;
    for (size_t i = 0; inside && i < n - 1; i++) {
        int64_t from_first = args[i + 1].i - it.shape.lower[i];

        inside = from_first >= 0 && from_first < it.shape.len[i];
        at = at * (size_t)it.shape.len[i] + (size_t)from_first;
    }
    item = datum_null(it.item);
    if (inside) {
        array_seek(&it, at, func_item_offsets(env));
        (void)array_next(&it, mem, &item);
    }
    *out = item;
    return ST_OK;
}

const struct func func_array_item = {
    .name = "[]", .n_args = 2, .args = {FUNC_ANY, TYPE_INT4}, .variadic = true, .call = array_item};

/* The part of the shape that the bounds leave; false if that is nothing. */
static bool cut_shape(const struct array_shape *all, const struct datum *bounds, size_t n,
                      struct array_shape *out)
{
    *out = *all;
    if (all->n_dims == 0 || n / 2 > (size_t)all->n_dims)
        return false;
    for (size_t i = 0; i < n / 2; i++) {
        int64_t first = all->lower[i], last = first + all->len[i] - 1;

        first = bounds[2 * i].i > first ? bounds[2 * i].i : first;
        last = bounds[2 * i + 1].i < last ? bounds[2 * i + 1].i : last;
        if (first > last)
            return false;
        out->lower[i] = (int32_t)first;
        out->len[i] = (int32_t)(last - first + 1);
    }
    return true;
}

static enum status array_slice(FUNC_ARGS)
{
    struct array_iter it;
    struct array_shape part;
    struct buf items = {0};

    array_open(&args[0], &it);
    if (!cut_shape(&it.shape, args + 1, n - 1, &part)) {
        *out = array_empty(args[0].type);
        return ST_OK;
    }
    while (it.at < it.n) {
        bool wanted = array_in_part(&it.shape, &part, it.at);
        struct bytes raw = array_next_raw(&it);

        buf_put(&items, raw.ptr, wanted ? raw.len : 0);
    }
    for (int i = 0; i < part.n_dims; i++)
        part.lower[i] = 1;
    return array_make(args[0].type, &part, &items, env, mem, out, err);
}

const struct func func_array_slice = {.name = "[:]",
                                      .n_args = 2,
                                      .args = {FUNC_ANY, TYPE_INT4},
                                      .variadic = true,
                                      .call = array_slice};

static enum status name_item(FUNC_ARGS)
{
    struct bytes s = args[0].s;
    bool there = args[1].i >= 0 && (size_t)args[1].i < s.len;

    FUNC_UNUSED;
    *out =
        (struct datum){.type = TYPE_CHAR, .s = bytes_of(there ? s.ptr + args[1].i : s.ptr, there)};
    return ST_OK;
}

const struct func func_name_item = {.name = "name_item",
                                    .n_args = 2,
                                    .args = {TYPE_NAME, TYPE_INT4},
                                    .result = TYPE_CHAR,
                                    .call = name_item};
