/* type_spelling.h - the name of a type in SQL text that is read again. Pure. */
#ifndef MRD_SQL_TYPES_TYPE_SPELLING_H
#define MRD_SQL_TYPES_TYPE_SPELLING_H

#include "sql/types/type_name.h"

/* Like type_name_format(), whose bare "character" and "bit" would be read with a length of 1. */
const char *type_spelling(enum sql_type type, int32_t typmod, struct arena *mem);

#endif
