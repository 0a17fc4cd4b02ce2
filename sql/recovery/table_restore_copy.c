/*
 * Makes a copy under a new name inert and private, and says what it lacks. The script has already
 * left out its privileges, its expiry and its foreign keys to tables in use.
 */
#include "sql/bind/refs.h"
#include "sql/catalog/names.h"
#include "sql/catalog/partition.h"
#include "sql/catalog/policy.h"
#include "sql/catalog/publication.h"
#include "sql/catalog/rights.h"
#include "sql/catalog/trigger.h"
#include "sql/recovery/dump/dump.h"
#include "sql/recovery/restore/check.h"
#include "sql/recovery/restore/dependents.h"
#include "sql/recovery/restore/staging.h"
#include "sql/recovery/restore/successors.h"
#include "sql/recovery/table_restore.h"

struct copy {
    struct restore_run *run;
    const struct object *was; /* the table at the source */
    const char *staged;       /* the qualified name that the copy has so far */
};

static void warn(const struct copy *c, const char *how)
{
    struct restore_run *run = c->run;

    restore_warn(run, "the copy of table %s %s; WITH (live) would keep that as it was",
                 names_show_full(run->then, c->was, &run->mem), how);
}

static enum status alter(const struct copy *c, const char *action, struct err *err)
{
    return restore_sql(c->run, arena_printf(&c->run->mem, "ALTER TABLE %s %s", c->staged, action),
                       err);
}

static enum status stop_triggers(const struct copy *c, struct err *err)
{
    const struct trigger_list all = triggers_of(c->run->then, c->was->id);

    for (size_t i = 0; i < all.n; i++) {
        const struct trigger *t = all.items[i]->trigger;

        /* A single partition is restored without the triggers of its parent. */
        if (t->state == TRIGGER_DISABLED ||
            (t->inherited && !restore_spec_has(&c->run->request, c->was->table->partition_of)))
            continue;
        warn(c, "has its triggers disabled");
        return alter(c, "DISABLE TRIGGER USER", err);
    }
    return ST_OK;
}

static bool grants_to_others(const struct object *o, uint32_t owner)
{
    for (size_t i = 0; o != NULL && o->acl != NULL && i < o->acl->n; i++) {
        if (o->acl->items[i].grantee != owner)
            return true;
    }
    return false;
}

static bool had_privileges(const struct copy *c)
{
    const struct catalog *then = c->run->then;
    const struct table *t = c->was->table;
    bool had = grants_to_others(c->was, c->was->owner);

    for (size_t i = 0; i < t->n_columns; i++)
        had |= grants_to_others(rights_column(then, c->was, t->columns[i].id), c->was->owner);
    return had;
}

/* Members of pg_read_all_data need no privilege, so only row-level security holds them back. The
 * policies of then may show more than today's. */
static enum status hide_rows(const struct copy *c, bool from_owner, struct err *err)
{
    struct restore_run *run = c->run;
    const struct row_policies all = row_policies_of(run->then, c->was->id);
    enum status st;

    TRY(alter(c, "ENABLE ROW LEVEL SECURITY", err));
    if (from_owner)
        TRY(alter(c, "FORCE ROW LEVEL SECURITY", err));
    for (size_t i = 0; i < all.n; i++)
        TRY(restore_sql(run,
                        arena_printf(&run->mem, "DROP POLICY %s ON %s",
                                     dump_ident(row_policy_name(all.items[i]), &run->mem),
                                     c->staged),
                        err));
    warn(c, "has row-level security without any policy");
out:
    return st;
}

static bool sets_defaults(const struct foreign_key *key)
{
    return key != NULL && (key->on_delete == FK_SET_DEFAULT || key->on_update == FK_SET_DEFAULT);
}

/* Its maintenance runs that code as the table's owner. A row type may have fields of domains. */
static bool runs_code(const struct copy *c)
{
    const struct catalog *then = c->run->then;
    const struct refs all = refs_of(then, c->was);
    const struct table *t = c->was->table;
    bool runs = t->query != NULL || table_has_computed(t);

    for (const struct table *up = t; up != NULL; up = partition_parent(then, up))
        runs |= refs_run_code(
            then, refs_of_part(refs_of(then, catalog_object_by_id(then, up->id)), PART_KEY, 0));
    for (size_t i = 0; i < t->n_constraints; i++)
        runs |=
            t->constraints[i].kind == CONSTRAINT_CHECK || sets_defaults(t->constraints[i].foreign);
    for (size_t i = 0; i < t->n_columns; i++)
        runs |= t->columns[i].generated_sql != NULL;
    for (size_t i = 0; i < all.n; i++) {
        const struct object *o = catalog_object_by_id(then, all.items[i].id);
        bool is_type = all.items[i].form == REF_TYPE || all.items[i].form == REF_CAST;

        runs |= o != NULL &&
                (o->function != NULL || (is_type && o->labels == NULL && o->extension == NULL));
    }
    return runs;
}

