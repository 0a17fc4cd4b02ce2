/*
 * later_indexes.h - the table option by which a script keeps ATTACH PARTITION from giving a
 * partition some indexes of its parent.
 *
 * A partition may lack an index ON ONLY its parent, and its rows may violate that. If the script
 * creates such an index before it attaches the table, it names the index in this option. The option
 * is kept among the declared ones, and ATTACH PARTITION removes it. Pure functions.
 */
#ifndef MRD_SQL_CATALOG_LATER_INDEXES_H
#define MRD_SQL_CATALOG_LATER_INDEXES_H

#include "sql/catalog/catalog.h"

#define OPTION_LATER_INDEXES "attach_without_indexes"

/* Returns the option's value `list`, which may be NULL, with one more index. */
const char *later_indexes_add(const char *list, const struct index *of_parent, struct arena *mem);
/* Returns the table's value of the option, or NULL. */
const char *later_indexes_of(const struct table *t);
/* `list` may be NULL. */
bool later_indexes_have(const char *list, const struct index *of_parent, struct arena *mem);

#endif
