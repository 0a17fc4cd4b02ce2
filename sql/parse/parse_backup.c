/*
 * Parses the statements of ast_backup.h word by word, so that none of their words becomes a
 * keyword. The grammar sees only the expression of AS OF SYSTEM TIME.
 */
#include <stdlib.h>
#include <string.h>

#include "lemon/parse.h"
#include "sql/parse/ast_backup.h"
#include "sql/parse/words.h"

enum { OPENING_WORDS = 5 };

/* The words that identify a statement. Shorter than the statement's fixed words where a mistake
 * in the rest should be reported by this parser. */
static const struct opening {
    const char *words[OPENING_WORDS + 1];
    enum backup_verb verb;
} openings[] = {
    {{"backup"}, BACKUP_STMT_BACKUP},
    {{"create", "backup"}, BACKUP_STMT_CREATE_SCHEDULE},
    {{"drop", "backup"}, BACKUP_STMT_DROP_SCHEDULE},
    {{"show", "backups"}, BACKUP_STMT_SHOW_BACKUPS},
    {{"show", "backup", "schedules"}, BACKUP_STMT_SHOW_SCHEDULES},
    {{"verify"}, BACKUP_STMT_VERIFY},
    {{"restore", "cluster"}, BACKUP_STMT_RESTORE_CLUSTER},
    {{"restore", "database"}, BACKUP_STMT_RESTORE_DATABASE},
    {{"restore", "schema"}, BACKUP_STMT_RESTORE_SCHEMA},
    {{"restore"}, BACKUP_STMT_RESTORE_TABLE},
    {{"alter", "cluster", "promote"}, BACKUP_STMT_PROMOTE},
    {{"alter", "cluster", "set", "read", "only"}, BACKUP_STMT_READ_ONLY},
    {{"alter", "cluster", "set", "read"}, BACKUP_STMT_READ_WRITE},
    {{"alter", "cluster", "scrub"}, BACKUP_STMT_SCRUB},
    {{"alter", "cluster", "reindex"}, BACKUP_STMT_REINDEX},
};

/* Consumes the opening that the words begin with. Returns NULL if there is none. */
static const struct opening *accept_opening(struct words *w)
{
    for (size_t i = 0; i < sizeof openings / sizeof openings[0]; i++) {
        const char *const *word = openings[i].words;

        for (w->at = 0; *word != NULL && words_accept(w, *word);)
            word++;
        if (*word == NULL)
            return &openings[i];
    }
    return NULL;
}

bool backup_stmt_begins(struct parser *p, const struct token *first, struct lexer lx)
{
    struct token tokens[OPENING_WORDS] = {*first};
    struct words w = {.p = p, .list = {tokens, 1}};

    if (first->kind != TK_ID && first->kind != TK_CREATE && first->kind != TK_DROP &&
        first->kind != TK_SHOW && first->kind != TK_ALTER)
        return false;
    while (w.list.n < OPENING_WORDS && lex_next(&lx, &tokens[w.list.n], NULL) == ST_OK &&
           tokens[w.list.n].kind != 0 && tokens[w.list.n].kind != LEX_SEMICOLON)
        w.list.n++;
    return accept_opening(&w) != NULL;
}

/* Clauses */

/* The expression ends at the next AS or WITH outside parentheses. */
static size_t expression_end(const struct words *w)
{
    size_t end = w->at;

    for (int depth = 0; end < w->list.n; end++) {
        int kind = w->list.items[end].kind;

        if (depth == 0 && (kind == TK_AS || kind == TK_WITH))
            break;
        depth += (kind == TK_LP) - (kind == TK_RP);
    }
    return end;
}

static void take_as_of(struct words *w, struct backup_stmt *s)
{
    struct parser *p = w->p;
    struct token end;
    void *machine;

    if (!words_are(w, "as", "of"))
        return;
    w->at += 2;
    words_expect(w, "system");
    words_expect(w, "time");
    machine = sql_grammarAlloc(malloc, p);
    sql_grammar(machine, TK_WANT_EXPR, (struct token){.str = "", .kind = TK_WANT_EXPR});
    for (size_t n = expression_end(w); w->at < n && p->st == ST_OK; w->at++)
        sql_grammar(machine, words_next(w)->kind, *words_next(w));
    end = *words_next(w);
    if (p->st == ST_OK)
        sql_grammar(machine, 0, end);
    sql_grammarFree(machine, free);
    s->as_of = p->expr_result;
}

static void take_option(struct words *w, struct backup_stmt *s)
{
    struct ident name = words_name(w);
    struct backup_option option = {.name = name.name, .pos = name.pos};

    if (words_accept(w, "="))
        option.value = words_option_value(w);
    if (!option_fits(w->p, s->n_options, option.pos))
        return;
    for (size_t i = 0; i < s->n_options; i++) {
        if (strcmp(s->options[i].name, option.name) == 0)
            parser_fail(w->p, SQLSTATE_SYNTAX_ERROR, option.pos,
                        "option \"%s\" is given more than once", option.name);
    }
    s->options = vec_grow(w->p, s->options, s->n_options, sizeof *s->options);
    s->options[s->n_options++] = option;
}

