/*
 * bind_int.h - what the files of the binder share.
 */
#ifndef MRD_SQL_BIND_INT_H
#define MRD_SQL_BIND_INT_H

#include "sql/bind/bind.h"
#include "sql/bind/declared.h"
#include "sql/types/record.h"

/* A name that can be seen in a block. */
/* A column of a view that is written through: one of the table's, or an expression, which can only be read. */
struct shown_column {
    const char *name;
    uint16_t column;
    const struct expr *expr;          /* instead of `column`; NULL */
    const struct shown_row *inside;   /* what the names in it mean */
    const struct bind_rights *rights; /* of its view's owner */
    const char *default_sql;          /* that its view gives it; or NULL */
    bool *read;                       /* the statement names it, in this view or in one above */
};

struct shown_row {
    const char *alias; /* within a view's query */
    struct shown_column *columns;
    size_t n;
};

struct scope_column {
    const char *table; /* alias; NULL: only by its bare name (a merged column of USING) */
    const char *name;
    struct bx *value;                    /* the variable, or COALESCE of two for a merged column */
    struct rte *rte;                     /* NULL for merged columns */
    unsigned column;                     /* of rte */
    const struct shown_column *computed; /* instead of `value`, bound where it is named; NULL */
    const struct from_item *join;        /* whose alias `table` is; NULL: that of rte */
    bool qualified_only;                 /* hidden from bare names and from *: merged away */
    bool hidden;                         /* never shown by * */
};

/* What its `table` names: a relation or a join. */
static inline const void *scope_owner(const struct scope_column *c)
{
    return c->join != NULL ? (const void *)c->join : c->rte;
}

struct scope {
    struct scope_column *cols;
    size_t n, cap;
};

/* A name that WITH gives. */
struct bind_cte {
    const char *name;
    const struct cte *cte;
    struct with_query *with; /* NULL: not bound yet, which only WITH RECURSIVE lets one see */
    enum cte_state { CTE_WAITS, CTE_BASE, CTE_STEP, CTE_BOUND } state;
    bool recursive; /* may mention itself, and those behind it */
    struct bind_cte *next;
};

/* Where expressions stand; decides what they may contain. */
enum clause {
    CLAUSE_TARGET,
    CLAUSE_WHERE,
    CLAUSE_ON,
    CLAUSE_GROUP,
    CLAUSE_HAVING,
    CLAUSE_ORDER,
    CLAUSE_FILTER,
    CLAUSE_WINDOW,
    CLAUSE_FRAME,
    CLAUSE_LIMIT,
    CLAUSE_VALUES,
    CLAUSE_SET,
    CLAUSE_RETURNING,
    CLAUSE_DEFAULT,
    CLAUSE_EXECUTE,
    CLAUSE_SPLIT,
    CLAUSE_AS_OF,
    CLAUSE_WATCH,
    CLAUSE_CHECK,
    CLAUSE_TRANSFORM,
    CLAUSE_GENERATED,
    CLAUSE_INDEX,
    CLAUSE_INDEX_WHERE,
    CLAUSE_TRIGGER,
    CLAUSE_POLICY,
    CLAUSE_FROM
};

static inline bool clause_is_stored(enum clause c)
{
    return c == CLAUSE_INDEX || c == CLAUSE_INDEX_WHERE || c == CLAUSE_GENERATED;
}

/* One query block while it is bound. */
struct block {
    struct block *outer;
    bool outer_opaque; /* a subquery in FROM that is not LATERAL: does not see its own FROM */
    struct query *query;
    struct scope scope;
    size_t scope_lo; /* names before it cannot be seen now: ON sees its own join only */
    /* Within a join that has an alias, those of relations and columns before these may be used again. */
    size_t rte_lo, column_lo;
    rel_set *lateral_deps; /* while a FROM item is bound that may look at its neighbours */
    rel_set nullable;      /* relations that the outer joins bound so far may leave out */
    enum clause clause;
    struct dml *insert; /* whose RETURNING is being bound; or NULL */
    bool in_agg;
    bool in_over;                /* in the arguments of a window function */
    struct window_spec *windows; /* those of WINDOW that can be seen */
    size_t n_windows;
    bool keep_unknown; /* targets without a type wait for one */
    struct bind_cte *ctes;
    bool gives_rows;              /* a function that does stands among targets or keys */
    const struct expr *from_call; /* the function in FROM that is being bound, */
    int32_t from_shape;           /* and the columns that are written behind it; -1: none are */
};

/* The fields of a record, as far as the binder knows them: the typmod of an expression of type record is a shape's number, or -1. */
struct shape {
    const struct record_field *fields; /* their values are NULL */
    size_t n;
    struct datum record; /* of these */
    uint32_t partition;  /* whose row it is, such as OLD or NEW, which have no type; or 0 */
};

/* The whole row of a table or view has the columns and names of today. A query that gave them others, or was kept before they changed, goes on
 * calling its fields as it calls the columns. */
struct field_names {
    int32_t shape;
    const char **names; /* NULL each: a column that the query does not know */
    const struct field_names *next;
};

