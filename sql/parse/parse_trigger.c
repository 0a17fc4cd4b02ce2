/* Parses the statements about triggers word by word, so that no word becomes a keyword. */
#include <stdlib.h>
#include <string.h>

#include "lemon/parse.h"
#include "sql/parse/ast_trigger.h"
#include "sql/parse/words.h"

enum { LEADING_WORDS_MAX = 3 }; /* OR REPLACE CONSTRAINT */

bool trigger_stmt_begins(const struct token *first, struct lexer lx)
{
    bool creates = first->kind == TK_CREATE;
    struct token t;

    if (!creates && first->kind != TK_ALTER && first->kind != TK_DROP && first->kind != TK_COMMENT)
        return false;
    for (int n = 0; n <= LEADING_WORDS_MAX && lex_next(&lx, &t, NULL) == ST_OK; n++) {
        bool leads = creates ? t.kind == TK_OR || t.kind == TK_REPLACE || t.kind == TK_CONSTRAINT
                             : first->kind == TK_COMMENT && t.kind == TK_ON;

        if (!leads)
            return t.kind == TK_ID && strcmp(t.str, "trigger") == 0;
    }
    return false;
}

static void take_timing(struct words *w, struct trigger_stmt *s)
{
    if (!s->constraint && words_accept(w, "before"))
        s->timing = TRIGGER_BEFORE;
    else if (!s->constraint && words_accept_both(w, "instead", "of"))
        s->timing = TRIGGER_INSTEAD;
    else
        words_expect(w, "after");
}

static void take_event(struct words *w, struct trigger_stmt *s)
{
    unsigned event = words_accept(w, "insert")     ? TRIGGER_INSERT
                     : words_accept(w, "delete")   ? TRIGGER_DELETE
                     : words_accept(w, "update")   ? TRIGGER_UPDATE
                     : words_accept(w, "truncate") ? TRIGGER_TRUNCATE
                                                   : 0;

    if (event == 0)
        words_refuse(w);
    if ((s->events & event) != 0)
        parser_fail(w->p, SQLSTATE_SYNTAX_ERROR, words_next(w)->pos,
                    "duplicate trigger events specified");
    s->events |= event;
    if (event != TRIGGER_UPDATE || !words_accept(w, "of"))
        return;
    do
        s->columns = ident_add(w->p, s->columns, words_name(w));
    while (w->p->st == ST_OK && words_accept(w, ","));
}

static void take_constraint_options(struct words *w, struct trigger_stmt *s)
{
    bool fixed = false, immediate = false;

    if (words_accept(w, "from"))
        s->referenced = words_qualified_name(w);
    for (;;) {
        int pos = words_next(w)->pos;

        if (words_accept(w, "deferrable"))
            s->deferrable = true;
        else if (words_accept_both(w, "not", "deferrable"))
            fixed = true;
        else if (words_accept_both(w, "initially", "deferred"))
            s->deferrable = s->deferred = true;
        else if (words_accept_both(w, "initially", "immediate"))
            immediate = true;
        else
            return;
        if (fixed && s->deferred)
            parser_fail(w->p, SQLSTATE_SYNTAX_ERROR, pos,
                        "constraint declared INITIALLY DEFERRED must be DEFERRABLE");
        if ((fixed && s->deferrable) || (immediate && s->deferred))
            parser_fail(w->p, SQLSTATE_SYNTAX_ERROR, pos, "conflicting constraint properties");
    }
}

static void take_transitions(struct words *w, struct trigger_stmt *s)
{
    do {
        struct transition_name t = {.is_new = words_accept(w, "new")};

        if (!t.is_new)
            words_expect(w, "old");
        t.is_table = words_accept(w, "table");
        if (!t.is_table)
            words_expect(w, "row");
        (void)words_accept(w, "as");
        t.name = words_name(w).name;
        s->transitions = vec_grow(w->p, s->transitions, s->n_transitions, sizeof t);
        s->transitions[s->n_transitions++] = t;
    } while (w->p->st == ST_OK && (words_are(w, "old", NULL) || words_are(w, "new", NULL)));
}

static void take_level(struct words *w, struct trigger_stmt *s)
{
    if (s->constraint) {
        words_expect(w, "for");
        words_expect(w, "each");
        words_expect(w, "row");
        s->for_each_row = true;
    } else if (words_accept(w, "for")) {
        (void)words_accept(w, "each");
        s->for_each_row = words_accept(w, "row");
        if (!s->for_each_row)
            words_expect(w, "statement");
    }
}

/* Every argument is a string. As in PostgreSQL, a small integer loses its leading zeros. */
static struct ident take_argument(struct words *w)
{
    const struct token *t = words_next(w);

