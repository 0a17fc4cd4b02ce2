#include "txn/rpc/wire.h"

#include "txn/admin/admin.h"
#include "txn/gateway/bulk_reads.h"

enum {
    COMMIT_SCHEMA = 1,
    COMMIT_FRESH = 2,
    COMMIT_BLIND = 4,
    COMMIT_FREES = 8,
    COMMIT_VERSIONED = 16,
    COMMIT_AHEAD = 32,
    COMMIT_SCOPE = 64,
    COMMIT_GUARDED = 128,
    COMMIT_FLAGS = 255
};
enum {
    SCAN_REVERSE = 1,
    BACKGROUND = 1, /* of all other kinds. Older leaders count its keys */
    WANTS_PROOF = 2,
    WEAK = 4,
    VISIBLE = 8,
    FAILS = 16,
    SKIPS = 32,
    WANTS_CAUSE = 64,
    AND_KEY =
        128 /* with LOCK_EXCLUSIVE: ROW_AND_KEY; VISIBLE, LOCK_SHARED: KEY_SHARED. Older leaders lock the row alone */
};
enum { WRITE_TOMBSTONE = 1, WRITE_MOVED = 2, WRITE_TRACKED = 4 };
enum { ITEM_FOUND = 1, ITEM_MOVED = 2 };
enum { SQLSTATE_LEN = 5 };

/* Values. */

static enum status malformed(struct err *err)
{
    return err_set(err, ST_REJECT, SQLSTATE_PROTOCOL_VIOLATION,
                   "malformed transaction message from another node");
}

void wire_put_id(struct buf *b, struct txn_id id)
{
    buf_put_u64(b, (uint64_t)id.start);
    buf_put_u32(b, id.gateway);
    buf_put_u32(b, id.counter);
}

struct txn_id wire_get_id(struct rd *rd)
{
    struct txn_id id;

    id.start = (tstamp)rd_u64(rd);
    id.gateway = rd_u32(rd);
    id.counter = rd_u32(rd);
    return id;
}

enum status wire_get_version(struct rd *rd, struct err *err)
{
    uint8_t version = rd_u8(rd);

    if (rd->bad)
        return malformed(err);
    if (version != WIRE_VERSION)
        return err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                       "transaction message has version %u, but this node supports version %d",
                       version, WIRE_VERSION);
    return ST_OK;
}

void wire_put_ids_begin(struct buf *b)
{
    buf_reset(b);
    buf_put_u8(b, WIRE_VERSION);
}

/* Most of its words are empty: first a bit for each that is not. */
void wire_put_scope(struct buf *b, const struct schema_scope *scope)
{
    uint32_t present = 0;

    _Static_assert(SCOPE_WORDS <= 32, "a bit for each");
    for (int i = 0; i < SCOPE_WORDS; i++)
        present |= (uint32_t)(scope->bits[i] != 0) << i;
    buf_put_u32(b, present);
    for (int i = 0; i < SCOPE_WORDS; i++)
        if (scope->bits[i] != 0)
            buf_put_u64(b, scope->bits[i]);
}

void wire_get_scope(struct rd *rd, struct schema_scope *out)
{
    uint64_t present = rd_u32(rd);

    for (int i = 0; i < SCOPE_WORDS; i++)
        out->bits[i] = (present >> i & 1) != 0 ? rd_u64(rd) : 0;
    rd->bad |= present >> SCOPE_WORDS != 0;
}

void wire_put_recall(struct buf *b, uint64_t term, uint64_t fence, tstamp bound)
{
    wire_put_ids_begin(b);
    buf_put_u64(b, term);
    buf_put_u64(b, fence);
    buf_put_u64(b, (uint64_t)bound);
}

/* Requests. */

static void put_ref(struct buf *b, const struct leader_ref *ref)
{
    wire_put_id(b, ref->id);
    buf_put_u64(b, (uint64_t)ref->age);
    buf_put_u64(b, ref->term);
    buf_put_u64(b, ref->hold);
    buf_put_u64(b, (uint64_t)ref->schema_from);
}

static void get_ref(struct rd *rd, struct leader_ref *ref)
{
    ref->id = wire_get_id(rd);
    ref->age = (tstamp)rd_u64(rd);
    ref->term = rd_u64(rd);
    ref->hold = rd_u64(rd);
    ref->schema_from = (tstamp)rd_u64(rd);
}

static void put_commit(struct buf *b, const struct leader_commit *c)
{
    wire_put_id(b, c->id);
    buf_put_u64(b, (uint64_t)c->until);
    buf_put_u64(b, (uint64_t)c->firm_until);
    buf_put_u8(
        b,
        (uint8_t)((c->schema ? COMMIT_SCHEMA : 0) | (c->fresh ? COMMIT_FRESH : 0) |
                  (c->blind ? COMMIT_BLIND : 0) | (c->frees ? COMMIT_FREES : 0) |
                  (c->versioned ? COMMIT_VERSIONED : 0) | (c->ahead.count != 0 ? COMMIT_AHEAD : 0) |
                  (c->scope != NULL ? COMMIT_SCOPE : 0) | (c->guarded ? COMMIT_GUARDED : 0)));
    if (c->scope != NULL)
        wire_put_scope(b, c->scope);
    if (c->ahead.count != 0) {
        buf_put_u32(b, c->ahead.last);
        buf_put_u32(b, c->ahead.count);
    }
    buf_put_varint(b, c->n_writes);
    for (size_t i = 0; i < c->n_writes; i++) {
        buf_put_bytes(b, c->writes[i].key);
        buf_put_u8(b, (uint8_t)((c->writes[i].tombstone ? WRITE_TOMBSTONE : 0) |
                                (c->writes[i].moved.len > 0 ? WRITE_MOVED : 0) |
                                (c->writes[i].tracked ? WRITE_TRACKED : 0)));
        if (!c->writes[i].tombstone)
            buf_put_bytes(b, c->writes[i].value);
        if (c->writes[i].moved.len > 0)
            buf_put_bytes(b, c->writes[i].moved);
    }
}

static bool key_is_good(struct bytes key)
{
    return key.len > 0 && key.len <= TXN_KEY_MAX && key.ptr[0] != 0;
}

