/* pg_policy, pg_policies, and a policy as CREATE POLICY. */
#include <stdlib.h>

#include "base/text.h"
#include "sql/catalog/names.h"
#include "sql/catalog/policy.h"
#include "sql/catalog/roles.h"
#include "sql/catalog/shared_names.h"
#include "sql/parse/deparse.h"
#include "sql/sysviews/pg_int.h"
#include "sql/types/array.h"

/* Returns NULL if the policy does not have the condition. */
static const char *condition_text(const struct pg_text_source *from, const struct object *o,
                                  const struct view_def *condition)
{
    return condition == NULL ? NULL
                             : pg_policy_condition_text(
                                   from, catalog_table_by_id(from->catalog, o->schema), condition);
}

static const char *role_name(const struct pg_text_source *from, uint32_t id)
{
    const char *name = id == ACL_PUBLIC
                           ? "public"
                           : shared_role_shown(from->catalog, from->env->user, id, from->mem);

    return name != NULL ? name : "";
}

const char *pg_policy_text(const struct pg_text_source *from, const struct object *o)
{
    const struct row_policy *p = o->policy;
    const struct object *table = catalog_object_by_id(from->catalog, o->schema);
    struct buf out = {0};

    buf_printf(&out, "CREATE POLICY ");
    deparse_ident(&out, row_policy_name(o));
    buf_printf(&out, " ON %s%s", names_show_full(from->catalog, table, from->mem),
               p->restrictive ? " AS RESTRICTIVE" : "");
    if (p->command != POLICY_FOR_ALL)
        buf_printf(&out, " FOR %s", policy_command_name(p->command));
    for (size_t i = 0; i < p->n_roles && p->roles[i] != ACL_PUBLIC; i++) {
        buf_printf(&out, "%s", i == 0 ? " TO " : ", ");
        deparse_ident(&out, role_name(from, p->roles[i]));
    }
    if (p->using != NULL)
        buf_printf(&out, " USING (%s)", condition_text(from, o, p->using));
    if (p->check != NULL)
        buf_printf(&out, " WITH CHECK (%s)", condition_text(from, o, p->check));
    return buf_finish(&out, from->mem);
}

PG_TABLE(policy, PG_POLICY);

static void put_policy(const struct pg_text_source *from, struct virtual_rows *out,
                       const struct object *o)
{
    const struct row_policy *p = o->policy;
    int64_t *roles = arena_alloc(out->mem, p->n_roles * sizeof *roles);
    struct datum *row = PG_ROW(out, policy);

    for (size_t i = 0; i < p->n_roles; i++)
        roles[i] = pg_role_oid(p->roles[i]);
    row[pg_policy_oid].i = pg_oid(o->id);
    row[pg_policy_polname].s = bytes_str(row_policy_name(o));
    row[pg_policy_polrelid].i = pg_oid(o->schema);
    row[pg_policy_polcmd].s = pg_letter(out->mem, (char)p->command);
    row[pg_policy_polpermissive].b = !p->restrictive;
    pg_put_numbers(&row[pg_policy_polroles], roles, p->n_roles, out->mem);
    pg_put_text(&row[pg_policy_polqual], condition_text(from, o, p->using));
    pg_put_text(&row[pg_policy_polwithcheck], condition_text(from, o, p->check));
}

static enum status fill_policy(const struct virtual_source *from, struct virtual_rows *out,
                               struct err *err)
{
    struct pg_text_source source = {from->catalog, from->env, out->mem, false};

    (void)err;
    for (size_t i = 0; i < from->catalog->n_objects; i++) {
        const struct object *o = &from->catalog->objects[i];

        if (o->policy != NULL && pg_wants(from, pg_oid(o->schema)))
            put_policy(&source, out, o);
    }
    return ST_OK;
}

PG_TABLE(policies, PG_POLICIES);

static int compare_names(const void *a, const void *b)
{
    return strcmp(*(const char *const *)a, *(const char *const *)b);
}

static void put_role_names(const struct pg_text_source *from, const struct row_policy *p,
                           struct datum *cell)
{
    const char **names = arena_alloc(from->mem, p->n_roles * sizeof *names);
    struct array_shape shape = array_shape_of(p->n_roles);
    struct buf items = {0};

    for (size_t i = 0; i < p->n_roles; i++)
        names[i] = role_name(from, p->roles[i]);
    qsort(names, p->n_roles, sizeof *names, compare_names);
    for (size_t i = 0; i < p->n_roles; i++)
        array_put(&items, &(struct datum){.type = TYPE_NAME, .s = bytes_str(names[i])});
    if (array_make(cell->type, &shape, &items, NULL, from->mem, cell, NULL) != ST_OK)
        cell->null = true;
    buf_fini(&items);
}

static void put_shown(const struct pg_text_source *from, struct virtual_rows *out,
                      const struct object *o)
{
    const struct row_policy *p = o->policy;
    const struct table *t = catalog_table_by_id(from->catalog, o->schema);
    struct datum *row = PG_ROW(out, policies);

    pg_put_text(&row[pg_policies_schemaname], t->schema_name);
    pg_put_text(&row[pg_policies_tablename], t->name);
    pg_put_text(&row[pg_policies_policyname], row_policy_name(o));
    pg_put_text(&row[pg_policies_permissive], p->restrictive ? "RESTRICTIVE" : "PERMISSIVE");
    put_role_names(from, p, &row[pg_policies_roles]);
    pg_put_text(&row[pg_policies_cmd], policy_command_name(p->command));
    pg_put_text(&row[pg_policies_qual], condition_text(from, o, p->using));
    pg_put_text(&row[pg_policies_with_check], condition_text(from, o, p->check));
}

static enum status fill_policies(const struct virtual_source *from, struct virtual_rows *out,
                                 struct err *err)
{
    struct pg_text_source source = {from->catalog, from->env, out->mem, false};

    (void)err;
    for (size_t i = 0; i < from->catalog->n_objects; i++) {
        if (from->catalog->objects[i].policy != NULL)
            put_shown(&source, out, &from->catalog->objects[i]);
    }
    return ST_OK;
}

static const struct pg_table tables[] = {
    PG_ENTRY_ABOUT(PG_OID_POLICY, 'r', policy, fill_policy, 1 + pg_policy_polrelid),
    PG_ENTRY(12018, 'v', policies, fill_policies),
};
const struct pg_tables pg_row_policies = {tables, sizeof tables / sizeof tables[0]};
