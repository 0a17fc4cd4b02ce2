#include "storage/tablet/record.h"

#include "base/check.h"
#include "storage/engine/engine.h"
#include "storage/engine/lz4_block.h"
#include "storage/mvcc/mvcc.h"

static void put_id(struct buf *out, struct txn_id id)
{
    buf_put_u64(out, (uint64_t)id.start);
    buf_put_u32(out, id.gateway);
    buf_put_u32(out, id.counter);
}

static struct txn_id get_id(struct rd *r)
{
    struct txn_id id;

    id.start = (tstamp)rd_u64(r);
    id.gateway = rd_u32(r);
    id.counter = rd_u32(r);
    return id;
}

/* In a write's code, above any length: the key that the row has now stands behind the value. */
#define WRITE_MOVED (UINT64_C(1) << 32)
/* Also in the code: the write is tracked (FEATURE_CHANGE_STREAMS). */
#define WRITE_TRACKED (UINT64_C(1) << 33)

/* A write is its key, then a code, 0 for a tombstone or the value's length + 1, and the value. */
static void put_writes(struct buf *out, const struct record *rec)
{
    buf_put_varint(out, rec->n_writes);
    for (size_t i = 0; i < rec->n_writes; i++) {
        const struct record_write *w = &rec->writes[i];

        buf_put_bytes(out, w->key);
        buf_put_varint(out, (w->tombstone ? 0 : w->value.len + 1) |
                                (w->moved.len > 0 ? WRITE_MOVED : 0) |
                                (w->tracked ? WRITE_TRACKED : 0));
        if (!w->tombstone)
            buf_put(out, w->value.ptr, w->value.len);
        if (w->moved.len > 0)
            buf_put_bytes(out, w->moved);
    }
}

void record_put_anchors(struct buf *out, const struct bytes *keys, size_t n)
{
    buf_put_varint(out, n);
    for (size_t i = 0; i < n; i++)
        buf_put_bytes(out, keys[i]);
}

enum { ANCHORS_FORMAT_SHORT = 0 }; /* a whole list begins with its length, which is never zero */

void record_put_short_anchors(struct buf *out, size_t n, struct bytes first, struct bytes other)
{
    buf_put_varint(out, ANCHORS_FORMAT_SHORT);
    buf_put_varint(out, n);
    buf_put_bytes(out, first);
    buf_put_bytes(out, other);
}

bool record_anchors_are_short(struct bytes anchors)
{
    return anchors.len > 0 && anchors.ptr[0] == ANCHORS_FORMAT_SHORT;
}

static uint64_t read_n_anchors(struct rd *r)
{
    uint64_t n = rd_varint(r);

    return n != ANCHORS_FORMAT_SHORT ? n : rd_varint(r);
}

bool record_anchors_are_good(struct bytes anchors)
{
    struct rd r = rd_of(anchors);
    uint64_t n = read_n_anchors(&r), n_keys = record_anchors_are_short(anchors) ? 2 : n;

    if (n == 0 || n < n_keys || n > RECORD_PARTS_MAX)
        return false;
    for (uint64_t i = 0; i < n_keys && !r.bad; i++)
        (void)rd_bytes(&r);
    return !r.bad && rd_left(&r) == 0;
}

size_t record_n_anchors(struct bytes anchors)
{
    struct rd r = rd_of(anchors);

    return (size_t)read_n_anchors(&r);
}

struct rd record_anchor_keys(struct bytes anchors)
{
    struct rd r = rd_of(anchors);

    (void)read_n_anchors(&r);
    return r;
}

struct bytes record_anchor(struct bytes anchors, size_t i)
{
    struct rd r = record_anchor_keys(anchors);

    if (i > 1 && record_anchors_are_short(anchors))
        i = 1;
    while (i-- > 0)
        (void)rd_bytes(&r);
    return rd_bytes(&r);
}

void record_put_members(struct buf *out, const node_id *nodes, size_t n)
{
    buf_put_varint(out, n);
    for (size_t i = 0; i < n; i++)
        buf_put_u32(out, nodes[i]);
}

bool record_changes_range(uint8_t kind)
{
    return kind >= RECORD_SPLIT && kind <= RECORD_SPLIT_ASKED;
}

