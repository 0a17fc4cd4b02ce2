/*
 * The tables to lock are found by comparing the catalog before and after a run. So cascades, jobs
 * and new kinds of statement need no rule of their own.
 */
#include "sql/ddl/ddl_writers.h"

#include <string.h>

#include "base/check.h"
#include "base/mutant.h"
#include "sql/catalog/compatible.h"
#include "sql/catalog/dump_options.h"
#include "sql/catalog/matview.h"
#include "sql/catalog/object_kinds.h"
#include "sql/catalog/partition.h"
#include "sql/catalog/snapshot.h"
#include "sql/catalog/table_locking.h"
#include "sql/ddl/ddl_partition.h"
#include "sql/ddl/dry_run_hooks.h"

struct affected {
    struct change *change;
    const struct catalog *committed; /* set if the transaction has changed the schema before */
    struct table_lock_list locks;
    bool reads_rows; /* the run is about to */
    bool lets_pass;  /* it has to wait for open writers, but need not stop new ones meanwhile */
    struct table_lock_list online; /* weak ones, for the tables that are altered beside writers */
};

static bool in_block(const struct change *c)
{
    return c->env->txn != NULL;
}

static bool has_writers(const struct change *c, uint32_t relation)
{
    const struct object *o = catalog_object_by_id(c->catalog, relation);

    return c->claims != NULL && o != NULL && !catalog_is_temp(relation) && !object_is_matview(o);
}

static void add(struct affected *a, uint32_t relation, enum table_mode mode)
{
    if (has_writers(a->change, relation))
        table_locks_add_tree(&a->locks, a->change->catalog, (struct table_lock){relation, mode});
}

static bool is_renamed(const struct object *was, const struct object *is)
{
    return was->schema != is->schema || strcmp(was->name, is->name) != 0;
}

/* Other statements change a view's text only to follow a new name, or to keep its meaning. */
static bool is_replaced(const struct change *c, const struct object *was, const struct object *is)
{
    return was->view->check != is->view->check ||
           (c->env->stmt != NULL && c->env->stmt->kind == STMT_CREATE_VIEW &&
            strcmp(was->view->sql, is->view->sql) != 0);
}

/* The owner decides which policies apply below a view. */
static bool alters_view_writes(const struct object *was, const struct object *is)
{
    const struct table old = {.columns = was->view->columns, .n_columns = was->view->n_columns};
    const struct table now = {.columns = is->view->columns, .n_columns = is->view->n_columns};

    return was->view->invoker != is->view->invoker || was->owner != is->owner ||
           table_has_other_defaults(&old, &now);
}

/* An open writer of the parent may yet need the partition, and a later one has to find the
 * partition that a block puts in its place. */
static bool stops_parent(const struct change *c, const struct table *was, const struct object *is)
{
    bool leaves = is == NULL || is->table->partition_of != was->partition_of;

    return leaves && has_writers(c, was->id);
}

/* Two online changes may add up to one that is not, as when a column takes another's old name. */
static bool is_online(const struct affected *a, const struct object *was, const struct object *is)
{
    const struct table *first =
        a->committed != NULL ? catalog_table_by_id(a->committed, was->id) : NULL;

    return is != NULL && !is_renamed(was, is) && table_is_compatible(was->table, is->table) &&
           (first == NULL || table_is_compatible(first, is->table));
}

/* An open writer would go on with NULL in the place of a dropped sequence's values. */
static bool loses_default(const struct change *c, const struct table *was, const struct table *is)
{
    for (size_t i = 0;
         c->env->stmt != NULL && c->env->stmt->kind == STMT_DROP && i < was->n_columns; i++) {
        const struct column *now = table_find_column(is, was->columns[i].id);

        if (was->columns[i].default_sql != NULL && now != NULL && now->default_sql == NULL)
            return true;
    }
    return false;
}

/* An open writer at one end of a foreign key may yet need the table at the other end. A partition
 * has only a copy of its parent's key. The cancellation of a restore must not wait for the writer
 * that holds the restore up. */
