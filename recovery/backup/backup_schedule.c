/*
 * The task of a schedule. It takes the frequent incremental backups itself, and starts a job for
 * everything that takes long, so that those never delay the next one: full backups, the daily
 * backup with digests, and retention. No error ends it; it reports the error and tries again.
 */
#include <stdio.h>

#include "base/audit_file.h"
#include "base/check.h"
#include "base/clock.h"
#include "recovery/backup/backup_run.h"
#include "recovery/backup/backup_schedule_row.h"
#include "recovery/backup/key_agreement.h"
#include "txn/admin/protection.h"

enum {
    SCHEDULES_PER_NODE = 1000, /* their jobs never end, so none may wait for another */
    RETRY_S = 10,              /* at most, after a failure */
    FULL_RETRY_S = 600,        /* at most, between full backups that fail or are found damaged */
    AWAIT_FULL_MS = 500,
    DIGESTS_EVERY_S = 24 * 3600,
    RETENTION_EVERY_S = 3600,
    /* Changed keys are listed for this many periods after a backup, and this long more. */
    TRACK_PERIODS = 3,
    TRACK_SLACK_S = 15
};

/* What one tick has decided. It is committed in one transaction. */
struct changes {
    tstamp protect; /* the schedule's new protected timestamp; 0: unchanged */
    bool start_backup, start_retention;
    tstamp backup_from, backup_to; /* as in backup_job_for_schedule() */
};

struct scheduler {
    struct backups *b;
    struct job_task *task;
    struct backup_schedule schedule;
    const char *owner;           /* of its protection */
    struct schedule_state saved; /* as last committed */
    struct buf checked_keys;     /* the ids of the keys that last read all manifests of the chain */
    /* Of the current tick. */
    struct arena mem;
    struct backup_folder folder;
    tstamp now;
    struct schedule_state state;
    struct changes changes;
};

static int64_t at_most(int64_t ns, int64_t limit_s)
{
    return ns < limit_s * NS_PER_S ? ns : limit_s * NS_PER_S;
}

static void set_error(char out[static SCHEDULE_ERROR_MAX], const char *text)
{
    (void)snprintf(out, SCHEDULE_ERROR_MAX, "%s", text);
}

static const char *protection_owner(const char *destination, struct arena *mem)
{
    return arena_printf(mem, "backup schedule to %s", destination);
}

/* No statement stands behind a backup of a schedule, so the schedule audits it. */
static void audit_backup(const struct scheduler *s, bool is_full)
{
    struct audit_file *file = log_audit_file(s->b->o.log);
    struct audit_record r = {.event = "backup.scheduled"};

    if (file == NULL)
        return;
    audit_put_text(&r, "destination", s->schedule.destination);
    audit_put_number(&r, "id", (int64_t)job_task_job(s->task)->id);
    audit_put_bool(&r, "full", is_full);
    (void)audit_file_write(file, &r); /* nothing refers to it */
}

/* Saving */

/* Moves the schedule's protection. It makes that of manual backups to the destination needless. */
static enum status protect(struct scheduler *s, struct txn *t, struct err *err)
{
    const char *manual = backup_chain_owner(s->schedule.destination, &s->mem);
    struct protection p = {s->owner, s->changes.protect,
                           s->now + s->schedule.every_ns +
                               PROTECTION_LIFETIME_S * (int64_t)NS_PER_S};
    enum status st;

    TRY(protection_set(t, &p, err));
    st = protection_get(t, manual, TXN_LOCK_EXCLUSIVE, &p, err);
    if (st == ST_OK)
        st = protection_release(t, manual, err);
out:
    return st == ST_NOTFOUND ? ST_OK : st;
}

static enum status write_changes(void *arg, struct txn *t, struct err *err)
{
    struct scheduler *s = arg;
    const char *destination = s->schedule.destination;
    struct schedule_state stored;
    struct buf encoded = {0};
    struct bytes checkpoint;
    enum status st;

