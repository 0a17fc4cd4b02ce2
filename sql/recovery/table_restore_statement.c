/* RESTORE TABLE, SCHEMA and DATABASE: from the statement to a checked request, and its job. */
#include <inttypes.h>

#include "base/arena_array.h"
#include "base/memory_pool.h"
#include "placement/upgrade/cluster_rows.h"
#include "recovery/format/listing.h"
#include "sql/bind/bind.h"
#include "sql/catalog/dump_options.h"
#include "sql/catalog/extension.h"
#include "sql/catalog/names.h"
#include "sql/catalog/partition.h"
#include "sql/catalog/placement.h"
#include "sql/catalog/roles.h"
#include "sql/recovery/restore/check.h"
#include "sql/recovery/restore/dependents.h"
#include "sql/recovery/restore/pedigree.h"
#include "sql/recovery/restore/regions.h"
#include "sql/recovery/restore/rights.h"
#include "sql/recovery/restore/skip.h"
#include "sql/recovery/restore/successors.h"
#include "sql/recovery/session_dump.h"
#include "sql/recovery/table_restore_planning.h"
#include "sql/reject.h"
#include "sql/session/copied_placement.h"
#include "sql/session/session_audit.h"
#include "sql/session/session_mode.h"
#include "txn/admin/version.h"
#include "txn/run.h"

enum { DESCRIBED_TABLES_MAX = 3 };

const struct backup_column table_restore_columns[] = {{"job_id", TYPE_INT8},
                                                      {"as_of", TYPE_TIMESTAMPTZ},
                                                      {"tables", TYPE_INT8},
                                                      {"rows", TYPE_INT8},
                                                      {NULL, TYPE_UNKNOWN}};

/* Options */

static enum status drop_option(const struct backup_stmt *t, const char *name, bool *out,
                               struct err *err)
{
    const char *value = "keep";
    enum status st = backup_stmt_text(t, name, &value, err);

    *out = strcmp(value, "drop") == 0;
    if (st != ST_OK || *out || strcmp(value, "keep") == 0)
        return st;
    return reject_at(err, backup_stmt_option(t, name)->pos, SQLSTATE_INVALID_PARAMETER_VALUE,
                     "option \"%s\" must be 'keep' or 'drop'", name);
}

static enum status conflicting(const char *a, const char *b, struct err *err)
{
    return err_set(err, ST_REJECT, SQLSTATE_SYNTAX_ERROR, "%s cannot be used with %s", a, b);
}

/* A trial stores no rows, so it needs no placement. */
void planning_make_trial(struct restore_spec *r)
{
    r->trial = r->drop_placement = true;
    r->new_name = "";
}

static enum status check_combination(const struct planning *p, struct err *err)
{
    const struct backup_stmt *t = p->t;
    const struct restore_spec *r = &p->request;

    if (t->from_history && (r->latest || r->cluster_id != NULL))
        return conflicting(r->latest ? "option \"latest\"" : "option \"cluster\"", "HISTORY", err);
    if (r->partial && !r->latest)
        return err_set(err, ST_REJECT, SQLSTATE_SYNTAX_ERROR,
                       "option \"partial\" requires option \"latest\"");
    if (r->latest && t->as_of != NULL)
        return conflicting("option \"latest\"", "AS OF SYSTEM TIME", err);
    if (r->trial && t->new_name.name != NULL)
        return conflicting("option \"trial\"", "a new name", err);
    if (r->dependents && (t->new_name.name != NULL || r->kind == RESTORE_REPLACE))
        return conflicting("option \"dependents\"",
                           t->new_name.name != NULL ? "a new name" : "option \"replace\"", err);
    if (r->kind != RESTORE_REPLACE)
        return ST_OK;
    if (t->new_name.name != NULL || p->skip != NULL || r->drop_placement || r->drop_foreign_keys)
        return conflicting("option \"replace\"",
                           t->new_name.name != NULL ? "a new name"
                           : p->skip != NULL        ? "option \"skip\""
                           : r->drop_placement      ? "option \"placement\""
                                                    : "option \"foreign_keys\"",
                           err);
    if (!t->from_history || t->as_of != NULL)
        return ST_OK;
    (void)err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE,
                  "option \"replace\" requires AS OF SYSTEM TIME with HISTORY");
    return err_hint(err, "Specify a time before the mistake, such as AS OF SYSTEM TIME '-10min'.");
}

