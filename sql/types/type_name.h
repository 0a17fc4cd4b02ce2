/*
 * type_name.h - the names and modifiers of types.
 *
 * Typmods are PostgreSQL's: varchar(n) and char(n) are n + 4, numeric(p,s) is (p << 16 | s in 11 bits) + 4, -1 is none.
 * Pure functions.
 */
#ifndef MRD_SQL_TYPE_NAME_H
#define MRD_SQL_TYPE_NAME_H

#include <stdint.h>

#include "base/arena.h"
#include "base/status.h"
#include "sql/types/datum.h"

/* The type that a client declares for a parameter; 0 and "unknown" leave it to be inferred (TYPE_UNKNOWN). Another one
 * that is not here would be compared as text: 0A000 if it is PostgreSQL's, else 42704. */
enum status type_of_param(uint32_t oid, enum sql_type *out, struct err *err) MRD_CHECKED;

/* Of a NUMERIC's typmod that is not -1. The scale may be negative, or above the precision. */
static inline int type_numeric_precision(int32_t typmod)
{
    return (typmod - 4) >> 16 & 0xffff;
}
static inline int type_numeric_scale(int32_t typmod)
{
    return (((typmod - 4) & 0x7ff) ^ 1024) - 1024;
}

/* "character varying(20)", as PostgreSQL's format_type() prints it; a user's type as type_called() does. */
const char *type_name_format(enum sql_type type, int32_t typmod, struct arena *mem);

enum { CITEXT_MARK_ID = 22, HSTORE_MARK_ID = 27 }; /* stored; see sql/func/func_extension.h */

/* Returns the id by which stored SQL names the type or its items: that of a user's type, or of the
 * extension that has it. 0 for a built-in type. */
static inline uint32_t type_mark_id(enum sql_type t)
{
    if (t == TYPE_HSTORE || t == type_array_of(TYPE_HSTORE))
        return HSTORE_MARK_ID;
    return t == TYPE_CITEXT || t == type_array_of(TYPE_CITEXT) ? CITEXT_MARK_ID : type_user_id(t);
}

static inline bool type_is_of_extension(enum sql_type t)
{
    return type_mark_id(t) != type_user_id(t);
}

#endif
