/*
 * expr.h - bound expressions: names are slots, operators are functions, types are known; and their values.
 *
 * A row that is being worked on stands in a frame: an array of datums, one frame a query block. A variable is
 * (level, slot): level 0 the block's own frame, 1 the enclosing block's, and so on. Trees are made by the
 * binder in a statement's arena and never change while they run; subtrees may be shared. Evaluation allocates
 * from the caller's arena, which lives as long as the values are wanted.
 *
 * Thread: a tree may be evaluated by several threads at once, each with its own struct eval.
 */
#ifndef MRD_SQL_EXPR_H
#define MRD_SQL_EXPR_H

#include "sql/expr/author.h"
#include "sql/func/agg.h"
#include "sql/func/func.h"
#include "sql/parse/ast.h"
#include "sql/types/cast.h"
#include "sql/types/type_decl.h"

struct query;
struct block_plan;
struct bx_set;
struct run;

enum bx_kind {
    BX_CONST,
    BX_PARAM,
    BX_VAR,
    BX_FUNC,     /* call of a function or an operator */
    BX_AND,      /* list */
    BX_OR,       /* list */
    BX_NOT,      /* unary */
    BX_TEST,     /* IS NULL, IS TRUE ... */
    BX_DISTINCT, /* IS [NOT] DISTINCT FROM */
    BX_IN,       /* arg IN (list) */
    BX_ANY,      /* arg op ANY (array), arg op ALL (array) */
    BX_CASE,
    BX_CAST,
    BX_TYPMOD,   /* varchar(n) and the like on a value of that type */
    BX_COALESCE, /* list */
    BX_NULLIF,
    BX_MINMAX, /* GREATEST, LEAST */
    BX_TESTED, /* the value that the CASE around it looks at */
    BX_SUBQUERY,
    BX_AGG /* gone after the binder's grouping pass */
};

struct bx_sort {
    struct bx *key;
    bool desc;
    bool nulls_first;
};

/* A subquery inside an expression. */
struct subquery {
    enum subquery_kind kind;
    unsigned id;             /* index of its state in struct run */
    struct query *query;     /* as bound */
    const struct expr *ast;  /* as written */
    struct block_plan *plan; /* filled by the planner */
    bool correlated;         /* looks at an enclosing frame: must run again for each row */
    bool negated;
    bool joined;      /* it has become a part of its block's joins: nobody runs it */
    struct bx **left; /* IN, ANY, ALL: as many as the subquery has columns */
    size_t n_left;
    bool row;                        /* SCALAR: gives a row of several columns */
    bool in_turn;                    /* of which for each outer row all are asked for, each once */
    const struct func **cmp;         /* left[i] cmp column i */
    const struct func *const *equal; /* of rows in an order: left[i] = column i; or NULL */
    struct bx *const
        *right; /* column i, cast to the type that cmp wants: variables of the subquery's own row */
    const struct agg *collect; /* ARRAY(...): makes the array */
    bool hashable;             /* all cmp are equality: the rows can be kept in a hash set */
    size_t n_nodes;            /* of its largest expression, as far as the binder has counted */
};

struct bx_agg {
    const struct agg *agg;
    struct bx **args;
    size_t n_args;
    struct bx *filter; /* or NULL */
    bool distinct;
    struct bx_sort *order; /* string_agg(x, ',' ORDER BY y) */
    size_t n_order;
    unsigned slot; /* where the result goes */
    const struct expr *ast;
};

/* What a value of a domain must obey: NOT NULL, and conditions that see the value alone, in slot 0. */
struct domain_rules {
    uint32_t id;
    const char *schema, *name;
    bool of_items; /* the values are arrays of it */
    bool not_null;
    struct domain_rule {
        const char *name;
        bool not_valid; /* what is there already may break it */
        struct bx *cond;
        struct author author;
    } * items;
    size_t n;
    /* If its base is an array of a domain, the rules of the elements; else NULL. */
    const struct domain_rules *inner;
};

