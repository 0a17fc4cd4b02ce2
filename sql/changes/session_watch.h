/*
 * session_watch.h - WATCH and UNWATCH, and the session's subscriber, which LISTEN uses too.
 *
 * For sql/session only. Thread: the session's.
 */
#ifndef MRD_SQL_CHANGES_SESSION_WATCH_H
#define MRD_SQL_CHANGES_SESSION_WATCH_H

#include "sql/session/session_int.h"

/* Makes s->subscriber if there is none yet. */
enum status session_subscribe(struct session *s, struct err *err) MRD_CHECKED;
/* 42939 if the name is reserved for the server's own messages. */
enum status session_check_channel(const char *name, struct err *err) MRD_CHECKED;

/* Runs WATCH, which returns one row. */
enum status session_watch(struct session *s, const struct maintenance_stmt *t,
                          const struct row_out *out, struct err *err) MRD_CHECKED;
void session_watch_columns(const struct maintenance_stmt *t, struct arena *mem,
                           struct column_desc **out, size_t *out_n);
/* Runs UNWATCH. A NULL name ends all watches. */
enum status session_unwatch(struct session *s, const char *name) MRD_CHECKED;
/* Implements func_catalog.each_stream. */
void session_each_stream(void *session, void (*fn)(void *fn_arg, const struct func_stream *s),
                         void *fn_arg);

#endif
