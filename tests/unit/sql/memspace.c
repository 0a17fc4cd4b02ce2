#include "tests/unit/sql/memspace.h"

#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "base/check.h"
#include "base/clock.h"
#include "sql/exec/exec_partial.h"
#include "sql/exec/exec_push.h"
#include "txn/admin/distance.h"
#include "txn/admin/erase.h"
#include "txn/admin/locate.h"
#include "txn/admin/space_admission.h"
#include "txn/admin/span_size.h"
#include "txn/admin/tablet_list.h"
#include "txn/admin/version.h"
#include "txn/commit/commit_hook.h"
#include "txn/commit/outcome_home.h"
#include "txn/gateway/bulk_reads.h"
#include "txn/gateway/key_fence.h"
#include "txn/gateway/local.h"
#include "txn/gateway/near.h"
#include "txn/gateway/prefetch.h"
#include "txn/gateway/row_count.h"
#include "txn/gateway/row_locks.h"
#include "txn/gateway/unchanged.h"
#include "txn/key_slack.h"
#include "txn/rpc/op_time.h"
#include "txn/run.h"

/* Many calls have nothing to do in memory. */
#pragma GCC diagnostic ignored "-Wunused-parameter"

struct version {
    tstamp ts;
    bool tombstone;
    struct buf value;
};

struct entry {
    struct buf key;
    struct version *versions; /* oldest first */
    size_t n_versions;
};

struct txn_space {
    pthread_mutex_t mu;
    struct entry **entries; /* in order of key */
    size_t n_entries, cap_entries;
    tstamp last_ts;
    tstamp schema_from;
    uint32_t next_counter;
    int wounds;
    uint64_t untold;
    void (*after_commit)(void *arg);
    void *after_commit_arg;
    struct memspace_stats stats;
    struct buf packed, reducer; /* the last filter that could leave; likewise */
    size_t slice_rows;          /* memspace_reduce_by() */
    struct memspace_shown shown;
};

struct write {
    struct buf key;
    struct buf value;
    bool tombstone;
    uint64_t seq;
    struct write *older; /* what it was before, for views; without a key */
};

struct range {
    struct buf start, end; /* end empty: the single key start */
};

struct txn {
    struct txn_space *space;
    enum txn_mode mode;
    enum txn_isolation isolation;
    struct txn_id id;
    tstamp snapshot;
    tstamp from, until;
    bool schema_change;
    bool over;
    bool untold; /* it has read since its last txn_answer */
    const bool *cancel;
    struct write *writes; /* in order of key */
    size_t n_writes, cap_writes, write_bytes;
    uint64_t seq, view; /* of the last write; of the view in use, 0 none */
    struct txn_local *local;
    uint64_t local_view; /* as txn_view_use() was told */
    struct {
        uint64_t seq;
        size_t write_bytes;
    } * savepoints;
    size_t n_savepoints, cap_savepoints;
    struct range *reads;
    size_t n_reads, cap_reads;
    struct { /* txn_commit_leave has committed it */
        bool is;
        enum status st;
        tstamp ts;
        struct err err;
    } left;
};

struct txn_scan {
    struct txn *txn;
    struct buf start, end; /* what is left of the range */
    bool reverse;
    uint64_t seq; /* own writes that it sees */
    bool local;
    bool (*filter)(void *arg, struct bytes key, struct bytes value);
    void *filter_arg;
    void *far_filter;      /* the same, as a leader on another node would have it; or NULL */
    struct buf key, value; /* of the row shown last */
    struct bytes (*reducer_packed)(void *arg);
    bool is_long;       /* a row was shown: summaries may follow */
    bool has_left;      /* key and value are a row that a reducer has left: it comes next */
    struct buf summary; /* shown last */
};

struct txn_space *memspace_new(void)
{
    struct txn_space *s = xcalloc(1, sizeof *s);

    pthread_mutex_init(&s->mu, NULL);
    s->slice_rows = MEMSPACE_SLICE_ROWS;
    return s;
}

void memspace_free(struct txn_space *s)
{
    if (s == NULL)
        return;
    for (size_t i = 0; i < s->n_entries; i++) {
        struct entry *e = s->entries[i];

        for (size_t v = 0; v < e->n_versions; v++)
            buf_fini(&e->versions[v].value);
        free(e->versions);
        buf_fini(&e->key);
        free(e);
    }
    free(s->entries);
    buf_fini(&s->packed);
    buf_fini(&s->reducer);
    pthread_mutex_destroy(&s->mu);
    free(s);
}

void memspace_wound(struct txn_space *s, int n)
{
    pthread_mutex_lock(&s->mu);
    s->wounds = n;
    pthread_mutex_unlock(&s->mu);
}

struct memspace_stats memspace_stats(struct txn_space *s)
{
    struct memspace_stats st;

    pthread_mutex_lock(&s->mu);
    st = s->stats;
    pthread_mutex_unlock(&s->mu);
    return st;
}

struct bytes memspace_packed(const struct txn_space *s)
{
    return buf_bytes(&s->packed);
}

uint64_t memspace_untold(struct txn_space *s)
{
    uint64_t n;

    pthread_mutex_lock(&s->mu);
    n = s->untold;
    pthread_mutex_unlock(&s->mu);
    return n;
}

static void set_untold_locked(struct txn *t, bool untold)
{
    t->space->untold += untold;
    t->space->untold -= t->untold;
    t->untold = untold;
}

static tstamp tick_locked(struct txn_space *s)
{
    struct timespec now;
    tstamp t;

    clock_gettime(CLOCK_REALTIME, &now);
    t = (tstamp)now.tv_sec * 1000000000 + now.tv_nsec;
    s->last_ts = t > s->last_ts ? t : s->last_ts + 1;
    return s->last_ts;
}