    txn_frees_room(t);
    TRY(job_task_read_checkpoint(t, job_task_job(s->task)->id, TXN_LOCK_EXCLUSIVE, &s->mem,
                                 &checkpoint, err));
    TRY(schedule_state_decode(checkpoint, &stored, err));
    if (stored.sequence == s->state.sequence) { /* a commit with an unknown outcome succeeded */
        s->state = stored;
        goto out;
    }
    if (s->changes.protect != 0)
        TRY(protect(s, t, err));
    if (s->changes.start_backup)
        TRY(backup_job_for_schedule(s->b, t, destination, s->changes.backup_from,
                                    s->changes.backup_to, &s->state.backup.job, err));
    if (s->changes.start_retention)
        TRY(backup_retention_create(s->b, t, destination, s->schedule.keep_ns,
                                    &s->state.retention.job, err));
    schedule_state_encode(&encoded, &s->state);
    st = job_task_save(s->task, t, buf_bytes(&encoded), err);
out:
    buf_fini(&encoded);
    return st;
}

static bool has_changes(const struct scheduler *s)
{
    struct buf old = {0}, new = {0};
    bool differs;

    schedule_state_encode(&old, &s->saved);
    schedule_state_encode(&new, &s->state);
    differs = !bytes_eq(buf_bytes(&old), buf_bytes(&new));
    buf_fini(&old);
    buf_fini(&new);
    return differs || s->changes.protect != 0;
}

static enum status save(struct scheduler *s, struct err *err)
{
    enum status st;

    if (!has_changes(s))
        return ST_OK;
    s->state.sequence++;
    if (s->changes.start_backup)
        audit_backup(s, s->changes.backup_from == 0);
    TRY(job_task_transact(s->task, write_changes, s, err));
    if (s->changes.start_backup || s->changes.start_retention)
        jobs_kick(s->b->o.jobs);
    s->saved = s->state;
    s->changes = (struct changes){0};
out:
    return st;
}

/* Deciding */

/* Notices the end of a job that the schedule started. *out_done: it has succeeded. */
static enum status check_child(struct scheduler *s, struct schedule_child *child,
                               char error[static SCHEDULE_ERROR_MAX], struct job *out,
                               struct err *err)
{
    enum status st;

    *out = (struct job){0};
    if (child->job == 0)
        return ST_OK;
    st = job_get(s->b->o.jobs, child->job, s->folder.cancel, &s->mem, out, err);
    if (st == ST_NOTFOUND || (st == ST_OK && job_ended(out))) {
        child->job = 0;
        set_error(error, out->state == JOB_FAILED ? out->error.msg : "");
    }
    return st == ST_NOTFOUND ? ST_OK : st;
}

static enum status check_children(struct scheduler *s, struct err *err)
{
    struct schedule_state *state = &s->state;
    struct job job;
    enum status st;

    TRY(check_child(s, &state->backup, state->backup_error, &job, err));
    if (job.state == JOB_DONE && backup_result_of(&job).to > state->backed_up_to &&
        state->needs_full) {
        state->needs_full = false;
        state->backed_up_to = backup_result_of(&job).to;
    }
    st = check_child(s, &state->retention, state->retention_error, &job, err);
out:
    return st;
}

static void start_backup(struct scheduler *s, tstamp from, tstamp to)
{
    ASSERT(s->state.backup.job == 0); /* long backups run one at a time */
    s->changes.start_backup = true;
    s->changes.backup_from = from;
    s->changes.backup_to = to;
    s->state.backup.started = s->now;
}

/* There is no backup to continue. */
static void await_full(struct scheduler *s)
{
    s->state.needs_full = true;
    if (s->state.backup.job != 0 ||
        s->now < s->state.backup.started + at_most(s->schedule.every_ns, RETRY_S))
        return;
    start_backup(s, 0, 0);
    s->changes.protect = s->now;
}

static bool is_full_due(const struct scheduler *s, const struct backup_listing *listing)
{
    const struct backup_entry *full = backup_newest_full(listing);
    bool damaged = false;

    for (size_t i = 0; i < listing->n_entries; i++) {
        const struct backup_entry *entry = &listing->entries[i];

        damaged |= entry->failed != 0 && (entry == full || entry->to > full->to);
    }
    if (s->state.backup_error[0] != '\0' || damaged) {
        if (s->now < s->state.backup.started + at_most(s->schedule.full_every_ns, FULL_RETRY_S))
            return false;
    }
    return damaged || full->to + s->schedule.full_every_ns <= s->now;
}

