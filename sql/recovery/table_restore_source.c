/* Chooses what a RESTORE statement reads: the folder of backups, the time and the database. */
#include <strings.h>

#include "placement/upgrade/cluster_rows.h"
#include "recovery/backup/backups.h"
#include "recovery/format/database_folder.h"
#include "recovery/format/listing.h"
#include "sql/catalog/cluster_mode.h"
#include "sql/catalog/database_ancestry.h"
#include "sql/catalog/names.h"
#include "sql/catalog/rights.h"
#include "sql/catalog/roles.h"
#include "sql/recovery/cluster_restore/cluster_restore.h"
#include "sql/recovery/restore/dependents.h"
#include "sql/recovery/restore/history_search.h"
#include "sql/recovery/restore/rights.h"
#include "sql/recovery/table_restore_planning.h"
#include "txn/admin/version.h"

const char *planning_database_name(const struct planning *p)
{
    const char *name = p->request.kind == RESTORE_DATABASE ? p->t->database.name
                       : p->s->database == CATALOG_THE_DATABASE
                           ? CATALOG_DATABASE_NAME
                           : catalog_object_by_id(p->now, CATALOG_THE_DATABASE)->name;

    return strcmp(name, "postgres") == 0 ? CATALOG_DATABASE_NAME : name;
}

static enum status refuse_other_cluster(struct err *err)
{
    (void)err_set(err, ST_REJECT, SQLSTATE_INSUFFICIENT_PRIVILEGE,
                  "must be superuser to restore from the backups of another cluster");
    return err_hint(err, "After a failover, give a time before it with AS OF SYSTEM TIME.");
}

/* RESTORE DATABASE goes by the name first, and then by the database that has it today. */
static struct ancestry ancestry_of(const struct planning *p)
{
    struct ancestry of = {.n = 0};
    struct catalog *all;
    uint32_t id;

    if (p->request.kind != RESTORE_DATABASE)
        return database_ancestry(p->now, p->s->database);
    all = catalog_of_database(p->now, 0);
    id = catalog_database(all, planning_database_name(p));
    if (id != 0)
        of = database_ancestry(all, id);
    catalog_unref(all);
    return of;
}

static struct database_search search_of(const struct planning *p, const struct ancestry *of)
{
    return (struct database_search){.name = planning_database_name(p),
                                    .ids = of->ids,
                                    .until = of->until,
                                    .n_ids = of->n,
                                    .only_by_id = p->limited || p->by_id,
                                    .cluster = p->request.cluster_id,
                                    .t = p->request.ts,
                                    .or_cluster = true};
}

/* By default this cluster's backups, or else those of the only other cluster. If `former` is not
 * NULL, that cluster stands in for this one. out_offered is that of struct database_search. */
static enum status choose_folder(struct planning *p, const char *former,
                                 struct backup_listing *out_offered, struct err *err)
{
    struct restore_spec *r = &p->request;
    const struct ancestry ancestry = ancestry_of(p);
    struct database_search search = search_of(p, &ancestry);
    struct backup_folder own, source;
    enum status st;

    if (p->s->db->opts.backups == NULL)
        return err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                       "this server does not support backups");
    TRY(backups_own_folder(p->s->db->opts.backups, r->destination, p->how.cancel, &p->mem, &own,
                           err));
    if (p->limited)
        TRY(restore_require_keys(&own, err));
    source = own;
    search.out_doubt = &p->doubt;
    search.out_offered = out_offered;
    search.cluster = former != NULL ? former : search.cluster;
    source.cluster_id = former != NULL ? former : own.cluster_id;
    if (r->latest) /* only a lost cluster has salvaged versions */
        TRY(backup_choose_cluster(own.destination, r->cluster_id, own.cluster_id, p->how.cancel,
                                  &p->mem, &source.cluster_id, err));
    else
        TRY(database_folder_choose(&source, &search, &p->mem, err));
    r->cluster_id = source.cluster_id;
    r->same_cluster = strcmp(database_folder_cluster(r->cluster_id, &p->mem), own.cluster_id) == 0;
    if (p->limited && !r->same_cluster && former == NULL)
        return refuse_other_cluster(err);
    if (database_folder_id(r->cluster_id) != 0)
        st = cluster_require(p->s->db->opts.space, FEATURE_SELECTIVE_RECOVERY, &p->how, err);
out:
    return st;
}

