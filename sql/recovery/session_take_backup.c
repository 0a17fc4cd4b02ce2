#include "sql/recovery/session_take_backup.h"

#include <string.h>

#include "base/clock.h"
#include "placement/core/topology.h"
#include "placement/upgrade/cluster_rows.h"
#include "recovery/backup/backups.h"
#include "recovery/format/database_folder.h"
#include "sql/catalog/cluster_mode.h"
#include "sql/catalog/placement.h"
#include "sql/catalog/roles.h"
#include "sql/recovery/cluster_restore/cluster_restore.h"
#include "sql/recovery/table_restore.h"
#include "txn/jobs/job_task.h"

enum { SECONDS_PER_DAY = 24 * 3600, EVERY_DEFAULT_S = 10, KEEP_DEFAULT_DAYS = 14 };

const struct backup_column take_backup_columns[] = {
    {"job_id", TYPE_INT8},
    {"kind", TYPE_TEXT},
    {"start_time", TYPE_TIMESTAMPTZ},
    {"end_time", TYPE_TIMESTAMPTZ},
    {"timestamp", TYPE_INT8},
    {"versions", TYPE_INT8},
    {"bytes", TYPE_INT8},
    {0},
};

const struct backup_column verify_backup_columns[] = {
    {"job_id", TYPE_INT8},  {"end_time", TYPE_TIMESTAMPTZ},
    {"backups", TYPE_INT8}, {"files", TYPE_INT8},
    {"bytes", TYPE_INT8},   {"digests", TYPE_INT8},
    {"rows", TYPE_INT8},    {0},
};

const struct backup_column show_backups_columns[] = {
    {"cluster_id", TYPE_TEXT},
    {"kind", TYPE_TEXT},
    {"start_time", TYPE_TIMESTAMPTZ},
    {"end_time", TYPE_TIMESTAMPTZ},
    {"timestamp", TYPE_INT8},
    {"bytes", TYPE_INT8},
    {"status", TYPE_TEXT},
    {"checked_at", TYPE_TIMESTAMPTZ},
    {"restorable_from", TYPE_TIMESTAMPTZ},
    {"restorable_to", TYPE_TIMESTAMPTZ},
    {0},
};

const struct backup_column show_schedules_columns[] = {
    {"destination", TYPE_TEXT},
    {"job_id", TYPE_INT8},
    {"state", TYPE_TEXT},
    {"every", TYPE_INTERVAL},
    {"full_every", TYPE_INTERVAL},
    {"keep", TYPE_INTERVAL},
    {"backed_up_to", TYPE_TIMESTAMPTZ},
    {"lag", TYPE_INTERVAL},
    {"last_error", TYPE_TEXT},
    {0},
};

#define N_COLUMNS(columns) (sizeof(columns) / sizeof *(columns)-1)

/* Values */

static struct datum text(const char *s)
{
    return s[0] == '\0' ? datum_null(TYPE_TEXT)
                        : (struct datum){.type = TYPE_TEXT, .s = bytes_str(s)};
}

static struct datum number(uint64_t n)
{
    return (struct datum){.type = TYPE_INT8, .i = (int64_t)n};
}

static struct datum moment(tstamp ts)
{
    return ts == 0 ? datum_null(TYPE_TIMESTAMPTZ)
                   : (struct datum){.type = TYPE_TIMESTAMPTZ, .i = ts / NS_PER_US};
}

static struct datum duration(int64_t ns)
{
    const int64_t day = SECONDS_PER_DAY * (int64_t)NS_PER_S;

    return (struct datum){.type = TYPE_INTERVAL,
                          .span = {.us = ns % day / NS_PER_US, .days = (int32_t)(ns / day)}};
}

static enum status backups_of(const struct session *s, struct backups **out, struct err *err)
{
    *out = s->db->opts.backups;
    if (*out == NULL)
        return err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                       "this server takes no backups");
    return ST_OK;
}

/* The statement is not run again because a destination or a node did not answer. */
static enum status final(enum status st, struct err *err)
{
    if (st == ST_RETRY)
        return err->st = ST_REJECT;
    return st;
}

