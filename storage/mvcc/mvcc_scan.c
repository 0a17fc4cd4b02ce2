#include "base/clock.h"
#include "storage/engine/engine_int.h"
#include "storage/mvcc/mvcc_int.h"

enum {
    LONG_KEYS_PROBE = 8, /* among keys with many versions, every so many are stepped through */
    VOID_LEAST = 64,     /* deletions in a row: fewer are passed sooner than noted */
    VOID_LOOK = 16,      /* deletions between two lookups in the cache, and the cost of a skip */
    ROWS_DEFAULT = 256,
    NS_DEFAULT = 2 * NS_PER_MS,
    VERSIONS_MAX = 4096,   /* looked at in one slice, live or not */
    VERSIONS_PER_TICK = 32 /* between two looks at the clock */
};

/* A slice under way. The key being worked on is copied, for the cursor moves on beneath it; behind the
 * copy stands one 0x01, so that the same buffer also says what comes after the key (mvcc_after). */
struct scan {
    struct voids *voids;
    const struct mvcc_slice *slice;
    struct engine_cursor *c;
    struct mvcc_read *seen;
    struct bytes start, end;
    struct buf at; /* key, 0x01 */
    bool finished; /* the key in `at` has been dealt with */
    struct {
        bool found, tombstone;
        bool is_newest; /* the key has no version above the timestamp */
        tstamp ts;
        struct buf value;
    } best; /* reverse: the newest visible version met so far */
    /* The current run of consecutive deleted rows and skipped spans (V9). */
    struct {
        struct buf start, end; /* empty: there is no run */
        size_t cost;           /* of passing it, in rows */
        size_t n_rows;         /* since its start, or since the last skip */
        tstamp newest;
    } run;
    unsigned n_long_keys; /* in a row, that were left by a seek */
    uint64_t voids_clock;
    struct buf skip_start, skip_end; /* the span that was skipped last */
    size_t n_rows, n_rows_max;
    uint64_t n_versions, next_tick;
    int64_t deadline_ns; /* INT64_MAX: none */
    bool over;
};

static struct bytes scan_key(const struct scan *s)
{
    return bytes_of(s->at.ptr, s->at.len - 1);
}

static void begin_key(struct scan *s, struct bytes key)
{
    mvcc_after(&s->at, key);
    s->finished = false;
}

static void look(struct scan *s)
{
    s->n_versions++;
    mvcc_count(s->seen);
}

/* Asked between keys only, so that every slice deals with at least one. */
static bool slice_over(struct scan *s)
{
    if (s->n_versions >= s->next_tick) {
        s->next_tick = s->n_versions + VERSIONS_PER_TICK;
        if (s->deadline_ns != INT64_MAX && mono_now() >= s->deadline_ns)
            s->over = true;
    }
    return s->over || s->n_versions >= VERSIONS_MAX;
}

static inline void show_row(struct scan *s, struct bytes key, tstamp ts, struct bytes value)
{
    mvcc_note(s->seen, ts);
    s->n_rows++;
    if (!s->slice->row(s->slice->arg, key, ts, value) || s->n_rows >= s->n_rows_max)
        s->over = true;
}

static inline void show(struct scan *s, tstamp ts, bool tombstone, struct bytes value)
{
    if (tombstone)
        mvcc_note(s->seen, ts);
    else
        show_row(s, scan_key(s), ts, value);
}

/* Replaces *io, the row under the cursor, with the version of its key at the scan's timestamp.
 * The cursor stays where it is. */
static enum status find_visible(struct scan *s, struct mvcc_version *io, bool *out_found,
                                struct err *err)
{
    uint64_t n_looked = 0;
    enum status st = mvcc_older_version(s->c, s->slice->t, io, &n_looked, err);

    while (n_looked-- > 0)
        look(s);
    *out_found = st == ST_OK;
    return st == ST_NOTFOUND ? ST_OK : st;
}

/* Forward: from the version shown to the first one of another key. Hot keys tend to be neighbours,
 * so after one with many versions the next gets a single step before the seek. */
static enum status to_next_key(struct scan *s, struct mvcc_version *v, struct err *err)
{
    int step = 0, n_steps = s->n_long_keys % LONG_KEYS_PROBE == 0 ? MVCC_STEPS_MAX : 1;
    enum status st = ST_OK;

