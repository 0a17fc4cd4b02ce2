/*
 * kept.h - what the catalog keeps as text: defaults of columns, queries of views.
 *
 * Objects stand in such a text by their ids, so that they can be renamed, and others can find out who needs them. It is SQL all
 * the same: nextval('105') means what it means in PostgreSQL; FROM "meridian.id"."105:1,3" AS t(a, b) is a table of which these
 * columns are known by these names, whatever they are called by now; '4294967296'::"meridian.type"."106" is the label of an enum that
 * has this code. A function without an id is a built-in one: see sql_parse_kept(). Dates and times are written so that every session reads the same. Pure functions; results live in `mem`.
 */
#ifndef MRD_SQL_KEPT_H
#define MRD_SQL_KEPT_H

#include "sql/bind/bind.h"

/* The text of an expression that bind_value() accepts for this type. */
enum status kept_value(const struct bind_options *opts, const struct expr *e, enum sql_type want,
                       int32_t typmod, const char **out, struct err *err) MRD_CHECKED;
/* For those who keep a condition of their own: a copy of a tree that has been bound, which is to be bound again; and what writes
 * the relations, dates, times, types and enums that were noted then into it. A statement's own tree may be needed once more. */
enum status kept_copy(const struct expr *e, struct arena *mem, struct expr **out,
                      struct err *err) MRD_CHECKED;
void kept_settle(const struct bind_uses *uses, struct arena *mem);
/* Undoes that for the objects that literals name, in the tree whose binding has noted `uses`. */
void kept_show_names(const struct catalog *c, const struct func_env *session,
                     const struct bind_uses *uses, struct arena *mem);
/* Returns what is shown for a stored text whose binding has failed with `why`. If a limit was the
 * cause, the text might load elsewhere, where its numbers mean other objects. It then begins with
 * words that no parser accepts. */
const char *kept_unbound(const char *text, const struct err *why, struct arena *mem);
/* A stored value as people write it, with the names of today. */
const char *kept_value_show(const struct catalog *c, const struct func_env *session,
                            const char *text, struct arena *mem);

/* CREATE VIEW's query: all of *out. columns: names that go before the query's own. */
enum status kept_query(const struct bind_options *opts, const struct select_stmt *s,
                       const struct ident_list *columns, struct view_def *out,
                       struct err *err) MRD_CHECKED;
/* 0A000 unless rows can be written through the view: it is to have a check option. */
enum status kept_check_writable(const struct bind_options *opts, const struct view_def *v,
                                struct err *err) MRD_CHECKED;
/* Returns whether DELETE can go through the table or view. If so, *out_columns tells for each of
 * object_columns() whether INSERT and UPDATE can write it. */
bool kept_is_updatable(const struct bind_options *opts, const struct object *o, bool **out_columns);
enum status kept_query_parse(const struct view_def *v, struct arena *mem,
                             const struct select_stmt **out, struct err *err) MRD_CHECKED;
/* As people write it. Once the session's statement is cancelled it is the text as it is kept: ask limit_time() before showing it. */
const char *kept_query_show(const struct catalog *c, const struct func_env *session,
                            const struct view_def *v, struct arena *mem);
/* The same two for a query that has no columns of its own, and may have parameters: the body of a function. */
enum status kept_select(const struct bind_options *opts, const struct select_stmt *s,
                        struct view_def *out, struct err *err) MRD_CHECKED;
const char *kept_select_show(const struct bind_options *opts, const struct search_path *path,
                             const struct view_def *v);
/* The same for a query that selects one expression: returns only that, without an alias. */
const char *kept_target_show(const struct bind_options *with, const struct search_path *path,
                             const struct view_def *v);

#endif