/* Returns the position of the newest database of the ancestry that the catalog has, or of->n. */
static size_t generation_in(const struct planning *p, const struct ancestry *of,
                            const struct catalog *all)
{
    size_t i = p->request.same_cluster ? 0 : of->n;

    while (i < of->n && catalog_object_by_id(all, of->ids[i]) == NULL)
        i++;
    return i;
}

/* Tables come from the session's database even if it had another name then, or from one that it was
 * restored from. 0: there is none. */
static uint32_t database_at(const struct planning *p, const struct catalog *all, tstamp ts)
{
    const struct ancestry ancestry = ancestry_of(p);
    size_t i = generation_in(p, &ancestry, all);
    uint32_t named = catalog_database(all, planning_database_name(p));

    if (p->request.kind == RESTORE_DATABASE && named != 0)
        return named;
    if (i < ancestry.n && ts <= ancestry.until[i])
        return ancestry.ids[i];
    if (p->limited && p->s->database != CATALOG_THE_DATABASE)
        return 0; /* another tenant may have had the name */
    return named;
}

struct dropped {
    struct planning *p;
    /* The version after the one under test, or the restored state of an ancestor; a reference. */
    struct catalog *later;
    const struct qual_name *table; /* or NULL */
    const char *schema;            /* if both are NULL, it is the database */
    bool is_hopeless;
    size_t generation;   /* of later */
    const char *renamed; /* see find_renamed(); the newest that the search has passed, or NULL */
    struct last_names last_names;
};

static void set_later(struct dropped *d, struct catalog *all)
{
    catalog_unref(d->later);
    d->later = catalog_ref(all);
}

/* What went with the drop of an ancestor, or after the time that was restored, is not missing from
 * the session's database. Returns false for such states. */
static bool follow_ancestry(struct dropped *d, const struct ancestry *of, struct catalog *all)
{
    size_t i = generation_in(d->p, of, all);

    if (i == of->n || i == d->generation || d->p->request.kind == RESTORE_DATABASE)
        return true;
    if (all->version <= of->until[i]) {
        set_later(d, all);
        d->generation = i;
    }
    return false;
}

/* Does the next change drop what has the name? One that only renames it does not count, or the
 * restore would lack everything that was written under the new name. */
static bool is_dropped_next(const struct dropped *d, struct catalog *all, uint32_t id)
{
    if (id != 0 && d->table != NULL) {
        struct catalog *c = catalog_of_database(all, id);
        const struct object *o = names_find(c, &d->p->path, d->table);

        id = o != NULL && o->table != NULL ? o->id : 0;
        catalog_unref(c);
    } else if (id != 0 && d->schema != NULL) {
        struct catalog *c = catalog_of_database(all, id);

        id = catalog_schema(c, d->schema);
        catalog_unref(c);
        if (id == CATALOG_PUBLIC) /* when it is dropped, it gets a descriptor without a name */
            return catalog_schema_name(d->later, id)[0] == '\0';
    }
    return id >= CATALOG_FIRST_ID && catalog_object_by_id(d->later, id) == NULL;
}

/* An unqualified name counts in every schema, which may have been renamed too. */
static bool is_wanted(const struct dropped *d, const struct last_name *last)
{
    if (d->table == NULL)
        return last->schema[0] == '\0' && strcmp(last->name, d->schema) == 0;
    return last->schema[0] != '\0' && strcmp(last->name, d->table->name) == 0 &&
           (d->table->schema == NULL || strcmp(last->schema, d->table->schema) == 0);
}

/* A migration may rename `t` to `t_old`, make a new `t` and drop `t_old` in one transaction. No
 * version of the catalog then has the dropped one under its last name. Returns the former name if
 * the next change has done that to the wanted name, and otherwise NULL. */
static const char *find_renamed(const struct dropped *d, struct catalog *all, uint32_t database)
{
    const char *found = NULL;

    for (size_t i = 0; i < d->last_names.n && found == NULL; i++) {
        const struct last_name *last = &d->last_names.items[i];
        struct catalog *c = is_wanted(d, last) ? catalog_of_database(all, database) : NULL;
        const struct object *o = c != NULL ? catalog_object_by_id(c, last->id) : NULL;

        if (o != NULL)
            found = arena_strdup(&d->p->mem, o->table != NULL
                                                 ? names_show(c, &d->p->path, o, &d->p->mem)
                                                 : dump_ident(o->name, &d->p->mem));
        catalog_unref(c);
    }
    return found;
}

