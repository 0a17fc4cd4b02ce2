#include "txn/gateway/wspill.h"

#include <stdlib.h>

#include "base/check.h"
#include "txn/core/keyfilter.h"
#include "txn/gateway/wspill_blocks.h"

enum { ROW_TOMBSTONE = 1, ROW_TRACKED = 2 };
enum {
    PREFIX = WSPILL_PREFIX, /* 0x00 0xfe, number */
    NUMBERS = 2,            /* of a buffer: one for its rows, one for its blocks */
    SUFFIX = 9,             /* 0x00, inverse */
    BATCH_ROWS = 256,       /* of one engine transaction */
    BATCH_BYTES = 256 * 1024,
    FILTER_ROWS_MAX = 3000000, /* keeps the filter below 10 MiB */
    SWEEP_ROWS = 1024,         /* under one cursor */
    GONE_MAX = 64              /* stretches; more are swept away */
};

/* Writes that were gone back over. */
struct gone {
    uint64_t after, upto;
};

struct wspill {
    struct wspill_room *room; /* borrowed */
    uint8_t prefix[PREFIX];
    uint64_t upto;  /* as wspill_upto() */
    uint64_t tried; /* at or above it: rows above `upto` are of an attempt that failed */
    struct gone *gone;
    size_t n_gone, cap_gone; /* they ascend */
    uint64_t bytes;          /* of keys and values in all rows, at least */
    uint64_t
        held; /* ... that the last sweep left although they are not the last ones of their key */
    /* Rows in blocks do not count for the next three fields until they are unpacked. */
    struct buf highest; /* no row has a key above it */
    /* The keys of all rows while n_rows <= FILTER_ROWS_MAX. It helps where `highest` does not: in a
     * table with secondary indexes, and in an unsorted load. */
    struct keyfilter filter;
    uint64_t n_rows; /* ever written */
    struct wspill_blocks blocks;
    struct buf key, value;
};

/* A row as it stands under a cursor. */
struct row {
    struct bytes key;
    struct wspill_value v;
};

/* Where the buffer with that number begins. */
static void put_prefix(uint8_t at[PREFIX], uint64_t number)
{
    at[0] = 0x00;
    at[1] = 0xfe;
    be64_put(at + 2, number);
}

enum status wspill_clear(struct engine *e, struct err *err)
{
    return engine_truncate(e, ENGINE_DATA, bytes_of("\x00\xfe", 2), bytes_of("\x00\xff", 2), err);
}

static void note_key(struct wspill *s, struct bytes key)
{
    if (bytes_cmp(key, buf_bytes(&s->highest)) > 0)
        buf_assign(&s->highest, key);
    if (++s->n_rows <= FILTER_ROWS_MAX)
        keyfilter_add(&s->filter, key);
    else
        keyfilter_fini(&s->filter);
}

static void note_unpacked(void *arg, struct bytes row_key)
{
    note_key(arg, bytes_of(row_key.ptr + PREFIX, row_key.len - PREFIX - SUFFIX));
}

struct wspill *wspill_new(struct wspill_room *room)
{
    struct wspill *s = xcalloc(1, sizeof *s);
    uint64_t number = NUMBERS * atomic_fetch_add(&room->n_spill, 1);
    uint8_t block_prefix[PREFIX];

    s->room = room;
    put_prefix(s->prefix, number);
    put_prefix(block_prefix, number + 1);
    wspill_blocks_init(&s->blocks, room->engine, block_prefix,
                       (struct wspill_unpacked){note_unpacked, s});
    return s;
}

void wspill_free(struct wspill *s)
{
    uint8_t end[PREFIX];
    enum status st = ST_OK;

    if (s == NULL)
        return;
    put_prefix(end, be64_get(s->prefix + 2) + NUMBERS);
    if (s->tried > 0)
        st = engine_truncate(s->room->engine, ENGINE_DATA, bytes_of(s->prefix, PREFIX),
                             bytes_of(end, PREFIX), NULL);
    (void)st; /* what is left is removed when the space opens again */
    wspill_blocks_fini(&s->blocks);
    free(s->gone);
    buf_fini(&s->highest);
    keyfilter_fini(&s->filter);
    buf_fini(&s->key);
    buf_fini(&s->value);
    free(s);
}

uint64_t wspill_upto(const struct wspill *s)
{
    return s == NULL ? 0 : s->upto;
}

