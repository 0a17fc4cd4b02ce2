/*
 * resend_protocol.h - keeps a query from writing through a name that its client has not heard of.
 *
 * The report of a new name (hidden_writes.h) may be lost together with the query's answer. A client
 * that has sent RESEND_OFFER therefore gets the report and RESEND_SQLSTATE instead of an answer,
 * and sends the query again. libmeridian includes this header too, so it depends on nothing.
 */
#ifndef MRD_SQL_SESSION_RESEND_PROTOCOL_H
#define MRD_SQL_SESSION_RESEND_PROTOCOL_H

/* The whole text of a simple query. To other servers it is an empty one. */
#define RESEND_OFFER "-- meridian.resend"

/* Nothing of the request has been committed. */
#define RESEND_SQLSTATE "55M01"

#endif