/* In order, each key once: the record and the locks rely on it. */
static bool get_writes(struct rd *rd, struct arena *mem, struct leader_commit *c)
{
    uint64_t n = rd_varint(rd);
    struct record_write *writes;

    if (rd->bad || n > rd_left(rd)) /* each takes more than a byte */
        return false;
    writes = arena_alloc(mem, (size_t)n * sizeof *writes + 1);
    for (uint64_t i = 0; i < n; i++) {
        uint8_t what;
        bool moved;

        writes[i].key = rd_bytes(rd);
        what = rd_u8(rd);
        moved = (what & WRITE_MOVED) != 0;
        writes[i].tombstone = (what & WRITE_TOMBSTONE) != 0;
        writes[i].tracked = (what & WRITE_TRACKED) != 0;
        writes[i].value = writes[i].tombstone ? bytes_of(NULL, 0) : rd_bytes(rd);
        writes[i].moved = moved ? rd_bytes(rd) : bytes_of(NULL, 0);
        if (rd->bad || what > (WRITE_TOMBSTONE | WRITE_MOVED | WRITE_TRACKED) ||
            !key_is_good(writes[i].key) || (moved && !key_is_good(writes[i].moved)) ||
            (i > 0 && bytes_cmp(writes[i - 1].key, writes[i].key) >= 0))
            return false;
    }
    c->writes = writes;
    c->n_writes = (size_t)n;
    return true;
}

static const struct schema_scope *get_scope(struct rd *rd, struct arena *mem)
{
    struct schema_scope *scope = arena_alloc(mem, sizeof *scope);

    wire_get_scope(rd, scope);
    return scope;
}

static bool get_commit(struct rd *rd, struct arena *mem, struct leader_commit *c)
{
    uint8_t flags;

    c->id = wire_get_id(rd);
    c->until = (tstamp)rd_u64(rd);
    c->firm_until = (tstamp)rd_u64(rd);
    flags = rd_u8(rd);
    c->schema = (flags & COMMIT_SCHEMA) != 0;
    c->fresh = (flags & COMMIT_FRESH) != 0;
    c->guarded = (flags & COMMIT_GUARDED) != 0;
    c->blind = (flags & COMMIT_BLIND) != 0;
    c->frees = (flags & COMMIT_FREES) != 0;
    c->versioned = (flags & COMMIT_VERSIONED) != 0;
    c->scope = (flags & COMMIT_SCOPE) != 0 ? get_scope(rd, mem) : NULL;
    if ((flags & COMMIT_AHEAD) != 0) {
        c->ahead.last = rd_u32(rd);
        c->ahead.count = rd_u32(rd);
    }
    return (flags & ~COMMIT_FLAGS) == 0 && get_writes(rd, mem, c);
}

static void put_part(struct buf *b, const struct leader_part *p)
{
    wire_put_id(b, p->id);
    wire_put_id(b, p->alias);
    buf_put_u32(b, p->part);
    buf_put_u64(b, (uint64_t)p->since);
    buf_put_u64(b, (uint64_t)p->s);
    buf_put_u8(b, (uint8_t)p->haste);
    buf_put_bytes(b, p->anchors);
}

static bool get_part(struct rd *rd, struct leader_part *p)
{
    p->id = wire_get_id(rd);
    p->alias = wire_get_id(rd);
    p->part = rd_u32(rd);
    p->since = (tstamp)rd_u64(rd);
    p->s = (tstamp)rd_u64(rd);
    p->haste = (enum part_haste)rd_u8(rd);
    p->anchors = rd_bytes(rd);
    return !rd->bad && p->id.start >= 0 && p->since >= 0 && p->since <= RECORD_TS_MAX &&
           p->s >= 0 && p->s <= RECORD_TS_MAX && record_anchors_are_good(p->anchors) &&
           p->haste <= PART_SENT && p->part < record_n_anchors(p->anchors);
}

static void put_border(struct buf *b, const struct leader_border *border)
{
    buf_put_u64(b, border->group);
    buf_put_u64(b, border->right);
    buf_put_u64(b, border->generation);
    buf_put_u64(b, border->frozen);
    buf_put_u64(b, (uint64_t)border->ts);
    buf_put_varint(b, border->n_members);
    for (size_t i = 0; i < border->n_members; i++)
        buf_put_u32(b, border->members[i]);
}

static void get_border(struct rd *rd, struct leader_border *out)
{
    uint64_t n;

    out->group = rd_u64(rd);
    out->right = rd_u64(rd);
    out->generation = rd_u64(rd);
    out->frozen = rd_u64(rd);
    out->ts = (tstamp)rd_u64(rd);
    n = rd_varint(rd);
    rd->bad |= n > PAXOS_MEMBERS_MAX || out->ts < 0 || out->ts > RECORD_TS_MAX;
    for (out->n_members = 0; out->n_members < n && !rd->bad; out->n_members++)
        out->members[out->n_members] = rd_u32(rd);
}

static void put_items(struct buf *b, const struct request *rq)
{
    buf_put_varint(b, rq->n_items);
    for (size_t i = 0; i < rq->n_items; i++)
        buf_put_bytes(b, rq->items[i].key);
}

/* In order: the leader reads them with a cursor that only goes forward. */
static bool get_items(struct rd *rd, struct arena *mem, struct request *rq)
{
    uint64_t n = rd_varint(rd);

    if (rd->bad || n == 0 || n > TXN_BULK_KEYS_MAX || n > rd_left(rd))
        return false;
    rq->items = arena_zalloc(mem, (size_t)n * sizeof *rq->items);
    rq->n_items = (size_t)n;
    for (size_t i = 0; i < rq->n_items; i++) {
        rq->items[i].key = rd_bytes(rd);
        if (rd->bad || !key_is_good(rq->items[i].key) ||
            (i > 0 && bytes_cmp(rq->items[i - 1].key, rq->items[i].key) > 0))
            return false;
    }
    return true;
}

/* A single key is sent without its end, except to be scanned. No span is unbounded. */
static void put_spans(struct buf *b, const struct request *rq)
{
    buf_put_varint(b, rq->n_spans);
    for (size_t i = 0; i < rq->n_spans; i++) {
        struct key_span s = rq->spans[i];

        if (rq->kind != REQUEST_SCANS && key_span_is_single(s) && key_is_good(s.start))
            s.end.len = 0;
        key_span_put(b, s);
    }
}