/* What a statement has in common with the bodies of all functions that it calls. */
struct bind_shared {
    struct shape **shapes;
    size_t n_shapes;
    bool has_mixed_rows; /* the branches of a UNION declare the fields of their rows differently */
    struct routine *routines;
    size_t n_routines;
    struct user_agg *aggregates;
    bool writes;                     /* one of them changes data, or locks rows */
    bool consumes;                   /* see bound.consumes */
    bool interpreted;                /* see bound.calls_interpreted */
    enum func_volatility calls;      /* bound.calls of the statement that is being bound */
    struct sequence_call *sequences; /* its calls of nextval(): see bind_row_order.c */
    unsigned stage;
    uint32_t watched;    /* an enum: see bind_column_reaches() */
    size_t n_labels;     /* literals of it that have been read */
    uint64_t called;     /* sums up the calls in the body that is being bound */
    unsigned styles;     /* routine.styles of that body */
    uint64_t named;      /* sums up the types and collations that have been named */
    uint64_t name_bytes; /* the most text that the labels and names in its literals can have */
    bool lists_named;    /* see bind_column_names() */
    const struct bind_named *named_objects;
    const struct typed_default *typed_defaults;
    const struct object *created; /* a function that is not in the catalog yet; or NULL */
};

struct binder {
    const struct bind_options *opts;
    struct arena *mem;
    struct bound *out;
    struct bind_shared *shared; /* see binder_shared() */
    bool refused_rows;          /* a function that gives rows stood where none may */
    size_t cap_subqueries;
    unsigned levels;
    unsigned n_windows;
    unsigned default_depth; /* parameters' defaults that are being bound, one inside the other */
    bool takes_field;       /* the text itself selects a field of a row value */
    bool keep_unknown;      /* for the block that is bound next */
    bool impure;            /* something volatile or locking has been bound */
    const struct bind_cte *cte; /* the innermost one that is being bound */
    /* What stands between here and the step of a recursive query; NULL: nothing. */
    const char *barrier;
    size_t n_nodes;               /* the most that were counted within the expression at hand */
    struct bind_access *accesses; /* bind_rights.c */
    const struct field_names *field_names; /* the latest first; a view's end with it */
    struct bx **loose;                     /* parameters whose use gives them no type: IS NULL */
    size_t n_loose;
    struct bx *const *arguments; /* in an inlined function: what its parameters are; else NULL */
    bool in_policy;              /* a stored condition of row-level security is being bound */
};

/* bind_routine.c: if r is one call of a set-returning SQL function that can run as a derived table,
 * binds its body as r->query. The planner then changes the kind of r. */
enum status routine_inline(struct binder *b, struct rte *r, struct err *err) MRD_CHECKED;

/* bind_expr.c */
/* Earlier releases took "coalesce"(...) and its like for the keywords. They still mean those if no
 * user's function has the name. Returns NULL for any other call. */
const struct expr *call_as_keyword_form(struct binder *b, const struct expr *e);
/* Parameter i, from 0 on. */
struct bx *bx_param(struct binder *b, unsigned i, int pos);
enum status bind_expr(struct binder *b, struct block *k, const struct expr *e, struct bx **out,
                      struct err *err) MRD_CHECKED;
/* A condition: bool, else 42804 "argument of WHERE must be type boolean". */
enum status bind_condition(struct binder *b, struct block *k, const struct expr *e,
                           const char *what, struct bx **out, struct err *err) MRD_CHECKED;
struct bx *bx_new(struct binder *b, enum bx_kind kind, enum sql_type type, int pos);
struct bx *bx_var(struct binder *b, unsigned level, unsigned slot, enum sql_type type,
                  int32_t typmod, const char *table, const char *name);
struct bx *bx_const(struct binder *b, struct datum v, int pos);
/* BX_AND or BX_OR of at least one item. A constant that decides is the whole answer, one that does not is left out: what
 * stands beside it is not computed. */
struct bx *bx_list(struct binder *b, enum bx_kind kind, struct bx **all, size_t n_all, int pos);
struct bx *bx_not(struct binder *b, struct bx *arg, int pos);
/* Folds what can be computed now. */
/* The constant takes the place of e, whose children were not all constants: see bx.stands_for. */
void bx_stand_for(struct bx *constant, struct bx *e);
enum status bx_fold(struct binder *b, struct bx *e, struct bx **out, struct err *err) MRD_CHECKED;
enum status bind_func_call(struct binder *b, const struct func *f, struct bx **args, size_t n,
                           int pos, struct bx **out, struct err *err) MRD_CHECKED;
enum status bind_operator(struct binder *b, const char *schema, const char *op, struct bx *left,
                          struct bx *right, int pos, struct bx **out, struct err *err) MRD_CHECKED;

enum status bind_items(struct binder *b, struct block *k, const struct expr_list *list,
                       struct bx ***out, struct err *err) MRD_CHECKED;
/* 0A000 "... is not supported". */
enum status bind_unsupported(struct err *err, int pos, const char *what);

/* bind_ctid.c */
/* e names ctid or another system column. *out stays NULL if no table is in sight. */
enum status bind_ctid(struct binder *b, struct block *k, const struct expr *e, struct bx **out,
                      struct err *err) MRD_CHECKED;
/* Binds pg_xact_commit_timestamp(xmin), from the row and not the number. False: it is another call. */
bool bind_commit_time(struct binder *b, const struct expr_func *f, struct bx **args,
                      struct bx **out);
/* If *io is ctid = value, adds conditions on the primary key, so that the row is looked up. */
enum status bind_ctid_lookup(struct binder *b, struct bx **io, struct err *err) MRD_CHECKED;
/* If *io compares ctid with a list or an array, makes it fail for a number that has expired. */
void bind_ctid_list(struct binder *b, struct bx **io);
/* Sets rte.by_ctid for the tables of q whose ctid this WHERE condition equates with something. */
void bind_ctid_note(struct query *q, const struct bx *cond);

