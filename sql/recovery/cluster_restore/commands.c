/* RESTORE CLUSTER and ALTER CLUSTER PROMOTE: their checks, and the rows that start the work. */
#include "base/check.h"
#include "base/mutant.h"
#include "placement/upgrade/cluster_rows.h"
#include "placement/upgrade/upgrade.h"
#include "recovery/format/database_folder.h"
#include "recovery/format/fence.h"
#include "sql/recovery/cluster_restore/restore_int.h"
#include "sql/recovery/cluster_restore/switch_back.h"
#include "sql/recovery/restore/backup_catalog.h"

struct command {
    struct cluster_restore *r;
    const struct txn_patience *how;
    struct arena mem;
    struct restore_state wanted; /* of RESTORE CLUSTER */
    uint64_t job;                /* that the last try has created or found */
    struct promote_request promotion;
    const char *outage; /* of PROMOTE: why the destination is given up; or "" */
    bool resumed;       /* the cluster was a standby already */
};

static enum status refuse_mode(enum cluster_mode_kind kind, struct err *err)
{
    (void)err_set(err, ST_REJECT, SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE,
                  "cannot restore into a cluster whose mode is %s", cluster_mode_name(kind));
    if (kind == CLUSTER_MODE_FENCED)
        return err_hint(err, "To follow the cluster that has taken over, use WITH (rejoin).");
    return err_hint(err, "Start a new cluster on empty stores, and restore into that.");
}

/* R1. Dropped objects count: replicas may still sweep the keys under their ids. */
enum status restore_check_target(struct cluster_restore *r, struct txn *t,
                                 const struct restore_state *state, const struct txn_patience *how,
                                 struct err *err)
{
    struct txn_schema_lease lease;
    struct catalog *c = NULL;
    struct cluster_mode mode;
    bool unused = false;
    enum status st;

    TRY(cluster_mode_latest(r->o.cache, r->o.space, how, &mode, err));
    if (mode.kind == CLUSTER_MODE_RESTORING) /* it holds only what a restore has written */
        return ST_OK;
    if (mode.kind == CLUSTER_MODE_FENCED && state->own_fence[0] != '\0')
        return rejoin_check(r, t, state, how, err);
    if (mode.kind != CLUSTER_MODE_READ_WRITE || state->own_fence[0] != '\0')
        return refuse_mode(mode.kind, err);
    TRY(catalog_cache_current(r->o.cache, how, &lease, &c, err));
    TRY(catalog_is_unused(t, c, &unused, err));
    if (!unused) {
        (void)err_set(err, ST_REJECT, SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE,
                      "cannot restore into a cluster that is not empty");
        (void)err_detail(err, "Objects have been created in it. Roles, settings, placement "
                              "policies and dropped objects count too.");
        st = err_hint(err, "Start a new cluster on empty stores, or use RESTORE DATABASE or "
                           "RESTORE TABLE.");
    }
out:
    catalog_unref(c);
    return st;
}

enum status restore_check_version(struct cluster_restore *r, const struct backup_reader *reader,
                                  const struct txn_patience *how, struct err *err)
{
    size_t n;
    const struct backup_manifest *manifests = backup_reader_manifests(reader, &n);
    uint32_t own, needed = n > 0 ? manifests[n - 1].cluster_version : 0;
    enum status st = cluster_version_refresh(r->o.space, how, &own, err);

    if (st != ST_OK || needed <= own)
        return st;
    (void)err_set(err, ST_REJECT, SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE,
                  "the backup requires cluster version %u, but this cluster is at version %u",
                  needed, own);
    return err_hint(err,
                    "Upgrade this cluster and run ALTER CLUSTER SET VERSION %u, or restore an "
                    "earlier backup.",
                    needed);
}

/* Before the finalization a node may run a release that ignores the cluster's mode. */
static enum status check_releases(struct command *cmd, struct err *err)
{
    const uint32_t needed = feature_version(FEATURE_CLUSTER_MODES);
    const struct node_version *nodes;
    uint32_t version;
    size_t n;
    enum status st = cluster_version_refresh(cmd->r->o.space, cmd->how, &version, err);

