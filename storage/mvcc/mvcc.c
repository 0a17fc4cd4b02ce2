#include "storage/mvcc/mvcc.h"

#include <endian.h>
#include <stdlib.h>
#include <xxhash.h>

#include "base/clock.h"
#include "storage/engine/engine_int.h"
#include "storage/mvcc/mvcc_dead.h"
#include "storage/mvcc/mvcc_export.h"
#include "storage/mvcc/mvcc_int.h"

#define MANY_NS (2 * NS_PER_MS)
enum {
    MANY_PER_TICK = 32, /* reads between two looks at the clock */
    MVCC_NOTE = 3       /* kind and length in front of where a row has gone */
};

static const uint8_t first_user_key[] = {0x01};

/* Descending in ts: flipping all but the sign bit of the two's complement does both the sign fix-up
 * and the inversion. */
static void put_suffix(uint8_t *at, tstamp ts)
{
    uint64_t v = htobe64((uint64_t)ts ^ INT64_MAX);

    at[0] = 0x00;
    memcpy(at + 1, &v, sizeof v);
}

void mvcc_encode(struct buf *out, struct bytes key, tstamp ts)
{
    buf_put(out, key.ptr, key.len);
    put_suffix(buf_extend(out, MVCC_SUFFIX), ts);
}

bool mvcc_decode(struct bytes engine_key, struct bytes *out_key, tstamp *out_ts)
{
    return mvcc_split_key(engine_key, out_key, out_ts);
}

static enum status put_version(struct engine_txn *x, struct bytes key, tstamp ts,
                               enum mvcc_kind kind, struct bytes value, struct err *err)
{
    enum status st;
    uint8_t *k, *v;

    ASSERT(key.len > 0 && key.ptr[0] != 0x00);
    TRY(engine_put_room(x, ENGINE_DATA, key.len + MVCC_SUFFIX, value.len + 1, &k, &v, err));
    memcpy(k, key.ptr, key.len);
    put_suffix(k + key.len, ts);
    v[0] = (uint8_t)kind;
    if (value.len > 0)
        memcpy(v + 1, value.ptr, value.len);
out:
    return st;
}

enum status mvcc_put(struct engine_txn *x, struct bytes key, tstamp ts, struct bytes value,
                     struct err *err)
{
    return put_version(x, key, ts, MVCC_VALUE, value, err);
}

enum status mvcc_tombstone(struct engine_txn *x, struct bytes key, tstamp ts, struct err *err)
{
    return put_version(x, key, ts, MVCC_TOMBSTONE, bytes_of(NULL, 0), err);
}

static enum status put_annotated(struct engine_txn *x, const struct mvcc_version *version,
                                 unsigned flags, struct err *err)
{
    struct bytes key = version->key, moved = version->moved;
    size_t head = moved.len > 0 ? MVCC_NOTE + moved.len : 1;
    size_t len = version->tombstone ? 0 : version->value.len;
    uint8_t *k, *v;
    enum status st;

    ASSERT(key.len > 0 && key.ptr[0] != 0x00 && moved.len <= ENGINE_KEY_MAX);
    TRY(engine_put_room(x, ENGINE_DATA, key.len + MVCC_SUFFIX, head + len, &k, &v, err));
    memcpy(k, key.ptr, key.len);
    put_suffix(k + key.len, version->ts);
    v[0] = (uint8_t)(flags | (version->tombstone ? MVCC_TOMBSTONE : MVCC_VALUE));
    if (moved.len > 0) {
        v[0] |= MVCC_MOVED;
        v[1] = (uint8_t)(moved.len >> 8);
        v[2] = (uint8_t)moved.len;
        memcpy(v + MVCC_NOTE, moved.ptr, moved.len);
    }
    if (len > 0)
        memcpy(v + head, version->value.ptr, len);
out:
    return st;
}

enum status mvcc_move(struct engine_txn *x, struct bytes key, tstamp ts, const struct bytes *value,
                      struct bytes moved, struct err *err)
{
    const struct mvcc_version v = {key, ts, value == NULL,
                                   value != NULL ? *value : bytes_of(NULL, 0), moved};

    ASSERT(moved.len > 0);
    return put_annotated(x, &v, 0, err);
}

enum status mvcc_put_flagged(struct engine_txn *x, const struct mvcc_version *v, struct err *err)
{
    return put_annotated(x, v, MVCC_TRACKED, err);
}

/* False: it is no version's. */
static bool read_value(struct bytes value, struct mvcc_version *out)
{
    size_t head = 1, len = 0;

    if (value.len == 0 || value.ptr[0] > (MVCC_TRACKED | MVCC_MOVED | MVCC_TOMBSTONE))
        return false;
    out->tombstone = (value.ptr[0] & MVCC_TOMBSTONE) != 0;
    if ((value.ptr[0] & MVCC_MOVED) != 0) {
        if (value.len < MVCC_NOTE)
            return false;
        len = (size_t)value.ptr[1] << 8 | value.ptr[2];
        if (len == 0 || len > value.len - MVCC_NOTE)
            return false;
        head = MVCC_NOTE + len;
    }
    out->moved = bytes_of(value.ptr + head - len, len);
    out->value = bytes_of(value.ptr + head, value.len - head);
    return true;
}

