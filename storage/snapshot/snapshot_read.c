#include <stdlib.h>

#include "base/check.h"
#include "base/clock.h"
#include "base/key_span.h"
#include "base/mutant.h"
#include "storage/mvcc/mvcc_ahead.h"
#include "storage/snapshot/snapshot_int.h"

enum { BYTES_DEFAULT = 256 * 1024, ROWS_DEFAULT = 4096, LOOK_EVERY = 64 };

static const int64_t ns_default = 5 * NS_PER_MS;

/* Where the reader stands before a chunk. */
struct point {
    struct buf from;
    bool done;
    struct snapshot_sum sum;
};

struct snapshot_reader {
    struct tablet *tablet; /* borrowed */
    struct snapshot_head head;
    struct buf head_bytes; /* what the head points into */
    struct buf xacts;      /* see struct snapshot_walk, as the next */
    struct buf intents;
    bool holds;          /* outcomes must stay */
    uint64_t seq;        /* the last chunk that was read; 0 none */
    struct point before; /* that chunk */
    struct snapshot_walk walk;
    struct snapshot_sum sum;
    struct buf rows, horizons;
    bool is_lost; /* the outcomes of its slot could not be stored, so it cannot be read */
};

/* One slice. */

struct slice {
    struct engine_cursor *c;
    const struct snapshot_limits *limits;
    int64_t until; /* 0: no end */
    size_t n_rows, n_seen, bytes;
    struct buf *rows;
    struct snapshot_sum *sum;
};

static bool over(struct slice *s)
{
    const struct snapshot_limits *l = s->limits;

    if (s->n_rows >= (l->max_rows == 0 ? ROWS_DEFAULT : l->max_rows) ||
        s->bytes >= (l->max_bytes == 0 ? BYTES_DEFAULT : l->max_bytes))
        return true;
    return s->until != 0 && s->n_seen % LOOK_EVERY == LOOK_EVERY - 1 && mono_now() > s->until;
}

static void take(struct slice *s, struct bytes key, struct bytes value)
{
    s->n_rows++;
    s->bytes += key.len + value.len;
    snapshot_sum_add(s->sum, key, value);
    if (s->rows != NULL)
        snapshot_row_put(s->rows, key, value);
}

static void take_row(struct slice *s)
{
    take(s, engine_key(s->c), engine_value(s->c));
}

static void go_on_from(struct snapshot_walk *w, struct bytes key)
{
    buf_assign(&w->from, key);
}

/* Past a row that was taken. If the engine takes its snapshot back, the next slice begins behind the row. */
static enum status next_row(struct snapshot_walk *w, struct slice *s, struct err *err)
{
    enum status st = engine_next(s->c, err);

    if (st == ST_RETRY)
        buf_put_u8(&w->from, 0x00);
    return st;
}

/* Rows of the group's state come before those of users. */
static bool among(const struct snapshot_walk *w, enum state_kind kind)
{
    return w->from.len >= STATE_KEY_GROUP && w->from.ptr[0] == 0x00 &&
           w->from.ptr[STATE_KEY_GROUP - 1] == kind;
}

/* State as it stands in the engine, below `end`. ST_NOTFOUND: there is no more. ST_OK: the slice is over, w->from is where the next begins. */
static enum status walk_state(struct snapshot_walk *w, struct slice *s, struct state_key end,
                              struct err *err)
{
    enum status st = engine_seek(s->c, buf_bytes(&w->from), err);

    for (; st == ST_OK; st = next_row(w, s, err)) {
        if (bytes_cmp(engine_key(s->c), state_key_bytes(&end)) >= 0)
            return ST_NOTFOUND;
        go_on_from(w, engine_key(s->c));
        if (over(s))
            return ST_OK;
        s->n_seen++;
        if (!among(w, STATE_OUTCOMES) || !tablet_outcomes_expired(engine_value(s->c), w->ts))
            take_row(s);
    }
    return st;
}

/* Parts of transactions over several groups: those that were copied, or those that stand in the engine. */

static enum status walk_copied(struct snapshot_walk *w, struct slice *s)
{
    struct rd rows = rd_of(buf_bytes(w->xacts));
    struct bytes key, value;

    while (rd_left(&rows) > 0 && snapshot_row_next(&rows, &key, &value)) {
        if (bytes_cmp(key, buf_bytes(&w->from)) < 0)
            continue;
        go_on_from(w, key);
        if (over(s))
            return ST_OK;
        s->n_seen++;
        take(s, key, value);
    }
    return ST_NOTFOUND;
}