/* Stands in the record's flags, and in no others: what went ahead follows them. */
enum { AHEAD = 1 << 7 };

static void put_flags(struct buf *out, const struct record *rec)
{
    const struct record_ahead *a = &rec->ahead;

    buf_put_varint(out, rec->flags | (a->count != 0 ? (uint32_t)AHEAD : 0));
    if (a->count == 0)
        return;
    put_id(out, a->id);
    buf_put_u32(out, a->last);
    buf_put_u32(out, a->count);
}

static bool get_flags(struct rd *r, struct record *rec)
{
    uint64_t flags = rd_varint(r);

    rec->flags = (uint32_t)(flags & ~(uint64_t)AHEAD);
    if ((flags & AHEAD) != 0) {
        rec->ahead.id = get_id(r);
        rec->ahead.last = rd_u32(r);
        rec->ahead.count = rd_u32(r);
        r->bad |= rec->ahead.count == 0;
    }
    return !r->bad && (flags & ~(uint64_t)(RECORD_SCHEMA | AHEAD)) == 0;
}

static void put_part(struct buf *out, const struct record *rec)
{
    put_id(out, rec->id);
    buf_put_u32(out, rec->part);
    buf_put_u64(out, (uint64_t)rec->since);
}

static void get_part(struct rd *r, struct record *rec)
{
    rec->id = get_id(r);
    rec->part = rd_u32(r);
    rec->since = (tstamp)rd_u64(r);
}

/* Growing the buffer midway costs more than encoding a small record. */
static void reserve_room(struct buf *out, const struct record *rec)
{
    enum { HEAD_BYTES = 48, LENGTH_BYTES = 4 };
    size_t n = HEAD_BYTES;

    for (size_t i = 0; i < rec->n_writes; i++)
        n += rec->writes[i].key.len + rec->writes[i].value.len + LENGTH_BYTES;
    (void)buf_reserve(out, n);
}

void record_encode(struct buf *out, const struct record *rec)
{
    if (rec->kind == RECORD_COMMIT)
        reserve_room(out, rec);
    ASSERT(rec->compressed.len == 0 || rec->kind == RECORD_INTENTS);
    buf_put_u8(out, rec->compressed.len > 0 ? RECORD_COMPRESSED_INTENTS : (uint8_t)rec->kind);
    buf_put_u64(out, (uint64_t)rec->ts);
    switch (rec->kind) {
    case RECORD_COMMIT:
        put_id(out, rec->id);
        buf_put_u64(out, (uint64_t)rec->until);
        put_flags(out, rec);
        put_writes(out, rec);
        break;
    case RECORD_ABORT:
        put_id(out, rec->id);
        break;
    case RECORD_CAP:
        buf_put_u64(out, (uint64_t)rec->ts_arg);
        break;
    case RECORD_CLOSE:
        break;
    case RECORD_PREPARE:
        put_part(out, rec);
        buf_put_bytes(out, rec->anchors);
        put_id(out, rec->alias);
        buf_put_u64(out, (uint64_t)rec->until);
        put_flags(out, rec);
        put_writes(out, rec);
        break;
    case RECORD_DECIDE:
        put_part(out, rec);
        buf_put_u64(out, (uint64_t)rec->ts_arg);
        break;
    case RECORD_KNOWN:
        put_part(out, rec);
        break;
    case RECORD_SPLIT:
    case RECORD_SPLIT_ASKED:
        buf_put_bytes(out, rec->at);
        buf_put_u64(out, rec->child);
        buf_put(out, rec->config.ptr, rec->config.len);
        break;
    case RECORD_FREEZE:
    case RECORD_THAW:
    case RECORD_VOID:
        buf_put_u64(out, rec->generation);
        buf_put(out, rec->config.ptr, rec->config.len);
        break;
    case RECORD_MERGE:
        buf_put_u64(out, rec->child);
        buf_put_u64(out, rec->generation);
        buf_put_u64(out, rec->frozen);
        buf_put_bytes(out, rec->members);
        buf_put(out, rec->config.ptr, rec->config.len);
        break;
    case RECORD_INTENTS:
        put_id(out, rec->id);
        buf_put_u32(out, rec->number);
        if (rec->compressed.len > 0)
            buf_put(out, rec->compressed.ptr, rec->compressed.len);
        else
            put_writes(out, rec);
        break;
    case RECORD_FORGO:
        put_id(out, rec->id);
        break;
    case RECORD_LOCKS:
        buf_put(out, rec->locks.ptr, rec->locks.len);
        break;
    }
}

