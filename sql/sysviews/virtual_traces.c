#include "sql/sysviews/virtual_traces.h"

#include <inttypes.h>

#include "base/clock.h"
#include "base/hex.h"
#include "sql/catalog/shared_names.h"
#include "sql/services/activity/activity.h"
#include "sql/services/activity/trace_store.h"
#include "sql/sysviews/virtual.h"
#include "sql/sysviews/virtual_statements.h"

enum { TIMELINE_WIDTH = 24 };

typedef void put_trace_fn(const struct virtual_source *from, const struct trace *t,
                          struct virtual_rows *out);

/* A role learns nothing of the traces that it may not see, not even their number. */
static void fill(const struct virtual_source *from, put_trace_fn *put, struct virtual_rows *out)
{
    const struct func_catalog *session = from->env->catalog;
    struct trace_report report;

    if (from->env->activities == NULL)
        return;
    trace_store_report(activities_traces(from->env->activities), out->mem, &report);
    for (size_t i = 0; i < report.n_silent; i++)
        session->warn(
            session->arg,
            arena_printf(out->mem,
                         "node %u does not answer: its traces are missing from the result",
                         report.silent[i]));
    for (size_t i = 0; i < report.traces.n; i++)
        if (virtual_shows_session(from, report.traces.items[i].role))
            put(from, &report.traces.items[i], out);
    ARRAY_FINI(&report.traces);
}

static struct datum ms(int64_t ns)
{
    int64_t us = (ns + NS_PER_US / 2) / NS_PER_US;

    return (struct datum){.type = TYPE_FLOAT8, .d = (double)us / 1000};
}

static struct datum number_or_null(uint64_t n)
{
    return n == 0 ? datum_null(TYPE_INT8) : virtual_number((int64_t)n);
}

static struct datum text_or_null(const char *text, struct arena *mem)
{
    return virtual_text(text == NULL || *text == '\0' ? NULL : arena_strdup(mem, text));
}

static struct datum hex_id(uint64_t id, struct arena *mem)
{
    return virtual_text(id == 0 ? NULL : arena_printf(mem, "%016" PRIx64, id));
}

static struct datum trace_id_of(const struct trace *t, struct arena *mem)
{
    return virtual_text(hex_encode(bytes_of(t->trace_id, sizeof t->trace_id),
                                   arena_alloc(mem, 2 * sizeof t->trace_id + 1)));
}

/* meridian.traces */

static const struct virtual_column trace_columns[] = {
    {"trace_id", TYPE_TEXT},       {"statement_id", TYPE_TEXT},  {"parent_span_id", TYPE_TEXT},
    {"started", TYPE_TIMESTAMPTZ}, {"duration_ms", TYPE_FLOAT8}, {"reason", TYPE_TEXT},
    {"node", TYPE_INT8},           {"session_id", TYPE_INT8},    {"database_name", TYPE_TEXT},
    {"user_name", TYPE_TEXT},      {"fingerprint", TYPE_TEXT},   {"statement", TYPE_TEXT},
    {"sqlstate", TYPE_TEXT},       {"rows", TYPE_INT8},          {"retries", TYPE_INT8},
    {"spans", TYPE_INT8},          {"dropped_spans", TYPE_INT8},
};

static void put_trace(const struct virtual_source *from, const struct trace *t,
                      struct virtual_rows *out)
{
    const struct catalog *c = from->catalog;
    struct datum *row = virtual_row(out);

    *row++ = trace_id_of(t, out->mem);
    *row++ = hex_id(t->span_id, out->mem);
    *row++ = hex_id(t->parent_id, out->mem);
    *row++ = (struct datum){.type = TYPE_TIMESTAMPTZ, .i = t->start / NS_PER_US};
    *row++ = ms(t->duration_ns);
    *row++ = virtual_text(trace_reason_name(t->reason));
    *row++ = virtual_number(t->node);
    *row++ = number_or_null(t->session);
    *row++ = virtual_text(shared_name_shown(c, pg_database_name_of(c, t->database), out->mem));
    *row++ = virtual_text(shared_role_shown(c, from->env->user, t->role, out->mem));
    *row++ = hex_id(t->fingerprint, out->mem);
    *row++ = virtual_text(shared_text_shown(c, t->database, t->statement, out->mem));
    *row++ = text_or_null(t->sqlstate, out->mem);
    *row++ = virtual_number(t->rows);
    *row++ = virtual_number(t->retries);
    *row++ = virtual_number((int64_t)t->n_spans + 1);
    *row = virtual_number((int64_t)t->n_dropped);
}

static enum status fill_traces(const struct virtual_source *from, struct virtual_rows *out,
                               struct err *err)
{
    (void)err;
    fill(from, put_trace, out);
    return ST_OK;
}

