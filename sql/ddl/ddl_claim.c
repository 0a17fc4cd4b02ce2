/*
 * Changes beside each other. Each locks the rows of the catalog that it writes, and shares those that it has looked up, until its transaction ends: so it
 * waits only for changes of the same objects, of what they depend on, or of the same names.
 *
 * Which rows these are is known once the change has run, by a catalog that it read without locks. So it locks them afterwards, and counts if the catalog is
 * still the same then. Otherwise it runs again, with the locks that it has; as a rule it needs no others, and then it counts whatever has changed elsewhere.
 *
 * Changes in other databases do not make it run again, unless it writes outside its own database.
 * Nor do changes of other objects, if the new locks are only on names and on objects that it reads.
 * That is the usual case after a pass over a table's rows, which is slow and may call nextval().
 *
 * A change of privileges or of a role's attributes breaks nothing that depends on the object. So
 * it only shares the rows that it writes, and is kept apart from others of its kind by a twin of
 * each row. A role can thus not hold it off by an open transaction that has merely used the object.
 * Every write of a role that remains is of this kind, and ddl_role_locks.h protects its readers.
 */
#include "base/check.h"
#include "sql/catalog/definition_size.h"
#include "sql/catalog/partition.h"
#include "sql/catalog/roles.h"
#include "sql/catalog/snapshot.h"
#include "sql/ddl/ddl_int.h"
#include "sql/ddl/ddl_partition.h"
#include "sql/ddl/ddl_replication.h"
#include "sql/ddl/ddl_role_locks.h"
#include "sql/ddl/dry_run_hooks.h"
#include "txn/admin/version.h"

void claims_init(struct claims *k)
{
    *k = (struct claims){
        .shared.lists = true, .exclusive.lists = true, .seen.lists = true, .new_ids.lists = true};
}

void claims_fini(struct claims *k)
{
    uses_fini(&k->shared);
    uses_fini(&k->exclusive);
    uses_fini(&k->seen);
    uses_fini(&k->new_ids);
}

void claims_restart(struct claims *k)
{
    uses_clear(&k->seen);
    k->n_seen_locked = 0;
}

/* The catalog of a database shows that database under the id of the first one, and its schemas,
 * extensions and publications in namespaces that all databases have. Returns a row of its own. */
static catalog_row own_row(const struct change *c, catalog_row row)
{
    uint32_t database = c->env->database, in = row_is_name(row) ? row_schema(row) : UINT32_MAX;

    if (database == 0 || database == CATALOG_THE_DATABASE)
        return row;
    if (row == CATALOG_THE_DATABASE)
        return database;
    if (in == 0 || in == CATALOG_EXTENSIONS ||
        (in == CATALOG_PUBLICATIONS && !ddl_is_membership_lock(c, row)))
        return row ^ (uint32_t)(database * UINT32_C(0x9e3779b1));
    return row;
}

/* Release 0.2.0 knows only the common rows, so they are locked too before cluster version 3. */
static enum status lock_rows(struct change *c, const catalog_row *rows, size_t n,
                             enum txn_lock lock, struct err *err)
{
    bool common = !version_allows(txn_cluster_version(c->env->space), FEATURE_DATABASE_LOCKS);
    struct uses all = {.lists = true};
    enum status st;

    for (size_t i = 0; i < n; i++) {
        uses_add(&all, own_row(c, rows[i]));
        if (common)
            uses_add(&all, rows[i]);
    }
    st = catalog_lock(c->txn, all.rows, all.n, lock, err);
    uses_fini(&all);
    return st;
}

/* Locks the rows of `wanted` from index `from` on. Adds to `fresh` those that were not locked yet,
 * so that others could change what the run has relied on. Sets its `all` if a change of any other
 * object could have done so. */
static enum status lock_more(struct change *c, const struct uses *wanted, size_t from,
                             enum txn_lock lock, struct uses *fresh, struct err *err)
{
    struct claims *k = c->claims;
    struct uses *held = lock == TXN_LOCK_EXCLUSIVE ? &k->exclusive : &k->shared;
    size_t first = held->n;

    for (size_t i = from; i < wanted->n; i++) {
        catalog_row row = wanted->rows[i];
        uint32_t id = row_is_name(row) ? row_schema(row) : (uint32_t)row;

        if (row == 0 || catalog_is_temp(id) || uses_has(held, row) || uses_has(&k->exclusive, row))
            continue;
        /* Others who shared an object may have made something depend on it; of a name they have only seen that it is free.
         * Nobody else knows a new id. Each run takes other ones, so no run would count if they did. */
        if (!uses_has(&k->new_ids, id) && (!row_is_name(row) || !uses_has(&k->shared, row))) {
            uses_add(fresh, row);
            fresh->all |= lock == TXN_LOCK_EXCLUSIVE && !row_is_name(row);
        }
        uses_add(held, row);
    }
    return held->n == first ? ST_OK : lock_rows(c, held->rows + first, held->n - first, lock, err);
}