/* First entry >= key. */
static size_t find_locked(struct txn_space *s, struct bytes key)
{
    size_t lo = 0, hi = s->n_entries;

    while (lo < hi) {
        size_t mid = (lo + hi) / 2;

        if (bytes_cmp(buf_bytes(&s->entries[mid]->key), key) < 0)
            lo = mid + 1;
        else
            hi = mid;
    }
    return lo;
}

static const struct version *visible(const struct entry *e, tstamp t)
{
    for (size_t i = e->n_versions; i-- > 0;) {
        if (e->versions[i].ts <= t)
            return &e->versions[i];
    }
    return NULL;
}

static size_t find_write(const struct txn *t, struct bytes key)
{
    size_t lo = 0, hi = t->n_writes;

    while (lo < hi) {
        size_t mid = (lo + hi) / 2;

        if (bytes_cmp(buf_bytes(&t->writes[mid].key), key) < 0)
            lo = mid + 1;
        else
            hi = mid;
    }
    return lo;
}

static uint64_t seen_seq(const struct txn *t)
{
    return t->view == 0 ? t->seq : t->view - 1;
}

/* The write as it was then; NULL: there was none. */
static const struct write *write_at(const struct write *w, uint64_t seq)
{
    while (w != NULL && w->seq > seq)
        w = w->older;
    return w;
}

static void note_read(struct txn *t, struct bytes start, struct bytes end)
{
    struct range *r;

    if (t->mode == TXN_READ_ONLY || t->isolation != TXN_SERIALIZABLE)
        return;
    if (t->n_reads == t->cap_reads) {
        t->cap_reads = t->cap_reads == 0 ? 8 : t->cap_reads * 2;
        t->reads = xrealloc(t->reads, t->cap_reads * sizeof *t->reads);
    }
    r = &t->reads[t->n_reads++];
    *r = (struct range){0};
    buf_put(&r->start, start.ptr, start.len);
    buf_put(&r->end, end.ptr, end.len);
}

static enum status check_open(const struct txn *t, struct err *err)
{
    if (t->cancel != NULL && __atomic_load_n(t->cancel, __ATOMIC_RELAXED))
        return err_set(err, ST_REJECT, SQLSTATE_QUERY_CANCELED,
                       "canceling statement due to user request");
    ASSERT(!t->over);
    return ST_OK;
}

enum status txn_begin(struct txn_space *s, const struct txn_options *opts, struct txn **out,
                      struct err *err)
{
    struct txn *t = xcalloc(1, sizeof *t);

    pthread_mutex_lock(&s->mu);
    t->space = s;
    t->mode = opts->mode;
    t->isolation = opts->isolation;
    t->snapshot = opts->read_ts != 0 ? opts->read_ts : tick_locked(s);
    t->id = opts->id.start != 0 ? opts->id : (struct txn_id){t->snapshot, 1, ++s->next_counter};
    t->until = TSTAMP_MAX;
    t->from = -1;
    t->cancel = opts->cancel;
    pthread_mutex_unlock(&s->mu);
    *out = t;
    return ST_OK;
}

enum status txn_snapshot(struct txn *t, struct err *err)
{
    pthread_mutex_lock(&t->space->mu);
    if (t->isolation == TXN_READ_COMMITTED)
        t->snapshot = tick_locked(t->space);
    pthread_mutex_unlock(&t->space->mu);
    return ST_OK;
}

tstamp txn_snapshot_ts(const struct txn *t)
{
    return t->snapshot;
}

void txn_snapshot_use(struct txn *t, tstamp ts)
{
    if (t->isolation == TXN_READ_COMMITTED)
        t->snapshot = ts;
}

enum status txn_preclaim(struct txn *t, struct err *err)
{
    (void)t; /* there are no locks here */
    return ST_OK;
}

enum status txn_validate(struct txn *t, struct err *err)
{
    (void)t; /* at its commit all that it has read must be as it was */
    return ST_OK;
}

enum status txn_lock_unchanged(struct txn *t, struct bytes start, struct bytes end, struct err *err)
{
    note_read(t, start, end); /* checked at the commit */
    return ST_OK;
}

/* There are neither locks nor batches here: such keys are as all others. */
void txn_make_private(struct txn *t, const struct txn_private *range) {}

void txn_set_private_note(struct txn *t, struct bytes key, struct bytes value) {}

bool txn_is_private(const struct txn *t, struct bytes key)
{
    return false;
}

enum status txn_look(struct txn *t, struct err *err)
{
    return ST_OK;
}

tstamp txn_nearest(struct txn_space *s, struct bytes start, struct bytes end)
{
    tstamp last;

    pthread_mutex_lock(&s->mu);
    last = s->last_ts;
    pthread_mutex_unlock(&s->mu);
    return last;
}

tstamp txn_moment(const struct txn *t)
{
    return t->snapshot;
}

enum txn_isolation txn_isolation_of(const struct txn *t)
{
    return t->isolation;
}

struct txn_id txn_id_of(const struct txn *t)
{
    return t->id;
}

struct txn_id txn_lock_id_of(const struct txn *t)
{
    return t->id;
}

/* There are no tablets here, and nothing to tell. */
struct txn_meter txn_use_meter(struct txn *t, struct txn_meter meter)
{
    return (struct txn_meter){0};
}

tstamp txn_read_ts(struct txn *t)
{
    return t->snapshot;
}

enum status txn_get(struct txn *t, struct bytes key, enum txn_lock lock, struct arena *mem,
                    struct bytes *out_value, tstamp *out_ts, struct err *err)
{
    struct txn_space *s = t->space;
    enum status st = check_open(t, err);
    const struct write *own = NULL;
    size_t w;