const struct virtual_table virtual_traces_view = {
    "meridian",  "traces", trace_columns, sizeof trace_columns / sizeof trace_columns[0],
    fill_traces, 0};

/* meridian.spans */

static const struct virtual_column span_columns[] = {
    {"trace_id", TYPE_TEXT},      {"statement_id", TYPE_TEXT},
    {"span_id", TYPE_TEXT},       {"parent_span_id", TYPE_TEXT},
    {"depth", TYPE_INT8},         {"name", TYPE_TEXT},
    {"node", TYPE_INT8},          {"start_ms", TYPE_FLOAT8},
    {"duration_ms", TYPE_FLOAT8}, {"timeline", TYPE_TEXT},
    {"tablet", TYPE_INT8},        {"peer", TYPE_INT8},
    {"sqlstate", TYPE_TEXT},      {"holder_session", TYPE_INT8},
    {"holder_user", TYPE_TEXT},   {"holder_transaction", TYPE_TEXT},
};

/* Draws the span's part of the statement's duration, at least one character wide. */
static struct datum timeline(const struct trace *t, const struct trace_span *span,
                             struct arena *mem)
{
    char *text = arena_zalloc(mem, TIMELINE_WIDTH + 1);
    int64_t step_ns = t->duration_ns / TIMELINE_WIDTH + 1;
    int64_t first = span->start_ns / step_ns, last = (span->start_ns + span->duration_ns) / step_ns;

    for (int i = 0; i < TIMELINE_WIDTH; i++)
        text[i] = i >= first && i <= last ? '#' : '.';
    return virtual_text(text);
}

static void put_holder(const struct virtual_source *from, const struct lock_holder *holder,
                       struct datum *row, struct arena *mem)
{
    const struct lock_holder none = {0};
    char txn[TRACE_TXN_TEXT_MAX];
    const char *user = NULL;

    if ((holder->txn.start != 0 || holder->session != 0) &&
        !virtual_shows_session(from, holder->role)) {
        holder = &none;
        user = "<insufficient privilege>";
    } else if (holder->role != 0) {
        user = shared_role_shown(from->catalog, from->env->user, holder->role, mem);
    }
    *row++ = number_or_null(holder->session);
    *row++ = virtual_text(user);
    *row = text_or_null(trace_holder_txn(holder, txn), mem);
}

/* A span, or the statement itself, with what its row needs beyond it. */
struct span_row {
    const struct trace_span *span;
    struct datum trace_id, statement_id;
    uint64_t id, parent_id;
    int depth;
    const char *name, *sqlstate;
    node_id node;
};

static void put_span(const struct virtual_source *from, const struct trace *t,
                     const struct span_row *s, struct virtual_rows *out)
{
    struct datum *row = virtual_row(out);

    *row++ = s->trace_id;
    *row++ = s->statement_id;
    *row++ = hex_id(s->id, out->mem);
    *row++ = hex_id(s->parent_id, out->mem);
    *row++ = virtual_number(s->depth);
    *row++ = text_or_null(s->name, out->mem);
    *row++ = virtual_number(s->node);
    *row++ = ms(s->span->start_ns);
    *row++ = ms(s->span->duration_ns);
    *row++ = timeline(t, s->span, out->mem);
    *row++ = number_or_null(s->span->tablet);
    *row++ = number_or_null(s->span->peer);
    *row++ = text_or_null(s->sqlstate, out->mem);
    put_holder(from, &s->span->holder, row, out->mem);
}

static void put_spans(const struct virtual_source *from, const struct trace *t,
                      struct virtual_rows *out)
{
    const struct trace_span whole = {.duration_ns = t->duration_ns};
    char name[TRACE_SPAN_NAME_MAX];
    struct span_row s = {.span = &whole,
                         .trace_id = trace_id_of(t, out->mem),
                         .statement_id = hex_id(t->span_id, out->mem),
                         .id = t->span_id,
                         .parent_id = t->parent_id,
                         .name = "statement",
                         .sqlstate = t->sqlstate,
                         .node = t->node};

    put_span(from, t, &s, out);
    for (size_t i = 0; i < t->n_spans; i++) {
        s.span = &t->spans[i];
        s.id = trace_span_id(t, i);
        s.parent_id = trace_span_parent_id(t, i);
        s.depth = s.span->depth + 1;
        s.name = trace_span_name(s.span, name);
        s.sqlstate = s.span->sqlstate;
        s.node = trace_span_node(t, i);
        put_span(from, t, &s, out);
    }
}

static enum status fill_spans(const struct virtual_source *from, struct virtual_rows *out,
                              struct err *err)
{
    (void)err;
    fill(from, put_spans, out);
    return ST_OK;
}

const struct virtual_table virtual_spans_view = {
    "meridian", "spans", span_columns, sizeof span_columns / sizeof span_columns[0], fill_spans, 0};