    if (t->kind != TK_SCONST && t->kind != TK_ICONST && t->kind != TK_FCONST)
        return words_name(w);
    w->at++;
    if (t->kind == TK_ICONST && strtod(t->str, NULL) <= INT32_MAX)
        return (struct ident){arena_printf(w->p->mem, "%ld", strtol(t->str, NULL, 10)), t->pos};
    return (struct ident){t->str, t->pos};
}

static void take_call(struct words *w, struct trigger_stmt *s)
{
    words_expect(w, "execute");
    if (!words_accept(w, "procedure"))
        words_expect(w, "function");
    s->function = words_qualified_name(w);
    words_expect(w, "(");
    if (words_accept(w, ")"))
        return;
    do
        s->args = ident_add(w->p, s->args, take_argument(w));
    while (w->p->st == ST_OK && words_accept(w, ","));
    words_expect(w, ")");
}

static void take_create(struct words *w, struct trigger_stmt *s)
{
    s->verb = TRIGGER_CREATE;
    s->replace = words_accept_both(w, "or", "replace");
    s->constraint = words_accept(w, "constraint");
    words_expect(w, "trigger");
    s->name = words_name(w).name;
    take_timing(w, s);
    do
        take_event(w, s);
    while (w->p->st == ST_OK && words_accept(w, "or"));
    words_expect(w, "on");
    s->relation = words_qualified_name(w);
    if (s->constraint)
        take_constraint_options(w, s);
    else if (words_accept(w, "referencing"))
        take_transitions(w, s);
    take_level(w, s);
    if (words_accept(w, "when"))
        s->when = words_condition(w);
    take_call(w, s);
    if (s->constraint && s->replace)
        parser_fail(w->p, SQLSTATE_FEATURE_NOT_SUPPORTED, 0,
                    "CREATE OR REPLACE CONSTRAINT TRIGGER is not supported");
}

static void take_subject(struct words *w, struct trigger_stmt *s)
{
    s->name = words_name(w).name;
    words_expect(w, "on");
    s->relation = words_qualified_name(w);
}

static void take_drop(struct words *w, struct trigger_stmt *s)
{
    s->verb = TRIGGER_DROP;
    words_expect(w, "trigger");
    s->if_exists = words_accept_both(w, "if", "exists");
    take_subject(w, s);
    (void)words_cascade(w); /* nothing depends on a trigger */
}

static void take_alter(struct words *w, struct trigger_stmt *s)
{
    s->verb = TRIGGER_RENAME;
    words_expect(w, "trigger");
    take_subject(w, s);
    if (w->p->st == ST_OK && (words_are(w, "depends", "on") || words_are(w, "no", "depends"))) {
        parser_fail(w->p, SQLSTATE_FEATURE_NOT_SUPPORTED, words_next(w)->pos,
                    "DEPENDS ON EXTENSION is not supported");
        (void)err_hint(w->p->err, "Drop the trigger with DROP TRIGGER.");
    }
    words_expect(w, "rename");
    words_expect(w, "to");
    s->text = words_name(w).name;
}

static void take_comment(struct words *w, struct trigger_stmt *s)
{
    s->verb = TRIGGER_COMMENT;
    words_expect(w, "on");
    words_expect(w, "trigger");
    take_subject(w, s);
    s->text = words_comment(w);
}

enum status trigger_stmt_read(struct parser *p, struct lexer *lx, struct token first,
                              struct token *out_last, bool *out_more)
{
    struct trigger_stmt *s = arena_zalloc(p->mem, sizeof *s);
    struct words w = {.p = p, .at = 1};
    enum status st;

    TRY(words_read(&w, lx, first, out_last, out_more));
    if (first.kind == TK_CREATE)
        take_create(&w, s);
    else if (first.kind == TK_DROP)
        take_drop(&w, s);
    else if (first.kind == TK_ALTER)
        take_alter(&w, s);
    else
        take_comment(&w, s);
    words_end(&w);
    p->result = stmt_new(p, STMT_TRIGGER, s);
    st = p->st;
out:
    return st;
}

struct alter_action *alter_triggers_new(struct parser *p, struct token verb,
                                        const struct token *mode, struct token noun,
                                        const char *name)
{
    struct alter_action *a = action_new(p, ALTER_TRIGGERS, (struct ident){name, 0}, verb.pos);
    bool enables = strcmp(verb.str, "enable") == 0;

    if (!enables && (mode != NULL || strcmp(verb.str, "disable") != 0))
        parser_syntax_error(p, &verb);
    else if (mode != NULL && strcmp(mode->str, "always") != 0 && strcmp(mode->str, "replica") != 0)
        parser_syntax_error(p, mode);
    else if (strcmp(noun.str, "trigger") != 0)
        parser_syntax_error(p, &noun);
    a->trigger_state = !enables                           ? TRIGGER_DISABLED
                       : mode == NULL                     ? TRIGGER_ON_ORIGIN
                       : strcmp(mode->str, "always") == 0 ? TRIGGER_ALWAYS
                                                          : TRIGGER_ON_REPLICA;
    return a;
}
