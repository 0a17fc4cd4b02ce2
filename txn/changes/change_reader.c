#include "txn/changes/change_reader.h"

#include "base/check.h"
#include "base/heap.h"
#include "base/mutant.h"
#include "txn/changes/change_request.h"
#include "txn/changes/change_waiter.h"
#include "txn/changes/quiet_check.h"
#include "txn/gateway/async_op.h"
#include "txn/gateway/large.h"
#include "txn/rpc/call_batch.h"
#include "txn/rpc/op_time.h"
#include "txn/rpc/route_fetch.h"

enum {
    BUFFER_BYTES = 4 * 1024 * 1024, /* of the answers of all spans together */
    ANSWER_MIN_BYTES = 4096,
    SIMULATED_ANSWER_BYTES = 200,
    CANCEL_POLL_MS = 20,
    /* The pause between the rounds of a wait, while other tables keep a tablet busy. */
    IDLE_ROUND_US = 2000,
    IDLE_ROUND_SPAN_US = 20
};

/* The keys that one tablet is believed to hold. */
struct span {
    struct bytes start, end; /* in change_reader.mem */
    /* The next change, or without one the position up to which the span is complete. It points
     * into `answered`. */
    struct row_change head;
    bool has_change;
    struct rd rest;
    tstamp newest;                     /* of the changes in `answered` */
    struct async_op *asked, *answered; /* owned, or NULL */
    /* CS11: quiet checks advance the span while `asked` stays parked. */
    struct quiet_check *check; /* a reference to the one in flight, or NULL */
    size_t check_at;           /* the span's number in it */
    tstamp checked;            /* the timestamp for which the last one was made */
    tstamp quiet_through;      /* the newest of their results */
};

struct change_reader {
    struct txn_space *s;
    struct arena mem;
    struct arena large; /* the rows of the last change, if they are large values */
    struct heap spans;  /* by head */
    struct async_group *group;
    /* References. A read needs the answers of all spans, and a wait ends with the first. */
    struct call_batch *read_batch, *wait_batch;
    tstamp after, passed;
    int64_t round_at_mono; /* when a wait may send its next requests */
    int64_t ahead_ns;      /* the least time for which they may be parked */
    bool returned;         /* the least head has been returned to the caller */
    bool attached, pending;
};

static bool precedes(const void *a, const void *b, void *arg)
{
    (void)arg;
    return change_position_cmp(((const struct span *)a)->head.at,
                               ((const struct span *)b)->head.at) < 0;
}

struct change_reader *change_reader_open(struct txn_space *s, tstamp after)
{
    struct change_reader *r = xcalloc(1, sizeof *r);

    r->s = s;
    r->after = after;
    r->spans.less = precedes;
    r->group = async_group_new();
    r->read_batch = call_batch_new(s, CALL_BATCH_ALL);
    r->wait_batch = call_batch_new(s, CALL_BATCH_FIRST);
    arena_init(&r->mem, 0);
    /* Only an arena with a budget is refused memory that the node lacks. This one is ample. */
    arena_init(&r->large, 4 * (size_t)LARGE_VALUE_MAX_BYTES);
    return r;
}

static void add_span(struct change_reader *r, struct bytes start, struct bytes end,
                     struct change_position at)
{
    struct span *p = arena_zalloc(&r->mem, sizeof *p);

    ASSERT(bytes_cmp(start, end) < 0);
    p->start = arena_copy(&r->mem, start);
    p->end = arena_copy(&r->mem, end);
    p->head.at = (struct change_position){at.ts, arena_copy(&r->mem, at.key)};
    heap_push(&r->spans, p);
}

/* `neighbor`, unless 0, has just answered for the keys before these. Only then is it worth waiting
 * for unknown routes, which an attached reader must never do. */
static struct route find_route(struct change_reader *r, struct key_span keys, node_id neighbor)
{
    struct route route;

    if (neighbor != 0 && !r->attached)
        return route_fetch_find(r->s, keys, neighbor, NULL, &r->mem);
    route = routes_find(&r->s->routes, keys.start, false, &r->mem);
    if (route.group == 0)
        route_fetch_start(r->s, keys.start, neighbor);
    return route;
}

/* Adds a span for each tablet, as far as their routes are known. The other keys become one span,
 * which its answer cuts. */
static void add_spans(struct change_reader *r, struct bytes start, struct bytes end,
                      struct change_position at, node_id neighbor)
{
    while (bytes_cmp(start, end) < 0) {
        struct bytes cut = find_route(r, (struct key_span){start, end}, neighbor).range.end;

        if (bytes_cmp(cut, start) <= 0 || bytes_cmp(cut, end) > 0)
            cut = end;
        add_span(r, start, cut, at);
        start = cut;
    }
}

