/*
 * The job behind BACKUP. It protects its history, fixes its interval in a checkpoint, stores each
 * finished piece, and writes the manifest last.
 */
#include "base/check.h"
#include "base/clock.h"
#include "base/mutant.h"
#include "base/text.h"
#include "recovery/backup/backup_pieces.h"
#include "recovery/backup/backup_run.h"
#include "recovery/backup/backup_scope.h"
#include "recovery/backup/backup_survey.h"
#include "recovery/format/database_folder.h"
#include "txn/admin/protection.h"

enum { ARGS_FORMAT = 1, DIGESTS_EVERY_S = 24 * 3600 };

static const char backup_kind[] = "backup";

struct job_args {
    struct backup_order order;
    /* A schedule ordered it: it is verified afterwards, and the schedule protects the history that
     * later backups need. */
    bool scheduled;
    tstamp from; /* chosen by the schedule; 0: by the job */
};

/* The job's checkpoint. */
struct plan {
    uint64_t number; /* from 1; 0: there is none yet */
    tstamp from, to;
    bool digests;
    bool publishing; /* a manifest may exist, so the files must stay */
};

struct attempt {
    struct backups *b;
    struct job_task *task;
    struct arena mem;
    struct job_args args;
    struct backup_folder folder;
    struct plan plan;
    tstamp protected_ts; /* for save_protection() */
    struct bytes piece;  /* for save_piece() */
    uint64_t n_pieces;
};

/* Encodings */

static void encode_args(struct buf *out, const struct job_args *args)
{
    buf_put_u8(out, ARGS_FORMAT);
    buf_put_bytes(out, bytes_str(args->order.destination));
    buf_put_u8(out, args->order.full);
    buf_put_u64(out, (uint64_t)args->order.as_of);
    buf_put_u8(out, (uint8_t)args->order.digests);
    buf_put_u8(out, args->scheduled);
    buf_put_u64(out, (uint64_t)args->from);
    if (args->order.database != 0)
        buf_put_varint(out, args->order.database);
}

static bool decode_args(struct bytes encoded, struct arena *mem, struct job_args *out)
{
    struct rd in = rd_of(encoded);
    uint8_t format = rd_u8(&in);

    out->order.destination = rd_text(&in, mem);
    out->order.full = rd_u8(&in) != 0;
    out->order.as_of = (tstamp)rd_u64(&in);
    out->order.digests = rd_u8(&in);
    out->scheduled = rd_u8(&in) != 0;
    out->from = (tstamp)rd_u64(&in);
    out->order.database = rd_left(&in) > 0 ? (uint32_t)rd_varint(&in) : 0;
    return format == ARGS_FORMAT && !in.bad;
}

static struct plan decode_plan(struct bytes encoded)
{
    struct plan plan = {0};
    struct rd in;

    if (encoded.len == 0)
        return plan;
    in = rd_of(encoded);
    plan.number = rd_varint(&in);
    plan.from = (tstamp)rd_u64(&in);
    plan.to = (tstamp)rd_u64(&in);
    plan.digests = rd_u8(&in) != 0;
    plan.publishing = rd_u8(&in) != 0;
    return plan;
}

static enum status save_plan(void *arg, struct txn *t, struct err *err)
{
    struct attempt *a = arg;
    struct buf encoded = {0};
    enum status st;

    buf_put_varint(&encoded, a->plan.number);
    buf_put_u64(&encoded, (uint64_t)a->plan.from);
    buf_put_u64(&encoded, (uint64_t)a->plan.to);
    buf_put_u8(&encoded, a->plan.digests);
    buf_put_u8(&encoded, a->plan.publishing);
    txn_frees_room(t);
    st = job_task_save(a->task, t, buf_bytes(&encoded), err);
    buf_fini(&encoded);
    return st;
}

static void set_result(struct job_task *task, const struct backup_result *result)
{
    struct buf encoded = {0};

    buf_put_u64(&encoded, (uint64_t)result->from);
    buf_put_u64(&encoded, (uint64_t)result->to);
    buf_put_varint(&encoded, result->totals.n_files);
    buf_put_varint(&encoded, result->totals.size);
    buf_put_varint(&encoded, result->totals.raw_bytes);
    buf_put_varint(&encoded, result->totals.n_records);
    job_task_set_result(task, buf_bytes(&encoded));
    job_task_progress(task, result->totals.n_records, "");
    buf_fini(&encoded);
}

struct backup_result backup_result_of(const struct job *job)
{
    struct rd in = rd_of(job->at);
    struct backup_result result;

