/*
 * export.h - carries out a recovery plan: the survivors write the cluster's last backup.
 *
 * Each survivor exports its pieces and records its files in the destination, as a *part*. So the
 * survivors can be on different machines. The backup is completed once all parts are there. Every
 * step can be repeated after a failure. Thread: any; calls block.
 */
#ifndef MRD_RECOVERY_SALVAGE_EXPORT_H
#define MRD_RECOVERY_SALVAGE_EXPORT_H

#include "recovery/salvage/plan.h"

/* The property of both manifests that holds the plan's hash. */
#define RECOVER_PLAN_PROPERTY "recovery_plan"

struct recover_export {
    const struct recover_plan *plan;
    struct backup_folder folder;
    tstamp now; /* by the wall clock, for the fence and the manifests */
};

/* Checks that the destination has an entry for all keys with a residency. Writes nothing. */
enum status recover_export_check(const struct recover_plan *plan, const struct destination *d,
                                 struct err *err) MRD_CHECKED;

/* Fences the folder, bars the survivor's store for good (G5), and then writes its part. */
enum status recover_export_part(const struct recover_export *job, struct survivor *s,
                                struct backup_totals *out, struct err *err) MRD_CHECKED;

/* Writes the manifests if all parts are there. Otherwise lists the nodes that have none. */
struct recover_pending {
    node_id nodes[STORE_NODES_MAX];
    size_t n;
};
enum status recover_export_finish(const struct recover_export *job, struct recover_pending *out,
                                  struct err *err) MRD_CHECKED;

/* Counts the versions of a piece in the store of its survivor. */
enum status recover_count_versions(struct survivor *s, const struct recover_piece *piece,
                                   uint64_t *out, struct err *err) MRD_CHECKED;

#endif
