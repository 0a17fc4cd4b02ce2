/*
 * session_route.h - tells a client that asks for it which node leads the key of a statement.
 *
 * route_protocol.h has the messages. Thread: the session's.
 */
#ifndef MRD_SQL_SESSION_SESSION_ROUTE_H
#define MRD_SQL_SESSION_SESSION_ROUTE_H

#include "sql/session/session_int.h"

/* Sets p->wants_hints by the statement's name, before it is planned. */
void session_route_named(struct session *s, struct prepared *p);

/* The other functions are for statements that want hints, and for sessions that have had one. */
void session_route_planned(struct prepared *p); /* after each generic plan */
void session_route_executed(struct session *s, const struct prepared *p,
                            const struct datum *params);
void session_route_report(struct session *s, const struct sql_sink *sink);
void session_route_close(struct session *s);

#endif
