/* The two jobs: one restores the first state, the other follows the backups until a promotion. */
#include <stdio.h>

#include "base/check.h"
#include "base/clock.h"
#include "base/mutant.h"
#include "recovery/format/fence.h"
#include "sql/recovery/cluster_restore/restore_int.h"
#include "sql/recovery/cluster_restore/switch_back.h"
#include "txn/admin/shown.h"

enum {
    LIST_EVERY_MS = 1000,
    RETRY_EVERY_MS = 5000, /* after an error of the destination or of a backup */
    PROMOTION_POLL_MS = 200
};

static enum status coordinate(struct cluster_restore *r, struct job_task *task,
                              enum status (*work)(struct coordinator *c, struct err *err),
                              struct err *err)
{
    struct coordinator c = {.r = r, .task = task, .how = {.cancel = job_task_stop_flag(task)}};
    enum status st;

    arena_init(&c.mem, 0);
    c.view.mem = &c.mem;
    TRY(coordinator_refresh(&c, err));
    TRY(work(&c, err));
out:
    round_reader_close(&c.reader);
    arena_fini(&c.mem);
    if (st == ST_REJECT && restore_error_is_local(err))
        st = err->st = ST_RETRY;
    return st;
}

static enum status restore(struct coordinator *c, struct err *err)
{
    const struct restore_state *state = &c->view.state;
    char time[BACKUP_TIME_TEXT];
    enum status st = ST_OK;

    if (state->applied != 0) /* an earlier attempt has finished */
        return ST_OK;
    if (state->round.phase == ROUND_NONE)
        TRY(round_begin(c, ROUND_COMPARE, state->requested, err));
    TRY(round_finish(c, err));
    log_event(c->r->o.log, LOG_INFO, "restore.finished", "source=%s restored_to=\"%s\" keys=%llu",
              state->source, backup_time_text(state->requested, time),
              (unsigned long long)c->n_keys);
out:
    return st;
}

/* The standby */

static enum status source_folder(const struct coordinator *c, struct backup_folder *out,
                                 struct err *err)
{
    *out = (struct backup_folder){.cluster_id = c->view.state.source, .cancel = c->how.cancel};
    return destinations_find(c->r->o.destinations, c->view.state.destination, &out->destination,
                             err);
}

enum status restore_check_successor(const struct cluster_restore *r,
                                    const struct backup_folder *source, struct arena *mem,
                                    tstamp *out_end, struct err *err)
{
    struct backup_fence fence;

    if (!fence_names_other(r, source, mem, &fence) || MUTATED(standby_ignores_successor))
        return ST_OK;
    *out_end = fence.restored_to;
    (void)err_set(err, ST_REJECT, SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE,
                  "cluster \"%s\" has taken over from the source of this standby", fence.successor);
    return err_hint(err,
                    "Make a new standby of that cluster. If it is lost without a backup, "
                    "delete the file \"%s/fence\" and promote this one.",
                    source->cluster_id);
}

enum status restore_refuse_outdated(const struct switch_back *back, struct err *err)
{
    (void)err_set(err, ST_REJECT, SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE,
                  "cluster \"%s\" has taken over from the source of this standby, which has no "
                  "backup since it switched back",
                  back->successor);
    (void)err_detail(err, "The file \"%s/fence\" says so.", back->successor_id);
    return err_hint(err,
                    "Take a backup of the source. If it is lost, restore a new cluster WITH "
                    "(cluster = '%s').",
                    back->successor_id);
}

/* Comparing all rows is expensive, so each full backup gets one try. */
static bool may_pass_damage(struct coordinator *c, const struct backup_listing *listing)
{
    for (size_t i = listing->n_entries; c->unreadable && i-- > 0;) {
        const struct backup_entry *e = &listing->entries[i];

        if (e->to <= c->view.state.applied || e->to <= c->tried_full)
            break;
        if (e->kind == BACKUP_FULL) {
            c->tried_full = e->to;
            return true;
        }
    }
    return false;
}

