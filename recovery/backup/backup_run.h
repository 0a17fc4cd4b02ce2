/*
 * backup_run.h - takes one backup: the nodes export and digest its keys; then the manifest.
 *
 * It works in rounds. A round surveys the nodes, assigns the keys that no piece covers yet, and
 * keeps one request in flight on each node until the node's share is done. Whatever failed, after a
 * split, a move or a crash, is simply still uncovered in the next round.
 * Thread: that of the job's task; calls block.
 */
#ifndef MRD_RECOVERY_BACKUP_BACKUP_RUN_H
#define MRD_RECOVERY_BACKUP_BACKUP_RUN_H

#include "recovery/backup/backups_int.h"

/* The backups that a new one would like to continue. */
struct backup_base {
    tstamp preferred; /* where they end */
    /* The manifests that end at or after this are read, to notice a lost key: all of them for 0,
     * and none for TSTAMP_MAX. */
    tstamp read_from;
    bool avoids_damage; /* a damaged backup does not matter if a restore can do without it */
};

/* The first step of every backup. Lists the folder into mem, and chooses the timestamp that an
 * incremental backup would continue: the preferred one if it is restorable, else the newest
 * restorable one, or 0 if there is none or its chain is damaged. */
enum status backup_run_plan(struct backups *b, const struct backup_folder *folder,
                            struct backup_base base, struct arena *mem,
                            struct backup_listing *out_listing, tstamp *out_from,
                            struct err *err) MRD_CHECKED;

struct backup_run_options {
    const struct backup_folder *folder; /* borrowed */
    struct job_task *task;
    tstamp from, to; /* `from` is 0 for a full backup */
    bool digests;
    bool urgent;      /* as in struct backup_export_request */
    int64_t track_ns; /* as in struct backup_survey_options */
    /* Receives each new piece before it counts as done. May be NULL. */
    enum status (*on_piece)(void *arg, struct bytes piece, struct err *err);
    void *arg;
    bool reports_progress; /* to the task */
};

struct backup_run;

struct backup_run *backup_run_new(struct backups *b, const struct backup_run_options *options);
void backup_run_free(struct backup_run *run);

/* Counts a piece of an earlier attempt at the same backup as done. `arg` is a struct backup_run. */
enum status backup_run_adopt(void *arg, struct bytes encoded, struct err *err) MRD_CHECKED;
/* Exports and digests all that is left. ST_RETRY: no replica could do some span for several rounds.
 * ST_REJECT 72000: the history is gone, and only a newer full backup can succeed. */
enum status backup_run_collect(struct backup_run *run, struct err *err) MRD_CHECKED;
/* Writes the manifest, after backup_run_collect(). After an error it may exist nevertheless. */
enum status backup_run_publish(struct backup_run *run, struct backup_result *out,
                               struct err *err) MRD_CHECKED;
/* Tries to delete the files, unless backup_run_publish() was called. */
void backup_run_discard(struct backup_run *run);

/* Collects and publishes a backup that no later attempt continues. */
enum status backup_run_once(struct backups *b, const struct backup_run_options *o,
                            struct err *err) MRD_CHECKED;
/* Did backup_run_collect() fail because one key's versions do not fit into a file? */
bool backup_is_too_long(enum status st, const struct err *err);
/* Takes such an incremental backup as several consecutive ones, each with its own manifest. */
enum status backup_run_in_parts(struct backups *b, const struct backup_run_options *whole,
                                struct err *err) MRD_CHECKED;

static inline bool backup_history_is_gone(enum status st, const struct err *err)
{
    return st != ST_OK && strcmp(err->sqlstate, SQLSTATE_SNAPSHOT_TOO_OLD) == 0;
}

#endif
