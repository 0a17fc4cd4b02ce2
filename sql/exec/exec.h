/*
 * exec.h - running a plan: pull rows, one at a time.
 *
 * A struct run is one execution of a statement inside a transaction. Nodes are made in the run's arena from the
 * immutable plan; each owns an arena for what must live until its next row, taken from a pool that the
 * session keeps, so that a short statement allocates nothing. What a node shows stays good until that node is
 * asked for its next row. Rows that are kept (sort, hash, groups) are copied and counted
 * against the statement's budget (53200).
 *
 * Thread: a run belongs to its session's thread.
 */
#ifndef MRD_SQL_EXEC_H
#define MRD_SQL_EXEC_H

#include "sql/exec/spill_space.h"
#include "sql/plan/plan.h"

enum { RUN_POOL_CLEARED = 32 };

struct row_buffer;

struct trigger_call; /* exec_trigger.h */

/* Which triggers fire: those of a session_replication_role, or none. */
enum trigger_mode { TRIGGERS_ORIGIN, TRIGGERS_REPLICA, TRIGGERS_OFF };

/* A call of a routine whose body the session interprets. */
struct interpreted_call {
    const struct routine *routine;
    const struct datum *args;
    struct run *caller;
    struct row_buffer *results; /* receives one value for each row */
};

/* Arenas and buffers that a session lends to its runs: nested ones, one after another, and those of portals, which end in
 * any order. */
struct run_options;

struct run_pool {
    struct lent *free; /* arenas that nobody has */
    size_t n_free;
    struct buf key, key2, value; /* scratch for codes of keys and rows */
    size_t budget;               /* for all of the arenas together */
    size_t held;
    struct run *running; /* the innermost that is making a row now; or NULL */
    uint64_t n_writers;  /* runs opened so far that change rows */
    /* Runs PL/pgSQL; NULL in a pool that belongs to no session. */
    enum status (*interpret)(void *session, const struct interpreted_call *call, struct err *err);
    enum status (*fire)(void *session, const struct trigger_call *call, struct err *err);
    /* Is told before the statements of an SQL function run; NULL without an audit log. */
    void (*audit)(void *session, const struct routine *r);
    /* READ COMMITTED: takes a new snapshot for a statement of a volatile SQL function. */
    enum status (*snapshot)(void *session, const struct run_options *step, struct err *err);
    /* Takes the table lock of a partition whose rows the run is about to lock or write (T38).
     * `scan` is the lock of the scan that reads them, or TXN_LOCK_NONE for a new row. In that
     * case it may set *out_catalog to a newer catalog, from which the partition must be bound. */
    enum status (*use_partition)(void *session, const struct run_options *run, uint32_t partition,
                                 enum txn_lock scan, const struct catalog **out_catalog,
                                 struct err *err);
    const struct trigger_call *trigger; /* the innermost that is running; or NULL */
    void *session;
    struct txn_id exclusion_txn; /* the last transaction that has checked an exclusion constraint */
    size_t n_exclusion_checks;   /* of that transaction */
    struct row_stamps {          /* of the open transaction: see exec_row_version.h */
        uint32_t xmin;
        uint32_t *tables; /* owned: the ids of those whose own rows have shown it */
        size_t n_tables;
    } stamps;
    /* Tables that no residency keeps from taking rows, under the catalog with that `from`. */
    struct cleared_table {
        uint32_t id;
        tstamp catalog;
    } cleared[RUN_POOL_CLEARED];
};
void run_pool_init(struct run_pool *p, size_t budget);
void run_pool_fini(struct run_pool *p); /* all must have come back */
/* Frees what a large statement has left in the pool's buffers. No statement may be running. */
void run_pool_trim(struct run_pool *p);
/* Frees the arenas that nobody has, and the buffers. No statement may be running. */
void run_pool_shrink(struct run_pool *p);
struct arena *run_pool_take(struct run_pool *p);
void run_pool_give(struct run_pool *p, struct arena *mem);

/* Rows that come from outside: COPY FROM. */
struct row_feed {
    void *arg;
    /* Values of the columns that `d` wants, good until the next call; what is made for them goes to mem. ST_NOTFOUND: the end. */
    enum status (*next)(void *arg, const struct dml *d, struct datum *out, struct arena *mem,
                        struct err *err);
    /* Adds to an error from where its row came. line 0: the row at hand. */
    void (*blame)(void *arg, uint64_t line, struct err *err);
    /* Back to the first row of this run, for another try. False: it cannot. */
    bool (*again)(void *arg);
    uint64_t line; /* of the row at hand */
};