static bool is_affected(const struct change *c, const struct uses *fresh,
                        const struct uses *changed)
{
    bool any = fresh->all || changed->all;

    for (size_t i = 0; i < fresh->n && !any; i++)
        any = uses_has(changed, fresh->rows[i]) || uses_has(changed, own_row(c, fresh->rows[i]));
    return any;
}

/* Finds whether the fresh rows have changed in this database, or anything has if that is 0. */
static enum status check_catalog(struct change *c, const struct uses *fresh, uint32_t database,
                                 struct err *err)
{
    struct uses changed = {.lists = true};
    struct txn_patience how = ddl_patience(c->env);
    struct catalog *was = NULL, *is = NULL;
    struct txn_schema_lease lease;
    enum status st;

    TRY(txn_schema_latest(c->env->space, &how, &lease, err));
    if (lease.from == c->catalog->version || database == 0) {
        c->outdated = lease.from != c->catalog->version;
        goto out;
    }
    TRY(catalog_cache_current(c->env->cache, &how, &lease, &is, err));
    was = catalog_of_database(c->catalog, 0);
    c->outdated =
        catalog_changed_for(was, is, database, &changed) && is_affected(c, fresh, &changed);
out:
    uses_fini(&changed);
    catalog_unref(was);
    catalog_unref(is);
    return st;
}

/* has_mere_locks: some rows stand for no object or name, so no change shows as one of theirs. */
static enum status claim(struct change *c, const struct uses *writes, bool has_mere_locks,
                         uint32_t database, struct err *err)
{
    struct claims *k = c->claims;
    struct uses fresh = {.lists = true};
    enum status st;

    if (c->env->dry_run != NULL)
        return ST_OK;
    TRY(lock_more(c, writes, 0, TXN_LOCK_EXCLUSIVE, &fresh, err));
    TRY(lock_more(c, &k->seen, k->n_seen_locked, TXN_LOCK_SHARED, &fresh, err));
    k->n_seen_locked = k->seen.n;
    if (fresh.n == 0)
        goto out;
    fresh.all |= has_mere_locks;
    TRY(check_catalog(c, &fresh, database, err));
    if (c->outdated)
        st = err_set(
            err, ST_ABORT, SQLSTATE_SERIALIZATION_FAILURE,
            "could not serialize access: the schema kept changing while it was being locked");
out:
    uses_fini(&fresh);
    return st;
}

static enum status claim_row(struct change *c, catalog_row row, struct err *err)
{
    struct uses one = {.lists = true};
    enum status st;

    if (c->claims == NULL)
        return ST_OK;
    uses_add(&one, row);
    st = claim(c, &one, row_is_name(row), c->env->database, err);
    uses_fini(&one);
    return st;
}

static void add_tree(struct uses *rows, const struct catalog *c, uint32_t id)
{
    const struct table *t = catalog_table_by_id(c, id);

    uses_add(rows, id);
    for (size_t i = 0; t != NULL && t->partitioning != NULL && i < t->partitioning->n; i++)
        add_tree(rows, c, t->partitioning->items[i].table);
}

enum status ddl_claim_table(struct change *c, const struct table *t, struct err *err)
{
    struct uses rows = {.lists = true};
    enum status st;

    if (c->claims == NULL || !ddl_is_in_tree(c, t) || uses_has(&c->claims->exclusive, t->id))
        return claim_row(c, t->id, err);
    add_tree(&rows, c->catalog, c->tree);
    uses_add(&rows, t->id);
    st = claim(c, &rows, false, c->env->database, err);
    uses_fini(&rows);
    return st;
}

enum status ddl_claim_name(struct change *c, uint32_t schema, const char *name, struct err *err)
{
    return claim_row(c, row_of_name(schema, name), err);
}

/* Finds the only database that the writes concern, or 0. A change of roles or databases may have
 * searched all databases. */
static enum status find_database(const struct change *c, const struct catalog *all,
                                 const struct catalog_writes *w, uint32_t *out, struct err *err)
{
    enum status st = ST_OK;
    struct arena mem;

    arena_init(&mem, 0);
    *out = c->env->database;
    for (size_t i = 0; i < w->n && *out != 0; i++) {
        const struct object *o = catalog_object_by_id(all, w->items[i].id);
        struct object created;

        if (o == NULL && w->items[i].gone)
            continue;
        arena_reset(&mem);
        if (o == NULL) {
            TRY(object_decode(w->items[i].row, &mem, &created, err));
            o = &created;
        }
        /* What stands in a new object has the home of that one. */
        if (!uses_has(&c->claims->new_ids, o->schema) && catalog_home(all, o) != *out)
            *out = 0;
    }
out:
    arena_fini(&mem);
    return st;
}

static bool changes_only_rights(const struct stmt *s)
{
    if (s != NULL && s->kind == STMT_FUNCTION)
        return s->function->act == FUNCTION_GRANT;
    if (s != NULL && s->kind == STMT_DATABASE)
        return s->database->act == DATABASE_OWNER;
    if (s != NULL && s->kind == STMT_GRANT)
        return !s->grant->defaults && (s->grant->act == GRANT_GIVE || s->grant->act == GRANT_TAKE);
    return s != NULL && s->kind == STMT_ROLE && s->role->act != ROLE_CREATE &&
           s->role->act != ROLE_RENAME && s->role->act != ROLE_DROP;
}

