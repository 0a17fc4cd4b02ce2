/* Parses CREATE, ALTER and DROP PUBLICATION word by word, so that no word becomes a keyword. */
#include <string.h>

#include "lemon/parse.h"
#include "sql/parse/ast_publication.h"
#include "sql/parse/words.h"

bool publication_stmt_begins(const struct token *first, struct lexer lx)
{
    struct token second;

    return (first->kind == TK_CREATE || first->kind == TK_ALTER || first->kind == TK_DROP) &&
           lex_next(&lx, &second, NULL) == ST_OK && second.kind == TK_ID &&
           strcmp(second.str, "publication") == 0;
}

static void refuse_clause(struct words *w, const char *word, const char *feature)
{
    if (words_are(w, word, NULL))
        parser_fail(w->p, SQLSTATE_FEATURE_NOT_SUPPORTED, words_next(w)->pos,
                    "%s in publications are not supported", feature);
}

static void take_table(struct words *w, struct publication_stmt *s)
{
    (void)words_accept(w, "only"); /* tables have no descendants */
    s->tables = qual_add(w->p, s->tables, words_qualified_name(w));
    (void)words_accept(w, "*");
    refuse_clause(w, "(", "column lists");
    refuse_clause(w, "where", "row filters");
}

static void take_schema(struct words *w, struct publication_stmt *s)
{
    struct ident name = words_accept(w, "current_schema") ? (struct ident){0} : words_name(w);

    s->schemas = ident_add(w->p, s->schemas, name);
}

/* An item without TABLE or TABLES IN SCHEMA is of the same kind as the one before it. */
static void take_members(struct words *w, struct publication_stmt *s)
{
    void (*take)(struct words *, struct publication_stmt *) = NULL;

    do {
        if (words_accept(w, "table")) {
            take = take_table;
        } else if (words_are(w, "tables", "in")) {
            w->at += 2;
            words_expect(w, "schema");
            take = take_schema;
        }
        if (take == NULL)
            words_refuse(w);
        else
            take(w, s);
    } while (w->p->st == ST_OK && words_accept(w, ","));
}

static void take_option(struct words *w, struct publication_stmt *s)
{
    struct ident name = words_name(w);
    const char **value = strcmp(name.name, "publish") == 0                      ? &s->publish
                         : strcmp(name.name, "publish_via_partition_root") == 0 ? &s->via_root
                                                                                : NULL;

    if (value == NULL)
        parser_fail(w->p, SQLSTATE_SYNTAX_ERROR, 0, "unrecognized publication parameter: \"%s\"",
                    name.name);
    else if (*value != NULL)
        parser_fail(w->p, SQLSTATE_SYNTAX_ERROR, name.pos, "conflicting or redundant options");
    else
        *value = words_accept(w, "=") ? words_option_value(w) : "true";
}

static void take_options(struct words *w, struct publication_stmt *s)
{
    words_expect(w, "(");
    do
        take_option(w, s);
    while (w->p->st == ST_OK && words_accept(w, ","));
    words_expect(w, ")");
}

static void take_create(struct words *w, struct publication_stmt *s)
{
    s->verb = PUBLICATION_CREATE;
    s->names = ident_add(w->p, s->names, words_name(w));
    if (words_accept(w, "for")) {
        s->all_tables = words_accept(w, "all");
        if (s->all_tables)
            words_expect(w, "tables");
        else
            take_members(w, s);
    }
    if (words_accept(w, "with"))
        take_options(w, s);
}

static void take_drop(struct words *w, struct publication_stmt *s)
{
    s->verb = PUBLICATION_DROP;
    s->if_exists = words_accept_both(w, "if", "exists");
    do
        s->names = ident_add(w->p, s->names, words_name(w));
    while (w->p->st == ST_OK && words_accept(w, ","));
    (void)words_cascade(w); /* nothing depends on a publication */
}

static void take_alter(struct words *w, struct publication_stmt *s)
{
    s->names = ident_add(w->p, s->names, words_name(w));
    if (words_accept(w, "owner")) {
        words_expect(w, "to");
        s->verb = PUBLICATION_OWNER;
        s->owner = words_role(w, false);
    } else if (words_accept(w, "rename")) {
        words_expect(w, "to");
        s->verb = PUBLICATION_RENAME;
        s->new_name = words_name(w);
    } else if (words_are(w, "set", "(")) {
        w->at++;
        s->verb = PUBLICATION_SET_OPTIONS;
        take_options(w, s);
    } else {
        s->verb = words_accept(w, "add")    ? PUBLICATION_ADD_MEMBERS
                  : words_accept(w, "drop") ? PUBLICATION_DROP_MEMBERS
                                            : PUBLICATION_SET_MEMBERS;
        if (s->verb == PUBLICATION_SET_MEMBERS)
            words_expect(w, "set");
        take_members(w, s);
    }
}

enum status publication_stmt_read(struct parser *p, struct lexer *lx, struct token first,
                                  struct token *out_last, bool *out_more)
{
    struct publication_stmt *s = arena_zalloc(p->mem, sizeof *s);
    struct words w = {.p = p, .at = 2};
    enum status st;

    TRY(words_read(&w, lx, first, out_last, out_more));
    if (first.kind == TK_CREATE)
        take_create(&w, s);
    else if (first.kind == TK_DROP)
        take_drop(&w, s);
    else
        take_alter(&w, s);
    words_end(&w);
    p->result = stmt_new(p, STMT_PUBLICATION, s);
    st = p->st;
out:
    return st;
}