void change_reader_add(struct change_reader *r, struct bytes start, struct bytes end)
{
    add_spans(r, start, end, (struct change_position){.ts = r->after + 1}, 0);
}

static void drop_request(struct async_op **io)
{
    if (*io != NULL)
        async_op_free(*io);
    *io = NULL;
}

void change_reader_close(struct change_reader *r)
{
    if (r == NULL)
        return;
    for (size_t i = 0; i < r->spans.n; i++) {
        struct span *p = r->spans.items[i];

        drop_request(&p->asked);
        drop_request(&p->answered);
        quiet_check_unref(p->check);
    }
    heap_fini(&r->spans);
    async_group_unref(r->group);
    call_batch_unref(r->read_batch);
    call_batch_unref(r->wait_batch);
    arena_fini(&r->mem);
    arena_fini(&r->large);
    free(r);
}

static bool may_outwait(const struct span *p, tstamp want)
{
    return p->asked != NULL && p->asked->op.rq.changes.want > want &&
           !atomic_load(&p->asked->ended);
}

/* Requests the span's next changes. A request that might wait beyond `want` is replaced. */
static void ask(struct change_reader *r, struct span *p, tstamp want, struct call_batch *batch)
{
    size_t share = BUFFER_BYTES / r->spans.n;
    struct async_op *a = p->asked;

    if (a != NULL && !may_outwait(p, want))
        return;
    drop_request(&p->asked);
    a = p->asked = async_op_new();
    op_init(&a->op, r->s, REQUEST_CHANGES, &a->mem);
    a->op.rq.start = arena_copy(&a->mem, p->start);
    a->op.rq.end = arena_copy(&a->mem, p->end);
    a->op.rq.t = p->head.at.ts;
    if (!MUTATED(stream_repeats_changes))
        a->op.rq.changes.key = arena_copy(&a->mem, p->head.at.key);
    a->op.rq.changes.want = want;
    a->op.rq.limit = share < ANSWER_MIN_BYTES      ? ANSWER_MIN_BYTES
                     : share > REQUEST_SLICE_BYTES ? REQUEST_SLICE_BYTES
                                                   : share;
    if (r->s->o.hand != NULL) /* the simulator has few rows, and needs full answers too */
        a->op.rq.limit = SIMULATED_ANSWER_BYTES;
    a->op.rq.background = true;
    async_group_add(r->group, a);
    if (r->spans.n > 1)
        async_op_use_batch(a, batch);
    async_op_start(a);
}

/* The requests between these two calls leave in one message for each node. */
static void begin_requests(const struct change_reader *r, struct call_batch *batch)
{
    if (r->spans.n > 1)
        call_batch_hold(batch);
}

static void end_requests(const struct change_reader *r, struct call_batch *batch)
{
    if (r->spans.n > 1)
        call_batch_release_later(batch);
}

struct checks {
    ARRAY_OF(struct quiet_check *)
};

/* Adds the span to a check of its leader's node. Returns false if that is not known. */
static bool add_to_check(struct change_reader *r, struct span *p, struct checks *checks)
{
    node_id node = routes_find(&r->s->routes, p->start, false, NULL).leader;
    size_t i = 0;

    if (node == 0)
        return false;
    while (i < checks->n && !quiet_check_takes(checks->items[i], node))
        i++;
    if (i == checks->n)
        *ARRAY_PUSH(checks) = quiet_check_new(r->s, node, r->group);
    p->check = quiet_check_ref(checks->items[i]);
    p->check_at = quiet_check_add(p->check, p->start, p->end, p->head.at.ts);
    return true;
}

/* Makes every span advance through `want`. One whose request may be parked beyond that gets a quiet
 * check first, and a new request only if that is not enough. */
static void ask_all(struct change_reader *r, tstamp want)
{
    struct checks checks = {0};

    begin_requests(r, r->read_batch);
    for (size_t i = 0; i < r->spans.n; i++) {
        struct span *p = r->spans.items[i];

        if (p->has_change || p->head.at.ts > want || p->check != NULL)
            continue;
        if (p->checked >= want || !may_outwait(p, want) || !add_to_check(r, p, &checks))
            ask(r, p, want, r->read_batch);
        p->checked = want;
    }
    end_requests(r, r->read_batch);
    for (size_t i = 0; i < checks.n; i++) {
        quiet_check_start(checks.items[i]);
        quiet_check_unref(checks.items[i]);
    }
    ARRAY_FINI(&checks);
}

/* Moves a span without a buffered change past the time in which it is known to be quiet. */
static void skip_quiet(struct span *p)
{
    if (!p->has_change && p->head.at.ts <= p->quiet_through)
        p->head.at = (struct change_position){.ts = p->quiet_through + 1};
}

static void advance(struct span *p)
{
    p->has_change = change_batch_next(&p->rest, &p->head);
    skip_quiet(p);
}

