/*
 * trace.h - the trace of one finished statement, and its encoding.
 *
 * Nodes store, queue and exchange traces in encoded form, which is a fifth of the size. A trace
 * holds the statement's normalized text and its SQLSTATE, but no value. Pure functions.
 */
#ifndef MRD_SQL_SERVICES_ACTIVITY_TRACE_H
#define MRD_SQL_SERVICES_ACTIVITY_TRACE_H

#include "base/arena.h"
#include "base/array.h"
#include "base/bytes.h"
#include "base/trace_recorder.h"

enum { TRACE_SPAN_NAME_MAX = 64, TRACE_TXN_TEXT_MAX = 48 };

/* Why it was kept. The first that applies counts. */
enum trace_reason { TRACE_SLOW, TRACE_REQUESTED, TRACE_SAMPLED, TRACE_REASONS };

struct trace {
    uint8_t trace_id[16];
    uint64_t span_id;   /* of the statement; span i has this id plus i + 1 */
    uint64_t parent_id; /* the application's span; 0: none */
    tstamp start;
    int64_t duration_ns;
    node_id node;
    uint32_t session, role, database;
    const char *role_name, *database_name;
    const char *statement;
    uint64_t fingerprint;
    int64_t rows, retries;
    enum trace_reason reason;
    const char *sqlstate; /* empty: it succeeded */
    struct trace_span *spans;
    size_t n_spans;
    uint64_t n_dropped;
};

struct trace_list {
    ARRAY_OF(struct trace)
};

void trace_encode(const struct trace *t, struct buf *out);
/* Appends the traces of a sequence of encodings, with their texts and spans in `mem`. Returns
 * false, and appends none, if it is malformed. */
bool trace_decode_all(struct bytes in, struct arena *mem, struct trace_list *io);

static inline uint64_t trace_span_id(const struct trace *t, size_t i)
{
    return t->span_id + i + 1;
}
uint64_t trace_span_parent_id(const struct trace *t, size_t i);
static inline node_id trace_span_node(const struct trace *t, size_t i)
{
    return t->spans[i].node != 0 ? t->spans[i].node : t->node;
}

/* These three return static text or `room`. */
const char *trace_reason_name(enum trace_reason reason);
const char *trace_span_name(const struct trace_span *span, char room[static TRACE_SPAN_NAME_MAX]);
/* As meridian.transactions shows it; NULL if the holder's transaction is not known. */
const char *trace_holder_txn(const struct lock_holder *h, char room[static TRACE_TXN_TEXT_MAX]);

#endif
