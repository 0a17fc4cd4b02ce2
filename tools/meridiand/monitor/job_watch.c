#include "tools/meridiand/monitor/job_watch.h"

#include <xxhash.h>

#include "base/clock.h"
#include "txn/admin/protection.h"
#include "txn/admin/shown.h"

enum {
    CATALOG_GROUP = 1,
    LATE_PERIODS = 3, /* a schedule is late after so many of its periods, plus LATE_SLACK_S */
    LATE_SLACK_S = 30
};

/* Schedules and standbys wait by design, and so does a job that has set its next start. A job that
 * has a runner and waits for nothing is in the middle of a long step. */
static bool may_be_stalled(const struct job *job, tstamp now)
{
    if (job_ended(job))
        return false;
    if (job->state == JOB_PAUSED)
        return true;
    if (strcmp(job->kind, "backup schedule") == 0 || strcmp(job->kind, "standby") == 0 ||
        job->not_before > now)
        return false;
    return job->waits_for[0] != '\0' || job->lease < now;
}

/* A job that fails for one reason after another has not advanced, so waits_for does not count. */
static uint64_t progress_of(const struct job *job)
{
    return XXH64(job->at.ptr, job->at.len, job->n_done + (uint64_t)job->not_before + job->state);
}

static int64_t unchanged_since(const struct job_watch *w, const struct watched_job *now)
{
    for (size_t i = 0; i < w->n; i++)
        if (w->items[i].id == now->id && w->items[i].progress == now->progress)
            return w->items[i].unchanged_since_mono;
    return now->unchanged_since_mono;
}

static void find_stalled(struct job_watch *w, const struct job *jobs, size_t n, tstamp now,
                         struct job_findings *out)
{
    struct job_watch next = {0};
    int64_t mono = mono_now();

    for (const struct job *job = jobs; job < jobs + n; job++) {
        struct watched_job watched = {job->id, progress_of(job), mono};
        int64_t stalled_ns;

        if (!may_be_stalled(job, now))
            continue;
        watched.unchanged_since_mono = unchanged_since(w, &watched);
        *ARRAY_PUSH(&next) = watched;
        /* In whole seconds, so that a round that runs slightly early does not miss a threshold. */
        stalled_ns = (mono - watched.unchanged_since_mono + NS_PER_S / 2) / NS_PER_S * NS_PER_S;
        if (stalled_ns > out->stalled_ns) {
            out->stalled = job;
            out->stalled_ns = stalled_ns;
        }
    }
    ARRAY_FINI(w);
    *w = next;
}

static enum status read_jobs(struct job_watch *w, struct txn_space *space,
                             const struct txn_patience *how, struct arena *mem,
                             struct job_findings *out, struct err *err)
{
    const struct txn_options options = {
        .mode = TXN_READ_ONLY, .deadline_mono_ns = how->deadline_mono_ns, .cancel = how->cancel};
    tstamp now = txn_now(space);
    struct protection oldest;
    struct txn *t = NULL;
    struct job *jobs;
    enum status st;
    size_t n;

    TRY(txn_begin(space, &options, &t, err));
    TRY(jobs_list(t, TXN_LOCK_NONE, mem, &jobs, &n, err));
    TRY(protections_oldest(t, mem, &oldest, err));
    if (n > 0)
        find_stalled(w, jobs, n, now, out);
    out->protected_age_ns = oldest.ts < now ? now - oldest.ts : 0;
out:
    if (t != NULL)
        txn_free(t);
    return st;
}

static void find_late_schedules(struct backups *backups, const struct txn_patience *how,
                                struct arena *mem, struct job_findings *out)
{
    struct backup_schedule_status *all;
    struct err err;
    size_t n;

    if (destinations_count(backups_destinations(backups)) == 0 ||
        backup_schedules_list(backups, how, mem, &all, &n, &err) != ST_OK)
        return;
    for (size_t i = 0; i < n; i++) {
        if (all[i].lag_ns <=
            LATE_PERIODS * all[i].schedule.every_ns + LATE_SLACK_S * (int64_t)NS_PER_S)
            continue;
        out->late = &all[i];
        out->n_late++;
    }
}

void job_watch_look(struct job_watch *w, const struct cluster_info *info, struct backups *backups,
                    const struct txn_patience *how, struct arena *mem, struct job_findings *out)
{
    struct group *catalog = store_group(info->store, CATALOG_GROUP);
    struct err err;

    *out = (struct job_findings){0};
    if (!group_is_member(catalog))
        ARRAY_FINI(w);
    else if (read_jobs(w, info->space, how, mem, out, &err) == ST_OK)
        find_late_schedules(backups, how, mem, out);
    else
        return;
    job_findings_publish(out, info->metrics);
    if (group_leader(catalog) != info->options->node)
        *out = (struct job_findings){0};
}

void job_watch_fini(struct job_watch *w)
{
    ARRAY_FINI(w);
}

void job_findings_publish(const struct job_findings *f, struct metrics *m)
{
    metric_set(metrics_gauge(m, "meridian_job_stalled_ns",
                             "Longest time without progress of a job (on catalog replicas)."),
               f->stalled_ns);
    metric_set(metrics_gauge(m, "meridian_backup_schedules_late",
                             "Schedules that have missed three backups (on catalog replicas)."),
               f->n_late);
    metric_set(metrics_gauge(m, "meridian_protected_timestamp_age_ns",
                             "Age of the oldest protected timestamp (on catalog replicas)."),
               f->protected_age_ns);
}