/* Decides which long backup, if any, starts after the incremental one that began at `from`. */
static void plan_long_backup(struct scheduler *s, const struct backup_listing *listing, tstamp from)
{
    int64_t digests_every = at_most(s->schedule.full_every_ns, DIGESTS_EVERY_S);

    if (s->state.digested == 0) /* halfway between two full backups */
        s->state.digested = s->now - digests_every / 2;
    if (s->state.backup.job != 0)
        return;
    if (is_full_due(s, listing)) {
        start_backup(s, 0, s->state.backed_up_to);
    } else if (s->state.digested + digests_every <= s->now) {
        /* It contains the backup that was just taken, so chains prefer it. */
        start_backup(s, from, 0);
        s->state.digested = s->now;
    }
}

static void plan_retention(struct scheduler *s)
{
    int64_t period = at_most(s->schedule.keep_ns, RETENTION_EVERY_S);
    struct schedule_child *retention = &s->state.retention;

    if (retention->started == 0)
        retention->started = s->now;
    if (retention->job != 0 || s->now < retention->started + period)
        return;
    s->changes.start_retention = true;
    retention->started = s->now;
}

/* Running */

static enum status take_incremental(struct scheduler *s, tstamp from, struct err *err)
{
    const struct backup_run_options o = {.folder = &s->folder,
                                         .task = s->task,
                                         .from = from,
                                         .to = s->now,
                                         .urgent = true,
                                         .track_ns = TRACK_PERIODS * s->schedule.every_ns +
                                                     TRACK_SLACK_S * (int64_t)NS_PER_S};
    enum status st;

    ASSERT(from != 0);
    audit_backup(s, false);
    st = backup_run_once(s->b, &o, err);
    if (backup_is_too_long(st, err))
        st = backup_run_in_parts(s->b, &o, err);
    if (st == ST_OK)
        s->state.backed_up_to = s->changes.protect = o.to;
    return st;
}

/* A manual full backup leaves a gap before it, unless a schedule runs. Closes the gaps before
 * `until`, the newest first, as far back as the history and sound backups reach. */
static enum status close_gaps(struct scheduler *s, const struct backup_listing *listing,
                              tstamp until, struct err *err)
{
    enum status st = ST_OK;

    for (size_t i = listing->n_intervals - 1; i > 0; i--) {
        struct backup_run_options o = {
            .folder = &s->folder, .task = s->task, .to = listing->intervals[i].from};
        const struct backup_base base = {listing->intervals[i - 1].to, .avoids_damage = true};
        struct backup_listing unused;

        if (o.to > until)
            continue;
        TRY(backup_run_plan(s->b, &s->folder, base, &s->mem, &unused, &o.from, err));
        if (o.from != base.preferred)
            break;
        TRY(backup_run_once(s->b, &o, err));
        audit_backup(s, false);
    }
out:
    return st == ST_REJECT ? ST_OK : st;
}

/* BK11: the newest manifest does not prove that the key of the older ones is still there. So all
 * are read again whenever the key file has changed. */
static enum status plan(struct scheduler *s, struct backup_listing *out_listing, tstamp *out_from,
                        struct err *err)
{
    tstamp preferred = s->state.needs_full ? TSTAMP_MAX : s->state.backed_up_to;
    struct buf keys = {0};
    bool read_all;
    enum status st;

    key_agreement_describe(s->folder.destination, &keys);
    read_all = !s->state.needs_full && !bytes_eq(buf_bytes(&keys), buf_bytes(&s->checked_keys));
    TRY(backup_run_plan(s->b, &s->folder,
                        (struct backup_base){.preferred = preferred,
                                             .read_from = read_all ? 0 : preferred,
                                             .avoids_damage = true},
                        &s->mem, out_listing, out_from, err));
    if (read_all && *out_from != 0)
        buf_assign(&s->checked_keys, buf_bytes(&keys));
out:
    buf_fini(&keys);
    return st;
}

/* Does what is due. Its decisions are left in s->state and s->changes, also after an error. */
static enum status tick(struct scheduler *s, struct err *err)
{
    struct backup_listing listing;
    tstamp from;
    enum status st;

