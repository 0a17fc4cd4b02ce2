/* What logical replication adds to tables: tracked changes while published, REPLICA IDENTITY. */
#include "sql/ddl/ddl_replication.h"

#include <string.h>

#include "placement/upgrade/cluster_rows.h"
#include "sql/catalog/dump_options.h"
#include "sql/catalog/pending_changes.h"
#include "sql/catalog/row.h"
#include "sql/ddl/ddl_partition.h"
#include "txn/admin/version.h"
#include "txn/gateway/row_locks.h"

/* No publication has this name. Changes of publications lock it, and those of tables share it
 * (LR1). It is the lock of the first database, and before cluster version 3 also of all others. */
#define MEMBERSHIP_LOCK ""

/* Returns the database's own lock. The name is not UTF-8, so no publication has it either. */
static const char *membership_lock(const struct change *c, uint32_t database)
{
    return database == CATALOG_THE_DATABASE ? MEMBERSHIP_LOCK
                                            : arena_printf(c->mem, "\377%u", database);
}

bool ddl_is_membership_lock(const struct change *c, catalog_row row)
{
    return row == row_of_name(CATALOG_PUBLICATIONS, MEMBERSHIP_LOCK) ||
           row == row_of_name(CATALOG_PUBLICATIONS, membership_lock(c, c->env->database));
}

/* The database's own lock is taken in any case, to meet nodes that know of version 3 already. */
static bool needs_common_lock(const struct change *c)
{
    return !version_allows(txn_cluster_version(c->env->space), FEATURE_DATABASE_LOCKS);
}

/* Looking a name up shares its lock. */
static void share_membership_lock(const struct change *c, const struct table *t)
{
    const struct object table = object_of_table(t);
    uint32_t database = c->env->database != 0 ? c->env->database : catalog_home(c->catalog, &table);

    if (needs_common_lock(c))
        (void)catalog_object(c->catalog, CATALOG_PUBLICATIONS, MEMBERSHIP_LOCK);
    (void)catalog_object(c->catalog, CATALOG_PUBLICATIONS, membership_lock(c, database));
}

static bool is_staged(const struct change *c, const struct table *t)
{
    return is_staging_name(catalog_schema_name(c->catalog, t->schema));
}

/* Returns whether the transaction takes the table out of a restore's staging area. Then no lock
 * orders it with changes of publications, and the later of two commits is checked instead (LR1). */
static bool is_being_restored(const struct change *c, const struct table *t)
{
    struct catalog *committed = catalog_cache_find(c->env->cache, c->catalog->version);
    const struct table *was = committed != NULL ? catalog_table_by_id(committed, t->id) : NULL;
    bool was_staged = was != NULL && is_staging_name(was->schema_name);

    catalog_unref(committed);
    return was_staged && !needs_common_lock(c);
}

/* No publication includes a table that is staged from its start. */
static bool needs_membership_lock(const struct change *c, const struct table *was,
                                  const struct table *t)
{
    if (is_staged(c, t) && (was == NULL || was->schema == t->schema))
        return false;
    return !is_being_restored(c, t);
}

static bool is_published(const struct change *c, const struct table *t)
{
    const struct object table = object_of_table(t);
    size_t n = c->n_publications;
    const struct object *const *all =
        c->publications != NULL ? c->publications : catalog_publications(c->catalog, &n);

    /* A session's catalog has only its own database, and a job's has all. */
    for (size_t i = 0; i < n; i++)
        if (publication_includes(c->catalog, all[i]->publication, t) &&
            (c->env->database != 0 ||
             all[i]->publication->database == catalog_home(c->catalog, &table)))
            return true;
    return false;
}

void ddl_note_publication(struct change *c, uint32_t id, const struct object *now)
{
    size_t n = c->n_publications;
    const struct object *const *was =
        c->publications != NULL ? c->publications : catalog_publications(c->catalog, &n);

    c->publications = arena_alloc(c->mem, (n + 1) * sizeof *c->publications);
    c->n_publications = 0;
    for (size_t i = 0; i < n; i++)
        if (was[i]->id != id)
            c->publications[c->n_publications++] = was[i];
    if (now != NULL)
        c->publications[c->n_publications++] = now;
    c->changed = true;
}

void ddl_follow_publications(struct change *c, const struct table *was, struct table *t)
{
    if (catalog_is_temp(t->id) || (t->changes && !t->changes_implied) ||
        (was != NULL && was->schema == t->schema && was->changes == t->changes &&
         was->unlogged == t->unlogged))
        return;
    if (needs_membership_lock(c, was, t))
        share_membership_lock(c, t);
    if (was != NULL && was->changes && !t->changes && is_published(c, t))
        ddl_notice(c->env, SQLSTATE_OK, "NOTICE",
                   "changes of table \"%s\" stay on while it is published", t->name);
    t->changes = t->changes_implied = is_published(c, t);
}

