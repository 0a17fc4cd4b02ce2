/*
 * plan_int.h - what the files of the planner share.
 */
#ifndef MRD_SQL_PLAN_INT_H
#define MRD_SQL_PLAN_INT_H

#include "sql/plan/plan.h"
#include "sql/types/collator.h"

/* Guesses, where there are no statistics; they only have to rank paths. */
#define GUESS_TABLE_ROWS       10000.0
#define GUESS_EQ               0.02
#define GUESS_EQ_MOST          0.2 /* by outgrown statistics: an index stays better than all rows */
#define GUESS_EQ_DISTINCT      0.002 /* likewise, if no value occurred twice */
#define GUESS_RANGE_ONE        0.33
#define GUESS_RANGE_BOTH       0.1
#define GUESS_RANGE_ASKED      0.05 /* by a value that is not known yet */
#define GUESS_RANGE_BOTH_ASKED 0.01
#define GUESS_FILTER           0.5
#define GUESS_LIST             0.06 /* at most, of a list of values: always better than all rows */
#define GUESS_PARTIAL          0.1  /* of the rows have an entry in a partial index */
#define GUESS_WITH_ROWS        100.0
#define GUESS_RECURSION_GROWTH 10.0  /* rows in a round of WITH RECURSIVE, for each of the first */
#define GUESS_CALL_ROWS        10.0  /* of a function among the targets, for each row */
#define GUESS_ARRAY_ITEMS      10    /* of an array that is not known yet */
#define GUESS_TERM             0.005 /* a condition that an inverted index serves */
#define GUESS_LATE             4.0 /* how much later rows may come than they would if they were spread evenly */
#define GUESS_GROUP_ROWS       10.0  /* with one value of a column */
#define GUESS_LIMIT            100.0 /* rows, of a LIMIT that is not known yet */

/* Rows expected of a subquery, and fewer than of a table without statistics: more are kept, and asked for each row. */
#define IN_ROWS_MAX 9000.0

/* Costs, in rows that a scan reads one after the other: a quarter of a microsecond. Without statistics the row behind an entry counts
 * less, as who makes an index wants it to be used; one that is locked counts more, as others may wait for it. */
#define COST_OPEN          8.0 /* of a scan, or a get */
#define COST_GET           4.0 /* of a row by its key, one of many */
#define COST_FETCH         8.0 /* the row behind an entry */
#define COST_FETCH_GUESSED 1.5
#define COST_LOCK          8.0
#define COST_BUILD         1.0 /* a row into a hash table */
#define COST_PROBE         0.5
#define COST_MERGE         0.2 /* a row of either side */
#define COST_SPILL         4.0 /* a row that goes to disk and comes back */
#define COST_PAIR          0.2 /* two rows that are compared */
#define COST_SORT          0.3 /* a row, and 0.1 for each doubling of their number */
/* Paths are chosen as if the table had so many rows at least: it may grow, and who reads less of it locks less. */
#define ROWS_EXPECTED 1000.0

struct planner {
    const struct plan_options *opts;
    struct arena *mem;
    unsigned n_nodes;
    unsigned n_tried; /* blocks that were planned again to compare */
    unsigned
        n_lookups_tried; /* likewise, derived tables and outer joins as the inner side of a loop */
    const struct bx_list *
        meant; /* of the relation whose path is a union: scan.meant of all its sides; NULL: none is */
    const struct query *simplifying;
    const struct query *outermost; /* the statement's SELECT, or the source of its INSERT */
    bool impure;                   /* the statement calls a volatile function or locks rows */
    bool stepwise;                 /* each row is written before the next one is read (Q3) */
    bool has_parameters;           /* in conditions */
    bool has_calls;                /* of SQL functions, likewise */
    unsigned inline_depth;         /* so many levels of these may still be inlined */
    struct err *err;
    enum status failure; /* of a step that cannot return it */
    struct known_table {
        struct known_table *next;
        const struct table *table;
        const struct table_stats *stats;    /* a reference; NULL: there are none */
        const struct table_stats *outgrown; /* likewise, of far fewer rows than it has now */
        double rows;                        /* of the partitions; 0: not added up yet */
    } * known;                              /* those that anybody has asked for */
};

