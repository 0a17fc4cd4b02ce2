/*
 * regions.h - the regions in which the job of a restore may run (RT7).
 *
 * The job's node reads, decodes and buffers every row, so it must be inside the residencies of all
 * restored tables. Thread: any.
 */
#ifndef MRD_SQL_RECOVERY_RESTORE_REGIONS_H
#define MRD_SQL_RECOVERY_RESTORE_REGIONS_H

#include "placement/core/topology.h"
#include "sql/recovery/restore/spec.h"

/* Sets r->regions, in mem. `then` is the catalog of the source's database, and `now` that of the
 * database that receives the tables. 55000 if no node that is up is inside all residencies. */
enum status restore_choose_regions(struct restore_spec *r, const struct catalog *then,
                                   const struct catalog *now, const struct topology_source *nodes,
                                   struct arena *mem, struct err *err) MRD_CHECKED;

bool restore_may_run_on(const struct restore_spec *r, const struct topology_source *nodes,
                        node_id node);

#endif
