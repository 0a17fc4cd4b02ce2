#include "sql/bind/load_usage.h"

#include "sql/bind/refs.h"
#include "sql/catalog/dump_options.h"
#include "sql/catalog/function.h"
#include "sql/catalog/rights.h"
#include "sql/catalog/roles.h"
#include "sql/catalog/uses.h"
#include "sql/expr/author.h"

static enum status check_usage(const struct catalog *c, uint32_t role, uint32_t schema,
                               struct err *err)
{
    const struct object o = rights_schema(c, schema);

    return roles_is_superuser(c, role) ? ST_OK : rights_check(c, role, &o, RIGHT_USAGE, err);
}

bool load_lends_schema(const struct catalog *c, const struct func_env *env, uint32_t schema)
{
    uint32_t lender = acting_lender(env);

    return lender != 0 && lender != env->user->role &&
           check_usage(c, lender, schema, NULL) == ST_OK;
}

/* Does it reach a SECURITY DEFINER function or a sequence? Stored expressions name those by id,
 * without a check of USAGE. A quoted body needs no search here, because each of its names is
 * checked when it is bound. */
static bool leads_to_closed(const struct catalog *c, const struct object *from)
{
    struct uses found = {.lists = true};
    bool leads = false;

    uses_add(&found, from->id);
    for (size_t i = 0; !leads && i < found.n; i++) {
        const struct object *o = catalog_object_by_id(c, (uint32_t)found.rows[i]);
        const struct refs all = o != NULL ? refs_of(c, o) : (struct refs){0};

        leads = o != NULL && (o->sequence != NULL ||
                              (o->function != NULL && o->function->options.definer == 't'));
        for (size_t k = 0; k < all.n; k++) {
            const struct ref *r = &all.items[k];

            /* A type runs only checks, and a row type only those of its columns' domains. */
            if (r->id != 0 && (o->table == NULL || r->part == PART_COLUMN) &&
                (o->domain == NULL || r->part != PART_DEFAULT))
                uses_add(&found, r->id);
        }
    }
    uses_fini(&found);
    return leads;
}

bool load_lends_object(const struct catalog *c, const struct func_env *env, const struct object *o)
{
    return load_lends_schema(c, env, o->schema) && !leads_to_closed(c, o);
}

enum status load_check_type(const struct catalog *c, const struct func_env *env,
                            const struct object *o, struct err *err)
{
    if (o == NULL || catalog_is_temp(o->id) || !load_lends_schema(c, env, o->schema) ||
        !leads_to_closed(c, o))
        return ST_OK;
    return check_usage(c, env->user->role, o->schema, err);
}

static bool computes_with_code(const struct catalog *c, const struct table *t, struct arena *mem)
{
    const struct object own = object_of_table(t);
    const struct refs all = refs_derive(c, &own, mem);

    for (size_t i = 0; i < all.n; i++) {
        const struct ref *r = &all.items[i];

        if ((r->part == PART_INDEX || r->part == PART_GENERATED) &&
            refs_run_code(c, (struct refs){r, 1}))
            return true;
    }
    return false;
}

static bool has_ordinary_authors(const struct catalog *c)
{
    for (const struct object *o = c->objects; o < c->objects + c->n_objects; o++) {
        if ((o->function != NULL || o->domain != NULL) && o->owner != 0 &&
            !roles_is_superuser(c, o->owner))
            return true;
    }
    return false;
}

uint32_t load_lender_for_build(const struct catalog *c, const struct func_env *env,
                               const struct table *t, struct arena *mem)
{
    uint32_t lender = acting_lender(env);
    const struct func_user owner = roles_owner_of(c, t, NULL);
    /* A superuser's table runs code as its authors, who have at least the privileges of PUBLIC. */
    uint32_t role = owner.superuser ? ROLES_UNOWNED_ID : owner.role;

    if (lender == 0 || !table_has_computed(t) || !computes_with_code(c, t, mem) ||
        (owner.superuser && !has_ordinary_authors(c)))
        return 0;
    for (const struct object *o = c->objects; o < c->objects + c->n_objects; o++) {
        if ((o->function != NULL || object_is_type(o)) &&
            !is_staging_name(catalog_schema_name(c, o->schema)) &&
            check_usage(c, role, o->schema, NULL) != ST_OK &&
            check_usage(c, lender, o->schema, NULL) == ST_OK)
            return lender;
    }
    return 0;
}
