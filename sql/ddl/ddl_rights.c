/*
 * Privileges for schema changes, on temporary and ordinary objects alike.
 *
 * A change is denied unless a check authorizes it: stmt_kinds.def names one for each statement
 * kind, and each ALTER TABLE sub-command has a case here. A check sets change.authorized only when
 * it has found the object and the role has the privilege. If the object is missing, the statement
 * runs so that it can report that, but ddl_check_authorized() refuses whatever it changes.
 */
#include "sql/catalog/matview.h"
#include "sql/catalog/names.h"
#include "sql/catalog/rights.h"
#include "sql/catalog/temp_guard.h"
#include "sql/ddl/ddl_composite.h"
#include "sql/ddl/ddl_int.h"

static uint32_t role_of(const struct change *c)
{
    return c->env->env->user->role;
}

bool ddl_is_free(const struct change *c)
{
    return c->env->env == NULL || c->env->env->user == NULL ||
           roles_is_superuser(c->catalog, role_of(c));
}

enum status ddl_check_owner(const struct change *c, const struct object *o, struct err *err)
{
    if (rights_owns(c->catalog, role_of(c), o))
        return ST_OK;
    return err_set(err, ST_REJECT, SQLSTATE_INSUFFICIENT_PRIVILEGE, "must be owner of %s %s",
                   object_noun(o), o->name);
}

enum status ddl_check_member(const struct change *c, const struct object *role, struct err *err)
{
    return ddl_is_free(c) || roles_is_member(c->catalog, role_of(c), role->id)
               ? ST_OK
               : err_set(err, ST_REJECT, SQLSTATE_INSUFFICIENT_PRIVILEGE,
                         "must be member of role \"%s\"", role->name);
}

enum status ddl_check_table(const struct change *c, const struct table *t, unsigned rights,
                            struct err *err)
{
    struct object o = object_of_table(t);

    return ddl_is_free(c) ? ST_OK : rights_check(c->catalog, role_of(c), &o, rights, err);
}

enum status ddl_check_columns(const struct change *c, const struct table *t, unsigned rights,
                              const uint32_t *ids, size_t n, struct err *err)
{
    struct column_use *uses = arena_alloc(c->mem, (n + 1) * sizeof *uses);
    struct object o = object_of_table(t);

    for (size_t i = 0; i < n; i++)
        uses[i] = (struct column_use){ids[i], rights};
    return ddl_is_free(c) ? ST_OK
                          : rights_check_columns(c->catalog, role_of(c), &o, rights, uses, n, err);
}

enum status ddl_check_type_usage(const struct change *c, enum sql_type type, struct err *err)
{
    const struct object *o;

    if (type_user_id(type) == 0 || ddl_is_free(c))
        return ST_OK;
    o = catalog_object_by_id(c->catalog, type_user_id(type));
    return o == NULL || !object_is_type(o)
               ? ST_OK
               : rights_check(c->catalog, role_of(c), o, RIGHT_USAGE, err);
}

enum status ddl_check_column_types(const struct change *c, const struct column *columns, size_t n,
                                   struct err *err)
{
    enum status st = ST_OK;

    for (size_t i = 0; st == ST_OK && i < n; i++)
        if (!columns[i].hidden)
            st = ddl_check_type_usage(c, column_declared_type(&columns[i]), err);
    return st;
}

enum status ddl_check_create_in(const struct change *c, uint32_t role, uint32_t schema,
                                struct err *err)
{
    struct object o =
        catalog_is_temp(schema) ? rights_database(c->catalog) : rights_schema(c->catalog, schema);

    if (ddl_is_free(c))
        return ST_OK;
    if (!catalog_is_temp(schema))
        return rights_check(c->catalog, role, &o, RIGHT_CREATE, err);
    if (rights_check(c->catalog, role, &o, RIGHT_TEMP, NULL) == ST_OK)
        return ST_OK;
    return err_set(err, ST_REJECT, SQLSTATE_INSUFFICIENT_PRIVILEGE,
                   "permission denied to create temporary tables in database \"%s\"", o.name);
}

/* Building blocks */

