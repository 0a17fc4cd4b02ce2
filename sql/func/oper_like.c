/* LIKE and ILIKE, also as the operators ~~ and ~~*. */
#include "sql/func/func_int.h"
#include "sql/func/like.h"
#include "sql/types/utf8.h"

static enum status like(FUNC_ARGS)
{
    bool yes;
    enum status st = like_match(env, args[0].s, args[1].s, '\\', &yes, err);

    FUNC_UNUSED;
    return st == ST_OK ? func_put_truth(yes, out) : st;
}

static enum status ilike(FUNC_ARGS)
{
    bool yes;
    enum status st = ilike_match(env, args[0].s, args[1].s, '\\', mem, &yes, err);

    FUNC_UNUSED;
    return st == ST_OK ? func_put_truth(yes, out) : st;
}

static enum status not_like(FUNC_ARGS)
{
    enum status st = like(env, args, n, mem, out, err);

    if (st == ST_OK)
        *out = logic_not(*out);
    return st;
}

static enum status not_ilike(FUNC_ARGS)
{
    enum status st = ilike(env, args, n, mem, out, err);

    if (st == ST_OK)
        *out = logic_not(*out);
    return st;
}

static enum status with_escape(bool any_case, FUNC_ARGS)
{
    struct datum pair[2] = {args[0], {.type = TYPE_TEXT}};
    enum status st = like_escape(args[1].s, args[2].s, mem, &pair[1].s, err);

    if (st != ST_OK)
        return st;
    return any_case ? ilike(env, pair, n - 1, mem, out, err)
                    : like(env, pair, n - 1, mem, out, err);
}

static enum status like_escaped(FUNC_ARGS)
{
    return with_escape(false, env, args, n, mem, out, err);
}

static enum status ilike_escaped(FUNC_ARGS)
{
    return with_escape(true, env, args, n, mem, out, err);
}

/* Each byte as a character of its own. */
static struct datum as_characters(struct bytes in, struct arena *mem)
{
    uint8_t *p = arena_alloc(mem, 2 * in.len + 1);
    size_t len = 0;

    for (size_t i = 0; i < in.len; i++)
        len += utf8_put(in.ptr[i], p + len);
    return (struct datum){.type = TYPE_TEXT, .s = bytes_of(p, len)};
}

/* With an escape byte, or without. */
static enum status bytes_like(FUNC_ARGS)
{
    struct datum texts[3];

    for (size_t i = 0; i < n; i++)
        texts[i] = as_characters(args[i].s, mem);
    return n > 2 ? like_escaped(env, texts, n, mem, out, err) : like(env, texts, n, mem, out, err);
}

static enum status bytes_not_like(FUNC_ARGS)
{
    enum status st = bytes_like(env, args, n, mem, out, err);

    if (st == ST_OK)
        *out = logic_not(*out);
    return st;
}

#define BYTES_LIKE(sign, n, fn)                                                  \
    {                                                                            \
        .name = sign, .n_args = n, .args = {TYPE_BYTEA, TYPE_BYTEA, TYPE_BYTEA}, \
        .result = TYPE_BOOL, .call = fn                                          \
    }
#define LIKE(sign, t, fn)                                                                  \
    {                                                                                      \
        .name = sign, .n_args = 2, .args = {t, TYPE_TEXT}, .result = TYPE_BOOL, .call = fn \
    }

/* char(n) is matched with its padding. */
static const struct func table[] = {
    LIKE("~~", TYPE_TEXT, like),        LIKE("~~*", TYPE_TEXT, ilike),
    LIKE("!~~", TYPE_TEXT, not_like),   LIKE("!~~*", TYPE_TEXT, not_ilike),
    LIKE("~~", TYPE_BPCHAR, like),      LIKE("~~*", TYPE_BPCHAR, ilike),
    LIKE("!~~", TYPE_BPCHAR, not_like), LIKE("!~~*", TYPE_BPCHAR, not_ilike),
    BYTES_LIKE("~~", 2, bytes_like),    BYTES_LIKE("!~~", 2, bytes_not_like),
};

const struct func_table oper_like_table = {table, sizeof table / sizeof table[0]};

#define ESCAPED(sign, fn)                                                                          \
    {                                                                                              \
        .name = sign, .n_args = 3, .args = {TYPE_TEXT, TYPE_TEXT, TYPE_TEXT}, .result = TYPE_BOOL, \
        .call = fn                                                                                 \
    }

const struct func *func_like(bool any_case, bool escape)
{
    static const struct func escaped[] = {ESCAPED("~~", like_escaped),
                                          ESCAPED("~~*", ilike_escaped)};

    return escape ? &escaped[any_case] : &table[any_case];
}

const struct func func_bytes_like_escaped = BYTES_LIKE("~~", 3, bytes_like);
