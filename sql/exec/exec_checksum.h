/*
 * exec_checksum.h - the checksum of a row that is part of its ctid (sql/func/func_ctid.h).
 *
 * It covers the stored fields, so a schema change that rewrites no rows does not change it. It is
 * kept in the slot of the relation's row mark. The slots must show the row, and the relation must
 * have marks_rows set. Thread: the run's.
 */
#ifndef MRD_SQL_EXEC_CHECKSUM_H
#define MRD_SQL_EXEC_CHECKSUM_H

#include "sql/exec/exec_int.h"

/* For a row that was read with this value. */
void checksum_stored_row(struct node *n, const struct rte *r, struct bytes value);
/* For a row that the statement has written. */
void checksum_written_row(struct node *n, const struct rte *r);

#endif
