/* Conditions that fix the start of a text, and so bound an index: LIKE, starts_with, ~ '^abc'. */
#include <ctype.h>

#include "base/keycodec.h"
#include "sql/func/like.h"
#include "sql/limits.h"
#include "sql/plan/plan_int.h"

enum { PREFIX_MAX = 1024 }; /* bytes; more would hardly narrow a range */

static bool is_string_constant(const struct bx *e)
{
    return e->kind == BX_CONST && !e->konst.null && (e->type == TYPE_TEXT || e->type == TYPE_BYTEA);
}

static bool is_builtin(const struct bx *e, const char *name, size_t n_args)
{
    return e->kind == BX_FUNC && e->func.n == n_args && e->func.func->routine == NULL &&
           strcmp(e->func.func->name, name) == 0;
}

struct prefix {
    struct bytes start;
    bool exact; /* nothing follows it */
};

static struct prefix prefix_of_like(struct bytes pattern, const struct datum *escape,
                                    struct arena *mem)
{
    struct prefix out = {0};
    struct err ignored; /* the execution reports it */

    if (escape == NULL || like_escape(pattern, escape->s, mem, &pattern, &ignored) == ST_OK)
        out.start = like_prefix(pattern, '\\', mem, &out.exact);
    return out;
}

/* Up to the first character that may have another case. */
static struct prefix without_letters(struct prefix all)
{
    size_t len = 0;

    while (len < all.start.len && all.start.ptr[len] < 0x80 && !isalpha(all.start.ptr[len]))
        len++;
    return (struct prefix){.start = bytes_of(all.start.ptr, len)};
}

/* Where the group that begins at `from` ends, or else the expression. SIZE_MAX if it has
 * alternatives of its own, or a syntax in which parentheses and bars may mean something else. */
static size_t end_of_sequence(struct bytes re, size_t from)
{
    size_t depth = 0;

    for (size_t i = from; i < re.len; i++) {
        uint8_t c = re.ptr[i];
        bool is_comment = c == '#' && i > 0 && re.ptr[i - 1] == '?';
        bool is_control = c == '\\' && i + 1 < re.len && isalpha(re.ptr[i + 1]) &&
                          strchr("dDsSwW", re.ptr[i + 1]) == NULL;

        if (c == '[' || is_comment || is_control || (c == '|' && depth == 0))
            return SIZE_MAX;
        if (c == ')' && depth-- == 0)
            return i;
        depth += c == '(';
        i += c == '\\';
    }
    return re.len;
}

/* Where the characters after a leading ^ begin. SIMILAR TO makes ^(?:...)$ of its pattern, and psql
 * makes ^(...)$. 0: not all matches begin there. */
static size_t start_of_regex(struct bytes re)
{
    bool has_bar = memchr(re.ptr, '|', re.len) != NULL;
    size_t inside = bytes_starts(re, bytes_str("^(?:")) ? 4 : 2, end;

    if (!bytes_starts(re, bytes_str("^")) || (has_bar && end_of_sequence(re, 1) != re.len))
        return 0;
    if (!bytes_starts(re, bytes_str("^(")))
        return 1;
    if (!has_bar && re.ptr[re.len - 1] == '$' && memchr(re.ptr, ')', re.len) == re.ptr + re.len - 2)
        return inside;
    end = end_of_sequence(re, inside);
    return end < re.len && (end + 1 == re.len || strchr("*?{(", re.ptr[end + 1]) == NULL) ? inside
                                                                                          : 0;
}

static struct bytes prefix_of_regex(struct bytes re, struct arena *mem)
{
    uint8_t *prefix = arena_alloc(mem, re.len + 1);
    size_t n = 0, last = 0, i = start_of_regex(re);

