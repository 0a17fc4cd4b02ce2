/*
 * routine.h - a function that is written in SQL, as one statement calls it: for arguments of certain types, with its body bound and planned.
 *
 * A statement has each routine once, also where it calls itself; they live in the statement's arena and stay good as long as its plan. What
 * is wrong with a body is kept, and raised when it is called. Thread: that of the statement's session.
 */
#ifndef MRD_SQL_ROUTINE_H
#define MRD_SQL_ROUTINE_H

#include "sql/bind/bind.h"
#include "sql/expr/routine_call.h"

enum { ROUTINES_MAX = 1000 }; /* of one statement */

/* One statement of a body. Its parameters are the function's arguments. */
struct routine_step {
    struct bound bound;
    const struct statement_plan *plan; /* NULL: the body is one expression, or nothing can run it */
};

/* Lists the functions that the index calls, directly or not. One without a `value` runs statements,
 * or its body does not bind. */
const struct routine *bind_index_routines(const struct bind_options *opts, const struct table *t,
                                          const struct index *ix);
/* The same for a generated column. */
const struct routine *bind_column_routines(const struct bind_options *opts, const struct table *t,
                                           const struct column *c);

/* bind_stored_call.c: returns whether any bound rule comes to call one that runs statements,
 * or that depends on the session. */
bool rules_run_statements(const struct table_rules *rules);

/* Raises shared->calls to the routine's volatility, or to that of what its body calls. */
void routine_note_call(const struct routine *r, struct bind_shared *shared);

/* For CREATE FUNCTION; o need not be in the catalog yet. */
/* Is the body sound? That of a polymorphic function is only parsed. */
enum status routine_check(const struct bind_options *opts, const struct object *o,
                          struct err *err) MRD_CHECKED;
/* The body of RETURN or BEGIN ATOMIC, which o has as it was written, as the catalog keeps it. */
enum status routine_keep(const struct bind_options *opts, const struct object *o,
                         struct view_def *out, struct err *err) MRD_CHECKED;
/* Binds such a body's query for the sake of opts->uses. */
enum status routine_bind_query(const struct bind_options *opts, const struct object *o,
                               struct err *err) MRD_CHECKED;
/* Such a body's query, or the expression behind RETURN, with the names of today. */
const char *routine_query_text(const struct catalog *c, const struct func_env *session,
                               const struct object *o, struct arena *mem);

/* Returns false if a call surely only reads. It goes by the words of the body. */
bool routine_may_write(const struct catalog *c, const struct object *o, struct arena *mem);

/* Returns whether the body has EXECUTE, or a name whose letters are written as escapes. */
bool routine_hides_names(const struct function_def *f, struct arena *mem);

/* Returns the session's check_function_bodies. Dumps and restores turn it off. */
bool routine_bodies_are_checked(const struct func_env *env);

#endif