    if (st != ST_OK)
        return st;
    ASSERT((t->mode == TXN_READ_ONLY) == (lock == TXN_LOCK_NONE));
    if (local_has(t->local, key)) {
        const struct wbuf_value *v =
            wbuf_find(&t->local->w, key, local_seen(t->local, t->local_view));

        if (v == NULL || v->tombstone)
            return ST_NOTFOUND;
        *out_value = arena_copy(mem, v->value);
        return ST_OK;
    }
    w = find_write(t, key);
    if (w < t->n_writes && bytes_eq(buf_bytes(&t->writes[w].key), key))
        own = write_at(&t->writes[w], seen_seq(t));
    if (own != NULL) {
        if (out_ts != NULL)
            *out_ts = 0;
        if (own->tombstone)
            return ST_NOTFOUND;
        *out_value = arena_copy(mem, buf_bytes(&own->value));
        return ST_OK;
    }
    note_read(t, key, (struct bytes){0});
    st = ST_NOTFOUND;
    pthread_mutex_lock(&s->mu);
    s->stats.gets++;
    set_untold_locked(t, true);
    w = find_locked(s, key);
    if (w < s->n_entries && bytes_eq(buf_bytes(&s->entries[w]->key), key)) {
        bool newest = t->isolation != TXN_SERIALIZABLE && lock > TXN_LOCK_PLAIN;
        const struct version *v = visible(s->entries[w], newest ? TSTAMP_MAX : t->snapshot);

        if (v != NULL && (!v->tombstone || lock == MEMSPACE_WITH_TOMBSTONES)) {
            *out_value = arena_copy(mem, buf_bytes(&v->value));
            if (out_ts != NULL)
                *out_ts = v->ts;
            st = ST_OK;
        }
    }
    pthread_mutex_unlock(&s->mu);
    return st;
}

/* A few at a time, so that whoever asks learns to ask again. */
enum status txn_get_many(struct txn *t, struct mvcc_item *items, size_t n, enum txn_lock lock,
                         struct arena *mem, size_t *out_n, struct err *err)
{
    enum { SLICE = 3 };
    size_t slice = n < SLICE ? n : SLICE;

    ASSERT(n > 0 && n <= TXN_SCATTERED_KEYS_MAX);
    for (size_t i = 1; i < n; i++)
        ASSERT(bytes_cmp(items[i - 1].key, items[i].key) <= 0);
    for (size_t i = 0; i < slice; i++) {
        enum status st = txn_get(t, items[i].key, lock, mem, &items[i].value, &items[i].ts, err);

        if (st != ST_OK && st != ST_NOTFOUND)
            return st;
        items[i].found = st == ST_OK;
    }
    *out_n = slice;
    return ST_OK;
}

enum status txn_get_all(struct txn *t, struct mvcc_item *items, size_t n, enum txn_lock lock,
                        struct txn_bulk *io_how, struct arena *mem, struct err *err)
{
    enum status st = ST_OK;

    for (size_t at = 0, got; st == ST_OK && at < n; at += got)
        st = txn_get_many(t, items + at, 1, lock, mem, &got, err);
    return st;
}

int64_t txn_farthest_rtt_ns(const struct txn_space *s)
{
    return 0;
}

size_t txn_batch_scale(const struct txn *t)
{
    return 1;
}

enum status txn_lock_rows(struct txn *t, struct mvcc_item *items, size_t n,
                          const struct txn_locking *how, struct arena *mem, size_t *out_n,
                          struct err *err)
{
    return txn_get_many(t, items, n, how->lock, mem, out_n, err);
}

/* Keys are fenced as at cluster version 1, so references are found with locking reads. */
enum status txn_fence_keys(struct txn *t, struct mvcc_item *keys, size_t n, struct arena *mem,
                           tstamp *out_ts, struct err *err)
{
    enum status st = ST_OK;

    for (size_t i = 0, got; i < n; i++)
        TRY(txn_get_many(t, &keys[i], 1, TXN_LOCK_KEY_UPDATE, mem, &got, err));
    *out_ts = 0;
out:
    return st;
}

tstamp txn_fence_read_at(struct txn *t, tstamp ts)
{
    ASSERT(ts == t->snapshot);
    return ts;
}

/* Each filter that can leave is packed, read again and asked, too. Counts the scan. */
static void open_far_filter(struct txn_scan *sc, const struct txn_scan_options *opts)
{
    struct txn_space *s = sc->txn->space;
    struct bytes packed = {0};

    if (opts->filter_packed != NULL)
        packed = opts->filter_packed(opts->filter_arg);
    if (packed.len > 0) {
        sc->far_filter = push_filters()->open(packed);
        ASSERT(sc->far_filter != NULL);
    }
    pthread_mutex_lock(&s->mu);
    if (packed.len > 0) {
        buf_assign(&s->packed, packed);
    }
    s->stats.scans++;
    s->stats.filters += opts->filter != NULL;
    s->stats.packed += packed.len > 0;
    pthread_mutex_unlock(&s->mu);
}

static bool passes(struct txn_scan *sc, struct bytes key, struct bytes value)
{
    bool far = sc->far_filter == NULL || push_filters()->wants(sc->far_filter, key, value);
    bool near = sc->filter == NULL || sc->filter(sc->filter_arg, key, value);

    sc->txn->space->stats.lost += near && !far;
    sc->txn->space->stats.kept_back += !far;
    sc->txn->space->stats.dropped += !near;
    return near;
}

size_t txn_scan_bytes(const struct txn_scan *sc)
{
    return sizeof *sc; /* it reads the rows in place */
}

void txn_scan_stop_read_ahead(struct txn_scan *sc)
{
    (void)sc; /* it never reads ahead */
}

enum status txn_scan_open(struct txn *t, const struct txn_scan_options *opts, struct txn_scan **out,
                          struct err *err)
{
    struct txn_scan *sc;
    enum status st = check_open(t, err);

