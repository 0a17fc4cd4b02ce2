#include "sql/parse/stmt_kinds.h"

#include "base/check.h"
#include "sql/parse/ast_collation.h"
#include "sql/parse/ast_extension.h"
#include "sql/parse/ast_policy.h"
#include "sql/parse/ast_publication.h"
#include "sql/parse/ast_trigger.h"

const unsigned stmt_properties[] = {
#define NO_ROWS                 0
#define COLUMNS(function)       STMT_RETURNS_ROWS
#define PLANNED(kind, tag, has) [kind] = STMT_IS_PLANNED | (has),
#define SCHEMA_CHANGE(kind, node, tag, has, subjects, privileges, run) \
    [kind] = STMT_IS_SCHEMA_CHANGE | (has),
#define UTILITY(kind, node, tag, has, privileges, columns, run) [kind] = (has) | (columns),
#define DELEGATED(kind, node, tag, has, privileges, columns, run) \
    [kind] = STMT_IS_DELEGATED | (has) | (columns),
#include "sql/parse/stmt_kinds.def"
};

/* The words that name an object in DROP, ALTER and COMMENT ON. */
static const struct {
    const char *drop_tag, *alter_tag;
    bool is_relation;
} drop_kinds[] = {[DROP_TABLE] = {"DROP TABLE", "ALTER TABLE", true},
                  [DROP_INDEX] = {"DROP INDEX", "ALTER INDEX", true},
                  [DROP_VIEW] = {"DROP VIEW", "ALTER VIEW", true},
                  [DROP_MATVIEW] = {"DROP MATERIALIZED VIEW", "ALTER MATERIALIZED VIEW", true},
                  [DROP_SEQUENCE] = {"DROP SEQUENCE", "ALTER SEQUENCE", true},
                  [DROP_SCHEMA] = {"DROP SCHEMA", "ALTER SCHEMA", false},
                  [DROP_TYPE] = {"DROP TYPE", "ALTER TYPE", false},
                  [DROP_DOMAIN] = {"DROP DOMAIN", "ALTER DOMAIN", false}};

bool drop_kind_is_relation(enum drop_kind kind)
{
    return drop_kinds[kind].is_relation;
}

bool stmt_changes_data(const struct stmt *stmt)
{
    if (stmt == NULL || stmt->kind != STMT_SELECT)
        return stmt_is_planned(stmt);
    for (size_t i = 0; i < stmt->select->with.n; i++) {
        if (stmt->select->with.items[i].stmt->kind != STMT_SELECT)
            return true;
    }
    return false;
}

const char *stmt_cursor(const struct stmt *stmt)
{
    return stmt->kind == STMT_UPDATE   ? stmt->update->cursor
           : stmt->kind == STMT_DELETE ? stmt->delete->cursor
                                       : NULL;
}

/* Tags */

static const char *const grant_tags[] = {[GRANT_GIVE] = "GRANT",
                                         [GRANT_TAKE] = "REVOKE",
                                         [OWNED_REASSIGN] = "REASSIGN OWNED",
                                         [OWNED_DROP] = "DROP OWNED"};
static const char *const role_tags[] = {
    [ROLE_CREATE] = "CREATE ROLE", [ROLE_ALTER] = "ALTER ROLE", [ROLE_RENAME] = "ALTER ROLE",
    [ROLE_DROP] = "DROP ROLE",     [ROLE_GRANT] = "GRANT ROLE", [ROLE_REVOKE] = "REVOKE ROLE",
    [ROLE_SETTING] = "ALTER ROLE"};
static const char *const database_tags[] = {[DATABASE_CREATE] = "CREATE DATABASE",
                                            [DATABASE_DROP] = "DROP DATABASE",
                                            [DATABASE_OWNER] = "ALTER DATABASE",
                                            [DATABASE_RENAME] = "ALTER DATABASE"};
static const char *const placed_tags[] = {[PLACED_DATABASE] = "ALTER DATABASE",
                                          [PLACED_TABLE] = "ALTER TABLE",
                                          [PLACED_INDEX] = "ALTER INDEX"};
static const char *const create_as_tags[] = {[CREATE_AS_TABLE] = "CREATE TABLE AS",
                                             [CREATE_AS_MATVIEW] = "CREATE MATERIALIZED VIEW",
                                             [CREATE_AS_REFRESH] = "REFRESH MATERIALIZED VIEW"};
static const char *const policy_tags[] = {[POLICY_CREATE] = "CREATE POLICY",
                                          [POLICY_ALTER] = "ALTER POLICY",
                                          [POLICY_DROP] = "DROP POLICY",
                                          [POLICY_RENAME] = "ALTER POLICY",
                                          [POLICY_COMMENT] = "COMMENT"};
static const char *const trigger_tags[] = {[TRIGGER_CREATE] = "CREATE TRIGGER",
                                           [TRIGGER_DROP] = "DROP TRIGGER",
                                           [TRIGGER_RENAME] = "ALTER TRIGGER",
                                           [TRIGGER_COMMENT] = "COMMENT"};