/* The former owner chose the code, and may still replace its functions. */
static enum status give_to(const struct copy *c, const char *owner, const char *warning,
                           struct err *err)
{
    enum status st;

    if (runs_code(c) && !roles_is_superuser(c->run->then, c->was->owner)) {
        owner = ROLES_UNOWNED;
        warning = "belongs to " ROLES_UNOWNED ", because it runs code of its former owner";
    }
    warn(c, warning);
    st = alter(c, arena_printf(&c->run->mem, "OWNER TO %s", owner), err);
    if (st == ST_REJECT && strcmp(err->sqlstate, SQLSTATE_FEATURE_NOT_SUPPORTED) == 0)
        return err_hint(err, "Before the upgrade is finalized, add WITH (live) to keep its owner.");
    return st;
}

/* In another cluster, such as a promoted standby, only the name tells. */
static const struct object *next_successor(const struct copy *c, const struct catalog *now,
                                           size_t *io_at)
{
    struct restore_run *run = c->run;

    if (run->request.same_cluster)
        return restore_next_successor(run->then, c->was, now, io_at);
    return (*io_at)++ == 0 ? restore_namesake(run->then, c->was, now, &run->mem) : NULL;
}

/* The original is found by its id. Without it, a successor may be the original after a restore, or
 * anybody's. So those restrict the copy too, but do not give it an owner. */
static enum status follow_original(const struct copy *c, struct err *err)
{
    struct restore_run *run = c->run;
    struct catalog *now = catalog_ref(run->session->catalog);
    const struct object *original =
        run->request.same_cluster ? catalog_object_by_id(now, c->was->id) : NULL;
    bool hides = original != NULL && original->table->row_security;
    bool hides_from_owner = hides && original->table->force_row_security, has_other_owner = false;
    const struct object *successor;
    size_t at = 0;
    enum status st = ST_OK;

    while ((successor = next_successor(c, now, &at)) != NULL) {
        hides |= successor->table->row_security;
        hides_from_owner |= successor->table->row_security && successor->table->force_row_security;
        has_other_owner |=
            !restore_has_same_owner(run->then, c->was, now, successor, run->request.same_cluster);
    }
    if (hides)
        TRY(hide_rows(c, hides_from_owner, err));
    if (has_other_owner) /* other rules trust what a superuser owns */
        TRY(give_to(
            c, ROLES_UNOWNED,
            "belongs to " ROLES_UNOWNED ", because the table in its place has another owner", err));
    if (original != NULL && original->owner != c->was->owner) {
        const char *owner = dump_ident(roles_name(now, NULL, original->owner), &run->mem);

        TRY(give_to(c, owner, arena_printf(&run->mem, "belongs to today's owner, %s", owner), err));
    }
out:
    catalog_unref(now);
    return st;
}

static bool would_be_published(const struct copy *c)
{
    const struct catalog *now = c->run->session->catalog;
    uint32_t schema = catalog_schema(now, restore_new_name(&c->run->request, c->was->table).schema);
    size_t n;
    const struct object *const *all = catalog_publications(now, &n);

    for (size_t i = 0; i < n; i++) {
        if (all[i]->publication->all_tables || publication_lists(all[i]->publication, schema))
            return true;
    }
    return false;
}

/* An unlogged table is as durable as any, but only a publication that names it sends it. That
 * holds also for publications that are created later. */
static enum status stay_unpublished(const struct copy *c, struct err *err)
{
    struct restore_run *run = c->run;
    const struct object *staged;
    enum status st;

    if (c->was->table->unlogged || c->was->table->query != NULL)
        return ST_OK;
    TRY(alter(c, "SET UNLOGGED", err));
    TRY(restore_find_staged(run, c->was->id, &staged, err));
    if (c->run->request.n_schemas > 0) /* close_schema() says it once */
        return ST_OK;
    if (staged->table->unlogged)
        warn(c, "is unlogged, so that no publication sends it");
    else if (would_be_published(c))
        restore_warn(run, "the copy of table %s is published, because the upgrade is not finalized",
                     names_show_full(run->then, c->was, &run->mem));
out:
    return st;
}

