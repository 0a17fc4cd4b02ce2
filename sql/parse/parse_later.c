/*
 * What PostgreSQL's users know and Meridian does not have yet: looked up only where the grammar has refused a text, so
 * that they read "not supported" instead of "syntax error".
 */
#include <ctype.h>
#include <stdio.h>
#include <string.h>

#include "sql/parse/parse_int.h"

enum { WORDS_MAX = 2, WORDS_SIZE = WORDS_MAX * (IDENT_MAX + 1) };

/* What CREATE, ALTER and DROP may be followed by. */
static const char *const things[] = {
    "access",     "cast",         "conversion", "database",   "default",  "domain",    "event",
    "extension",  "foreign",      "language",   "large",      "operator", "rule",      "server",
    "statistics", "subscription", "system",     "tablespace", "text",     "transform", "type",
};

/* Other statements, by their first words. */
static const char *const statements[] = {
    "alter index",         "alter table",    "cluster", "comment", "import",   "load",
    "prepare transaction", "reindex system", "reindex", "revoke",  "security",
};

/* Clauses: the statement's first words, and the word at which the grammar stopped. */
static const struct {
    const char *begins, *here;
} clauses[] = {
    {"commit", "prepared"},     {"create table", "compression"}, {"create table", "inherits"},
    {"create table", "of"},     {"create table", "storage"},     {"create table", "tablespace"},
    {"create table", "using"},  {"create table", "varying"},     {"create index", "tablespace"},
    {"create schema", "grant"}, {"create view", "materialized"}, {"create unique", "tablespace"},
    {"rollback", "prepared"},   {"set xml", "option"},           {"with", "cycle"},
    {"with", "search"},
};

#define COUNT(a) (sizeof(a) / sizeof *(a))

/* Words between CREATE and the kind of thing. */
static bool is_modifier(const char *word)
{
    static const char *const words[] = {"constraint", "global",     "local",     "materialized",
                                        "or",         "procedural", "recursive", "replace",
                                        "temp",       "temporary",  "trusted",   "unlogged"};

    for (size_t i = 0; i < COUNT(words); i++)
        if (strcmp(word, words[i]) == 0)
            return true;
    return false;
}

/* The statement's first words without such modifiers, a blank behind each. */
static void first_words(const struct parser *p, char *out)
{
    struct lexer lx;
    struct token t;
    size_t len = 0;

    *out = '\0';
    lex_init(&lx, bytes_of(p->text.ptr + p->begin, p->text.len - p->begin), p->mem);
    for (int n = 0; n < WORDS_MAX;) {
        if (lex_next(&lx, &t, NULL) != ST_OK || t.kind == 0 || t.kind == LEX_SEMICOLON ||
            strlen(t.str) > IDENT_MAX)
            return;
        if (n > 0 && is_modifier(t.str))
            continue;
        len += (size_t)snprintf(out + len, WORDS_SIZE - len + 1, "%s ", t.str);
        n++;
    }
}

static bool begins_with(const char *words, const char *begin)
{
    size_t n = strlen(begin);

    return strncmp(words, begin, n) == 0 && words[n] == ' ';
}

/* "create table" and "like": CREATE TABLE ... LIKE is not supported yet. */
static bool refuse(struct parser *p, const struct token *t, const char *begins, const char *here)
{
    char name[2 * WORDS_SIZE];

    (void)snprintf(name, sizeof name, "%s%s%s", begins, here == NULL ? "" : " ... ",
                   here == NULL ? "" : here);
    for (char *c = name; *c != '\0'; c++)
        *c = (char)toupper((unsigned char)*c);
    parser_fail(p, SQLSTATE_FEATURE_NOT_SUPPORTED, t->pos, "%s is not supported yet", name);
    (void)err_hint(
        p->err, "See docs/sql/compatibility.md for the features that Meridian does not support.");
    return true;
}

static bool is_thing(const char *words)
{
    const char *second = strchr(words, ' ');

    if (!begins_with(words, "create") && !begins_with(words, "alter") &&
        !begins_with(words, "drop"))
        return false;
    for (size_t i = 0; i < COUNT(things); i++)
        if (begins_with(second + 1, things[i]))
            return true;
    return false;
}

/* Is the word in the statement, at or before this offset of the text? */
static bool has_word(const struct parser *p, size_t last, const char *word)
{
    struct lexer lx;
    struct token u;

    lex_init(&lx, bytes_of(p->text.ptr + p->begin, p->text.len - p->begin), p->mem);
    while (lex_next(&lx, &u, NULL) == ST_OK && u.kind != 0 && u.kind != LEX_SEMICOLON &&
           p->begin + u.begin <= last)
        if (strcmp(u.str, word) == 0)
            return true;
    return false;
}

/* ALTER TABLE and ALTER INDEX have it, so the grammar has found a mistake. */
static bool is_split(const struct parser *p, const struct token *t)
{
    return has_word(p, t->begin, "split") || has_word(p, t->begin, "unsplit");
}

bool parser_refuse_later(struct parser *p, const struct token *t)
{
    char words[WORDS_SIZE + 1];

    if (t->kind == 0) /* it broke off: a mistake, whatever was to come */
        return false;
    first_words(p, words);
    if (is_thing(words)) {
        words[strlen(words) - 1] = '\0';
        return refuse(p, t, words, NULL);
    }
    if (begins_with(words, "alter") && is_split(p, t))
        return false;
    for (size_t i = 0; i < COUNT(statements); i++)
        if (begins_with(words, statements[i]))
            return refuse(p, t, statements[i], NULL);
    for (size_t i = 0; i < COUNT(clauses); i++)
        if (begins_with(words, clauses[i].begins) && strcmp(t->str, clauses[i].here) == 0)
            return refuse(p, t, clauses[i].begins, clauses[i].here);
    return false;
}