static enum status refuse_transit(struct err *err)
{
    return err_set(err, ST_REJECT, SQLSTATE_INSUFFICIENT_PRIVILEGE,
                   "must be superuser to restore rows outside their residency");
}

static enum status read_options(struct planning *p, struct err *err)
{
    const struct backup_stmt *t = p->t;
    struct restore_spec *r = &p->request;
    bool replace = false;
    enum status st;

    TRY(backup_stmt_boolean(t, "replace", &replace, err));
    TRY(backup_stmt_boolean(t, "latest", &r->latest, err));
    TRY(backup_stmt_boolean(t, "partial", &r->partial, err));
    TRY(backup_stmt_boolean(t, "allow_transit", &p->allow_transit, err));
    TRY(backup_stmt_boolean(t, "live", &p->live, err));
    TRY(backup_stmt_boolean(t, "trial", &r->trial, err));
    TRY(backup_stmt_boolean(t, "dependents", &r->dependents, err));
    TRY(backup_stmt_boolean(t, "skip_check", &r->skip_check, err));
    TRY(backup_stmt_text(t, "cluster", &r->cluster_id, err));
    TRY(backup_stmt_text(t, "skip", &p->skip, err));
    TRY(drop_option(t, "placement", &r->drop_placement, err));
    TRY(drop_option(t, "foreign_keys", &r->drop_foreign_keys, err));
    r->kind = t->verb == BACKUP_STMT_RESTORE_DATABASE ? RESTORE_DATABASE
              : replace                               ? RESTORE_REPLACE
                                                      : RESTORE_TABLES;
    r->destination = t->from_history ? "" : t->destination.name;
    r->database = p->s->database;
    r->role = p->limited ? p->s->env.user->role : 0;
    r->regions = "";
    r->time_zone = arena_strdup(&p->mem, settings_get(p->s->settings, "TimeZone", NULL));
    r->requester = arena_strdup(&p->mem, p->s->env.user->session);
    r->new_schema = t->new_name.schema != NULL ? t->new_name.schema : "";
    r->new_name = t->new_name.name != NULL      ? t->new_name.name
                  : r->kind == RESTORE_DATABASE ? t->database.name
                                                : "";
    if (t->schemas.n > 0) {
        r->new_schema = strcmp(r->new_name, t->schemas.items[0].name) != 0 ? r->new_name : "";
        r->new_name = "";
    }
    TRY(check_combination(p, err));
    if (p->limited && p->allow_transit)
        return refuse_transit(err);
    /* A node of release 0.2.0 that took the job over would ignore these. */
    if (p->skip != NULL || r->trial || r->dependents || r->skip_check || t->schemas.n > 0)
        TRY(cluster_require(p->s->db->opts.space, FEATURE_SELECTIVE_RECOVERY, &p->how, err));
    if (r->trial)
        planning_make_trial(r);
    TRY(backup_stmt_as_of(p->s, t, &r->ts, err));
out:
    return st;
}

/* Tables */

static enum status not_a_table(const struct object *o, struct err *err)
{
    return reject_not_a_table(o->name, 0, err);
}

/* After a swap of names, either table could be meant, and the wrong one would destroy rows. */
static enum status ambiguous_name(const char *name, const struct object *same, struct err *err)
{
    (void)err_set(err, ST_REJECT, SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE,
                  "\"%s\" was the name of another relation at that time", name);
    (void)err_detail(err, "Today's table \"%s\" was called \"%s\".", name, same->name);
    return err_hint(err, "Restore the table that you want AS another name, and copy its rows.");
}

static enum status refuse_other_schema(struct planning *p, const struct object *then,
                                       const struct object *now, struct err *err)
{
    (void)err_set(err, ST_REJECT, SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE,
                  "\"%s\" meant %s at that time, but means %s today", now->name,
                  names_show_full(p->then, then, &p->mem), names_show_full(p->now, now, &p->mem));
    return err_hint(err, "Write the name with its schema.");
}

