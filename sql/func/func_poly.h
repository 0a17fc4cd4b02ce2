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

#endif
