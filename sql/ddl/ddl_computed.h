/* The body of a function that an index or a generated column calls may name a relation, as a row
 * type or in a regclass literal. These checks fail with 2BP01 if a change would alter that body. */
#ifndef MRD_SQL_DDL_COMPUTED_H
#define MRD_SQL_DDL_COMPUTED_H

#include "sql/ddl/ddl_int.h"

/* The change has written the relation `now`, perhaps under a new name. */
enum status ddl_check_relation_name(const struct change *c, const struct object *now,
                                    struct err *err) MRD_CHECKED;
/* The same for all tables that the change has written, and also for their fields. */
enum status ddl_check_written_tables(struct change *c, struct err *err) MRD_CHECKED;

/* A restore defines this setting, so that the names of computed columns do not keep its staging
 * schemas. For each of those it has "SCHEMA.LENGTH:QUALIFIER". */
#define COMPUTED_FINAL_SCHEMAS "restore.final_schemas"

#endif
