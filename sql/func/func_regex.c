/* The SQL operators and functions for regular expressions: ~, regexp_replace and their like. */
#include "base/check.h"
#include "sql/func/func_int.h"
#include "sql/func/func_rows.h"
#include "sql/func/regex_match.h"
#include "sql/types/text_rules.h"
#include "sql/types/type_ops.h"
#include "sql/types/utf8.h"

static enum status bad_flag(uint8_t letter, struct err *err)
{
    return err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE,
                   "invalid regular expression option: \"%c\"", letter < 0x80 ? letter : '?');
}

static enum status matches(const struct func_env *env, const struct datum *args, uint32_t flags,
                           bool wanted, struct arena *mem, struct datum *out, struct err *err)
{
    struct regex re;
    struct bytes text = args[0].s;
    bool yes = false, drops_padding = args[0].type == TYPE_BPCHAR && !text_rules_are_corrected();
    enum status st = regex_open(&re, env, args[1].s, flags, mem, err);

    while (drops_padding && text.len > 0 && text.ptr[text.len - 1] == ' ')
        text.len--;
    if (st == ST_OK)
        st = regex_test(&re, text, &yes);
    regex_close(&re);
    *out = (struct datum){.type = TYPE_BOOL, .b = yes == wanted};
    return st;
}

enum status func_regex_like(const struct func_env *env, struct bytes text, struct bytes pattern,
                            const char *flags, struct arena *mem, bool *out, struct err *err)
{
    bool plain = strchr(flags, 'q') != NULL;
    const struct datum args[] = {{.type = TYPE_TEXT, .s = text}, {.type = TYPE_TEXT, .s = pattern}};
    uint32_t how = plain ? REGEX_LITERAL : strchr(flags, 's') != NULL ? 0 : REGEX_STOP_AT_LINES;
    struct datum yes;
    enum status st = ST_OK;

    how |= strchr(flags, 'i') != NULL ? REGEX_ANY_CASE : 0;
    how |= strchr(flags, 'm') != NULL ? REGEX_ANCHOR_LINES : 0;
    TRY(matches(env, args, how, true, mem, &yes, err));
    *out = yes.b;
out:
    return st;
}

#define MATCH(fname, flags, wanted)                              \
    static enum status fname(FUNC_ARGS)                          \
    {                                                            \
        FUNC_UNUSED;                                             \
        return matches(env, args, flags, wanted, mem, out, err); \
    }
MATCH(match, 0, true)
MATCH(match_any_case, REGEX_ANY_CASE, true)
MATCH(no_match, 0, false)
MATCH(no_match_any_case, REGEX_ANY_CASE, false)

/* Flags, of which the last word counts. out_all: there is a g; NULL: there must be none. As an argument, e means what b does:
 * so it is in PostgreSQL, whatever its manual says. */
static enum status read_flags(struct bytes text, uint32_t *out, bool *out_all, struct err *err)
{
    *out = 0;
    for (size_t i = 0; i < text.len; i++) {
        if (text.ptr[i] == 'g' && out_all != NULL)
            *out_all = true;
        else if (!regex_apply_flag(text.ptr[i] == 'e' ? 'b' : text.ptr[i], out))
            return bad_flag(text.ptr[i], err);
    }
    return ST_OK;
}

static enum status like_with_flags(FUNC_ARGS)
{
    uint32_t flags;
    enum status st = read_flags(args[2].s, &flags, NULL, err);

    FUNC_UNUSED;
    return st == ST_OK ? matches(env, args, flags, true, mem, out, err) : st;
}

/* regexp_replace */

struct replacing {
    const struct func_env *env;
    struct regex re;
    struct bytes text, with;
    uint32_t flags;
    bool groups;                     /* the replacement names some */
    uint32_t n_groups;               /* that the pattern has; of each_match() */
    size_t start;                    /* bytes that are left alone */
    int64_t number;                  /* of the match that is replaced; 0: all */
    size_t at[2 * REGEX_GROUPS_MAX]; /* of the match and its groups */
};

/* PostgreSQL takes the longest match or the shortest, by the first quantifier that has a choice.
 * Where the quantifiers disagree, that means more than PCRE2 can be told. */
static enum status open_pattern(struct replacing *r, struct bytes pattern, struct arena *mem,
                                struct err *err)
{
    enum status st = regex_open(&r->re, r->env, pattern, r->flags, mem, err);

