/*
 * delegation.h - the SQL side of running a batch on the node that leads its rows.
 *
 * At the gateway the batch's first statement is a probe, which ends before its first request would
 * leave. The frontend then sends the batch to a proxy, which is a copy of the session on that node.
 * docs/internals/delegation.md has the protocol and the invariants F19 to F27.
 *
 * Thread: the session's.
 */
#ifndef MRD_SQL_SESSION_DELEGATION_H
#define MRD_SQL_SESSION_DELEGATION_H

#include "sql/session/delegation_hints.h"
#include "sql/session/session.h"
#include "sql/settings/settings.h"
#include "txn/commit/outcome_home.h"

/* What a proxy may commit. Zeroed memory allows only read-only transactions. */
struct delegation_grant {
    struct txn_id id; /* of the batch; see delegation_commit_id() */
    bool may_write;
    struct txn_homes homes; /* where the gateway looks for a commit that it has not heard of */
    int64_t round_trip_ns;  /* to the gateway, as the proxy's node has measured it */
};

/* Returns the id of the batch's commit number n, counted from 0. */
static inline struct txn_id delegation_commit_id(const struct delegation_grant *g, unsigned n)
{
    return (struct txn_id){g->id.start - n, g->id.gateway, g->id.counter};
}

/* What a query for the outcome of a proxy's commit needs. */
struct delegated_commit {
    struct txn_id
        id; /* differs from delegation_commit_id() only in its start, if that is too old */
    group_id home;
};

/* The gateway */

/* Returns the same object for the life of the session. */
const enum delegation_mode *delegation_mode_of(const struct session *s);

struct delegation_offer {
    struct delegation_hints *hints; /* the node's */
    /* Counts the transactions of the batch. It returns 0 unless that is closed or may still be, and
     * the client has seen nothing of it. Most batches never need the answer. */
    unsigned (*count_transactions)(void *arg);
    void *arg;
};
/* A batch begins. Unless its probe finds a node, delegation_finish() comes next. */
void delegation_offer(struct session *s, const struct delegation_offer *offer);
/* The batch's first transaction has ended at the gateway. */
void delegation_finish(struct session *s);
/* Call it after a statement has failed. If that was the end of a probe, it returns the node, and
 * one of the next two calls must follow. Otherwise it returns 0. */
node_id delegation_found(struct session *s, struct delegation_grant *out);
/* Makes the session as it was before the batch. The statement_timeout of its next transaction is
 * shorter by spent_ns. */
void delegation_rewind(struct session *s, int64_t spent_ns);
/* Takes over what a proxy's transactions have changed. `committed` is 0, or a later commit. */
void delegation_accept(struct session *s, struct bytes state, tstamp committed);
void delegation_learn(struct session *s, const struct delegation_report *report);
/* Counts an error of the batch that no statement has raised. */
void delegation_count_failure(struct session *s, int64_t waited_ns, const struct err *err);

/* What the gateway has to know while its batch is away. */
bool delegation_is_cancelled(const struct session *s);
int64_t delegation_timeout_ns(const struct session *s); /* statement_timeout */
/* Returns whether the probe was the first of several statements in its transaction. */
bool delegation_has_several_statements(const struct session *s);
/* Returns whether the session has got a quota that its proxy would not keep. */
bool delegation_must_return(const struct session *s);

/* Both nodes */

/* Appends what a proxy is opened from. A proxy serves further batches while that is the same. */
void delegation_put_identity(const struct session *s, struct buf *out);
/* Appends what a transaction may change in a session without ending its delegation. */
void delegation_put_state(struct session *s, struct buf *out);
/* Appends a prepared statement. Returns false if there is none, or if it must stay here. */
bool delegation_put_statement(struct session *s, const char *name, struct buf *out);

/* The proxy */

/* Returns NULL if this node cannot stand in for that session. Close it with session_close(). */
struct session *delegation_open_proxy(struct sql_database *db, struct bytes identity);
/* Begins a batch. After false, as after any transaction that is given up, the session is closed. */
bool delegation_serve(struct session *s, const struct delegation_grant *grant, struct bytes state,
                      struct bytes statements);
/* Call it before each ReadyForQuery. Returns false if the transaction must be given up. Otherwise,
 * if session_leaves(), *out describes the commit that session_settle() will make. */
bool delegation_may_answer(struct session *s, struct delegated_commit *out);
void delegation_clear_cancel(struct session *s);
bool delegation_waits_for_lock(const struct session *s); /* on any thread */
/* The gateway will run the last transaction itself, so its error does not count. */
void delegation_give_up(struct session *s);
/* Ends the batch. The caller fills in n_transactions and duration_ns. */
struct delegation_report delegation_end_batch(struct session *s);

#endif