/* Returns the end of the middle one of the backups that may be intact, or `applied`. */
static tstamp halfway_to_damage(const struct coordinator *c, const struct backup_chain *changes)
{
    size_t n = 0;

    while (n < changes->n_entries && changes->entries[n]->to < c->damaged_by)
        n++;
    return n > 0 ? changes->entries[n / 2]->to : c->view.state.applied;
}

/* Sets *out_to to the newest timestamp that can be applied, which may be the applied one. Sets
 * *out_gap if later backups lie beyond a missing one, or belong to a source that was replaced. */
static enum status find_newest(struct coordinator *c, enum round_method *out_method, tstamp *out_to,
                               struct err *out_gap, struct err *err)
{
    tstamp applied = c->view.state.applied, newest, end = TSTAMP_MAX;
    struct backup_folder folder;
    struct backup_listing listing;
    struct backup_chain changes;
    struct switch_back back;
    enum status st;

    TRY(source_folder(c, &folder, err));
    TRY(backup_list(&folder, &c->mem, &listing, err));
    if (listing.n_entries == 0)
        return err_set(err, ST_REJECT, SQLSTATE_UNDEFINED_OBJECT,
                       "destination \"%s\" holds no backups of cluster %s",
                       c->view.state.destination, folder.cluster_id);
    TRY(backup_chain_between(&listing, applied, BACKUP_NEWEST, &c->mem, &changes, err));
    newest = listing.n_intervals > 0 ? listing.intervals[listing.n_intervals - 1].to : 0;
    *out_method = ROUND_CHANGES;
    *out_to = changes.n_entries > 0 ? changes.to : applied;
    /* Only a full backup leads past a gap. An incremental one may yet close it, unless this is the
     * last look. */
    if (c->damaged_by != 0) {
        *out_to = halfway_to_damage(c, &changes);
    } else if (may_pass_damage(c, &listing) ||
               (newest > *out_to &&
                (changes.n_entries == 0 || c->view.state.promotion == PROMOTION_REQUESTED))) {
        *out_method = ROUND_COMPARE;
        *out_to = newest;
    }
    if (newest <= *out_to)
        out_gap->st = backup_check_no_gap(&listing, *out_to, out_gap);
    if (restore_check_successor(c->r, &folder, &c->mem, &end, out_gap) == ST_OK &&
        newest > applied && switch_back_find(&folder, applied, &c->mem, &back)) {
        /* R13: the incremental backups that continue this state lead into the abandoned branch. */
        if (newest < back.at) {
            end = back.restored_to;
            (void)restore_refuse_outdated(&back, out_gap); /* the caller reports it */
        } else if (c->damaged_by != 0) {
            end = back.restored_to;
        } else {
            *out_method = ROUND_COMPARE;
            *out_to = newest;
        }
    }
    if (*out_to > end)
        *out_to = end; /* R9 */
out:
    return st;
}

static enum status catch_up(struct coordinator *c, struct err *err)
{
    enum round_method method = ROUND_CHANGES;
    struct err gap = {.st = ST_OK};
    tstamp to = 0;
    enum status st = ST_OK;

    if (c->view.state.warning[0] != '\0')
        return err_set(err, ST_RETRY, SQLSTATE_IO_ERROR, "%s", c->view.state.warning);
    if (c->view.state.round.phase != ROUND_NONE) {
        c->tried_to = c->view.state.round.to;
        TRY(round_finish(c, err));
        TRY(coordinator_refresh(c, err));
    }
    TRY(find_newest(c, &method, &to, &gap, err));
    c->tried_to = to;
    if (to > c->view.state.applied) {
        TRY(round_begin(c, method, to, err));
        TRY(round_finish(c, err));
    }
    if (gap.st != ST_OK) {
        *err = gap;
        st = gap.st;
    }
out:
    return st;
}

static enum status abandon(void *arg, struct txn *t, struct err *err)
{
    const struct coordinator *c = arg;

    return round_abandon(t, job_task_job(c->task)->id, err);
}

static enum status revert(struct coordinator *c, struct err *err)
{
    const struct cluster_restore_options *o = &c->r->o;
    struct cluster_mode mode;
    enum status st;

