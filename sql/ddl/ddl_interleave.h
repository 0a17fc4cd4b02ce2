/*
 * ddl_interleave.h - interleaved tables in a restore of a dump (sql/catalog/dump_options.h).
 *
 * Thread: the statement's.
 */
#ifndef MRD_SQL_DDL_INTERLEAVE_H
#define MRD_SQL_DDL_INTERLEAVE_H

#include "sql/ddl/ddl_int.h"

/* May the load of a dump have stored the OID of one of its indexes, which new ids would change? */
bool ddl_load_may_name_index(const struct change *change, const struct table *t);
/* pg_restore -j truncates each new table before it loads it, when the table's children may have
 * their rows already. Sets *out for an empty table of a family that is being restored, and for an
 * empty table that is protected, whose indexes the rows of others may name, or whose new keys could
 * not be inside all of its residencies. */
enum status ddl_skips_truncate(struct change *c, const struct table *t, bool *out,
                               struct err *err) MRD_CHECKED;

#endif