    for (; step == 0 || bytes_eq(v->key, scan_key(s)); step++) {
        look(s);
        if (step < n_steps)
            TRY(mvcc_next(s->c, err));
        else
            TRY(mvcc_seek(s->c, buf_bytes(&s->at), err));
        TRY(mvcc_version(s->c, v, err));
    }
    s->n_long_keys = step > n_steps ? s->n_long_keys + 1 : 0;
out:
    return st;
}

/* Reports the current run to the cache if it is long, and ends it. */
static inline void end_run(struct scan *s)
{
    if (s->run.cost == 0)
        return;
    if (s->run.cost >= VOID_LEAST)
        voids_found(s->voids, buf_bytes(&s->run.start), buf_bytes(&s->run.end), s->run.newest,
                    s->voids_clock);
    s->run.start.len = s->run.end.len = s->run.cost = s->run.n_rows = 0;
}

static void extend_run(struct scan *s, struct bytes start, struct bytes end, tstamp newest,
                       size_t cost)
{
    bool first = s->run.cost == 0;

    if (first || s->slice->reverse)
        buf_assign(&s->run.start, start);
    if (first || !s->slice->reverse)
        buf_assign(&s->run.end, end);
    if (first || newest > s->run.newest)
        s->run.newest = newest;
    s->run.cost += cost;
}

/* Adds the row in `at`, whose newest version is a visible tombstone, to the run. Returns true if
 * the scan may continue beyond the span from skip_start to skip_end, which holds the row. */
static bool pass_deleted(struct scan *s, tstamp ts)
{
    tstamp newest;

    if (s->run.n_rows++ % VOID_LOOK != 0 ||
        !voids_skip(s->voids, scan_key(s), s->slice->t, &s->skip_start, &s->skip_end, &newest)) {
        extend_run(s, scan_key(s), buf_bytes(&s->at), ts, 1);
        return false;
    }
    extend_run(s, buf_bytes(&s->skip_start), buf_bytes(&s->skip_end), newest, VOID_LOOK);
    s->run.n_rows = 0;
    mvcc_note(s->seen, newest);
    look(s);
    return true;
}

/* V10. Returns true if the key in `at` lies in an unwanted span, from skip_start to skip_end. */
static inline bool is_unwanted(struct scan *s)
{
    const struct mvcc_skip *skip = &s->slice->skip;

    if (skip->span == NULL || (skip->max_rows != 0 && s->n_rows >= skip->max_rows))
        return false;
    s->skip_start.len = s->skip_end.len = 0;
    /* The bounds are checked because they may derive from a filter that another node sent. */
    return skip->span(skip->arg, scan_key(s), &s->skip_start, &s->skip_end) &&
           bytes_cmp(buf_bytes(&s->skip_start), scan_key(s)) <= 0 &&
           bytes_cmp(scan_key(s), buf_bytes(&s->skip_end)) < 0;
}

/* Forward: continues at skip_end. A short span is left by steps, which cost less than a seek. */
static enum status skip_unwanted(struct scan *s, struct mvcc_version *v, struct err *err)
{
    struct bytes end = buf_bytes(&s->skip_end);
    enum status st = ST_OK;

    if (!key_before_end(end, s->end))
        return ST_NOTFOUND;
    buf_assign(&s->at, end);
    s->finished = true;
    for (int step = 0; step <= MVCC_STEPS_MAX && bytes_cmp(v->key, end) < 0; step++) {
        look(s);
        TRY(step < MVCC_STEPS_MAX ? mvcc_next(s->c, err) : mvcc_seek(s->c, end, err));
        TRY(mvcc_version(s->c, v, err));
    }
out:
    return st;
}

/* Returns whether the cursor is in a pack of which the scan wants all further rows. */
static bool wants_rest_of_pack(const struct scan *s)
{
    const struct engine_cursor *c = s->c;

    return c->pack.n > 0 && c->pack.ts <= s->slice->t && s->slice->skip.span == NULL &&
           key_before_end(bytes_of(c->key.ptr, c->key.len - 1), s->end);
}

/* Forward: shows those rows until the slice is over or one is too new, and moves on. They are live
 * and have no old-form versions, so their keys need not be compared or copied. */
