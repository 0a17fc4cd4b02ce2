/* jsonb changed: || - #- and jsonb_set and its like. Each makes a text that is brought into its normal form. */
#include <stdlib.h>
#include <string.h>

#include "sql/func/func_int.h"
#include "sql/func/func_json.h"
#include "sql/types/array.h"
#include "sql/types/json.h"
#include "sql/types/type_ops.h"

static enum status put_jsonb(const struct func_env *env, struct buf *text_take, struct arena *mem,
                             struct datum *out, struct err *err)
{
    struct datum d = {.type = TYPE_JSONB};
    enum status st = ST_OK;

    TRY(limit_value(env, mem, text_take->len, err));
    TRY(json_normalize(buf_bytes(text_take), env, mem, &d.s, err));
    *out = d;
out:
    buf_fini(text_take);
    return st;
}

static enum status reject(struct err *err, const char *why)
{
    return err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE, "%s", why);
}

static void put_bytes(struct buf *out, struct bytes s)
{
    buf_put(out, s.ptr, s.len);
}

/* An item or a member behind others. */
static void put_item(struct buf *out, const struct json_iter *it, struct bytes value)
{
    uint8_t before = out->ptr[out->len - 1];

    if (before != '[' && before != '{')
        buf_put(out, ", ", 2);
    if (it->object) {
        put_bytes(out, it->key);
        buf_put(out, ": ", 2);
    }
    put_bytes(out, value);
}

/* Two objects are one with the members of both, the second's winning; all else is items of one array. */
static enum status concat(FUNC_ARGS)
{
    bool objects = json_kind(args[0].s) == JSON_OBJECT && json_kind(args[1].s) == JSON_OBJECT;
    struct buf text = {0};

    FUNC_UNUSED;
    buf_put_u8(&text, objects ? '{' : '[');
    for (int i = 0; i < 2; i++) {
        struct json_iter it = json_items(args[i].s), plain = {0};

        if (!objects && json_kind(args[i].s) != JSON_ARRAY) {
            put_item(&text, &plain, args[i].s);
            continue;
        }
        while (json_next(&it))
            put_item(&text, &it, it.value);
    }
    buf_put_u8(&text, objects ? '}' : ']');
    return put_jsonb(env, &text, mem, out, err);
}

static int by_bytes(const void *a, const void *b)
{
    return bytes_cmp(*(const struct bytes *)a, *(const struct bytes *)b);
}

/* Removes the members with these keys, or these strings of an array. */
static enum status remove_named(const struct func_env *env, struct bytes json,
                                struct json_path keys, struct arena *mem, struct datum *out,
                                struct err *err)
{
    struct bytes *quoted = arena_alloc(mem, (keys.n + 1) * sizeof *quoted);
    struct json_iter it = json_items(json);
    struct buf text = {0};

    if (json_kind(json) < JSON_ARRAY)
        return reject(err, "cannot delete from scalar");
    for (size_t i = 0; i < keys.n; i++) {
        json_put_string(&text, keys.items[i]);
        quoted[i] = arena_copy(mem, buf_bytes(&text));
        buf_reset(&text);
    }
    qsort(quoted, keys.n, sizeof *quoted, by_bytes);
    buf_put_u8(&text, it.object ? '{' : '[');
    while (json_next(&it))
        if (bsearch(it.object ? &it.key : &it.value, quoted, keys.n, sizeof *quoted, by_bytes) ==
            NULL)
            put_item(&text, &it, it.value);
    buf_put_u8(&text, it.object ? '}' : ']');
    return put_jsonb(env, &text, mem, out, err);
}

static enum status remove_key(FUNC_ARGS)
{
    struct bytes key = args[1].s;

    FUNC_UNUSED;
    return remove_named(env, args[0].s, (struct json_path){.items = &key, .n = 1}, mem, out, err);
}

/* What changes a value takes an array of one dimension. */
static enum status flat_path(const struct datum *array, struct arena *mem, struct json_path *out,
                             struct err *err)
{
    struct array_iter it;

    array_open(array, &it);
    if (it.shape.n_dims > 1)
        return err_set(err, ST_REJECT, SQLSTATE_ARRAY_SUBSCRIPT_ERROR,
                       "wrong number of array subscripts");
    *out = json_path(array, mem);
    return ST_OK;
}

static enum status remove_keys(FUNC_ARGS)
{
    struct json_path keys = {0};
    enum status st = flat_path(&args[1], mem, &keys, err);

    FUNC_UNUSED;
    return st == ST_OK ? remove_named(env, args[0].s, keys, mem, out, err) : st;
}

static enum status remove_item(FUNC_ARGS)
{
    struct json_iter it = json_items(args[0].s);
    int64_t at = args[1].i;
    struct buf text = {0};