/* bind_published.c: 55000 as publication_check_identity(), also for the target's partitions. */
enum status bind_check_published(const struct binder *b, const struct dml *d,
                                 struct err *err) MRD_CHECKED;

/* bind_collate.c */
enum status bind_collate(struct binder *b, struct block *k, const struct expr *e, struct bx **out,
                         struct err *err) MRD_CHECKED;

/* bind_row.c */
/* Does it compare or test rows, column by column? Then bind_row() binds it. */
bool compares_rows(const struct expr *e);
enum status bind_row(struct binder *b, struct block *k, const struct expr *e, struct bx **out,
                     struct err *err) MRD_CHECKED;

/* 42712 if a relation or a join of the block has this name. */
enum status scope_check_alias(const struct block *k, const char *schema, const char *alias, int pos,
                              struct err *err) MRD_CHECKED;
/* bind_join.c: the join of two items of FROM. */
enum status bind_join(struct binder *b, struct block *k, const struct from_item *item,
                      struct jtree **out, struct err *err) MRD_CHECKED;
/* What it wants of bind_scope.c. */
enum status bind_from_item(struct binder *b, struct block *k, const struct from_item *item,
                           struct jtree **out, struct err *err) MRD_CHECKED;
struct scope_column *scope_push(struct binder *b, struct scope *s);
void mark_wanted(struct query *q, const struct bx *value);
void note_shadowing(struct binder *b, struct block *k, size_t lo, size_t hi, const char *name);
bool block_has_table(const struct block *k, const char *schema, const char *table);

/* bind_pin.c: notes a name that has just been resolved for opts->uses, and drops its schema. */
void pin_column(const struct binder *b, const struct block *k, const struct block *home,
                const struct scope_column *found, const struct expr *e);
/* The items of a ROW, in which each t.* is replaced by the columns that it stands for now. */
struct row_spelling {
    struct expr_list items;
    bool has_star;
};
void spell_row_item(struct binder *b, const struct expr *item, const struct bx *bound,
                    struct row_spelling *io);
void pin_row(const struct binder *b, const struct expr *row, const struct row_spelling *spelling);

/* bind_rights.c */
/* 42501 without USAGE on the schema of a function, type or sequence that is named. Of a text that is kept it is asked when that is written,
 * and not again of those who use it: `kept` says that the name stands in one. */
enum status bind_check_usage(const struct binder *b, const struct object *o, bool kept,
                             struct err *err) MRD_CHECKED;
/* A relation that the query reads. 42501 for its schema. */
enum status bind_note_read(struct binder *b, const struct object *o, const struct rte *r, int pos,
                           struct err *err) MRD_CHECKED;
/* The same for the target of a statement that writes, and for each relation between that and its table. */
struct bind_change {
    const struct object *object;
    const struct rte *rte; /* of the table */
    unsigned rights;
    const struct shown_row *row; /* the columns of a view: they say what rights on columns mean */
    const struct qual_name *
        seen; /* as the view above names it, with the columns that that looks at; NULL: there is none */
};
enum status bind_note_change(struct binder *b, const struct bind_change *change, int pos,
                             struct err *err) MRD_CHECKED;
/* For what the view's query names: those of its owner, or with security_invoker those of the statement. */
const struct bind_rights *bind_rights_of_view(struct binder *b, const struct object *view);
/* When the statement is bound: adds the policies of the tables that it and these policies use. */
enum status bind_row_security(struct binder *b, const struct stmt *stmt,
                              struct err *err) MRD_CHECKED;
/* When all is bound: 42501. */
enum status bind_check_rights(const struct binder *b, struct err *err) MRD_CHECKED;

/* Notes it for opts->uses. */
void bind_note_use(struct binder *b, struct bind_use use);

/* bind_policy.c */
struct policy_use {
    const struct object *table; /* in the catalog that the statement is bound to */
    const struct object *today; /* in the present one */
    const struct bind_rights *whose;
    struct rte *rte;
    unsigned rights; /* that the statement needs on it */
};
/* Sets rte->policies and, of a target, dml.policies. The role must be subject to them. */
enum status bind_policies(struct binder *b, const struct policy_use *use,
                          struct err *err) MRD_CHECKED;
/* Returns whether what is taken from `r` had today's labels and names at the time that is read. */
bool rte_reads_as_today(const struct bind_rights *whose, const struct rte *r);
/* RS2: 42501 unless that holds for what a policy takes from it. */
enum status bind_policy_check_read(const struct policy_use *use, const struct rte *r,
                                   struct err *err) MRD_CHECKED;

/* bind_view.c */
/* A view in FROM: its query, as a subquery that sees nothing around it. */
enum status bind_view(struct binder *b, struct block *k, const struct object *view,
                      struct rte **out, struct err *err) MRD_CHECKED;
/* The table that a simple view shows, under the view's names, for a statement that writes to it; where it deletes or updates, the view's
 * conditions become the statement's. *out stays NULL if the view is not that simple. */
enum status bind_through_view(struct binder *b, struct block *k, const struct object *view,
                              const char *alias, unsigned rights, struct dml *d, struct rte **out,
                              struct err *err) MRD_CHECKED;