    if (st != ST_OK)
        return st;
    ASSERT((t->mode == TXN_READ_ONLY) == (opts->lock == TXN_LOCK_NONE));
    sc = xcalloc(1, sizeof *sc);
    sc->txn = t;
    buf_put(&sc->start, opts->start.ptr, opts->start.len);
    buf_put(&sc->end, opts->end.ptr, opts->end.len);
    sc->reverse = opts->reverse;
    sc->local = local_has(t->local, opts->start);
    sc->seq = sc->local ? local_seen(t->local, t->local_view) : seen_seq(t);
    if (opts->newest)
        sc->seq = sc->local ? t->local->w.seq : t->seq;
    sc->filter = opts->filter;
    sc->filter_arg = opts->filter_arg;
    sc->reducer_packed = opts->reverse || opts->limit != 0 ? NULL : opts->reducer_packed;
    open_far_filter(sc, opts);
    note_read(t, opts->start, opts->end);
    *out = sc;
    return ST_OK;
}

static void set_buf(struct buf *b, struct bytes v)
{
    struct buf copy = {0};

    buf_put(&copy, v.ptr, v.len);
    buf_fini(b);
    *b = copy;
}

/* The outermost own write in what is left, with its value as the scan sees it. */
static const struct write *next_write(const struct txn_scan *sc, struct bytes *out_key)
{
    const struct txn *t = sc->txn;
    struct bytes start = buf_bytes(&sc->start), end = buf_bytes(&sc->end);
    size_t i = find_write(t, sc->reverse ? end : start);
    const struct write *seen = NULL;

    while (seen == NULL && (sc->reverse ? i > 0 : i < t->n_writes)) {
        const struct write *w = sc->reverse ? &t->writes[--i] : &t->writes[i++];

        *out_key = buf_bytes(&w->key);
        if (sc->reverse ? bytes_cmp(*out_key, start) < 0 : bytes_cmp(*out_key, end) >= 0)
            break;
        seen = write_at(w, sc->seq);
    }
    return seen;
}

/* Takes the outermost key of what is left, own writes merged in; false at the end. */
static bool step_locked(struct txn_scan *sc, bool *out_live)
{
    struct txn_space *s = sc->txn->space;
    struct bytes start = buf_bytes(&sc->start), end = buf_bytes(&sc->end);
    size_t e = find_locked(s, sc->reverse ? end : start);
    struct bytes own_key;
    const struct entry *entry = NULL;
    const struct write *write = next_write(sc, &own_key);
    int cmp;

    if (sc->reverse) {
        if (e > 0 && bytes_cmp(buf_bytes(&s->entries[e - 1]->key), start) >= 0)
            entry = s->entries[e - 1];
    } else {
        if (e < s->n_entries && bytes_cmp(buf_bytes(&s->entries[e]->key), end) < 0)
            entry = s->entries[e];
    }
    if (entry == NULL && write == NULL)
        return false;
    cmp = entry == NULL ? 1 : write == NULL ? -1 : bytes_cmp(buf_bytes(&entry->key), own_key);
    if (sc->reverse && entry != NULL && write != NULL)
        cmp = -cmp;
    if (cmp < 0) {
        const struct version *v = visible(entry, sc->txn->snapshot);

        *out_live = v != NULL && !v->tombstone;
        set_buf(&sc->key, buf_bytes(&entry->key));
        if (*out_live)
            set_buf(&sc->value, buf_bytes(&v->value));
    } else {
        *out_live = !write->tombstone;
        set_buf(&sc->key, own_key);
        set_buf(&sc->value, buf_bytes(&write->value));
    }
    if (sc->reverse) {
        set_buf(&sc->end, buf_bytes(&sc->key));
    } else {
        set_buf(&sc->start, buf_bytes(&sc->key));
        buf_put_u8(&sc->start, 0);
    }
    return true;
}

static bool step_local(struct txn_scan *sc, bool *out_live)
{
    const struct wbuf *w = &sc->txn->local->w;
    const struct wbuf_value *v;
    struct bytes key, end = buf_bytes(&sc->end);
    bool more = wbuf_scan_from(w, buf_bytes(sc->reverse ? &sc->end : &sc->start), sc->reverse,
                               sc->seq, &key, &v);

    if (!more ||
        (sc->reverse ? bytes_cmp(key, buf_bytes(&sc->start)) < 0 : bytes_cmp(key, end) >= 0))
        return false;
    set_buf(&sc->key, key);
    set_buf(&sc->value, v->value);
    set_buf(sc->reverse ? &sc->end : &sc->start, key);
    if (!sc->reverse)
        buf_put_u8(&sc->start, 0); /* behind it */
    *out_live = !v->tombstone;
    return true;
}

/* To the next row that passes; false at the end. */
static bool step_to_row(struct txn_scan *sc)
{
    struct txn_space *s = sc->txn->space;
    bool live = false, more;

    pthread_mutex_lock(&s->mu);
    set_untold_locked(sc->txn, true);
    do {
        more = sc->local ? step_local(sc, &live) : step_locked(sc, &live);
        live = more && live && passes(sc, buf_bytes(&sc->key), buf_bytes(&sc->value));
    } while (more && !live);
    s->stats.scanned += more;
    pthread_mutex_unlock(&s->mu);
    return more;
}

/* A summary of the next few rows, as a tablet would make it. False: there is none. */
static bool reduce_slice(struct txn_scan *sc)
{
    struct txn_space *s = sc->txn->space;
    struct bytes packed = sc->reducer_packed(sc->filter_arg);
    const struct txn_reducers *known = packed.len > 0 && packed.ptr[0] == ROW_COUNT_FORMAT
                                           ? &row_count_reducers
                                           : partial_reducers();
    void *reducer = packed.len == 0 ? NULL : known->open(packed);
    size_t n = 0;

    if (packed.len == 0)
        return false;
    ASSERT(reducer != NULL);
    while (n < s->slice_rows && !sc->has_left && step_to_row(sc)) {
        sc->has_left =
            known->add(reducer, buf_bytes(&sc->key), buf_bytes(&sc->value)) == TXN_ROW_LEFT;
        n += !sc->has_left;
    }
    buf_assign(&sc->summary, known->summary(reducer));
    known->close(reducer);
    pthread_mutex_lock(&s->mu);
    buf_assign(&s->reducer, packed);
    s->stats.reduced += n;
    pthread_mutex_unlock(&s->mu);
    return n > 0;
}

