/*
 * verify.h - proves from the files alone that a chain of backups can be restored.
 *
 * Verification reads every file of the chain whole, compares its size and SHA-256 with the
 * manifest, and decodes every block. Then, for each backup that recorded digests, it rebuilds the
 * state at that backup's `to` with the reader that a restore uses, and compares.
 *
 * A result is recorded as a new, small object in verified/, whose name holds the backup, the time
 * and the outcome. Nothing is overwritten; listing.h reports the newest result of each backup.
 *
 * Thread: any; calls block for as long as reading the backups takes.
 */
#ifndef MRD_RECOVERY_FORMAT_VERIFY_H
#define MRD_RECOVERY_FORMAT_VERIFY_H

#include "recovery/format/listing.h"

struct backup_verification {
    tstamp t; /* the timestamp that was verified, BACKUP_NEWEST resolved */
    /* When the newest manifest of the listing was stored. Backups that join the chain later were
     * not read, and are not recorded as verified. 0 is no limit. */
    tstamp listed;
    uint64_t n_backups, n_files, size;
    uint64_t n_digests; /* spans whose digest was compared */
    uint64_t n_rows;    /* live keys in those spans */
    tstamp compared;    /* the end of the newest backup that has digests; 0 if none has */
    /* After a failure with XX001: the name of the manifest whose backup is damaged. */
    char damaged[BACKUP_NAME_MAX + 1];
};

struct backup_verify_options {
    tstamp t; /* selects the chain, as in backup_chain_at() */
    /* Limits the work to the files and digests of one entry ("" is the home entry), so that each
     * region can verify its own. NULL verifies all. */
    const char *region;
    /* Of the backups that have passed a verification, checks only that all files are there. */
    bool trust_verified;
    /* Called after each file and each digest. May be NULL. */
    void (*progress)(void *arg, const struct backup_verification *so_far);
    void *arg;
};

/* Verifies a chain and records nothing. XX001 names the first damaged file or differing span.
 * `out` is also filled on failure. `err` must not be NULL. */
enum status backup_verify(const struct backup_folder *folder,
                          const struct backup_verify_options *options,
                          struct backup_verification *out, struct err *err) MRD_CHECKED;

/* Records a result at the time `now`: that result->damaged failed or, if that is empty, that all
 * backups of the chain at result->t passed. */
enum status backup_record_verification(const struct backup_folder *folder,
                                       const struct backup_verification *result, tstamp now,
                                       struct err *err) MRD_CHECKED;

#endif
