#include "sql/parse/fingerprint.h"

#include <ctype.h>
#include <string.h>

#include "lemon/parse.h"

#define FNV_PRIME UINT64_C(0x100000001b3)

enum { KIND_OPENS_KEYS = -1 }; /* a word that a list of keys in parentheses follows */

static const char omitted[] = " /*, ... */", cut_off[] = " ...";

static bool is_constant(int kind)
{
    return kind == TK_ICONST || kind == TK_FCONST || kind == TK_SCONST || kind == TK_BCONST ||
           kind == TK_PARAM;
}

/* Returns the kind that a token counts as. The name of a watch is a constant, because clients
 * generate one for each. */
static int kind_of(const struct fingerprint *f, const struct token *t)
{
    if (f->previous[0] == 0 && t->kind == TK_ID &&
        (strcmp(t->str, "watch") == 0 || strcmp(t->str, "unwatch") == 0))
        return TK_WATCH;
    return f->previous[0] == TK_WATCH && t->kind != TK_STAR ? TK_SCONST : t->kind;
}

/* Recognizes the minus of a negative number where it cannot be a subtraction. */
static bool is_sign(const struct fingerprint *f, struct bytes text, const struct token *t)
{
    static const int before[] = {TK_LP, TK_LB,   TK_COMMA, TK_EQ,    TK_NE,     TK_LT,     TK_LE,
                                 TK_GT, TK_GE,   TK_PLUS,  TK_MINUS, TK_STAR,   TK_SLASH,  TK_AND,
                                 TK_OR, TK_THEN, TK_ELSE,  TK_WHEN,  TK_SELECT, TK_BETWEEN};

    if (t->kind != TK_MINUS || t->end == text.len || !isdigit(text.ptr[t->end]))
        return false;
    for (size_t i = 0; i < sizeof before / sizeof before[0]; i++)
        if (f->previous[0] == before[i])
            return true;
    return false;
}

static void begin_list(struct fingerprint *f, int kind)
{
    if (kind == TK_LP && f->previous[0] == TK_VALUES)
        f->list = LIST_OF_ROWS;
    else if (is_constant(kind) && ((f->previous[0] == TK_LP && f->previous[1] == TK_IN) ||
                                   (f->previous[0] == TK_LB && f->previous[1] == TK_ARRAY)))
        f->list = LIST_OF_CONSTANTS;
    f->list_depth = f->depth;
}

/* Handles a token at the depth of the list's commas. */
static void continue_list(struct fingerprint *f, int kind)
{
    bool ends = f->list == LIST_OF_ROWS ? kind != TK_COMMA && kind != TK_LP
                                        : kind == TK_RP || kind == TK_RB;

    if (ends)
        f->list = LIST_NONE;
    f->skipping = !ends && (f->skipping || kind == TK_COMMA);
}

/* Lists of keys, in which a number is the position of a column */

static bool ends_keys(int kind)
{
    static const int clauses[] = {TK_RP,     TK_ORDER, TK_HAVING,    TK_WINDOW, TK_LIMIT,
                                  TK_OFFSET, TK_FETCH, TK_FOR,       TK_UNION,  TK_INTERSECT,
                                  TK_EXCEPT, TK_ON,    TK_RETURNING, TK_WITH};

    for (size_t i = 0; i < sizeof clauses / sizeof clauses[0]; i++)
        if (kind == clauses[i])
            return true;
    return false;
}

/* A number that begins a longer expression is a constant, and must not be stored. */
static bool is_whole_key(struct bytes text, const struct token *t)
{
    struct arena mem;
    struct lexer lx;
    struct token next;
    struct err ignored;
    bool ends;

    arena_init(&mem, 0);
    lex_init(&lx, bytes_of(text.ptr + t->end, text.len - t->end), &mem);
    ends = lex_next(&lx, &next, &ignored) == ST_OK &&
           (next.kind == 0 || next.kind == LEX_SEMICOLON || next.kind == TK_COMMA ||
            next.kind == TK_ASC || next.kind == TK_DESC || next.kind == TK_NULLS_LA ||
            next.kind == TK_USING || ends_keys(next.kind));
    arena_fini(&mem);
    return ends;
}

static uint64_t bit_of(int depth)
{
    return depth >= 0 && depth < 64 ? UINT64_C(1) << depth : 0;
}

/* Follows the lists of keys, and returns the kind that the token counts as in them. */
static int kind_among_keys(struct fingerprint *f, struct bytes text, const struct token *t,
                           int kind)
{
    int before = f->previous[0];

    if (kind == TK_BY && (before == TK_ORDER || before == TK_GROUP)) {
        f->key_lists |= bit_of(f->depth);
    } else if (kind == TK_ON && before == TK_DISTINCT) {
        return KIND_OPENS_KEYS;
    } else if (kind == TK_LP && before == KIND_OPENS_KEYS) {
        f->key_lists |= bit_of(f->depth + 1);
    } else if ((f->key_lists & bit_of(f->depth)) == 0) {
        return kind;
    } else if (ends_keys(kind)) {
        f->key_lists &= ~bit_of(f->depth);
    } else if (before == TK_BY || before == TK_COMMA || before == TK_LP) {
        if (kind == TK_ID && (strcmp(t->str, "rollup") == 0 || strcmp(t->str, "cube") == 0))
            return KIND_OPENS_KEYS;
        if (kind == TK_ICONST && is_whole_key(text, t))
            return TK_ID;
    }
    return kind;
}