static bool covers_schema(const struct publication *p, const struct table *t)
{
    return p->all_tables || publication_lists(p, t->schema);
}

/* `covered`: the publication covers a partitioned table above `t`. */
static enum status check_tree(const struct change *c, const struct object *publication,
                              const struct table *t, bool covered, struct err *err)
{
    const struct publication *p = publication->publication;
    bool is_missed = t->partitioning == NULL && covered &&
                     (p->via_root || !(covers_schema(p, t) || publication_lists(p, t->id)));
    enum status st = ST_OK;

    /* A restore moves the partitions after their table, and each is checked then. */
    if (is_staged(c, t))
        return ST_OK;
    /* A dump or a restore adds the members one by one, so the partition may be yet to come. */
    if (is_missed && !p->via_root && !ddl_checks_bodies(c)) {
        ddl_notice(c->env, SQLSTATE_WARNING, "WARNING",
                   "publication \"%s\" does not publish partition \"%s\" until that or its schema "
                   "is added",
                   publication->name, t->name);
    } else if (is_missed) {
        (void)err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                      "publication \"%s\" cannot publish partition \"%s\" through its parent",
                      publication->name, t->name);
        return err_hint(err, "Publish the partition or its schema, and turn "
                             "publish_via_partition_root off.");
    }
    for (size_t i = 0; st == ST_OK && t->partitioning != NULL && i < t->partitioning->n; i++) {
        const struct table *member = ddl_member(c, t, i);

        if (member != NULL)
            st = check_tree(c, publication, member, covered || covers_schema(p, t), err);
    }
    return st;
}

enum status ddl_check_published_tree(const struct change *c, const struct table *t, struct err *err)
{
    size_t n = c->n_publications;
    const struct object *const *all =
        c->publications != NULL ? c->publications : catalog_publications(c->catalog, &n);
    enum status st = ST_OK;

    /* A job sees the publications of all databases, and changes no membership. */
    for (size_t i = 0; st == ST_OK && c->env->database != 0 && i < n; i++) {
        const struct table *up = t;
        bool covered = false;

        while ((up = ddl_latest(c, partition_parent(c->catalog, up))) != NULL)
            covered |= covers_schema(all[i]->publication, up);
        st = check_tree(c, all[i], t, covered, err);
    }
    return st;
}

/* LR10: only a client's transaction block can mix a schema change with changes of rows. */
static bool is_in_block(const struct change *c)
{
    return c->env->stmt != NULL && c->env->txn != NULL && c->env->deferred != NULL &&
           c->env->dry_run == NULL;
}

/* A table has become published. If the block has replaced its rows, their later changes need
 * images, which begin with an event. */
static enum status record_joining(struct change *c, const struct table *t, struct err *err)
{
    struct catalog *committed;
    struct buf start = {0};
    bool is_replaced, is_new;

    if (!is_in_block(c))
        return ST_OK;
    row_put_start(&start, t, &t->indexes[0]);
    is_replaced = txn_is_private(c->txn, buf_bytes(&start));
    buf_fini(&start);
    if (!is_replaced)
        return ST_OK;
    committed = catalog_cache_find(c->env->cache, c->catalog->version);
    is_new = committed != NULL && catalog_table_by_id(committed, t->id) == NULL;
    catalog_unref(committed);
    return pending_begin_table(c->txn, t, is_new, err);
}

enum status ddl_check_publication(const struct change *c, const struct object *was,
                                  const struct publication *now, struct err *err)
{
    return is_in_block(c) ? pending_check_publication(c->txn, c->catalog, was, now, err) : ST_OK;
}

enum status ddl_follow_members(struct change *c, struct err *err)
{
    bool is_restore = false;
    enum status st = ST_OK;