static bool span_is_good(struct key_span s)
{
    return s.start.len <= TXN_KEY_MAX + MVCC_SUFFIX && s.end.len <= TXN_KEY_MAX + MVCC_SUFFIX &&
           s.end.ptr[0] != 0 && !key_span_is_empty(s);
}

static bool get_spans(struct rd *rd, struct arena *mem, struct request *rq)
{
    uint64_t n = rd_varint(rd);

    if (rd->bad || n == 0 || n > REQUEST_SPANS_MAX)
        return false;
    rq->spans = arena_zalloc(mem, (size_t)n * sizeof *rq->spans);
    rq->n_spans = (size_t)n;
    for (size_t i = 0; i < rq->n_spans; i++) {
        struct key_span s = key_span_read(rd);
        bool is_key = s.end.len == 0;

        if (rd->bad || !(is_key ? key_is_good(s.start) : span_is_good(s)) ||
            (rq->kind == REQUEST_SCANS && (is_key || !key_is_good(s.start))))
            return false;
        rq->spans[i] = is_key ? key_span_single(mem, s.start) : s;
    }
    return true;
}

static void put_lease_request(struct buf *b, const struct request *rq)
{
    buf_put(b, rq->lease.cache.bytes, sizeof rq->lease.cache.bytes);
    buf_put_u64(b, rq->lease.id);
    buf_put_u64(b, (uint64_t)rq->lease.duration_ns);
    buf_put_u32(b, rq->lease.gateway);
    if (rq->n_spans > 0)
        put_spans(b, rq);
}

static bool get_lease_request(struct rd *rd, struct arena *mem, struct request *rq)
{
    struct bytes cache = rd_raw(rd, sizeof rq->lease.cache.bytes);

    rq->lease.id = rd_u64(rd);
    rq->lease.duration_ns = (int64_t)rd_u64(rd);
    rq->lease.gateway = rd_u32(rd);
    if (rd->bad)
        return false;
    memcpy(rq->lease.cache.bytes, cache.ptr, cache.len);
    return rd_left(rd) == 0 || get_spans(rd, mem, rq);
}

/* Only then it is on the wire at all. */
static bool wants_proof(const struct request *rq)
{
    return rq->proof != NULL &&
           (rq->kind == REQUEST_COMMIT || rq->kind == REQUEST_PREPARE || rq->kind == REQUEST_VOTE);
}

static struct bytes filter_to_send(const struct request *rq)
{
    return rq->kind == REQUEST_SCAN && rq->filter_packed != NULL ? rq->filter_packed(rq->filter_arg)
                                                                 : bytes_of(NULL, 0);
}

static uint8_t flags_of_kind(const struct request *rq)
{
    if (rq->kind == REQUEST_SCAN)
        return rq->reverse ? SCAN_REVERSE : 0;
    return rq->background ? BACKGROUND : 0;
}

void wire_put_request(struct buf *b, const struct request *rq, uint32_t wait_ms)
{
    struct bytes packed = filter_to_send(rq);
    bool shared = rq->mode == REQUEST_KEY_SHARED && rq->visible;
    bool with_key = rq->mode == REQUEST_ROW_AND_KEY || shared;

    buf_put_u8(b, rq->reducer.len > 0 ? WIRE_VERSION_REDUCER
                  : packed.len > 0    ? WIRE_VERSION_FILTER
                                      : WIRE_VERSION);
    buf_put_u8(b, (uint8_t)rq->kind);
    buf_put_u32(b, wait_ms);
    buf_put_u64(b, rq->group);
    put_ref(b, &rq->ref);
    buf_put_u8(b, (uint8_t)(shared ? LOCK_SHARED : with_key ? LOCK_EXCLUSIVE : rq->mode));
    buf_put_u64(b, (uint64_t)rq->t);
    buf_put_bytes(b, rq->start);
    buf_put_bytes(b, rq->end);
    buf_put_u8(b,
               (uint8_t)(flags_of_kind(rq) | (wants_proof(rq) ? WANTS_PROOF : 0) |
                         (rq->ref.weak ? WEAK : 0) | (rq->visible ? VISIBLE : 0) |
                         (rq->wait == TXN_FAILS   ? FAILS
                          : rq->wait == TXN_SKIPS ? SKIPS
                                                  : 0) |
                         (request_locks(rq->kind) ? WANTS_CAUSE : 0) | (with_key ? AND_KEY : 0)));
    buf_put_varint(b, rq->limit);
    buf_put_u32(b, rq->max_rows);
    if (request_kind_has(rq->kind, KIND_WRITES))
        put_commit(b, &rq->commit);
    else if (rq->kind == REQUEST_GETS || rq->kind == REQUEST_LOCK_KEYS)
        put_items(b, rq);
    else if (rq->kind == REQUEST_VALIDATE || rq->kind == REQUEST_SCANS)
        put_spans(b, rq);
    else if (rq->kind == REQUEST_CACHE_LEASE)
        put_lease_request(b, rq);
    else if (rq->kind == REQUEST_OUTCOME)
        wire_put_id(b, rq->commit.id);
    if (rq->kind == REQUEST_INTENTS || rq->kind == REQUEST_STAGE)
        buf_put_u32(b, rq->number);
    if (rq->kind == REQUEST_OUTCOME)
        buf_put_u8(b, rq->look);
    if (request_kind_has(rq->kind, KIND_NAMES_PART))
        put_part(b, &rq->part);
    if (rq->kind == REQUEST_SPLIT || rq->kind == REQUEST_THAW)
        buf_put_u64(b, rq->child);
    if (request_kind_has(rq->kind, KIND_NAMES_GENERATION))
        buf_put_u64(b, rq->generation);
    if (rq->kind == REQUEST_SPLIT)
        buf_put_u8(b, rq->stays);
    if (rq->kind == REQUEST_MERGE)
        put_border(b, &rq->border);
    if (rq->kind == REQUEST_CHANGES) {
        buf_put_bytes(b, rq->changes.key);
        buf_put_u64(b, (uint64_t)rq->changes.want);
    }
    if (packed.len > 0 || rq->reducer.len > 0)
        buf_put_bytes(b, packed);
    if (rq->reducer.len > 0)
        buf_put_bytes(b, rq->reducer);
}

