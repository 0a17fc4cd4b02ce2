/*
 * bind.h - from names to meaning: a statement's tree becomes queries over numbered slots.
 *
 * A struct query is one block: SELECT, VALUES or a set operation. It has one frame; each relation of its
 * FROM owns a run of slots, the grouping and the targets others. Everything lives in the statement's arena
 * and refers to the catalog snapshot that it was bound to. Errors are PostgreSQL's, with position.
 * Pure functions over their arguments; no threads.
 */
#ifndef MRD_SQL_BIND_H
#define MRD_SQL_BIND_H

#include "sql/bind/rel_set.h"
#include "sql/catalog/catalog.h"
#include "sql/expr/expr.h"

enum { BIND_RTES_MAX = REL_SET_BITS, BIND_PARAMS_MAX = 65535, BIND_LEVELS_MAX = 64 };
enum {
    BIND_WINDOWS_MAX = 100
}; /* orders of rows, of a whole statement: each is a node that calls the next */

enum rte_kind { RTE_TABLE, RTE_QUERY, RTE_CALLS, RTE_VIRTUAL, RTE_WITH };

/* A query of WITH: bound once, run at most once for each run of the block that it belongs to, whose frame is the one
 * around its own. A writing one is run to its end in any case. */
struct with_query {
    const char *name;
    unsigned id;         /* index of its state in struct run */
    struct query *query; /* gives the rows: of a SELECT, or of RETURNING */
    /* WITH RECURSIVE: gives more of them, from those that came last, until there are none; NULL otherwise. */
    struct query *step;
    bool distinct;      /* UNION, not UNION ALL: no row comes twice */
    bool once;          /* the step does not look at what came before it */
    struct dml *dml;    /* or NULL */
    const char **names; /* of the columns */
    size_t n_tracking;  /* of them so many, the last ones, are what SEARCH and CYCLE add */
    size_t n_mentions;
    const struct rte *mention; /* the last one */
    bool has_effects;          /* it writes, locks or is volatile, or reads a query that does */
    bool keep; /* MATERIALIZED, volatile or locking: never run at its only mention */
    struct block_plan
        *plan; /* filled by the planner; NULL: it never runs, or at its only mention */
    struct block_plan *step_plan;
};

struct row_value {
    uint16_t column;
    struct bx *value;
    /* Of an index expression that only partial indexes use: those indexes (bit i: index i). It is
     * evaluated only for rows that one of them takes. 0: it is evaluated for every row. */
    uint64_t guards;
    const struct func_user *owner; /* of the table: the value is computed with its privileges */
    bool differs_in_query;         /* under this session's time zone or styles */
    const uint16_t *inputs;        /* the columns that a generated one reads */
    size_t n_inputs;
};

/* One relation of a FROM clause. */

/* In a tree, the name of a table's hidden row id. No text can spell it. */
#define BIND_ROW_ID ""

