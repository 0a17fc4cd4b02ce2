/* Who may change the schema: what belongs to one is changed and dropped by oneself, and made where that is allowed. */
#include "sql/catalog/names.h"
#include "sql/catalog/rights.h"
#include "sql/ddl/ddl_int.h"

static uint32_t role_of(const struct change *c)
{
    return c->env->env->user->role;
}

/* Jobs and superusers; and temporary objects are nobody else's business. */
bool ddl_is_free(const struct change *c)
{
    return c->env->temp_id != NULL || c->env->env == NULL || c->env->env->user == NULL ||
           roles_is_superuser(c->catalog, role_of(c));
}

enum status ddl_check_owner(const struct change *c, const struct object *o, struct err *err)
{
    if (rights_owns(c->catalog, role_of(c), o))
        return ST_OK;
    return err_set(err, ST_REJECT, SQLSTATE_INSUFFICIENT_PRIVILEGE, "must be owner of %s %s",
                   object_kind_name(o->kind), o->name);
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

static enum status check_create(const struct change *c, const struct qual_name *name,
                                struct err *err)
{
    uint32_t id = name->schema != NULL ? catalog_schema(c->catalog, name->schema)
                                       : names_creation_schema(c->catalog, c->env->env->path);
    struct object schema = rights_schema(c->catalog, id);

    return id == 0 ? ST_OK : rights_check(c->catalog, role_of(c), &schema, RIGHT_CREATE, err);
}

/* PostgreSQL names the place for tables alone. */
static enum status check_create_table(const struct change *c, const struct qual_name *name,
                                      struct err *err)
{
    return check_create(c, name, err) == ST_OK ? ST_OK : err_position(err, name->pos);
}

static enum status check_schema(const struct change *c, const char *name, struct err *err)
{
    uint32_t id = catalog_schema(c->catalog, name);
    struct object o = rights_schema(c->catalog, id);

    return id == 0 ? ST_OK : ddl_check_owner(c, &o, err);
}

/* Of a relation, an index, a type or a schema. For DROP its schema's owner is as good. */
static enum status check_named(const struct change *c, enum drop_kind kind,
                               const struct qual_name *name, bool drop, struct err *err)
{
    const struct search_path *path = c->env->env->path;
    const struct index *ix;
    const struct table *t = NULL;
    const struct object *o;
    struct object schema, table;

    if (kind == DROP_SCHEMA)
        return check_schema(c, name->name, err);
    if (names_check_usage(c->catalog, path, name->schema, err) != ST_OK)
        return ST_REJECT;
    o = kind == DROP_TYPE || kind == DROP_DOMAIN ? names_find_type(c->catalog, path, name)
                                                 : ddl_find(c, name);
    if (o == NULL)
        t = names_find_index(c->named, path, name, &ix);
    if (t != NULL) {
        table = object_of_table(t);
        o = &table;
    }
    if (o == NULL)
        return ST_OK;
    schema = rights_schema(c->catalog, o->schema);
    if (drop && rights_owns(c->catalog, role_of(c), &schema))
        return ST_OK;
    if (t == NULL || rights_owns(c->catalog, role_of(c), o))
        return ddl_check_owner(c, o, err);
    return err_set(err, ST_REJECT, SQLSTATE_INSUFFICIENT_PRIVILEGE, "must be owner of index %s",
                   name->name);
}

static enum status check_drop(const struct change *c, const struct drop_stmt *s, struct err *err)
{
    enum status st = ST_OK;

    for (size_t i = 0; st == ST_OK && i < s->names.n; i++)
        st = check_named(c, s->drop, &s->names.items[i], true, err);
    return st;
}

static enum status check_new_schema(const struct change *c, struct err *err)
{
    struct object database = rights_database(c->catalog);

    return rights_check(c->catalog, role_of(c), &database, RIGHT_CREATE, err);
}

static enum status check_view(const struct change *c, const struct view_stmt *s, struct err *err)
{
    enum status st = check_create(c, &s->name, err);

    return st == ST_OK && s->replace ? check_named(c, DROP_VIEW, &s->name, false, err) : st;
}

static enum status check_rename(const struct change *c, const struct rename_stmt *s,
                                struct err *err)
{
    enum status st = check_named(c, s->kind, &s->name, false, err);

    if (st == ST_OK && s->kind == DROP_SCHEMA) /* the name may be in the path of others */
        return check_new_schema(c, err);
    return st == ST_OK && s->to_schema
               ? check_create(c, &(struct qual_name){.schema = s->to, .name = s->name.name}, err)
               : st;
}

static enum status check_placement(const struct change *c, const struct placed_name *of,
                                   struct err *err)
{
    struct object database = rights_database(c->catalog);

    return of->kind == PLACED_DATABASE
               ? ddl_check_owner(c, &database, err)
               : check_named(c, of->kind == PLACED_INDEX ? DROP_INDEX : DROP_TABLE, &of->name,
                             false, err);
}

enum status ddl_check_rights(struct change *c, const struct stmt *t, struct err *err)
{
    switch ((int)t->kind) {
    case STMT_CREATE_TABLE:
        return check_create_table(c, &t->create_table->table, err);
    case STMT_CREATE_TABLE_AS:
        return check_create(c, &t->create_as->name, err);
    case STMT_CREATE_SEQUENCE:
        return check_create(c, &t->sequence->name, err);
    case STMT_CREATE_TYPE:
        return check_create(c, &t->type->name, err);
    case STMT_CREATE_VIEW:
        return check_view(c, t->view, err);
    case STMT_CREATE_SCHEMA:
        return check_new_schema(c, err);
    case STMT_CREATE_INDEX:
        return check_named(c, DROP_TABLE, &t->create_index->table, false, err);
    case STMT_ALTER_TABLE:
        return check_named(c, DROP_TABLE, &t->alter_table->table, false, err);
    case STMT_ALTER_SEQUENCE:
        return check_named(c, DROP_SEQUENCE, &t->sequence->name, false, err);
    case STMT_ALTER_TYPE:
        return check_named(c, DROP_TYPE, &t->type->name, false, err);
    case STMT_RENAME:
        return check_rename(c, t->rename, err);
    case STMT_OWNER:
        return check_named(c, t->owner->kind, &t->owner->name, false, err);
    case STMT_COMMENT:
        return check_named(c, t->comment->kind, &t->comment->name, false, err);
    case STMT_PLACEMENT:
        return check_placement(c, &t->placement->of, err);
    case STMT_DROP:
        return check_drop(c, t->drop, err);
    default: /* roles and rights have rules of their own; others are no schema changes */
        return ST_OK;
    }
}
