/*
 * REINDEX: a second index like the first is made from the rows, as any new one is, and takes its place. The primary index is the rows
 * themselves, so there is nothing to do for it.
 */
#include "sql/ddl/ddl_reindex.h"

#include "sql/catalog/index_collations.h"
#include "sql/catalog/names.h"
#include "sql/catalog/partition.h"
#include "sql/catalog/rights.h"
#include "sql/catalog/table_job.h"
#include "sql/ddl/ddl_collation.h"
#include "sql/ddl/ddl_index_layout.h"
#include "sql/ddl/ddl_int.h"
#include "sql/ddl/ddl_writers.h"

/* The indexes of a statement. */
struct reindex {
    const struct alter_table_stmt *s;
    uint32_t table_id;
    uint32_t ids[CATALOG_INDEXES_MAX];
    size_t n;
    size_t first, end; /* those of the next change */
};

static enum status list_indexes(struct change *c, const void *arg, struct err *err)
{
    struct reindex *r = *(struct reindex *const *)arg;
    const struct qual_name *name = &r->s->table;
    const struct object *o = ddl_find(c, name);
    const struct index *named = NULL;
    const struct table *t =
        o != NULL ? o->table : names_find_index(c->named, c->env->env->path, name, &named);
    enum status st = ST_OK;

    TRY(ddl_check_schema(c->catalog, name, err));
    if (o == NULL && t == NULL)
        return names_missing(&(struct qual_name){.schema = name->schema, .name = name->name}, err);
    if (t == NULL || r->s->index != (named != NULL))
        return err_set(err, ST_REJECT, SQLSTATE_WRONG_OBJECT_TYPE, "\"%s\" is not %s", name->name,
                       r->s->index ? "an index" : "a table or materialized view");
    TRY(partitioned_refuse(t, "REINDEX", err));
    r->table_id = t->id;
    r->n = 0;
    for (size_t i = 1; i < t->n_indexes; i++) {
        if ((named == NULL || named == &t->indexes[i]) && t->indexes[i].state == INDEX_PUBLIC)
            r->ids[r->n++] = t->indexes[i].id;
    }
out:
    return st;
}

enum status ddl_replace_index(struct change *c, struct table *copy, uint32_t old_id,
                              uint32_t fresh_id, struct err *err)
{
    const struct index *old = table_index_by_id(copy, old_id);
    const struct index fresh = *table_index_by_id(copy, fresh_id);
    enum status st = ST_OK;

    if (old == NULL)
        return err_set(err, ST_REJECT, SQLSTATE_UNDEFINED_OBJECT,
                       "the index was dropped while it was being rebuilt");
    if (fresh.n_levels > 0) /* it may have got a policy during the build */
        TRY(ddl_check_unplaced(c, copy, old, err));
    TRY(ddl_forget(c, copy, old_id, err));
    ddl_remove_index(copy, table_index_by_id(copy, fresh_id));
    ((struct index *)(uintptr_t)old)->id = fresh_id; /* our own copy */
    ((struct index *)(uintptr_t)old)->collations = fresh.collations;
    ((struct index *)(uintptr_t)old)->n_levels = fresh.n_levels;
out:
    return st;
}

/* Gives the twin its collations and their versions. */
typedef enum status collate_fn(struct change *c, const struct table *t, struct index *io,
                               struct err *err);

/* `move` is NULL if the layout stays. */
static enum status add_twin(struct change *c, uint32_t table_id, uint32_t index_id,
                            collate_fn *collate, const struct index_move_order *move,
                            struct err *err)
{
    const struct table *t = ddl_latest(c, catalog_table_by_id(c->catalog, table_id));
    const struct index *old = table_index_by_id(t, index_id);
    struct table *copy;
    struct index *twin;
    bool filled = false;
    enum status st = ST_OK;

