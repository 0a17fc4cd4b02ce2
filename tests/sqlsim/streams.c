/* Consumers of meridian.changes() and of watches. They resume on any node. */
#include <inttypes.h>

#include "sql/changes/stream/outbox.h"
#include "tests/sqlsim/world.h"

enum { OUT_COMMIT_TS, OUT_OP, OUT_TABLE, OUT_OLD, OUT_NEW };
enum { WATCHES = 3 };

/* Handles the error of a call. Returns true if the consumer has to start anew. */
static bool has_lost_position(struct world *w, const struct connection *c, struct batch *b)
{
    if (connection_failed_with(c, SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE)) {
        w->counts.refusals++;
        b->refused_at = fibers_now() + 2 * w->profile.clock_bound_ns;
    } else if (connection_failed_with(c, SQLSTATE_SNAPSHOT_TOO_OLD)) {
        batch_expect_too_old(w, b, b->through);
    } else {
        connection_expect_fault(c);
        return false;
    }
    return true;
}

/* Polling. */

static bool poll_once(struct world *w, struct connection *c, struct batch *b)
{
    const char *tables = b->tables == 1U << TABLE_STEADY  ? "steady"
                         : b->tables == 1U << TABLE_BRIEF ? "brief"
                                                          : "steady,toggled";
    int wait_ms = world_pick(w, 2) * 300, max_rows = world_pick(w, 2) == 0 ? 3 : 1000;
    bool ok;

    failed_reads_plan_any(w);
    ok = connection_run(c,
                        "SELECT commit_ts, op, table_name, old, new FROM meridian.changes('{%s}', "
                        "after => '%" PRId64 "', prefix => '[%.0d]', wait => '%d ms', "
                        "max_rows => %d)",
                        tables, b->after, b->key, wait_ms, max_rows);
    failed_reads_expect_hidden(c);
    if (!ok)
        return false;
    if (c->n_rows == 0 || strcmp(c->items[c->n - c->n_columns + OUT_OP], "resolved") != 0)
        world_fail("%s: a call does not end with a token", b->consumer);
    for (size_t i = 0; i + 1 < c->n_rows; i++) {
        const char *const *row = &c->items[i * c->n_columns];

        batch_add(b, event_from_json(connection_number(c, i, OUT_COMMIT_TS), row[OUT_OP],
                                     row[OUT_TABLE], row[OUT_OLD], row[OUT_NEW]));
    }
    batch_resolve(b, connection_number(c, c->n_rows - 1, OUT_COMMIT_TS));
    if (b->n > 0 && b->items[b->n - 1].ts > b->through)
        world_fail("%s: a token precedes the changes of its call", b->consumer);
    return true;
}

void *streams_poll(void *client)
{
    static const unsigned tables[] = {1U << TABLE_STEADY, 1U << TABLE_STEADY | 1U << TABLE_TOGGLED,
                                      1U << TABLE_BRIEF};
    const struct client *me = client;
    struct world *w = me->world;
    const char *name = arena_printf(&w->mem, "poller %d", me->number);
    int key = me->number == 0 && world_pick(w, 2) == 0 ? 1 + world_pick(w, KEYS) : 0;
    tstamp position = w->start;

    while (world_wants_more(w, name, position)) {
        struct connection *c = connection_open(w);
        struct batch *b = batch_begin(w, name, tables[me->number], position);

        b->key = key;
        if (poll_once(w, c, b))
            position = b->through;
        else if (has_lost_position(w, c, b))
            position = fibers_now();
        connection_close(c);
        world_pause(w, w->goal == 0 && world_pick(w, 15) == 0 ? MS(4000) : MS(200));
    }
    return NULL;
}

/* Watches. */

struct watcher {
    struct world *world;
    struct watch {
        const char *name;
        enum table_number table;
        int key;
        tstamp position;
        struct batch *batch; /* NULL unless it runs */
    } watches[WATCHES];
    struct connection *connection;
};

static void end_watch(struct watch *x)
{
    if (x->batch != NULL)
        x->position = x->batch->through;
    x->batch = NULL;
}

static const char *member(const char *json, const char *name_and_colon)
{
    const char *at = strstr(json, name_and_colon);

    return at == NULL ? NULL : at + strlen(name_and_colon);
}