static bool is_sound(const struct request *rq)
{
    bool locks = rq->mode != 0;

    if ((rq->mode > LOCK_EXCLUSIVE && rq->kind != REQUEST_GETS) ||
        (rq->mode == REQUEST_KEY_EXCLUSIVE && rq->visible) || rq->mode > REQUEST_ROW_AND_KEY ||
        rq->start.len > TXN_KEY_MAX + MVCC_SUFFIX || rq->end.len > TXN_KEY_MAX + MVCC_SUFFIX ||
        rq->ref.age < 0 || rq->ref.id.start < 0 || rq->t < 0)
        return false;
    switch (rq->kind) {
    case REQUEST_SPLIT:
        return key_is_good(rq->start) && rq->child != 0;
    case REQUEST_FREEZE:
    case REQUEST_THAW:
        return key_is_good(rq->start) && rq->generation != 0;
    case REQUEST_MERGE:
        return key_is_good(rq->start) && rq->generation != 0 && rq->border.group != 0 &&
               rq->border.frozen != 0;
    case REQUEST_VOID:
        return key_is_good(rq->start);
    case REQUEST_GET:
        return key_is_good(rq->start);
    case REQUEST_LOCK: /* the lock on the schema has a key that no row has */
        return locks && rq->start.len > 0;
    case REQUEST_SCAN:
    case REQUEST_SCANS:
        return rq->max_rows > 0 && rq->max_rows <= REQUEST_SLICE_ROWS;
    case REQUEST_COMMIT:
        return rq->commit.id.start >= 0 && rq->commit.until >= 0;
    case REQUEST_PREPARE:
        return (rq->commit.n_writes > 0 || rq->commit.ahead.count != 0) && rq->commit.until >= 0;
    case REQUEST_INTENTS:
        return rq->commit.n_writes > 0 && rq->number != 0;
    case REQUEST_STAGE:
        return rq->number != 0 && rq->number <= LEADER_STAGE_GENERATION_MAX;
    case REQUEST_OUTCOME:
        return rq->commit.id.start >= 0;
    case REQUEST_ERASE:
    case REQUEST_SWEEP:
        return rq->t == 0 || (key_is_good(rq->start) && bytes_cmp(rq->start, rq->end) < 0);
    case REQUEST_GETS: /* get_items has looked at the items */
        return locks || !rq->visible;
    case REQUEST_VALIDATE: /* get_spans likewise */
        return rq->mode == LOCK_SHARED;
    case REQUEST_LOCK_KEYS:
        return rq->mode == LOCK_EXCLUSIVE;
    case REQUEST_LEASE:
    case REQUEST_CLOSE:
    case REQUEST_DIGEST:
    case REQUEST_WHERE:
    case REQUEST_TABLET:
    case REQUEST_VOTE:
    case REQUEST_FATE:
    case REQUEST_DECIDE:
    case REQUEST_KNOWN:
    case REQUEST_POINT:
    case REQUEST_STANDS:
    case REQUEST_GATEWAYS:
        return true;
    case REQUEST_CHANGES:
        return rq->start.len > 0 && rq->start.ptr[0] != 0 && bytes_cmp(rq->start, rq->end) < 0 &&
               rq->t > 0 && rq->limit > 0 && rq->limit <= REQUEST_SLICE_BYTES;
    case REQUEST_CACHE_LEASE:
        return rq->n_spans <= CACHE_SPANS_MAX && rq->lease.duration_ns > 0;
    case REQUEST_CARRIED:
        return rq->ref.term != 0;
    case REQUEST_CHOSEN: /* other nodes get only what is */
    case REQUEST_REACHED:
    case REQUEST_KIND_END:
        break;
    }
    return false;
}

static void get_changes(struct rd *rd, struct request *rq)
{
    rq->changes.key = rd_bytes(rd);
    rq->changes.want = (tstamp)rd_u64(rd);
    rd->bad |= rq->changes.key.len > TXN_KEY_MAX || rq->changes.want < 0;
}

static bool get_filter(struct rd *rd, struct request *rq)
{
    rq->packed = rd_bytes(rd);
    return rq->kind == REQUEST_SCAN && rq->packed.len > 0 && rq->packed.len <= TXN_FILTER_MAX;
}

static bool get_reducer(struct rd *rd, struct request *rq)
{
    rq->packed = rd_bytes(rd);
    rq->reducer = rd_bytes(rd);
    return rq->kind == REQUEST_SCAN && !rq->reverse && rq->limit == 0 &&
           rq->packed.len <= TXN_FILTER_MAX && rq->reducer.len > 0 &&
           rq->reducer.len <= TXN_FILTER_MAX;
}