/* Where a frame begins or ends. */
struct bx_edge {
    enum frame_edge edge;
    struct bx *offset;        /* a bigint; of RANGE: how far the row's key moves. Or NULL */
    const struct func *shift; /* RANGE: key + offset, or key - offset */
};

struct bx_frame {
    enum frame_mode mode;
    struct bx_edge start, end;
    enum frame_exclude exclude;
};

/* A call with OVER. */
struct bx_over {
    const struct func *func; /* NULL: an aggregate */
    const struct agg *agg;
    struct bx **args;
    size_t n_args;
    struct bx *filter; /* or NULL */
    bool steady;       /* its arguments are the same whenever they are asked of a row */
    struct bx_frame *frame;
    unsigned slot; /* where the result goes */
    unsigned key;  /* not 0: it gives the row's value of this key of its window, counted from 1 */
};

/* Rows in one order, and the calls that look at them in it. */
struct bx_window {
    struct bx **partition;
    size_t n_partition;
    struct bx_sort *order;
    size_t n_order;
    struct bx_over **calls;
    size_t n_calls; /* 0: a name that nobody mentions */
};

struct bx_when {
    struct bx *when;
    struct bx *then;
};

struct bx_between {
    struct bx *arg, *low, *high;
    bool negated, symmetric;
};

struct bx {
    enum bx_kind kind;
    enum sql_type type;
    int32_t typmod;
    int pos;
    struct type_decl decl; /* for the binder, and for those who print it */
    /* BX_CONST: what it was computed from without looking at all of it, or NULL. `NULL > t.y` is NULL, and must still
     * obey the rules of grouping. For the binder alone. */
    struct bx *stands_for;
    const struct expr
        *literal; /* BX_CONST of no type yet: where it was written; for the binder alone */
    union {
        struct datum konst;
        unsigned param; /* 0-based */
        struct {
            unsigned level;
            unsigned slot;
            const char *table; /* for messages and EXPLAIN; may be NULL */
            const char *name;
        } var;
        struct {
            const struct func *func;
            struct bx **args;
            size_t n;
            bool spread; /* the last one is an array of arguments: VARIADIC */
            bool
                worded; /* written with words between the arguments, as EXTRACT(year FROM d); a row: with a cast */
        } func;
        struct {
            struct bx **items;
            size_t n;
            const struct bx_between *between; /* that it spells out, if it is to be printed */
        } list;
        struct bx *unary;
        struct {
            struct bx *arg;
            enum test_kind test;
            bool negated;
        } test;
        struct {
            struct bx *left, *right;
            const struct func *eq;
            bool negated;
        } distinct; /* also NULLIF */
        struct {
            struct bx *arg;
            const struct func *eq;
            struct bx **items;
            size_t n;
            const struct bx_set *set; /* of the items, or NULL */
            bool negated;
        } in;
        struct {
            struct bx *arg;
            const struct func *op; /* of arg and an item */
            struct bx *array;
            const struct bx_set *set; /* of its items, or NULL */
            bool all;
        } any;
        struct {
            struct bx *arg; /* CASE arg WHEN ..., or NULL */
            struct bx_when *whens;
            size_t n;
            struct bx *otherwise; /* or NULL */
        } kase;
        struct {
            struct bx *arg;
            const struct cast *cast;
            enum cast_context context; /* EXPLICIT: somebody wrote it */
        } cast;
        struct {
            struct bx *arg;
            enum cast_context context;
            const struct domain_rules *domain; /* instead of a modifier; or NULL */
        } typmodded;
        struct {
            struct bx **items;
            size_t n;
            const struct func *before; /* a before b: b is not the one */
        } minmax;
        struct {
            struct subquery *subquery;
            unsigned column; /* of a row that it gives as a value */
        };
        struct bx_agg *agg;
    };
};

/* A call that has any number of results. It is never evaluated as other expressions are. */
static inline bool bx_gives_rows(const struct bx *e)
{
    return e->kind == BX_FUNC && e->func.func->gives_rows;
}

/* A row of one query block, and the rows around it. */
struct frame {
    struct datum *slots;
    const struct frame *outer;
};

