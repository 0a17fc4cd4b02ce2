/*
 * ddl_spread.h - lets the job on a large table work in pieces, one for each of its tablets.
 *
 * Thread: the task's.
 */
#ifndef MRD_SQL_DDL_DDL_SPREAD_H
#define MRD_SQL_DDL_DDL_SPREAD_H

#include "sql/ddl/ddl.h"
#include "txn/jobs/job_pieces.h"

/* A table with fewer rows is neither spread nor sorted. */
enum { DDL_LARGE_TABLE_ROWS = 20001 };

/* Sets *out_spread if the job is spread, and then does the whole slice, unless it returns an error.
 * When all rows are done, job.at is the byte `final_phase`. */
enum status ddl_spread_slice(const struct ddl_env *env, struct job_slice *s, uint32_t table_id,
                             uint8_t final_phase, bool *out_spread, struct err *err) MRD_CHECKED;
/* Sets the keys of the rows that the slice may work on: those of its piece, or of the table.
 * ST_RETRY: the table's rows have other keys by now, so the job will start over. */
enum status ddl_slice_keys(const struct job_slice *s, const struct table *t, struct buf *out_start,
                           struct buf *out_end, struct err *err) MRD_CHECKED;

#endif