static bool has_dropped(void *arg, struct catalog *all)
{
    struct dropped *d = arg;
    const struct ancestry ancestry = database_ancestry(d->p->now, d->p->s->database);
    uint32_t id = database_at(d->p, all, all->version);

    if (!follow_ancestry(d, &ancestry, all))
        return false;
    d->is_hopeless = id == 0 && d->p->limited && ancestry.n == 1; /* the role's database is newer */
    if (d->is_hopeless || is_dropped_next(d, all, id))
        return true;
    if (id != 0 && d->renamed == NULL && (d->table != NULL || d->schema != NULL))
        d->renamed = find_renamed(d, all, id);
    set_later(d, all);
    return false;
}

/* It covers whatever database_at() can return until a database changes. */
static struct history_scope scope_of_drop(void *arg, const struct catalog *all)
{
    const struct dropped *d = arg;
    const struct ancestry of = database_ancestry(d->p->now, d->p->s->database);
    struct history_scope scope = {{catalog_database(all, planning_database_name(d->p))},
                                  .n_databases = 1};

    for (size_t i = 0; i < of.n; i++) {
        scope.databases[scope.n_databases++] = of.ids[i];
        if (of.until[i] < all->version && of.until[i] > scope.stop)
            scope.stop = of.until[i];
    }
    return scope;
}

/* Finds the drop of the statement's table or schema number i, or of its database. */
static enum status find_drop(struct planning *p, size_t i, tstamp *out, struct err *err)
{
    const struct qual_name *table = i < p->t->tables.n ? &p->t->tables.items[i] : NULL;
    struct dropped d = {.p = p,
                        .later = catalog_of_database(p->now, 0),
                        .table = table,
                        .schema = i < p->t->schemas.n ? p->t->schemas.items[i].name : NULL};
    const struct history_search search = {has_dropped, .scope_from = scope_of_drop, .arg = &d,
                                          .last_names =
                                              restore_n_listed(p->t) > 0 ? &d.last_names : NULL};
    enum status st = restore_search_history(p->s->db->opts.space, &p->how, &search, out, err);

    catalog_unref(d.later);
    if (st == ST_OK && !d.is_hopeless && d.renamed != NULL)
        session_notice(p->s, SQLSTATE_WARNING, "WARNING",
                       "a later transaction renamed %s to \"%s\" and dropped it; to get that one, "
                       "restore %s AS another name instead",
                       d.renamed, restore_listed_name(p->t, i), d.renamed);
    if (st != ST_NOTFOUND && !d.is_hopeless)
        return st;
    if (d.schema != NULL)
        (void)err_set(err, ST_REJECT, SQLSTATE_INVALID_SCHEMA_NAME,
                      "the retained history has no dropped schema \"%s\"", d.schema);
    else
        (void)err_set(err, ST_REJECT,
                      table != NULL ? SQLSTATE_UNDEFINED_TABLE : SQLSTATE_INVALID_CATALOG_NAME,
                      "the retained history has no dropped %s \"%s\"",
                      table != NULL ? "table" : "database",
                      table != NULL ? table->name : planning_database_name(p));
    if (d.renamed != NULL)
        return err_hint(err, "Restore %s, which got that name in the transaction that dropped it.",
                        d.renamed);
    return err_hint(err, "Use the name that it had before the transaction that dropped it. To undo "
                         "TRUNCATE, DELETE or UPDATE, add AS OF SYSTEM TIME. For an earlier drop, "
                         "restore from a backup.");
}

/* Without AS OF, the moment before the drop. One statement reads at one timestamp. */
static enum status find_time_of_drop(struct planning *p, struct err *err)
{
    const struct backup_stmt *t = p->t;
    enum status st;

    TRY(find_drop(p, 0, &p->request.ts, err));
    for (size_t i = 1; i < restore_n_listed(t); i++) {
        tstamp ts = 0;

        TRY(find_drop(p, i, &ts, err));
        if (ts == p->request.ts)
            continue;
        (void)err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE,
                      "%s \"%s\" and \"%s\" were dropped at different times",
                      t->schemas.n > 0 ? "schemas" : "tables", restore_listed_name(t, 0),
                      restore_listed_name(t, i));
        return err_hint(err, "Restore them one by one, beginning with the last that was dropped, "
                             "or add AS OF SYSTEM TIME.");
    }
