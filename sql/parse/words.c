#include "sql/parse/words.h"

#include <string.h>
#include <strings.h>

#include "lemon/parse.h"
#include "sql/limits.h"

struct token_list token_add(struct parser *p, struct token_list l, struct token t)
{
    l.items = vec_grow(p, l.items, l.n, sizeof *l.items);
    l.items[l.n++] = t;
    return l;
}

const struct token *words_next(const struct words *w)
{
    return w->at < w->list.n ? &w->list.items[w->at] : &w->end;
}

/* "select" in quotes is a name, whatever it says. */
static bool is_word(const struct words *w, const struct token *t, const char *word)
{
    return t->kind != 0 && t->kind != TK_SCONST && w->p->text.ptr[t->begin] != '"' &&
           strcasecmp(t->str, word) == 0;
}

bool words_are(const struct words *w, const char *word, const char *second)
{
    return is_word(w, words_next(w), word) &&
           (second == NULL ||
            (w->at + 1 < w->list.n && is_word(w, &w->list.items[w->at + 1], second)));
}

bool words_accept(struct words *w, const char *word)
{
    bool is = words_are(w, word, NULL);

    w->at += is;
    return is;
}

void words_refuse(struct words *w)
{
    parser_syntax_error(w->p, words_next(w));
}

void words_expect(struct words *w, const char *word)
{
    if (!words_accept(w, word))
        words_refuse(w);
}

void words_end(struct words *w)
{
    if (w->at < w->list.n)
        words_refuse(w);
}

/* True for an identifier and for any keyword. */
static bool is_name(const struct words *w, const struct token *t)
{
    uint8_t c;

    if (t->kind == 0 || t->kind == TK_SCONST)
        return false;
    c = w->p->text.ptr[t->begin];
    return t->kind == TK_ID || ((c | 0x20) >= 'a' && (c | 0x20) <= 'z');
}

struct ident words_name(struct words *w)
{
    const struct token *t = words_next(w);

    if (!is_name(w, t)) {
        words_refuse(w);
        return (struct ident){"", t->pos};
    }
    w->at++;
    return ident_of(*t);
}

struct qual_name words_qualified_name(struct words *w)
{
    struct ident_list parts = {0};

    do
        parts = ident_add(w->p, parts, words_name(w));
    while (words_accept(w, "."));
    return qual_of(w->p, parts);
}

const char *words_option_value(struct words *w)
{
    bool negative = words_accept(w, "-");
    const struct token *t = words_next(w);
    bool number = t->kind == TK_ICONST || t->kind == TK_FCONST;

    if (!number && (negative || (t->kind != TK_SCONST && !is_name(w, t)))) {
        words_refuse(w);
        return "";
    }
    w->at++;
    return negative ? arena_printf(w->p->mem, "-%s", t->str) : t->str;
}

enum status words_read(struct words *w, struct lexer *lx, struct token first,
                       struct token *out_last, bool *out_more)
{
    struct parser *p = w->p;
    struct token t = first;
    int nesting = parser_initial_nesting(&first);
    enum status st = ST_OK;

    while (t.kind != 0 && t.kind != LEX_SEMICOLON) {
        w->list = token_add(p, w->list, t);
        *out_last = t;
        parser_check_nesting(p, &t, &nesting);
        TRY(p->st);
        TRY(limit_memory(p->mem, p->err));
        TRY(lex_next(lx, &t, p->err));
    }
    *out_more = t.kind == LEX_SEMICOLON;
    w->end = (struct token){.str = "", .pos = t.pos};
out:
    return st;
}

bool words_accept_both(struct words *w, const char *first, const char *second)
{
    bool found = words_are(w, first, second);

    w->at += found ? 2 : 0;
    return found;
}

bool words_cascade(struct words *w)
{
    if (words_accept(w, "cascade"))
        return true;
    (void)words_accept(w, "restrict");
    return false;
}

const char *words_comment(struct words *w)
{
    words_expect(w, "is");
    if (words_next(w)->kind == TK_SCONST)
        return w->list.items[w->at++].str;
    words_expect(w, "null");
    return NULL;
}

void words_refuse_later(struct words *w, const char *what)
{
    parser_fail(w->p, SQLSTATE_FEATURE_NOT_SUPPORTED, words_next(w)->pos, "%s is not supported yet",
                what);
}

/* Blanks before the text keep the positions in errors right. */
struct expr *words_condition(struct words *w)
{
    struct parser *p = w->p;
    const struct token *first;
    struct expr *e = NULL;
    size_t depth = 0;

    words_expect(w, "(");
    first = words_next(w);
    for (; w->at < w->list.n && (depth > 0 || words_next(w)->kind != TK_RP); w->at++)
        depth += (words_next(w)->kind == TK_LP) - (words_next(w)->kind == TK_RP);
    if (first == words_next(w) || w->at == w->list.n)
        words_refuse(w);
    if (p->st != ST_OK)
        return NULL;
    p->st = sql_parse_expr(bytes_str(arena_printf(p->mem, "%*s%.*s", first->pos - 1, "",
                                                  (int)(words_next(w)->begin - first->begin),
                                                  (const char *)p->text.ptr + first->begin)),
                           p->mem, &e, p->err);
    w->at++;
    return e;
}
