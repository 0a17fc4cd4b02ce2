/*
 * exec_partial.h - partial aggregates: an aggregate right above a scan is computed where the rows
 * lie, slice by slice, and the gateway combines the summaries.
 *
 * Hides two formats. A reducer is the scan with all its filters (exec_push.h), then the keys of the
 * groups and the aggregates. A summary is how many rows it stands for, then its groups, each with
 * its keys and a struct agg_partial for each aggregate. A row for which anything fails is left out
 * and sent as it is, so errors are raised by the gateway alone. All bytes that are read are checked.
 * Thread: a reducer belongs to one thread at a time.
 */
#ifndef MRD_SQL_EXEC_PARTIAL_H
#define MRD_SQL_EXEC_PARTIAL_H

#include "sql/plan/plan.h"

enum {
    PARTIAL_FORMAT = 1,
    PARTIAL_ITEMS_MAX = 128,           /* keys, and aggregates; with more, rows are sent */
    PARTIAL_MEMORY = 2 * 1024 * 1024,  /* of its groups, at which a slice ends */
    PARTIAL_ROW_BYTES_MAX = 64 * 1024, /* of texts that a row adds; with more it is sent */
    PARTIAL_ROWS_PER_GROUP_MIN = 2     /* with fewer, summaries cost more than rows */
};

/* As far as the query's groups and aggregates tell; cheap. */
bool partial_is_possible(const struct query *q);
/* Into mem; empty: something of it cannot leave. `ev` has what stands still. */
struct bytes partial_pack(const struct plan *scan, const struct query *q, const struct eval *ev,
                          struct arena *mem);
/* For the key space: what becomes of that where the rows are. */
const struct txn_reducers *partial_reducers(void);

/* Reading a summary. XX001 if it is malformed. */
struct partial_summary {
    uint64_t n_rows, n_groups;
    struct rd rest;
};
enum status partial_open_summary(struct bytes in, struct partial_summary *out,
                                 struct err *err) MRD_CHECKED;
/* Points into the summary; ST_NOTFOUND: the end. */
enum status partial_next_group(struct partial_summary *s, struct bytes *out,
                               struct err *err) MRD_CHECKED;
/* As many keys and partials as the query has keys and aggregates; values in mem. */
enum status partial_get_group(struct bytes group, const struct query *q, struct arena *mem,
                              struct datum *out_keys, struct agg_partial *out_partials,
                              struct err *err) MRD_CHECKED;
/* False: nearly every row is a group of its own. */
bool partial_pays(const struct partial_summary *s);

#endif