out:
    return st;
}

enum status planning_missing_at_source(const struct planning *p, const char *sqlstate,
                                       const char *kind, const char *name, struct err *err)
{
    char time[BACKUP_TIME_TEXT];

    (void)err_set(err, ST_REJECT, sqlstate, "%s \"%s\" did not exist at %s", kind, name,
                  backup_time_text(p->request.ts, time));
    return err_hint(err, "Use its name of that time, or choose another time with AS OF SYSTEM "
                         "TIME.");
}

/* RT11: a cluster that was restored from the source has its ids, up to the state that it took. */
static enum status inherit_ids(struct planning *p, struct err *err)
{
    struct restore_spec *r = &p->request;
    struct restore_status own;
    enum status st;

    TRY(cluster_restore_status(p->s->db->restore, &p->how, &p->mem, &own, err));
    r->same_cluster = strcmp(database_folder_cluster(r->cluster_id, &p->mem), own.source) == 0 &&
                      p->source->ts <= own.restored_to;
    if (r->same_cluster)
        TRY(table_restore_follow_renames(p->s->db, r, &p->how, p->source, err));
out:
    return st;
}

static enum status open_backups(struct planning *p, const char *former, struct err *err)
{
    struct restore_spec *r = &p->request;
    struct backup_listing offered = {0};
    enum status st;

    TRY(choose_folder(p, former, &offered, err));
    st = table_restore_open_source(p->s->db, r, &p->how, &p->source, err);
    if (st == ST_REJECT && offered.n_intervals > 0) /* the error knows of only one folder */
        st = backup_describe_intervals(&offered, r->ts, err);
    TRY(st);
    if (!r->same_cluster && p->s->db->restore != NULL)
        TRY(inherit_ids(p, err));
    if (p->limited && !r->same_cluster)
        st = refuse_other_cluster(err);
out:
    return st;
}

/* Describes the cluster whose place this one has taken. `source` is NULL if there is none, or if
 * the request asks for a later time or another cluster. */
static enum status find_former_cluster(struct planning *p, struct restore_status *out,
                                       struct err *err)
{
    const char *wanted = p->request.cluster_id;
    struct restore_status own;
    enum status st;

    *out = (struct restore_status){0};
    if (p->request.latest || p->s->db->restore == NULL)
        return ST_OK;
    TRY(cluster_restore_status(p->s->db->restore, &p->how, &p->mem, &own, err));
    if (own.source[0] != '\0' && p->request.ts <= own.restored_to &&
        (wanted == NULL || strncasecmp(own.source, wanted, strlen(wanted)) == 0))
        *out = own;
out:
    return st;
}

/* Finds when the restorable interval around the source's time begins. A promotion begins one, so
 * of two clusters that both have that time, the later interval is the primary's. */
static enum status primary_since(struct planning *p, tstamp *out, struct err *err)
{
    struct backup_folder folder;
    struct backup_listing l;
    enum status st;

    *out = 0;
    if (catalog_mode(p->source->all).kind == CLUSTER_MODE_FENCED)
        return ST_OK;
    TRY(backups_own_folder(p->s->db->opts.backups, p->request.destination, p->how.cancel, &p->mem,
                           &folder, err));
    folder.cluster_id = p->request.cluster_id;
    TRY(backup_list(&folder, &p->mem, &l, err));
    for (size_t i = l.n_intervals; i-- > 0 && p->source->ts <= l.intervals[i].to;)
        *out = l.intervals[i].from;
out:
    return st;
}

/* An owner is refused the former cluster's newest backup, but not those from before it failed. */
static bool lacks_backup(const struct err *why)
{
    return strcmp(why->sqlstate, SQLSTATE_UNDEFINED_OBJECT) == 0 ||
           strcmp(why->sqlstate, SQLSTATE_INSUFFICIENT_PRIVILEGE) == 0;
}

/* A folder of this cluster that has no newest time to restore has lost its full backup. */
static bool is_absent(const struct restore_spec *tried, const struct err *why)
{
    return lacks_backup(why) || (strcmp(why->sqlstate, SQLSTATE_INVALID_PARAMETER_VALUE) == 0 &&
                                 (tried->ts != BACKUP_NEWEST || !tried->same_cluster));
}

