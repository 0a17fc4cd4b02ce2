/*
 * dump_own_rows.h - the parts of a table or domain that mix a restored type with the original.
 *
 * A copy of a table has a row type of its own, and a copy of a schema has types of its own. The
 * functions, domains and tables that are not copied keep the originals. So a copy can have such a
 * part only if they are copied too. Pure functions.
 */
#ifndef MRD_SQL_RECOVERY_DUMP_OWN_ROWS_H
#define MRD_SQL_RECOVERY_DUMP_OWN_ROWS_H

#include "sql/bind/refs.h"

struct copied_objects {
    const struct catalog *catalog;
    bool (*includes)(const void *arg, uint32_t id);
    const void *arg;
};

/* `r` is a reference of a table or domain. If it names a function or domain that takes or returns
 * the original of a copied type, or a row type that holds it, returns that type's id; else 0. */
uint32_t dump_mixed_type(const struct copied_objects *all, const struct object *of,
                         const struct ref *r);
/* Does the key compare a copied type with the original, in a table that is not copied? */
bool dump_key_mixes_types(const struct copied_objects *all, const struct foreign_key *key);

#endif
