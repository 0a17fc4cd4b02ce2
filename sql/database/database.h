/*
 * database.h - the SQL layer of one node: what its sessions share, and its background work.
 */
#ifndef MRD_SQL_DATABASE_DATABASE_H
#define MRD_SQL_DATABASE_DATABASE_H

#include "sql/session/session.h"

struct cluster_restore; /* sql/recovery/cluster_restore/cluster_restore.h */
struct trace_store;     /* sql/services/activity/trace_store.h */
struct wanted_source;   /* placement/core/wanted.h */

enum status sql_database_open(const struct sql_database_options *opts, struct sql_database **out,
                              struct err *err) MRD_CHECKED;
/* Reads the planner's statistics of other nodes, and analyzes the tables that this node's sessions
 * have changed much. One thread calls it repeatedly; it returns how long to pause, in ns. *stop
 * ends it early. */
int64_t sql_database_round(struct sql_database *db, const bool *stop);
/* Keeps the advisory locks of this node's sessions alive: likewise, by another thread. */
int64_t sql_database_lock_round(struct sql_database *db);
/* Shares out quotas among the nodes and measures storage: likewise, by a thread of its own. */
int64_t sql_database_quota_round(struct sql_database *db, const bool *stop);
/* As txn_learn_histories(), with the history that replication slots hold. One thread calls it. */
enum status sql_database_learn_histories(struct sql_database *db, const struct txn_patience *how,
                                         struct err *err) MRD_CHECKED;
/* Updates the metrics of replication slots. Call it now and then, from one thread. */
void sql_database_slot_round(struct sql_database *db, const struct txn_patience *how);
/* Starts threads for expired rows that take too long for the row expiry job: likewise, by a third
 * thread. sql_database_stop_expiry(), from any thread, cancels and joins them for good. */
int64_t sql_database_expiry_round(struct sql_database *db);
void sql_database_stop_expiry(struct sql_database *db);
/* For a node that stops: see sequence_blocks_release(). */
void sql_database_release_sequences(struct sql_database *db);
/* Serves this node's watches and listeners, by a thread of its own. It waits for work itself, until
 * sql_database_stop_watches() is called from any thread. */
int64_t sql_database_watch_round(struct sql_database *db);
void sql_database_stop_watches(struct sql_database *db);
/* Returns the key of the outermost row in which the key is interleaved, or else the key itself. It
 * goes by the last catalog that this node has seen. Any thread. */
struct bytes sql_database_family_of(struct sql_database *db, struct bytes key);
/* The placement policies in force (sql/catalog/wanted.h). Valid until the database is closed. */
struct wanted_source sql_database_wanted(struct sql_database *db);
/* Valid until the database is closed. NULL without sql_database_options.restore. */
struct cluster_restore *sql_database_restore(struct sql_database *db);
struct trace_store *sql_database_traces(struct sql_database *db);
void sql_database_close(struct sql_database *db);
/* A question that came through another node's `peers`. Any thread. */
void sql_database_answer(struct sql_database *db, struct bytes question, struct buf *out);
/* Like session_cancel, of a session on any node. A wrong secret, or one of 0, does nothing. */
void sql_database_cancel(struct sql_database *db, uint32_t pid, uint32_t secret);

#endif
