/* json and jsonb made of other values. */
#include <ctype.h>
#include <string.h>

#include "sql/func/func_int.h"
#include "sql/func/func_json.h"
#include "sql/types/array.h"
#include "sql/types/cast.h"
#include "sql/types/hstore.h"
#include "sql/types/json.h"
#include "sql/types/record.h"

/* 2024-02-29T12:00:00+00:00 */
static void put_iso_time(const struct datum *d, struct bytes text, struct buf *out)
{
    size_t at = out->len;
    bool bc = text.len > 3 && memcmp(text.ptr + text.len - 3, " BC", 3) == 0;
    uint8_t *blank, *end;

    text.len -= bc ? 3 : 0;
    buf_put_u8(out, '"');
    buf_put(out, text.ptr, text.len);
    blank = memchr(out->ptr + at, ' ', out->len - at);
    if (blank != NULL && isdigit(out->ptr[at + 1]))
        *blank = 'T';
    end = out->ptr + out->len;
    if (d->type == TYPE_TIMESTAMPTZ && text.len > 3 && (end[-3] == '+' || end[-3] == '-'))
        buf_put(out, ":00", 3);
    buf_put(out, " BC", bc ? 3 : 0);
    buf_put_u8(out, '"');
}

/* Dates are in ISO's form, whatever DateStyle says. */
static struct bytes output(const struct datum *d, const struct func_env *env, struct arena *mem)
{
    if (type_info(d->type)->category != 'D')
        return datum_output(d, env, mem);
    return datum_output(d, &(struct func_env){.zone = env != NULL ? env->zone : NULL}, mem);
}

void json_put_key(const struct func_env *env, const struct datum *d, struct arena *mem,
                  struct buf *out)
{
    json_put_string(out, d->type == TYPE_BOOL ? bytes_str(d->b ? "true" : "false")
                                              : output(d, env, mem));
}

/* A json array for each dimension. between: what follows the commas of the outermost. */
static void put_array(const struct func_env *env, const struct datum *d, const char *between,
                      struct arena *mem, struct buf *out)
{
    struct array_iter it;
    struct datum array = *d, item;

    array.type = type_array_behind(d->type);
    array_open(&array, &it);
    for (size_t i = 0; array_next(&it, mem, &item); i++) {
        int begun = array_dims_begun(&it.shape, i);

        buf_put(out, "]]]]]]", i > 0 ? (size_t)begun : 0);
        buf_put(out, ",", i > 0);
        if (i > 0 && begun == it.shape.n_dims - 1)
            buf_put(out, between, strlen(between));
        buf_put(out, "[[[[[[", (size_t)begun);
        json_put_datum(env, &item, mem, out);
    }
    buf_put(out, "]]]]]]", (size_t)it.shape.n_dims);
    buf_put(out, "[]", it.n == 0 ? 2 : 0);
}

/* between: what follows each comma. */
static void put_record(const struct func_env *env, const struct datum *d, const char *between,
                       struct arena *mem, struct buf *out)
{
    struct record_iter it;
    struct record_field f;

    record_open(d, &it);
    buf_put_u8(out, '{');
    while (record_next(&it, mem, &f)) {
        buf_put(out, ",", it.at > 1);
        buf_put(out, between, it.at > 1 ? strlen(between) : 0);
        json_put_string(out, f.name);
        buf_put_u8(out, ':');
        json_put_datum(env, &f.value, mem, out);
    }
    buf_put_u8(out, '}');
}

/* An oid and its relatives are in the numeric category, but are strings in JSON. */
static bool is_number_type(enum sql_type t)
{
    return t == TYPE_INT2 || t == TYPE_INT4 || t == TYPE_INT8 || t == TYPE_FLOAT4 ||
           t == TYPE_FLOAT8 || t == TYPE_NUMERIC;
}

void json_put_datum(const struct func_env *env, const struct datum *d, struct arena *mem,
                    struct buf *out)
{
    struct bytes text;

    if (d->null) {
        buf_put(out, "null", 4);
        return;
    }
    if (d->type == TYPE_BOOL) {
        buf_put(out, d->b ? "true" : "false", d->b ? 4 : 5);
        return;
    }
    if (type_is_array(type_array_behind(d->type))) {
        put_array(env, d, "", mem, out);
        return;
    }
    if (type_is_row(d->type)) {
        put_record(env, d, "", mem, out);
        return;
    }
    if (d->type == TYPE_HSTORE) {
        hstore_put_json(d->s, false, out);
        return;
    }
    text = output(d, env, mem);
    if (d->type == TYPE_JSON || d->type == TYPE_JSONB ||
        (is_number_type(d->type) && isdigit(text.ptr[text.len - 1])))
        buf_put(out, text.ptr, text.len);
    else if (d->type == TYPE_TIMESTAMP || d->type == TYPE_TIMESTAMPTZ)
        put_iso_time(d, text, out);
    else
        json_put_string(out, text);
}

enum status json_put_made(enum sql_type t, const struct func_env *env, struct buf *made_take,
                          struct arena *mem, struct datum *out, struct err *err)
{
    struct datum d = {.type = t};
    enum status st = ST_OK;