enum status wire_get_request(struct bytes in, struct arena *mem, struct request *out,
                             uint32_t *out_wait_ms, struct err *err)
{
    struct request rq = {0};
    struct rd rd = rd_of(in);
    bool good = true,
         filtered = wire_has_reducer(in) || (in.len > 0 && in.ptr[0] == WIRE_VERSION_FILTER);
    uint8_t flags;
    enum status st = ST_OK;

    if (filtered)
        (void)rd_u8(&rd);
    else
        TRY(wire_get_version(&rd, err));
    rq.kind = (enum request_kind)rd_u8(&rd);
    *out_wait_ms = rd_u32(&rd);
    rq.group = rd_u64(&rd);
    get_ref(&rd, &rq.ref);
    rq.mode = rd_u8(&rd);
    rq.t = (tstamp)rd_u64(&rd);
    rq.start = rd_bytes(&rd);
    rq.end = rd_bytes(&rd);
    flags = rd_u8(&rd);
    rq.reverse = rq.kind == REQUEST_SCAN && (flags & SCAN_REVERSE) != 0;
    rq.background = rq.kind != REQUEST_SCAN && (flags & BACKGROUND) != 0;
    rq.ref.weak = (flags & WEAK) != 0;
    rq.visible = (flags & VISIBLE) != 0;
    rq.wait = (flags & FAILS) != 0 ? TXN_FAILS : (flags & SKIPS) != 0 ? TXN_SKIPS : TXN_WAITS;
    rq.wants_cause = (flags & WANTS_CAUSE) != 0;
    if ((flags & AND_KEY) != 0 && rq.kind == REQUEST_GETS && rq.mode == LOCK_EXCLUSIVE)
        rq.mode = REQUEST_ROW_AND_KEY;
    if ((flags & AND_KEY) != 0 && rq.kind == REQUEST_GETS && rq.mode == LOCK_SHARED && rq.visible)
        rq.mode = REQUEST_KEY_SHARED;
    if ((flags & WANTS_PROOF) != 0)
        rq.proof = arena_zalloc(mem, sizeof *rq.proof);
    rq.limit = rd_varint(&rd);
    rq.max_rows = rd_u32(&rd);
    if (request_kind_has(rq.kind, KIND_WRITES))
        good = get_commit(&rd, mem, &rq.commit);
    else if (rq.kind == REQUEST_GETS || rq.kind == REQUEST_LOCK_KEYS)
        good = get_items(&rd, mem, &rq);
    else if (rq.kind == REQUEST_VALIDATE || rq.kind == REQUEST_SCANS)
        good = get_spans(&rd, mem, &rq);
    else if (rq.kind == REQUEST_CACHE_LEASE)
        good = get_lease_request(&rd, mem, &rq);
    else if (rq.kind == REQUEST_OUTCOME)
        rq.commit.id = wire_get_id(&rd);
    if (rq.kind == REQUEST_INTENTS || rq.kind == REQUEST_STAGE)
        rq.number = rd_u32(&rd);
    if (rq.kind == REQUEST_OUTCOME)
        rq.look = rd_u8(&rd) != 0;
    if (request_kind_has(rq.kind, KIND_NAMES_PART))
        good = good && get_part(&rd, &rq.part);
    if (rq.kind == REQUEST_SPLIT || rq.kind == REQUEST_THAW)
        rq.child = rd_u64(&rd);
    if (request_kind_has(rq.kind, KIND_NAMES_GENERATION))
        rq.generation = rd_u64(&rd);
    if (rq.kind == REQUEST_SPLIT)
        rq.stays = rd_u8(&rd) != 0;
    if (rq.kind == REQUEST_MERGE)
        get_border(&rd, &rq.border);
    if (rq.kind == REQUEST_CHANGES)
        get_changes(&rd, &rq);
    if (filtered)
        good = good && (wire_has_reducer(in) ? get_reducer(&rd, &rq) : get_filter(&rd, &rq));
    if (rd.bad || rd_left(&rd) != 0 || !good || !is_sound(&rq)) {
        st = malformed(err);
        goto out;
    }
    *out = rq;
out:
    return st;
}

/* Answers. */

static void put_error(struct buf *b, const struct err *err)
{
    buf_put(b, err->sqlstate, SQLSTATE_LEN);
    buf_put_bytes(b, bytes_str(err->msg));
    buf_put_bytes(b, bytes_str(err->detail));
    buf_put_bytes(b, bytes_str(err->hint));
}

static void get_text(struct rd *rd, char *out, size_t size)
{
    struct bytes text = rd_bytes(rd);
    size_t n = text.len < size ? text.len : size - 1;

    if (n > 0)
        memcpy(out, text.ptr, n);
    out[n] = '\0';
}

static void get_error(struct rd *rd, enum status st, struct err *err)
{
    struct bytes code = rd_raw(rd, SQLSTATE_LEN);
    struct err got;

    (void)err_set(&got, st, SQLSTATE_INTERNAL_ERROR, "from another node");
    if (!rd->bad)
        memcpy(got.sqlstate, code.ptr, SQLSTATE_LEN);
    get_text(rd, got.msg, sizeof got.msg);
    get_text(rd, got.detail, sizeof got.detail);
    get_text(rd, got.hint, sizeof got.hint);
    if (err != NULL)
        *err = got;
}

void wire_put_wounded(struct buf *b, struct txn_id id, const struct err *why)
{
    buf_reset(b);
    buf_put_u8(b, WIRE_VERSION);
    wire_put_id(b, id);
    put_error(b, why);
}

bool wire_get_wounded(struct bytes in, struct txn_id *out_id, struct err *out_why)
{
    struct rd rd = rd_of(in);

    if (wire_get_version(&rd, NULL) != ST_OK)
        return false;
    *out_id = wire_get_id(&rd);
    get_error(&rd, ST_ABORT, out_why);
    return !rd.bad;
}

static void put_rows(struct buf *b, const struct answer *a)
{
    buf_put_u8(b, a->done);
    buf_put_bytes(b, a->done ? bytes_of(NULL, 0) : a->resume);
    buf_put_varint(b, a->n_rows);
    for (size_t i = 0; i < a->n_rows; i++) {
        buf_put_bytes(b, a->rows[i].key);
        buf_put_u64(b, (uint64_t)a->rows[i].ts);
        buf_put_bytes(b, a->rows[i].value);
    }
}

static void get_rows(struct rd *rd, const struct request *rq, struct answer *a)
{
    uint64_t n;

    a->done = rd_u8(rd) != 0;
    a->resume = arena_copy(a->mem, rd_bytes(rd));
    n = rd_varint(rd);
    a->n_rows = a->row_bytes = 0;
    for (uint64_t i = 0; i < n && !rd->bad; i++) {
        struct bytes key = rd_bytes(rd);
        tstamp ts = (tstamp)rd_u64(rd);
        struct bytes value = rd_bytes(rd);

        /* a summary that was not requested */
        rd->bad |= key.len == 0 && rq->reducer.len == 0 && rq->kind != REQUEST_SCANS;
        if (!rd->bad &&
            (key.len == 0 || rq->filter == NULL || rq->filter(rq->filter_arg, key, value)))
            answer_add(a, key, ts, value);
    }
}

/* Reads the answer to SCANS, in which a row without a key ends each slice. */
static void get_slices(struct rd *rd, const struct request *rq, struct answer *a)
{
    size_t n_slices = 0;

    get_rows(rd, rq, a);
    for (size_t i = 0; i < a->n_rows; i++)
        n_slices += a->rows[i].key.len == 0;
    rd->bad |= n_slices == 0 || n_slices > rq->n_spans;
}

