/* Between json and other values with parts: records filled from objects, objects made of arrays, objects without their nulls. */
#include "sql/func/func_int.h"
#include "sql/func/func_json.h"
#include "sql/func/func_rows.h"
#include "sql/types/cast.h"
#include "sql/types/composite.h"

/* Records from objects */

struct filling {
    const struct func_env *env;
    struct arena *mem;
    enum sql_type item;
    int32_t typmod;
    struct array_shape shape;
    struct buf items;
};

static enum status fill_value(const struct func_env *env, struct bytes json, int32_t typmod,
                              struct arena *mem, struct datum *io, struct err *err);

static enum status fill_record(const struct func_env *env, const struct datum *base,
                               struct bytes object, struct arena *mem, struct datum *out,
                               struct err *err);

static enum status bad_array(const char *why, struct err *err)
{
    return err_set(err, ST_REJECT, SQLSTATE_INVALID_TEXT_REPRESENTATION, "%s", why);
}

static enum status fill_dimension(struct filling *f, struct bytes json, int dim, struct err *err)
{
    struct json_iter it = json_items(json);
    struct datum item;
    enum status st = ST_OK;

    if (json_kind(json) != JSON_ARRAY)
        return bad_array("expected JSON array", err);
    if (json_count(json) != (size_t)f->shape.len[dim])
        return bad_array("malformed JSON array", err);
    while (json_next(&it)) {
        if (dim + 1 < f->shape.n_dims) {
            TRY(fill_dimension(f, it.value, dim + 1, err));
        } else {
            item = datum_null(f->item);
            TRY(fill_value(f->env, it.value, f->typmod, f->mem, &item, err));
            array_put(&f->items, &item);
        }
    }
out:
    return st;
}

/* The first item of each level says how many dimensions there are, and how long. */
static enum status fill_array(const struct func_env *env, struct bytes json, int32_t typmod,
                              struct arena *mem, struct datum *io, struct err *err)
{
    struct filling f = {.env = env, .mem = mem, .item = type_item_of(io->type), .typmod = typmod};
    struct bytes first = json;
    bool more = json_kind(json) == JSON_ARRAY;
    enum status st = ST_OK;

    for (; more; more = json_item(first, 0, NULL, &first) && json_kind(first) == JSON_ARRAY) {
        if (f.shape.n_dims == ARRAY_DIMS_MAX)
            return err_set(err, ST_REJECT, SQLSTATE_PROGRAM_LIMIT_EXCEEDED,
                           "number of array dimensions exceeds the maximum allowed (%d)",
                           ARRAY_DIMS_MAX);
        f.shape.lower[f.shape.n_dims] = 1;
        f.shape.len[f.shape.n_dims++] = (int32_t)json_count(first);
    }
    TRY(fill_dimension(&f, json, 0, err));
    if (f.items.len == 0)
        f.shape = array_shape_of(0);
    TRY(array_make(io->type, &f.shape, &f.items, env, mem, io, err));
out:
    buf_fini(&f.items);
    return st;
}

/* Reads an int2vector or oidvector through its text, which refuses nulls and nested arrays. */
static enum status fill_vector(const struct func_env *env, struct bytes json, struct arena *mem,
                               struct datum *io, struct err *err)
{
    struct json_iter it = json_items(json);
    struct buf text = {0};
    enum status st = ST_OK;

    while (json_next(&it)) {
        struct bytes item = it.value;

        if (json_kind(item) == JSON_STRING)
            TRY(json_unquote(item, mem, &item, err));
        buf_put(&text, item.ptr, item.len);
        buf_put_u8(&text, ' ');
    }
    TRY(datum_input(io->type, arena_copy(mem, buf_bytes(&text)), env, mem, io, err));
out:
    buf_fini(&text);
    return st;
}