/* A condition on its way to the node that will check it. */
struct cond {
    struct bx *e;
    rel_set mask; /* relations of this block that it looks at */
    bool used;
    bool policy; /* of row-level security: it is tested before the others */
    bool sure;   /* it follows from others, and sorts nothing out; it only helps to join */
    size_t
        link; /* it was derived from this one, from 1 on, which says the same once it is met; 0: it was written */
};

struct pool {
    struct cond *items;
    size_t n, cap;
};

/* ORDER BY of a block, on its way down to the relations. */
struct wanted_order {
    struct bx *const *exprs; /* what items[i].target counts */
    const struct order_item *items;
    size_t n;        /* 0: nothing is wanted */
    double limit;    /* so many rows will be asked for; 0: all */
    double rows;     /* of so many that there are in the end; 0: those of the relation */
    bool partial;    /* with a limit, its first items alone let the reading stop early */
    size_t from;     /* the items before it are met by the relations joined so far, */
    rel_set decided; /* which have only one row for each value of these */
};

/* How far rows come as they are wanted. Where two rows tie in the items that are met, nothing is known of the later ones:
 * only if there are none such may the next relation go on with them. */
struct ordering {
    size_t met;                 /* leading items */
    bool unique;                /* no two rows tie in them */
    const struct bx *last_part; /* the last of them that an index sorts by, or NULL */
    double ties;                /* if items are left: the share of the rows that tie with any one */
};

/* True if the rows come in the wanted order, or in enough of it to stop early. */
static inline bool ordering_helps(const struct ordering *o, const struct wanted_order *order)
{
    return o->met == order->n || (order->partial && o->met > 0 && o->last_part != NULL);
}

struct plan *plan_new(struct planner *p, enum plan_kind kind);
/* A node with its child's rows and cost. */
struct plan *plan_over(struct planner *p, enum plan_kind kind, struct plan *child);
/* plan_expr.c: new expressions. A comparison is one of two values of b's type. */
struct bx *plan_constant(struct planner *p, struct datum value);
struct bx *plan_integer(struct planner *p, int32_t value);
struct bx *plan_call(struct planner *p, const struct func *f, struct bx *const *args, size_t n);
struct bx *plan_compare(struct planner *p, enum cmp_op op, struct bx *a, struct bx *b);
/* True if e casts between text and varchar, which changes neither a value nor its order. */
bool plan_is_text_relabel(const struct bx *e);
/* Returns the expression without the cast that gives it a collator. */
static inline const struct bx *plan_uncollated(const struct bx *e)
{
    return e->kind == BX_CAST && type_collator(e->type) != 0 ? e->cast.arg : e;
}
rel_set plan_mask(const struct query *q, const struct bx *e);
void pool_add(struct planner *p, struct pool *pool, const struct query *q, struct bx *e);
/* plan_derive.c: a = b and a = 1 make b = 1. The former stand in `links`, where the new ones go, the latter in `fixed`, which may be the same;
 * `from`: relations whose columns are fixed by it. */
void plan_derive(struct planner *p, const struct query *q, struct pool *links,
                 const struct pool *fixed, rel_set from);
/* The value that conditions of the same operator fix e to; NULL: none does. */
struct bx *plan_fixed_value(const struct pool *fixed, const struct func *eq, const struct bx *e);
/* Moves every unused condition that looks at nothing outside `mask` to the node's filter. */
void plan_take_filters(struct planner *p, const struct query *q, struct pool *pool, rel_set mask,
                       struct plan *node);

/* plan_share.c: of the rows of a table, or of all combinations of several tables' rows, those that pass */
double plan_table_rows(struct planner *p, const struct rte *r); /* at least 1 */
double plan_call_rows(const struct rte *r);              /* of functions in FROM; at least 1 */
bool plan_knows(struct planner *p, const struct rte *r); /* has it statistics? */
double plan_share_null(struct planner *p, const struct rte *r, int column);
/* value NULL: any. */
double plan_share_equal(struct planner *p, const struct query *q, const struct rte *r, int column,
                        const struct bx *value);
double plan_share_list(struct planner *p, const struct query *q, const struct rte *r, int column,
                       struct bx *const *values, size_t n);
/* low and high may be NULL. */
double plan_share_range(struct planner *p, const struct rte *r, int column, const struct bx *low,
                        const struct bx *high);