static enum status make_table_inert(const struct copy *c, struct err *err)
{
    enum status st;

    if (c->was->table->ttl_column != 0)
        warn(c, "has no row expiry");
    TRY(stop_triggers(c, err));
    if (c->run->request.kind == RESTORE_DATABASE) /* it is closed as a whole, and has no slots */
        return ST_OK;
    if (c->run->request.n_schemas == 0 && had_privileges(c))
        warn(c, "grants no privileges");
    TRY(session_catalog(c->run->session, err));
    TRY(follow_original(c, err));
    TRY(session_catalog(c->run->session, err));
    TRY(stay_unpublished(c, err));
out:
    return st;
}

/* Any other owner could let itself in, and use privileges that have been revoked since. */
static enum status close_database(struct restore_run *run, struct err *err)
{
    const char *name = staging_database(run->job, &run->mem);

    restore_warn(run,
                 "database \"%s\" is a copy that only superusers can connect to; WITH (live) would "
                 "keep its owner and privileges",
                 run->request.new_name);
    return restore_sql(run,
                       arena_printf(&run->mem,
                                    "ALTER DATABASE %s OWNER TO CURRENT_USER; "
                                    "GRANT ALL ON DATABASE %s TO CURRENT_USER",
                                    name, name),
                       err);
}

/* A new function may be executed by everybody, and members of pg_read_all_data see all schemas. */
static enum status close_schema(struct restore_run *run, struct err *err)
{
    const struct restore_spec *r = &run->request;
    const char *name = staging_schema(run->job, r->schemas[0], &run->mem);
    const struct object *original;
    enum status st;

    restore_warn(
        run,
        "schema \"%s\" is a copy that grants no privileges, and its tables are unlogged, so "
        "that no publication sends them; WITH (live) would keep that as it was",
        r->new_schema);
    TRY(restore_sql(
        run, arena_printf(&run->mem, "REVOKE ALL ON ALL ROUTINES IN SCHEMA %s FROM PUBLIC", name),
        err));
    TRY(session_catalog(run->session, err));
    original = r->same_cluster ? catalog_object_by_id(run->session->catalog, r->schemas[0]) : NULL;
    if (original != NULL && original->name[0] != '\0')
        st = restore_sql(
            run,
            arena_printf(
                &run->mem, "ALTER SCHEMA %s OWNER TO %s", name,
                dump_ident(roles_name(run->session->catalog, NULL, original->owner), &run->mem)),
            err);
out:
    return st;
}

/* They cannot be disabled, and their bodies name the original's tables. */
static enum status drop_view_triggers(struct restore_run *run, const struct object *view,
                                      struct err *err)
{
    const struct object *named = catalog_object_by_id(run->named, view->id);
    const struct trigger_list all = triggers_of(run->then, view->id);
    enum status st = ST_OK;

    if (all.n == 0 || run->omitted[named - run->named->objects])
        return ST_OK;
    restore_warn(run, "the copy of view %s has no triggers; WITH (live) would keep that as it was",
                 names_show_full(run->then, view, &run->mem));
    for (size_t i = 0; i < all.n; i++)
        TRY(restore_sql(run,
                        arena_printf(&run->mem, "DROP TRIGGER %s ON %s",
                                     dump_ident(trigger_name(all.items[i]), &run->mem),
                                     names_show_full(run->named, named, &run->mem)),
                        err));
out:
    return st;
}

enum status restore_make_inert(struct restore_run *run, struct err *err)
{
    const struct catalog *then = run->then;
    enum status st = ST_OK;

    if (run->request.kind == RESTORE_DATABASE)
        TRY(close_database(run, err));
    if (run->request.n_schemas > 0)
        TRY(close_schema(run, err));
    for (const struct object *o = then->objects; o < then->objects + then->n_objects; o++) {
        struct copy c = {.run = run, .was = o};

        if (o->view != NULL && restore_has_schema(&run->request, o->schema))
            TRY(drop_view_triggers(run, o, err));
        if (!restore_stages_table(run, o))
            continue;
        c.staged = names_show_full(run->named, catalog_object_by_id(run->named, o->id), &run->mem);
        TRY(make_table_inert(&c, err));
    }
out:
    return st;
}
