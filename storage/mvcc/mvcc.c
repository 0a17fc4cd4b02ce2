#include "storage/mvcc/mvcc.h"

#include <endian.h>
#include <stdlib.h>
#include <xxhash.h>

#include "base/clock.h"
#include "base/mutant.h"
#include "storage/engine/engine_int.h"
#include "storage/mvcc/mvcc_dead.h"
#include "storage/mvcc/mvcc_export.h"
#include "storage/mvcc/mvcc_int.h"
#include "storage/mvcc/mvcc_past.h"

#define MANY_NS (2 * NS_PER_MS)
enum { MANY_PER_TICK = 32 }; /* reads between two looks at the clock */

static const uint8_t first_user_key[] = {0x01};

void mvcc_encode(struct buf *out, struct bytes key, tstamp ts)
{
    buf_put(out, key.ptr, key.len);
    mvcc_put_suffix(buf_extend(out, MVCC_SUFFIX), ts);
}

bool mvcc_decode(struct bytes engine_key, struct bytes *out_key, tstamp *out_ts)
{
    size_t len = engine_key.len - MVCC_SUFFIX;

    if (engine_key.len <= MVCC_SUFFIX || engine_key.ptr[0] == 0x00 || engine_key.ptr[len] != 0x00)
        return false;
    *out_key = bytes_of(engine_key.ptr, len);
    *out_ts = (tstamp)(be64_get(engine_key.ptr + len + 1) ^ INT64_MAX);
    return true;
}

bool mvcc_decode_value(struct bytes value, struct mvcc_version *out)
{
    struct rd r = rd_of(value);
    unsigned known = MVCC_TOMBSTONE | MVCC_MOVED | MVCC_TRACKED;
    size_t note_len = 0;

    out->kind = rd_u8(&r);
    out->tombstone = (out->kind & MVCC_TOMBSTONE) != 0;
    if (mvcc_has_head_form(out)) {
        known |= MVCC_HEAD | MVCC_LINKED;
        out->ts = (tstamp)rd_u64(&r);
    }
    if ((out->kind & MVCC_MOVED) != 0) {
        note_len = (size_t)rd_u8(&r) << 8;
        note_len |= rd_u8(&r);
        r.bad |= note_len == 0;
    }
    out->moved = rd_raw(&r, note_len);
    out->value = rd_raw(&r, rd_left(&r));
    return !r.bad && (out->kind & ~known) == 0;
}

bool mvcc_value_is_good(struct bytes value)
{
    struct mvcc_version v;

    return mvcc_decode_value(value, &v) && !mvcc_has_head_form(&v);
}

static bool decode_head_key(struct bytes stored, struct bytes *out_key)
{
    *out_key = bytes_of(stored.ptr, stored.len - 1);
    return stored.ptr[0] != 0x00 && stored.ptr[stored.len - 1] == 0x00;
}

enum status mvcc_any_version(struct engine_cursor *c, struct mvcc_version *out, struct err *err)
{
    struct bytes key = engine_key(c);

    if (!mvcc_decode_value(engine_value(c), out))
        return err_set(err, ST_FATAL, SQLSTATE_DATA_CORRUPTED,
                       "a stored row version has an unknown kind");
    if (mvcc_has_head_form(out) ? !decode_head_key(key, &out->key)
                                : !mvcc_decode(key, &out->key, &out->ts))
        return err_set(err, ST_FATAL, SQLSTATE_DATA_CORRUPTED,
                       "a stored key of %zu bytes is not a valid row version", key.len);
    return ST_OK;
}

struct bytes mvcc_range_start(struct bytes start)
{
    if (start.len == 0)
        return bytes_of(first_user_key, sizeof first_user_key);
    ASSERT(start.ptr[0] != 0x00);
    return start;
}

static enum status check_key(struct bytes key, struct err *err)
{
    ASSERT(key.len > 0 && key.ptr[0] != 0x00);
    if (key.len > MVCC_KEY_MAX)
        return err_set(err, ST_REJECT, SQLSTATE_PROGRAM_LIMIT_EXCEEDED,
                       "key of %zu bytes is larger than %d bytes", key.len, MVCC_KEY_MAX);
    return ST_OK;
}