/* Returns the source's table that today's is, or the only one that it can have been restored from,
 * or NULL. A restored namesake needs no search, and a copy does not stand for its original. */
static const struct object *former_self(const struct planning *p, const struct object *now,
                                        const struct object *namesake)
{
    const struct pedigree is = pedigree_of(p->now, now->id);
    const struct object *found = NULL;

    if (catalog_table_by_id(p->then, now->id) != NULL)
        return catalog_object_by_id(p->then, now->id);
    if (restore_origin(p->now, now->id) == now->id ||
        (namesake != NULL && pedigree_meets(pedigree_of(p->then, namesake->id), is)))
        return NULL;
    for (size_t i = 0; i < p->then->n_tables; i++) {
        uint32_t id = p->then->tables[i]->id;

        if (catalog_object_by_id(p->now, id) != NULL ||
            !pedigree_meets(pedigree_of(p->then, id), is))
            continue;
        if (found != NULL)
            return NULL;
        found = catalog_object_by_id(p->then, id);
    }
    return found;
}

static enum status find_table(struct planning *p, const struct qual_name *name,
                              struct restore_table *out, struct err *err)
{
    const struct object *then = names_find(p->then, &p->path, name), *now = NULL;

    if (p->request.kind == RESTORE_REPLACE) {
        const struct object *on_path = then, *same;

        now = names_find(p->now, &p->path, name);
        if (now == NULL) {
            (void)names_missing(name, err);
            return err_hint(err, "To restore a dropped table, leave out WITH (replace).");
        }
        if (now->table == NULL || now->table->query != NULL || catalog_is_temp(now->id))
            return not_a_table(now, err);
        /* The search path may have led to another schema then. */
        then =
            names_find(p->then, NULL,
                       &(struct qual_name){.schema = now->table->schema_name, .name = now->name});
        same = p->request.same_cluster ? former_self(p, now, then) : NULL;
        if (same != NULL) {
            if (then != NULL && then != same)
                return ambiguous_name(name->name, same, err);
            then = same; /* it may have had another name */
        }
        if (then != NULL && on_path != NULL && on_path != then)
            return refuse_other_schema(p, on_path, now, err);
    }
    if (then == NULL)
        return planning_missing_at_source(p, SQLSTATE_UNDEFINED_TABLE, "table", name->name, err);
    if (then->table == NULL || then->table->query != NULL)
        return not_a_table(then, err);
    if (restore_spec_has(&p->request, then->id))
        return err_set(err, ST_REJECT, SQLSTATE_DUPLICATE_TABLE,
                       "table \"%s\" is specified more than once", name->name);
    *out = (struct restore_table){then->id, now != NULL ? now->id : 0};
    return ST_OK;
}

/* Returns today's partition of `parent` that is `was`, or else has its name; or NULL. */
static const struct table *find_partition(const struct planning *p, const struct table *parent,
                                          const struct table *was)
{
    const struct table *namesake = NULL;

    for (size_t i = 0; i < parent->partitioning->n; i++) {
        const struct table *t = catalog_table_by_id(p->now, parent->partitioning->items[i].table);
        bool is_old = p->request.same_cluster && catalog_table_by_id(p->then, t->id) != NULL;

        if (is_old && t->id == was->id)
            return t;
        if (!is_old && strcmp(t->name, was->name) == 0 &&
            strcmp(t->schema_name, was->schema_name) == 0)
            namesake = t;
    }
    return namesake;
}

/* A table that was attached since gets its rows of that time too. */
static void add_later_partitions(struct planning *p, const struct table *parent)
{
    struct restore_spec *r = &p->request;

    for (size_t i = 0; i < parent->partitioning->n; i++) {
        const struct object *is =
            catalog_object_by_id(p->now, parent->partitioning->items[i].table);
        const struct object *was = r->same_cluster ? catalog_object_by_id(p->then, is->id) : NULL;

        if (restore_replaces(r, is->id))
            continue;
        if (was == NULL)
            was = restore_namesake(p->now, is, p->then, &p->mem);
        if (was != NULL && was->table->query == NULL && !restore_spec_has(r, was->id))
            r->tables[r->n_tables++] = (struct restore_table){was->id, is->id};
        else
            session_notice(p->s, SQLSTATE_WARNING, "WARNING",
                           "partition %s is newer than the restored rows, and is emptied",
                           names_show_full(p->now, is, &p->mem));
    }
}