void wspill_forget(struct wspill *s, uint64_t after, uint64_t upto)
{
    if (s->tried <= after)
        return; /* there is nothing of it here */
    while (s->n_gone > 0 && s->gone[s->n_gone - 1].upto >= after) {
        after = s->gone[s->n_gone - 1].after < after ? s->gone[s->n_gone - 1].after : after;
        s->n_gone--;
    }
    if (s->n_gone == s->cap_gone) {
        s->cap_gone = s->cap_gone == 0 ? 4 : s->cap_gone * 2;
        s->gone = xrealloc(s->gone, s->cap_gone * sizeof *s->gone);
    }
    s->gone[s->n_gone++] = (struct gone){after, upto};
}

static bool is_gone(const struct wspill *s, uint64_t seq)
{
    size_t low = 0, high = s->n_gone;

    while (low < high) { /* to the first stretch that does not end before it */
        size_t mid = (low + high) / 2;

        if (s->gone[mid].upto < seq)
            low = mid + 1;
        else
            high = mid;
    }
    return low < s->n_gone && seq > s->gone[low].after;
}

/* Rows. */

static struct bytes start_of(struct wspill *s, struct bytes key)
{
    buf_reset(&s->key);
    buf_put(&s->key, s->prefix, PREFIX);
    buf_put(&s->key, key.ptr, key.len);
    return buf_bytes(&s->key);
}

static struct bytes row_key(struct wspill *s, struct bytes key, uint64_t seq)
{
    uint8_t *at;

    (void)start_of(s, key); /* goes on here */
    at = buf_extend(&s->key, SUFFIX);
    *at = 0x00;
    be64_put(at + 1, ~seq);
    return buf_bytes(&s->key);
}

static size_t size_of(struct bytes key, const struct wspill_value *v)
{
    return key.len + v->value.len + v->moved.len;
}

/* ST_NOTFOUND: it is no row of this buffer. */
static enum status here(const struct wspill *s, struct engine_cursor *c, struct row *out,
                        struct err *err)
{
    struct bytes key = engine_key(c);
    struct rd rd = rd_of(engine_value(c));
    size_t end = key.len - SUFFIX;
    uint8_t flags;

    if (!bytes_starts(key, bytes_of(s->prefix, PREFIX)))
        return ST_NOTFOUND;
    if (key.len <= PREFIX + SUFFIX || key.ptr[end] != 0x00)
        rd.bad = true;
    flags = rd_u8(&rd);
    out->v.tombstone = (flags & ROW_TOMBSTONE) != 0;
    out->v.tracked = (flags & ROW_TRACKED) != 0;
    out->v.moved = rd_bytes(&rd);
    out->v.value = rd_raw(&rd, rd_left(&rd));
    if (rd.bad)
        return err_set(err, ST_FATAL, SQLSTATE_DATA_CORRUPTED, "malformed row in a write buffer");
    out->key = bytes_of(key.ptr + PREFIX, end - PREFIX);
    out->v.seq = ~be64_get(key.ptr + end + 1);
    return ST_OK;
}

/* From where the cursor stands, to the newest value of the key at or below seq. *out_end: there is nothing behind it. */
static enum status settle(const struct wspill *s, struct engine_cursor *c, struct bytes key,
                          uint64_t seq, struct row *out, bool *out_end, struct err *err)
{
    enum status st;

    *out_end = false;
    for (;;) {
        TRY(here(s, c, out, err));
        TRY(bytes_eq(out->key, key) ? ST_OK : ST_NOTFOUND);
        if (out->v.seq <= seq && !is_gone(s, out->v.seq))
            return ST_OK;
        st = engine_next(c, err);
        *out_end = st == ST_NOTFOUND;
        TRY(st);
    }
out:
    return st;
}

static uint64_t least(uint64_t a, uint64_t b)
{
    return a < b ? a : b;
}

/* False: no row outside of blocks has ever had this key. */
static bool may_have(const struct wspill *s, struct bytes key)
{
    return bytes_cmp(key, buf_bytes(&s->highest)) <= 0 &&
           (s->n_rows > FILTER_ROWS_MAX || keyfilter_may_have(&s->filter, key));
}

enum status wspill_get(struct wspill *s, struct bytes key, uint64_t seq, struct wspill_value *out,
                       struct err *err)
{
    struct engine_cursor *c = NULL;
    struct row row;
    enum status st;
    bool end;

