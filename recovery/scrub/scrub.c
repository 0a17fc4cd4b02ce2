/* The life of the scrubber, and when scrubs begin. */
#include "recovery/scrub/scrub.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/check.h"
#include "base/clock.h"
#include "base/keycodec.h"
#include "base/system_tables.h"
#include "recovery/scrub/scrub_int.h"
#include "storage/engine/sealed_file.h"
#include "txn/run.h"

enum { SCRUB_ROW_FORMAT = 1, LOOK_S = 60 };

static const char kind_name[] = "scrub";

/* The only row of TABLE_SCRUB. Jobs that have ended are forgotten too soon to tell this. */
struct last_scrub {
    tstamp ended;     /* of the last job, however it ended */
    tstamp completed; /* of the last one that left all replicas equal */
    bool failed;      /* the last job that was not cancelled */
};

static void put_key(struct buf *key)
{
    key_put_id(key, SYSTEM_DATABASE);
    key_put_id(key, TABLE_SCRUB);
    key_put_id(key, 1);
}

static enum status read_last(struct txn *t, enum txn_lock lock, struct last_scrub *out,
                             struct err *err)
{
    struct buf key = {0};
    struct arena mem;
    struct bytes row;
    enum status st;

    arena_init(&mem, 0);
    put_key(&key);
    *out = (struct last_scrub){0};
    st = txn_get(t, buf_bytes(&key), lock, &mem, &row, NULL, err);
    if (st == ST_OK) {
        struct rd r = rd_of(row);
        uint8_t format = rd_u8(&r);

        out->ended = (tstamp)rd_u64(&r);
        out->completed = (tstamp)rd_u64(&r);
        out->failed = rd_u8(&r) != 0;
        if (format != SCRUB_ROW_FORMAT || r.bad)
            st = err_set(err, ST_REJECT, SQLSTATE_DATA_CORRUPTED,
                         "malformed record of the last scrub");
    }
    arena_fini(&mem);
    buf_fini(&key);
    return st == ST_NOTFOUND ? ST_OK : st;
}

static void show_last(struct scrub *s, const struct last_scrub *last)
{
    metric_set(s->m_completed, last->completed / NS_PER_S);
    metric_set(s->m_failed, last->failed);
}

/* A node of release 0.1.0 cannot scrub, which says nothing about its replicas. */
static bool was_refused(const struct job *job)
{
    return job->state == JOB_FAILED &&
           strcmp(job->error.sqlstate, SQLSTATE_FEATURE_NOT_SUPPORTED) == 0;
}

static enum status end_job(void *arg, const struct job *job, struct txn *t, struct err *err)
{
    struct buf key = {0}, row = {0};
    struct last_scrub last;
    enum status st;

    TRY(read_last(t, TXN_LOCK_EXCLUSIVE, &last, err));
    ASSERT(job_ended(job));
    last.ended = txn_id_of(t).start;
    if (job->state == JOB_DONE)
        last.completed = last.ended;
    if (job->state != JOB_CANCELLED && !was_refused(job))
        last.failed = job->state == JOB_FAILED;
    put_key(&key);
    buf_put_u8(&row, SCRUB_ROW_FORMAT);
    buf_put_u64(&row, (uint64_t)last.ended);
    buf_put_u64(&row, (uint64_t)last.completed);
    buf_put_u8(&row, last.failed);
    TRY(txn_put(t, buf_bytes(&key), buf_bytes(&row), err));
    show_last(arg, &last);
out:
    buf_fini(&key);
    buf_fini(&row);
    return st;
}

static enum status begin_txn(struct txn_space *space, enum txn_mode mode,
                             const struct txn_patience *how, struct txn **out, struct err *err)
{
    const struct txn_options opts = {.mode = mode,
                                     .deadline_mono_ns = how != NULL ? how->deadline_mono_ns : 0,
                                     .cancel = how != NULL ? how->cancel : NULL};

    return txn_begin(space, &opts, out, err);
}

static enum status check_none_active(struct txn *t, enum txn_lock lock, struct err *err)
{
    struct arena mem;
    struct job *all;
    size_t n;
    enum status st;

    arena_init(&mem, 0);
    TRY(jobs_list(t, lock, &mem, &all, &n, err));
    for (size_t i = 0; st == ST_OK && i < n; i++) {
        if (job_ended(&all[i]) || strcmp(all[i].kind, kind_name) != 0)
            continue;
        (void)err_set(err, ST_REJECT, SQLSTATE_OBJECT_IN_USE, "scrub job %" PRIu64 " is %s",
                      all[i].id, job_state_name(all[i].state));
        st = err_hint(err, "Follow it in SHOW JOBS, or end it with CANCEL JOB.");
    }
out:
    arena_fini(&mem);
    return st;
}

struct start {
    struct jobs *jobs;
    tstamp unless_after; /* none begins if a scrub has ended after this */
    uint64_t job;
};

/* The lock on the row of the last scrub serializes all that want to begin one. */
static enum status create_job(struct txn *t, void *arg, struct err *err)
{
    const struct job_order order = {.kind = kind_name, .what = "all tablets"};
    struct start *s = arg;
    struct last_scrub last;
    enum status st;

    TRY(read_last(t, TXN_LOCK_EXCLUSIVE, &last, err));
    if (last.ended > s->unless_after)
        goto out;
    TRY(check_none_active(t, TXN_LOCK_SHARED, err));
    TRY(job_create(s->jobs, t, &order, &s->job, err));
out:
    return st;
}