    result.from = (tstamp)rd_u64(&in);
    result.to = (tstamp)rd_u64(&in);
    result.kind = result.from == 0 ? BACKUP_FULL : BACKUP_INCREMENTAL;
    result.totals.n_files = rd_varint(&in);
    result.totals.size = rd_varint(&in);
    result.totals.raw_bytes = rd_varint(&in);
    result.totals.n_records = rd_varint(&in);
    return result;
}

/* Protections */

const char *backup_chain_owner(const char *destination, struct arena *mem)
{
    return arena_printf(mem, "next backup to %s", destination);
}

/* Returns the destination, and the database if there is only one. */
static const char *chain_name(const struct backup_order *order, struct arena *mem)
{
    return order->database == 0
               ? order->destination
               : arena_printf(mem, "%s of database %u", order->destination, order->database);
}

static const char *job_owner(uint64_t job, struct arena *mem)
{
    return arena_printf(mem, "backup job %llu", (unsigned long long)job);
}

static enum status protect(struct txn *t, const char *owner, tstamp ts, struct err *err)
{
    tstamp expires = txn_id_of(t).start + PROTECTION_LIFETIME_S * (int64_t)NS_PER_S;

    return protection_set(t, &(struct protection){owner, ts, expires}, err);
}

static enum status save_protection(void *arg, struct txn *t, struct err *err)
{
    struct attempt *a = arg;

    return protect(t, job_owner(job_task_job(a->task)->id, &a->mem), a->protected_ts, err);
}

/* Keeps the history after `to` for the next incremental backup, unless a newer one has ended. */
static enum status protect_chain(struct txn *t, const char *owner, tstamp to, struct err *err)
{
    struct protection current;
    enum status st = protection_get(t, owner, TXN_LOCK_EXCLUSIVE, &current, err);

    if (st == ST_NOTFOUND || (st == ST_OK && current.ts < to))
        return protect(t, owner, to, err);
    return st;
}

/* Planning */

/* Finds out whether an incremental backup of the last day has digests. */
static enum status has_recent_digests(struct attempt *a, const struct backup_listing *listing,
                                      tstamp now, bool *out, struct err *err)
{
    struct backup_manifest m;
    struct arena mem;
    enum status st = ST_OK;

    *out = false;
    arena_init(&mem, 0);
    for (size_t i = listing->n_entries; i-- > 0 && !*out;) {
        const struct backup_entry *entry = &listing->entries[i];

        if (entry->to < now - DIGESTS_EVERY_S * (int64_t)NS_PER_S)
            break;
        if (entry->kind != BACKUP_INCREMENTAL || entry->superseded)
            continue;
        arena_reset(&mem);
        st = backup_manifest_load(&a->folder, entry->name, &mem, &m, err);
        *out = st == ST_OK && m.n_digests > 0;
        TRY(st == ST_RETRY ? st : ST_OK); /* finding a damaged manifest is left to VERIFY */
    }
out:
    arena_fini(&mem);
    return st;
}

static enum status make_plan(struct attempt *a, bool full, struct err *err)
{
    const struct backup_order *order = &a->args.order;
    struct plan plan = {.number = a->plan.number + 1};
    struct backup_listing listing;
    bool digested = false;
    tstamp preferred = full ? TSTAMP_MAX : a->args.from, now;
    enum status st;

    TRY(backup_run_plan(a->b, &a->folder,
                        (struct backup_base){.preferred = preferred, .read_from = preferred},
                        &a->mem, &listing, &plan.from, err));
    TRY(backups_now(a->b, &now, err));
    a->protected_ts = order->as_of != 0 ? order->as_of : now;
    if (full || plan.from >= a->protected_ts)
        plan.from = 0;
    if (plan.from != 0)
        a->protected_ts = plan.from;
    TRY(job_task_transact(a->task, save_protection, a, err));
    /* A store that has not seen the protection collects only below the time of its read, which is
     * before that commit. So `to` is chosen after it. */
    plan.to = order->as_of;
    if (plan.to == 0)
        TRY(backups_now(a->b, &plan.to, err));
    if (plan.from != 0 && order->database != 0)
        TRY(backup_scope_check_base(a->b, &a->folder, plan.to, &plan.from, err));
    if (plan.from != 0 && order->digests == BACKUP_DIGESTS_DAILY)
        TRY(has_recent_digests(a, &listing, now, &digested, err));
    plan.digests = order->digests != BACKUP_DIGESTS_NEVER && !digested;
    ASSERT(plan.from == 0 || plan.from == a->protected_ts); /* BK2 */
    ASSERT(!full || plan.from == 0);                        /* BK1 */
    a->plan = plan;
    st = job_task_transact(a->task, save_plan, a, err);
out:
    return st;
}

