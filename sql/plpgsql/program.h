/*
 * program.h - the compiled form of a routine's body: a tree of statements over numbered variables.
 *
 * Compiling needs no catalog. Types and plans are resolved when they are first needed, cached in
 * the tree, and checked before each use. For sql/plpgsql only.
 */
#ifndef MRD_SQL_PLPGSQL_PROGRAM_H
#define MRD_SQL_PLPGSQL_PROGRAM_H

#include "base/array.h"
#include "sql/bind/variables.h"
#include "sql/catalog/names.h"

enum { PL_VARIABLES_MAX = 10000 };

struct pl_stmt;
struct prepared;

/* An entry of a scope. A scope is a list from its newest entry to the routine's own label. */
struct pl_name {
    const char *name; /* NULL for a block or loop without a label */
    const struct pl_name *outer;
    bool is_label;
    const struct pl_stmt *labelled; /* of a label: its block or loop; NULL for the routine */
    unsigned slot;                  /* of a variable */
};

struct pl_type {
    struct named_type base;
    uint32_t rows_of; /* the table or view whose columns a record has; or 0 */
};

/* An SQL statement, or an expression as a SELECT. */
struct pl_sql {
    const char *text;  /* as parsed */
    const char *shown; /* as written */
    const char *what;  /* what an error's context calls it */
    const struct stmt *stmt;
    const struct err *unsupported; /* instead of stmt: raised if it is reached */
    const struct pl_name *scope;
    struct pl_sql *next; /* in the program */
    bool sets_item; /* it gives an array with one element replaced, which has not been checked */

    struct type_decl decl; /* of an expression's value, as of its last evaluation */
    struct prepared *plan; /* a reference; or NULL */
    struct {
        ARRAY_OF(struct pl_use {
            unsigned slot;
            uint64_t signature;
        })
    } uses; /* the variables that the plan reads, and their types when it was made */
};

struct pl_sql_list {
    struct pl_sql **items;
    size_t n;
};

enum pl_type_source {
    TYPE_IS_FIXED,     /* `type` is set by the compiler */
    TYPE_OF_PARAMETER, /* set by the call */
    TYPE_OF_VALUE,     /* that of the last value: the operand of CASE */
    TYPE_BY_NAME,
    TYPE_OF_VARIABLE, /* variable%TYPE */
    TYPE_OF_COLUMN,   /* table.column%TYPE */
    TYPE_OF_RELATION  /* table%ROWTYPE */
};

struct pl_variable {
    const char *name;
    unsigned slot;
    int line;
    bool constant, not_null;
    struct pl_sql *initial; /* or NULL */

    enum pl_type_source source;
    struct type_name written; /* for TYPE_OF_COLUMN and TYPE_OF_RELATION, the relation */
    const char *column;
    unsigned like; /* TYPE_OF_VARIABLE */
    struct pl_type type;
    bool resolved; /* `type` is valid for these two: */
    tstamp catalog_from;
    uint64_t settings_version;

    /* A bound cursor. Its parameters are the variables in the slots after its own. */
    struct pl_sql *query;
    size_t n_params;
    enum cursor_scroll scroll;
    const struct qual_name *collation; /* of its COLLATE; or NULL */
};

/* A variable, or a field of one, that receives a value. */
struct pl_target {
    unsigned slot;
    const char *field; /* or NULL */
};

struct pl_targets {
    struct pl_target *items;
    size_t n;
    bool strict;
};

/* A query that is written out, or computed by EXECUTE. */
struct pl_query {
    struct pl_sql *sql; /* if dynamic, the expression that gives the text */
    bool dynamic;
    struct pl_sql_list using;
};

struct pl_list {
    struct pl_stmt *first, *last;
};

/* A branch of IF or CASE, or an exception handler. */
struct pl_branch {
    struct pl_sql *condition; /* NULL: ELSE, or a handler */
    const char **sqlstates;   /* of a handler; "" is OTHERS */
    size_t n_sqlstates;
    struct pl_list body;
    struct pl_branch *next;
};

struct pl_branches {
    struct pl_branch *first, *last;
};

