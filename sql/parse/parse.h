/*
 * parse.h - SQL text to statements.
 *
 * Hides the lexer and the grammar. Thread: no shared state; any thread, each with its own arena.
 */
#ifndef MRD_SQL_PARSE_H
#define MRD_SQL_PARSE_H

#include "base/arena.h"
#include "base/bytes.h"
#include "base/status.h"
#include "sql/parse/ast.h"

enum {
    SQL_NESTING_MAX = 500, /* nested parentheses, subqueries, operators: more is 54001 */
    SQL_PARAM_MAX = 65535  /* highest $n: the wire counts parameters in 16 bits */
};

/* Every statement of a text, in order; empty ones are left out. The text must stay as long as `mem`
 * is used and must be UTF-8 (22021 otherwise). Errors are PostgreSQL's, with position: 42601, 54001 ... */
enum status sql_parse(struct bytes text, struct arena *mem, struct stmt_list *out,
                      struct err *err) MRD_CHECKED;

/* One expression. */
enum status sql_parse_expr(struct bytes text, struct arena *mem, struct expr **out,
                           struct err *err) MRD_CHECKED;

/* The same two for what the catalog keeps (sql/bind/kept.h). There the users' functions have their ids before them, so a bare name
 * means a built-in one: nobody can put another in its place by way of search_path. */
enum status sql_parse_kept(const char *text, struct arena *mem, struct stmt_list *out,
                           struct err *err) MRD_CHECKED;
enum status sql_parse_kept_expr(const char *text, struct arena *mem, struct expr **out,
                                struct err *err) MRD_CHECKED;

/* Returns whether the name is that of COALESCE, GREATEST, LEAST or NULLIF. These are kinds of their
 * own, because their arguments are not evaluated like those of a function. */
bool sql_is_conditional_form(const char *name, enum expr_kind *out);

/* Returns whether the statement is CREATE SCHEMA AUTHORIZATION CURRENT_USER or the like. The schema
 * gets the name of that role, which the parser cannot know. */
bool schema_is_named_by_role(const struct schema_stmt *s);

/* 42704 unknown type, 22023 bad modifier, 0A000 sets; with the name's position. */
enum status type_name_resolve(const struct type_name *name, enum sql_type *out_type,
                              int32_t *out_typmod, struct err *err) MRD_CHECKED;

#endif
