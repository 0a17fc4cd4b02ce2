/* session_calls.h - users' functions that only a session can compute. Pure. */
#ifndef MRD_SQL_BIND_SESSION_CALLS_H
#define MRD_SQL_BIND_SESSION_CALLS_H

#include "sql/expr/expr.h"

/* Does `e` call a SQL function whose expression depends on the session, whatever it declares? */
bool calls_need_session(struct bx *e);

#endif