enum status txn_scan_next(struct txn_scan *sc, struct bytes *out_key, struct bytes *out_value,
                          struct err *err)
{
    enum status st = check_open(sc->txn, err);

    if (st != ST_OK)
        return st;
    if (sc->is_long && !sc->has_left && sc->reducer_packed != NULL &&
        sc->txn->space->slice_rows > 0 && reduce_slice(sc)) {
        *out_key = bytes_of(NULL, 0);
        *out_value = buf_bytes(&sc->summary);
        return ST_OK;
    }
    st = sc->has_left || step_to_row(sc) ? ST_OK : ST_NOTFOUND;
    sc->has_left = false;
    sc->is_long = true;
    *out_key = buf_bytes(&sc->key);
    *out_value = buf_bytes(&sc->value);
    return st;
}

void memspace_reduce_by(struct txn_space *s, size_t n_rows)
{
    s->slice_rows = n_rows;
}

struct bytes memspace_reducer(const struct txn_space *s)
{
    return buf_bytes(&s->reducer);
}

void txn_scan_close(struct txn_scan *sc)
{
    if (sc == NULL)
        return;
    if (sc->far_filter != NULL)
        push_filters()->close(sc->far_filter);
    buf_fini(&sc->start);
    buf_fini(&sc->end);
    buf_fini(&sc->key);
    buf_fini(&sc->value);
    buf_fini(&sc->summary);
    free(sc);
}

enum status txn_lock_key(struct txn *t, struct bytes key, enum txn_lock lock, struct err *err)
{
    enum status st = check_open(t, err);

    if (st == ST_OK)
        note_read(t, key, (struct bytes){0});
    return st;
}

static enum status add_write(struct txn *t, struct bytes key, struct bytes value, bool tombstone,
                             struct err *err)
{
    enum status st = check_open(t, err);
    size_t w;

    if (st != ST_OK)
        return st;
    ASSERT(key.len <= TXN_KEY_WITH_SLACK_MAX);
    if (local_has(t->local, key))
        return local_put(t->local, key, value, tombstone, err);
    ASSERT(t->mode == TXN_READ_WRITE);
    t->write_bytes += key.len + value.len;
    if (t->write_bytes > TXN_WRITES_MAX_BYTES)
        return err_set(err, ST_REJECT, SQLSTATE_PROGRAM_LIMIT_EXCEEDED,
                       "transaction writes more than %d bytes", TXN_WRITES_MAX_BYTES);
    w = find_write(t, key);
    if (w == t->n_writes || !bytes_eq(buf_bytes(&t->writes[w].key), key)) {
        if (t->n_writes == t->cap_writes) {
            t->cap_writes = t->cap_writes == 0 ? 8 : t->cap_writes * 2;
            t->writes = xrealloc(t->writes, t->cap_writes * sizeof *t->writes);
        }
        memmove(&t->writes[w + 1], &t->writes[w], (t->n_writes - w) * sizeof *t->writes);
        t->n_writes++;
        t->writes[w] = (struct write){0};
        buf_put(&t->writes[w].key, key.ptr, key.len);
    } else {
        struct write *older = xmalloc(sizeof *older);

        *older = t->writes[w];
        older->key = (struct buf){0};
        t->writes[w].value = (struct buf){0};
        t->writes[w].older = older;
    }
    t->writes[w].seq = ++t->seq;
    set_buf(&t->writes[w].value, value);
    t->writes[w].tombstone = tombstone;
    return ST_OK;
}

enum status txn_put(struct txn *t, struct bytes key, struct bytes value, struct err *err)
{
    return add_write(t, key, value, false, err);
}

enum status txn_delete(struct txn *t, struct bytes key, struct err *err)
{
    return add_write(t, key, (struct bytes){0}, true, err);
}

/* Nobody waits here. */
enum status txn_move(struct txn *t, struct bytes key, struct bytes to, struct err *err)
{
    ASSERT(to.len > 0);
    return txn_delete(t, key, err);
}

uint64_t txn_view_open(struct txn *t)
{
    return (t->local == NULL ? 0 : local_view_open(t->local)) | (t->seq + 1);
}

void txn_view_use(struct txn *t, uint64_t view)
{
    t->view = (uint32_t)view;
    t->local_view = view;
}

void txn_use_local(struct txn *t, struct txn_local *l)
{
    t->local = l;
    local_begin(l);
    for (size_t i = 0; i < t->n_savepoints; i++)
        (void)wbuf_mark(&l->w);
}

enum status txn_clear_local(struct txn *t, struct bytes start, struct bytes end, struct err *err)
{
    return local_clear(t->local, start, end, err);
}

static void end_local(struct txn *t, bool committed)
{
    if (t->local != NULL)
        local_end(t->local, committed);
    t->local = NULL;
}

enum status txn_get_newest(struct txn *t, struct bytes key, enum txn_lock lock, struct arena *mem,
                           struct bytes *out_value, struct err *err)
{
    uint64_t view = t->local_view;
    enum status st;

    txn_view_use(t, 0);
    st = txn_get(t, key, lock, mem, out_value, NULL, err);
    txn_view_use(t, view);
    return st;
}

enum status txn_wrote_since(struct txn *t, uint64_t view, struct bytes key, bool *out,
                            struct err *err)
{
    size_t w = find_write(t, key);

    if (local_has(t->local, key)) {
        const struct wbuf_value *v = wbuf_find(&t->local->w, key, UINT64_MAX);

        *out = v != NULL && v->seq > local_seen(t->local, view);
        return ST_OK;
    }
    *out = w < t->n_writes && bytes_eq(buf_bytes(&t->writes[w].key), key) &&
           t->writes[w].seq > (uint32_t)view - 1;
    return ST_OK;
}

