/*
 * jsonb_path_query and its like, @? and @@: what a path (sql/types/jsonpath.h) gives, as PostgreSQL has it.
 *
 * Items are pieces of jsonb text. In lax mode arrays are opened and scalars count as arrays where that helps, and what is not there gives nothing; in strict mode
 * both are errors. An error inside a predicate makes that unknown; elsewhere it ends the path, silently if the call says so.
 */
#include "sql/func/func_jsonpath.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "base/arena_array.h"
#include "base/text.h"
#include "sql/func/func_int.h"
#include "sql/types/json.h"
#include "sql/types/jsonpath.h"
#include "sql/types/numeric.h"
#include "sql/types/type_ops.h"

enum found { FOUND, NOTHING, FAILED };
enum truth { NO, YES, UNKNOWN };

struct items {
    struct bytes *items;
    size_t n, cap;
};

struct walk {
    const struct func_env *env;
    struct arena *mem;
    struct err *err;
    const struct datum *vars; /* NULL: there are none */
    struct bytes root, current;
    size_t array_size; /* whose subscript is computed */
    bool strict;
    bool forgives;  /* what is not there is no error */
    bool silent;    /* errors are not told */
    bool zoned;     /* the session's time zone may be asked */
    enum status st; /* other than ST_OK: an error that nothing hides */
    uint64_t work;
};

static enum found follow(struct walk *w, const struct jsonpath *p, struct bytes v,
                         struct items *out, bool opens);
static enum truth judge(struct walk *w, const struct jsonpath *p, struct bytes v);

/* A date or a time is a scalar, and none of json's. */
static enum json_kind kind_of(struct bytes v)
{
    return path_time_is(v) ? JSON_BOOL : json_kind(v);
}

static bool goes_on(struct walk *w, size_t bytes)
{
    if (w->st == ST_OK)
        w->st = limit_work(w->env, &w->work, bytes, w->err);
    if (w->st == ST_OK)
        w->st = limit_stack(w->err);
    if (w->st == ST_OK)
        w->st = limit_memory(w->mem, w->err);
    return w->st == ST_OK;
}

static enum found fail(struct walk *w, const char *sqlstate, const char *fmt, ...) MRD_PRINTF(3, 4);
static enum found fail(struct walk *w, const char *sqlstate, const char *fmt, ...)
{
    char text[200];
    va_list args;

    if (w->silent || w->st != ST_OK)
        return FAILED;
    va_start(args, fmt);
    (void)vsnprintf(text, sizeof text, fmt, args);
    va_end(args);
    w->st = err_set(w->err, ST_REJECT, sqlstate, "%s", text);
    return FAILED;
}

static void add(struct walk *w, struct items *to, struct bytes v)
{
    ARENA_RESERVE(w->mem, to->items, to->n, to->cap, 4);
    to->items[to->n++] = v;
}

/* What the rest of the path makes of an item. out NULL: whether there is one is all that is asked. */
static enum found go_on(struct walk *w, const struct jsonpath *p, struct bytes v, struct items *out)
{
    if (p->next != NULL)
        return follow(w, p->next, v, out, !w->strict);
    if (out != NULL)
        add(w, out, v);
    return FOUND;
}

/* Which levels below an item count. */
struct levels {
    uint32_t first, last;
    bool forgives;
};

/* What is in an array or an object, and deeper. p: asked of each; NULL: they are what is wanted. */
static enum found each(struct walk *w, const struct jsonpath *p, struct bytes v, struct items *out,
                       uint32_t level, const struct levels *l, bool opens)
{
    struct json_iter it = json_items(v);
    bool forgave = w->forgives;
    enum found got = NOTHING;

    while (level <= l->last && json_next(&it)) {
        bool leaf = kind_of(it.value) < JSON_ARRAY;

        if (!goes_on(w, it.value.len))
            return FAILED;
        if (level >= l->first || (l->first == JSONPATH_LEVEL_LAST && leaf)) {
            if (p == NULL && out == NULL)
                return FOUND;
            if (p == NULL) {
                add(w, out, it.value);
            } else {
                w->forgives = forgave || l->forgives;
                got = follow(w, p, it.value, out, opens);
                w->forgives = forgave;
            }
            if (got == FAILED || (got == FOUND && out == NULL))
                return got;
        }
        if (level < l->last && !leaf) {
            got = each(w, p, it.value, out, level + 1, l, opens);
            if (got == FAILED || (got == FOUND && out == NULL))
                return got;
        }
    }
    return got;
}

