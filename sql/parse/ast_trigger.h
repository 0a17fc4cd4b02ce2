/*
 * ast_trigger.h - the syntax tree of the statements about triggers. Pure values.
 */
#ifndef MRD_SQL_PARSE_AST_TRIGGER_H
#define MRD_SQL_PARSE_AST_TRIGGER_H

#include "sql/parse/ast.h"

/* The numbers of these two are stored, and are the bits of pg_trigger.tgtype. */
enum trigger_timing { TRIGGER_AFTER = 0, TRIGGER_BEFORE = 2, TRIGGER_INSTEAD = 64 };
enum trigger_event {
    TRIGGER_INSERT = 4,
    TRIGGER_DELETE = 8,
    TRIGGER_UPDATE = 16,
    TRIGGER_TRUNCATE = 32
};

enum trigger_verb { TRIGGER_CREATE, TRIGGER_DROP, TRIGGER_RENAME, TRIGGER_COMMENT };

/* REFERENCING {OLD | NEW} {TABLE | ROW} AS name */
struct transition_name {
    const char *name;
    bool is_new, is_table;
};

struct trigger_stmt {
    enum trigger_verb verb;
    const char *name;
    struct qual_name relation;
    bool if_exists;   /* DROP */
    const char *text; /* RENAME: the new name; COMMENT: the comment, or NULL */

    /* CREATE */
    bool replace;
    enum trigger_timing timing;
    unsigned events;
    struct ident_list columns; /* UPDATE OF */
    bool for_each_row;
    bool constraint, deferrable, deferred;
    struct qual_name referenced; /* FROM; its name is NULL without that clause */
    struct transition_name *transitions;
    size_t n_transitions;
    struct expr *when; /* or NULL */
    struct qual_name function;
    struct ident_list args;
};

#endif