static void take_check(struct span *p)
{
    tstamp through = quiet_check_result(p->check, p->check_at);

    quiet_check_unref(p->check);
    p->check = NULL;
    if (through > p->quiet_through && !p->has_change)
        p->quiet_through = through;
    skip_quiet(p);
}

/* Checks that a batch is well-formed and ascends from the request's position (CS7). */
static bool is_valid_batch(struct span *p, struct change_position before, struct bytes batch)
{
    struct rd rd = rd_of(batch);
    struct row_change c;

    while (change_batch_next(&rd, &c) && change_position_cmp(before, c.at) <= 0) {
        before = c.at;
        p->newest = c.at.ts;
    }
    return !rd.bad && rd_left(&rd) == 0 && change_position_cmp(before, c.at) <= 0;
}

/* Takes the answer of a request that has ended. The caller restores the order of the heap. */
static enum status take_answer(struct span *p, struct change_position *out_from,
                               struct bytes *out_cut, struct err *err)
{
    const struct op *op = &p->asked->op;

    if (op->st != ST_OK) {
        if (err != NULL)
            *err = op->err;
        return op->st;
    }
    *out_from = (struct change_position){op->rq.t, op->rq.changes.key};
    *out_cut = op->a.done ? p->end : op->a.resume;
    if (!is_valid_batch(p, *out_from, op->a.value) || bytes_cmp(*out_cut, p->start) <= 0 ||
        bytes_cmp(*out_cut, p->end) > 0)
        return err_set(err, ST_REJECT, SQLSTATE_PROTOCOL_VIOLATION,
                       "malformed batch of changes from another node");
    drop_request(&p->answered);
    ASSERT(!p->has_change); /* CS7: the last answer was used up */
    p->answered = p->asked;
    p->asked = NULL;
    p->rest = rd_of(op->a.value);
    advance(p);
    return ST_OK;
}

static bool has_answer(const struct span *p)
{
    return p->asked != NULL && atomic_load(&p->asked->ended);
}

static bool has_result(const struct span *p)
{
    return p->check != NULL && quiet_check_has_ended(p->check);
}

/* Takes all answers that have arrived. Keys that an answer does not cover become spans of their
 * own, at the position of the request (CS7). */
static enum status take_answers(struct change_reader *r, bool *out_any, struct err *err)
{
    struct heap was = r->spans;
    enum status st = ST_OK;

    *out_any = false;
    for (size_t i = 0; i < was.n && !*out_any; i++)
        *out_any = has_answer(was.items[i]) || has_result(was.items[i]);
    if (!*out_any)
        return ST_OK;
    r->spans = (struct heap){.less = precedes};
    for (size_t i = 0; i < was.n; i++) {
        struct span *p = was.items[i];
        struct change_position from = {0};
        struct bytes cut = p->end;

        if (has_result(p))
            take_check(p);
        if (st == ST_OK && has_answer(p))
            st = take_answer(p, &from, &cut, err);
        if (st == ST_OK && !bytes_eq(cut, p->end)) {
            add_spans(r, cut, p->end, MUTATED(stream_cut_skips) ? p->head.at : from,
                      p->answered->op.called);
            p->end = arena_copy(&r->mem, cut);
        }
        heap_push(&r->spans, p);
    }
    heap_fini(&was);
    return st;
}

static void skip_returned(struct change_reader *r)
{
    struct span *p = heap_top(&r->spans);

    if (!r->returned)
        return;
    r->returned = false;
    advance(p);
    heap_top_changed(&r->spans);
}

/* Only stubs are tracked. Their pieces are read from the history, which blocks any reader. */
static enum status join_large_rows(struct change_reader *r, const struct txn_patience *how,
                                   struct row_change *io, struct err *err)
{
    enum status st = ST_OK;

    if (io->has_old)
        st = large_join_at(r->s, io->at.ts - 1, how, io->at.key, &io->old_value, &r->large, err);
    if (st == ST_OK && io->has_new)
        st = large_join_at(r->s, io->at.ts, how, io->at.key, &io->new_value, &r->large, err);
    return st;
}

enum status change_reader_next(struct change_reader *r, tstamp through,
                               const struct txn_patience *how, struct row_change *out,
                               struct err *err)
{
    enum status st = ST_OK;
    struct span *p;
    bool any;

