/*
 * ast_sample.h - the syntax tree of TABLESAMPLE method (arguments) REPEATABLE (seed).
 */
#ifndef MRD_SQL_PARSE_AST_SAMPLE_H
#define MRD_SQL_PARSE_AST_SAMPLE_H

#include "sql/parse/ast.h"

struct table_sample {
    struct ident method;
    struct expr_list args;
    struct expr *seed; /* or NULL */
};

#endif
