/*
 * session_analyze.h - makes the planner's statistics, for ANALYZE and in the background.
 */
#ifndef MRD_SQL_SERVICES_SESSION_ANALYZE_H
#define MRD_SQL_SERVICES_SESSION_ANALYZE_H

#include "sql/session/session_int.h"

/* In a transaction block it sees what is committed, and its result survives a rollback. */
enum status session_analyze(struct session *s, const struct analyzed_list *tables,
                            struct err *err) MRD_CHECKED;
/* See sql_database_round(). */
int64_t analyze_round(struct sql_database *db, const bool *stop);

#endif
