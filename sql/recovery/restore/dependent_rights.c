/* Which dependents a role that is no superuser may bring back. */
#include "sql/catalog/rights.h"
#include "sql/recovery/restore/dependents.h"

struct catalogs {
    const struct restore_spec *r;
    const struct catalog *then, *now;
    struct arena *mem;
};

static bool may_create(const struct catalogs *s, const struct object *o)
{
    const unsigned needed = RIGHT_CREATE | RIGHT_USAGE;
    uint32_t id = catalog_schema(s->now, catalog_schema_name(s->then, o->schema));
    const struct object schema = rights_schema(s->now, id);

    return (rights_held(s->now, s->r->role, &schema, false) & needed) == needed;
}

static bool may_name(const struct catalogs *s, const struct object *today)
{
    const struct object schema = rights_schema(s->now, today->schema);

    return (rights_held(s->now, s->r->role, &schema, false) & RIGHT_USAGE) != 0;
}

/* A foreign key may point to a table that is not restored, such as one above a partition. */
static bool may_reference(const struct catalogs *s, const struct dependent *d)
{
    const struct table *t = d->kind == DEPENDENT_CONSTRAINT ? d->object->table : NULL;
    const struct foreign_key *key = t != NULL ? t->constraints[d->at].foreign : NULL;
    const struct object *parent;

    if (key == NULL || restore_spec_has(s->r, key->parent))
        return true;
    parent = restore_namesake(s->then, catalog_object_by_id(s->then, key->parent), s->now, s->mem);
    return parent == NULL ||
           (may_name(s, parent) &&
            (rights_held(s->now, s->r->role, parent, false) & RIGHT_REFERENCES) != 0);
}

/* RT10. Only a superuser may add a schema to a publication. */
bool dependent_is_allowed(const struct dependent *d, const struct restore_spec *r,
                          const struct catalog *then, const struct catalog *now, struct arena *mem)
{
    const struct catalogs s = {r, then, now, mem};
    uint32_t role = r->role;

    return role == 0 ||
           (rights_owns(now, role, d->object) &&
            (d->now == NULL || rights_owns(now, role, d->now)) &&
            (d->kind != DEPENDENT_MEMBERSHIP || d->item->table != NULL) &&
            (d->kind == DEPENDENT_MEMBERSHIP || d->now == NULL || may_name(&s, d->now)) &&
            (d->kind != DEPENDENT_OBJECT || may_create(&s, d->object)) && may_reference(&s, d));
}