    FUNC_UNUSED;
    if (json_kind(args[0].s) < JSON_ARRAY)
        return reject(err, "cannot delete from scalar");
    if (it.object)
        return reject(err, "cannot delete from object using integer index");
    if (at < 0)
        at += (int64_t)json_count(args[0].s);
    buf_put_u8(&text, '[');
    for (int64_t i = 0; json_next(&it); i++)
        if (i != at)
            put_item(&text, &it, it.value);
    buf_put_u8(&text, ']');
    return put_jsonb(env, &text, mem, out, err);
}

/* Changes at the end of a path. */

enum edit {
    EDIT_SET,
    EDIT_SET_EXISTING,
    EDIT_INSERT_BEFORE,
    EDIT_INSERT_AFTER,
    EDIT_REMOVE,
    EDIT_ASSIGN /* j[k] = v: also creates the path, and pads arrays with nulls */
};

struct change {
    enum edit edit;
    const struct json_path *path;
    struct bytes value;
    const struct func_env *env;
    struct arena *mem;
    struct err *err;
};

static enum status change_at(const struct change *c, size_t level, struct bytes v, struct buf *out);

/* Appends an item that the path names but the value lacks. What is to be in it starts empty. */
static enum status add_item(const struct change *c, size_t level, const struct json_iter *it,
                            struct buf *out)
{
    int64_t index;

    if (level + 1 == c->path->n) {
        put_item(out, it, c->value);
        return ST_OK;
    }
    put_item(out, it, bytes_str(""));
    return change_at(c, level + 1,
                     bytes_str(json_path_index(c->path->items[level + 1], &index) ? "[]" : "{}"),
                     out);
}

/* The item that the path names: changed, replaced or gone. */
static enum status change_item(const struct change *c, size_t level, const struct json_iter *it,
                               struct buf *out)
{
    if (level + 1 < c->path->n) {
        put_item(out, it, bytes_str(""));
        return change_at(c, level + 1, it->value, out);
    }
    if (it->object && (c->edit == EDIT_INSERT_BEFORE || c->edit == EDIT_INSERT_AFTER))
        return reject(c->err, "cannot replace existing key");
    if (c->edit == EDIT_INSERT_AFTER)
        put_item(out, it, it->value);
    if (c->edit != EDIT_REMOVE)
        put_item(out, it, c->value);
    if (c->edit == EDIT_INSERT_BEFORE)
        put_item(out, it, it->value);
    return ST_OK;
}

static bool adds_at(const struct change *c, size_t level)
{
    return c->edit == EDIT_ASSIGN ||
           (level + 1 == c->path->n && c->edit != EDIT_REMOVE && c->edit != EDIT_SET_EXISTING);
}

static enum status change_array(const struct change *c, size_t level, struct bytes v,
                                struct buf *out)
{
    struct json_iter it = json_items(v);
    struct bytes item = c->path->items[level];
    int64_t at, n = (int64_t)json_count(v);
    bool adds = adds_at(c, level);
    enum status st = ST_OK;

    if (!json_path_index(item, &at))
        return err_set(c->err, ST_REJECT, SQLSTATE_INVALID_TEXT_REPRESENTATION,
                       "path element at position %zu is not an integer: \"%.*s\"", level + 1,
                       (int)item.len, (const char *)item.ptr);
    at = at < 0 ? at + n : at;
    if (at < 0 && c->edit == EDIT_ASSIGN)
        return err_set(c->err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE,
                       "path element at position %zu is out of range: %.*s", level + 1,
                       (int)item.len, (const char *)item.ptr);
    if (at < 0 && adds)
        put_item(out, &it, c->value);
    for (int64_t i = 0; json_next(&it); i++) {
        if (i == at)
            TRY(change_item(c, level, &it, out));
        else
            put_item(out, &it, it.value);
    }
    if (c->edit == EDIT_ASSIGN && at > n)
        TRY(limit_room(c->mem, (size_t)(at - n) * strlen("null, "), c->err));
    for (int64_t i = n; c->edit == EDIT_ASSIGN && i < at; i++)
        put_item(out, &it, bytes_str("null"));
    if (at >= n && adds)
        st = add_item(c, level, &it, out);
out:
    return st;
}

static enum status change_object(const struct change *c, size_t level, struct bytes v,
                                 struct buf *out)
{
    struct json_iter it = json_items(v), added = {.object = true};
    struct buf key = {0};
    bool found = false;
    enum status st = ST_OK;