/* Returns the job's id, and NULL in the other columns. */
static void send_detached(const struct row_out *out, uint64_t job,
                          const struct backup_column *columns)
{
    struct datum row[N_COLUMNS(take_backup_columns) + N_COLUMNS(verify_backup_columns)];
    size_t n = 1;

    row[0] = number(job);
    for (; columns[n].name != NULL; n++)
        row[n] = datum_null(columns[n].type);
    (void)out->row(out->arg, row, n); /* nothing follows, whether the client is there or not */
}

static enum status await_job(struct session *s, uint64_t id, struct arena *mem, struct job *out,
                             struct err *err)
{
    enum status st;

    TRY(backup_stmt_wait(s, id, err));
    st = job_get(s->db->opts.jobs, id, &s->cancel, mem, out, err);
    if (st == ST_NOTFOUND)
        st = err_set(err, ST_REJECT, SQLSTATE_UNDEFINED_OBJECT,
                     "job %llu is done, but its result is no longer kept", (unsigned long long)id);
out:
    return st;
}

/* BACKUP */

static void send_backup(const struct row_out *out, const struct job *job)
{
    const struct backup_result r = backup_result_of(job);
    const struct datum row[N_COLUMNS(take_backup_columns)] = {
        number(job->id), text(backup_kind_name(r.kind)), moment(r.from),       moment(r.to),
        number(r.to),    number(r.totals.n_records),     number(r.totals.size)};

    (void)out->row(out->arg, row, N_COLUMNS(take_backup_columns)); /* nothing follows */
}

static enum status find_database(struct session *s, const struct backup_stmt *t, uint32_t *out,
                                 struct err *err)
{
    const struct txn_patience how = session_patience(s);
    const char *name;
    enum status st;

    TRY(cluster_require(s->db->opts.space, FEATURE_SELECTIVE_RECOVERY, &how, err));
    if (s->env.user->superuser) /* other roles keep the catalog by which they were admitted */
        TRY(session_catalog(s, err));
    name = backup_stmt_database(s, t, out);
    if (*out == 0)
        st = err_set(err, ST_REJECT, SQLSTATE_INVALID_CATALOG_NAME,
                     "database \"%s\" does not exist", name);
out:
    return st;
}

/* While a cluster loads rows, its newest versions are no state that ever existed. */
static enum status check_not_loading(struct session *s, tstamp at, const struct txn_patience *how,
                                     struct err *err)
{
    struct catalog *then = NULL;
    enum status st = at == 0 ? ST_OK : catalog_cache_as_of(s->db->cache, at, how, &then, err);
    bool was_loading;

    if (st == ST_REJECT && strcmp(err->sqlstate, SQLSTATE_SNAPSHOT_TOO_OLD) == 0)
        return ST_OK; /* the backup says better why it cannot begin there */
    if (then == NULL)
        return st;
    was_loading = cluster_mode_is_loading(catalog_mode(then).kind);
    catalog_unref(then);
    if (!was_loading)
        return ST_OK;
    (void)err_set(err, ST_REJECT, SQLSTATE_SNAPSHOT_TOO_OLD,
                  "cannot back up a time at which the cluster was being restored or was a standby");
    return err_hint(err, "Choose a time after the end of the restore, or after the promotion.");
}

enum status session_take_backup(struct session *s, const struct backup_stmt *t,
                                const struct row_out *out, struct err *err)
{
    const struct txn_patience how = session_patience(s);
    struct backup_order order = {.destination = t->destination.name, .full = t->full};
    bool detached = false, digests = false;
    struct backups *b;
    struct arena mem;
    struct job job;
    enum status st;

    arena_init(&mem, 0);
    TRY(backups_of(s, &b, err));
    TRY(backup_stmt_boolean(t, "detached", &detached, err));
    TRY(backup_stmt_boolean(t, "digests", &digests, err));
    if (backup_stmt_option(t, "digests") != NULL)
        order.digests = digests ? BACKUP_DIGESTS_ALWAYS : BACKUP_DIGESTS_NEVER;
    if (t->database.name != NULL)
        TRY(find_database(s, t, &order.database, err));
    TRY(backup_stmt_as_of(s, t, &order.as_of, err));
    TRY(check_not_loading(s, order.as_of, &how, err));
    /* The client goes on at once, and these backups restore only to their end. */
    order.ends_now = detached && (order.full || order.database != 0);
    order.is_superuser = s->env.user->superuser;
    TRY(backup_start(b, &order, &how, &job.id, err));
    if (detached) {
        send_detached(out, job.id, take_backup_columns);
        goto out;
    }
    TRY(await_job(s, job.id, &mem, &job, err));
    send_backup(out, &job);
out:
    arena_fini(&mem);
    return final(st, err);
}