/* Only the lack of a backup may select another source. Damage and passing faults must not. */
static enum status unless_absent(const struct restore_spec *tried, enum status st,
                                 const struct err *why, struct err *err)
{
    if (st == ST_OK || (st == ST_REJECT && is_absent(tried, why)))
        return ST_OK;
    *err = *why;
    return st;
}

enum choice { FORMER_IS_TAKEN, FORMER_WAS_NOT_PRIMARY, FORMER_LACKS_TIME };

/* Takes the former cluster's backups if it was the primary from `since` on or later. Otherwise the
 * request stays as it was. */
static enum status open_former(struct planning *p, const char *former, tstamp ts, tstamp since,
                               enum choice *out, struct err *err)
{
    const struct restore_spec request = p->request;
    struct restore_source *own = p->source;
    tstamp former_since = 0;
    enum status st;
    struct err why;

    p->source = NULL;
    p->request.ts = ts;
    *out = FORMER_LACKS_TIME;
    st = open_backups(p, former, &why);
    if (st != ST_OK) {
        st = unless_absent(&p->request, st, &why, err);
        if (st == ST_REJECT && own != NULL)
            (void)err_hint(err, "To use this cluster's backups instead, add WITH (cluster = '%s').",
                           request.cluster_id);
    } else {
        st = since != 0 ? primary_since(p, &former_since, err) : ST_OK;
        *out = st == ST_OK && former_since >= since ? FORMER_IS_TAKEN : FORMER_WAS_NOT_PRIMARY;
    }
    if (*out == FORMER_IS_TAKEN) {
        restore_source_close(own);
        return ST_OK;
    }
    restore_source_close(p->source);
    p->source = own;
    p->request = request;
    return st;
}

/* `folder` was chosen for a backup that may be later than `limit`. Up to there, the folder of the
 * other kind, the cluster's or the database's, may have a newer time than *io. */
static enum status raise_to_other_folder(struct planning *p, struct backup_folder folder,
                                         tstamp limit, tstamp *io, struct err *err)
{
    const struct ancestry of = ancestry_of(p);
    const uint32_t chosen = database_folder_id(folder.cluster_id);
    size_t i = 0;
    tstamp last;
    enum status st;

    while (chosen != 0 && i < of.n && of.ids[i] != chosen)
        i++;
    if (i == of.n || (chosen != 0 && *io == 0))
        return ST_OK;
    folder.cluster_id = database_folder_name(database_folder_cluster(folder.cluster_id, &p->mem),
                                             chosen != 0 ? 0 : of.ids[i], &p->mem);
    st = backup_last_time(&folder, of.until[i] < limit ? of.until[i] : limit, &p->mem, &last, err);
    if (st == ST_OK && last > *io)
        *io = last;
    return st;
}

/* Finds the newest time of the former cluster's backups that is part of this cluster's past and
 * later than the source. Backups of one database end before the time that this cluster took. */
static enum status find_last_shared_time(struct planning *p, const struct restore_status *own,
                                         tstamp after, tstamp *out, struct err *err)
{
    const struct restore_spec request = p->request;
    struct backup_folder folder;
    tstamp last = 0;
    struct err why;
    enum status st = choose_folder(p, own->source, NULL, &why);

    if (st == ST_OK)
        st = backups_own_folder(p->s->db->opts.backups, request.destination, p->how.cancel, &p->mem,
                                &folder, &why);
    folder.cluster_id = p->request.cluster_id;
    if (st == ST_OK)
        st = backup_last_time(&folder, own->restored_to, &p->mem, &last, &why);
    if (st == ST_OK)
        st = raise_to_other_folder(p, folder, own->restored_to, &last, &why);
    st = unless_absent(&p->request, st, &why, err);
    p->request = request;
    *out = last > after ? last : own->restored_to;
    return st;
}

/* After a switch back, this cluster's own backups from before its rejoin may hold a branch that was
 * abandoned. */
static enum status open_any_backups(struct planning *p, struct err *err)
{
    const struct restore_spec *r = &p->request;
    struct restore_status own;
    enum choice choice;
    tstamp since = 0, ts = r->ts;
    enum status st, opened;

