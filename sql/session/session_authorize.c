/*
 * The privilege gate for statements without a plan. Each statement kind, maintenance command and
 * SHOW CLUSTER topic is listed with what it requires; whatever is not listed is denied.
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

static enum status authorize_maintenance(struct session *s, const struct maintenance_stmt *t,
                                         struct err *err)
{
    switch (t->maint) {
    case MAINT_CHECK: /* it shows the rows that are at fault */
        return session_check_superuser(s, "check tables", err);
    case MAINT_CHECKPOINT:
        return session_check_superuser(s, "do CHECKPOINT", err);
    case MAINT_VACUUM: /* session_analyze() skips tables that the role does not own */
    case MAINT_ANALYZE:
    case MAINT_LOCK:    /* session_lock_tables() checks SELECT */
    case MAINT_DISCARD: /* these four concern only the session itself */
    case MAINT_CLOSE:
    case MAINT_UNLISTEN:
    case MAINT_UNWATCH:
    case MAINT_LISTEN: /* these two are open to every role, as in PostgreSQL */
    case MAINT_NOTIFY:
    case MAINT_WATCH:  /* session_watch() checks SELECT */
    case MAINT_ABSENT: /* changes nothing */
        return ST_OK;
    }
    return deny(err);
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
    switch (stmt->kind) {
    case STMT_ALTER_CLUSTER:
        return session_check_superuser(s, "alter the cluster", err);
    case STMT_BACKUP:
        return session_check_superuser(s, "back up, restore or recover the cluster", err);
    case STMT_JOB:
        return authorize_job(s, stmt->job, err);
    case STMT_MAINTENANCE:
        return authorize_maintenance(s, stmt->maintenance, err);
    case STMT_SHOW:
        return authorize_show(s, stmt->show, err);
    case STMT_TXN: /* these concern only the session itself */
    case STMT_DEALLOCATE:
    case STMT_FETCH:
    case STMT_SET:     /* session_set_value() checks roles and restricted settings */
    case STMT_SPLIT:   /* session_split() checks ownership */
    case STMT_PREPARE: /* the binder checks the plan inside these (bind_rights.c) */
    case STMT_EXECUTE:
    case STMT_EXPLAIN:
    case STMT_COPY:
    case STMT_CALL: /* the binder checks EXECUTE, and each statement in the body is checked */
    case STMT_DECLARE:
    case STMT_CREATE_TABLE: /* schema changes are checked in their transaction (ddl_rights.c) */
    case STMT_CREATE_INDEX:
    case STMT_DROP:
    case STMT_TRUNCATE:
    case STMT_ALTER_TABLE:
    case STMT_CREATE_SEQUENCE:
    case STMT_ALTER_SEQUENCE:
    case STMT_CREATE_VIEW:
    case STMT_RENAME:
    case STMT_OWNER:
    case STMT_CREATE_SCHEMA:
    case STMT_DATABASE:
    case STMT_CREATE_TABLE_AS:
    case STMT_COMMENT:
    case STMT_CREATE_TYPE:
    case STMT_ALTER_TYPE:
    case STMT_FUNCTION:
    case STMT_ROLE:
    case STMT_GRANT:
    case STMT_PLACEMENT:
    case STMT_TRIGGER:
    case STMT_POLICY:
    case STMT_EXTENSION:
    case STMT_PUBLICATION:
        return ST_OK;
    case STMT_SELECT: /* these run only through a plan */
    case STMT_INSERT:
    case STMT_UPDATE:
    case STMT_DELETE:
    case STMT_MERGE:
        break;
    }
    return deny(err);
}
