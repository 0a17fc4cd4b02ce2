/* SAVEPOINT, RELEASE and ROLLBACK TO. */
#include <stdlib.h>

#include "base/array.h"
#include "base/check.h"
#include "base/mutant.h"
#include "sql/session/altered_tables.h"
#include "sql/session/audit_stream.h"
#include "sql/session/session_hooks.h"
#include "sql/session/session_int.h"
#include "txn/gateway/row_locks.h"
#include "txn/tables/table_locks.h"

enum { SAVEPOINTS_MAX = 100000 }; /* of one transaction; drivers set one before each statement */

static void forget_after(struct session *s, size_t n)
{
    while (s->n_savepoints > n)
        free(s->savepoints[--s->n_savepoints].name);
}

void session_forget_savepoints(struct session *s)
{
    if (s->savepoints == NULL)
        return;
    forget_after(s, 0);
    free(s->savepoints);
    s->savepoints = NULL;
    s->cap_savepoints = 0;
}

/* A cursor that outlives the savepoint may have locked rows after it that it has yet to return. The
 * statement that is running and the cursor of a FOR loop around the block were not read meanwhile. */
static bool has_locking_cursor(const struct session *s, const struct savepoint *since)
{
    for (const struct portal *p = s->portals; p != NULL; p = p->next)
        if (p->made <= since->n_made_portals && !p->ended && !p->done && !p->active && !p->pinned &&
            p != s->running && (p->prepared->bound.locks || p->prepared->bound.calls_write))
            return true;
    return false;
}

/* The positions of the transaction's own sequences survive a rollback, and so must their locks.
 * Returns false if locks stay. */
static bool unlock_rows_since(struct session *s, size_t n)
{
    return s->own_sequences.n_locks == 0 && s->own_sequences.n_states == 0 &&
           !has_locking_cursor(s, &s->savepoints[n - 1]) &&
           !(s->has_altered && altered_is_locked_since(s, s->savepoints[n - 1].used)) &&
           txn_unlock_since(s->txn, n);
}

bool session_keep_savepoints(struct session *s, enum status st)
{
    if (s->state != SESSION_FAILED || s->n_savepoints == 0)
        return false;
    /* The names stay: ROLLBACK TO must say that the transaction is lost, not the savepoint. */
    if (st != ST_REJECT && st != ST_RETRY)
        session_rollback_own(s);
    else if (s->txn != NULL)
        (void)unlock_rows_since(s, s->n_savepoints); /* ROLLBACK TO asks again */
    return true;
}

/* As in PostgreSQL, a READ ONLY that came after savepoint n ends with it. */
static void release(struct session *s, size_t n)
{
    if (!s->routines.is_guest)
        txn_release(s->txn, n);
    s->no_writes = s->savepoints[n - 1].no_writes;
    forget_after(s, n - 1);
}

/* The newest of that name, by its number; 0: none. */
static size_t find(const struct session *s, const char *name)
{
    size_t n = s->n_savepoints;

    while (n > 0 && strcmp(s->savepoints[n - 1].name, name) != 0)
        n--;
    return n;
}

static enum status set_savepoint(struct session *s, const char *name, struct err *err)
{
    struct savepoint *p;
    size_t n;

    if (s->n_savepoints == SAVEPOINTS_MAX)
        return err_set(err, ST_REJECT, SQLSTATE_PROGRAM_LIMIT_EXCEEDED,
                       "cannot have more than %d savepoints in a transaction", SAVEPOINTS_MAX);
    s->savepoints = array_reserve(s->savepoints, &s->cap_savepoints, s->n_savepoints + 1,
                                  sizeof *s->savepoints);
    p = &s->savepoints[s->n_savepoints++];
    *p = (struct savepoint){.name = xstrdup(name),
                            .n_made_portals = s->n_made_portals,
                            .settings = settings_mark(s->settings),
                            .checks = deferred_mark(&s->deferred),
                            .triggers = deferred_triggers_mark(&s->deferred),
                            .n_moved = s->moved.n,
                            .used = session_mark_used(s),
                            .n_notifies = session_mark_actions(s),
                            .no_writes = s->no_writes,
                            .changed_schema = s->committed != NULL,
                            .catalog_from = s->catalog->from,
                            .first = !s->touched && s->mode == TXN_READ_WRITE};
    s->own_sequences.has_savepoint = true;
    audit_savepoint_set(s, s->n_savepoints);
    if (s->routines.is_guest) /* it has no writes to undo, and must not undo its host's */
        return ST_OK;
    n = txn_savepoint(s->txn);
    ASSERT(n == s->n_savepoints);
    return ST_OK;
}

static enum status begin_with_savepoints(struct session *s, enum txn_mode mode, size_t n,
                                         struct err *err)
{
    enum status st;

    session_rollback_own(s);
    TRY(session_begin(s, mode, 0, s->last_age, err));
    for (size_t i = 1; i <= n; i++) {
        size_t again = txn_savepoint(s->txn);

        ASSERT(again == i);
        s->own_sequences.has_savepoint = true;
    }
out:
    return st;
}

