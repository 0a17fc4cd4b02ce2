/*
 * exec_int.h - what the files of the executor share.
 */
#ifndef MRD_SQL_EXEC_INT_H
#define MRD_SQL_EXEC_INT_H

#include "sql/exec/exec.h"
#include "sql/exec/exec_buffer.h"
#include "sql/exec/exec_map.h"
#include "sql/exec/exec_sorter.h"
#include "sql/exec/exec_spans.h"
#include "sql/types/text_rules.h"

struct block_run;

struct hash_table; /* exec_rows.c */
struct spill;      /* exec_spill.h */
struct spill_file;
enum { TURNS_PARTS = 16 };
struct turns {
    struct spill
        *rows;        /* of this turn; NULL: it is the first, whose rows come from the node below */
    unsigned level;   /* how often they have been put off */
    bool putting_off; /* no new keys in this turn */
    struct spill *parts[TURNS_PARTS];
    struct later *later;
};

/* Rows by their whole keys, read many at a time (txn_get_many) and shown one by one in the order in which they were asked
 * for. Zeroed memory is none. */
struct lookups {
    struct arena *mem;       /* of what follows; reset with each batch. NULL until wanted */
    struct mvcc_item *items; /* as asked for, then by key */
    size_t *place;           /* of the i-th asked for; NULL: it stands there */
    bool *with_key;          /* in the order of `items`: the row's key is locked too. May be NULL */
    size_t n, at;
    size_t batch; /* so many in the next one: it grows, for many are only asked for the first few */
};

/* Input that is sorted by some keys is processed in batches, which end where these keys change. */
struct presorted {
    struct arena *mem;  /* of a sort's `keys`; NULL until wanted */
    struct datum *keys; /* that the last rows of the batch have; NULL: not known yet */
    struct datum *held; /* the slots of the row that begins the next batch, without copies */
    bool holds_row;
};