/* Running */

static enum status save_piece(void *arg, struct txn *t, struct err *err)
{
    struct attempt *a = arg;
    const struct backup_piece_id id = {job_task_job(a->task)->id, a->plan.number,
                                       job_task_attempt(a->task), a->n_pieces};

    return backup_piece_store(t, &id, a->piece, err);
}

static enum status on_piece(void *arg, struct bytes piece, struct err *err)
{
    struct attempt *a = arg;

    a->piece = piece;
    a->n_pieces++;
    return job_task_transact(a->task, save_piece, a, err);
}

static enum status carry_out_plan(struct attempt *a, struct backup_result *out, struct err *err)
{
    struct backup_run *run = backup_run_new(a->b, &(struct backup_run_options){
                                                      .folder = &a->folder,
                                                      .task = a->task,
                                                      .from = a->plan.from,
                                                      .to = a->plan.to,
                                                      .digests = a->plan.digests,
                                                      .on_piece = on_piece,
                                                      .arg = a,
                                                      .reports_progress = true,
                                                  });
    enum status st;

    ASSERT(a->plan.number != 0); /* BK2: planning has protected the history */
    TRY(backup_pieces_load(a->b, a->task, a->plan.number, backup_run_adopt, run, err));
    TRY(backup_run_collect(run, err));
    a->plan.publishing = true;
    TRY(job_task_transact(a->task, save_plan, a, err));
    st = backup_run_publish(run, out, err);
out:
    backup_run_free(run);
    return st;
}

/* The parts end just before the plan does. The rest is the job's own backup, with its digests. */
static enum status take_in_parts(struct attempt *a, struct backup_result *out, struct err *err)
{
    const struct backup_run_options parts = {
        .folder = &a->folder, .task = a->task, .from = a->plan.from, .to = a->plan.to - NS_PER_US};
    enum status st;

    TRY(backup_run_in_parts(a->b, &parts, err));
    a->args.from = parts.to;
    TRY(make_plan(a, false, err));
    st = carry_out_plan(a, out, err);
out:
    return st;
}

static enum status take_backup(struct attempt *a, struct backup_result *out, struct err *err)
{
    enum status st;

    if (!decode_args(job_task_job(a->task)->args, &a->mem, &a->args))
        return backups_malformed("arguments of a backup job", err);
    TRY(backups_own_folder(a->b, a->args.order.destination, job_task_stop_flag(a->task), &a->mem,
                           &a->folder, err));
    a->folder.cluster_id =
        database_folder_name(a->folder.cluster_id, a->args.order.database, &a->mem);
    if (a->plan.number == 0)
        TRY(make_plan(a, a->args.order.full, err));
    st = carry_out_plan(a, out, err);
    if (backup_is_too_long(st, err) && a->plan.from != 0)
        st = take_in_parts(a, out, err);
    if (!backup_history_is_gone(st, err) || a->plan.from == 0 || a->plan.publishing)
        return st;
    log_event(a->b->o.log, LOG_WARN, "backup.history_lost", "destination=\"%s\" error=\"%s\"",
              a->args.order.destination, err->msg);
    TRY(make_plan(a, true, err));
    st = carry_out_plan(a, out, err);
out:
    return st;
}

/* The mistake of a database's owner is no reason to alert the operator. */
static bool is_bad_time(const struct attempt *a, const struct err *why)
{
    return a->args.order.database != 0 && a->args.order.as_of != 0 &&
           (strcmp(why->sqlstate, SQLSTATE_SNAPSHOT_TOO_OLD) == 0 ||
            strcmp(why->sqlstate, SQLSTATE_INVALID_CATALOG_NAME) == 0);
}

static enum status run(void *arg, struct job_task *task, struct err *err)
{
    struct attempt a = {.b = arg, .task = task, .plan = decode_plan(job_task_checkpoint(task))};
    struct backup_result result = {0};
    enum status st;

