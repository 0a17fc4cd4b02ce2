#include "storage/tablet/sizing.h"

#include <stdlib.h>

#include "base/check.h"
#include "storage/mvcc/mvcc_int.h"

enum {
    DEFER_BYTES = 128 * 1024 * 1024, /* written since the last walk */
    DUE_PART = 4,                    /* of the bytes have come or gone: a walk is due */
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

static enum status walk_slice(struct sizing_walk *w, struct engine *e, struct bytes end,
                              size_t *io_versions, bool *out_more, struct err *err)
{
    struct engine_cursor *c = NULL;
    struct mvcc_version v;
    enum status st;

    TRY(engine_cursor_open(e, ENGINE_DATA, &c, err));
    for (st = engine_seek(c, buf_bytes(&w->at), err); st == ST_OK && *io_versions > 0;
         st = engine_next(c, err)) {
        TRY(mvcc_version(c, &v, err));
        if (!key_before_end(v.key, end)) {
            st = ST_NOTFOUND;
            break;
        }
        if (w->versions == 0 || !bytes_eq(v.key, buf_bytes(&w->row)))
            begin_row(w, &v);
        w->versions++;
        w->bytes += engine_key(c).len + engine_value(c).len;
        --*io_versions;
    }
    if (st == ST_OK)
        set(&w->at, engine_key(c));
    *out_more = st == ST_OK;
    if (st == ST_NOTFOUND)
        st = ST_OK;
out:
    engine_cursor_close(c);
    return st;
}

/* Versions that are gone are taken to be as large as all others. */
static uint64_t removed_since(const struct sizing *s, const struct sizing_walk *w)
{
    uint64_t n = atomic_load_explicit(&s->removed, memory_order_relaxed) - w->removed;

    return w->versions == 0 ? 0 : w->bytes / w->versions * n;
}

static uint64_t written_since(const struct sizing *s, const struct sizing_walk *w)
{
    return atomic_load_explicit(&s->written, memory_order_relaxed) - w->written;
}

/* Of the keys that there are now, and as long as little has changed since? */
static bool is_good(const struct sizing *s, const struct sizing_walk *w, uint64_t epoch)
{
    return w != NULL && w->epoch == epoch &&
           written_since(s, w) + removed_since(s, w) <= w->bytes / DUE_PART;
}

static void begin_walk(struct sizing *s, uint64_t epoch, struct bytes start)
{
    struct sizing_walk *w = xcalloc(1, sizeof *w);

    w->epoch = epoch;
    w->written = atomic_load(&s->written);
    w->removed = atomic_load(&s->removed);
    set(&w->at, mvcc_range_start(start));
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
    free_walk(before);
}

bool sizing_is_current(struct sizing *s, uint64_t epoch)
{
    return s->now == NULL && is_good(s, s->last, epoch);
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
    st = walk_slice(s->now, e, range->end, io_versions, out_more, err);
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

/* Estimates the bytes below a key as the middle between the two marks around it. */
static double bytes_below(const struct sizing_walk *w, struct bytes key)
{
    size_t i = 0;

    while (i < w->n_marks && bytes_cmp(buf_bytes(&w->marks[i].key), key) < 0)
        i++;
    return ((double)(i > 0 ? w->marks[i - 1].below : 0) +
            (double)(i < w->n_marks ? w->marks[i].below : w->bytes)) /
           2;
}

double sizing_share(struct sizing *s, struct bytes start, struct bytes end)
{
    const struct sizing_walk *w;
    double share = -1;

    pthread_mutex_lock(&s->mu);
    w = s->last;
    if (is_good(s, w, atomic_load(&s->epoch)) && w->bytes > 0)
        share = (bytes_below(w, end) - bytes_below(w, start)) / (double)w->bytes;
    pthread_mutex_unlock(&s->mu);
    return share;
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
        out->bytes = w->bytes + written_since(s, w);
        gone = removed_since(s, w);
        out->bytes -= gone < out->bytes ? gone : out->bytes;
        out->rows = w->rows;
        if (mem != NULL && written_since(s, w) <= w->bytes / STALE_PART)
            out->middle = arena_copy(mem, middle(w, least));
    }
    pthread_mutex_unlock(&s->mu);
}
