/*
 * part.h - the files that one survivor has written for a plan. For recovery/salvage only.
 *
 * A part is stored as CLUSTER_ID/recovery/HASH-NODE. Nothing reads it once the backup is complete.
 */
#ifndef MRD_RECOVERY_SALVAGE_PART_H
#define MRD_RECOVERY_SALVAGE_PART_H

#include "recovery/salvage/plan.h"

struct recover_files {
    ARRAY_OF(struct backup_file)
};

struct recover_part {
    struct recover_files files; /* of the backup at the cut */
    struct recover_files later; /* of the versions after the cut */
};

/* Replaces any part that the node has stored for the plan. */
enum status recover_part_store(const struct recover_plan *plan, const struct backup_folder *folder,
                               node_id node, const struct recover_part *part,
                               struct err *err) MRD_CHECKED;
/* Adds the files of the node's part to *io, in mem. ST_NOTFOUND if it has stored none. */
enum status recover_part_load(const struct recover_plan *plan, const struct backup_folder *folder,
                              node_id node, struct arena *mem, struct recover_part *io,
                              struct err *err) MRD_CHECKED;
void recover_part_fini(struct recover_part *part);

#endif
