#include "tools/meridiand/sql_backend.h"

#include "sql/database/database.h"
#include "sql/session/session.h"

const struct frontend_backend sql_backend = {
    .login = sql_login,
    .open = session_open,
    .close = session_close,
    .cancel = session_cancel,
    .leave = session_leave,
    .state = session_state,
    .set = session_set,
    .get = session_get,
    .idle_limit_ms = session_idle_limit_ms,
    .shrink = session_shrink,
    .resume = session_resume,
    .has_committed_part = session_has_committed_part,
    .env = session_env,
    .run = session_run,
    .prepare = session_prepare,
    .describe = session_describe,
    .bind = session_bind,
    .set_traceparent = session_set_traceparent,
    .describe_portal = session_describe_portal,
    .execute = session_execute,
    .sync = session_sync,
    .report = session_report,
    .leaves = session_leaves,
    .settle = session_settle,
    .n_overlapping = session_n_overlapping,
    .await_overlapping = session_await_overlapping,
    .settle_oldest = session_settle_oldest,
    .again = session_again,
    .failed = session_failed,
    .close_statement = session_close_statement,
    .close_portal = session_close_portal,
    .cancel_elsewhere = sql_database_cancel,
};