    TRY(cluster_mode_latest(o->cache, o->space, &c->how, &mode, err));
    ASSERT(mode.kind == CLUSTER_MODE_STANDBY);
    TRY(round_begin(c, ROUND_REVERT, mode.read_ts, err));
    TRY(round_finish(c, err));
    TRY(coordinator_refresh(c, err));
out:
    return st;
}

static enum status write_fence(struct coordinator *c, struct err *err)
{
    const struct backup_fence fence = {.at = txn_now(c->r->o.space),
                                       .restored_to = c->view.state.applied,
                                       .reason = "promote",
                                       .successor = c->r->o.cluster_name};
    struct backup_folder folder;
    enum status st = source_folder(c, &folder, err);

    return st == ST_OK ? backup_fence_write(&folder, &fence, err) : st;
}

/* `missed` says why the newest backups were not applied; its status is ST_OK if they were. */
static enum status promote(struct coordinator *c, const struct err *missed, struct err *err)
{
    char warning[sizeof missed->msg] = "", time[BACKUP_TIME_TEXT];
    struct err unfenced = *missed;
    enum status st = ST_OK;

    if (c->view.state.dirty)
        TRY(revert(c, err));
    /* A destination that has not answered is not waited for a second time. */
    if (missed->st != ST_RETRY && write_fence(c, &unfenced) == ST_OK)
        unfenced.st = ST_OK;
    if (missed->st != ST_OK || unfenced.st != ST_OK)
        (void)snprintf(warning, sizeof warning, "%s: %.170s",
                       missed->st == ST_OK    ? "the source cluster was not fenced"
                       : unfenced.st == ST_OK ? "newer backups could not be applied"
                                              : "the source cluster was not fenced, and newer "
                                                "backups may exist",
                       missed->st != ST_OK ? missed->msg : unfenced.msg);
    if (c->view.state.own_fence[0] != '\0' &&
        (missed->st == ST_RETRY ||
         rejoin_lift_fence(c->r, &c->view.state, &c->how, &unfenced) != ST_OK))
        (void)snprintf(warning + strlen(warning), sizeof warning - strlen(warning), "%s%s",
                       warning[0] != '\0' ? "; " : "", "this cluster's old fence was not deleted");
    TRY(job_task_check(c->task, err));
    TRY(publish_promotion(c, warning, err));
    log_event(c->r->o.log, warning[0] != '\0' ? LOG_WARN : LOG_INFO, "standby.promoted",
              "source=%s restored_to=\"%s\" warning=\"%s\"", c->view.state.source,
              backup_time_text(c->view.state.applied, time), warning);
out:
    return st;
}

static enum status choose_method(struct coordinator *c, tstamp to, enum round_method *out,
                                 struct err *err)
{
    tstamp applied = c->view.state.applied;
    struct backup_folder folder;
    struct backup_listing listing;
    struct backup_chain changes;
    struct err gap;
    enum status st;

    TRY(source_folder(c, &folder, err));
    TRY(backup_list(&folder, &c->mem, &listing, err));
    *out = to > applied &&
                   backup_chain_between(&listing, applied, to, &c->mem, &changes, &gap) == ST_OK
               ? ROUND_CHANGES
               : ROUND_COMPARE;
out:
    return st;
}

/* R10. No other state will do, so an error of the destination or of a backup ends the job. */
static enum status promote_as_of(struct coordinator *c, struct err *err)
{
    const struct restore_state *state = &c->view.state;
    const tstamp to = state->promote_to;
    enum round_method method = ROUND_COMPARE;
    enum status st = ST_OK;

    if (state->round.phase != ROUND_NONE &&
        (state->round.method == ROUND_REVERT || state->round.to != to)) {
        TRY(job_task_transact(c->task, abandon, c, err));
        TRY(coordinator_refresh(c, err));
    }
    if (state->round.phase == ROUND_NONE && state->applied != to) {
        TRY(choose_method(c, to, &method, err));
        TRY(round_begin(c, method, to, err));
        TRY(coordinator_refresh(c, err));
    }
    if (state->round.phase != ROUND_NONE) {
        TRY(round_finish(c, err));
        TRY(coordinator_refresh(c, err));
    }
    TRY(promote(c, &(struct err){0}, err));
out:
    return st == ST_RETRY && !restore_error_is_local(err) ? (err->st = ST_REJECT) : st;
}

