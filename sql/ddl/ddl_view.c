/* CREATE VIEW, and new names for objects that are no tables. */
#include "sql/bind/declared.h"
#include "sql/bind/kept.h"
#include "sql/bind/routine.h"
#include "sql/catalog/matview.h"
#include "sql/catalog/names.h"
#include "sql/ddl/ddl_cycles.h"
#include "sql/ddl/ddl_int.h"
#include "sql/ddl/ddl_restate.h"
#include "sql/ddl/ddl_row_users.h"
#include "sql/reject.h"
#include "sql/types/type_name.h"

struct column *ddl_own_view_columns(struct change *c, struct view_def *io)
{
    struct column *columns = arena_alloc(c->mem, io->n_columns * sizeof *columns);

    io->columns = memcpy(columns, io->columns, io->n_columns * sizeof *columns);
    return columns;
}

enum status ddl_put_view(struct change *c, const struct object *old, const struct view_def *v,
                         struct err *err)
{
    struct object o = *old;

    o.view = v;
    o.version++;
    c->changed = true;
    return ddl_put_object(c, &o, err);
}

/* OR REPLACE: the columns stay, others may come behind them. */
static enum status check_columns(struct change *c, const struct view_def *old,
                                 const struct view_def *fresh, struct err *err)
{
    if (fresh->n_columns < old->n_columns)
        return err_set(err, ST_REJECT, SQLSTATE_INVALID_TABLE_DEFINITION,
                       "cannot drop columns from view");
    for (size_t i = 0; i < old->n_columns; i++) {
        const struct column *was = &old->columns[i], *is = &fresh->columns[i];

        if (strcmp(was->name, is->name) != 0) {
            (void)err_set(err, ST_REJECT, SQLSTATE_INVALID_TABLE_DEFINITION,
                          "cannot change name of view column \"%s\" to \"%s\"", was->name,
                          is->name);
            return err_hint(err,
                            "Use ALTER VIEW ... RENAME COLUMN ... to change name of view column "
                            "instead.");
        }
        if (was->type != is->type || was->typmod != is->typmod)
            return err_set(err, ST_REJECT, SQLSTATE_INVALID_TABLE_DEFINITION,
                           "cannot change data type of view column \"%s\" from %s to %s", was->name,
                           type_name_format(was->type, was->typmod, c->mem),
                           type_name_format(is->type, is->typmod, c->mem));
    }
    return ST_OK;
}

/* The readers of a view were bound with its domains and collations. Release 0.2.0 kept no COLLATE,
 * so a column may gain a basic one. The placeholder views of a dump may lack their domains. */
static enum status check_declarations(struct change *c, const struct object *old,
                                      const struct view_def *fresh, struct err *err)
{
    const struct bind_options opts = {.catalog = c->catalog, .env = c->env->env, .mem = c->mem};
    const struct column *was = view_bound_columns(&opts, old->view);
    const struct column *is = view_bound_columns(&opts, fresh);

    if (was == NULL || is == NULL || !routine_bodies_are_checked(opts.env))
        return ST_OK;
    for (size_t i = 0; i < old->view->n_columns; i++, was++, is++) {
        if (was->domain != is->domain || was->domain_items != is->domain_items)
            return err_set(err, ST_REJECT, SQLSTATE_INVALID_TABLE_DEFINITION,
                           "cannot change data type of view column \"%s\" from %s to %s", was->name,
                           type_called(column_declared_type(was)).s,
                           type_called(column_declared_type(is)).s);
        if (is->collation != was->collation && is->type != TYPE_NAME &&
            (was->collation != COLLATION_NONE || !collation_is_basic(is->collation)))
            return err_set(err, ST_REJECT, SQLSTATE_INVALID_TABLE_DEFINITION,
                           "cannot change collation of view column \"%s\"", was->name);
    }
    return ST_OK;
}

/* Naming a field of a view's row type does not run that view. */
static void add_needs(const struct view_def *v, struct uses *io)
{
    for (const struct view_need *need = v->needs; need < v->needs + v->n_needs; need++) {
        if (need->n_columns < 2 || need->columns[0] != VIEW_NEEDS_NAMES)
            uses_add(io, need->object);
    }
}

/* Is the object among those that the view looks at, through others too? */
static bool needs(const struct catalog *c, const struct view_def *v, uint32_t id)
{
    struct uses found = {.lists = true};
    bool is_needed;

    add_needs(v, &found);
    for (size_t at = 0; at < found.n; at++) {
        const struct object *o = catalog_object_by_id(c, (uint32_t)found.rows[at]);
        const struct view_def *below = o != NULL ? object_query(o) : NULL;

        if (below != NULL)
            add_needs(below, &found);
    }
    is_needed = uses_has(&found, id);
    uses_fini(&found);
    return is_needed;
}

static void add_read_views(const struct catalog *c, const struct view_def *v, struct uses *io)
{
    struct uses all = {.lists = true};

    add_needs(v, &all);
    for (size_t i = 0; i < all.n; i++) {
        const struct object *o = catalog_object_by_id(c, (uint32_t)all.rows[i]);

        if (o != NULL && o->view != NULL)
            uses_add(io, o->id);
    }
    uses_fini(&all);
}