    TRY(backups_own_folder(s->b, s->schedule.destination, job_task_stop_flag(s->task), &s->mem,
                           &s->folder, err));
    TRY(backups_now(s->b, &s->now, err));
    TRY(check_children(s, err));
    plan_retention(s);
    TRY(plan(s, &listing, &from, err));
    if (from == 0 || s->state.needs_full) {
        await_full(s);
        return ST_OK;
    }
    if (from != s->state.backed_up_to) { /* it continues a backup that it did not take */
        TRY(close_gaps(s, &listing, from, err));
        s->state.backed_up_to = s->changes.protect = from;
        TRY(save(s, err));
    }
    TRY(backups_now(s->b, &s->now, err));
    if (s->now < from + s->schedule.every_ns)
        return ST_OK;
    st = take_incremental(s, from, err);
    if (st == ST_OK)
        plan_long_backup(s, &listing, from);
    if (backup_history_is_gone(st, err)) {
        log_event(s->b->o.log, LOG_WARN, "backup.history_lost", "destination=\"%s\" error=\"%s\"",
                  s->schedule.destination, err->msg);
        await_full(s);
        st = ST_OK;
    }
out:
    return st;
}

static void note_outcome(struct scheduler *s, enum status st, const struct err *err)
{
    bool was_failing = s->state.error[0] != '\0';

    set_error(s->state.error, st == ST_OK ? "" : err->msg);
    metric_add(s->b->m.failures, st != ST_OK);
    if (st != ST_OK && !was_failing)
        log_event(s->b->o.log, LOG_ERROR, "backup.failed",
                  "destination=\"%s\" job=%llu error=\"%s\"", s->schedule.destination,
                  (unsigned long long)job_task_job(s->task)->id, err->msg);
    else if (st == ST_OK && was_failing)
        log_event(s->b->o.log, LOG_INFO, "backup.resumed", "destination=\"%s\"",
                  s->schedule.destination);
}

/* Shows the state in SHOW JOBS, and returns the time until the next tick. */
static int64_t report_and_get_pause(struct scheduler *s)
{
    const struct schedule_state *state = &s->saved;
    const char *error = schedule_state_error(state);
    const char *awaited = state->needs_full ? "a full backup" : "the time of the next backup";
    tstamp now;

    job_task_progress(s->task, 0, error[0] != '\0' ? error : awaited);
    if (state->error[0] != '\0' || backups_now(s->b, &now, NULL) != ST_OK)
        return at_most(s->schedule.every_ns, RETRY_S);
    if (state->needs_full)
        return AWAIT_FULL_MS * (int64_t)NS_PER_MS;
    return state->backed_up_to + s->schedule.every_ns - now;
}

static enum status run(void *arg, struct job_task *task, struct err *err)
{
    struct scheduler s = {.b = arg, .task = task};
    struct arena mem;
    enum status st;

    arena_init(&mem, 0);
    arena_init(&s.mem, 0);
    TRY(backup_schedule_decode(job_task_job(task)->args, &mem, &s.schedule, err));
    TRY(schedule_state_decode(job_task_checkpoint(task), &s.saved, err));
    s.owner = protection_owner(s.schedule.destination, &mem);
    for (;;) {
        enum status outcome;
        struct err why;

        arena_reset(&s.mem);
        s.state = s.saved;
        outcome = tick(&s, &why);
        TRY(job_task_check(task, err));
        note_outcome(&s, outcome, &why);
        if (save(&s, err) != ST_OK) /* the next attempt reads what was committed */
            TRY(err->st = ST_RETRY);
        TRY(job_task_sleep(task, report_and_get_pause(&s), err));
    }
out:
    buf_fini(&s.checked_keys);
    arena_fini(&s.mem);
    arena_fini(&mem);
    return st;
}

static enum status end(void *arg, const struct job *job, struct txn *t, struct err *err)
{
    struct backup_schedule schedule;
    struct arena mem;
    enum status st = ST_OK;

    (void)arg;
    arena_init(&mem, 0);
    if (backup_schedule_decode(job->args, &mem, &schedule, NULL) == ST_OK)
        st = protection_release(t, protection_owner(schedule.destination, &mem), err);
    arena_fini(&mem);
    return st;
}

void backup_schedule_register(struct backups *b)
{
    jobs_register(b->o.jobs, &(struct job_kind){.name = BACKUP_SCHEDULE_KIND,
                                                .arg = b,
                                                .run = run,
                                                .end = end,
                                                .tasks_max = SCHEDULES_PER_NODE});
}