static const struct levels one_level = {1, 1, false};

/* The same step for each item of an array. */
static enum found each_item(struct walk *w, const struct jsonpath *p, struct bytes array,
                            struct items *out)
{
    return each(w, p, array, out, 1, &one_level, false);
}

/* All results; in lax mode arrays among them are opened. */
static enum found operand(struct walk *w, const struct jsonpath *p, struct bytes v, bool opens,
                          struct items *out)
{
    struct items all = {0};
    enum found got;

    if (w->strict || !opens)
        return follow(w, p, v, out, !w->strict);
    got = follow(w, p, v, &all, true);
    for (size_t i = 0; got != FAILED && i < all.n; i++) {
        if (kind_of(all.items[i]) == JSON_ARRAY)
            (void)each_item(w, NULL, all.items[i], out);
        else
            add(w, out, all.items[i]);
    }
    return got;
}

/* Inside a predicate. */
static enum found quiet_operand(struct walk *w, const struct jsonpath *p, struct bytes v,
                                bool opens, struct items *out)
{
    bool silent = w->silent;
    enum found got;

    w->silent = true;
    got = operand(w, p, v, opens, out);
    w->silent = silent;
    return got;
}

/* Numbers */

static const struct numeric *number_of(struct walk *w, struct bytes v)
{
    const struct numeric *n = NULL;

    if (kind_of(v) != JSON_NUMBER || numeric_from_text(v, w->mem, &n, NULL) != ST_OK)
        return NULL;
    return n;
}

static enum found number_failed(struct walk *w, const struct err *why)
{
    if (!w->silent)
        return fail(w, why->sqlstate, "%s", why->msg);
    return FAILED;
}

static enum status compute(enum jsonpath_kind op, const struct numeric *a, const struct numeric *b,
                           struct arena *mem, const struct numeric **out, struct err *err)
{
    switch ((int)op) {
    case JSONPATH_ADD:
        return numeric_add(a, b, mem, out, err);
    case JSONPATH_SUB:
        return numeric_sub(a, b, mem, out, err);
    case JSONPATH_MUL:
        return numeric_mul(a, b, mem, out, err);
    case JSONPATH_DIV:
        return numeric_div(a, b, mem, out, err);
    default:
        return numeric_mod(a, b, mem, out, err);
    }
}

static enum found binary(struct walk *w, const struct jsonpath *p, struct bytes v,
                         struct items *out)
{
    const struct numeric *n[2], *result;
    struct err why;

    for (int i = 0; i < 2; i++) {
        struct items side = {0};

        if (operand(w, i == 0 ? p->left : p->right, v, true, &side) == FAILED)
            return FAILED;
        n[i] = side.n == 1 ? number_of(w, side.items[0]) : NULL;
        if (n[i] == NULL)
            return fail(w, SQLSTATE_SINGLETON_SQL_JSON_ITEM_REQUIRED,
                        "%s operand of jsonpath operator %s is not a single numeric value",
                        i == 0 ? "left" : "right", jsonpath_word(p->kind));
    }
    if (compute(p->kind, n[0], n[1], w->mem, &result, &why) != ST_OK)
        return number_failed(w, &why);
    return go_on(w, p, numeric_text(result, w->mem), out);
}

static enum found unary(struct walk *w, const struct jsonpath *p, struct bytes v, struct items *out)
{
    struct items all = {0};
    enum found got = NOTHING;

    if (operand(w, p->left, v, true, &all) == FAILED)
        return FAILED;
    for (size_t i = 0; i < all.n; i++) {
        const struct numeric *n = number_of(w, all.items[i]);
        enum found one;

        if (n == NULL && out == NULL && p->next == NULL)
            continue;
        if (n == NULL)
            return fail(w, SQLSTATE_SQL_JSON_NUMBER_NOT_FOUND,
                        "operand of unary jsonpath operator %s is not a numeric value",
                        jsonpath_word(p->kind));
        n = p->kind == JSONPATH_MINUS ? numeric_neg(n, w->mem) : n;
        one = go_on(w, p, numeric_text(n, w->mem), out);
        if (one == FAILED || (one == FOUND && out == NULL))
            return one;
        got = one == FOUND ? FOUND : got;
    }
    return got;
}

