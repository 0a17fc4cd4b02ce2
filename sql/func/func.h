/*
 * func.h - scalar functions and operators: what exists, which one a call means, how to run it.
 *
 * Hides the tables of overloads and PostgreSQL's rules for choosing among them (exact match, then implicit
 * casts, preferred types, unknown literals). The binder resolves a call, coerces every argument to
 * func->args[i] with sql/types/cast.h, and keeps the `struct func` pointer; the executor calls it. COALESCE,
 * NULLIF, GREATEST, LEAST, CASE, AND, OR, NOT, IN and BETWEEN are the binder's own forms; see type_common()
 * in sql/types/cast.h for their types and func_eq() for the comparisons in them.
 *
 * Thread: the tables are constant; calls touch only their arguments.
 */
#ifndef MRD_SQL_FUNC_H
#define MRD_SQL_FUNC_H

#include "sql/types/env.h"

struct routine; /* sql/expr/routine_call.h */

/* env may be NULL. */
struct search_settings func_search_settings(const struct func_env *env);

struct func_regex *func_regex_new(void);
void func_regex_free(struct func_regex *r); /* NULL is fine */

enum {
    FUNC_ARGS_MAX = 7,        /* that a built-in function is declared with */
    FUNC_USER_ARGS_MAX = 100, /* likewise, one that is written in SQL */
    FUNC_COLUMNS_MAX = 18,    /* of the result of a built-in function */
    FUNC_OVERLOADS_MAX = 64   /* of those, with one name, that a call may mean */
};

/* In func.args and agg.args: takes any type as it is. */
#define FUNC_ANY TYPE_UNKNOWN
/* PostgreSQL's polymorphic types, in func.args and func.result: func_settle() says what they stand for in a call. All
 * arrays and elements of a call are of one type; the compatible ones are cast to one that they share. */
#define FUNC_NONARRAY         ((enum sql_type)(TYPE_COUNT + 0)) /* otherwise as FUNC_ANY */
#define FUNC_ARRAY            ((enum sql_type)(TYPE_COUNT + 1))
#define FUNC_ELEMENT          ((enum sql_type)(TYPE_COUNT + 2))
#define FUNC_COMPATIBLE_ARRAY ((enum sql_type)(TYPE_COUNT + 3))
#define FUNC_COMPATIBLE       ((enum sql_type)(TYPE_COUNT + 4))

enum func_volatility { FUNC_IMMUTABLE, FUNC_STABLE, FUNC_VOLATILE };

/* Which comparison an operator is, for planners. */
enum cmp_op { CMP_NONE, CMP_EQ, CMP_NE, CMP_LT, CMP_LE, CMP_GT, CMP_GE };
/* a OP b is b swap(OP) a; NOT (a OP b) is a negate(OP) b. */
enum cmp_op cmp_swap(enum cmp_op op);
enum cmp_op cmp_negate(enum cmp_op op);

/* What a function means that stands before OVER. The executor knows; they have no `call`. */
enum func_window {
    WINDOW_NONE,
    WINDOW_ROW_NUMBER,
    WINDOW_RANK,
    WINDOW_DENSE_RANK,
    WINDOW_PERCENT_RANK,
    WINDOW_CUME_DIST,
    WINDOW_NTILE,
    WINDOW_LAG,
    WINDOW_LEAD,
    WINDOW_FIRST_VALUE,
    WINDOW_LAST_VALUE,
    WINDOW_NTH_VALUE
};

/* The columns of a result that has names for them. One column is a plain value, more are a record. */
struct func_columns {
    size_t n;
    const char *names[FUNC_COLUMNS_MAX];
    enum sql_type types[FUNC_COLUMNS_MAX];
};