/* Distinct values of a column; 0: it is none, or nobody knows. */
double plan_distinct(struct planner *p, const struct query *q, const struct bx *e);
/* Returns whether statistics say that no value of the column occurs twice. */
bool plan_seems_unique(struct planner *p, const struct rte *r, int column);
void plan_forget_stats(struct planner *p);

/* Of several conditions together; all begins as 1. */
struct shares {
    struct planner *p;
    const struct query *q;
    double all;
    struct range_share {
        const struct rte *r;
        int column;
        const struct bx *low, *high;
    } ranges[8];
    size_t n_ranges;
};
void shares_add(struct shares *s, const struct bx *e);
double shares_total(const struct shares *s);

/* plan_bounds.c */

/* The relation's column that e is: as it stands there, or computed for an index; -1 none. */
int access_column_at(const struct rte *r, const struct bx *e);
/* The same behind casts that keep order and key code. */
int access_column_of(const struct rte *r, const struct bx *e);

/* The number of an array's items, or a guess if it is not known yet. */
size_t plan_count_items(const struct bx *array);

/* What a condition says about one column. */
struct fact {
    int column;
    enum cmp_op op; /* CMP_NE: IS NOT NULL */
    struct bx **values;
    size_t n;
    bool is_null;
    bool in_array;       /* the values are the items of the first one; n is a guess */
    bool in_rows;        /* of a subquery, likewise */
    unsigned sub_column; /* in_rows: of the subquery */
    bool lossy;          /* the condition says more, and stays a filter */
    bool implied;        /* a range that may be wider than its condition, likewise */
    struct bx *shown;    /* implied: what EXPLAIN prints for it; NULL: the condition */
    size_t cond;         /* of the pool */
    unsigned collator;   /* by which the condition compares; 0: by bytes */
};

/* plan_ranges.c: returns the number of bounds that the condition implies for a column of r. Their
 * values may depend on any relation. */
size_t plan_implied_ranges(struct planner *p, const struct rte *r, const struct bx *e,
                           struct fact out[2]);
/* Appends the fact, or merges it with a bound on the same end of the same column. */
void plan_add_fact(struct planner *p, const struct query *q, struct fact *facts, size_t *io_n,
                   const struct fact *f);

/* The conditions of a pool as far as they bound one relation. */
enum { KNOWN_ORS_MAX = 4 }; /* more stay filters */
struct known_side {
    struct fact *facts;
    size_t n, n_conds; /* those that are no facts are asked of each row */
};
struct known_or {
    size_t cond;
    struct known_side *sides;
    size_t n;
};
struct known {
    struct fact *facts;
    size_t n;
    struct known_or ors[KNOWN_ORS_MAX];
    size_t n_ors;
};
void access_learn(struct planner *p, const struct query *q, unsigned rte, const struct pool *pool,
                  rel_set avail, struct known *out);

/* A bound, and the conditions of the pool that it answers. */
struct path {
    struct scan_bound bound;
    size_t used[CATALOG_KEY_PARTS_MAX + 1];
    size_t n_used;
    const struct fact *implied[2]; /* the ends of its range that answer no condition */
    size_t n_implied;
};
struct path_set {
    struct scan_set set;
    size_t cond;
    bool exact;                             /* it answers the whole OR */
    size_t used[CATALOG_KEY_PARTS_MAX + 1]; /* what each of its bounds answers besides */
    size_t n_used;
};
/* What always holds. The caller gives room for the parts. */
void access_bound(const struct known *known, const struct index *ix, struct path *out);
/* One bound for each side of an OR, together with what always holds. False: it bounds nothing. */
bool access_or(struct planner *p, const struct known *known, const struct known_or *o,
               const struct index *ix, struct path_set *out);

/* plan_partial.c */
/* Has every row that is looked for an entry? */
bool partial_has_all(struct planner *p, const struct rte *r, const struct index *ix,
                     const struct pool *pool, rel_set known);
/* Does every row that has an entry pass the condition? */
bool partial_answers(struct planner *p, const struct rte *r, const struct index *ix,
                     const struct cond *c);
/* Do only conditions that it answers look at the column? */
bool partial_replaces(struct planner *p, const struct query *q, const struct rte *r,
                      const struct index *ix, const struct pool *pool, uint16_t column);

