/*
 * oid_mapping.h - translates values of regclass and the other alias types during a restore.
 *
 * Restored objects get new OIDs. Like a literal in a restored definition, a value names the
 * restored object if there is one. Otherwise it keeps naming its object, or names today's object of
 * that name. Thread: any; pure functions.
 */
#ifndef MRD_SQL_RECOVERY_RESTORE_OID_MAPPING_H
#define MRD_SQL_RECOVERY_RESTORE_OID_MAPPING_H

#include "sql/catalog/catalog.h"
#include "sql/recovery/restore/spec.h"

struct oid_mapping {
    const struct catalog *from, *to;
    const char *schema; /* of the table that receives the rows; it may be a staging schema */
    const struct restore_spec *request;
    bool has_missed; /* a value has lost its object, or may name another one now */
};

/* Returns the OID that a value of type `reg` has after the restore. Without an object for it, that
 * is the same number. */
int64_t oid_mapping_apply(struct oid_mapping *m, enum sql_type reg, int64_t oid, struct arena *mem);

/* Returns whether a column of the source must keep its numbers, because a partition, a constraint
 * or a generated column would not hold with others. */
bool oids_are_pinned(const struct restore_spec *request, const struct catalog *source,
                     const struct table *t, int column);

#endif
