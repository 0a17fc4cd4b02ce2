/*
 * violations.h - searches the snapshot of a dry run for the rows that would fail a schema change.
 *
 * Each row goes through the checks of the real change, which would stop at the first error. The
 * search takes no lock, and ends at dry_run_options.violations_max. It keeps one batch of rows in
 * memory. Unique and exclusion keys go to a temporary store, which spills to disk.
 *
 * Thread: the change's.
 */
#ifndef MRD_SQL_DDL_VIOLATIONS_H
#define MRD_SQL_DDL_VIOLATIONS_H

#include "sql/ddl/dry_run_hooks.h"

/* Adds the violations of the pass to the dry run. `relation` is the name under which they are
 * listed. */
enum status violations_search(struct change *c, const struct row_pass *pass, const char *relation,
                              struct err *err) MRD_CHECKED;

/* Returns an empty store for the keys of temporary tables, within the limits of the dry run. */
struct txn_local *violations_new_store(const struct dry_run *d);

#endif
