#include "sql/services/quota/old_versions.h"

#include "base/clock.h"
#include "sql/services/activity/activity.h"

/*
 * The question: its kind (u8), the position in the first span (string), and the spans.
 * The answer: the kind, the number of finished spans, the bytes and the bytes read (varints), and
 * the position in the next span (string). A node that could not read sends only the kind.
 */
enum {
    QUESTION_OLD_VERSIONS = 46,
    QUESTION_SPANS_MAX = 256,
    SLICE_ROWS = 16 * 1024,
    SLICE_BYTES = 8 * 1024 * 1024,
    STEP_ROWS = 256, /* between two checks of those limits */
    ANSWER_WAIT_S = 5
};

bool old_versions_serve(struct txn_space *space, struct bytes question, struct buf *out)
{
    struct rd in = rd_of(question);
    struct mvcc_old_size size = {0};
    struct key_span span = {0};
    struct buf at = {0};
    size_t n_done = 0, n_rows = 0;
    struct err err;
    enum status st = ST_OK;

    if (rd_u8(&in) != QUESTION_OLD_VERSIONS)
        return false;
    buf_put_u8(out, QUESTION_OLD_VERSIONS);
    buf_assign(&at, rd_bytes(&in));
    for (bool is_next = true; n_rows < SLICE_ROWS && size.bytes_read < SLICE_BYTES;) {
        size_t left = STEP_ROWS;

        if (is_next && rd_left(&in) == 0)
            break;
        span = is_next ? key_span_read(&in) : span;
        if (in.bad || key_span_is_empty(span))
            goto out;
        TRY(mvcc_measure_old(txn_local_engine(space), span, &at, &left, &size, &err));
        n_rows += STEP_ROWS - left;
        is_next = at.len == 0;
        n_done += is_next;
    }
    buf_put_varint(out, n_done);
    buf_put_varint(out, size.bytes);
    buf_put_varint(out, size.bytes_read);
    buf_put_bytes(out, buf_bytes(&at));
out:
    buf_fini(&at);
    return true;
}

/* The measurement at one leader. */
struct walk {
    struct old_versions *sum;
    struct led_spans left;
    struct buf at;
    bool has_failed;
};

static void take_answer(void *arg, node_id node, struct bytes answer)
{
    struct walk *w = arg;
    struct rd in = rd_of(answer);
    uint64_t n_done;

    (void)node;
    if (answer.len == 0) {
        w->left.n = 0;
        return;
    }
    in.bad |= rd_u8(&in) != QUESTION_OLD_VERSIONS;
    n_done = rd_varint(&in);
    w->sum->size.bytes += rd_varint(&in);
    w->sum->size.bytes_read += rd_varint(&in);
    buf_assign(&w->at, rd_bytes(&in));
    w->has_failed = in.bad || n_done > w->left.n;
    if (!w->has_failed) {
        w->left.spans += n_done;
        w->left.n -= n_done;
    }
}

static void measure_slice(struct walk *w)
{
    const struct activity_peers *peers = w->sum->peers;
    struct buf question = {0}, answer = {0};

    buf_put_u8(&question, QUESTION_OLD_VERSIONS);
    buf_put_bytes(&question, buf_bytes(&w->at));
    for (size_t i = 0; i < w->left.n && i < QUESTION_SPANS_MAX; i++)
        key_span_put(&question, w->left.spans[i]);
    if (w->left.leader != 0 && peers != NULL)
        peers->ask(peers->arg, &w->left.leader, 1, buf_bytes(&question),
                   ANSWER_WAIT_S * (int64_t)NS_PER_S, take_answer, w);
    else if (old_versions_serve(w->sum->space, buf_bytes(&question), &answer))
        take_answer(w, 0, buf_bytes(&answer));
    buf_fini(&question);
    buf_fini(&answer);
}

static bool is_out_of_time(const struct txn_patience *how)
{
    return (how->cancel != NULL && __atomic_load_n(how->cancel, __ATOMIC_RELAXED)) ||
           (how->deadline_mono_ns != 0 && mono_now() > how->deadline_mono_ns);
}

enum status old_versions_measure(void *arg, struct led_spans keys, struct err *err)
{
    struct walk w = {.sum = arg, .left = keys};
    enum status st = ST_OK;

    while (w.left.n > 0 && w.sum->size.bytes <= w.sum->enough) {
        if (is_out_of_time(&w.sum->how))
            TRY(err_set(err, ST_REJECT, SQLSTATE_QUERY_CANCELED,
                        "canceling the measurement of old row versions"));
        measure_slice(&w);
        if (w.has_failed)
            TRY(err_set(err, ST_RETRY, SQLSTATE_CANNOT_CONNECT_NOW,
                        "the leader of a tablet did not measure its old row versions"));
    }
out:
    buf_fini(&w.at);
    return st;
}
