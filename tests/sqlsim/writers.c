/* The clients that change rows, the catalog and the tablets, and that notify. */
#include <inttypes.h>

#include "tests/sqlsim/world.h"

enum { TRIES_MAX = 100 };

tstamp writers_run_surely(struct world *w, const char *text)
{
    struct connection *c = connection_open(w);
    tstamp ts;

    for (int i = 0; !connection_run(c, "%s; COMMIT; SHOW commit_timestamp", text); i++) {
        connection_expect_fault(c);
        if (i == TRIES_MAX)
            world_fail("a statement keeps failing: %s", c->err.msg);
        world_pause(w, MS(100));
    }
    ts = connection_number(c, 0, 0);
    connection_close(c);
    return ts;
}

void writers_create_tables(struct world *w)
{
    (void)writers_run_surely(
        w,
        arena_printf(&w->mem,
                     "CREATE TABLE ledger (id int PRIMARY KEY);"
                     "CREATE TABLE steady (id int PRIMARY KEY, u int UNIQUE, v int, pad text);"
                     "CREATE TABLE toggled (id int PRIMARY KEY, u int UNIQUE, v int, pad text);"
                     "ALTER TABLE toggled REPLICA IDENTITY FULL;"
                     "CREATE TABLE brief (id int PRIMARY KEY, v int) WITH (history = '%d ms');"
                     "ALTER TABLE brief REPLICA IDENTITY FULL;"
                     "CREATE PUBLICATION lasting FOR TABLE steady;"
                     "CREATE PUBLICATION fleeting FOR TABLE brief; %s",
                     BRIEF_HISTORY_MS,
                     w->profile.toggles_by_option ? "ALTER TABLE toggled SET (changes = on)"
                                                  : "ALTER PUBLICATION lasting ADD TABLE toggled"));
    w->start = writers_run_surely(
        w,
        arena_printf(&w->mem,
                     "INSERT INTO steady SELECT i, i, 0 FROM generate_series(1, %d) i;"
                     "INSERT INTO toggled SELECT * FROM steady; INSERT INTO brief VALUES (1, -1)",
                     KEYS));
}

/* Statements. */

static int any_key(struct world *w)
{
    return 1 + world_pick(w, KEYS);
}

static bool change_rows(struct world *w, struct connection *c, const char *table)
{
    int id = any_key(w), other = any_key(w);
    int64_t v = ++w->n_values;

    switch (world_pick(w, 10)) {
    case 0:
        return connection_run(c, "DELETE FROM %s WHERE id = %d", table, id);
    case 1: /* a new primary key */
        return connection_run(c,
                              "DELETE FROM %1$s WHERE id = %2$d;"
                              "UPDATE %1$s SET id = %2$d, v = %4$" PRId64 " WHERE id = %3$d",
                              table, id, other, v);
    case 2: /* all rows trade their unique keys */
        return connection_run(c,
                              "UPDATE %1$s SET u = -u, pad = NULL;"
                              "UPDATE %1$s SET u = -u %% %2$d + 1, v = %3$" PRId64,
                              table, KEYS, v);
    case 3:
        if (w->profile.pad_bytes > 0 && world_pick(w, 3) == 0)
            return connection_run(c, "UPDATE %s SET v = %" PRId64 ", pad = repeat('x', %d)", table,
                                  v, w->profile.pad_bytes);
        /* fall through */
    case 4:
    case 5:
        return connection_run(
            c, "UPDATE %s SET v = %" PRId64 ", pad = NULL WHERE id BETWEEN %d AND %d", table, v, id,
            id + other / 2);
    default: /* a new row, which may take the unique key of a deleted one */
        return connection_run(c,
                              "DELETE FROM %1$s WHERE id = %2$d OR u = %3$d;"
                              "INSERT INTO %1$s (id, u, v) VALUES (%2$d, %3$d, %4$" PRId64 ")",
                              table, id, other, v);
    }
}

