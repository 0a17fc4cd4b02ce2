/*
 * Materialized views. REFRESH writes the new rows under new index ids and drops the old ones in the
 * same transaction, so readers see all of the old rows or all of the new ones.
 */
#include "sql/ddl/ddl_matview.h"

#include "placement/upgrade/cluster_rows.h"
#include "sql/bind/kept.h"
#include "sql/bind/refs.h"
#include "sql/catalog/placement.h"
#include "sql/ddl/ddl_interleave.h"

static bool rows_follow(const struct table_options *options)
{
    for (size_t i = 0; i < options->n; i++) {
        if (strcmp(options->items[i].name.name, OPTION_ROWS_FOLLOW) == 0)
            return true;
    }
    return false;
}

static enum status changed_meanwhile(const char *name, struct err *err)
{
    return err_set(err, ST_REJECT, SQLSTATE_SERIALIZATION_FAILURE,
                   "could not serialize access: materialized view \"%s\" has changed since its "
                   "query began",
                   name);
}

static bool has_same_types(const struct view_def *a, const struct view_def *b)
{
    bool same = a->n_columns == b->n_columns;

    for (size_t i = 0; same && i < a->n_columns; i++)
        same = a->columns[i].type == b->columns[i].type &&
               a->columns[i].typmod == b->columns[i].typmod &&
               a->columns[i].domain == b->columns[i].domain;
    return same;
}

enum status ddl_define_matview(struct change *c, const struct create_as_stmt *s, struct table *t,
                               struct err *err)
{
    struct bind_options opts = ddl_storing_options(c, c->catalog);
    struct txn_patience how = ddl_patience(c->env);
    struct view_def *query = arena_zalloc(c->mem, sizeof *query);
    enum status st = ST_OK;

    if (catalog_is_temp(t->id))
        return err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                       "materialized views cannot be temporary");
    TRY(cluster_require(c->env->space, FEATURE_MATERIALIZED_VIEWS, &how, err));
    TRY(kept_query(&opts, s->query->select, &s->columns, query, err));
    if (query->n_columns != c->env->rows->n_columns || !has_same_types(query, c->env->rows->query))
        return changed_meanwhile(t->name, err);
    t->query = query;
    t->unpopulated = s->no_data && !rows_follow(&s->options);
out:
    return st;
}

/* Are the rows those of this view's query, and newer than the rows that it has? */
static bool rows_fit(const struct table *t, const struct ddl_rows *rows)
{
    bool fit = t->id == rows->view_id && t->indexes[0].id == rows->index_id;

    for (size_t i = 0; fit && i < rows->n_columns; i++)
        fit = i < t->query->n_columns && rows->columns[i].type == t->columns[i].type;
    return fit;
}

/* A dump loads rows before it refreshes the view. They can name an index that it has created early,
 * for a definition or a placement policy. The view is empty, so it needs no new ids. */
static bool keeps_index_ids(const struct change *c, const struct table *t)
{
    bool is_early = false;

    if (!t->unpopulated || ddl_checks_bodies(c) || !ddl_load_may_name_index(c, t))
        return false;
    for (size_t i = 0; i < t->n_indexes; i++) {
        if (t->indexes[i].state != INDEX_PUBLIC)
            return false;
        is_early |=
            i > 0 &&
            place_own(c->catalog, &(struct place){.table = t, .index = &t->indexes[i]}) != NULL;
    }
    for (const struct ref_link *l = refs_to(c->catalog, t->id); l != NULL; l = l->next)
        is_early |= ref_index(c->catalog, l->from, l->ref) != NULL;
    return is_early;
}

static enum status renew_index_ids(struct change *c, const struct table *was, struct table *copy,
                                   struct err *err)
{
    struct index *indexes = (struct index *)(uintptr_t)copy->indexes; /* our own copy */
    uint32_t id;
    enum status st;

    TRY(ddl_absorb_builds(c, copy, err));
    for (size_t i = 0; i < was->n_indexes; i++)
        TRY(ddl_forget(c, was, was->indexes[i].id, err));
    TRY(ddl_take_index_ids(c, copy, copy->n_indexes, &id, err));
    for (size_t i = 0; i < copy->n_indexes; i++)
        indexes[i].id = id++;
out:
    return st;
}

enum status ddl_refresh_matview(struct change *c, const void *stmt, struct err *err)
{
    const struct create_as_stmt *s = stmt;
    const struct object *o = ddl_find(c, &s->name);
    struct table *t;
    enum status st = ST_OK;

    if (o == NULL || !object_is_matview(o) || !rows_fit(o->table, c->env->rows))
        return changed_meanwhile(s->name.name, err);
    TRY(ddl_check_query_types(c, err));
    t = table_copy(c, o->table, 0);
    c->truncates = s->no_data;
    if (!keeps_index_ids(c, o->table))
        TRY(renew_index_ids(c, o->table, t, err));
    t->unpopulated = s->no_data;
    TRY(put_table(c, t, err));
    TRY(ddl_claim_all(c, err));
    TRY(ddl_put_query_rows(c, t, err));
out:
    return st;
}

static enum status tables_only(const char *name, struct err *err)
{
    (void)err_set(err, ST_REJECT, SQLSTATE_WRONG_OBJECT_TYPE,
                  "this ALTER action cannot be performed on relation \"%s\"", name);
    return err_detail(err, "This operation is not supported for materialized views.");
}

enum status ddl_check_matview_alter(const struct object *o, const struct alter_table_stmt *s,
                                    struct err *err)
{
    if (!object_is_matview(o))
        return s->matview ? ddl_wrong_kind(DROP_MATVIEW, o->name, NULL, err) : ST_OK;
    for (const struct alter_action *x = s->actions; x < s->actions + s->n_actions; x++) {
        if (x->kind != ALTER_RENAME && x->kind != ALTER_RENAME_COLUMN &&
            x->kind != ALTER_SET_OPTIONS)
            return tables_only(o->name, err);
    }
    return ST_OK;
}

enum status ddl_follow_matview(struct change *c, struct table *t, struct err *err)
{
    struct view_def *query = arena_alloc(c->mem, sizeof *query);
    struct column *columns;

    if (t->changes || t->cache_lease_ns != 0 || t->ttl_column != 0) {
        (void)err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                      "a materialized view cannot have a change stream, a cache lease or a ttl");
        return err_hint(err, "Use a table.");
    }
    for (size_t i = 1; i < t->n_indexes; i++) {
        if (t->indexes[i].constraint)
            return tables_only(t->name, err);
    }
    *query = *t->query;
    columns = ddl_own_view_columns(c, query);
    for (size_t i = 0; i < query->n_columns; i++)
        columns[i].name = t->columns[i].name;
    t->query = query;
    return ST_OK;
}
