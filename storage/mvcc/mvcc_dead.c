#include "storage/mvcc/mvcc_dead.h"

#include <stdlib.h>

#include "base/keycodec.h"
#include "base/system_tables.h"
#include "storage/mvcc/mvcc_changes.h"
#include "storage/mvcc/mvcc_int.h"

enum {
    ROW_FORMAT = 1,
    LOAD_SLICE = 1024, /* rows under one cursor */
    SWEEP_DEFAULT = 1024
};

static void put_prefix(struct buf *out)
{
    buf_reset(out);
    key_put_id(out, SYSTEM_DATABASE);
    key_put_id(out, TABLE_DEAD);
    key_put_id(out, 1);
}

void dead_row(struct buf *out_key, struct buf *out_value, struct bytes start, struct bytes end,
              tstamp since)
{
    put_prefix(out_key);
    key_put_bytes(out_key, start, KEY_ASC);
    buf_reset(out_value);
    buf_put_u8(out_value, ROW_FORMAT);
    buf_put_u64(out_value, (uint64_t)since);
    buf_put_bytes(out_value, end);
}

bool dead_parse(struct bytes key, struct bytes value, struct arena *mem, struct key_span *out,
                tstamp *out_since)
{
    struct rd k = rd_of(key), v = rd_of(value);
    uint8_t format = rd_u8(&v);

    for (int i = 0; i < 3; i++)
        (void)key_get_id(&k);
    *out_since = (tstamp)rd_u64(&v);
    out->start = arena_copy(mem, key_get_bytes(&k, KEY_ASC, mem));
    out->end = arena_copy(mem, rd_bytes(&v));
    return format == ROW_FORMAT && !k.bad && !v.bad && bytes_cmp(out->start, out->end) < 0;
}

void dead_rows(struct buf *out_start, struct buf *out_end)
{
    put_prefix(out_start);
    put_prefix(out_end);
    ASSERT(key_prefix_end(out_end));
}

struct load {
    struct arena *mem;
    const struct horizons *after, *h;
    struct key_span *ranges;
    size_t n, cap;
};

static enum status take(struct load *l, const struct mvcc_version *v, struct err *err)
{
    struct key_span r, *last = l->n > 0 ? &l->ranges[l->n - 1] : NULL;
    tstamp since;

    if (!dead_parse(v->key, v->value, l->mem, &r, &since))
        return err_set(err, ST_FATAL, SQLSTATE_DATA_CORRUPTED,
                       "malformed record of a dropped span");
    if (v->ts > horizons_least(l->h, r.start, r.end) ||
        (l->after != NULL && v->ts <= horizons_least(l->after, r.start, r.end)))
        return ST_OK;
    if (last != NULL && key_span_absorb(last, r))
        return ST_OK;
    if (l->n == l->cap) {
        l->cap = l->cap == 0 ? 16 : l->cap * 2;
        l->ranges = xrealloc(l->ranges, l->cap * sizeof *l->ranges);
    }
    l->ranges[l->n++] = r;
    return ST_OK;
}

/* Rows under one cursor. ST_NOTFOUND: the last one was among them. */
static enum status load_slice(struct load *l, struct engine *e, struct buf *from, struct bytes end,
                              struct err *err)
{
    struct engine_cursor *c = NULL;
    struct mvcc_version v;
    enum status st;

    TRY(engine_cursor_open(e, ENGINE_DATA, &c, err));
    st = engine_seek(c, buf_bytes(from), err);
    for (int i = 0; st == ST_OK && i < LOAD_SLICE; i++) {
        TRY(mvcc_version(c, &v, err));
        if (!key_before_end(v.key, end)) {
            st = ST_NOTFOUND;
            break;
        }
        if (!v.tombstone)
            TRY(take(l, &v, err));
        buf_assign(from, engine_key(c));
        buf_put_u8(from, 0x00); /* just behind this version */
        st = engine_next(c, err);
    }
    if (st == ST_RETRY)
        st = ST_OK; /* the engine took its snapshot back: what was found stands */
out:
    engine_cursor_close(c);
    return st;
}

enum status dead_load(struct engine *e, const struct horizons *after, const struct horizons *h,
                      struct arena *mem, struct key_span **out, size_t *out_n, struct err *err)
{
    struct load l = {.mem = mem, .after = after, .h = h};
    struct buf from = {0}, end = {0};
    enum status st;

    dead_rows(&from, &end);
    do
        st = load_slice(&l, e, &from, buf_bytes(&end), err);
    while (st == ST_OK);
    if (st == ST_NOTFOUND) {
        st = ST_OK;
        *out = (struct key_span *)(uintptr_t)arena_copy(mem,
                                                        bytes_of(l.ranges, l.n * sizeof *l.ranges))
                   .ptr;
        *out_n = l.n;
    }
    free(l.ranges);
    buf_fini(&from);
    buf_fini(&end);
    return st;
}

/* ST_NOTFOUND: nothing is left. ST_OK: *out_resume is where to go on. */
static enum status sweep(struct engine_cursor *c, struct engine_txn *x, struct bytes end,
                         size_t max_versions, struct buf *resume, uint64_t *io_removed,
                         struct err *err)
{
    struct mvcc_version v;
    enum status st = engine_seek(c, buf_bytes(resume), err);

    while (st == ST_OK) {
        TRY(mvcc_version(c, &v, err));
        if (!key_before_end(v.key, end))
            return ST_NOTFOUND;
        buf_assign(resume, engine_key(c));
        if (*io_removed >= max_versions)
            break;
        TRY(mvcc_unindex(x, engine_key(c), engine_value(c), err)); /* CS13 */
        TRY(engine_delete(x, ENGINE_DATA, engine_key(c), err));
        ++*io_removed;
        st = engine_next(c, err);
    }
    if (st == ST_RETRY)
        st = ST_OK; /* the engine took its snapshot back: the last one is removed twice */
out:
    return st;
}

enum status mvcc_sweep(struct engine *e, struct bytes start, struct bytes end, size_t max_versions,
                       struct arena *mem, bool *out_done, struct bytes *out_resume,
                       uint64_t *out_removed, struct err *err)
{
    struct engine_txn *x = NULL;
    struct engine_cursor *c = NULL;
    struct buf resume = {0};
    uint64_t removed = 0;
    enum status st, swept;

    buf_put(&resume, start.ptr, start.len);
    TRY(engine_begin(e, &x, err));
    TRY(engine_cursor_open(e, ENGINE_DATA, &c, err));
    swept =
        sweep(c, x, end, max_versions == 0 ? SWEEP_DEFAULT : max_versions, &resume, &removed, err);
    if (swept != ST_OK && swept != ST_NOTFOUND)
        TRY(swept);
    engine_cursor_close(c);
    c = NULL;
    st = engine_commit(x, ENGINE_NOSYNC, err);
    x = NULL;
    TRY(st);
    *out_done = swept == ST_NOTFOUND;
    *out_resume = arena_copy(mem, buf_bytes(&resume));
    *out_removed = removed;
out:
    engine_cursor_close(c);
    engine_abort(x);
    buf_fini(&resume);
    return st;
}
