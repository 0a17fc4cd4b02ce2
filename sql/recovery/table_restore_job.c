/* The job of RESTORE TABLE and RESTORE DATABASE: its creation, an attempt, and its end. */
#include <inttypes.h>
#include <stdio.h>

#include "base/clock.h"
#include "base/reason.h"
#include "base/text.h"
#include "recovery/backup/backups.h"
#include "recovery/format/database_folder.h"
#include "sql/catalog/names.h"
#include "sql/recovery/restore/dependents.h"
#include "sql/recovery/restore/leftovers.h"
#include "sql/recovery/restore/regions.h"
#include "sql/recovery/restore/sequences.h"
#include "sql/recovery/restore/staging.h"
#include "sql/recovery/table_restore_pieces.h"
#include "txn/admin/protection.h"

enum { OWNER_MAX = 48 };

static const char *protection_owner(uint64_t job, char out[static OWNER_MAX])
{
    (void)snprintf(out, OWNER_MAX, "restore job %" PRIu64, job);
    return out;
}

static enum status open_as_it_was(struct sql_database *db, const struct restore_spec *r,
                                  const struct txn_patience *how, struct restore_source **out,
                                  struct err *err)
{
    struct backup_folder folder = {.cluster_id = r->cluster_id, .cancel = how->cancel};
    enum status st;

    if (r->destination[0] == '\0')
        return restore_source_consistent(db->opts.space, r->ts, how, out, err);
    TRY(destinations_find(backups_destinations(db->opts.backups), r->destination,
                          &folder.destination, err));
    st = r->latest ? restore_source_latest(&folder, r->partial ? SALVAGED_ALL : SALVAGED_CONSISTENT,
                                           out, err)
                   : restore_source_backup(&folder, r->ts, how->deadline_mono_ns, out, err);
out:
    return st;
}

enum status table_restore_follow_renames(struct sql_database *db, const struct restore_spec *r,
                                         const struct txn_patience *how,
                                         struct restore_source *source, struct err *err)
{
    struct txn_schema_lease lease;
    struct catalog *now = NULL;
    enum status st;

    TRY(txn_schema_latest(db->opts.space, how, &lease, err));
    TRY(catalog_cache_current(db->cache, how, &lease, &now, err));
    TRY(staging_follow_renames(&source->all, r, now, err));
out:
    catalog_unref(now);
    return st;
}

enum status table_restore_open_source(struct sql_database *db, const struct restore_spec *r,
                                      const struct txn_patience *how, struct restore_source **out,
                                      struct err *err)
{
    struct restore_source *source = NULL;
    enum status st;

    TRY(open_as_it_was(db, r, how, &source, err));
    if (r->same_cluster)
        TRY(table_restore_follow_renames(db, r, how, source, err));
    *out = source;
    source = NULL;
out:
    restore_source_close(source);
    return st;
}

static bool may_run_here(const struct sql_database *db, const struct restore_spec *r)
{
    return restore_may_run_on(r, db->opts.topology, txn_node(db->opts.space));
}

/* RT7. Any node may take a job whose arguments are malformed, and fail it. */
static bool may_take(void *db, const struct job *job)
{
    struct restore_spec request;
    struct arena mem;
    bool may;

    arena_init(&mem, 0);
    may =
        restore_spec_decode(job->args, &mem, &request, NULL) != ST_OK || may_run_here(db, &request);
    arena_fini(&mem);
    return may;
}

/* An owner's code may run for ever, also after its database was dropped. */
static bool has_lost_database(void *arg, const struct job *job)
{
    struct catalog *all = catalog_cache_last(((struct sql_database *)arg)->cache);
    struct restore_spec r;
    struct arena mem;
    bool is_lost;

    arena_init(&mem, 0);
    is_lost = all != NULL && restore_spec_decode(job->args, &mem, &r, NULL) == ST_OK &&
              r.kind != RESTORE_DATABASE && r.database != CATALOG_THE_DATABASE &&
              catalog_object_by_id(all, r.database) == NULL;
    arena_fini(&mem);
    catalog_unref(all);
    return is_lost;
}

/* The job drops whatever has its name, and release 0.2.0 let users create such a database. */
static enum status check_staging_name(struct sql_database *db, uint64_t job, struct err *err)
{
    struct catalog *all = catalog_cache_last(db->cache);
    enum status st = ST_OK;
    struct arena mem;
    const char *name;

