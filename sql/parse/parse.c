#include "sql/parse/parse.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lemon/parse.h"
#include "sql/limits.h"
#include "sql/parse/ast_explain.h"
#include "sql/parse/lex.h"
#include "sql/parse/parse_int.h"
#include "sql/types/utf8.h"

void parser_fail(struct parser *p, const char *sqlstate, int pos, const char *fmt, ...)
{
    va_list ap;
    char msg[256];

    if (p->st != ST_OK)
        return;
    va_start(ap, fmt);
    (void)vsnprintf(msg, sizeof msg, fmt, ap); /* a longer message is cut */
    va_end(ap);
    p->st = err_set(p->err, ST_REJECT, sqlstate, "%s", msg);
    if (pos > 0)
        (void)err_position(p->err, pos);
}

void parser_syntax_error(struct parser *p, const struct token *t)
{
    if (parser_refuse_later(p, t))
        return;
    if (t->kind == 0)
        parser_fail(p, SQLSTATE_SYNTAX_ERROR, t->pos, "syntax error at end of input");
    else
        parser_fail(p, SQLSTATE_SYNTAX_ERROR, t->pos, "syntax error at or near \"%.*s\"",
                    (int)utf8_clip(bytes_of(p->text.ptr + t->begin, t->end - t->begin), 150),
                    (const char *)p->text.ptr + t->begin);
}

/* A dump puts an expression that is at the limit into a few more parentheses. */
int parser_initial_nesting(const struct token *first)
{
    enum { DEFINITION_NESTING = 4 };

    return first->kind == TK_CREATE || first->kind == TK_ALTER ? -DEFINITION_NESTING : 0;
}

void parser_check_nesting(struct parser *p, const struct token *t, int *nesting)
{
    if (t->kind == TK_LP || t->kind == TK_LB || t->kind == TK_CASE)
        (*nesting)++;
    else if (t->kind == TK_RP || t->kind == TK_RB || t->kind == TK_END)
        (*nesting)--;
    if (*nesting > SQL_NESTING_MAX)
        parser_fail(p, SQLSTATE_STATEMENT_TOO_COMPLEX, t->pos,
                    "statement is nested more than %d levels deep", SQL_NESTING_MAX);
}

/* SET PLACEMENT (: what follows has a grammar of its own. */
static bool opens_policy(const struct token *t, const struct token *last, int before_last)
{
    return t->kind == TK_LP && before_last == TK_SET && last->kind == TK_ID &&
           strcmp(last->str, "placement") == 0;
}

/* No keyword of PostgreSQL's: it only follows the definition of a table or an index. */
static bool is_interleave(const struct token *t, int last)
{
    return t->kind == TK_ID && (last == TK_RP || last == TK_COMMA || last == TK_DISTINCT) &&
           strcmp(t->str, "interleave") == 0;
}

/* ROWS FROM (: where the grammar has no use for that, it is a name again. */
static bool begins_rows_from(struct lexer ahead)
{
    struct token next;
    struct err unsaid; /* it is found again when its turn comes */

    return lex_next(&ahead, &next, &unsaid) == ST_OK && next.kind == TK_FROM &&
           lex_next(&ahead, &next, &unsaid) == ST_OK && next.kind == TK_LP;
}

/* A column may be called exclude, too. */
static bool begins_exclusion(struct lexer ahead)
{
    struct token next;
    struct err unsaid; /* it is found again when its turn comes */

    return lex_next(&ahead, &next, &unsaid) == ST_OK &&
           (next.kind == TK_USING || next.kind == TK_LP);
}

static bool is_name(const struct token *t, const char *name)
{
    return t->kind == TK_ID && strcmp(t->str, name) == 0;
}

/* Skips [USING INDEX] TABLESPACE pg_default, which scripts write although it changes nothing. */
static bool skip_default_tablespace(struct token t, struct lexer *lx)
{
    struct lexer ahead = *lx;
    struct err ignored; /* the next call of the lexer reports it */

    if (t.kind == TK_USING && (lex_next(&ahead, &t, &ignored) != ST_OK || t.kind != TK_INDEX ||
                               lex_next(&ahead, &t, &ignored) != ST_OK))
        return false;
    if (!is_name(&t, "tablespace") || lex_next(&ahead, &t, &ignored) != ST_OK ||
        !is_name(&t, "pg_default"))
        return false;
    *lx = ahead;
    return true;
}

/* OPERATOR is a keyword only before a parenthesis. */
static bool is_operator_name(struct lexer ahead)
{
    struct token next;
    struct err ignored; /* the next call of the lexer reports it */

    return lex_next(&ahead, &next, &ignored) != ST_OK || next.kind != TK_LP;
}

/* Returns the token kind of a name that is a keyword only at the start of a statement. */
static int first_word_kind(const struct token *t)
{
    static const struct {
        const char *word;
        int kind;
    } words[] = {{"listen", TK_LISTEN},
                 {"notify", TK_NOTIFY},
                 {"security", TK_SECURITY},
                 {"unwatch", TK_UNWATCH},
                 {"watch", TK_WATCH}};

    for (size_t i = 0; i < sizeof words / sizeof words[0]; i++)
        if (strcmp(t->str, words[i].word) == 0)
            return words[i].kind;
    return TK_ID;
}