    if (st != ST_OK || version >= needed)
        return st;
    n = upgrade_survey(cmd->r->o.upgrade, &cmd->mem, &nodes);
    for (size_t i = 0; i < n; i++) {
        if (nodes[i].latest >= needed)
            continue;
        (void)err_set(err, ST_REJECT, SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE,
                      "cannot restore the cluster: node %u %s", nodes[i].node,
                      nodes[i].answers ? "runs a release without restores" : "does not respond");
        return err_hint(err, "At cluster version %u every node must be running this release.",
                        version);
    }
    return ST_OK;
}

/* R7 */
static enum status check_name(const struct cluster_restore *r, const struct backup_reader *reader,
                              struct err *err)
{
    size_t n;
    const struct backup_manifest *manifests = backup_reader_manifests(reader, &n);

    ASSERT(n > 0); /* a chain begins with a full backup */
    if (strcmp(manifests[n - 1].cluster_name, r->o.cluster_name) != 0 ||
        MUTATED(restore_into_same_name))
        return ST_OK;
    (void)err_set(err, ST_REJECT, SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE,
                  "this cluster has the same name as the source of the backup, \"%s\"",
                  r->o.cluster_name);
    (void)err_detail(err, "A node of the source that starts again could be taken for one of this "
                          "cluster, and stop its nodes.");
    return err_hint(err, "Start the new cluster on empty stores with another --cluster name.");
}

/* A fenced cluster may go on making backups, which then look newer than those of its successor.
 * The drill recognizes the warning by its SQLSTATE. */
static void warn_of_successor(struct command *cmd, const struct backup_folder *source, tstamp ts,
                              struct err *out_warning)
{
    struct backup_fence fence;
    struct switch_back back = {0};
    char time[BACKUP_TIME_TEXT];
    bool lacks_backup = false;

    if (!fence_names_other(cmd->r, source, &cmd->mem, &fence)) {
        lacks_backup = switch_back_lacks_backup(source, &cmd->mem, &back); /* R13 */
        if (!lacks_backup && !switch_back_abandons(source, ts, &cmd->mem, &back))
            return;
        fence = (struct backup_fence){.restored_to = back.restored_to, .successor = back.successor};
    }
    (void)err_set(out_warning, ST_REJECT, SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE,
                  "cluster \"%s\" took over from the source of this backup as of %s",
                  fence.successor, backup_time_text(fence.restored_to, time));
    if (back.at != 0)
        (void)err_detail(out_warning, "The source switched back at %s, and %s.",
                         backup_time_text(back.at, time),
                         lacks_backup ? "has no later backup" : "discarded this state");
    (void)err_hint(out_warning, "What it has committed since is only in its own backups.");
}

/* Resolves the source cluster and the timestamp. */
static enum status choose_backup(struct command *cmd, const struct restore_request *request,
                                 struct err *out_warning, struct err *err)
{
    struct cluster_restore *r = cmd->r;
    struct backup_folder folder = {.cancel = cmd->how->cancel};
    struct backup_reader *reader = NULL;
    char own_text[CLUSTER_ID_TEXT];
    struct cluster_id own;
    enum status st;

    TRY(destinations_find(r->o.destinations, request->destination, &folder.destination, err));
    TRY(cluster_id_get(r->o.space, cmd->how, &own, err));
    TRY(backup_choose_cluster(folder.destination, request->cluster,
                              cluster_id_format(&own, own_text), folder.cancel, &cmd->mem,
                              &folder.cluster_id, err));
    if (database_folder_id(folder.cluster_id) != 0)
        TRY(database_folder_refuse(folder.destination, err));
    TRY(backup_reader_open(&folder, request->as_of, &reader, err));
    TRY(check_name(r, reader, err));
    TRY(backup_check_consistent(reader, err));
    TRY(restore_check_version(r, reader, cmd->how, err));
    if (request->rejoin)
        TRY(rejoin_find_fence(r, reader, cmd->how, &cmd->wanted.own_fence, err));
    if (!request->standby) /* the job of a standby reports it */
        warn_of_successor(cmd, &folder, backup_reader_time(reader), out_warning);
    cmd->wanted.source = folder.cluster_id;
    cmd->wanted.requested = backup_reader_time(reader);
out:
    if (reader != NULL)
        backup_reader_close(reader);
    return st;
}