struct eval {
    const struct frame *frame;
    const struct datum *params;
    const struct func_env *env;
    struct run *run;            /* for subqueries; NULL where none can occur */
    const struct datum *tested; /* for BX_TESTED */
    struct arena *mem;
};

/* A NULL may be of no type: see bx_eval_typed(). */
enum status bx_eval(const struct bx *e, const struct eval *ev, struct datum *out,
                    struct err *err) MRD_CHECKED;
/* For those that ask a value's type, NULLs included. */
static inline MRD_CHECKED enum status bx_eval_typed(const struct bx *e, const struct eval *ev,
                                                    struct datum *out, struct err *err)
{
    enum status st = bx_eval(e, ev, out, err);

    if (st == ST_OK && out->null)
        out->type = e->type;
    return st;
}
/* Where the value of a column, a constant or a parameter stands already; NULL: it has to be evaluated. */
static inline const struct datum *bx_peek(const struct bx *e, const struct eval *ev)
{
    if (e->kind == BX_VAR && e->var.level == 0)
        return &ev->frame->slots[e->var.slot];
    if (e->kind == BX_PARAM)
        return &ev->params[e->param];
    return e->kind == BX_CONST ? &e->konst : NULL;
}
/* 23502, 23514 */
enum status domain_check(const struct domain_rules *d, const struct datum *value,
                         const struct func_env *env, struct arena *mem,
                         struct err *err) MRD_CHECKED;
/* A condition: NULL counts as false. */
enum status bx_true(const struct bx *e, const struct eval *ev, bool *out,
                    struct err *err) MRD_CHECKED;
/* All of them; stops at the first that is not true. */
enum status bx_all_true(struct bx *const *conds, size_t n, const struct eval *ev, bool *out,
                        struct err *err) MRD_CHECKED;

/* Why a node may have another value, or another effect, for the same arguments. */
enum bx_trait {
    BX_VOLATILE = 1,   /* it calls a volatile function */
    BX_STABLE = 2,     /* it calls a stable one */
    BX_CONVERTS = 4,   /* it casts, or writes a value as text, in a way that is not immutable */
    BX_ROUTINE = 8,    /* it calls a user's function, whose declaration may be untrue */
    BX_RUNS = 16,      /* it runs a subquery */
    BX_WHOLE_ROW = 32, /* it is a relation's row, whose fields change with the relation */

    BX_MUTABLE = BX_VOLATILE | BX_STABLE | BX_CONVERTS,
    /* Without these, it can be evaluated early, again or not at all, and nobody can tell. */
    BX_EFFECTS = BX_VOLATILE | BX_ROUTINE | BX_RUNS
};
/* Returns whether the node itself has one of the traits. bx_contains() asks that of a tree. */
bool bx_has(const struct bx *e, unsigned traits);

/* Calls fn for every direct subexpression (not into subqueries); stops on false. */
bool bx_each(const struct bx *e, bool (*fn)(void *arg, struct bx **child), void *arg);
/* The same expression: equal values whenever evaluated in the same frame. */
bool bx_equal(const struct bx *a, const struct bx *b);
/* expr_imply.c: is `wanted` surely true for a row of which all these are true? False also where it cannot tell. */
bool bx_implied(struct bx *const *conds, size_t n, const struct bx *wanted, struct arena *mem);

/* The constant that e evaluates to if its children are constants. NULL if it is not immutable, is
 * large or fails: the error is left to the execution, which may never reach it. */
struct bx *bx_folded(const struct bx *e, const struct func_env *env, struct arena *mem);

/* expr_set.c. Gives a BX_IN or BX_ANY a sorted set if it has many constant items. */
void bx_prepare_set(struct bx *e, struct arena *mem);
/* value [NOT] IN set */
struct datum bx_set_has(const struct bx_set *set, const struct datum *value, bool negated);

/* SQL text for EXPLAIN. */
struct bx_text {
    struct buf *buf;
    bool qualified; /* columns with the name of their table */
};
void bx_print(const struct bx *e, const struct bx_text *out);

#endif