/* *io has the type that is wanted. A string is read as that type's text, unless the type is json itself. */
static enum status fill_value(const struct func_env *env, struct bytes json, int32_t typmod,
                              struct arena *mem, struct datum *io, struct err *err)
{
    enum sql_type type = io->type;
    enum json_kind kind = json_kind(json);
    enum status st = ST_OK;

    if (type_is_composite(type) && kind != JSON_NULL && kind != JSON_STRING)
        return fill_record(env, io, json, mem, io, err);
    io->null = kind == JSON_NULL;
    if (io->null)
        return ST_OK;
    if (type_is_array(type) && kind != JSON_STRING)
        return fill_array(env, json, typmod, mem, io, err);
    if (type_array_behind(type) != type && kind == JSON_ARRAY)
        return fill_vector(env, json, mem, io, err);
    if (kind == JSON_STRING && type != TYPE_JSON && type != TYPE_JSONB)
        TRY(json_unquote(json, mem, &json, err));
    TRY(datum_input_typmod(type, typmod, json, env, mem, io, err));
    if (typmod_matters(type, typmod))
        TRY(typmod_apply(type, typmod, CAST_ASSIGNMENT, mem, io, err));
    TRY(limit_memory(mem, err));
out:
    return st;
}

enum status json_get_datum(const struct func_env *env, struct bytes json, struct arena *mem,
                           struct datum *io, struct err *err)
{
    if (io->type == TYPE_JSON || io->type == TYPE_JSONB) /* they have a null of their own */
        return datum_input(io->type, json, env, mem, io, err);
    return fill_value(env, json, -1, mem, io, err);
}

/* Fields that the object does not name stay as they are in `base`. */
static enum status fill_record(const struct func_env *env, const struct datum *base,
                               struct bytes object, struct arena *mem, struct datum *out,
                               struct err *err)
{
    size_t n;
    struct record_field *fields;
    struct bytes member;
    enum status st = ST_OK;

    if (json_kind(object) != JSON_OBJECT)
        return err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE,
                       "cannot make a record of a JSON %s", json_kind_name(json_kind(object)));
    if (base->null)
        TRY(composite_fields(base->type, env, mem, &fields, &n, err));
    else
        fields = record_fields(base, mem, &n);
    for (size_t i = 0; i < n; i++) {
        TRY(limit_time(env, err));
        if (json_member(object, fields[i].name, mem, &member))
            TRY(fill_value(env, member, fields[i].typmod, mem, &fields[i].value, err));
    }
    TRY(composite_make(base->type, fields, n, env, mem, out, err));
out:
    return st;
}

/* The arguments are ([base,] json, shape). */
static struct datum base_of(const struct datum *args, size_t n)
{
    struct datum base = n == 3 && !args[0].null ? args[0] : args[n - 1];

    base.type = args[n - 1].type;
    return base;
}

static enum status to_record(FUNC_ARGS)
{
    struct datum base = base_of(args, n);

    if (!args[n - 2].null)
        return fill_record(env, &base, args[n - 2].s, mem, out, err);
    *out = n == 3 && !args[0].null ? base : datum_null(base.type);
    return ST_OK;
}

static enum status to_records(ROWS_ARGS)
{
    const struct datum *json = &s->args[s->n_args - 2];
    struct datum base = base_of(s->args, s->n_args);

    if (json->null)
        return ST_NOTFOUND;
    if (s->n_rows == 0 && json_kind(json->s) != JSON_ARRAY)
        return err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE,
                       "cannot call %s on a non-array", s->func->name);
    if (s->n_rows == 0)
        s->json = json_items(json->s);
    if (!json_next(&s->json))
        return ST_NOTFOUND;
    return fill_record(s->env, &base, s->json.value, mem, out, err);
}

/* Objects from arrays */

static enum status bad_shape(const char *why, struct err *err)
{
    return err_set(err, ST_REJECT, SQLSTATE_ARRAY_SUBSCRIPT_ERROR, "%s", why);
}

