/* session_calls.h - users' functions that only a session can compute. Pure. */
#ifndef MRD_SQL_BIND_SESSION_CALLS_H
#define MRD_SQL_BIND_SESSION_CALLS_H

#include "sql/expr/expr.h"

/* Does `e` call a SQL function whose expression depends on the session, whatever it declares? */
bool calls_need_session(struct bx *e);
/* Given two bindings of an expression, do the names in its functions' bodies mean the same? */
bool calls_resolve_alike(struct bx *a, struct bx *b);

#endif