/* VERIFY BACKUP */

/* If the cluster's folders have no newest backup of the database, takes the last that it shares
 * with a database that it was restored from. */
static enum status choose_in_cluster(struct database_search *io, struct arena *mem,
                                     struct backup_folder *io_folder, struct err *err)
{
    enum status st = database_folder_choose(io_folder, io, mem, err);

    if (st == ST_OK || io->t != BACKUP_NEWEST ||
        strcmp(err->sqlstate, SQLSTATE_UNDEFINED_OBJECT) != 0)
        return st;
    TRY(database_folder_inherited_time(io_folder, io, mem, &io->t, err));
    st = database_folder_choose(io_folder, io, mem, err);
out:
    return st;
}

/* After a failover, the database has the same ids in the former cluster, up to the takeover. Takes
 * its folder if this cluster has none, or only an older backup from before a switch back. */
static enum status prefer_former_cluster(struct session *s, struct database_search *io,
                                         struct ancestry *io_ancestry, enum status chosen,
                                         struct arena *mem, struct backup_folder *io_folder,
                                         struct err *err)
{
    const struct txn_patience how = session_patience(s);
    struct backup_folder folder = *io_folder;
    struct database_search search = *io;
    struct restore_status former;
    tstamp own_time = 0, time;
    enum status st;

    TRY(cluster_restore_status(s->db->restore, &how, mem, &former, err));
    if (former.source[0] == '\0')
        return chosen;
    for (size_t i = 0; i < io_ancestry->n; i++) {
        if (io_ancestry->until[i] > former.restored_to)
            io_ancestry->until[i] = former.restored_to;
    }
    if (chosen == ST_OK) {
        TRY(backup_last_time(io_folder, io->t != BACKUP_NEWEST ? io->t : TSTAMP_MAX, mem, &own_time,
                             err));
        search.t = BACKUP_NEWEST;
        search.only_by_id = true;
    }
    folder.cluster_id = former.source;
    st = choose_in_cluster(&search, mem, &folder, err);
    if (st == ST_REJECT && chosen == ST_OK)
        return ST_OK;
    TRY(st);
    TRY(backup_last_time(&folder, former.restored_to, mem, &time, err));
    if (chosen != ST_OK || time > own_time) {
        *io_folder = folder;
        io->t = search.t;
    }
out:
    return st;
}

/* The owner of a database sees only its folders, whatever other databases had its name. */
static enum status choose_database_folder(struct session *s, const struct backup_stmt *t,
                                          tstamp *io_at, struct arena *mem,
                                          struct backup_folder *out, struct err *err)
{
    struct database_search search = {.t = *io_at};
    struct ancestry ancestry;
    enum status st;

    TRY(backup_stmt_text(t, "cluster", &search.cluster, err));
    if (s->env.user->superuser) /* other roles keep the catalog by which they were admitted */
        TRY(session_catalog(s, err));
    search.name = backup_stmt_ancestry(s, t, &ancestry);
    search.ids = ancestry.ids;
    search.until = ancestry.until;
    search.n_ids = ancestry.n;
    search.only_by_id = !session_has_role(s, ROLES_BACKUP_CLUSTER_ID);
    TRY(backups_own_folder(s->db->opts.backups, t->destination.name, &s->cancel, mem, out, err));
    st = choose_in_cluster(&search, mem, out, err);
    if (s->db->restore != NULL &&
        (st == ST_OK ? *io_at == BACKUP_NEWEST && search.cluster == NULL
                     : strcmp(err->sqlstate, SQLSTATE_UNDEFINED_OBJECT) == 0))
        st = prefer_former_cluster(s, &search, &ancestry, st, mem, out, err);
    *io_at = search.t;
out:
    return st;
}