    arena_init(&mem, 0);
    name = staging_database(job, &mem);
    if (all != NULL && catalog_database(all, name) != 0) {
        (void)err_set(err, ST_REJECT, SQLSTATE_DUPLICATE_DATABASE,
                      "database \"%s\" has the name that this restore needs for its work", name);
        st = err_hint(err, "Rename that database.");
    }
    arena_fini(&mem);
    catalog_unref(all);
    return st;
}

enum status table_restore_create_job(struct sql_database *db, struct txn *t,
                                     const struct restore_spec *r, const char *description,
                                     uint64_t *out_job, struct err *err)
{
    struct buf args = {0};
    char owner[OWNER_MAX];
    enum status st;

    restore_spec_encode(&args, r);
    TRY(job_create(db->opts.jobs, t,
                   &(struct job_order){.kind = TABLE_RESTORE_JOB_KIND,
                                       .what = description,
                                       .args = buf_bytes(&args),
                                       .unowned = !may_run_here(db, r)},
                   out_job, err));
    if (r->kind == RESTORE_DATABASE)
        TRY(check_staging_name(db, *out_job, err));
    if (r->destination[0] == '\0') /* RT3 */
        st = protection_set(
            t,
            &(struct protection){.owner = protection_owner(*out_job, owner),
                                 .ts = r->ts,
                                 .expires = txn_id_of(t).start +
                                            PROTECTION_LIFETIME_S * (int64_t)NS_PER_S},
            err);
out:
    buf_fini(&args);
    return st;
}

static enum status warn_of_unread_backup(struct restore_run *run, const char *why, struct err *err)
{
    restore_warn(run, "sequences may repeat values, because the newest backup cannot be read: %s",
                 why);
    return job_task_check(run->task, err);
}

/* The restore warns of those sequences in any case, so a damaged backup needs no other warning. */
static enum status look_before_drops(struct restore_run *run, const char *cluster_id,
                                     const struct restore_source *newest, struct err *err)
{
    struct backup_folder folder = {.cluster_id = cluster_id,
                                   .cancel = job_task_stop_flag(run->task)};
    enum status st;

    TRY(destinations_find(backups_destinations(run->db->opts.backups), run->request.destination,
                          &folder.destination, err));
    if (later_positions_before_drops(&run->later, &folder, run->request.ts, newest, err) != ST_OK)
        st = job_task_check(run->task, err);
out:
    return st;
}

/* A later backup that cannot be read must not keep an earlier one from being restored. */
static enum status look_at_newest_backup(struct restore_run *run, const char *folder,
                                         bool is_foreign, const struct txn_patience *how,
                                         struct err *err)
{
    struct restore_spec newest = run->request;
    struct restore_source *source = NULL;
    enum status st;

    newest.ts = BACKUP_NEWEST;
    newest.cluster_id = folder;
    st = open_as_it_was(run->db, &newest, how, &source, err);
    if (st == ST_OK && source->ts > run->request.ts) {
        st = later_positions_from(&run->later, source, err);
        if (st == ST_OK)
            st = look_before_drops(run, folder, source, err);
        if (is_foreign) /* no history tells what happened in between */
            later_positions_doubt_changed(&run->later, source->all);
    }
    restore_source_close(source);
    return st == ST_OK ? ST_OK : warn_of_unread_backup(run, err->msg, err);
}

/* The same cluster's newest backup of the database may be in another folder: one of its own or the
 * cluster's. An owner's search goes by the id, since another tenant may have had the name. */
static enum status look_in_other_folder(struct restore_run *run, struct backup_folder folder,
                                        bool is_foreign, const struct txn_patience *how,
                                        struct err *err)
{
    const struct restore_spec *r = &run->request;
    const struct object *database = catalog_object_by_id(run->source->all, r->source_database);
    struct folder_doubt doubt = {0};
    const struct database_search search = {
        .name = database != NULL ? database->name : CATALOG_DATABASE_NAME,
        .ids = &r->source_database,
        .until = &(const tstamp){TSTAMP_MAX},
        .n_ids = r->role != 0,
        .only_by_id = r->role != 0,
        .cluster = database_folder_cluster(r->cluster_id, &run->mem),
        .t = BACKUP_NEWEST,
        .or_cluster = true,
        .out_doubt = &doubt};
    enum status st;

    if (r->role != 0) /* ids count only in the cluster that the search starts from */
        folder.cluster_id = search.cluster;
    st = database_folder_choose(&folder, &search, &run->mem, err);
    if (st != ST_OK && strcmp(err->sqlstate, SQLSTATE_UNDEFINED_OBJECT) != 0)
        return warn_of_unread_backup(run, err->msg, err);
    if (st == ST_OK && strcmp(folder.cluster_id, r->cluster_id) != 0)
        TRY(look_at_newest_backup(run, folder.cluster_id, is_foreign, how, err));
    st = doubt.reach > r->ts ? warn_of_unread_backup(run, doubt.text, err) : ST_OK;
out:
    return st;
}

