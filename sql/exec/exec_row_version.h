/*
 * exec_row_version.h - xmin, a number that changes whenever a row is written (Q16).
 *
 * It is a hash of the row's commit timestamp. An own write has no timestamp yet, so it shows a hash
 * of the transaction's id, and must go on showing that after the commit. The transaction therefore
 * stores that number, as a stamp, in all rows that it has written to such a table. The next write
 * of a row encodes it without a stamp. Thread: the session's.
 */
#ifndef MRD_SQL_EXEC_ROW_VERSION_H
#define MRD_SQL_EXEC_ROW_VERSION_H

#include "sql/exec/exec.h"
#include "sql/func/func_row_mark.h"

/* Sets the commit timestamp and xmin of a row of that table. row->ts is 0 for an own write. */
void row_version_describe(const struct run_options *o, uint32_t table, const struct mvcc_item *row,
                          struct row_mark *io);

/* Stamps the transaction's rows, after its last write and before its commit. */
enum status row_versions_stamp(const struct row_stamps *s, struct txn *t, const struct catalog *c,
                               struct err *err) MRD_CHECKED;
/* Must be called at the end of each transaction. */
void row_versions_forget(struct row_stamps *s);

#endif
