/* CREATE, ALTER, DROP and COMMENT ON EXTENSION, read word by word. */
#include <string.h>

#include "lemon/parse.h"
#include "sql/parse/ast_extension.h"
#include "sql/parse/words.h"

bool extension_stmt_begins(const struct token *first, struct lexer lx)
{
    struct token t;

    if (first->kind == TK_COMMENT
            ? lex_next(&lx, &t, NULL) != ST_OK || t.kind != TK_ON
            : first->kind != TK_CREATE && first->kind != TK_ALTER && first->kind != TK_DROP)
        return false;
    return lex_next(&lx, &t, NULL) == ST_OK && t.kind == TK_ID && strcmp(t.str, "extension") == 0;
}

static void take_create(struct words *w, struct extension_stmt *s)
{
    s->verb = EXTENSION_CREATE;
    s->conditional = words_accept_both(w, "if", "not");
    if (s->conditional)
        words_expect(w, "exists");
    s->names = ident_add(w->p, s->names, words_name(w));
    (void)words_accept(w, "with");
    while (w->p->st == ST_OK) {
        if (s->schema == NULL && words_accept(w, "schema"))
            s->schema = words_name(w).name;
        else if (s->version == NULL && words_accept(w, "version"))
            s->version = words_option_value(w);
        else if (!words_accept(w, "cascade")) /* no extension requires another */
            break;
    }
}

static void take_alter(struct words *w, struct extension_stmt *s)
{
    s->names = ident_add(w->p, s->names, words_name(w));
    if (words_accept_both(w, "set", "schema")) {
        s->verb = EXTENSION_SET_SCHEMA;
        s->schema = words_name(w).name;
    } else if (words_are(w, "add", NULL) || words_are(w, "drop", NULL)) {
        words_refuse_later(w, "changing the members of an extension");
    } else {
        s->verb = EXTENSION_UPDATE;
        words_expect(w, "update");
        s->version = words_accept(w, "to") ? words_option_value(w) : NULL;
    }
}

static void take_drop(struct words *w, struct extension_stmt *s)
{
    s->verb = EXTENSION_DROP;
    s->conditional = words_accept_both(w, "if", "exists");
    do
        s->names = ident_add(w->p, s->names, words_name(w));
    while (w->p->st == ST_OK && words_accept(w, ","));
    s->cascade = words_cascade(w);
}

static void take_comment(struct words *w, struct extension_stmt *s)
{
    s->verb = EXTENSION_COMMENT;
    s->names = ident_add(w->p, s->names, words_name(w));
    s->comment = words_comment(w);
}

enum status extension_stmt_read(struct parser *p, struct lexer *lx, struct token first,
                                struct token *out_last, bool *out_more)
{
    struct extension_stmt *s = arena_zalloc(p->mem, sizeof *s);
    struct words w = {.p = p, .at = first.kind == TK_COMMENT ? 3 : 2};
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
    p->result = stmt_new(p, STMT_EXTENSION, s);
    st = p->st;
out:
    return st;
}
