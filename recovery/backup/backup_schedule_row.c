/* Encodes schedules, and creates, lists and drops their jobs. backup_schedule.c runs them. */
#include "recovery/backup/backup_schedule_row.h"

#include "base/check.h"
#include "base/clock.h"
#include "base/text.h"
#include "recovery/backup/backups_int.h"

enum { FORMAT = 1, EVERY_MAX_DAYS = 7, INTERVAL_MAX_DAYS = 36500 };
static const int64_t ns_per_day = 24 * 3600 * (int64_t)NS_PER_S;

void backup_schedule_encode(struct buf *out, const struct backup_schedule *schedule)
{
    buf_put_u8(out, FORMAT);
    buf_put_bytes(out, bytes_str(schedule->destination));
    buf_put_u64(out, (uint64_t)schedule->every_ns);
    buf_put_u64(out, (uint64_t)schedule->full_every_ns);
    buf_put_u64(out, (uint64_t)schedule->keep_ns);
}

enum status backup_schedule_decode(struct bytes args, struct arena *mem,
                                   struct backup_schedule *out, struct err *err)
{
    struct rd in = rd_of(args);
    uint8_t format = rd_u8(&in);

    out->destination = rd_text(&in, mem);
    out->every_ns = (int64_t)rd_u64(&in);
    out->full_every_ns = (int64_t)rd_u64(&in);
    out->keep_ns = (int64_t)rd_u64(&in);
    return format == FORMAT && !in.bad ? ST_OK : backups_malformed("backup schedule", err);
}

static void encode_child(struct buf *out, struct schedule_child child, const char *error)
{
    ASSERT(strlen(error) < SCHEDULE_ERROR_MAX); /* or the state could not be read back */
    buf_put_varint(out, child.job);
    buf_put_u64(out, (uint64_t)child.started);
    buf_put_bytes(out, bytes_str(error));
}

void schedule_state_encode(struct buf *out, const struct schedule_state *state)
{
    buf_put_u8(out, FORMAT);
    buf_put_varint(out, state->sequence);
    buf_put_u64(out, (uint64_t)state->backed_up_to);
    buf_put_u8(out, state->needs_full);
    buf_put_u64(out, (uint64_t)state->digested);
    buf_put_bytes(out, bytes_str(state->error));
    encode_child(out, state->backup, state->backup_error);
    encode_child(out, state->retention, state->retention_error);
}

static void decode_error(struct rd *in, char out[static SCHEDULE_ERROR_MAX])
{
    struct bytes text = rd_bytes(in);

    in->bad |= text.len >= SCHEDULE_ERROR_MAX;
    if (!in->bad && text.len > 0)
        memcpy(out, text.ptr, text.len);
}

static void decode_child(struct rd *in, struct schedule_child *out,
                         char out_error[static SCHEDULE_ERROR_MAX])
{
    out->job = rd_varint(in);
    out->started = (tstamp)rd_u64(in);
    decode_error(in, out_error);
}

enum status schedule_state_decode(struct bytes checkpoint, struct schedule_state *out,
                                  struct err *err)
{
    struct rd in;
    uint8_t format;

    *out = (struct schedule_state){0};
    if (checkpoint.len == 0)
        return ST_OK;
    in = rd_of(checkpoint);
    format = rd_u8(&in);
    out->sequence = rd_varint(&in);
    out->backed_up_to = (tstamp)rd_u64(&in);
    out->needs_full = rd_u8(&in) != 0;
    out->digested = (tstamp)rd_u64(&in);
    decode_error(&in, out->error);
    decode_child(&in, &out->backup, out->backup_error);
    decode_child(&in, &out->retention, out->retention_error);
    return format == FORMAT && !in.bad ? ST_OK
                                       : backups_malformed("state of a backup schedule", err);
}

const char *schedule_state_error(const struct schedule_state *state)
{
    if (state->error[0] != '\0')
        return state->error;
    return state->backup_error[0] != '\0' ? state->backup_error : state->retention_error;
}

/* Listing */

static enum status list(struct txn *t, enum txn_lock lock, struct arena *mem,
                        struct backup_schedule_status **out, size_t *out_n, struct err *err)
{
    tstamp now = lock == TXN_LOCK_NONE ? txn_read_ts(t) : txn_id_of(t).start;
    struct schedule_state state;
    struct bytes checkpoint;
    struct job *jobs;
    size_t n;
    enum status st;

    TRY(jobs_list(t, lock, mem, &jobs, &n, err));
    *out = arena_alloc(mem, (n + 1) * sizeof **out);
    *out_n = 0;
    for (size_t i = 0; i < n; i++) {
        struct backup_schedule_status s = {.job = jobs[i].id, .state = jobs[i].state};

        if (job_ended(&jobs[i]) || strcmp(jobs[i].kind, BACKUP_SCHEDULE_KIND) != 0)
            continue;
        TRY(backup_schedule_decode(jobs[i].args, mem, &s.schedule, err));
        TRY(job_task_read_checkpoint(t, s.job, lock, mem, &checkpoint, err));
        TRY(schedule_state_decode(checkpoint, &state, err));
        s.backed_up_to = state.backed_up_to;
        s.lag_ns = now - (s.backed_up_to != 0 ? s.backed_up_to : jobs[i].created);
        s.last_error = arena_strdup(mem, schedule_state_error(&state));
        if (s.last_error[0] == '\0')
            s.last_error = backup_verify_error(jobs, n, &jobs[i], s.schedule.destination, mem);
        (*out)[(*out_n)++] = s;
    }
out:
    return st;
}

