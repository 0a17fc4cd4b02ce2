#include "sql/database/features.h"

#include "sql/changes/session_changes.h"
#include "sql/changes/session_notify.h"
#include "sql/changes/session_replication.h"
#include "sql/changes/session_watch.h"
#include "sql/changes/slots.h"
#include "sql/recovery/session_backup.h"
#include "sql/recovery/session_dump.h"
#include "sql/recovery/session_take_backup.h"
#include "sql/services/session_analyze.h"

static enum status open_session(struct session *s, struct err *err)
{
    s->facts.system_identifier = session_system_identifier;
    s->facts.next_change = session_next_change;
    s->facts.notify = session_notify;
    s->facts.listening = session_listening;
    s->facts.each_stream = session_each_stream;
    s->facts.is_own_job = session_is_own_job;
    s->facts.job_warnings = session_job_warnings;
    s->facts.replication = &session_replication_functions;
    return s->replication ? session_check_replication(s, "start walsender", err) : ST_OK;
}

static enum status run(struct session *s, const struct stmt *stmt, const struct row_out *out,
                       char *tag, size_t size, struct err *err)
{
    switch ((int)stmt->kind) {
#define DELEGATED(kind, node, tag, has, privileges, columns, run) STMT_CASE(kind, node, run)
#include "sql/parse/stmt_kinds.def"
    default:
        return err_set(err, ST_REJECT, SQLSTATE_INTERNAL_ERROR, "no feature runs %s",
                       stmt_tag(stmt));
    }
}

static void columns(const struct stmt *stmt, struct arena *mem, struct column_desc **out,
                    size_t *out_n)
{
#define NO_ROWS           (void)0
#define COLUMNS(function) function(n, mem, out, out_n)
#define DELEGATED(id, node, tag, has, privileges, columns, run)   \
    if (stmt->kind == (id)) {                                     \
        __attribute__((unused)) const __auto_type n = stmt->node; \
        columns;                                                  \
    }
#include "sql/parse/stmt_kinds.def"
}

const struct session_hooks feature_hooks = {.open = open_session,
                                            .close = slots_close,
                                            .end_txn = slots_end_txn,
                                            .run = run,
                                            .columns = columns,
                                            .run_replication = session_replication_command,
                                            .check_placement = session_check_backed_up,
                                            .placement_set = session_warn_of_schedules,
                                            .before_purge = slots_warn_of_purge,
                                            .mark = session_notify_mark,
                                            .undo = session_notify_go_back,
                                            .begin_commit = session_notify_begin_commit,
                                            .end_commit = session_notify_end_commit,
                                            .commit_alone = session_notify_commit};
