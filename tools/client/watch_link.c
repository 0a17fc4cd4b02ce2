/* The connection of a set of watches: its statements and its messages. No wait is unbounded. */
#include <errno.h>
#include <inttypes.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>

#include "watch_int.h"

enum {
    RESUME_BATCH = 256, /* WATCH statements in one query */
    PING_AFTER_MS = SILENCE_MAX_MS / 2,
    STALL_MAX_MS = 10000, /* without progress, before the first move to another node */
    STALL_DOUBLINGS_MAX = 16
};

enum mrd_status watch_fail(struct mrd_watch *w, enum mrd_status st, const char *sqlstate,
                           const char *message)
{
    w->error = (struct mrd_error){.status = st};
    (void)snprintf(w->error.sqlstate, sizeof w->error.sqlstate, "%s", sqlstate);
    (void)snprintf(w->error.message, sizeof w->error.message, "%s", message);
    w->is_linked &= st != MRD_LOST;
    return st;
}

static enum mrd_status out_of_memory(struct mrd_watch *w)
{
    return watch_fail(w, MRD_RETRY, "53200", "out of memory");
}

/* Makes the next connection go to another node, if the connection string names one. */
static void leave_node(struct mrd_watch *w)
{
    if (!conn_names_other_nodes(w->conn))
        return;
    node_address_of(w->conn, &w->conn->avoided);
    w->is_linked = false;
}

static enum mrd_status take_error(struct mrd_watch *w, const PGresult *res)
{
    enum mrd_status st = conn_failed(w->conn, res);

    w->error = w->conn->error;
    if (res == NULL || strcmp(w->error.severity, "FATAL") == 0)
        st = w->error.status = MRD_LOST;
    if (strcmp(w->error.sqlstate, "57P03") == 0)
        leave_node(w);
    w->is_linked &= st != MRD_LOST;
    return st;
}

/* Reads what the server has sent. MRD_DONE: nothing came before until_ms or a signal. */
static enum mrd_status read_input(struct mrd_watch *w, int64_t until_ms)
{
    struct pollfd input = {.fd = PQsocket(w->conn->pg), .events = POLLIN};
    int64_t silent_ms = w->heard_ms + SILENCE_MAX_MS;
    int64_t wait_ms = (until_ms < silent_ms ? until_ms : silent_ms) - monotonic_ms();
    int n = input.fd < 0 ? 1 : poll(&input, 1, wait_ms > 0 ? (int)wait_ms : 0);

    if (n == 0 && monotonic_ms() >= silent_ms) {
        leave_node(w);
        return watch_fail(w, MRD_LOST, "08006", "the server has stopped sending");
    }
    if (n == 0 || (n < 0 && errno == EINTR))
        return MRD_DONE;
    if (PQconsumeInput(w->conn->pg) == 0)
        return take_error(w, NULL);
    w->heard_ms = monotonic_ms();
    return MRD_OK;
}

/* Statements. */

/* Sets *out to the next result, or to NULL after the last. */
static enum mrd_status next_result(struct mrd_watch *w, PGresult **out)
{
    while (PQisBusy(w->conn->pg))
        if (read_input(w, INT64_MAX) == MRD_LOST)
            return MRD_LOST;
    *out = PQgetResult(w->conn->pg);
    return MRD_OK;
}

/* Reads all results of the query that was sent. Successful ones go to `take`, unless it is NULL. */
static enum mrd_status read_results(struct mrd_watch *w,
                                    bool (*take)(void *arg, const PGresult *res), void *arg)
{
    enum mrd_status st = MRD_OK;
    PGresult *res;

    while (next_result(w, &res) == MRD_OK) {
        if (res == NULL)
            return st;
        if (PQresultStatus(res) == PGRES_FATAL_ERROR)
            st = take_error(w, res);
        else if (take != NULL && !take(arg, res))
            st = out_of_memory(w);
        PQclear(res);
    }
    return MRD_LOST;
}

/* The same for a query that restarts the limit on the server's silence. */
static enum mrd_status finish_query(struct mrd_watch *w,
                                    bool (*take)(void *arg, const PGresult *res), void *arg)
{
    w->heard_ms = monotonic_ms();
    return read_results(w, take, arg);
}

/* Reads the answer to a ping, if one is in flight. MRD_DONE: as for read_input(). */
static enum mrd_status finish_ping(struct mrd_watch *w, int64_t until_ms)
{
    enum mrd_status st = MRD_OK;

    while (st == MRD_OK && PQisBusy(w->conn->pg))
        st = read_input(w, until_ms);
    if (st == MRD_DONE)
        return st;
    if (st == MRD_OK)
        st = read_results(w, NULL, NULL);
    w->is_linked &= st == MRD_OK;
    return st;
}

