/* The matching operators and string functions of citext: those of text, made to ignore case. */
#include <ctype.h>
#include <string.h>

#include "sql/func/func_int.h"
#include "sql/func/func_rows.h"
#include "sql/types/array.h"
#include "sql/types/type_ops.h"
#include "sql/types/utf8.h"

enum { TEXT_ARGS_MAX = 4 };

static const enum sql_type texts[TEXT_ARGS_MAX] = {TYPE_TEXT, TYPE_TEXT, TYPE_TEXT, TYPE_TEXT};

static struct datum as_text(struct bytes s)
{
    return (struct datum){.type = TYPE_TEXT, .s = s};
}

/* Calls the function of text that has this name. */
static enum status call_text(const char *name, FUNC_ARGS)
{
    const struct func *f;
    enum status st = func_resolve(NULL, name, texts, n, 0, &f, err);

    return st == ST_OK ? func_call(f, env, args, n, mem, out, err) : st;
}

/* Operators. */

static enum status matches_like(FUNC_ARGS)
{
    return func_like(true, false)
        ->call(env, (struct datum[]){as_text(args[0].s), as_text(args[1].s)}, n, mem, out, err);
}

static enum status matches_regex(FUNC_ARGS)
{
    const struct func *f = oper_regex_table.items;

    while (strcmp(f->name, "~*") != 0)
        f++;
    return f->call(env, (struct datum[]){as_text(args[0].s), as_text(args[1].s)}, n, mem, out, err);
}

#define NEGATED(fn, positive)                                   \
    static enum status fn(FUNC_ARGS)                            \
    {                                                           \
        enum status st = positive(env, args, n, mem, out, err); \
                                                                \
        if (st == ST_OK)                                        \
            *out = logic_not(*out);                             \
        return st;                                              \
    }
NEGATED(differs_like, matches_like)
NEGATED(differs_regex, matches_regex)

/* Regular expressions. */

/* Returns the arguments as texts, with flags at position `at` that ignore case unless they have
 * a 'c'. */
static struct datum *with_flags(const struct datum *args, size_t n, size_t at, struct arena *mem)
{
    struct datum *all = arena_alloc(mem, TEXT_ARGS_MAX * sizeof *all);
    struct bytes flags = n > at && args[at].s.len > 0 ? args[at].s : bytes_str("");

    for (size_t i = 0; i < at; i++)
        all[i] = as_text(args[i].s);
    if (memchr(flags.ptr, 'c', flags.len) == NULL)
        flags = bytes_str(arena_printf(mem, "%.*si", (int)flags.len, (const char *)flags.ptr));
    all[at] = as_text(flags);
    return all;
}

