/* Parses the statements about row-level security, so that no word becomes a keyword. */
#include <string.h>

#include "lemon/parse.h"
#include "sql/parse/ast_policy.h"
#include "sql/parse/words.h"

bool policy_stmt_begins(const struct token *first, struct lexer lx)
{
    struct token t;

    if (first->kind == TK_COMMENT
            ? lex_next(&lx, &t, NULL) != ST_OK || t.kind != TK_ON
            : first->kind != TK_CREATE && first->kind != TK_ALTER && first->kind != TK_DROP)
        return false;
    return lex_next(&lx, &t, NULL) == ST_OK && t.kind == TK_ID && strcmp(t.str, "policy") == 0;
}

static void take_subject(struct words *w, struct policy_stmt *s)
{
    s->name = words_name(w).name;
    words_expect(w, "on");
    s->table = words_qualified_name(w);
}

static void take_kind(struct words *w, struct policy_stmt *s)
{
    struct ident kind = words_name(w);

    if (w->p->st != ST_OK)
        return;
    s->restrictive = strcmp(kind.name, "restrictive") == 0;
    if (s->restrictive || strcmp(kind.name, "permissive") == 0)
        return;
    parser_fail(w->p, SQLSTATE_SYNTAX_ERROR, kind.pos, "unrecognized row security option \"%s\"",
                kind.name);
    (void)err_hint(w->p->err, "Only PERMISSIVE or RESTRICTIVE policies are supported currently.");
}

static enum policy_command take_command(struct words *w)
{
    if (words_accept(w, "select"))
        return POLICY_FOR_SELECT;
    if (words_accept(w, "insert"))
        return POLICY_FOR_INSERT;
    if (words_accept(w, "update"))
        return POLICY_FOR_UPDATE;
    if (words_accept(w, "delete"))
        return POLICY_FOR_DELETE;
    words_expect(w, "all");
    return POLICY_FOR_ALL;
}

static void take_roles_and_conditions(struct words *w, struct policy_stmt *s)
{
    if (words_accept(w, "to"))
        s->roles = words_roles(w, s->roles, true);
    if (words_accept(w, "using"))
        s->using = words_condition(w);
    if (words_accept_both(w, "with", "check"))
        s->check = words_condition(w);
}

static void take_create(struct words *w, struct policy_stmt *s)
{
    s->verb = POLICY_CREATE;
    take_subject(w, s);
    if (words_accept(w, "as"))
        take_kind(w, s);
    s->command = words_accept(w, "for") ? take_command(w) : POLICY_FOR_ALL;
    take_roles_and_conditions(w, s);
}

static void take_alter(struct words *w, struct policy_stmt *s)
{
    take_subject(w, s);
    s->verb = words_accept_both(w, "rename", "to") ? POLICY_RENAME : POLICY_ALTER;
    if (s->verb == POLICY_RENAME)
        s->text = words_name(w).name;
    else
        take_roles_and_conditions(w, s);
}

static void take_drop(struct words *w, struct policy_stmt *s)
{
    s->verb = POLICY_DROP;
    s->if_exists = words_accept_both(w, "if", "exists");
    take_subject(w, s);
    (void)words_cascade(w); /* nothing depends on a policy */
}

static void take_comment(struct words *w, struct policy_stmt *s)
{
    s->verb = POLICY_COMMENT;
    take_subject(w, s);
    s->text = words_comment(w);
}

enum status policy_stmt_read(struct parser *p, struct lexer *lx, struct token first,
                             struct token *out_last, bool *out_more)
{
    struct policy_stmt *s = arena_zalloc(p->mem, sizeof *s);
    struct words w = {.p = p, .at = first.kind == TK_COMMENT ? 3 : 2}; /* behind POLICY */
    enum status st;

    TRY(words_read(&w, lx, first, out_last, out_more));
    if (first.kind == TK_CREATE)
        take_create(&w, s);
    else if (first.kind == TK_ALTER)
        take_alter(&w, s);
    else if (first.kind == TK_DROP)
        take_drop(&w, s);
    else
        take_comment(&w, s);
    words_end(&w);
    p->result = stmt_new(p, STMT_POLICY, s);
    st = p->st;
out:
    return st;
}

struct alter_action *alter_row_security_new(struct parser *p, const struct token *no,
                                            struct token verb, struct token last)
{
    struct alter_action *a = action_new(p, ALTER_ROW_SECURITY, (struct ident){NULL, 0}, verb.pos);

    if (verb.kind == TK_FORCE)
        a->row_security = no != NULL ? ROW_SECURITY_NO_FORCE : ROW_SECURITY_FORCE;
    else if (strcmp(verb.str, "enable") == 0)
        a->row_security = ROW_SECURITY_ENABLE;
    else if (strcmp(verb.str, "disable") == 0)
        a->row_security = ROW_SECURITY_DISABLE;
    else
        parser_syntax_error(p, &verb);
    if (strcmp(last.str, "security") != 0)
        parser_syntax_error(p, &last);
    return a;
}
