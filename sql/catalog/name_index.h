/*
 * name_index.h - finds objects by their own names, or by those of their indexes and constraints,
 * in all schemas.
 *
 * A snapshot is searched linearly at first. Its index is built once the searches have cost about as
 * much as building it, so a series of schema changes does not pay for an index of each version.
 *
 * Threads: any.
 */
#ifndef MRD_SQL_CATALOG_NAME_INDEX_H
#define MRD_SQL_CATALOG_NAME_INDEX_H

#include <stdatomic.h>

#include "sql/catalog/catalog.h"

/* A name, and the object that has it or has a part with it. */
struct named {
    const char *name;
    const struct object *object;
    bool is_part;
};

/* One for each snapshot. Zeroed memory is an index that has not been built. */
struct name_index {
    _Atomic(struct sorted_names *) sorted;
    _Atomic unsigned n_searches; /* linear ones */
};
void name_index_fini(struct name_index *index);
/* Returns the index of a snapshot; defined in catalog.c. */
struct name_index *catalog_name_index(const struct catalog *c);

/* Calls fn for each name that is `text`, or that starts with it. The lookups are not watched. */
enum name_match { NAME_EQUALS, NAME_STARTS };
void catalog_each_named(const struct catalog *c, enum name_match match, struct bytes text,
                        void (*fn)(void *arg, const struct named *n), void *arg);
/* Returns the schema's first table by name, other than `except_id`, that `has` an index or a
 * constraint of this name; or NULL. */
const struct table *catalog_table_with(const struct catalog *c, uint32_t schema, const char *name,
                                       bool (*has)(const struct table *t, const char *name),
                                       uint32_t except_id);
bool table_has_index(const struct table *t, const char *name);

#endif
