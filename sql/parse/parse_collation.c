/* CREATE, ALTER, DROP and COMMENT ON COLLATION, read word by word. */
#include <string.h>

#include "lemon/parse.h"
#include "sql/parse/ast_collation.h"
#include "sql/parse/words.h"

bool collation_stmt_begins(const struct token *first, struct lexer lx)
{
    struct token t;

    if (first->kind == TK_COMMENT
            ? lex_next(&lx, &t, NULL) != ST_OK || t.kind != TK_ON
            : first->kind != TK_CREATE && first->kind != TK_ALTER && first->kind != TK_DROP)
        return false;
    return lex_next(&lx, &t, NULL) == ST_OK && t.kind == TK_ID && strcmp(t.str, "collation") == 0;
}

static void take_name(struct words *w, struct collation_stmt *s)
{
    s->names = vec_grow(w->p, s->names, s->n_names, sizeof *s->names);
    s->names[s->n_names++] = words_qualified_name(w);
}

static const char **option_called(struct collation_stmt *s, const char *name)
{
    const struct {
        const char *name, **value;
    } options[] = {{"provider", &s->provider},           {"locale", &s->locale},
                   {"lc_collate", &s->lc_collate},       {"lc_ctype", &s->lc_ctype},
                   {"deterministic", &s->deterministic}, {"version", &s->version}};

    for (size_t i = 0; i < sizeof options / sizeof options[0]; i++) {
        if (strcmp(name, options[i].name) == 0)
            return options[i].value;
    }
    return NULL;
}

static void take_option(struct words *w, struct collation_stmt *s)
{
    struct ident name = words_name(w);
    const char **value = w->p->st == ST_OK ? option_called(s, name.name) : NULL;

    if (w->p->st != ST_OK)
        return;
    if (value == NULL)
        parser_fail(w->p, SQLSTATE_SYNTAX_ERROR, name.pos,
                    "collation attribute \"%s\" not recognized", name.name);
    else if (*value != NULL)
        parser_fail(w->p, SQLSTATE_SYNTAX_ERROR, name.pos, "conflicting or redundant options");
    else if (words_accept(w, "="))
        *value = words_option_value(w);
    else if (value == &s->deterministic)
        *value = "true";
    else
        words_refuse(w);
}

static void take_create(struct words *w, struct collation_stmt *s)
{
    s->verb = COLLATION_CREATE;
    s->conditional = words_accept_both(w, "if", "not");
    if (s->conditional)
        words_expect(w, "exists");
    take_name(w, s);
    if (words_accept(w, "from")) {
        s->from = words_qualified_name(w);
        return;
    }
    words_expect(w, "(");
    do
        take_option(w, s);
    while (w->p->st == ST_OK && words_accept(w, ","));
    words_expect(w, ")");
}

static void take_alter(struct words *w, struct collation_stmt *s)
{
    take_name(w, s);
    if (words_accept_both(w, "refresh", "version")) {
        s->verb = COLLATION_REFRESH;
    } else if (words_accept_both(w, "owner", "to")) {
        s->verb = COLLATION_OWNER;
        s->owner = words_role(w, false);
    } else if (words_accept_both(w, "rename", "to")) {
        s->verb = COLLATION_RENAME;
        s->text = words_name(w).name;
    } else if (words_accept_both(w, "set", "schema")) {
        s->verb = COLLATION_SET_SCHEMA;
        s->text = words_name(w).name;
    } else {
        words_refuse(w);
    }
}

static void take_drop(struct words *w, struct collation_stmt *s)
{
    s->verb = COLLATION_DROP;
    s->conditional = words_accept_both(w, "if", "exists");
    do
        take_name(w, s);
    while (w->p->st == ST_OK && words_accept(w, ","));
    s->cascade = words_cascade(w);
}

enum status collation_stmt_read(struct parser *p, struct lexer *lx, struct token first,
                                struct token *out_last, bool *out_more)
{
    struct collation_stmt *s = arena_zalloc(p->mem, sizeof *s);
    struct words w = {.p = p, .at = first.kind == TK_COMMENT ? 3 : 2};
    enum status st;

    TRY(words_read(&w, lx, first, out_last, out_more));
    if (first.kind == TK_CREATE) {
        take_create(&w, s);
    } else if (first.kind == TK_ALTER) {
        take_alter(&w, s);
    } else if (first.kind == TK_DROP) {
        take_drop(&w, s);
    } else {
        s->verb = COLLATION_COMMENT;
        take_name(&w, s);
        s->text = words_comment(&w);
    }
    words_end(&w);
    p->result = stmt_new(p, STMT_COLLATION, s);
    st = p->st;
out:
    return st;
}