static void put_found(struct buf *b, const struct request *rq, const struct answer *a)
{
    buf_put_varint(b, a->n_got);
    for (size_t i = 0; i < a->n_got; i++) {
        const struct mvcc_item *item = &rq->items[i];

        buf_put_u8(
            b, (uint8_t)((item->found ? ITEM_FOUND : 0) | (item->moved.len > 0 ? ITEM_MOVED : 0)));
        if (item->found || item->moved.len > 0)
            buf_put_u64(b, (uint64_t)item->ts);
        if (item->found)
            buf_put_bytes(b, item->value);
        if (item->moved.len > 0)
            buf_put_bytes(b, item->moved);
    }
}

static void get_found(struct rd *rd, const struct request *rq, struct answer *a)
{
    uint64_t n = rd_varint(rd);

    if (n == 0 || n > rq->n_items) {
        rd->bad = true;
        return;
    }
    for (uint64_t i = 0; i < n && !rd->bad; i++) {
        struct mvcc_item *item = &rq->items[i];

        uint8_t what = rd_u8(rd);

        item->found = (what & ITEM_FOUND) != 0;
        if (what != 0)
            item->ts = (tstamp)rd_u64(rd);
        if (item->found)
            item->value = arena_copy(a->mem, rd_bytes(rd));
        item->moved =
            (what & ITEM_MOVED) != 0 ? arena_copy(a->mem, rd_bytes(rd)) : bytes_of(NULL, 0);
    }
    a->n_got = (size_t)n;
}

static void put_where(struct buf *b, const struct route *where)
{
    buf_put_u64(b, where->group);
    buf_put_u32(b, where->leader);
    key_span_put(b, KEY_SPAN_OF(&where->range));
    buf_put_u64(b, where->range.generation);
}

static void get_where(struct rd *rd, struct route *out)
{
    *out = (struct route){.group = rd_u64(rd)};
    out->leader = rd_u32(rd);
    out->range.start = rd_bytes(rd);
    out->range.end = rd_bytes(rd);
    out->range.generation = rd_u64(rd);
}

static void put_tablet(struct buf *b, const struct txn_tablet *t)
{
    buf_put_u64(b, t->group);
    buf_put_u32(b, t->leader);
    key_span_put(b, KEY_SPAN_OF(t));
    buf_put_u64(b, t->generation);
    buf_put_u8(b, t->stays);
    buf_put_u8(b, t->measured);
    buf_put_u64(b, t->bytes);
    buf_put_u64(b, t->rows);
    buf_put_u64(b, t->rates.reads);
    buf_put_u64(b, t->rates.writes);
    buf_put_u64(b, (uint64_t)t->safe_ts);
    buf_put_u64(b, t->lag);
    buf_put_varint(b, t->n_replicas);
    for (size_t i = 0; i < t->n_replicas; i++)
        buf_put_u32(b, t->replicas[i]);
}

static void get_tablet(struct rd *rd, struct answer *a)
{
    struct txn_tablet *t = arena_zalloc(a->mem, sizeof *t);
    uint64_t n;

    t->group = rd_u64(rd);
    t->leader = rd_u32(rd);
    t->start = arena_copy(a->mem, rd_bytes(rd));
    t->end = arena_copy(a->mem, rd_bytes(rd));
    t->generation = rd_u64(rd);
    t->stays = rd_u8(rd) != 0;
    t->measured = rd_u8(rd) != 0;
    t->bytes = rd_u64(rd);
    t->rows = rd_u64(rd);
    t->rates.reads = rd_u64(rd);
    t->rates.writes = rd_u64(rd);
    t->safe_ts = (tstamp)rd_u64(rd);
    t->lag = rd_u64(rd);
    n = rd_varint(rd);
    rd->bad |= n > PAXOS_MEMBERS_MAX;
    for (uint64_t i = 0; i < n && !rd->bad; i++)
        t->replicas[t->n_replicas++] = rd_u32(rd);
    a->tablet = t;
}

static void put_fate(struct buf *b, const struct leader_fate *fate)
{
    buf_put_u8(b, (uint8_t)fate->state);
    buf_put_u64(b, (uint64_t)fate->ts);
    buf_put_u64(b, (uint64_t)fate->until);
    buf_put_u64(b, (uint64_t)fate->earlier);
}

static void get_fate(struct rd *rd, struct leader_fate *out)
{
    uint8_t state = rd_u8(rd);

    if (state < XACT_PREPARED || state > XACT_ABORTED)
        rd->bad = true;
    else
        out->state = (enum xact_state)state;
    out->ts = (tstamp)rd_u64(rd);
    out->until = (tstamp)rd_u64(rd);
    out->earlier = (tstamp)rd_u64(rd);
}

static void put_carried(struct buf *b, const struct leader_carried *carried)
{
    buf_put_u64(b, carried->to);
    buf_put_u64(b, carried->next_hold);
}

static void get_carried(struct rd *rd, struct leader_carried *out)
{
    out->to = rd_u64(rd);
    out->next_hold = rd_u64(rd);
}

static void get_validated(struct rd *rd, const struct request *rq, struct answer *a)
{
    a->n_got = (size_t)rd_varint(rd);
    a->resume = arena_copy(a->mem, rd_bytes(rd));
    rd->bad |= a->n_got > rq->n_spans || (a->n_got == 0 && a->resume.len == 0);
}

static void put_rest(struct buf *b, const struct answer *a)
{
    buf_put_u8(b, a->done);
    buf_put_bytes(b, a->done ? bytes_of(NULL, 0) : a->resume);
}

static void get_rest(struct rd *rd, struct answer *a)
{
    struct bytes resume;

    a->done = rd_u8(rd) != 0;
    resume = rd_bytes(rd);
    a->resume = a->mem == NULL ? bytes_of(NULL, 0) : arena_copy(a->mem, resume);
}

static void put_lease(struct buf *b, const struct leader_lease *lease)
{
    buf_put_u64(b, (uint64_t)lease->from);
    buf_put_u64(b, (uint64_t)lease->until);
    buf_put_u64(b, lease->term);
    buf_put_u64(b, lease->number);
}