    TRY(wspill_blocks_unpack(&s->blocks, key, key, err));
    if (!may_have(s, key))
        return ST_NOTFOUND;
    seq = least(seq, s->upto);
    do { /* again, if the engine takes its snapshot back */
        engine_cursor_close(c);
        c = NULL;
        TRY(engine_cursor_open(s->room->engine, ENGINE_DATA, &c, err));
        st = engine_seek(c, row_key(s, key, seq), err);
        if (st == ST_OK)
            st = settle(s, c, key, seq, &row, &end, err);
    } while (st == ST_RETRY);
    if (st == ST_OK) {
        buf_assign(&s->value, row.v.value);
        buf_put(&s->value, row.v.moved.ptr, row.v.moved.len);
        *out = row.v;
        out->value.ptr = s->value.ptr;
        out->moved.ptr = row.v.moved.len > 0 ? s->value.ptr + row.v.value.len : NULL;
    }
out:
    engine_cursor_close(c);
    return st;
}

static enum status unpack_all(struct wspill *s, struct err *err)
{
    return wspill_blocks_unpack(&s->blocks, bytes_of(NULL, 0), bytes_of(NULL, 0), err);
}

/* Writing. */

static void close_look(struct wspill_writer *x)
{
    engine_cursor_close(x->c);
    x->c = NULL;
    x->placed = x->at_end = false;
}

enum status wspill_write_begin(struct wspill *s, struct wspill_writer *out, struct err *err)
{
    enum status st = ST_OK;

    *out = (struct wspill_writer){.s = s, .packs = wspill_blocks_pay(&s->blocks)};
    if (engine_room(s->room->engine) != DISK_ROOM)
        return err_set(err, ST_REJECT, SQLSTATE_DISK_FULL,
                       "the transaction's writes do not fit in memory, and the disk is too full to "
                       "spill them");
    if (!out->packs)
        TRY(unpack_all(s, err));
    st = engine_begin(s->room->engine, &out->x, err);
out:
    return st;
}

/* Keys ascend: a cursor that stands behind this one has nothing to seek. */
static enum status look(struct wspill_writer *x, struct bytes key, struct row *out, struct err *err)
{
    struct wspill *s = x->s;
    struct bytes at = row_key(s, key, s->upto);
    enum status st = ST_OK;

    if (x->c == NULL)
        TRY(engine_cursor_open(s->room->engine, ENGINE_DATA, &x->c, err));
    TRY(x->at_end ? ST_NOTFOUND : ST_OK);
    if (!x->placed || bytes_cmp(engine_key(x->c), at) < 0)
        st = engine_seek(x->c, at, err);
    x->placed = st == ST_OK;
    x->at_end = st == ST_NOTFOUND;
    TRY(st);
    st = settle(s, x->c, key, s->upto, out, &x->at_end, err);
out:
    return st;
}

/* A batch that is full goes to the engine. */
static enum status make_room(struct wspill_writer *x, struct err *err)
{
    struct engine_txn *full = x->x;
    enum status st;

    if (x->n < BATCH_ROWS && x->bytes < BATCH_BYTES)
        return ST_OK;
    close_look(x); /* a commit may wait for old snapshots to end */
    x->x = NULL;
    x->n = x->bytes = 0;
    TRY(engine_commit(full, ENGINE_NOSYNC, err));
    st = engine_begin(x->s->room->engine, &x->x, err);
out:
    return st;
}

/* Unpacks the key's older rows, and makes the open block ready for its new ones. */
static enum status prepare_blocks(struct wspill_writer *x, struct bytes key, struct err *err)
{
    struct wspill_blocks *b = &x->s->blocks;

    if (!x->packs || wspill_blocks_take(b, key))
        return ST_OK;
    close_look(x);
    return wspill_blocks_make_room(b, key, err);
}

enum status wspill_write_key(struct wspill_writer *x, struct bytes key, struct wspill_old *out,
                             struct err *err)
{
    struct row row;
    enum status st;

    *out = (struct wspill_old){0, 0};
    TRY(make_room(x, err));
    TRY(prepare_blocks(x, key, err));
    if (x->s->upto == 0 || !may_have(x->s, key))
        return ST_OK;
    while ((st = look(x, key, &row, err)) == ST_RETRY)
        close_look(x);
    if (st == ST_OK)
        *out = (struct wspill_old){row.v.seq, size_of(key, &row.v)};
    else if (st == ST_NOTFOUND)
        st = ST_OK;
out:
    return st;
}