enum status session_begin_again(struct session *s, struct err *err)
{
    return begin_with_savepoints(s, s->mode, s->n_savepoints, err);
}

/* The transaction has lost its locks. A savepoint that came before all else goes on in a new one, of the same age: nothing is
 * missing there. Unless the client may ask for the outcome by the id of the old one. */
static enum status begin_again(struct session *s, size_t n, struct err *err)
{
    if (!s->savepoints[n - 1].first || s->named)
        return err_set(err, ST_ABORT, SQLSTATE_SERIALIZATION_FAILURE,
                       "could not serialize access: the transaction was aborted with its "
                       "savepoints and must be retried from the start");
    return begin_with_savepoints(s, TXN_READ_WRITE, n, err);
}

/* The transaction is back at savepoint n: the rest of the session's state follows. */
static enum status restore(struct session *s, size_t n, bool schema_too, struct err *err)
{
    const struct savepoint *p = &s->savepoints[n - 1];
    enum status st = ST_OK;

    audit_rolled_back_to(s, n);
    /* A strong table lock lasts as long as the lock on all rows that came with it. */
    if (unlock_rows_since(s, n) && !MUTATED(table_lock_outlasts_savepoint))
        txn_unlock_tables(s->txn, p->used.table_locks);
    catch_up_again(&s->catch_up);
    session_unuse(s, p->used);
    if (schema_too)
        TRY(session_schema_back(s, p->changed_schema, err));
    session_limit_waits(s);
    TRY(own_sequences_restore(&s->own_sequences, s->txn, err));
    settings_go_back(s->settings, p->settings);
    deferred_go_back(&s->deferred, p->checks);
    deferred_triggers_go_back(&s->deferred, p->triggers);
    session_undo_actions(s, p->n_notifies);
    moved_go_back(&s->moved, p->n_moved);
    s->no_writes = p->no_writes;
    forget_after(s, n);
out:
    return st;
}

static enum status roll_back_to(struct session *s, size_t n, struct err *err)
{
    enum status st = ST_ABORT;

    session_end_portals(s, s->savepoints[n - 1].n_made_portals);
    if (s->txn != NULL)
        st = txn_rollback_to(s->txn, n, err);
    if (st == ST_ABORT)
        st = begin_again(s, n, err);
    if (st == ST_OK)
        st = restore(s, n, true, err);
    if (st == ST_OK)
        s->state = SESSION_IN_TXN;
    return st;
}

enum status session_begin_subtxn(struct session *s, struct err *err)
{
    return set_savepoint(s, "", err);
}

void session_release_subtxn(struct session *s)
{
    size_t n = s->n_savepoints;
    size_t outer = n > 1 ? s->savepoints[n - 2].settings : 0;

    release(s, n);
    if (s->routines.marked && s->routines.settings_mark > outer)
        outer = s->routines.settings_mark;
    settings_release(s->settings, outer);
}

enum status session_rollback_subtxn(struct session *s, struct err *err)
{
    size_t n = s->n_savepoints;
    const struct savepoint *p = &s->savepoints[n - 1];
    enum status st;

    session_end_portals(s, p->n_made_portals);
    if (s->routines.is_guest) {
        settings_go_back(s->settings, p->settings);
        session_release_subtxn(s);
        return ST_OK;
    }
    st = txn_rollback_to(s->txn, n, err);
    /* A new catalog would invalidate every plan. */
    if (st == ST_OK)
        st = restore(s, n, s->catalog->from != p->catalog_from, err);
    session_release_subtxn(s);
    return st;
}

enum status session_savepoint_stmt(struct session *s, const struct txn_stmt *t,
                                   const char **out_tag, struct err *err)
{
    const char *what = t->txn == TXN_SAVEPOINT ? "SAVEPOINT"
                       : t->txn == TXN_RELEASE ? "RELEASE SAVEPOINT"
                                               : "ROLLBACK TO SAVEPOINT";
    size_t n;

    *out_tag = t->txn == TXN_SAVEPOINT ? "SAVEPOINT"
               : t->txn == TXN_RELEASE ? "RELEASE"
                                       : "ROLLBACK";
    if (s->state == SESSION_IDLE)
        return err_set(err, ST_REJECT, SQLSTATE_NO_ACTIVE_SQL_TRANSACTION,
                       "%s can only be used in transaction blocks", what);
    if (t->txn == TXN_SAVEPOINT)
        return set_savepoint(s, t->savepoint, err);
    n = find(s, t->savepoint);
    if (n == 0)
        return err_set(err, ST_REJECT, SQLSTATE_INVALID_SAVEPOINT_SPECIFICATION,
                       "savepoint \"%s\" does not exist", t->savepoint);
    if (t->txn == TXN_ROLLBACK_TO)
        return roll_back_to(s, n, err);
    release(s, n);
    return ST_OK;
}
