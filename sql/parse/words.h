/*
 * words.h - statements that are read word by word: the grammar takes their words as they come, so that none of them is taken from
 * anybody's columns.
 *
 * For the parser alone.
 */
#ifndef MRD_SQL_PARSE_WORDS_H
#define MRD_SQL_PARSE_WORDS_H

#include "sql/parse/parse_int.h"

struct words {
    struct parser *p;
    struct token_list list;
    size_t at;
    struct token end; /* what stands behind them; zeroed: the statement's end */
};

/* The next one, or `end`. */
const struct token *words_next(const struct words *w);
/* Is it this one, and the one behind it the second? NULL: whatever that is. */
bool words_are(const struct words *w, const char *word, const char *second);
bool words_accept(struct words *w, const char *word);
/* 42601 at the next one. */
void words_refuse(struct words *w);
void words_expect(struct words *w, const char *word);
/* 42601 if any are left. */
void words_end(struct words *w);
/* These consume an identifier or keyword; one with dots; a string, word or number. */
struct ident words_name(struct words *w);
struct qual_name words_qualified_name(struct words *w);
const char *words_option_value(struct words *w);
/* Consumes both words, or neither. */
bool words_accept_both(struct words *w, const char *first, const char *second);
/* Consumes CASCADE or RESTRICT, if either is next. Returns whether it was CASCADE. */
bool words_cascade(struct words *w);
/* Consumes IS 'text' or IS NULL, which ends a COMMENT. */
const char *words_comment(struct words *w);
/* 0A000 at the next word. */
void words_refuse_later(struct words *w, const char *what);
/* Consumes an expression in parentheses. Returns NULL after an error. */
struct expr *words_condition(struct words *w);
/* Fills the list with a statement's tokens, from `first` to a semicolon (*out_more) or the end. */
enum status words_read(struct words *w, struct lexer *lx, struct token first,
                       struct token *out_last, bool *out_more) MRD_CHECKED;

/* parse_setting.c: ALTER ROLE ... SET, from there on */
bool setting_begins(const struct words *w);
void role_setting(struct words *w, struct role_stmt *s);

/* parse_database.c: OWNER TO or RENAME TO; NULL: it is neither. */
struct stmt *database_alter(struct words *w, struct ident name);

/* parse_placement.c: reads SET PLACEMENT (...) or RESET PLACEMENT, and returns what placement_new wants of it; NULL: it is neither. */
const struct token *placement_how(struct words *w);

/* parse_function.c: f(int), g, ... */
void function_names(struct words *w, struct function_stmt *s);
/* parse_grant.c: all that follows GRANT or REVOKE; the functions go into `of`. */
const struct grant_stmt *grant_on_functions(struct words *w, bool revoke, struct function_stmt *of);

/* parse_role.c: the name of a role. PUBLIC is everybody, where that means anything; "public" is, too. */
struct role_name words_role(struct words *w, bool may_be_public);
struct role_names words_roles(struct words *w, struct role_names l, bool may_be_public);

#endif