enum status mvcc_seek_old_form(struct engine_cursor *c, struct bytes key, tstamp t, struct err *err)
{
    uint8_t at[ENGINE_KEY_MAX];

    ASSERT(key.len <= MVCC_KEY_MAX);
    memcpy(at, key.ptr, key.len);
    mvcc_put_suffix(at + key.len, t);
    return mvcc_seek(c, bytes_of(at, key.len + MVCC_SUFFIX), err);
}

enum status mvcc_older_version(struct engine_cursor *c, tstamp t, struct mvcc_version *io,
                               uint64_t *io_looked, struct err *err)
{
    struct past_search search = {.t = t};
    struct mvcc_version old;
    enum status st;

    TRY(engine_cursor_twin(c, &search.c, err));
    st = mvcc_is_linked(io) ? past_search(&search, io, err) : ST_NOTFOUND;
    *io_looked += search.n_seeks;
    if (st != ST_NOTFOUND || !mvcc_may_have_old_form(c->e, io->key) ||
        (mvcc_has_head_form(io) && MUTATED(no_look_at_old_form)))
        return st;
    ++*io_looked;
    TRY(mvcc_seek_old_form(search.c, io->key, t, err));
    TRY(mvcc_version(search.c, &old, err));
    if (!bytes_eq(old.key, io->key))
        return ST_NOTFOUND;
    old.key = io->key;
    *io = old;
out:
    return st;
}

/* Reads the version of `key` at t. The cursor is on the first row at or after the key, and stays
 * there. */
static enum status read_at(struct engine_cursor *c, struct bytes key, tstamp t,
                           struct mvcc_version *out, struct mvcc_read *io_seen, struct err *err)
{
    uint64_t n_looked = 0;
    enum status st;

    TRY(mvcc_version(c, out, err));
    if (!bytes_eq(out->key, key))
        return ST_NOTFOUND;
    if (out->ts > t)
        TRY(mvcc_older_version(c, t, out, &n_looked, err));
    mvcc_count(io_seen);
    mvcc_note(io_seen, out->ts);
out:
    return st;
}

enum status mvcc_get(struct engine *e, struct bytes key, tstamp t, struct arena *mem,
                     struct bytes *out_value, tstamp *out_ts, struct mvcc_read *io_seen,
                     struct err *err)
{
    enum status st;
    struct engine_cursor *c = NULL;
    struct mvcc_version v;

    TRY(check_key(key, err));
    TRY(engine_cursor_open_once(e, &c, err));
    TRY(mvcc_seek(c, key, err));
    TRY(read_at(c, key, t, &v, io_seen, err));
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
    struct mvcc_iter it = {0};
    enum status st;

    TRY(check_key(io->key, err));
    TRY(engine_cursor_open(e, ENGINE_DATA, &it.c, err));
    TRY(mvcc_iter_seek(&it, io->key, upto, err));
    while (it.v.ts > after && bytes_eq(it.v.key, io->key)) {
        if (it.v.tombstone || it.v.moved.len > 0) {
            io->ts = it.v.ts;
            io->moved = arena_copy(mem, it.v.moved);
        }
        TRY(mvcc_iter_next(&it, err));
    }
out:
    engine_cursor_close(it.c);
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

    for (int step = 0; bytes_cmp(mvcc_row_key(m->c), target) < 0; step++) {
        if (step == m->steps_max) {
            m->steps_max /= 2;
            return mvcc_seek(m->c, target, err);
        }
        TRY(mvcc_next(m->c, err));
    }
    m->steps_max = MVCC_STEPS_MAX;
out:
    return st;
}

static enum status find_key(struct many *m, struct bytes key, struct err *err)
{
    enum status st;

    TRY(check_key(key, err));
    TRY(m->at_end ? ST_NOTFOUND : ST_OK);
    st = m->placed ? go_on(m, key, err) : mvcc_seek(m->c, key, err);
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
    TRY(find_key(m, item->key, err));
    TRY(read_at(m->c, item->key, t, &v, io_seen, err));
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