static void get_lease(struct rd *rd, struct leader_lease *out)
{
    out->from = (tstamp)rd_u64(rd);
    out->until = (tstamp)rd_u64(rd);
    out->term = rd_u64(rd);
    out->number = rd_u64(rd);
}

static void get_locked_keys(struct rd *rd, const struct request *rq, struct answer *a)
{
    a->n_got = (size_t)rd_varint(rd);
    a->ts = (tstamp)rd_u64(rd);
    rd->bad |= a->n_got == 0 || a->n_got > rq->n_items || a->ts < 0 || a->ts > RECORD_TS_MAX;
}

static void put_digest(struct buf *b, const struct answer *a)
{
    buf_put_u64(b, a->digest.lo);
    buf_put_u64(b, a->digest.hi);
    buf_put_u64(b, a->digest.n_rows);
    put_rest(b, a);
}

static void get_digest(struct rd *rd, struct answer *a)
{
    a->digest.lo = rd_u64(rd);
    a->digest.hi = rd_u64(rd);
    a->digest.n_rows = rd_u64(rd);
    get_rest(rd, a);
}

static void put_batch(struct buf *b, const struct answer *a)
{
    buf_put_bytes(b, a->value);
    put_rest(b, a);
}

static void get_batch(struct rd *rd, struct answer *a)
{
    a->value = arena_copy(a->mem, rd_bytes(rd));
    get_rest(rd, a);
}

static void put_locked_keys(struct buf *b, const struct answer *a)
{
    buf_put_varint(b, a->n_got);
    buf_put_u64(b, (uint64_t)a->ts);
}

static void put_validated(struct buf *b, const struct answer *a)
{
    buf_put_varint(b, a->n_got);
    buf_put_bytes(b, a->resume);
}

static void put_value(struct buf *b, enum status st, const struct answer *a)
{
    buf_put_u64(b, st == ST_OK ? (uint64_t)a->ts : 0);
    buf_put_bytes(b, st == ST_OK ? a->value : bytes_of(NULL, 0));
}

static void get_value(struct rd *rd, struct answer *a)
{
    a->ts = (tstamp)rd_u64(rd);
    a->value = arena_copy(a->mem, rd_bytes(rd));
}

static void put_body(struct buf *b, const struct request *rq, enum status st,
                     const struct answer *a)
{
    switch (rq->kind) {
    case REQUEST_GET:
        put_value(b, st, a);
        break;
    case REQUEST_GETS:
        put_found(b, rq, a);
        break;
    case REQUEST_SCAN:
    case REQUEST_SCANS:
        put_rows(b, a);
        break;
    case REQUEST_LOCK_KEYS:
        put_locked_keys(b, a);
        break;
    case REQUEST_COMMIT:
    case REQUEST_VOTE:
    case REQUEST_OUTCOME:
    case REQUEST_POINT:
        buf_put_u64(b, (uint64_t)a->ts);
        break;
    case REQUEST_PREPARE:
    case REQUEST_FATE:
        put_fate(b, &a->fate);
        break;
    case REQUEST_WHERE:
        put_where(b, &a->where);
        break;
    case REQUEST_TABLET:
        put_tablet(b, a->tablet);
        break;
    case REQUEST_FREEZE:
    case REQUEST_VOID:
        put_border(b, &a->border);
        break;
    case REQUEST_CARRIED:
        put_carried(b, &a->carried);
        break;
    case REQUEST_CHANGES:
    case REQUEST_CACHE_LEASE:
        put_batch(b, a);
        break;
    case REQUEST_LEASE:
        put_lease(b, &a->lease);
        break;
    case REQUEST_DIGEST:
        put_digest(b, a);
        break;
    case REQUEST_VALIDATE:
        put_validated(b, a);
        break;
    case REQUEST_INTENTS:
    case REQUEST_STAGE:
        buf_put_varint(b, a->n_got);
        break;
    case REQUEST_LOCK:
    case REQUEST_CLOSE:
    case REQUEST_CHOSEN:
    case REQUEST_DECIDE:
    case REQUEST_KNOWN:
    case REQUEST_SPLIT:
    case REQUEST_THAW:
    case REQUEST_MERGE:
    case REQUEST_REACHED:
    case REQUEST_STANDS:
    case REQUEST_GATEWAYS:
    case REQUEST_ERASE:
    case REQUEST_SWEEP:
    case REQUEST_KIND_END:
        break;
    }
}

static void get_logged(struct rd *rd, const struct request *rq, struct answer *a)
{
    a->n_got = (size_t)rd_varint(rd);
    rd->bad |= (a->n_got == 0 && rq->commit.n_writes > 0) || a->n_got > rq->commit.n_writes;
}

static void get_body(struct rd *rd, const struct request *rq, struct answer *a)
{
    switch (rq->kind) {
    case REQUEST_GET:
        get_value(rd, a);
        break;
    case REQUEST_GETS:
        get_found(rd, rq, a);
        break;
    case REQUEST_SCAN:
    case REQUEST_SCANS:
        (rq->kind == REQUEST_SCAN ? get_rows : get_slices)(rd, rq, a);
        break;
    case REQUEST_LOCK_KEYS:
        get_locked_keys(rd, rq, a);
        break;
    case REQUEST_COMMIT:
    case REQUEST_VOTE:
    case REQUEST_OUTCOME:
    case REQUEST_POINT:
        a->ts = (tstamp)rd_u64(rd);
        break;
    case REQUEST_PREPARE:
    case REQUEST_FATE:
        get_fate(rd, &a->fate);
        break;
    case REQUEST_WHERE:
        get_where(rd, &a->where);
        break;
    case REQUEST_TABLET:
        get_tablet(rd, a);
        break;
    case REQUEST_FREEZE:
    case REQUEST_VOID:
        get_border(rd, &a->border);
        break;
    case REQUEST_CARRIED:
        get_carried(rd, &a->carried);
        break;
    case REQUEST_CHANGES:
    case REQUEST_CACHE_LEASE:
        get_batch(rd, a);
        break;
    case REQUEST_LEASE:
        get_lease(rd, &a->lease);
        break;
    case REQUEST_DIGEST:
        get_digest(rd, a);
        break;
    case REQUEST_VALIDATE:
        get_validated(rd, rq, a);
        break;
    case REQUEST_INTENTS:
    case REQUEST_STAGE:
        get_logged(rd, rq, a);
        break;
    case REQUEST_LOCK:
    case REQUEST_CLOSE:
    case REQUEST_CHOSEN:
    case REQUEST_DECIDE:
    case REQUEST_KNOWN:
    case REQUEST_SPLIT:
    case REQUEST_THAW:
    case REQUEST_MERGE:
    case REQUEST_REACHED:
    case REQUEST_STANDS:
    case REQUEST_GATEWAYS:
    case REQUEST_ERASE:
    case REQUEST_SWEEP:
    case REQUEST_KIND_END:
        break;
    }
}

