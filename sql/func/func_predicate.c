/* What stands behind OVERLAPS and SIMILAR TO; counting NULLs; translate(). */
#include <string.h>

#include "base/text.h"
#include "sql/func/func_int.h"
#include "sql/func/like.h"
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

/* The position within a bracket expression, in which % and _ stand for themselves. */
struct brackets {
    unsigned depth;                                  /* 2 within [[:alpha:]]; 0 outside */
    enum { AT_START, AFTER_CARET, AFTER_MEMBER } at; /* only after a member does ] close it */
};

static void put_similar(struct bytes c, struct brackets *set, struct buf *out)
{
    uint8_t first = c.ptr[0];

    if (set->depth > 0) {
        set->depth += first == '[';
        set->depth -= first == ']' && set->at == AFTER_MEMBER;
        set->at = first == '^' && set->at == AT_START ? AFTER_CARET : AFTER_MEMBER;
        buf_put_str(out, first == '\\' ? "\\" : "");
    } else if (first == '%' || first == '_' || first == '(') {
        buf_put_str(out, first == '%' ? ".*" : first == '_' ? "." : "(?:");
        return;
    } else {
        *set = (struct brackets){.depth = first == '[', .at = AT_START};
        buf_put_str(out, strchr("\\.^$", first) != NULL ? "\\" : "");
    }
    buf_put(out, c.ptr, c.len);
}

/* A pattern has up to three parts: an escaped double quote stands between them. */
enum { SIMILAR_PARTS = 3 };
struct similar {
    const char *parts[SIMILAR_PARTS]; /* as regular expressions; empty where there is none */
    size_t n;
};

static void end_part(struct buf *made, struct arena *mem, struct similar *io)
{
    io->parts[io->n++] =
        made->len == 0 ? "" : arena_strndup(mem, (const char *)made->ptr, made->len);
    buf_reset(made);
}

static enum status read_similar(const struct func_env *env, struct bytes pattern,
                                struct bytes escape, struct arena *mem, struct similar *out,
                                struct err *err)
{
    struct buf made = {0};
    struct brackets set = {0};
    bool escaped = false;
    enum status st = ST_OK;

    *out = (struct similar){{"", "", ""}, 0};
    if (utf8_count(escape) > 1)
        return err_set(err, ST_REJECT, SQLSTATE_INVALID_ESCAPE_SEQUENCE, "invalid escape string");
    TRY(limit_value(env, mem, 3 * pattern.len, err));
    for (size_t at = 0; at < pattern.len;) {
        struct bytes rest = bytes_of(pattern.ptr + at, pattern.len - at);
        struct bytes c = bytes_of(rest.ptr, utf8_offset(rest, 1));

        at += c.len;
        if (escaped && c.ptr[0] == '"' && set.depth == 0) {
            if (out->n + 1 == SIMILAR_PARTS)
                TRY(err_set(err, ST_REJECT, SQLSTATE_INVALID_ESCAPE_SEQUENCE,
                            "SQL regular expression may not contain more than two "
                            "escape-double-quote separators"));
            end_part(&made, mem, out);
        } else if (escaped) {
            buf_put_str(&made, "\\");
            buf_put(&made, c.ptr, c.len);
            set.at = AFTER_MEMBER;
        } else if (!bytes_eq(c, escape)) {
            put_similar(c, &set, &made);
        }
        escaped = !escaped && bytes_eq(c, escape);
    }
    end_part(&made, mem, out);
out:
    buf_fini(&made);
    return st;
}

/* (pattern [, escape]) as a regular expression for the whole text. */
static enum status similar_to_escape(FUNC_ARGS)
{
    static const char *const between[] = {"", "){1,1}?(", "){1,1}(?:"};
    struct similar p;
    enum status st =
        read_similar(env, args[0].s, n > 1 ? args[1].s : bytes_str("\\"), mem, &p, err);

    if (st != ST_OK)
        return st;
    return func_put_text(
        bytes_str(arena_printf(mem, "^(?:%s%s%s%s%s)$", p.parts[0], between[p.n > 1], p.parts[1],
                               between[p.n > 2 ? 2 : 0], p.parts[2])),
        out);
}

/* Is all of the text matched by the one expression, followed by the other? */
static enum status matches(const struct func_env *env, struct bytes text, const char *first,
                           const char *second, bool *out, struct err *err)
{
    struct datum args[2] = {{.type = TYPE_TEXT, .s = text}, {.type = TYPE_TEXT}}, yes;
    const struct func *op;
    struct arena mem;
    enum status st = ST_OK;

    arena_init(&mem, 0);
    args[1].s = bytes_str(arena_printf(&mem, "^(?:%s)(?:%s)$", first, second));
    TRY(limit_time(env, err));
    TRY(oper_resolve(NULL, "~", TYPE_TEXT, TYPE_TEXT, 0, &op, err));
    TRY(func_call(op, env, args, 2, &mem, &yes, err));
    *out = yes.b;
out:
    arena_fini(&mem);
    return st;
}

/* Does parts[0] match the text before `at`, and parts[1] with `last` the rest? Never inside a character. */
static enum status splits_at(const struct func_env *env, struct bytes text, size_t at,
                             const char *const *parts, const char *last, bool *out, struct err *err)
{
    enum status st = ST_OK;

    *out = at == text.len || (text.ptr[at] & 0xc0) != 0x80;
    if (*out)
        TRY(matches(env, bytes_of(text.ptr + at, text.len - at), parts[1], last, out, err));
    if (*out)
        TRY(matches(env, bytes_of(text.ptr, at), parts[0], "", out, err));
out:
    return st;
}

/* substring(text SIMILAR pattern ESCAPE escape): what the middle part matches. The first part takes as little as it can, then the middle one
 * as much. */
static enum status substring(FUNC_ARGS)
{
    struct bytes text = args[0].s;
    struct similar p;
    bool found = false;
    size_t start = 0, len;
    enum status st = ST_OK;

    (void)n;
    TRY(read_similar(env, args[1].s, args[2].s, mem, &p, err));
    if (p.n == 1)
        p = (struct similar){{"", p.parts[0], ""}, SIMILAR_PARTS};
    for (; !found && start <= text.len; start += !found)
        TRY(splits_at(env, text, start, p.parts, p.parts[2], &found, err));
    *out = datum_null(TYPE_TEXT);
    if (!found)
        return ST_OK;
    text = bytes_of(text.ptr + start, text.len - start);
    for (len = text.len; len > 0; len--) {
        TRY(splits_at(env, text, len, p.parts + 1, "", &found, err));
        if (found)
            break;
    }
    st = func_put_text(bytes_of(text.ptr, len), out);
out:
    return st;
}

/* (pattern, escape) of LIKE as a pattern whose escape is the backslash. */
static enum status with_backslashes(FUNC_ARGS)
{
    FUNC_UNUSED;
    *out = (struct datum){.type = TYPE_TEXT};
    return like_escape(args[0].s, args[1].s, mem, &out->s, err);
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
    TEXTS(substring, 3),
    {.name = "like_escape",
     .n_args = 2,
     .args = {TYPE_TEXT, TYPE_TEXT},
     .result = TYPE_TEXT,
     .call = with_backslashes},
    TEXTS(translate, 3),
    COUNT(num_nulls),
    COUNT(num_nonnulls),
};

const struct func_table func_predicate_table = {table, sizeof table / sizeof table[0]};