    if (old == NULL) /* dropped meanwhile */
        return ST_OK;
    TRY(ddl_check_unused(c, t, "REINDEX", err));
    TRY(ddl_check_room(t, err));
    c->schema = t->schema;
    copy = table_copy(c, t, 1);
    twin = (struct index *)(uintptr_t)&copy->indexes[copy->n_indexes++]; /* our own */
    *twin = *old;
    TRY(ddl_take_index_ids(c, copy, 1, &twin->id, err));
    twin->name = free_index_name(c, t, old->name, NULL, "ccnew");
    twin->state = INDEX_WRITE_ONLY;
    twin->declared_primary = false;
    twin->replica_identity = false;
    twin->parent_link = 0;
    twin->n_levels = move != NULL ? move->n_levels : old->n_levels;
    TRY(collate(c, copy, twin, err));
    TRY(ddl_cut_new(c, t, copy, err));
    filled = move != NULL && move->at_once;
    if (filled)
        TRY(ddl_lock_table(c, t, TABLE_EXCLUSIVE, err));
    TRY(filled ? ddl_fill_all(c, copy, twin, err)
               : ddl_fill_now(c, copy, twin, TABLE_EXCLUSIVE, &filled, err));
    if (filled)
        TRY(ddl_replace_index(c, copy, old->id, twin->id, err));
    TRY(put_table(c, copy, err));
    if (!filled)
        TRY(ddl_start_build(c, copy, twin, old->id, err));
out:
    return st;
}

enum status ddl_move_index(struct change *c, const struct table *t, const struct index *ix,
                           struct index_move_order move, struct err *err)
{
    return add_twin(c, t->id, ix->id, ddl_collate_index, &move, err);
}

static enum status add_twins(struct change *c, const void *arg, struct err *err)
{
    const struct reindex *r = arg;
    enum status st = ST_OK;

    for (size_t i = r->first; st == ST_OK && i < r->end; i++)
        st = add_twin(c, r->table_id, r->ids[i], ddl_collate_index, NULL, err);
    return st;
}

static enum status rebuild_listed(const struct ddl_env *env, struct reindex *r, tstamp *out_ts,
                                  struct err *err)
{
    uint64_t job;
    enum status st = ST_OK;

    for (; r->first < r->n; r->first = r->end) {
        r->end = env->txn != NULL ? r->n : r->first + 1; /* outside a block one job at a time */
        TRY(ddl_change(env, add_twins, r, &job, out_ts, err));
        TRY(ddl_wait(env, job, err));
    }
out:
    return st;
}

static enum status reindex_relation(const struct ddl_env *env, const struct alter_table_stmt *s,
                                    tstamp *out_ts, struct err *err)
{
    struct reindex r, *io = &r;
    enum status st;

    do {
        r = (struct reindex){.s = s};
        TRY(ddl_change(env, list_indexes, &io, NULL, out_ts, err));
        st = rebuild_listed(env, &r, out_ts, err);
    } while (ddl_has_lost_table(env, r.table_id, st, err));
out:
    return st;
}

/* After an upgrade of ICU */

/* The locales stay, because without a session those in the bodies of functions cannot be found. */
static enum status renew_versions(struct change *c, const struct table *t, struct index *io,
                                  struct err *err)
{
    struct index_collations *all = arena_alloc(c->mem, sizeof *all);
    struct index_locale *locales = arena_alloc(c->mem, io->collations->n_locales * sizeof *locales);
    unsigned collator;
    enum status st = ST_OK;

    (void)t;
    *all = *io->collations;
    for (size_t i = 0; i < all->n_locales; i++) {
        locales[i] = all->locales[i];
        TRY(collator_open(locales[i].locale, locales[i].deterministic, COLLATOR_UNCHARGED,
                          &collator, err));
        locales[i].version = collator_version(collator);
    }
    all->locales = locales;
    index_collations_open(all);
    io->collations = all;
out:
    return st;
}

static enum status add_renewed_twins(struct change *c, const void *arg, struct err *err)
{
    const struct outdated_indexes *which = arg;
    const struct table *t = catalog_table_by_id(c->catalog, which->table->id);
    enum status st = ST_OK;

    if (t == NULL || t->version != which->table->version)
        return ST_OK;
    for (size_t i = 0; i < which->n && (i == 0 || t->n_indexes + i < CATALOG_INDEXES_MAX); i++)
        TRY(add_twin(c, t->id, which->ids[i], renew_versions, NULL, err));
out:
    return st;
}

