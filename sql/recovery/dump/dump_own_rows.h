/*
 * dump_own_rows.h - the expressions that pass their table's row type to another object.
 *
 * A copy of a table has a row type of its own, which the original's functions and domains do not
 * accept. So it can have such a part only if they are copied too. Pure functions.
 */
#ifndef MRD_SQL_RECOVERY_DUMP_OWN_ROWS_H
#define MRD_SQL_RECOVERY_DUMP_OWN_ROWS_H

#include "sql/bind/refs.h"

/* Returns the function or domain that the table's reference passes such a row to, or NULL. */
const struct object *dump_taker_of_own_rows(const struct catalog *c, const struct object *table,
                                            const struct ref *r);

#endif