    skip_returned(r);
    arena_reset(&r->large);
    r->pending = false;
    if (through > r->passed && !MUTATED(stream_delivers_early)) { /* CS8 */
        TRY(change_clock_wait(r->s, through, err));
        r->passed = through;
    }
    while ((p = heap_top(&r->spans)) != NULL && p->head.at.ts <= through) {
        if (p->has_change) {
            ASSERT(p->head.at.ts > r->after); /* CS7 */
            r->returned = true;
            *out = p->head;
            return join_large_rows(r, how, out, err);
        }
        if (MUTATED(stream_token_inside_commit) && p->head.at.ts == through &&
            p->head.at.key.len > 0)
            break;
        TRY(txn_check_patience(r->s, how, err));
        ask_all(r, through);
        TRY(take_answers(r, &any, err));
        r->pending = !any && r->attached;
        if (r->pending)
            break;
        if (!any)
            space_sleep(r->s, &r->group->waker, CANCEL_POLL_MS * (int64_t)NS_PER_MS);
    }
    st = ST_NOTFOUND;
out:
    return st;
}

/* Returns the timestamp of the newest buffered change, or 0. */
static tstamp newest_change(const struct change_reader *r)
{
    tstamp newest = 0;

    for (size_t i = 0; i < r->spans.n; i++) {
        const struct span *p = r->spans.items[i];

        if (p->has_change && p->newest > newest)
            newest = p->newest;
    }
    return newest;
}

static bool is_unasked(const struct span *p, tstamp want)
{
    return p->asked == NULL && p->head.at.ts <= want;
}

enum status change_reader_poll(struct change_reader *r, tstamp want, tstamp *out_through,
                               int64_t *out_pause_ns, struct err *err)
{
    int64_t now = space_mono(r->s);
    bool any, due = false;
    enum status st;

    skip_returned(r);
    TRY(take_answers(r, &any, err));
    *out_through = newest_change(r);
    *out_pause_ns = -1;
    for (size_t i = 0; i < r->spans.n && *out_through == 0 && !due; i++)
        due = is_unasked(r->spans.items[i], want);
    if (due && now < r->round_at_mono) {
        *out_pause_ns = r->round_at_mono - now;
    } else if (due) {
        begin_requests(r, r->wait_batch);
        for (size_t i = 0; i < r->spans.n; i++)
            if (is_unasked(r->spans.items[i], want))
                ask(r, r->spans.items[i], want, r->wait_batch);
        end_requests(r, r->wait_batch);
        r->round_at_mono =
            now + (IDLE_ROUND_US + (int64_t)r->spans.n * IDLE_ROUND_SPAN_US) * NS_PER_US;
    }
out:
    return st;
}

enum status change_reader_wait(struct change_reader *r, int64_t wait_ns,
                               const struct txn_patience *how, tstamp *out_through, struct err *err)
{
    const int64_t poll_ns = CANCEL_POLL_MS * (int64_t)NS_PER_MS;
    int64_t until = space_mono(r->s) + wait_ns;
    int64_t ahead_ns = wait_ns > r->ahead_ns ? wait_ns : r->ahead_ns;
    tstamp latest;
    enum status st;

    TRY(space_now(r->s, &latest, err));
    for (;;) {
        int64_t pause_ns, left_ns;

        TRY(change_reader_poll(r, latest + ahead_ns, out_through, &pause_ns, err));
        if (*out_through != 0)
            return ST_OK;
        left_ns = until - space_mono(r->s);
        if (left_ns <= 0)
            return space_now(r->s, out_through, err);
        TRY(txn_check_patience(r->s, how, err));
        if (pause_ns < 0 || pause_ns > poll_ns)
            pause_ns = poll_ns;
        space_sleep(r->s, &r->group->waker, left_ns < pause_ns ? left_ns : pause_ns);
    }
out:
    return st;
}

void change_reader_wait_ahead(struct change_reader *r, int64_t ahead_ns)
{
    r->ahead_ns = ahead_ns;
}

void change_reader_attach(struct change_reader *r, struct change_waiter *w)
{
    async_group_unref(r->group);
    r->group = change_waiter_group(w);
    r->attached = true;
}

bool change_reader_is_pending(const struct change_reader *r)
{
    return r->pending;
}

void change_reader_narrow(const struct change_reader *r, struct bytes *io_start,
                          struct bytes *io_end)
{
    struct bytes first = *io_end, last = *io_start;

    for (size_t i = 0; i < r->spans.n; i++) {
        const struct span *p = r->spans.items[i];

        first = bytes_cmp(p->start, first) < 0 ? p->start : first;
        last = bytes_cmp(p->end, last) > 0 ? p->end : last;
    }
    *io_start = bytes_cmp(first, *io_start) > 0 ? first : *io_start;
    *io_end = bytes_cmp(last, *io_end) < 0 ? last : *io_end;
}

group_id change_reader_awaited(const struct change_reader *r)
{
    const struct span *p = heap_top(&r->spans);

    return r->pending ? routes_find(&r->s->routes, p->start, false, NULL).group : 0;
}

bool change_keys_share_tablet(struct txn_space *s, struct bytes first, struct bytes second)
{
    return routes_find(&s->routes, first, false, NULL).group ==
           routes_find(&s->routes, second, false, NULL).group;
}