/* As the copied rows have them, each followed by the parts that it had at the slot. Those that came later are left out; of those that were versions already some may
 * be gone. */
static enum status walk_intents(struct snapshot_walk *w, struct slice *s, struct err *err)
{
    struct rd rows = rd_of(buf_bytes(w->intents));
    struct bytes key, value;
    struct state_key first, last;
    struct intents x;
    struct txn_id id;
    uint32_t number;
    bool good;
    enum status st = ST_NOTFOUND;

    while (rd_left(&rows) > 0 && snapshot_row_next(&rows, &key, &value)) {
        good = tablet_intents_of_key(key, &id, &number) && intents_decode(value, &x);
        ASSERT(good); /* we built it ourselves */
        first = tablet_intents_key(w->group, id, 1);
        last = tablet_intents_key(w->group, id, x.last);
        if (bytes_cmp(state_key_bytes(&last), buf_bytes(&w->from)) < 0)
            continue;
        if (bytes_cmp(buf_bytes(&w->from), key) <= 0) {
            go_on_from(w, key);
            if (over(s))
                return ST_OK;
            s->n_seen++;
            take(s, key, value);
            go_on_from(w, state_key_bytes(&first));
        }
        st = walk_state(w, s, tablet_intents_key(w->group, id, x.last + 1), err);
        if (st != ST_NOTFOUND)
            return st;
        go_on_from(w, state_key_bytes(&last));
        buf_put_u8(&w->from, 0x00);
    }
    return ST_NOTFOUND;
}

/* Among the versions, w->from is the key of the next one in the form of mvcc_encode(). */
static void go_on_from_version(struct snapshot_walk *w, struct bytes key, tstamp ts)
{
    buf_reset(&w->from);
    mvcc_encode(&w->from, key, ts);
}

static enum status walk_versions(struct snapshot_walk *w, struct slice *s, struct err *err)
{
    struct mvcc_iter it = {.c = s->c, .ahead = mvcc_ahead_new(w->per_era)};
    struct buf value = {0};
    struct bytes key;
    tstamp ts;
    bool is_position = mvcc_decode(buf_bytes(&w->from), &key, &ts);
    enum status st;

    ASSERT(is_position);
    st = mvcc_iter_seek(&it, key, ts, err);
    for (; st == ST_OK; s->n_seen++) {
        if (!key_before_end(it.v.key, w->range.end)) {
            st = ST_NOTFOUND;
            break;
        }
        go_on_from_version(w, it.v.key, it.v.ts < w->ts ? it.v.ts : w->ts);
        if (over(s))
            break;
        if (it.v.ts > w->ts) {
            st = mvcc_iter_skip_to(&it, w->ts, err);
            continue;
        }
        mvcc_encode_value(&value, &it.v);
        take(s, buf_bytes(&w->from), buf_bytes(&value));
        go_on_from_version(w, it.v.key, it.v.ts - 1); /* the engine may end its snapshot */
        st = mvcc_iter_next(&it, err);
    }
    w->per_era = mvcc_ahead_free(it.ahead);
    buf_fini(&value);
    return st;
}

static void to_state(struct snapshot_walk *w, enum state_kind kind)
{
    struct state_key begin = tablet_state_key(w->group, kind);

    go_on_from(w, state_key_bytes(&begin));
}

static void to_versions(struct snapshot_walk *w)
{
    go_on_from_version(w, mvcc_range_start(w->range.start), w->ts);
    w->done = w->range.none;
}

struct snapshot_walk snapshot_walk_of(struct tablet *t, const struct snapshot_head *head)
{
    return (struct snapshot_walk){
        .engine = t->engine,
        .group = t->group,
        .slot = head->slot,
        .ts = head->ts,
        .range = head->range,
        .witness = head->witness,
    };
}

enum status snapshot_walk_slice(struct snapshot_walk *w, const struct snapshot_limits *limits,
                                struct buf *rows, struct snapshot_sum *sum, struct err *err)
{
    struct slice s = {.limits = limits, .rows = rows, .sum = sum};
    struct state_key begin = tablet_outcomes_key(w->group, 0);
    enum status st;

