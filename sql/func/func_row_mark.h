/*
 * func_row_mark.h - the functions that read the row mark of a table.
 *
 * The executor describes the stored version of each row in one bytea, its mark, if the statement
 * uses ctid, xmin or the commit timestamp. The binder turns these columns into calls of the
 * functions here, which have no SQL names. A mark never leaves its statement. Pure functions.
 */
#ifndef MRD_SQL_FUNC_ROW_MARK_H
#define MRD_SQL_FUNC_ROW_MARK_H

#include "sql/func/func.h"

#define COMMIT_TS_COLUMN "meridian_commit_ts"

struct row_mark {
    uint64_t checksum; /* of the stored fields, for ctid */
    int64_t commit_ns; /* 0: the transaction has written the row itself */
    uint64_t xmin;     /* 0: it is unknown, because the cluster version allows no stamps */
};

struct datum row_mark_datum(const struct row_mark *m, struct arena *mem);

/* Each takes a mark. The last two return NULL for an own write. */
extern const struct func func_mark_checksum, func_mark_xmin, func_mark_commit_ns,
    func_mark_commit_time;

#endif