/* A twin that collides with a name only causes a needless wait. */
static catalog_row twin_of(const struct change *c, catalog_row row)
{
    return row_is_name(row) ? row ^ UINT32_MAX : row_of_name((uint32_t)own_row(c, row), "\1rights");
}

/* A change of rights shares the twins of what it has read, so that its author keeps the right to
 * make it. A setting grants nothing, and any role may store one for itself in any database. A grant
 * on an object stays valid whatever becomes of the privileges on its schema, or of the roles. */
static void share_twins_of_seen(struct change *c, const struct catalog *all)
{
    struct uses *seen = &c->claims->seen;
    const struct stmt *s = c->env->stmt;
    size_t n_seen = seen->n;

    if (s->kind == STMT_ROLE && (s->role->act == ROLE_SETTING || ddl_has_role_locks(c)))
        return;
    for (size_t i = 0; i < n_seen; i++) {
        catalog_row row = seen->rows[i];
        const struct object *o = row_is_name(row) ? NULL : catalog_object_by_id(all, (uint32_t)row);
        bool is_role = !row_is_name(row) && roles_by_id(all, (uint32_t)row) != NULL;

        if (row == CATALOG_PUBLIC || (o != NULL && o->kind == OBJECT_SCHEMA))
            continue;
        if (!is_role || s->kind == STMT_ROLE)
            uses_add(seen, twin_of(c, row));
    }
}

/* Turns the rows that a change of rights writes into their twins, and shares the rows instead. */
static void take_twins(struct change *c, struct uses *io_writes)
{
    struct uses twins = {.lists = true};

    for (size_t i = 0; i < io_writes->n; i++) {
        uses_add(&c->claims->seen, io_writes->rows[i]);
        uses_add(&twins, twin_of(c, io_writes->rows[i]));
    }
    uses_fini(io_writes);
    *io_writes = twins;
}

/* The same for the roles that are written and remain. Definitions hold a role's id, so a rename
 * conflicts only with changes that use its new name. A predefined role has its name before its
 * first write. */
static enum status take_twins_of_roles(struct change *c, const struct catalog *all,
                                       const struct catalog_writes *w, struct uses *io_writes,
                                       struct err *err)
{
    struct uses remaining = {.lists = true}, rows = {.lists = true};
    enum status st = ST_OK;

    for (size_t i = 0; i < w->n; i++) {
        const struct object *was = roles_by_id(all, w->items[i].id);
        struct object is;

        if (was == NULL || w->items[i].gone)
            continue;
        TRY(object_decode(w->items[i].row, c->mem, &is, err));
        uses_add(&remaining, was->id);
        uses_add(&remaining, row_of_name(CATALOG_ROLES, was->name));
        uses_add(&c->claims->seen, was->id);
        uses_add(&rows, twin_of(c, was->id));
        ddl_add_role_locks(was, &is, &rows);
    }
    for (size_t i = 0; i < io_writes->n; i++) {
        if (!uses_has(&remaining, io_writes->rows[i]))
            uses_add(&rows, io_writes->rows[i]);
    }
    uses_fini(io_writes);
    *io_writes = rows;
    rows = (struct uses){0};
out:
    uses_fini(&rows);
    uses_fini(&remaining);
    return st;
}

enum status ddl_claim_all(struct change *c, struct err *err)
{
    struct catalog *all = catalog_of_database(c->catalog, 0);
    const struct stmt *s = c->env->stmt;
    struct uses changed = {.lists = true};
    struct catalog_writes w;
    uint32_t database;
    enum status st;

    TRY(catalog_written(c->txn, c->mem, &w, err));
    catalog_writes_since(&w, &c->earlier);
    TRY(definitions_check_writes(all, &w, c->env->definitions_max, err));
    TRY(catalog_writes_mean(all, &w, &changed, &c->claims->seen, err));
    if (changed.all && c->env->dry_run != NULL)
        dry_run_note(c->env->dry_run, "All statements pause while the change commits.");
    TRY(find_database(c, all, &w, &database, err));
    if (changes_only_rights(s))
        share_twins_of_seen(c, all);
    if (s != NULL && s->kind == STMT_ROLE && s->role->act != ROLE_SETTING)
        TRY(take_twins_of_roles(c, all, &w, &changed, err));
    else if (changes_only_rights(s))
        take_twins(c, &changed);
    TRY(claim(c, &changed, changes_only_rights(s), database, err));
out:
    uses_fini(&changed);
    catalog_unref(all);
    return st;
}

enum status ddl_catalog_so_far(const struct change *c, struct catalog **out, struct err *err)
{
    struct catalog *base = catalog_of_database(c->named, 0), *all = NULL;
    struct catalog_writes written;
    enum status st;

    TRY(catalog_written(c->txn, c->mem, &written, err));
    if (written.n > 0)
        TRY(catalog_with_writes(base, &written, &all, err));
    *out = catalog_of_database(all != NULL ? all : base, c->env->database);
out:
    catalog_unref(all);
    catalog_unref(base);
    return st;
}