    if (i == 0)
        return bytes_of(prefix, 0);
    for (; i < re.len; i++) {
        uint8_t c = re.ptr[i];

        if (c == '*' || c == '?' || c == '{') /* the last character may be absent */
            return bytes_of(prefix, last);
        if (c == '\\' && i + 1 < re.len && re.ptr[i + 1] < 0x80 && ispunct(re.ptr[i + 1]))
            c = re.ptr[++i];
        else if (strchr("\\.[]()+^$}", c) != NULL)
            break;
        if ((c & 0xc0) != 0x80) /* a new UTF-8 character */
            last = n;
        prefix[n++] = c;
    }
    /* A quantifier after an ignored group, as in a(?#comment)*, still applies to the character. */
    return bytes_of(prefix,
                    bytes_starts(bytes_of(re.ptr + i, re.len - i), bytes_str("(?#")) ? last : n);
}

static bool is_starts_with(const struct bx *e)
{
    return is_builtin(e, "starts_with", 2) || is_builtin(e, "^@", 2);
}

/* Returns the string whose start is fixed, or NULL. */
static struct bx *find_prefix(const struct bx *e, struct arena *mem, struct prefix *out)
{
    const struct datum *escape;
    struct bx *text;

    if (e->kind != BX_FUNC || e->func.n < 2 || !is_string_constant(e->func.args[1]) ||
        (e->func.n > 2 &&
         (!is_string_constant(e->func.args[2]) || e->func.args[2]->type != TYPE_TEXT)))
        return NULL;
    text = e->func.args[0];
    escape = e->func.n > 2 ? &e->func.args[2]->konst : NULL;
    *out = (struct prefix){.start = e->func.args[1]->konst.s};
    if (is_builtin(e, "~~", e->func.n))
        *out = prefix_of_like(out->start, escape, mem);
    else if (is_builtin(e, "~~*", e->func.n) && escape == NULL)
        *out = without_letters(prefix_of_like(out->start, NULL, mem));
    else if (is_builtin(e, "~", 2))
        out->start = prefix_of_regex(out->start, mem);
    else if (is_builtin(e, "~*", 2))
        *out = without_letters((struct prefix){.start = prefix_of_regex(out->start, mem)});
    else if (e->func.func->cmp == CMP_EQ && is_builtin(text, "left", 2))
        text = text->func.args[0];
    else if (!is_starts_with(e))
        return NULL;
    return out->start.len > 0 && (text->type == TYPE_TEXT || text->type == TYPE_BPCHAR ||
                                  text->type == TYPE_BYTEA)
               ? text
               : NULL;
}

static size_t usable_length(struct bytes prefix)
{
    size_t len = prefix.len < PREFIX_MAX ? prefix.len : PREFIX_MAX;

    /* Whole UTF-8 characters. A bytea may consist of nothing but continuation bytes. */
    while (len > 0 && len < prefix.len && (prefix.ptr[len] & 0xc0) == 0x80)
        len--;
    return len;
}

/* Writes the least string that has the prefix, and the least one after all that do. */
static bool put_range(struct prefix prefix, enum sql_type type, struct buf *low, struct buf *high)
{
    size_t len = usable_length(prefix.start);

    while (type == TYPE_BPCHAR && len > 0 && prefix.start.ptr[len - 1] <= ' ')
        len--; /* the order of char(n) ignores blanks at the end */
    buf_put(low, prefix.start.ptr, len);
    buf_put(high, prefix.start.ptr, len);
    if (!prefix.exact || len < prefix.start.len || type == TYPE_BPCHAR)
        return len > 0 && key_prefix_end(high);
    buf_put(high, "\x01", 1);
    return true;
}

static struct datum string_of(enum sql_type type, const struct buf *text, struct arena *mem)
{
    return (struct datum){.type = type, .s = arena_copy(mem, buf_bytes(text))};
}

/* A long pattern is read again for each of its uses, which can take seconds in all. */
static bool has_time_for(struct planner *p, const struct bx *e)
{
    if (p->failure == ST_OK && e->kind == BX_FUNC && e->func.n >= 2 &&
        is_string_constant(e->func.args[1]) && e->func.args[1]->konst.s.len > PREFIX_MAX)
        p->failure = limit_time(p->opts->env, p->err);
    return p->failure == ST_OK;
}