typedef enum status stmt_reader(struct parser *p, struct lexer *lx, struct token first,
                                struct token *out_last, bool *out_more);

static enum status explain_change_read(struct parser *p, struct lexer *lx, struct token first,
                                       struct token *out_last, bool *out_more);

/* Returns the function that reads this statement word by word, or NULL if the grammar does. */
static stmt_reader *reader_of(struct parser *p, const struct token *first, const struct lexer *lx)
{
    if (explain_change_begins(first, *lx))
        return explain_change_read;
    if (function_stmt_begins(p, first, *lx))
        return function_stmt_read;
    if (call_stmt_begins(p, first))
        return call_stmt_read;
    if (extension_stmt_begins(first, *lx))
        return extension_stmt_read;
    if (collation_stmt_begins(first, *lx))
        return collation_stmt_read;
    if (backup_stmt_begins(p, first, *lx))
        return backup_stmt_read;
    if (trigger_stmt_begins(first, *lx))
        return trigger_stmt_read;
    if (policy_stmt_begins(first, *lx))
        return policy_stmt_read;
    return publication_stmt_begins(first, *lx) ? publication_stmt_read : NULL;
}

/* Feeds one statement, up to a semicolon or the end. *out_last is the last token before that; it and the first
 * are the same kind-0 token if there was nothing. */
static enum status parse_one(struct parser *p, struct lexer *lx, void *machine,
                             struct token *out_first, struct token *out_last, bool *out_more)
{
    enum status st = ST_OK;
    stmt_reader *reader;
    struct token t;
    int nesting = 0, before[2] = {0, 0};
    size_t n = 0;

    for (;; n++) {
        TRY(lex_next(lx, &t, p->err));
        if (t.kind == 0 || t.kind == LEX_SEMICOLON)
            break;
        reader = n == 0 ? reader_of(p, &t, lx) : NULL;
        if (reader != NULL) {
            *out_first = t;
            p->begin = t.begin;
            return reader(p, lx, t, out_last, out_more);
        }
        if (n > 2 && (out_first->kind == TK_CREATE || out_first->kind == TK_ALTER) &&
            before[0] != TK_SET && skip_default_tablespace(t, lx))
            continue;
        (void)fingerprint_add(&p->fingerprint, p->text, &t); /* only the hash is needed */
        if (n == 0 && is_job_verb(&t))
            t.kind = TK_JOB_VERB;
        if (n == 0 && t.kind == TK_ID)
            t.kind = first_word_kind(&t);
        if (t.kind == TK_CURRENT_LA && before[0] != TK_WHERE) /* a column, and what it is called */
            t.kind = TK_CURRENT;
        if (is_interleave(&t, before[0]))
            t.kind = TK_INTERLEAVE;
        if (t.kind == TK_ROWS && begins_rows_from(*lx))
            t.kind = TK_ROWS_LA;
        if (t.kind == TK_EXCLUDE && begins_exclusion(*lx))
            t.kind = TK_EXCLUDE_LA;
        if (t.kind == TK_OPERATOR && is_operator_name(*lx))
            t.kind = TK_ID;
        if (is_interval_field(&t, before))
            t.kind = TK_INTERVAL_FIELD;
        if (n > 1 && opens_policy(&t, out_last, before[1]))
            TRY(lex_enclosed(lx, TK_POLICY, &t, p->err));
        before[1] = before[0];
        before[0] = t.kind;
        if (n == 0) {
            *out_first = t;
            p->begin = t.begin;
            nesting = parser_initial_nesting(&t);
        }
        *out_last = t;
        parser_check_nesting(p, &t, &nesting);
        TRY(limit_memory(p->mem, p->err));
        if (p->st == ST_OK)
            sql_grammar(machine, t.kind, t);
        TRY(p->st);
    }
    *out_more = t.kind == LEX_SEMICOLON;
    if (n > 0) {
        /* A semicolon in the middle is an error at itself, the text's end one at the end. */
        sql_grammar(machine, 0, t);
        TRY(p->st);
    } else {
        *out_first = *out_last = (struct token){.kind = 0};
    }
out:
    return st;
}

static struct stmt *finish_stmt(struct parser *p, const struct token *first,
                                const struct token *last)
{
    struct stmt *s = p->result;

    s->pos = first->pos;
    s->begin = first->begin;
    s->len = last->end - first->begin;
    s->max_param = p->max_param;
    s->locks = p->locks;
    s->fingerprint = p->fingerprint.hash;
    if (s->fingerprint == 0) /* it was read without the grammar */
        s->fingerprint = fingerprint_of(bytes_of(p->text.ptr + s->begin, s->len), p->mem);
    if (s->kind == STMT_PREPARE)
        s->prepare->text = bytes_of(p->text.ptr + s->begin, s->len);
    return s;
}

