/*
 * world.h - one run of the SQL simulator: its nodes, its clients, and what they have recorded.
 *
 * Thread: all are fibers (fibers.h), which switch only where they block or lock. So the world
 * needs no lock. A run has a process of its own, and frees nothing at its end.
 */
#ifndef MRD_TESTS_SQLSIM_WORLD_H
#define MRD_TESTS_SQLSIM_WORLD_H

#include "base/array.h"
#include "base/check.h"
#include "base/clock.h"
#include "base/rng.h"
#include "sql/session/session.h"
#include "tests/sqlsim/fibers.h"

#define MS(n) ((n) * (int64_t)NS_PER_MS)

enum { NODES = 3, KEYS = 10, CHANNELS = 2, NOTES_MAX = 3, BRIEF_HISTORY_MS = 1000 };

enum table_number {
    TABLE_STEADY,  /* always published */
    TABLE_TOGGLED, /* its changes go on and off; its replica identity is FULL */
    TABLE_BRIEF,   /* one row with a short history: v is the last transaction that wrote it */
    TABLES
};
extern const char *const table_names[TABLES];

/* Rows. */

enum column_number { COLUMN_ID, COLUMN_U, COLUMN_V, COLUMN_PAD, COLUMN_ADDED, COLUMNS = 7 };
extern const char *const column_names[COLUMNS];
#define VALUE_NULL INT64_MIN

/* The type OID of each column, or 0 if the table lacks it. */
struct shape {
    uint32_t types[COLUMNS];
};

struct image {
    unsigned columns;        /* a bit for each that it has; 0: there is no row */
    int64_t values[COLUMNS]; /* of a text, its length */
};

/* What consumers got. */

enum event_op { EVENT_INSERT, EVENT_UPDATE, EVENT_DELETE, EVENT_TRUNCATE, EVENT_SCHEMA };

struct event {
    tstamp ts; /* from a slot: the end of its tick */
    enum event_op op;
    enum table_number table;
    struct image old, new;
    struct shape shape; /* of a schema event; from a slot, that of the last Relation message */
};

/* The events that one call or connection gave as all of those in (after, through]. */
struct batch {
    const char *consumer;
    bool from_slot;
    unsigned tables; /* a bit for each */
    int key;         /* the only one that it covers, or 0 */
    tstamp after, through;
    tstamp refused_at; /* when it ended with 55000, or 0 */
    ARRAY_OF(struct event)
};

/* The time for which a session listened on a channel. */
struct listening {
    int channel;
    tstamp asked, begun; /* when LISTEN was sent, and when it returned */
    tstamp through;      /* every notification up to here has to be in the session's list */
};

struct heard {
    size_t commit; /* in world.commits */
    int note;      /* in that commit */
    struct listening *on;
};

struct listener {
    struct {
        ARRAY_OF(struct listening *)
    } periods;
    ARRAY_OF(struct heard)
};

/* What writers did. */

struct commit {
    enum outcome { OUTCOME_UNKNOWN, OUTCOME_COMMITTED, OUTCOME_ROLLED_BACK } outcome;
    bool in_ledger;    /* it inserts its number there; otherwise it only notifies */
    bool writes_brief; /* it sets v of that table to its number */
    tstamp began, ts;
    int n_notes, channels[NOTES_MAX];
};

/* The tables after a commit or a schema change. */
struct state {
    tstamp ts;
    struct table_state {
        bool tracked, published;
        struct shape shape;
        struct image rows[KEYS + 1]; /* by id */
    } tables[TABLES];
};

/* What the clients of the PostgreSQL port did. */

enum { CHAINS = 6, BATCH_CLIENTS = 6 };

enum step_kind {
    STEP_APPEND, /* adds a link to a chain, and returns its position */
    STEP_TWICE,  /* does that to two chains, and returns the position in the first */
    STEP_MARK,   /* a blind write beside a chain */
    STEP_READ,   /* returns the length of a chain */
    STEP_FAIL,   /* appends, and then violates a constraint */
    STEP_KINDS
};

/* One transaction of a batch. Its number is its index in world.steps, plus one. */
struct step {
    enum step_kind kind;
    int client, chain;
    enum outcome outcome;
    int64_t value;         /* that it returned, or VALUE_NULL */
    tstamp sent, answered; /* the latter is 0 if the connection broke */
    int n_rows;            /* that it has left in the table */
    int64_t position;      /* of its row in its chain */
    tstamp ts;             /* of its commit */
};

/* Nodes. */

struct node {
    struct world *world;
    node_id id;
    bool up; /* it takes connections, and keeps those that it has */
    bool frozen, ending;
    unsigned n_kills, n_freezes;
    uint32_t n_sessions;
    struct {
        ARRAY_OF(struct connection *)
    } connections;
    struct {
        ARRAY_OF(pthread_t)
    } threads;
    struct tt *tt;
    struct memdisk *disk;
    struct metrics *metrics;
    struct logger *log;
    struct store *store;
    struct rpc *rpc;
    struct txn_space *space;
    struct jobs *jobs;
    struct splits *splits;
    struct sql_database *db;
    struct delegations *delegations;
    struct frontend *frontend; /* NULL unless the profile has frontends */
};

/* What the seed has chosen. */
struct profile {
    int64_t clock_bound_ns, delay_max_ns, fault_gap_ns, think_ns;
    int64_t outage_ns;     /* the longest that a node is down or cut off */
    double loss;           /* of messages, on a link that loses some */
    bool repeats_messages; /* such a link also duplicates and reorders them */
    bool has_frontends;
    bool short_logs;         /* a node that was away needs snapshots */
    bool toggles_by_option;  /* TABLE_TOGGLED is never published; ALTER TABLE sets its changes */
    bool outlasts_slot_lock; /* one node is frozen for longer than its advisory locks last */
    int pad_bytes;           /* of each row in a large transaction; 0: there are none */
};

