#include "txn/rpc/wire.h"

#include "base/check.h"
#include "txn/admin/admin.h"
#include "txn/gateway/bulk_reads.h"
#include "txn/key_slack.h"
#include "txn/rpc/wire_int.h"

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
enum { REF_KEEPS_ID = 1, REF_AWAITS_CACHES = 2, REF_HAS_READS = 4, REF_FLAGS = 7 };

/* Values. */

enum status wire_malformed(struct err *err)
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
        return wire_malformed(err);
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
    return key.len > 0 && key.len <= TXN_KEY_WITH_SLACK_MAX && key.ptr[0] != 0;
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

void wire_put_border(struct buf *b, const struct leader_border *border)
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

void wire_get_border(struct rd *rd, struct leader_border *out)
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
    return s.start.len <= TXN_KEY_WITH_SLACK_MAX + MVCC_SUFFIX &&
           s.end.len <= TXN_KEY_WITH_SLACK_MAX + MVCC_SUFFIX && s.end.ptr[0] != 0 &&
           !key_span_is_empty(s);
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
bool wire_wants_proof(const struct request *rq)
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

static bool may_have_terms(enum request_kind kind)
{
    return kind == REQUEST_GET || kind == REQUEST_GETS || kind == REQUEST_LOCK ||
           kind == REQUEST_LOCK_KEYS || kind == REQUEST_UNLOCK || kind == REQUEST_SCAN;
}

/* They end the request. A gateway sets none before FEATURE_ROW_LOCK_TERMS is in force. */
static void put_terms(struct buf *b, const struct request *rq)
{
    const struct leader_ref *ref = &rq->ref;
    int flags = (ref->keeps_id ? REF_KEEPS_ID : 0) | (ref->awaits_caches ? REF_AWAITS_CACHES : 0) |
                (request_validates_first(rq) ? REF_HAS_READS : 0);
    bool has_terms = ref->terms.savepoint != 0 || ref->terms.promises != 0;
    bool has_more =
        (flags != 0 || ref->waited_ms != 0 || ref->name_start != 0) && request_locks(rq->kind);

    ASSERT(!has_terms || may_have_terms(rq->kind));
    if ((has_terms || has_more) && may_have_terms(rq->kind)) {
        buf_put_u32(b, ref->terms.savepoint);
        buf_put_u8(b, ref->terms.promises);
    }
    if (has_more) {
        buf_put_u8(b, (uint8_t)flags);
        buf_put_u32(b, ref->waited_ms);
        buf_put_u64(b, (uint64_t)ref->name_start);
    }
    if ((flags & REF_HAS_READS) != 0)
        put_spans(b, rq);
}

static void get_terms(struct rd *rd, struct arena *mem, struct request *rq)
{
    uint8_t flags;

    if (rd_left(rd) > 0 && may_have_terms(rq->kind)) {
        rq->ref.terms.savepoint = rd_u32(rd);
        rq->ref.terms.promises = rd_u8(rd);
    }
    if (rd_left(rd) == 0 || !request_locks(rq->kind))
        return;
    flags = rd_u8(rd);
    rq->ref.keeps_id = (flags & REF_KEEPS_ID) != 0;
    rq->ref.awaits_caches = (flags & REF_AWAITS_CACHES) != 0;
    rq->ref.waited_ms = rd_u32(rd);
    rq->ref.name_start = (tstamp)rd_u64(rd);
    rd->bad |= flags > REF_FLAGS || rq->ref.name_start < 0;
    if ((flags & REF_HAS_READS) != 0)
        rd->bad |= rq->mode == 0 || !get_spans(rd, mem, rq) || !request_validates_first(rq);
}

static bool has_number(enum request_kind kind)
{
    return kind == REQUEST_INTENTS || kind == REQUEST_STAGE || kind == REQUEST_UNLOCK;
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
               (uint8_t)(flags_of_kind(rq) | (wire_wants_proof(rq) ? WANTS_PROOF : 0) |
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
    if (has_number(rq->kind))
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
        wire_put_border(b, &rq->border);
    if (rq->kind == REQUEST_CHANGES) {
        buf_put_bytes(b, rq->changes.key);
        buf_put_u64(b, (uint64_t)rq->changes.want);
    }
    if (packed.len > 0 || rq->reducer.len > 0)
        buf_put_bytes(b, packed);
    if (rq->reducer.len > 0)
        buf_put_bytes(b, rq->reducer);
    put_terms(b, rq);
}

static bool mode_is_sound(const struct request *rq)
{
    if (rq->mode == REQUEST_WRITTEN || rq->mode == REQUEST_WRITTEN_KEYS)
        return rq->kind == REQUEST_GETS && !rq->visible;
    if (rq->mode >= REQUEST_AWAIT && rq->mode <= REQUEST_NEW_KEY)
        return (rq->kind == REQUEST_GET || rq->kind == REQUEST_GETS) && !rq->visible;
    return (rq->mode <= LOCK_EXCLUSIVE || rq->kind == REQUEST_GETS) &&
           !(rq->mode == REQUEST_KEY_EXCLUSIVE && rq->visible) && rq->mode <= REQUEST_ROW_AND_KEY;
}

static bool is_in_range(const struct request *rq)
{
    return rq->start.len <= TXN_KEY_WITH_SLACK_MAX + MVCC_SUFFIX &&
           rq->end.len <= TXN_KEY_WITH_SLACK_MAX + MVCC_SUFFIX && rq->ref.age >= 0 &&
           rq->ref.id.start >= 0 && rq->t >= 0;
}

/* T46: a participant without writes stores the id that the client knows. */
static bool has_work(const struct request *rq)
{
    return rq->commit.n_writes > 0 || rq->commit.ahead.count != 0 || rq->part.alias.start != 0;
}

static bool is_sound(const struct request *rq)
{
    bool locks = rq->mode != 0;

    if (!mode_is_sound(rq) || !is_in_range(rq))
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
        return has_work(rq) && rq->commit.until >= 0;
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
    case REQUEST_UNLOCK:
        return rq->ref.term != 0 && rq->number != 0 && rq->number <= rq->ref.terms.savepoint;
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
    rd->bad |= rq->changes.key.len > TXN_KEY_WITH_SLACK_MAX || rq->changes.want < 0;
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
    if (has_number(rq.kind))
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
        wire_get_border(&rd, &rq.border);
    if (rq.kind == REQUEST_CHANGES)
        get_changes(&rd, &rq);
    if (filtered)
        good = good && (wire_has_reducer(in) ? get_reducer(&rd, &rq) : get_filter(&rd, &rq));
    get_terms(&rd, mem, &rq);
    if (rd.bad || rd_left(&rd) != 0 || !good || !is_sound(&rq)) {
        st = wire_malformed(err);
        goto out;
    }
    *out = rq;
out:
    return st;
}
