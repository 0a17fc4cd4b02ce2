/*
 * session_hooks.h - how a session reaches the features that stand above it.
 *
 * sql/database/features.c supplies the hooks, and none is NULL. Thread: the session's.
 */
#ifndef MRD_SQL_SESSION_SESSION_HOOKS_H
#define MRD_SQL_SESSION_SESSION_HOOKS_H

#include "sql/session/session_int.h"

struct session_hooks {
    /* Gives a new session the functions of the features. `close` follows a failure, too. */
    enum status (*open)(struct session *s, struct err *err);
    void (*close)(struct session *s);
    void (*end_txn)(struct session *s, bool committed); /* only while it holds replication slots */

    /* The DELEGATED rows of stmt_kinds.def. For NO_ROWS, `columns` leaves its outputs alone. */
    enum status (*run)(struct session *s, const struct stmt *stmt, const struct row_out *out,
                       char *tag, size_t size, struct err *err);
    void (*columns)(const struct stmt *stmt, struct arena *mem, struct column_desc **out,
                    size_t *out_n);
    /* Runs a command of the replication protocol, and completes it in the session's sink. */
    enum status (*run_replication)(struct session *s, const char *text, struct err *err);
    enum status (*check_placement)(struct session *s, const struct policy *policy, struct err *err);
    void (*placement_set)(struct session *s, const struct policy *policy);
    enum status (*before_purge)(struct session *s, struct err *err); /* PURGE DROPPED */

    /* Actions are what a transaction has queued for its commit, such as NOTIFY. These hooks are
     * called only while there are some, so other transactions pay one comparison. */
    size_t (*mark)(const struct session *s);
    void (*undo)(struct session *s, size_t mark);
    /* These two enclose the commit if session_txn_has_actions(); else commit_alone follows it. */
    enum status (*begin_commit)(struct session *s, struct err *err);
    void (*end_commit)(struct session *s, bool committed);
    enum status (*commit_alone)(struct session *s, struct err *err);
};

static inline size_t session_mark_actions(const struct session *s)
{
    return s->notifies == NULL ? 0 : s->db->hooks->mark(s);
}

/* Drops what was queued since the mark. Mark 0 drops everything. */
static inline void session_undo_actions(struct session *s, size_t mark)
{
    if (s->notifies != NULL)
        s->db->hooks->undo(s, mark);
}

/* True if something is queued, and the open transaction can write it. A read-only one does so only
 * if its client knows its id, by which it may ask whether its notifications were sent. */
static inline bool session_txn_has_actions(const struct session *s)
{
    return s->notifies != NULL && s->txn != NULL && s->mode == TXN_READ_WRITE &&
           (!s->no_writes || s->named);
}

#endif