/* Only the rows can tell whether such a partition is in the way, so it is not refused here. */
static void note_later_partition(struct planning *p, const struct table *parent)
{
    for (size_t i = 0; i < parent->partitioning->n; i++) {
        const uint32_t id = parent->partitioning->items[i].table;

        if (!restore_replaces(&p->request, id))
            p->later_partition = names_show_full(p->now, catalog_object_by_id(p->now, id), &p->mem);
    }
}

/* Each partition gets its own rows back. */
static enum status add_replaced_partitions(struct planning *p, struct restore_table ids,
                                           struct err *err)
{
    struct restore_spec *r = &p->request;
    const struct table *was = catalog_table_by_id(p->then, ids.source);
    const struct table *is = catalog_table_by_id(p->now, ids.current);

    if ((was->partitioning == NULL) != (is->partitioning == NULL)) {
        (void)err_set(err, ST_REJECT, SQLSTATE_WRONG_OBJECT_TYPE,
                      "table \"%s\" was %spartitioned at that time", is->name,
                      was->partitioning == NULL ? "not " : "");
        return err_hint(err, "Restore its schema AS another name, and copy the rows.");
    }
    if (was->partitioning == NULL)
        return ST_OK;
    for (size_t i = 0; i < was->partitioning->n; i++) {
        const struct table *part = catalog_table_by_id(p->then, was->partitioning->items[i].table);
        const struct table *current = find_partition(p, is, part);

        if (current == NULL) {
            (void)err_set(err, ST_REJECT, SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE,
                          "table \"%s\" no longer has partition \"%s\"", is->name, part->name);
            return err_hint(err, "Restore, attach or create that partition first.");
        }
        if (!restore_spec_has(r, part->id))
            r->tables[r->n_tables++] = (struct restore_table){part->id, current->id};
    }
    if (partitioning_default(was->partitioning) != NULL)
        note_later_partition(p, is);
    add_later_partitions(p, is);
    return cluster_require(p->s->db->opts.space, FEATURE_SELECTIVE_RECOVERY, &p->how, err);
}

/* An extension is installed once in a database, so it comes along only if it is gone. */
static enum status find_schema(struct planning *p, const char *name, struct err *err)
{
    const struct catalog *then = p->then;
    struct restore_spec *r = &p->request;
    uint32_t id = is_staging_name(name) ? 0 : catalog_schema(then, name);

    if (id == 0)
        return planning_missing_at_source(p, SQLSTATE_INVALID_SCHEMA_NAME, "schema", name, err);
    if (restore_has_schema(r, id))
        return err_set(err, ST_REJECT, SQLSTATE_DUPLICATE_SCHEMA,
                       "schema \"%s\" is specified more than once", name);
    r->schemas[r->n_schemas++] = id;
    for (const struct object *o = then->objects; o < then->objects + then->n_objects; o++) {
        if (o->extension != NULL ? o->extension->schema == id &&
                                       extension_installed(p->now, o->extension->of) == NULL
                                 : o->schema == id && dump_is_content(then, o))
            restore_spec_add(r, o);
    }
    return ST_OK;
}

/* The job adds the parts of other objects. */
static void add_dependent_objects(struct planning *p)
{
    struct restore_spec *r = &p->request;
    size_t n_before;

    /* A table brings its partitions, which may have dependents of their own. An object may have
     * been refused only for the namesake of one that has been added since. */
    do {
        const struct dependents all = restore_find_dependents(r, p->then, p->now, &p->mem);

        n_before = r->n_tables + r->n_objects;
        for (size_t i = 0; i < all.n; i++) {
            if (all.items[i].kind == DEPENDENT_OBJECT)
                restore_spec_add(r, all.items[i].object);
        }
        restore_spec_add_partitions(r, p->then);
    } while (r->n_tables + r->n_objects > n_before);
}