struct rte {
    enum rte_kind kind;
    const char *alias;  /* as other parts of the query call it */
    const char *schema; /* that may stand before it; NULL: it is no name of the catalog */
    bool in_named_join; /* which hides its alias */
    int pos;
    unsigned slot; /* its first slot in the block's frame */
    size_t n_columns;
    const char **names;
    enum sql_type *types;
    int32_t *typmods;
    struct type_decl *decls; /* for the binder alone */
    bool *want;              /* columns that anybody looks at */
    bool *hidden;            /* columns that no name means */
    /* NULL, or for each hidden column: it has a name that was looked for here. Noted for bind_options.uses. */
    bool *shadowing;
    bool asked;                       /* an expression looks at one of them */
    bool reads_tableoid;              /* which needs SELECT on the whole table */
    uint8_t *uses;                    /* rights that the statement needs on each column */
    const struct table *table;        /* TABLE */
    const struct virtual_table *virt; /* VIRTUAL */
    const struct object *object;      /* what of the catalog it is; NULL: nothing */
    struct query *query;              /* QUERY */
    struct with_query *with;          /* WITH */
    bool self;              /* WITH: inside its own step, which sees the last rows alone */
    unsigned up;            /* WITH: so many blocks further out is the one it belongs to */
    struct query **between; /* these blocks, from this one on */
    struct bx **calls;      /* CALLS: functions in FROM, whose rows stand side by side */
    size_t n_calls;
    size_t *widths;     /* CALLS: the fields of each one's records; 0: it gives one plain column */
    bool ordinality;    /* CALLS: the last column counts the rows */
    bool by_key;        /* TABLE: columns are grouped because its primary key is */
    bool as_whole_row;  /* an expression takes all its columns as one value */
    rel_set deps;       /* LATERAL: relations of this block that must come first */
    enum txn_lock lock; /* FOR UPDATE, FOR SHARE: stronger than the statement's own; else NONE */
    enum txn_patience_for_locks wait; /* of these */
    /* FOR UPDATE or DELETE, and other tables refer to this one: nobody may come to refer to its rows */
    bool locks_below; /* a query, whose tables are locked for FOR UPDATE outside it */
    bool lock_keys;
    bool deleted;     /* DELETE: what looks for children locks the keys anyway */
    bool key_share;   /* FOR KEY SHARE of such a table, and nothing stronger */
    bool only_locked; /* by a locking clause: its rows are not written. Set by the planner */
    bool keeps_keys;  /* an UPDATE of no unique column, in a table with foreign keys. Likewise */
    /* The UPDATE or MERGE that may change a key to which others refer; or NULL. Likewise */
    const struct dml *key_update;
    /* What IN and EXISTS match the block's rows by, if this one is locked. Set by the planner. */
    struct bx **partner_keys;
    size_t n_partner_keys;
    bool by_ctid; /* TABLE: WHERE names its rows by ctid, so a changed one is not meant */
    const struct cursor_row *current_of; /* TABLE: see exec_current_of.h; or NULL */
    struct row_value *computed;          /* TABLE: what its indexes are over that is no column */
    size_t n_computed;
    /* TABLE: the conditions of row-level security. Its scan tests them before all others (RS1). */
    struct bx **policies;
    size_t n_policies;
    bool only; /* TABLE: a partitioned one without its partitions, and so without rows */
    /* Of a partitioned table, by partition: the relations that the planner has made; or NULL. */
    struct rte **members;
    /* QUERY, WITH, CALLS: the slot after the columns is true in each row. An outer join sets it to
     * NULL like a column, which tells a missing row from one whose columns are all NULL.
     * TABLE: that slot has the row's mark (func_row_mark.h), with the parts that are needed. */
    bool marks_rows;
    bool needs_checksum, needs_version;
};

/* Returns whether foreign keys may refer to its table, or to a partition of it. */
static inline bool rte_may_be_referenced(const struct rte *r)
{
    return r->table->n_references > 0 || r->table->partitioning != NULL;
}

/* Returns whether a foreign key could name the columns of the index, were it not deferrable. */
static inline bool index_is_plain_key(const struct table *t, const struct index *ix)
{
    bool plain = index_is_unique(ix) && !ix->partial && ix->state == INDEX_PUBLIC;

    for (size_t i = 0; plain && i < ix->n_parts; i++)
        plain = !t->columns[ix->parts[i].column].hidden;
    return plain;
}

/* Returns whether the slot holds a column of the relation, or its row mark. */
static inline bool rte_has_slot(const struct rte *r, unsigned slot)
{
    return slot >= r->slot && slot < r->slot + r->n_columns + r->marks_rows;
}

static inline unsigned rte_mark_slot(const struct rte *r)
{
    return r->slot + (unsigned)r->n_columns;
}
/* The expression behind a computed column of the relation's table. */
const struct bx *rte_computed(const struct rte *r, uint16_t column);

/* A number for the column that stays when others come and go. */
uint32_t rte_column_id(const struct rte *r, size_t column);

enum jtree_kind { JTREE_RTE, JTREE_INNER, JTREE_LEFT, JTREE_FULL, JTREE_SEMI, JTREE_ANTI };