    for (size_t i = 0; i < c->catalog->n_tables; i++) {
        const struct table *t = ddl_latest(c, c->catalog->tables[i]);
        struct table *copy;

        /* Looking its schema up would share that, and the restore could not drop it. */
        if (is_staging_name(t->schema_name))
            continue;
        is_restore = is_restore || is_being_restored(c, t);
        if (t->partitioning != NULL && t->partition_of == 0)
            TRY(ddl_check_published_tree(c, t, err));
        if (t->changes && !t->changes_implied && is_published(c, t) &&
            !table_is_published(c->catalog, t, 0))
            TRY(record_joining(c, t, err));
        if (catalog_is_temp(t->id) || t->changes != t->changes_implied ||
            t->changes == is_published(c, t))
            continue;
        copy = table_copy(c, t, 0);
        copy->changes = copy->changes_implied = !t->changes;
        TRY(put_table(c, copy, err));
    }
    if (is_restore) /* it adds only its own tables and schemas, which no other transaction sees */
        goto out;
    if (needs_common_lock(c))
        TRY(ddl_claim_name(c, CATALOG_PUBLICATIONS, MEMBERSHIP_LOCK, err));
    st = ddl_claim_name(c, CATALOG_PUBLICATIONS, membership_lock(c, c->env->database), err);
out:
    return st;
}

enum status ddl_note_rewrite(struct change *c, const struct table *was, const struct table *t,
                             struct err *err)
{
    if (was == NULL || !t->changes || was->indexes[0].id == t->indexes[0].id || c->truncates ||
        c->env->txn != NULL)
        return ST_OK;
    return ddl_put_text(c, OBJECT_COMMENT, t->id, LONE_REWRITE_OBJECT,
                        arena_printf(c->mem, "%u", t->indexes[0].id), err);
}

static bool is_tracked_for_publication(const struct change *c, const struct table *t)
{
    return t->changes && (t->changes_implied || is_published(c, t));
}

static enum status record_end(struct change *c, const struct table *was, const struct table *next,
                              struct table_event e, struct err *err)
{
    struct table named = *was;

    e.table_id = was->id;
    e.was = &named;
    e.database = c->env->database;
    /* A copy may bear the name of a schema that was renamed since, or that it has left. */
    named.schema_name = catalog_schema_name(c->catalog, was->schema);
    return pending_end_definition(c->txn, &e, next, err);
}

/* Its later writes have no steps, and would hide earlier ones of the same rows. */
static enum status record_leaving(struct change *c, const struct table *t, struct err *err)
{
    const struct table_event e = {.kind = TABLE_UNRECORDED, .table_id = t->id};
    enum status st = pending_check_leaving(c->txn, t, err);

    return st == ST_OK ? table_event_record(c->txn, &e, err) : st;
}

enum status ddl_record_table_event(struct change *c, const struct table *was, const struct table *t,
                                   struct err *err)
{
    bool replaces = was != NULL && t != NULL && was->indexes[0].id != t->indexes[0].id;
    bool is_tracked;

    if (!is_in_block(c) || c->env->stmt->kind == STMT_TRUNCATE)
        return ST_OK;
    is_tracked = t != NULL && is_tracked_for_publication(c, t);
    if (was == NULL)
        return is_tracked ? pending_begin_table(c->txn, t, true, err) : ST_OK;
    if (!is_tracked_for_publication(c, was))
        return is_tracked ? record_joining(c, t, err) : ST_OK;
    if (t != NULL && !is_tracked)
        return record_leaving(c, was, err);
    if (!replaces && !txn_has_steps(c->txn))
        return ST_OK;
    return record_end(c, was, t, (struct table_event){.kind = TABLE_CHANGED}, err);
}

enum status ddl_record_truncation(struct change *c, const struct truncate_stmt *s,
                                  const struct table *const *tables, size_t n, struct err *err)
{
    const struct table_event e = {.kind = TABLE_TRUNCATED,
                                  .statement = txn_write_mark(c->txn),
                                  .options = (s->cascade ? TRUNCATE_CASCADE : 0U) |
                                             (s->restart_identity ? TRUNCATE_RESTART : 0U)};
    enum status st = ST_OK;

    for (size_t i = 0; st == ST_OK && i < n; i++)
        if (is_tracked_for_publication(c, tables[i]))
            st = record_end(c, tables[i], NULL, e, err);
    return st;
}

enum status ddl_record_schema_event(struct change *c, const struct object *schema, struct err *err)
{
    const char *name = catalog_schema_name(c->catalog, schema->id);
    enum status st = ST_OK;

    if (!is_in_block(c) || !txn_has_steps(c->txn) || strcmp(name, schema->name) == 0)
        return ST_OK;
    for (size_t i = 0; st == ST_OK && i < c->catalog->n_tables; i++) {
        const struct table *t = ddl_latest(c, c->catalog->tables[i]);

        if (t != NULL && t->schema == schema->id && is_tracked_for_publication(c, t))
            st = record_end(c, t, NULL, (struct table_event){.kind = TABLE_CHANGED}, err);
    }
    return st;
}

