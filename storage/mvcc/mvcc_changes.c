#include "storage/mvcc/mvcc_changes.h"

#include "base/array.h"
#include "base/keycodec.h"
#include "base/mutant.h"
#include "base/system_tables.h"
#include "storage/engine/engine_int.h"
#include "storage/mvcc/mvcc_int.h"

enum {
    HEAD_LEN = 3, /* 0x00, 0xfd, the length of the table prefix */
    TS_LEN = 8,
    SPARSE_RATIO = 8, /* a span is sparse if it has less than one in so many entries */
    PROBE_EXAMINED = 1024,
    PROBE_SPARSE_RATIO = 64,
    READ_FOUND_MAX = 2048,
    TRIM_STEPS_MAX = 2048
};

static const uint8_t index_start[] = {0x00, 0xfd};

/* Writes the key of the table's floor, with which all its entries begin. */
static void put_floor_key(struct buf *out, struct bytes prefix)
{
    buf_assign(out, bytes_of(index_start, sizeof index_start));
    buf_put_u8(out, (uint8_t)prefix.len);
    buf_put(out, prefix.ptr, prefix.len);
}

/* Decodes an entry whose table has that floor key. False if the row is no such entry. */
static bool parse_entry(struct bytes row, struct bytes floor_key, tstamp *out_ts,
                        struct buf *out_key)
{
    if (row.len < floor_key.len + TS_LEN || !bytes_starts(row, floor_key))
        return false;
    *out_ts = (tstamp)be64_get(row.ptr + floor_key.len);
    buf_assign(out_key, bytes_of(floor_key.ptr + HEAD_LEN, floor_key.len - HEAD_LEN));
    buf_put(out_key, row.ptr + floor_key.len + TS_LEN, row.len - floor_key.len - TS_LEN);
    return true;
}

/* Writing. */

/* Fills HEAD_LEN + key.len + TS_LEN bytes. */
static inline void encode_entry(uint8_t *k, struct bytes key, tstamp ts)
{
    size_t n = mvcc_table_prefix(key).len;

    memcpy(k, index_start, sizeof index_start);
    k[HEAD_LEN - 1] = (uint8_t)n;
    memcpy(k + HEAD_LEN, key.ptr, n);
    be64_put(k + HEAD_LEN + n, (uint64_t)ts);
    memcpy(k + HEAD_LEN + n + TS_LEN, key.ptr + n, key.len - n);
}

static enum status put_entry(struct engine_txn *x, struct bytes key, tstamp ts, struct err *err)
{
    uint8_t *k, *v;
    enum status st = engine_put_room(x, ENGINE_DATA, HEAD_LEN + key.len + TS_LEN, 0, &k, &v, err);

    if (st == ST_OK)
        encode_entry(k, key, ts);
    return st;
}

enum status mvcc_put_tracked(struct engine_txn *x, const struct record_write *w, tstamp ts,
                             struct err *err)
{
    const struct mvcc_version v = {
        .key = w->key, .ts = ts, .tombstone = w->tombstone, .value = w->value, .moved = w->moved};
    enum status st = mvcc_put_flagged(x, &v, err);

    return st != ST_OK ? st : put_entry(x, w->key, ts, err);
}

enum status mvcc_index_copied(struct engine_txn *x, struct bytes engine_key,
                              struct bytes engine_value, struct err *err)
{
    struct bytes key;
    tstamp ts;

    if (engine_value.len == 0 || (engine_value.ptr[0] & MVCC_TRACKED) == 0 ||
        !mvcc_decode(engine_key, &key, &ts))
        return ST_OK;
    return put_entry(x, key, ts, err);
}

/* Erasing. */

enum status mvcc_unindex(struct engine_txn *x, const struct mvcc_version *v, struct err *err)
{
    struct buf entry = {0};
    enum status st;

    if (MUTATED(entries_outlive_rows))
        return ST_OK;
    encode_entry(buf_extend(&entry, HEAD_LEN + v->key.len + TS_LEN), v->key, v->ts);
    st = engine_delete(x, ENGINE_DATA, buf_bytes(&entry), err);
    buf_fini(&entry);
    return st;
}

