#include "sql/changes/session_replication.h"

#include <inttypes.h>

#include "placement/upgrade/cluster_rows.h"
#include "sql/parse/lex.h"
#include "sql/parse/snapshot_name.h"
#include "sql/session/session_mode.h"
#include "sql/sysviews/virtual.h"
#include "sql/types/lsn.h"
#include "sql/types/type_ops.h"

enum { RESULT_COLUMNS = 4, TIMELINE = 1 };

static void send_row(const struct session *s, const char *const names[static RESULT_COLUMNS],
                     const struct datum values[static RESULT_COLUMNS])
{
    struct column_desc columns[RESULT_COLUMNS];

    for (size_t i = 0; i < RESULT_COLUMNS; i++)
        columns[i] = (struct column_desc){.name = names[i], .type = values[i].type, .typmod = -1};
    s->sink->columns(s->sink->arg, columns, RESULT_COLUMNS);
    (void)s->sink->row(s->sink->arg, values, RESULT_COLUMNS); /* a lost client is noticed later */
}

enum status session_system_identifier(void *session, int64_t *out, struct err *err)
{
    struct session *s = session;
    struct txn_patience how = session_patience(s);
    struct cluster_id cluster;
    enum status st = cluster_id_get(s->db->opts.space, &how, &cluster, err);

    if (st == ST_OK)
        *out = cluster_id_number(&cluster);
    return st;
}

static enum status identify_system(struct session *s, struct err *err)
{
    static const char *const names[] = {"systemid", "timeline", "xlogpos", "dbname"};
    int64_t id = 0;
    tstamp lsn;
    enum status st;

    TRY(session_system_identifier(s, &id, err));
    TRY(session_current_lsn(s, &lsn, err));
    send_row(s, names,
             (struct datum[]){virtual_text(arena_printf(&s->text_mem, "%" PRId64, id)),
                              {.type = TYPE_INT4, .i = TIMELINE},
                              virtual_text(lsn_text((uint64_t)lsn, &s->text_mem)),
                              virtual_text(s->database_name)});
out:
    return st;
}

static enum status check_snapshot(const struct session *s, enum slot_snapshot wanted,
                                  struct err *err)
{
    const char *rule = NULL;

    if (wanted == SNAPSHOT_EXPORT && s->state != SESSION_IDLE)
        rule = "(SNAPSHOT 'export') must not be called inside a transaction";
    else if (wanted == SNAPSHOT_USE && s->state != SESSION_IN_TXN)
        rule = "(SNAPSHOT 'use') must be called inside a transaction";
    else if (wanted == SNAPSHOT_USE && !session_may_begin_again(s))
        rule = "(SNAPSHOT 'use') must be called before any query";
    return rule == NULL ? ST_OK
                        : err_set(err, ST_REJECT,
                                  s->state == SESSION_IDLE ? SQLSTATE_NO_ACTIVE_SQL_TRANSACTION
                                                           : SQLSTATE_ACTIVE_SQL_TRANSACTION,
                                  "CREATE_REPLICATION_SLOT ... %s", rule);
}

static enum status create_slot(struct session *s, const struct command *c, struct err *err)
{
    static const char *const names[] = {"slot_name", "consistent_point", "snapshot_name",
                                        "output_plugin"};
    struct expr as_of = {.kind = EXPR_CONST, .konst.value.type = TYPE_INT8};
    tstamp lsn;
    enum status st;

    TRY(check_snapshot(s, c->snapshot, err));
    TRY(slots_create(s, c, &lsn, err));
    as_of.konst.value.i = lsn;
    if (c->snapshot == SNAPSHOT_USE)
        TRY(session_set_modes(s, &(struct txn_modes){.as_of = &as_of}, err));
    send_row(
        s, names,
        (struct datum[]){
            virtual_text(c->slot), virtual_text(lsn_text((uint64_t)lsn, &s->text_mem)),
            virtual_text(c->snapshot == SNAPSHOT_EXPORT ? snapshot_name(lsn, &s->text_mem) : NULL),
            virtual_text(c->plugin)});
out:
    return st;
}

static enum status run(struct session *s, const struct command *c, struct err *err)
{
    switch (c->kind) {
    case COMMAND_IDENTIFY:
        return identify_system(s, err);
    case COMMAND_CREATE_SLOT:
        return create_slot(s, c, err);
    case COMMAND_DROP_SLOT:
        return slots_drop(s, c, err);
    case COMMAND_START:
        break;
    }
    return session_send_changes(s, c, err);
}

enum status session_replication_command(struct session *s, const char *text, struct err *err)
{
    static const char *const tags[] = {[COMMAND_IDENTIFY] = "IDENTIFY_SYSTEM",
                                       [COMMAND_CREATE_SLOT] = "CREATE_REPLICATION_SLOT",
                                       [COMMAND_DROP_SLOT] = "DROP_REPLICATION_SLOT",
                                       [COMMAND_START] = "START_REPLICATION"};
    const struct stmt any = {.kind = STMT_PUBLICATION};
    struct command c;
    enum status st;

    session_start_clock(s);
    s->env.deadline_mono_ns = s->deadline_mono_ns = 0; /* statement_timeout is for SQL */
    TRY(session_check_state(s, &any, err));
    TRY(lex_check(bytes_str(text), err));
    TRY(command_parse(text, &s->text_mem, &c, err));
    if (tenancy_may_be_limited(&s->tenancy))
        TRY(session_check_quotas(s, &any, err));
    TRY(run(s, &c, err));
    TRY(session_end_batch(s, err));
    s->sink->complete(s->sink->arg, tags[c.kind]);
out:
    return st;
}
