#include "sql/reject.h"

enum status reject_no_column(const char *name, int pos, struct err *err)
{
    return reject_at(err, pos, SQLSTATE_UNDEFINED_COLUMN, "column \"%s\" does not exist", name);
}

enum status reject_no_column_of(const char *name, const char *relation, int pos, struct err *err)
{
    return reject_at(err, pos, SQLSTATE_UNDEFINED_COLUMN,
                     "column \"%s\" of relation \"%s\" does not exist", name, relation);
}

enum status reject_repeated_column(const char *name, int pos, struct err *err)
{
    return reject_at(err, pos, SQLSTATE_DUPLICATE_COLUMN, "column \"%s\" specified more than once",
                     name);
}

enum status reject_no_schema(const char *name, int pos, struct err *err)
{
    return reject_at(err, pos, SQLSTATE_INVALID_SCHEMA_NAME, "schema \"%s\" does not exist", name);
}

enum status reject_relation_exists(const char *name, int pos, struct err *err)
{
    return reject_at(err, pos, SQLSTATE_DUPLICATE_TABLE, "relation \"%s\" already exists", name);
}

enum status reject_not_a_table(const char *name, int pos, struct err *err)
{
    return reject_at(err, pos, SQLSTATE_WRONG_OBJECT_TYPE, "\"%s\" is not a table", name);
}
