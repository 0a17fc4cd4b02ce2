/*
 * ddl_writers.h - keeps the writers of a table apart from a change that they would not survive.
 *
 * The change waits for the table's open writers, and holds new ones back until its transaction
 * ends (T38). It does so before it locks anything else, because those writers may still need that.
 * Thread: the change's.
 */
#ifndef MRD_SQL_DDL_DDL_WRITERS_H
#define MRD_SQL_DDL_DDL_WRITERS_H

#include "sql/ddl/ddl_int.h"

/* After a run: takes the table locks that its effect on the catalog calls for, and then the locks
 * of ddl_claim_all(). */
enum status ddl_lock_changed(struct change *c, struct err *err) MRD_CHECKED;
/* Before a run reads a table's rows: takes this table lock, and that of ddl_claim_table(). */
enum status ddl_lock_table(struct change *c, const struct table *t, enum table_mode mode,
                           struct err *err) MRD_CHECKED;
/* The same for a run that checks new foreign keys. It locks the rows that they refer to, so the
 * writers of these parent tables have to wait too. */
enum status ddl_lock_with_parents(struct change *c, const struct table *t, enum table_mode mode,
                                  const uint32_t *parents, size_t n, struct err *err) MRD_CHECKED;
/* Takes only the table locks. */
enum status ddl_await_writers(struct change *c, const struct table *const *tables, size_t n,
                              enum table_mode mode, struct err *err) MRD_CHECKED;
/* Before a sequence's row is locked: waits for the blocks that have used or changed it. */
enum status ddl_await_users(struct change *c, uint32_t sequence, struct err *err) MRD_CHECKED;

#endif