enum status backup_schedules_list(struct backups *b, const struct txn_patience *how,
                                  struct arena *mem, struct backup_schedule_status **out,
                                  size_t *out_n, struct err *err)
{
    const struct txn_options opts = {
        .mode = TXN_READ_ONLY, .deadline_mono_ns = how->deadline_mono_ns, .cancel = how->cancel};
    struct txn *t = NULL;
    enum status st;

    TRY(txn_begin(b->o.space, &opts, &t, err));
    TRY(list(t, TXN_LOCK_NONE, mem, out, out_n, err));
    st = txn_answer(t, err);
out:
    txn_free(t);
    return st;
}

static const struct backup_schedule_status *find(const struct backup_schedule_status *all, size_t n,
                                                 const char *destination)
{
    for (size_t i = 0; i < n; i++) {
        if (strcmp(all[i].schedule.destination, destination) == 0)
            return &all[i];
    }
    return NULL;
}

/* Creating and dropping */

static enum status check_intervals(const struct backup_schedule *s, struct err *err)
{
    if (s->every_ns < NS_PER_S || s->every_ns > EVERY_MAX_DAYS * ns_per_day)
        return err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE,
                       "option \"every\" must be between 1 second and %d days", EVERY_MAX_DAYS);
    if (s->full_every_ns < s->every_ns || s->full_every_ns > INTERVAL_MAX_DAYS * ns_per_day)
        return err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE,
                       "option \"full_every\" must be between \"every\" and %d days",
                       INTERVAL_MAX_DAYS);
    if (s->keep_ns < NS_PER_S || s->keep_ns > INTERVAL_MAX_DAYS * ns_per_day)
        return err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE,
                       "option \"keep\" must be between 1 second and %d days", INTERVAL_MAX_DAYS);
    return ST_OK;
}

struct creation {
    struct backups *b;
    const struct backup_schedule *schedule;
};

static enum status create(struct txn *t, void *arg, struct err *err)
{
    const struct creation *c = arg;
    const char *destination = c->schedule->destination;
    struct job_order order = {.kind = BACKUP_SCHEDULE_KIND};
    struct backup_schedule_status *all;
    struct buf args = {0};
    struct arena mem;
    uint64_t job;
    size_t n;
    enum status st;

    arena_init(&mem, 0);
    TRY(list(t, TXN_LOCK_SHARED, &mem, &all, &n, err));
    if (find(all, n, destination) != NULL)
        TRY(err_set(err, ST_REJECT, SQLSTATE_DUPLICATE_OBJECT,
                    "backup schedule to \"%s\" already exists", destination));
    backup_schedule_encode(&args, c->schedule);
    order.args = buf_bytes(&args);
    order.what = arena_printf(&mem, "backups to %s", destination);
    st = job_create(c->b->o.jobs, t, &order, &job, err);
out:
    buf_fini(&args);
    arena_fini(&mem);
    return st;
}

/* Lists the folder, so that a wrong path or secret fails the statement and not only the job. */
static enum status check_reachable(struct backups *b, const char *destination, const bool *cancel,
                                   struct err *err)
{
    struct backup_listing listing;
    struct backup_folder folder;
    struct arena mem;
    enum status st;

    arena_init(&mem, 0);
    TRY(backups_own_folder(b, destination, cancel, &mem, &folder, err));
    st = backups_fail_if_unreachable(backup_list(&folder, &mem, &listing, err), err);
out:
    arena_fini(&mem);
    return st;
}

enum status backup_schedule_create(struct backups *b, const struct backup_schedule *schedule,
                                   const struct txn_patience *how, struct err *err)
{
    enum status st;

    TRY(check_intervals(schedule, err));
    TRY(backup_check_start(b, schedule->destination, 0, how, err));
    TRY(check_reachable(b, schedule->destination, how->cancel, err));
    st = backups_transact(b, how, create, &(struct creation){b, schedule}, err);
out:
    return st;
}

enum status backup_schedule_drop(struct backups *b, const char *destination,
                                 const struct txn_patience *how, struct err *err)
{
    const struct job_patience ask = {how->cancel, how->deadline_mono_ns, 0};
    const struct job_wait wait = {
        .cancel = how->cancel, .deadline_mono_ns = how->deadline_mono_ns, .only_watches = true};
    const struct backup_schedule_status *found;
    struct backup_schedule_status *all;
    struct arena mem;
    struct job job;
    struct err why;
    size_t n;
    enum status st;

    arena_init(&mem, 0);
    TRY(backup_schedules_list(b, how, &mem, &all, &n, err));
    found = find(all, n, destination);
    if (found == NULL) {
        st = err_set(err, ST_REJECT, SQLSTATE_UNDEFINED_OBJECT,
                     "backup schedule to \"%s\" does not exist", destination);
        goto out;
    }
    TRY(job_ask(b->o.jobs, found->job, JOB_CANCEL, &ask, err));
    /* The wait reports a cancelled job as an error, just like an interrupted wait. */
    st = job_wait(b->o.jobs, found->job, &wait, err);
    if (job_get(b->o.jobs, found->job, how->cancel, &mem, &job, &why) == ST_OK && job_ended(&job))
        st = ST_OK;
out:
    arena_fini(&mem);
    return st;
}