bool mvcc_value_is_good(struct bytes value)
{
    struct mvcc_version v;

    return read_value(value, &v);
}

enum status mvcc_any_version(struct engine_cursor *c, struct mvcc_version *out, struct err *err)
{
    if (!mvcc_decode(engine_key(c), &out->key, &out->ts))
        return err_set(err, ST_FATAL, SQLSTATE_DATA_CORRUPTED,
                       "a stored key of %zu bytes is not a valid row version", engine_key(c).len);
    if (!read_value(engine_value(c), out))
        return err_set(err, ST_FATAL, SQLSTATE_DATA_CORRUPTED,
                       "a stored row version has an unknown kind");
    return ST_OK;
}

struct bytes mvcc_range_start(struct bytes start)
{
    if (start.len == 0)
        return bytes_of(first_user_key, sizeof first_user_key);
    ASSERT(start.ptr[0] != 0x00);
    return start;
}

/* The place of a version, built in `at`. */
static enum status version_key(struct bytes key, tstamp t, uint8_t at[static ENGINE_KEY_MAX],
                               struct bytes *out, struct err *err)
{
    ASSERT(key.len > 0 && key.ptr[0] != 0x00);
    if (key.len > MVCC_KEY_MAX)
        return err_set(err, ST_REJECT, SQLSTATE_PROGRAM_LIMIT_EXCEEDED,
                       "key of %zu bytes is larger than %d bytes", key.len, MVCC_KEY_MAX);
    memcpy(at, key.ptr, key.len);
    put_suffix(at + key.len, t);
    *out = bytes_of(at, key.len + MVCC_SUFFIX);
    return ST_OK;
}

enum status mvcc_seek_version(struct engine_cursor *c, struct bytes key, tstamp t, struct err *err)
{
    uint8_t at[ENGINE_KEY_MAX];
    struct bytes target;
    enum status st = version_key(key, t, at, &target, err);

    return st != ST_OK ? st : engine_seek(c, target, err);
}

enum status mvcc_get(struct engine *e, struct bytes key, tstamp t, struct arena *mem,
                     struct bytes *out_value, tstamp *out_ts, struct mvcc_read *io_seen,
                     struct err *err)
{
    enum status st;
    struct engine_cursor *c = NULL;
    struct mvcc_version v;

    TRY(engine_cursor_open(e, ENGINE_DATA, &c, err));
    TRY(mvcc_seek_version(c, key, t, err));
    TRY(mvcc_version(c, &v, err));
    TRY(bytes_eq(v.key, key) ? ST_OK : ST_NOTFOUND);
    mvcc_count(io_seen);
    mvcc_note(io_seen, v.ts);
    mvcc_say_moved(io_seen, v.moved, mem);
    TRY(v.tombstone ? ST_NOTFOUND : ST_OK);
    *out_value = arena_copy(mem, v.value);
    *out_ts = v.ts;
out:
    engine_cursor_close(c);
    return st;
}

enum status mvcc_first_end(struct engine *e, struct mvcc_item *io, tstamp after, tstamp upto,
                           struct arena *mem, struct err *err)
{
    struct engine_cursor *c = NULL;
    struct mvcc_version v;
    enum status st;

    TRY(engine_cursor_open(e, ENGINE_DATA, &c, err));
    TRY(mvcc_seek_version(c, io->key, upto, err));
    for (;;) {
        TRY(mvcc_version(c, &v, err));
        if (v.ts <= after || !bytes_eq(v.key, io->key))
            break;
        if (v.tombstone || v.moved.len > 0) {
            io->ts = v.ts;
            io->moved = arena_copy(mem, v.moved);
        }
        TRY(engine_next(c, err));
    }
out:
    engine_cursor_close(c);
    return st == ST_NOTFOUND ? ST_OK : st;
}

/* Many reads with one cursor. Keys ascend, so the cursor only goes forward: by steps where the next key is near, by a
 * seek where steps have not helped. */
struct many {
    struct engine_cursor *c;
    bool placed, at_end;
    int steps_max;
};

/* To the first version at or after target; the cursor stands on the first one at or after a target before it. */
static enum status go_on(struct many *m, struct bytes target, struct err *err)
{
    enum status st = ST_OK;

    for (int step = 0; bytes_cmp(engine_key(m->c), target) < 0; step++) {
        if (step == m->steps_max) {
            m->steps_max /= 2;
            return engine_seek(m->c, target, err);
        }
        TRY(engine_next(m->c, err));
    }
    m->steps_max = MVCC_STEPS_MAX;
out:
    return st;
}

static enum status find_version(struct many *m, struct bytes key, tstamp t, struct err *err)
{
    uint8_t at[ENGINE_KEY_MAX];
    struct bytes target;
    enum status st = ST_OK;

