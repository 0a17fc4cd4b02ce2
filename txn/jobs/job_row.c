/* Jobs as rows of database 0, table 4. The row of number 0 is the counter. */
#include <stdio.h>
#include <stdlib.h>

#include "base/array.h"
#include "base/check.h"
#include "base/err_wire.h"
#include "base/keycodec.h"
#include "base/system_tables.h"
#include "base/text.h"
#include "txn/jobs/counter.h"
#include "txn/jobs/jobs_int.h"

enum {
    ROW_FORMAT = 3 /* 1 had no names of a violated constraint, 2 no lock_timeout */
};

void job_key(struct buf *out, uint64_t id)
{
    buf_reset(out);
    key_put_id(out, SYSTEM_DATABASE);
    key_put_id(out, TABLE_JOBS);
    key_put_id(out, 1);
    key_put_int(out, (int64_t)id, KEY_ASC);
}

const char *job_error_message(const struct job *job, struct arena *mem)
{
    struct rd r = rd_of(job->whole_error);

    return job->whole_error.len > 0 ? rd_text(&r, mem) : arena_strdup(mem, job->error.msg);
}

/* The reason is not stored, but RAISE has class P0 unless it names another. */
bool job_error_may_quote_row(const struct job *job)
{
    return strncmp(job->error.sqlstate, "22", 2) == 0 ||
           strncmp(job->error.sqlstate, "P0", 2) == 0 ||
           job->error.reason == REASON_RAISED_BY_ROUTINE;
}

bool job_ended(const struct job *job)
{
    return job->state >= JOB_DONE;
}

const char *job_state_name(enum job_state state)
{
    switch (state) {
    case JOB_RUNNING:
        return "running";
    case JOB_PAUSED:
        return "paused";
    case JOB_CANCELLING:
        return "cancelling";
    case JOB_DONE:
        return "done";
    case JOB_FAILED:
        return "failed";
    case JOB_CANCELLED:
        return "cancelled";
    }
    return "unknown";
}

void job_encode(struct buf *out, const struct job *job)
{
    buf_reset(out);
    buf_put_u8(out, ROW_FORMAT);
    buf_put_u8(out, (uint8_t)job->state);
    buf_put_bytes(out, bytes_str(job->kind));
    buf_put_bytes(out, bytes_str(job->what));
    buf_put_bytes(out, job->args);
    buf_put_bytes(out, job->at);
    buf_put_varint(out, job->n_done);
    buf_put_bytes(out, bytes_str(job->waits_for));
    buf_put_u64(out, (uint64_t)job->not_before);
    buf_put_u32(out, job->node);
    buf_put_u64(out, job->incarnation);
    buf_put_u64(out, (uint64_t)job->lease);
    buf_put_u64(out, (uint64_t)job->created);
    buf_put_u64(out, (uint64_t)job->ended);
    buf_put_bytes(out, bytes_str(job->error.sqlstate));
    if (job->state == JOB_FAILED && job->whole_error.len > 0)
        buf_put(out, job->whole_error.ptr, job->whole_error.len);
    else
        err_put_texts(out, &job->error);
    buf_put_bytes(out, bytes_str(job->error.schema));
    buf_put_bytes(out, bytes_str(job->error.table));
    buf_put_bytes(out, bytes_str(job->error.column));
    buf_put_bytes(out, bytes_str(job->error.constraint));
    buf_put_u64(out, (uint64_t)job->lock_timeout_ns);
}

enum status job_decode(struct bytes row, struct arena *mem, struct job *out, struct err *err)
{
    struct rd r = rd_of(row), texts;
    uint8_t format = rd_u8(&r);
    struct job job = {0};