enum status standby_create_job(struct cluster_restore *r, struct txn *t,
                               struct restore_state *io_state, struct err *err)
{
    struct job_order order = {.kind = STANDBY_JOB_KIND};
    struct arena mem;
    enum status st;

    arena_init(&mem, 0);
    order.what =
        arena_printf(&mem, "follow cluster %s in %s", io_state->source, io_state->destination);
    st = job_create(r->o.jobs, t, &order, &io_state->job, err);
    arena_fini(&mem);
    return st;
}

/* Locks the state, and finds whether its job has not ended. Without a state, both are zero. */
static enum status lock_state(struct command *cmd, struct txn *t, struct restore_state *out,
                              bool *out_active, struct err *err)
{
    enum job_state state = JOB_DONE;
    enum status st = restore_state_get(t, TXN_LOCK_EXCLUSIVE, &cmd->mem, out, err);

    if (st == ST_NOTFOUND)
        *out = (struct restore_state){0};
    else
        TRY(st);
    TRY(restore_job_state(cmd->r, out->job, cmd->how->cancel, &state, err));
    *out_active = state < JOB_DONE;
out:
    return st;
}

static bool is_standby(const struct restore_state *state)
{
    return state->standby && state->applied != 0 && state->promotion != PROMOTION_DONE;
}

static enum status refuse_active(uint64_t job, struct err *err)
{
    (void)err_set(err, ST_REJECT, SQLSTATE_OBJECT_IN_USE,
                  "job %llu is already restoring this cluster", (unsigned long long)job);
    return err_hint(err, "See SHOW JOBS, and use CANCEL JOB to stop it.");
}

/* R11: the dropped spans of a cluster that has begun to rejoin fit no other source. */
static enum status check_same_rejoin(const struct command *cmd, const struct restore_state *earlier,
                                     struct err *err)
{
    struct cluster_mode mode;
    enum status st;

    if (earlier->job == 0 || (earlier->own_fence[0] != '\0') == (cmd->wanted.own_fence[0] != '\0'))
        return ST_OK;
    st = cluster_mode_latest(cmd->r->o.cache, cmd->r->o.space, cmd->how, &mode, err);
    if (st != ST_OK || mode.kind != CLUSTER_MODE_RESTORING)
        return st;
    (void)refuse_mode(mode.kind, err);
    return err_hint(err, "Repeat the earlier statement, %s the option rejoin.",
                    earlier->own_fence[0] != '\0' ? "with" : "without");
}

static enum status start_restore(struct txn *t, void *arg, struct err *err)
{
    struct command *cmd = arg;
    struct job_order order = {.kind = RESTORE_JOB_KIND};
    struct restore_state state;
    char time[BACKUP_TIME_TEXT];
    bool active = false;
    enum status st;

    TRY(lock_state(cmd, t, &state, &active, err));
    if (cmd->job != 0 && state.job == cmd->job) /* an earlier try has committed */
        return ST_OK;
    if (active)
        return refuse_active(state.job, err);
    cmd->resumed =
        is_standby(&state) && cmd->wanted.standby && strcmp(state.source, cmd->wanted.source) == 0;
    if (cmd->resumed) {
        state.destination = cmd->wanted.destination;
        state.skip_sequences = cmd->wanted.skip_sequences;
        state.keep_dropped_ns = cmd->wanted.keep_dropped_ns;
        state.promotion = PROMOTION_NONE;
        state.promote_to = 0;
        state.warning = "";
        TRY(standby_create_job(cmd->r, t, &state, err));
    } else {
        TRY(check_same_rejoin(cmd, &state, err));
        TRY(restore_check_target(cmd->r, t, &cmd->wanted, cmd->how, err));
        state = cmd->wanted;
        order.what = arena_printf(&cmd->mem, "cluster %s from %s as of %s", state.source,
                                  state.destination, backup_time_text(state.requested, time));
        TRY(job_create(cmd->r->o.jobs, t, &order, &state.job, err));
    }
    cmd->job = state.job;
    TRY(restore_state_put(t, &state, err));
out:
    return st;
}