/* The cluster that this one was restored from has the same ids, but it may have gone on beyond the
 * restored time, which the history here does not show. */
static enum status look_at_backups(struct restore_run *run, const struct txn_patience *how,
                                   struct err *err)
{
    const struct restore_spec *r = &run->request;
    struct backup_folder own;
    bool is_foreign, is_needed = false;
    enum status st;

    TRY(backups_own_folder(run->db->opts.backups, r->destination, how->cancel, &run->mem, &own,
                           err));
    is_foreign = strcmp(database_folder_cluster(r->cluster_id, &run->mem), own.cluster_id) != 0;
    for (const struct later_position *p = run->later.items; p < run->later.items + run->later.n;
         p++)
        is_needed |= is_foreign || (p->is_restored && !p->is_complete);
    if (!is_needed)
        return ST_OK;
    TRY(look_at_newest_backup(run, r->cluster_id, is_foreign, how, err));
    TRY(look_in_other_folder(run, own, is_foreign, how, err));
out:
    return st;
}

enum status restore_find_position(struct restore_run *run, const struct object *was,
                                  const struct sequence *target, struct sequence_state *out,
                                  struct err *err)
{
    enum status st = restore_sequence_position(run->source, run->then, was, out, err);

    if (st == ST_OK && later_positions_apply(&run->later, was->id, target, out))
        restore_warn(run,
                     "sequence %s has no values left, because it has reached its bound since; "
                     "raise that with ALTER SEQUENCE and use setval() to skip the later values",
                     names_show_full(run->then, was, &run->mem));
    else if (st == ST_OK && out->called && !target->cycle &&
             out->last == (target->increment > 0 ? target->max : target->min))
        restore_warn(run,
                     "sequence %s has no values left; if nodes had only reserved the last ones, "
                     "get them back with setval()",
                     names_show_full(run->then, was, &run->mem));
    return st;
}

/* The sequence is in use, so the restore leaves it alone. The statement has warned if it is behind
 * the source. This is only advice, so a position that cannot be read gives no warning. */
static void warn_of_shared(struct restore_run *run, const struct later_position *p)
{
    const struct object *is =
        restore_namesake(run->then, p->of.sequence, run->session->catalog, &run->mem);
    struct sequence_state was;
    struct err why;

    if (is != NULL && p->is_known &&
        (restore_sequence_read(run->source, p->of.sequence, &was, &why) != ST_OK ||
         sequence_is_ahead(is->sequence, &p->furthest, &was)) &&
        restore_sequence_is_behind(run->db->opts.space, run->session->catalog, run->request.role,
                                   is, &p->furthest))
        restore_warn(run,
                     "sequence %s is behind the values that were issued since, up to %" PRId64
                     "; advance it with setval()",
                     names_show_full(run->then, p->of.sequence, &run->mem), p->furthest.last);
}

static const char *doubt_of(const struct restore_spec *r, const struct later_position *p)
{
    if (p->doubt != NULL || !p->is_restored || !r->same_cluster)
        return p->doubt;
    if (r->kind == RESTORE_REPLACE)
        return p->is_complete ? NULL : "the history does not reach the time of the restart";
    return p->is_seen ? NULL : "the history does not reach the time of the drop";
}

/* Sequences that have the same reason share one warning. */
static void warn_of_doubts(struct restore_run *run)
{
    const struct later_position *all = run->later.items, *end = all + run->later.n;
    bool *is_told = arena_zalloc(&run->mem, run->later.n + 1);

    for (const struct later_position *p = all; p < end; p++) {
        const char *doubt = is_told[p - all] ? NULL : doubt_of(&run->request, p);
        size_t n_more = 0;

        for (const struct later_position *k = p + 1; doubt != NULL && k < end; k++) {
            if (same_text(doubt_of(&run->request, k), doubt)) {
                is_told[k - all] = true;
                n_more++;
            }
        }
        if (doubt != NULL)
            restore_warn(run,
                         "sequence %s%s may repeat values, because %s; use setval() to skip those "
                         "that clients may hold",
                         names_show_full(run->then, p->of.sequence, &run->mem),
                         n_more > 0 ? arena_printf(&run->mem, " and %zu more", n_more) : "", doubt);
    }
}

