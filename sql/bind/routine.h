/*
 * routine.h - a function that is written in SQL, as one statement calls it: for arguments of certain types, with its body bound and planned.
 *
 * A statement has each routine once, also where it calls itself; they live in the statement's arena and stay good as long as its plan. What
 * is wrong with a body is kept, and raised when it is called. Thread: that of the statement's session.
 */
#ifndef MRD_SQL_ROUTINE_H
#define MRD_SQL_ROUTINE_H

#include "sql/plan/plan.h"

enum { ROUTINES_MAX = 1000 }; /* of one statement */

/* One statement of a body. Its parameters are the function's arguments. */
struct routine_step {
    struct bound bound;
    struct statement_plan plan;
};

struct routine {
    struct func func; /* without polymorphic types */
    const struct object *object;
    const int32_t *typmods; /* the shapes of arguments that are records; -1 each otherwise */
    int32_t asked_shape;    /* that the calling query gives its result; or -1 */
    int32_t shape;          /* of the result; or -1 */
    bool stored;            /* see bind_options */
    bool named;             /* a call has found it by its name, not by its id */
    struct routine *next;

    const struct err *failure; /* why it cannot be called; or NULL */
    /* The session's interpreter runs the body (function_is_interpreted), and the fields below
     * are empty. */
    bool interpreted;
    struct datum blank; /* the result's fields as a record of NULLs; NULL if they are unknown */
    bool ready;         /* false while its body is being bound */
    /* A body that is one expression needs no plan, and no transaction. */
    struct bx *value;
    struct routine_step *steps; /* all others */
    size_t n_steps;
    struct bx *result; /* of a row of the last step, which stands from slot 0 on; NULL: void */
};

/* For CREATE FUNCTION; o need not be in the catalog yet. */
/* Is the body sound? That of a polymorphic function is only parsed. */
enum status routine_check(const struct bind_options *opts, const struct object *o,
                          struct err *err) MRD_CHECKED;
/* The body of RETURN or BEGIN ATOMIC, which o has as it was written, as the catalog keeps it. */
enum status routine_keep(const struct bind_options *opts, const struct object *o,
                         struct view_def *out, struct err *err) MRD_CHECKED;
/* Such a body's query with the names of today. */
const char *routine_query_text(const struct catalog *c, const struct func_env *session,
                               const struct object *o, struct arena *mem);

#endif