static void take_transaction(struct watch *x, const char *json)
{
    tstamp ts = strtoll(member(json, "\"commit_ts\":\""), NULL, 10);

    for (const char *op = json; (op = member(op, "{\"op\":\"")) != NULL;)
        batch_add(x->batch, event_from_json(ts, op, member(op, "\"table_name\":\""),
                                            member(op, "\"old\":"), member(op, "\"new\":")));
    if (member(json, "\"token\":") != NULL)
        batch_resolve(x->batch, ts);
}

static void take_message(void *watcher, const struct notification *n)
{
    struct watcher *me = watcher;
    const char *text = (const char *)n->payload.ptr;
    const char *sqlstate = member(text, "{\"error\":{\"sqlstate\":\"");
    struct watch *x = &me->watches[n->channel[0] == 'w' ? n->channel[1] - '0' : 0];

    world_trace(me->world, "%s: %s: %.300s", x->name, n->channel, text);
    if (strcmp(n->channel, "meridian.resolved") == 0) {
        for (x = me->watches; x < me->watches + WATCHES; x++)
            if (x->batch != NULL)
                batch_resolve(x->batch, strtoll(text, NULL, 10));
    } else if (x->batch == NULL) {
        world_fail("%s: a message follows its end", x->name);
    } else if (sqlstate == NULL) {
        take_transaction(x, text);
    } else {
        memcpy(me->connection->err.sqlstate, sqlstate, sizeof me->connection->err.sqlstate - 1);
        if (!has_lost_position(me->world, me->connection, x->batch))
            world_fail("%s: ends with %s", x->name, text);
        end_watch(x);
        x->position = fibers_now();
    }
}

/* Starts or ends a watch. Returns false if the connection is lost. */
static bool switch_watch(struct watcher *me, struct watch *x)
{
    struct world *w = me->world;
    int number = (int)(x - me->watches);
    struct batch *b;

    if (x->batch != NULL) {
        end_watch(x);
        return connection_run(me->connection, "UNWATCH w%d", number);
    }
    b = batch_begin(w, x->name, 1U << x->table, x->position);
    b->key = x->key;
    if (connection_run(me->connection, "WATCH w%d ON %s %s%.0d AFTER '%" PRId64 "'", number,
                       table_names[x->table], x->key != 0 ? "WHERE id = " : "", x->key,
                       x->position)) {
        x->batch = b;
        return true;
    }
    if (!has_lost_position(w, me->connection, b))
        return false;
    x->position = fibers_now();
    return true;
}

static bool is_watcher_behind(const struct watcher *me)
{
    for (const struct watch *x = me->watches; x < me->watches + WATCHES; x++)
        if (world_wants_more(me->world, x->name, x->batch ? x->batch->through : x->position))
            return true;
    return false;
}

static void watch_on_one_node(struct watcher *me)
{
    struct world *w = me->world;
    struct connection *c = me->connection = connection_open(w);
    bool ok = true;

    while (ok && c->node->up && is_watcher_behind(me) && (w->goal != 0 || world_pick(w, 60) != 0)) {
        struct watch *x = &me->watches[world_pick(w, WATCHES)];

        if (c->outbox != NULL && outbox_drain(c->outbox, take_message, me, &c->err) != ST_OK)
            world_fail("%s: the connection ends: %s", x->name, c->err.msg);
        if (x->batch == NULL || (w->goal == 0 && world_pick(w, 25) == 0))
            ok = switch_watch(me, x);
        world_pause(w, world_pick(w, 30) == 0 ? MS(1500) : MS(150));
    }
    for (size_t i = 0; i < WATCHES; i++)
        end_watch(&me->watches[i]);
    connection_close(c);
}

void *streams_watch(void *client)
{
    struct watcher me = {.world = ((struct client *)client)->world};
    struct world *w = me.world;

    for (int i = 0; i < WATCHES; i++) {
        struct watch *x = &me.watches[i];

        x->name = arena_printf(&w->mem, "watch %d.%d", ((struct client *)client)->number, i);
        x->table = (enum table_number)world_pick(w, i == 0 ? TABLES : TABLE_BRIEF);
        x->key = x->table != TABLE_BRIEF && world_pick(w, 2) == 0 ? 1 + world_pick(w, KEYS) : 0;
        x->position = w->start;
    }
    while (is_watcher_behind(&me))
        watch_on_one_node(&me);
    return NULL;
}
