/*
 * session_stats.h - measures a session's statements, for the statistics and the statement log.
 * Thread: the session's.
 */
#ifndef MRD_SQL_SESSION_STATS_H
#define MRD_SQL_SESSION_STATS_H

#include "base/admission.h"
#include "base/wait_state.h"
#include "sql/parse/ast.h"
#include "sql/services/activity/statement_stats.h"
#include "sql/services/activity/usage.h"
#include "sql/session/session_objectives.h"
#include "sql/session/session_trace.h"
#include "txn/txn.h"

struct session;

struct session_stats {
    struct statement_recorder recorder;
    struct usage_recorder usage;
    struct session_objectives objectives;
    struct session_trace trace;
    bool in_txn; /* a statement has begun since the last transaction was counted */
    struct admission_ticket ticket; /* attached to the thread while a statement runs */
    const struct log_settings *log; /* sql/settings/settings.h */
    struct hist *latency;           /* the node's; may be NULL */
    struct statement_slot *slot;    /* of the last statement that ended; NULL: none has */
    bool has_failed;                /* that statement */

    /* The running statement. Its text is a range of `source`. */
    const struct stmt *stmt;
    const char *source;
    int64_t start_mono;
    struct time_account before; /* the thread's account at that time */
    int64_t rows, retries;
    struct wait_state wait;
    struct wait_state *outer_wait; /* of the statement within which a nested session runs */
    bool is_resumed;               /* a suspended portal continues: this is not another call */

    /* A statement whose commit is still in flight is recorded when the session settles. */
    struct {
        struct time_account split;
        int64_t proposed_mono;
        int64_t accounted_ns;       /* the thread's total when the commit began */
        _Atomic int64_t ended_mono; /* set by the thread that ends the commit; 0: not yet */
        struct txn_told told;       /* the frontend's callback */
        char *text;                 /* owned; NULL unless slow statements are logged */
    } commit;
};

void session_stats_open(struct session *s);
void session_stats_close(struct session *s);

/* planning_ns was spent earlier, when the statement was prepared. */
void session_stats_begin(struct session *s, const struct stmt *stmt, const char *source,
                         int64_t planning_ns);
void session_stats_end(struct session *s, enum status st, const struct err *err);
/* Attributes the running statement, an EXECUTE, to the planned statement that it executes. */
void session_stats_redirect(struct session *s, const struct stmt *stmt, const char *source);
/* Takes the number of rows from the command tag of a statement without a plan. */
void session_stats_count_tag(struct session *s, const char *tag);
/* Turns the last statement's error into a retry. */
void session_stats_retry(struct session *s);

/* Returns a callback for txn_commit_leave() that notes the time, and then calls `told`. */
struct txn_told session_stats_leave_commit(struct session *s, struct txn_told told);
/* These two surround the wait for such a commit. */
void session_stats_begin_settle(struct session *s);
void session_stats_end_settle(struct session *s, enum status st, const struct err *err);

/* Counts the transaction that has ended, and publishes its usage counts. */
void session_stats_end_txn(struct session *s, bool committed);
/* Implements func_catalog.reset_usage. Returns 42501 unless the role is a superuser. */
enum status session_reset_usage(void *session, struct err *err) MRD_CHECKED;

/* Implements func_catalog.reset_statements. Returns 42501 unless the role is a superuser. */
enum status session_reset_statements(void *session, int64_t role_oid, int64_t database_oid,
                                     int64_t fingerprint, struct err *err) MRD_CHECKED;

#endif
