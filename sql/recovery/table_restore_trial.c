/* The trials of VERIFY BACKUP: each database's schema is restored without rows, and dropped. */
#include "base/memory_pool.h"
#include "recovery/backup/backups.h"
#include "recovery/format/database_folder.h"
#include "sql/catalog/dump_options.h"
#include "sql/catalog/names.h"
#include "sql/recovery/cluster_restore/cluster_restore.h"
#include "sql/recovery/table_restore_planning.h"
#include "sql/session/session_mode.h"
#include "txn/admin/version.h"
#include "txn/run.h"

static enum status run_within_budget(struct planning *p, struct err *err)
{
    const size_t needed = table_restore_memory(p->then, &p->request);

    if (!memory_pool_admits(0, needed)) {
        session_notice(
            p->s, SQLSTATE_WARNING, "WARNING",
            "the restore of database \"%s\" was not tried: it needs about %zu MiB, which "
            "--sql-memory does not leave",
            p->tried, needed >> 20);
        return ST_OK;
    }
    return planning_run_trial(p, err);
}

static bool is_empty(const struct catalog *c)
{
    for (const struct object *o = c->objects; o < c->objects + c->n_objects; o++) {
        if (o->kind != OBJECT_SCHEMA && dump_is_content(c, o))
            return false;
    }
    return true;
}

/* A refusal is only a warning: the backup is intact, and no owner may fail its verification. */
static enum status try_database(const struct planning *common, uint32_t id, const char *name,
                                struct err *err)
{
    const struct backup_stmt t = {.verb = BACKUP_STMT_RESTORE_DATABASE, .database = {.name = name}};
    struct planning p = *common;
    enum status st = ST_OK;

    arena_init(&p.mem, 0);
    p.t = &t;
    p.tried = name;
    p.request.source_database = id;
    p.then = catalog_of_database(p.source->all, id);
    if (is_empty(p.then))
        goto out;
    TRY(run_within_budget(&p, err));
out:
    if (st == ST_REJECT && strncmp(err->sqlstate, "57", 2) != 0) { /* not a cancellation */
        session_notice(p.s, SQLSTATE_WARNING, "WARNING",
                       "RESTORE DATABASE \"%s\" would fail: %s%s%s", name, err->msg,
                       err->detail[0] != '\0' ? ". " : "", err->detail);
        st = ST_OK;
    }
    catalog_unref(p.then);
    arena_fini(&p.mem);
    return st;
}

struct emptiness {
    const struct catalog *catalog;
    bool is_empty;
};

static enum status find_emptiness(struct txn *t, void *arg, struct err *err)
{
    struct emptiness *e = arg;

    return catalog_is_unused(t, e->catalog, &e->is_empty, err);
}

/* Sets *out to why no schema is tried, or NULL. A trial uses up ids, and after that the cluster
 * could neither be restored into nor rejoin its successor. */
static enum status find_obstacle(struct planning *p, const char **out, struct err *err)
{
    struct session *s = p->s;
    struct emptiness e = {s->catalog, false};
    bool is_fenced = false;
    enum status st = ST_OK;

    *out = !s->env.user->superuser ? "that needs a superuser"
           : !version_allows(txn_cluster_version(s->db->opts.space), FEATURE_SELECTIVE_RECOVERY)
               ? "the upgrade is not finalized"
           : s->no_writes || settings_read_only(s->settings) || !session_cluster_is_writable(s)
               ? "that needs writes"
               : NULL;
    if (*out != NULL)
        return ST_OK;
    TRY(txn_run(s->db->opts.space, (struct txn_work){find_emptiness, &e, .idempotent = true},
                &p->how, err));
    TRY(cluster_restore_may_follow(s->db->restore, &p->how, &is_fenced, err));
    *out = e.is_empty  ? "this cluster would no longer be empty"
           : is_fenced ? "another cluster has taken over from this one"
                       : NULL;
out:
    return st;
}

enum status table_restore_try_schemas(struct session *s, const char *destination,
                                      const char *cluster_id, tstamp ts, struct err *err)
{
    struct planning p = {.s = s, .how = session_patience(s), .as_of = ts};
    const struct catalog *all;
    const char *obstacle;
    struct backup_folder own;
    enum status st;

    p.request = (struct restore_spec){.kind = RESTORE_DATABASE,
                                      .destination = destination,
                                      .cluster_id = cluster_id,
                                      .ts = ts,
                                      .database = s->database,
                                      .new_schema = "",
                                      .regions = "",
                                      .time_zone = "",
                                      .requester = s->env.user->session};
    arena_init(&p.mem, 0);
    planning_make_trial(&p.request);
    s->batch.kept = true;
    TRY(session_catalog(s, err));
    TRY(find_obstacle(&p, &obstacle, err));
    if (obstacle != NULL) {
        session_notice(s, SQLSTATE_OK, "NOTICE", "the restore of the schemas was not tried: %s",
                       obstacle);
        goto out;
    }
    TRY(backups_own_folder(s->db->opts.backups, destination, p.how.cancel, &p.mem, &own, err));
    /* As in a real restore, roles that were renamed since are then followed. */
    p.request.same_cluster =
        strcmp(database_folder_cluster(cluster_id, &p.mem), own.cluster_id) == 0;
    p.now = catalog_ref(s->catalog);
    TRY(table_restore_open_source(s->db, &p.request, &p.how, &p.source, err));
    all = p.source->all;
    TRY(try_database(&p, CATALOG_THE_DATABASE, CATALOG_DATABASE_NAME, err));
    for (const struct object *o = all->objects; o < all->objects + all->n_objects; o++) {
        if (o->kind == OBJECT_DATABASE && o->id != CATALOG_THE_DATABASE &&
            !is_staging_name(o->name))
            TRY(try_database(&p, o->id, o->name, err));
    }
out:
    catalog_unref(p.now);
    restore_source_close(p.source);
    arena_fini(&p.mem);
    return st;
}
