/* mrd_watch_*: a set of watches, their positions, and the events that the caller gets. */
#include <poll.h>
#include <stdlib.h>
#include <string.h>

#include "watch_int.h"

enum { REDIAL_PAUSE_MS = 100 };

static bool stores_bytes(const struct mrd_conn *c)
{
    const char *encoding = PQparameterStatus(c->pg, "server_encoding");

    return encoding != NULL && strcmp(encoding, "SQL_ASCII") == 0;
}

enum mrd_status mrd_watch_open(const char *where, struct mrd_watch **out, struct mrd_error *err)
{
    struct mrd_watch *w = calloc(1, sizeof *w);
    enum mrd_status st;

    if (w == NULL) {
        if (err != NULL)
            *err = (struct mrd_error){.status = MRD_LOST, .message = "out of memory"};
        return MRD_LOST;
    }
    st = mrd_connect(where, &w->conn, err);
    if (st == MRD_OK && strcmp(pg_encoding_to_char(PQclientEncoding(w->conn->pg)),
                               stores_bytes(w->conn) ? "SQL_ASCII" : "UTF8") != 0) {
        st = mrd_run(w->conn,
                     stores_bytes(w->conn) ? "SET client_encoding = 'SQL_ASCII'"
                                           : "SET client_encoding = 'UTF8'",
                     NULL);
        if (err != NULL)
            *err = w->conn->error;
    }
    if (st != MRD_OK) {
        mrd_close(w->conn);
        free(w);
        return st;
    }
    w->is_linked = true;
    *out = w;
    return MRD_OK;
}

static void entry_fini(struct watch_entry *e)
{
    free(e->table);
    free(e->literals);
    free(e->failure);
}

void mrd_watch_close(struct mrd_watch *w)
{
    if (w == NULL)
        return;
    watch_drop_messages(w);
    for (size_t i = 0; i < w->n_entries; i++)
        entry_fini(&w->entries[i]);
    free(w->entries);
    watch_table_fini(&w->table);
    free(w->looked_up);
    mrd_close(w->conn);
    free(w);
}

const struct mrd_error *mrd_watch_error(const struct mrd_watch *w)
{
    return &w->error;
}

/* Entries. */

static int compare_id(const void *id, const void *entry)
{
    int64_t a = *(const int64_t *)id, b = ((const struct watch_entry *)entry)->id;

    return (a > b) - (a < b);
}

static struct watch_entry *find_entry(const struct mrd_watch *w, int64_t id)
{
    if (w->n_entries == 0)
        return NULL;
    return bsearch(&id, w->entries, w->n_entries, sizeof *w->entries, compare_id);
}

static void remove_entry(struct mrd_watch *w, struct watch_entry *e)
{
    w->n_failures -= e->failure != NULL;
    entry_fini(e);
    w->n_entries--;
    memmove(e, e + 1, (w->n_entries - (size_t)(e - w->entries)) * sizeof *e);
}

static bool reserve_entry(struct mrd_watch *w)
{
    size_t cap = w->cap_entries * 2 + 16;
    struct watch_entry *entries;

    if (w->n_entries < w->cap_entries)
        return true;
    entries = realloc(w->entries, cap * sizeof *entries);
    if (entries == NULL)
        return false;
    w->entries = entries;
    w->cap_entries = cap;
    return true;
}

/* A token goes into SQL text unescaped. The server checks the rest. */
static bool is_token(const char *text)
{
    size_t len = strspn(text, "0123456789abcdef@");

    return len > 0 && len < WATCH_TOKEN_SIZE && text[len] == '\0';
}

/* A connection that was lost unnoticed, or whose node is cut off, gets a second attempt. */
static enum mrd_status start_entry(struct mrd_watch *w, struct watch_entry *e)
{
    enum mrd_status st = w->is_linked ? watch_start(w, e) : MRD_LOST;

    if (!w->is_linked && (st = watch_relink(w)) == MRD_OK)
        st = watch_start(w, e);
    return st;
}

enum mrd_status mrd_watch_add(struct mrd_watch *w, const char *table,
                              const struct mrd_value *prefix, size_t n, const char *after,
                              int64_t *out_id)
{
    struct watch_entry e = {.id = w->last_id + 1, .n_values = n};
    enum mrd_status st;

    if (table == NULL || (n > 0 && prefix == NULL))
        return watch_fail(w, MRD_MISUSE, "", "the table or the prefix is NULL");
    if (after != NULL && !is_token(after))
        return watch_fail(w, MRD_ERROR, "22023", "malformed change stream token");
    if (after != NULL)
        memcpy(e.token, after, strlen(after) + 1);
    e.table = strdup(table);
    e.literals = watch_literals(w->conn, prefix, n);
    if (e.table == NULL || !reserve_entry(w))
        st = watch_fail(w, MRD_RETRY, "53200", "out of memory");
    else if (e.literals == NULL)
        st = watch_fail(w, MRD_MISUSE, "", "a value of the prefix is invalid");
    else
        st = start_entry(w, &e);
    w->last_id = e.id;
    if (st != MRD_OK) {
        entry_fini(&e);
        return st;
    }
    w->entries[w->n_entries++] = e;
    if (out_id != NULL)
        *out_id = e.id;
    return MRD_OK;
}

void mrd_watch_remove(struct mrd_watch *w, int64_t id)
{
    struct watch_entry *e = find_entry(w, id);

    if (e == NULL)
        return;
    remove_entry(w, e);
    watch_stop(w, id);
}