/* FROM as a tree. INNER joins any number of parts; the conditions of all of them stand in `conds`. SEMI and ANTI, which the planner makes of
 * subqueries, give rows of the first part that have a partner in the second one, or none. */
struct jtree {
    enum jtree_kind kind;
    unsigned rte;         /* RTE */
    struct jtree **parts; /* INNER: n; others: 2 */
    size_t n_parts;
    struct bx **conds;
    size_t n_conds;
    /* SEMI: a relation of the distinct keys that it asks for, with the conditions that join it; or NULL. It can stand in its place, as an inner join. */
    struct jtree *unique;
    bool as_inner; /* it does */
};

rel_set jtree_mask(const struct jtree *j); /* the relations whose columns it gives */
rel_set
nullable_mask(const struct jtree *j); /* of these, those that an outer join may leave NULL */

struct order_item {
    unsigned target; /* index into targets */
    bool desc;
    bool nulls_first;
};

/* A function that gives rows outside of FROM. Those of one level go on side by side, for each row of the level below. */
struct row_call {
    struct bx *call;
    unsigned slot; /* of its result */
    unsigned level;
};
struct row_calls {
    struct row_call *items;
    size_t n;
};

enum query_kind { QUERY_SELECT, QUERY_VALUES, QUERY_SETOP };

struct query {
    enum query_kind kind;
    bool correlated;   /* looks at enclosing frames */
    bool through_with; /* by reading a WITH of an enclosing block: no variable in it says so */
    unsigned n_slots;  /* of its frame */
    struct with_query **withs;
    size_t n_withs;

    struct rte *rtes[BIND_RTES_MAX];
    size_t n_rtes;
    struct jtree *from; /* NULL: no FROM */
    /* Relations that only a SEMI or ANTI looks at: none of those that were written in FROM. */
    rel_set inner_only;
    unsigned n_nested; /* how deep these stand in each other, derived tables included */
    struct bx **where;
    size_t n_where;

    bool grouped; /* GROUP BY or aggregates */
    struct bx **group_keys;
    unsigned *group_slots; /* where each key stands after grouping */
    size_t n_group_keys;
    /* GROUPING SETS, ROLLUP, CUBE: which keys count, as bits; each makes groups of its own, in which the other keys are NULL. n_sets 0: all count */
    uint64_t *sets;
    size_t n_sets;
    unsigned set_slot; /* the number of the group's set */
    struct bx_agg **aggs;
    size_t n_aggs;
    struct bx *having; /* or NULL */

    struct bx_window **windows;
    size_t n_windows;

    struct row_calls key_calls;    /* in GROUP BY: before rows are grouped */
    struct row_calls target_calls; /* behind groups and windows */

    struct bx **untyped; /* targets as they were before they became text; NULL each otherwise */
    struct bx **targets; /* visible ones first, then those that only ORDER BY needs */
    const char **names;  /* of the visible ones */
    size_t n_targets;    /* all */
    size_t n_visible;
    unsigned out_slot;    /* targets stand here after projection */
    struct bx **out_vars; /* target i as a variable of this frame */

    bool distinct;
    unsigned *distinct_on; /* targets; DISTINCT ON */
    size_t n_distinct_on;
    bool has_order_by; /* with DISTINCT ON, which adds its own items to `order` */
    struct order_item *order;
    size_t n_order;
    struct bx *limit; /* BIGINT, or NULL */
    struct bx *offset;
    bool with_ties; /* and the rows that ORDER BY cannot tell from the last one */

    struct bx ***rows; /* VALUES: n_rows of n_visible expressions */
    size_t n_rows;

    enum setop_kind setop;
    bool setop_all;
    struct query *left, *right;

    /* Set by bind_collate_query(). */
    const unsigned *collators; /* by which a set operation compares its columns; or NULL */
    bool merges_spellings;     /* its groups or its set operation take different texts as equal */
    bool orders_outputs;       /* its hidden targets read the slots of visible ones */
};

/* Relations that FROM names. */
static inline size_t query_n_shown(const struct query *q)
{
    return q->n_rtes - rel_count(q->inner_only);
}