void txn_view_close(struct txn *t, uint64_t view)
{
    if (t->local != NULL) /* of others what was overwritten is kept until the end anyway */
        local_view_close(t->local, view);
}

size_t txn_savepoint(struct txn *t)
{
    if (t->n_savepoints == t->cap_savepoints) {
        t->cap_savepoints = t->cap_savepoints == 0 ? 8 : t->cap_savepoints * 2;
        t->savepoints = xrealloc(t->savepoints, t->cap_savepoints * sizeof *t->savepoints);
    }
    if (t->local != NULL)
        (void)wbuf_mark(&t->local->w);
    t->savepoints[t->n_savepoints].seq = t->seq;
    t->savepoints[t->n_savepoints].write_bytes = t->write_bytes;
    return ++t->n_savepoints;
}

void txn_release(struct txn *t, size_t savepoint)
{
    ASSERT(savepoint > 0 && savepoint <= t->n_savepoints);
    t->n_savepoints = savepoint - 1;
    if (t->local != NULL)
        wbuf_unmark(&t->local->w, savepoint + 1);
}

/* Back to what it was before; false: it was not there. */
static bool undo_write(struct write *w)
{
    struct write *older = w->older;

    buf_fini(&w->value);
    if (older == NULL)
        return false;
    older->key = w->key;
    *w = *older;
    free(older);
    return true;
}

enum status txn_rollback_to(struct txn *t, size_t savepoint, struct err *err)
{
    size_t n = 0;

    ASSERT(!t->over && savepoint > 0 && savepoint <= t->n_savepoints);
    for (size_t i = 0; i < t->n_writes; i++) {
        struct write *w = &t->writes[i];
        bool there = true;

        while (there && w->seq > t->savepoints[savepoint - 1].seq)
            there = undo_write(w);
        if (there)
            t->writes[n++] = *w;
        else
            buf_fini(&w->key);
    }
    t->n_writes = n;
    t->write_bytes = t->savepoints[savepoint - 1].write_bytes;
    t->n_savepoints = savepoint;
    if (t->local != NULL)
        wbuf_go_back(&t->local->w, savepoint + 1);
    return ST_OK;
}

enum status txn_answer(struct txn *t, struct err *err)
{
    pthread_mutex_lock(&t->space->mu);
    set_untold_locked(t, false);
    pthread_mutex_unlock(&t->space->mu);
    return ST_OK;
}

void txn_set_deadline(struct txn *t, int64_t deadline_mono_ns)
{
    (void)deadline_mono_ns; /* nothing here ever waits */
}

void txn_set_lock_timeout(struct txn *t, int64_t timeout_ns) {}

void txn_on_schema(struct txn *t, enum status (*renew)(void *arg, struct err *err), void *arg) {}

void txn_before_commit(struct txn *t, enum status (*amend)(void *arg, struct err *err)) {}

bool txn_set_schema(struct txn *t, const struct txn_schema_lease *lease)
{
    t->from = lease->from;
    t->until = lease->until;
    return true;
}

static bool changed_since(const struct entry *e, tstamp t)
{
    return e->n_versions > 0 && e->versions[e->n_versions - 1].ts > t;
}

static bool conflicts_locked(struct txn *t)
{
    struct txn_space *s = t->space;

    for (size_t i = 0; i < t->n_reads; i++) {
        struct bytes start = buf_bytes(&t->reads[i].start), end = buf_bytes(&t->reads[i].end);

        for (size_t e = find_locked(s, start); e < s->n_entries; e++) {
            struct bytes key = buf_bytes(&s->entries[e]->key);

            if (end.len == 0 ? !bytes_eq(key, start) : bytes_cmp(key, end) >= 0)
                break;
            if (changed_since(s->entries[e], t->snapshot))
                return true;
        }
    }
    return false;
}

static void apply_locked(struct txn_space *s, const struct write *w, tstamp ts)
{
    struct bytes key = buf_bytes(&w->key);
    size_t i = find_locked(s, key);
    struct version *v;
    struct entry *e;

    if (i == s->n_entries || !bytes_eq(buf_bytes(&s->entries[i]->key), key)) {
        if (s->n_entries == s->cap_entries) {
            s->cap_entries = s->cap_entries == 0 ? 64 : s->cap_entries * 2;
            s->entries = xrealloc(s->entries, s->cap_entries * sizeof *s->entries);
        }
        memmove(&s->entries[i + 1], &s->entries[i], (s->n_entries - i) * sizeof *s->entries);
        s->entries[i] = xcalloc(1, sizeof **s->entries);
        buf_put(&s->entries[i]->key, key.ptr, key.len);
        s->n_entries++;
    }
    e = s->entries[i];
    e->versions = xrealloc(e->versions, (e->n_versions + 1) * sizeof *e->versions);
    v = &e->versions[e->n_versions++];
    *v = (struct version){.ts = ts, .tombstone = w->tombstone};
    buf_put(&v->value, w->value.ptr, w->value.len);
}

static enum status commit_locked(struct txn *t, tstamp *out_ts, struct err *err)
{
    struct txn_space *s = t->space;
    tstamp ts;

    if (t->n_writes == 0 && !t->schema_change) {
        *out_ts = 0;
        if (t->mode == TXN_READ_ONLY || !conflicts_locked(t))
            return ST_OK;
    }
    if (s->wounds > 0) {
        s->wounds--;
        s->stats.aborts++;
        return err_set(err, ST_ABORT, SQLSTATE_SERIALIZATION_FAILURE, "transaction was wounded");
    }
    if (conflicts_locked(t) || (t->from >= 0 && t->from != s->schema_from)) {
        s->stats.aborts++;
        return err_set(err, ST_ABORT, SQLSTATE_SERIALIZATION_FAILURE,
                       "could not serialize access due to concurrent update");
    }
    ts = tick_locked(s);
    for (size_t i = 0; i < t->n_writes; i++)
        apply_locked(s, &t->writes[i], ts);
    if (t->schema_change)
        s->schema_from = ts;
    s->stats.commits++;
    *out_ts = ts;
    return ST_OK;
}