/* NULL: there is none of this name, or no row. */
const struct shown_column *shown_called(const struct shown_row *row, const char *name);
/* The value of c, a computed column in the scope of `home`, as block k sees it. */
enum status bind_shown_column(struct binder *b, struct block *k, struct block *home,
                              const struct scope_column *c, struct bx **out,
                              struct err *err) MRD_CHECKED;
/* 55000, and why nothing can be written through this view. */
enum status bind_refuse_view(struct binder *b, const struct rte *view, enum dml_kind what,
                             struct err *err) MRD_CHECKED;
/* 0A000: this column of it is computed. */
enum status bind_only_read(enum dml_kind what, const char *view, const char *column,
                           struct err *err);
/* Notes what the stars among these targets stand for. Target i became those of the query before ends[i]. */
void bind_note_stars(struct binder *b, const struct query *q, const struct target_list *targets,
                     const size_t *ends);

/* bind_rules.c */
/* Binds what the table's indexes are over that is no column, where there is any. */
/* The table whose columns are the slots of a relation that reads `t`. */
const struct table *bind_layout(struct binder *b, const struct table *t);
enum status rte_compute(struct binder *b, struct rte *r, struct err *err) MRD_CHECKED;

/* bind_array.c */
/* `want`: the type of array that a cast makes of it, or UNKNOWN. */
enum status bind_array(struct binder *b, struct block *k, const struct expr *e, enum sql_type want,
                       struct bx **out, struct err *err) MRD_CHECKED;
enum status bind_subscript(struct binder *b, struct block *k, const struct expr *e, struct bx **out,
                           struct err *err) MRD_CHECKED;
/* UPDATE t SET c[i] = value: `array` is what the column has so far. */
enum status bind_set_part(struct binder *b, struct block *k, const struct expr *part,
                          struct bx *array, struct bx *value, const struct column *c,
                          struct bx **out, struct err *err) MRD_CHECKED;
enum status bind_any_array(struct binder *b, struct block *k, const struct expr *e, struct bx **out,
                           struct err *err) MRD_CHECKED;

/* bind_type.c */
struct named_type;
enum status bind_type(struct binder *b, const struct type_name *name, struct named_type *out,
                      struct err *err) MRD_CHECKED;
/* mood('ok') as the cast that it is; NULL: it is none to a type of the users'. */
const struct expr *call_of_type(struct binder *b, const struct expr *e);
enum status bind_cast(struct binder *b, struct block *k, const struct expr *e, struct bx **out,
                      struct err *err) MRD_CHECKED;
/* For a lenient binding: notes a dropped object by its id; replaces an expression that failed. */
void bind_note_missing(struct binder *b, const char *id);
enum status bind_as_null(struct binder *b, const struct expr *e, struct bx **out) MRD_CHECKED;

/* bind_type.c: for an operand that is converted to text. *io is what `call` has been bound to. */
enum status bind_address_as_inet(struct binder *b, struct expr *call, struct bx **io,
                                 struct err *err) MRD_CHECKED;

/* bind_domain.c: e must obey the domain's rules. */
enum status bind_to_domain(struct binder *b, struct bx *e, const struct named_type *to,
                           struct bx **out, struct err *err) MRD_CHECKED;
/* The same for a parameter whose declared type is a domain or an array of one. */
enum status bind_param_domain(struct binder *b, enum sql_type declared, struct bx **io,
                              struct err *err) MRD_CHECKED;
/* Sets bound.param_checks. */
enum status bind_param_checks(struct binder *b, struct err *err) MRD_CHECKED;

/* bind_call.c */
enum status bind_func(struct binder *b, struct block *k, const struct expr *e, struct bx **out,
                      struct err *err) MRD_CHECKED;
enum status bind_subquery(struct binder *b, struct block *k, const struct expr *e, struct bx **out,
                          struct err *err) MRD_CHECKED;

/* A subquery that gives one row of n columns: (*out)[i] is column i. in_turn: for each row they are asked for one after
 * the other, all or none. */
enum status bind_subquery_row(struct binder *b, struct block *k, const struct expr *e, size_t n,
                              bool in_turn, struct bx ***out, struct err *err) MRD_CHECKED;

/* As errors name it. */
const char *clause_name(enum clause c);
/* The aggregate that e calls with these arguments, which get the types that it takes. */
enum status bind_agg_call(struct binder *b, const struct expr *e, struct bx **args,
                          const struct agg **out, enum sql_type *out_type,
                          struct err *err) MRD_CHECKED;
/* What ORDER BY says within an aggregate or a window. */
enum status bind_sorts(struct binder *b, struct block *k, const struct sort_list *list,
                       struct bx_sort **out, struct err *err) MRD_CHECKED;

/* bind_window.c */
/* WINDOW name AS (...), ... */
enum status bind_windows(struct binder *b, struct block *k, const struct select_stmt *s,
                         struct err *err) MRD_CHECKED;
/* A call with OVER: becomes the slot of its result. */
enum status bind_over(struct binder *b, struct block *k, const struct expr *e, struct bx **out,
                      struct err *err) MRD_CHECKED;
/* Once the query is grouped: a volatile key that a target or another window repeats runs once. */
enum status bind_window_keys(struct binder *b, struct query *q, struct err *err) MRD_CHECKED;
bool is_window_slot(const struct query *q, unsigned slot);
/* Does the expression look at the result of a window function of its own block? */
bool has_window(const struct query *q, const struct bx *e);