    if (w->witness) {
        w->done = true;
        return ST_OK;
    }
    if (w->from.len == 0)
        go_on_from(w, state_key_bytes(&begin));
    if (limits->max_ns >= 0)
        s.until = mono_now() + (limits->max_ns == 0 ? ns_default : limits->max_ns);
    TRY(engine_cursor_open(w->engine, ENGINE_DATA, &s.c, err));
    if (among(w, STATE_OUTCOMES)) {
        st = walk_state(w, &s, tablet_outcomes_key(w->group, w->slot + 1), err);
        if (st == ST_NOTFOUND) {
            to_state(w, STATE_XACT);
            st = ST_OK;
        }
    }
    if (st == ST_OK && among(w, STATE_XACT)) {
        st = w->xacts != NULL ? walk_copied(w, &s)
                              : walk_state(w, &s, tablet_state_key(w->group, STATE_XACT + 1), err);
        if (st == ST_NOTFOUND) {
            to_state(w, STATE_INTENTS);
            st = ST_OK;
        }
    }
    if (st == ST_OK && among(w, STATE_INTENTS)) {
        st = w->intents != NULL
                 ? walk_intents(w, &s, err)
                 : walk_state(w, &s, tablet_state_key(w->group, STATE_INTENTS + 1), err);
        if (st == ST_NOTFOUND) {
            to_versions(w);
            st = ST_OK;
        }
    }
    if (st == ST_OK && !w->done && w->from.ptr[0] != 0x00) {
        st = walk_versions(w, &s, err);
        if (st == ST_NOTFOUND) {
            w->done = true;
            st = ST_OK;
        }
    }
out:
    engine_cursor_close(s.c);
    return st;
}

/* A reader. */

static int by_key(const void *a, const void *b)
{
    const struct state_key *x = a, *y = b;

    return bytes_cmp(state_key_bytes(x), state_key_bytes(y));
}

/* In order of their keys, as the engine has them. */
static void copy_xacts(struct snapshot_reader *r, struct tablet *t)
{
    struct state_key *keys = xcalloc(t->xacts.n + 1, sizeof *keys);
    struct buf row = {0};
    size_t n = 0;

    for (size_t i = 0; i < t->xacts.n_buckets; i++)
        for (const struct xact *x = t->xacts.buckets[i]; x != NULL; x = x->next)
            keys[n++] = tablet_xact_key(t->group, x);
    qsort(keys, n, sizeof *keys, by_key);
    for (size_t i = 0; i < n; i++) {
        buf_reset(&row);
        xact_encode(&row, tablet_xact_of_key(t, &keys[i]));
        snapshot_row_put(&r->xacts, state_key_bytes(&keys[i]), buf_bytes(&row));
    }
    buf_fini(&row);
    free(keys);
}

/* What was dropped nobody needs: it would only be removed once more. */
static void copy_intents(struct snapshot_reader *r, struct tablet *t)
{
    struct state_key *keys;
    struct buf row = {0};
    size_t n = 0;

    pthread_mutex_lock(&t->mu); /* whoever moves them takes some out */
    for (const struct intents *x = t->intents.first; x != NULL; x = x->next)
        n++;
    keys = xcalloc(n + 1, sizeof *keys);
    n = 0;
    for (const struct intents *x = t->intents.first; x != NULL; x = x->next)
        if (x->state != INTENTS_DROPPED && !MUTATED(snapshot_without_intents))
            keys[n++] = tablet_intents_key(t->group, x->id, 0);
    qsort(keys, n, sizeof *keys, by_key);
    for (size_t i = 0; i < n; i++) {
        struct txn_id id;
        uint32_t number;

        (void)tablet_intents_of_key(state_key_bytes(&keys[i]), &id, &number);
        buf_reset(&row);
        intents_encode(&row, intents_find(&t->intents, id));
        snapshot_row_put(&r->intents, state_key_bytes(&keys[i]), buf_bytes(&row));
    }
    pthread_mutex_unlock(&t->mu);
    buf_fini(&row);
    free(keys);
}

