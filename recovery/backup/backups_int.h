/*
 * backups_int.h - what the files behind backups.h share. For recovery/backup only.
 */
#ifndef MRD_RECOVERY_BACKUP_BACKUPS_INT_H
#define MRD_RECOVERY_BACKUP_BACKUPS_INT_H

#include <pthread.h>

#include "recovery/backup/backups.h"
#include "storage/tablet/changed_keys.h"
#include "txn/jobs/job_rpc.h"
#include "txn/jobs/job_task.h"
#include "txn/run.h"

/* The first byte of a request. These numbers are sent between nodes. */
enum backup_request {
    BACKUP_REQUEST_SURVEY = 1,
    BACKUP_REQUEST_EXPORT = 2,
    BACKUP_REQUEST_DIGEST = 3,
    BACKUP_REQUEST_VERIFY = 4
};

struct backups {
    struct backups_options o;
    char region[LOCALITY_NAME_MAX + 1];
    struct backup_catalog_source catalog;
    struct job_rpc *rpc;
    struct changed_keys_budget changed_keys;

    pthread_mutex_t mu;        /* guards the next three; taken before a changed-key list's mutex */
    int64_t paced_until_mono;  /* the bytes exported so far have used up the rate until then */
    int64_t urgent_until_mono; /* the same, counting only urgent requests */
    int64_t track_until_mono;  /* changed keys are listed until then; 0: they are not */

    bool lagging; /* backups_round()'s: backup.lagging was logged */
    struct {
        struct metric *completed, *failures, *verify_failures, *lag_seconds;
        struct metric *bytes_written, *versions_exported, *versions_examined, *changed_keys_bytes;
    } m;
};

/* backups.c */

/* A timestamp above every commit that was acknowledged before the call, in whole microseconds so
 * that a timestamptz can name it. */
enum status backups_now(struct backups *b, tstamp *out, struct err *err) MRD_CHECKED;
/* Runs `body` with txn_run(), and then notifies the job runner. */
enum status backups_transact(struct backups *b, const struct txn_patience *how, txn_body *body,
                             void *arg, struct err *err) MRD_CHECKED;
/* Turns "the destination does not answer" into an error that fails a job. Returns the status. */
enum status backups_fail_if_unreachable(enum status st, struct err *err);
/* Lowers the calling thread's CPU priority for good, so that clients are served first. */
void backups_yield_cpu(void);
enum status backups_malformed(const char *what, struct err *err);

/* The handlers of requests. `in` is positioned after the first byte. */
enum status backup_serve_survey(struct backups *b, struct rd *in, struct buf *out,
                                struct err *err) MRD_CHECKED;
enum status backup_serve_export(struct backups *b, enum backup_request kind, struct rd *in,
                                const bool *cancel, struct buf *out, struct err *err) MRD_CHECKED;
enum status backup_serve_verify(struct backups *b, struct rd *in, const bool *cancel,
                                struct buf *out, struct err *err) MRD_CHECKED;

/* backup_survey.c: stops listing changed keys if no survey has asked for it until `now_mono`. */
void backup_end_tracking(struct backups *b, int64_t now_mono);

/* backup_job.c */

void backup_job_register(struct backups *b);
/* The checks of backup_start(). */
enum status backup_check_start(struct backups *b, const char *destination, uint32_t database,
                               const struct txn_patience *how, struct err *err) MRD_CHECKED;
/* Returns 53400 if the database has too many of the jobs that `database_of` recognizes. */
enum status backups_check_share(struct txn *t, uint32_t database, const char *noun,
                                uint32_t (*database_of)(const char *kind, struct bytes args),
                                struct err *err) MRD_CHECKED;
/* Creates a backup job for a schedule, in t. It records digests and is verified afterwards. It is
 * incremental from `from`, or full if that is 0, and ends at `to`, or at its start if that is 0. */
enum status backup_job_for_schedule(struct backups *b, struct txn *t, const char *destination,
                                    tstamp from, tstamp to, uint64_t *out_job,
                                    struct err *err) MRD_CHECKED;
/* The owner of the protection that lets the next BACKUP to the destination be incremental. */
const char *backup_chain_owner(const char *destination, struct arena *mem);

/* backup_verify_job.c */

void backup_verify_register(struct backups *b);
enum status backup_verify_create(struct backups *b, struct txn *txn,
                                 const struct backup_folder *folder, tstamp t, uint64_t *out_job,
                                 struct err *err) MRD_CHECKED;
/* The error of the destination's last verification since the schedule began, or "". The jobs
 * are in the order of their ids. */
const char *backup_verify_error(const struct job *jobs, size_t n, const struct job *schedule,
                                const char *destination, struct arena *mem);
/* Verifies the chain at t, each region's files inside that region, and records the result. */
enum status backup_verify_chain(struct backups *b, struct job_task *task,
                                const struct backup_folder *folder, tstamp t,
                                struct backup_verification *out, struct err *err) MRD_CHECKED;

/* backup_retention_job.c */

void backup_retention_register(struct backups *b);
enum status backup_retention_create(struct backups *b, struct txn *t, const char *destination,
                                    int64_t keep_ns, uint64_t *out_job,
                                    struct err *err) MRD_CHECKED;
/* Whether it is a retention job that has verified an overdue full backup. */
bool backup_retention_has_verified(const struct job *job);
/* Returns NULL if the listing has no full backup. */
const struct backup_entry *backup_newest_full(const struct backup_listing *listing);

/* backup_schedule.c */

void backup_schedule_register(struct backups *b);

#endif