static enum status find_tables(struct planning *p, struct err *err)
{
    const struct qual_name_list *names = &p->t->tables;
    struct restore_spec *r = &p->request;
    enum status st = ST_OK;

    r->tables = arena_zalloc(&p->mem, (p->then->n_objects + 1) * sizeof *r->tables);
    r->objects = arena_zalloc(&p->mem, (p->then->n_objects + 1) * sizeof *r->objects);
    for (; r->n_tables < names->n; r->n_tables++)
        TRY(find_table(p, &names->items[r->n_tables], &r->tables[r->n_tables], err));
    for (size_t i = 0; r->kind == RESTORE_REPLACE && i < r->n_tables; i++)
        TRY(add_replaced_partitions(p, r->tables[i], err));
    for (size_t i = 0; r->kind == RESTORE_REPLACE && i < r->n_tables; i++)
        TRY(restore_check_references(r, p->now, catalog_table_by_id(p->now, r->tables[i].current),
                                     err));
    r->schemas = arena_zalloc(&p->mem, (p->t->schemas.n + 1) * sizeof *r->schemas);
    for (size_t i = 0; i < p->t->schemas.n; i++)
        TRY(find_schema(p, p->t->schemas.items[i].name, err));
    if (r->n_schemas > 0 || r->dependents)
        restore_spec_add_partitions(r, p->then);
    if (r->dependents)
        add_dependent_objects(p);
out:
    return st;
}

static bool has_new_name(const struct planning *p)
{
    const struct restore_spec *r = &p->request;
    const struct table *t;
    struct qual_name name;

    if (r->kind == RESTORE_DATABASE)
        return strcmp(r->new_name, planning_database_name(p)) != 0;
    if (r->n_schemas > 0)
        return r->new_schema[0] != '\0';
    t = catalog_table_by_id(p->then, r->tables[0].source); /* AS takes a single table */
    name = restore_new_name(r, t);
    return strcmp(name.schema, t->schema_name) != 0 || strcmp(name.name, t->name) != 0;
}

/* Returns whether it has dropped the foreign keys, about which the statement says nothing. */
static bool choose_inert(struct planning *p)
{
    struct restore_spec *r = &p->request;

    r->inert = !p->live && !r->trial && has_new_name(p);
    if (!r->inert || r->kind != RESTORE_TABLES || backup_stmt_option(p->t, "foreign_keys") != NULL)
        return false;
    r->drop_foreign_keys = true;
    return true;
}

static void warn(void *arg, const char *text)
{
    struct planning *p = arg;

    for (size_t i = 0; i < p->n_warnings; i++) {
        if (strcmp(p->warnings[i], text) == 0)
            return;
    }
    ARENA_EXTEND(&p->mem, p->warnings, p->n_warnings);
    p->warnings[p->n_warnings++] = text;
    if (p->tried != NULL)
        session_notice(p->s, SQLSTATE_WARNING, "WARNING", "in a restore of database \"%s\": %s",
                       p->tried, text);
    else
        session_notice(p->s, SQLSTATE_WARNING, "WARNING", "%s", text);
}

/* The job's own session has no quotas. */
static enum status check_quotas(const struct planning *p, struct err *err)
{
    const struct restore_spec *r = &p->request;
    enum status st = ST_OK;

    for (size_t i = 0; i < r->n_tables && tenancy_may_be_limited(&p->s->tenancy); i++) {
        const struct object *was = catalog_object_by_id(p->then, r->tables[i].source);
        const struct object *is =
            r->kind == RESTORE_REPLACE ? catalog_object_by_id(p->now, r->tables[i].current) : NULL;

        TRY(session_check_tree(p->s, is != NULL ? is : was, err));
    }
out:
    return st;
}

static enum status check_policies(const struct planning *p, struct err *err)
{
    const struct restore_spec *r = &p->request;
    enum status st = ST_OK;

