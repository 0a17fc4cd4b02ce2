/*
 * cluster_change.h - ALTER CLUSTER: nodes come and go, data moves, somebody else leads.
 * Thread: any that may block.
 */
#ifndef MRD_TOOLS_MERIDIAND_CLUSTER_CHANGE_H
#define MRD_TOOLS_MERIDIAND_CLUSTER_CHANGE_H

#include <stdbool.h>
#include <stdint.h>

#include "base/status.h"

struct alter_cluster_stmt;
struct cluster_patience;

/* For sql_database_options.cluster_change; info is a struct cluster_info. placement/manual.h says what happens. */
enum status cluster_change(void *info, const struct alter_cluster_stmt *what,
                           const struct cluster_patience *how, struct err *err) MRD_CHECKED;

#endif
