/*
 * shard.h - one source of a move: its connections, and its progress in the destination.
 *
 * Every transaction that writes a source's rows also increments the version of its stored state,
 * and fails if another process has done so first (invariant I5). After any failure the work starts
 * again from the stored state. Thread: one for each shard.
 */
#ifndef MRD_TOOLS_IMPORT_FOLLOW_SHARD_H
#define MRD_TOOLS_IMPORT_FOLLOW_SHARD_H

#include "tools/import/follow/position.h"
#include "tools/import/follow/server.h"
#include "tools/import/follow/table_set.h"

#define SHARD_STATUS "meridian_import_status"
#define SHARD_TABLES "meridian_import_tables"
/* The applied statements of a PostgreSQL source's schema. */
#define SHARD_SCHEMA "meridian_import_schema"
/* The prefix of the slots, the publication and the schema that a move creates in PostgreSQL. */
#define SLOT_PREFIX "meridian_import_"

enum { SLOT_NAME_BYTES = 64 };

enum shard_state { SHARD_COPYING, SHARD_FOLLOWING, SHARD_CUT_OVER, SHARD_REVERTING };

struct adapter;
struct appliers;
struct pg_server;

struct shard {
    const struct adapter *adapter;
    const struct source *source;
    const struct import_options *options;
    char *sql_schema; /* quoted */
    int64_t id;       /* of this process, as the holder of the shard */
    struct mrd_conn *destination;
    struct appliers *appliers;  /* NULL until a batch is applied in the background */
    struct server server;       /* of a MySQL source */
    struct pg_server *postgres; /* of a PostgreSQL source, while it is connected */
    struct arena mem;           /* reset by each commit and load */

    /* The stored state. shard_commit() writes what has changed in memory. */
    enum shard_state state;
    struct position position;
    uint64_t stored_lsn; /* the last position.lsn that is known to have committed */
    int64_t version, n_rows_copied, n_transactions, lag_s;
    int64_t cutover_ns; /* a timestamp after the last applied change and before the cutover */
    bool is_copy;       /* the state was restored or loaded from that of another database */
    bool is_held;       /* another process is applying the log */
    bool holds;         /* this process is, and each commit renews that */
    char slot[SLOT_NAME_BYTES]; /* the name of a PostgreSQL source's replication slot */
    int64_t retained_bytes;     /* of its log; -1 if unknown */
    struct table_set *tables;
    uint64_t tables_hash; /* of the rows that `tables` was made from */

    int64_t savepoints_until_ns; /* until then, those of a binary log are repeated */

    /* What the adapter remembers about each sequence between the rounds of a cutover. */
    struct {
        ARRAY_OF(int64_t)
    } advanced_to;

    /* What was printed last. */
    int64_t progress_due_ns, progress_count, watch_due_ns, warning_due_ns;
    enum shard_state progress_state;
};

typedef enum status (*shard_work)(struct shard *s, void *arg, struct err *err);

/* Makes a random name. */
void shard_new_slot_name(char out[SLOT_NAME_BYTES]);
/* Creates the tables of the stored state, and a row for each source. */
enum status shards_create(struct mrd_conn *c, struct import_plan *p, struct err *err);
/* Returns ST_NOTFOUND if no move has begun. Fails if it began with other flags. */
enum status shards_check(struct mrd_conn *c, const struct source *sources, struct err *err);

/* Needs shard_close() even if it fails. */
enum status shard_open(struct shard *s, const struct adapter *adapter, const struct source *source,
                       struct err *err);
/* Opens another connection like s->destination. The caller closes *out even if it fails. */
enum status shard_connect(const struct shard *s, struct mrd_conn **out, struct err *err);
void shard_close(struct shard *s);
const char *shard_state_name(enum shard_state state);

/* Repeats `work` after transient failures, with new connections. --follow and --reverse never give
 * up; the other steps do after two minutes. */
enum status shard_retry(struct shard *s, shard_work work, void *arg, struct err *err);
/* Reads the stored state. Returns ST_NOTFOUND if the move is finished. */
enum status shard_load(struct shard *s, struct err *err);
/* Returns ST_RETRY if another process has changed the stored state. */
enum status shard_verify(struct shard *s, struct err *err);
/* Prepares the tables for records, unless they are. No transaction may be open. */
enum status shard_describe(struct shard *s, struct err *err);
/* Makes other processes leave the log to this one, and loads the state. Clearing `holds` before a
 * commit ends that, and so do some seconds without a commit. */
enum status shard_hold(struct shard *s, struct err *err);

/* Begins a transaction in the destination unless one is open. Like shard_commit() and
 * shard_verify(), it first waits for the appliers. */
enum status shard_begin(struct shard *s, struct err *err);
/* Commits the open transaction, if any, together with the state. */
enum status shard_commit(struct shard *s, struct err *err);
/* Waits for the appliers when applying the log has ended with `st`, and returns the first error. */
enum status shard_end_replay(struct shard *s, enum status st, struct err *err);

/* The parts of a transaction, for the appliers. The first two run on any thread. */
enum status shard_begin_on(const struct shard *s, struct mrd_conn *c, struct err *err);
enum status shard_commit_on(struct mrd_conn *c, const char *update, struct err *err);
/* Returns the statement that stores the state, in s->mem. */
const char *shard_state_update(struct shard *s);
/* Counts that statement as committed, and resets s->mem. */
void shard_advance(struct shard *s);

/* Writes the phase of a table in the open transaction. */
enum status shard_save_table(struct shard *s, const struct followed_table *t, struct err *err);
/* Extends the destination's schema for new definitions, commits them with the state, and loads
 * them. No transaction may be open. */
enum status shard_define(struct shard *s, struct table_set *tables, struct err *err);
/* Records why the shard has stopped, if the destination can be reached. */
void shard_record_error(struct shard *s, const struct err *cause);
/* Adds the source's number to the context of an error. */
enum status shard_name_source(const struct source *source, struct err *err);
/* Prints a line that begins with the source's number. */
void shard_report(const struct shard *s, const char *fmt, ...) MRD_PRINTF(2, 3);

#endif
