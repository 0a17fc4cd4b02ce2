/* Turns the SQL lexer's tokens into the grammar's, and reads short runs of them. */
#include <stdio.h>

#include "lemon/grammar.h"
#include "sql/limits.h"
#include "sql/parse/lex.h"
#include "sql/plpgsql/compiler.h"
#include "sql/types/utf8.h"

enum { SHOWN_TOKEN_MAX = 150 };

static const struct spelling {
    const char *text;
    int kind;
} keywords[] = {{"alias", PT_ALIAS},
                {"array", PT_ARRAY},
                {"assert", PT_ASSERT},
                {"begin", PT_BEGIN},
                {"by", PT_BY},
                {"case", PT_CASE},
                {"close", PT_CLOSE},
                {"collate", PT_COLLATE},
                {"commit", PT_COMMIT},
                {"constant", PT_CONSTANT},
                {"continue", PT_CONTINUE},
                {"cursor", PT_CURSOR},
                {"declare", PT_DECLARE},
                {"default", PT_DEFAULT},
                {"diagnostics", PT_DIAGNOSTICS},
                {"else", PT_ELSE},
                {"elseif", PT_ELSIF},
                {"elsif", PT_ELSIF},
                {"end", PT_END},
                {"exception", PT_EXCEPTION},
                {"execute", PT_EXECUTE},
                {"exit", PT_EXIT},
                {"fetch", PT_FETCH},
                {"for", PT_FOR},
                {"foreach", PT_FOREACH},
                {"get", PT_GET},
                {"if", PT_IF},
                {"in", PT_IN},
                {"into", PT_INTO},
                {"is", PT_IS},
                {"loop", PT_LOOP},
                {"move", PT_MOVE},
                {"next", PT_NEXT},
                {"no", PT_NO},
                {"not", PT_NOT},
                {"null", PT_NULL},
                {"open", PT_OPEN},
                {"perform", PT_PERFORM},
                {"query", PT_QUERY},
                {"raise", PT_RAISE},
                {"return", PT_RETURN},
                {"reverse", PT_REVERSE},
                {"rollback", PT_ROLLBACK},
                {"scroll", PT_SCROLL},
                {"slice", PT_SLICE},
                {"then", PT_THEN},
                {"using", PT_USING},
                {"when", PT_WHEN},
                {"while", PT_WHILE},
                {NULL, PT_WORD}};

static const struct spelling signs[] = {
    {";", PT_SEMI},   {",", PT_COMMA}, {"(", PT_LP},           {")", PT_RP},
    {"[", PT_LB},     {"]", PT_RB},    {":=", PT_ASSIGN},      {"=", PT_ASSIGN},
    {"..", PT_RANGE}, {"#", PT_HASH},  {"<<", PT_LABEL_BEGIN}, {">>", PT_LABEL_END},
    {NULL, PT_OTHER}};

static int kind_in(const struct spelling *table, const char *text)
{
    while (table->text != NULL && strcmp(table->text, text) != 0)
        table++;
    return table->kind;
}

static bool is_letter(char ch)
{
    return ch == '_' || (uint8_t)ch >= 0x80 || ((ch | 0x20) >= 'a' && (ch | 0x20) <= 'z');
}

static struct pl_token classify(struct compiler *c, const struct token *t, bool after_dot)
{
    struct pl_token out = {.text = t->str, .begin = t->begin, .end = t->end};
    const char *raw = c->source + t->begin;
    size_t len = t->end - t->begin;
    bool is_parameter = raw[0] == '$' && raw[1] >= '0' && raw[1] <= '9';

    if (t->kind == 0)
        return out;
    out.quoted = raw[0] == '"' || (len > 2 && raw[1] == '&' && raw[2] == '"');
    if (!out.quoted && (raw[len - 1] == '\'' || (raw[0] == '$' && !is_parameter))) {
        out.kind = PT_STRING;
        return out;
    }
    out.is_name = out.quoted || is_parameter || is_letter(raw[0]);
    if (is_parameter || !out.is_name)
        out.text = arena_strndup(c->mem, raw, len);
    out.kind = !out.is_name              ? kind_in(signs, out.text)
               : out.quoted || after_dot ? PT_WORD
                                         : kind_in(keywords, out.text);
    return out;
}

static bool is_sign(const struct pl_token *t, const char *sign)
{
    return t->kind == PT_OTHER && strcmp(t->text, sign) == 0;
}

/* A name at the start of a statement is the target of an assignment if one of := = [ . follows,
 * even if it is spelled like a keyword. Inside embedded SQL, TARGET is an ordinary word. */