static bool take_table(void *table, const PGresult *res)
{
    for (int i = 0; i < PQntuples(res); i++)
        if (!watch_table_add_row(table, PQgetvalue(res, i, 0), PQgetvalue(res, i, 1)))
            return false;
    return true;
}

static void forget_table(struct mrd_watch *w)
{
    watch_table_fini(&w->table);
    free(w->looked_up);
    w->looked_up = NULL;
}

/* Reads the entry's table into w->table, unless it is there. */
static enum mrd_status look_up(struct mrd_watch *w, const struct watch_entry *e)
{
    const char *name = e->oid[0] != '\0' ? e->oid : e->table;
    enum mrd_status st;

    if (w->looked_up == NULL || strcmp(w->looked_up, name) != 0) {
        forget_table(w);
        if (!PQsendQueryParams(w->conn->pg, watch_table_query, 1, NULL, &name, NULL, NULL, 0))
            return take_error(w, NULL);
        st = finish_query(w, take_table, &w->table);
        if (st != MRD_OK)
            return st;
        if (w->table.name == NULL || (w->looked_up = strdup(name)) == NULL)
            return out_of_memory(w);
    }
    if (strcmp(w->table.name, e->oid) == 0) /* no table has that oid */
        return watch_fail(w, MRD_ERROR, "55000", "the watched table has been dropped");
    if (e->n_values > w->table.n_key)
        return watch_fail(w, MRD_ERROR, "22023",
                          "the prefix has more values than the table's primary key");
    return MRD_OK;
}

struct batch {
    struct watch_entry *entries;
    size_t n, n_started;
    bool is_other_table; /* the name has passed to another table since it was looked up */
};

static bool take_start(void *batch, const PGresult *res)
{
    struct batch *b = batch;
    struct watch_entry *e;

    if (b->n_started == b->n || PQntuples(res) != 1 || PQnfields(res) < 3)
        return true;
    e = &b->entries[b->n_started++];
    (void)snprintf(e->token, sizeof e->token, "%s", PQgetvalue(res, 0, 1));
    if (e->oid[0] == '\0')
        (void)snprintf(e->oid, sizeof e->oid, "%s", PQgetvalue(res, 0, 2));
    b->is_other_table |= strcmp(e->oid, PQgetvalue(res, 0, 2)) != 0;
    return true;
}

/* Moves libpq's messages to our list. Heartbeats do not cover the watches that were started after
 * them, so all are dropped (D9). */
static void drop_heartbeats(struct mrd_watch *w)
{
    PGnotify **link = w->last != NULL ? &w->last->next : &w->first, *n;

    while ((n = PQnotifies(w->conn->pg)) != NULL) {
        if (strcmp(n->relname, RESOLVED_CHANNEL) == 0) {
            PQfreemem(n);
            continue;
        }
        *link = w->last = n;
        link = &n->next;
    }
}

/* Starts the watches of one table, up to the first that fails. */
static enum mrd_status start_batch(struct mrd_watch *w, struct batch *b)
{
    enum mrd_status st = look_up(w, &b->entries[0]);
    char *sql = NULL;
    size_t size;
    FILE *out;

    if (st != MRD_OK)
        return st;
    out = open_memstream(&sql, &size);
    for (size_t i = 0; out != NULL && i < b->n; i++) {
        struct watch_entry *e = &b->entries[i];

        if (e->n_values > w->table.n_key)
            break;
        (void)fprintf(out, "WATCH w%" PRId64 " ON %s", e->id, w->table.name);
        watch_put_condition(out, &w->table, e->literals, e->n_values);
        if (e->token[0] != '\0')
            (void)fprintf(out, " AFTER '%s'", e->token);
        (void)fputc(';', out);
        e->n_received = 0;
    }
    if (out == NULL || fclose(out) != 0)
        st = out_of_memory(w);
    else
        st = PQsendQuery(w->conn->pg, sql) ? finish_query(w, take_start, b) : take_error(w, NULL);
    free(sql);
    drop_heartbeats(w);
    if (b->n_started > 0)
        w->advanced_ms = monotonic_ms();
    if (b->is_other_table)
        return watch_fail(w, MRD_LOST, "40001", "the table was renamed while its watch resumed");
    return st;
}

enum mrd_status watch_start(struct mrd_watch *w, struct watch_entry *e)
{
    bool was_looked_up = w->looked_up != NULL;
    enum mrd_status st = read_results(w, NULL, NULL); /* of a ping that is in flight */

    if (st == MRD_OK)
        st = start_batch(w, &(struct batch){.entries = e, .n = 1});
    if (st != MRD_ERROR || !was_looked_up)
        return st;
    forget_table(w); /* the table may have been altered since */
    return start_batch(w, &(struct batch){.entries = e, .n = 1});
}

