/*
 * plan.h - how a bound statement will be run: a tree of nodes for each query block.
 *
 * A node gives rows by writing slots of its block's frame: a scan the slots of its relation, a projection the
 * slots of the targets. Every path to the data is one of: whole primary key or unique index (point), leading
 * index parts by equality or list, a range on the next part, a union of such, also of several indexes, or all of it. The choice is by
 * cost, from statistics (sql/services/stats) or guesses; EXPLAIN shows it. Plans are immutable, live in their statement's arena, and may be
 * run many times, by one session at a time.
 */
#ifndef MRD_SQL_PLAN_H
#define MRD_SQL_PLAN_H

#include "sql/bind/bind.h"
#include "sql/catalog/term_class.h"
#include "sql/services/stats/stats_cache.h"

enum plan_kind {
    PLAN_RESULT,     /* one row without columns */
    PLAN_APPEND,     /* rows of child, then those of inner: of one relation, by several paths */
    PLAN_SCAN,       /* a table through one of its indexes */
    PLAN_PARTITIONS, /* a partitioned table, through a plan for each partition */
    PLAN_QUERY,      /* a derived table, or a query of WITH at its only mention */
    PLAN_WITH,       /* the rows of a query of WITH */
    PLAN_CALLS,      /* functions in FROM */
    PLAN_VIRTUAL,    /* a table made up from the catalog */
    PLAN_VALUES,     /* rows of expressions into the targets' slots */
    PLAN_NESTLOOP,   /* inner is run anew for every row of child */
    PLAN_HASHJOIN,   /* inner is read once and kept; without keys: every row of it */
    PLAN_MERGEJOIN, /* both sides come in the order of its keys, of which the inner one has each once */
    PLAN_KEYED, /* rows of child with the key that the rows around the block give; it is read once for all runs, and kept */
    PLAN_AGG,
    PLAN_WINDOW,
    PLAN_PROJECT_SET, /* functions that give rows, for each row of child */
    PLAN_FILTER,
    PLAN_PROJECT,
    PLAN_DISTINCT, /* all visible targets, by hash */
    PLAN_UNIQUE,   /* DISTINCT ON: first of neighbours */
    PLAN_SORT,
    PLAN_LOCK, /* FOR UPDATE and the like: locks rows once it is known which ones are meant */
    PLAN_LIMIT,
    PLAN_SETOP,
    PLAN_DML
};

/* A leading index part that is fixed to one of some values. */
struct scan_part {
    struct bx **values; /* of a type whose key code compares with the part's */
    size_t n;
    bool is_null;  /* IS NULL; n is 0 */
    bool in_array; /* the values are the items of the first one, which is an array; n is a guess */
    bool in_rows;  /* or what the first one, IN (SELECT ...), compares with; likewise */
    unsigned column; /* of those rows; parts that have the same subquery take one row together */
};

/* One stretch of an index, or one for each combination of values: leading parts by equality, a range on the next one. */
struct scan_bound {
    struct scan_part *parts;
    size_t n_parts;
    struct bx *low, *high; /* either may be NULL */
    bool low_open, high_open;
    bool not_null; /* without low and high, the range is all values but NULL */
};

static inline bool bound_has_range(const struct scan_bound *b)
{
    return b->low != NULL || b->high != NULL || b->not_null;
}

/* Rows in any of its bounds. */
struct scan_set {
    struct scan_bound *bounds;
    size_t n;
};

/* A condition that an inverted index is searched for: part op value. It also stays a filter. */
struct term_cond {
    size_t part;
    enum term_op op;
    struct bx *value;
};
enum { TERM_CONDS_MAX = 8 }; /* of one scan; more are only filters */

/* The tree of one query block. */
struct block_plan {
    struct plan *root;
    unsigned n_slots;
    unsigned out_slot;
    size_t n_out; /* visible targets */
    struct with_query *const *withs;
    size_t n_withs;
};

struct hash_key {
    struct bx *outer;
    struct bx *inner;
};

/* A run of slots that a join or sort must keep for a row. */
struct slot_set {
    unsigned *slots;
    size_t n;
};

struct bx_list {
    struct bx **items;
    size_t n;
};

