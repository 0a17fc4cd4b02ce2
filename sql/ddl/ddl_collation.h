/*
 * ddl_collation.h - collations in schema changes: as objects, and on columns and indexes.
 * Thread: the change's.
 */
#ifndef MRD_SQL_DDL_COLLATION_H
#define MRD_SQL_DDL_COLLATION_H

#include "sql/catalog/index_collations.h"
#include "sql/parse/ast_partition.h"

struct building;
struct change;

/* CREATE, ALTER, DROP and COMMENT ON COLLATION. */
enum status ddl_collation(struct change *c, const void *stmt, struct err *err) MRD_CHECKED;

/* ddl_collate_table.c */

/* Applies COLLATE, unless the name is NULL, to a column or a domain of this type. 42804, 42704. */
enum status ddl_collate(const struct change *c, enum sql_type type, const struct qual_name *name,
                        uint32_t *io_collation, struct err *err) MRD_CHECKED;
/* Gives an index that has no entries yet the collators of its parts, in this node's versions. If it
 * then has sort keys, it must not be the index that rows are stored by. */
enum status ddl_collate_index(struct change *c, const struct table *t, struct index *io,
                              struct err *err) MRD_CHECKED;
/* The same, with the collations and operator classes that the statement names. */
enum status ddl_collate_new_index(struct change *c, const struct create_index_stmt *s,
                                  const struct table *t, struct index *io,
                                  struct err *err) MRD_CHECKED;
/* The same for all indexes of a table whose rows are about to be rewritten. A primary key that gets
 * sort keys becomes a secondary index, and the table then needs a row id. */
enum status ddl_collate_anew(struct building *b, struct err *err) MRD_CHECKED;
/* 0A000 unless a key of this partitioning can have the collation. */
enum status ddl_check_partition_collation(const struct change *c, enum partition_strategy strategy,
                                          uint32_t collation, struct err *err) MRD_CHECKED;
/* 0A000: a foreign key refers to a column with a nondeterministic collation. */
enum status ddl_refuse_referenced_collation(const char *column, struct err *err);
/* Checks a descriptor that is about to be stored. */
enum status ddl_check_collations(struct change *c, const struct table *t,
                                 struct err *err) MRD_CHECKED;

#endif