    if (st != ST_OK || !r->re.traits.greedy || !r->re.traits.lazy)
        return st;
    return err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                   "greedy and non-greedy parts in one regular expression are not supported here");
}

/* The next match from `from` on. */
static enum status find_match(struct replacing *r, size_t from, bool *out_found)
{
    enum status st = regex_find(&r->re, r->text, from, r->at);

    *out_found = st == ST_OK;
    if (st == ST_OK && r->groups)
        return regex_find_groups(&r->re, r->text, r->at);
    return st == ST_NOTFOUND ? ST_OK : st;
}

/* Number of the group that \1 to \9 or \& at i names; -1: it is a text like any other. */
static int named_group(struct bytes with, size_t i)
{
    uint8_t c = with.ptr[i] == '\\' && i + 1 < with.len ? with.ptr[i + 1] : 0;

    return c == '&' ? 0 : c >= '1' && c <= '9' ? c - '0' : -1;
}

static void put_replacement(const struct replacing *r, struct buf *out)
{
    for (size_t i = 0; i < r->with.len; i++) {
        int k = named_group(r->with, i);

        if (k < 0)
            buf_put_u8(out, r->with.ptr[i]);
        else if (r->at[2 * k] != REGEX_UNSET)
            buf_put(out, r->text.ptr + r->at[2 * k], r->at[2 * k + 1] - r->at[2 * k]);
        i +=
            k >= 0 || (r->with.ptr[i] == '\\' && i + 1 < r->with.len && r->with.ptr[i + 1] == '\\');
    }
}

static size_t next_character(struct bytes s, size_t i)
{
    i++;
    while (i < s.len && (s.ptr[i] & 0xc0) == 0x80)
        i++;
    return i;
}

static enum status replace_matches(struct replacing *r, struct arena *mem, struct buf *out,
                                   struct err *err)
{
    size_t copied = 0;
    uint64_t work = 0;
    bool found;
    enum status st = ST_OK;

    for (size_t from = r->start; from <= r->text.len;) {
        TRY(limit_work(r->env, &work, 64 + r->with.len, err));
        TRY(find_match(r, from, &found));
        if (!found)
            break;
        from = r->at[0] == r->at[1] ? next_character(r->text, r->at[1]) : r->at[1];
        if (r->number > 1) {
            r->number--;
            continue;
        }
        buf_put(out, r->text.ptr + copied, r->at[0] - copied);
        put_replacement(r, out);
        copied = r->at[1];
        TRY(limit_value(r->env, mem, out->len, err));
        if (r->number == 1)
            break;
    }
    buf_put(out, r->text.ptr + copied, r->text.len - copied);
    TRY(limit_value(r->env, mem, out->len, err));
out:
    return st;
}

static enum status replace(struct replacing *r, const struct datum *args, struct arena *mem,
                           struct datum *out, struct err *err)
{
    struct buf made = {0};
    enum status st = ST_OK;

    r->text = args[0].s;
    r->with = args[2].s;
    for (size_t i = 0; i < r->with.len; i++) {
        r->groups |= named_group(r->with, i) > 0;
        i += r->with.ptr[i] == '\\';
    }
    TRY(open_pattern(r, args[1].s, mem, err));
    TRY(replace_matches(r, mem, &made, err));
    *out = (struct datum){.type = TYPE_TEXT, .s = arena_copy(mem, buf_bytes(&made))};
out:
    buf_fini(&made);
    regex_close(&r->re);
    return st;
}

/* (text, pattern, replacement [, flags]) */
static enum status replace_flags(FUNC_ARGS)
{
    struct replacing r = {.env = env, .number = 1};
    bool all = false;
    enum status st = ST_OK;

    if (n > 3)
        TRY(read_flags(args[3].s, &r.flags, &all, err));
    r.number = !all;
    TRY(replace(&r, args, mem, out, err));
out:
    if (st != ST_OK && n > 3 && args[3].s.len > 0 && args[3].s.ptr[0] >= '0' &&
        args[3].s.ptr[0] <= '9')
        return err_hint(err,
                        "If you meant to use regexp_replace() with a start parameter, cast the "
                        "fourth argument to integer explicitly.");
    return st;
}