static enum status deny(const struct stmt *t, struct err *err)
{
    return err_set(err, ST_REJECT, SQLSTATE_INSUFFICIENT_PRIVILEGE, "permission denied for %s",
                   stmt_tag(t));
}

static enum status authorize_if(struct change *c, enum status st)
{
    c->authorized |= st == ST_OK;
    return st;
}

static enum status check_usage(const struct change *c, const struct qual_name *name,
                               struct err *err)
{
    return names_check_usage(c->catalog, c->env->env->path, name->schema, err);
}

static enum status check_each_usage(const struct change *c, const struct qual_name_list *names,
                                    struct err *err)
{
    enum status st = ST_OK;

    for (size_t i = 0; st == ST_OK && i < names->n; i++)
        st = check_usage(c, &names->items[i], err);
    return st;
}

static enum status check_create_in_database(const struct change *c, struct err *err)
{
    struct object database = rights_database(c->catalog);

    return rights_check(c->catalog, role_of(c), &database, RIGHT_CREATE, err);
}

/* CREATE on the schema that a new object goes into. */
static enum status authorize_create(struct change *c, const struct qual_name *name, struct err *err)
{
    uint32_t schema = ddl_creation_schema(c, name);

    return schema == 0 ? ST_OK : authorize_if(c, ddl_check_create_in(c, role_of(c), schema, err));
}

/* The existing object that a statement changes. An index is owned by its table's owner. */
struct ddl_target {
    bool found;
    bool is_index;
    struct object object; /* of an index: its table */
};

static struct ddl_target find_target(const struct change *c, enum drop_kind kind,
                                     const struct qual_name *name)
{
    const struct search_path *path = c->env->env->path;
    const struct object *o = NULL;
    struct ddl_target t = {0};
    uint32_t schema;

    switch (kind) {
    case DROP_SCHEMA:
        schema = catalog_schema(c->catalog, name->name);
        return (struct ddl_target){.found = schema != 0,
                                   .object = rights_schema(c->catalog, schema)};
    case DROP_TYPE:
    case DROP_DOMAIN:
        o = names_find_type(c->catalog, path, name);
        break;
    case DROP_TABLE:
    case DROP_INDEX:
    case DROP_VIEW:
    case DROP_MATVIEW:
    case DROP_SEQUENCE:
        o = ddl_find_relation_or_index(c->named, path, name, &t.is_index);
        break;
    }
    t.found = o != NULL;
    if (t.found)
        t.object = *o;
    return t;
}

static enum status authorize_target(struct change *c, const struct ddl_target *t,
                                    const struct qual_name *name, struct err *err)
{
    if (!t->found)
        return ST_OK;
    if (t->is_index && !rights_owns(c->catalog, role_of(c), &t->object))
        return err_set(err, ST_REJECT, SQLSTATE_INSUFFICIENT_PRIVILEGE, "must be owner of index %s",
                       name->name);
    return authorize_if(c, ddl_check_owner(c, &t->object, err));
}

/* USAGE on the schema, and ownership. */
static enum status authorize_owner(struct change *c, enum drop_kind kind,
                                   const struct qual_name *name, struct err *err)
{
    struct ddl_target t = find_target(c, kind, name);
    enum status st = check_usage(c, name, err);

    return st == ST_OK ? authorize_target(c, &t, name, err) : st;
}

/* For a statement that adds a name to the schema of an existing relation. */
static enum status check_create_beside(const struct change *c, const struct qual_name *relation,
                                       struct err *err)
{
    struct ddl_target t = find_target(c, DROP_TABLE, relation);

    return t.found ? ddl_check_create_in(c, role_of(c), t.object.schema, err) : ST_OK;
}

/* Statements */

static enum status authorize_comment(struct change *c, const struct comment_stmt *s,
                                     struct err *err)
{
    enum drop_kind kind = ddl_commented_composite(c, s) != NULL ? DROP_TYPE : s->kind;

    return authorize_owner(c, kind, &s->name, err);
}

/* The owner of a schema may drop whatever is in it. */
static enum status authorize_drop(struct change *c, const struct drop_stmt *s, struct err *err)
{
    enum status st = ST_OK;