/* .abs() .floor() .ceiling() */
static enum found round_number(struct walk *w, const struct jsonpath *p, struct bytes v,
                               struct items *out)
{
    const struct numeric *n = number_of(w, v);
    struct err why;

    if (n == NULL)
        return fail(w, SQLSTATE_NON_NUMERIC_SQL_JSON_ITEM,
                    "jsonpath item method .%s() can only be applied to a numeric value",
                    jsonpath_word(p->kind));
    if (p->kind == JSONPATH_ABS)
        n = numeric_abs(n, w->mem);
    else if (numeric_round(n, 0, p->kind == JSONPATH_FLOOR ? NUMERIC_FLOOR : NUMERIC_CEIL, w->mem,
                           &n, &why) != ST_OK)
        return number_failed(w, &why);
    return go_on(w, p, numeric_text(n, w->mem), out);
}

static enum found to_double(struct walk *w, const struct jsonpath *p, struct bytes v,
                            struct items *out)
{
    enum json_kind kind = kind_of(v);
    const struct numeric *n;
    struct datum d;
    struct bytes s = v;

    if (kind != JSON_NUMBER && kind != JSON_STRING)
        return fail(w, SQLSTATE_NON_NUMERIC_SQL_JSON_ITEM,
                    "jsonpath item method .double() can only be applied to a string or numeric "
                    "value");
    if (kind == JSON_STRING && json_unquote(v, w->mem, &s, NULL) != ST_OK)
        return FAILED;
    if (datum_from_text(TYPE_FLOAT8, s, w->mem, &d, NULL) != ST_OK || d.d - d.d != 0)
        return fail(w, SQLSTATE_NON_NUMERIC_SQL_JSON_ITEM,
                    kind == JSON_STRING
                        ? "string argument of jsonpath item method .double() is not a valid "
                          "representation of a double precision number"
                        : "numeric argument of jsonpath item method .double() is out of range for "
                          "type double precision");
    if (kind == JSON_NUMBER)
        return go_on(w, p, v, out);
    if (numeric_from_text(datum_text(&d, w->mem), w->mem, &n, NULL) != ST_OK)
        return FAILED;
    return go_on(w, p, numeric_text(n, w->mem), out);
}

static enum found to_datetime(struct walk *w, const struct jsonpath *p, struct bytes v,
                              struct items *out)
{
    struct err why;

    if (kind_of(v) != JSON_STRING || json_unquote(v, w->mem, &v, NULL) != ST_OK)
        return fail(w, SQLSTATE_INVALID_ARGUMENT_FOR_SQL_JSON_DATETIME_FUNCTION,
                    "jsonpath item method .datetime() can only be applied to a string");
    if (path_time_read(v, p->yes ? &p->text : NULL, w->mem, &v, &why) != ST_OK)
        return fail(w, why.sqlstate, "%s", why.msg);
    return go_on(w, p, v, out);
}

/* Subscripts */

static enum found subscript(struct walk *w, const struct jsonpath *p, struct bytes v, int64_t *out)
{
    const struct numeric *n = NULL;
    struct items all = {0};

    if (follow(w, p, v, &all, !w->strict) == FAILED)
        return FAILED;
    if (all.n == 1)
        n = number_of(w, all.items[0]);
    if (n == NULL)
        return fail(w, SQLSTATE_INVALID_SQL_JSON_SUBSCRIPT,
                    "jsonpath array subscript is not a single numeric value");
    if (numeric_round(n, 0, NUMERIC_TRUNC, w->mem, &n, NULL) != ST_OK ||
        numeric_to_int(n, "integer", INT32_MIN, INT32_MAX, out, NULL) != ST_OK)
        return fail(w, SQLSTATE_INVALID_SQL_JSON_SUBSCRIPT,
                    "jsonpath array subscript is out of integer range");
    return FOUND;
}

static enum found range(struct walk *w, const struct jsonpath *p, const struct jsonpath_range *r,
                        struct bytes v, struct items *out)
{
    bool array = kind_of(v) == JSON_ARRAY;
    struct json_iter it = array ? json_items(v) : (struct json_iter){0};
    enum found got = NOTHING;
    int64_t from, to;