/* bind_walk.c */
enum walk_step { WALK_ON, WALK_PRUNE, WALK_STOP };
/* Visits e and everything below it, correlated subqueries included. The others have one result for
 * the whole statement. A variable belongs to e's own block if var.level == level. Returns whether
 * the callback stopped the walk. */
bool bx_visit(const struct bx *e,
              enum walk_step (*fn)(void *arg, const struct bx *e, unsigned level), void *arg);
/* The same, for a callback that wants every node. */
void bx_walk(const struct bx *e, void (*fn)(void *arg, const struct bx *e, unsigned level),
             void *arg);
/* The same for all expressions of a block. */
void query_walk(const struct query *q, void (*fn)(void *arg, const struct bx *e, unsigned level),
                void *arg);
/* Return whether such a walk finds a node with one of the traits (enum bx_trait). */
bool bx_contains(const struct bx *e, unsigned traits);
bool query_contains(const struct query *q, unsigned traits);
/* Calls fn for each expression with which window functions look at rows; stops on false. */
bool query_each_window(const struct query *q, bool (*fn)(void *arg, struct bx **child), void *arg);

struct set_clause {
    uint16_t column;
    struct bx *value;
};

/* What every new row of a table must obey. The expressions see the row alone, in a frame whose slot i is column i. */
struct row_check {
    const struct constraint *constraint;
    struct bx *cond; /* NULL counts as true */
};
struct row_domain {
    uint16_t column;
    const struct domain_rules *domain;
};
struct table_rules {
    struct row_domain *domains;
    size_t n_domains;
    bool has_user_types;      /* in any column */
    struct row_check *checks; /* by name: so they are looked at */
    size_t n_checks;
    struct load_checker *checker; /* see load_usage.h; NULL: the writer runs checks and domains */
    struct row_value *generated;
    size_t n_generated;
    struct row_value *computed; /* likewise, for indexes */
    size_t n_computed;
    const struct partition_rule *partition; /* see partition_key.h; or NULL */
};

/* COPY FROM: the client sends values of these columns, in the types that they have. */
struct copied_column {
    uint16_t column;
    bool force_null, force_not_null;
};
struct copied {
    struct copied_column *columns;
    size_t n_columns;
    struct bx *where; /* over the new row, in the target's slots; or NULL */
};

enum dml_kind { DML_INSERT, DML_UPDATE, DML_DELETE, DML_MERGE };

/* WHEN [NOT] MATCHED AND cond THEN ... */
struct merge_action {
    bool matched;
    enum merge_act act;
    struct bx *cond;    /* or NULL */
    struct bx **values; /* as those of an UPDATE, or of an INSERT */
};

/* INSERT, UPDATE, DELETE, MERGE. The block `query` gives the frame; its rte 0 is the target. INSERT: `source` gives rows,
 * copied to source_slot; `values` make the new row in new_slot (also EXCLUDED's columns). */
/* WITH CHECK OPTION: a view's condition, over the row in the target's slots. */
struct view_condition {
    const char *view;
    struct bx *cond;
    const struct view_condition *next; /* of a view further up */
};