/* plan_access.c */
enum { ANSWERED_MAX = (KNOWN_ORS_MAX + 1) * (CATALOG_KEY_PARTS_MAX + 2) + 2 };
/* No subquery and no volatile function: asked twice of one row it gives one value. */
static inline bool access_is_steady(const struct bx *e)
{
    return !bx_contains(e, BX_VOLATILE | BX_RUNS);
}
/* Which of the scan's filters can be asked of entries, before anything is copied or looked up. */
void access_split_filters(struct planner *p, struct plan *scan);
double plan_sort_cost(double rows);
/* Returns the cost of sorting the rows into the order, with its collations; 0 if it has no items. */
double plan_order_cost(const struct wanted_order *order, double rows);
/* Rows of the table that pass all that is asked of it, for one combination of rows of the relations given. */
double plan_relation_rows(struct planner *p, const struct query *q, unsigned rte,
                          const struct pool *pool, rel_set avail);
struct access {
    const struct index *index;
    struct scan_part parts[CATALOG_KEY_PARTS_MAX];
    struct path base; /* from the conditions that always hold; its parts are those above */
    struct path_set ors[KNOWN_ORS_MAX]; /* from those with OR */
    size_t n_ors;
    bool base_implied; /* by one of the ORs */
    struct answered {
        size_t cond; /* of the pool */
        bool exact;  /* else each row is still asked */
        bool silent; /* by the condition of a partial index: EXPLAIN has no word for it */
    } used[ANSWERED_MAX];
    size_t n_used;
    bool point, index_only, reverse;
    struct term_cond terms[TERM_CONDS_MAX]; /* of an inverted index */
    size_t n_terms;
    size_t n_policies; /* `used` counts these first, and then the conditions of the pool */
    struct ordering ordering;
    struct access_union *united; /* several paths, and nothing of the above but used; NULL: one */
    struct partition_access *partitions; /* likewise for a partitioned table; else NULL */
    double rows;                         /* that it meets */
    double cost;                         /* of reading all of them */
    double rank;                         /* the least is chosen: with what the order is worth */
};
/* The cheapest path to a relation through one index when the relations of `avail` are given. */
void access_choose_index(struct planner *p, const struct query *q, unsigned rte,
                         const struct pool *pool, rel_set avail, const struct wanted_order *order,
                         struct access *out);
/* Makes the scan, marks its conditions as used and adds all others that it can check. */
/* Conditions of the pool that look at nothing else than the relations of the mask, and were not asked yet. */
const struct bx_list *access_meant(struct planner *p, const struct pool *pool, rel_set mask);
/* Moves the conditions that use no row to the node's gates. */
void plan_gates(struct planner *p, struct pool *pool, rel_set avail, struct plan *n);
struct plan *access_plan(struct planner *p, const struct query *q, unsigned rte, struct pool *pool,
                         rel_set avail, const struct access *a);
/* The same for a pool that has the relation's policies already. */
struct plan *access_scan(struct planner *p, const struct query *q, unsigned rte, struct pool *pool,
                         rel_set avail, const struct access *a);

/* plan_inverted.c: fills in the index, the conditions and the rows of a search. False: no condition
 * of the pool can use the index. */
bool inverted_access(struct planner *p, const struct query *q, unsigned rte,
                     const struct pool *pool, rel_set avail, const struct index *ix,
                     struct access *out);
/* Returns whether some inverted index could serve this operator. */
bool inverted_has_operator(const struct func *f);
/* Can an inverted index of one of the query's tables be searched for this condition? */
bool inverted_serves(struct planner *p, const struct query *q, const struct bx *e);

/* plan_policy.c: a table's policies are in no pool but the one from which its scan is made. */
/* The relation's policies, followed by copies of the pool's conditions. */
struct pool pool_with_policies(struct planner *p, const struct query *q, unsigned rte,
                               const struct pool *pool);
/* Copies to the pool what the scan has done with its conditions. */
void pool_settle(struct pool *pool, const struct pool *with_policies);
/* True if e compares columns and values, so that it can neither fail nor pass a row on. */
bool plan_is_plain_comparison(const struct bx *e);

/* plan_union.c */
struct access_union {
    size_t cond; /* of the pool: an OR */
    size_t n;
    struct access_side {
        struct pool pool; /* what holds for its rows */
        struct access access;
    } sides[];
};
/* The cheapest path of all, that of several indexes for an OR included. */
void access_choose(struct planner *p, const struct query *q, unsigned rte, const struct pool *pool,
                   rel_set avail, const struct wanted_order *order, struct access *out);