static enum status wrong_value(const char *name, int64_t v, struct err *err)
{
    return err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE,
                   "invalid value for parameter \"%s\": %lld", name, (long long)v);
}

/* (text, pattern, replacement, start [, number [, flags]]) */
static enum status replace_from(FUNC_ARGS)
{
    struct replacing r = {.env = env, .number = n > 4 ? args[4].i : 1};
    bool all;
    enum status st = ST_OK;

    if (args[3].i <= 0)
        return wrong_value("start", args[3].i, err);
    if (r.number < 0)
        return wrong_value("n", r.number, err);
    if (n > 5)
        TRY(read_flags(args[5].s, &r.flags, &all, err));
    for (int64_t i = 1; i < args[3].i && r.start <= args[0].s.len; i++)
        r.start = next_character(args[0].s, r.start);
    TRY(replace(&r, args, mem, out, err));
out:
    return st;
}

/* Looking at matches */

/* Calls fn for each match from r->start on, until it gives ST_NOTFOUND. args: the text and the pattern. */
static enum status each_match(struct replacing *r, const struct datum *args, struct arena *mem,
                              enum status (*fn)(struct replacing *r, void *arg, struct err *err),
                              void *arg, struct err *err)
{
    uint64_t work = 0;
    bool found = true;
    enum status st = ST_OK;

    r->text = args[0].s;
    TRY(open_pattern(r, args[1].s, mem, err));
    r->n_groups = r->re.traits.n_groups;
    r->groups &= r->n_groups > 0;
    if (r->groups && r->n_groups >= REGEX_GROUPS_MAX)
        TRY(err_set(err, ST_REJECT, SQLSTATE_PROGRAM_LIMIT_EXCEEDED,
                    "a regular expression may capture at most %d groups", REGEX_GROUPS_MAX - 1));
    for (size_t from = r->start; from <= r->text.len;) {
        TRY(limit_work(r->env, &work, 64, err));
        TRY(find_match(r, from, &found));
        if (!found)
            break;
        from = r->at[0] == r->at[1] ? next_character(r->text, r->at[1]) : r->at[1];
        TRY(fn(r, arg, err));
    }
out:
    regex_close(&r->re);
    return st == ST_NOTFOUND ? ST_OK : st;
}

static struct datum piece(const struct replacing *r, size_t from, size_t to)
{
    if (from == REGEX_UNSET)
        return datum_null(TYPE_TEXT);
    return (struct datum){.type = TYPE_TEXT, .s = bytes_of(r->text.ptr + from, to - from)};
}

/* Stops at match number r->number, which is 0 then. */
static enum status count_down(struct replacing *r, void *arg, struct err *err)
{
    (void)arg;
    (void)err;
    return --r->number == 0 ? ST_NOTFOUND : ST_OK;
}

/* (text, pattern [, start [, number ...]]), with flags as argument number `flags_at`. r->number is 0 if there is such a match. */
static enum status find_nth(struct replacing *r, const struct datum *args, size_t n,
                            size_t flags_at, struct arena *mem, struct err *err)
{
    enum status st = ST_OK;

    if (n > 2 && flags_at > 2 && args[2].i <= 0)
        return wrong_value("start", args[2].i, err);
    if (n > 3 && flags_at > 3 && args[3].i <= 0)
        return wrong_value("n", args[3].i, err);
    if (n > 3 && flags_at > 3)
        r->number = args[3].i;
    if (n > flags_at)
        TRY(read_flags(args[flags_at].s, &r->flags, NULL, err));
    for (int64_t i = 1; n > 2 && flags_at > 2 && i < args[2].i && r->start <= args[0].s.len; i++)
        r->start = next_character(args[0].s, r->start);
    TRY(each_match(r, args, mem, count_down, NULL, err));
out:
    return st;
}

static enum status regexp_count(FUNC_ARGS)
{
    struct replacing r = {.env = env, .number = -1};
    enum status st = find_nth(&r, args, n, 3, mem, err);

    return st == ST_OK ? func_put_int(TYPE_INT4, -1 - r.number, out) : st;
}

/* Where the group begins and ends; NULL: there is none. A pattern without groups is its own first one. */
static const size_t *group_at(const struct replacing *r, int64_t group)
{
    if (r->number != 0 || group > (r->n_groups > 0 ? r->n_groups : 1))
        return NULL;
    group = r->n_groups > 0 ? group : 0;
    return r->at[2 * group] == REGEX_UNSET ? NULL : &r->at[2 * group];
}

