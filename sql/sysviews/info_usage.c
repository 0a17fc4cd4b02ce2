/*
 * The views of information_schema that relate one object to another. As in PostgreSQL, each shows
 * only what the current role owns, holds or has granted.
 */
#include "sql/catalog/function.h"
#include "sql/catalog/matview.h"
#include "sql/catalog/rights.h"
#include "sql/catalog/roles.h"
#include "sql/catalog/table_job.h"
#include "sql/sysviews/info_visible.h"
#include "sql/sysviews/pg_int.h"

/* clang-format off */
#define APPLICABLE_ROLES(C)                                                                       \
    C(ar, grantee, NAME) C(ar, role_name, NAME) C(ar, is_grantable, VARCHAR)

#define CONSTRAINT_TABLE_USAGE(C)                                                                 \
    C(ctu, table_catalog, NAME) C(ctu, table_schema, NAME) C(ctu, table_name, NAME)               \
    C(ctu, constraint_catalog, NAME) C(ctu, constraint_schema, NAME) C(ctu, constraint_name, NAME)

#define DOMAIN_CONSTRAINTS(C)                                                                     \
    C(dc, constraint_catalog, NAME) C(dc, constraint_schema, NAME) C(dc, constraint_name, NAME)   \
    C(dc, domain_catalog, NAME) C(dc, domain_schema, NAME) C(dc, domain_name, NAME)               \
    C(dc, is_deferrable, VARCHAR) C(dc, initially_deferred, VARCHAR)

#define ROUTINE_PRIVILEGES(C)                                                                     \
    C(rp, grantor, NAME) C(rp, grantee, NAME) C(rp, specific_catalog, NAME)                       \
    C(rp, specific_schema, NAME) C(rp, specific_name, NAME) C(rp, routine_catalog, NAME)          \
    C(rp, routine_schema, NAME) C(rp, routine_name, NAME) C(rp, privilege_type, VARCHAR)          \
    C(rp, is_grantable, VARCHAR)

#define VIEW_COLUMN_USAGE(C)                                                                      \
    C(vcu, view_catalog, NAME) C(vcu, view_schema, NAME) C(vcu, view_name, NAME)                  \
    C(vcu, table_catalog, NAME) C(vcu, table_schema, NAME) C(vcu, table_name, NAME)               \
    C(vcu, column_name, NAME)
/* clang-format on */

PG_TABLE(applicable_roles, APPLICABLE_ROLES);
PG_TABLE(constraint_table_usage, CONSTRAINT_TABLE_USAGE);
PG_TABLE(domain_constraints, DOMAIN_CONSTRAINTS);
PG_TABLE(routine_privileges, ROUTINE_PRIVILEGES);
PG_TABLE(view_column_usage, VIEW_COLUMN_USAGE);

static bool is_enabled(const struct virtual_source *from, uint32_t role)
{
    const struct func_user *user = from->env->user;

    return user == NULL || user->superuser || roles_has_rights_of(from->catalog, user->role, role);
}

/* Fills three adjacent cells: catalog, schema and name. */
static void put_names(const struct virtual_source *from, struct datum *cells, uint32_t schema,
                      const char *name)
{
    pg_put_text(&cells[0], from->env->database);
    pg_put_text(&cells[1], catalog_schema_name(from->catalog, schema));
    pg_put_text(&cells[2], name);
}

static void put_membership(const struct virtual_source *from, struct virtual_rows *out,
                           uint32_t member, uint32_t role, bool admin)
{
    struct datum *row;

    if (!is_enabled(from, member))
        return;
    row = PG_ROW(out, applicable_roles);
    info_put_role(from, out, &row[pg_ar_grantee], member);
    info_put_role(from, out, &row[pg_ar_role_name], role);
    pg_put_text(&row[pg_ar_is_grantable], admin ? "YES" : "NO");
}

static enum status fill_applicable_roles(const struct virtual_source *from,
                                         struct virtual_rows *out, struct err *err)
{
    const struct object *o;

    (void)err;
    put_membership(from, out, rights_database(from->catalog).owner, ROLES_DATABASE_OWNER_ID, false);
    for (size_t at = 0; (o = roles_next(from->catalog, &at)) != NULL;) {
        for (size_t i = 0; i < o->role->n_of; i++)
            put_membership(from, out, o->id, o->role->of[i].role, o->role->of[i].admin);
    }
    return ST_OK;
}

static void put_table_usage(const struct virtual_source *from, struct virtual_rows *out,
                            const struct object *used, uint32_t schema, const char *constraint)
{
    struct datum *row;

    if (used == NULL || !is_enabled(from, used->owner))
        return;
    row = PG_ROW(out, constraint_table_usage);
    put_names(from, &row[pg_ctu_table_catalog], used->schema, used->name);
    put_names(from, &row[pg_ctu_constraint_catalog], schema, constraint);
}

static enum status fill_constraint_table_usage(const struct virtual_source *from,
                                               struct virtual_rows *out, struct err *err)
{
    (void)err;
    for (size_t at = 0; at < scope_n_objects(from); at++) {
        const struct object *o = scope_object(from, at);
        const struct table *t = o->table;

        if (t == NULL || object_is_matview(o))
            continue;
        for (size_t i = pg_first_index(t); i < t->n_indexes; i++) {
            if ((t->indexes[i].constraint && t->indexes[i].exclusion == NULL) ||
                &t->indexes[i] == table_primary_key(t))
                put_table_usage(from, out, o, o->schema, t->indexes[i].name);
        }
        for (size_t i = 0; i < t->n_constraints; i++) {
            const struct constraint *k = &t->constraints[i];

            if (k->kind == CONSTRAINT_FOREIGN_KEY && !constraint_is_tentative(k))
                put_table_usage(from, out, catalog_object_by_id(from->catalog, k->foreign->parent),
                                o->schema, k->name);
        }
    }
    return ST_OK;
}