bool plan_prefix_range(struct planner *p, const struct bx *e, struct prefix_range *out)
{
    struct arena_mark mark = arena_mark(p->mem);
    struct prefix prefix;
    struct buf low = {0}, high = {0};
    struct bx *text = has_time_for(p, e) ? find_prefix(e, p->mem, &prefix) : NULL;
    bool bounded = text != NULL && put_range(prefix, text->type, &low, &high);

    arena_cut(p->mem, &mark); /* it may hold several copies of a long pattern */
    if (bounded)
        *out = (struct prefix_range){text, plan_constant(p, string_of(text->type, &low, p->mem)),
                                     plan_constant(p, string_of(text->type, &high, p->mem))};
    buf_fini(&low);
    buf_fini(&high);
    return bounded;
}

/* Patterns that are known only at execution */

enum { BOUND_HIGH = 1, BOUND_OF_LIKE = 2 };

/* Arguments: BOUND_ flags, the pattern and perhaps its escape character. */
static enum status call_prefix_bound(const struct func_env *env, const struct datum *args, size_t n,
                                     struct arena *mem, struct datum *out, struct err *err)
{
    struct prefix prefix = {.start = args[1].s};
    struct buf low = {0}, high = {0};

    (void)env, (void)err;
    if ((args[0].i & BOUND_OF_LIKE) != 0)
        prefix = prefix_of_like(args[1].s, n > 2 ? &args[2] : NULL, mem);
    if (!put_range(prefix, TYPE_TEXT, &low, &high))
        buf_put(&high, "\xff", 1); /* after all UTF-8 */
    *out = string_of(TYPE_TEXT, (args[0].i & BOUND_HIGH) != 0 ? &high : &low, mem);
    buf_fini(&low);
    buf_fini(&high);
    return ST_OK;
}

static void note_column(void *arg, const struct bx *e, unsigned level)
{
    *(bool *)arg |= e->kind == BX_VAR && e->var.level >= level;
}

/* Without a prefix the whole index is read, which is too much to risk for each row of a join. */
static bool is_likely_prefix(const struct bx *pattern)
{
    const struct bx *first = pattern;
    bool uses_column = false;

    while (is_builtin(first, "||", 2) || (first->kind == BX_FUNC && first->func.n > 0 &&
                                          is_builtin(first, "concat", first->func.n)))
        first = first->func.args[0];
    if (first->kind == BX_CONST)
        return is_string_constant(first) && first->konst.s.len > 0 &&
               first->konst.s.ptr[0] != '%' && first->konst.s.ptr[0] != '_';
    bx_walk(pattern, note_column, &uses_column);
    return first != pattern || !uses_column;
}

bool plan_late_prefix_range(struct planner *p, const struct bx *e, struct prefix_range *out)
{
    static const struct func bound = {.name = "prefix_bound",
                                      .n_args = 3,
                                      .args = {TYPE_INT4, TYPE_TEXT, TYPE_TEXT},
                                      .result = TYPE_TEXT,
                                      .call = call_prefix_bound};
    bool is_like = e->func.func == func_like(false, e->func.n == 3);
    struct bx *args[] = {NULL, e->func.args[1], e->func.n == 3 ? e->func.args[2] : NULL};
    int32_t form = is_like ? BOUND_OF_LIKE : 0;

    if (args[1]->kind == BX_CONST || !(is_like ? is_likely_prefix(args[1]) : is_starts_with(e)))
        return false;
    out->text = e->func.args[0];
    args[0] = plan_integer(p, form);
    out->low = plan_call(p, &bound, args, e->func.n);
    args[0] = plan_integer(p, form | BOUND_HIGH);
    out->high = plan_call(p, &bound, args, e->func.n);
    return true;
}