/* The folder that a restore of tables would read. */
static enum status choose_folder(struct session *s, struct backups *b, const struct backup_stmt *t,
                                 struct arena *mem, struct backup_folder *out, struct err *err)
{
    const char *wanted = NULL, *own;
    enum status st;

    TRY(backup_stmt_text(t, "cluster", &wanted, err));
    TRY(backups_own_folder(b, t->destination.name, &s->cancel, mem, out, err));
    own = out->cluster_id;
    TRY(backup_choose_source(out, wanted, mem, err));
    if (wanted == NULL && strcmp(out->cluster_id, own) != 0)
        session_notice(s, SQLSTATE_OK, "NOTICE",
                       "this cluster has no backups there; verifying those of cluster %s",
                       out->cluster_id);
out:
    return st;
}

static void send_verification(const struct row_out *out, const struct job *job)
{
    const struct backup_verification v = backup_verification_of(job);
    const struct datum row[N_COLUMNS(verify_backup_columns)] = {
        number(job->id), moment(v.t),         number(v.n_backups), number(v.n_files),
        number(v.size),  number(v.n_digests), number(v.n_rows)};

    (void)out->row(out->arg, row, N_COLUMNS(verify_backup_columns)); /* nothing follows */
}

enum status session_verify_backup(struct session *s, const struct backup_stmt *t,
                                  const struct row_out *out, struct err *err)
{
    struct backup_folder folder;
    bool detached = false, schemas = true;
    struct backups *b;
    struct arena mem;
    struct job job;
    tstamp at;
    enum status st;

    arena_init(&mem, 0);
    TRY(backups_of(s, &b, err));
    TRY(backup_stmt_boolean(t, "detached", &detached, err));
    TRY(backup_stmt_as_of(s, t, &at, err));
    TRY(backup_stmt_boolean(t, "schemas", &schemas, err));
    TRY(t->database.name != NULL ? choose_database_folder(s, t, &at, &mem, &folder, err)
                                 : choose_folder(s, b, t, &mem, &folder, err));
    TRY(backup_verify_start(b, &folder, at != 0 ? at : BACKUP_NEWEST, s->env.user->superuser,
                            &job.id, err));
    if (detached) {
        send_detached(out, job.id, verify_backup_columns);
        goto out;
    }
    TRY(await_job(s, job.id, &mem, &job, err));
    if (schemas)
        TRY(table_restore_try_schemas(s, t->destination.name, folder.cluster_id,
                                      backup_verification_of(&job).t, err));
    send_verification(out, &job);
out:
    arena_fini(&mem);
    return final(st, err);
}

/* SHOW BACKUPS */

/* The restorable interval in which the backup ends; zeros if it continues no full backup. */
static struct backup_interval interval_of(const struct backup_listing *listing,
                                          const struct backup_entry *entry)
{
    for (size_t i = 0; entry->kind != BACKUP_LATEST && i < listing->n_intervals; i++) {
        if (listing->intervals[i].from <= entry->to && entry->to <= listing->intervals[i].to)
            return listing->intervals[i];
    }
    return (struct backup_interval){0};
}

static bool send_entry(const struct row_out *out, const struct backup_listing *listing,
                       const struct backup_entry *e)
{
    const struct backup_interval restorable = interval_of(listing, e);
    const char *verdict = e->verified != 0 ? "verified" : "unverified";
    const struct datum row[N_COLUMNS(show_backups_columns)] = {
        text(listing->cluster_id),
        text(backup_kind_name(e->kind)),
        moment(e->from),
        moment(e->to),
        number(e->to),
        number(e->size),
        text(e->failed != 0 ? "damaged" : verdict),
        moment(e->failed != 0 ? e->failed : e->verified),
        moment(restorable.from),
        moment(restorable.to)};

    return out->row(out->arg, row, N_COLUMNS(show_backups_columns));
}

struct shown_backups {
    const struct row_out *out;
    struct backup_folder folder;
    struct arena mem;
    size_t n_sent;
    bool is_disconnected;
};