static enum status show_pack(struct scan *s, struct mvcc_version *v, struct err *err)
{
    const struct engine_unpacked *row = &s->c->pack;
    enum status st;

    end_run(s);
    for (;;) {
        show_row(s, bytes_of(row->key, row->key_len), row->ts, row->value);
        look(s);
        if (row->at + 1 == row->n || slice_over(s))
            break;
        TRY(mvcc_pack_move(s->c, row->at + 1U, err));
        if (row->ts > s->slice->t) {
            begin_key(s, bytes_of(row->key, row->key_len));
            return mvcc_version(s->c, v, err);
        }
    }
    begin_key(s, bytes_of(row->key, row->key_len));
    s->finished = true;
    TRY(mvcc_next(s->c, err));
    st = mvcc_version(s->c, v, err);
out:
    return st;
}

/* ST_NOTFOUND: the range is exhausted. ST_OK: the slice is over. */
static enum status scan_forward(struct scan *s, struct err *err)
{
    enum status st;
    struct mvcc_version v;
    bool visible;

    TRY(mvcc_seek(s->c, s->start, err));
    TRY(mvcc_version(s->c, &v, err));
    while (key_before_end(v.key, s->end)) {
        if (slice_over(s))
            goto out;
        if (wants_rest_of_pack(s)) {
            TRY(show_pack(s, &v, err));
            continue;
        }
        begin_key(s, v.key);
        if (!v.tombstone || v.ts > s->slice->t) {
            end_run(s);
            if (is_unwanted(s)) {
                TRY(skip_unwanted(s, &v, err));
                continue;
            }
        } else if (pass_deleted(s, v.ts)) {
            buf_assign(&s->at, buf_bytes(&s->skip_end));
            s->finished = true;
            TRY(mvcc_seek(s->c, buf_bytes(&s->at), err));
            TRY(mvcc_version(s->c, &v, err));
            continue;
        }
        visible = v.ts <= s->slice->t;
        if (!visible)
            TRY(find_visible(s, &v, &visible, err));
        s->finished = true;
        if (visible)
            show(s, v.ts, v.tombstone, v.value);
        TRY(to_next_key(s, &v, err));
    }
    st = ST_NOTFOUND;
out:
    return st;
}

/* Reverse: the version under the cursor. ST_NOTFOUND: it lies below the range (where group state may stand). */
static enum status version_below(struct scan *s, struct mvcc_version *out, struct err *err)
{
    if (bytes_cmp(mvcc_row_key(s->c), s->start) < 0)
        return ST_NOTFOUND;
    return mvcc_version(s->c, out, err);
}

static void keep(struct scan *s, const struct mvcc_version *v)
{
    s->best.found = true;
    s->best.ts = v->ts;
    s->best.tombstone = v->tombstone;
    buf_assign(&s->best.value, v->value);
}

/* Reverse: from the oldest version of the key in `at` to the oldest one of the key below it. On the way the
 * newest visible version is kept, for when it is known to be that the cursor has left it. */
static enum status climb(struct scan *s, struct mvcc_version *v, struct err *err)
{
    enum status st = ST_OK;
    struct bytes key = scan_key(s);

    s->best.found = false;
    s->best.is_newest = true;
    for (int step = 0; v->ts <= s->slice->t && bytes_eq(v->key, key); step++) {
        if (step == MVCC_STEPS_MAX) {
            TRY(mvcc_seek_old_form(s->c, key, s->slice->t, err));
            TRY(mvcc_version(s->c, v, err));
        }
        look(s);
        keep(s, v);
        TRY(mvcc_prev(s->c, err));
        TRY(version_below(s, v, err));
    }
    if (bytes_eq(v->key, key)) { /* only versions above t are left of it */
        bool is_head = mvcc_has_head_form(v), found = false;

        s->best.is_newest = false;
        look(s);
        if (mvcc_is_linked(v))
            TRY(find_visible(s, v, &found, err));
        if (found)
            keep(s, v);
        TRY(is_head ? mvcc_prev(s->c, err) : mvcc_seek_before(s->c, key, err));
        TRY(version_below(s, v, err));
    }
out:
    return st;
}

