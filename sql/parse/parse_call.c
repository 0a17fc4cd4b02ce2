/* DO and CALL. They are read word by word, so that "call" remains usable as a name. */
#include <stdlib.h>
#include <string.h>

#include "lemon/parse.h"
#include "sql/limits.h"
#include "sql/parse/parse.h"
#include "sql/parse/words.h"

bool call_stmt_begins(const struct parser *p, const struct token *first)
{
    return !p->wants_expr && first->kind != TK_SCONST && p->text.ptr[first->begin] != '"' &&
           (strcmp(first->str, "do") == 0 || strcmp(first->str, "call") == 0);
}

static void check_language(struct parser *p, const char *language)
{
    if (language == NULL || strcmp(language, "plpgsql") == 0)
        return;
    if (strcmp(language, "sql") == 0 || strcmp(language, "c") == 0 ||
        strcmp(language, "internal") == 0)
        parser_fail(p, SQLSTATE_FEATURE_NOT_SUPPORTED, 0,
                    "language \"%s\" does not support inline code execution", language);
    else
        parser_fail(p, SQLSTATE_UNDEFINED_OBJECT, 0, "language \"%s\" does not exist", language);
}

/* DO [LANGUAGE name] code, in either order. */
static void take_do(struct words *w, struct call_stmt *out)
{
    const char *language = NULL;

    do {
        const char **option = words_accept(w, "language") ? &language : &out->body;
        const struct token *t = words_next(w);

        if (t->kind != TK_SCONST && (option != &language || t->kind != TK_ID))
            words_refuse(w);
        if (*option != NULL)
            parser_fail(w->p, SQLSTATE_SYNTAX_ERROR, t->pos, "conflicting or redundant options");
        *option = t->str;
        w->at++;
    } while (w->p->st == ST_OK && w->at < w->list.n);
    if (out->body == NULL)
        parser_fail(w->p, SQLSTATE_SYNTAX_ERROR, 0, "no inline code specified");
    check_language(w->p, language);
}

static bool is_plain_call(const struct expr *e)
{
    const struct expr_func *f = &e->func;

    return e->kind == EXPR_FUNC && !e->in_parens && f->form == FUNC_PLAIN && !f->star &&
           !f->distinct && f->order_by.n == 0 && f->filter == NULL && f->over == NULL;
}

static void take_call(struct words *w, struct call_stmt *out)
{
    struct parser *p = w->p;
    const struct token *first = words_next(w), *last = &w->list.items[w->list.n - 1];
    struct select_stmt *select = arena_zalloc(p->mem, sizeof *select);
    struct target *target = arena_zalloc(p->mem, sizeof *target);
    const char *text;

    if (w->at == w->list.n) {
        words_refuse(w);
        return;
    }
    /* The padding keeps the positions in errors right. */
    text = arena_printf(p->mem, "%*s%.*s", first->pos - 1, "", (int)(last->end - first->begin),
                        (const char *)p->text.ptr + first->begin);
    p->st = limit_memory(p->mem, p->err);
    if (p->st == ST_OK)
        p->st = sql_parse_expr(bytes_str(text), p->mem, &target->expr, p->err);
    if (p->st != ST_OK)
        return;
    if (!is_plain_call(target->expr)) {
        words_refuse(w);
        return;
    }
    for (const struct token *t = first; t <= last; t++) {
        long number = t->kind == TK_PARAM ? strtol(t->str + (t->str[0] == '$'), NULL, 10) : 0;

        if (number > p->max_param && number <= SQL_PARAM_MAX)
            p->max_param = (int)number;
    }
    target->expr->func.form = FUNC_PROCEDURE;
    select->targets = (struct target_list){target, 1};
    select->depth = target->expr->depth + 1;
    out->query = stmt_new(p, STMT_SELECT, select);
}

enum status call_stmt_read(struct parser *p, struct lexer *lx, struct token first,
                           struct token *out_last, bool *out_more)
{
    struct call_stmt *call = arena_zalloc(p->mem, sizeof *call);
    struct words w = {.p = p, .at = 1};
    struct token t = first;
    enum status st = ST_OK;

    while (t.kind != 0 && t.kind != LEX_SEMICOLON) {
        w.list = token_add(p, w.list, t);
        *out_last = t;
        TRY(limit_memory(p->mem, p->err));
        TRY(lex_next(lx, &t, p->err));
    }
    *out_more = t.kind == LEX_SEMICOLON;
    w.end = t;
    if (strcmp(first.str, "do") == 0)
        take_do(&w, call);
    else
        take_call(&w, call);
    p->result = stmt_new(p, STMT_CALL, call);
    st = p->st;
out:
    return st;
}