struct moved_rows;

struct run_options {
    const struct statement_plan *plan;
    const struct bound *bound;
    const struct catalog *catalog;
    struct txn *txn;
    struct txn_space *space;        /* txn's, for virtual tables */
    struct stats_cache *statistics; /* likewise */
    enum txn_mode mode;
    const struct datum *params;
    const struct func_env *env;
    struct run_pool *pool;
    struct spill_space *spill; /* for rows that find no room in memory; NULL: they are refused */
    const bool *cancel;        /* may be NULL */
    int64_t deadline_mono_ns;  /* statement_timeout; 0 none */
    uint64_t
        *row_seq; /* rows without a primary key that the transaction has made: part of their ids */
    struct deferred_checks *deferred; /* of the transaction; NULL: nothing may wait for its end */
    struct moved_rows *moved;         /* NULL: no cursor asks for rows by their keys */
    struct row_feed *feed;            /* of an INSERT that is a COPY; NULL */
    struct node_stats *stats;         /* by node id, zeroed; NULL: nothing is measured */
    bool read_only;                   /* the functions that it calls must not write */
    enum trigger_mode trigger_mode;
    bool in_block; /* the transaction goes on: others wait for the rows that the statement writes */
};

struct run;
enum status run_open(const struct run_options *opts, struct run **out, struct err *err) MRD_CHECKED;
/* ST_OK: *out_values are the result's columns, good until the next call. ST_NOTFOUND: the end. A statement without
 * result columns runs to its end in one call and gives ST_NOTFOUND. */
enum status run_next(struct run *r, const struct datum **out_values, struct err *err) MRD_CHECKED;
/* A later statement goes on with it: that one's time counts. */
void run_set_deadline(struct run *r, int64_t deadline_mono_ns);
/* It reads through this view of its transaction, which its owner has in use whenever it asks for a row. */
void run_set_view(struct run *r, uint64_t view);
/* The caller takes at most so many rows (0: all), so FOR UPDATE must lock no more. */
void run_limit_locks(struct run *r, uint64_t rows);
/* The caller surely takes so many more rows (0: all). It may ask for others later, but FOR UPDATE
 * must not lock those yet. */
void run_expect_rows(struct run *r, uint64_t rows);
/* Tells the statistics how many rows a writing statement has changed in each table. */
void run_count_writes(const struct run *r, struct stats_cache *stats);
uint64_t run_affected(const struct run *r); /* rows inserted, updated, deleted */
/* Roughly: the rows that its operators have handled so far. */
uint64_t run_rows_examined(const struct run *r);
/* The memory that a suspended run holds beyond what its arenas count: the unused parts of their
 * blocks, the rows that its scans have fetched, and cached pages of its spill file. */
size_t run_uncounted_bytes(const struct run *r);
/* Drops the rows that its scans have read ahead. They are read again when they are needed. */
void run_stop_read_ahead(struct run *r);
void run_close(struct run *r); /* NULL is fine */

/* Marks r as a statement of a function that `caller` is executing. caller may be NULL. */
void run_set_caller(struct run *r, const struct run *caller);
const struct run *run_caller(const struct run *r);
const struct run_options *run_options_of(const struct run *r);
/* Returns whether the run has written its rows and settled their foreign keys. */
bool run_is_settled(const struct run *r);
/* Returns whether only its AFTER triggers may still write. */
bool run_has_written(const struct run *r);
/* Calls fn for each relation whose triggers the run has fired or queued. */
void run_each_triggered(const struct run *r, void (*fn)(void *arg, const struct object *relation),
                        void *arg);
/* Returns the buffer view through which the run reads now, or 0. */
uint64_t run_view(const struct run *r);
/* 0A000 if the statement would modify rows that `caller` or its callers are modifying (Q3). */
enum status routine_check_writes(const struct run *caller, const struct bound *b,
                                 struct err *err) MRD_CHECKED;

/* For func_env.executor. */
extern const struct executor executor;
enum status run_subquery(const struct bx *e, const struct eval *ev, struct datum *out,
                         struct err *err) MRD_CHECKED;

#endif
