/*
 * ast_publication.h - the syntax tree of CREATE, ALTER and DROP PUBLICATION. Pure values.
 */
#ifndef MRD_SQL_PARSE_AST_PUBLICATION_H
#define MRD_SQL_PARSE_AST_PUBLICATION_H

#include "sql/parse/ast.h"

enum publication_verb {
    PUBLICATION_CREATE,
    PUBLICATION_DROP,
    PUBLICATION_ADD_MEMBERS,
    PUBLICATION_DROP_MEMBERS,
    PUBLICATION_SET_MEMBERS,
    PUBLICATION_SET_OPTIONS,
    PUBLICATION_OWNER,
    PUBLICATION_RENAME
};

struct publication_stmt {
    enum publication_verb verb;
    struct ident_list names; /* one, except in DROP */
    bool if_exists;
    bool all_tables;
    struct qual_name_list tables;
    struct ident_list schemas; /* a NULL name stands for CURRENT_SCHEMA */
    /* The values of the options "publish" and "publish_via_partition_root"; NULL if absent. */
    const char *publish, *via_root;
    struct role_name owner;
    struct ident new_name;
};

#endif