#define FLAGGED(fn, at)                                                                    \
    static enum status fn(FUNC_ARGS)                                                       \
    {                                                                                      \
        return call_text(#fn, env, with_flags(args, n, at, mem), (at) + 1, mem, out, err); \
    }
FLAGGED(regexp_match, 2)
FLAGGED(regexp_split_to_array, 2)
FLAGGED(regexp_replace, 3)

/* The first call hands the state over to the function of text with the same name. */
static enum status flagged_rows(ROWS_ARGS)
{
    enum status st;

    s->args = with_flags(s->args, s->n_args, 2, s->keep);
    s->n_args = 3;
    TRY(func_resolve(NULL, s->func->name, texts, s->n_args, 0, &s->func, err));
    st = s->func->next(s, mem, out, err);
out:
    return st;
}

/* Plain strings. */

/* Returns a regular expression that matches just this text. */
static struct datum literally(struct bytes s, struct arena *mem)
{
    uint8_t *pattern = arena_alloc(mem, 2 * s.len + 1);
    size_t n = 0;

    for (size_t i = 0; i < s.len; i++) {
        if (s.ptr[i] < 0x80 && ispunct(s.ptr[i]))
            pattern[n++] = '\\';
        pattern[n++] = s.ptr[i];
    }
    return as_text(bytes_of(pattern, n));
}

static uint32_t func_collation(const struct func_env *env)
{
    return env != NULL ? env->collation : 0;
}

static enum status strpos(FUNC_ARGS)
{
    const struct datum lower[] = {
        as_text(utf8_in_case(args[0].s, TEXT_LOWER, func_collation(env), mem)),
        as_text(utf8_in_case(args[1].s, TEXT_LOWER, func_collation(env), mem))};

    return call_text("strpos", env, lower, n, mem, out, err);
}

static enum status replace(FUNC_ARGS)
{
    const struct datum all[] = {args[0], literally(args[1].s, mem), args[2], func_text("g")};

    return regexp_replace(env, all, n + 1, mem, out, err);
}

/* As in PostgreSQL, a field that does not exist is NULL. */
static enum status split_part(FUNC_ARGS)
{
    const struct datum all[] = {args[0], literally(args[1].s, mem)};
    struct array_iter it;
    struct datum parts;
    enum status st;

    TRY(regexp_split_to_array(env, all, n - 1, mem, &parts, err));
    array_open(&parts, &it);
    *out = datum_null(TYPE_TEXT);
    for (int64_t i = 0; i < args[2].i && args[2].i <= (int64_t)it.n; i++)
        (void)array_next(&it, mem, out); /* there are enough */
out:
    return st;
}

static enum status translate(FUNC_ARGS)
{
    struct datum all[] = {as_text(args[0].s),
                          as_text(utf8_in_case(args[1].s, TEXT_LOWER, func_collation(env), mem)),
                          args[2]};
    struct datum lower_done;
    enum status st;

    TRY(call_text("translate", env, all, n, mem, &lower_done, err));
    all[0] = lower_done;
    all[1] = as_text(utf8_in_case(args[1].s, TEXT_UPPER, func_collation(env), mem));
    st = call_text("translate", env, all, n, mem, out, err);
out:
    return st;
}

#define MATCH(sign, fn) \
    FUNC_BINARY(sign, CITEXT, CITEXT, BOOL, fn), FUNC_BINARY(sign, CITEXT, TEXT, BOOL, fn)

static const struct func operators[] = {
    MATCH("~~", matches_like),   MATCH("~~*", matches_like),  MATCH("!~~", differs_like),
    MATCH("!~~*", differs_like), MATCH("~", matches_regex),   MATCH("~*", matches_regex),
    MATCH("!~", differs_regex),  MATCH("!~*", differs_regex),
};

#define FUNCTION(fn, n, r, third)                                                                \
    {                                                                                            \
        .name = #fn, .n_args = (n), .args = {TYPE_CITEXT, TYPE_CITEXT, TYPE_##third, TYPE_TEXT}, \
        .result = (r), .call = (fn)                                                              \
    }
#define ROWS(fname, n, r)                                                              \
    {                                                                                  \
        .name = (fname), .n_args = (n), .args = {TYPE_CITEXT, TYPE_CITEXT, TYPE_TEXT}, \
        .result = (r), .gives_rows = true, .next = flagged_rows                        \
    }
#define TEXTS TYPE_ARRAY_OF(TEXT)

static const struct func functions[] = {
    FUNCTION(regexp_match, 2, TEXTS, TEXT),
    FUNCTION(regexp_match, 3, TEXTS, TEXT),
    FUNCTION(regexp_split_to_array, 2, TEXTS, TEXT),
    FUNCTION(regexp_split_to_array, 3, TEXTS, TEXT),
    FUNCTION(regexp_replace, 3, TYPE_TEXT, TEXT),
    FUNCTION(regexp_replace, 4, TYPE_TEXT, TEXT),
    ROWS("regexp_matches", 2, TEXTS),
    ROWS("regexp_matches", 3, TEXTS),
    ROWS("regexp_split_to_table", 2, TYPE_TEXT),
    ROWS("regexp_split_to_table", 3, TYPE_TEXT),
    FUNCTION(strpos, 2, TYPE_INT4, TEXT),
    FUNCTION(replace, 3, TYPE_TEXT, CITEXT),
    FUNCTION(split_part, 3, TYPE_TEXT, INT4),
    FUNCTION(translate, 3, TYPE_TEXT, TEXT),
};

const struct func_table oper_citext_table = {operators, sizeof operators / sizeof operators[0]};
const struct func_table func_citext_table = {functions, sizeof functions / sizeof functions[0]};