const char *mrd_watch_token(const struct mrd_watch *w, int64_t id)
{
    const struct watch_entry *e = find_entry(w, id);

    return e == NULL ? NULL : e->token;
}

/* Events. Each of these functions leaves w->change.op at NONE if it has nothing for the caller. */

static void advance(struct watch_entry *e, const char *token)
{
    if (is_token(token) && strtoll(token, NULL, 10) > strtoll(e->token, NULL, 10))
        memcpy(e->token, token, strlen(token) + 1);
}

static void report_failure(struct mrd_watch *w)
{
    struct watch_entry *e = w->entries;

    while (e->failure == NULL)
        e++;
    w->error = *e->failure;
    w->change = (struct mrd_change){.op = MRD_CHANGE_FAILED, .watch = e->id};
    remove_entry(w, e);
}

/* A watch that meets a message which this library cannot read ends, so that nothing is skipped. */
static void end_entry(struct mrd_watch *w, struct watch_entry *e, const char *sqlstate,
                      const char *message)
{
    int64_t id = e->id;

    mrd_watch_remove(w, id);
    (void)watch_fail(w, MRD_ERROR, sqlstate, message);
    w->change = (struct mrd_change){.op = MRD_CHANGE_FAILED, .watch = id};
}

/* The caller takes a token as the end of a transaction, so it gets none within one (D9). */
static void take_heartbeat(struct mrd_watch *w, const char *token)
{
    bool is_within = false;

    for (size_t i = 0; i < w->n_entries; i++) {
        struct watch_entry *e = &w->entries[i];

        advance(e, token);
        is_within |= e->n_returned > 0 && e->partial_ns > strtoll(e->token, NULL, 10);
    }
    if (!is_within)
        w->change = (struct mrd_change){
            .op = MRD_CHANGE_RESOLVED, .commit_ns = strtoll(token, NULL, 10), .token = token};
}

static void begin_message(struct mrd_watch *w)
{
    const PGnotify *n = w->current;
    struct watch_entry *e;

    w->current_id = 0;
    if (strcmp(n->relname, RESOLVED_CHANNEL) == 0) {
        take_heartbeat(w, n->extra);
        return;
    }
    e = n->relname[0] == 'w' ? find_entry(w, strtoll(n->relname + 1, NULL, 10)) : NULL;
    if (e == NULL)
        return; /* it has been removed */
    if (!watch_message_parse(n->extra, &w->message)) {
        end_entry(w, e, "08P01", "the server has sent a malformed message");
    } else if (w->message.error != NULL) {
        end_entry(w, e, w->message.sqlstate, w->message.error);
    } else {
        w->current_id = e->id;
        if (e->partial_ns != w->message.commit_ns)
            e->n_returned = e->n_received = 0;
        e->partial_ns = w->message.commit_ns;
    }
}

static void continue_message(struct mrd_watch *w, struct watch_entry *e)
{
    struct mrd_change change = {.watch = e->id, .commit_ns = w->message.commit_ns};
    bool found;

    if (!watch_message_next(&w->message, &change, &found)) {
        end_entry(w, e, "08P01", "the server has sent a malformed change");
    } else if (found && ++e->n_received > e->n_returned) { /* D8 */
        e->n_returned++;
        w->change = change;
    } else if (!found) {
        w->current_id = 0;
        if (w->message.token == NULL)
            return;
        advance(e, w->message.token);
        change.op = MRD_CHANGE_COMMIT;
        change.token = w->message.token;
        w->change = change;
    }
}

/* Tries to connect, not more often than every REDIAL_PAUSE_MS. MRD_LOST: the time is over. */
static enum mrd_status reconnect(struct mrd_watch *w, int64_t until_ms)
{
    for (;;) {
        int64_t now = monotonic_ms();
        int64_t pause_ms = (w->redial_ms < until_ms ? w->redial_ms : until_ms) - now;

        if (pause_ms > 0 && poll(NULL, 0, (int)pause_ms) < 0)
            return MRD_DONE;
        if (monotonic_ms() >= w->redial_ms) {
            w->redial_ms = monotonic_ms() + REDIAL_PAUSE_MS;
            if (watch_relink(w) == MRD_OK)
                return MRD_OK;
        }
        if (monotonic_ms() >= until_ms)
            return MRD_LOST;
    }
}

enum mrd_status mrd_watch_next(struct mrd_watch *w, int timeout_ms, const struct mrd_change **out)
{
    int64_t until_ms = timeout_ms < 0 ? INT64_MAX : monotonic_ms() + timeout_ms;
    enum mrd_status st = MRD_OK;

    w->change.op = MRD_CHANGE_NONE;
    while (st == MRD_OK && w->change.op == MRD_CHANGE_NONE) {
        struct watch_entry *e = w->current != NULL ? find_entry(w, w->current_id) : NULL;

        if (e != NULL) {
            continue_message(w, e);
        } else if (w->n_failures > 0) {
            report_failure(w);
        } else if (w->n_entries == 0) {
            st = watch_fail(w, MRD_MISUSE, "", "there is no watch to wait for");
        } else if (!w->is_linked) {
            st = reconnect(w, until_ms);
        } else {
            PQfreemem(w->current);
            w->current = watch_receive(w, until_ms);
            if (w->current != NULL)
                begin_message(w);
            else if (w->is_linked)
                st = MRD_DONE;
        }
    }
    if (st == MRD_OK)
        *out = &w->change;
    return st;
}
