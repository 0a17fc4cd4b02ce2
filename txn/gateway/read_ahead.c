#include "txn/gateway/read_ahead.h"

#include <stdlib.h>

#include "base/admission.h"
#include "base/check.h"
#include "base/time_account.h"
#include "base/wait_state.h"
#include "txn/gateway/txn_fan_out.h"
#include "txn/rpc/route_fetch.h"
#include "txn/space_int.h"

enum { CANCEL_POLL_MS = 20, ROW_OVERHEAD_BYTES = sizeof(struct request_row) };

enum lane_state {
    LANE_QUEUED,
    LANE_READING, /* all of the lane is its thread's, but for the atomics and `cancel` */
    LANE_OVER     /* it is the scan's */
};

struct lane {
    struct task task; /* first */
    _Atomic int refs; /* the scan, the task */
    _Atomic enum lane_state state;
    _Atomic bool stop; /* after the slice at hand */
    bool cancel;       /* at once: txn_options.cancel */
    struct waker over;
    struct txn_space *s;
    bool skips;    /* the scan is a skip scan */
    bool here;     /* this node has a replica: the lane takes one of its processors */
    struct txn *t; /* owned until it has read */
    struct admission_claim claim;
    struct trace_ref trace; /* a reference, until it has read */
    struct arena mem;
    struct bytes start, end, packed_filter, packed_reducer; /* in mem */
    void *filter;                                           /* opened for one slice; or NULL */
    mvcc_skip_fn *skip;                                     /* of `filter`; or NULL */
    struct answer got; /* resume is empty until a slice was read */
    group_id tablet;
    unsigned n_calls;
};

/* The lane's thread. */

static void lane_unref(struct lane *l)
{
    if (atomic_fetch_sub(&l->refs, 1) > 1)
        return;
    answer_fini(&l->got);
    arena_fini(&l->mem);
    free(l);
}

static bool ask_filter(void *arg, struct bytes key, struct bytes value)
{
    struct lane *l = arg;

    return l->filter == NULL || l->s->o.filters->wants(l->filter, key, value);
}

static bool ask_skip(void *arg, struct bytes key, struct buf *out_start, struct buf *out_end)
{
    struct lane *l = arg;

    return l->skip != NULL && l->skip(l->filter, key, out_start, out_end);
}

static struct bytes packed_filter(void *arg)
{
    return ((struct lane *)arg)->packed_filter;
}

static struct bytes packed_reducer(void *arg)
{
    return ((struct lane *)arg)->packed_reducer;
}

static void note_tablet(void *arg, group_id tablet, unsigned n_calls)
{
    struct lane *l = arg;

    l->tablet = tablet != 0 ? tablet : l->tablet;
    l->n_calls += n_calls;
}

/* False: that was the last one, or it has failed. The scan meets the same error itself, if it lasts. */
static bool read_slice(struct lane *l, struct txn_scan *sc)
{
    const struct txn_filters *known = l->s->o.filters;
    const struct answer *a;
    struct err err;
    enum status st;

    l->filter = known == NULL || l->packed_filter.len == 0 ? NULL : known->open(l->packed_filter);
    l->skip = l->filter != NULL && known->skip_of != NULL ? known->skip_of(l->filter) : NULL;
    st = txn_scan_slice(sc, &a, &err);
    if (l->filter != NULL)
        known->close(l->filter);
    if (st != ST_OK)
        return false;
    for (size_t i = 0; i < a->n_rows; i++)
        answer_add(&l->got, a->rows[i].key, a->rows[i].ts, a->rows[i].value);
    l->got.resume = a->done ? l->end : arena_copy(&l->mem, a->resume);
    return !a->done;
}

static bool has_room(const struct lane *l)
{
    return l->mem.used + l->got.n_rows * ROW_OVERHEAD_BYTES < READ_AHEAD_BYTES;
}