    TRY(find_former_cluster(p, &own, err));
    opened = open_backups(p, NULL, err);
    if (own.source == NULL ||
        (opened == ST_OK &&
         strcmp(database_folder_cluster(r->cluster_id, &p->mem), own.source) == 0))
        return opened;
    if (ts == BACKUP_NEWEST) {
        tstamp newest = opened == ST_OK ? p->source->ts : 0;

        if (opened == ST_OK ? newest >= own.restored_to && newest >= own.promoted_at
                            : !lacks_backup(err))
            return opened;
        TRY(find_last_shared_time(p, &own, newest, &ts, err));
    } else if (opened == ST_OK) {
        TRY(primary_since(p, &since, err));
    }
    TRY(open_former(p, own.source, ts, since, &choice, err));
    if (opened == ST_OK && choice == FORMER_LACKS_TIME)
        planning_warn_of_rejoin(p, own.source);
    st = choice == FORMER_IS_TAKEN ? ST_OK : opened;
out:
    return st;
}

/* Does the source hold a state of the original that the restored database has never had? */
static bool is_abandoned(const struct planning *p, const struct ancestry *of)
{
    size_t i = generation_in(p, of, p->source->all);

    if (p->request.kind == RESTORE_DATABASE &&
        catalog_database(p->source->all, planning_database_name(p)) != 0)
        return false;
    return p->request.same_cluster && (i == of->n || p->source->ts > of->until[i]);
}

/* Without a time, a restored database that has no backup of its own yet gets the newest state of
 * the past that it shares with its original. */
static enum status open_newest_backups(struct planning *p, struct err *err)
{
    const struct restore_spec request = p->request;
    const struct ancestry ancestry = ancestry_of(p);
    const struct database_search search = search_of(p, &ancestry);
    enum status st, opened = open_any_backups(p, err);
    struct backup_folder own;
    tstamp ts;

    if (ancestry.n < 2 || request.latest || request.cluster_id != NULL ||
        (opened == ST_OK ? !is_abandoned(p, &ancestry)
                         : strcmp(err->sqlstate, SQLSTATE_UNDEFINED_OBJECT) != 0))
        return opened;
    TRY(backups_own_folder(p->s->db->opts.backups, request.destination, p->how.cancel, &p->mem,
                           &own, err));
    TRY(database_folder_inherited_time(&own, &search, &p->mem, &ts, err));
    if (ts == BACKUP_NEWEST)
        return opened;
    restore_source_close(p->source);
    p->source = NULL;
    p->request = request;
    p->request.ts = ts;
    st = open_any_backups(p, err);
out:
    return st;
}

static bool holds_own_database(const struct planning *p)
{
    return p->request.same_cluster && catalog_object_by_id(p->source->all, p->s->database) != NULL;
}

/* After two databases have swapped their names, the other one may have the newer backup under this
 * name. Any backup of the session's database goes before that. `request` is the one as written. */
static enum status prefer_own_database(struct planning *p, const struct restore_spec *request,
                                       struct err *err)
{
    const struct restore_spec chosen = p->request;
    const struct folder_doubt doubt = p->doubt;
    struct restore_source *other = p->source;
    struct err why;
    enum status st;

    if (chosen.kind == RESTORE_DATABASE || p->s->database == CATALOG_THE_DATABASE || p->limited ||
        !chosen.same_cluster || chosen.latest || holds_own_database(p))
        return ST_OK;
    p->source = NULL;
    p->request = *request;
    p->by_id = true;
    st = open_backups(p, NULL, &why);
    p->by_id = false;
    p->doubt = doubt;
    if (st == ST_OK && holds_own_database(p)) {
        restore_source_close(other);
        return ST_OK;
    }
    st = unless_absent(&p->request, st, &why, err);
    if (st == ST_REJECT && database_folder_id(chosen.cluster_id) != 0)
        (void)err_hint(err,
                       "To use the backups of another database that had this name, add WITH "
                       "(cluster = '%s').",
                       chosen.cluster_id);
    restore_source_close(p->source);
    p->source = other;
    p->request = chosen;
    return st;
}

static bool is_of_ancestry(const struct planning *p)
{
    const struct ancestry ancestry = ancestry_of(p);

    for (size_t i = 0; i < ancestry.n; i++) {
        if (ancestry.ids[i] == p->request.source_database)
            return true;
    }
    return false;
}

static void warn_of_namesake(const struct planning *p)
{
    const uint32_t id = p->request.source_database;
    const struct object *today = catalog_object_by_id(p->now, id);

    if (!p->request.same_cluster || id == CATALOG_THE_DATABASE || is_of_ancestry(p))
        return;
    if (today != NULL)
        session_notice(p->s, SQLSTATE_WARNING, "WARNING",
                       "the source is another database, which had this name and is \"%s\" today",
                       today->name);
    else if (!p->t->from_history)
        session_notice(p->s, SQLSTATE_WARNING, "WARNING",
                       "the source is another database, which had this name and has been dropped");
}