/* bind_args.c */
bool call_is_cast(const struct expr_func *f, const struct bx *arg, enum sql_type *out);
bool call_has_names(const struct expr_func *f);
/* NULL: the argument has no name. */
const char *call_arg_name(const struct expr *arg);
/* *out: the call with all arguments in their places. 42883. */
enum status call_order_args(struct binder *b, const struct expr *e, struct expr *out,
                            struct err *err) MRD_CHECKED;

/* bind_record.c */
struct bind_shared *binder_shared(struct binder *b);
/* The number of the shape with these fields. 54011 */
enum status shape_add(struct binder *b, const struct record_field *fields, size_t n, int32_t *out,
                      struct err *err) MRD_CHECKED;
enum status too_many_fields(struct err *err);
/* If `t`, which may be NULL, is a partition, notes in the shape of an untyped row that it is t's. */
void shape_note_partition(struct binder *b, struct bx *row, const struct table *t);
/* Gives `e`, which is one of n values, their shape if all that are not NULL are a partition's. */
void shape_keep_partition(struct binder *b, struct bx *e, struct bx *const *values, size_t n);
/* That of the rows of a table or a view, with their declarations. */
enum status shape_of_relation(struct binder *b, const struct object *o, int32_t *out,
                              struct err *err) MRD_CHECKED;
const struct shape *shape_at(struct binder *b, int32_t number); /* NULL: -1 */
/* NULL: it is no record, or nobody knows its fields. */
const struct shape *shape_of(struct binder *b, const struct bx *e);
/* The shape of a row, or of the rows in an array: a composite type's own, else the typmod. -1: none. */
int32_t shape_number(struct binder *b, enum sql_type type, int32_t typmod);
const char *field_name(struct binder *b, const struct bx *record, size_t i);
/* Notes a bind_field_use if a query is being stored and `row` is the row type of a relation. */
void bind_note_field(struct binder *b, enum sql_type row, size_t field, const bool *wanted);
/* Between a composite type and an anonymous record, or arrays of them. */
enum status coerce_row(struct binder *b, struct bx *e, enum sql_type to, enum cast_context context,
                       struct bx **out, struct err *err) MRD_CHECKED;
/* SET c.a.b = value, where `row` is the value of column c so far. */
enum status bind_set_field(struct binder *b, const struct expr *part, struct bx *row,
                           struct bx *value, const struct column *c, struct bx **out,
                           struct err *err) MRD_CHECKED;
/* A record of these values. names: NULL for f1, f2 ... */
enum status bx_row(struct binder *b, struct bx **values, const char *const *names, size_t n,
                   int pos, struct bx **out, struct err *err) MRD_CHECKED;
/* The values as a record of this shape, which has as many fields. 42846 */
enum status bx_row_as(struct binder *b, struct bx **values, enum sql_type type, int32_t shape,
                      enum cast_context context, struct bx **out, struct err *err) MRD_CHECKED;
/* A record, or NULL, likewise. */
enum status coerce_record(struct binder *b, struct bx *e, int32_t shape, enum cast_context context,
                          struct bx **out, struct err *err) MRD_CHECKED;
/* ROW(a, b, t.*) */
/* The values of ROW(...), in which t.* and (x).* stand for all their columns. */
enum status bind_row_items(struct binder *b, struct block *k, const struct expr *e,
                           struct bx ***out, size_t *out_n, struct err *err) MRD_CHECKED;
enum status bind_row_value(struct binder *b, struct block *k, const struct expr *e, struct bx **out,
                           struct err *err) MRD_CHECKED;
/* t or t.* as a value; *out stays NULL if no relation is called so. */
enum status bind_whole_row(struct binder *b, struct block *k, const struct expr *e, struct bx **out,
                           struct err *err) MRD_CHECKED;
/* (x).name */
enum status bind_field(struct binder *b, struct block *k, const struct expr *e, struct bx **out,
                       struct err *err) MRD_CHECKED;
enum status bx_field(struct binder *b, struct bx *record, const char *name, int pos,
                     struct bx **out, struct err *err) MRD_CHECKED;
struct bx *bx_record_test(struct binder *b, struct bx *record, bool negated, int pos);
/* 42804, 42883 if it is known that these records cannot be compared. */
enum status check_records_compare(struct binder *b, const struct bx *left, const struct bx *right,
                                  struct err *err) MRD_CHECKED;
/* The targets, with one for each field where (x).* stands. */
enum status bind_expand_targets(struct binder *b, struct block *k, const struct target_list *in,
                                const struct target_list **out, struct err *err) MRD_CHECKED;

/* bind_rows.c */
/* Functions in FROM, as a relation that is none of the block's yet. */
enum status bind_from_func(struct binder *b, struct block *k, const struct from_item *item,
                           struct rte **out, struct err *err) MRD_CHECKED;
/* What a call of a built-in function needs that gives rows or records. */
enum status bind_call_result(struct binder *b, struct block *k, const struct expr *e, struct bx *io,
                             struct err *err) MRD_CHECKED;
/* 0A000 unless a function that gives rows may stand where e does. */
enum status bind_rows_place(struct binder *b, struct block *k, const struct expr *e,
                            struct err *err) MRD_CHECKED;
/* Once the query is grouped: such functions leave its keys and targets, and slots stand in their places. */
enum status bind_row_calls(struct binder *b, struct query *q, struct err *err) MRD_CHECKED;