    if (subscript(w, r->from, v, &from) == FAILED)
        return FAILED;
    to = from;
    if (r->to != NULL && subscript(w, r->to, v, &to) == FAILED)
        return FAILED;
    if (!w->forgives && (from < 0 || from > to || to >= (int64_t)w->array_size))
        return fail(w, SQLSTATE_INVALID_SQL_JSON_SUBSCRIPT,
                    "jsonpath array subscript is out of bounds");
    for (int64_t i = 0; i <= to && (array ? json_next(&it) : i == 0); i++) {
        if (!goes_on(w, it.value.len))
            return FAILED;
        if (i < from)
            continue;
        got = go_on(w, p, array ? it.value : v, out);
        if (got == FAILED || (got == FOUND && out == NULL))
            return got;
    }
    return got;
}

static enum found some_items(struct walk *w, const struct jsonpath *p, struct bytes v,
                             struct items *out)
{
    size_t around = w->array_size;
    enum found got = NOTHING;

    w->array_size = kind_of(v) == JSON_ARRAY ? json_count(v) : 1;
    for (size_t i = 0; i < p->n_items && got != FAILED && !(got == FOUND && out == NULL); i++)
        got = range(w, p, &p->items[i], v, out);
    w->array_size = around;
    return got;
}

/* Members */

static enum found member(struct walk *w, const struct jsonpath *p, struct bytes v,
                         struct items *out)
{
    struct bytes found;

    if (kind_of(v) != JSON_OBJECT)
        return w->forgives ? NOTHING
                           : fail(w, SQLSTATE_SQL_JSON_MEMBER_NOT_FOUND,
                                  "jsonpath member accessor can only be applied to an object");
    if (json_member(v, p->text, w->mem, &found))
        return go_on(w, p, found, out);
    return w->forgives ? NOTHING
                       : fail(w, SQLSTATE_SQL_JSON_MEMBER_NOT_FOUND,
                              "JSON object does not contain key \"%.*s\"", (int)p->text.len,
                              (const char *)p->text.ptr);
}

/* {"id": ..., "key": ..., "value": ...} for each. The id is the same for members of one object: where it begins in the whole. */
static enum found keyvalue(struct walk *w, const struct jsonpath *p, struct bytes v,
                           struct items *out)
{
    struct json_iter it = json_items(v);
    bool inside = v.ptr >= w->root.ptr && v.ptr < w->root.ptr + w->root.len;
    enum found got = NOTHING;

    if (kind_of(v) != JSON_OBJECT)
        return fail(w, SQLSTATE_SQL_JSON_OBJECT_NOT_FOUND,
                    "jsonpath item method .keyvalue() can only be applied to an object");
    while (json_next(&it)) {
        char *text =
            arena_printf(w->mem, "{\"id\": %zu, \"key\": %.*s, \"value\": %.*s}",
                         inside ? (size_t)(v.ptr - w->root.ptr) : 0, (int)it.key.len,
                         (const char *)it.key.ptr, (int)it.value.len, (const char *)it.value.ptr);

        if (!goes_on(w, it.value.len))
            return FAILED;
        got = go_on(w, p, bytes_str(text), out);
        if (got == FAILED || (got == FOUND && out == NULL))
            return got;
    }
    return got;
}

/* Predicates */

static enum truth truth_of(bool yes)
{
    return yes ? YES : NO;
}

static enum truth compare(struct walk *w, const struct jsonpath *p, struct bytes a, struct bytes b)
{
    enum json_kind ka = kind_of(a), kb = kind_of(b);
    struct bytes x, y;
    int c;

    if (ka != kb && (ka == JSON_NULL || kb == JSON_NULL))
        return truth_of(p->kind == JSONPATH_NOT_EQUAL);
    if (ka != kb || ka >= JSON_ARRAY || path_time_is(a) != path_time_is(b))
        return UNKNOWN;
    if (path_time_is(a)) {
        enum status st = path_time_cmp(a, b, w->zoned ? w->env : NULL, &c, w->err);

        w->st = st == ST_NOTFOUND ? ST_OK : st;
        if (st != ST_OK)
            return UNKNOWN;
    } else if (ka == JSON_NUMBER) {
        c = numeric_cmp(number_of(w, a), number_of(w, b));
    } else if (ka == JSON_STRING) {
        if (json_unquote(a, w->mem, &x, NULL) != ST_OK ||
            json_unquote(b, w->mem, &y, NULL) != ST_OK)
            return UNKNOWN;
        c = bytes_cmp(x, y);
    } else {
        c = bytes_cmp(a, b); /* false comes before true */
    }
    return truth_of(p->kind == JSONPATH_EQUAL        ? c == 0
                    : p->kind == JSONPATH_NOT_EQUAL  ? c != 0
                    : p->kind == JSONPATH_LESS       ? c < 0
                    : p->kind == JSONPATH_LESS_EQUAL ? c <= 0
                    : p->kind == JSONPATH_GREATER    ? c > 0
                                                     : c >= 0);
}