static void read_tablet(struct lane *l)
{
    struct txn_scan_options o = {.start = l->start,
                                 .end = l->end,
                                 .filter = ask_filter,
                                 .filter_arg = l,
                                 .skip = l->skips ? ask_skip : NULL,
                                 .filter_packed = l->packed_filter.len > 0 ? packed_filter : NULL,
                                 .reducer_packed = packed_reducer};
    struct txn_scan *sc;
    struct err err;

    if (txn_scan_open(l->t, &o, &sc, &err) != ST_OK)
        return;
    while (read_slice(l, sc) && has_room(l) && !atomic_load(&l->stop) &&
           !atomic_load(&l->s->stopped))
        ;
    txn_scan_close(sc);
    l->got.seen = l->t->seen;
}

static bool run_lane(struct task *j)
{
    struct lane *l = (struct lane *)j;
    enum lane_state queued = LANE_QUEUED;

    if (atomic_compare_exchange_strong(&l->state, &queued, LANE_READING)) {
        struct admission_ticket ticket;

        admission_enter(&ticket, l->s->admission, l->claim);
        thread_trace = l->trace;
        read_tablet(l);
        thread_trace.recorder = NULL;
        admission_end(&ticket);
        atomic_store(&l->state, LANE_OVER);
        waker_call(&l->over);
    }
    trace_recorder_unref(l->trace.recorder);
    txn_free(l->t);
    lane_unref(l);
    return true;
}

/* The scan's thread. */

/* NULL: the space has no time, or stops, or the scan is throttled. */
static struct lane *lane_start(struct txn *owner, const struct read_ahead_scan *scan, bool here)
{
    struct lane *l = xcalloc(1, sizeof *l);
    struct txn_options o = {.mode = TXN_READ_ONLY, .read_ts = owner->read_ts, .cancel = &l->cancel};
    struct err err;

    if (!admission_claim_helper(&l->claim) || txn_begin(owner->s, &o, &l->t, &err) != ST_OK) {
        free(l);
        return NULL;
    }
    /* It chooses among replicas as its owner would. */
    l->t->past = owner->past;
    l->t->n_journeys = owner->n_journeys;
    l->t->meter = (struct txn_meter){note_tablet, l};
    l->s = owner->s;
    l->claim.cancel = &l->cancel;
    l->trace = thread_trace;
    trace_recorder_ref(l->trace.recorder);
    l->here = here;
    l->skips = scan->skips;
    l->refs = 2;
    arena_init(&l->mem, 0);
    l->start = arena_copy(&l->mem, scan->start);
    l->end = arena_copy(&l->mem, scan->end);
    l->packed_reducer = arena_copy(&l->mem, scan->reducer);
    if (scan->filter_packed != NULL)
        l->packed_filter = arena_copy(&l->mem, scan->filter_packed(scan->filter_arg));
    l->got.mem = &l->mem;
    metric_add(l->s->m_lanes, 1);
    task_init(&l->task, l->s->lane_pool, run_lane);
    task_kick(&l->task);
    return l;
}

/* True: it does not read any more, and never will. */
static bool lane_stop(struct lane *l)
{
    enum lane_state state = LANE_QUEUED;

    atomic_store(&l->stop, true);
    return atomic_compare_exchange_strong(&l->state, &state, LANE_OVER) || state == LANE_OVER;
}

static void drop_first(struct read_ahead *ra)
{
    struct lane *l = ra->lanes[0];

    if (!lane_stop(l))
        __atomic_store_n(&l->cancel, true, __ATOMIC_RELAXED);
    lane_unref(l);
    memmove(ra->lanes, ra->lanes + 1, --ra->n_lanes * sizeof *ra->lanes);
}

void read_ahead_fini(struct read_ahead *ra)
{
    while (ra->n_lanes > 0)
        drop_first(ra);
    buf_fini(&ra->covered);
}

/* The scan itself has one of this node's processors. */
static bool has_processor(const struct read_ahead *ra, const struct txn_space *s)
{
    size_t n = 1;

    for (size_t i = 0; i < ra->n_lanes; i++)
        n += ra->lanes[i]->here;
    return n < s->n_scan_threads;
}

