#include "storage/tablet/sizing.h"

#include <stdlib.h>

#include "base/check.h"
#include "base/clock.h"
#include "storage/mvcc/mvcc_iter.h"

enum {
    DEFER_BYTES = 128 * 1024 * 1024, /* written since the last walk */
    SMALL_BYTES = 64 * 1024,         /* reading so much is not worth avoiding */
    PAST_STEP = 1024,                /* past records between two checks of that limit */
    SEEK_BYTES = 256,                /* a seek costs as much as reading so many */
    SAVE_PART = 32,                  /* of the bytes have come or gone: the size is saved again */
    DUE_PART = 4,                    /* of the bytes have come or gone: a walk is due */
    PAUSED_PART = 16,                /* of the bytes have come: a walk is due in a pause */
    PAUSE_S = 3,                     /* without writes are a pause */
    STALE_PART = 2,                  /* of the bytes have come: the middle is elsewhere by now */
    LEAST_PART = 8                   /* of the bytes lies on either side of a middle */
};

void sizing_init(struct sizing *s)
{
    atomic_store(&s->epoch, 1);
    pthread_mutex_init(&s->mu, NULL);
}

static void free_walk(struct sizing_walk *w)
{
    if (w == NULL)
        return;
    for (size_t i = 0; i < SIZING_MARKS; i++)
        buf_fini(&w->marks[i].key);
    buf_fini(&w->at);
    buf_fini(&w->row);
    buf_fini(&w->past.at);
    free(w);
}

void sizing_fini(struct sizing *s)
{
    free_walk(s->last);
    free_walk(s->now);
    pthread_mutex_destroy(&s->mu);
}

/* Walking. */

static void set(struct buf *b, struct bytes to)
{
    buf_assign(b, to);
}

/* Every other mark goes, and the next ones come at twice the distance. */
static void thin_marks(struct sizing_walk *w)
{
    for (size_t i = 0; i < SIZING_MARKS / 2; i++) {
        typeof(w->marks[0]) kept = w->marks[2 * i + 1];

        w->marks[2 * i + 1] = w->marks[i];
        w->marks[i] = kept;
    }
    w->n_marks = SIZING_MARKS / 2;
    w->step = w->marks[w->n_marks - 1].below / (SIZING_MARKS / 2);
}

static void begin_row(struct sizing_walk *w, const struct mvcc_version *v)
{
    uint64_t marked = w->n_marks > 0 ? w->marks[w->n_marks - 1].below : 0;

    set(&w->row, v->key);
    w->rows += !v->tombstone; /* its newest version */
    if (w->bytes == 0 || w->bytes - marked < w->step)
        return;
    if (w->n_marks == SIZING_MARKS)
        thin_marks(w);
    set(&w->marks[w->n_marks].key, v->key);
    w->marks[w->n_marks++].below = w->bytes;
}

static enum status walk_rows(struct sizing_walk *w, struct engine *e, struct bytes end,
                             size_t *io_versions, struct err *err)
{
    struct mvcc_iter it = {.skips_past = true};
    enum status st;

    TRY(engine_cursor_open(e, ENGINE_DATA, &it.c, err));
    TRY(mvcc_iter_seek(&it, buf_bytes(&w->at), w->at_ts, err));
    while (*io_versions > 0 && key_before_end(it.v.key, end)) {
        --*io_versions;
        if (!bytes_eq(it.v.key, buf_bytes(&w->row)))
            begin_row(w, &it.v);
        w->bytes += mvcc_version_size(&it.v);
        TRY(mvcc_iter_next(&it, err));
    }
    set(&w->at, it.v.key);
    w->at_ts = bytes_eq(it.v.key, buf_bytes(&w->row)) ? it.v.ts : TSTAMP_MAX;
    if (!key_before_end(it.v.key, end))
        st = ST_NOTFOUND;
out:
    engine_cursor_close(it.c);
    w->has_rows = st == ST_NOTFOUND;
    return w->has_rows ? ST_OK : st;
}

/* Returns how many bytes of past records a walk reads if it can derive the rest. */
static uint64_t past_read_max(const struct sizing_walk *w)
{
    return w->bytes > SMALL_BYTES ? w->bytes : SMALL_BYTES;
}

/* Completes the past of w from the total of the walk before, and what has happened since. */
static void derive_past(struct sizing_walk *w, const struct sizing_walk *before)
{
    uint64_t added = before->bytes + before->past.bytes + (w->written - before->written);
    uint64_t known =
        w->bytes + w->past.bytes + (w->removed - before->removed) + (w->staged - before->staged);

    if (added > known)
        w->past.bytes += added - known;
    w->past.done = true;
}