    TRY(limit_value(env, mem, made_take->len, err));
    if (t == TYPE_JSONB) {
        TRY(json_normalize(buf_bytes(made_take), env, mem, &d.s, err));
    } else {
        TRY(json_check_depth(buf_bytes(made_take), err));
        d.s = arena_copy(mem, buf_bytes(made_take));
    }
    *out = d;
out:
    buf_fini(made_take);
    return st;
}

static enum status make_value(enum sql_type t, FUNC_ARGS)
{
    struct buf made = {0};

    FUNC_UNUSED;
    json_put_datum(env, &args[0], mem, &made);
    return json_put_made(t, env, &made, mem, out, err);
}

static enum status to_json(FUNC_ARGS)
{
    return make_value(TYPE_JSON, env, args, n, mem, out, err);
}

static enum status to_jsonb(FUNC_ARGS)
{
    return make_value(TYPE_JSONB, env, args, n, mem, out, err);
}

/* (array or record [, with line breaks]) */
static enum status whole_to_json(FUNC_ARGS)
{
    const char *between = n > 1 && args[1].b ? "\n " : "";
    struct buf made = {0};

    if (type_is_row(args[0].type))
        put_record(env, &args[0], between, mem, &made);
    else
        put_array(env, &args[0], between, mem, &made);
    return json_put_made(TYPE_JSON, env, &made, mem, out, err);
}

static enum status make_array(enum sql_type t, FUNC_ARGS)
{
    struct buf made = {0};

    buf_put_u8(&made, '[');
    for (size_t i = 0; i < n; i++) {
        if (i > 0)
            buf_put(&made, ", ", 2);
        json_put_datum(env, &args[i], mem, &made);
    }
    buf_put_u8(&made, ']');
    return json_put_made(t, env, &made, mem, out, err);
}

static enum status json_build_array(FUNC_ARGS)
{
    return make_array(TYPE_JSON, env, args, n, mem, out, err);
}

static enum status jsonb_build_array(FUNC_ARGS)
{
    return make_array(TYPE_JSONB, env, args, n, mem, out, err);
}

static enum status make_object(enum sql_type t, FUNC_ARGS)
{
    struct buf made = {0};

    if (n % 2 != 0)
        return err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE,
                       "argument list must have even number of elements");
    buf_put_u8(&made, '{');
    for (size_t i = 0; i < n; i += 2) {
        if (args[i].null) {
            buf_fini(&made);
            return err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE,
                           "argument %zu cannot be null", i + 1);
        }
        if (type_is_array(type_array_behind(args[i].type)) || type_is_row(args[i].type) ||
            args[i].type == TYPE_JSON || args[i].type == TYPE_JSONB) {
            buf_fini(&made);
            return err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE,
                           "key value must be scalar, not array, composite, or json");
        }
        if (i > 0)
            buf_put(&made, ", ", 2);
        json_put_key(env, &args[i], mem, &made);
        buf_put(&made, " : ", 3);
        json_put_datum(env, &args[i + 1], mem, &made);
    }
    buf_put_u8(&made, '}');
    return json_put_made(t, env, &made, mem, out, err);
}

static enum status json_build_object(FUNC_ARGS)
{
    return make_object(TYPE_JSON, env, args, n, mem, out, err);
}

static enum status jsonb_build_object(FUNC_ARGS)
{
    return make_object(TYPE_JSONB, env, args, n, mem, out, err);
}

/* The zone may show in times. */
#define TO_JSON(fname, a, r, fn)                                                                \
    {                                                                                           \
        .name = fname, .n_args = 1, .args = {a}, .result = TYPE_##r, .volatility = FUNC_STABLE, \
        .call = fn                                                                              \
    }
#define PRETTY(fname, a)                                                         \
    {                                                                            \
        .name = fname, .n_args = 2, .args = {a, TYPE_BOOL}, .result = TYPE_JSON, \
        .volatility = FUNC_STABLE, .call = whole_to_json                         \
    }
#define MAKE(fname, r, fn)                                                               \
    {                                                                                    \
        .name = fname, .n_args = 1, .args = {FUNC_ANY}, .result = TYPE_##r, .lax = true, \
        .variadic = true, .volatility = FUNC_STABLE, .call = fn                          \
    }

static const struct func table[] = {
    TO_JSON("array_to_json", FUNC_ARRAY, JSON, whole_to_json),
    PRETTY("array_to_json", FUNC_ARRAY),
    TO_JSON("row_to_json", TYPE_RECORD, JSON, whole_to_json),
    PRETTY("row_to_json", TYPE_RECORD),
    TO_JSON("to_json", FUNC_ELEMENT, JSON, to_json),
    TO_JSON("to_jsonb", FUNC_ELEMENT, JSONB, to_jsonb),
    MAKE("json_build_array", JSON, json_build_array),
    MAKE("jsonb_build_array", JSONB, jsonb_build_array),
    MAKE("json_build_object", JSON, json_build_object),
    MAKE("jsonb_build_object", JSONB, jsonb_build_object),
};

const struct func_table func_json_make_table = {table, sizeof table / sizeof table[0]};
