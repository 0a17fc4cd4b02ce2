/* Parts of json and jsonb: -> ->> #> #>> @> ? and the functions that look into them. */
#include "sql/func/func_json.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "sql/func/func_int.h"
#include "sql/limits.h"
#include "sql/types/array.h"
#include "sql/types/json.h"
#include "sql/types/type_ops.h"

struct json_path json_path(const struct datum *array, struct arena *mem)
{
    struct array_iter it;
    struct json_path path = {0};
    struct datum item;

    array_open(array, &it);
    path.items = arena_alloc(mem, (it.n + 1) * sizeof *path.items);
    while (array_next(&it, mem, &item)) {
        if (item.null)
            path.has_null = true;
        else
            path.items[path.n++] = item.s;
    }
    return path;
}

bool json_path_index(struct bytes item, int64_t *out)
{
    char s[24], *end;

    if (item.len == 0 || item.len >= sizeof s)
        return false;
    memcpy(s, item.ptr, item.len);
    s[item.len] = '\0';
    errno = 0;
    *out = strtoll(s, &end, 10);
    return *end == '\0' && errno == 0;
}

/* Parts. */

/* As text: a string without its quotes, and null as NULL. */
static enum status put_part(bool text, enum sql_type t, struct bytes v, struct arena *mem,
                            struct datum *out, struct err *err)
{
    struct datum d = {.type = text ? TYPE_TEXT : t, .s = v};
    enum status st = ST_OK;

    if (text && json_kind(v) == JSON_STRING)
        TRY(json_unquote(json_trim(v), mem, &d.s, err));
    d.null = text && json_kind(v) == JSON_NULL;
    *out = d;
out:
    return st;
}

static enum status get_part(bool text, FUNC_ARGS)
{
    enum sql_type t = args[0].type;
    struct bytes v;
    bool found = args[1].type == TYPE_TEXT
                     ? json_member(args[0].s, args[1].s, mem, &v)
                     : json_item(args[0].s, args[1].i, func_item_offsets(env), &v);

    FUNC_UNUSED;
    if (!found && args[1].type != TYPE_TEXT && t == TYPE_JSONB &&
        (args[1].i == 0 || args[1].i == -1) &&
        json_kind(args[0].s) < JSON_ARRAY) { /* a scalar is an array of one there */
        v = args[0].s;
        found = true;
    }
    if (found)
        return put_part(text, t, v, mem, out, err);
    *out = datum_null(text ? TYPE_TEXT : t);
    return ST_OK;
}

static enum status get(FUNC_ARGS)
{
    return get_part(false, env, args, n, mem, out, err);
}

static enum status get_text(FUNC_ARGS)
{
    return get_part(true, env, args, n, mem, out, err);
}

static enum status follow(const struct func_env *env, bool text, const struct datum *from,
                          const struct json_path *path, struct arena *mem, struct datum *out,
                          struct err *err)
{
    struct bytes v = from->s;

    for (size_t i = 0; i < path->n; i++) {
        enum status st = limit_count(env, v.len, err); /* each level reads all below it */
        int64_t at;
        bool found;

        if (st != ST_OK)
            return st;
        found = json_kind(v) == JSON_ARRAY
                    ? json_path_index(path->items[i], &at) && json_item(v, at, NULL, &v)
                    : json_member(v, path->items[i], mem, &v);
        if (!found) {
            *out = datum_null(text ? TYPE_TEXT : from->type);
            return ST_OK;
        }
    }
    return put_part(text, from->type, v, mem, out, err);
}

static enum status get_path_part(bool text, FUNC_ARGS)
{
    struct json_path path = json_path(&args[1], mem);

    FUNC_UNUSED;
    if (!path.has_null)
        return follow(env, text, &args[0], &path, mem, out, err);
    *out = datum_null(text ? TYPE_TEXT : args[0].type);
    return ST_OK;
}

static enum status get_path(FUNC_ARGS)
{
    return get_path_part(false, env, args, n, mem, out, err);
}

static enum status get_path_text(FUNC_ARGS)
{
    return get_path_part(true, env, args, n, mem, out, err);
}

static enum status extract_part(bool text, FUNC_ARGS)
{
    struct json_path path = {arena_alloc(mem, n * sizeof *path.items), n - 1, false};

    FUNC_UNUSED;
    for (size_t i = 1; i < n; i++)
        path.items[i - 1] = args[i].s;
    return follow(env, text, &args[0], &path, mem, out, err);
}

static enum status extract_path(FUNC_ARGS)
{
    return extract_part(false, env, args, n, mem, out, err);
}

static enum status extract_path_text(FUNC_ARGS)
{
    return extract_part(true, env, args, n, mem, out, err);
}

/* Questions. */

static enum status contains_json(const struct func_env *env, struct bytes a, struct bytes b,
                                 struct datum *out, struct err *err)
{
    bool yes = false;
    enum status st = json_contains(env, a, b, &yes, err);

    if (st == ST_OK)
        *out = datum_bool(yes);
    return st;
}

static enum status contains(FUNC_ARGS)
{
    FUNC_UNUSED;
    return contains_json(env, args[0].s, args[1].s, out, err);
}