struct node {
    const struct plan *plan;
    struct frame *frame;
    struct run *run;
    struct node *child, *inner;
    struct arena *row_mem;  /* reset at each next() of this node */
    struct arena *keep_mem; /* rows that are kept; reset at rescan. NULL until wanted */
    bool started;
    bool done;
    bool counted; /* as a loop, for EXPLAIN ANALYZE */
    bool repeats; /* it may be run several times */
    union {
        struct {
            struct txn_scan *scan;
            struct node *next_scan; /* in run.scans */
            struct spans spans;
            struct term_search *search; /* of an inverted index, in place of the spans */
            size_t at;
            struct lookups points;   /* of spans that are whole keys */
            struct lookups rows;     /* behind entries of an index */
            struct lookups locked;   /* exec_lock.c */
            tstamp moment;           /* likewise: of what shows which rows are meant */
            struct bytes row_key;    /* of the row at hand; good until the node goes on */
            tstamp point_ts;         /* the commit timestamp of the last point that was read */
            struct arena *early_mem; /* for the filters that the tablet asks; reset at each */
            enum text_rules rules;   /* for the early filter */
            struct own_key *own_key; /* likewise, where tables are interleaved; or NULL */
            bool
                doubt; /* an entry has passed because its filter failed: they are all asked again */
            struct bytes packed; /* the same filters, as other nodes read them; in keep_mem */
            bool is_packed;
            /* The aggregate above takes summaries (exec_partial.h); NULL: rows alone. */
            const struct query *reduced_for;
            struct bytes reducer; /* packed, in keep_mem; empty: not yet */
            struct bytes summary; /* it stands in place of the row at hand; empty: none does */
            uint64_t limit_hint;
            uint64_t wanted; /* of its rows, that pass its filters; 0: nobody knows */
        } scan;
        struct {
            struct node **nodes;    /* by partition; NULL until it is read */
            struct reading *chosen; /* exec_partitions.c */
            size_t n_chosen, n_opened, at;
            uint64_t wanted, n_rows; /* that are expected, or 0; that have been returned */
            const struct query *reduced_for;
        } partitions;
        struct {
            struct block_run *block;
        } query;
        struct {
            struct call_run *items; /* exec_call.c; NULL until wanted */
            size_t n_items;
            int64_t n_rows;
        } calls;
        struct {
            struct row_store rows;
            size_t at;
            size_t work;              /* of its runs so far, in rows */
            struct hash_table *cache; /* all rows, for the runs to come; NULL: none yet */
        } virt;
        struct {
            size_t at;
        } values, with;
        struct {
            bool have_outer, matched;
            uint64_t trips;            /* txn_round_trips() when the outer row was returned */
            size_t n_remote;           /* outer rows that were followed by a round trip */
            struct outer_batch *batch; /* exec_join_batch.c; NULL until needed */
        } loop;
        struct {
            struct row_map table;
            struct datum *key;            /* of the outer row */
            struct datum *row;            /* scratch: the slots of one side */
            struct arena_mark behind_key; /* in row_mem */
            size_t pos; /* in its chain of matches, or in the table when draining */
            uint64_t hash;
            bool have_outer, matched, no_match, draining;
            bool met_any, met_null;   /* ANTI: rows that it does not give, and one with a NULL */
            struct join_parts *parts; /* exec_hash_join.c; NULL: all inner rows are in the table */
        } hash;
        struct {
            struct hash_table *table; /* NULL: none yet, or there is no room for it */
            struct datum *key;        /* that is asked for */
            uint64_t hash;
            size_t pos;    /* in the chain of its rows */
            unsigned runs; /* without a table */
            bool no_match, no_room;
        } keyed;
        struct {
            struct hash_table *groups;
            size_t at;
            struct presorted input;
            size_t set; /* the next one that the row at hand belongs to; 0: a new row */
            struct turns turns;
            bool reduces; /* rows that wait have one value more: a group of a summary, or NULL */
            struct datum *row;     /* one that waits, or has waited, */
            struct arena *row_mem; /* and its values; NULL until wanted */
            bool grow;             /* groups do, with their rows */
            size_t n_added;        /* rows, in this turn, before any was late */
            struct turns late;
            struct agg_group *completed; /* by late rows, and not shown yet */
            struct arena *late_mem;      /* by which these have grown; NULL until wanted */
            struct sorter
                *sorters; /* by aggregate, for a group that grows alone; NULL until wanted */
        } agg;
        struct window_run *window; /* exec_window.h */
        struct {
            struct hash_table *seen;
            struct datum *last;
            struct turns turns;
        } distinct;
        struct {
            struct sorter sorter;
            struct presorted input;
            uint64_t top;        /* only so many are wanted; 0 all */
            struct arena *spare; /* for moving the rows that still count */
            size_t moved;        /* bytes in use after the last move */
        } sort;
        struct {
            struct locked_rel *rels; /* exec_lock_rows.c */
            size_t n_rels;
            struct row_store rows; /* a batch of those below, locked */
            bool *spared;          /* MERGE: the rows of the batch that need no lock; or NULL */
            size_t at;
            struct datum *last; /* what the node below shows */
            bool ended;         /* it has no more */
            tstamp moment;
            uint64_t wanted; /* rows that will be asked for; 0: nobody knows */
        } lock;
        struct {
            uint64_t limit, offset, shown; /* limit UINT64_MAX: none */
            struct datum *
                last; /* WITH TIES: targets of the last row within the limit; NULL: no more can follow */
        } limit;
        struct {
            struct block_run *left, *right;
            struct hash_table *table;
            int side; /* how many have been read to their end; in a merge, the one returned last */
            bool ended[2]; /* the sides of a merge */
            struct turns turns;
            struct datum
                *row; /* one that waits, or has waited; behind its values: is it counted? */
        } setop;
        struct {
            /* The statement; or its copy for the partition of the current row (exec_route.h). */
            const struct dml *target;
            struct router *router; /* NULL: the table is not partitioned */
            struct row_store rows; /* UPDATE, DELETE: rows met, before anything is written */
            struct spill
                *met; /* ... where there are too many for memory: rows has the next ones; NULL */
            struct block_run *source;
            size_t at;
            bool collected;
            struct row_buffer merged;  /* MERGE: what becomes of the rows */
            struct row_map touched;    /* primary keys of rows that this command has met */
            struct proposed *proposed; /* of many rows; NULL until wanted */
            bool incomplete; /* ON CONFLICT: an index expression has failed for a proposed row */
            bool triggers_begun, triggers_ended;
        } dml;
    };
};

/* A query block being run. */
struct block_run {
    struct run *run;
    const struct block_plan *plan;
    struct frame frame;
    struct node *root;
};