static const char *const collation_tags[] = {[COLLATION_CREATE] = "CREATE COLLATION",
                                             [COLLATION_DROP] = "DROP COLLATION",
                                             [COLLATION_COMMENT] = "COMMENT",
                                             [COLLATION_RENAME] = "ALTER COLLATION",
                                             [COLLATION_SET_SCHEMA] = "ALTER COLLATION",
                                             [COLLATION_OWNER] = "ALTER COLLATION",
                                             [COLLATION_REFRESH] = "ALTER COLLATION"};
static const char *const extension_tags[] = {[EXTENSION_CREATE] = "CREATE EXTENSION",
                                             [EXTENSION_DROP] = "DROP EXTENSION",
                                             [EXTENSION_COMMENT] = "COMMENT",
                                             [EXTENSION_SET_SCHEMA] = "ALTER EXTENSION",
                                             [EXTENSION_UPDATE] = "ALTER EXTENSION"};

static const char *alter_table_tag(const struct alter_table_stmt *s)
{
    if (s->actions[0].kind == ALTER_REINDEX)
        return "REINDEX";
    if (s->matview)
        return drop_kinds[DROP_MATVIEW].alter_tag;
    return s->index ? "ALTER INDEX" : s->view ? "ALTER VIEW" : "ALTER TABLE";
}

static const char *role_tag(const struct role_stmt *s)
{
    if (s->of == SETTING_OF_DATABASE)
        return "ALTER DATABASE";
    return s->altered ? "ALTER ROLE" : role_tags[s->act];
}

static const char *function_tag(const struct function_stmt *s)
{
    if (s->aggregate && s->act != FUNCTION_COMMENT)
        return s->act == FUNCTION_CREATE ? "CREATE AGGREGATE"
               : s->act == FUNCTION_DROP ? "DROP AGGREGATE"
                                         : "ALTER AGGREGATE";
    switch (s->act) {
    case FUNCTION_CREATE:
        return s->procedure ? "CREATE PROCEDURE" : "CREATE FUNCTION";
    case FUNCTION_DROP:
        return s->routine ? "DROP ROUTINE" : s->procedure ? "DROP PROCEDURE" : "DROP FUNCTION";
    case FUNCTION_COMMENT:
        return "COMMENT";
    case FUNCTION_GRANT:
        return s->grant->act == GRANT_GIVE ? "GRANT" : "REVOKE";
    case FUNCTION_ALTER:
    case FUNCTION_RENAME:
    case FUNCTION_MOVE:
    case FUNCTION_OWNER:
        break;
    }
    return s->routine ? "ALTER ROUTINE" : s->procedure ? "ALTER PROCEDURE" : "ALTER FUNCTION";
}

static const char *publication_tag(const struct publication_stmt *s)
{
    return s->verb == PUBLICATION_CREATE ? "CREATE PUBLICATION"
           : s->verb == PUBLICATION_DROP ? "DROP PUBLICATION"
                                         : "ALTER PUBLICATION";
}

static const char *job_tag(const struct job_stmt *s)
{
    if (s->of != JOB_STMT_OF_JOB)
        return s->of == JOB_STMT_OF_SESSION ? "CANCEL SESSION" : "CANCEL QUERY";
    return s->verb == JOB_STMT_CANCEL  ? "CANCEL JOB"
           : s->verb == JOB_STMT_PAUSE ? "PAUSE JOB"
                                       : "RESUME JOB";
}

const char *stmt_tag(const struct stmt *stmt)
{
    switch (stmt->kind) {
#define PLANNED(kind, tag, has) \
    case kind:                  \
        return tag;
#define SCHEMA_CHANGE(kind, node, tag, ...) STMT_CASE(kind, node, tag)
#define UTILITY                             SCHEMA_CHANGE
#define DELEGATED                           SCHEMA_CHANGE
#include "sql/parse/stmt_kinds.def"
    }
    ASSERT(!"a statement without a kind");
    return "";
}

/* Subjects */

#define OBJECTS(items, count)   ((struct stmt_subjects){items, NULL, count, false})
#define RELATIONS(items, count) ((struct stmt_subjects){items, NULL, count, true})
#define NAMED(kind, items, count) \
    ((struct stmt_subjects){items, NULL, count, drop_kind_is_relation(kind)})
#define OUTSIDE_SCHEMAS(items, count) ((struct stmt_subjects){NULL, items, count, false})
#define AUDITED_APART                 ((struct stmt_subjects){0})

static struct stmt_subjects grant_subjects(const struct grant_stmt *s)
{
    bool are_relations =
        !s->defaults && !s->in_schema && (s->on == GRANT_ON_TABLE || s->on == GRANT_ON_SEQUENCE);

    return (struct stmt_subjects){s->objects.items, NULL, s->objects.n, are_relations};
}

struct stmt_subjects stmt_subjects(const struct stmt *stmt)
{
    switch ((int)stmt->kind) {
#define SCHEMA_CHANGE(kind, node, tag, has, subjects, ...) STMT_CASE(kind, node, subjects)
#include "sql/parse/stmt_kinds.def"
    default:
        return (struct stmt_subjects){0};
    }
}
