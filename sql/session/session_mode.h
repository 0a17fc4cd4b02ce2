/*
 * session_mode.h - how sessions and jobs obey the cluster's mode (sql/catalog/cluster_mode.h), and
 * the modes of a session's transaction.
 *
 * For sql/session only. Thread: the session's.
 */
#ifndef MRD_SQL_SESSION_MODE_H
#define MRD_SQL_SESSION_MODE_H

#include "sql/session/session_int.h"

/* The mode of the catalog that the session's transaction or statement has taken, unless this node
 * has just found a fence. */
static inline enum cluster_mode_kind session_mode(const struct session *s)
{
    return __atomic_load_n(&s->db->fence_pending, __ATOMIC_RELAXED) ? CLUSTER_MODE_FENCED
                                                                    : s->cluster_mode;
}

static inline bool session_cluster_is_writable(const struct session *s)
{
    return session_mode(s) == CLUSTER_MODE_READ_WRITE;
}

/* Returns whether default_transaction_read_only holds for a transaction outside a block. */
bool session_defaults_to_read_only(const struct session *s);
/* Returns whether the transaction or the cluster keeps the running statement from writing. */
bool session_is_read_only(const struct session *s);
/* Applies a setting that a running query has changed, if it is a mode of the transaction. That can
 * only stop writing. It keeps its isolation level, and refuses a stronger one (25001). */
enum status session_follow_mode(struct session *s, const char *name, struct err *err) MRD_CHECKED;
/* READ ONLY at any time, the others before the first query only (25001). */
enum status session_set_modes(struct session *s, const struct txn_modes *m,
                              struct err *err) MRD_CHECKED;

/* Fails with 25006, naming `what`, unless the cluster is writable. */
enum status session_check_writable(const struct session *s, const char *what,
                                   struct err *err) MRD_CHECKED;

/* Fails with 55000 if the accesses include a table of an unfinished restore. */
enum status session_check_restored(const struct session *s, const struct bind_access *accesses,
                                   struct err *err) MRD_CHECKED;

/* Fails with 57P03 if the cluster is being restored and the login is not a superuser's. */
enum status session_admit(struct sql_database *db, const struct sql_login *login,
                          struct err *err) MRD_CHECKED;
/* Gives a new session the mode of the catalog that its login has read. */
void session_begin_mode(struct session *s);
/* Takes the mode of a catalog that is current. */
void session_note_mode(struct session *s, const struct catalog *c);
/* Learns the current mode outside a transaction. Without a quorum it takes the last known one. */
void session_refresh_mode(struct session *s);
/* True if the open read-write transaction must not continue under that newer catalog. */
bool session_mode_ends_txn(const struct session *s, const struct catalog *newer);

/* The session has taken the catalog for a transaction with these options, which reads the past or
 * runs on a standby. Moves both to the newest consistent state that is not later. */
enum status session_choose_consistent(struct session *s, struct txn_options *io,
                                      struct err *err) MRD_CHECKED;

/* Makes the jobs that change data wait while the cluster accepts no writes. */
void session_gate_jobs(struct sql_database *db);

#endif
