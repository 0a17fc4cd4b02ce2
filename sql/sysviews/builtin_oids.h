/*
 * builtin_oids.h - the fixed OIDs of built-in functions and operators.
 *
 * Those of release 0.2.0 are listed in builtin_*.def. Any other gets a hash of its signature,
 * which does not depend on what else a build has. If two hashes collide, which unit.sql.oids
 * detects, the newer built-in needs an entry in the list, with the next number after those of its
 * kind. Pure functions.
 */
#ifndef MRD_SQL_SYSVIEWS_BUILTIN_OIDS_H
#define MRD_SQL_SYSVIEWS_BUILTIN_OIDS_H

#include "sql/func/func.h"

/* The I/O functions of types come first, four for each enum sql_type. */
enum { BUILTIN_FIRST_IO = 7000, BUILTIN_FIRST_FUNC = 8000 };

/* `f` is one of func_at(), or with `oper` of oper_at(). */
uint32_t builtin_oid(const struct func *f, bool oper);
/* Returns NULL if none of them has this OID. */
const struct func *builtin_of_oid(int64_t oid, bool oper);
/* Translates an OID of release 0.1.0, and returns any other as it is. */
int64_t builtin_current_oid(int64_t oid, bool oper);

#endif
