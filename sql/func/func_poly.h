/*
 * func_poly.h - the names of polymorphic types, which pg_proc and pg_aggregate refer to by OID.
 *
 * Constant; a pure function.
 */
#ifndef MRD_SQL_FUNC_POLY_H
#define MRD_SQL_FUNC_POLY_H

#include <stdint.h>

#include "sql/types/datum.h"

/* "anyelement" and its like; NULL for any other OID. */
const char *func_polymorphic_name(int64_t oid);
uint32_t func_polymorphic_oid_at(size_t i); /* 0 after the last */
/* Types that only the result of a function can have. Unknown ones give 0 and NULL. */
/* More polymorphic types, after those of func.h. A range has the call's element type, or its
 * compatible type, as its subtype. */
#define FUNC_RANGE                 ((enum sql_type)(TYPE_COUNT + 5))
#define FUNC_MULTIRANGE            ((enum sql_type)(TYPE_COUNT + 6))
#define FUNC_COMPATIBLE_RANGE      ((enum sql_type)(TYPE_COUNT + 7))
#define FUNC_COMPATIBLE_MULTIRANGE ((enum sql_type)(TYPE_COUNT + 8))
#define FUNC_COMPATIBLE_NONARRAY   ((enum sql_type)(TYPE_COUNT + 9))

static inline bool func_type_is_any_range(enum sql_type t)
{
    return t >= FUNC_RANGE && t <= FUNC_COMPATIBLE_MULTIRANGE;
}

/* Returns whether it is anycompatible or one of its family. */
bool func_type_is_compatible(enum sql_type t);

enum { FUNC_OID_VOID = 2278, FUNC_OID_TRIGGER = 2279 };
int64_t func_result_only_oid(const char *name);
const char *func_result_only_name(int64_t oid);

#endif