struct sub_state {
    struct block_run *block;
    bool cached;
    struct datum value; /* exists, array */
    struct datum *row;  /* scalar: its columns, NULLs where it gave no row */
    bool *asked; /* those that have been asked for, of a subquery whose columns come in turn */
    struct row_map set; /* ANY, ALL, IN: what it gave, each once, if hashable; */
    struct row_buffer
        rows; /* otherwise; beside a set of several columns, its rows that have a NULL */
    bool has_null;
    struct arena *mem;
};

/* A query of WITH: its rows so far. They are asked for as its readers need them. */
struct with_state {
    struct block_run *block; /* NULL until asked for */
    struct row_buffer rows;
    bool done;
    struct block_run *step; /* WITH RECURSIVE: what it says from the rows [lo, hi) */
    struct row_map seen;    /* of UNION */
    size_t lo, hi;
    bool stepping;
    const struct node *reader; /* the one that has asked for its newest row */
};

struct run {
    struct run_options o;
    struct arena *mem;  /* nodes and frames */
    struct lent *taken; /* of the pool */
    struct node *scans; /* all of its scan nodes */
    struct block_run *root;
    bool calls_write;         /* the outermost run calls a function that writes */
    const struct run *caller; /* it is a statement of a function that this one calls; or NULL */
    uint64_t view_in_use;     /* while it runs: its own, or that of its portal or caller; 0 none */
    struct sub_state *subs;
    struct with_state *withs;
    uint64_t view;                   /* of the transaction's writes, in use while it runs; 0 none */
    struct foreign *foreign;         /* what its rows owe; NULL: nothing */
    struct freed_keys *freed, *kept; /* to be locked; NULL: none yet */
    struct freed_keys *unwritten;    /* rows that it has locked and may not write; likewise */
    bool finished;                   /* nothing is left to be written */
    bool settled;                    /* nor to be checked: only AFTER triggers are left */
    struct run_triggers *triggers;   /* exec_trigger.c; NULL: none has been met */
    struct router *routers;          /* exec_route.c */
    bool *firing; /* while it waits for a trigger, &trigger_changed_target; otherwise NULL */
    bool trigger_changed_target; /* a trigger may have changed rows that the statement writes */
    uint64_t affected;
    uint64_t rows_wanted; /* see run_expect_rows() */
    uint64_t ticks;
    struct spill_file *spill_file; /* exec_spill.h; NULL: memory was enough so far */
    struct node_stats *measured;   /* of the node that is making a row; or NULL */
};

struct node *node_new(struct run *r, const struct plan *p, struct frame *frame);
/* The next row in the frame's slots, or ST_NOTFOUND. */
enum status node_next(struct node *n, struct err *err) MRD_CHECKED;
void node_rescan(struct node *n);
void node_close(struct node *n);
struct arena *node_keep(struct node *n); /* its keep_mem, taken when first asked for */

/* Notes that the block may be run several times. */
void block_repeats(struct block_run *b);
struct block_run *block_new(struct run *r, const struct block_plan *plan,
                            const struct frame *outer);
enum status block_next(struct block_run *b, struct err *err) MRD_CHECKED;
void block_rescan(struct block_run *b, const struct frame *outer);
void block_close(struct block_run *b);

/* exec_with.c */
enum status with_next(struct node *n, struct err *err) MRD_CHECKED;
/* Writing queries of WITH run to their end, whether anybody reads them or not. */
enum status with_finish(struct run *r, struct err *err) MRD_CHECKED;
/* The block that they belong to starts anew. */
void with_rescan(struct run *r, struct block_run *home);
void with_close(struct run *r);

/* What the relation's query may look at; NULL: nothing, and then `up` is not to be trusted: blocks in between may have become joins. */
const struct frame *frame_around(const struct frame *f, const struct rte *r);
struct eval node_eval(struct node *n);

/* Sets the row mark of a relation whose next row is in the node's frame. */
static inline void node_mark_row(struct node *n, const struct rte *r)
{
    if (r->marks_rows)
        n->frame->slots[rte_mark_slot(r)] = datum_bool(true);
}