static enum status show_folder(struct shown_backups *all, const char *name, tstamp until,
                               struct err *err)
{
    struct backup_listing listing, sound;
    enum status st;

    all->folder.cluster_id = name;
    TRY(backup_list(&all->folder, &all->mem, &listing, err));
    sound = backup_listing_sound(&listing, &all->mem);
    for (size_t i = 0; i < listing.n_entries && !all->is_disconnected; i++) {
        if (listing.entries[i].superseded || listing.entries[i].to > until)
            continue;
        all->is_disconnected = !send_entry(all->out, &sound, &listing.entries[i]);
        all->n_sent++;
    }
out:
    return st;
}

/* Shows a cluster's folders of a database and its ancestors, oldest first, except for `chosen`. */
static enum status show_ancestry(struct shown_backups *all, const struct ancestry *of,
                                 const char *cluster, tstamp until, const char *chosen,
                                 struct err *err)
{
    enum status st = ST_OK;

    for (size_t i = of->n; i-- > 0;) {
        const char *name = database_folder_name(cluster, of->ids[i], &all->mem);

        if (of->ids[i] != 0 && strcmp(name, chosen) != 0)
            TRY(show_folder(all, name, of->until[i] < until ? of->until[i] : until, err));
    }
out:
    return st;
}

/* Shows the folders of other databases that had this name here, which RESTORE finds too. */
static enum status show_namesakes(struct shown_backups *all, const struct backup_folder *own,
                                  const char *name, const struct ancestry *of, const char *chosen,
                                  struct err *err)
{
    struct backup_folder folder = *own;
    const char **names;
    size_t n;
    enum status st;

    TRY(backup_list_clusters(own->destination, own->cancel, &all->mem, &names, &n, err));
    for (size_t i = 0; i < n; i++) {
        uint32_t id = database_folder_id(names[i]);
        bool is_shown = id != 0 && strcmp(names[i], chosen) != 0 &&
                        strcmp(database_folder_cluster(names[i], &all->mem), own->cluster_id) == 0;

        for (size_t k = 0; k < of->n; k++)
            is_shown &= of->ids[k] != id;
        folder.cluster_id = names[i];
        if (is_shown)
            TRY(database_folder_has_name(&folder, name, &all->mem, &is_shown, err));
        if (is_shown)
            TRY(show_folder(all, names[i], TSTAMP_MAX, err));
    }
out:
    return st;
}

/* The past of a database includes the databases and the cluster that it was restored from. */
static enum status show_database(struct session *s, const struct backup_stmt *t,
                                 struct shown_backups *all, struct err *err)
{
    const struct txn_patience how = session_patience(s);
    struct backup_folder chosen = {0}, own;
    struct restore_status former = {.source = ""};
    struct ancestry ancestry;
    struct err why;
    tstamp at = BACKUP_NEWEST;
    enum status st = choose_database_folder(s, t, &at, &all->mem, &chosen, &why);
    const char *newest = st == ST_OK ? chosen.cluster_id : "";

    if (backup_stmt_option(t, "cluster") == NULL &&
        (st == ST_OK || strcmp(why.sqlstate, SQLSTATE_UNDEFINED_OBJECT) == 0)) {
        const char *name = backup_stmt_ancestry(s, t, &ancestry);

        TRY(backups_own_folder(s->db->opts.backups, t->destination.name, &s->cancel, &all->mem,
                               &own, err));
        if (s->db->restore != NULL)
            TRY(cluster_restore_status(s->db->restore, &how, &all->mem, &former, err));
        if (session_has_role(s, ROLES_BACKUP_CLUSTER_ID))
            TRY(show_namesakes(all, &own, name, &ancestry, newest, err));
        if (former.source[0] != '\0' && strcmp(former.source, own.cluster_id) != 0)
            TRY(show_ancestry(all, &ancestry, former.source, former.restored_to, newest, err));
        TRY(show_ancestry(all, &ancestry, own.cluster_id, TSTAMP_MAX, newest, err));
    }
    if (newest[0] != '\0')
        return show_folder(all, newest, at != BACKUP_NEWEST ? at : TSTAMP_MAX, err);
    if (all->n_sent > 0)
        return ST_OK;
    *err = why;
    st = why.st;
out:
    return st;
}

