#include "sql/recovery/session_cluster_restore.h"

#include "base/clock.h"
#include "base/units.h"
#include "sql/catalog/names.h"
#include "sql/recovery/cluster_restore/cluster_restore.h"
#include "sql/reject.h"
#include "sql/session/eviction.h"
#include "sql/session/session_mode.h"
#include "txn/admin/shown.h"

enum { KEEP_DROPPED_S = 3600 }; /* the default of the option */

const struct backup_column session_restored_columns[] = {{"source_cluster", TYPE_TEXT},
                                                         {"restored_to", TYPE_TIMESTAMPTZ},
                                                         {"restored_to_ns", TYPE_INT8},
                                                         {NULL, TYPE_UNKNOWN}};

static enum status check_supported(const struct session *s, struct err *err)
{
    if (s->db->restore != NULL)
        return ST_OK;
    return err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                   "this server does not support this statement");
}

static enum status read_skip_sequences(const struct backup_stmt *t, uint64_t *out, struct err *err)
{
    const char *skip = "0";
    int64_t n;
    enum status st;

    TRY(backup_stmt_text(t, "skip_sequences", &skip, err));
    if (units_number("skip_sequences", skip, 0, INT64_MAX, &n, err) != ST_OK)
        return err_position(err, backup_stmt_option(t, "skip_sequences")->pos);
    *out = (uint64_t)n;
out:
    return st;
}

static enum status read_standby_options(const struct backup_stmt *t, struct restore_request *io,
                                        struct err *err)
{
    const struct backup_option *keep = backup_stmt_option(t, "keep_dropped");
    enum status st;

    TRY(backup_stmt_boolean(t, "rejoin", &io->rejoin, err));
    io->standby = io->rejoin;
    TRY(backup_stmt_boolean(t, "standby", &io->standby, err));
    io->keep_dropped_ns = KEEP_DROPPED_S * (int64_t)NS_PER_S;
    TRY(backup_stmt_duration(t, "keep_dropped", &io->keep_dropped_ns, err));
    if (!io->standby && (io->rejoin || keep != NULL))
        return err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE,
                       "option \"%s\" is only for a standby",
                       io->rejoin ? "rejoin" : "keep_dropped");
out:
    return st;
}

static enum status read_options(const struct backup_stmt *t, struct restore_request *io,
                                struct err *err)
{
    const char *placement = "keep";
    enum status st;

    TRY(read_standby_options(t, io, err));
    TRY(backup_stmt_text(t, "cluster", &io->cluster, err));
    TRY(backup_stmt_text(t, "placement", &placement, err));
    TRY(read_skip_sequences(t, &io->skip_sequences, err));
    io->drop_placement = strcmp(placement, "drop") == 0;
    if (!io->drop_placement && strcmp(placement, "keep") != 0)
        return reject_at(err, backup_stmt_option(t, "placement")->pos,
                         SQLSTATE_INVALID_PARAMETER_VALUE,
                         "option \"placement\" must be 'keep' or 'drop', not \"%.63s\"", placement);
out:
    return st;
}

/* skip_sequences stops at a sequence's bound. This is only advice, so errors end it silently. */
static void warn_of_sequences(struct session *s, bool went_back, struct arena *mem)
{
    const struct txn_patience how = session_patience(s);
    bool has_any = false;
    struct catalog *all;
    struct txn *t;
    struct err ignored;

    if (catalog_cache_snapshot(s->db->cache, &how, &t, &all, &ignored) != ST_OK)
        return;
    for (const struct object *o = all->objects; o < all->objects + all->n_objects; o++) {
        struct sequence_state position;
        struct sequence_range next;

        if (o->sequence == NULL)
            continue;
        has_any = true;
        if (sequence_get(t, o->id, TXN_LOCK_NONE, &position, &ignored) != ST_OK)
            break;
        if (sequence_take(o, &position, 1, &next, &ignored) != ST_OK)
            session_notice(s, SQLSTATE_WARNING, "WARNING",
                           "sequence %s has no values left; move it back with setval()",
                           names_show_full(all, o, mem));
    }
    if (went_back && has_any)
        session_notice(s, SQLSTATE_WARNING, "WARNING",
                       "sequences will repeat the values that they issued after that time; use "
                       "setval() to skip those that clients may hold");
    txn_free(t);
    catalog_unref(all);
}