/* User keys only: group state stands under keys that begin with 0x00, and no record may reach it. */
static bool key_is_good(struct bytes key, struct bytes before)
{
    return key.len > 0 && key.len <= ENGINE_KEY_MAX - MVCC_SUFFIX && key.ptr[0] != 0x00 &&
           bytes_cmp(before, key) < 0;
}

static bool get_write(struct rd *r, struct bytes before, struct record_write *w)
{
    uint64_t code;
    bool moved;

    w->key = rd_bytes(r);
    code = rd_varint(r);
    moved = (code & WRITE_MOVED) != 0;
    w->tracked = (code & WRITE_TRACKED) != 0;
    code &= ~(WRITE_MOVED | WRITE_TRACKED);
    if (code > rd_left(r) + 1)
        r->bad = true;
    if (r->bad || !key_is_good(w->key, before))
        return false;
    w->tombstone = code == 0;
    w->value = w->tombstone ? bytes_of(NULL, 0) : rd_raw(r, (size_t)(code - 1));
    w->moved = moved ? rd_bytes(r) : bytes_of(NULL, 0);
    return !r->bad && w->value.len < ENGINE_VALUE_MAX &&
           (!moved || key_is_good(w->moved, bytes_of(NULL, 0)));
}

static bool get_writes(struct rd *r, struct arena *mem, struct record *rec)
{
    struct bytes before = {NULL, 0};
    struct record_write *writes;
    uint64_t n = rd_varint(r);

    /* No write takes fewer than three bytes: a lying count cannot make us allocate. */
    if (r->bad || n > rd_left(r) / 3)
        return false;
    writes = arena_alloc(mem, (size_t)n * sizeof *writes);
    for (size_t i = 0; i < n; i++) {
        if (!get_write(r, before, &writes[i]))
            return false;
        before = writes[i].key;
    }
    rec->writes = writes;
    rec->n_writes = (size_t)n;
    return true;
}

/* Compressed writes are: the first key, the last key, the varint length of their plain form, and
 * that form as one lz4 block. */
bool record_compress(struct buf *out, const struct record_write *writes, size_t n_writes)
{
    const struct record rec = {.writes = writes, .n_writes = n_writes};
    size_t start = out->len, room, len;
    struct buf plain = {0};
    bool is_shorter;

    ASSERT(n_writes > 0);
    reserve_room(&plain, &rec);
    put_writes(&plain, &rec);
    buf_put_bytes(out, writes[0].key);
    buf_put_bytes(out, writes[n_writes - 1].key);
    buf_put_varint(out, plain.len);
    room = lz4_block_bound(plain.len);
    len = lz4_block_encode(buf_bytes(&plain), buf_extend(out, room), room);
    ASSERT(len > 0);
    out->len -= room - len;
    is_shorter = out->len - start < plain.len;
    buf_fini(&plain);
    return is_shorter;
}

/* Reads up to the lz4 block, and returns the length of the plain form. A lying length cannot make
 * us allocate much. */
static size_t get_compressed_header(struct rd *r, struct record *rec)
{
    uint64_t len;

    rec->first = rd_bytes(r);
    rec->last = rd_bytes(r);
    len = rd_varint(r);
    r->bad |= !key_is_good(rec->first, bytes_of(NULL, 0)) || bytes_cmp(rec->first, rec->last) > 0 ||
              len == 0 || len > LZ4_BLOCK_RATIO_MAX * (uint64_t)rd_left(r);
    return (size_t)len;
}

static bool get_compressed(struct rd *r, struct arena *mem, struct record *rec)
{
    size_t len = get_compressed_header(r, rec);
    struct rd plain;
    uint8_t *room;

    if (r->bad)
        return false;
    room = arena_alloc(mem, len);
    if (lz4_block_decode(rd_raw(r, rd_left(r)), room, len) != len)
        return false;
    plain = rd_of(bytes_of(room, len));
    return get_writes(&plain, mem, rec) && rd_left(&plain) == 0 && rec->n_writes > 0 &&
           bytes_eq(rec->writes[0].key, rec->first) &&
           bytes_eq(rec->writes[rec->n_writes - 1].key, rec->last);
}

