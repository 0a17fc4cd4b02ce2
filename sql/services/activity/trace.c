#include "sql/services/activity/trace.h"

#include <inttypes.h>
#include <stdio.h>

#include "base/text.h"
#include "txn/rpc/request_kinds.h"

static void put_span(struct buf *out, const struct trace_span *s)
{
    buf_put_u8(out, s->kind);
    buf_put_u8(out, s->request);
    buf_put_u8(out, s->depth);
    buf_put_varint(out, (uint64_t)s->start_ns);
    buf_put_varint(out, (uint64_t)s->duration_ns);
    buf_put_varint(out, s->tablet);
    buf_put_varint(out, s->node);
    buf_put_varint(out, s->peer);
    buf_put_bytes(out, bytes_str(s->sqlstate));
    if (s->kind != SPAN_LOCK_WAIT)
        return;
    buf_put_varint(out, (uint64_t)s->holder.txn.start);
    buf_put_varint(out, s->holder.txn.gateway);
    buf_put_varint(out, s->holder.txn.counter);
    buf_put_varint(out, s->holder.session);
    buf_put_varint(out, s->holder.role);
}

static uint32_t get_number(struct rd *rd)
{
    uint64_t n = rd_varint(rd);

    rd->bad |= n > UINT32_MAX;
    return (uint32_t)n;
}

static int64_t get_count(struct rd *rd)
{
    uint64_t n = rd_varint(rd);

    rd->bad |= n > INT64_MAX / 2; /* the sum of two must fit */
    return rd->bad ? 0 : (int64_t)n;
}

static void get_span(struct rd *rd, struct trace_span *out)
{
    struct bytes sqlstate;

    *out = (struct trace_span){.kind = rd_u8(rd)};
    out->request = rd_u8(rd);
    out->depth = rd_u8(rd);
    out->start_ns = get_count(rd);
    out->duration_ns = get_count(rd);
    out->tablet = rd_varint(rd);
    out->node = get_number(rd);
    out->peer = get_number(rd);
    sqlstate = rd_bytes(rd);
    rd->bad |= sqlstate.len >= sizeof out->sqlstate;
    if (!rd->bad && sqlstate.len > 0)
        memcpy(out->sqlstate, sqlstate.ptr, sqlstate.len);
    if (out->kind != SPAN_LOCK_WAIT)
        return;
    out->holder.txn.start = (tstamp)rd_varint(rd);
    out->holder.txn.gateway = get_number(rd);
    out->holder.txn.counter = get_number(rd);
    out->holder.session = get_number(rd);
    out->holder.role = get_number(rd);
}

/* The length comes first, so that a later release can add fields at the end. */
void trace_encode(const struct trace *t, struct buf *out)
{
    size_t at = out->len;

    buf_put_u32(out, 0);
    buf_put(out, t->trace_id, sizeof t->trace_id);
    buf_put_u64(out, t->span_id);
    buf_put_u64(out, t->parent_id);
    buf_put_u64(out, t->fingerprint);
    buf_put_varint(out, (uint64_t)t->start);
    buf_put_varint(out, (uint64_t)t->duration_ns);
    buf_put_varint(out, t->node);
    buf_put_varint(out, t->session);
    buf_put_varint(out, t->role);
    buf_put_varint(out, t->database);
    buf_put_bytes(out, bytes_str(t->role_name));
    buf_put_bytes(out, bytes_str(t->database_name));
    buf_put_bytes(out, bytes_str(t->statement));
    buf_put_bytes(out, bytes_str(t->sqlstate));
    buf_put_u64(out, (uint64_t)t->rows);
    buf_put_varint(out, (uint64_t)t->retries);
    buf_put_u8(out, (uint8_t)t->reason);
    buf_put_varint(out, t->n_dropped);
    buf_put_varint(out, t->n_spans);
    for (size_t i = 0; i < t->n_spans; i++)
        put_span(out, &t->spans[i]);
    buf_set_u32(out, at, (uint32_t)(out->len - at - sizeof(uint32_t)));
}

