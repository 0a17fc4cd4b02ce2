/*
 * outdated_indexes.h - finds the indexes that another version of ICU has made, and starts the jobs
 * that rebuild them once all nodes have the same version (L4).
 */
#ifndef MRD_SQL_SERVICES_OUTDATED_INDEXES_H
#define MRD_SQL_SERVICES_OUTDATED_INDEXES_H

#include "sql/session/session.h"

/* The number of such indexes that the last round has found. Thread: any. */
struct metric *outdated_indexes_gauge(struct metrics *m);
/* Call it now and then, from one thread. It does not wait for the jobs. */
void outdated_indexes_round(struct sql_database *db, const struct txn_patience *how);
/* Answers another node's question about a version. False: it is another question. Thread: any. */
bool outdated_indexes_serve(struct bytes question, struct buf *out);

#endif
