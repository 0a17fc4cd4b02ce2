/*
 * Makes a copy under a new name inert and private, and says what it lacks. The script has already
 * left out its privileges, its expiry and its foreign keys to tables in use.
 */
#include "base/memory_pool.h"
#include "sql/bind/refs.h"
#include "sql/bind/routine.h"
#include "sql/catalog/compatible.h"
#include "sql/catalog/lost_rows.h"
#include "sql/catalog/matview.h"
#include "sql/catalog/names.h"
#include "sql/catalog/object_kinds.h"
#include "sql/catalog/partition.h"
#include "sql/catalog/policy.h"
#include "sql/catalog/publication.h"
#include "sql/catalog/rights.h"
#include "sql/catalog/trigger.h"
#include "sql/catalog/uses.h"
#include "sql/recovery/dump/dump.h"
#include "sql/recovery/restore/check.h"
#include "sql/recovery/restore/dependents.h"
#include "sql/recovery/restore/last_states.h"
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

/* Rows of pg_unowned count for no role's quota, so an owner could pile them up. */
static enum status withhold_rows(const struct copy *c, const char *why, struct err *err)
{
    struct restore_run *run = c->run;

    if (object_is_matview(c->was)) {
        warn(c, arena_printf(&run->mem, "is not populated, because %s", why));
        return restore_sql(
            run, arena_printf(&run->mem, "REFRESH MATERIALIZED VIEW %s WITH NO DATA", c->staged),
            err);
    }
    (void)err_set(err, ST_REJECT, SQLSTATE_INSUFFICIENT_PRIVILEGE,
                  "must be superuser to copy table %s, because %s",
                  names_show_full(run->then, c->was, &run->mem), why);
    return err_hint(err, "The copy would belong to " ROLES_UNOWNED ", outside its owner's quota.");
}

/* The former owner chose the code, and may still replace its functions. `why` is set for
 * pg_unowned. */
static enum status give_to(const struct copy *c, const char *owner, const char *why,
                           struct err *err)
{
    struct restore_run *run = c->run;
    enum status st;

    if (why == NULL && runs_code(c) && !roles_is_superuser(run->then, c->was->owner)) {
        owner = ROLES_UNOWNED;
        why = "it runs code of its former owner";
    }
    if (why != NULL && run->request.role != 0 &&
        quotas_limit_storage(run->db->quotas, c->was->owner))
        return withhold_rows(c, why, err);
    warn(c, why != NULL ? arena_printf(&run->mem, "belongs to %s, because %s", owner, why)
                        : arena_printf(&run->mem, "belongs to today's owner, %s", owner));
    st = alter(c, arena_printf(&run->mem, "OWNER TO %s", owner), err);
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

/* The rule of historical reads: the table may have been handed over because of that. */
static bool shows_more_to_owner(const struct copy *c, const struct catalog *now,
                                const struct object *original)
{
    const struct table *was = c->was->table;

    if (roles_is_superuser(now, original->owner) || rights_owns(now, original->owner, c->was))
        return false;
    for (const struct column *k = was->columns; k < was->columns + was->n_columns; k++) {
        if (!k->hidden && table_find_column(original->table, k->id) == NULL)
            return true;
    }
    return table_has_lost_rows(c->run->then, was, now);
}

static struct last_state last_state_of(const struct copy *c)
{
    const struct restore_run *run = c->run;

