/*
 * session_cache.h - the sessions of a client cache (docs/internals/cache.md).
 *
 * One session of a cache listens: it relays the messages between the cache and the leaders. Others
 * are attached: their queries request read leases. s->cache is NULL in any other session, for which
 * only session_cache_call(), _is_message() and _close() may be called. Thread: the session's.
 */
#ifndef MRD_SQL_SESSION_SESSION_CACHE_H
#define MRD_SQL_SESSION_SESSION_CACHE_H

#include "sql/bind/bind_inputs.h"
#include "sql/func/func_cache.h"
#include "sql/session/session_int.h"

/* Implements func_catalog.cache_call. */
enum status session_cache_call(void *session, const struct func_cache_call *call, struct arena *mem,
                               struct datum *out, struct err *err) MRD_CHECKED;

/* Returns whether the statement only passes a message of the session's cache to the leaders. */
bool session_cache_is_message(const struct session *s, const char *text);

/* Sets p->cache_lease_ns of a new plan. */
void session_cache_planned(struct session *s, struct prepared *p, const struct bind_inputs *inputs);
/* Call before a statement that is a transaction by itself runs. Returns true if its result may be
 * cached; the transaction then records its reads. */
bool session_cache_begin(struct session *s, const struct prepared *p);
/* Requests the leases for the statement, which has returned all its rows. */
void session_cache_lease(struct session *s, const struct prepared *p);
/* Sends the grants of the last statement, as the parameter meridian_cache_grants. */
void session_cache_report(struct session *s, const struct sql_sink *sink);

/* Leases outlast the session, because the cache may still be serving hits (RL6). */
void session_cache_close(struct session *s);

#endif