static bool loses_linked_table(const struct change *c, const struct table *t)
{
    for (size_t i = 0; i < t->n_references; i++) {
        const struct table *child = catalog_table_by_id(c->catalog, t->references[i].child);

        if (child != NULL && child->partition_of == 0 && !is_staging_name(child->schema_name) &&
            ddl_latest(c, child) == NULL)
            return true;
    }
    for (size_t i = 0; i < t->n_constraints; i++)
        if (t->constraints[i].kind == CONSTRAINT_FOREIGN_KEY &&
            ddl_latest(c, catalog_table_by_id(c->catalog, t->constraints[i].foreign->parent)) ==
                NULL)
            return true;
    return false;
}

static void add_awaited(struct affected *a, uint32_t table)
{
    add(a, table, TABLE_SHARE_ROW_EXCLUSIVE);
    a->lets_pass = true;
}

/* The rows of open writers may break a constraint that is NOT VALID, or left to a job. They have to
 * be committed before it, as the older rows are. */
static void add_unchecked(struct affected *a, const struct table *was, const struct table *is)
{
    for (size_t i = 0; i < is->n_constraints; i++) {
        const struct constraint *k = &is->constraints[i];

        if (!k->not_valid || table_constraint_by_id(was, k->id) != NULL ||
            MUTATED(table_unchecked_not_awaited))
            continue;
        add_awaited(a, was->id);
        if (k->kind == CONSTRAINT_FOREIGN_KEY)
            add_awaited(a, k->foreign->parent);
    }
    for (size_t i = 0; i < is->n_columns; i++) {
        const struct column *old =
            is->columns[i].no_new_null ? table_find_column(was, is->columns[i].id) : NULL;

        if (old != NULL && !old->no_new_null)
            add_awaited(a, was->id);
    }
}

/* An open writer of the parent could not run the action of a new foreign key, and would run that of
 * a dropped one for only some rows. Adds the keys of `t` that `other`, which may be NULL, lacks. */
static void add_acting_keys(struct affected *a, const struct table *t, const struct table *other)
{
    for (size_t i = 0; i < t->n_constraints; i++) {
        const struct constraint *k = &t->constraints[i];

        if (k->kind == CONSTRAINT_FOREIGN_KEY && !k->is_tentative &&
            !MUTATED(table_action_not_awaited) &&
            (other == NULL || table_constraint_by_id(other, k->id) == NULL) &&
            (fk_action_writes(k->foreign->on_delete) || fk_action_writes(k->foreign->on_update)))
            add_awaited(a, k->foreign->parent);
    }
}

/* An open writer would run partly under each definition, and commit rows with an old default after
 * the backfill that follows the change. It has no rows with a column that is new. */
static void add_altered_writes(struct affected *a, const struct table *was, const struct table *is)
{
    const struct table *first =
        a->committed != NULL ? catalog_table_by_id(a->committed, was->id) : NULL;

    add_acting_keys(a, was, is);
    if ((table_has_other_defaults(first != NULL ? first : was, is) ||
         table_has_stricter_security(was, is) || (is->row_security && was->owner != is->owner)) &&
        !MUTATED(table_default_not_awaited))
        add_awaited(a, was->id);
}

/* pg_restore -j may alter a table while it still loads those that are interleaved in it. Above READ
 * COMMITTED no change would be online for that load, which is never repeated. */
static bool is_parent_in_restore(const struct change *c, uint32_t id)
{
    const struct table *t = catalog_table_by_id(c->catalog, id);

    return t != NULL && table_awaited_children(c->catalog, t) > 0;
}

/* The owner of a strong lock may be about to replace the table by a copy, which would lack the
 * change. Jobs and changes of privileges must not be held up by that. */
