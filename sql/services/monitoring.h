/*
 * monitoring.h - what a node's monitor and HTTP port need from SQL without a session. Thread: any.
 */
#ifndef MRD_SQL_SERVICES_MONITORING_H
#define MRD_SQL_SERVICES_MONITORING_H

#include "sql/session/session.h"

struct objectives;

/* Takes a schema lease, which also refreshes the catalog that sql_login_cached() uses. Sets
 * *out_restoring if the cluster is being restored and admits only superusers. */
enum status sql_confirm_catalog(struct sql_database *db, const struct txn_patience *how,
                                bool *out_restoring, struct err *err) MRD_CHECKED;

/* Sets the gauges of moves from other databases. Without a catalog they keep their values. */
void sql_update_import_gauges(struct sql_database *db, const struct txn_patience *how);

/* Returns the node's objectives (objectives/objectives.h), which last as long as the database. */
struct objectives *sql_objectives(struct sql_database *db);

/* Returns the name of the user table that a key belongs to, in mem, or NULL. */
const char *sql_table_of_key(struct sql_database *db, struct bytes key,
                             const struct txn_patience *how, struct arena *mem);

/* Returns the id of the session that runs a transaction, or 0. It may ask another node. */
uint32_t sql_session_of_txn(struct sql_database *db, struct txn_id txn);

/* The sessions and the statement statistics of this node. They live as long as `db`. */
struct activities *sql_activities(struct sql_database *db);
struct statement_stats *sql_statement_stats(struct sql_database *db);
/* Returns a reference to the last catalog of all databases that the node has seen, or NULL. It
 * never waits. */
struct catalog *sql_last_catalog(struct sql_database *db);

#endif