    if (r->drop_placement)
        return place_has_any_residency(p->then) || place_has_any_residency(p->now)
                   ? refuse_transit(err)
                   : ST_OK;
    for (size_t i = 0; r->kind == RESTORE_TABLES && i < r->n_tables; i++)
        TRY(copied_placement_check(p->s, p->then, catalog_table_by_id(p->then, r->tables[i].source),
                                   err));
out:
    return st;
}

/* Release 0.2.0 would not translate the values of regclass and similar types. */
static bool has_oid_columns(const struct planning *p)
{
    for (const struct object *o = p->then->objects; o < p->then->objects + p->then->n_objects;
         o++) {
        if (o->table == NULL || !restore_includes(&p->request, p->then, o))
            continue;
        for (size_t i = 0; i < o->table->n_columns; i++) {
            if (!o->table->columns[i].hidden && bind_literal_names(o->table->columns[i].type))
                return true;
        }
    }
    return false;
}

/* A superuser's restore is not refused, but it may stop a tenant's writes. */
static void warn_of_quotas(struct planning *p)
{
    const struct restore_spec *r = &p->request;
    struct quotas *q = p->s->db->quotas;
    bool is_limited = quotas_limit_storage(q, p->s->database);

    for (size_t i = 0; i < r->n_tables && !is_limited && quotas_limit_any(q); i++) {
        const char *name =
            roles_name(p->then, NULL, catalog_object_by_id(p->then, r->tables[i].source)->owner);
        const struct object *owner = name != NULL ? roles_find(p->now, NULL, name) : NULL;

        is_limited = owner != NULL && quotas_limit_storage(q, owner->id);
    }
    if (is_limited)
        warn(p, "the copy counts against a storage quota, above which the tenant cannot write; see "
                "SHOW QUOTAS");
}

/* Whoever drops the result to try again would otherwise undo that drop, which has no dependents. */
static void advise_dependents(struct planning *p)
{
    const struct dependents all = restore_find_dependents(&p->request, p->then, p->now, &p->mem);

    for (size_t i = 0; i < all.n; i++) {
        if (all.items[i].kind == DEPENDENT_LOST)
            continue;
        session_notice(p->s, SQLSTATE_OK, "NOTICE",
                       "to get those too, drop what is restored now, and restore it AS OF SYSTEM "
                       "TIME %" PRId64 " WITH (dependents)",
                       p->request.ts);
        return;
    }
}

static enum status check_request(struct planning *p, struct err *err)
{
    const struct dump_options then = {.catalog = p->then, .env = &p->s->env, .mem = &p->mem};
    const struct sql_database_options *db = &p->s->db->opts;
    struct restore_check check = {.request = &p->request,
                                  .source = p->source,
                                  .then = &then,
                                  .now = p->now,
                                  .space = db->space,
                                  .how = &p->how,
                                  .warn = warn,
                                  .arg = p};
    struct session_names saved;
    enum status st;

    check.keeps_names = p->t->new_name.name == NULL;
    check.warns_of_foreign_keys = choose_inert(p);
    if (p->skip != NULL)
        TRY(restore_choose_skipped(&check, p->skip, &p->request, err));
    if (p->limited) {
        TRY(restore_check_rights(&check, err));
        TRY(check_quotas(p, err));
        TRY(check_policies(p, err));
        TRY(table_restore_check_tablets(p->s, p->then, &p->request, err));
        TRY(table_restore_check_definitions(p->s, p->then, &p->request, err));
    }
    if (!p->allow_transit)
        TRY(restore_choose_regions(&p->request, p->then, p->now, db->topology, &p->mem, err));
    p->request.excludes_old_nodes =
        db->topology != NULL &&
        !version_allows(txn_cluster_version(db->space), FEATURE_SELECTIVE_RECOVERY) &&
        has_oid_columns(p);
    check.may_read_rows = restore_may_run_on(&p->request, db->topology, txn_node(db->space));
    session_enter_catalog(p->s, p->then, &saved);
    st = restore_check(&check, err);
    session_leave_catalog(p->s, &saved);
    if (st == ST_OK)
        restore_warn_of_originals(&check, p->now);
    if (st == ST_OK && check.keeps_names)
        st = restore_warn_of_later_dependents(&check, err);
    if (st != ST_OK || p->request.kind != RESTORE_TABLES)
        goto out;
    if (check.keeps_names && !p->request.dependents)
        advise_dependents(p);
    if (!check.keeps_names && !p->limited)
        warn_of_quotas(p);
out:
    return st;
}

