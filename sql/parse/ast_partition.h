/*
 * ast_partition.h - PARTITION BY and FOR VALUES in the syntax tree.
 */
#ifndef MRD_SQL_PARSE_AST_PARTITION_H
#define MRD_SQL_PARSE_AST_PARTITION_H

#include "sql/parse/ast.h"

/* Descriptors store these letters, which are also those of pg_partitioned_table. */
enum partition_strategy { PARTITION_HASH = 'h', PARTITION_LIST = 'l', PARTITION_RANGE = 'r' };

struct partition_by {
    enum partition_strategy strategy;
    const struct index_column *columns;
    size_t n_columns;
};

struct partition_for {
    bool is_default;
    enum partition_strategy strategy; /* unless it is the default */
    struct expr_list values;          /* of IN or FROM */
    struct expr_list to;
    int64_t modulus, remainder;
    int pos;
};

#endif