struct world {
    bool traces;
    struct rng rng;
    struct arena mem;
    struct profile profile;
    struct rpc_hub *hub;
    struct node nodes[NODES];
    tstamp start;     /* the tables exist, and no client has begun */
    bool writers_end; /* the faults are over */
    tstamp goal;      /* the last commit, once it is known: consumers end when they have it */
    int64_t n_values;
    struct {
        ARRAY_OF(struct commit *)
    } commits;
    struct {
        ARRAY_OF(struct batch *)
    } batches;
    struct {
        ARRAY_OF(struct listener *)
    } listeners;
    struct {
        ARRAY_OF(struct state)
    } states; /* ascending, from `start` on */
    struct slots *slots;
    struct {
        ARRAY_OF(struct step *)
    } steps; /* in the order in which they were sent */
    struct {
        unsigned kills, transfers, splits, merges, versions, slots_busy, too_old, refusals;
        int64_t delegated, lost_batches;
    } counts;
};

/* The argument of a client's thread. */
struct client {
    struct world *world;
    int number; /* among those of its kind */
    pthread_t thread;
};

/* world.c */
/* These two print a line, unless they fail. */
void world_run_changes(uint64_t seed, bool traces);
void world_run_batches(uint64_t seed, bool traces);
_Noreturn void world_fail(const char *format, ...) MRD_PRINTF(1, 2);
void world_trace(const struct world *w, const char *format, ...) MRD_PRINTF(2, 3);
int world_pick(struct world *w, int n); /* 0 to n - 1 */
void world_pause(struct world *w, int64_t at_most_ns);
/* Fails if a consumer has not reached the goal long after the faults. */
bool world_wants_more(const struct world *w, const char *consumer, tstamp position);

/* nodes.c */
void nodes_start(struct world *w);
void nodes_disturb(struct world *w, int64_t for_ns); /* all is healed when it returns */
struct node *nodes_pick_running(struct world *w);

/* frontends.c */
void frontends_start(struct node *n);
void frontends_count(struct node *n);        /* adds its delegated batches to world.counts */
int frontends_connect(const struct node *n); /* returns a socket */

/* connection.c */
struct connection {
    struct node *node;
    struct session *session;
    struct outbox *outbox;
    const struct sql_copy_both *copy_both;
    void *copy_arg;
    /* The result of the last statement, in `mem`. */
    struct arena mem;
    struct column_desc *columns;
    size_t n_columns, n_rows;
    ARRAY_OF(const char *) /* its values, row by row; NULL for NULL */
    struct err err;
};
struct connection *connection_open(struct world *w); /* to any node that answers */
void connection_close(struct connection *c);
/* Returns false after an error, which is in c->err. */
bool connection_run(struct connection *c, const char *format, ...) MRD_PRINTF(2, 3);
bool connection_failed_with(const struct connection *c, const char *sqlstate);
/* Fails the run unless faults explain the error. */
void connection_expect_fault(const struct connection *c);
int64_t connection_number(const struct connection *c, size_t row, size_t column);

/* failed_reads.c */
/* With a chance of 1 / one_in, one of the calling thread's next reads of changes fails. */
void failed_reads_plan(struct world *w, int one_in, const char *sqlstate);
void failed_reads_plan_any(struct world *w); /* for the next statement: 57P03, 72000 or none */
/* Ends the plan, and fails the run if the last statement has reported that failure. */
void failed_reads_expect_hidden(const struct connection *c);

/* rows.c: all fail the run on text that they do not know. */
enum table_number table_by_name(const char *name);
enum column_number column_by_name(const char *name);
int64_t column_default(enum column_number column);
void image_set(struct image *row, enum column_number column, const char *text_or_null);
/* `old` and `new` point to the start of JSON values, or are NULL. */
struct event event_from_json(tstamp ts, const char *op, const char *table, const char *old,
                             const char *new);
struct batch *batch_begin(struct world *w, const char *consumer, unsigned tables, tstamp after);
void batch_add(struct batch *b, struct event e);
void batch_resolve(struct batch *b, tstamp through);
/* Judges a 72000 of a consumer that had got as far as `position`. */
void batch_expect_too_old(struct world *w, const struct batch *b, tstamp position);

/* writers.c */
/* Runs a statement while there are no faults, though perhaps no leader yet. Returns its commit. */
tstamp writers_run_surely(struct world *w, const char *text);
/* Calls `step` until the faults are over. If it returns false, a fault must explain the error. */
void *writers_repeat(struct world *w, bool (*step)(struct world *, struct connection *),
                     int64_t pause_ns);
bool writers_split_or_merge(struct world *w, struct connection *c, const char *table, int key);
void writers_create_tables(struct world *w);
void *writers_write(void *client);
void *writers_change_schema(void *client);
void *writers_split_and_merge(void *client);
void writers_commit_last(struct world *w); /* sets w->goal */

/* streams.c, slots.c, listeners.c: the consumers. */
void *streams_poll(void *client);
void *streams_watch(void *client);
void slots_create_shared(struct world *w);
void *slots_consume(void *client);
void *listeners_listen(void *client);
void listeners_check(const struct world *w);

/* batches.c, chains.c: the clients of the PostgreSQL port, and their table. */
void *batches_send(void *client);
void chains_create(struct world *w);
void *chains_reshape(void *client);
void chains_check(struct world *w); /* prints the run's line */

/* truth.c, check.c */
void truth_collect(struct world *w); /* settles the outcomes, and fills w->states */
void check_batch(const struct world *w, const struct batch *b);

#endif