struct func {
    const char *name; /* "substr", or an operator's sign */
    int n_args;       /* those in `args`; a variadic function takes n_args - 1 or more */
    enum sql_type args[FUNC_ARGS_MAX];
    const enum sql_type *user_args; /* instead of `args`; NULL: it is built in */
    enum sql_type result;
    const struct func_columns *columns; /* or NULL */
    struct routine *routine;            /* written in SQL: its body, instead of `call` and `next` */
    uint32_t id;                        /* and its object in the catalog */
    uint64_t resolution;                /* a hash of what the names in a one-expression body mean */
    /* Where the collation changes a built-in function's result, the binder calls a copy of it. */
    const struct func *original; /* of such a copy; else NULL */
    uint32_t collation;          /* of such a copy; `call` finds it in its env */
    bool gives_rows;             /* any number of results */
    /* Gives records whose fields the query names. They come as one more argument: a record of NULLs. */
    bool shaped;
    bool lax; /* sees NULL arguments; otherwise the caller answers NULL if any argument is NULL */
    bool sees_unknown; /* a literal without a type stays one, where it takes any */
    bool variadic;     /* the last of `args` may occur any number of times */
    enum func_volatility volatility;
    enum cmp_op cmp; /* operators only */
    enum func_window window;
    /* Writes *out on ST_OK only, of type `result`, possibly NULL. Results may point into args or `mem`. Unless
     * `lax`, no argument is NULL: see func_call(). */
    enum status (*call)(const struct func_env *env, const struct datum *args, size_t n,
                        struct arena *mem, struct datum *out, struct err *err);
    /* Instead of `call` where it gives rows: the next one, into mem. ST_NOTFOUND behind the last. */
    enum status (*next)(struct rows_state *s, struct arena *mem, struct datum *out,
                        struct err *err);
};

/* Calls f->call under the memory budget of `mem` (base/memory_guard.h): 53200 at the allocation
 * that would exceed it. */
enum status func_call_guarded(const struct func *f, const struct func_env *env,
                              const struct datum *args, size_t n, struct arena *mem,
                              struct datum *out, struct err *err) MRD_CHECKED;

/* Comparisons and arithmetic on integers and floats allocate next to nothing, and need no guard. */
static inline bool func_is_plain(const struct func *f)
{
    return f->cmp != CMP_NONE || (f->result <= TYPE_FLOAT8 && f->args[0] != FUNC_ANY &&
                                  f->args[0] <= TYPE_FLOAT8 && f->args[1] <= TYPE_FLOAT8);
}

/* Runs it, with NULL in giving NULL out for strict functions. */
static inline MRD_CHECKED enum status func_call(const struct func *f, const struct func_env *env,
                                                const struct datum *args, size_t n,
                                                struct arena *mem, struct datum *out,
                                                struct err *err)
{
    if (!f->lax) {
        for (size_t i = 0; i < n; i++) {
            if (args[i].null) {
                *out = datum_null(f->result);
                return ST_OK;
            }
        }
    }
    if (func_is_plain(f))
        return f->call(env, args, n, mem, out, err);
    return func_call_guarded(f, env, args, n, mem, out, err);
}

/* The type that argument i must have when f is called. FUNC_ANY: whatever it is (an UNKNOWN becomes text). */
static inline enum sql_type func_arg_type(const struct func *f, size_t i)
{
    if (f->user_args != NULL)
        return f->user_args[i];
    return f->args[(int)i < f->n_args ? i : (size_t)f->n_args - 1];
}

/* What the polymorphic types of a function stand for in one call. */
struct func_types {
    enum sql_type element;                    /* of FUNC_ARRAY; UNKNOWN: no argument says it */
    enum sql_type compatible;                 /* of FUNC_COMPATIBLE_ARRAY */
    bool knows_range, knows_compatible_range; /* a range argument of that family has a type */
    bool nonarray_is_element; /* in a user's function, FUNC_NONARRAY stands for `element` */
};
/* Does it tell of objects that its arguments name, as pg_get_viewdef() and has_table_privilege() do? */
bool func_asks_catalog(const struct func *f);
/* Function number i, not of operators; NULL behind the last. They are the same in all nodes of one version. */
const struct func *func_at(size_t i);
/* Likewise of operators; those that have one argument stand before it. Arrays of each type have comparisons that are not among them. */
const struct func *oper_at(size_t i);
/* A type as functions are declared with it: what PostgreSQL has for it. */
struct func_declared {
    enum sql_type type;
    uint32_t oid;
    const char *name;
};
struct func_declared func_declared(enum sql_type t);
/* A function or an operator as bytes for another node: its name and what it takes, which mean the same in every build that has it. False:
 * it has no such name. */