enum status ddl_rebuild_outdated(const struct ddl_env *env, const struct outdated_indexes *which,
                                 struct err *err)
{
    tstamp ts;
    enum status st = ddl_change(env, add_renewed_twins, which, NULL, &ts, err);

    jobs_kick(env->jobs);
    return st;
}

bool ddl_job_replaces(const struct job *job, const struct table *t, const struct index *ix)
{
    struct rd args = rd_of(job->args);

    if (strcmp(job->kind, TABLE_JOB_BUILD) != 0 || rd_varint(&args) != t->id)
        return false;
    (void)rd_varint(&args); /* the id of the copy */
    return rd_varint(&args) == ix->id && !args.bad;
}

/* REINDEX SCHEMA and REINDEX DATABASE */

struct table_list {
    const struct alter_table_stmt *s;
    struct arena *mem;
    struct qual_name *names;
    size_t n;
};

static bool is_alias_of_first(const struct change *c, const char *name)
{
    return (c->env->database == 0 || c->env->database == CATALOG_THE_DATABASE) &&
           names_check_database(name, NULL) == ST_OK;
}

static enum status find_scope(struct change *c, const struct alter_table_stmt *s,
                              struct object *out, struct err *err)
{
    const char *name = s->actions[0].name.name;
    enum status st = ST_OK;

    if (s->reindexes == REINDEX_SCHEMA) {
        TRY(ddl_check_schema(c->catalog, &(struct qual_name){.schema = name}, err));
        *out = rights_schema(c->catalog, catalog_schema(c->catalog, name));
    } else {
        *out = rights_database(c->catalog);
        if (strcmp(name, out->name) != 0 && !is_alias_of_first(c, name))
            return err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                           "can only reindex the currently open database");
    }
    if (!ddl_is_free(c))
        TRY(ddl_check_owner(c, out, err));
out:
    return st;
}

static enum status list_tables(struct change *c, const void *arg, struct err *err)
{
    struct table_list *l = *(struct table_list *const *)arg;
    struct object scope;
    enum status st = ST_OK;

    TRY(find_scope(c, l->s, &scope, err));
    catalog_note_all(c->catalog);
    l->names = arena_alloc(l->mem, (c->catalog->n_tables + 1) * sizeof *l->names);
    l->n = 0;
    for (size_t i = 0; i < c->catalog->n_tables; i++) {
        const struct table *t = c->catalog->tables[i];

        if (t->partitioning == NULL && !catalog_is_temp(t->id) &&
            (scope.kind == OBJECT_DATABASE || t->schema == scope.id))
            l->names[l->n++] = (struct qual_name){.schema = arena_strdup(l->mem, t->schema_name),
                                                  .name = arena_strdup(l->mem, t->name)};
    }
out:
    return st;
}

/* As in PostgreSQL, the owner of the schema or database needs no privilege on its tables. */
static enum status reindex_all(const struct ddl_env *env, const struct alter_table_stmt *s,
                               tstamp *out_ts, struct err *err)
{
    struct ddl_env unchecked = *env;
    struct arena mem;
    struct table_list l = {.s = s, .mem = &mem}, *io = &l;
    enum status st = ST_OK;

    if (env->txn != NULL)
        return err_set(err, ST_REJECT, SQLSTATE_ACTIVE_SQL_TRANSACTION,
                       "REINDEX %s cannot run inside a transaction block",
                       s->reindexes == REINDEX_SCHEMA ? "SCHEMA" : "DATABASE");
    unchecked.stmt = NULL;
    arena_init(&mem, env->memory);
    TRY(ddl_change(&unchecked, list_tables, &io, NULL, out_ts, err));
    for (size_t i = 0; i < l.n; i++)
        TRY(reindex_relation(&unchecked, &(struct alter_table_stmt){.table = l.names[i]}, out_ts,
                             err));
out:
    arena_fini(&mem);
    return st;
}

enum status ddl_reindex(const struct ddl_env *env, const struct alter_table_stmt *s, tstamp *out_ts,
                        struct err *err)
{
    if (env->jobs == NULL)
        return err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED, "this server runs no jobs");
    return s->reindexes == REINDEX_RELATION ? reindex_relation(env, s, out_ts, err)
                                            : reindex_all(env, s, out_ts, err);
}