/* Binding refuses a chain that is too long, unless it has left the views below hollow. Only a
 * superuser may load one, which an earlier release has stored. */
static enum status check_chain(const struct change *c, const struct view_def *v, struct err *err)
{
    struct uses level = {.lists = true};
    bool is_too_long;

    add_read_views(c->catalog, v, &level);
    for (unsigned depth = 1; depth < BIND_LEVELS_MAX && level.n > 0; depth++) {
        struct uses below = {.lists = true};

        for (size_t i = 0; i < level.n; i++) {
            const struct object *o = catalog_object_by_id(c->catalog, (uint32_t)level.rows[i]);

            add_read_views(c->catalog, o->view, &below);
        }
        uses_fini(&level);
        level = below;
    }
    is_too_long = level.n > 0;
    uses_fini(&level);
    return is_too_long ? err_set(err, ST_REJECT, SQLSTATE_STATEMENT_TOO_COMPLEX,
                                 "queries are nested more than %d deep", BIND_LEVELS_MAX)
                       : ST_OK;
}

static enum status replace(struct change *c, const struct object *old, struct view_def *v,
                           struct err *err)
{
    struct column *columns = ddl_own_view_columns(c, v);
    struct catalog *after = NULL;
    enum status st = ST_OK;

    if (old->view == NULL)
        return err_set(err, ST_REJECT, SQLSTATE_WRONG_OBJECT_TYPE, "\"%s\" is not a view",
                       old->name);
    TRY(check_columns(c, old->view, v, err));
    TRY(ddl_check_column_types(c, v->columns + old->view->n_columns,
                               v->n_columns - old->view->n_columns, err));
    if (needs(c->catalog, v, old->id))
        return err_set(err, ST_REJECT, SQLSTATE_INVALID_OBJECT_DEFINITION,
                       "infinite recursion detected in rules for relation \"%s\"", old->name);
    TRY(check_declarations(c, old, v, err));
    for (size_t i = 0; i < old->view->n_columns; i++)
        columns[i].default_sql = old->view->columns[i].default_sql;
    TRY(ddl_put_view(c, old, v, err));
    TRY(ddl_check_view_depth(c, old, err));
    if (v->n_columns > old->view->n_columns)
        TRY(ddl_check_row_users(c, old, &after, err));
out:
    catalog_unref(after);
    return st;
}

const struct object *ddl_view_to_replace(const struct change *c, const struct qual_name *name)
{
    uint32_t schema = ddl_creation_schema(c, name);
    const struct object *o = schema == 0 ? NULL : catalog_object(c->catalog, schema, name->name);

    if (o == NULL || object_is_type(o))
        return NULL;
    return c->env->temp_id != NULL && !catalog_is_temp(o->id) ? NULL : o;
}

enum status ddl_create_view(struct change *c, const void *stmt, struct err *err)
{
    const struct view_stmt *s = stmt;
    struct bind_options opts = ddl_storing_options(c, c->catalog);
    const struct object *old = ddl_view_to_replace(c, &s->name);
    struct view_def v = {0};
    struct object o = {
        .kind = OBJECT_VIEW, .version = 1, .owner = c->owner, .name = s->name.name, .view = &v};
    bool skip;
    enum status st = ST_OK;

    TRY(kept_query(&opts, s->select, &s->columns, &v, err));
    if (opts.loading && !ddl_is_free(c))
        TRY(check_chain(c, &v, err));
    v.check = s->check;
    TRY(ddl_first_view_options(c, &s->options, &v, err));
    if (old != NULL && s->replace && old->view != NULL && v.n_columns > old->view->n_columns)
        TRY(ddl_list_known_fields(c, old, err));
    if (old != NULL && s->replace)
        return replace(c, old, &v, err);
    TRY(ddl_check_new(c, &s->name, false, &skip, err));
    TRY(ddl_check_column_types(c, v.columns, v.n_columns, err));
    o.schema = c->schema;
    o.acl = ddl_new_acl(c, OBJECT_VIEW, c->schema);
    TRY(ddl_take_id(c, &o.id, err));
    c->changed = true;
    TRY(ddl_put_object(c, &o, err));
out:
    return st;
}

/* The change does not depend on the table that has the name, so it must not wait for that one's
 * changes. The name that it takes is locked as a new one. */
static void rename_row_id_if_taken(struct change *c, const struct table *t, struct index *ix)
{
    struct uses *watching = ddl_begin_search(c);

    if (index_name_taken(c, NULL, ix->name))
        ix->name = free_index_name(c, t, t->name, NULL, "rowid");
    ddl_end_search(c, watching);
}