static enum truth test(struct walk *w, const struct jsonpath *p, struct bytes a, struct bytes b)
{
    struct bytes x, y;
    bool yes = false;

    if (p->kind != JSONPATH_STARTS_WITH && p->kind != JSONPATH_LIKE_REGEX)
        return compare(w, p, a, b);
    if (kind_of(a) != JSON_STRING || json_unquote(a, w->mem, &x, NULL) != ST_OK)
        return UNKNOWN;
    if (p->kind == JSONPATH_LIKE_REGEX) {
        w->st = func_regex_like(w->env, x, p->text, p->flags, w->mem, &yes, w->err);
        return truth_of(yes);
    }
    if (kind_of(b) != JSON_STRING || json_unquote(b, w->mem, &y, NULL) != ST_OK)
        return UNKNOWN;
    return truth_of(y.len <= x.len && memcmp(x.ptr, y.ptr, y.len) == 0);
}

/* Is it so for any of the items of one side with any of the other? */
static enum truth any_pair(struct walk *w, const struct jsonpath *p, struct bytes v)
{
    struct items left = {0}, right = {0};
    bool unknown = false, found = false;

    if (quiet_operand(w, p->left, v, true, &left) == FAILED)
        return UNKNOWN;
    if (p->right == NULL)
        add(w, &right, v); /* the pattern is a part of the path */
    else if (quiet_operand(w, p->right, v, p->kind != JSONPATH_STARTS_WITH, &right) == FAILED)
        return UNKNOWN;
    for (size_t i = 0; i < left.n && w->st == ST_OK; i++) {
        for (size_t k = 0; k < right.n; k++) {
            enum truth one =
                goes_on(w, left.items[i].len) ? test(w, p, left.items[i], right.items[k]) : UNKNOWN;

            if (one != NO && (w->strict ? one == UNKNOWN : one == YES))
                return one;
            unknown |= one == UNKNOWN;
            found |= one == YES;
        }
    }
    return found ? YES : unknown ? UNKNOWN : NO;
}

static enum truth exists(struct walk *w, const struct jsonpath *p, struct bytes v)
{
    struct items all = {0};
    enum found got = quiet_operand(w, p->left, v, false, w->strict ? &all : NULL);

    if (got == FAILED)
        return UNKNOWN;
    return truth_of(w->strict ? all.n > 0 : got == FOUND);
}

static enum truth judge(struct walk *w, const struct jsonpath *p, struct bytes v)
{
    enum truth a, b;

    if (!goes_on(w, 1))
        return UNKNOWN;
    switch ((int)p->kind) {
    case JSONPATH_AND:
    case JSONPATH_OR:
        a = judge(w, p->left, v);
        if (a == truth_of(p->kind == JSONPATH_OR))
            return a;
        b = judge(w, p->right, v);
        return b == truth_of(p->kind == JSONPATH_AND) ? a : b;
    case JSONPATH_NOT:
        a = judge(w, p->left, v);
        return a == UNKNOWN ? a : truth_of(a == NO);
    case JSONPATH_IS_UNKNOWN:
        return truth_of(judge(w, p->left, v) == UNKNOWN);
    case JSONPATH_EXISTS:
        return exists(w, p, v);
    default:
        return any_pair(w, p, v);
    }
}

static enum found filter(struct walk *w, const struct jsonpath *p, struct bytes v,
                         struct items *out)
{
    struct bytes around = w->current;
    enum truth yes;

    w->current = v;
    yes = judge(w, p->left, v);
    w->current = around;
    return yes == YES ? go_on(w, p, v, out) : NOTHING;
}

/* Steps */

static struct bytes quoted(struct walk *w, struct bytes s)
{
    struct buf text = {0};

