/*
 * ast_explain.h - the syntax tree of EXPLAIN. Pure values, as in ast.h.
 */
#ifndef MRD_SQL_AST_EXPLAIN_H
#define MRD_SQL_AST_EXPLAIN_H

#include "sql/parse/ast.h"

enum { EXPLAIN_VIOLATIONS_DEFAULT = 100, EXPLAIN_VIOLATIONS_MAX = 10000 };

struct explain_stmt {
    bool analyze;
    bool verbose;
    bool costs; /* on unless switched off */
    bool timing;
    bool summary;
    bool buffers;
    size_t violations_max; /* rows to list for a schema change; 0: no row is checked */
    const char *format;    /* "text" unless asked otherwise */
    struct stmt *stmt;
};

#endif