/* Each salvaged table has a time of its own. The statement reports the oldest. */
static void note_salvaged(struct planning *p, const struct table *t)
{
    const struct salvaged_table reach = restore_source_salvaged(p->source, t);
    char time[BACKUP_TIME_TEXT], newest[BACKUP_TIME_TEXT];

    p->as_of = reach.time < p->as_of ? reach.time : p->as_of;
    if (reach.newest <= reach.time)
        return;
    (void)backup_time_text(reach.time, time);
    (void)backup_time_text(reach.newest, newest);
    session_notice(p->s, SQLSTATE_WARNING, "WARNING",
                   "table \"%s\" is complete up to %s; some of its tablets reach %s, %s", t->name,
                   time, newest,
                   p->request.partial ? "so later transactions may be incomplete"
                                      : "and WITH (latest, partial) includes their rows");
}

static size_t list_tables(struct planning *p)
{
    size_t n = 0;

    for (const struct object *o = p->then->objects; o < p->then->objects + p->then->n_objects;
         o++) {
        if (o->table == NULL || !restore_includes(&p->request, p->then, o))
            continue;
        if (p->request.latest)
            note_salvaged(p, o->table);
        if (!p->request.trial)
            session_audit_restored(p->s, p->then, o);
        n++;
    }
    return n;
}

/* The job */

static const char *describe(struct planning *p)
{
    const struct restore_spec *r = &p->request;
    const char *text = r->kind == RESTORE_DATABASE
                           ? arena_printf(&p->mem, "%sdatabase %s", r->trial ? "trial of " : "",
                                          planning_database_name(p))
                       : r->n_schemas > 0 ? "schema"
                                          : "table";
    size_t n_named = restore_n_listed(p->t);
    char time[BACKUP_TIME_TEXT];

    for (size_t i = 0; i < n_named && i < DESCRIBED_TABLES_MAX; i++)
        text = arena_printf(&p->mem, "%s%s %s", text, i > 0 ? "," : "",
                            r->n_schemas > 0
                                ? restore_listed_name(p->t, i)
                                : catalog_table_by_id(p->then, r->tables[i].source)->name);
    return arena_printf(
        &p->mem, "%s%s from %s as of %s", text, n_named > DESCRIBED_TABLES_MAX ? ", ..." : "",
        p->t->from_history ? "history" : r->destination, backup_time_text(p->as_of, time));
}

struct creation {
    struct planning *plan;
    const char *description;
    uint64_t *out_job;
};

static enum status write_job(struct txn *t, void *arg, struct err *err)
{
    const struct creation *c = arg;
    enum status st =
        c->plan->limited ? table_restore_check_share(t, &c->plan->request, err) : ST_OK;

    if (st != ST_OK)
        return st;
    return table_restore_create_job(c->plan->s->db, t, &c->plan->request, c->description,
                                    c->out_job, err);
}

static enum status create_job(struct planning *p, uint64_t *out_job, struct err *err)
{
    struct creation c = {p, describe(p), out_job};

    for (size_t i = 0; i < p->n_warnings; i++)
        p->request.warnings = restore_add_warning(p->request.warnings, p->warnings[i], &p->mem);
    return txn_run(p->s->db->opts.space, (struct txn_work){write_job, .arg = &c}, &p->how, err);
}

static void pass_progress(void *session, const struct err *note, const char *severity)
{
    const struct sql_sink *sink = ((struct session *)session)->sink;

    session_pass_notice(session, note, severity);
    if (sink != NULL && sink->flush != NULL)
        sink->flush(sink->arg);
}

