#include "txn/gateway/fan_out.h"

#include <stdlib.h>

#include "base/admission.h"
#include "base/check.h"
#include "base/heap.h"
#include "base/mutant.h"
#include "base/time_account.h"
#include "base/wait_state.h"
#include "txn/rpc/call_batch.h"
#include "txn/rpc/op_time.h"
#include "txn/rpc/route_fetch.h"
#include "txn/rpc/route_table.h"

enum {
    CANCEL_POLL_MS = 20,
    HOLD_MS = 20 /* how long a request may wait for others to share its message */
};

/* Keys that are neither covered nor requested. Their bytes follow. */
struct gap {
    struct key_span keys;
    node_id neighbor; /* has answered for the keys just below; or 0 */
};

struct piece {
    struct async_op *a;   /* owned */
    struct key_span keys; /* in a->mem */
};

/* Every wanted key is in exactly one gap or piece, or has been covered. */
struct fan_out {
    struct txn_space *s;
    struct fan_out_work work;
    struct async_group *group;
    struct call_batch *batch;
    struct heap gaps; /* owned, by start */
    struct {
        ARRAY_OF(struct gap *)
    } left; /* owned; what the answers of this step have left */
    struct {
        ARRAY_OF(struct piece)
    } pieces;
    struct buf floor; /* keys below it are not wanted */
    struct arena scratch;
    size_t window; /* of the last step */
};

static bool starts_lower(const void *a, const void *b, void *arg)
{
    (void)arg;
    return bytes_cmp(((const struct gap *)a)->keys.start, ((const struct gap *)b)->keys.start) < 0;
}

static struct gap *gap_new(struct key_span keys, node_id neighbor)
{
    struct gap *g = xmalloc(sizeof *g + keys.start.len + keys.end.len);
    struct tablet_range own = {.start = keys.start, .end = keys.end};

    range_own(&own, g + 1);
    *g = (struct gap){KEY_SPAN_OF(&own), neighbor};
    return g;
}

struct fan_out *fan_out_open(struct txn_space *s, struct key_span keys,
                             const struct fan_out_work *work)
{
    struct fan_out *f = xcalloc(1, sizeof *f);

    f->s = s;
    f->work = *work;
    f->group = async_group_new();
    f->batch = call_batch_new(s, CALL_BATCH_ALL);
    f->gaps.less = starts_lower;
    arena_init(&f->scratch, 0);
    heap_push(&f->gaps, gap_new(keys, 0));
    return f;
}

/* Takes and frees a piece whose operation has ended. */
static enum status take(struct fan_out *f, struct piece p, struct err *err)
{
    const struct op *op = &p.a->op;
    struct key_span covered = p.keys;
    enum status st = ST_OK;

    if (op->handed_back) {
        *ARRAY_PUSH(&f->left) = gap_new(p.keys, 0);
        goto out;
    }
    TRY(f->work.take(f->work.arg, op, &covered, err));
    /* An answer may reach beyond its piece, after a merge. Those keys belong to another piece. */
    if (!key_end_below(covered.end, p.keys.end) || MUTATED(fan_out_ignores_gap))
        goto out;
    *ARRAY_PUSH(&f->left) =
        gap_new((struct key_span){covered.end, p.keys.end}, op->n_calls > 0 ? op->called : 0);
out:
    async_op_free(p.a);
    return st;
}

static enum status take_ended(struct fan_out *f, struct err *err)
{
    enum status st = ST_OK;
    size_t kept = 0;

    for (size_t i = 0; i < f->pieces.n; i++) {
        struct piece p = f->pieces.items[i];

        if (st == ST_OK && atomic_load(&p.a->ended))
            st = take(f, p, err);
        else
            f->pieces.items[kept++] = p;
    }
    f->pieces.n = kept;
    return st;
}

static void requeue_left(struct fan_out *f)
{
    for (size_t i = 0; i < f->left.n; i++)
        heap_push(&f->gaps, f->left.items[i]);
    f->left.n = 0;
}

/* Returns where the tablet of the first key is thought to end, or else where known ones resume. */
static struct bytes end_of_tablet(struct fan_out *f, struct key_span keys, node_id neighbor,
                                  const struct txn_patience *how)
{
    struct route route = route_fetch_find(f->s, keys, neighbor, how, &f->scratch);

    if (route.group != 0 && range_holds(&route.range, keys.start))
        return route.range.end;
    return route_table_after(f->s->routes.known, keys.start, &f->scratch).range.start;
}

static enum status start_piece(struct fan_out *f, struct key_span keys, struct err *err)
{
    struct piece p = {.a = async_op_new()};

    p.keys = key_span_copy(&p.a->mem, keys);
    if (!f->work.prepare(f->work.arg, p.keys, p.a)) {
        async_op_free(p.a);
        return ST_OK;
    }
    async_op_use_batch(p.a, f->batch);
    async_group_add(f->group, p.a);
    async_op_start_here(p.a);
    if (atomic_load(&p.a->ended))
        return take(f, p, err);
    *ARRAY_PUSH(&f->pieces) = p;
    return ST_OK;
}

/* Requests the first wanted keys of the lowest gap, as far as one tablet holds them. */
static enum status request_next(struct fan_out *f, const struct txn_patience *how, struct err *err)
{
    struct gap *gap = heap_pop(&f->gaps);
    struct key_span keys =
        key_span_intersect(gap->keys, (struct key_span){.start = buf_bytes(&f->floor)});
    enum status st = ST_OK;