/* Cancelled, timed out? Called between rows; cheap. */
/* Memory that goes back to the pool with the run. */
struct arena *run_take(struct run *r);
enum status run_check(struct run *r, struct err *err) MRD_CHECKED;
/* Where writers note them; NULL: the transaction ends with this statement. */
struct freed_keys *run_freed(struct run *r); /* of unique indexes */
struct freed_keys *run_kept(struct run *r);  /* of rows locked FOR UPDATE */
/* The row was locked for a write that may not happen (T42). Returns ST_OK. */
enum status run_may_not_write(struct run *r, struct bytes key);
enum status check_budget(const struct arena *a, struct err *err) MRD_CHECKED;

/* exec_rows.c */
void store_add(struct row_store *s, struct arena *mem, struct datum *row);
size_t store_growth(const struct row_store *s); /* bytes that it takes at once for one row more */
/* Stable: rows that tie stay in the order in which they came. */
enum status rows_sort(struct run *r, struct row_store *s, row_order *cmp, const void *arg,
                      struct arena *mem, struct err *err) MRD_CHECKED;
struct datum *copy_slots(const struct datum *slots, const unsigned *which, size_t n,
                         struct arena *mem);
struct datum *copy_row(const struct datum *row, size_t n, struct arena *mem);
void keep_datums(struct datum *to, const struct datum *from, size_t n, struct arena *mem);
bool rows_equal(const struct datum *a, const struct datum *b, size_t n); /* NULLs are equal */
uint64_t row_hash(const struct datum *row, size_t n);
int datum_order(const struct datum *a, const struct datum *b, bool desc, bool nulls_first);

/* A hash table of entries: a key row and a payload. */
struct hash_entry {
    struct datum *key;
    void *payload;
    uint64_t hash;
    uint64_t count;
    bool flag;
};
struct hash_table *hash_new(struct arena *mem, size_t key_width);
void hash_grow_in(struct hash_table *t, struct arena *mem); /* from now on */
size_t hash_count(const struct hash_table *t);
/* Bytes that the table takes at once for one entry more. */
size_t hash_growth(const struct hash_table *t);
struct hash_entry *hash_at(struct hash_table *t, size_t i); /* in order of arrival */
/* First entry with this key at or after position `from` of its chain; NULL none. *io_pos for the next call. */
struct hash_entry *hash_find(struct hash_table *t, const struct datum *key, uint64_t hash,
                             size_t *io_pos);
struct hash_entry *hash_add(struct hash_table *t, struct datum *key, uint64_t hash);

/* exec_lookup.c */
void lookups_begin(struct run *r, struct lookups *l, size_t batch); /* a new batch */
/* How many in the next batch. hint: so many will be asked for; 0: nobody knows. */
size_t lookups_more(const struct lookups *l, uint64_t hint);
void lookups_add(struct lookups *l, struct bytes key); /* not more than l->batch; copied */
bool lookups_full(const struct lookups *l);
enum status lookups_read(struct node *n, struct lookups *l, enum txn_lock lock,
                         struct err *err) MRD_CHECKED;
enum status lookups_lock(struct node *n, struct lookups *l, const struct txn_locking *how,
                         struct err *err) MRD_CHECKED;
/* Puts the items in the order of their keys, as reading or locking them does. */
void lookups_sort(struct lookups *l);
/* The next one asked for; NULL: the batch is at its end. */
const struct mvcc_item *lookups_next(struct lookups *l);

/* exec_agg.c: how two rows stand in the order of a call, which is `arg`. */
int agg_order(const void *arg, const struct datum *x, const struct datum *y);
/* exec_within.c: what an ordered-set aggregate makes of the sorted rows of the group at hand; into row_mem. */
enum status within_value(struct node *n, const struct bx_agg *call, struct row_buffer *rows,
                         struct datum *out, struct err *err) MRD_CHECKED;

/* exec_routine.c */
/* All that a function gives that is written in SQL, each result a row of one value, into an empty buffer. */
enum status routine_rows(const struct func *f, const struct func_env *env, const struct datum *args,
                         struct row_buffer *out, struct err *err) MRD_CHECKED;

/* exec_set.c */
/* What a hashable IN or ANY compares with, each once. */
enum status subquery_set(struct run *r, const struct subquery *s, const struct eval *ev,
                         struct row_map **out, struct err *err) MRD_CHECKED;
void subqueries_close(struct run *r);

