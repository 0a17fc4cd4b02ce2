/*
 * ast_collation.h - the syntax tree of CREATE, ALTER, DROP and COMMENT ON COLLATION. Pure values.
 */
#ifndef MRD_SQL_PARSE_AST_COLLATION_H
#define MRD_SQL_PARSE_AST_COLLATION_H

#include "sql/parse/ast.h"

enum collation_verb {
    COLLATION_CREATE,
    COLLATION_DROP,
    COLLATION_COMMENT,
    COLLATION_RENAME,
    COLLATION_SET_SCHEMA,
    COLLATION_OWNER,
    COLLATION_REFRESH
};

struct collation_stmt {
    enum collation_verb verb;
    struct qual_name *names; /* one, except in DROP */
    size_t n_names;
    bool conditional; /* IF NOT EXISTS, or IF EXISTS */
    bool cascade;
    struct qual_name from; /* its name is NULL without FROM */
    /* The options of CREATE; NULL if absent. */
    const char *provider, *locale, *lc_collate, *lc_ctype, *deterministic, *version;
    const char *text; /* the comment, which may be NULL; the new name; or the new schema */
    struct role_name owner;
};

#endif
