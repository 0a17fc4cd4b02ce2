/*
 * restore_int.h - what the files of sql/recovery/cluster_restore share.
 */
#ifndef MRD_SQL_CLUSTER_RESTORE_INT_H
#define MRD_SQL_CLUSTER_RESTORE_INT_H

#include <pthread.h>

#include "recovery/format/reader.h"
#include "sql/recovery/cluster_restore/cluster_restore.h"
#include "sql/recovery/cluster_restore/state.h"
#include "txn/jobs/job_task.h"

#define RESTORE_JOB_KIND "cluster restore"
#define STANDBY_JOB_KIND "standby"

/* The backups that one round reads. Zeroed memory is a closed one. */
struct round_reader {
    struct backup_reader *reader;
    struct backup_folder folder;
    char source[BACKUP_CLUSTER_ID_MAX + 1];
    tstamp from, to; /* `from` is 0 for a whole state */
};

struct cluster_restore {
    struct cluster_restore_options o;
    struct metric *m_lag, *m_read_only, *m_keys;

    /* Owner: the thread of cluster_restore_round(). */
    struct round_reader loader_reader;
    int64_t fence_due_mono; /* of the check after the node's start; INT64_MAX once it succeeded */

    bool stop;          /* atomic */
    bool interrupt;     /* cancels the loader's requests to destinations; read atomically */
    pthread_mutex_t mu; /* a leaf; guards `woken` and changes of `interrupt` */
    pthread_cond_t wake;
    bool woken;
};

/* cluster_restore.c */

void restore_wake_loader(struct cluster_restore *r);
/* Also ends the loader's wait for a destination. */
void restore_interrupt_loader(struct cluster_restore *r);
/* Runs `body`, which must be idempotent, with txn_run(). `how` may be NULL. */
enum status restore_transact(struct cluster_restore *r, enum txn_mode mode,
                             enum status (*body)(struct txn *t, void *arg, struct err *err),
                             void *arg, const struct txn_patience *how,
                             struct err *err) MRD_CHECKED;

/* The stored state at one timestamp. */
struct restore_view {
    struct arena *mem; /* set by the caller */
    struct restore_state state;
    struct restore_part *parts;
    size_t n_parts;
};
/* ST_NOTFOUND: no restore was ever started. */
enum status restore_view_read(struct cluster_restore *r, const struct txn_patience *how,
                              struct restore_view *io, struct err *err) MRD_CHECKED;
/* *out is JOB_DONE if the id is 0, or the job has been forgotten. */
enum status restore_job_state(struct cluster_restore *r, uint64_t id, const bool *cancel,
                              enum job_state *out, struct err *err) MRD_CHECKED;
/* True for an error that comes from this cluster and passes by itself, such as a lost leader. */
bool restore_error_is_local(const struct err *err);

/* Opens the backups of the state's round, unless they are open. Not for ROUND_REVERT. */
enum status round_reader_open(struct round_reader *io, const struct cluster_restore *r,
                              const struct restore_state *state, const bool *cancel,
                              struct err *err) MRD_CHECKED;
void round_reader_close(struct round_reader *reader);

/* loader.c */

/* Claims a free part of the view's round, and works on it. ST_NOTFOUND: there is none. */
enum status loader_work(struct cluster_restore *r, const struct restore_view *view,
                        struct err *err) MRD_CHECKED;

/* commands.c */

/* Fails unless a restore may replace this cluster's contents, and keeps it so until `t` ends. */
enum status restore_check_target(struct cluster_restore *r, struct txn *t,
                                 const struct restore_state *state, const struct txn_patience *how,
                                 struct err *err) MRD_CHECKED;
/* Fails if a backup was written at a later cluster version than the one in force here. */
enum status restore_check_version(struct cluster_restore *r, const struct backup_reader *reader,
                                  const struct txn_patience *how, struct err *err) MRD_CHECKED;
/* R9: fails with 55000, and sets *out_end to the last timestamp that counts, if the source's fence
 * names another cluster than this one. */
enum status restore_check_successor(const struct cluster_restore *r,
                                    const struct backup_folder *source, struct arena *mem,
                                    tstamp *out_end, struct err *err) MRD_CHECKED;
/* Creates the job that follows the backups, and names it in the state, which the caller stores. */
enum status standby_create_job(struct cluster_restore *r, struct txn *t,
                               struct restore_state *io_state, struct err *err) MRD_CHECKED;

