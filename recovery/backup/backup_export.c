#include "recovery/backup/backup_export.h"

#include "base/array.h"
#include "base/check.h"
#include "base/clock.h"
#include "base/text.h"
#include "base/version.h"
#include "recovery/backup/backup_pieces.h"
#include "recovery/backup/backup_scope.h"
#include "txn/admin/replica_export.h"
#include "txn/admin/version.h"

enum {
    SLICES_PER_S = 50, /* at least, so that a low rate is smooth and cancellation prompt */
    SLICE_BYTES_MIN = 512,
    SLICE_BYTES_MAX = 256 * 1024,
    EXAMINED_BYTES = 16, /* what reading a version costs against the rate, besides its size */
    BURST_MS = 100,
    NAP_MS = 20
};

/* A request that is being served. */
struct exporter {
    struct backups *b;
    struct backup_export_request request;
    const bool *cancel;
    struct arena mem;
    int64_t deadline_mono;
    struct backup_folder folder;
    struct backup_writer *writer; /* NULL for digests */
    struct {
        ARRAY_OF(struct backup_digest)
    } digests;
    struct mvcc_digest sum; /* of the current span, an unchecked slice included */
    size_t slice_bytes;
    size_t n_complete;
    struct buf reached;
    bool advanced;     /* some key is done */
    bool has_no_entry; /* BACKUP_NO_ENTRY: no version may be stored */
};

/* Messages */

void backup_export_encode(struct buf *out, const struct backup_export_request *request)
{
    buf_put_u8(out, (uint8_t)request->kind);
    buf_put_bytes(out, bytes_str(request->destination));
    buf_put_bytes(out, bytes_str(request->cluster_id));
    buf_put_bytes(out, bytes_str(request->region));
    buf_put_u64(out, (uint64_t)request->from);
    buf_put_u64(out, (uint64_t)request->to);
    buf_put_u8(out, request->urgent);
    buf_put_varint(out, request->n_spans);
    for (size_t i = 0; i < request->n_spans; i++)
        key_span_put(out, request->spans[i]);
}

static bool follows(struct key_span span, const struct key_span *previous)
{
    return !key_span_is_empty(span) && (span.start.len == 0 || span.start.ptr[0] != 0x00) &&
           (previous == NULL || !key_before_end(span.start, previous->end));
}

static bool decode_request(struct rd *in, struct arena *mem, struct backup_export_request *out)
{
    struct key_span *spans;

    out->destination = rd_text(in, mem);
    out->cluster_id = rd_text(in, mem);
    out->region = rd_text(in, mem);
    out->from = (tstamp)rd_u64(in);
    out->to = (tstamp)rd_u64(in);
    out->urgent = rd_u8(in) != 0;
    out->n_spans = rd_varint(in);
    if (out->n_spans == 0 || out->n_spans > rd_left(in) || out->from < 0 || out->from >= out->to)
        return false;
    out->spans = spans = arena_alloc(mem, out->n_spans * sizeof *spans);
    for (size_t i = 0; i < out->n_spans; i++) {
        spans[i] = key_span_read(in);
        if (!follows(spans[i], i == 0 ? NULL : &spans[i - 1]))
            return false;
    }
    return !in->bad;
}

bool backup_export_decode_reply(struct bytes payload, node_id node, struct backup_export_reply *out)
{
    struct rd in = rd_of(payload);

    out->n_complete = rd_varint(&in);
    out->reached = rd_bytes(&in);
    out->st = job_rpc_error_decode(&in, node, &out->err);
    out->piece = rd_raw(&in, rd_left(&in));
    return !in.bad;
}

/* Exporting */

static int64_t charge(int64_t *io_until_mono, int64_t now, int64_t cost_ns)
{
    int64_t earliest = now - BURST_MS * (int64_t)NS_PER_MS;

    *io_until_mono = (*io_until_mono > earliest ? *io_until_mono : earliest) + cost_ns;
    return *io_until_mono;
}

/* Sleeps until the node's rate allows for `bytes` more. All requests use up that rate, but an
 * urgent one waits only for other urgent ones. */