struct dml {
    enum dml_kind kind;
    const struct table *table;
    const char *name;  /* as the statement knows the table: a view's, where it writes through one */
    uint16_t *columns; /* those that it can name, in the order of an INSERT without a list */
    size_t n_columns;
    const struct shown_row *view; /* the columns of that view, for the binder; NULL */
    const char *
        *view_defaults; /* likewise: for each column the default that views give it, or NULL */
    struct table_rules rules;                     /* INSERT, UPDATE */
    const struct view_condition *view_conditions; /* that new rows must meet; NULL: none */
    const struct view_condition *view_filters;    /* that the row of a DO UPDATE must meet */
    bool foreign;                                 /* its rows refer to others, or others to them */
    struct query *query;
    struct query *source;
    const struct copied *copied; /* instead of source, rows come from a row_feed; NULL */
    unsigned source_slot;
    unsigned new_slot;
    struct bx **values; /* INSERT: one a column. UPDATE: NULL where the column stays */
    enum conflict_action conflict;
    uint64_t arbiters; /* ON CONFLICT's indexes: bit i that of index i; 0: all */
    const struct index
        *late_arbiter; /* the first of them that is deferrable, and so can be none; NULL */
    struct bx **conflict_values;  /* as UPDATE's values */
    struct bx *conflict_where;    /* or NULL */
    struct merge_action *actions; /* MERGE: the first that fits is taken */
    size_t n_actions;
    unsigned xmax_slot; /* for RETURNING xmax: 1 if ON CONFLICT updated the row, or 0; 0: unused */
    bool returning;     /* query->targets are RETURNING's */
    const struct bound_triggers *triggers; /* see triggers.h; NULL: none can fire */
    const struct policy_checks *policies;  /* see policies.h; NULL: no row-level security */
    const bool *assigned;                  /* with triggers, by column: it counts for UPDATE OF */
    bool instead; /* the target is a view with INSTEAD OF triggers, and `table` has no indexes */
    bool partition_triggers; /* the table is partitioned, and a partition has triggers */
};
static inline bool dml_only_inserts(const struct dml *d)
{
    return d->kind == DML_INSERT && d->conflict != CONFLICT_UPDATE;
}
/* Returns what late_arbiter has to be. */
const struct index *dml_late_arbiter(const struct dml *d);

struct bind_access; /* bind_rights.c: a relation that is looked at or changed */

struct bound {
    const char *unpopulated; /* the name of a materialized view that it cannot read yet; or NULL */
    const struct bind_access *accesses; /* noted where bind_options.rights are given */
    struct query *query;                /* SELECT */
    struct dml *dml;
    unsigned n_subqueries;
    struct subquery **subqueries;
    unsigned n_withs; /* of all blocks, in the order of binding */
    struct with_query **withs;
    bool with_writes;               /* one of them changes data */
    struct bx *as_of;               /* AS OF SYSTEM TIME of the outermost SELECT, or NULL */
    bool locks;                     /* FOR UPDATE or FOR SHARE */
    const struct routine *routines; /* all that it may call, through others too */
    bool calls_write;               /* one of them changes data, or locks rows */
    bool consumes;                  /* it takes changes out of a replication slot */
    bool calls_interpreted;         /* one of them plans its statements when it runs */
    struct bx **param_checks;       /* cast each parameter that has a domain to it */
    size_t n_param_checks;
    /* Of a CALL: the call of the procedure. The query returns its arguments as one record. */
    const struct bx *procedure;
    /* Of the users' functions that it calls, by defaults and checks too, the most volatile one. */
    enum func_volatility calls;
    bool
        impure; /* it may give other rows when it is run again: something volatile or locking is in it */
};

/* What the binder knows of a statement's parameters. `types` has room for `n`; UNKNOWN ones are inferred. */
struct bind_params {
    enum sql_type *types;
    size_t n;
    /* In the body of a function: its name, and those of its parameters (NULL each where there is none). Otherwise NULL. */
    const char *function;
    const char *const *names;
    /* Set at the position of each name that `function` qualifies; may be NULL. */
    bool *qualified;
    const int32_t *typmods;
    const struct bind_variables *variables; /* of a PL/pgSQL function (variables.h); or NULL */
    const enum sql_type *declared; /* may name domains, whose base types are in `types`; or NULL */
    const struct type_decl *decls; /* of a function's parameters; or NULL */
    /* Reads the statement's literals that may depend on a setting or the clock; NULL: `env` does. */
    const struct func_env *literal_env;
    bool has_such_literal; /* set by the binder */
};