enum status wspill_write(struct wspill_writer *x, struct bytes key, const struct wspill_value *v,
                         struct err *err)
{
    struct wspill *s = x->s;
    enum status st = ST_OK;

    buf_reset(&s->value);
    buf_put_u8(&s->value,
               (uint8_t)((v->tombstone ? ROW_TOMBSTONE : 0) | (v->tracked ? ROW_TRACKED : 0)));
    buf_put_bytes(&s->value, v->moved);
    buf_put(&s->value, v->value.ptr, v->value.len);
    if (x->packs) {
        wspill_blocks_add(&s->blocks, key, row_key(s, key, v->seq), buf_bytes(&s->value));
    } else {
        note_key(s, key);
        TRY(engine_put(x->x, ENGINE_DATA, row_key(s, key, v->seq), buf_bytes(&s->value), err));
        x->n++;
        x->bytes += size_of(key, v);
    }
    s->bytes += size_of(key, v);
out:
    return st;
}

enum status wspill_erase(struct wspill_writer *x, struct bytes key, const struct wspill_old *old,
                         struct err *err)
{
    enum status st;

    TRY(make_room(x, err));
    TRY(engine_delete(x->x, ENGINE_DATA, row_key(x->s, key, old->seq), err));
    x->n++;
    x->s->bytes -= least(x->s->bytes, old->bytes);
out:
    return st;
}

void wspill_write_drop(struct wspill_writer *x, uint64_t upto)
{
    close_look(x);
    wspill_blocks_discard(&x->s->blocks);
    engine_abort(x->x);
    x->x = NULL;
    x->s->tried = upto;
}

enum status wspill_write_end(struct wspill_writer *x, uint64_t upto, struct err *err)
{
    struct engine_txn *last = x->x;
    enum status st;

    x->x = NULL;
    close_look(x);
    TRY(engine_commit(last, ENGINE_NOSYNC, err));
    TRY(wspill_blocks_flush(&x->s->blocks, err));
    x->s->tried = x->s->upto = upto;
out:
    return st;
}

/* Walking. */

static void take(struct wspill_walk *w, const struct row *row)
{
    w->row =
        (struct record_write){arena_copy(w->mem, row->key), arena_copy(w->mem, row->v.value),
                              row->v.tombstone, arena_copy(w->mem, row->v.moved), row->v.tracked};
    w->has = true;
}

static bool is_seen(const struct wspill_walk *w, const struct row *row)
{
    return row->v.seq <= w->seq && !is_gone(w->s, row->v.seq);
}

/* From the cursor on, the first value that is seen, of another key than w->row's. */
static enum status find_forward(struct wspill_walk *w, struct bytes from, struct err *err)
{
    struct bytes last = w->row.key;
    struct row row;
    enum status st;

    w->has = false;
    for (;;) {
        TRY(here(w->s, w->c, &row, err));
        if (walk_is_past(row.key, w->limit, false))
            return ST_NOTFOUND;
        /* `from` may be a key and 0x00: then the key's rows lie behind it, though the key does not. */
        if (is_seen(w, &row) && bytes_cmp(row.key, from) >= 0 && !bytes_eq(row.key, last)) {
            take(w, &row);
            return ST_OK;
        }
        TRY(engine_next(w->c, err));
    }
out:
    return st;
}

/* Values of a key come the oldest first. The cursor ends on another key, or is not placed any more. */
static enum status find_reverse(struct wspill_walk *w, struct err *err)
{
    struct bytes key = {0};
    struct row row;
    enum status st = ST_OK;

    w->has = false;
    while (w->placed) {
        st = here(w->s, w->c, &row, err);
        if (st == ST_OK && walk_is_past(row.key, w->limit, true))
            st = ST_NOTFOUND;
        if (st == ST_NOTFOUND)
            w->placed = false;
        if (st != ST_OK || (w->has && !bytes_eq(row.key, key)))
            break;
        if (is_seen(w, &row)) {
            take(w, &row);
            key = w->row.key;
        }
        st = engine_prev(w->c, err);
        w->placed = st == ST_OK;
        if (st != ST_OK)
            break;
    }
    return st;
}

static enum status find(struct wspill_walk *w, struct bytes from, struct err *err)
{
    enum status st = w->reverse ? find_reverse(w, err) : find_forward(w, from, err);

    return st == ST_NOTFOUND ? ST_OK : st;
}

enum status wspill_walk_begin(struct wspill *s, struct bytes from, struct bytes limit, bool reverse,
                              uint64_t seq, struct arena *mem, struct wspill_walk *out,
                              struct err *err)
{
    struct bytes at = start_of(s, from);
    enum status st;