/* (text, pattern, start, number, flags, group) */
static enum status regexp_substr(FUNC_ARGS)
{
    int64_t group = n > 5 ? args[5].i : 0;
    struct replacing r = {.env = env, .number = 1, .groups = group > 0};
    const size_t *at;
    enum status st =
        group < 0 ? wrong_value("subexpr", group, err) : find_nth(&r, args, n, 4, mem, err);

    at = st == ST_OK ? group_at(&r, group) : NULL;
    *out = at == NULL ? datum_null(TYPE_TEXT) : piece(&r, at[0], at[1]);
    return st;
}

/* (text, pattern, start, number, 1 for the end, flags, group) */
static enum status regexp_instr(FUNC_ARGS)
{
    int64_t group = n > 6 ? args[6].i : 0, end = n > 4 ? args[4].i : 0;
    struct replacing r = {.env = env, .number = 1, .groups = group > 0};
    const size_t *at;
    enum status st = ST_OK;

    if (group < 0 || (end != 0 && end != 1))
        return wrong_value(group < 0 ? "subexpr" : "endoption", group < 0 ? group : end, err);
    TRY(find_nth(&r, args, n, 5, mem, err));
    at = group_at(&r, group);
    st = func_put_int(TYPE_INT4,
                      at == NULL ? 0 : 1 + (int64_t)utf8_count(bytes_of(r.text.ptr, at[end])), out);
out:
    return st;
}

/* substring(text FROM pattern) */
static enum status first_group(FUNC_ARGS)
{
    struct replacing r = {.env = env, .number = 1, .groups = true};
    enum status st = find_nth(&r, args, n, 2, mem, err);
    const size_t *at = st == ST_OK ? group_at(&r, 1) : NULL;

    *out = at == NULL ? datum_null(TYPE_TEXT) : piece(&r, at[0], at[1]);
    return st;
}

/* The groups of the match at hand as an array, or the whole match if it has none. */
static enum status put_groups(const struct replacing *r, struct arena *mem, struct datum *out,
                              struct err *err)
{
    struct array_shape shape = array_shape_of(r->n_groups > 0 ? r->n_groups : 1);
    struct buf items = {0};

    for (uint32_t i = r->n_groups > 0; i <= r->n_groups; i++) {
        struct datum text = piece(r, r->at[2 * i], r->at[2 * i + 1]);

        array_put(&items, &text);
    }
    return array_make(TYPE_ARRAY_OF(TEXT), &shape, &items, r->env, mem, out, err);
}

static enum status regexp_match(FUNC_ARGS)
{
    struct replacing r = {.env = env, .number = 1, .groups = true};
    enum status st = find_nth(&r, args, n, 2, mem, err);

    *out = datum_null(TYPE_ARRAY_OF(TEXT));
    return st == ST_OK && r.number == 0 ? put_groups(&r, mem, out, err) : st;
}

static enum status regexp_matches(ROWS_ARGS)
{
    struct replacing r = {.env = s->env, .number = 1, .groups = true, .start = s->at};
    bool all = false;
    enum status st = ST_OK;

    if (s->n_args > 2)
        TRY(read_flags(s->args[2].s, &r.flags, &all, err));
    if (s->n_rows > 0 && !all)
        return ST_NOTFOUND;
    TRY(each_match(&r, s->args, mem, count_down, NULL, err));
    if (r.number != 0)
        return ST_NOTFOUND;
    s->at = r.at[0] == r.at[1] ? next_character(r.text, r.at[1]) : r.at[1];
    TRY(put_groups(&r, mem, out, err));
out:
    return st;
}

struct splitting {
    struct buf items;
    size_t n, from;
};

static void add_piece(struct splitting *s, const struct replacing *r, size_t to)
{
    struct datum text = piece(r, s->from, to);

    array_put(&s->items, &text);
    s->n++;
}

/* An empty match at either end, or right behind another match, splits nothing. */
static enum status split_here(struct replacing *r, void *arg, struct err *err)
{
    struct splitting *s = arg;

    if (r->at[0] == r->text.len || r->at[1] == s->from)
        return ST_OK;
    add_piece(s, r, r->at[0]);
    s->from = r->at[1];
    return limit_length(r->env, s->items.len, err);
}

