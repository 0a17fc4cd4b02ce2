/*
 * ddl_declared.h - checks and records what sql/catalog/declared_options.h describes.
 *
 * Before FEATURE_DECLARED_OPTIONS is in force it is only checked. Thread: the schema change's.
 */
#ifndef MRD_SQL_DDL_DDL_DECLARED_H
#define MRD_SQL_DDL_DDL_DECLARED_H

#include "sql/ddl/ddl_int.h"

/* Stores an option that has been checked, or removes it if `value` is NULL. `name` is a literal. */
void ddl_record_option(const struct change *c, const char *name, const char *value,
                       const struct declared_options **io);
/* Sets or resets one of PostgreSQL's storage options. 22023 */
enum status ddl_declare_table_option(const struct change *c, struct table *io,
                                     const struct table_option *o, bool resets,
                                     struct err *err) MRD_CHECKED;
/* Sets the storage options of a new index; `options` may be NULL. 22023 */
enum status ddl_declare_index_options(const struct change *c, struct index *io,
                                      const struct table_options *options,
                                      struct err *err) MRD_CHECKED;
/* Records the method, classes and options of a new index, whose structure has been chosen. */
enum status ddl_declare_index(const struct change *c, const struct create_index_stmt *s,
                              const struct table *t, struct index *io, struct err *err) MRD_CHECKED;
/* ALTER INDEX ... SET (...) and RESET (...). */
enum status ddl_alter_index_options(struct change *c, const struct table *t, const struct index *ix,
                                    const struct alter_action *x, struct err *err) MRD_CHECKED;

#endif
