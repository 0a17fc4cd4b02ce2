/*
 * column_desc.h - a column of a statement's result, as a client is told of it.
 */
#ifndef MRD_SQL_TYPES_COLUMN_DESC_H
#define MRD_SQL_TYPES_COLUMN_DESC_H

#include "sql/types/datum.h"
#include "sql/types/type_decl.h"

struct column_desc {
    const char *name;
    enum sql_type type;
    int32_t typmod;        /* -1 none; varchar(n): n + 4, as PostgreSQL sends it */
    uint32_t table_oid;    /* 0: not a plain column */
    int16_t column_number; /* 1-based, 0 likewise */
    bool binary; /* of a BINARY cursor: that is how its values leave, unless Bind says how */
    struct type_decl decl;
};

#endif