    json_put_string(&key, c->path->items[level]);
    while (json_next(&it)) {
        if (bytes_eq(it.key, buf_bytes(&key))) {
            found = true;
            TRY(change_item(c, level, &it, out));
        } else {
            put_item(out, &it, it.value);
        }
    }
    added.key = buf_bytes(&key);
    if (!found && adds_at(c, level))
        st = add_item(c, level, &added, out);
out:
    buf_fini(&key);
    return st;
}

/* Calls itself for each level of the value, of which there are JSON_DEPTH_MAX at most. */
static enum status change_at(const struct change *c, size_t level, struct bytes v, struct buf *out)
{
    bool object = json_kind(v) == JSON_OBJECT;
    enum status st;

    if (json_kind(v) < JSON_ARRAY && c->edit == EDIT_ASSIGN)
        return reject(c->err, "cannot replace existing key");
    if (json_kind(v) < JSON_ARRAY) {
        put_bytes(out, v); /* the path ends here */
        return ST_OK;
    }
    TRY(limit_count(c->env, v.len, c->err)); /* each level reads all below it */
    buf_put_u8(out, object ? '{' : '[');
    st = object ? change_object(c, level, v, out) : change_array(c, level, v, out);
    buf_put_u8(out, object ? '}' : ']');
out:
    return st;
}

static enum status change(enum edit edit, struct bytes value, FUNC_ARGS)
{
    struct json_path path = {0};
    struct change c = {edit, &path, value, env, mem, err};
    struct buf text = {0};
    enum status st = flat_path(&args[1], mem, &path, err);

    (void)n;
    if (st != ST_OK)
        return st;
    if (json_kind(args[0].s) < JSON_ARRAY)
        return reject(err, edit == EDIT_REMOVE ? "cannot delete path in scalar"
                                               : "cannot set path in scalar");
    if (path.has_null)
        return err_set(err, ST_REJECT, SQLSTATE_NULL_VALUE_NOT_ALLOWED, "path element is null");
    if (path.n == 0 ||
        (json_count(args[0].s) == 0 && (edit == EDIT_REMOVE || edit == EDIT_SET_EXISTING))) {
        *out = args[0];
        return ST_OK;
    }
    st = change_at(&c, 0, args[0].s, &text);
    if (st == ST_OK)
        return put_jsonb(env, &text, mem, out, err);
    buf_fini(&text);
    return st;
}

static enum status remove_path(FUNC_ARGS)
{
    return change(EDIT_REMOVE, (struct bytes){0}, env, args, n, mem, out, err);
}

static enum status set_path(FUNC_ARGS)
{
    return change(n == 4 && !args[3].b ? EDIT_SET_EXISTING : EDIT_SET, args[2].s, env, args, n, mem,
                  out, err);
}

/* jsonb_set(), with a word for what an SQL NULL as the new value means. */
static enum status set_path_lax(FUNC_ARGS)
{
    struct bytes how = n == 5 ? args[4].s : bytes_str("use_json_null");
    struct datum plain[4] = {args[0], args[1], args[2], n > 3 ? args[3] : datum_bool(true)};

    if (plain[0].null || plain[1].null || plain[3].null) {
        *out = datum_null(TYPE_JSONB);
        return ST_OK;
    }
    if (n == 5 && args[4].null)
        how = bytes_str("");
    else if (!plain[2].null)
        return set_path(env, plain, 4, mem, out, err);
    if (bytes_eq(how, bytes_str("use_json_null"))) {
        plain[2] = (struct datum){.type = TYPE_JSONB, .s = bytes_str("null")};
        return set_path(env, plain, 4, mem, out, err);
    }
    if (bytes_eq(how, bytes_str("delete_key")))
        return remove_path(env, plain, 2, mem, out, err);
    if (bytes_eq(how, bytes_str("raise_exception")))
        return err_set(err, ST_REJECT, SQLSTATE_NULL_VALUE_NOT_ALLOWED,
                       "JSON value must not be null");
    if (!bytes_eq(how, bytes_str("return_target")))
        return err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE,
                       "null_value_treatment must be \"delete_key\", \"return_target\", "
                       "\"use_json_null\", or \"raise_exception\"");
    *out = plain[0];
    return ST_OK;
}

static enum status insert_path(FUNC_ARGS)
{
    return change(n == 4 && args[3].b ? EDIT_INSERT_AFTER : EDIT_INSERT_BEFORE, args[2].s, env,
                  args, n, mem, out, err);
}

static enum status assign(FUNC_ARGS)
{
    enum { FIRST_KEY = 3 };
    struct json_path path = {arena_alloc(mem, n * sizeof *path.items), n - FIRST_KEY, false};
    struct change c = {EDIT_ASSIGN, &path, args[2].null ? bytes_str("null") : args[2].s,
                       env,         mem,   err};
    struct buf text = {0};
    enum status st;