/* Applications keep secrets in parameters of their own, whose names have a dot. SET also takes
 * their values as words, which must count as constants. */
static int kind_in_setting(struct fingerprint *f, const struct token *t, int kind)
{
    bool ends_name = kind == TK_EQ || kind == TK_TO;

    if (f->setting == SETTING_VALUE) {
        f->setting = SETTING_AFTER_VALUE;
        return kind == TK_DEFAULT || kind == TK_MINUS || kind == TK_PLUS ? kind : TK_SCONST;
    }
    if (kind == TK_UPDATE || f->setting == SETTING_NEVER)
        f->setting = SETTING_NEVER;
    else if (kind == TK_SET)
        f->setting = SETTING_NAME;
    else if (f->setting == SETTING_AFTER_VALUE)
        f->setting = kind == TK_COMMA ? SETTING_VALUE : SETTING_NONE;
    else if (ends_name || kind == TK_LP)
        f->setting = ends_name && f->setting == SETTING_DOTTED_NAME ? SETTING_VALUE : SETTING_NONE;
    else if (kind == TK_DOT || (kind == TK_ID && strchr(t->str, '.') != NULL))
        f->setting = SETTING_DOTTED_NAME;
    return kind;
}

static uint64_t hash_token(uint64_t hash, struct bytes text, const struct token *t, int kind)
{
    if (is_constant(kind)) {
        hash = (hash ^ '$') * FNV_PRIME;
    } else if (text.ptr[t->begin] == '"') {
        for (const char *c = t->str; *c != '\0'; c++)
            hash = (hash ^ (uint8_t)*c) * FNV_PRIME;
    } else {
        for (const uint8_t *c = text.ptr + t->begin; c < text.ptr + t->end; c++)
            hash = (hash ^ (*c >= 'A' && *c <= 'Z' ? *c | 0x20u : *c)) * FNV_PRIME;
    }
    return (hash ^ hash >> 29 ^ ' ') * FNV_PRIME;
}

bool fingerprint_add(struct fingerprint *f, struct bytes text, const struct token *t)
{
    int kind = kind_of(f, t);

    if (f->key_lists != 0 || kind == TK_BY || kind == TK_ON || f->previous[0] == KIND_OPENS_KEYS)
        kind = kind_among_keys(f, text, t, kind);
    if (f->setting != SETTING_NONE || kind == TK_SET || kind == TK_UPDATE)
        kind = kind_in_setting(f, t, kind);
    if (f->list == LIST_NONE)
        begin_list(f, t->kind);
    else if (f->depth == f->list_depth)
        continue_list(f, t->kind);
    f->depth += (t->kind == TK_LP || t->kind == TK_LB) - (t->kind == TK_RP || t->kind == TK_RB);
    if (f->skipping || is_sign(f, text, t))
        return false;
    f->hash = hash_token(f->hash, text, t, kind);
    f->previous[1] = f->previous[0];
    f->previous[0] = kind;
    return true;
}

uint64_t fingerprint_of(struct bytes statement, struct arena *mem)
{
    struct fingerprint f = {0};
    struct lexer lx;
    struct token t;
    struct err ignored;

    lex_init(&lx, statement, mem);
    while (lex_next(&lx, &t, &ignored) == ST_OK && t.kind != 0)
        (void)fingerprint_add(&f, statement, &t); /* only the hash is needed */
    return f.hash;
}

void fingerprint_normalize(struct bytes statement, size_t max_len, struct buf *out)
{
    size_t limit = out->len + max_len - (sizeof cut_off - 1), whole = out->len;
    uint32_t last_end = 0, n_constants = 0;
    struct fingerprint f = {0};
    struct arena mem;
    struct lexer lx;
    struct token t;
    struct err ignored;
    enum status st = ST_OK;

    arena_init(&mem, 0);
    lex_init(&lx, statement, &mem);
    while (out->len <= limit && (st = lex_next(&lx, &t, &ignored)) == ST_OK && t.kind != 0) {
        bool was_skipping = f.skipping, counts = fingerprint_add(&f, statement, &t);

        whole = out->len;
        if (f.skipping && !was_skipping)
            buf_put(out, omitted, sizeof omitted - 1);
        if (!f.skipping && t.begin > last_end && last_end > 0)
            buf_put_u8(out, ' ');
        if (counts && is_constant(f.previous[0]))
            buf_printf(out, "$%u", ++n_constants);
        else if (counts)
            buf_put(out, statement.ptr + t.begin, t.end - t.begin);
        last_end = t.end;
    }
    if (out->len > limit || st != ST_OK) {
        out->len = out->len > limit ? whole : out->len;
        buf_put(out, cut_off, sizeof cut_off - 1);
    }
    arena_fini(&mem);
}