/* An object of the catalog, and where it was mentioned; or what a star stands for. */
struct bind_use {
    const struct object *object;
    const struct expr *name;             /* nextval(name): the argument */
    bool as_oid;                         /* or rather a literal of the type regclass */
    const struct type_name *row_type;    /* NULL::object */
    const struct from_item *from;        /* FROM object */
    const struct rte *rte;               /* likewise */
    const struct target_list *targets;   /* these have stars, */
    const struct target_list *expansion; /* and are these without */
    const struct from_item *join;        /* its alias names columns by their places; */
    const struct ident_list *places;     /* those of now, NULL for a column that the text hides */
    uint32_t missing; /* instead of `object`, when `as_written`: the id of a dropped one */
};
/* A literal that another session, or another day, may read otherwise: '2024-01-01' as a timestamptz, 'today', an enum's label, a type's name. */
struct bind_literal {
    const struct expr *at;
    enum sql_type type;
    const char *text; /* says the same to everybody; of an enum the code */
    struct bind_literal *next;
};
/* An expression that is stored as another one: see split_literal.h. */
struct bind_split {
    const struct expr *at, *parts;
    const struct bind_split *next;
};
/* Does a literal of this type name objects? */
bool bind_literal_names(enum sql_type type);
/* A type or a function of the users', which may be called otherwise by then. */
struct bind_type_use {
    const struct type_name *at;
    uint32_t id; /* of the object */
    bool array;
    struct bind_type_use *next;
    const struct expr_func *call;      /* instead of `at` */
    const struct qual_name *collation; /* likewise */
    const struct func *chosen;         /* by that call, if it is an extension's */
};
/* A field of a row type that a query knows by its name, as in (f()).a or FROM f(). */
struct bind_field_use {
    const struct object *relation;
    size_t field;
    const bool *wanted; /* once the query is bound, whether it uses the field; NULL: it does */
    struct bind_field_use *next;
};
/* Functions in FROM that return rows with fields. */
struct bind_calls_use {
    const struct from_item *item;
    const struct rte *rte;
    const char *const *own_names; /* of its columns, without the aliases */
    struct bind_calls_use *next;
};
/* A name that means a column of a table in the outermost FROM. */
struct bind_column_use {
    const struct expr *at;
    const struct column *column;
    struct bind_column_use *next;
};
/* For whoever keeps what is bound, and must know what it needs. */
struct bind_uses {
    bool of_query; /* that of a view or a function, which has a list of the columns that it needs */
    bool has_join_row; /* an expression takes the whole row of a join */
    struct bind_use *items;
    size_t n;
    struct bind_literal *literals;
    const struct bind_split *splits;
    struct bind_type_use *types;
    struct bind_field_use *fields;
    struct bind_calls_use *calls;
    struct bind_column_use *columns;
    struct citext_notes *citext; /* see citext_operators.h; NULL: none are wanted */
};

/* Who must have rights on what is named. */
struct bind_rights {
    const struct catalog *catalog; /* that says them: the present one, */
    const struct catalog *bound;   /* whatever is bound to */
    uint32_t role;
    bool all;                          /* which is a superuser */
    const struct bind_rights *invoker; /* within a view: those of the statement; else NULL */
    /* Returns the catalog that decides on a relation that is gone, or NULL. May be NULL. */
    const struct catalog *(*before_drop)(void *arg, uint32_t relation);
    void *arg;
    const struct object *invoker_view; /* the security_invoker view that is being bound, or NULL */
};

/* Where a value without columns stands: in errors. */
enum bind_place { PLACE_DEFAULT, PLACE_EXECUTE, PLACE_SPLIT, PLACE_AS_OF, PLACE_WATCH };

struct bind_shared; /* bind_int.h */
struct stats_cache;

/* The types of the columns that an INSERT fills, in the order of its source's outputs. */
struct bind_targets {
    const enum sql_type *types;
    size_t n;
};

/* The source of INSERT ... SELECT ... AS OF SYSTEM TIME. It belongs to another catalog, so the
 * caller binds it as a statement of its own, and later supplies its rows through a row_feed. */
struct bind_past_source {
    const struct select_stmt *select;
    enum status (*bind)(void *arg, const struct bind_targets *targets, const struct query **out,
                        struct err *err);
    void *arg;
};