/* bind_function.c */
/* Have the users made any function that the call may mean? */
bool call_may_be_users(struct binder *b, const struct expr_func *f);
/* *out stays NULL if it means a built-in function. */
enum status bind_users_call(struct binder *b, struct block *k, const struct expr *e,
                            struct bx **out, struct err *err) MRD_CHECKED;
/* Functional notation: binds `e`, which is row.name, as name(row). Leaves *out NULL if no function
 * of the users' fits. */
enum status bind_field_call(struct binder *b, struct block *k, const struct expr *e,
                            const char *name, struct expr *row, struct bx **out,
                            struct err *err) MRD_CHECKED;
/* A parameter of the function whose body is bound, or a field of one; *out stays NULL if e names none. */
enum status bind_param_name(struct binder *b, const struct expr *e, struct bx **out,
                            struct err *err) MRD_CHECKED;

/* Binds the call in a CALL statement. */
enum status bind_procedure_call(struct binder *b, struct block *k, const struct expr *e,
                                struct bx **out, struct err *err) MRD_CHECKED;

/* bind_variable.c: the variables of PL/pgSQL */
/* Returns whether e, a column reference, can be read as a variable or as a field of one. */
bool names_variable(struct binder *b, const struct expr *e);
/* Binds a column reference, `name.*` or `$n` as a variable. *out is NULL if there is none. */
enum status bind_variable(struct binder *b, const struct expr *e, struct bx **out,
                          struct err *err) MRD_CHECKED;
/* Returns the row type of the table whose row the variable e holds, or TYPE_UNKNOWN. */
enum sql_type variable_row_type(struct binder *b, const struct expr *e);
/* Handles a name of both a column and a variable. *out is NULL if the column is meant. 42702 */
enum status bind_name_conflict(struct binder *b, const struct expr *e, struct bx **out,
                               struct err *err) MRD_CHECKED;
/* Returns `variable.*` as `(variable).*`, and any other expression as it is. */
struct expr *variable_star_as_fields(struct binder *b, const struct block *k, struct expr *e);
/* Replaces each `variable.*` in the VALUES of an INSERT by the variable's fields. */
enum status bind_expand_inserted(struct binder *b, const struct stmt **io,
                                 struct err *err) MRD_CHECKED;
/* Binds a call of the form FUNC_SET_ITEM. */
enum status bind_set_item(struct binder *b, struct block *k, const struct expr *e, struct bx **out,
                          struct err *err) MRD_CHECKED;

/* bind_routine_writes.c: returns false if a call surely neither reads nor writes a table. */
bool routine_may_query(const struct catalog *c, const struct object *o, struct arena *mem);

/* bind_trigger.c */
/* Sets d->triggers, once the rest of the statement is bound. */
enum status bind_dml_triggers(struct binder *b, struct dml *d, struct err *err) MRD_CHECKED;
bool view_has_instead(const struct catalog *c, const struct object *view, enum dml_kind kind);
/* As bind_target(), for such a view. */
enum status bind_instead_target(struct binder *b, struct block *k, const struct qual_name *name,
                                const char *alias, unsigned rights, struct dml *d,
                                struct err *err) MRD_CHECKED;
/* *out stays NULL unless the item names a transition table of the running trigger. */
enum status bind_transition_table(struct binder *b, struct block *k, const struct from_item *item,
                                  struct rte **out, struct err *err) MRD_CHECKED;

/* bind_routine.c */
/* The function for arguments of these types and shapes, with its body bound. shape: that the query gives its records, or -1. */
struct routine_use {
    const struct object *object;
    enum sql_type *types;
    int32_t *typmods;
    struct func_types settled;
    int32_t shape;
    const struct type_decl *decls; /* see struct routine */
    uint32_t collation;            /* of the arguments */
    bool stored;                   /* see bind_options */
};
enum status routine_for(struct binder *b, const struct routine_use *use, struct routine **out,
                        struct err *err) MRD_CHECKED;
/* bind_stored_call.c. Refuses a function that an index or a generated column cannot call. */
enum status check_stored_call(struct binder *b, const struct block *k, const struct expr *e,
                              const struct routine_use *use, const struct routine *r,
                              struct err *err) MRD_CHECKED;
/* Returns func.resolution for a body. `calls` covers its calls, which folding may have removed. */
uint64_t resolution_of(const struct bx *value, uint64_t calls);
/* 42501 unless the session's role may call it. */
enum status routine_check_execute(const struct binder *b, const struct object *o,
                                  struct err *err) MRD_CHECKED;
/* Does the name mean an aggregate of the users' that takes so many arguments? */
bool call_is_users_aggregate(struct binder *b, const struct expr_func *f);
/* Chooses that aggregate and converts the arguments. `builtin`: a built-in one that takes them after a cast, or NULL; it is chosen
 * unless one of the users' takes them as they are. */
enum status bind_users_aggregate(struct binder *b, const struct expr *e, struct bx **args,
                                 const struct agg *builtin, const struct agg **out,
                                 struct err *err) MRD_CHECKED;

/* bind_coerce.c */
enum status coerce(struct binder *b, struct bx *e, enum sql_type to, enum cast_context context,
                   struct bx **out, struct err *err) MRD_CHECKED;
/* Into a column: assignment cast and typmod; 42804 with the column's name. */
enum status coerce_column(struct binder *b, struct bx *e, const struct column *c, struct bx **out,
                          struct err *err) MRD_CHECKED;