static void put_proof(struct buf *b, const struct part_proof *p)
{
    buf_put_u64(b, p->term);
    buf_put_u32(b, p->node);
    buf_put_u64(b, p->slot);
    buf_put_u64(b, (uint64_t)p->ts);
    buf_put_u64(b, (uint64_t)p->until);
    buf_put_u64(b, (uint64_t)p->now.earliest);
    buf_put_u64(b, (uint64_t)p->now.latest);
    buf_put_u64(b, (uint64_t)p->lease_end);
    buf_put_u64(b, (uint64_t)p->passed);
    buf_put_bytes(b, bytes_str(p->clock));
}

static void get_proof(struct rd *rd, struct part_proof *out)
{
    struct part_proof p = {0};

    p.term = rd_u64(rd);
    p.node = rd_u32(rd);
    p.slot = rd_u64(rd);
    p.ts = (tstamp)rd_u64(rd);
    p.until = (tstamp)rd_u64(rd);
    p.now.earliest = (tstamp)rd_u64(rd);
    p.now.latest = (tstamp)rd_u64(rd);
    p.lease_end = (tstamp)rd_u64(rd);
    p.passed = (tstamp)rd_u64(rd);
    get_text(rd, p.clock, sizeof p.clock);
    if (p.term != 0)
        *out = p;
}

/* What a request waits for. Only who asked for it gets it, as an older node would not know what it is. */
static void put_cause(struct buf *b, const struct conflict *c)
{
    wire_put_id(b, c->by);
    buf_put_u64(b, (uint64_t)c->waited_ns);
    buf_put_bytes(b, bytes_of(c->key, c->len));
}

static void get_cause(struct rd *rd, struct conflict *out)
{
    struct txn_id by = wire_get_id(rd);
    int64_t waited_ns = (int64_t)rd_u64(rd);

    conflict_set(out, by, rd_bytes(rd));
    out->waited_ns = waited_ns;
}

static bool has_body(enum wire_what what, enum status st)
{
    return what == WIRE_ENDED && (st == ST_OK || st == ST_NOTFOUND);
}

void wire_put_answer(struct buf *b, const struct request *rq, enum wire_what what, enum status st,
                     const struct answer *a, const struct err *err)
{
    buf_put_u8(b, WIRE_VERSION);
    buf_put_u8(b, (uint8_t)what);
    buf_put_u8(b, (uint8_t)st);
    buf_put_u64(b, rq->group);
    buf_put_u64(b, rq->ref.term);
    buf_put_u64(b, rq->ref.hold);
    if (what == WIRE_ELSEWHERE) {
        put_where(b, &a->where);
    } else if (has_body(what, st)) {
        buf_put_u64(b, (uint64_t)a->seen.newest);
        buf_put_u64(b, a->seen.n_versions);
        put_body(b, rq, st, a);
        if (wants_proof(rq))
            put_proof(b, rq->proof);
    } else if (what == WIRE_ENDED) {
        put_error(b, err);
    } else if (what == WIRE_WAITS && rq->wants_cause) {
        put_cause(b, &a->cause);
    }
    if (what == WIRE_ENDED && rq->kind == REQUEST_OUTCOME) /* however it ended */
        put_rest(b, a);
}

static void get_seen(struct rd *rd, struct mvcc_read *seen)
{
    tstamp newest = (tstamp)rd_u64(rd);

    seen->n_versions += rd_u64(rd);
    if (newest > seen->newest)
        seen->newest = newest;
}

enum status wire_get_answer(struct bytes in, struct request *rq, enum wire_what *out_what,
                            struct answer *a, struct err *err)
{
    struct rd rd = rd_of(in);
    uint8_t what, sent;
    uint64_t group, term, hold;
    enum status st;

    *out_what = WIRE_BROKEN;
    st = wire_get_version(&rd, err);
    if (st != ST_OK)
        return st;
    what = rd_u8(&rd);
    sent = rd_u8(&rd);
    group = rd_u64(&rd);
    term = rd_u64(&rd);
    hold = rd_u64(&rd);
    if (rd.bad || what > WIRE_ELSEWHERE || sent > ST_FATAL)
        return malformed(err);
    st = (enum status)sent;
    if (what == WIRE_ELSEWHERE) {
        get_where(&rd, &a->where);
    } else if (has_body((enum wire_what)what, st)) {
        get_seen(&rd, &a->seen);
        get_body(&rd, rq, a);
        if (wants_proof(rq) && rd_left(&rd) > 0) /* an older node sends none */
            get_proof(&rd, rq->proof);
    } else if (what == WIRE_ENDED) {
        get_error(&rd, st, err);
    } else if (what == WIRE_WAITS && rd_left(&rd) > 0) {
        get_cause(&rd, &a->cause);
    }
    if (what == WIRE_ENDED && rq->kind == REQUEST_OUTCOME)
        get_rest(&rd, a);
    if (rd.bad || rd_left(&rd) != 0)
        return malformed(err);
    *out_what = (enum wire_what)what;
    if (what == WIRE_ELSEWHERE)
        return ST_RETRY;
    rq->group = group;
    if (rq->ref.term != term)
        rq->ref.rests = 0; /* as leader_find_locked has it */
    rq->ref.term = term;
    rq->ref.hold = hold;
    return st == ST_FATAL ? ST_REJECT : st; /* what is fatal there is not so here */
}
