/*
 * version_info.h - SHOW CLUSTER version and SHOW cluster_id. Thread: any; both may block.
 */
#ifndef MRD_TOOLS_MERIDIAND_VERSION_INFO_H
#define MRD_TOOLS_MERIDIAND_VERSION_INFO_H

#include "tools/meridiand/status/cluster_info.h"

/* One row per node. It needs no quorum. */
void version_info_rows(const struct cluster_info *info, status_row_fn row, void *row_arg);
/* One row. It needs a quorum only if this node has never learned the id. */
enum status version_info_id(const struct cluster_info *info, const struct txn_patience *how,
                            status_row_fn row, void *row_arg, struct err *err) MRD_CHECKED;

#endif
