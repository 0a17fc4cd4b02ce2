/*
 * ast_extension.h - the syntax tree of CREATE, ALTER, DROP and COMMENT ON EXTENSION. Pure values.
 */
#ifndef MRD_SQL_PARSE_AST_EXTENSION_H
#define MRD_SQL_PARSE_AST_EXTENSION_H

#include "sql/parse/ast.h"

enum extension_verb {
    EXTENSION_CREATE,
    EXTENSION_DROP,
    EXTENSION_COMMENT,
    EXTENSION_SET_SCHEMA,
    EXTENSION_UPDATE
};

struct extension_stmt {
    enum extension_verb verb;
    struct ident_list names; /* one, except in DROP */
    bool conditional;        /* IF NOT EXISTS, or IF EXISTS */
    bool cascade;
    const char *schema, *version, *comment; /* NULL if absent */
};

#endif