/* Waits that long, or until a promotion is requested. */
static enum status idle(struct coordinator *c, int64_t ms, struct err *err)
{
    int64_t until = mono_now() + ms * NS_PER_MS;
    enum status st = ST_OK;

    while (c->view.state.promotion == PROMOTION_NONE && mono_now() < until) {
        TRY(publish_renew(c, err));
        TRY(job_task_sleep(c->task, PROMOTION_POLL_MS * (int64_t)NS_PER_MS, err));
        TRY(coordinator_refresh(c, err));
    }
out:
    return st;
}

/* Applies what is there. An error of the destination or of a backup goes to *out_missed, and
 * abandons the round. The result is an error only if the attempt must end. */
static enum status try_catch_up(struct coordinator *c, struct err *out_missed, struct err *err)
{
    enum status st = catch_up(c, err);

    err_clear(out_missed);
    c->unreadable = st == ST_REJECT && (strcmp(err->sqlstate, SQLSTATE_DATA_CORRUPTED) == 0 ||
                                        strcmp(err->sqlstate, SQLSTATE_CONFIG_FILE_ERROR) == 0);
    if (st != ST_OK) {
        *out_missed = *err;
        if (restore_error_is_local(out_missed))
            return st;
        TRY(job_task_check(c->task, err));
        round_reader_close(&c->reader);
        TRY(job_task_transact(c->task, abandon, c, err));
    }
    TRY(coordinator_refresh(c, err));
out:
    return st;
}

/* A round fails as a whole, so bisection finds how far the backups before a damaged one reach. */
static enum status apply_intact(struct coordinator *c, struct err *err)
{
    struct err missed;
    enum status st = ST_OK;

    for (bool goes_on = c->unreadable; goes_on;) {
        tstamp applied = c->view.state.applied;

        if (c->unreadable)
            c->damaged_by = c->tried_to;
        TRY(try_catch_up(c, &missed, err));
        goes_on = c->view.state.applied > applied ||
                  (c->unreadable && c->tried_to > applied && c->tried_to < c->damaged_by);
    }
out:
    return st;
}

static enum status follow(struct coordinator *c, struct err *err)
{
    struct err missed;
    bool failing = false;
    enum status st = ST_OK;

    c->n_keys = job_task_job(c->task)->n_done;
    while (c->view.state.promotion != PROMOTION_DONE) {
        bool last = c->view.state.promotion == PROMOTION_REQUESTED; /* R8 */

        if (last && c->view.state.promote_to != 0)
            return promote_as_of(c, err);
        if (last && MUTATED(promotion_skips_last_backup))
            return promote(c, &(struct err){0}, err);
        TRY(try_catch_up(c, &missed, err));
        if (last) {
            TRY(apply_intact(c, err));
            return promote(c, &missed, err);
        }
        if (missed.st != ST_OK && !failing)
            log_err(c->r->o.log, LOG_WARN, "standby.stalled", &missed);
        failing = missed.st != ST_OK;
        job_task_progress(c->task, c->n_keys, failing ? missed.msg : "the next backup");
        TRY(idle(c, failing ? RETRY_EVERY_MS : LIST_EVERY_MS, err));
    }
out:
    return st;
}

static enum status run_restore(void *arg, struct job_task *task, struct err *err)
{
    return coordinate(arg, task, restore, err);
}

static enum status run_standby(void *arg, struct job_task *task, struct err *err)
{
    return coordinate(arg, task, follow, err);
}

static enum status end_job(void *arg, const struct job *job, struct txn *t, struct err *err)
{
    (void)arg;
    return round_abandon(t, job->id, err);
}

void restore_register_jobs(struct cluster_restore *r)
{
    const struct job_kind first = {
        .name = RESTORE_JOB_KIND, .arg = r, .run = run_restore, .end = end_job};
    const struct job_kind standby = {
        .name = STANDBY_JOB_KIND, .arg = r, .run = run_standby, .end = end_job};

    jobs_register(r->o.jobs, &first);
    jobs_register(r->o.jobs, &standby);
}