static enum status walk_slice(struct sizing *s, struct engine *e, struct key_span span,
                              size_t *io_versions, struct err *err)
{
    struct sizing_walk *w = s->now;
    enum status st = ST_OK;

    if (!w->has_rows)
        TRY(walk_rows(w, e, span.end, io_versions, err));
    while (w->has_rows && !w->past.done && *io_versions > 0) {
        size_t step = *io_versions < PAST_STEP ? *io_versions : PAST_STEP, left = step;

        TRY(mvcc_measure_past(e, span, &w->past, &left, err));
        *io_versions -= step - left;
        if (!w->past.done && w->past.bytes + SEEK_BYTES * w->past.n_seeks > past_read_max(w) &&
            s->last != NULL && s->last->epoch == w->epoch)
            derive_past(w, s->last);
    }
out:
    return st;
}

static uint64_t removed_since(const struct sizing *s, const struct sizing_walk *w)
{
    return atomic_load_explicit(&s->removed, memory_order_relaxed) - w->removed;
}

/* Returns how many bytes the next walk would read, were nothing to change. */
static uint64_t cost_of(const struct sizing_walk *w)
{
    return w->bytes + (w->past.bytes < past_read_max(w) ? w->past.bytes : past_read_max(w));
}

static uint64_t written_since(const struct sizing *s, const struct sizing_walk *w)
{
    return atomic_load_explicit(&s->written, memory_order_relaxed) - w->written;
}

/* Of the keys that there are now, and as long as little has changed since? */
static bool is_good(const struct sizing *s, const struct sizing_walk *w, uint64_t epoch)
{
    return w != NULL && w->epoch == epoch &&
           written_since(s, w) + removed_since(s, w) <= cost_of(w) / DUE_PART;
}

static void begin_walk(struct sizing *s, uint64_t epoch, struct bytes start)
{
    struct sizing_walk *w = xcalloc(1, sizeof *w);

    w->epoch = epoch;
    w->written = atomic_load(&s->written);
    w->removed = atomic_load(&s->removed);
    w->staged = atomic_load(&s->staged);
    w->erasures = atomic_load(&s->erasures);
    set(&w->at, start);
    w->at_ts = TSTAMP_MAX;
    free_walk(s->now);
    s->now = w;
}

static void end_walk(struct sizing *s)
{
    struct sizing_walk *before = s->last;

    pthread_mutex_lock(&s->mu);
    s->last = s->now;
    pthread_mutex_unlock(&s->mu);
    s->now = NULL;
    s->n_walks++;
    free_walk(before);
}

static bool has_drifted(const struct sizing *s)
{
    return s->last != NULL && written_since(s, s->last) > cost_of(s->last) / PAUSED_PART;
}

bool sizing_watch_writes(struct sizing *s, int64_t mono)
{
    uint64_t written = atomic_load_explicit(&s->written, memory_order_relaxed);

    if (written != s->watch.written || s->watch.mono == 0) {
        s->watch.written = written;
        s->watch.mono = mono;
    }
    s->watch.is_paused = mono - s->watch.mono >= PAUSE_S * (int64_t)NS_PER_S;
    return !s->watch.is_paused && has_drifted(s);
}

bool sizing_is_current(struct sizing *s, uint64_t epoch)
{
    return s->now == NULL && is_good(s, s->last, epoch) && !(s->watch.is_paused && has_drifted(s));
}

bool sizing_can_defer(struct sizing *s, uint64_t epoch)
{
    uint64_t written;

    if (s->now != NULL || s->last == NULL || s->last->epoch != epoch)
        return false;
    written = written_since(s, s->last);
    return written <= DEFER_BYTES || written <= s->last->bytes / STALE_PART;
}

enum status sizing_walk(struct sizing *s, struct engine *e, uint64_t epoch,
                        const struct tablet_range *range, size_t *io_versions, bool *out_more,
                        struct err *err)
{
    enum status st;

    *out_more = false;
    if (sizing_is_current(s, epoch))
        return ST_OK;
    if (s->now == NULL || s->now->epoch != epoch)
        begin_walk(s, epoch, range->start);
    st = walk_slice(s, e, KEY_SPAN_OF(range), io_versions, err);
    *out_more = st == ST_OK && !s->now->past.done;
    if (st == ST_OK && !*out_more) {
        end_walk(s);
    } else if (st != ST_OK) { /* it begins anew */
        free_walk(s->now);
        s->now = NULL;
    }
    return st;
}

/* Telling. */

static uint64_t distance(uint64_t a, uint64_t b)
{
    return a > b ? a - b : b - a;
}

static struct bytes middle(const struct sizing_walk *w, struct bytes least)
{
    struct bytes best = bytes_of(NULL, 0);
    uint64_t off = w->bytes / 2 - w->bytes / LEAST_PART;