struct plan {
    enum plan_kind kind;
    unsigned id; /* numbers the nodes of a statement, for counters */
    double rows; /* guess */
    double cost; /* likewise, with all that is below: see COST_* in plan_int.h */
    struct plan *child;
    struct plan *inner;
    struct bx **filter; /* rows must pass; of a join: part of its condition */
    size_t n_filter;
    struct bx_list gates; /* SCAN, QUERY: conditions that use no row, tested before any is read */
    union {
        struct {
            const struct rte *rte;
            const struct index *index;
            struct scan_set
                *sets; /* rows are in each of them; at least one, perhaps without any bound */
            size_t n_sets;
            bool point;      /* one set, and at most one row per combination of values: a get */
            bool index_only; /* the entry holds all that is wanted */
            bool reverse;
            size_t
                n_early; /* the first filters, asked where the tablet is: the entry has all they look at */
            bool *early_want;   /* which columns that is */
            enum txn_lock lock; /* NONE: as the statement's transaction reads */
            bool late;          /* a LOCK above does it, where rows are locked one by one */
            /* With a lock: all conditions on its rows, also those that the path answers. A row that has changed is asked them again. */
            const struct bx_list *meant;
            const struct fallible *fallible; /* see plan_fallible.h; or NULL */
            bool *entry_want;                /* what is decoded from the entry */
            struct bx **conds;               /* what the path answers, for EXPLAIN */
            size_t n_conds;
            const struct term_cond *terms; /* of an inverted index, in place of `sets` */
            size_t n_terms;
        } scan;
        struct {
            const struct rte *rte;
            struct plan **members; /* by partition; NULL: it is pruned */
            size_t n;
            const struct scan_set *sets; /* of its key, for pruning at each run */
            size_t n_sets;
            const struct bx_sort *keys; /* by which the members are merged */
            size_t n_keys;
            bool backwards;
        } partitions;
        struct {
            const struct rte *rte;
            struct block_plan *block;
            /* The column is a rank that never decreases. No row passes once it exceeds max_rank. */
            const struct bx *max_rank; /* or NULL */
            size_t rank_column;
        } query;
        struct {
            const struct rte *rte;
            const struct view_access *access; /* VIRTUAL: plan_virtual.h */
        } rel;                                /* CALLS, VIRTUAL, WITH */
        struct {
            const struct query *query;
        } values;
        struct {
            enum jtree_kind join; /* all but RTE */
            bool swapped;         /* LEFT, SEMI, ANTI: the rows that it keeps are the inner ones */
            bool keeps_order;     /* of the outer rows: somebody counts on it */
            bool null_aware;      /* ANTI, one key, no filter: a NULL on either side may be equal */
            struct hash_key *keys;
            size_t n_keys;
            struct slot_set inner_slots; /* kept of an inner row */
            struct slot_set outer_slots; /* of an outer row */
        } join;
        struct {
            struct hash_key *keys; /* columns */
            bool *desc;
            size_t n;
        } merge;
        struct {
            struct hash_key *keys; /* outer: of the rows around */
            struct bx **conds;     /* the same as conditions */
            size_t n_keys;
            struct slot_set slots; /* kept of a row */
        } keyed;
        struct {
            const struct query *query;
            struct slot_set slots; /* of a row, as it comes */
            /* The input is sorted by these keys. Groups are returned whenever they change. */
            const struct order_item *presorted;
            size_t n_presorted;
        } agg;
        struct {
            const struct bx_window *window;
            struct slot_set slots; /* of a row, as it comes */
            bool sorted;           /* they come in the window's order */
            /* Sorted, and no call looks further than the row's peers and `lookahead` rows, or
             * peer groups if any call uses peers. */
            bool streams;
            size_t lookahead;
        } window;
        struct {
            const struct row_calls *calls;
            unsigned level; /* of those that it runs */
        } set;
        struct {
            struct bx **exprs;
            unsigned out_slot;
            size_t n;
        } project;
        struct {
            unsigned out_slot;
            size_t n;
            const unsigned *on; /* UNIQUE */
            size_t n_on;
        } distinct;
        struct {
            const struct order_item *items;
            size_t n;
            unsigned out_slot;
            size_t n_presorted; /* rows come in the order of so many items */
            size_t n_targets;
            struct bx *const *targets; /* for EXPLAIN */
            struct slot_set along;     /* kept of a row besides: a LOCK above looks at them */
        } sort;
        struct {
            const struct query *query;
            struct slot_set slots; /* of a row, as it comes */
            bool projected;        /* it has its targets already */
        } lock;
        struct {
            struct bx *limit, *offset;
            const struct query *ties; /* WITH TIES, by its ORDER BY; or NULL */
        } limit;
        struct {
            enum setop_kind op;
            bool all;
            struct block_plan *left, *right;
            unsigned out_slot;
            size_t n;
            const struct order_item *merged; /* UNION ALL: both sides have this order; it is kept */
            size_t n_merged;
            const unsigned *collators; /* of the columns; or NULL */
        } setop;
        struct {
            const struct dml *dml;
            struct block_plan *source; /* INSERT */
            bool blind;                /* an upsert that needs not read what it replaces */
            bool in_place;             /* UPDATE, DELETE: at most one row is met, none is kept */
            bool pk_changes;           /* UPDATE assigns part of the primary key */
            struct slot_set joined;    /* of FROM and USING: what RETURNING may look at */
        } dml;
    };
};

