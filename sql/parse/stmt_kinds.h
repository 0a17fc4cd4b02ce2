/*
 * stmt_kinds.h - what stmt_kinds.def says about a statement, as far as its syntax tree tells.
 *
 * Pure functions.
 */
#ifndef MRD_SQL_PARSE_STMT_KINDS_H
#define MRD_SQL_PARSE_STMT_KINDS_H

#include "sql/parse/ast.h"

enum stmt_property {
    /* These three follow from the form of the row. */
    STMT_IS_PLANNED = 1 << 0,
    STMT_IS_SCHEMA_CHANGE = 1 << 1,
    STMT_IS_DELEGATED = 1 << 2,
    STMT_RETURNS_ROWS = 1 << 3, /* COLUMNS() implies it; see prepared_returns_rows() */
    STMT_CHANGES_ROWS = 1 << 4,
    STMT_MAY_WRITE = 1 << 5,        /* a text with it cannot run on one read-only snapshot */
    STMT_BUILDS_STORAGE = 1 << 6,   /* refused while a storage quota is exceeded */
    STMT_RUNS_ALONE = 1 << 7,       /* not in a transaction block, nor beside other statements */
    STMT_CLIENT_ONLY = 1 << 8,      /* not in a routine */
    STMT_WITHOUT_MAJORITY = 1 << 9, /* an operator needs it on a node that has lost its majority */
    STMT_ADMINISTERS = 1 << 10,     /* log_statement treats it like a schema change */
    STMT_HAS_SECRETS = 1 << 11      /* none of its literals is logged */
};

extern const unsigned stmt_properties[];

/* Returns whether the statement has any of the properties. */
static inline bool stmt_has(const struct stmt *stmt, unsigned properties)
{
    return (stmt_properties[stmt->kind] & properties) != 0;
}

/* NULL is the empty statement, here and in stmt_changes_data(). */
static inline bool stmt_is_planned(const struct stmt *stmt)
{
    return stmt != NULL && stmt_has(stmt, STMT_IS_PLANNED);
}

/* INSERT, UPDATE, DELETE, MERGE, or a SELECT behind a WITH that has one of them. */
bool stmt_changes_data(const struct stmt *stmt);
/* Returns the cursor of WHERE CURRENT OF, or NULL. */
const char *stmt_cursor(const struct stmt *stmt);
/* Returns the command tag without a count, which also names the statement in messages. */
const char *stmt_tag(const struct stmt *stmt);

/* The objects that a schema change creates or changes. */
struct stmt_subjects {
    const struct qual_name *names;
    const struct ident *plain_names; /* instead of `names`, for objects outside schemas */
    size_t n;
    bool are_relations; /* that exist already, and so may be temporary */
};
struct stmt_subjects stmt_subjects(const struct stmt *stmt);

/* Is it a table, index, view or sequence? Schemas and types have name spaces of their own. */
bool drop_kind_is_relation(enum drop_kind kind);

/* Makes a case of a switch on stmt->kind from a row of stmt_kinds.def. */
#define STMT_CASE(kind, node, result)                             \
    case kind: {                                                  \
        __attribute__((unused)) const __auto_type n = stmt->node; \
        return result;                                            \
    }

#endif
