/*
 * old_versions.h - measures a tenant's old row versions at the leaders of their tablets.
 *
 * A leader answers in short slices, because one thread answers all questions of other nodes. A
 * node that is silent, or of an earlier release, counts as having no versions.
 * Thread: any; measuring blocks.
 */
#ifndef MRD_SQL_QUOTA_OLD_VERSIONS_H
#define MRD_SQL_QUOTA_OLD_VERSIONS_H

#include "storage/mvcc/mvcc_old_size.h"
#include "txn/admin/span_size.h"

struct activity_peers; /* sql/services/activity/activity.h */

struct old_versions {
    struct txn_space *space;
    const struct activity_peers *peers; /* may be NULL */
    struct txn_patience how;
    uint64_t enough; /* measuring stops above this many bytes */
    struct mvcc_old_size size;
};

/* Adds to the size in `arg`, a struct old_versions. It fits size_limit.measure_old. */
enum status old_versions_measure(void *arg, struct led_spans keys, struct err *err) MRD_CHECKED;
/* Answers another node. Returns false if the question is of another kind. */
bool old_versions_serve(struct txn_space *space, struct bytes question, struct buf *out);

#endif