/* Their names must be free in c->schema. That of a hidden row id's, which nobody has chosen, gives way. */
static enum status move_indexes(struct change *c, struct table *t, struct err *err)
{
    for (size_t i = 0; i < t->n_indexes; i++) {
        struct index *ix = (struct index *)(uintptr_t)&t->indexes[i]; /* of our own copy */

        if (ix->name[0] == '\0')
            continue;
        if (i == 0 && table_row_id(t) >= 0)
            rename_row_id_if_taken(c, t, ix);
        else if (index_name_taken(c, NULL, ix->name))
            return err_set(err, ST_REJECT, SQLSTATE_DUPLICATE_TABLE,
                           "relation \"%s\" already exists in schema \"%s\"", ix->name,
                           catalog_schema_name(c->catalog, c->schema));
    }
    return ST_OK;
}

/* Into the schema c->schema. */
static enum status put_there(struct change *c, const struct object *o, struct err *err)
{
    struct object copy = *o;
    struct table *t;
    enum status st = ST_OK;

    if (name_taken(c, NULL, o->name))
        return err_set(err, ST_REJECT, SQLSTATE_DUPLICATE_TABLE,
                       "relation \"%s\" already exists in schema \"%s\"", o->name,
                       catalog_schema_name(c->catalog, c->schema));
    if (o->table != NULL) {
        t = table_copy(c, o->table, 0);
        t->schema = c->schema;
        TRY(move_indexes(c, t, err));
        return put_table(c, t, err);
    }
    copy.schema = c->schema;
    copy.version++;
    c->changed = true;
    TRY(ddl_put_object(c, &copy, err));
out:
    return st;
}

/* SET SCHEMA: a table takes the sequences of its columns along. */
static enum status move(struct change *c, const struct object *o, const char *to, struct err *err)
{
    enum status st = ST_OK;

    c->schema = catalog_schema(c->catalog, to);
    if (c->schema == 0)
        return reject_no_schema(to, 0, err);
    if (catalog_is_temp(o->id) || catalog_is_temp(c->schema))
        return err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                       "cannot move objects into or out of temporary schemas");
    if (o->sequence != NULL && o->sequence->owner != 0)
        return err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                       "cannot move an owned sequence into another schema");
    if (c->schema == o->schema)
        return ST_OK;
    TRY(put_there(c, o, err));
    for (size_t i = 0; o->table != NULL && i < c->catalog->n_objects; i++) {
        const struct object *s = &c->catalog->objects[i];

        if (s->sequence != NULL && s->sequence->owner == o->id)
            TRY(put_there(c, s, err));
    }
    if (o->table != NULL)
        TRY(ddl_follow_index_names(c, (struct index_move){o->schema, o->id, .to_schema = to}, err));
out:
    return st;
}

/* Whoever looks at the view knows its columns by their places. */
static enum status rename_column(struct change *c, const struct object *o,
                                 const struct rename_stmt *s, struct err *err)
{
    struct view_def v = *o->view;
    struct column *columns = ddl_own_view_columns(c, &v), *found = NULL;
    bool taken = false;
    enum status st = ST_OK;

    for (size_t i = 0; i < v.n_columns; i++) {
        taken |= strcmp(columns[i].name, s->to) == 0;
        if (strcmp(columns[i].name, s->column) == 0)
            found = &columns[i];
    }
    if (found == NULL)
        return reject_no_column(s->column, 0, err);
    if (taken)
        return err_set(err, ST_REJECT, SQLSTATE_DUPLICATE_COLUMN,
                       "column \"%s\" of relation \"%s\" already exists", s->to, o->name);
    TRY(ddl_check_name_free(c, o->id, found->id, err));
    TRY(ddl_list_known_fields(c, o, err));
    found->name = s->to;
    TRY(ddl_put_view(c, o, &v, err));
out:
    return st;
}

enum status ddl_rename(struct change *c, const void *stmt, struct err *err)
{
    const struct rename_stmt *s = stmt;
    const struct object *o = s->kind == DROP_SCHEMA ? NULL : ddl_find(c, &s->name);
    struct object copy;
    enum status st = ST_OK;

    if (s->kind == DROP_SCHEMA)
        return ddl_rename_schema(c, s, err);
    if (s->kind == DROP_TYPE || s->kind == DROP_DOMAIN)
        return ddl_rename_type(c, s, err);
    if (o == NULL && s->if_exists) {
        ddl_notice(c->env, SQLSTATE_OK, "NOTICE", "relation \"%s\" does not exist, skipping",
                   s->name.name);
        return ST_OK;
    }
    TRY(ddl_check_schema(c->catalog, &s->name, err));
    if (o == NULL)
        return names_missing(&(struct qual_name){.schema = s->name.schema, .name = s->name.name},
                             err);
    if (s->kind != DROP_TABLE && !ddl_is_kind(s->kind, o)) /* ALTER TABLE takes any relation */
        return ddl_wrong_kind(s->kind, o->name, NULL, err);
    if (s->column != NULL)
        return rename_column(c, o, s, err);
    if (s->to_schema)
        return move(c, o, s->to, err);
    c->schema = o->schema;
    if (name_taken(c, NULL, s->to))
        return reject_relation_exists(s->to, 0, err);
    copy = *o;
    copy.name = s->to;
    copy.version++;
    c->changed = true;
    TRY(ddl_put_object(c, &copy, err));
out:
    return st;
}