    arena_init(&a.mem, 0);
    st = backups_fail_if_unreachable(take_backup(&a, &result, err), err);
    if (st == ST_OK) {
        set_result(task, &result);
        log_event(a.b->o.log, LOG_INFO, "backup.completed",
                  "destination=\"%s\" kind=%s from=%lld to=%lld files=%llu bytes=%llu",
                  a.args.order.destination, backup_kind_name(result.kind), (long long)result.from,
                  (long long)result.to, (unsigned long long)result.totals.n_files,
                  (unsigned long long)result.totals.size);
    } else if (st == ST_REJECT && job_task_check(task, NULL) == ST_OK && !is_bad_time(&a, err)) {
        metric_add(a.b->m.failures, 1);
        log_event(a.b->o.log, LOG_ERROR, "backup.failed",
                  "destination=\"%s\" job=%llu error=\"%s\"", a.args.order.destination,
                  (unsigned long long)job_task_job(task)->id, err->msg);
    }
    arena_fini(&a.mem);
    return st;
}

static enum status end(void *arg, const struct job *job, struct txn *t, struct err *err)
{
    struct backups *b = arg;
    struct backup_cleanup cleanup = {.job = job->id};
    struct backup_folder folder;
    struct bytes checkpoint;
    struct job_args args;
    struct plan plan;
    struct arena mem;
    uint64_t verification;
    enum status st;

    arena_init(&mem, 0);
    (void)decode_args(job->args, &mem, &args); /* malformed ones have failed the job */
    TRY(job_task_read_checkpoint(t, job->id, TXN_LOCK_EXCLUSIVE, &mem, &checkpoint, err));
    plan = decode_plan(checkpoint);
    ASSERT(job_ended(job));
    cleanup.destination = args.order.destination;
    cleanup.database = args.order.database;
    cleanup.kept_plan = plan.publishing ? plan.number : 0;
    TRY(backup_pieces_end(b, t, &cleanup, err));
    TRY(protection_release(t, job_owner(job->id, &mem), err));
    if (job->state != JOB_DONE || MUTATED(backup_end_unprotected))
        goto out;
    if (!args.scheduled) {
        st =
            protect_chain(t, backup_chain_owner(chain_name(&args.order, &mem), &mem), plan.to, err);
        goto out;
    }
    TRY(backups_own_folder(b, args.order.destination, NULL, &mem, &folder, err));
    st = backup_verify_create(b, t, &folder, plan.to, &verification, err);
out:
    arena_fini(&mem);
    return st;
}

/* The owners of databases must not keep the cluster's backup waiting for a thread. */
static bool is_of_cluster(const struct job *job)
{
    return backup_job_database(job->kind, job->args) == 0;
}

void backup_job_register(struct backups *b)
{
    jobs_register(
        b->o.jobs,
        &(struct job_kind){
            .name = backup_kind, .arg = b, .run = run, .end = end, .uses_reserve = is_of_cluster});
}

/* Creating */

struct creation {
    struct backups *b;
    struct job_args args;
    uint64_t job;
};

/* Backups to a destination take turns, and verifications share threads. So the owner of a database
 * must not fill their queues. */
enum status backups_check_share(struct txn *t, uint32_t database, const char *noun,
                                uint32_t (*database_of)(const char *kind, struct bytes args),
                                struct err *err)
{
    enum { JOBS_PER_DATABASE_MAX = 2 };
    struct arena mem;
    struct job *jobs;
    size_t n = 0, n_own = 0;
    enum status st;

    arena_init(&mem, 0);
    st = jobs_list(t, TXN_LOCK_SHARED, &mem, &jobs, &n, err);
    for (size_t i = 0; st == ST_OK && i < n; i++)
        n_own += !job_ended(&jobs[i]) && database_of(jobs[i].kind, jobs[i].args) == database;
    arena_fini(&mem);
    if (n_own < JOBS_PER_DATABASE_MAX)
        return st;
    (void)err_set(err, ST_REJECT, SQLSTATE_CONFIGURATION_LIMIT_EXCEEDED,
                  "%zu %s of this database are already running or waiting", n_own, noun);
    return err_hint(err, "Wait for one to end, or cancel it. See SHOW JOBS.");
}

static enum status create(struct txn *t, void *arg, struct err *err)
{
    struct creation *c = arg;
    tstamp needed = c->args.from != 0 ? c->args.from : c->args.order.as_of;
    struct job_order order = {.kind = backup_kind};
    struct buf args = {0};
    struct arena mem;
    enum status st;

