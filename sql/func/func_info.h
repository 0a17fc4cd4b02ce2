/*
 * func_info.h - the measures of a type, as information_schema shows them. Pure functions.
 */
#ifndef MRD_SQL_FUNC_FUNC_INFO_H
#define MRD_SQL_FUNC_FUNC_INFO_H

#include "base/arena.h"
#include "sql/types/datum.h"

/* Sets the maximum length in characters, and in bytes. A measure that does not apply is NULL. */
void info_put_length(struct datum cells[static 2], enum sql_type t, int32_t typmod);
/* Sets the numeric precision, radix and scale, the precision of times, and an interval's fields. */
void info_put_precision(struct datum cells[static 5], enum sql_type t, int32_t typmod,
                        struct arena *mem);

#endif