    json_put_string(&text, s);
    return buf_finish_bytes(&text, w->mem);
}

static enum found variable(struct walk *w, const struct jsonpath *p, struct items *out)
{
    struct bytes v;

    if (w->vars != NULL && json_member(w->vars->s, p->text, w->mem, &v))
        return go_on(w, p, v, out);
    if (w->st == ST_OK) /* whoever is silent hears of it, too */
        w->st = err_set(w->err, ST_REJECT, SQLSTATE_UNDEFINED_OBJECT,
                        "could not find jsonpath variable \"%.*s\"", (int)p->text.len,
                        (const char *)p->text.ptr);
    return FAILED;
}

static enum found scalar(struct walk *w, const struct jsonpath *p, struct bytes v,
                         struct items *out)
{
    switch ((int)p->kind) {
    case JSONPATH_NULL:
        return go_on(w, p, bytes_str("null"), out);
    case JSONPATH_BOOL:
        return go_on(w, p, bytes_str(p->yes ? "true" : "false"), out);
    case JSONPATH_NUMBER:
        return go_on(w, p, p->text, out);
    case JSONPATH_STRING:
        return go_on(w, p, quoted(w, p->text), out);
    case JSONPATH_VARIABLE:
        return variable(w, p, out);
    case JSONPATH_ROOT:
        return go_on(w, p, w->root, out);
    case JSONPATH_CURRENT:
        return go_on(w, p, w->current, out);
    default: /* LAST */
        (void)v;
        return go_on(w, p, bytes_str(arena_printf(w->mem, "%lld", (long long)w->array_size - 1)),
                     out);
    }
}

static enum found size(struct walk *w, const struct jsonpath *p, struct bytes v, struct items *out)
{
    bool array = kind_of(v) == JSON_ARRAY;

    if (!array && w->strict)
        return w->forgives ? NOTHING
                           : fail(w, SQLSTATE_SQL_JSON_ARRAY_NOT_FOUND,
                                  "jsonpath item method .size() can only be applied to an array");
    return go_on(w, p, bytes_str(arena_printf(w->mem, "%zu", array ? json_count(v) : 1)), out);
}

static enum found type(struct walk *w, const struct jsonpath *p, struct bytes v, struct items *out)
{
    const char *name = path_time_is(v) ? path_time_type(v) : json_kind_name(json_kind(v));

    return go_on(w, p, quoted(w, bytes_str(name)), out);
}

/* [*], .* and [...] */
static enum found containers(struct walk *w, const struct jsonpath *p, struct bytes v,
                             struct items *out)
{
    bool keys = p->kind == JSONPATH_ANY_KEY;

    if (kind_of(v) == (keys ? JSON_OBJECT : JSON_ARRAY) && p->kind != JSONPATH_ITEMS)
        return each(w, p->next, v, out, 1, &one_level, !w->strict);
    if (p->kind == JSONPATH_ITEMS && (kind_of(v) == JSON_ARRAY || !w->strict))
        return some_items(w, p, v, out);
    if (!keys && !w->strict)
        return go_on(w, p, v, out);
    if (w->forgives)
        return NOTHING;
    return keys ? fail(w, SQLSTATE_SQL_JSON_OBJECT_NOT_FOUND,
                       "jsonpath wildcard member accessor can only be applied to an object")
                : fail(w, SQLSTATE_SQL_JSON_ARRAY_NOT_FOUND,
                       "jsonpath %sarray accessor can only be applied to an array",
                       p->kind == JSONPATH_ANY_ITEM ? "wildcard " : "");
}

static enum found any_level(struct walk *w, const struct jsonpath *p, struct bytes v,
                            struct items *out)
{
    const struct levels levels = {p->first, p->last, true};
    bool forgave = w->forgives;
    enum found got = NOTHING;

    if (p->first == 0) {
        w->forgives = true;
        got = go_on(w, p, v, out);
        w->forgives = forgave;
        if (got == FAILED || (got == FOUND && out == NULL))
            return got;
    }
    return kind_of(v) < JSON_ARRAY ? got : each(w, p->next, v, out, 1, &levels, !w->strict);
}

