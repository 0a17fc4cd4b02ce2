/*
 * domain_base.h - the type that a domain was declared with. Thread: any; pure functions.
 */
#ifndef MRD_SQL_CATALOG_DOMAIN_BASE_H
#define MRD_SQL_CATALOG_DOMAIN_BASE_H

#include "sql/catalog/catalog.h"

/* Is it a domain over an array of the domain `over`? There are no arrays of arrays, so the base
 * types tell. */
static inline bool domain_is_over_items(const struct catalog *c, const struct domain *d)
{
    const struct object *over = d->over != 0 ? catalog_object_by_id(c, d->over) : NULL;

    return over != NULL && type_is_array(d->base) && !type_is_array(over->domain->base);
}

/* Would CREATE DOMAIN copy a default from the domain below? */
static inline bool domain_inherits_default(const struct catalog *c, const struct domain *d)
{
    const struct object *over = d->over != 0 ? catalog_object_by_id(c, d->over) : NULL;

    return over != NULL && over->domain->default_sql != NULL && !domain_is_over_items(c, d);
}

static inline enum sql_type domain_declared_base(const struct catalog *c, const struct domain *d)
{
    return column_declared_type(&(struct column){
        .type = d->base, .domain = d->over, .domain_items = domain_is_over_items(c, d)});
}

#endif