struct plan *union_plan(struct planner *p, const struct query *q, unsigned rte, struct pool *pool,
                        rel_set avail, const struct access *a);

/* plan_partition.c: access_choose() and access_plan() for a partitioned table. */
void partitions_choose(struct planner *p, const struct query *q, unsigned rte,
                       const struct pool *pool, rel_set avail, const struct wanted_order *order,
                       struct access *out);
struct plan *partitions_plan(struct planner *p, const struct query *q, unsigned rte,
                             struct pool *pool, rel_set avail, const struct access *a);

/* plan_merge.c */
struct merge {
    struct hash_key keys[CATALOG_KEY_PARTS_MAX];
    struct cond *conds[CATALOG_KEY_PARTS_MAX]; /* of the pool */
    bool desc[CATALOG_KEY_PARTS_MAX];
    size_t n;
    struct access outer, inner;
};
/* Do equalities of the pool join the two tables by a unique index of the inner one, and can both be read in its order? */
bool merge_find(struct planner *p, const struct query *q, unsigned outer, unsigned inner,
                const struct pool *pool, struct merge *out);
struct plan *merge_plan(struct planner *p, const struct query *q, unsigned outer, unsigned inner,
                        struct pool *pool, const struct merge *m);

/* plan_order.c */
/* A part of FROM that inner joins put in any order. */
struct unit {
    const struct jtree *j;
    const struct jtree *semi; /* a SEMI or ANTI, of which j is the second part; NULL: none */
    rel_set mask;
    rel_set deps;      /* LATERAL, or semi: relations that must come first */
    size_t n_slots;    /* that anybody looks at */
    double rows, cost; /* semi: the share of rows that it lets pass */
    bool keeps_order;  /* it can be read as rows are wanted in the end, */
    double cost_in_order;
    size_t *taken; /* the conditions of the pool that `plan` answers */
    size_t n_taken;
    struct plan *plan; /* of what is no table, and needs no others before it; else NULL */
    struct ordering ordering;
    struct semi_side { /* semi: its rows, and the conditions that are not asked of them yet */
        struct plan *plan;
        struct pool on;
    } anew, alone; /* for one row of the others; for all */
};
enum way_kind {
    WAY_NONE,
    WAY_UNIT,
    WAY_NESTED,
    WAY_HASH,
    WAY_MERGE, /* of two tables */
    WAY_SEMI_NESTED,
    WAY_SEMI_HASH,
    WAY_SEMI_SWAPPED /* the table is made of the rows that it gives */
};
struct join_way {
    enum way_kind kind;
    size_t unit; /* UNIT, SEMI, MERGE, and the inner one of NESTED: it is read anew for each row */
    bool in_order; /* UNIT: so it is read */
    const struct join_way *outer, *inner;
    const struct merge *merge; /* MERGE */
    double startup, total;     /* costs: before the first row, and of all */
};
bool plan_is_indexed(const struct table *t, int column); /* as any part of an index */
/* The cheapest way to join all units; NULL: some need each other. */
const struct join_way *order_joins(struct planner *p, const struct query *q, struct unit *units,
                                   size_t n, const struct pool *pool,
                                   const struct wanted_order *order);
/* Does the path go by values of other relations? */
bool plan_looks_outside(const struct access *a, const struct pool *pool, rel_set self);

/* plan_join.c */
void slots_add(struct planner *p, struct slot_set *s, unsigned slot);
/* The slots of these relations that anybody looks at. */
struct slot_set plan_slots_of(struct planner *p, const struct query *q, rel_set mask);
/* The cost of one run of a unit that is no table, for a row of `avail`; below 0: no index helps. */
double plan_unit_lookup_cost(struct planner *p, const struct query *q, const struct unit *u,
                             const struct pool *pool, rel_set avail);
/* FROM and the conditions of the pool. *out_met: rows are sorted by so many items of `order`. */
enum status plan_tree(struct planner *p, const struct query *q, struct pool *pool,
                      const struct wanted_order *order, struct plan **out,
                      size_t *out_met) MRD_CHECKED;
/* plan_from.c: FROM and WHERE, likewise. */
enum status plan_from(struct planner *p, const struct query *q, const struct wanted_order *order,
                      struct plan **out, size_t *out_met) MRD_CHECKED;

