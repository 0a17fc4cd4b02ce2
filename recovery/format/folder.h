/*
 * folder.h - one cluster's backups in a destination, and the values that all backup modules share.
 *
 *     CLUSTER_ID/manifests/NAME     one for each complete backup (manifest.h)
 *     CLUSTER_ID/data/NAME          versions of keys (data_file.h), in the entry of their region
 *     CLUSTER_ID/verified/NAME      results of verifications (verify.h)
 *     CLUSTER_ID/fence              another cluster has taken over (fence.h)
 *
 * Thread: plain values and pure functions.
 */
#ifndef MRD_RECOVERY_FORMAT_FOLDER_H
#define MRD_RECOVERY_FORMAT_FOLDER_H

#include "base/key_span.h"
#include "recovery/destination/destination.h"

enum {
    BACKUP_CLUSTER_ID_MAX = 63, /* characters of [a-z0-9-] */
    BACKUP_NAME_MAX = 95,       /* of a manifest or a data file */
    BACKUP_TIME_TEXT = 40
};

/* Everything is borrowed, and must outlive the writers and readers that are opened on it. */
struct backup_folder {
    struct destination *destination;
    const char *cluster_id;
    const bool *cancel; /* as in struct destination_ref */
};

/* One version of a key. */
struct backup_record {
    struct bytes key;
    tstamp ts;
    bool tombstone;
    struct bytes value; /* empty for a tombstone */
};

/* Writes "2026-01-31 12:00:00.123456+00", with nine decimals if six would round. Returns out. */
const char *backup_time_text(tstamp ts, char out[static BACKUP_TIME_TEXT]);
/* Reads what backup_time_text() writes, or a number of nanoseconds since 1970. The fraction is
 * optional, and so is the offset ("Z", "+02", "-05:30"), which defaults to UTC. 22007 otherwise. */
enum status backup_time_parse(const char *text, tstamp *out, struct err *err) MRD_CHECKED;

#endif