static bool toggle_changes(struct world *w, struct connection *c)
{
    bool on = world_pick(w, 3) != 0;

    if (w->profile.toggles_by_option)
        return connection_run(c, "ALTER TABLE toggled SET (changes = %s)", on ? "on" : "off");
    if (on || session_state(c->session) != SESSION_IN_TXN)
        return connection_run(c, "ALTER PUBLICATION lasting SET TABLE steady%s",
                              on ? ", toggled" : "");
    /* LR11 refuses this if the transaction has changed the table. */
    return connection_run(c, "SAVEPOINT p; ALTER PUBLICATION lasting SET TABLE steady") ||
           (connection_failed_with(c, SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE) &&
            connection_run(c, "ROLLBACK TO p"));
}

static bool add_column(struct world *w, struct connection *c, const char *table,
                       enum column_number column)
{
    const char *name = column_names[column];
    int64_t value = column_default(column);

    if (!connection_run(c, "ALTER TABLE %s ADD COLUMN IF NOT EXISTS %s int DEFAULT %s", table, name,
                        value == VALUE_NULL ? "NULL" : arena_printf(&w->mem, "%" PRId64, value)))
        return false;
    return session_state(c->session) != SESSION_IN_TXN ||
           connection_run(c, "UPDATE %s SET %s = %" PRId64 " WHERE id %% 2 = 0", table, name,
                          ++w->n_values);
}

/* A transaction makes at most one change of each kind. */
enum schema_change { CHANGE_COLUMNS, CHANGE_TRUNCATE, CHANGE_TYPE, CHANGE_TOGGLE, CHANGE_KINDS };

/* A rewrite keeps the values, because slots do not send it. */
static bool change_catalog(struct world *w, struct connection *c, const char *table,
                           enum schema_change kind)
{
    enum column_number column = COLUMN_ADDED + world_pick(w, COLUMNS - COLUMN_ADDED);

    if (kind == CHANGE_TOGGLE)
        return toggle_changes(w, c);
    if (kind == CHANGE_TRUNCATE)
        return connection_run(c, "TRUNCATE %s", table);
    if (kind == CHANGE_TYPE)
        return connection_run(c, "ALTER TABLE %s ALTER v TYPE %s", table,
                              world_pick(w, 2) == 0 ? "int" : "bigint");
    if (world_pick(w, 5) < 3)
        return add_column(w, c, table, column);
    return connection_run(c, "ALTER TABLE %s DROP COLUMN IF EXISTS %s", table,
                          column_names[column]);
}

static enum schema_change any_change(struct world *w)
{
    int kind = world_pick(w, CHANGE_KINDS + 2);

    return kind < CHANGE_KINDS ? (enum schema_change)kind : CHANGE_COLUMNS;
}

/* Makes one or two changes in the open transaction. */
static bool change_catalog_in_block(struct world *w, struct connection *c, const char *table)
{
    enum schema_change first = any_change(w), second = any_change(w);

    return change_catalog(w, c, table, first) &&
           (second == first || world_pick(w, 2) == 0 ||
            (change_rows(w, c, table) && change_catalog(w, c, table, second)));
}

/* Transactions. */

/* A payload is the number of the transaction and that of the note. */
static bool notify(struct world *w, struct connection *c, struct commit *x, size_t number)
{
    int note = x->n_notes++;

    x->channels[note] = world_pick(w, CHANNELS);
    return connection_run(c,
                          world_pick(w, 2) == 0 ? "NOTIFY channel%d, '%zu %d'"
                                                : "SELECT pg_notify('channel%d', '%zu %d')",
                          x->channels[note], number, note);
}

static bool run_body(struct world *w, struct connection *c, struct commit *x, size_t number,
                     bool changes_catalog)
{
    const char *table = table_names[world_pick(w, TABLE_BRIEF)];
    bool ok = true;

    for (int i = world_pick(w, 3); ok && i > 0; i--)
        ok = change_rows(w, c, table);
    if (ok && world_pick(w, 3) == 0)
        ok = notify(w, c, x, number);
    if (ok && changes_catalog)
        ok = change_catalog_in_block(w, c, table);
    if (ok && world_pick(w, 6) == 0)
        ok = connection_run(c, "SAVEPOINT s; NOTIFY channel0, '%zu %d'", number, NOTES_MAX) &&
             change_rows(w, c, table) && connection_run(c, "ROLLBACK TO s");
    if (ok && world_pick(w, 3) != 0)
        ok = change_rows(w, c, changes_catalog ? table : table_names[world_pick(w, TABLE_BRIEF)]);
    while (ok && x->n_notes < NOTES_MAX && world_pick(w, 3) == 0)
        ok = notify(w, c, x, number);
    x->writes_brief = world_pick(w, 3) == 0;
    if (ok && x->writes_brief)
        ok = connection_run(c, "UPDATE brief SET v = %zu", number);
    return ok && connection_run(c, "INSERT INTO ledger VALUES (%zu)", number);
}