void memspace_after_commit(struct txn_space *s, void (*fn)(void *arg), void *arg)
{
    s->after_commit = fn;
    s->after_commit_arg = arg;
}

static void call_after_commit(struct txn_space *s)
{
    void (*fn)(void *arg) = s->after_commit;

    if (fn == NULL)
        return;
    s->after_commit = NULL;
    fn(s->after_commit_arg);
    if (s->after_commit == NULL)
        s->after_commit = fn;
}

bool txn_commit_leave(struct txn *t, struct txn_told told)
{
    if (t->local != NULL || t->n_writes == 0 || check_open(t, NULL) != ST_OK)
        return false;
    t->left.st = txn_commit_wait(t, &t->left.ts, &t->left.err);
    t->left.is = true;
    told.fn(told.arg, t->left.st == ST_OK);
    return true;
}

enum status txn_commit_wait(struct txn *t, tstamp *out_ts, struct err *err)
{
    enum status st = t->left.is ? t->left.st : check_open(t, err);
    tstamp ts;

    if (t->left.is) {
        if (st == ST_OK && out_ts != NULL)
            *out_ts = t->left.ts;
        if (st != ST_OK && err != NULL)
            *err = t->left.err;
        return st;
    }
    if (st != ST_OK)
        return st;
    pthread_mutex_lock(&t->space->mu);
    st = commit_locked(t, out_ts != NULL ? out_ts : &ts, err);
    if (st == ST_OK)
        set_untold_locked(t, false);
    t->over = true;
    pthread_mutex_unlock(&t->space->mu);
    if (st == ST_OK)
        end_local(t, true);
    if (st == ST_OK)
        call_after_commit(t->space);
    return st;
}

void txn_commit(struct txn *t, struct txn_done done)
{
    struct err err;
    tstamp ts = 0;
    enum status st;

    err_clear(&err);
    st = txn_commit_wait(t, &ts, &err);
    done.fn(done.arg, st, ts, &err);
}

void txn_rollback(struct txn *t)
{
    end_local(t, false);
    t->over = true;
}

void txn_free(struct txn *t)
{
    if (t == NULL)
        return;
    end_local(t, false);
    for (size_t i = 0; i < t->n_writes; i++) {
        struct write *older = t->writes[i].older;

        buf_fini(&t->writes[i].key);
        buf_fini(&t->writes[i].value);
        while (older != NULL) {
            struct write *gone = older;

            older = gone->older;
            buf_fini(&gone->value);
            free(gone);
        }
    }
    for (size_t i = 0; i < t->n_reads; i++) {
        buf_fini(&t->reads[i].start);
        buf_fini(&t->reads[i].end);
    }
    free(t->savepoints);
    free(t->writes);
    free(t->reads);
    free(t);
}

enum status txn_name(struct txn *t, struct txn_id *out, struct err *err)
{
    *out = t->id;
    return ST_OK;
}

enum status txn_outcome(struct txn_space *s, struct txn_id id, const struct txn_patience *how,
                        tstamp *out_ts, struct err *err)
{
    return err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                   "outcomes are not kept in memory");
}

enum status txn_outcome_at(struct txn_space *s, struct txn_id id, group_id home,
                           const struct txn_patience *how, tstamp *out_ts, struct err *err)
{
    return txn_outcome(s, id, how, out_ts, err);
}

group_id txn_choose_home(struct txn *t)
{
    return 0;
}

enum status txn_split(struct txn_space *s, struct bytes at, bool stays,
                      const struct txn_patience *how, struct err *err)
{
    return txn_merge(s, at, how, err);
}

enum status txn_erase(struct txn_space *s, struct txn_erasure *io, const struct txn_patience *how,
                      struct arena *mem, struct err *err)
{
    io->start = io->end;
    return ST_OK;
}

void txn_erase_old_log(struct txn_space *s, struct bytes key, const struct txn_patience *how) {}

enum status txn_vacate(struct txn_space *s, const struct txn_erasure *what,
                       const struct txn_patience *how, struct err *err)
{
    return ST_OK;
}

enum status txn_merge(struct txn_space *s, struct bytes at, const struct txn_patience *how,
                      struct err *err)
{
    return err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED, "memory is one tablet");
}

enum status txn_tablet_at(struct txn_space *s, struct bytes key, const struct txn_patience *how,
                          struct arena *mem, struct txn_tablet *out, struct err *err)
{
    *out = (struct txn_tablet){
        .group = 1, .leader = 1, .generation = 1, .replicas = {1}, .n_replicas = 1};
    return ST_OK;
}

/* txn/admin/tablet_list.h */

enum status txn_tablets_in(struct txn_space *s, struct key_span keys,
                           const struct txn_patience *how, struct arena *mem,
                           struct txn_tablets *out, struct err *err)
{
    *out = (struct txn_tablets){arena_alloc(mem, sizeof *out->items), 1};
    return txn_tablet_at(s, keys.start, how, mem, out->items, err);
}

enum status txn_tablets_of_spans(struct txn_space *s, const struct key_span *spans, size_t n,
                                 const struct txn_patience *how, struct arena *mem,
                                 struct txn_tablets *out, struct err *err)
{
    return txn_tablets_in(s, (struct key_span){0}, how, mem, out, err);
}

enum status txn_tablets_after(struct txn_space *s, struct key_span keys, tstamp t,
                              const struct txn_patience *how, struct arena *mem,
                              struct txn_tablets *out, struct err *err)
{
    return txn_tablets_in(s, keys, how, mem, out, err); /* the members never change */
}

/* txn/admin/shown.h */

void memspace_show(struct txn_space *s, const struct memspace_shown *shown)
{
    s->shown = *shown;
}