static enum found follow(struct walk *w, const struct jsonpath *p, struct bytes v,
                         struct items *out, bool opens)
{
    static const bool opens_arrays[JSONPATH_KEYVALUE + 1] = {
        [JSONPATH_KEY] = true,    [JSONPATH_ANY_KEY] = true,  [JSONPATH_FILTER] = true,
        [JSONPATH_ABS] = true,    [JSONPATH_FLOOR] = true,    [JSONPATH_CEILING] = true,
        [JSONPATH_DOUBLE] = true, [JSONPATH_DATETIME] = true, [JSONPATH_KEYVALUE] = true};
    static enum found (*const steps[])(struct walk *, const struct jsonpath *, struct bytes,
                                       struct items *) = {[JSONPATH_PLUS] = unary,
                                                          [JSONPATH_MINUS] = unary,
                                                          [JSONPATH_KEY] = member,
                                                          [JSONPATH_ANY_KEY] = containers,
                                                          [JSONPATH_ANY_ITEM] = containers,
                                                          [JSONPATH_ITEMS] = containers,
                                                          [JSONPATH_ANY_LEVEL] = any_level,
                                                          [JSONPATH_FILTER] = filter,
                                                          [JSONPATH_TYPE] = type,
                                                          [JSONPATH_SIZE] = size,
                                                          [JSONPATH_ABS] = round_number,
                                                          [JSONPATH_FLOOR] = round_number,
                                                          [JSONPATH_CEILING] = round_number,
                                                          [JSONPATH_DOUBLE] = to_double,
                                                          [JSONPATH_DATETIME] = to_datetime,
                                                          [JSONPATH_KEYVALUE] = keyvalue};

    if (!goes_on(w, 1))
        return FAILED;
    if (opens && opens_arrays[p->kind] && kind_of(v) == JSON_ARRAY)
        return each_item(w, p, v, out);
    if (p->kind < JSONPATH_OR)
        return scalar(w, p, v, out);
    if (p->kind <= JSONPATH_EXISTS) {
        enum truth yes = judge(w, p, v);

        return go_on(w, p, bytes_str(yes == UNKNOWN ? "null" : yes == YES ? "true" : "false"), out);
    }
    return p->kind < JSONPATH_PLUS ? binary(w, p, v, out) : steps[p->kind](w, p, v, out);
}

/* Calls: target, path[, vars[, silent]] */

enum manner { TOLD, QUIET, ZONED }; /* of errors; ZONED: told, and it may ask for the time zone */

struct call {
    struct walk w;
    struct jsonpath *path;
};

static enum status open_call(FUNC_ARGS, enum manner how, struct call *c)
{
    enum status st = ST_OK;

    (void)out;
    *c = (struct call){.w = {.env = env,
                             .mem = mem,
                             .err = err,
                             .vars = n > 2 ? &args[2] : NULL,
                             .root = json_trim(args[0].s),
                             .current = json_trim(args[0].s),
                             .zoned = how == ZONED,
                             .silent = n > 3 ? args[3].b : how == QUIET}};
    if (n > 2 && kind_of(args[2].s) != JSON_OBJECT)
        return err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE,
                       "\"vars\" argument is not an object");
    TRY(jsonpath_parse(args[1].s, mem, &c->w.strict, &c->path, err));
    c->w.forgives = !c->w.strict;
out:
    return st;
}

static enum status path_exists(enum manner how, FUNC_ARGS)
{
    struct items all = {0};
    struct call c;
    enum found got;
    enum status st = open_call(env, args, n, mem, out, err, how, &c);

    if (st != ST_OK)
        return st;
    got = follow(&c.w, c.path, c.w.root, c.w.strict ? &all : NULL, !c.w.strict);
    *out =
        got == FAILED ? datum_null(TYPE_BOOL) : datum_bool(c.w.strict ? all.n > 0 : got == FOUND);
    return c.w.st;
}

static enum status path_match(enum manner how, FUNC_ARGS)
{
    struct items all = {0};
    struct call c;
    enum json_kind kind;
    enum status st = open_call(env, args, n, mem, out, err, how, &c);

    if (st != ST_OK)
        return st;
    (void)follow(&c.w, c.path, c.w.root, &all, !c.w.strict);
    kind = all.n == 1 && !path_time_is(all.items[0]) ? kind_of(all.items[0]) : JSON_OBJECT;
    *out = kind == JSON_BOOL ? datum_bool(all.items[0].ptr[0] == 't') : datum_null(TYPE_BOOL);
    if (kind != JSON_BOOL && kind != JSON_NULL)
        (void)fail(&c.w, SQLSTATE_SINGLETON_SQL_JSON_ITEM_REQUIRED,
                   "single boolean result is expected");
    return c.w.st;
}

