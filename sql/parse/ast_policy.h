/*
 * ast_policy.h - the syntax tree of the statements about row-level security policies. Pure values.
 */
#ifndef MRD_SQL_PARSE_AST_POLICY_H
#define MRD_SQL_PARSE_AST_POLICY_H

#include "sql/parse/ast.h"

/* The letters are stored, and are those of pg_policy.polcmd. */
enum policy_command {
    POLICY_FOR_ALL = '*',
    POLICY_FOR_SELECT = 'r',
    POLICY_FOR_INSERT = 'a',
    POLICY_FOR_UPDATE = 'w',
    POLICY_FOR_DELETE = 'd'
};

enum policy_verb { POLICY_CREATE, POLICY_ALTER, POLICY_DROP, POLICY_RENAME, POLICY_COMMENT };

struct policy_stmt {
    enum policy_verb verb;
    const char *name;
    struct qual_name table;
    bool if_exists;   /* DROP */
    const char *text; /* RENAME: the new name; COMMENT: the comment, or NULL */

    /* CREATE */
    bool restrictive;
    enum policy_command command;

    /* CREATE and ALTER. What is not written is empty or NULL. */
    struct role_names roles;
    struct expr *using, *check;
};

#endif