/* Some schema changes have readers of their own, and others treat their first words specially. So
 * the grammar reads EXPLAIN and its options, and the change is then parsed as any statement is. */
static enum status explain_change_read(struct parser *p, struct lexer *lx, struct token first,
                                       struct token *out_last, bool *out_more)
{
    void *machine = sql_grammarAlloc(malloc, p);
    size_t n_tokens = explain_count_options(*lx);
    struct stmt *explain;
    struct lexer ahead;
    struct token t;
    enum status st = ST_OK;

    sql_grammar(machine, first.kind, first);
    for (size_t i = 0; i < n_tokens; i++) {
        TRY(lex_next(lx, &t, p->err));
        sql_grammar(machine, t.kind, t);
        TRY(p->st);
    }
    ahead = *lx;
    TRY(lex_next(&ahead, &t, p->err));
    sql_grammar(machine, TK_CHANGE_FOLLOWS, t);
    TRY(p->st);
    sql_grammar(machine, 0, t);
    TRY(p->st);
    explain = p->result;
    TRY(parse_one(p, lx, machine, &t, out_last, out_more));
    explain->explain->stmt = finish_stmt(p, &t, out_last);
    p->result = explain;
    p->fingerprint = (struct fingerprint){0}; /* it is computed from the whole text instead */
out:
    sql_grammarFree(machine, free);
    return st;
}

static void parser_reset(struct parser *p)
{
    p->result = NULL;
    p->expr_result = NULL;
    p->max_param = 0;
    p->locks = false;
    p->fingerprint = (struct fingerprint){0};
}

static enum status parse_all(struct parser *p, struct lexer *lx, struct stmt_list *out)
{
    enum status st = ST_OK;
    struct stmt_list list = {NULL, 0};
    struct token first;
    struct token last;
    bool more = true;
    void *machine = NULL;

    while (more) {
        parser_reset(p);
        machine = sql_grammarAlloc(malloc, p);
        TRY(parse_one(p, lx, machine, &first, &last, &more));
        sql_grammarFree(machine, free);
        machine = NULL;
        if (p->result == NULL)
            continue;
        list.items = vec_grow(p, list.items, list.n, sizeof *list.items);
        list.items[list.n++] = finish_stmt(p, &first, &last);
    }
    *out = list;
out:
    if (machine != NULL)
        sql_grammarFree(machine, free);
    return st;
}

static enum status parse_stmts(struct parser p, struct stmt_list *out, struct err *err)
{
    enum status st = ST_OK;
    struct err ignored;
    struct lexer lx;

    p.err = err != NULL ? err : &ignored;
    TRY(lex_check(p.text, err));
    lex_init(&lx, p.text, p.mem);
    lx.stored = p.kept;
    TRY(parse_all(&p, &lx, out));
out:
    return st;
}

static enum status parse_expr(struct parser p, struct expr **out, struct err *err)
{
    enum status st = ST_OK;
    struct err ignored;
    struct lexer lx;
    struct token first;
    struct token last;
    bool more;
    void *machine = NULL;

    p.err = err != NULL ? err : &ignored;
    TRY(lex_check(p.text, err));
    lex_init(&lx, p.text, p.mem);
    lx.stored = p.kept;
    p.wants_expr = true;
    machine = sql_grammarAlloc(malloc, &p);
    sql_grammar(machine, TK_WANT_EXPR, (struct token){.str = "", .kind = TK_WANT_EXPR});
    TRY(parse_one(&p, &lx, machine, &first, &last, &more));
    if (p.expr_result == NULL || more) {
        st = err_set(err, ST_REJECT, SQLSTATE_SYNTAX_ERROR, "one expression was expected");
        goto out;
    }
    *out = p.expr_result;
out:
    if (machine != NULL)
        sql_grammarFree(machine, free);
    return st;
}

enum status sql_parse(struct bytes text, struct arena *mem, struct stmt_list *out, struct err *err)
{
    return parse_stmts((struct parser){.mem = mem, .text = text}, out, err);
}

enum status sql_parse_expr(struct bytes text, struct arena *mem, struct expr **out, struct err *err)
{
    return parse_expr((struct parser){.mem = mem, .text = text}, out, err);
}

enum status sql_parse_kept(const char *text, struct arena *mem, struct stmt_list *out,
                           struct err *err)
{
    return parse_stmts((struct parser){.mem = mem, .text = bytes_str(text), .kept = true}, out,
                       err);
}

enum status sql_parse_kept_expr(const char *text, struct arena *mem, struct expr **out,
                                struct err *err)
{
    return parse_expr((struct parser){.mem = mem, .text = bytes_str(text), .kept = true}, out, err);
}

bool as_of_is_bound(const struct expr *e)
{
    return e->kind == EXPR_FUNC && e->func.args.n == 1 &&
           (strcmp(e->func.name, "with_max_staleness") == 0 ||
            strcmp(e->func.name, "with_min_timestamp") == 0);
}