struct bind_options {
    const struct bind_rights *rights; /* NULL: nobody asks */
    const struct catalog *catalog;
    const struct func_env *env;
    struct arena *mem;
    struct bind_params *params;
    struct bind_uses *uses;                     /* NULL: nobody asks */
    struct bind_inputs *inputs;                 /* bind_inputs.h; NULL: they are not listed */
    struct stats_cache *statistics;             /* for the plans of functions; may be NULL */
    struct bind_shared *shared;                 /* in the body of a function: that of its caller */
    const struct bind_past_source *past_source; /* NULL: AS OF is refused in an INSERT */
    /* Set when the statement is such a source: outputs without a type take these. */
    const struct bind_targets *inserted_into;
    struct known_views *known_views;  /* within view_declared_columns(); else NULL */
    struct field_rules **field_rules; /* within bind_field_domains(); else NULL */
    enum bind_place place;            /* bind_value's */
    const char *staging; /* in the body of a function that is being restored: its schema; or NULL */
    bool by_names;       /* the body of a function that is kept as a string */
    bool stored;         /* code whose result an index or a generated column holds */
    bool as_in_job;      /* the bodies of functions resolve names without the search path */
    const struct computed_table *computing; /* see bind_computed() */
    bool as_written; /* nothing is computed ahead: the result is to be printed (expr_rule.h) */
    bool of_bytes;   /* the catalog holds all databases, and this is for one in SQL_ASCII */
    bool loading;    /* for a dump or restore to store; views are hollow, so never run it */
    bool lenient;    /* only `uses` are needed: an expression that fails counts as NULL */
};

static inline bool bind_stores_bytes(const struct bind_options *opts)
{
    return opts->of_bytes || (opts->catalog != NULL && opts->catalog->stores_bytes);
}

/* SELECT, INSERT, UPDATE or DELETE. */
enum status bind_stmt(const struct bind_options *opts, const struct stmt *stmt, struct bound *out,
                      struct err *err) MRD_CHECKED;
/* Each relation that the statement needs rights on, views and what lies below them; the same one perhaps several times. */
void bind_each_access(const struct bound *b,
                      void (*fn)(void *arg, const struct object *o, unsigned rights), void *arg);
/* The same, with those of the rights alone that a role has by this catalog (NULL: all), on the relation or on a column that is used. */
void bind_each_right(const struct bound *b, const struct catalog *c, uint32_t role,
                     void (*fn)(void *arg, const struct object *o, unsigned rights), void *arg);
/* An expression without columns (EXECUTE's arguments, AS OF, a default): cast to `want` by assignment unless
 * that is UNKNOWN. */
enum status bind_value(const struct bind_options *opts, const struct expr *e, enum sql_type want,
                       int32_t typmod, struct bx **out, struct err *err) MRD_CHECKED;

/* bind_rules.c: expressions over one row of a table, which need not be in the catalog yet. */
/* A condition of CHECK. out_used (may be NULL) has room for each column: true where it is looked at. */
enum status bind_check(const struct bind_options *opts, const struct table *t, const struct expr *e,
                       bool *out_used, struct bx **out, struct err *err) MRD_CHECKED;
/* Refuses the domain of a routine's variable where check_stored_name() would refuse its name. */
enum status bind_check_variable_domain(const struct bind_options *opts, uint32_t domain,
                                       struct err *err) MRD_CHECKED;
/* bind_domain.c */
/* A CHECK of a domain over values of this type. */
enum status bind_value_check(const struct bind_options *opts, enum sql_type type,
                             const struct expr *e, struct bx **out, struct err *err) MRD_CHECKED;
/* of_items: for arrays of the domain. */
enum status bind_domain(const struct bind_options *opts, uint32_t id, bool of_items,
                        const struct domain_rules **out, struct err *err) MRD_CHECKED;
/* NULL: there is none, as for id 0. */
const struct domain *domain_of(const struct catalog *c, uint32_t id);

/* What a generated column has. 42P17 unless it rests on the row's other columns alone. */
enum status bind_generated(const struct bind_options *opts, const struct table *t,
                           const struct column *c, const struct expr *e, struct bx **out,
                           struct err *err) MRD_CHECKED;