enum status mvcc_find_index(struct engine *e, struct err *err)
{
    const struct bytes first = bytes_of(index_start, sizeof index_start);
    struct engine_cursor *c = NULL;
    enum status st;

    TRY(engine_cursor_open(e, ENGINE_DATA, &c, err));
    TRY(engine_seek(c, first, err));
    st = bytes_starts(engine_key(c), first) ? ST_OK : ST_NOTFOUND;
out:
    engine_cursor_close(c);
    return st;
}

/* Reading. */

struct positions {
    ARRAY_OF(struct change_position)
};

/* ST_NOTFOUND if entries at or after `from` were trimmed. */
static enum status check_floor(struct engine_cursor *c, struct bytes floor_key, tstamp from,
                               struct err *err)
{
    enum status st = engine_seek(c, floor_key, err);

    if (st == ST_OK && bytes_eq(engine_key(c), floor_key)) {
        struct rd r = rd_of(engine_value(c));

        return (tstamp)rd_u64(&r) >= from ? ST_NOTFOUND : ST_OK; /* CS3 */
    }
    return st == ST_NOTFOUND ? ST_OK : st;
}

/* A table's span ends in the same database. Any other is one of keys that belong to no table, even
 * if a tablet's boundary among them looks like a prefix. */
static struct bytes prefix_of_span(struct bytes start, struct bytes end)
{
    bool leaves_database = start.len > 0 && end.len > 0 && end.ptr[0] != start.ptr[0];

    return leaves_database ? bytes_of(start.ptr, 0) : mvcc_table_prefix(start);
}

/* Lists the entries of the span. Lowers *io_next if it stops before `through`. */
static enum status list_entries(struct engine_cursor *c, const struct mvcc_changes *what,
                                struct arena *mem, struct positions *out,
                                struct change_position *io_next, struct err *err)
{
    struct bytes prefix = prefix_of_span(what->start, what->end), from_key = what->from.key;
    struct buf floor_key = {0}, seek = {0}, key = {0};
    size_t n_examined = 0;
    enum status st;
    tstamp ts;

    put_floor_key(&floor_key, prefix);
    TRY(check_floor(c, buf_bytes(&floor_key), what->from.ts, err));
    buf_assign(&seek, buf_bytes(&floor_key));
    be64_put(buf_extend(&seek, TS_LEN), (uint64_t)what->from.ts);
    if (from_key.len > prefix.len)
        buf_put(&seek, from_key.ptr + prefix.len, from_key.len - prefix.len);
    for (st = engine_seek(c, buf_bytes(&seek), err); st == ST_OK; st = engine_next(c, err)) {
        if (!parse_entry(engine_key(c), buf_bytes(&floor_key), &ts, &key) || ts > what->through)
            break;
        if (n_examined++ == what->max_examined || out->n == READ_FOUND_MAX) {
            *io_next = (struct change_position){ts, arena_copy(mem, buf_bytes(&key))};
            break;
        }
        if (bytes_cmp(buf_bytes(&key), what->start) >= 0 &&
            key_before_end(buf_bytes(&key), what->end))
            *ARRAY_PUSH(out) = (struct change_position){ts, arena_copy(mem, buf_bytes(&key))};
    }
    st = st == ST_NOTFOUND ? ST_OK : st;
out:
    buf_fini(&floor_key);
    buf_fini(&seek);
    buf_fini(&key);
    return st;
}

static int compare_positions(const void *a, const void *b)
{
    return change_position_cmp(*(const struct change_position *)a,
                               *(const struct change_position *)b);
}

/* Lists all wanted changes from the span's own versions, which passes over no other keys. Leaves
 * *io_found and *io_next as they are if the span has more than max_examined versions. */
static enum status list_versions(struct engine_cursor *c, const struct mvcc_changes *what,
                                 struct arena *mem, struct positions *io_found,
                                 struct change_position *io_next, struct err *err)
{
    struct positions all = {0};
    size_t n_examined = 0;
    struct mvcc_iter it = {.c = c};
    const struct mvcc_version *v = &it.v;
    enum status st = mvcc_iter_seek(&it, what->start, TSTAMP_MAX, err);