    TRY(check_each_usage(c, &s->names, err));
    for (size_t i = 0; i < s->names.n; i++) {
        struct ddl_target t = find_target(c, s->drop, &s->names.items[i]);
        struct object schema = rights_schema(c->catalog, t.object.schema);

        if (t.found && s->drop != DROP_SCHEMA && rights_owns(c->catalog, role_of(c), &schema))
            c->authorized = true;
        else
            TRY(authorize_target(c, &t, &s->names.items[i], err));
    }
out:
    return st;
}

static enum status authorize_create_table(struct change *c, const struct create_table_stmt *s,
                                          struct err *err)
{
    if (authorize_create(c, &s->table, err) != ST_OK)
        return err_position(err, s->table.pos); /* PostgreSQL gives a position for tables only */
    for (size_t i = 0; i < s->n_likes; i++) {
        const struct qual_name *name = &s->likes[i].table;
        const struct object *o = names_find(c->catalog, temp_guard_lift(c->env->env->path), name);

        if (check_usage(c, name, err) != ST_OK ||
            (o != NULL && (o->table != NULL || o->view != NULL) &&
             rights_check(c->catalog, role_of(c), o, RIGHT_SELECT, err) != ST_OK))
            return err_position(err, name->pos);
    }
    return ST_OK;
}

static enum status authorize_create_view(struct change *c, const struct view_stmt *s,
                                         struct err *err)
{
    const struct object *old = s->replace ? ddl_view_to_replace(c, &s->name) : NULL;
    enum status st = authorize_create(c, &s->name, err);

    return st == ST_OK && old != NULL ? authorize_if(c, ddl_check_owner(c, old, err)) : st;
}

static enum status authorize_create_index(struct change *c, const struct create_index_stmt *s,
                                          struct err *err)
{
    enum status st = authorize_owner(c, DROP_TABLE, &s->table, err);

    return st == ST_OK ? check_create_beside(c, &s->table, err) : st;
}

static bool creates_relation(const struct column_def *column)
{
    enum sql_type type;
    bool creates = ddl_serial_type(&column->type, &type);

    for (size_t i = 0; i < column->n_constraints; i++) {
        enum column_constraint_kind kind = column->constraints[i].kind;

        creates |= kind == COLUMN_IDENTITY || kind == COLUMN_PRIMARY_KEY || kind == COLUMN_UNIQUE;
    }
    return creates;
}

/* What a sub-command needs besides ownership of the relation. */
static enum status check_alter_action(const struct change *c, const struct qual_name *table,
                                      const struct alter_action *x, struct err *err)
{
    switch (x->kind) {
    case ALTER_ADD_COLUMN:
        return creates_relation(x->column) ? check_create_beside(c, table, err) : ST_OK;
    case ALTER_ADD_CONSTRAINT: /* ddl_add_foreign_key() checks REFERENCES */
        return x->constraint.kind == TABLE_PRIMARY_KEY || x->constraint.kind == TABLE_UNIQUE ||
                       x->constraint.kind == TABLE_EXCLUDE
                   ? check_create_beside(c, table, err)
                   : ST_OK;
    case ALTER_ADD_IDENTITY:
    case ALTER_RENAME:
        return check_create_beside(c, table, err);
    case ALTER_DROP_COLUMN:
    case ALTER_DROP_CONSTRAINT:
    case ALTER_VALIDATE_CONSTRAINT:
    case ALTER_CONSTRAINT:
    case ALTER_SET_DEFAULT:
    case ALTER_DROP_DEFAULT:
    case ALTER_SET_NOT_NULL:
    case ALTER_DROP_NOT_NULL:
    case ALTER_DROP_EXPRESSION:
    case ALTER_SET_IDENTITY:
    case ALTER_DROP_IDENTITY:
    case ALTER_TYPE:
    case ALTER_SET_OPTIONS:
    case ALTER_ROW_SECURITY:
    case ALTER_TRIGGERS:
    case ALTER_USE_INDEX:
    case ALTER_REINDEX:
    case ALTER_ATTACH_PARTITION: /* ddl_attach_or_detach() checks the owner of the other table */
    case ALTER_DETACH_PARTITION:
    case ALTER_ATTACH_INDEX:
    case ALTER_RENAME_COLUMN:
    case ALTER_RENAME_CONSTRAINT:
        return ST_OK;
    }
    return deny(c->env->stmt, err);
}

