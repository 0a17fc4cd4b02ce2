/*
 * func_poly.h - the names of polymorphic types, which pg_proc and pg_aggregate refer to by OID.
 *
 * Constant; a pure function.
 */
#ifndef MRD_SQL_FUNC_POLY_H
#define MRD_SQL_FUNC_POLY_H

#include <stdint.h>

/* "anyelement" and its like; NULL for any other OID. */
const char *func_polymorphic_name(int64_t oid);
/* Types that only the result of a function can have. Unknown ones give 0 and NULL. */
enum { FUNC_OID_VOID = 2278, FUNC_OID_TRIGGER = 2279 };
int64_t func_result_only_oid(const char *name);
const char *func_result_only_name(int64_t oid);

#endif