    while (st == ST_OK && key_before_end(v->key, what->end)) {
        if (n_examined++ == what->max_examined)
            goto out;
        if (mvcc_is_tracked(v) && v->ts <= what->through &&
            change_position_cmp((struct change_position){v->ts, v->key}, what->from) >= 0)
            *ARRAY_PUSH(&all) = (struct change_position){v->ts, arena_copy(mem, v->key)};
        st = v->ts > what->from.ts ? mvcc_iter_next(&it, err) : mvcc_iter_next_key(&it, err);
    }
    TRY(st == ST_NOTFOUND ? ST_OK : st);
    if (all.n > 1)
        qsort(all.items, all.n, sizeof *all.items, compare_positions);
    ARRAY_FINI(io_found);
    *io_found = all;
    *io_next = (struct change_position){.ts = what->through + 1};
    return ST_OK;
out:
    ARRAY_FINI(&all);
    return st;
}

/* As list_entries(), but after the first few entries it tries the versions of a very sparse span,
 * in case they are few too. */
static enum status probe_and_list(struct engine_cursor *c, const struct mvcc_changes *what,
                                  struct arena *mem, struct positions *out,
                                  struct change_position *io_next, struct err *err)
{
    struct change_position probed = *io_next;
    struct mvcc_changes part = *what;
    enum status st;

    part.max_examined = PROBE_EXAMINED;
    TRY(list_entries(c, &part, mem, out, &probed, err));
    if (probed.ts <= what->through && out->n < PROBE_EXAMINED / PROBE_SPARSE_RATIO)
        TRY(list_versions(c, &part, mem, out, &probed, err));
    part.from = probed;
    part.max_examined = what->max_examined - PROBE_EXAMINED;
    if (probed.ts <= what->through)
        st = list_entries(c, &part, mem, out, io_next, err);
out:
    return st;
}

static bool is_notification(struct bytes key)
{
    struct rd r = rd_of(key);
    uint64_t database = key_get_id(&r);

    return database == SYSTEM_DATABASE && key_get_id(&r) == TABLE_NOTIFICATIONS;
}

/* Reads the version at io->at, and its predecessor. The new value is copied to `scratch`. */
static enum status read_versions(struct engine_cursor *c, struct buf *scratch,
                                 struct row_change *io, struct err *err)
{
    struct mvcc_iter it = {.c = c};
    const struct mvcc_version *v = &it.v;
    enum status st;

    TRY(mvcc_iter_seek(&it, io->at.key, io->at.ts, err));
    if (v->ts != io->at.ts || !bytes_eq(v->key, io->at.key))
        return ST_NOTFOUND;
    io->has_new = !v->tombstone || mvcc_note_is_step(v->moved) || is_notification(v->key);
    buf_assign(scratch, v->tombstone ? v->moved : v->value);
    io->new_value = buf_bytes(scratch);
    st = mvcc_iter_next(&it, err); /* H11 */
    if (st != ST_OK)
        return st == ST_NOTFOUND ? ST_OK : st;
    io->has_old = !v->tombstone && bytes_eq(v->key, io->at.key);
    if (io->has_old)
        io->old_value = v->value;
out:
    return st;
}

enum status mvcc_read_changes(struct engine *e, const struct mvcc_changes *what, struct arena *mem,
                              struct change_position *out_next, struct err *err)
{
    struct change_position next = {.ts = what->through + 1};
    struct engine_cursor *c = NULL;
    struct positions found = {0};
    struct buf scratch = {0};
    size_t bytes = 0;
    enum status st;