static bool decode(struct bytes in, struct arena *mem, struct trace *out)
{
    struct rd rd = rd_of(in);
    const uint8_t *id = rd_take(&rd, sizeof out->trace_id);

    if (id == NULL)
        return false;
    memcpy(out->trace_id, id, sizeof out->trace_id);
    out->span_id = rd_u64(&rd);
    out->parent_id = rd_u64(&rd);
    out->fingerprint = rd_u64(&rd);
    out->start = get_count(&rd);
    out->duration_ns = get_count(&rd);
    out->node = get_number(&rd);
    out->session = get_number(&rd);
    out->role = get_number(&rd);
    out->database = get_number(&rd);
    out->role_name = rd_text(&rd, mem);
    out->database_name = rd_text(&rd, mem);
    out->statement = rd_text(&rd, mem);
    out->sqlstate = rd_text(&rd, mem);
    out->rows = (int64_t)rd_u64(&rd);
    out->retries = get_count(&rd);
    out->reason = (enum trace_reason)rd_u8(&rd);
    out->n_dropped = (uint64_t)get_count(&rd);
    out->n_spans = rd_varint(&rd);
    if (rd.bad || out->n_spans > TRACE_SPANS_MAX)
        return false;
    out->spans = arena_alloc(mem, (out->n_spans + 1) * sizeof *out->spans);
    for (size_t i = 0; i < out->n_spans; i++)
        get_span(&rd, &out->spans[i]);
    return !rd.bad;
}

bool trace_decode_all(struct bytes in, struct arena *mem, struct trace_list *io)
{
    size_t n_before = io->n;
    struct rd rd;

    if (in.len == 0)
        return true;
    for (rd = rd_of(in); !rd.bad && rd_left(&rd) > 0;) {
        struct bytes one = rd_raw(&rd, rd_u32(&rd));

        rd.bad = rd.bad || !decode(one, mem, ARRAY_PUSH(io));
    }
    if (rd.bad)
        io->n = n_before;
    return !rd.bad;
}

uint64_t trace_span_parent_id(const struct trace *t, size_t i)
{
    for (size_t k = i; t->spans[i].depth > 0 && k-- > 0;)
        if (t->spans[k].depth < t->spans[i].depth)
            return trace_span_id(t, k);
    return t->span_id;
}

const char *trace_reason_name(enum trace_reason reason)
{
    static const char *const names[TRACE_REASONS] = {"slow", "requested", "sampled"};

    return reason < TRACE_REASONS ? names[reason] : "unknown";
}

const char *trace_span_name(const struct trace_span *span, char room[static TRACE_SPAN_NAME_MAX])
{
    static const char *const names[SPAN_KINDS] = {[SPAN_PLANNING] = "planning",
                                                  [SPAN_ADMISSION] = "admission",
                                                  [SPAN_REQUEST] = "request",
                                                  [SPAN_SERVE] = "serve",
                                                  [SPAN_LOCK_WAIT] = "lock wait",
                                                  [SPAN_LEADER_WAIT] = "leader wait",
                                                  [SPAN_REPLICATION] = "replication",
                                                  [SPAN_COMMIT_WAIT] = "commit wait",
                                                  [SPAN_LEADER_SEARCH] = "leader search",
                                                  [SPAN_RETRY] = "retry"};
    const char *name = span->kind < SPAN_KINDS ? names[span->kind] : "unknown";

    if (span->request == 0)
        return name;
    (void)snprintf(room, TRACE_SPAN_NAME_MAX, "%s %s", name,
                   request_kind_name((enum request_kind)span->request)); /* it fits */
    return room;
}

const char *trace_holder_txn(const struct lock_holder *h, char room[static TRACE_TXN_TEXT_MAX])
{
    if (h->txn.start == 0)
        return NULL;
    (void)snprintf(room, TRACE_TXN_TEXT_MAX, "%" PRId64 ".%u.%u", h->txn.start, h->txn.gateway,
                   h->txn.counter); /* it fits */
    return room;
}