    for (size_t i = 0; run->last_states != NULL && i < run->request.n_tables; i++) {
        if (run->request.tables[i].source == c->was->id && run->last_states[i].is_known)
            return run->last_states[i];
    }
    return (struct last_state){.owner = c->was->owner};
}

static bool has_row_security(const struct catalog *c)
{
    for (size_t i = 0; i < c->n_tables; i++) {
        if (c->tables[i]->row_security)
            return true;
    }
    return false;
}

/* Returns whether a materialized view's query may reach a table that has or had row-level security.
 * Through a function it may reach any, and a table that is gone may be any. */
static bool reads_secured_table(const struct copy *c, const struct catalog *now)
{
    const struct catalog *then = c->run->then;
    struct uses queries = {.lists = true};
    bool reads = false, reads_any = false;

    uses_add(&queries, c->was->id);
    for (size_t i = 0; i < queries.n; i++) {
        const struct refs all =
            refs_of(then, catalog_object_by_id(then, (uint32_t)queries.rows[i]));

        reads_any |= refs_run_code(then, all);
        for (size_t k = 0; k < all.n; k++) {
            const struct object *o = catalog_object_by_id(then, all.items[k].id), *today;

            if (o != NULL && (o->kind == OBJECT_VIEW || object_is_matview(o))) {
                uses_add(&queries, o->id);
            } else if (o != NULL && o->table != NULL) {
                today = c->run->request.same_cluster ? catalog_object_by_id(now, o->id) : NULL;
                reads |= o->table->row_security || (today != NULL && today->table->row_security);
                reads_any |= today == NULL;
            }
        }
    }
    uses_fini(&queries);
    return reads || (reads_any && (has_row_security(now) || has_row_security(then)));
}

/* In the original's schema, or in a copy of that, the copy is as closed as the original. */
static bool leaves_closed_schema(const struct copy *c, const struct catalog *now,
                                 const struct object *original)
{
    const struct restore_spec *r = &c->run->request;
    const struct object schema = rights_schema(now, original->schema);

    return r->n_schemas == 0 &&
           catalog_schema(now, restore_new_name(r, c->was->table).schema) != original->schema &&
           !roles_is_superuser(now, original->owner) &&
           (rights_held(now, original->owner, &schema, false) & RIGHT_USAGE) == 0;
}

/* Returns why the copy must not belong to the owner that it would get otherwise, or NULL. */
static const char *why_unowned(const struct copy *c, const struct catalog *now,
                               const struct object *original)
{
    const struct restore_run *run = c->run;

    /* A superuser's original has all rows today as well. */
    if (object_is_matview(c->was) &&
        (original == NULL || !roles_is_superuser(now, original->owner)) &&
        reads_secured_table(c, now))
        return "it may have rows that row-level security hides";
    if (original != NULL && leaves_closed_schema(c, now, original))
        return "its owner may not use the original's schema";
    if (original != NULL)
        return shows_more_to_owner(c, now, original)
                   ? "it has rows or columns that today's owner may never have seen"
                   : NULL;
    if (last_state_of(c).owner != c->was->owner)
        return "the original had another owner when it was dropped";
    if (run->request.same_cluster && roles_by_id(run->then, c->was->owner) != NULL &&
        roles_by_id(now, c->was->owner) == NULL)
        return "its owner was dropped";
    return NULL;
}

/* The original is found by its id. Without it, a successor may be the original after a restore, or
 * anybody's. So those restrict the copy too, but do not give it an owner. */
static enum status follow_original(const struct copy *c, struct err *err)
{
    struct restore_run *run = c->run;
    struct catalog *now = catalog_ref(run->session->catalog);
    const struct object *original =
        run->request.same_cluster ? catalog_object_by_id(now, c->was->id) : NULL;
    const struct last_state last = last_state_of(c);
    bool hides = original != NULL ? original->table->row_security : last.row_security;
    bool hides_from_owner =
        hides && (original != NULL ? original->table->force_row_security : last.force_row_security);
    bool has_other_owner = false;
    const struct object *successor;
    const char *why = why_unowned(c, now, original);
    size_t at = 0;
    enum status st = ST_OK;

