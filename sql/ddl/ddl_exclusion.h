/*
 * ddl_exclusion.h - the definition of exclusion constraints. Thread: the schema change's.
 */
#ifndef MRD_SQL_DDL_EXCLUSION_H
#define MRD_SQL_DDL_EXCLUSION_H

#include "sql/ddl/ddl_int.h"

/* Returns the number of computed columns that the constraint may add to its table. */
static inline size_t ddl_exclusion_columns(const struct table_constraint *k)
{
    return k->exclusion != NULL ? k->exclusion->n_columns + 1 : 0;
}

/* Checks the method and the operators, and sets io->exclusion. *out is a copy of the request with
 * its elements in the order of the index's parts. */
enum status ddl_sort_exclusion(struct change *c, const struct create_index_stmt *s,
                               struct index *io, const struct create_index_stmt **out,
                               struct err *err) MRD_CHECKED;
/* Returns 0A000 if the constraint cannot work on this table or on the types of its parts, and
 * 42704 if it lacks its extension. */
enum status ddl_check_exclusion(const struct change *c, const struct table *t,
                                const struct index *ix, struct err *err) MRD_CHECKED;
/* Chooses the default name. `building` is as for free_index_name(). */
const char *ddl_exclusion_name(struct change *c, const struct table *building,
                               const struct table *t, const struct index *ix);

/* Adds the constraint to a table that is being created or rewritten. */
enum status ddl_add_exclusion(struct building *b, const struct table_constraint *k,
                              struct err *err) MRD_CHECKED;

/* ddl_index.c: fills in the condition, parts and included columns of an index. The columns of `t`
 * must be its own, and have space for the computed ones. */
enum status ddl_define_index(struct change *c, const struct create_index_stmt *s, struct table *t,
                             struct index *io, struct err *err) MRD_CHECKED;

#endif
