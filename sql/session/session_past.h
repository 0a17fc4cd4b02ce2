/*
 * session_past.h - a query AS OF SYSTEM TIME inside a statement that writes in the present: the
 * source of INSERT ... SELECT and of CREATE TABLE AS.
 *
 * The query is planned against the catalog of its time and reads in a read-only transaction of its
 * own, beside the session's. So it can copy from a table that was dropped or altered since. The
 * privileges are checked as for any historical read. For sql/session only. Thread: the session's.
 */
#ifndef MRD_SQL_SESSION_PAST_H
#define MRD_SQL_SESSION_PAST_H

#include "sql/session/session_int.h"

struct past_query;

/* Plans p, a SELECT with AS OF SYSTEM TIME, against the catalog at that time, *out_at. The
 * session's transaction and catalog stay as they are. */
enum status session_plan_in_past(struct session *s, struct prepared *p, tstamp *out_at,
                                 struct err *err) MRD_CHECKED;

/* The query `select`, which is part of `outer` and shares its parameters. Both are borrowed. */
struct past_query *past_query_new(struct session *s, struct prepared *outer,
                                  struct select_stmt *select);
/* Replaces p->past. If p is an INSERT whose source reads AS OF, returns what the binder needs to
 * plan that source. Otherwise both are NULL. */
const struct bind_past_source *past_source_of_insert(struct session *s, struct prepared *p);

/* Evaluates the time and plans the query. `targets` may be NULL. Fails if the query writes or
 * locks, or returns a type that the session's current catalog lacks. */
enum status past_query_plan(struct past_query *q, const struct bind_targets *targets,
                            struct err *err) MRD_CHECKED;
/* Has the result columns after past_query_plan. */
const struct prepared *past_query_prepared(const struct past_query *q);

enum status past_query_open(struct past_query *q, const struct datum *params,
                            struct err *err) MRD_CHECKED;
/* The row is valid until the next call. ST_NOTFOUND after the last one. */
enum status past_query_next(struct past_query *q, const struct datum **out_row,
                            struct err *err) MRD_CHECKED;
/* The same rows, for the executor of an INSERT. */
struct row_feed *past_query_feed(struct past_query *q);
/* Ends the read. Accepts NULL, and a query that is not open. */
void past_query_close(struct past_query *q);

void past_query_free(struct past_query *q); /* NULL is fine */

#endif