bool txn_show_locks(struct txn_space *s, size_t n_max, struct arena *mem,
                    struct txn_shown_lock **out, size_t *out_n)
{
    *out = s->shown.locks;
    *out_n = s->shown.n_locks < n_max ? s->shown.n_locks : n_max;
    return s->shown.n_locks > n_max;
}

bool txn_show_holders(struct txn_space *s, size_t n_max, struct arena *mem,
                      struct txn_shown_holder **out, size_t *out_n)
{
    *out = s->shown.holders;
    *out_n = s->shown.n_holders < n_max ? s->shown.n_holders : n_max;
    return s->shown.n_holders > n_max;
}

uint64_t txn_n_writes(const struct txn *t)
{
    return t->n_writes;
}

size_t txn_key_max(const struct txn *t)
{
    (void)t;
    return TXN_KEY_WITH_SLACK_MAX;
}

const struct cluster_version *txn_cluster_version(struct txn_space *s)
{
    static const struct cluster_version latest = {VERSION_LATEST, VERSION_LATEST};

    return &latest;
}

const struct cluster_version *txn_version(const struct txn *t)
{
    return txn_cluster_version(t->space);
}

enum txn_located txn_locate(struct txn_space *s, struct bytes key, struct arena *mem,
                            struct txn_location *out)
{
    return TXN_LED_HERE;
}

node_id txn_node(const struct txn_space *s)
{
    return s->shown.node == 0 ? 1 : s->shown.node;
}

tstamp txn_now(const struct txn_space *s)
{
    struct timespec now;

    clock_gettime(CLOCK_REALTIME, &now);
    return (tstamp)now.tv_sec * 1000000000 + now.tv_nsec;
}

int64_t txn_mono_now(const struct txn_space *space)
{
    return mono_now();
}

void txn_sleep_until(struct txn_space *space, int64_t mono_ns)
{
    mono_sleep_until(mono_ns);
}

tstamp txn_earliest(const struct txn_space *s)
{
    return txn_now(s);
}

enum status txn_schema_lease(struct txn_space *s, const struct txn_patience *how,
                             const struct schema_scope *uses, struct txn_schema_lease *out,
                             struct err *err)
{
    pthread_mutex_lock(&s->mu);
    *out = (struct txn_schema_lease){.from = s->schema_from, .until = TSTAMP_MAX};
    pthread_mutex_unlock(&s->mu);
    return ST_OK;
}

bool txn_schema_known(struct txn_space *s, tstamp t, tstamp *out_from)
{
    pthread_mutex_lock(&s->mu);
    *out_from = s->schema_from;
    pthread_mutex_unlock(&s->mu);
    return t >= *out_from;
}

enum status txn_schema_latest(struct txn_space *s, const struct txn_patience *how,
                              struct txn_schema_lease *out, struct err *err)
{
    return txn_schema_lease(s, how, NULL, out, err);
}

bool txn_schema_covers(struct txn_space *s, const struct txn_schema_lease *lease,
                       const struct schema_scope *uses)
{
    return lease->rest == 0;
}

/* Nobody waits here: it fails at its commit if another change has come in between. */
enum status txn_schema_change(struct txn *t, const struct schema_scope *rows, struct err *err)
{
    t->schema_change = true;
    pthread_mutex_lock(&t->space->mu);
    t->from = t->space->schema_from;
    pthread_mutex_unlock(&t->space->mu);
    return ST_OK;
}

enum status txn_written(struct txn *t, struct bytes start, struct bytes end, struct arena *mem,
                        struct txn_write **out, size_t *out_n, struct err *err)
{
    *out = arena_alloc(mem, (t->n_writes + 1) * sizeof **out);
    *out_n = 0;
    for (size_t i = 0; i < t->n_writes; i++) {
        const struct write *w = &t->writes[i];
        struct bytes key = buf_bytes(&w->key);

        if (bytes_cmp(key, start) >= 0 && bytes_cmp(key, end) < 0)
            (*out)[(*out_n)++] = (struct txn_write){
                arena_copy(mem, key), arena_copy(mem, buf_bytes(&w->value)), w->tombstone};
    }
    return ST_OK;
}

void txn_frees_room(struct txn *t)
{
    (void)t; /* memory has no disk */
}

struct admission *txn_admission(const struct txn_space *s)
{
    return NULL;
}

bool txn_holds_locks(const struct txn *t)
{
    (void)t; /* it validates at commit instead */
    return false;
}

void txn_account_commit(struct txn_space *s, int64_t ns) {}

static enum status add_span_size(struct txn_space *s, struct bytes start, struct bytes end,
                                 uint64_t *io_bytes, struct err *err)
{
    struct txn_scan *scan = NULL;
    struct bytes key, value;
    struct txn *t = NULL;
    enum status st;

    TRY(txn_begin(s, &(struct txn_options){.mode = TXN_READ_ONLY}, &t, err));
    TRY(txn_scan_open(t, &(struct txn_scan_options){.start = start, .end = end}, &scan, err));
    while ((st = txn_scan_next(scan, &key, &value, err)) == ST_OK)
        *io_bytes += key.len + value.len;
out:
    txn_scan_close(scan);
    txn_free(t);
    return st == ST_NOTFOUND ? ST_OK : st;
}

enum status txn_span_size(struct txn_space *s, const struct key_span *spans, size_t n,
                          struct size_limit *limit, const struct txn_patience *how,
                          uint64_t *io_bytes, struct err *err)
{
    enum status st = ST_OK;

    for (size_t i = 0; st == ST_OK && i < n; i++)
        st = add_span_size(s, spans[i].start, spans[i].end, io_bytes, err);
    return st;
}

struct engine *txn_local_engine(struct txn_space *s)
{
    return NULL; /* txn_span_size() asks for no old versions here */
}

void txn_in_background(struct txn *t) {}

enum status txn_await_gateways(struct txn *t, struct err *err)
{
    (void)t; /* there is no other */
    return ST_OK;
}