static enum status contained(FUNC_ARGS)
{
    FUNC_UNUSED;
    return contains_json(env, args[1].s, args[0].s, out, err);
}

/* A key of an object, or a string of an array or by itself. */
static bool has_key(struct bytes v, struct bytes key, struct arena *mem)
{
    struct json_iter it = json_items(v);
    struct bytes s;

    if (json_kind(v) == JSON_STRING)
        return json_unquote(v, mem, &s, NULL) == ST_OK && bytes_eq(s, key);
    while (json_next(&it)) {
        struct bytes quoted = it.object ? it.key : it.value;

        if (json_kind(quoted) == JSON_STRING && json_unquote(quoted, mem, &s, NULL) == ST_OK &&
            bytes_eq(s, key))
            return true;
    }
    return false;
}

static enum status exists(FUNC_ARGS)
{
    FUNC_UNUSED;
    *out = datum_bool(has_key(args[0].s, args[1].s, mem));
    return ST_OK;
}

static enum status exists_of(bool all, FUNC_ARGS)
{
    struct json_path keys = json_path(&args[1], mem);
    uint64_t work = 0;
    bool yes = all;
    enum status st = ST_OK;

    FUNC_UNUSED;
    for (size_t i = 0; i < keys.n && yes == all; i++) {
        TRY(limit_work(env, &work, args[0].s.len, err));
        yes = has_key(args[0].s, keys.items[i], mem);
    }
    *out = datum_bool(yes);
out:
    return st;
}

static enum status exists_any(FUNC_ARGS)
{
    return exists_of(false, env, args, n, mem, out, err);
}

static enum status exists_all(FUNC_ARGS)
{
    return exists_of(true, env, args, n, mem, out, err);
}

static enum status type_of(FUNC_ARGS)
{
    FUNC_UNUSED;
    return func_put_text(bytes_str(json_kind_name(json_kind(args[0].s))), out);
}

static enum status array_length(FUNC_ARGS)
{
    enum json_kind kind = json_kind(args[0].s);

    FUNC_UNUSED;
    if (kind != JSON_ARRAY)
        return err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE,
                       kind == JSON_OBJECT ? "cannot get array length of a non-array"
                                           : "cannot get array length of a scalar");
    return func_put_int(TYPE_INT4, (int64_t)json_count(args[0].s), out);
}

#define OP(sign, a, b, r, fn)                                                                   \
    {                                                                                           \
        .name = sign, .n_args = 2, .args = {TYPE_##a, TYPE_##b}, .result = TYPE_##r, .call = fn \
    }
#define GET(t)                                                                                \
    OP("->", t, TEXT, t, get), OP("->", t, INT4, t, get), OP("->>", t, TEXT, TEXT, get_text), \
        OP("->>", t, INT4, TEXT, get_text), OP("#>", t, ARRAY_OF(TEXT), t, get_path),         \
        OP("#>>", t, ARRAY_OF(TEXT), TEXT, get_path_text)

static const struct func opers[] = {
    GET(JSON),
    GET(JSONB),
    OP("@>", JSONB, JSONB, BOOL, contains),
    OP("<@", JSONB, JSONB, BOOL, contained),
    OP("?", JSONB, TEXT, BOOL, exists),
    OP("?|", JSONB, ARRAY_OF(TEXT), BOOL, exists_any),
    OP("?&", JSONB, ARRAY_OF(TEXT), BOOL, exists_all),
};

const struct func_table oper_json_table = {opers, sizeof opers / sizeof opers[0]};

#define ONE(fname, t, r, fn)                                                           \
    {                                                                                  \
        .name = fname, .n_args = 1, .args = {TYPE_##t}, .result = TYPE_##r, .call = fn \
    }
#define PATH(fname, t, r, fn)                                                        \
    {                                                                                \
        .name = fname, .n_args = 2, .args = {TYPE_##t, TYPE_TEXT}, .variadic = true, \
        .result = TYPE_##r, .call = fn                                               \
    }

static const struct func table[] = {
    ONE("json_typeof", JSON, TEXT, type_of),
    ONE("jsonb_typeof", JSONB, TEXT, type_of),
    ONE("json_array_length", JSON, INT4, array_length),
    ONE("jsonb_array_length", JSONB, INT4, array_length),
    OP("jsonb_contains", JSONB, JSONB, BOOL, contains),
    OP("jsonb_contained", JSONB, JSONB, BOOL, contained),
    OP("jsonb_exists", JSONB, TEXT, BOOL, exists),
    OP("jsonb_exists_any", JSONB, ARRAY_OF(TEXT), BOOL, exists_any),
    OP("jsonb_exists_all", JSONB, ARRAY_OF(TEXT), BOOL, exists_all),
    PATH("json_extract_path", JSON, JSON, extract_path),
    PATH("jsonb_extract_path", JSONB, JSONB, extract_path),
    PATH("json_extract_path_text", JSON, TEXT, extract_path_text),
    PATH("jsonb_extract_path_text", JSONB, TEXT, extract_path_text),
};

const struct func_table func_json_table = {table, sizeof table / sizeof table[0]};
