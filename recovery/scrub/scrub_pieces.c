/*
 * A scrub in pieces (J10). A piece only compares, so it is harmless if it is repeated or late. It
 * ends at its first difference, and returns the rest of its keys as a *suspect* span. The job's own
 * task stops the pieces, and walks that span with all the rules for a repair (C8).
 */
#include "base/check.h"
#include "base/clock.h"
#include "base/mutant.h"
#include "recovery/scrub/scrub_int.h"
#include "txn/jobs/job_spread.h"

enum { DIRECT_MS = 1000 };

/* A piece's `at` is one of these, its numbers of tablets, rows and bytes, and a span. */
enum {
    PIECE_AT_KEYS = 1, /* the span remains to be compared */
    PIECE_AT_END = 2   /* the span is suspect, unless it is missing */
};

static const char piece_kind[] = "scrub piece";

static void add_counts(struct scrub_summary *io, struct rd *in)
{
    io->n_tablets += rd_varint(in);
    io->n_rows += rd_varint(in);
    io->n_bytes += rd_varint(in);
}

/* A piece */

static void store_piece(struct job_slice *s, const struct scrub_walk *r, bool differs)
{
    struct buf at = {0};

    buf_put_u8(&at, r->done || differs ? PIECE_AT_END : PIECE_AT_KEYS);
    buf_put_varint(&at, r->summary.n_tablets);
    buf_put_varint(&at, r->summary.n_rows);
    buf_put_varint(&at, r->summary.n_bytes);
    if (!r->done)
        key_span_put(&at, (struct key_span){buf_bytes(&r->next), buf_bytes(&r->limit)});
    s->job.at = arena_copy(s->mem, buf_bytes(&at));
    s->job.n_done = r->summary.n_rows;
    buf_fini(&at);
}

static enum status step_piece(void *arg, struct job_slice *s, struct err *err)
{
    const struct key_span *span = job_piece_span(s);
    struct rd at = rd_of(s->job.at);
    struct scrub_walk r;
    bool differs = false;
    enum status st;

    ASSERT(span != NULL); /* no job has this kind */
    scrub_walk_init(&r, arg, s->task);
    r.is_spread = true;
    r.span_bytes = s->pace != 0 ? s->pace : r.span_bytes;
    buf_assign(&r.next, span->start);
    buf_assign(&r.limit, span->end);
    if (s->job.at.len > 0 && rd_u8(&at) == PIECE_AT_KEYS) {
        add_counts(&r.summary, &at);
        buf_assign(&r.next, key_span_read(&at).start);
    }
    if (at.bad || !key_span_contains(*span, buf_bytes(&r.next)))
        TRY(err_set(err, ST_REJECT, SQLSTATE_DATA_CORRUPTED, "malformed piece of a scrub"));
    st = scrub_walk_compare(&r, &differs, err);
    s->pace = (uint32_t)r.span_bytes;
    TRY(st);
    store_piece(s, &r, differs);
    st = job_save(s, NULL, err);
out:
    scrub_walk_fini(&r);
    return st;
}

/* More pieces on a node would only lengthen the queues of its peers, and age their timestamps. */
void scrub_register_pieces(struct scrub *s)
{
    jobs_register(s->o.jobs, &(struct job_kind){
                                 .name = piece_kind, .arg = s, .step = step_piece, .tasks_max = 1});
}

/* The job's task */

static void take_result(void *arg, struct bytes result)
{
    struct scrub_walk *r = arg;
    struct rd in = rd_of(result);

    add_counts(&r->summary, &in);
    if (rd_left(&in) > 0 && !MUTATED(scrub_forgets_suspect))
        key_span_put(&r->suspects, key_span_read(&in));
}

static enum status direct(struct scrub_walk *r, struct job_spread *spread, struct err *err)
{
    struct job_spread_state state;
    struct err down;
    enum status st;

    arena_reset(&r->mem);
    TRY(job_spread_direct(spread, mono_now() + DIRECT_MS * (int64_t)NS_PER_MS, err));
    state = job_spread_state(spread, &r->mem);
    buf_assign(&r->pieces, state.list);
    job_task_progress(r->task, r->summary.n_rows + state.n_ongoing,
                      scrub_check_nodes(r->scrub, &down) != ST_OK ? down.msg : state.status);
    st = scrub_walk_save(r, err);
out:
    return st;
}

/* Runs the pieces until all have ended, or some have left suspect spans. */
static enum status run_pieces(struct scrub_walk *r, bool *out_ended, struct err *err)
{
    static const uint8_t at_end = PIECE_AT_END;
    const struct job_spread_order order = {.kind = piece_kind,
                                           .saved = buf_bytes(&r->pieces),
                                           .final_at = bytes_of(&at_end, 1),
                                           .take_result = take_result,
                                           .arg = r};
    struct job_spread *spread = NULL;
    enum status st;

    ASSERT(r->done); /* C8: no repair is under way */
    TRY(job_spread_open(r->task, &order, &spread, err));
    while (!job_spread_is_done(spread) && r->suspects.len == 0)
        TRY(direct(r, spread, err));
    *out_ended = job_spread_is_done(spread);
out:
    job_spread_free(spread);
    return st;
}

static enum status walk_to_next_suspect(struct scrub_walk *r, struct err *err)
{
    struct rd in = rd_of(buf_bytes(&r->suspects));
    const struct key_span span = key_span_read(&in);
    struct buf rest = {0};

    ASSERT(r->done);
    if (in.bad || key_span_is_empty(span))
        return err_set(err, ST_REJECT, SQLSTATE_DATA_CORRUPTED, "malformed checkpoint of a scrub");
    buf_assign(&r->next, span.start);
    buf_assign(&r->limit, span.end);
    r->done = false;
    buf_assign(&rest, rd_raw(&in, rd_left(&in)));
    buf_fini(&r->suspects);
    r->suspects = rest;
    return ST_OK;
}

enum status scrub_in_pieces(struct scrub_walk *r, struct err *err)
{
    enum status st = ST_OK;

    ASSERT(r->is_spread);
    for (bool have_ended = false; !r->done || r->suspects.len > 0 || !have_ended;) {
        if (!r->done)
            TRY(scrub_walk_step(r, err));
        else if (r->suspects.len > 0)
            TRY(walk_to_next_suspect(r, err));
        else
            TRY(run_pieces(r, &have_ended, err));
    }
out:
    return st;
}