/* Reverse: continues below skip_start. */
static enum status skip_back(struct scan *s, struct mvcc_version *v, struct err *err)
{
    enum status st = ST_OK;

    if (bytes_cmp(buf_bytes(&s->skip_start), s->start) <= 0)
        return ST_NOTFOUND;
    mvcc_after(&s->at, buf_bytes(&s->skip_start));
    TRY(mvcc_seek_before(s->c, scan_key(s), err));
    st = version_below(s, v, err);
out:
    return st;
}

/* Reverse: as skip_unwanted(), from a version below the key in `at`. */
static enum status skip_unwanted_back(struct scan *s, struct mvcc_version *v, struct err *err)
{
    enum status st = ST_OK;

    for (int step = 0; bytes_cmp(v->key, buf_bytes(&s->skip_start)) >= 0; step++) {
        look(s);
        if (step == MVCC_STEPS_MAX)
            return skip_back(s, v, err);
        TRY(mvcc_prev(s->c, err));
        TRY(version_below(s, v, err));
    }
out:
    return st;
}

static enum status scan_reverse(struct scan *s, struct err *err)
{
    enum status st;
    struct mvcc_version v;
    bool deleted, unwanted;

    TRY(mvcc_seek_before(s->c, s->end, err));
    TRY(version_below(s, &v, err));
    while (!slice_over(s)) {
        begin_key(s, v.key);
        st = climb(s, &v, err);
        if (st != ST_OK && st != ST_NOTFOUND)
            goto out;
        deleted = s->best.found && s->best.tombstone && s->best.is_newest;
        unwanted = !deleted && is_unwanted(s);
        if (s->best.found && !unwanted)
            show(s, s->best.ts, s->best.tombstone, buf_bytes(&s->best.value));
        s->finished = true;
        if (!deleted)
            end_run(s);
        else if (pass_deleted(s, s->best.ts) && st == ST_OK)
            st = skip_back(s, &v, err);
        if (unwanted && st == ST_OK)
            st = skip_unwanted_back(s, &v, err);
        TRY(st);
    }
out:
    return st;
}

/* Where the next slice begins (forward) or ends (reverse). The 0x01 behind the key keeps the key in a
 * reverse range and out of a forward one. */
static struct bytes resume_at(const struct scan *s)
{
    if (s->at.len == 0)
        return s->slice->reverse ? s->slice->end : s->start;
    return s->finished == s->slice->reverse ? scan_key(s) : buf_bytes(&s->at);
}

enum status mvcc_scan(struct engine *e, const struct mvcc_slice *slice, struct arena *mem,
                      bool *out_done, struct bytes *out_resume, struct mvcc_read *io_seen,
                      struct err *err)
{
    enum status st = ST_NOTFOUND;
    int64_t max_ns = slice->max_ns == 0 ? NS_DEFAULT : slice->max_ns;
    struct scan s = {
        .voids = &e->voids,
        .voids_clock = voids_clock(&e->voids),
        .slice = slice,
        .seen = io_seen,
        .start = mvcc_range_start(slice->start),
        .end = slice->end,
        .n_rows_max = slice->max_rows == 0 ? ROWS_DEFAULT : slice->max_rows,
        .next_tick = VERSIONS_PER_TICK,
        .deadline_ns = max_ns < 0 ? INT64_MAX : mono_now() + max_ns,
    };

    if (key_before_end(s.start, s.end)) {
        TRY(engine_cursor_open(e, ENGINE_DATA, &s.c, err));
        st = slice->reverse ? scan_reverse(&s, err) : scan_forward(&s, err);
        if (st ==
            ST_RETRY) /* the engine took its snapshot back: what was shown stands, go on from there */
            st = ST_OK;
    }
    if (st != ST_OK && st != ST_NOTFOUND)
        goto out;
    end_run(&s);
    *out_done = st == ST_NOTFOUND;
    if (st == ST_OK)
        *out_resume = arena_copy(mem, resume_at(&s));
    st = ST_OK;
out:
    engine_cursor_close(s.c);
    buf_fini(&s.at);
    buf_fini(&s.run.start);
    buf_fini(&s.run.end);
    buf_fini(&s.skip_start);
    buf_fini(&s.skip_end);
    buf_fini(&s.best.value);
    return st;
}