/* Covers the tablet that holds ra->covered, with a lane unless the scan is in it. False: that cannot be done now. */
static bool cover_tablet(struct read_ahead *ra, struct txn *t, const struct read_ahead_scan *scan,
                         struct arena *mem)
{
    struct read_ahead_scan part = *scan;
    struct route where;

    part.start = buf_bytes(&ra->covered);
    where = route_fetch_find(t->s, KEY_SPAN_OF(&part), 0,
                             &(struct txn_patience){t->deadline_mono_ns, t->cancel}, mem);
    if (where.group == 0 || !range_cut(&where.range, &part.start, &part.end)) {
        buf_assign(&ra->covered, scan->end); /* the scan does the rest alone */
        return false;
    }
    if (!bytes_eq(part.start, scan->start) &&
        !(scan->only_here && txn_is_remote(t, part.start, 0))) {
        struct lane *l =
            where.here && !has_processor(ra, t->s) ? NULL : lane_start(t, &part, where.here);

        if (l == NULL)
            return false;
        ra->lanes[ra->n_lanes++] = l;
    }
    buf_assign(&ra->covered, part.end);
    return true;
}

void read_ahead_extend(struct read_ahead *ra, struct txn *t, const struct read_ahead_scan *scan)
{
    struct arena mem;

    ASSERT(scan->end.len > 0);
    if (ra->ts != t->read_ts)
        read_ahead_fini(ra);
    ra->ts = t->read_ts;
    if (bytes_cmp(buf_bytes(&ra->covered), scan->start) < 0)
        buf_assign(&ra->covered, scan->start);
    arena_init(&mem, 0);
    while (ra->n_lanes < READ_AHEAD_LANES && bytes_cmp(buf_bytes(&ra->covered), scan->end) < 0 &&
           cover_tablet(ra, t, scan, &mem))
        ;
    arena_fini(&mem);
}

static bool is_given_up(const struct txn *t)
{
    return (t->cancel != NULL && __atomic_load_n(t->cancel, __ATOMIC_RELAXED)) ||
           (t->deadline_mono_ns != 0 && space_mono(t->s) >= t->deadline_mono_ns);
}

/* The slice that it is reading is what the scan would have to ask for now. False: the scan will not wait any longer. */
static bool lane_join(struct lane *l, const struct txn *t)
{
    while (!lane_stop(l)) {
        struct time_span wait = time_span_begin();

        if (is_given_up(t))
            return false;
        wait_state_set(l->here ? WAIT_RUNNING : WAIT_REMOTE);
        space_sleep(t->s, &l->over, CANCEL_POLL_MS * (int64_t)NS_PER_MS);
        if (!l->here)
            time_span_end(wait, TIME_REMOTE);
    }
    return true;
}

bool read_ahead_take(struct read_ahead *ra, struct txn *t, struct bytes start, struct answer *out)
{
    struct lane *l;
    bool has_read;

    /* A border that was only a hint, or is gone, lets the scan pass the beginning of a lane. */
    while (ra->n_lanes > 0 && (ra->ts != t->read_ts || bytes_cmp(ra->lanes[0]->start, start) < 0))
        drop_first(ra);
    if (ra->n_lanes == 0 || !bytes_eq(ra->lanes[0]->start, start))
        return false;
    l = ra->lanes[0];
    has_read = lane_join(l, t) && l->got.resume.len > 0;
    if (has_read) {
        for (size_t i = 0; i < l->got.n_rows; i++)
            answer_add(out, l->got.rows[i].key, l->got.rows[i].ts, l->got.rows[i].value);
        out->resume = arena_copy(out->mem, l->got.resume);
        txn_saw(t, &l->got.seen); /* T10 */
        txn_tell_meter(t, l->tablet, l->n_calls);
    }
    drop_first(ra);
    return has_read;
}
