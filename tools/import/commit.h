/*
 * commit.h - writes one batch to the destination, exactly once.
 *
 * Hides how the rows that the server refuses are found. Thread: any, with its own connection.
 */
#ifndef MRD_TOOLS_IMPORT_COMMIT_H
#define MRD_TOOLS_IMPORT_COMMIT_H

#include "tools/import/batch.h"
#include "tools/import/destination.h"

struct commit_result {
    bool was_recorded; /* an earlier attempt or run committed the batch */
    int64_t n_rejected;
};

/* Fails without committing anything if more than `rejects_allowed` rows are rejected. */
enum status commit_batch(struct mrd_conn *conn, const struct import_plan *p, struct batch *b,
                         int64_t rejects_allowed, struct commit_result *out, struct err *err);

#endif