static enum status refuse_missing_database(const struct planning *p, struct err *err)
{
    const struct ancestry ancestry = ancestry_of(p);
    size_t i = generation_in(p, &ancestry, p->source->all);
    char time[BACKUP_TIME_TEXT];

    (void)planning_missing_at_source(p, SQLSTATE_INVALID_CATALOG_NAME, "database",
                                     planning_database_name(p), err);
    if (i == ancestry.n)
        return ST_REJECT;
    return err_hint(err,
                    "Today's database of that name was restored from the state at %s. The later "
                    "states belong to its original, from which a superuser can restore them.",
                    backup_time_text(ancestry.until[i], time));
}

/* A database that merely had the name may have been another tenant's. Its tables would bring their
 * grants to PUBLIC along, and only CONNECT kept others from using those. */
static enum status check_same_tenant(const struct planning *p, struct err *err)
{
    uint32_t was = rights_database(p->then).owner, is = rights_database(p->now).owner;

    if (is_of_ancestry(p) || !p->request.same_cluster || was == is ||
        roles_is_superuser(p->now, is))
        return ST_OK;
    (void)err_set(err, ST_REJECT, SQLSTATE_INSUFFICIENT_PRIVILEGE,
                  "at that time, \"%s\" was another database, which belonged to role \"%s\"",
                  planning_database_name(p), roles_name(p->then, NULL, was));
    return err_hint(err, "Choose another time, or restore that database under a new name. To take "
                         "its tables all the same, first give today's database to a superuser.");
}

/* The intervals in the error are those of one cluster. */
static enum status mention_former_cluster(struct planning *p, enum status st, struct err *err)
{
    char time[BACKUP_TIME_TEXT];
    struct restore_status own;
    struct err why;

    if (st != ST_REJECT || strcmp(err->sqlstate, SQLSTATE_INVALID_PARAMETER_VALUE) != 0 ||
        p->s->db->restore == NULL ||
        cluster_restore_status(p->s->db->restore, &p->how, &p->mem, &own, &why) != ST_OK ||
        own.source[0] == '\0')
        return st;
    return err_hint(err,
                    "The backups of cluster %s are used too, up to %s. For a later time, a "
                    "superuser can name that cluster with the option \"cluster\".",
                    own.source, backup_time_text(own.restored_to, time));
}

enum status planning_open_source(struct planning *p, struct err *err)
{
    struct restore_spec *r = &p->request;
    const bool is_newest = r->ts == BACKUP_NEWEST, names_cluster = r->cluster_id != NULL;
    const struct restore_spec written = *r;
    enum status st;

    if (p->t->from_history) {
        r->same_cluster = true;
        r->cluster_id = "";
        if (r->ts == 0)
            TRY(find_time_of_drop(p, err));
        TRY(table_restore_open_source(p->s->db, r, &p->how, &p->source, err));
    } else if (is_newest) {
        TRY(open_newest_backups(p, err));
    } else if (names_cluster) {
        TRY(open_any_backups(p, err));
    } else {
        TRY(mention_former_cluster(p, open_any_backups(p, err), err));
    }
    if (!p->t->from_history)
        TRY(prefer_own_database(p, &written, err));
    TRY(planning_warn_of_branch(p, &written, err));
    if (is_newest && p->doubt.reach > p->source->ts)
        session_notice(p->s, SQLSTATE_WARNING, "WARNING", "a newer backup is passed over: %s",
                       p->doubt.text);
    r->ts = p->as_of = p->source->ts;
    r->source_database = database_at(p, p->source->all, r->ts);
    if (r->source_database == 0)
        return refuse_missing_database(p, err);
    p->then = catalog_of_database(p->source->all, r->source_database);
    if (r->kind != RESTORE_DATABASE && p->then->stores_bytes != p->now->stores_bytes) {
        (void)err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                      "cannot restore tables into a database with another encoding");
        return err_hint(err, "Restore the whole database under a new name, and copy the rows.");
    }
    if (r->kind != RESTORE_DATABASE) {
        TRY(check_same_tenant(p, err));
        warn_of_namesake(p);
    }
out:
    return st;
}