static void add_online(struct affected *a, uint32_t table)
{
    const struct change *c = a->change;
    const struct stmt *stmt = c->job == 0 ? c->env->stmt : NULL;

    if (!has_writers(c, table) ||
        txn_has_table_lock(c->txn, (struct table_lock){table, TABLE_SHARE}))
        return;
    if (in_block(c) ||
        (stmt != NULL && stmt->kind == STMT_ALTER_TABLE && !MUTATED(table_online_change_passes)))
        table_locks_add(&a->online, (struct table_lock){table, TABLE_ROW_EXCLUSIVE});
}

static void add_table(struct affected *a, const struct object *was, const struct object *is)
{
    const struct table *t = was->table;

    if (!is_online(a, was, is) || loses_default(a->change, t, is->table) ||
        loses_linked_table(a->change, t) || is_parent_in_restore(a->change, was->id))
        add(a, was->id, TABLE_EXCLUSIVE);
    else
        add_online(a, was->id);
    if (is != NULL) {
        add_unchecked(a, t, is->table);
        add_altered_writes(a, t, is->table);
    }
    if (!stops_parent(a->change, t, is) || MUTATED(table_parent_not_locked))
        return;
    a->lets_pass |= ddl_latest(a->change, partition_parent(a->change->catalog, t)) != NULL;
    while ((t = partition_parent(a->change->catalog, t)) != NULL)
        table_locks_add(&a->locks, (struct table_lock){t->id, TABLE_PART_EXCLUSIVE});
}

static void add_users(struct affected *a, const struct object *was)
{
    const struct catalog *c = a->change->catalog;

    for (size_t i = 0; i < c->n_tables; i++) {
        const struct table *t = c->tables[i];

        if (was->kind == OBJECT_SCHEMA ? t->schema == was->id : table_may_hold_type(c, t, was->id))
            add(a, t->id, TABLE_EXCLUSIVE);
    }
}

/* One of the two may be NULL. */
static void add_affected(struct affected *a, const struct object *was, const struct object *is)
{
    const struct object *o = was != NULL ? was : is;

    if (o->kind == OBJECT_TABLE && is != NULL)
        add_acting_keys(a, is->table, was != NULL ? was->table : NULL);
    if (o->kind == OBJECT_TRIGGER) {
        add(a, o->schema, is == NULL ? TABLE_EXCLUSIVE : TABLE_SHARE_ROW_EXCLUSIVE);
    } else if (o->kind == OBJECT_POLICY) {
        const struct table *t = catalog_table_by_id(a->change->catalog, o->schema);

        if (is_parent_in_restore(a->change, o->schema))
            add(a, o->schema, TABLE_EXCLUSIVE);
        else if (t != NULL && t->row_security)
            add_awaited(a, t->id);
    } else if (was == NULL) {
        if (o->kind == OBJECT_TABLE && in_block(a->change) && !catalog_is_temp(o->id))
            txn_record_table_lock(a->change->txn, (struct table_lock){o->id, TABLE_EXCLUSIVE});
    } else if (o->kind == OBJECT_TABLE) {
        add_table(a, was, is);
    } else if (o->kind == OBJECT_VIEW) {
        if ((is == NULL || is_renamed(was, is) || is_replaced(a->change, was, is)) &&
            !MUTATED(table_view_not_locked))
            add(a, was->id, TABLE_EXCLUSIVE);
        else if (is != NULL && alters_view_writes(was, is))
            add_awaited(a, was->id);
    } else if (o->kind == OBJECT_SCHEMA) {
        if (is != NULL && strcmp(was->name, is->name) != 0)
            add_users(a, was);
    } else if (object_is_type(o) && is != NULL) {
        if (o->kind != OBJECT_ENUM || !enum_is_compatible(was->labels, is->labels))
            add_users(a, was);
    }
}

static enum status find_affected(struct affected *a, struct err *err)
{
    struct change *c = a->change;
    struct txn_patience how = ddl_patience(c->env);
    struct txn_schema_lease lease;
    struct catalog *committed = NULL;
    struct catalog_writes w;
    struct arena mem;
    enum status st;