enum status cluster_restore_start(struct cluster_restore *r, const struct restore_request *request,
                                  const struct txn_patience *how, uint64_t *out_job,
                                  struct err *out_warning, struct err *err)
{
    struct command cmd = {.r = r,
                          .how = how,
                          .wanted = {.destination = request->destination,
                                     .standby = request->standby,
                                     .drop_placement = request->drop_placement,
                                     .skip_sequences = request->skip_sequences,
                                     .keep_dropped_ns = request->keep_dropped_ns,
                                     .own_fence = "",
                                     .warning = ""}};
    enum status st = ST_OK;

    arena_init(&cmd.mem, 0);
    if (request->standby)
        TRY(cluster_require(r->o.space, FEATURE_CLUSTER_MODES, how, err));
    if (request->rejoin)
        TRY(cluster_require(r->o.space, FEATURE_STANDBY_REWIND, how, err));
    TRY(check_releases(&cmd, err));
    TRY(choose_backup(&cmd, request, out_warning, err));
    TRY(restore_transact(r, TXN_READ_WRITE, start_restore, &cmd, how, err));
    jobs_kick(r->o.jobs);
    *out_job = cmd.resumed ? 0 : cmd.job;
out:
    arena_fini(&cmd.mem);
    return st;
}

/* R10 */
static enum status check_promotion_time(const struct restore_state *state, bool active, tstamp to,
                                        struct err *err)
{
    char time[BACKUP_TIME_TEXT];

    if (active && state->promotion == PROMOTION_REQUESTED && state->promote_to != to) {
        (void)err_set(err, ST_REJECT, SQLSTATE_OBJECT_IN_USE,
                      "job %llu is already promoting this cluster to another time",
                      (unsigned long long)state->job);
        return err_hint(err, "See SHOW JOBS, and use CANCEL JOB to stop it.");
    }
    if (to == 0 || to >= state->dropped_to)
        return ST_OK;
    (void)err_set(err, ST_REJECT, SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE,
                  "this standby cannot go back before %s",
                  backup_time_text(state->dropped_to, time));
    (void)err_detail(err, "It has discarded a table or an index that was dropped then.");
    return err_hint(err, "Use RESTORE CLUSTER with AS OF SYSTEM TIME in a new cluster.");
}

static enum status request_promotion(struct txn *t, void *arg, struct err *err)
{
    struct command *cmd = arg;
    struct restore_state state;
    bool active = false;
    enum status st;

    TRY(lock_state(cmd, t, &state, &active, err));
    if (cmd->job != 0 && state.promotion == PROMOTION_DONE) /* an earlier try has committed */
        return ST_OK;
    if (!is_standby(&state)) {
        (void)err_set(err, ST_REJECT, SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE,
                      "this cluster is not a standby");
        return active && state.standby ? err_hint(err, "Wait until its first restore has finished.")
                                       : ST_REJECT;
    }
    TRY(check_promotion_time(&state, active, cmd->promotion.as_of, err));
    if (!active)
        TRY(standby_create_job(cmd->r, t, &state, err));
    ASSERT(state.job != 0); /* R8: a job carries the request out */
    state.promotion = PROMOTION_REQUESTED;
    state.promote_to = cmd->promotion.as_of;
    if (cmd->promotion.has_skip_sequences)
        state.skip_sequences = cmd->promotion.skip_sequences;
    state.warning = cmd->outage;
    cmd->job = state.job;
    txn_frees_room(t);
    TRY(restore_state_put(t, &state, err));
out:
    return st;
}