/* Implicitly, for an operand of a comparison: see cast_for_comparison(). */
enum status coerce_compared(struct binder *b, struct bx *e, enum sql_type to, struct bx **out,
                            struct err *err) MRD_CHECKED;
/* Returns whether `e` is inet_client_addr(), inet_server_addr(), or a COALESCE of them and
 * constants. These are text, on which stored definitions of release 0.1.0 rely, but they also
 * convert to inet implicitly. */
bool bx_is_address(const struct bx *e);
/* Sets the type of each such address among `args` to inet, for a second attempt at resolving a
 * call. Returns whether there was one. */
bool retype_addresses(struct bx *const *args, size_t n, enum sql_type *io_types);
/* Converts both sides to inet if `op` compares such an address with a literal that is one. */
void compare_as_addresses(struct binder *b, const char *op, struct bx **left, struct bx **right);
/* With the type's modifier (-1: none) applied. */
enum status coerce_typmod(struct binder *b, struct bx *e, enum sql_type to, int32_t typmod,
                          enum cast_context context, struct bx **out, struct err *err) MRD_CHECKED;
/* 42883 if the type has no order: nothing sorts, groups or tells apart values of it (json). */
enum status need_order(enum sql_type type, struct err *err) MRD_CHECKED;
/* UNKNOWN becomes text: result columns, arguments of any type. */
enum status settle_unknown(struct binder *b, struct bx *e, struct bx **out,
                           struct err *err) MRD_CHECKED;
/* All of one common type; `what` as in type_common(). */
enum status coerce_common(struct binder *b, struct bx **items, size_t n, const char *what, int pos,
                          enum sql_type *out_type, struct err *err) MRD_CHECKED;

/* bind_scope.c */
enum status bind_column(struct binder *b, struct block *k, const struct expr *e, struct bx **out,
                        struct err *err) MRD_CHECKED;
/* A query in FROM as a relation, which is none of the block's yet. */
enum status bind_from_query(struct binder *b, struct block *k, const struct select_stmt *select,
                            bool lateral, struct rte **out, struct err *err) MRD_CHECKED;
enum status bind_from(struct binder *b, struct block *k, const struct from_list *from,
                      struct jtree **out, struct err *err) MRD_CHECKED;
/* A table, view or sequence as one of the block's. The caller notes the access. */
enum status bind_relation(struct binder *b, struct block *k, const struct qual_name *name,
                          const char *alias, struct rte **out, struct err *err) MRD_CHECKED;
/* A relation for the table, which need not be in the catalog; it is none of the block's yet. */
struct rte *rte_of_table(struct binder *b, struct block *k, const struct table *t,
                         const char *alias);
struct rte *rte_of_query(struct binder *b, struct block *k, struct query *q); /* likewise */
struct rte *rte_new(struct binder *b, struct block *k, enum rte_kind kind, size_t n_columns);
void scope_add_rte(struct binder *b, struct block *k, struct rte *r);
/* Some of them, in this order. */
void scope_add_columns(struct binder *b, struct block *k, struct rte *r, const uint16_t *columns,
                       size_t n);
void scope_add_shown(struct binder *b, struct block *k, struct rte *r, const struct shown_row *row);
/* Column i of the scope of `home`, as block k sees it. */
enum status scope_value(struct binder *b, struct block *k, struct block *home, size_t i, int pos,
                        struct bx **out, struct err *err) MRD_CHECKED;
/* Returns a value of home's relation number `rte` that is NULL only where an outer join has no row
 * of it, as seen from block k. Returns NULL if its visible columns include such a value. */
struct bx *scope_row_mark(struct binder *b, struct block *k, struct block *home, size_t rte);
/* Joins the block's last relation to its FROM. */
void join_last(struct binder *b, struct block *k);
/* Makes it one of the block's. 42712 */
enum status rte_add(struct block *k, struct rte *r, int pos, struct err *err) MRD_CHECKED;
/* Appends what * or alias.* stands for. */
enum status bind_star(struct binder *b, struct block *k, const struct expr *e, struct bx ***items,
                      const char ***names, size_t *n, size_t *cap, struct err *err) MRD_CHECKED;

/* bind_query.c */
enum status bind_query(struct binder *b, struct block *outer, bool opaque,
                       const struct select_stmt *s, struct query **out,
                       struct err *err) MRD_CHECKED;
/* The relations that an outer join may show without a row. */
unsigned query_slots(struct query *q, size_t n);
struct query *query_new(struct binder *b);
enum status bind_targets(struct binder *b, struct block *k, const struct target_list *targets,
                         struct err *err) MRD_CHECKED;
/* The result columns as variables of the query's own frame; makes out_slot. */
void query_outputs(struct binder *b, struct query *q);
/* Casts column i of the result, in every branch. */
enum status retype_output(struct binder *b, struct query *q, size_t i, enum sql_type type,
                          struct err *err) MRD_CHECKED;
/* Splits a condition at its ANDs and appends the parts. */
void add_conjuncts(struct binder *b, struct bx *cond, struct bx ***list, size_t *n);
void bx_append(struct binder *b, struct bx ***list, size_t *n, struct bx *e);

/* bind_with.c */
/* The queries of a WITH clause, for the block that it stands before. */
enum status bind_with(struct binder *b, struct block *k, const struct with_clause *with,
                      struct err *err) MRD_CHECKED;