static void mark_targets(struct compiler *c)
{
    for (struct pl_token *t = c->tokens.items + 1; t + 1 < c->tokens.items + c->tokens.n; t++) {
        int before = t[-1].kind;

        if (t->is_name && t->kind != PT_END &&
            (before == PT_SEMI || before == PT_BEGIN || before == PT_THEN || before == PT_ELSE ||
             before == PT_LOOP) &&
            (t[1].kind == PT_ASSIGN || t[1].kind == PT_LB || is_sign(&t[1], ".")))
            t->kind = PT_TARGET;
    }
}

enum status pl_tokenize(struct compiler *c)
{
    struct lexer lx;
    struct token t;
    size_t counted = 0;
    int line = 1;
    enum status st = ST_OK;

    TRY(lex_check(bytes_str(c->source), c->err));
    lex_init(&lx, bytes_str(c->source), c->mem);
    lx.ranges = true;
    do {
        bool after_dot = c->tokens.n > 0 && is_sign(&c->tokens.items[c->tokens.n - 1], ".");
        struct pl_token token;

        TRY(lex_next(&lx, &t, c->err));
        TRY(limit_room(c->mem, 2 * c->tokens.n * sizeof token, c->err));
        for (; counted < t.begin; counted++)
            line += c->source[counted] == '\n';
        token = classify(c, &t, after_dot);
        token.line = line;
        *ARRAY_PUSH(&c->tokens) = token;
    } while (t.kind != 0);
    mark_targets(c);
out:
    return st;
}

void pl_fail(struct compiler *c, const char *sqlstate, const char *fmt, ...)
{
    char message[2 * sizeof c->err->msg]; /* err_set() cuts it between characters */
    va_list args;

    if (c->st != ST_OK)
        return;
    va_start(args, fmt);
    (void)vsnprintf(message, sizeof message, fmt, args);
    va_end(args);
    c->st = err_set(c->err, ST_REJECT, sqlstate, "%s", message);
}

void pl_syntax_error(struct compiler *c, int token)
{
    const struct pl_token *t = token_at(c, token);
    struct bytes raw = bytes_of(c->source + t->begin, t->end - t->begin);

    if (t->kind == 0)
        pl_fail(c, SQLSTATE_SYNTAX_ERROR, "syntax error at end of input");
    else
        pl_fail(c, SQLSTATE_SYNTAX_ERROR, "syntax error at or near \"%.*s\"",
                (int)utf8_clip(raw, SHOWN_TOKEN_MAX), (const char *)raw.ptr);
}

bool span_accept(const struct compiler *c, struct span *io, const char *word)
{
    const struct pl_token *t = span_is_empty(*io) ? NULL : token_at(c, io->first);
    bool is = t != NULL && !t->quoted && t->kind != PT_STRING && strcmp(t->text, word) == 0;

    io->first += is;
    return is;
}

const char *span_name(struct compiler *c, struct span *io)
{
    if (!span_is_empty(*io) && token_at(c, io->first)->is_name)
        return token_at(c, io->first++)->text;
    pl_syntax_error(c, io->first);
    return "";
}

void span_finish(struct compiler *c, struct span s)
{
    if (!span_is_empty(s))
        pl_syntax_error(c, s.first);
}

int span_find(const struct compiler *c, struct span s, int kind)
{
    for (int depth = 0; s.first < s.end; s.first++) {
        int here = token_at(c, s.first)->kind;

        if (depth == 0 && here == kind)
            break;
        depth += (here == PT_LP || here == PT_LB) - (here == PT_RP || here == PT_RB);
    }
    return s.first;
}

const char *span_text(struct compiler *c, struct span s)
{
    uint32_t begin;

    if (span_is_empty(s))
        return "";
    begin = token_at(c, s.first)->begin;
    return arena_strndup(c->mem, c->source + begin, token_at(c, s.end - 1)->end - begin);
}

void *pl_grow(struct compiler *c, void *items, size_t n, size_t size)
{
    void *grown;

    if ((n & (n - 1)) != 0) /* the capacity is the next power of two */
        return items;
    grown = arena_zalloc(c->mem, (n == 0 ? 1 : 2 * n) * size);
    return n == 0 ? grown : memcpy(grown, items, n * size);
}

struct spans spans_append(struct compiler *c, struct spans list, struct span s)
{
    list.items = pl_grow(c, list.items, list.n, sizeof *list.items);
    list.items[list.n++] = s;
    return list;
}