enum status record_decompress(struct record *io, struct arena *mem, struct err *err)
{
    struct rd r = rd_of(io->compressed);

    if (io->compressed.len == 0 || get_compressed(&r, mem, io))
        return ST_OK;
    return err_set(err, ST_FATAL, SQLSTATE_DATA_CORRUPTED,
                   "a compressed batch of write intents is malformed");
}

static bool get_intents(struct rd *r, bool is_compressed, struct arena *mem, struct record *rec)
{
    rec->id = get_id(r);
    rec->number = rd_u32(r);
    if (is_compressed) {
        struct rd header;

        rec->compressed = rd_raw(r, rd_left(r));
        header = rd_of(rec->compressed);
        (void)get_compressed_header(&header, rec);
        return rec->number != 0 && !header.bad;
    }
    if (rec->number == 0 || !get_writes(r, mem, rec) || rec->n_writes == 0)
        return false;
    rec->first = rec->writes[0].key;
    rec->last = rec->writes[rec->n_writes - 1].key;
    return true;
}

enum status record_find(struct bytes body, struct bytes key, struct record_write *out)
{
    struct bytes before = {NULL, 0};
    struct rd r = rd_of(body);
    struct record part = {0};
    uint8_t kind;
    uint64_t n;

    kind = rd_u8(&r);
    if (kind != RECORD_COMMIT && kind != RECORD_PREPARE)
        return ST_NOTFOUND;
    (void)rd_u64(&r); /* the timestamp */
    if (kind == RECORD_COMMIT) {
        (void)get_id(&r);
    } else {
        get_part(&r, &part);
        (void)rd_bytes(&r); /* anchors */
        (void)get_id(&r);
    }
    (void)rd_u64(&r); /* until when its schema holds */
    (void)get_flags(&r, &part);
    n = rd_varint(&r);
    for (; n > 0 && get_write(&r, before, out) && bytes_cmp(out->key, key) <= 0; n--) {
        if (bytes_eq(out->key, key))
            return ST_OK;
        before = out->key;
    }
    return ST_NOTFOUND;
}

static bool get_body(struct rd *r, uint8_t kind, struct arena *mem, struct record *rec)
{
    switch (kind) {
    case RECORD_COMMIT:
        rec->id = get_id(r);
        rec->until = (tstamp)rd_u64(r);
        return get_flags(r, rec) && get_writes(r, mem, rec);
    case RECORD_ABORT:
        rec->id = get_id(r);
        return true;
    case RECORD_CAP:
        rec->ts_arg = (tstamp)rd_u64(r);
        return true;
    case RECORD_CLOSE:
        return true;
    case RECORD_PREPARE:
        get_part(r, rec);
        rec->anchors = rd_bytes(r);
        rec->alias = get_id(r);
        rec->until = (tstamp)rd_u64(r);
        return get_flags(r, rec) && record_anchors_are_good(rec->anchors) &&
               rec->part < record_n_anchors(rec->anchors) &&
               (rec->part > 0 || !record_anchors_are_short(rec->anchors)) &&
               get_writes(r, mem, rec);
    case RECORD_DECIDE:
        get_part(r, rec);
        rec->ts_arg = (tstamp)rd_u64(r);
        return rec->ts_arg >= 0 && rec->ts_arg <= rec->ts;
    case RECORD_KNOWN:
        get_part(r, rec);
        return true;
    case RECORD_SPLIT:
    case RECORD_SPLIT_ASKED:
        rec->at = rd_bytes(r);
        rec->child = rd_u64(r);
        rec->config = rd_raw(r, rd_left(r));
        return !r->bad && rec->child != 0 && key_is_good(rec->at, bytes_of(NULL, 0));
    case RECORD_FREEZE:
    case RECORD_THAW:
    case RECORD_VOID:
        rec->generation = rd_u64(r);
        rec->config = rd_raw(r, rd_left(r));
        return !r->bad && rec->generation != 0;
    case RECORD_MERGE:
        rec->child = rd_u64(r);
        rec->generation = rd_u64(r);
        rec->frozen = rd_u64(r);
        rec->members = rd_bytes(r);
        rec->config = rd_raw(r, rd_left(r));
        return !r->bad && rec->child != 0 && rec->generation != 0 && rec->frozen != 0;
    case RECORD_INTENTS:
    case RECORD_COMPRESSED_INTENTS:
        return get_intents(r, kind == RECORD_COMPRESSED_INTENTS, mem, rec);
    case RECORD_FORGO:
        rec->id = get_id(r);
        return true;
    case RECORD_LOCKS:
        rec->locks = rd_raw(r, rd_left(r));
        return true;
    }
    return false;
}