static enum status check_identity_index(const struct change *c, const struct table *t,
                                        const struct index *ix, struct err *err)
{
    const char *kind = ix->deferrable                ? "non-immediate"
                       : ix->partial                 ? "partial"
                       : !ddl_index_counts(c, t, ix) ? "invalid"
                                                     : NULL;

    if (!index_is_unique(ix))
        return err_set(err, ST_REJECT, SQLSTATE_WRONG_OBJECT_TYPE,
                       "cannot use non-unique index \"%s\" as replica identity", ix->name);
    for (size_t i = 0; i < ix->n_parts; i++)
        if (t->columns[ix->parts[i].column].hidden)
            kind = "expression";
    if (kind != NULL)
        return err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                       "cannot use %s index \"%s\" as replica identity", kind, ix->name);
    for (size_t i = 0; i < ix->n_parts; i++)
        if (!t->columns[ix->parts[i].column].not_null)
            return err_set(
                err, ST_REJECT, SQLSTATE_WRONG_OBJECT_TYPE,
                "index \"%s\" cannot be used as replica identity because column \"%s\" is nullable",
                ix->name, t->columns[ix->parts[i].column].name);
    return ST_OK;
}

static enum status require_feature(const struct change *c, struct err *err)
{
    struct txn_patience how = ddl_patience(c->env);

    return cluster_require(c->env->space, FEATURE_LOGICAL_REPLICATION, &how, err);
}

/* Warns if the child keeps its parent from being unlogged. PostgreSQL refuses such statements, but
 * release 0.2.0 accepts them, and treats all tables as logged. A restore makes its copies unlogged
 * one by one. */
static bool needs_logging(const struct change *c, const struct table *parent,
                          const struct table *child)
{
    if (child == NULL || child->unlogged || child->id == parent->id || is_staged(c, parent) ||
        is_staged(c, child))
        return false;
    ddl_notice(c->env, SQLSTATE_WARNING, "WARNING",
               "table \"%s\" is logged, because logged table \"%s\" references it", parent->name,
               child->name);
    return true;
}

/* Earlier cluster versions accept the word and ignore it, so that is no error. */
void ddl_set_unlogged(const struct change *c, struct table *t, bool unlogged)
{
    t->unlogged = unlogged && !catalog_is_temp(t->id) && t->query == NULL &&
                  version_allows(txn_cluster_version(c->env->space), FEATURE_UNLOGGED_TABLES);
    for (size_t i = 0; t->unlogged && i < t->n_references; i++)
        t->unlogged = t->references[i].inherited ||
                      !needs_logging(c, t, ddl_latest_by_id(c, t->references[i].child));
}

enum status ddl_follow_logging(struct change *c, const struct table *t, struct err *err)
{
    const struct table *was = catalog_table_by_id(c->catalog, t->id);
    enum status st = ST_OK;

    if (was != NULL && was->unlogged == t->unlogged && was->next_index_id == t->next_index_id)
        return ST_OK; /* it has no new constraint */
    for (size_t i = 0; i < t->n_constraints; i++) {
        const struct foreign_key *k = t->constraints[i].foreign;
        const struct table *parent = k != NULL ? ddl_latest_by_id(c, k->parent) : NULL;
        struct table *copy;

        if (parent == NULL || !parent->unlogged || !needs_logging(c, parent, t))
            continue;
        copy = table_copy(c, parent, 0);
        copy->unlogged = false;
        TRY(put_table(c, copy, err));
        TRY(ddl_follow_logging(c, copy, err));
    }
out:
    return st;
}

/* Cluster version 1 accepts the clause and ignores it, so that is no error. */
enum status ddl_set_replica_identity(struct change *c, struct table *t,
                                     const struct alter_action *x, struct err *err)
{
    const struct index *named = x->new_name == NULL ? NULL : table_index(t, x->new_name);
    struct err gate;
    enum status st = require_feature(c, &gate);

    if (st == ST_REJECT && strcmp(gate.sqlstate, SQLSTATE_FEATURE_NOT_SUPPORTED) == 0) {
        ddl_notice(c->env, SQLSTATE_WARNING, "WARNING", "REPLICA IDENTITY is ignored: %s",
                   gate.msg);
        return ST_OK;
    }
    if (st != ST_OK && err != NULL)
        *err = gate;
    TRY(st);
    if (named != NULL)
        TRY(check_identity_index(c, t, named, err));
    t->replica_identity = x->replica_identity;
    for (size_t i = 0; i < t->n_indexes; i++) /* they are the copy's own */
        ((struct index *)(uintptr_t)&t->indexes[i])->replica_identity = &t->indexes[i] == named;
out:
    return st;
}