static void take_options(struct words *w, struct backup_stmt *s)
{
    if (!words_accept(w, "with"))
        return;
    words_expect(w, "(");
    do
        take_option(w, s);
    while (w->p->st == ST_OK && words_accept(w, ","));
    words_expect(w, ")");
}

static void take_destination(struct words *w, const char *preposition, struct backup_stmt *s)
{
    words_expect(w, preposition);
    s->destination = words_name(w);
}

static void take_of_database(struct words *w, struct backup_stmt *s)
{
    if (!words_accept(w, "of"))
        return;
    words_expect(w, "database");
    s->database = words_name(w);
}

/* Statements */

static void take_schedule(struct words *w, struct backup_stmt *s)
{
    words_expect(w, "schedule");
    s->if_exists = words_accept(w, "if");
    if (s->if_exists && s->verb == BACKUP_STMT_CREATE_SCHEDULE)
        words_expect(w, "not");
    if (s->if_exists)
        words_expect(w, "exists");
    take_destination(w, "to", s);
}

static void take_restore_objects(struct words *w, struct backup_stmt *s)
{
    if (s->verb == BACKUP_STMT_RESTORE_DATABASE) {
        s->database = words_name(w);
    } else if (s->verb == BACKUP_STMT_RESTORE_SCHEMA) {
        do
            s->schemas = ident_add(w->p, s->schemas, words_name(w));
        while (w->p->st == ST_OK && words_accept(w, ","));
    } else {
        words_expect(w, "table");
        do
            s->tables = qual_add(w->p, s->tables, words_qualified_name(w));
        while (w->p->st == ST_OK && words_accept(w, ","));
    }
    s->from_history = words_are(w, "from", "history");
    if (s->from_history)
        w->at += 2;
    else
        take_destination(w, "from", s);
    take_as_of(w, s);
    if (!words_accept(w, "as"))
        return;
    s->new_name = words_qualified_name(w);
    if (s->tables.n > 1 || s->schemas.n > 1)
        parser_fail(w->p, SQLSTATE_SYNTAX_ERROR, s->new_name.pos,
                    "RESTORE ... AS takes a single %s", s->schemas.n > 0 ? "schema" : "table");
    if (s->verb != BACKUP_STMT_RESTORE_TABLE && s->new_name.schema != NULL)
        parser_fail(w->p, SQLSTATE_SYNTAX_ERROR, s->new_name.pos, "a %s name cannot be qualified",
                    s->schemas.n > 0 ? "schema" : "database");
}

static void take_clauses(struct words *w, struct backup_stmt *s)
{
    switch (s->verb) {
    case BACKUP_STMT_BACKUP:
        if (words_accept(w, "database"))
            s->database = words_name(w);
        take_destination(w, "to", s);
        s->full = words_accept(w, "full");
        take_as_of(w, s);
        break;
    case BACKUP_STMT_CREATE_SCHEDULE:
    case BACKUP_STMT_DROP_SCHEDULE:
        take_schedule(w, s);
        break;
    case BACKUP_STMT_SHOW_BACKUPS:
        take_of_database(w, s);
        take_destination(w, "in", s);
        break;
    case BACKUP_STMT_VERIFY:
        words_expect(w, "backup");
        take_of_database(w, s);
        take_destination(w, "in", s);
        take_as_of(w, s);
        break;
    case BACKUP_STMT_RESTORE_CLUSTER:
        take_destination(w, "from", s);
        take_as_of(w, s);
        break;
    case BACKUP_STMT_RESTORE_DATABASE:
    case BACKUP_STMT_RESTORE_SCHEMA:
    case BACKUP_STMT_RESTORE_TABLE:
        take_restore_objects(w, s);
        break;
    case BACKUP_STMT_READ_WRITE:
        words_expect(w, "write");
        break;
    case BACKUP_STMT_PROMOTE:
        take_as_of(w, s);
        break;
    case BACKUP_STMT_SHOW_SCHEDULES:
    case BACKUP_STMT_READ_ONLY:
    case BACKUP_STMT_SCRUB:
    case BACKUP_STMT_REINDEX:
        break;
    }
    take_options(w, s);
    words_end(w);
}

enum status backup_stmt_read(struct parser *p, struct lexer *lx, struct token first,
                             struct token *out_last, bool *out_more)
{
    struct backup_stmt *s = arena_zalloc(p->mem, sizeof *s);
    struct words w = {.p = p};
    enum status st;

    TRY(words_read(&w, lx, first, out_last, out_more));
    s->verb = accept_opening(&w)->verb;
    take_clauses(&w, s);
    p->result = stmt_new(p, STMT_BACKUP, s);
    st = p->st;
out:
    return st;
}
