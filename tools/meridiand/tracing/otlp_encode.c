#include "tools/meridiand/tracing/otlp_encode.h"

#include <ctype.h>
#include <inttypes.h>
#include <stdio.h>

#include "base/check.h"
#include "base/utf8_valid.h"
#include "base/version.h"

/* The field numbers and values of opentelemetry/proto/trace/v1/trace.proto and its imports. */
enum { EXPORT_RESOURCE_SPANS = 1 };
enum { RESOURCE_SPANS_RESOURCE = 1, RESOURCE_SPANS_SCOPE_SPANS = 2, RESOURCE_ATTRIBUTES = 1 };
enum { SCOPE_SPANS_SCOPE = 1, SCOPE_SPANS_SPANS = 2, SCOPE_NAME = 1, SCOPE_RELEASE = 2 };
enum { ATTRIBUTE_KEY = 1, ATTRIBUTE_VALUE = 2, VALUE_STRING = 1, VALUE_INT = 3 };
enum {
    FIELD_TRACE_ID = 1,
    FIELD_SPAN_ID = 2,
    FIELD_PARENT_SPAN_ID = 4,
    FIELD_NAME = 5,
    FIELD_KIND = 6,
    FIELD_START_TIME = 7,
    FIELD_END_TIME = 8,
    FIELD_ATTRIBUTES = 9,
    FIELD_STATUS = 15
};
enum { STATUS_MESSAGE = 2, STATUS_CODE = 3, STATUS_CODE_ERROR = 2 };
enum otlp_kind { OTLP_INTERNAL = 1, OTLP_SERVER = 2, OTLP_CLIENT = 3 };

enum wire_type { PROTO_VARINT = 0, PROTO_FIXED64 = 1, PROTO_BYTES = 2 };
enum { OPERATION_MAX = 16, VARINT_BYTES_MAX = 10 };

/* Protobuf */

static void put_tag(struct buf *out, unsigned field, enum wire_type type)
{
    buf_put_varint(out, field << 3 | type);
}

static void put_number(struct buf *out, unsigned field, uint64_t value)
{
    put_tag(out, field, PROTO_VARINT);
    buf_put_varint(out, value);
}

static void put_fixed64(struct buf *out, unsigned field, uint64_t value)
{
    put_tag(out, field, PROTO_FIXED64);
    buf_put_u64(out, value);
}

static void put_bytes(struct buf *out, unsigned field, struct bytes value)
{
    put_tag(out, field, PROTO_BYTES);
    buf_put_bytes(out, value);
}

/* Returns what end_nested() needs to put the length before the contents. */
static size_t begin_nested(struct buf *out, unsigned field)
{
    put_tag(out, field, PROTO_BYTES);
    return out->len;
}

static void end_nested(struct buf *out, size_t start)
{
    size_t len = out->len - start, n;
    uint8_t length[VARINT_BYTES_MAX];

    buf_put_varint(out, len);
    n = out->len - start - len;
    memcpy(length, out->ptr + start + len, n);
    memmove(out->ptr + start + n, out->ptr + start, len);
    memcpy(out->ptr + start, length, n);
}

/* A receiver rejects the whole request if one string is not UTF-8. */
static void put_string(struct buf *out, unsigned field, const char *text)
{
    size_t start = begin_nested(out, field), len = strlen(text), step;

    for (size_t at = 0; at < len; at += step == 0 ? 1 : step) {
        step = utf8_valid_step((const uint8_t *)text + at, len - at);
        buf_put(out, step == 0 ? "?" : text + at, step == 0 ? 1 : step);
    }
    end_nested(out, start);
}

/* Attributes. Those that are empty or zero are left out. */

static void put_text_attribute(struct buf *out, unsigned field, const char *key, const char *text)
{
    size_t attribute, value;

    if (text == NULL || *text == '\0')
        return;
    attribute = begin_nested(out, field);
    put_string(out, ATTRIBUTE_KEY, key);
    value = begin_nested(out, ATTRIBUTE_VALUE);
    put_string(out, VALUE_STRING, text);
    end_nested(out, value);
    end_nested(out, attribute);
}

static void add_text(struct buf *out, const char *key, const char *text)
{
    put_text_attribute(out, FIELD_ATTRIBUTES, key, text);
}

static void add_number(struct buf *out, const char *key, uint64_t number)
{
    size_t attribute, value;

    if (number == 0)
        return;
    attribute = begin_nested(out, FIELD_ATTRIBUTES);
    put_string(out, ATTRIBUTE_KEY, key);
    value = begin_nested(out, ATTRIBUTE_VALUE);
    put_number(out, VALUE_INT, number);
    end_nested(out, value);
    end_nested(out, attribute);
}

/* Spans */

struct span_head {
    uint64_t id, parent_id;
    const char *name;
    enum otlp_kind kind;
    int64_t start_ns, duration_ns; /* within the statement */
};

static void put_id(struct buf *out, unsigned field, uint64_t id)
{
    uint8_t bytes[sizeof id];

    be64_put(bytes, id);
    put_bytes(out, field, bytes_of(bytes, sizeof bytes));
}

static size_t begin_span(struct buf *out, const struct trace *t, struct span_head head)
{
    size_t start = begin_nested(out, SCOPE_SPANS_SPANS);

    put_bytes(out, FIELD_TRACE_ID, bytes_of(t->trace_id, sizeof t->trace_id));
    put_id(out, FIELD_SPAN_ID, head.id);
    if (head.parent_id != 0)
        put_id(out, FIELD_PARENT_SPAN_ID, head.parent_id);
    put_string(out, FIELD_NAME, head.name);
    put_number(out, FIELD_KIND, head.kind);
    put_fixed64(out, FIELD_START_TIME, (uint64_t)(t->start + head.start_ns));
    put_fixed64(out, FIELD_END_TIME, (uint64_t)(t->start + head.start_ns + head.duration_ns));
    return start;
}

