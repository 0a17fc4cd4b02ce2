/* The job that a schedule starts each hour to merge small backups and delete expired ones. */
#include <stdio.h>

#include "base/clock.h"
#include "base/text.h"
#include "recovery/backup/backups_int.h"
#include "recovery/format/retention.h"

enum {
    ARGS_FORMAT = 1,
    /* A full backup that is still unverified at this age was taken manually, or its verification
     * could not reach the destination. */
    UNVERIFIED_S = 3600
};

static const char retention_kind[] = "backup retention";
static const char verified_result[] = "verified";

const struct backup_entry *backup_newest_full(const struct backup_listing *listing)
{
    for (size_t i = listing->n_entries; i-- > 0;) {
        if (listing->entries[i].kind == BACKUP_FULL)
            return &listing->entries[i];
    }
    return NULL;
}

/* Older backups expire only once a newer full one is verified. */
static enum status verify_if_overdue(struct backups *b, struct job_task *task,
                                     const struct backup_folder *folder, tstamp now,
                                     struct arena *mem, struct err *err)
{
    struct backup_verification result;
    struct backup_listing listing;
    const struct backup_entry *full;
    enum status st;

    TRY(backup_list(folder, mem, &listing, err));
    full = backup_newest_full(&listing);
    if (full == NULL || full->verified != 0 || full->failed != 0 ||
        full->stored >= now - UNVERIFIED_S * (int64_t)NS_PER_S)
        goto out;
    TRY(backup_verify_chain(b, task, folder, full->to, &result, err));
    job_task_set_result(task, bytes_str(verified_result));
out:
    return st;
}

bool backup_retention_has_verified(const struct job *job)
{
    return strcmp(job->kind, retention_kind) == 0 && job->state == JOB_DONE &&
           bytes_eq(job->at, bytes_str(verified_result));
}

static bool is_own_region(void *arg, const char *region)
{
    const struct backups *b = arg;

    return strcmp(b->region, region) == 0;
}

/* A verification marks the damaged backup, which raises the alert and makes the schedule take a
 * full one. A full backup within the run hides those before it, so they are verified apart. */
static void report_damage(struct backups *b, struct job_task *task,
                          const struct backup_folder *folder, const struct backup_merge_result *run,
                          struct arena *mem)
{
    struct backup_verification result;
    struct backup_listing listing;
    struct err logged;

    if (backup_verify_chain(b, task, folder, run->failed_to, &result, &logged) != ST_OK ||
        backup_list(folder, mem, &listing, &logged) != ST_OK)
        return;
    for (size_t i = 0; i < listing.n_entries; i++) {
        const struct backup_entry *e = &listing.entries[i];

        if (e->kind == BACKUP_FULL && e->to > run->failed_from && e->to <= run->failed_to)
            (void)!backup_verify_chain(b, task, folder, e->to - 1, &result, &logged);
    }
}

static void report_failure(struct backups *b, struct job_task *task, const struct err *why)
{
    metric_add(b->m.failures, 1);
    log_event(b->o.log, LOG_ERROR, "backup.retention_failed", "job=%llu error=\"%s\"",
              (unsigned long long)job_task_job(task)->id, why->msg);
}

static enum status run(void *arg, struct job_task *task, struct err *err)
{
    struct backups *b = arg;
    struct backup_merge_options merge = {.may_read = is_own_region, .arg = b};
    struct rd args = rd_of(job_task_job(task)->args);
    struct backup_expire_result expired;
    struct backup_merge_result merged;
    struct backup_folder folder;
    const char *destination;
    struct arena mem;
    int64_t keep_ns;
    uint8_t format = rd_u8(&args);
    enum status st;

    arena_init(&mem, 0);
    destination = rd_text(&args, &mem);
    keep_ns = (int64_t)rd_u64(&args);
    if (format != ARGS_FORMAT || args.bad)
        TRY(backups_malformed("arguments of a retention job", err));
    backups_yield_cpu();
    TRY(backups_own_folder(b, destination, job_task_stop_flag(task), &mem, &folder, err));
    TRY(backups_now(b, &merge.now, err));
    /* Deleting comes first, because it is the only step that works on a full destination. */
    job_task_progress(task, 0, "the deletion of expired backups");
    TRY(backup_expire(&folder, merge.now, keep_ns, &expired, err));
    if (expired.n_backups + expired.n_files > 0)
        log_event(b->o.log, LOG_INFO, "backup.expired",
                  "destination=\"%s\" backups=%llu files=%llu bytes=%llu", destination,
                  (unsigned long long)expired.n_backups, (unsigned long long)expired.n_files,
                  (unsigned long long)expired.size);
    TRY(verify_if_overdue(b, task, &folder, merge.now, &mem, err));
    job_task_progress(task, expired.n_backups, "the merge of small backups");
    st = backup_merge(&folder, &merge, &merged, err);
    if (st == ST_REJECT && strcmp(err->sqlstate, SQLSTATE_DATA_CORRUPTED) == 0)
        report_damage(b, task, &folder, &merged, &mem);
    TRY(st);
    job_task_progress(task, expired.n_backups + merged.n_merged, "");
out:
    arena_fini(&mem);
    st = backups_fail_if_unreachable(st, err);
    if (st == ST_REJECT && job_task_check(task, NULL) == ST_OK)
        report_failure(b, task, err);
    return st;
}

void backup_retention_register(struct backups *b)
{
    jobs_register(b->o.jobs, &(struct job_kind){.name = retention_kind, .arg = b, .run = run});
}

enum status backup_retention_create(struct backups *b, struct txn *t, const char *destination,
                                    int64_t keep_ns, uint64_t *out_job, struct err *err)
{
    char what[DESTINATION_NAME_MAX + 32];
    struct buf args = {0};
    enum status st;

    (void)snprintf(what, sizeof what, "backups in %s", destination);
    buf_put_u8(&args, ARGS_FORMAT);
    buf_put_bytes(&args, bytes_str(destination));
    buf_put_u64(&args, (uint64_t)keep_ns);
    st = job_create(
        b->o.jobs, t,
        &(struct job_order){.kind = retention_kind, .what = what, .args = buf_bytes(&args)},
        out_job, err);
    buf_fini(&args);
    return st;
}
