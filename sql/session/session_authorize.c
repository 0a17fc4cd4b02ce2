/*
 * The privilege gate for statements without a plan. stmt_kinds.def says what each kind requires,
 * and status_tables.c what each SHOW CLUSTER topic does. Whatever is not listed is denied.
 */
#include <strings.h>

#include "sql/session/session_int.h"
#include "sql/sysviews/status_tables.h"

static enum status deny(struct err *err)
{
    return err_set(err, ST_REJECT, SQLSTATE_INSUFFICIENT_PRIVILEGE,
                   "permission denied for this statement");
}

/*
 * Settings and the tables of schema meridian are public; the tables hide statements, keys and
 * transaction ids row by row. session_transaction_outcome() checks whose transaction it is.
 */
static enum status authorize_show(struct session *s, const struct show_stmt *t, struct err *err)
{
    const struct status_table *topic = status_table_by_topic(t->arg != NULL ? t->arg : "");

    if (strcasecmp(t->name, "cluster") != 0 ||
        (topic != NULL && (topic->flags & STATUS_SUPERUSER) == 0))
        return ST_OK;
    return session_check_superuser(s, "show this cluster topic", err);
}

static enum status authorize_job(struct session *s, const struct job_stmt *t, struct err *err)
{
    switch (t->of) {
    case JOB_STMT_OF_JOB:
        return session_check_superuser(s, "change jobs", err);
    case JOB_STMT_OF_SESSION: /* session_check_signal() checks the other session's role */
    case JOB_STMT_OF_QUERY:
        return ST_OK;
    }
    return deny(err);
}

enum status session_authorize(struct session *s, const struct stmt *stmt, struct err *err)
{
    switch ((int)stmt->kind) {
#define ANYONE                                    ST_OK
#define CHECKED_BY_RUNNER                         ST_OK
#define SUPERUSER(what)                           session_check_superuser(s, what, err)
#define CHECKED_BY(function)                      function(s, n, err)
#define UTILITY(kind, node, tag, has, check, ...) STMT_CASE(kind, node, check)
#define DELEGATED                                 UTILITY
#include "sql/parse/stmt_kinds.def"
    default: /* schema changes are checked in their transaction (ddl_rights.c) */
        return stmt_has(stmt, STMT_IS_SCHEMA_CHANGE) ? ST_OK : deny(err);
    }
}