static void end_span(struct buf *out, size_t start, const char *sqlstate)
{
    if (*sqlstate != '\0') {
        size_t status;

        add_text(out, "db.response.status_code", sqlstate);
        add_text(out, "error.type", sqlstate);
        status = begin_nested(out, FIELD_STATUS);
        put_string(out, STATUS_MESSAGE, sqlstate);
        put_number(out, STATUS_CODE, STATUS_CODE_ERROR);
        end_nested(out, status);
    }
    end_nested(out, start);
}

/* Returns the statement's first word, because a span's name should have few values. */
static const char *operation_of(const char *statement, char room[static OPERATION_MAX])
{
    size_t len = 0;

    statement += strspn(statement, "( ");
    for (; len < OPERATION_MAX - 1 && isalpha((unsigned char)statement[len]); len++)
        room[len] = (char)toupper((unsigned char)statement[len]);
    room[len] = '\0';
    return len > 0 ? room : "SQL";
}

static void put_statement(struct buf *out, const struct trace *t)
{
    char room[OPERATION_MAX], fingerprint[2 * sizeof t->fingerprint + 1];
    const char *operation = operation_of(t->statement, room);
    size_t start = begin_span(
        out, t,
        (struct span_head){t->span_id, t->parent_id, operation, OTLP_SERVER, 0, t->duration_ns});

    (void)snprintf(fingerprint, sizeof fingerprint, "%016" PRIx64, t->fingerprint); /* it fits */
    add_text(out, "db.system.name", "meridian");
    add_text(out, "db.namespace", t->database_name);
    add_text(out, "db.operation.name", operation);
    add_text(out, "db.query.text", t->statement);
    add_text(out, "meridian.user", t->role_name);
    add_text(out, "meridian.fingerprint", fingerprint);
    add_text(out, "meridian.reason", trace_reason_name(t->reason));
    add_number(out, "meridian.session_id", t->session);
    add_number(out, "meridian.rows", (uint64_t)t->rows);
    add_number(out, "meridian.retries", (uint64_t)t->retries);
    add_number(out, "meridian.dropped_spans", t->n_dropped);
    end_span(out, start, t->sqlstate);
}

static void put_span(struct buf *out, const struct trace *t, size_t i)
{
    const struct trace_span *span = &t->spans[i];
    char name[TRACE_SPAN_NAME_MAX], txn[TRACE_TXN_TEXT_MAX];
    struct span_head head = {.id = trace_span_id(t, i),
                             .parent_id = trace_span_parent_id(t, i),
                             .name = trace_span_name(span, name),
                             .kind = span->kind == SPAN_REQUEST ? OTLP_CLIENT
                                     : span->kind == SPAN_SERVE ? OTLP_SERVER
                                                                : OTLP_INTERNAL,
                             .start_ns = span->start_ns,
                             .duration_ns = span->duration_ns};
    size_t start = begin_span(out, t, head);

    add_number(out, "meridian.tablet", span->tablet);
    add_number(out, "meridian.peer", span->peer);
    add_number(out, "meridian.holder.session_id", span->holder.session);
    add_text(out, "meridian.holder.transaction", trace_holder_txn(&span->holder, txn));
    end_span(out, start, span->sqlstate);
}

/* Resources */

static void put_resource(struct buf *out, const char *cluster, node_id node)
{
    size_t start = begin_nested(out, RESOURCE_SPANS_RESOURCE);
    char id[16];

    (void)snprintf(id, sizeof id, "%u", node); /* it fits */
    put_text_attribute(out, RESOURCE_ATTRIBUTES, "service.name", "meridian");
    put_text_attribute(out, RESOURCE_ATTRIBUTES, "service.namespace", cluster);
    put_text_attribute(out, RESOURCE_ATTRIBUTES, "service.instance.id", id);
    end_nested(out, start);
}

static void put_node(struct buf *out, const struct trace_list *traces, const char *cluster,
                     node_id node)
{
    size_t resource_spans = begin_nested(out, EXPORT_RESOURCE_SPANS), scope_spans, scope;

    put_resource(out, cluster, node);
    scope_spans = begin_nested(out, RESOURCE_SPANS_SCOPE_SPANS);
    scope = begin_nested(out, SCOPE_SPANS_SCOPE);
    put_string(out, SCOPE_NAME, "meridiand");
    put_string(out, SCOPE_RELEASE, version_release());
    end_nested(out, scope);
    for (const struct trace *t = traces->items; t < traces->items + traces->n; t++) {
        if (t->node == node)
            put_statement(out, t);
        for (size_t i = 0; i < t->n_spans; i++)
            if (trace_span_node(t, i) == node)
                put_span(out, t, i);
    }
    end_nested(out, scope_spans);
    end_nested(out, resource_spans);
}

static void lower_to(node_id node, node_id after, node_id *io_least)
{
    if (node > after && (*io_least == 0 || node < *io_least))
        *io_least = node;
}

/* Returns the lowest node above `after` that has a span, or 0. */
static node_id next_node(const struct trace_list *traces, node_id after)
{
    node_id least = 0;

    for (size_t i = 0; i < traces->n; i++) {
        lower_to(traces->items[i].node, after, &least);
        for (size_t k = 0; k < traces->items[i].n_spans; k++)
            lower_to(traces->items[i].spans[k].node, after, &least);
    }
    return least;
}

void otlp_encode(const struct trace_list *traces, const char *cluster, struct buf *out)
{
    for (node_id node = 0; (node = next_node(traces, node)) != 0;)
        put_node(out, traces, cluster, node);
}