    ASSERT(what->from.ts <= what->through && what->max_bytes > 0);
    TRY(engine_cursor_open(e, ENGINE_DATA, &c, err));
    TRY(what->max_examined > PROBE_EXAMINED ? probe_and_list(c, what, mem, &found, &next, err)
                                            : list_entries(c, what, mem, &found, &next, err));
    if (next.ts <= what->through && found.n < what->max_examined / SPARSE_RATIO)
        TRY(list_versions(c, what, mem, &found, &next, err));
    for (size_t i = 0; i < found.n; i++) {
        struct row_change change = {.at = found.items[i]};

        if (bytes >= what->max_bytes) {
            next = change.at; /* CS5 */
            break;
        }
        TRY(read_versions(c, &scratch, &change, err));
        bytes += change.at.key.len + change.old_value.len + change.new_value.len;
        if (change.has_old || change.has_new)
            what->change(what->arg, &change);
    }
    *out_next = next;
out:
    engine_cursor_close(c);
    ARRAY_FINI(&found);
    buf_fini(&scratch);
    return st;
}

/* Trimming. */

struct trim {
    struct engine_cursor *c;
    struct engine_txn *x; /* NULL until something is removed */
    struct buf floor_key, key;
    size_t n_steps, n_removed;
};

/* Removes the old entries of the table under the cursor, and raises its floor with them (CS3). */
static enum status trim_table(struct engine *e, struct trim *t, const struct horizons *h,
                              struct err *err)
{
    struct bytes row = engine_key(t->c);
    tstamp floor = 0, before, ts;
    enum status st = ST_OK;

    if (row.len < HEAD_LEN || row.len < (size_t)HEAD_LEN + row.ptr[HEAD_LEN - 1])
        return err_set(err, ST_FATAL, SQLSTATE_DATA_CORRUPTED, "malformed change index entry");
    buf_assign(&t->floor_key, bytes_of(row.ptr, (size_t)HEAD_LEN + row.ptr[HEAD_LEN - 1]));
    if (row.len == t->floor_key.len) {
        struct rd r = rd_of(engine_value(t->c));

        floor = (tstamp)rd_u64(&r);
        st = engine_next(t->c, err);
    }
    before = floor;
    while (st == ST_OK && ++t->n_steps < TRIM_STEPS_MAX &&
           parse_entry(engine_key(t->c), buf_bytes(&t->floor_key), &ts, &t->key) &&
           ts <= horizons_at(h, buf_bytes(&t->key))) {
        if (t->x == NULL)
            TRY(engine_begin(e, &t->x, err));
        TRY(engine_delete(t->x, ENGINE_DATA, engine_key(t->c), err));
        t->n_removed++;
        floor = ts > floor ? ts : floor;
        st = engine_next(t->c, err);
    }
    TRY(st == ST_NOTFOUND ? ST_OK : st);
    if (floor > before) {
        buf_reset(&t->key);
        buf_put_u64(&t->key, (uint64_t)floor);
        st = engine_put(t->x, ENGINE_DATA, buf_bytes(&t->floor_key), buf_bytes(&t->key), err);
    }
out:
    return st;
}

enum status mvcc_trim_changes(struct engine *e, const struct horizons *h, struct buf *io_resume,
                              size_t *out_removed, struct err *err)
{
    const struct bytes first = bytes_of(index_start, sizeof index_start);
    struct trim t = {0};
    enum status st;

    TRY(engine_cursor_open(e, ENGINE_DATA, &t.c, err));
    while (t.n_steps < TRIM_STEPS_MAX) {
        st = engine_seek(t.c, io_resume->len > 0 ? buf_bytes(io_resume) : first, err);
        if (st == ST_NOTFOUND || (st == ST_OK && !bytes_starts(engine_key(t.c), first))) {
            buf_reset(io_resume);
            break;
        }
        TRY(st);
        TRY(trim_table(e, &t, h, err));
        buf_assign(io_resume, buf_bytes(&t.floor_key));
        if (t.n_steps < TRIM_STEPS_MAX)
            (void)key_prefix_end(io_resume); /* it begins with a zero byte, so it has an end */
    }
    st = t.x != NULL ? engine_commit(t.x, ENGINE_NOSYNC, err) : ST_OK;
    t.x = NULL;
    if (st == ST_OK)
        *out_removed = t.n_removed;
out:
    engine_abort(t.x);
    engine_cursor_close(t.c);
    buf_fini(&t.floor_key);
    buf_fini(&t.key);
    return st;
}