struct statement_plan {
    struct block_plan *root;
    unsigned n_nodes;
    bool writes;
    bool views;             /* its reads must not see what it writes: txn_view_open() */
    bool by_stats;          /* other statistics may make another plan */
    bool values_matter;     /* planning with the parameters' values may make it read fewer rows */
    bool reads_large_table; /* ... and it reads one from end to end */
    uint64_t shape;         /* a hash of its scans and their paths; 0 without parameters */
};

struct plan_options {
    const struct catalog *catalog;
    const struct func_env *env;     /* for its limits */
    struct stats_cache *statistics; /* NULL: nothing is known of the data */
    struct arena *mem;
    const struct datum *params; /* borrowed by the plan, which is good for them only; NULL: any */
    const struct computed_table *computing; /* as in bind_options */
};

/* All of the index? */
static inline bool scan_is_whole(const struct plan *n)
{
    const struct scan_bound *b = n->scan.sets[0].bounds;

    return n->scan.n_terms == 0 && n->scan.n_sets == 1 && n->scan.sets[0].n == 1 &&
           b->n_parts == 0 && !bound_has_range(b);
}

/* Plans the statement and all of its subqueries. */
enum status plan_stmt(const struct plan_options *opts, const struct bound *b,
                      struct statement_plan *out, struct err *err) MRD_CHECKED;

/* Returns the relation that reads the partition with this id for `r`, or NULL if it was pruned. */
const struct rte *plan_partition_rte(const struct rte *r, uint32_t id);

/* plan_walk.c */
/* Calls fn for each SCAN of the statement, subqueries included; stops on false. */
bool plan_each_scan(const struct statement_plan *p, const struct bound *b,
                    bool (*fn)(void *arg, const struct plan *scan), void *arg);
/* Sets values_matter, reads_large_table and shape. */
void plan_summarize_paths(struct statement_plan *p, const struct bound *b);
/* PostgreSQL would read such a plan backwards, too: a cursor on it can go back unless it was declared otherwise. */
bool plan_goes_back(const struct statement_plan *p);

/* Does the scan read a whole table in the order of its key? */
static inline bool plan_is_seq_scan(const struct plan *n)
{
    return n->scan.index->primary && scan_is_whole(n) && !n->scan.reverse;
}

/* What EXPLAIN ANALYZE measures. */
enum { EXPLAIN_TABLETS_MAX = 256 }; /* that are told apart for one node */
struct node_stats {
    uint64_t rows;
    uint64_t loops;
    uint64_t n_removed; /* of a scan: rows that its filters have rejected on this node */
    int64_t ns;
    size_t n_sent; /* of the filters: they went along to a leader on another node */
    uint64_t
        n_reduced; /* of an aggregate: rows that came in summaries, made where their tablets are */
    uint64_t n_generated;   /* of a system view: rows before its filters */
    uint64_t bytes_spilled; /* to the temporary file, by the node itself */
    /* What the node has read or locked itself, without its children. */
    group_id tablets[EXPLAIN_TABLETS_MAX];
    size_t n_tablets;
    uint64_t n_round_trips; /* to other nodes */
};

#endif
