/*
 * stats_gather.h - statistics of a table from a sample of its rows.
 *
 * One pass over the primary key at a timestamp, without locks. Every row is counted; a row is copied only if it enters the sample, whose
 * rate halves whenever it is full: memory does not depend on the table's size. Thread: the caller's.
 */
#ifndef MRD_SQL_STATS_GATHER_H
#define MRD_SQL_STATS_GATHER_H

#include "sql/expr/expr.h"
#include "sql/services/stats/stats.h"

struct stats_gather_options {
    struct txn *txn; /* reads only */
    size_t memory;   /* for the sample, bytes */
    const uint16_t *columns;
    size_t n_columns; /* 0: all that are kept in rows, and the indexed expressions */
    /* NULL, or for each column: the indexed expression that it stands for, or NULL. */
    const struct bx *const *expressions;
    const struct func_env *env; /* for these */
    int64_t expression_ns;      /* 0, or how long they may take in all; ST_RETRY beyond that */
};
/* Into mem. */
enum status stats_gather(const struct stats_gather_options *o, const struct table *t,
                         struct arena *mem, struct table_stats *out, struct err *err) MRD_CHECKED;

#endif
