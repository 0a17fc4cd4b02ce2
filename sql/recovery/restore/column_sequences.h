/*
 * column_sequences.h - the sequence that a column takes its values from.
 *
 * `c` is the catalog of the table's database, and `at` the column's position. Thread: any.
 */
#ifndef MRD_SQL_RECOVERY_RESTORE_COLUMN_SEQUENCES_H
#define MRD_SQL_RECOVERY_RESTORE_COLUMN_SEQUENCES_H

#include "sql/catalog/catalog.h"

/* Returns a sequence that the default of the column, or else of its domain, names; or NULL. */
const struct object *sequence_of_default(const struct catalog *c, const struct table *t, size_t at);
/* Returns that, or else the one that the column owns, which a trigger or clients may use. */
const struct object *sequence_of_column(const struct catalog *c, const struct table *t, size_t at);
/* Returns one that the default names as text or through its functions, or whose value a trigger
 * assigns to the column; or NULL. In a body that is a string, it finds only nextval() of a
 * literal. */
const struct object *sequence_in_code(const struct catalog *c, const struct table *t, size_t at);
bool default_names_sequence(const struct catalog *c, const struct table *t, size_t at,
                            const struct object *sequence);

#endif