static struct snapshot_reader *reader_new(struct tablet *t, const struct tablet_state *state,
                                          bool witness, struct ballot ballot, struct bytes config)
{
    struct snapshot_reader *r = xcalloc(1, sizeof *r);
    size_t len;

    ASSERT(tablet_usable(t) && !tablet_is_witness(t));
    atomic_fetch_add(&t->holds, 1);
    r->holds = true;
    r->tablet = t;
    tablet_encode_state(&r->head_bytes, state);
    len = r->head_bytes.len;
    buf_put(&r->head_bytes, config.ptr, config.len);
    r->head = (struct snapshot_head){
        .group = t->group,
        .slot = state->applied,
        .ballot = ballot,
        .ts = state->s_max,
        .witness = witness,
        .range = *tablet_range(t),
        .state = bytes_of(r->head_bytes.ptr, len),
        .config = bytes_of(r->head_bytes.ptr + len, config.len),
    };
    r->walk = snapshot_walk_of(t, &r->head);
    if (!witness) {
        r->is_lost = !MUTATED(state_behind_at_snapshot) && tablet_store_state(t, NULL) != ST_OK;
        copy_xacts(r, t);
        copy_intents(r, t);
    }
    r->walk.xacts = &r->xacts;
    r->walk.intents = &r->intents;
    if (MUTATED(snapshot_without_outcomes))
        to_versions(&r->walk);
    return r;
}

struct snapshot_reader *snapshot_take(struct tablet *t, struct ballot ballot, struct bytes config)
{
    return reader_new(t, &t->state, false, ballot, config);
}

struct snapshot_reader *snapshot_take_for_witness(struct tablet *t, slot_no slot,
                                                  struct ballot ballot, struct bytes config)
{
    struct tablet_state state = {.applied = slot};

    ASSERT(slot <= t->state.applied);
    return reader_new(t, &state, true, ballot, config);
}

const struct snapshot_head *snapshot_reader_head(const struct snapshot_reader *r)
{
    return &r->head;
}

static void let_go(struct snapshot_reader *r)
{
    if (r->holds)
        atomic_fetch_sub(&r->tablet->holds, 1);
    r->holds = false;
}

static void note_point(struct snapshot_reader *r)
{
    buf_assign(&r->before.from, buf_bytes(&r->walk.from));
    r->before.done = r->walk.done;
    r->before.sum = r->sum;
    /* Outcomes are never asked for again once the chunk after the last of them is. Intents hold the horizon back until the end: what the receiver
     * makes of them must not lie below what was collected here (V3). */
    if (r->walk.from.len > 0 && !among(&r->walk, STATE_OUTCOMES) && r->intents.len == 0)
        let_go(r);
}

static void back_to_point(struct snapshot_reader *r)
{
    go_on_from(&r->walk, buf_bytes(&r->before.from));
    r->walk.done = r->before.done;
    r->sum = r->before.sum;
}

static struct bytes read_horizons(struct snapshot_reader *r)
{
    struct horizons *h = tablet_horizons(r->tablet);

    buf_reset(&r->horizons);
    horizons_encode(&r->horizons, h);
    free(h);
    return buf_bytes(&r->horizons);
}

enum status snapshot_read(struct snapshot_reader *r, uint64_t seq,
                          const struct snapshot_limits *limits, struct snapshot_chunk *out,
                          struct err *err)
{
    enum status st;

    if (seq == 0 || (seq != r->seq && seq != r->seq + 1) || (seq == r->seq + 1 && r->walk.done))
        return ST_NOTFOUND;
    if (r->is_lost)
        return ST_NOTFOUND;
    if (seq == r->seq)
        back_to_point(r);
    else
        note_point(r);
    r->seq = seq;
    buf_reset(&r->rows);
    st = snapshot_walk_slice(&r->walk, limits, &r->rows, &r->sum, err);
    if (st == ST_RETRY) { /* the engine took its snapshot back: what was found until then stands */
        st = ST_OK;
    } else if (st != ST_OK) {
        return st;
    }
    *out = (struct snapshot_chunk){
        .seq = seq,
        .last = r->walk.done,
        /* After the last version: see snapshot.h. */
        .horizons = r->walk.done ? read_horizons(r) : bytes_of(NULL, 0),
        .sum = r->sum,
        .rows = buf_bytes(&r->rows),
    };
    return st;
}

void snapshot_reader_free(struct snapshot_reader *r)
{
    if (r == NULL)
        return;
    let_go(r);
    buf_fini(&r->head_bytes);
    buf_fini(&r->before.from);
    buf_fini(&r->walk.from);
    buf_fini(&r->rows);
    buf_fini(&r->horizons);
    buf_fini(&r->xacts);
    buf_fini(&r->intents);
    free(r);
}
