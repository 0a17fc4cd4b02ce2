/*
 * exec_checksum.h - the mark of a row (sql/func/func_row_mark.h): its version, and the checksum
 * that is part of its ctid.
 *
 * The checksum covers the stored fields, so a schema change that rewrites no rows does not change
 * it. The mark is kept in the relation's slot for it, and lives in the node's row_mem. The slots
 * must show the row, and the relation must have marks_rows set. Thread: the run's.
 */
#ifndef MRD_SQL_EXEC_CHECKSUM_H
#define MRD_SQL_EXEC_CHECKSUM_H

#include "sql/exec/exec_int.h"

/* For a row that was read in this version. */
void checksum_stored_row(struct node *n, const struct rte *r, const struct mvcc_item *version);
/* For a row that the transaction has locked, and has read with this value. */
enum status checksum_locked_row(struct node *n, const struct rte *r, struct bytes key,
                                struct bytes value, struct err *err) MRD_CHECKED;
/* For a row that the statement has written. */
void checksum_written_row(struct node *n, const struct rte *r);

#endif
