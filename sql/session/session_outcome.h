/*
 * session_outcome.h - tells the client which tablet will have the outcome of its transaction (T46).
 *
 * Thread: the session's.
 */
#ifndef MRD_SQL_SESSION_SESSION_OUTCOME_H
#define MRD_SQL_SESSION_SESSION_OUTCOME_H

struct session;
struct sql_sink;

/* Sends the ParameterStatus meridian_transaction_home, once the open transaction has a home. */
void session_report_home(struct session *s, const struct sql_sink *sink);

#endif