static enum status path_query(enum manner how, FUNC_ARGS)
{
    struct items all = {0};
    struct buf text = {0};
    struct call c;
    enum status st = ST_OK;

    TRY(open_call(env, args, n, mem, out, err, how, &c));
    (void)follow(&c.w, c.path, c.w.root, &all, !c.w.strict);
    TRY(c.w.st);
    buf_put_u8(&text, '[');
    for (size_t i = 0; i < all.n; i++) {
        buf_put(&text, ", ", i > 0 ? 2 : 0);
        all.items[i] = path_time_json(all.items[i], mem);
        buf_put(&text, all.items[i].ptr, all.items[i].len);
        TRY(limit_value(env, mem, text.len, err));
    }
    buf_put_u8(&text, ']');
    *out = (struct datum){.type = TYPE_JSONB, .s = arena_copy(mem, buf_bytes(&text))};
out:
    buf_fini(&text);
    return st;
}

static enum status path_first(enum manner how, FUNC_ARGS)
{
    struct items all = {0};
    struct call c;
    enum status st = open_call(env, args, n, mem, out, err, how, &c);

    if (st != ST_OK)
        return st;
    (void)follow(&c.w, c.path, c.w.root, &all, !c.w.strict);
    *out = all.n == 0 ? datum_null(TYPE_JSONB)
                      : (struct datum){.type = TYPE_JSONB, .s = path_time_json(all.items[0], mem)};
    return c.w.st;
}

static enum status path_query_array(enum manner how, FUNC_ARGS)
{
    enum status st = path_query(how, env, args, n, mem, out, err);

    return st == ST_OK && !out->null ? json_check_depth(out->s, err) : st;
}

#define CALL(fname, of, how)                         \
    enum status fname(FUNC_ARGS)                     \
    {                                                \
        return of(how, env, args, n, mem, out, err); \
    }
/* clang-format off */
static CALL(exists_told, path_exists, TOLD)
static CALL(exists_told_tz, path_exists, ZONED)
static CALL(exists_quiet, path_exists, QUIET)
static CALL(match_told, path_match, TOLD)
static CALL(match_told_tz, path_match, ZONED)
static CALL(match_quiet, path_match, QUIET)
static CALL(query_first, path_first, TOLD)
static CALL(query_first_tz, path_first, ZONED)
CALL(func_jsonpath_query, path_query, TOLD)
CALL(func_jsonpath_query_tz, path_query, ZONED)
static CALL(query_array, path_query_array, TOLD)
static CALL(query_array_tz, path_query_array, ZONED)
/* clang-format on */

#define OP(sign, fn)                                                                         \
    {                                                                                        \
        .name = sign, .n_args = 2, .args = {TYPE_JSONB, TYPE_JSONPATH}, .result = TYPE_BOOL, \
        .call = fn                                                                           \
    }

            static const struct func opers[] = {OP("@?", exists_quiet), OP("@@", match_quiet)};

const struct func_table oper_jsonpath_table = {opers, sizeof opers / sizeof opers[0]};

#define FORM(fname, r, fn, v, count)                                                    \
    {                                                                                   \
        .name = fname, .n_args = count,                                                 \
        .args = {TYPE_JSONB, TYPE_JSONPATH, TYPE_JSONB, TYPE_BOOL}, .result = TYPE_##r, \
        .volatility = v, .call = fn                                                     \
    }
#define FUNC(fname, r, fn, v) \
    FORM(fname, r, fn, v, 2), FORM(fname, r, fn, v, 3), FORM(fname, r, fn, v, 4)
#define BOTH(fname, r, fn) \
    FUNC(fname, r, fn, FUNC_IMMUTABLE), FUNC(fname "_tz", r, fn##_tz, FUNC_STABLE)

static const struct func table[] = {
    BOTH("jsonb_path_exists", BOOL, exists_told),
    BOTH("jsonb_path_match", BOOL, match_told),
    BOTH("jsonb_path_query_array", JSONB, query_array),
    BOTH("jsonb_path_query_first", JSONB, query_first),
};

const struct func_table func_jsonpath_table = {table, sizeof table / sizeof table[0]};