static enum status show_clusters(struct session *s, const char *wanted, struct shown_backups *all,
                                 struct err *err)
{
    struct destination *d = all->folder.destination;
    const char *chosen, **ids = &chosen;
    size_t n = 1;
    enum status st;

    TRY(wanted != NULL ? backup_choose_cluster(d, wanted, NULL, &s->cancel, &all->mem, &chosen, err)
                       : backup_list_clusters(d, &s->cancel, &all->mem, &ids, &n, err));
    for (size_t i = 0; i < n && !all->is_disconnected; i++) {
        if (wanted != NULL || database_folder_id(ids[i]) == 0)
            TRY(show_folder(all, ids[i], TSTAMP_MAX, err));
    }
out:
    return st;
}

enum status session_show_backups(struct session *s, const struct backup_stmt *t,
                                 const struct row_out *out, struct err *err)
{
    struct shown_backups all = {.out = out, .folder = {.cancel = &s->cancel}};
    const char *wanted = NULL;
    struct backups *b;
    enum status st;

    arena_init(&all.mem, 0);
    TRY(backups_of(s, &b, err));
    TRY(backup_stmt_text(t, "cluster", &wanted, err));
    TRY(destinations_find(backups_destinations(b), t->destination.name, &all.folder.destination,
                          err));
    st = t->database.name != NULL ? show_database(s, t, &all, err)
                                  : show_clusters(s, wanted, &all, err);
out:
    arena_fini(&all.mem);
    return final(st, err);
}

/* Schedules */

/* With IF [NOT] EXISTS, turns the error `sqlstate` into a notice. */
static enum status skip_if_allowed(struct session *s, const struct backup_stmt *t, enum status st,
                                   const char *sqlstate, struct err *err)
{
    if (st != ST_REJECT || !t->if_exists || strcmp(err->sqlstate, sqlstate) != 0)
        return final(st, err);
    session_notice(s, SQLSTATE_OK, "NOTICE", "%s, skipping", err->msg);
    return ST_OK;
}

enum status session_create_schedule(struct session *s, const struct backup_stmt *t,
                                    const struct row_out *out, struct err *err)
{
    const int64_t day = SECONDS_PER_DAY * (int64_t)NS_PER_S;
    const struct txn_patience how = session_patience(s);
    struct backup_schedule schedule = {.destination = t->destination.name,
                                       .every_ns = EVERY_DEFAULT_S * (int64_t)NS_PER_S,
                                       .keep_ns = KEEP_DEFAULT_DAYS * day};
    struct backups *b;
    enum status st;

    (void)out;
    TRY(backups_of(s, &b, err));
    TRY(backup_stmt_duration(t, "every", &schedule.every_ns, err));
    schedule.full_every_ns = schedule.every_ns > day ? schedule.every_ns : day;
    TRY(backup_stmt_duration(t, "full_every", &schedule.full_every_ns, err));
    TRY(backup_stmt_duration(t, "keep", &schedule.keep_ns, err));
    st = backup_schedule_create(b, &schedule, &how, err);
out:
    return skip_if_allowed(s, t, st, SQLSTATE_DUPLICATE_OBJECT, err);
}

enum status session_drop_schedule(struct session *s, const struct backup_stmt *t,
                                  const struct row_out *out, struct err *err)
{
    const struct txn_patience how = session_patience(s);
    struct backups *b;
    enum status st;

    (void)out;
    TRY(backups_of(s, &b, err));
    st = backup_schedule_drop(b, t->destination.name, &how, err);
out:
    return skip_if_allowed(s, t, st, SQLSTATE_UNDEFINED_OBJECT, err);
}

static bool send_schedule(const struct row_out *out, const struct backup_schedule_status *status)
{
    const struct backup_schedule *schedule = &status->schedule;
    const struct datum row[N_COLUMNS(show_schedules_columns)] = {
        text(schedule->destination),
        number(status->job),
        text(job_state_name(status->state)),
        duration(schedule->every_ns),
        duration(schedule->full_every_ns),
        duration(schedule->keep_ns),
        moment(status->backed_up_to),
        duration(status->lag_ns / NS_PER_MS * NS_PER_MS),
        text(status->last_error)};

    return out->row(out->arg, row, N_COLUMNS(show_schedules_columns));
}

