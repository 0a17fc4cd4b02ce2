/*
 * last_catalog.h - the last catalog that had a relation which is dropped.
 *
 * Its privileges and policies decide who may still read the relation's past.
 */
#ifndef MRD_SQL_CATALOG_LAST_CATALOG_H
#define MRD_SQL_CATALOG_LAST_CATALOG_H

#include "base/array.h"
#include "sql/catalog/catalog.h"

struct last_catalog_search {
    struct catalog_cache *cache;
    struct txn_patience how;
    uint32_t relation;
    tstamp has, lacks; /* the relation was dropped after the first time, and by the second */
};

struct last_catalog {
    uint32_t relation;
    struct catalog *catalog; /* a reference */
};

/* Results of earlier searches. */
struct last_catalogs {
    ARRAY_OF(struct last_catalog)
};

/* Returns a reference to the catalog of all databases, or NULL if none in that time had it. */
enum status last_catalog_find(struct last_catalog_search search, struct catalog **out,
                              struct err *err) MRD_CHECKED;

/* Returns NULL if the relation has no entry. */
struct catalog *last_catalogs_get(const struct last_catalogs *found, uint32_t relation);
/* Leaves an empty list. */
void last_catalogs_clear(struct last_catalogs *found);

#endif