/* probe.c */

struct backup_fence;

/* Whether this cluster obeys a fence that it has read (BF10). */
bool fence_counts(const struct cluster_restore *r, const struct backup_fence *fence);
/* Has a cluster other than this one taken over from that of the folder? Then *out is the fence. */
bool fence_names_other(const struct cluster_restore *r, const struct backup_folder *folder,
                       struct arena *mem, struct backup_fence *out);
/* Looks for the folder's fence, for ten seconds at most. ST_OK: there is one. ST_NOTFOUND: there is
 * none that counts. ST_RETRY: the destination does not answer. */
enum status fence_probe(const struct cluster_restore *r, struct backup_folder folder,
                        struct err *err) MRD_CHECKED;

/* read_only.c */

/* Looks for a fence in every destination until that has succeeded once. Loader's thread. */
void fence_check_after_start(struct cluster_restore *r);
/* Finds the destination that holds this cluster's fence, and makes the cluster obey it unless it is
 * being restored. 55000: there is none. */
enum status fence_obey(struct cluster_restore *r, const struct txn_patience *how,
                       const struct destination **out, struct err *err) MRD_CHECKED;

/* rejoin.c */

/* Fails unless this cluster's fence names the cluster that wrote the backups. *out_destination is
 * the name of the fence's destination. */
enum status rejoin_find_fence(struct cluster_restore *r, const struct backup_reader *backups,
                              const struct txn_patience *how, const char **out_destination,
                              struct err *err) MRD_CHECKED;
/* R11: fails unless the successor's state can replace that of this fenced cluster. */
enum status rejoin_check(struct cluster_restore *r, struct txn *t,
                         const struct restore_state *state, const struct txn_patience *how,
                         struct err *err) MRD_CHECKED;
/* Removes the fence of a cluster that has rejoined, so that it can accept writes again. */
enum status rejoin_lift_fence(struct cluster_restore *r, const struct restore_state *state,
                              const struct txn_patience *how, struct err *err) MRD_CHECKED;

/* The job's side: one attempt of either kind of job. */

struct coordinator {
    struct cluster_restore *r;
    struct job_task *task;
    struct txn_patience how; /* the task's stop flag */
    struct arena mem;        /* of `view` */
    struct restore_view view;
    struct round_reader reader;
    uint64_t n_keys;      /* loaded by complete rounds, for SHOW JOBS */
    int64_t renewed_mono; /* when the standby's read timestamp was last renewed */
    bool unreadable;      /* the standby's last round met a damaged backup, or a lost key */
    tstamp tried_full;    /* the newest full backup by which it has tried to pass that */
    tstamp tried_to;      /* where its last round was to lead */
    tstamp damaged_by;    /* in a promotion: a backup up to then cannot be read; or 0 */
};

/* round.c */

/* Reads the state and the parts anew. Earlier pointers into the view become invalid. */
enum status coordinator_refresh(struct coordinator *c, struct err *err) MRD_CHECKED;
/* Starts a round: copies the system tables. `to` is as in struct restore_round. */
enum status round_begin(struct coordinator *c, enum round_method method, tstamp to,
                        struct err *err) MRD_CHECKED;
/* Takes the round that is in progress to its end. */
enum status round_finish(struct coordinator *c, struct err *err) MRD_CHECKED;
/* Gives up the round in progress. No loader commits after `t`. */
enum status round_abandon(struct txn *t, uint64_t job, struct err *err) MRD_CHECKED;

/* round_plan.c */

/* Waits until residency is in force, divides the keys into parts, and begins ROUND_LOAD. */
enum status round_plan(struct coordinator *c, struct err *err) MRD_CHECKED;

/* publish.c */

/* Ends the round whose parts are done, and shows its result to sessions. */
enum status publish_round(struct coordinator *c, struct err *err) MRD_CHECKED;
/* Keeps a standby readable while it applies nothing, or takes long to. Call it often. */
enum status publish_renew(struct coordinator *c, struct err *err) MRD_CHECKED;
/* Opens a standby that is not dirty for writes. */
enum status publish_promotion(struct coordinator *c, const char *warning,
                              struct err *err) MRD_CHECKED;

/* restore_jobs.c */

struct switch_back;

/* R13: raises 55000 for a standby whose source has taken no backup since it switched back. */
enum status restore_refuse_outdated(const struct switch_back *back, struct err *err);
void restore_register_jobs(struct cluster_restore *r);

#endif
