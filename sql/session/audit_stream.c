#include "sql/session/audit_stream.h"

#include <stdlib.h>

#include "base/check.h"
#include "sql/session/audit_content.h"
#include "sql/session/delegation_int.h"
#include "sql/session/session_int.h"

/* A change whose transaction is still open. */
struct pending_change {
    int64_t seq;
    size_t n_savepoints; /* that were set before it and still exist */
};

struct audit_session {
    struct role_chain roles;
    struct {
        ARRAY_OF(struct pending_change)
    } pending; /* in order, so n_savepoints never decreases */
};

static struct audit_file *file_of(const struct session *s)
{
    return log_audit_file(s->db->opts.log);
}

static struct audit_session *state_of(struct session *s)
{
    if (s->audit == NULL) {
        s->audit = xcalloc(1, sizeof *s->audit);
        s->audit->roles = (struct role_chain){s->who.login, s->who.login, s->who.login};
    }
    return s->audit;
}

void audit_session_close(struct session *s)
{
    if (s->audit != NULL)
        ARRAY_FINI(&s->audit->pending);
    free(s->audit);
    s->audit = NULL;
}

void audit_publish_metrics(const struct sql_database *db)
{
    audit_file_publish(log_audit_file(db->opts.log), db->opts.metrics);
}

const char *audit_role_of_session(const struct session *s)
{
    return s->expiring != NULL ? s->env.user->current : s->who.shown.current;
}

struct audit_actor audit_actor_of(const struct session *s)
{
    return (struct audit_actor){.session = s->env.pid,
                                .client = s->client,
                                .user =
                                    s->routines.requester != NULL ? s->routines.requester : s->user,
                                .session_user = s->who.shown.session,
                                .role = audit_role_of_session(s),
                                .database = s->env.database};
}

void audit_put_actor(struct audit_record *r, const struct audit_actor *who)
{
    audit_put_number(r, "session", who->session);
    audit_put_text(r, "client", who->client);
    audit_put_text(r, "database", who->database);
    audit_put_text(r, "user", who->user);
    audit_put_text(r, "session_user", who->session_user);
    audit_put_text(r, "role", who->role);
}

static struct audit_record record_of(const struct session *s, const char *event)
{
    const struct audit_actor who = audit_actor_of(s);
    struct audit_record r = {.event = event};

    audit_put_actor(&r, &who);
    return r;
}

/* Actions */

int64_t audit_begin_statement(const struct session *s, const struct stmt *stmt)
{
    struct audit_record r;

    if (file_of(s) == NULL || !audit_covers(stmt))
        return 0;
    r = record_of(s, NULL);
    audit_describe(&r, stmt, &s->who.shown);
    return audit_file_write(file_of(s), &r);
}

int64_t audit_begin_slot(const struct session *s, const char *event, const char *slot)
{
    struct audit_record r;

    if (file_of(s) == NULL)
        return 0;
    r = record_of(s, event);
    audit_put_clipped(&r, "slot", slot, CATALOG_NAME_MAX + 1); /* a longer name is refused */
    return audit_file_write(file_of(s), &r);
}

/* Outcomes */

/* An error's message is left out, because it may quote a row. */
static void write_outcome(const struct session *s, int64_t seq, const char *outcome,
                          const struct err *err)
{
    struct audit_record r = {.event = "outcome"};

    audit_put_number(&r, "of", seq);
    audit_put_text(&r, "outcome", outcome);
    audit_put_text(&r, "sqlstate", err != NULL ? err->sqlstate : NULL);
    (void)audit_file_write(file_of(s), &r); /* nothing refers to it */
}

static void write_result(const struct session *s, int64_t seq, const char *success, enum status st,
                         const struct err *err)
{
    if (st == ST_OK)
        write_outcome(s, seq, success, NULL);
    else
        write_outcome(s, seq, st == ST_UNKNOWN ? "unknown" : "failed", err);
}

void audit_end_action(const struct session *s, int64_t seq, enum status st, const struct err *err)
{
    if (seq != 0)
        write_result(s, seq, "done", st, err);
}

void audit_end_change(struct session *s, int64_t seq, bool changed, enum status st,
                      const struct err *err)
{
    if (seq == 0)
        return;
    if (st == ST_OK && changed && s->txn != NULL && s->shared_change) {
        struct audit_session *a = state_of(s);

        *ARRAY_PUSH(&a->pending) = (struct pending_change){seq, s->n_savepoints};
    } else {
        write_result(s, seq, changed ? "committed" : "unchanged", st, err);
    }
}

/* Returns the index of the first pending change that came after savepoint n. */
static size_t first_after(const struct audit_session *a, size_t n)
{
    size_t i = a->pending.n;

    while (i > 0 && a->pending.items[i - 1].n_savepoints >= n)
        i--;
    return i;
}

/* The number may be that of a released savepoint, whose changes belong to the one around it. */
void audit_savepoint_set(struct session *s, size_t n)
{
    struct audit_session *a = s->audit;

    if (a == NULL)
        return;
    for (size_t i = first_after(a, n); i < a->pending.n; i++)
        a->pending.items[i].n_savepoints = n - 1;
}

void audit_rolled_back_to(struct session *s, size_t n)
{
    struct audit_session *a = s->audit;
    size_t first;

    if (a == NULL)
        return;
    first = first_after(a, n);
    for (size_t i = first; i < a->pending.n; i++)
        write_outcome(s, a->pending.items[i].seq, "rolled_back", NULL);
    a->pending.n = first;
}

void audit_commit_ended(struct session *s, enum status st, const struct err *err)
{
    struct audit_session *a = s->audit;

    if (a == NULL)
        return;
    for (size_t i = 0; i < a->pending.n; i++)
        write_result(s, a->pending.items[i].seq, "committed", st, err);
    a->pending.n = 0;
}

/* Events without an outcome */

void audit_roles(struct session *s, struct role_chain now)
{
    struct audit_session *a;
    struct audit_record r;

    if (file_of(s) == NULL || s->routines.is_guest || delegation_is_proxy(s))
        return;
    a = state_of(s);
    if (now.session == a->roles.session && now.current == a->roles.current)
        return;
    a->roles = now;
    r = record_of(s, "role.set");
    (void)audit_file_write(file_of(s), &r); /* nothing refers to it */
}

void audit_denied(const struct session *s, const char *message)
{
    struct audit_record r;

    if (file_of(s) == NULL)
        return;
    r = record_of(s, "denied");
    audit_put_text(&r, "error", message);
    (void)audit_file_write(file_of(s), &r); /* nothing refers to it */
}

void audit_table_access(struct logger *log, const struct audit_actor *who, const char *fields)
{
    struct audit_record r = {.event = "table.access"};
    char *copy, *rest;

    if (log_audit_file(log) == NULL)
        return;
    audit_put_actor(&r, who);
    rest = copy = xstrdup(fields);
    while (rest != NULL) {
        const char *field = strsep(&rest, " ");

        if (strncmp(field, "via=", strlen("via=")) == 0)
            audit_put_text(&r, "via", field + strlen("via="));
        else
            audit_put_item(&r, "access", field);
    }
    free(copy);
    (void)audit_file_write(log_audit_file(log), &r); /* nothing refers to it */
}