/* plan_simplify.c: the conditions of the block and of its derived tables. */
enum status plan_simplify(struct planner *p, struct query *q) MRD_CHECKED;

/* plan_prefix.c: the condition implies low <= text < high. */
struct prefix_range {
    struct bx *text, *low, *high;
};
bool plan_prefix_range(struct planner *p, const struct bx *e, struct prefix_range *out);
/* The same for a pattern that is no constant: the bounds are computed at execution. */
bool plan_late_prefix_range(struct planner *p, const struct bx *e, struct prefix_range *out);

/* plan_limit.c */
/* Sets o->ties. */
void plan_estimate_ties(struct planner *p, const struct query *q, const struct wanted_order *order,
                        struct ordering *o);
/* The rows that LIMIT and OFFSET read, or else those that the block's reader expects; 0: all. */
double plan_rows_wanted(const struct query *q, double expected);
/* The estimated number of rows that the block's LIMIT returns of so many. */
double plan_rows_after_limit(const struct query *q, double rows);
/* True if an ORDER BY can be added to the block. */
bool plan_takes_order(const struct query *q);
/* Removes a sort of all rows from the top of the block. False: there is none. */
bool plan_drop_full_sort(struct block_plan *block);
/* The sides of the set operation n. Those of a UNION ALL are merged if that lets it stop early. */
enum status plan_setop_sides(struct planner *p, const struct query *q, double limit,
                             struct plan *n) MRD_CHECKED;
/* The order in which the rows of FROM would save work, if `limit` rows of the block are read. */
struct wanted_order plan_input_order(struct planner *p, const struct query *q, double limit);
/* Makes the aggregate stream if its input meets `met` items of that order. Returns the number of
 * items of ORDER BY that its groups meet. */
size_t plan_stream_groups(const struct wanted_order *order, size_t met, struct plan *agg);
double plan_rows_per_group(struct planner *p, const struct query *q, const struct bx *key);

/* plan_extremes.c: if all aggregates are min or max, and indexes lead to their values, *out returns
 * one row for each. Otherwise it is NULL. */
enum status plan_extremes(struct planner *p, const struct query *q, struct plan **out) MRD_CHECKED;

/* plan.c: puts the nodes that run the set-returning calls on top of child. */
struct plan *plan_row_calls(struct planner *p, const struct row_calls *calls, struct plan *child);

/* plan_postpone.c. Tells whether the select list's set-returning calls come after DISTINCT ON. */
bool plan_postpones_calls(const struct query *q);
/* Moves such calls, and volatile and expensive targets, from the projection below `sort` to one
 * above `top`, which is the sort or DISTINCT ON over it. Returns the new top. */
struct plan *plan_postpone_targets(struct planner *p, const struct query *q, struct plan *sort,
                                   struct plan *top);

/* plan_window.c */
bool plan_has_windows(const struct query *q);
/* The order that the first window needs. */
struct wanted_order plan_window_order(struct planner *p, const struct query *q, double limit);
/* Puts the windows above block->root, which meets `met` items of `order`. May add slots. Returns
 * the number of items of ORDER BY that their rows meet. */
size_t plan_windows(struct planner *p, const struct query *q, const struct wanted_order *order,
                    size_t met, struct block_plan *block);
/* True if the target is a rank that never decreases from one row of the block to the next. */
bool plan_target_ascends(const struct query *q, size_t target);

/* plan_derived.c */
struct derived_use {
    const struct query *q;
    unsigned rte;
    struct pool *pool;
    rel_set avail; /* the relations whose row is known */
    const struct wanted_order *order;
};

/* Plans a derived table with the conditions of the pool and the wanted order inside it. */
enum status plan_derived(struct planner *p, const struct derived_use *use, struct plan **out,
                         struct ordering *out_ordering) MRD_CHECKED;
/* Makes a derived table of a WITH query that runs at its only mention and uses no outer rows. In a
 * correlated block that is done only if an index can find its rows; otherwise they are kept. */
void plan_place_with(struct planner *p, const struct query *q, unsigned rte);
/* True if running these relations again and again changes nothing but the cost. */
bool plan_is_repeatable(const struct query *q, rel_set relations);
/* Returns whether the block writes, and a derived table among these calls a volatile user function.
 * That sees the statement's earlier rows only if the table is not read ahead into a hash table. */