static enum status check_pairs(const struct array_iter *keys, const struct array_iter *values,
                               struct err *err)
{
    int n_dims = keys->shape.n_dims;

    if (values != keys && (n_dims > 1 || n_dims != values->shape.n_dims))
        return bad_shape("wrong number of array subscripts", err);
    if (values != keys)
        return keys->n == values->n ? ST_OK : bad_shape("mismatched array dimensions", err);
    if (n_dims > 2)
        return bad_shape("wrong number of array subscripts", err);
    if (n_dims == 2 && keys->shape.len[1] != 2)
        return bad_shape("array must have two columns", err);
    return keys->n % 2 == 0 ? ST_OK : bad_shape("array must have even number of elements", err);
}

/* (keys, values), or one array that has them in turns. */
static enum status make_object(enum sql_type type, FUNC_ARGS)
{
    struct array_iter its[2], *keys = &its[0], *values = &its[n - 1];
    struct datum key, value;
    struct buf made = {0};
    enum status st = ST_OK;

    for (size_t i = 0; i < n; i++)
        array_open(&args[i], &its[i]);
    TRY(check_pairs(keys, values, err));
    buf_put_u8(&made, '{');
    while (array_next(keys, mem, &key) && array_next(values, mem, &value)) {
        if (key.null)
            TRY(err_set(err, ST_REJECT, SQLSTATE_NULL_VALUE_NOT_ALLOWED,
                        "null value not allowed for object key"));
        buf_put(&made, ", ", made.len > 1 ? 2 : 0);
        json_put_string(&made, key.s);
        buf_put(&made, " : ", 3);
        json_put_datum(env, &value, mem, &made);
    }
    buf_put_u8(&made, '}');
    TRY(json_put_made(type, env, &made, mem, out, err));
out:
    buf_fini(&made);
    return st;
}

static enum status json_object(FUNC_ARGS)
{
    return make_object(TYPE_JSON, env, args, n, mem, out, err);
}

static enum status jsonb_object(FUNC_ARGS)
{
    return make_object(TYPE_JSONB, env, args, n, mem, out, err);
}

static enum status strip_nulls(FUNC_ARGS)
{
    struct buf made = {0};

    (void)n;
    if (json_check(args[0].s, err) != ST_OK) /* functions can build deeper ones than can be read */
        return ST_REJECT;
    json_put_stripped(&made, args[0].s);
    return json_put_made(args[0].type, env, &made, mem, out, err);
}

#define SHAPED(fname, n, ...)                                                                 \
    .name = fname, .n_args = n, .args = {__VA_ARGS__}, .result = TYPE_RECORD, .shaped = true, \
    .lax = true, .volatility = FUNC_STABLE
#define TEXTS TYPE_ARRAY_OF(TEXT)
/* clang-format off */
#define BOTH(prefix, t, object)                                                                         \
    {SHAPED(prefix "_to_record", 1, t), .call = to_record},                                             \
    {SHAPED(prefix "_populate_record", 2, TYPE_RECORD, t), .call = to_record},                          \
    {SHAPED(prefix "_to_recordset", 1, t), .gives_rows = true, .next = to_records},                     \
    {SHAPED(prefix "_populate_recordset", 2, TYPE_RECORD, t), .gives_rows = true, .next = to_records},  \
    {.name = prefix "_object", .n_args = 1, .args = {TEXTS}, .result = t, .call = object},              \
    {.name = prefix "_object", .n_args = 2, .args = {TEXTS, TEXTS}, .result = t, .call = object}
/* clang-format on */

static const struct func table[] = {
    BOTH("json", TYPE_JSON, json_object),
    BOTH("jsonb", TYPE_JSONB, jsonb_object),
    {.name = "json_strip_nulls",
     .n_args = 1,
     .args = {TYPE_JSON},
     .result = TYPE_JSON,
     .call = strip_nulls},
};

const struct func_table func_json_record_table = {table, sizeof table / sizeof table[0]};
