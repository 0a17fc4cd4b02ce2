/* The encoding of answers to requests. */
#include "base/check.h"
#include "base/err_wire.h"
#include "storage/mvcc/large_format.h"
#include "txn/admin/admin.h"
#include "txn/gateway/bulk_reads.h"
#include "txn/rpc/wire_int.h"

enum { ITEM_FOUND = 1, ITEM_MOVED = 2 };
enum { SQLSTATE_LEN = 5 };

static void put_error(struct buf *b, const struct err *err, bool whole)
{
    buf_put(b, err->sqlstate, SQLSTATE_LEN);
    (whole ? err_put_whole_texts : err_put_texts)(b, err);
}

static void get_error(struct rd *rd, enum status st, struct err *out)
{
    struct bytes code = rd_raw(rd, SQLSTATE_LEN);

    (void)err_set(out, st, SQLSTATE_INTERNAL_ERROR, "from another node");
    if (!rd->bad)
        memcpy(out->sqlstate, code.ptr, SQLSTATE_LEN);
    err_read_texts(rd, out);
}

void wire_put_wounded(struct buf *b, struct txn_id id, const struct err *why)
{
    buf_reset(b);
    buf_put_u8(b, WIRE_VERSION);
    wire_put_id(b, id);
    put_error(b, why, false);
    err_put_reason(b, why); /* earlier releases ignore it here */
}

bool wire_get_wounded(struct bytes in, struct txn_id *out_id, struct err *out_why)
{
    struct rd rd = rd_of(in);

    if (wire_get_version(&rd, NULL) != ST_OK)
        return false;
    *out_id = wire_get_id(&rd);
    get_error(&rd, ST_ABORT, out_why);
    err_read_reason(&rd, out_why);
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
        if (!rd->bad && (key.len == 0 || large_passes(rq->filter, rq->filter_arg, key, value)))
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

void wire_put_where(struct buf *b, const struct route *where)
{
    buf_put_u64(b, where->group);
    buf_put_u32(b, where->leader);
    key_span_put(b, KEY_SPAN_OF(&where->range));
    buf_put_u64(b, where->range.generation);
}

void wire_get_where(struct rd *rd, struct route *out)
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

/* The answers that begin with the number of items that were dealt with. */
static void put_progress(struct buf *b, enum request_kind kind, const struct answer *a)
{
    buf_put_varint(b, a->n_got);
    if (kind == REQUEST_LOCK_KEYS)
        buf_put_u64(b, (uint64_t)a->ts);
    if (kind == REQUEST_VALIDATE)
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
        wire_put_where(b, &a->where);
        break;
    case REQUEST_TABLET:
        put_tablet(b, a->tablet);
        break;
    case REQUEST_FREEZE:
    case REQUEST_VOID:
        wire_put_border(b, &a->border);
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
    case REQUEST_LOCK_KEYS:
    case REQUEST_INTENTS:
    case REQUEST_STAGE:
        put_progress(b, rq->kind, a);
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
    case REQUEST_UNLOCK:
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
        wire_get_where(rd, &a->where);
        break;
    case REQUEST_TABLET:
        get_tablet(rd, a);
        break;
    case REQUEST_FREEZE:
    case REQUEST_VOID:
        wire_get_border(rd, &a->border);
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
    case REQUEST_UNLOCK:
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
    err_read_text(rd, p.clock, sizeof p.clock);
    if (p.term != 0)
        *out = p;
}

/* What a request waits for. It is sent only on request, because an older node would reject it. */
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

/* Earlier releases reject an answer with a reason, and derive it from the message. */
static void put_reason(struct buf *b, const struct err *err, const struct cluster_version *version)
{
    if (version_allows(version, FEATURE_ERROR_REASONS))
        err_put_reason(b, err);
    else
        DCHECK(err_released_reason(err) == err->reason);
}

void wire_put_answer(struct buf *b, const struct request *rq, enum wire_what what, enum status st,
                     const struct answer *a, const struct err *err,
                     const struct cluster_version *version)
{
    buf_put_u8(b, WIRE_VERSION);
    buf_put_u8(b, (uint8_t)what);
    buf_put_u8(b, (uint8_t)st);
    buf_put_u64(b, rq->group);
    buf_put_u64(b, rq->ref.term);
    buf_put_u64(b, rq->ref.hold);
    if (what == WIRE_ELSEWHERE) {
        wire_put_where(b, &a->where);
    } else if (has_body(what, st)) {
        buf_put_u64(b, (uint64_t)a->seen.newest);
        buf_put_u64(b, a->seen.n_versions);
        put_body(b, rq, st, a);
        if (request_validates_first(rq))
            buf_put_u8(b, a->is_validated);
        if (wire_wants_proof(rq))
            put_proof(b, rq->proof);
    } else if (what == WIRE_ENDED) {
        put_error(b, err, version_allows(version, FEATURE_LONG_ERRORS));
    } else if (what == WIRE_WAITS && rq->wants_cause) {
        put_cause(b, &a->cause);
    }
    if (what == WIRE_ENDED && rq->kind == REQUEST_OUTCOME) /* however it ended */
        put_rest(b, a);
    if (what == WIRE_ENDED && !has_body(what, st))
        put_reason(b, err, version);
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
        return wire_malformed(err);
    st = (enum status)sent;
    if (what == WIRE_ELSEWHERE) {
        wire_get_where(&rd, &a->where);
    } else if (has_body((enum wire_what)what, st)) {
        get_seen(&rd, &a->seen);
        get_body(&rd, rq, a);
        if (request_validates_first(rq))
            a->is_validated = rd_u8(&rd) != 0;
        if (wire_wants_proof(rq) && rd_left(&rd) > 0) /* an older node sends none */
            get_proof(&rd, rq->proof);
    } else if (what == WIRE_ENDED) {
        get_error(&rd, st, err);
    } else if (what == WIRE_WAITS && rd_left(&rd) > 0) {
        get_cause(&rd, &a->cause);
    }
    if (what == WIRE_ENDED && rq->kind == REQUEST_OUTCOME)
        get_rest(&rd, a);
    if (what == WIRE_ENDED && !has_body(WIRE_ENDED, st))
        err_read_reason(&rd, err);
    if (rd.bad || rd_left(&rd) != 0)
        return wire_malformed(err);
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