bool plan_follows_writes(const struct planner *p, const struct query *q, rel_set relations);
/* True if the condition compares something of these relations that is indexed. */
bool plan_can_seek(struct planner *p, const struct query *q, const struct bx *e, rel_set relations);

/* plan_function.c: the body of a one-expression SQL function with the call's arguments, or NULL. */
struct bx *plan_inlined_call(struct planner *p, const struct bx *call);

/* plan_unused.c: drops the unused columns of a SELECT's derived tables, and unused left joins. */
void plan_drop_unused(struct planner *p, struct query *q);

/* plan_inline.c: simple derived tables become a part of the block. */
enum status plan_inline(struct planner *p, struct query *q) MRD_CHECKED;

/* plan_outer_joins.c: outer joins become inner joins, or move above them. */
enum status plan_outer_joins(struct planner *p, struct query *q) MRD_CHECKED;
/* The first step alone, for a copy of a block that has got more conditions. */
void plan_reduce_outer_joins(struct planner *p, struct query *copy);

/* The block whose rows the relation alone reads; NULL: there is none. */
struct query *plan_derived_of(const struct rte *r);
/* plan_pushdown.c: conditions of the block move into its derived tables, and on from there. Before any subquery becomes a join. */
enum status plan_pushdown(struct planner *p, struct query *q) MRD_CHECKED;
/* plan_push_locks.c: the same for any condition on a derived table that locks rows. */
enum status plan_push_into_locks(struct planner *p, struct query *q) MRD_CHECKED;
/* Conditions of HAVING that only use grouping keys move to WHERE. */
void plan_push_having(struct planner *p, struct query *q);
/* Appends to WHERE, unless the condition is there already. The old array is left unchanged. */
void plan_add_where(struct planner *p, struct query *q, struct bx *e);
/* A copy to which conditions and an order can be added. It shares all expressions. */
struct query *plan_copy_query(struct planner *p, const struct query *q);
/* Adds a condition on r to `into`, a copy of its query. The condition may use other columns of the
 * rows around. True: every row of `into` passes it. */
bool plan_push_condition(struct planner *p, const struct rte *r, struct query *into, struct bx *e);
/* What an expression over one derived table is in its first SELECT, *out_inner; or NULL. */
const struct bx *plan_source_of(struct planner *p, const struct query *q, const struct bx *e,
                                const struct query **out_inner);
/* True if e is part of an index, also of the tables below a derived table. */
bool plan_has_index_on(struct planner *p, const struct query *q, const struct bx *e);

/* plan_unnest.c: subqueries among the block's conditions become joins, those of derived tables as well. Subqueries inside subqueries come first. */
enum status plan_unnest(struct planner *p, struct query *q) MRD_CHECKED;
/* The same for a derived table of an UPDATE, DELETE or MERGE. */
enum status plan_unnest_derived(struct planner *p, struct query *q) MRD_CHECKED;

/* For the block of an UPDATE or DELETE, whose subqueries cannot become joins. */
enum status plan_decorrelate(struct planner *p, struct query *q) MRD_CHECKED;

/* plan_keyed.c */
/* Is it own expression = expression of the rows around the block, of one type? Then these are inner and outer. */
bool plan_asked_key(const struct query *q, const struct bx *e, struct hash_key *out);
bool plan_looks_outside_block(const struct bx *e);
/* Has every run of the block the same rows before WHERE? */
bool plan_from_is_constant(const struct query *q);
/* Puts a node that keeps its rows from run to run in place of the plan, where that pays. */
enum status plan_keyed(struct planner *p, const struct query *q, const struct wanted_order *order,
                       struct plan **io, size_t *io_met) MRD_CHECKED;

/* plan.c */
/* Memory and time: asked for each block, and for each relation that joins. */
enum status plan_check(struct planner *p) MRD_CHECKED;
enum status plan_block(struct planner *p, struct query *q, struct block_plan **out) MRD_CHECKED;
/* The same for a reader that probably stops after `expected` rows; 0: it reads all. */
enum status plan_block_for(struct planner *p, const struct query *q, double expected,
                           struct block_plan **out) MRD_CHECKED;
/* Is the query of WITH run where it is mentioned, like a derived table, and not kept? */
bool plan_with_at_mention(const struct with_query *w);

#endif
