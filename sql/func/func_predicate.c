/* What stands behind OVERLAPS and SIMILAR TO; counting NULLs; translate(). */
#include <string.h>

#include "sql/func/func_int.h"
#include "sql/types/utf8.h"

/* OVERLAPS */

struct period {
    struct datum start, end; /* start is NULL only if both are */
};

/* Its two ends in any order, or its start and its length. */
static enum status period_of(const struct func_env *env, const struct datum *args,
                             struct arena *mem, struct period *out, struct err *err)
{
    const struct func *plus;
    enum status st = ST_OK;

    *out = (struct period){args[0], args[1]};
    if (args[1].type == TYPE_INTERVAL) {
        TRY(oper_resolve(NULL, "+", args[0].type, TYPE_INTERVAL, 0, &plus, err));
        TRY(func_call(plus, env, args, 2, mem, &out->end, err));
    }
    if (out->start.null || (!out->end.null && datum_cmp(&out->start, &out->end) > 0))
        *out = (struct period){out->end, out->start};
out:
    return st;
}

/* The later one must begin before the earlier one ends; the standard says where an end that is not known leaves that open. */
static enum status overlaps(FUNC_ARGS)
{
    struct period p[2];
    const struct period *early, *late;
    enum status st = ST_OK;

    (void)n;
    TRY(period_of(env, args, mem, &p[0], err));
    TRY(period_of(env, args + 2, mem, &p[1], err));
    *out = datum_null(TYPE_BOOL);
    if (p[0].start.null || p[1].start.null)
        return ST_OK;
    late = &p[datum_cmp(&p[0].start, &p[1].start) < 0];
    early = &p[late == &p[0]];
    if (early->end.null)
        return ST_OK;
    if (datum_cmp(&early->start, &late->start) == 0)
        *out = late->end.null ? *out : datum_bool(true);
    else if (datum_cmp(&late->start, &early->end) < 0)
        *out = datum_bool(true);
    else if (!late->end.null)
        *out = datum_bool(false);
out:
    return st;
}

/* SIMILAR TO */

static void put(struct buf *out, const char *text)
{
    buf_put(out, text, strlen(text));
}

static void put_similar(struct bytes c, bool *io_in_set, struct buf *out)
{
    uint8_t first = c.ptr[0];

    if (*io_in_set) {
        *io_in_set = first != ']';
        put(out, first == '\\' ? "\\" : "");
    } else if (first == '%' || first == '_' || first == '(') {
        put(out, first == '%' ? ".*" : first == '_' ? "." : "(?:");
        return;
    } else {
        *io_in_set = first == '[';
        put(out, strchr("\\.^$", first) != NULL ? "\\" : "");
    }
    buf_put(out, c.ptr, c.len);
}

/* (pattern [, escape]) as a regular expression for the whole text. */
static enum status similar_to_escape(FUNC_ARGS)
{
    struct bytes pattern = args[0].s, escape = n > 1 ? args[1].s : bytes_str("\\");
    struct buf made = {0};
    bool escaped = false, in_set = false;
    enum status st = ST_OK;

    if (utf8_count(escape) > 1)
        return err_set(err, ST_REJECT, SQLSTATE_INVALID_ESCAPE_SEQUENCE, "invalid escape string");
    TRY(limit_value(env, mem, 3 * pattern.len, err));
    put(&made, "^(?:");
    for (size_t at = 0; at < pattern.len;) {
        struct bytes rest = bytes_of(pattern.ptr + at, pattern.len - at);
        struct bytes c = bytes_of(rest.ptr, utf8_offset(rest, 1));

        at += c.len;
        if (escaped) {
            put(&made, "\\");
            buf_put(&made, c.ptr, c.len);
        } else if (!bytes_eq(c, escape)) {
            put_similar(c, &in_set, &made);
        }
        escaped = !escaped && bytes_eq(c, escape);
    }
    put(&made, ")$");
    st = func_put_text(arena_copy(mem, buf_bytes(&made)), out);
out:
    buf_fini(&made);
    return st;
}

/* Others */

static enum status num_nulls(FUNC_ARGS)
{
    int64_t nulls = 0;

    FUNC_UNUSED;
    for (size_t i = 0; i < n; i++)
        nulls += args[i].null;
    return func_put_int(TYPE_INT4, nulls, out);
}

static enum status num_nonnulls(FUNC_ARGS)
{
    enum status st = num_nulls(env, args, n, mem, out, err);

    out->i = (int64_t)n - out->i;
    return st;
}

/* Character number i; empty behind the last. */
static struct bytes character_at(struct bytes s, size_t i)
{
    size_t at = utf8_offset(s, i);

    s = bytes_of(s.ptr + at, s.len - at);
    return bytes_of(s.ptr, utf8_offset(s, 1));
}

/* (text, from, to): characters of `from` become those at their places in `to`, or go. */
static enum status translate(FUNC_ARGS)
{
    struct bytes rest = args[0].s, from = args[1].s;
    struct buf made = {0};
    uint64_t work = 0;
    enum status st = ST_OK;

    (void)n;
    while (rest.len > 0) {
        struct bytes c = character_at(rest, 0);
        const uint8_t *found = from.len == 0 ? NULL : memmem(from.ptr, from.len, c.ptr, c.len);

        rest = bytes_of(rest.ptr + c.len, rest.len - c.len);
        if (found != NULL)
            c = character_at(args[2].s, utf8_count(bytes_of(from.ptr, (size_t)(found - from.ptr))));
        buf_put(&made, c.ptr, c.len);
        TRY(limit_work(env, &work, from.len + 1, err));
        TRY(limit_value(env, mem, made.len, err));
    }
    st = func_put_text(arena_copy(mem, buf_bytes(&made)), out);
out:
    buf_fini(&made);
    return st;
}

#define PERIODS(t, a, b, v)                                                                      \
    {                                                                                            \
        .name = "overlaps", .n_args = 4, .args = {t, a, t, b}, .result = TYPE_BOOL, .lax = true, \
        .volatility = v, .call = overlaps                                                        \
    }
#define OVERLAPS(t, v)                                                 \
    PERIODS(t, t, t, FUNC_IMMUTABLE), PERIODS(t, t, TYPE_INTERVAL, v), \
        PERIODS(t, TYPE_INTERVAL, t, v), PERIODS(t, TYPE_INTERVAL, TYPE_INTERVAL, v)
#define TEXTS(fname, n)                                                         \
    {                                                                           \
        .name = #fname, .n_args = n, .args = {TYPE_TEXT, TYPE_TEXT, TYPE_TEXT}, \
        .result = TYPE_TEXT, .call = fname                                      \
    }
#define COUNT(fname)                                                                    \
    {                                                                                   \
        .name = #fname, .n_args = 2, .args = {FUNC_ANY, FUNC_ANY}, .result = TYPE_INT4, \
        .lax = true, .variadic = true, .call = fname                                    \
    }

static const struct func table[] = {
    OVERLAPS(TYPE_TIMESTAMPTZ, FUNC_STABLE),
    OVERLAPS(TYPE_TIMESTAMP, FUNC_IMMUTABLE),
    OVERLAPS(TYPE_TIME, FUNC_IMMUTABLE),
    PERIODS(TYPE_TIMETZ, TYPE_TIMETZ, TYPE_TIMETZ, FUNC_IMMUTABLE),
    TEXTS(similar_to_escape, 1),
    TEXTS(similar_to_escape, 2),
    TEXTS(translate, 3),
    COUNT(num_nulls),
    COUNT(num_nonnulls),
};

const struct func_table func_predicate_table = {table, sizeof table / sizeof table[0]};
