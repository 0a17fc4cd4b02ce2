/*
 * routine_call.h - how an expression calls a user's function or runs a subquery.
 *
 * Statements evaluate expressions, and expressions run statements. The second half of that
 * recursion goes through `struct executor`. sql/bind/routine.h says how long a routine lives.
 */
#ifndef MRD_SQL_EXPR_ROUTINE_CALL_H
#define MRD_SQL_EXPR_ROUTINE_CALL_H

#include "sql/expr/expr.h"
#include "sql/types/type_decl.h"

struct bind_options;
struct bound;
struct statement_plan;

struct routine {
    struct func func; /* without polymorphic types */
    const struct object *object;
    const int32_t *typmods; /* the shapes of arguments that are records; -1 each otherwise */
    /* Of each parameter that comes in, and then of the result; NULL: as they are declared. */
    const struct type_decl *decls;
    uint32_t collation;  /* of the call, which its parameters take */
    int32_t asked_shape; /* that the calling query gives its result; or -1 */
    int32_t shape;       /* of the result; or -1 */
    bool stored;         /* see bind_options */
    bool named;          /* a call has found it by its name, not by its id */
    uint32_t caller;     /* the role that it was bound for; or 0 */
    struct author author;
    unsigned styles;     /* the settings that its body may read: see stored_settings.h */
    bool args_as_author; /* a call takes a default, which is the author's code too */
    struct routine *next;

    const struct err *failure; /* why it cannot be called; or NULL */
    /* The session's interpreter runs the body (function_is_interpreted), and the fields below
     * are empty. */
    bool interpreted;
    bool hides_volatile; /* it is interpreted and not volatile, but may call one that is */
    struct datum blank;  /* the result's fields as a record of NULLs; NULL if they are unknown */
    bool ready;          /* false while its body is being bound */
    /* A body that is one expression needs no plan, and no transaction. */
    struct bx *value;
    struct routine_step *steps; /* all others */
    size_t n_steps;
    struct bx *result; /* of a row of the last step, which stands from slot 0 on; NULL: void */
};

/* Evaluates the expression with only the privileges of that role. */
enum status eval_as_author(const struct bx *e, struct author who, const struct eval *ev,
                           struct datum *out, struct err *err) MRD_CHECKED;

struct executor {
    /* Plans a statement of a function's body, in the arena in which it was bound. */
    enum status (*plan)(const struct bind_options *opts, const struct bound *b,
                        const struct statement_plan **out, struct err *err);
    /* Calls a function whose body is more than one expression. */
    enum status (*call)(const struct func *f, const struct func_env *env, const struct datum *args,
                        struct arena *mem, struct datum *out, struct err *err);
    /* Evaluates a BX_SUBQUERY in the frame of `ev`, which has a run. */
    enum status (*subquery)(const struct bx *e, const struct eval *ev, struct datum *out,
                            struct err *err);
};

/* Fails if the body is unsound or the statement has reached a limit, and with 0A000 unless the
 * caller is `able` to run such a body. */
enum status routine_check_call(const struct routine *r, const struct func_env *env, bool able,
                               struct err *err) MRD_CHECKED;
/* Calls a user's function that has one result. */
enum status routine_call(const struct func *f, const struct func_env *env, const struct datum *args,
                         struct arena *mem, struct datum *out, struct err *err) MRD_CHECKED;

#endif