bool func_put(struct buf *out, const struct func *f);
const struct func *func_get(struct rd *in); /* NULL: there is none here */
/* False if the arguments do not go together. */
bool func_settle(const struct func *f, const enum sql_type *args, size_t n, struct func_types *out);
/* A type out of f->args, or f->result, as it is in that call. */
enum sql_type func_type_in(const struct func_types *t, enum sql_type declared);
/* What the two sides of an operator must be that was chosen for these. */
void oper_sides(const struct func *op, enum sql_type left, enum sql_type right,
                enum sql_type out[2]);
/* 42804 if the call does not say what the function's types are. */
enum status func_check_types(const struct func *f, const struct func_types *t,
                             struct err *err) MRD_CHECKED;

/* True if there is a scalar function (of any arguments) of this name. schema: NULL or "pg_catalog". */
bool func_exists(const char *schema, const char *name);

/* The function that name(args) means; TYPE_UNKNOWN for untyped literals and parameters. 42883, 42725;
 * `pos` goes into the error. */
enum status func_resolve(const char *schema, const char *name, const enum sql_type *args, size_t n,
                         int pos, const struct func **out, struct err *err) MRD_CHECKED;

/* The same, with the users' functions of this name as further candidates; each of them takes just n arguments, and no two the same ones.
 * A built-in function goes before one of theirs that takes the same. */
struct func_choice {
    const char *schema, *name;
    const struct func *const *users;
    size_t n_users;
    bool users_only;
    int pos;
};
enum status func_choose(const struct func_choice *among, const enum sql_type *args, size_t n,
                        const struct func **out, struct err *err) MRD_CHECKED;

/* The operator that "left OP right" means; prefix operators have no left: see oper_prefix_resolve(). */
enum status oper_resolve(const char *schema, const char *op, enum sql_type left,
                         enum sql_type right, int pos, const struct func **out,
                         struct err *err) MRD_CHECKED;
enum status oper_prefix_resolve(const char *schema, const char *op, enum sql_type right, int pos,
                                const struct func **out, struct err *err) MRD_CHECKED;

/* The comparison `cmp` of two values of one type, e.g. for NULLIF or USING; never NULL for a type that has an
 * order (all but UNKNOWN, JSON and its arrays). */
const struct func *oper_same_type(enum cmp_op cmp, enum sql_type type);

/* LIKE and ILIKE as functions of (text, pattern) and (text, pattern, escape); NOT is the binder's.
 * Their arguments are resolved as those of a function. */
const struct func *func_like(bool ilike, bool with_escape);
extern const struct func func_bytes_like_escaped; /* the latter, of bytea */

/* j[k]... = v as a function of (j, what stands for a NULL j, v, k...). */
extern const struct func func_jsonb_assign;
/* Returns f, or a copy in mem if the collation changes what it does. */
const struct func *func_collated(const struct func *f, uint32_t collation, struct arena *mem);
/* Is it one of pg_trgm's operators? */
bool oper_is_trigram(const struct func *f);

/* nextval() as the default of an identity column. */
extern const struct func func_next_identity;
/* setval(s, nextval(s) + n) reserves n values only if nextval() bypasses the node's block. Returns
 * the function that takes the place of `f` in the arguments of setval(). */
const struct func *func_below_setval(const struct func *f);
bool func_is_setval(const struct func *f);

/* Three-valued logic. A bool datum, or NULL. */
static inline struct datum datum_bool(bool b)
{
    return (struct datum){.type = TYPE_BOOL, .b = b};
}
static inline bool datum_is_true(const struct datum *d)
{
    return !d->null && d->b;
}
static inline bool datum_is_false(const struct datum *d)
{
    return !d->null && !d->b;
}
static inline struct datum logic_not(struct datum a)
{
    a.b = !a.b && !a.null;
    return a;
}
static inline struct datum logic_and(struct datum a, struct datum b)
{
    if (datum_is_false(&a) || datum_is_false(&b))
        return datum_bool(false);
    return a.null || b.null ? datum_null(TYPE_BOOL) : datum_bool(true);
}
static inline struct datum logic_or(struct datum a, struct datum b)
{
    if (datum_is_true(&a) || datum_is_true(&b))
        return datum_bool(true);
    return a.null || b.null ? datum_null(TYPE_BOOL) : datum_bool(false);
}

#endif
