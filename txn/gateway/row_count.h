/*
 * row_count.h - a reducer that every node knows (txn_reducers): it counts rows and their bytes
 * where they are stored, and returns only a sample of them. A node of an earlier release returns
 * all rows.
 *
 * Thread: any.
 */
#ifndef MRD_TXN_GATEWAY_ROW_COUNT_H
#define MRD_TXN_GATEWAY_ROW_COUNT_H

#include "txn/txn.h"

/* The first byte of the packed form. The reducers of the layers above begin with a lower one. */
enum { ROW_COUNT_FORMAT = 128 };

struct row_counter {
    bool samples; /* a row is returned instead of counted if its hash is at most `rate` */
    uint64_t rate;
    uint64_t bytes_max; /* a slice ends once it has counted more */
};

struct row_count {
    uint64_t rows, bytes;
};

extern const struct txn_reducers row_count_reducers;

/* Returns the hash of a key. It is the same in every release. */
uint64_t row_count_hash(struct bytes key);
struct bytes row_counter_pack(const struct row_counter *counter, struct arena *mem);
/* Adds a summary to *io. */
enum status row_count_add(struct bytes summary, struct row_count *io, struct err *err) MRD_CHECKED;

#endif