    arena_reset(&f->scratch);
    if (key_span_is_empty(keys) || (f->work.narrow != NULL && !f->work.narrow(f->work.arg, &keys)))
        goto out;
    keys = key_span_intersect(keys, gap->keys);
    if (key_span_is_empty(keys))
        goto out;
    keys.end = key_end_min(keys.end, end_of_tablet(f, (struct key_span){keys.start, gap->keys.end},
                                                   gap->neighbor, how));
    ASSERT(!key_span_is_empty(keys)); /* T44: every request makes progress */
    if (key_end_below(keys.end, gap->keys.end))
        heap_push(&f->gaps, gap_new((struct key_span){keys.end, gap->keys.end}, 0));
    if (MUTATED(fan_out_overlaps))
        keys.end = gap->keys.end;
    st = start_piece(f, keys, err);
out:
    free(gap);
    return st;
}

/* Returns until when the requests may be held. The thread queues only while it holds none. */
static int64_t hold_requests(struct fan_out *f)
{
    if (f->work.is_long_work)
        admission_check();
    call_batch_hold(f->batch);
    return space_mono(f->s) + HOLD_MS * (int64_t)NS_PER_MS;
}

/* What this node's tablets leave waits for the next step, so that it delays no message. */
enum status fan_out_step(struct fan_out *f, size_t window, const struct txn_patience *how,
                         struct err *err)
{
    int64_t held_until;
    enum status st;

    ASSERT(window <= FAN_OUT_WINDOW);
    f->window = window;
    held_until = hold_requests(f);
    TRY(take_ended(f, err));
    requeue_left(f);
    for (size_t n = 0; n < window && f->pieces.n < window && f->gaps.n > 0; n++) {
        TRY(txn_check_patience(f->s, how, err));
        TRY(request_next(f, how, err));
        if (space_mono(f->s) >= held_until) { /* their deadlines run while local tablets are read */
            call_batch_release(f->batch);
            held_until = hold_requests(f);
        }
    }
out:
    requeue_left(f);
    call_batch_release(f->batch);
    return st;
}

static void sleep_briefly(struct fan_out *f)
{
    struct time_span wait = time_span_begin();

    wait_state_set(WAIT_REMOTE);
    space_sleep(f->s, &f->group->waker, CANCEL_POLL_MS * (int64_t)NS_PER_MS);
    time_span_end(wait, TIME_REMOTE);
}

enum status fan_out_wait(struct fan_out *f, const struct txn_patience *how, struct err *err)
{
    enum status st = txn_check_patience(f->s, how, err);

    if (st == ST_OK && f->pieces.n > 0 && (f->gaps.n == 0 || f->pieces.n >= f->window))
        sleep_briefly(f);
    return st;
}

void fan_out_skip_to(struct fan_out *f, struct bytes key)
{
    buf_assign(&f->floor, key);
}

bool fan_out_awaits(const struct fan_out *f, struct bytes key)
{
    for (size_t i = 0; i < f->pieces.n; i++)
        if (bytes_eq(f->pieces.items[i].keys.start, key))
            return true;
    return false;
}

void fan_out_close(struct fan_out *f)
{
    struct err ignored; /* the fan-out has ended for another reason */

    if (f == NULL)
        return;
    for (size_t i = 0; i < f->pieces.n; i++)
        async_op_interrupt(f->pieces.items[i].a);
    for (size_t i = 0; i < f->pieces.n; i++) {
        struct piece p = f->pieces.items[i];

        while (f->work.takes_all && !atomic_load(&p.a->ended))
            sleep_briefly(f);
        if (f->work.takes_all)
            (void)take(f, p, &ignored);
        else
            async_op_free(p.a);
    }
    requeue_left(f);
    for (size_t i = 0; i < f->gaps.n; i++)
        free(f->gaps.items[i]);
    heap_fini(&f->gaps);
    ARRAY_FINI(&f->left);
    ARRAY_FINI(&f->pieces);
    buf_fini(&f->floor);
    arena_fini(&f->scratch);
    call_batch_unref(f->batch);
    async_group_unref(f->group);
    free(f);
}

enum status fan_out_run(struct txn_space *s, struct key_span keys, const struct fan_out_work *work,
                        const struct txn_patience *how, struct err *err)
{
    struct fan_out *f = fan_out_open(s, keys, work);
    enum status st;

    for (;;) {
        TRY(fan_out_step(f, FAN_OUT_WINDOW, how, err));
        if (f->pieces.n == 0 && f->gaps.n == 0)
            break;
        TRY(fan_out_wait(f, how, err));
    }
out:
    fan_out_close(f);
    return st;
}

size_t fan_out_find_span(const struct key_span *spans, size_t n, struct bytes key)
{
    size_t low = 0, high = n;

    while (low < high) {
        size_t middle = low + (high - low) / 2;

        if (key_before_end(key, spans[middle].end))
            high = middle;
        else
            low = middle + 1;
    }
    return low;
}

bool fan_out_skip_to_span(const struct key_span *spans, size_t n, struct key_span *io_keys)
{
    size_t i = fan_out_find_span(spans, n, io_keys->start);

    if (i < n && bytes_cmp(spans[i].start, io_keys->start) > 0)
        io_keys->start = spans[i].start;
    return i < n;
}