    arena_init(&mem, 0);
    encode_args(&args, &c->args);
    order.args = buf_bytes(&args);
    order.what = arena_printf(&mem, "%sbackup to %s", c->args.order.full ? "full " : "",
                              chain_name(&c->args.order, &mem));
    txn_frees_room(t);
    if (c->args.order.database != 0 && !c->args.order.is_superuser)
        TRY(backups_check_share(t, c->args.order.database, "backups", backup_job_database, err));
    TRY(job_create(c->b->o.jobs, t, &order, &c->job, err));
    if (needed != 0)
        st = protect(t, job_owner(c->job, &mem), needed, err);
out:
    arena_fini(&mem);
    buf_fini(&args);
    return st;
}

enum status backup_job_for_schedule(struct backups *b, struct txn *t, const char *destination,
                                    tstamp from, tstamp to, uint64_t *out_job, struct err *err)
{
    struct creation c = {.b = b,
                         .args = {{.destination = destination,
                                   .full = from == 0,
                                   .as_of = to,
                                   .digests = BACKUP_DIGESTS_ALWAYS},
                                  true,
                                  from}};
    enum status st = create(t, &c, err);

    *out_job = c.job;
    return st;
}

enum status backup_check_start(struct backups *b, const char *destination, uint32_t database,
                               const struct txn_patience *how, struct err *err)
{
    const struct backup_survey_options options = {.destination = destination,
                                                  .cancel = how->cancel};
    struct backup_scope scope = {0};
    struct backup_survey survey;
    struct backup_folder folder;
    struct arena mem;
    tstamp now;
    enum status st;

    arena_init(&mem, 0);
    TRY(backups_own_folder(b, destination, how->cancel, &mem, &folder, err));
    folder.cluster_id = database_folder_name(folder.cluster_id, database, &mem);
    TRY(backup_survey(b, &options, &mem, &survey, err));
    for (size_t i = 0; i < survey.n_nodes; i++) {
        if (survey.nodes[i].st == ST_REJECT) {
            *err = survey.nodes[i].err;
            TRY(ST_REJECT);
        }
    }
    TRY(backups_now(b, &now, err));
    TRY(backup_scope_read(b, &folder, now - 1, now, &mem, &scope, err));
    st = backup_scope_require_entries(&scope, folder.destination, now, err);
out:
    backup_scope_fini(&scope);
    arena_fini(&mem);
    return st;
}

/* A backup from before the cluster's first commit would be empty, and no restore could use it. The
 * scan also meets the histories of all tables, which do not matter to a single database. */
static enum status check_cluster_existed(struct backups *b, const struct backup_order *order,
                                         const struct txn_patience *how, struct err *err)
{
    const tstamp at = order->as_of;
    const struct txn_options opts = {.mode = TXN_READ_ONLY,
                                     .read_ts = at,
                                     .deadline_mono_ns = how->deadline_mono_ns,
                                     .cancel = how->cancel};
    char time[BACKUP_TIME_TEXT];
    struct txn_scan *scan = NULL;
    struct txn *t = NULL;
    struct bytes key, value;
    enum status st;

    TRY(txn_begin(b->o.space, &opts, &t, err));
    TRY(txn_scan_open(t, &(struct txn_scan_options){.limit = 1}, &scan, err));
    st = txn_scan_next(scan, &key, &value, err);
    if (st == ST_NOTFOUND)
        st = err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE,
                     "the cluster did not exist at %s", backup_time_text(at, time));
out:
    txn_scan_close(scan);
    txn_free(t);
    if (st == ST_REJECT && order->database != 0 &&
        strcmp(err->sqlstate, SQLSTATE_SNAPSHOT_TOO_OLD) == 0)
        return ST_OK;
    return st;
}

enum status backup_start(struct backups *b, const struct backup_order *order,
                         const struct txn_patience *how, uint64_t *out_job, struct err *err)
{
    struct creation c = {.b = b, .args = {.order = *order}};
    enum status st;

    TRY(backup_check_start(b, order->destination, order->database, how, err));
    if (order->as_of != 0)
        TRY(check_cluster_existed(b, order, how, err));
    else if (order->ends_now) /* the commit below waits until that time has passed */
        TRY(backups_now(b, &c.args.order.as_of, err));
    TRY(backups_transact(b, how, create, &c, err));
    *out_job = c.job;
out:
    return st;
}

uint32_t backup_job_database(const char *kind, struct bytes args)
{
    struct job_args decoded;
    struct arena mem;
    bool is_backup;

    arena_init(&mem, 0);
    is_backup = strcmp(kind, backup_kind) == 0 && decode_args(args, &mem, &decoded);
    arena_fini(&mem);
    return is_backup ? decoded.order.database : 0;
}