    for (size_t i = 0; i < path.n; i++) {
        if (args[FIRST_KEY + i].null)
            return err_set(err, ST_REJECT, SQLSTATE_NULL_VALUE_NOT_ALLOWED,
                           "jsonb subscript in assignment must not be null");
        path.items[i] = args[FIRST_KEY + i].s;
    }
    st = change_at(&c, 0, args[0].null ? args[1].s : args[0].s, &text);
    if (st == ST_OK)
        return put_jsonb(env, &text, mem, out, err);
    buf_fini(&text);
    return st;
}

const struct func func_jsonb_assign = {.name = "[]=",
                                       .n_args = 4,
                                       .args = {TYPE_JSONB, TYPE_JSONB, TYPE_JSONB, TYPE_TEXT},
                                       .result = TYPE_JSONB,
                                       .lax = true,
                                       .variadic = true,
                                       .call = assign};

static enum status strip_nulls(FUNC_ARGS)
{
    struct buf text = {0};

    FUNC_UNUSED;
    json_put_stripped(&text, args[0].s);
    return put_jsonb(env, &text, mem, out, err);
}

static void put_line(struct buf *out, int indent)
{
    buf_put_u8(out, '\n');
    for (int i = 0; i < indent; i++)
        buf_put(out, "    ", 4);
}

/* Indentation can make the text thousands of times as long as the value. */
static enum status put_pretty(const struct func_env *env, struct bytes v, const struct arena *mem,
                              struct buf *out, struct err *err)
{
    int indent = 0;
    uint64_t work = 0;
    enum status st = ST_OK;

    for (struct json_walk w = {.rest = v}; json_step(&w);) {
        if (json_closes(&w)) {
            put_line(out, --indent);
        } else if (indent > 0) {
            json_put_lead(out, &(struct json_walk){.token = w.token});
            put_line(out, indent);
        }
        if (w.key.len > 0) {
            put_bytes(out, w.key);
            buf_put(out, ": ", 2);
        }
        put_bytes(out, w.token);
        indent += !json_closes(&w) && json_kind(w.token) >= JSON_ARRAY;
        TRY(limit_value(env, mem, out->len, err));
        TRY(limit_work(env, &work, out->len - work, err));
    }
out:
    return st;
}

static enum status pretty(FUNC_ARGS)
{
    struct buf text = {0};
    enum status st;

    FUNC_UNUSED;
    st = put_pretty(env, args[0].s, mem, &text, err);
    if (st == ST_OK)
        st = func_put_text(arena_copy(mem, buf_bytes(&text)), out);
    buf_fini(&text);
    return st;
}

#define OP(sign, b, fn)                                                                  \
    {                                                                                    \
        .name = sign, .n_args = 2, .args = {TYPE_JSONB, TYPE_##b}, .result = TYPE_JSONB, \
        .call = fn                                                                       \
    }
#define SET(fname, n, fn)                                                                       \
    {                                                                                           \
        .name = fname, .n_args = n,                                                             \
        .args = {TYPE_JSONB, TYPE_ARRAY_OF(TEXT), TYPE_JSONB, TYPE_BOOL}, .result = TYPE_JSONB, \
        .call = fn                                                                              \
    }
#define SET_LAX(n)                                                                   \
    {                                                                                \
        .name = "jsonb_set_lax", .n_args = n,                                        \
        .args = {TYPE_JSONB, TYPE_ARRAY_OF(TEXT), TYPE_JSONB, TYPE_BOOL, TYPE_TEXT}, \
        .result = TYPE_JSONB, .lax = true, .call = set_path_lax                      \
    }

static const struct func opers[] = {
    OP("||", JSONB, concat),
    OP("-", TEXT, remove_key),
    OP("-", INT4, remove_item),
    OP("-", ARRAY_OF(TEXT), remove_keys),
    OP("#-", ARRAY_OF(TEXT), remove_path),
};

const struct func_table oper_json_edit_table = {opers, sizeof opers / sizeof opers[0]};

static const struct func table[] = {
    OP("jsonb_concat", JSONB, concat),
    SET("jsonb_set", 3, set_path),
    SET("jsonb_set", 4, set_path),
    SET_LAX(3),
    SET_LAX(4),
    SET_LAX(5),
    SET("jsonb_insert", 3, insert_path),
    SET("jsonb_insert", 4, insert_path),
    {.name = "jsonb_strip_nulls",
     .n_args = 1,
     .args = {TYPE_JSONB},
     .result = TYPE_JSONB,
     .call = strip_nulls},
    {.name = "jsonb_pretty",
     .n_args = 1,
     .args = {TYPE_JSONB},
     .result = TYPE_TEXT,
     .call = pretty},
};

const struct func_table func_json_edit_table = {table, sizeof table / sizeof table[0]};