    TRY(version_key(key, t, at, &target, err));
    TRY(m->at_end ? ST_NOTFOUND : ST_OK);
    st = m->placed ? go_on(m, target, err) : engine_seek(m->c, target, err);
    m->placed = true;
    m->at_end = st == ST_NOTFOUND; /* so for all keys that come */
out:
    return st;
}

static enum status get_item(struct many *m, struct mvcc_item *item, tstamp t, struct arena *mem,
                            struct mvcc_read *io_seen, struct err *err)
{
    struct mvcc_version v;
    enum status st = ST_OK;

    item->found = false;
    TRY(find_version(m, item->key, t, err));
    TRY(mvcc_version(m->c, &v, err));
    if (!bytes_eq(v.key, item->key))
        return ST_OK;
    mvcc_count(io_seen);
    mvcc_note(io_seen, v.ts);
    if (v.tombstone)
        return ST_OK;
    item->found = true;
    item->value = arena_copy(mem, v.value);
    item->ts = v.ts;
out:
    return st == ST_NOTFOUND ? ST_OK : st;
}

enum status mvcc_get_many(struct engine *e, struct mvcc_item *items, size_t n, tstamp t,
                          size_t max_bytes, struct arena *mem, size_t *out_n,
                          struct mvcc_read *io_seen, struct err *err)
{
    struct many m = {.steps_max = MVCC_STEPS_MAX};
    int64_t deadline = mono_now() + MANY_NS;
    size_t bytes = 0, done = 0;
    enum status st;

    TRY(engine_cursor_open(e, ENGINE_DATA, &m.c, err));
    while (done < n && bytes < max_bytes) {
        struct mvcc_item *item = &items[done];

        ASSERT(done == 0 || bytes_cmp(items[done - 1].key, item->key) <= 0);
        if (done > 0 && done % MANY_PER_TICK == 0 && mono_now() >= deadline)
            break;
        st = get_item(&m, item, t, mem, io_seen, err);
        if (st == ST_RETRY && done > 0) /* the engine took its snapshot back: what is read stands */
            break;
        TRY(st);
        bytes += item->found ? item->value.len : 0;
        done++;
    }
    *out_n = done;
    st = ST_OK;
out:
    engine_cursor_close(m.c);
    return st;
}

void mvcc_digest_add(struct mvcc_digest *to, const struct mvcc_digest *d)
{
    uint64_t lo = d->lo;

    to->lo += lo;
    to->hi += d->hi + (to->lo < lo);
    to->n_rows += d->n_rows;
}

/* The key's hash is the seed of the value's, so that no two rows run together alike. */
void mvcc_digest_add_row(struct mvcc_digest *sum, struct bytes key, tstamp ts, struct bytes value)
{
    XXH128_hash_t k = XXH3_128bits_withSeed(key.ptr, key.len, (uint64_t)ts ^ key.len);
    XXH128_hash_t v = XXH3_128bits_withSeed(value.ptr, value.len, k.low64 ^ k.high64);
    struct mvcc_digest row = {k.low64 ^ v.low64, k.high64 + v.high64, 1};

    mvcc_digest_add(sum, &row);
}

static bool digest_row(void *arg, struct bytes key, tstamp ts, struct bytes value)
{
    mvcc_digest_add_row(arg, key, ts, value);
    return true;
}

static enum status digest_part(struct engine *e, struct bytes start, struct bytes end, tstamp t,
                               struct mvcc_digest *sum, struct err *err)
{
    enum status st = ST_OK;
    struct mvcc_slice slice = {.start = start, .end = end, .t = t, .row = digest_row, .arg = sum};
    struct arena slice_mem;
    struct buf from = {0};
    struct bytes resume;
    bool done = false;

    arena_init(&slice_mem, 0);
    for (;;) {
        TRY(mvcc_scan(e, &slice, &slice_mem, &done, &resume, NULL, err));
        if (done)
            break;
        buf_reset(&from); /* outlives the reset of the arena that resume stands in */
        buf_put(&from, resume.ptr, resume.len);
        slice.start = buf_bytes(&from);
        arena_reset(&slice_mem);
    }
out:
    arena_fini(&slice_mem);
    buf_fini(&from);
    return st;
}

enum status mvcc_digest(struct engine *e, struct bytes start, struct bytes end, tstamp t,
                        struct mvcc_digest *out, struct err *err)
{
    enum status st;
    struct mvcc_digest sum = {0};
    struct key_span *dead;
    struct horizons *then = horizons_of(t);
    struct arena mem;
    size_t n;

    arena_init(&mem, 0);
    /* Replicas remove dead ranges each at its own pace. */
    TRY(dead_load(e, NULL, then, &mem, &dead, &n, err));
    for (size_t i = 0; i < n; i++) {
        if (bytes_cmp(dead[i].end, start) <= 0 || !key_before_end(dead[i].start, end))
            continue;
        if (bytes_cmp(start, dead[i].start) < 0)
            TRY(digest_part(e, start, dead[i].start, t, &sum, err));
        start = dead[i].end;
    }
    if (key_before_end(start, end))
        TRY(digest_part(e, start, end, t, &sum, err));
    *out = sum;
out:
    arena_fini(&mem);
    free(then);
    return st;
}