    while ((successor = next_successor(c, now, &at)) != NULL) {
        hides |= successor->table->row_security;
        hides_from_owner |= successor->table->row_security && successor->table->force_row_security;
        has_other_owner |=
            !restore_has_same_owner(run->then, c->was, now, successor, run->request.same_cluster);
    }
    if (hides && !object_is_matview(c->was))
        TRY(hide_rows(c, hides_from_owner, err));
    if (has_other_owner) /* other rules trust what a superuser owns */
        why = "the table in its place has another owner";
    if (why != NULL) {
        TRY(give_to(c, ROLES_UNOWNED, why, err));
    } else if (original != NULL && original->owner != c->was->owner) {
        const char *owner = dump_ident(roles_name(now, NULL, original->owner), &run->mem);

        TRY(give_to(c, owner, NULL, err));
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
        warn(c, c->run->db->opts.audit != NULL ? "grants no privileges, other than for auditing"
                                               : "grants no privileges");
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

    restore_warn(run,
                 "schema \"%s\" is a copy that grants no privileges, its views are "
                 "security_invoker, and its "
                 "tables are unlogged, so that no publication sends them; WITH (live) would keep "
                 "that as it was",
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

    if (all.n == 0)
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

/* Returns the statement that gives a copied view or sequence to today's owner, or "". */
static const char *owner_change(struct restore_run *run, const struct object *was, const char *name)
{
    const struct catalog *now = run->session->catalog;
    const struct object *original =
        run->request.same_cluster ? catalog_object_by_id(now, was->id) : NULL;

    if (original == NULL || original->owner == was->owner)
        return "";
    return arena_printf(&run->mem, "ALTER %s %s OWNER TO %s", object_kinds[was->kind].keyword, name,
                        dump_ident(roles_name(now, NULL, original->owner), &run->mem));
}

/* Returns false if the object was skipped or left out. */
static bool is_staged(struct restore_run *run, const struct object *was)
{
    return restore_namesake(run->named, catalog_object_by_id(run->named, was->id),
                            run->session->catalog, &run->mem) != NULL;
}

/* Members of pg_read_all_data and pg_write_all_data may use any view, and would get past row-level
 * security with its owner's privileges. Types may hold code, so they keep their owners. */
static enum status close_object(struct restore_run *run, const struct object *was, struct err *err)
{
    const struct object *named = catalog_object_by_id(run->named, was->id);
    const char *name = names_show_full(run->named, named, &run->mem), *sql;
    enum status st;

    TRY(session_catalog(run->session, err));
    if (!is_staged(run, was))
        return ST_OK;
    if (object_is_type(was))
        return restore_sql(run,
                           arena_printf(&run->mem, "REVOKE ALL ON %s %s FROM PUBLIC",
                                        object_kinds[was->kind].keyword, name),
                           err);
    sql = owner_change(run, was, name);
    if (sql[0] != '\0')
        TRY(restore_sql(run, sql, err));
    if (was->view != NULL)
        TRY(drop_view_triggers(run, was, err));
    if (was->view != NULL)
        TRY(restore_keep_audited(run, was, err));
    if (was->view != NULL && !was->view->invoker)
        TRY(restore_sql(
            run, arena_printf(&run->mem, "ALTER VIEW %s SET (security_invoker = true)", name),
            err));
out:
    return st;
}

/* A table's owner can enable a trigger, which then runs its function without a check. An inherited
 * one can be dropped only where it was defined. */
static enum status drop_if_forbidden(struct restore_run *run, const struct object *table,
                                     const char *name, struct err *err)
{
    const struct object *staged, *trigger, *function;
    const struct catalog *now;
    enum status st = restore_find_staged(run, table->id, &staged, err);

    if (st != ST_OK)
        return st;
    now = run->session->catalog;
    trigger = trigger_find(now, staged->id, name);
    function = trigger != NULL && trigger->trigger->builtin == TRIGGER_USER_FUNCTION
                   ? catalog_object_by_id(now, trigger->trigger->function)
                   : NULL;
    if (function == NULL || staged->owner == ROLES_UNOWNED_ID ||
        rights_check(now, staged->owner, function, RIGHT_EXECUTE, NULL) == ST_OK)
        return ST_OK;
    while (trigger_find(now, staged->id, name)->trigger->inherited)
        staged = catalog_object_by_id(now, staged->table->partition_of);
    warn(&(struct copy){.run = run, .was = table},
         arena_printf(&run->mem, "lacks trigger %s, whose function its owner may not execute",
                      name));
    return restore_sql(run,
                       arena_printf(&run->mem, "DROP TRIGGER %s ON %s", dump_ident(name, &run->mem),
                                    names_show_full(now, staged, &run->mem)),
                       err);
}

/* All tables have their final owners by now. */
static enum status drop_forbidden_triggers(struct restore_run *run, struct err *err)
{
    const struct catalog *then = run->then;
    enum status st = ST_OK;

    for (const struct object *o = then->objects; o < then->objects + then->n_objects; o++) {
        const struct object *table =
            o->trigger != NULL ? catalog_object_by_id(then, o->schema) : NULL;

        if (table != NULL && restore_stages_table(run, table))
            TRY(drop_if_forbidden(run, table, trigger_name(o), err));
    }
out:
    return st;
}

static bool owner_may_compute(struct restore_run *run, const struct object *staged,
                              const struct index *ix)
{
    struct arena mem;
    const struct bind_options opts = {
        .catalog = run->session->catalog, .env = &run->session->env, .mem = &mem};
    bool may = true;

    arena_init(&mem, memory_statement_limit());
    for (const struct routine *called = bind_index_routines(&opts, staged->table, ix);
         may && called != NULL; called = called->next)
        may =
            rights_check(opts.catalog, staged->owner, called->object, RIGHT_EXECUTE, NULL) == ST_OK;
    arena_fini(&mem);
    return may;
}

/* It stays if something needs it. */
static enum status drop_index(const struct copy *c, const struct object *staged, const char *name,
                              struct err *err)
{
    struct restore_run *run = c->run;
    const char *sql = arena_printf(&run->mem, "DROP INDEX %s.%s",
                                   dump_ident(staged->table->schema_name, &run->mem),
                                   dump_ident(name, &run->mem));
    enum status st;

    TRY(restore_sql(run, "SAVEPOINT forbidden", err));
    st = restore_sql(run, sql, err);
    if (st == ST_OK)
        warn(c, arena_printf(&run->mem, "lacks index %s, whose function its owner may not execute",
                             name));
    else if (st == ST_REJECT && strncmp(err->sqlstate, "57", 2) != 0) /* not a cancellation */
        st = restore_sql(run, "ROLLBACK TO forbidden", err);
    TRY(st);
    st = restore_sql(run, "RELEASE forbidden", err);
out:
    return st;
}

/* An index is computed as its table's owner. pg_unowned is to get no privileges, so with `drops`
 * its tables lose the indexes that would need one. Otherwise this reports all such indexes. */
static enum status find_forbidden_indexes(const struct copy *c, bool drops, struct err *err)
{
    struct restore_run *run = c->run;
    const struct table *t = c->was->table;
    enum status st = ST_OK;

    for (size_t i = 1; table_has_computed(t) && i < t->n_indexes; i++) {
        const char *name = t->indexes[i].name;
        const struct object *staged;
        const struct index *ix;

        TRY(restore_find_staged(run, t->id, &staged, err));
        ix = table_index(staged->table, name);
        if (ix == NULL || owner_may_compute(run, staged, ix))
            continue;
        if (!drops)
            warn(c, arena_printf(&run->mem,
                                 "cannot be written while it has index %s, whose function its "
                                 "owner may not execute",
                                 name));
        else if (staged->owner == ROLES_UNOWNED_ID)
            TRY(drop_index(c, staged, name, err));
    }
out:
    return st;
}

/* The drop of a partitioned table's index takes those of its partitions along. */
static enum status settle_forbidden_indexes(struct restore_run *run, struct err *err)
{
    const struct catalog *then = run->then;
    enum status st = ST_OK;

    for (int pass = 0; pass < 2; pass++) {
        for (const struct object *o = then->objects; o < then->objects + then->n_objects; o++) {
            if (restore_stages_table(run, o))
                TRY(find_forbidden_indexes(&(struct copy){.run = run, .was = o}, pass == 0, err));
        }
    }
out:
    return st;
}

enum status restore_prepare_inert(struct restore_run *run, struct err *err)
{
    const struct txn_patience how = {.cancel = job_task_stop_flag(run->task)};
    const struct dump_options then = {.catalog = run->then, .mem = &run->mem};
    struct restore_check c = {
        .request = &run->request, .then = &then, .space = run->db->opts.space, .how = &how};
    enum status st;

    if (run->request.kind != RESTORE_TABLES || !run->request.same_cluster)
        return ST_OK;
    TRY(session_catalog(run->session, err));
    c.now = run->session->catalog;
    TRY(restore_find_last_states(&c, &run->last_states, err));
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

        if ((o->view != NULL || object_is_type(o) ||
             (o->sequence != NULL && o->sequence->owner == 0)) &&
            restore_has_schema(&run->request, o->schema))
            TRY(close_object(run, o, err));
        if (o->view != NULL && run->request.kind == RESTORE_DATABASE && is_staged(run, o))
            TRY(restore_keep_audited(run, o, err));
        if (!restore_stages_table(run, o))
            continue;
        c.staged = names_show_full(run->named, catalog_object_by_id(run->named, o->id), &run->mem);
        TRY(make_table_inert(&c, err));
        TRY(restore_keep_audited(run, o, err));
    }
    if (run->request.kind != RESTORE_DATABASE) {
        TRY(drop_forbidden_triggers(run, err));
        TRY(settle_forbidden_indexes(run, err));
    }
out:
    return st;
}