    *out = (struct wspill_walk){
        .s = s, .mem = mem, .seq = least(seq, s->upto), .limit = limit, .reverse = reverse};
    TRY(wspill_blocks_unpack(&s->blocks, reverse ? limit : from, reverse ? from : limit, err));
    TRY(engine_cursor_open(s->room->engine, ENGINE_DATA, &out->c, err));
    st = reverse ? engine_seek_before(out->c, at, err) : engine_seek(out->c, at, err);
    if (st == ST_NOTFOUND)
        return ST_OK;
    TRY(st);
    out->placed = true;
    st = find(out, from, err);
out:
    return st;
}

enum status wspill_walk_next(struct wspill_walk *w, struct err *err)
{
    ASSERT(w->has);
    return find(w, w->row.key, err);
}

void wspill_walk_end(struct wspill_walk *w)
{
    engine_cursor_close(w->c);
    w->c = NULL;
}

/* Sweeping. */

struct sweep {
    struct wspill *s;
    const struct wspill_holders *h;
    struct engine_txn *x;
    struct buf at;       /* where to go on in the engine */
    struct buf key;      /* whose rows are being looked at */
    uint64_t newer;      /* its value before, which counts; UINT64_MAX: none */
    uint64_t kept, held; /* bytes */
};

static bool is_wanted(struct sweep *w, const struct row *row)
{
    if (!bytes_eq(row->key, buf_bytes(&w->key))) {
        buf_assign(&w->key, row->key);
        w->newer = UINT64_MAX;
    }
    return !is_gone(w->s, row->v.seq) &&
           (w->newer == UINT64_MAX || w->h->is_held(w->h->arg, row->v.seq, w->newer));
}

static enum status sweep_row(struct sweep *w, struct engine_cursor *c, struct err *err)
{
    struct row row;
    enum status st;

    TRY(here(w->s, c, &row, err));
    if (is_wanted(w, &row)) {
        size_t bytes = size_of(row.key, &row.v);

        w->kept += bytes;
        w->held += w->newer == UINT64_MAX ? 0 : bytes;
        w->newer = row.v.seq;
    } else {
        TRY(engine_delete(w->x, ENGINE_DATA, engine_key(c), err));
    }
    buf_assign(&w->at, engine_key(c));
    buf_put_u8(&w->at, 0x00); /* just behind it */
out:
    return st;
}

/* ST_NOTFOUND: that was the last one. */
static enum status sweep_slice(struct sweep *w, struct err *err)
{
    struct engine *e = w->s->room->engine;
    struct engine_cursor *c = NULL;
    enum status st, swept;

    TRY(engine_begin(e, &w->x, err));
    TRY(engine_cursor_open(e, ENGINE_DATA, &c, err));
    swept = engine_seek(c, buf_bytes(&w->at), err);
    for (int i = 0; swept == ST_OK && i < SWEEP_ROWS; i++) {
        swept = sweep_row(w, c, err);
        if (swept == ST_OK)
            swept = engine_next(c, err);
    }
    if (swept != ST_NOTFOUND &&
        swept != ST_RETRY) /* whose snapshot was taken back goes on from there */
        TRY(swept);
    engine_cursor_close(c);
    c = NULL;
    st = engine_commit(w->x, ENGINE_NOSYNC, err);
    w->x = NULL;
    TRY(st);
    return swept == ST_NOTFOUND ? ST_NOTFOUND : ST_OK;
out:
    engine_cursor_close(c);
    engine_abort(w->x);
    w->x = NULL;
    return st;
}

enum status wspill_sweep(struct wspill *s, size_t live, const struct wspill_holders *h,
                         struct err *err)
{
    struct sweep w = {.s = s, .h = h, .newer = UINT64_MAX};
    enum status st;

    if (s->n_gone <= GONE_MAX && s->bytes <= 2 * (live + s->held) + s->room->memory_max)
        return ST_OK;
    buf_put(&w.at, s->prefix, PREFIX);
    st = unpack_all(s, err);
    while (st == ST_OK)
        st = sweep_slice(&w, err);
    if (st == ST_NOTFOUND) {
        s->bytes = w.kept;
        s->held = w.held;
        s->n_gone = 0;
        st = ST_OK;
    }
    buf_fini(&w.at);
    buf_fini(&w.key);
    return st;
}