    if (format == 0 || format > ROW_FORMAT)
        return err_set(err, ST_REJECT, SQLSTATE_DATA_CORRUPTED,
                       "job record has format %u, but this server supports format %d", format,
                       ROW_FORMAT);
    job.state = (enum job_state)rd_u8(&r);
    job.kind = rd_text(&r, mem);
    job.what = rd_text(&r, mem);
    job.args = arena_copy(mem, rd_bytes(&r));
    job.at = arena_copy(mem, rd_bytes(&r));
    job.n_done = rd_varint(&r);
    job.waits_for = rd_text(&r, mem);
    job.not_before = (tstamp)rd_u64(&r);
    job.node = rd_u32(&r);
    job.incarnation = rd_u64(&r);
    job.lease = (tstamp)rd_u64(&r);
    job.created = (tstamp)rd_u64(&r);
    job.ended = (tstamp)rd_u64(&r);
    err_clear(&job.error);
    err_read_text(&r, job.error.sqlstate, sizeof job.error.sqlstate);
    texts = r;
    err_read_texts(&r, &job.error);
    if (job.error.whole != 0 && !r.bad)
        job.whole_error = arena_copy(mem, rd_raw(&texts, rd_left(&texts) - rd_left(&r)));
    if (format > 1) {
        err_read_text(&r, job.error.schema, sizeof job.error.schema);
        err_read_text(&r, job.error.table, sizeof job.error.table);
        err_read_text(&r, job.error.column, sizeof job.error.column);
        err_read_text(&r, job.error.constraint, sizeof job.error.constraint);
    }
    if (format > 2)
        job.lock_timeout_ns = (int64_t)rd_u64(&r);
    if (r.bad || rd_left(&r) != 0 || job.state < JOB_RUNNING || job.state > JOB_CANCELLED)
        return err_set(err, ST_REJECT, SQLSTATE_DATA_CORRUPTED, "malformed job record");
    *out = job;
    return ST_OK;
}

enum status job_read(struct txn *t, uint64_t id, enum txn_lock lock, struct arena *mem,
                     struct job *out, struct err *err)
{
    struct buf key = {0};
    struct bytes row;
    enum status st;

    job_key(&key, id);
    TRY(txn_get(t, buf_bytes(&key), lock, mem, &row, NULL, err));
    TRY(job_decode(row, mem, out, err));
    out->id = id;
out:
    buf_fini(&key);
    return st;
}

enum status job_write(struct txn *t, const struct job *job, struct err *err)
{
    struct buf key = {0}, row = {0};
    enum status st;

    job_key(&key, job->id);
    job_encode(&row, job);
    st = txn_put(t, buf_bytes(&key), buf_bytes(&row), err);
    buf_fini(&key);
    buf_fini(&row);
    return st;
}

enum status job_take_id(struct txn_space *space, uint64_t *out, struct err *err)
{
    struct buf key = {0};
    enum status st;

    job_key(&key, 0);
    st = counter_take(space, buf_bytes(&key), 1, NULL, out, err);
    buf_fini(&key);
    return st;
}

static uint64_t id_of_key(struct bytes key)
{
    struct rd r = rd_of(key);

    (void)key_get_id(&r);
    (void)key_get_id(&r);
    (void)key_get_id(&r);
    return (uint64_t)key_get_int(&r, KEY_ASC);
}

enum status jobs_list(struct txn *t, enum txn_lock lock, struct arena *mem, struct job **out,
                      size_t *out_n, struct err *err)
{
    struct buf start = {0}, end = {0};
    struct txn_scan *scan = NULL;
    struct bytes key, value;
    struct job *jobs = NULL, *copy;
    size_t n = 0, cap = 0;
    enum status st;

    job_key(&start, 1);
    job_key(&end, INT64_MAX);
    TRY(txn_scan_open(t,
                      &(struct txn_scan_options){
                          .start = buf_bytes(&start), .end = buf_bytes(&end), .lock = lock},
                      &scan, err));
    while ((st = txn_scan_next(scan, &key, &value, err)) == ST_OK) {
        jobs = array_reserve(jobs, &cap, n + 1, sizeof *jobs);
        TRY(job_decode(value, mem, &jobs[n], err));
        jobs[n++].id = id_of_key(key);
    }
    if (st != ST_NOTFOUND)
        goto out;
    st = ST_OK;
    copy = arena_alloc(mem, (n + 1) * sizeof *copy);
    if (n > 0)
        memcpy(copy, jobs, n * sizeof *copy);
    *out = copy;
    *out_n = n;
out:
    txn_scan_close(scan);
    free(jobs);
    buf_fini(&start);
    buf_fini(&end);
    return st;
}