static bool may_use(const struct virtual_source *from, const struct object *type)
{
    return is_enabled(from, type->owner) ||
           rights_check(from->catalog, from->env->user->role, type, RIGHT_USAGE, NULL) == ST_OK;
}

static enum status fill_domain_constraints(const struct virtual_source *from,
                                           struct virtual_rows *out, struct err *err)
{
    (void)err;
    for (size_t at = 0; at < scope_n_objects(from); at++) {
        const struct object *o = scope_object(from, at);

        if (o->domain == NULL || !may_use(from, o))
            continue;
        for (size_t i = 0; i < o->domain->n_checks; i++) {
            struct datum *row = PG_ROW(out, domain_constraints);

            put_names(from, &row[pg_dc_constraint_catalog], o->schema, o->domain->checks[i].name);
            put_names(from, &row[pg_dc_domain_catalog], o->schema, o->name);
            pg_put_text(&row[pg_dc_is_deferrable], "NO");
            pg_put_text(&row[pg_dc_initially_deferred], "NO");
        }
    }
    return ST_OK;
}

static void put_routine_grant(const struct virtual_source *from, struct virtual_rows *out,
                              const struct object *o, const struct acl_item *a)
{
    bool to_public = a->grantee == ACL_PUBLIC;
    bool owns = !to_public && roles_has_rights_of(from->catalog, a->grantee, o->owner);
    struct datum *row;

    if (a->rights == 0 ||
        !(to_public || is_enabled(from, a->grantee) || is_enabled(from, a->grantor)))
        return;
    row = PG_ROW(out, routine_privileges);
    info_put_role(from, out, &row[pg_rp_grantor], a->grantor);
    info_put_role(from, out, &row[pg_rp_grantee], a->grantee);
    put_names(from, &row[pg_rp_specific_catalog], o->schema,
              arena_printf(out->mem, "%s_%u", o->name, pg_oid(o->id)));
    put_names(from, &row[pg_rp_routine_catalog], o->schema, o->name);
    pg_put_text(&row[pg_rp_privilege_type], "EXECUTE");
    pg_put_text(&row[pg_rp_is_grantable], owns || a->options != 0 ? "YES" : "NO");
}

/* Like information_schema.routines, it lists the users' functions and procedures. */
static enum status fill_routine_privileges(const struct virtual_source *from,
                                           struct virtual_rows *out, struct err *err)
{
    (void)err;
    for (size_t at = 0; at < scope_n_objects(from); at++) {
        const struct object *o = scope_object(from, at);
        struct acl_item room[RIGHTS_DEFAULT_MAX];
        struct acl list = o->function != NULL ? rights_list(o, room) : (struct acl){0};

        for (size_t i = 0; i < list.n; i++)
            put_routine_grant(from, out, o, &list.items[i]);
    }
    return ST_OK;
}

static bool needs_column(const struct view_need *need, uint32_t id)
{
    for (size_t i = 0; i < need->n_columns; i++) {
        if (need->columns[i] == id)
            return true;
    }
    return false;
}

static void put_column_usage(const struct virtual_source *from, struct virtual_rows *out,
                             const struct object *view, const struct view_need *need)
{
    const struct object *used = catalog_object_by_id(from->catalog, need->object);
    const struct column *columns;
    size_t n;

    if (used == NULL || (used->table == NULL && used->view == NULL) || object_is_matview(used) ||
        !is_enabled(from, used->owner))
        return;
    columns = object_columns(used, &n);
    for (uint32_t i = 0; i < n; i++) {
        struct datum *row;

        if (columns[i].hidden || !needs_column(need, used->table != NULL ? columns[i].id : i + 1))
            continue;
        row = PG_ROW(out, view_column_usage);
        put_names(from, &row[pg_vcu_view_catalog], view->schema, view->name);
        put_names(from, &row[pg_vcu_table_catalog], used->schema, used->name);
        pg_put_text(&row[pg_vcu_column_name], columns[i].name);
    }
}

static enum status fill_view_column_usage(const struct virtual_source *from,
                                          struct virtual_rows *out, struct err *err)
{
    (void)err;
    for (size_t at = 0; at < scope_n_objects(from); at++) {
        const struct object *o = scope_object(from, at);

        for (size_t i = 0; o->view != NULL && !object_is_matview(o) && i < o->view->n_needs; i++)
            put_column_usage(from, out, o, &o->view->needs[i]);
    }
    return ST_OK;
}

#define ENTRY(number, name) \
    PG_ENTRY_IN(number, 'v', "information_schema", #name, name##_columns, fill_##name, 0)
static const struct pg_table tables[] = {
    ENTRY(13021, applicable_roles),   ENTRY(13022, constraint_table_usage),
    ENTRY(13023, domain_constraints), ENTRY(13024, routine_privileges),
    ENTRY(13025, view_column_usage),
};
const struct pg_tables info_usage = {tables, sizeof tables / sizeof tables[0]};