static struct commit *add_commit(struct world *w)
{
    struct commit *x = xcalloc(1, sizeof *x);

    x->began = fibers_now();
    *ARRAY_PUSH(&w->commits) = x;
    return x;
}

static bool note_committed(struct connection *c, struct commit *x)
{
    if (!connection_run(c, "SHOW commit_timestamp"))
        return false;
    x->outcome = OUTCOME_COMMITTED;
    x->ts = connection_number(c, 0, 0);
    return true;
}

static bool run_transaction(struct world *w, struct connection *c, bool changes_catalog)
{
    size_t number = w->commits.n;
    struct commit *x = add_commit(w);

    x->in_ledger = true;
    x->outcome = OUTCOME_ROLLED_BACK;
    if (!connection_run(c, "BEGIN") || !run_body(w, c, x, number, changes_catalog))
        return false;
    if (world_pick(w, 10) == 0)
        return connection_run(c, "ROLLBACK");
    x->outcome = OUTCOME_UNKNOWN;
    return connection_run(c, "COMMIT") && note_committed(c, x);
}

static bool write_once(struct world *w, struct connection *c)
{
    size_t number = w->commits.n;
    struct commit *x;

    if (world_pick(w, 6) != 0)
        return run_transaction(w, c, false);
    x = add_commit(w);
    return notify(w, c, x, number) && note_committed(c, x);
}

static bool change_schema_once(struct world *w, struct connection *c)
{
    const char *table = table_names[world_pick(w, TABLE_BRIEF)];

    if (world_pick(w, 2) == 0)
        return run_transaction(w, c, true);
    return change_catalog(w, c, table, any_change(w));
}

bool writers_split_or_merge(struct world *w, struct connection *c, const char *table, int key)
{
    bool splits = world_pick(w, 2) == 0;

    if (!connection_run(c, "ALTER TABLE %s %s AT VALUES (%d)", table, splits ? "SPLIT" : "UNSPLIT",
                        key))
        return connection_failed_with(c, "42") || connection_failed_with(c, "55");
    w->counts.splits += splits;
    w->counts.merges += !splits;
    return true;
}

/* Few split points, so that a merge often finds one. */
static bool split_or_merge_once(struct world *w, struct connection *c)
{
    const char *table = table_names[world_pick(w, TABLES)];

    return writers_split_or_merge(w, c, table, 1 + KEYS / 2 * world_pick(w, 2));
}

void *writers_repeat(struct world *w, bool (*step)(struct world *, struct connection *),
                     int64_t pause_ns)
{
    while (!w->writers_end) {
        struct connection *c = connection_open(w);
        bool ok = true;

        for (int i = 0; ok && i < 5 && !w->writers_end; i++)
            if ((ok = step(w, c)))
                world_pause(w, pause_ns);
        if (!ok)
            connection_expect_fault(c);
        connection_close(c);
        world_pause(w, MS(20));
    }
    return NULL;
}

void *writers_write(void *client)
{
    struct world *w = ((struct client *)client)->world;

    return writers_repeat(w, write_once, w->profile.think_ns);
}

void *writers_change_schema(void *client)
{
    return writers_repeat(((struct client *)client)->world, change_schema_once, MS(300));
}

void *writers_split_and_merge(void *client)
{
    return writers_repeat(((struct client *)client)->world, split_or_merge_once, MS(400));
}

void writers_commit_last(struct world *w)
{
    w->goal = writers_run_surely(
        w, "INSERT INTO ledger VALUES (-1) ON CONFLICT (id) DO UPDATE SET id = -1");
}