    arena_init(&mem, 0);
    if (c->earlier.n > 0 && c->env->dry_run != NULL)
        committed = in_block(c) ? catalog_ref(c->env->dry_run->catalog) : NULL;
    else if (c->earlier.n > 0)
        TRY(catalog_cache_current(c->env->cache, &how, &lease, &committed, err));
    a->committed = committed;
    TRY(catalog_written(c->txn, c->mem, &w, err));
    catalog_writes_since(&w, &c->earlier);
    for (size_t i = 0; i < w.n; i++) {
        const struct object *was = catalog_object_by_id(c->catalog, w.items[i].id);
        struct object is;

        arena_reset(&mem);
        if (!w.items[i].gone)
            TRY(object_decode(w.items[i].row, &mem, &is, err));
        if (was != NULL || !w.items[i].gone)
            add_affected(a, was, w.items[i].gone ? NULL : &is);
    }
out:
    a->committed = NULL;
    catalog_unref(committed);
    arena_fini(&mem);
    return st;
}

/* An online change must not stop all writers because one of them stays open. */
static enum table_queueing queueing_of(const struct affected *a)
{
    const struct change *c = a->change;
    const struct stmt *stmt = c->env->stmt;
    bool yields = stmt == NULL || c->job != 0 || a->lets_pass || stmt->kind == STMT_PUBLICATION ||
                  (stmt->kind == STMT_DROP && stmt->drop->concurrently);

    return yields && !in_block(c) ? TABLE_YIELDS : TABLE_QUEUES;
}

/* A copy of the table would miss what is written until the lock, so that must not be put off. */
static bool may_have_copied(const struct change *c)
{
    return in_block(c) && txn_table_mark(c->txn) > 0;
}

/* The commit will have to wait out the lease of a silent gateway. That is done first, so that no
 * writer is held back meanwhile. */
static enum status exclude(const struct affected *a, struct err *err)
{
    struct txn *txn = a->change->txn;
    enum table_queueing queueing = queueing_of(a);
    size_t mark = txn_table_mark(txn);
    bool passed_over = false, keeps_lock = may_have_copied(a->change);
    enum status st = ST_OK;

    if (a->change->env->dry_run != NULL) {
        dry_run_lock(a->change, a->locks.items, a->locks.n, queueing);
        return ST_OK;
    }
    if (a->locks.n > 0)
        TRY(txn_exclude_tables(txn, a->locks.items, a->locks.n, queueing, &passed_over, err));
    if (!passed_over || keeps_lock)
        return ST_OK;
    txn_unlock_tables(txn, mark);
    TRY(txn_await_gateways(txn, err));
    TRY(txn_exclude_tables(txn, a->locks.items, a->locks.n, queueing, NULL, err));
out:
    return st;
}

/* Returns whether statements that name the top of the table's tree do not wait for the locks. */
static bool has_open_root(const struct affected *a, const struct table *t)
{
    const struct catalog *c = a->change->catalog;

    while (partition_parent(c, t) != NULL)
        t = partition_parent(c, t);
    for (size_t i = 0; i < a->locks.n; i++)
        if (a->locks.items[i].table == t->id)
            return false;
    return true;
}

/* A block goes on to read and write, so nobody whom the table locks miss may write meanwhile.
 * Returns the table of the i-th lock if its rows have to be locked too, or NULL. */
static const struct table *with_rows_to_lock(const struct affected *a, size_t i)
{
    const struct change *c = a->change;
    const struct table *t = catalog_table_by_id(c->catalog, a->locks.items[i].table);

    if (t == NULL || t->partitioning != NULL || ddl_rows_are_own(c, t) || c->env->dry_run != NULL)
        return NULL;
    /* A job only drops a staged table, whose rows may lie between those of a table in use. */
    if (c->env->sequences == NULL && is_staging_name(t->schema_name))
        return NULL;
    return a->reads_rows || in_block(c) || (t->partition_of != 0 && has_open_root(a, t)) ? t : NULL;
}

static enum status lock_rows(const struct affected *a, struct err *err)
{
    enum status st = ST_OK;