/* The fields of an error, for RAISE ... USING and GET STACKED DIAGNOSTICS, and other items. */
enum pl_item {
    ITEM_SQLSTATE,
    ITEM_MESSAGE,
    ITEM_DETAIL,
    ITEM_HINT,
    ITEM_COLUMN,
    ITEM_CONSTRAINT,
    ITEM_DATATYPE,
    ITEM_TABLE,
    ITEM_SCHEMA,
    ITEM_ERROR_CONTEXT,
    ITEM_CONTEXT,
    ITEM_ROW_COUNT
};

struct pl_item_use {
    enum pl_item item;
    struct pl_sql *value;    /* RAISE */
    struct pl_target target; /* GET DIAGNOSTICS */
};

enum pl_kind {
    PL_NULL,
    PL_BLOCK,
    PL_ASSIGN,
    PL_IF,
    PL_CASE,
    PL_LOOP, /* also WHILE */
    PL_FOR_RANGE,
    PL_FOR_QUERY,
    PL_FOR_CURSOR,
    PL_FOREACH,
    PL_EXIT,
    PL_CONTINUE,
    PL_RETURN,
    PL_RETURN_NEXT,
    PL_RETURN_QUERY,
    PL_SQL_RESULT, /* the last statement of an SQL-language body */
    PL_RAISE,
    PL_ASSERT,
    PL_SQL, /* also EXECUTE */
    PL_PERFORM,
    PL_DIAGNOSTICS,
    PL_OPEN,
    PL_FETCH, /* also MOVE */
    PL_CLOSE,
    PL_END_TRANSACTION
};

struct pl_stmt {
    enum pl_kind kind;
    int line;
    const char *what; /* what an error's context calls it */
    struct pl_stmt *next;

    struct pl_sql *expr;     /* its value, condition, lower bound or count; may be NULL */
    struct pl_sql_list args; /* of a cursor or RAISE; ASSERT's message; upper bound and step */
    struct pl_query query;
    struct pl_targets into;
    struct pl_list body;
    struct pl_branches branches;
    /* The cursor; the operand of CASE; SQLSTATE of a block with handlers, followed by SQLERRM. */
    unsigned slot;
    struct pl_item_use *items;
    size_t n_items;
    union {
        struct {
            unsigned first, end;
        } declared;                   /* the slots of a block's variables */
        const struct pl_stmt *target; /* of EXIT and CONTINUE */
        bool reverse;
        int slice;
        bool stacked;
        enum cursor_scroll scroll;
        struct fetch_stmt fetch;
        struct txn_stmt txn;
        struct {
            const char *severity;  /* NULL: an error */
            const char *condition; /* as written; or NULL */
            const char *sqlstate;  /* of the condition */
            const char *format;    /* or NULL */
            bool again;            /* RAISE without parameters */
        } raise;
    };
};

struct pl_program {
    const char *shadowing; /* a declared name that hides another one; or NULL */
    const char *name;      /* of the routine, without its schema */
    enum function_language language;
    struct pl_list body;
    struct pl_variable **variables; /* by slot; the parameters come first */
    size_t n_variables;
    unsigned found, result; /* the slots of FOUND and $0 */
    enum name_conflict on_conflict;
    struct pl_sql *all_sql;
};

/* Compiles into mem, and keeps no pointer into f. */
enum status pl_compile(const char *name, const struct function_def *f, const struct func_env *env,
                       struct arena *mem, struct pl_program **out, struct err *err) MRD_CHECKED;

/* Return the variable of that name, or that of the block with that label; NULL if there is none. */
const struct pl_name *pl_find(const struct pl_name *scope, const char *name);
const struct pl_name *pl_find_labelled(const struct pl_name *scope, const char *label,
                                       const char *name);

/* Returns the SQLSTATE number i of those with this condition name; NULL after the last. */
const char *pl_condition(const char *name, size_t i);
bool pl_is_sqlstate(const char *text);

static inline bool pl_type_needs_catalog(const struct pl_variable *v)
{
    return v->source == TYPE_BY_NAME || v->source == TYPE_OF_COLUMN ||
           v->source == TYPE_OF_RELATION;
}
/* Resolves such a type. */
enum status pl_resolve_type(const struct catalog *c, const struct search_path *path,
                            const struct pl_variable *v, struct pl_type *out,
                            struct err *err) MRD_CHECKED;

/* Returns whether plpgsql.extra_errors has this check. */
bool pl_extra_error_is_on(const struct func_env *env, const char *check);

#endif