/* exec_hash_join.c */
/* One side of the keys, from what the frames show. *out_null: a part is NULL, so the key matches nothing. */
enum status join_keys(struct node *n, const struct hash_key *keys, size_t n_keys, bool inner,
                      struct datum *out, bool *out_null, struct err *err) MRD_CHECKED;
void join_show_row(struct node *n, const struct slot_set *set, const struct datum *row);
/* The other way: what the slots show, without a copy of what they point to. */
void join_take_row(const struct node *n, const struct slot_set *set, struct datum *out);

/* exec_tail.c: about so many rows will be asked for, so scans begin with small slices. 0: all. */
void node_expect_rows(struct node *n, uint64_t rows);
void block_limit_locks(struct block_run *b, uint64_t rows); /* as run_limit_locks() */

/* exec_join.c */
void join_set_null(struct node *n, const struct slot_set *set);
enum status join_filter(struct node *n, bool *out, struct err *err) MRD_CHECKED;

/* by kind */
enum status scan_next(struct node *n, struct err *err) MRD_CHECKED;
void scan_close(struct node *n);
/* Frees the memory of a scan that has ended. */
void scan_release(struct node *n);
/* Before its first row: summaries for this query's aggregates may come in place of rows. False: none will. */
bool scan_reduce_for(struct node *n, const struct query *q);
/* What the two ways to read a table share: where it begins, the next of its spans, the next row that passes as the snapshot or a lock shows it, and a row that is known. */
enum status scan_start(struct node *n, struct err *err) MRD_CHECKED;
enum status scan_next_span(struct node *n, struct key_span *out, struct err *err) MRD_CHECKED;
enum status scan_read(struct node *n, struct err *err) MRD_CHECKED;
enum status scan_show(struct node *n, const struct mvcc_item *row, struct err *err) MRD_CHECKED;

/* exec_lock.c */
/* Are the relation's rows locked one by one, and not all that is read of it? */
bool locks_one_by_one(const struct run *run, const struct rte *r);
/* As in PostgreSQL, a query with a locking clause does not return the rows that its transaction has
 * changed since it began, as it can between the fetches of a cursor. */
static inline bool lock_skips_own_changes(const struct run *run)
{
    return !run->o.plan->writes && run->view_in_use != 0;
}
/* How such rows are read before they are locked. */
enum txn_lock lock_for_search(const struct run *run, const struct rte *r);
enum status scan_next_locked(struct node *n, struct err *err) MRD_CHECKED;
/* The next row of a relation that has a lock, whichever way it is taken. */
enum status scan_next_locking(struct node *n, struct err *err) MRD_CHECKED;
/* Locks rows of the relation, and reads them as they are now. */
enum status lock_keys(struct node *n, const struct rte *r, struct lookups *l,
                      struct err *err) MRD_CHECKED;
/* exec_key_share.c: FOR KEY SHARE, once lock_keys has locked the rows' primary keys. */
enum status lock_unique_keys(struct node *n, const struct rte *r, struct lookups *l,
                             struct err *err) MRD_CHECKED;
/* What has become of a row since the statement's snapshot. */
enum row_fate {
    ROW_SAME,
    ROW_CHANGED, /* its conditions are to be asked again */
    ROW_GONE     /* or somebody has it whom the statement does not wait for */
};
/* *io: as lock_keys has it; then as the row is now, which may have another key. */
enum status lock_judge(struct node *n, const struct rte *r, tstamp moment, struct mvcc_item *io,
                       enum row_fate *out, struct err *err) MRD_CHECKED;
/* Locks the row that had io->key at `moment`, wherever it is now. ST_NOTFOUND: it is gone. */
enum status lock_row_seen_at(struct node *n, const struct rte *r, tstamp moment,
                             struct mvcc_item *io, struct err *err) MRD_CHECKED;
/* All columns of the row, into the relation's slots. */
enum status lock_show(struct node *n, const struct rte *r, const struct mvcc_item *item,
                      struct err *err) MRD_CHECKED;
/* Evaluates the relation's partner_keys for the rows in the slots, into row_mem. */
enum status lock_partner_keys(struct node *n, const struct rte *r, struct datum **out,
                              struct err *err) MRD_CHECKED;
