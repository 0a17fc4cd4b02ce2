/*
 * reader.h - reads keys from a chain of backups: the state at a timestamp, or the changes between
 * two. Restore, verification, merging and standby clusters all read through it.
 *
 * A scan merges the chain's backups in key order and fetches only the blocks that overlap its span.
 * Besides the manifests, a reader holds a cache of BACKUP_READER_CACHE bytes, and each open scan up
 * to BACKUP_SCAN_BUFFERS bytes, whatever the size of the backups. Everything that is returned has
 * passed its block's checksums. Errors name the file, the block and, if known, the table.
 *
 * If retention removed a backup of the chain after the reader was opened, a call fails with
 * ST_RETRY, and a new reader finds the backup that replaced it.
 *
 * Thread: a reader and its scans belong to one thread at a time. All calls may block. Several scans
 * of one reader may be open at once.
 */
#ifndef MRD_RECOVERY_FORMAT_READER_H
#define MRD_RECOVERY_FORMAT_READER_H

#include "recovery/format/listing.h"

enum { BACKUP_READER_CACHE = 16 << 20, BACKUP_SCAN_BUFFERS = 32 << 20 };

struct backup_reader;

/* Opens the state at t, or at BACKUP_NEWEST. Fails as backup_chain_at() does. */
enum status backup_reader_open(const struct backup_folder *folder, tstamp t,
                               struct backup_reader **out, struct err *err) MRD_CHECKED;
/* Opens the changes in (from, to]. Fails as backup_chain_between() does. */
enum status backup_reader_open_changes(const struct backup_folder *folder, tstamp from, tstamp to,
                                       struct backup_reader **out, struct err *err) MRD_CHECKED;
/* Opens the newest state, overlaid with the BACKUP_LATEST backups that continue it. 42704 if there
 * is none. */
enum status backup_reader_open_latest(const struct backup_folder *folder,
                                      struct backup_reader **out, struct err *err) MRD_CHECKED;
/* Opens a chain of a listing that the caller has already. Neither is needed afterwards. */
enum status backup_reader_open_chain(const struct backup_folder *folder,
                                     const struct backup_chain *chain, struct backup_reader **out,
                                     struct err *err) MRD_CHECKED;
/* Its scans must be closed first. */
void backup_reader_close(struct backup_reader *r);

/* From this monotonic time on, its scans fail with 57014. 0, the default, is never. */
void backup_reader_set_deadline(struct backup_reader *r, int64_t mono_ns);
/* The timestamp that it reads at, or up to. */
tstamp backup_reader_time(const struct backup_reader *r);
/* The chain's manifests, oldest first. They live as long as the reader. */
const struct backup_manifest *backup_reader_manifests(const struct backup_reader *r, size_t *out_n);
/* The spans that died at or before its timestamp (for changes: and after `from`), ordered by
 * start. They may overlap, and live as long as the reader. */
const struct backup_dead_span *backup_reader_dead(const struct backup_reader *r, size_t *out_n);

enum backup_scan_mode {
    /* The newest version of each key, unless it is a tombstone or in a dead span: the state. */
    BACKUP_SCAN_LIVE,
    /* The newest version of each key, tombstones included, outside dead spans: what a standby
     * applies. */
    BACKUP_SCAN_NEWEST,
    /* Every version, the newest of a key first, also in dead spans. */
    BACKUP_SCAN_ALL
};

struct backup_scan;

/* Begins a scan in ascending key order. The span is copied. Reads nothing yet. */
struct backup_scan *backup_scan_open(struct backup_reader *r, struct key_span span,
                                     enum backup_scan_mode mode);
/* A scan of the state at t, for a reader of backup_reader_open_latest(). t is at or after the
 * newest consistent time. */
struct backup_scan *backup_scan_open_at(struct backup_reader *r, struct key_span span, tstamp t);
/* Returns the next record, valid until the next call on this scan. ST_NOTFOUND at the end, and only
 * then. After an error the scan can only be closed. */
enum status backup_scan_next(struct backup_scan *scan, struct backup_record *out,
                             struct err *err) MRD_CHECKED;
void backup_scan_close(struct backup_scan *scan);

/* A share of the work of reading a span. */
struct backup_part {
    struct key_span span;
    uint64_t raw_bytes; /* estimated from the blocks that begin in it, old versions included */
    /* The regional entry of the newest backup that holds these keys in one; "" if none does. */
    const char *region;
};

/* Divides a span into consecutive parts of about `raw_bytes` each, into mem. Parts also end where
 * the region changes. A boundary may be any key, also one inside an interleaved row's family.
 * Reads the index of each file that overlaps the span. */
enum status backup_reader_split(struct backup_reader *r, struct key_span span, uint64_t raw_bytes,
                                struct arena *mem, struct backup_part **out, size_t *out_n,
                                struct err *err) MRD_CHECKED;

#endif
