/*
 * backup_gaps.h - keeps spans that were dropped earlier from enlarging a manifest (BK5).
 *
 * A backup works around dropped spans, so its files and digests have a gap for each. These
 * functions close the gaps. They widen only spans of the home entry, because a scan of the added
 * keys must need no other. Thread: any.
 */
#ifndef MRD_RECOVERY_BACKUP_BACKUP_GAPS_H
#define MRD_RECOVERY_BACKUP_BACKUP_GAPS_H

#include "recovery/format/manifest.h"

/* Rewrites an incremental backup's manifest so that its files cover the spans that died at or
 * before `from`, which have no versions to export, and it lists only the later ones. The new lists
 * are in mem. */
void backup_close_gaps(struct backup_manifest *io, struct arena *mem);

#endif