/* R9, R13 */
static enum status check_source_current(struct command *cmd, const struct backup_folder *source,
                                        struct err *err)
{
    struct switch_back back;
    enum status st = restore_check_successor(cmd->r, source, &cmd->mem, &(tstamp){0}, err);

    if (st == ST_OK && switch_back_lacks_backup(source, &cmd->mem, &back))
        return restore_refuse_outdated(&back, err);
    return st;
}

/* The job finds all other errors of the destination quickly by itself. */
static enum status look_for_outage(struct command *cmd, struct err *err)
{
    struct restore_view view = {.mem = &cmd->mem};
    struct backup_folder folder = {.cancel = cmd->how->cancel};
    struct err why;
    enum status st = restore_view_read(cmd->r, cmd->how, &view, err);

    if (st != ST_OK || !is_standby(&view.state))
        return st == ST_NOTFOUND ? ST_OK : st;
    folder.cluster_id = view.state.source;
    if (destinations_find(cmd->r->o.destinations, view.state.destination, &folder.destination,
                          &why) != ST_OK)
        return ST_OK;
    st = fence_probe(cmd->r, folder, &why);
    if (st == ST_OK || st == ST_NOTFOUND)
        return check_source_current(cmd, &folder, err);
    if (st == ST_RETRY)
        cmd->outage = arena_strdup(&cmd->mem, why.msg);
    if (st != ST_REJECT || strcmp(why.sqlstate, SQLSTATE_QUERY_CANCELED) != 0)
        return ST_OK;
    *err = why;
    return st;
}

/* Refuses a time that no backup covers before the standby stops following. */
static enum status check_covered(struct command *cmd, struct err *err)
{
    struct restore_view view = {.mem = &cmd->mem};
    struct round_reader backups = {0};
    enum status st;

    TRY(cluster_require(cmd->r->o.space, FEATURE_STANDBY_REWIND, cmd->how, err));
    if (cmd->outage[0] != '\0')
        return err_set(err, ST_REJECT, SQLSTATE_IO_ERROR, "%s", cmd->outage);
    st = restore_view_read(cmd->r, cmd->how, &view, err);
    if (st != ST_OK || !is_standby(&view.state))
        return st == ST_NOTFOUND ? ST_OK : st;
    view.state.round = (struct restore_round){.method = ROUND_COMPARE, .to = cmd->promotion.as_of};
    TRY(round_reader_open(&backups, cmd->r, &view.state, cmd->how->cancel, err));
    TRY(restore_check_version(cmd->r, backups.reader, cmd->how, err));
    TRY(backup_check_consistent(backups.reader, err));
out:
    round_reader_close(&backups);
    return st;
}

/* It is no error if the job is not in the state for that. */
static enum status ask_job(const struct command *cmd, enum job_wish wish, struct err *err)
{
    const struct job_patience patience = {.cancel = cmd->how->cancel,
                                          .deadline_mono_ns = cmd->how->deadline_mono_ns};
    enum status st = job_ask(cmd->r->o.jobs, cmd->job, wish, &patience, err);

    if (st == ST_REJECT && strcmp(err->sqlstate, SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE) == 0)
        return ST_OK;
    return st;
}

enum status cluster_promote(struct cluster_restore *r, const struct promote_request *request,
                            const struct txn_patience *how, uint64_t *out_job, struct err *err)
{
    struct command cmd = {.r = r, .how = how, .promotion = *request, .outage = ""};
    enum status st;

    arena_init(&cmd.mem, 0);
    TRY(look_for_outage(&cmd, err));
    if (request->as_of != 0)
        TRY(check_covered(&cmd, err));
    TRY(restore_transact(r, TXN_READ_WRITE, request_promotion, &cmd, how, err));
    jobs_kick(r->o.jobs);
    if (cmd.outage[0] != '\0') /* ends the attempt that waits for the destination */
        TRY(ask_job(&cmd, JOB_PAUSE, err));
    TRY(ask_job(&cmd, JOB_RESUME, err));
    *out_job = cmd.job;
out:
    arena_fini(&cmd.mem);
    return st;
}
