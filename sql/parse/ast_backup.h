/*
 * ast_backup.h - the syntax tree of the statements for backup, restore and disaster recovery.
 *
 * They share one statement kind, STMT_BACKUP. The parser accepts any option name: the code that
 * runs a statement checks its options. Pure values, as in ast.h.
 */
#ifndef MRD_SQL_AST_BACKUP_H
#define MRD_SQL_AST_BACKUP_H

#include "sql/parse/ast.h"

enum backup_verb {
    BACKUP_STMT_BACKUP,           /* BACKUP [DATABASE n] TO d [FULL] [AS OF ...] */
    BACKUP_STMT_CREATE_SCHEDULE,  /* CREATE BACKUP SCHEDULE [IF NOT EXISTS] TO d */
    BACKUP_STMT_DROP_SCHEDULE,    /* DROP BACKUP SCHEDULE [IF EXISTS] TO d */
    BACKUP_STMT_SHOW_BACKUPS,     /* SHOW BACKUPS [OF DATABASE n] IN d */
    BACKUP_STMT_SHOW_SCHEDULES,   /* SHOW BACKUP SCHEDULES */
    BACKUP_STMT_VERIFY,           /* VERIFY BACKUP [OF DATABASE n] IN d [AS OF ...] */
    BACKUP_STMT_RESTORE_CLUSTER,  /* RESTORE CLUSTER FROM d [AS OF ...] */
    BACKUP_STMT_RESTORE_DATABASE, /* RESTORE DATABASE n FROM {d | HISTORY} [AS OF ...] [AS n] */
    BACKUP_STMT_RESTORE_SCHEMA,   /* RESTORE SCHEMA n, ... FROM {d | HISTORY} [AS OF ...] [AS n] */
    BACKUP_STMT_RESTORE_TABLE,    /* RESTORE TABLE t, ... FROM {d | HISTORY} [AS OF ...] [AS n] */
    BACKUP_STMT_PROMOTE,          /* ALTER CLUSTER PROMOTE */
    BACKUP_STMT_READ_ONLY,        /* ALTER CLUSTER SET READ ONLY */
    BACKUP_STMT_READ_WRITE,       /* ALTER CLUSTER SET READ WRITE */
    BACKUP_STMT_SCRUB,            /* ALTER CLUSTER SCRUB */
    BACKUP_STMT_REINDEX           /* ALTER CLUSTER REINDEX */
};

/* One item of WITH (name [= value], ...). No name occurs twice. */
struct backup_option {
    const char *name;
    const char *value; /* a string, a word or a number, as text; NULL if none was given */
    int pos;
};

struct backup_stmt {
    enum backup_verb verb;
    struct ident destination; /* name is NULL for FROM HISTORY, and if the statement has none */
    bool from_history;
    bool full;
    bool if_exists;               /* IF EXISTS, or IF NOT EXISTS */
    struct expr *as_of;           /* NULL if absent */
    struct ident database;        /* name is NULL if the statement has none */
    struct ident_list schemas;    /* of RESTORE SCHEMA */
    struct qual_name_list tables; /* of RESTORE TABLE */
    struct qual_name new_name;    /* of AS n; name is NULL if absent. Only with a single object */
    struct backup_option *options;
    size_t n_options;
};

#endif