enum status session_show_schedules(struct session *s, const struct backup_stmt *t,
                                   const struct row_out *out, struct err *err)
{
    const struct txn_patience how = session_patience(s);
    struct backup_schedule_status *all;
    struct backups *b;
    struct arena mem;
    size_t n;
    enum status st;

    (void)t;
    arena_init(&mem, 0);
    TRY(backups_of(s, &b, err));
    TRY(backup_schedules_list(b, &how, &mem, &all, &n, err));
    for (size_t i = 0; i < n && send_schedule(out, &all[i]);)
        i++;
out:
    arena_fini(&mem);
    return final(st, err);
}

static bool survives_a_node(const struct policy *p)
{
    return policy_count(&p->voters) >= 2 &&
           policy_count(&p->voters) + policy_count(&p->witnesses) >= 3;
}

/* A backup of the cluster waits for every tablet. */
static enum status check_survival(struct session *s, const struct policy *policy, struct err *err)
{
    const struct topology_source *nodes = s->db->opts.topology;
    const char *text = place_own(s->catalog, &(struct place){.table = NULL});
    struct topology topology;
    struct policy inherited;
    struct arena mem;

    if (survives_a_node(policy) || nodes == NULL ||
        (text != NULL && policy_parse(bytes_str(text), &inherited, NULL) == ST_OK &&
         !survives_a_node(&inherited)))
        return ST_OK;
    arena_init(&mem, 0);
    nodes->look(nodes->arg, &mem, &topology);
    arena_fini(&mem);
    if (topology.n < 3)
        return ST_OK;
    (void)err_set(err, ST_REJECT, SQLSTATE_INSUFFICIENT_PRIVILEGE,
                  "permission denied to set a policy that does not survive the loss of a node");
    (void)err_detail(err, "That loss would stop the backups of the whole cluster.");
    return err_hint(err, "Use three votes and at least two voters, or ask an operator.");
}

enum status session_check_backed_up(struct session *s, const struct policy *policy, struct err *err)
{
    const struct backups *b = s->db->opts.backups;

    if (b == NULL || policy == NULL || s->env.user->superuser ||
        destinations_count(backups_destinations(b)) == 0)
        return ST_OK;
    for (size_t i = 0; policy->residency.n > 0 && i < destinations_count(backups_destinations(b));
         i++) {
        const struct destination *d = destinations_at(backups_destinations(b), i);

        if (backup_entry_inside(d, policy) != NULL)
            continue;
        (void)err_set(err, ST_REJECT, SQLSTATE_INSUFFICIENT_PRIVILEGE,
                      "permission denied to set a residency that cannot be backed up");
        (void)err_detail(err, "Backup destination \"%s\" has no entry inside it.",
                         destination_name(d));
        return err_hint(err,
                        "Ask an operator to add an entry with region=%s, or to set the policy.",
                        policy->residency.at[0].name);
    }
    return check_survival(s, policy, err);
}

void session_warn_of_schedules(struct session *s, const struct policy *policy)
{
    const struct txn_patience how = session_patience(s);
    struct backups *b = s->db->opts.backups;
    struct backup_schedule_status *all;
    struct destination *d;
    struct arena mem;
    struct err ignored; /* it is only advice */
    size_t n = 0;

    if (b == NULL || policy == NULL || policy->residency.n == 0)
        return;
    arena_init(&mem, 0);
    if (backup_schedules_list(b, &how, &mem, &all, &n, &ignored) != ST_OK)
        n = 0;
    for (size_t i = 0; i < n; i++) {
        const char *name = all[i].schedule.destination;

        if (destinations_find(backups_destinations(b), name, &d, &ignored) == ST_OK &&
            backup_entry_inside(d, policy) == NULL)
            session_notice(s, SQLSTATE_WARNING, "WARNING",
                           "backup destination \"%s\" has no entry inside this residency, so its "
                           "schedule stops at the first such row",
                           name);
    }
    arena_fini(&mem);
}
