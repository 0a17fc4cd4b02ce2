/*
 * retention.h - keeps a folder small: merges incremental backups and deletes expired ones.
 *
 * Both can be interrupted at any point and run again, and can run beside backups and restores.
 * Thread: any; calls block.
 */
#ifndef MRD_RECOVERY_FORMAT_RETENTION_H
#define MRD_RECOVERY_FORMAT_RETENTION_H

#include "recovery/format/listing.h"

enum {
    BACKUP_MERGE_SMALL_BYTES = 32 << 20, /* a larger backup is not merged */
    BACKUP_SUPERSEDED_GRACE_S = 600,     /* merged backups stay this long, for open readers */
    BACKUP_ORPHAN_AGE_S = 48 * 3600      /* a file that no manifest names stays this long */
};

struct backup_merge_options {
    tstamp now;
    /* Whether this node may read and write the data of a regional entry. The merged backup refers
     * to the files of other regions as they are. NULL allows none. */
    bool (*may_read)(void *arg, const char *region);
    void *arg;
};

struct backup_merge_result {
    uint64_t n_merged;             /* backups that are now superseded */
    uint64_t n_written;            /* backups that replace them */
    tstamp failed_from, failed_to; /* after an error: the run that was being merged, or zeros */
};

/* Replaces each run of consecutive small incremental backups that were not merged before with one
 * backup that holds all their versions. Every timestamp stays restorable. A run ends at a backup
 * with digests, which the merged backup keeps. Deletes nothing: backup_expire() does. */
enum status backup_merge(const struct backup_folder *folder,
                         const struct backup_merge_options *options,
                         struct backup_merge_result *out, struct err *err) MRD_CHECKED;

struct backup_expire_result {
    uint64_t n_backups, n_files, size; /* deleted */
};

/* Deletes the backups that no restore at or after now - keep_ns needs, and superseded ones: first
 * manifests, then their files, then old files that no manifest names. Always keeps the newest
 * verified full backup and everything after it; while none is verified, no backup expires. */
enum status backup_expire(const struct backup_folder *folder, tstamp now, int64_t keep_ns,
                          struct backup_expire_result *out, struct err *err) MRD_CHECKED;

#endif