static enum status authorize_alter_table(struct change *c, const struct alter_table_stmt *s,
                                         struct err *err)
{
    enum status st = authorize_owner(c, DROP_TABLE, &s->table, err);

    for (size_t i = 0; st == ST_OK && i < s->n_actions; i++)
        st = check_alter_action(c, &s->table, &s->actions[i], err);
    return st;
}

static enum status authorize_rename(struct change *c, const struct rename_stmt *s, struct err *err)
{
    uint32_t to = s->to_schema ? catalog_schema(c->catalog, s->to) : 0;
    enum status st = authorize_owner(c, s->kind, &s->name, err);

    if (st != ST_OK || !c->authorized)
        return st;
    if (s->kind == DROP_SCHEMA) /* the new name may be in the search path of others */
        return check_create_in_database(c, err);
    if (s->to_schema)
        return to == 0 ? ST_OK : ddl_check_create_in(c, role_of(c), to, err);
    if (s->column != NULL || !drop_kind_is_relation(s->kind))
        return ST_OK;
    return check_create_beside(c, &s->name, err);
}

static enum status authorize_placement(struct change *c, const struct placement_stmt *s,
                                       struct err *err)
{
    const struct placed_name *of = &s->of;
    struct object database;
    enum status st;

    if (of->kind != PLACED_DATABASE)
        return authorize_owner(c, DROP_TABLE, &of->name, err);
    st = ddl_find_database(c, of->name.name, &database, err);
    return st == ST_OK ? authorize_if(c, ddl_check_owner(c, &database, err)) : st;
}

/* ddl_change_rights() lets a role grant and revoke only what it has the grant option for. */
static enum status authorize_grant(struct change *c, const struct grant_stmt *s, struct err *err)
{
    enum status st = ST_OK;

    for (size_t i = 0; st == ST_OK && !s->defaults && i < s->objects.n; i++) {
        const struct qual_name *name = &s->objects.items[i];

        st = check_usage(c, s->in_schema ? &(struct qual_name){.schema = name->name} : name, err);
    }
    return authorize_if(c, st);
}

/* The binder checks the query. */
static enum status authorize_create_as(struct change *c, const struct create_as_stmt *s,
                                       struct err *err)
{
    return s->kind == CREATE_AS_REFRESH ? authorize_owner(c, DROP_MATVIEW, &s->name, err)
                                        : authorize_create(c, &s->name, err);
}

static enum status authorize_create_schema(struct change *c, const struct schema_stmt *s,
                                           struct err *err)
{
    (void)s;
    return authorize_if(c, check_create_in_database(c, err));
}

/* Each table is checked as it is emptied: CASCADE adds more. */
static enum status authorize_truncate(struct change *c, const struct truncate_stmt *s,
                                      struct err *err)
{
    return authorize_if(c, check_each_usage(c, &s->tables, err));
}

enum status ddl_check_rights(struct change *c, const struct stmt *stmt, struct err *err)
{
    switch ((int)stmt->kind) {
#define CREATES(name)                                             authorize_create(c, &(name), err)
#define OWNS(kind, name)                                          authorize_owner(c, kind, &(name), err)
#define CHECKED_BY(function)                                      function(c, n, err)
#define CHECKED_BY_RUNNER                                         authorize_if(c, ST_OK)
#define SCHEMA_CHANGE(kind, node, tag, has, subjects, check, run) STMT_CASE(kind, node, check)
#include "sql/parse/stmt_kinds.def"
    default:
        return deny(stmt, err);
    }
}

enum status ddl_check_authorized(const struct change *c, const struct stmt *t, struct err *err)
{
    return c->authorized || !c->changed ? ST_OK : deny(t, err);
}