static enum status pace(struct exporter *x, uint64_t bytes, struct err *err)
{
    struct backups *b = x->b;
    int64_t cost_ns = (int64_t)((double)bytes * NS_PER_S / (double)b->o.bytes_per_s);
    int64_t now = mono_now(), until;

    pthread_mutex_lock(&b->mu);
    until = charge(&b->paced_until_mono, now, cost_ns);
    if (x->request.urgent)
        until = charge(&b->urgent_until_mono, now, cost_ns);
    pthread_mutex_unlock(&b->mu);
    for (; !__atomic_load_n(x->cancel, __ATOMIC_RELAXED); now = mono_now()) {
        int64_t nap = now + NAP_MS * (int64_t)NS_PER_MS;

        if (now >= until)
            return ST_OK;
        mono_sleep_until(nap < until ? nap : until);
    }
    return err_set(err, ST_RETRY, SQLSTATE_QUERY_CANCELED, "the export was interrupted");
}

static void take_version(void *arg, const struct mvcc_exported *v)
{
    struct exporter *x = arg;

    ASSERT(v->ts <= x->request.to); /* BK4 */
    x->slice_bytes += v->key.len + v->value.len;
    if (x->has_no_entry)
        return;
    if (x->writer != NULL)
        backup_writer_add(x->writer,
                          &(struct backup_record){v->key, v->ts, v->tombstone, v->value});
    else
        mvcc_digest_add_row(&x->sum, v->key, v->ts, v->value);
}

static bool has_enough(const struct exporter *x)
{
    return x->advanced && (mono_now() >= x->deadline_mono ||
                           (x->writer != NULL && backup_writer_is_full(x->writer)));
}

/* Declares the keys from `start` up to x->reached as done. */
static void cover(struct exporter *x, struct bytes start, struct mvcc_digest sum)
{
    struct key_span span = {start, arena_copy(&x->mem, buf_bytes(&x->reached))};

    ASSERT(!key_span_is_empty(span));
    if (x->writer != NULL)
        backup_writer_cover(x->writer, span);
    else
        *ARRAY_PUSH(&x->digests) =
            (struct backup_digest){span, sum, x->request.region, x->b->o.node};
}

static struct replica_export *open_span(struct exporter *x, struct key_span span)
{
    size_t bytes = x->b->o.bytes_per_s / SLICES_PER_S;
    struct mvcc_export what = {.from = x->request.from,
                               .to = x->request.to,
                               .end = span.end,
                               .max_bytes = bytes > SLICE_BYTES_MIN ? bytes : SLICE_BYTES_MIN,
                               .version = take_version,
                               .arg = x};

    if (what.max_bytes > SLICE_BYTES_MAX)
        what.max_bytes = SLICE_BYTES_MAX;
    x->sum = (struct mvcc_digest){0};
    buf_assign(&x->reached, span.start);
    return replica_export_open(x->b->o.space, &what, span.start, x->cancel);
}

/* Release 0.2.0 cannot take a backup in parts. 72000 makes it take a full one instead. */
static enum status too_many_versions(const struct exporter *x, struct err *err)
{
    bool has_parts = version_allows(txn_cluster_version(x->b->o.space), FEATURE_SELECTIVE_RECOVERY);

    return err_set(err, ST_REJECT,
                   has_parts ? SQLSTATE_PROGRAM_LIMIT_EXCEEDED : SQLSTATE_SNAPSHOT_TOO_OLD,
                   "one key has more than %d MiB of versions since the last backup",
                   BACKUP_KEY_VERSIONS_BYTES >> 20);
}

/* Exports as much of the span as the request has room for. What was done is covered also after an
 * error. */
static enum status export_span(struct exporter *x, struct key_span span, struct err *err)
{
    struct replica_export *source = open_span(x, span);
    struct mvcc_digest checked = {0};
    size_t key_bytes = 0;
    bool advanced = false;
    enum status st = ST_OK;