    for (size_t i = 0; i < a->locks.n && st == ST_OK; i++) {
        const struct table *t = with_rows_to_lock(a, i);

        if (t != NULL)
            st = table_lock_rows(a->change->txn, t, TXN_LOCK_SHARED, err);
    }
    return st;
}

static bool has_new_lock(const struct affected *a)
{
    if (a->change->env->dry_run != NULL)
        return !dry_run_has_locks(a->change->env->dry_run, a->locks.items, a->locks.n);
    for (size_t i = 0; i < a->locks.n; i++)
        if (!txn_has_table_lock(a->change->txn, a->locks.items[i]))
            return true;
    return false;
}

/* A block may go on to lock a table that it has altered online. So it counts as a writer, and no
 * other change gets the table's lock only to wait for its definition. It holds no weak lock while
 * it waits for the definition itself, because that would stop the block that has it. */
static enum status claim_definitions(const struct affected *a, struct err *err)
{
    struct txn *txn = a->change->txn;
    size_t mark = txn_table_mark(txn);
    bool stale; /* the claim finds that out */
    enum status st;

    if (a->change->env->dry_run != NULL) {
        dry_run_alter_online(a->change, a->online.items, a->online.n);
        return ddl_claim_all(a->change, err);
    }
    TRY(txn_lock_tables(txn, a->online.items, a->online.n, &stale, err));
    txn_unlock_tables(txn, mark);
    TRY(ddl_claim_all(a->change, err));
    for (size_t i = 0; i < a->online.n; i++)
        txn_record_table_lock(txn, a->online.items[i]);
out:
    return st;
}

enum status ddl_lock_changed(struct change *c, struct err *err)
{
    struct affected a = {.change = c};
    enum status st;

    TRY(find_affected(&a, err));
    if (in_block(c) && !may_have_copied(c) && has_new_lock(&a))
        TRY(txn_await_gateways(c->txn, err));
    TRY(exclude(&a, err));
    TRY(claim_definitions(&a, err));
    TRY(lock_rows(&a, err));
out:
    ARRAY_FINI(&a.online);
    ARRAY_FINI(&a.locks);
    return st;
}

enum status ddl_lock_table(struct change *c, const struct table *t, enum table_mode mode,
                           struct err *err)
{
    return ddl_lock_with_parents(c, t, mode, NULL, 0, err);
}

enum status ddl_lock_with_parents(struct change *c, const struct table *t, enum table_mode mode,
                                  const uint32_t *parents, size_t n, struct err *err)
{
    struct affected a = {.change = c, .reads_rows = true};
    enum status st = ST_OK;

    add(&a, t->id, mode);
    if (has_new_lock(&a) && ddl_is_in_tree(c, t))
        add(&a, c->tree, mode);
    for (size_t i = 0; i < n; i++)
        add(&a, parents[i], TABLE_SHARE_ROW_EXCLUSIVE);
    if (has_new_lock(&a))
        TRY(txn_await_gateways(c->txn, err));
    TRY(exclude(&a, err));
    TRY(ddl_claim_table(c, t, err));
    TRY(lock_rows(&a, err));
out:
    ARRAY_FINI(&a.locks);
    return st;
}

enum status ddl_await_writers(struct change *c, const struct table *const *tables, size_t n,
                              enum table_mode mode, struct err *err)
{
    struct affected a = {.change = c};
    enum status st;

    for (size_t i = 0; i < n; i++)
        add(&a, tables[i]->id, mode);
    st = exclude(&a, err);
    ARRAY_FINI(&a.locks);
    return st;
}

enum status ddl_await_users(struct change *c, uint32_t sequence, struct err *err)
{
    struct affected a = {.change = c};
    enum status st;

    if (!MUTATED(table_sequence_not_awaited))
        add(&a, sequence, TABLE_SHARE_ROW_EXCLUSIVE);
    st = exclude(&a, err);
    ARRAY_FINI(&a.locks);
    return st;
}