enum status restore_find_later_positions(struct restore_run *run, struct err *err)
{
    const struct txn_patience how = {.cancel = job_task_stop_flag(run->task)};
    const struct restore_spec *r = &run->request;
    enum status st = ST_OK;

    run->later = later_positions_of(r, run->source->all, run->then, &run->mem);
    TRY(later_positions_from_history(&run->later, r, run->source, run->db->opts.space, &how, err));
    if (r->latest)
        TRY(later_positions_from_rows(&run->later, r, run->source, run->then, err));
    else if (r->destination[0] != '\0')
        TRY(look_at_backups(run, &how, err));
    if (r->inert)
        return ST_OK;
    warn_of_doubts(run);
    TRY(session_catalog(run->session, err));
    for (size_t i = 0; r->kind != RESTORE_DATABASE && i < run->later.n; i++) {
        if (!run->later.items[i].is_restored)
            warn_of_shared(run, &run->later.items[i]);
    }
out:
    return st;
}

/* Decides whether the job fails or is tried again. The runner repeats a task after any error of
 * class 53, but of those only a full disk may pass. So may a read-only cluster. */
enum status table_restore_classify(enum status st, struct err *err)
{
    if (st == ST_REJECT && err->reason == REASON_CLUSTER_MODE)
        return err->st = ST_RETRY;
    if (st == ST_REJECT && strncmp(err->sqlstate, "53", 2) == 0 &&
        strcmp(err->sqlstate, SQLSTATE_DISK_FULL) != 0 &&
        strcmp(err->sqlstate, SQLSTATE_OUT_OF_MEMORY) != 0)
        memcpy(err->sqlstate, SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE, sizeof err->sqlstate);
    return st;
}

static enum status run_attempt(void *arg, struct job_task *task, struct err *err)
{
    struct restore_run run = {.db = arg, .task = task, .job = job_task_job(task)->id};
    const struct txn_patience how = {.cancel = job_task_stop_flag(task)};
    enum status st;

    arena_init(&run.mem, 0);
    TRY(restore_spec_decode(job_task_job(task)->args, &run.mem, &run.request, err));
    TRY(restore_read_checkpoint(&run, err));
    if (run.phase != PHASE_DONE) {
        TRY(restore_guard_init(&run, &how, err));
        TRY(table_restore_open_source(run.db, &run.request, &how, &run.source, err));
        if (run.source->ts != run.request.ts)
            TRY(err_set(err, ST_REJECT, SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE,
                        "destination \"%s\" has received newer backups since the restore began",
                        run.request.destination));
        run.then = catalog_of_database(run.source->all, run.request.source_database);
        TRY(run.request.kind == RESTORE_REPLACE ? restore_replace(&run, err)
                                                : restore_staged(&run, err));
    }
    job_task_progress(task, run.n_rows, "");
out:
    restore_close_session(&run);
    catalog_unref(run.guard.before);
    catalog_unref(run.named);
    catalog_unref(run.then);
    restore_source_close(run.source);
    buf_fini(&run.pieces);
    arena_fini(&run.mem);
    return table_restore_classify(st, err);
}

struct restore_result table_restore_result_of(const struct job *job)
{
    struct rd in = rd_of(job->at);
    struct restore_result result = {.n_rows = rd_varint(&in)};

    result.warnings = rd_bytes(&in);
    return result;
}

/* RT4: the transaction that ends the job drops whatever has not been published. */
static enum status end_job(void *arg, const struct job *job, struct txn *t, struct err *err)
{
    struct sql_database *db = arg;
    struct restore_spec request;
    char owner[OWNER_MAX];
    struct arena mem;
    enum status st;

    arena_init(&mem, 0);
    TRY(protection_release(t, protection_owner(job->id, owner), err));
    if (job->state == JOB_DONE || restore_spec_decode(job->args, &mem, &request, NULL) != ST_OK)
        goto out;
    txn_set_deadline(t, 0); /* a schema change may have to wait for a node that has died */
    TRY(staging_drop(&db->job_env, t, &request, job->id, err));
out:
    arena_fini(&mem);
    return st;
}

void table_restore_register(struct sql_database *db)
{
    jobs_register(db->opts.jobs, &(struct job_kind){.name = TABLE_RESTORE_JOB_KIND,
                                                    .arg = db,
                                                    .run = run_attempt,
                                                    .end = end_job,
                                                    .may_take = may_take,
                                                    .has_lost_target = has_lost_database,
                                                    .changes_data = true});
    restore_piece_register(db);
    leftovers_register(&db->job_env);
}
