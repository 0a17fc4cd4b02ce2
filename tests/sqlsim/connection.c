/* A client's session, in place of the PostgreSQL port. Its thread is frozen with its node. */
#include <stdarg.h>
#include <stdio.h>
#include <sys/eventfd.h>

#include "sql/changes/stream/outbox.h"
#include "sql/services/activity/activity.h"
#include "sql/types/cast.h"
#include "tests/sqlsim/world.h"
#include "tools/meridiand/pgwire/frontend.h"

enum { STATEMENT_BYTES = 1024 };

static struct outbox *open_outbox(void *connection)
{
    struct connection *c = connection;

    if (c->outbox == NULL)
        c->outbox = outbox_new(eventfd(0, EFD_NONBLOCK));
    return c->outbox;
}

struct connection *connection_open(struct world *w)
{
    for (;; world_pause(w, MS(50))) {
        struct node *n = nodes_pick_running(w);
        struct session_options o = {.user = "sim", .database = "meridian", .replication = true};
        struct connection *c = xcalloc(1, sizeof *c);

        c->node = n;
        arena_init(&c->mem, 0);
        *ARRAY_PUSH(&n->connections) = c;
        o.pid = n->frontend != NULL ? frontend_new_session_id(n->frontend)
                                    : activity_id(n->id, ++n->n_sessions);
        o.open_outbox = open_outbox;
        o.outbox_arg = c;
        fibers_join_group(n->id);
        world_pause(w, MS(1));
        if (session_open(n->db, &o, &c->session, &c->err) == ST_OK)
            return c;
        connection_expect_fault(c);
        connection_close(c);
    }
}

void connection_close(struct connection *c)
{
    struct node *n = c->node;
    size_t i = 0;

    if (c->session != NULL)
        session_close(c->session);
    outbox_unref(c->outbox);
    while (n->connections.items[i] != c)
        i++;
    ARRAY_REMOVE(&n->connections, i);
    fibers_join_group(0);
    arena_fini(&c->mem);
    ARRAY_FINI(c);
    free(c);
}

static void take_columns(void *connection, const struct column_desc *columns, size_t n)
{
    struct connection *c = connection;

    c->n = c->n_rows = 0;
    c->n_columns = n;
    c->columns = arena_alloc(&c->mem, (n + 1) * sizeof *columns);
    for (size_t i = 0; i < n; i++) {
        c->columns[i] = columns[i];
        c->columns[i].name = arena_strdup(&c->mem, columns[i].name);
    }
}

static bool take_row(void *connection, const struct datum *values, size_t n)
{
    struct connection *c = connection;

    for (size_t i = 0; i < n; i++) {
        struct bytes text;

        *ARRAY_PUSH(c) = NULL;
        if (values[i].null)
            continue;
        text = datum_output(&values[i], session_env(c->session), &c->mem);
        c->items[c->n - 1] = arena_strndup(&c->mem, (const char *)text.ptr, text.len);
    }
    c->n_rows++;
    return true;
}

static void ignore_tag(void *connection, const char *tag)
{
    (void)connection;
    (void)tag;
}

static void ignore_notice(void *connection, const struct err *note, const char *severity)
{
    (void)connection;
    (void)note;
    (void)severity;
}

static void ignore_setting(void *connection, const char *name, const char *value)
{
    (void)connection;
    (void)name;
    (void)value;
}

bool connection_run(struct connection *c, const char *format, ...)
{
    const struct sql_sink sink = {.arg = c,
                                  .columns = take_columns,
                                  .row = take_row,
                                  .complete = ignore_tag,
                                  .notice = ignore_notice,
                                  .parameter = ignore_setting,
                                  .copy_both = c->copy_both};
    char text[STATEMENT_BYTES];
    enum status st = ST_OK;
    va_list args;

    va_start(args, format);
    ASSERT(vsnprintf(text, sizeof text, format, args) < STATEMENT_BYTES);
    va_end(args);
    arena_reset(&c->mem);
    c->n = c->n_rows = 0;
    err_clear(&c->err);
    if (c->node->up) {
        st = session_run(c->session, text, &sink, &c->err);
        session_report(c->session, &sink);
    }
    if (!c->node->up)
        st = err_set(&c->err, ST_UNKNOWN, SQLSTATE_CONNECTION_FAILURE, "the node was killed");
    world_trace(c->node->world, "%x: %s: %s %s", session_env(c->session)->pid, text,
                st == ST_OK ? "ok" : c->err.sqlstate, st == ST_OK ? "" : c->err.msg);
    return st == ST_OK;
}

bool connection_failed_with(const struct connection *c, const char *sqlstate)
{
    return strncmp(c->err.sqlstate, sqlstate, strlen(sqlstate)) == 0;
}

void connection_expect_fault(const struct connection *c)
{
    if (c->node->up && !connection_failed_with(c, "08") && !connection_failed_with(c, "40") &&
        !connection_failed_with(c, "57P"))
        world_fail("unexpected error %s: %s", c->err.sqlstate, c->err.msg);
}

int64_t connection_number(const struct connection *c, size_t row, size_t column)
{
    ASSERT(row < c->n_rows && column < c->n_columns);
    return strtoll(c->items[row * c->n_columns + column], NULL, 10);
}