/* What an index is over, or with `where` the condition of a partial one. 42P17 unless it rests on the row alone. */
enum status bind_index_expr(const struct bind_options *opts, const struct table *t,
                            const struct expr *e, bool where, struct bx **out,
                            struct err *err) MRD_CHECKED;
/* All computed columns of a table whose row stands from `slot` on. */
enum status bind_computed(const struct bind_options *opts, const struct table *t, unsigned slot,
                          struct row_value **out, size_t *out_n, struct err *err) MRD_CHECKED;
/* How a computed or generated column comes to call a function, directly or through others. */
enum bind_reach { REACH_NONE, REACH_BY_ID, REACH_BY_NAME };
/* f counts as it is given, whether or how the catalog has it. It may be an enum instead: is one of its labels written in a body? */
enum bind_reach bind_column_reaches(const struct bind_options *opts, const struct table *t,
                                    const struct column *c, const struct object *f);
/* Sums up the functions, types and collations that such a column reaches. Returns 0 if it cannot
 * be computed. */
uint64_t bind_column_meaning(const struct bind_options *opts, const struct table *t,
                             const struct column *c);
/* ALTER COLUMN ... TYPE: what the column `to` gets from a row of t, where it still is `from`. using: may be NULL. 42804. */
enum status bind_conversion(const struct bind_options *opts, const struct table *t,
                            const struct column *from, const struct column *to,
                            const struct expr *using, struct bx **out, struct err *err) MRD_CHECKED;
/* The column's default as an expression of its type. */
enum status bind_column_default(const struct bind_options *opts, const struct column *c,
                                struct bx **out, struct err *err) MRD_CHECKED;
/* Any expression over a row of t, by assignment cast to `want` unless that is UNKNOWN. */
enum status bind_over_row(const struct bind_options *opts, const struct table *t,
                          const struct expr *e, enum sql_type want, int32_t typmod, struct bx **out,
                          struct err *err) MRD_CHECKED;
/* Sets only the domains of *io. */
enum status bind_column_domains(const struct bind_options *opts, const struct table *t,
                                struct table_rules *io, struct err *err) MRD_CHECKED;
enum status bind_rules(const struct bind_options *opts, const struct table *t,
                       struct table_rules *out, struct err *err) MRD_CHECKED;

/* Virtual tables: rows made up from the catalog, or read from system tables. */
struct virtual_column {
    const char *name;
    enum sql_type type;
};
struct virtual_rows; /* collects rows */
struct virtual_source {
    const struct catalog *catalog;
    struct txn_space *space; /* for what is no part of the catalog: read as of now */
    const struct func_env *env;
    const struct object
        *object; /* the sequence, for virtual_sequence; whose tablets are wanted, NULL: all */
    struct stats_cache *stats; /* sql/services/stats/stats_cache.h */
    /* Nobody looks at rows that have another number in the table's column `about`; 0: all are wanted. */
    int64_t only;
    const struct virtual_scope *scope; /* sql/sysviews/virtual_scope.h; NULL: the whole catalog */
};
struct virtual_table {
    const char *schema;
    const char *name;
    const struct virtual_column *columns;
    size_t n_columns;
    enum status (*fill)(const struct virtual_source *from, struct virtual_rows *out,
                        struct err *err);
    size_t about; /* a column with the oid of a relation, from 1 on; 0: none that `fill` goes by */
};
/* The binder finds them through the catalog, because some of them bind the definitions they show. */
struct system_views {
    const struct virtual_table *(*find)(const char *schema, const char *name);
    uint32_t (*oid)(const struct virtual_table *v);
    const struct virtual_table *sequence; /* SELECT * FROM a sequence */
    /* Returns the text that defines a view without `fill`. */
    const char *(*query)(const struct virtual_table *v, struct arena *mem);
};

/* Does it give the same for the same row, whenever and in whichever session? */
bool bind_is_immutable(const struct bx *e);
/* Does it rest on more than its row and the clock: on settings, the catalog, who asks? */
bool bind_needs_session(const struct bx *e);

#endif