static enum status try_begin(struct txn_space *space, struct jobs *jobs,
                             const struct txn_patience *how, tstamp unless_after, uint64_t *out_job,
                             struct err *err)
{
    struct start s = {.jobs = jobs, .unless_after = unless_after};
    enum status st = txn_run(space, (struct txn_work){create_job, .arg = &s}, how, err);

    *out_job = s.job;
    jobs_kick(jobs);
    return st;
}

enum status scrub_begin(struct txn_space *space, struct jobs *jobs, const struct txn_patience *how,
                        uint64_t *out_job, struct err *err)
{
    return try_begin(space, jobs, how, TSTAMP_MAX, out_job, err);
}

static bool is_due(const struct scrub *s, const struct last_scrub *last, tstamp now)
{
    int64_t first = SCRUB_FIRST_AFTER_S * (int64_t)NS_PER_S, interval = s->o.interval_ns;
    node_id nodes[STORE_NODES_MAX];

    if (interval == 0 || store_node_ids(s->o.store, nodes) < 2)
        return false;
    if (last->ended == 0)
        return mono_now() - s->opened_mono >= (interval < first ? interval : first);
    return now - last->ended >= interval;
}

void scrub_round(struct scrub *s, const struct txn_patience *how)
{
    int64_t look = LOOK_S * (int64_t)NS_PER_S;
    struct last_scrub last;
    struct txn *t = NULL;
    struct err err;
    uint64_t job;

    if (mono_now() < s->next_look_mono)
        return;
    if (begin_txn(s->o.space, TXN_READ_ONLY, how, &t, &err) == ST_OK &&
        read_last(t, TXN_LOCK_NONE, &last, &err) == ST_OK) {
        s->next_look_mono =
            mono_now() +
            (s->o.interval_ns > 0 && s->o.interval_ns < look ? s->o.interval_ns : look);
        show_last(s, &last);
        if (is_due(s, &last, txn_read_ts(t)) && check_none_active(t, TXN_LOCK_NONE, &err) == ST_OK)
            (void)!try_begin(s->o.space, s->o.jobs, how, last.ended, &job, &err); /* or next time */
    }
    txn_free(t);
}

enum status scrub_result(struct txn_space *space, uint64_t job, struct scrub_summary *out,
                         struct err *err)
{
    struct txn *t = NULL;
    struct bytes next;
    struct arena mem;
    struct job *all;
    size_t n;
    enum status st;

    arena_init(&mem, 0);
    TRY(begin_txn(space, TXN_READ_ONLY, NULL, &t, err));
    TRY(jobs_list(t, TXN_LOCK_NONE, &mem, &all, &n, err));
    for (size_t i = 0; i < n; i++)
        if (all[i].id == job && scrub_decode_checkpoint(all[i].at, out, &next))
            goto out;
    st = err_set(err, ST_REJECT, SQLSTATE_UNDEFINED_OBJECT,
                 "the result of scrub job %" PRIu64 " is not available", job);
out:
    txn_free(t);
    arena_fini(&mem);
    return st;
}

static void make_metrics(struct scrub *s)
{
    struct metrics *m = s->o.metrics;

    s->m_bytes = metrics_counter(m, "meridian_scrub_bytes_total",
                                 "Bytes of keys and values that scrubs have read on this node.");
    s->m_mismatches =
        metrics_counter(m, "meridian_scrub_mismatches_total",
                        "Differences between replicas that scrub jobs on this node confirmed.");
    s->m_repairs = metrics_counter(m, "meridian_scrub_repairs_total",
                                   "Replicas on this node that a scrub discarded for a snapshot.");
    s->m_completed =
        metrics_gauge(m, "meridian_scrub_completed_timestamp_seconds",
                      "Unix time at which a scrub last left all replicas equal, or 0 if none has.");
    s->m_failed =
        metrics_gauge(m, "meridian_scrub_failed",
                      "1 if the last scrub failed, as it does when replicas still differ.");
}

enum status scrub_open(const struct scrub_options *opts, struct scrub **out, struct err *err)
{
    struct scrub *s = xcalloc(1, sizeof *s);
    enum status st;

    s->o = *opts;
    if (s->o.span_bytes == 0)
        s->o.span_bytes = SCRUB_SPAN_BYTES;
    if (s->o.bytes_per_s == 0)
        s->o.bytes_per_s = SCRUB_BYTES_PER_S;
    (void)snprintf(s->save_dir, sizeof s->save_dir, "%s/" SAVED_REPLICAS_DIR, opts->data_dir);
    s->opened_mono = mono_now();
    make_metrics(s);
    s->peers = scrub_peers_new(s);
    st = scrub_service_open(s, &s->service, err);
    if (st != ST_OK) {
        scrub_peers_free(s->peers);
        free(s);
        return st;
    }
    jobs_register(opts->jobs, &(struct job_kind){
                                  .name = kind_name, .arg = s, .run = scrub_run, .end = end_job});
    scrub_register_pieces(s);
    *out = s;
    return ST_OK;
}

void scrub_stop(struct scrub *s)
{
    if (s != NULL)
        scrub_service_stop(s->service);
}

void scrub_close(struct scrub *s)
{
    if (s == NULL)
        return;
    scrub_service_close(s->service);
    scrub_peers_free(s->peers);
    free(s);
}