tstamp record_ts(struct bytes body)
{
    struct rd r = rd_of(body);
    tstamp ts;

    (void)rd_u8(&r); /* the kind */
    ts = (tstamp)rd_u64(&r);
    return r.bad || ts <= 0 || ts > RECORD_TS_MAX ? 0 : ts;
}

enum status record_decode(struct bytes body, struct arena *mem, struct record *out, struct err *err)
{
    struct record rec = {0};
    struct rd r = rd_of(body);
    uint8_t kind = rd_u8(&r);

    rec.until = TSTAMP_MAX;
    rec.ts = (tstamp)rd_u64(&r);
    if (r.bad || rec.ts <= 0 || rec.ts > RECORD_TS_MAX || !get_body(&r, kind, mem, &rec) || r.bad ||
        rd_left(&r) != 0)
        return err_set(err, ST_REJECT, SQLSTATE_DATA_CORRUPTED,
                       "malformed record: kind %u, %zu bytes", kind, body.len);
    rec.kind = kind == RECORD_COMPRESSED_INTENTS ? RECORD_INTENTS : (enum record_kind)kind;
    *out = rec;
    return ST_OK;
}

/* The kind of the only record; 0: there is none, or there are several. */
static uint8_t only_kind(struct bytes payload)
{
    struct rd r = rd_of(payload);
    uint8_t format = rd_u8(&r);
    uint64_t count = rd_varint(&r);
    struct bytes body = rd_bytes(&r);

    return !r.bad && format == RECORD_FORMAT && count == 1 && body.len > 0 ? body.ptr[0] : 0;
}

bool record_is_alone(struct bytes payload)
{
    return record_changes_range(only_kind(payload));
}

bool record_wants_rest(struct bytes payload)
{
    uint8_t kind = only_kind(payload);

    return kind == RECORD_SPLIT || kind == RECORD_SPLIT_ASKED || kind == RECORD_FREEZE;
}

void record_batch_begin(struct buf *out, uint64_t count)
{
    buf_put_u8(out, RECORD_FORMAT);
    buf_put_varint(out, count);
}

void record_batch_add(struct buf *out, struct bytes body)
{
    buf_put_bytes(out, body);
}

enum status record_walk_begin(struct record_walk *w, struct bytes payload, struct err *err)
{
    struct record_walk walk = {.rd = rd_of(payload)};

    /* A new leader's first entry carries nothing. */
    if (payload.len > 0) {
        walk.format = rd_u8(&walk.rd);
        walk.left = rd_varint(&walk.rd);
        if (walk.rd.bad || walk.left > rd_left(&walk.rd))
            return err_set(err, ST_FATAL, SQLSTATE_DATA_CORRUPTED, "malformed batch of %zu bytes",
                           payload.len);
        if (walk.format != RECORD_FORMAT)
            return err_set(err, ST_FATAL, SQLSTATE_DATA_CORRUPTED,
                           "log batch has format %u, but this server supports format %d",
                           walk.format, RECORD_FORMAT);
    }
    *w = walk;
    return ST_OK;
}

enum status record_walk_next(struct record_walk *w, struct bytes *out_body, struct err *err)
{
    struct bytes body;

    if (w->left == 0) {
        if (rd_left(&w->rd) == 0)
            return ST_NOTFOUND;
        return err_set(err, ST_FATAL, SQLSTATE_DATA_CORRUPTED, "%zu bytes after the batch's end",
                       rd_left(&w->rd));
    }
    body = rd_bytes(&w->rd);
    if (w->rd.bad)
        return err_set(err, ST_FATAL, SQLSTATE_DATA_CORRUPTED, "batch ends inside a record");
    w->left--;
    *out_body = body;
    return ST_OK;
}