void watch_stop(struct mrd_watch *w, int64_t id)
{
    char sql[40];

    (void)snprintf(sql, sizeof sql, "UNWATCH w%" PRId64, id);
    /* After a failure the next connection is made without it. */
    w->is_linked = w->is_linked && read_results(w, NULL, NULL) == MRD_OK && /* of a ping */
                   PQsendQuery(w->conn->pg, sql) && finish_query(w, NULL, NULL) == MRD_OK;
}

/* Errors that concern the node or the moment, and not the watch. */
static bool is_transient(const struct mrd_error *e)
{
    return e->status != MRD_ERROR || strncmp(e->sqlstate, "53", 2) == 0 ||
           strncmp(e->sqlstate, "57", 2) == 0;
}

enum mrd_status watch_relink(struct mrd_watch *w)
{
    enum mrd_status st = mrd_reconnect(w->conn);

    watch_drop_messages(w);
    forget_table(w);
    w->is_linked = false;
    if (st != MRD_OK) {
        w->error = w->conn->error;
        return st;
    }
    for (size_t i = 0; i < w->n_entries;) {
        struct batch b = {.entries = &w->entries[i]};

        while (b.n < RESUME_BATCH && i + b.n < w->n_entries && b.entries[b.n].failure == NULL &&
               strcmp(b.entries[b.n].oid, b.entries[0].oid) == 0)
            b.n++;
        st = b.n == 0 ? MRD_OK : start_batch(w, &b);
        i += b.n == 0 ? 1 : b.n_started;
        if (st == MRD_OK)
            continue;
        if (is_transient(&w->error) || b.n_started == b.n)
            return st;
        w->entries[i].failure = malloc(sizeof w->error);
        if (w->entries[i].failure == NULL)
            return out_of_memory(w);
        *w->entries[i++].failure = w->error;
        w->n_failures++;
    }
    w->is_linked = true;
    w->heard_ms = monotonic_ms();
    return MRD_OK;
}

/* Messages. */

static PGnotify *take_message(struct mrd_watch *w)
{
    PGnotify *n = w->first;

    if (n == NULL)
        return PQnotifies(w->conn->pg);
    w->first = n->next;
    if (w->first == NULL)
        w->last = NULL;
    return n;
}

/* A live server sends no heartbeat while one watch is behind another's token, so it is asked. */
static enum mrd_status read_or_ping(struct mrd_watch *w, int64_t until_ms)
{
    int64_t ping_ms = w->heard_ms + PING_AFTER_MS;
    enum mrd_status st;

    if (PQtransactionStatus(w->conn->pg) == PQTRANS_ACTIVE)
        return finish_ping(w, until_ms);
    st = read_input(w, until_ms < ping_ms ? until_ms : ping_ms);
    if (st != MRD_DONE || monotonic_ms() < ping_ms)
        return st;
    return PQsendQuery(w->conn->pg, "") ? finish_ping(w, until_ms) : take_error(w, NULL);
}

static void note_progress(struct mrd_watch *w, const PGnotify *n)
{
    if (strcmp(n->relname, RESOLVED_CHANNEL) == 0) {
        int64_t resolved_ns = strtoll(n->extra, NULL, 10);

        if (resolved_ns <= w->resolved_ns)
            return;
        w->resolved_ns = resolved_ns;
    }
    w->advanced_ms = monotonic_ms();
    w->n_stalls = 0;
}

/* A node that is cut off from the others still answers, but its tokens stand still. So do they
 * during a long search through the history, which each move starts again; hence the limit doubles.
 * It is checked only when nothing is left to read, since the caller itself may have paused. */
static enum mrd_status read_or_leave(struct mrd_watch *w, int64_t until_ms)
{
    int64_t stall_ms = w->advanced_ms + ((int64_t)STALL_MAX_MS << w->n_stalls);
    enum mrd_status st = read_or_ping(w, until_ms < stall_ms ? until_ms : stall_ms);

    if (st != MRD_DONE || monotonic_ms() < stall_ms)
        return st;
    w->n_stalls += w->n_stalls < STALL_DOUBLINGS_MAX;
    w->advanced_ms = monotonic_ms();
    leave_node(w);
    return w->is_linked ? MRD_OK : watch_fail(w, MRD_LOST, "08006", "the watches do not advance");
}

PGnotify *watch_receive(struct mrd_watch *w, int64_t until_ms)
{
    PGnotify *n;

    while ((n = take_message(w)) == NULL && read_or_leave(w, until_ms) == MRD_OK)
        continue;
    if (n != NULL)
        note_progress(w, n);
    return n;
}

void watch_drop_messages(struct mrd_watch *w)
{
    while (w->first != NULL)
        PQfreemem(take_message(w));
    PQfreemem(w->current);
    w->current = NULL;
}