/* The relation that an item of FROM names; *out stays NULL if no WITH gives this name. */
enum status bind_with_mention(struct binder *b, struct block *k, const struct from_item *item,
                              struct rte **out, struct err *err) MRD_CHECKED;

/* bind_track.c: SEARCH and CYCLE. Both terms of such a query are bound within a block of their own, k, which computes the columns that these add. */
/* w->query is the first term, and becomes k's query. */
enum status bind_track_first(struct binder *b, struct block *k, const struct cte *cte,
                             struct with_query *w, struct err *err) MRD_CHECKED;
/* Likewise of w->step. */
enum status bind_track_step(struct binder *b, struct block *k, const struct cte *cte,
                            struct with_query *w, struct err *err) MRD_CHECKED;
/* Is it such a column, of the rows that the recursive term goes on from? No star shows it there. */
bool scope_is_tracking(const struct scope_column *c);
/* The block's targets get those that it can see. */
void bind_pass_tracking(struct binder *b, struct block *k);

/* 42P19 for an aggregate beside a query's mention of itself. */
enum status check_self_grouped(const struct query *q, struct err *err) MRD_CHECKED;

/* What one item of GROUP BY means. */
enum status bind_group_key(struct binder *b, struct block *k, const struct expr *e, struct bx **out,
                           struct err *err) MRD_CHECKED;
/* bind_within.c: finds the aggregate of a call whose arguments and order are bound, and converts these. */
enum status bind_within_call(struct binder *b, struct bx_agg *a, enum sql_type *out_type,
                             struct err *err) MRD_CHECKED;
/* bind_sets.c: GROUP BY, with its grouping sets. */
enum { SET_KEYS_MAX = 64 }; /* group keys beside GROUPING SETS: the bits of query.sets[] */
enum status bind_group_by(struct binder *b, struct block *k, const struct select_stmt *s,
                          struct err *err) MRD_CHECKED;
/* GROUPING(a, b) */
bool call_is_grouping(const struct expr_func *f);
enum status bind_grouping_call(struct binder *b, struct block *k, const struct expr *e,
                               struct bx **out, struct err *err) MRD_CHECKED;
/* Once the sets are known: which of its arguments do not count in the set at hand. 42803. */
bool bx_is_grouping(const struct bx *e);
enum status bind_grouping_value(struct binder *b, const struct query *q, struct bx *io,
                                struct err *err) MRD_CHECKED;
/* bind_group.c: aggregates and grouping; after it no BX_AGG is left. */
enum status bind_grouping(struct binder *b, struct block *k, struct err *err) MRD_CHECKED;

/* bind_copy.c */
/* COPY FROM: what a new row is made of. */
enum status bind_copied(struct binder *b, struct block *k, const struct insert_stmt *s,
                        struct dml *d, struct err *err) MRD_CHECKED;

/* bind_dml.c */
/* Which table column each item of an INSERT goes to. */
/* The relation that the statement changes: the first of the block. `insert`: or NULL. */
enum status bind_target(struct binder *b, struct block *k, const struct qual_name *name,
                        const char *alias, const struct insert_stmt *insert, struct dml *d,
                        struct err *err) MRD_CHECKED;
/* (*out)[i]: of column i, NULL where it stays. */
enum status bind_set(struct binder *b, struct block *k, const struct set_list *set,
                     const struct dml *d, struct bx ***out, struct err *err) MRD_CHECKED;
/* The one row of VALUES, or DEFAULT VALUES, in the block itself. */
enum status bind_one_row(struct binder *b, struct block *k, const struct insert_stmt *s,
                         const struct dml *d, struct bx ***out, struct err *err) MRD_CHECKED;
/* bind_merge.c */
enum status bind_merge(struct binder *b, struct block *k, const struct merge_stmt *s, struct dml *d,
                       struct err *err) MRD_CHECKED;
/* The statement gives values to them: for that a right on each is enough. */
void note_inserted(const struct dml *d, const uint16_t *columns, size_t n);
enum status insert_columns(struct binder *b, const struct insert_stmt *s, const struct dml *d,
                           uint16_t **out, size_t *out_n, struct err *err) MRD_CHECKED;
enum status bind_dml(struct binder *b, struct block *outer, const struct stmt *stmt,
                     struct dml **out, struct err *err) MRD_CHECKED;

/* bind_extension.c */
/* Adds the functions of extensions that the call may mean. 0A000 for one that is missing. */
enum status bind_extension_candidates(struct binder *b, const struct expr_func *f,
                                      struct func_choice *io, struct err *err) MRD_CHECKED;
/* If the chosen function is an extension's, notes that for stored SQL and checks USAGE. */
enum status bind_extension_call(struct binder *b, const struct expr_func *f,
                                const struct func *chosen, struct err *err) MRD_CHECKED;
/* Dumps name min() and max() of citext by its schema. Returns the call without that. */
const struct expr *bind_extension_aggregate(struct binder *b, const struct expr *call);

/* bind_row_order.c */
/* Notes a call of a volatile function. */
void bind_note_volatile(struct binder *b, const struct func *f, struct bx *const *args);
/* What is bound from now on may be evaluated for a batch of rows apart from what came before. */
void bind_next_stage(struct binder *b);
/* Returns whether the statement's triggers could tell that rows were evaluated in batches. */
bool bind_triggers_see_order(struct binder *b);

#endif