/* `to_past`: the statement has named a time, and has not said what to do about sequences. */
static enum status report_result(struct session *s, bool to_past, const struct row_out *out,
                                 struct err *err)
{
    const struct txn_patience how = session_patience(s);
    struct restore_status status;
    struct arena mem;
    struct err note;
    enum status st;

    arena_init(&mem, 0);
    TRY(cluster_restore_status(s->db->restore, &how, &mem, &status, err));
    session_refresh_mode(s);
    if (status.warning[0] != '\0') {
        (void)err_set(&note, ST_OK, SQLSTATE_WARNING, "%s", status.warning);
        (void)err_hint(&note, "Make sure that no client writes to the source cluster.");
        session_pass_notice(s, &note, "WARNING");
    }
    if (session_cluster_is_writable(s))
        warn_of_sequences(s, to_past && status.skip_sequences == 0, &mem);
    (void)out->row(
        out->arg, /* the caller notices a client that is gone */
        (const struct datum[]){{.type = TYPE_TEXT, .s = bytes_str(status.source)},
                               {.type = TYPE_TIMESTAMPTZ, .i = status.restored_to / NS_PER_US},
                               {.type = TYPE_INT8, .i = status.restored_to}},
        3);
out:
    arena_fini(&mem);
    return st;
}

enum status session_restore_cluster(struct session *s, const struct backup_stmt *t,
                                    const struct row_out *out, struct err *err)
{
    const struct txn_patience how = session_patience(s);
    struct restore_request request = {.destination = t->destination.name};
    struct err warning = {.st = ST_OK};
    uint64_t job = 0;
    enum status st;

    TRY(check_supported(s, err));
    TRY(read_options(t, &request, err));
    TRY(backup_stmt_as_of(s, t, &request.as_of, err));
    TRY(cluster_restore_start(s->db->restore, &request, &how, &job, &warning, err));
    if (warning.st != ST_OK)
        session_pass_notice(s, &warning, "WARNING");
    /* It replaces the rows that they have read or locked. Their clients would notice that only by
     * running a statement before the cluster is promoted again. */
    if (request.rejoin)
        eviction_end_transactions(s, txn_now(s->db->opts.space));
    if (job != 0)
        TRY(backup_stmt_wait(s, job, err));
    TRY(report_result(s, request.as_of != 0 && backup_stmt_option(t, "skip_sequences") == NULL, out,
                      err));
out:
    return st;
}

enum status session_promote(struct session *s, const struct backup_stmt *t,
                            const struct row_out *out, struct err *err)
{
    const struct txn_patience how = session_patience(s);
    const struct job_wait wait = {.cancel = &s->cancel,
                                  .leave = &s->left,
                                  .deadline_mono_ns = how.deadline_mono_ns,
                                  .only_watches = true};
    struct promote_request request = {.has_skip_sequences =
                                          backup_stmt_option(t, "skip_sequences") != NULL};
    uint64_t job = 0;
    enum status st;

    TRY(check_supported(s, err));
    TRY(read_skip_sequences(t, &request.skip_sequences, err));
    TRY(backup_stmt_as_of(s, t, &request.as_of, err));
    TRY(cluster_promote(s->db->restore, &request, &how, &job, err));
    TRY(job_wait(s->db->opts.jobs, job, &wait, err));
    TRY(report_result(s, request.as_of != 0 && !request.has_skip_sequences, out, err));
out:
    return st;
}

enum status session_set_cluster_mode(struct session *s, const struct backup_stmt *t,
                                     const struct row_out *out, struct err *err)
{
    const struct txn_patience how = session_patience(s);
    struct err unread = {.st = ST_OK};
    enum status st;

    (void)out;
    TRY(check_supported(s, err));
    TRY(t->verb == BACKUP_STMT_READ_ONLY
            ? cluster_set_read_only(s->db->restore, &how, err)
            : cluster_set_read_write(s->db->restore, &how, &unread, err));
    session_refresh_mode(s);
    if (unread.st != ST_OK)
        session_notice(s, SQLSTATE_WARNING, "WARNING", "could not look for a fence: %.160s",
                       unread.msg);
out:
    return st;
}
