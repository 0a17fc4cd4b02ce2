#include "sql/catalog/last_catalog.h"

/* Bisects the versions. Every other step tries the one just before the earliest that lacks the
 * relation, because the search ends only there. */
enum status last_catalog_find(struct last_catalog_search s, struct catalog **out, struct err *err)
{
    enum status st = ST_OK;

    *out = NULL;
    for (bool is_last = true; s.has < s.lacks; is_last = !is_last) {
        tstamp t = is_last ? s.lacks - 1 : s.has + (s.lacks - s.has) / 2;
        struct catalog *c;

        TRY(catalog_cache_as_of(s.cache, t, &s.how, &c, err));
        if (catalog_object_by_id(c, s.relation) == NULL) {
            s.lacks = c->version;
        } else if (t == s.lacks - 1) {
            *out = c;
            break;
        } else {
            s.has = t;
        }
        catalog_unref(c);
    }
out:
    return st;
}

struct catalog *last_catalogs_get(const struct last_catalogs *found, uint32_t relation)
{
    for (size_t i = 0; i < found->n; i++)
        if (found->items[i].relation == relation)
            return found->items[i].catalog;
    return NULL;
}

void last_catalogs_clear(struct last_catalogs *found)
{
    for (size_t i = 0; i < found->n; i++)
        catalog_unref(found->items[i].catalog);
    ARRAY_FINI(found);
    *found = (struct last_catalogs){0};
}