    for (size_t i = 0; i < w->n_marks; i++) {
        struct bytes key = buf_bytes(&w->marks[i].key);
        uint64_t d = distance(w->marks[i].below, w->bytes / 2);

        if (d > off || bytes_cmp(key, least) < 0)
            continue;
        best = key;
        off = d;
    }
    return best;
}

struct bounds {
    uint64_t least, most;
};

/* The bytes below a key lie between those of the two marks around it. */
static struct bounds bytes_below(const struct sizing_walk *w, struct bytes key)
{
    size_t i = 0;

    while (i < w->n_marks && bytes_cmp(buf_bytes(&w->marks[i].key), key) < 0)
        i++;
    return (struct bounds){i > 0 ? w->marks[i - 1].below : 0,
                           i < w->n_marks ? w->marks[i].below : w->bytes};
}

bool sizing_estimate(struct sizing *s, struct bytes start, struct bytes end,
                     struct span_estimate *out)
{
    const struct sizing_walk *w;
    bool is_known;

    pthread_mutex_lock(&s->mu);
    w = s->last;
    is_known = is_good(s, w, atomic_load(&s->epoch));
    if (is_known) {
        const struct bounds low = bytes_below(w, start);
        const struct bounds high =
            end.len == 0 ? (struct bounds){w->bytes, w->bytes} : bytes_below(w, end);

        out->bytes = (high.least + high.most - low.least - low.most) / 2;
        out->most = high.most - low.least + written_since(s, w);
    }
    pthread_mutex_unlock(&s->mu);
    return is_known;
}

void sizing_tell(struct sizing *s, struct bytes least, struct arena *mem, struct tablet_size *out)
{
    const struct sizing_walk *w;
    uint64_t gone;

    *out = (struct tablet_size){.known = false};
    pthread_mutex_lock(&s->mu);
    w = s->last;
    if (w != NULL && w->epoch == atomic_load(&s->epoch)) {
        out->known = true;
        out->bytes = w->bytes + w->past.bytes + written_since(s, w);
        gone = removed_since(s, w);
        out->bytes -= gone < out->bytes ? gone : out->bytes;
        out->past_bytes = gone < w->past.bytes ? w->past.bytes - gone : 0;
        out->rows = w->rows;
        if (mem != NULL && written_since(s, w) <= w->bytes / STALE_PART)
            out->middle = arena_copy(mem, middle(w, least));
    }
    pthread_mutex_unlock(&s->mu);
}

/* Saving. */

static uint64_t changed(const struct sizing *s)
{
    return atomic_load(&s->written) + atomic_load(&s->removed);
}

bool sizing_can_save(struct sizing *s)
{
    const struct sizing_walk *w = s->last;

    return is_good(s, w, atomic_load(&s->epoch)) && w->bytes + w->past.bytes > SMALL_BYTES &&
           w->erasures == atomic_load(&s->erasures);
}

bool sizing_is_saved(struct sizing *s)
{
    return s->saved.exists && s->saved.n_walks == s->n_walks &&
           changed(s) - s->saved.changed <= cost_of(s->last) / SAVE_PART;
}

struct sizing_saved sizing_encode(struct sizing *s, struct buf *out)
{
    const struct sizing_walk *w = s->last;
    const struct sizing_saved saved = {true, s->n_walks, w->erasures, changed(s)};

    buf_put_varint(out, w->bytes);
    buf_put_varint(out, w->past.bytes);
    buf_put_varint(out, w->rows);
    buf_put_varint(out, written_since(s, w));
    buf_put_varint(out, removed_since(s, w));
    buf_put_varint(out, atomic_load(&s->staged) - w->staged);
    for (size_t i = 0; i < w->n_marks; i++) {
        buf_put_bytes(out, buf_bytes(&w->marks[i].key));
        buf_put_varint(out, w->marks[i].below);
    }
    return saved;
}

bool sizing_decode(struct sizing *s, struct rd *r)
{
    struct sizing_walk *w = xcalloc(1, sizeof *w);

    ASSERT(s->last == NULL && changed(s) == 0);
    s->last = w;
    w->epoch = atomic_load(&s->epoch);
    w->bytes = rd_varint(r);
    w->past.bytes = rd_varint(r);
    w->rows = rd_varint(r);
    atomic_store(&s->written, rd_varint(r));
    atomic_store(&s->removed, rd_varint(r));
    atomic_store(&s->staged, rd_varint(r));
    s->saved.changed = changed(s);
    for (; !r->bad && rd_left(r) > 0 && w->n_marks < SIZING_MARKS; w->n_marks++) {
        set(&w->marks[w->n_marks].key, rd_bytes(r));
        w->marks[w->n_marks].below = rd_varint(r);
    }
    return !r->bad && rd_left(r) == 0;
}