static void pass_warnings(struct planning *p, struct bytes lines)
{
    char *rest = lines.len > 0 ? arena_strndup(&p->mem, (const char *)lines.ptr, lines.len) : NULL;

    while (rest != NULL && *rest != '\0')
        warn(p, strsep(&rest, "\n"));
}

static enum status await_job(struct planning *p, uint64_t id, uint64_t *out_n_rows, struct err *err)
{
    const struct ddl_env waiter = {.jobs = p->s->db->opts.jobs,
                                   .cancel = &p->s->cancel,
                                   .leave = &p->s->left,
                                   .deadline_mono_ns = session_deadline(p->s),
                                   .notice = pass_progress,
                                   .notice_arg = p->s};
    struct memory_charge reserved = {0};
    struct job job;
    struct restore_result result;
    enum status st;

    memory_charge_set(&reserved, table_restore_memory(p->then, &p->request));
    TRY(ddl_wait(&waiter, id, err));
    TRY(job_get(p->s->db->opts.jobs, id, NULL, &p->mem, &job, err));
    result = table_restore_result_of(&job);
    *out_n_rows = result.n_rows;
    pass_warnings(p, result.warnings);
out:
    memory_charge_set(&reserved, 0);
    return st;
}

static void send_result(const struct planning *p, uint64_t job, size_t n_tables, uint64_t n_rows,
                        const struct row_out *out)
{
    const struct datum row[] = {{.type = TYPE_INT8, .i = (int64_t)job},
                                {.type = TYPE_TIMESTAMPTZ, .i = p->as_of / 1000},
                                {.type = TYPE_INT8, .i = (int64_t)n_tables},
                                {.type = TYPE_INT8, .i = (int64_t)n_rows}};

    (void)out->row(out->arg, row, sizeof row / sizeof row[0]); /* the caller notes a refusal */
}

enum status table_restore_statement(struct session *s, const struct backup_stmt *t,
                                    const struct row_out *out, struct err *err)
{
    struct planning p = {
        .s = s, .t = t, .how = session_patience(s), .limited = !s->env.user->superuser};
    size_t n_tables = 0;
    uint64_t job = 0, n_rows = 0;
    enum status st;

    if (s->no_writes || settings_read_only(s->settings))
        return err_set(err, ST_REJECT, SQLSTATE_READ_ONLY_SQL_TRANSACTION,
                       "cannot execute RESTORE in a read-only transaction");
    arena_init(&p.mem, 0);
    s->batch.kept = true;
    TRY(read_options(&p, err));
    TRY(session_catalog(s, err));
    TRY(session_check_writable(s, "RESTORE", err));
    p.now = catalog_ref(s->catalog);
    if (s->database != CATALOG_THE_DATABASE && catalog_object_by_id(p.now, s->database) == NULL)
        TRY(err_set(err, ST_REJECT, SQLSTATE_INVALID_CATALOG_NAME,
                    "the database of this session has been dropped"));
    p.path = (struct search_path){.schemas = s->env.path->schemas, .n = s->env.path->n};
    TRY(planning_open_source(&p, err));
    TRY(find_tables(&p, err));
    TRY(check_request(&p, err));
    n_tables = list_tables(&p);
    TRY(create_job(&p, &job, err));
    restore_source_close(p.source); /* the job has its own */
    p.source = NULL;
    st = await_job(&p, job, &n_rows, err);
    if (st == ST_REJECT && p.later_partition != NULL &&
        strcmp(err->sqlstate, SQLSTATE_CHECK_VIOLATION) == 0)
        (void)err_hint(err,
                       "If the default partition had rows that belong in a newer partition such "
                       "as %s, detach that one first.",
                       p.later_partition);
    TRY(st);
    send_result(&p, job, n_tables, n_rows, out);
out:
    catalog_unref(p.then);
    catalog_unref(p.now);
    restore_source_close(p.source);
    arena_fini(&p.mem);
    return st;
}

enum status planning_run_trial(struct planning *p, struct err *err)
{
    uint64_t job = 0, n_rows;
    enum status st;

    TRY(check_request(p, err));
    TRY(create_job(p, &job, err));
    TRY(await_job(p, job, &n_rows, err));
out:
    return st;
}