static enum status regexp_split(FUNC_ARGS)
{
    struct replacing r = {.env = env};
    struct splitting s = {0};
    struct array_shape shape;
    enum status st = ST_OK;

    if (n > 2)
        TRY(read_flags(args[2].s, &r.flags, NULL, err));
    TRY(each_match(&r, args, mem, split_here, &s, err));
    add_piece(&s, &r, r.text.len);
    shape = array_shape_of(s.n);
    TRY(array_make(TYPE_ARRAY_OF(TEXT), &shape, &s.items, env, mem, out, err));
out:
    buf_fini(&s.items);
    return st;
}

#define OP(sign, left, fn)                                                                    \
    {                                                                                         \
        .name = sign, .n_args = 2, .args = {left, TYPE_TEXT}, .result = TYPE_BOOL, .call = fn \
    }

static const struct func opers[] = {
    OP("~", TYPE_TEXT, match),       OP("~*", TYPE_TEXT, match_any_case),
    OP("!~", TYPE_TEXT, no_match),   OP("!~*", TYPE_TEXT, no_match_any_case),
    OP("~", TYPE_BPCHAR, match),     OP("~*", TYPE_BPCHAR, match_any_case),
    OP("!~", TYPE_BPCHAR, no_match), OP("!~*", TYPE_BPCHAR, no_match_any_case),
};

#define REPLACE(n, fn, ...)                                                                       \
    {                                                                                             \
        .name = "regexp_replace", .n_args = n,                                                    \
        .args = {TYPE_TEXT, TYPE_TEXT, TYPE_TEXT, ##__VA_ARGS__}, .result = TYPE_TEXT, .call = fn \
    }

#define T TYPE_TEXT
#define I TYPE_INT4
/* A text, a pattern, and so many of the rest that they are n. */
#define FN(fname, n, r, fn, ...)                                                         \
    {                                                                                    \
        .name = fname, .n_args = n, .args = {T, T, __VA_ARGS__}, .result = r, .call = fn \
    }
#define FROM_2(fname, ...) FN(fname, 2, __VA_ARGS__), FN(fname, 3, __VA_ARGS__)
#define FROM_4(fname, ...) \
    FN(fname, 4, __VA_ARGS__), FN(fname, 5, __VA_ARGS__), FN(fname, 6, __VA_ARGS__)
#define MATCHES(n)                                                                               \
    {                                                                                            \
        .name = "regexp_matches", .n_args = n, .args = {T, T, T}, .result = TYPE_ARRAY_OF(TEXT), \
        .gives_rows = true, .next = regexp_matches                                               \
    }

static const struct func table[] = {
    REPLACE(3, replace_flags),
    REPLACE(4, replace_flags, TYPE_TEXT),
    REPLACE(4, replace_from, TYPE_INT4),
    REPLACE(5, replace_from, TYPE_INT4, TYPE_INT4),
    REPLACE(6, replace_from, TYPE_INT4, TYPE_INT4, TYPE_TEXT),
    OP("regexp_like", TYPE_TEXT, match),
    FROM_2("regexp_count", TYPE_INT4, regexp_count, I, T),
    FN("regexp_count", 4, TYPE_INT4, regexp_count, I, T),
    FROM_2("regexp_substr", T, regexp_substr, I),
    FROM_4("regexp_substr", T, regexp_substr, I, I, T, I),
    FROM_2("regexp_instr", TYPE_INT4, regexp_instr, I),
    FROM_4("regexp_instr", TYPE_INT4, regexp_instr, I, I, I, T),
    FN("regexp_instr", 7, TYPE_INT4, regexp_instr, I, I, I, T, I),
    FROM_2("regexp_match", TYPE_ARRAY_OF(TEXT), regexp_match, T),
    FROM_2("regexp_split_to_array", TYPE_ARRAY_OF(TEXT), regexp_split, T),
    FN("substring", 2, T, first_group, T),
    MATCHES(2),
    MATCHES(3),
    {.name = "regexp_like",
     .n_args = 3,
     .args = {TYPE_TEXT, TYPE_TEXT, TYPE_TEXT},
     .result = TYPE_BOOL,
     .call = like_with_flags},
};

const struct func_table oper_regex_table = {opers, sizeof opers / sizeof opers[0]};
const struct func_table func_regex_table = {table, sizeof table / sizeof table[0]};