    while (!replica_export_done(source) && !has_enough(x)) {
        uint64_t examined = replica_export_examined(source);

        x->slice_bytes = 0;
        TRY(replica_export_next(source, err));
        if (x->has_no_entry && x->slice_bytes > 0)
            TRY(err_set(err, ST_REJECT, SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE,
                        "the destination has no entry inside the residency of some rows"));
        checked = x->sum;
        key_bytes += x->slice_bytes;
        if (replica_export_done(source) ||
            !bytes_eq(replica_export_reached(source), buf_bytes(&x->reached))) {
            buf_assign(&x->reached, replica_export_reached(source));
            x->advanced = advanced = true;
            key_bytes = 0;
        }
        x->n_complete += replica_export_done(source);
        if (key_bytes > BACKUP_KEY_VERSIONS_BYTES)
            TRY(too_many_versions(x, err));
        TRY(pace(x, x->slice_bytes + (replica_export_examined(source) - examined) * EXAMINED_BYTES,
                 err));
    }
out:
    if (advanced)
        cover(x, span.start, checked);
    if (x->writer != NULL)
        metric_add(x->b->m.versions_examined, (int64_t)replica_export_examined(source));
    replica_export_close(source);
    return st;
}

static enum status open_writer(struct exporter *x, struct err *err)
{
    enum status st;

    x->folder = (struct backup_folder){.cluster_id = x->request.cluster_id, .cancel = x->cancel};
    TRY(destinations_find(x->b->o.destinations, x->request.destination, &x->folder.destination,
                          err));
    x->has_no_entry = strcmp(x->request.region, BACKUP_NO_ENTRY) == 0;
    TRY(backup_writer_open(&x->folder, x->has_no_entry ? "" : x->request.region, &x->writer, err));
    backup_writer_set_sizes(x->writer, x->b->o.file_bytes / 4, x->b->o.file_bytes);
out:
    return st;
}

static enum status put_piece(struct exporter *x, struct buf *out, struct err *err)
{
    struct backup_file file;
    enum status st;

    if (x->writer == NULL) {
        ASSERT(x->digests.n > 0);
        if (FAULT(x->b->o.faults, "digest.differs")) /* as if the replica had diverged */
            x->digests.items[0].digest.lo ^= 1;
        backup_piece_of_digests(out, x->b->o.node, x->digests.items, x->digests.n);
        return ST_OK;
    }
    TRY(backup_writer_finish(x->writer, &x->mem, &file, err));
    metric_add(x->b->m.bytes_written, (int64_t)file.size);
    metric_add(x->b->m.versions_exported, (int64_t)file.n_records);
    backup_piece_of_file(out, x->b->o.node, &file);
out:
    return st;
}

enum status backup_serve_export(struct backups *b, enum backup_request kind, struct rd *in,
                                const bool *cancel, struct buf *out, struct err *err)
{
    struct exporter x = {.b = b,
                         .cancel = cancel,
                         .deadline_mono = mono_now() + BACKUP_EXPORT_S * (int64_t)NS_PER_S};
    enum status st = ST_OK, span_st = ST_OK;
    struct err span_err;

    arena_init(&x.mem, 0);
    if (!decode_request(in, &x.mem, &x.request) ||
        (kind == BACKUP_REQUEST_DIGEST && x.request.from != 0))
        TRY(backups_malformed("export request", err));
    if (kind == BACKUP_REQUEST_EXPORT)
        TRY(open_writer(&x, err));
    if (!x.request.urgent)
        backups_yield_cpu();
    for (size_t i = 0; i == x.n_complete && i < x.request.n_spans && span_st == ST_OK; i++)
        span_st = export_span(&x, x.request.spans[i], &span_err);
    if (__atomic_load_n(cancel, __ATOMIC_RELAXED))
        TRY(err_set(err, ST_RETRY, SQLSTATE_QUERY_CANCELED, "the export was interrupted"));
    ASSERT(x.n_complete == 0 || x.advanced); /* BK7: a piece covers what is reported as done */
    buf_put_varint(out, x.n_complete);
    buf_put_bytes(out, buf_bytes(&x.reached));
    job_rpc_error_encode(out, txn_cluster_version(b->o.space), span_st, &span_err);
    if (x.advanced)
        TRY(put_piece(&x, out, err));
out:
    backup_writer_close(x.writer);
    ARRAY_FINI(&x.digests);
    buf_fini(&x.reached);
    arena_fini(&x.mem);
    return st;
}
