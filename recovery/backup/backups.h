/*
 * backups.h - a node's part in taking backups: it runs backup, verification and schedule jobs, and
 * exports its replicas for the jobs of any node.
 *
 * docs/internals/backup.md has the algorithm and its invariants. Threads: backups_new(),
 * backups_stop() and backups_free() on the thread that wires the node, backups_round() on one
 * background thread, all else on any. Calls that take a struct err may block.
 */
#ifndef MRD_RECOVERY_BACKUP_BACKUPS_H
#define MRD_RECOVERY_BACKUP_BACKUPS_H

#include "placement/core/wanted.h"
#include "recovery/format/verify.h"
#include "txn/jobs/jobs.h"

enum {
    BACKUP_RATE_DEFAULT = 32 << 20,      /* bytes per second that a node exports */
    BACKUP_CHANGED_KEYS_BYTES = 32 << 20 /* for the changed-key lists of a node */
};

struct backups;
struct store;

struct backups_options {
    node_id node;
    const char *region;  /* of this node; copied. NULL or "": unknown */
    const char *cluster; /* its name; borrowed, as is all that follows */
    struct destinations *destinations;
    struct store *store;
    struct rpc *rpc;
    struct txn_space *space;
    struct jobs *jobs;
    struct tt *tt;
    struct logger *log;
    struct metrics *metrics;
    struct faults *faults;
    uint64_t bytes_per_s;      /* 0: BACKUP_RATE_DEFAULT */
    size_t changed_keys_bytes; /* 0: BACKUP_CHANGED_KEYS_BYTES */
    size_t file_bytes;         /* for tests; 0: BACKUP_FILE_BYTES */
};

/* Registers the job kinds and the message type: call it before rpc_start() and jobs_run(). */
struct backups *backups_new(const struct backups_options *opts);
/* Ends the exports of this node and waits for them. After the job runner has stopped. */
void backups_stop(struct backups *b);
void backups_free(struct backups *b); /* after rpc_close(); NULL is fine, as above */

/* What a backup needs from the SQL catalog at its timestamp. */
struct backup_catalog {
    struct wanted_range *ranges; /* the placement policies, as in struct wanted_source */
    size_t n_ranges;
    /* For a full backup only. */
    const struct backup_object *objects;
    size_t n_objects;
    const char *schema_sql;
    /* For a single database only. */
    struct key_span *spans; /* of its tables and sequences, in any order */
    size_t n_spans;
    const struct backup_property *properties;
    size_t n_properties;
};

struct backup_catalog_query {
    tstamp at;
    bool full;
    const bool *cancel;
    uint32_t database; /* 0: the whole cluster. 3D000 if it does not exist at that time. */
};

struct backup_catalog_source {
    void *arg;
    enum status (*read)(void *arg, const struct backup_catalog_query *query, struct arena *mem,
                        struct backup_catalog *out, struct err *err);
    /* Is called before each backup. It may refuse it, and it looks for a fence. May be NULL.
     * It raises *io_oldest_base above the times at which the cluster was a standby: an incremental
     * backup across them would list them as restorable. */
    enum status (*admit)(void *arg, const struct backup_folder *folder, tstamp *io_oldest_base,
                         struct err *err);
};

/* Before jobs_run(). Without a source, no keys have a residency. */
void backups_set_catalog(struct backups *b, struct backup_catalog_source source);

/* Updates the lag metric, deletes expired protections, and ends the listing of changed keys once no
 * schedule asks for it. Call it every few seconds. */
void backups_round(struct backups *b, const struct txn_patience *how);

struct destinations *backups_destinations(const struct backups *b);
/* This cluster's folder in the named destination; its id is in mem. 42704: no such destination. */
enum status backups_own_folder(struct backups *b, const char *destination, const bool *cancel,
                               struct arena *mem, struct backup_folder *out,
                               struct err *err) MRD_CHECKED;

/* BACKUP */

enum backup_digests {
    BACKUP_DIGESTS_DAILY, /* for a full backup, and for the first incremental one in 24 hours */
    BACKUP_DIGESTS_ALWAYS,
    BACKUP_DIGESTS_NEVER
};

struct backup_order {
    const char *destination;
    bool full;     /* false: incremental if an earlier backup can be continued */
    tstamp as_of;  /* 0: when the job starts */
    bool ends_now; /* backup_start() sets `as_of` if that is 0 */
    enum backup_digests digests;
    uint32_t database; /* the id of the only one to back up; 0: the whole cluster */
    bool is_superuser; /* the backups that wait already do not keep it from starting */
};

struct backup_result {
    enum backup_kind kind;
    tstamp from, to;
    struct backup_totals totals;
};

/* Creates a backup job. Refuses if a node that answers lacks the destination or runs a release
 * without backups, or if the destination has no entry for some residency. */
enum status backup_start(struct backups *b, const struct backup_order *order,
                         const struct txn_patience *how, uint64_t *out_job,
                         struct err *err) MRD_CHECKED;
/* Returns the database that a job backs up by itself, or 0 for any other job. */
uint32_t backup_job_database(const char *kind, struct bytes args);
/* Decodes job.at of a backup job that is done. */
struct backup_result backup_result_of(const struct job *job);

/* VERIFY BACKUP */

/* Creates a job that verifies the chain at t, or at BACKUP_NEWEST, and records the result. */
enum status backup_verify_start(struct backups *b, const struct backup_folder *folder, tstamp t,
                                bool is_superuser, uint64_t *out_job, struct err *err) MRD_CHECKED;
/* Decodes job.at of a verification job that is done. */
struct backup_verification backup_verification_of(const struct job *job);

/* Schedules. A schedule is a job that never ends by itself. A destination has at most one. */

struct backup_schedule {
    const char *destination;
    int64_t every_ns, full_every_ns, keep_ns;
};

struct backup_schedule_status {
    struct backup_schedule schedule;
    uint64_t job;
    enum job_state state;
    tstamp backed_up_to;    /* the end of its last backup; 0 before the first */
    int64_t lag_ns;         /* since then, or since it was created */
    const char *last_error; /* "" unless its last attempt at some backup failed */
};

/* Refuses as backup_start() does. 42710: the destination has a schedule. 22023: an interval is out
 * of range. */
enum status backup_schedule_create(struct backups *b, const struct backup_schedule *schedule,
                                   const struct txn_patience *how, struct err *err) MRD_CHECKED;
/* Cancels the schedule's job and waits for its end. 42704: the destination has no schedule. */
enum status backup_schedule_drop(struct backups *b, const char *destination,
                                 const struct txn_patience *how, struct err *err) MRD_CHECKED;
/* All schedules, oldest first, in mem. */
enum status backup_schedules_list(struct backups *b, const struct txn_patience *how,
                                  struct arena *mem, struct backup_schedule_status **out,
                                  size_t *out_n, struct err *err) MRD_CHECKED;

/* The region of the entry for keys with this policy's residency, preferably one that has replicas
 * of them. NULL if the destination has none. */
const char *backup_entry_inside(const struct destination *d, const struct policy *policy);

#endif
