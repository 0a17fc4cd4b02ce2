/*
 * job_watch.h - finds jobs that make no progress and backup schedules that are late.
 *
 * Every replica of the catalog tablet looks, so that a change of its leader does not restart the
 * count of a stall. Only the leader returns findings, so that each is reported once.
 * Thread: one at a time.
 */
#ifndef MRD_TOOLS_MERIDIAND_MONITOR_JOB_WATCH_H
#define MRD_TOOLS_MERIDIAND_MONITOR_JOB_WATCH_H

#include "base/array.h"
#include "recovery/backup/backups.h"
#include "tools/meridiand/status/cluster_info.h"

struct watched_job {
    uint64_t id;
    uint64_t progress; /* hash of what changes when the job advances */
    int64_t unchanged_since_mono;
};

/* Zeroed memory is a new watch. */
struct job_watch {
    ARRAY_OF(struct watched_job)
};

struct job_findings {
    const struct job *stalled; /* the job that has been stalled longest, or NULL */
    int64_t stalled_ns;
    const struct backup_schedule_status *late; /* one of the late schedules, or NULL */
    int64_t n_late;
    int64_t protected_age_ns; /* of the oldest protected timestamp; 0 without one */
};

/* Also sets the gauges. What *out points to is in mem. If the catalog cannot be read in time,
 * nothing is found and the gauges keep their values. */
void job_watch_look(struct job_watch *w, const struct cluster_info *info, struct backups *backups,
                    const struct txn_patience *how, struct arena *mem, struct job_findings *out);
void job_watch_fini(struct job_watch *w);
/* Sets the gauges, and registers them on the first call. */
void job_findings_publish(const struct job_findings *f, struct metrics *m);

#endif