/* Tells whether they still have these values. */
enum status lock_keeps_partners(struct node *n, const struct rte *r, const struct datum *before,
                                bool *out, struct err *err) MRD_CHECKED;
/* FOR UPDATE: nobody may come to refer to the row. */
enum status lock_note(struct node *n, struct bytes key, struct err *err) MRD_CHECKED;
enum status lock_get_point(struct node *n, struct bytes key, enum txn_lock lock,
                           struct bytes *out_value, struct err *err) MRD_CHECKED;

/* exec_lock_rows.c */
/* Does the node lock anything in this run? */
bool lock_is_needed(const struct node *n);
enum status lock_next(struct node *n, struct err *err) MRD_CHECKED;

enum status calls_next(struct node *n, struct err *err) MRD_CHECKED;
enum status project_set_next(struct node *n, struct err *err) MRD_CHECKED;
enum status virtual_next(struct node *n, struct err *err) MRD_CHECKED;
enum status values_next(struct node *n, struct err *err) MRD_CHECKED;
enum status query_next(struct node *n, struct err *err) MRD_CHECKED;
enum status nestloop_next(struct node *n, struct err *err) MRD_CHECKED;
enum status hashjoin_next(struct node *n, struct err *err) MRD_CHECKED;
enum status mergejoin_next(struct node *n, struct err *err) MRD_CHECKED;
enum status keyed_next(struct node *n, struct err *err) MRD_CHECKED;
enum status agg_next(struct node *n, struct err *err) MRD_CHECKED;
enum status window_next(struct node *n, struct err *err) MRD_CHECKED;
enum status project_next(struct node *n, struct err *err) MRD_CHECKED;
enum status distinct_next(struct node *n, struct err *err) MRD_CHECKED;
enum status unique_next(struct node *n, struct err *err) MRD_CHECKED;
enum status sort_next(struct node *n, struct err *err) MRD_CHECKED;
void agg_close(struct node *n);
void calls_close(struct node *n);
void hashjoin_close(struct node *n);
void window_close(struct node *n);
enum status limit_next(struct node *n, struct err *err) MRD_CHECKED;
enum status setop_next(struct node *n, struct err *err) MRD_CHECKED;
enum status dml_next(struct node *n, struct err *err) MRD_CHECKED;
/* With a partitioned table: makes the row's partition the one that the calls below work on. */
enum status dml_enter(struct node *n, const struct datum *row, struct err *err) MRD_CHECKED;
/* The slots of the row that is changed. */
struct datum *dml_target_row(struct node *n);
/* A row to be inserted. Without BEFORE triggers it is complete and checked. */
enum status dml_new_row(struct node *n, struct bx *const *values, struct datum *row,
                        struct err *err) MRD_CHECKED;
/* Fires the BEFORE triggers of such a row, and then completes it. */
enum status dml_before_insert(struct node *n, struct datum *row, bool *out_wanted,
                              struct err *err) MRD_CHECKED;
/* The target's row as it is to be. */
enum status dml_updated_row(struct node *n, struct bx *const *values, struct datum *out,
                            struct err *err) MRD_CHECKED;
/* Writes the row in the slots of new ones. *out_done: one was inserted or updated. */
enum status dml_insert_row(struct node *n, bool *out_done, struct err *err) MRD_CHECKED;
/* exec_residency.c: before a row is inserted. May wait for tablets to move; 55000: they have not. */
enum status residency_await(struct run *r, const struct table *t, struct err *err) MRD_CHECKED;
/* fresh NULL: deletes it. */
enum status dml_change_row(struct node *n, const struct datum *old, const struct datum *fresh,
                           bool *out_done, struct err *err) MRD_CHECKED;
/* Notes the primary key of a row of the target. *out_first: this command has not met it before. */
enum status dml_touch(struct node *n, const struct datum *row, bool *out_first,
                      struct err *err) MRD_CHECKED;
void dml_count_row(struct node *n, bool done);
/* exec_dml_merge.c */
enum status dml_merge_next(struct node *n, struct err *err) MRD_CHECKED;

/* No row is skipped for an index that is being built, since the build may fail. */
static inline bool dml_is_arbiter(const struct dml *d, const struct index *ix)
{
    return d->arbiters == 0 ? ix->state == INDEX_PUBLIC
                            : (d->arbiters >> (ix - d->table->indexes) & 1) != 0;
}

#endif
