/*
 * listing.h - what a destination holds: clusters, their backups, and the restorable intervals.
 *
 * Everything here is derived from the names of objects, so it needs no key. If the key is there,
 * marks of verification that were made without it are ignored, which may read manifests (BF10).
 * A chain is a full backup and the incremental backups that continue it without a gap. An
 * incremental backup continues any state at a timestamp in [from, to), so a chain need not restart
 * at a new full backup, and backups may overlap.
 *
 * Thread: any; the functions that take a destination or a folder block.
 */
#ifndef MRD_RECOVERY_FORMAT_LISTING_H
#define MRD_RECOVERY_FORMAT_LISTING_H

#include "recovery/format/manifest.h"

/* In place of a timestamp: the end of the newest restorable interval. */
#define BACKUP_NEWEST ((tstamp)0)

struct backup_entry {
    const char *name; /* for backup_manifest_load() */
    enum backup_kind kind;
    bool merged; /* as in struct backup_manifest */
    tstamp from, to;
    uint64_t size;   /* stored bytes of its data files */
    tstamp stored;   /* when the manifest was stored, by the clock of the destination */
    tstamp verified; /* when it was last verified; 0 if never, or if that verification failed */
    tstamp failed;   /* when its last verification failed; 0 if never, or if it has passed since */
    bool superseded; /* another incremental backup contains all of its interval */
};

/* Every timestamp in [from, to] can be restored. A full backup alone has from == to. */
struct backup_interval {
    tstamp from, to;
};

struct backup_listing {
    const char *destination, *cluster_id;
    struct backup_entry *entries; /* ordered by `to`, then by `from` */
    size_t n_entries;
    struct backup_interval *intervals; /* ascending and disjoint */
    size_t n_intervals;
    size_t n_unknown; /* manifests of a kind that only a later release knows */
};

/* The ids of the clusters that have a folder in the destination, in order, into mem. */
enum status backup_list_clusters(struct destination *d, const bool *cancel, struct arena *mem,
                                 const char ***out_ids, size_t *out_n, struct err *err) MRD_CHECKED;
/* Chooses the cluster to restore from: `wanted` (an id or a unique prefix of one) or, if that is
 * NULL, the only one with backups other than `except` (may be NULL). 42704 if there is none, 22023
 * if there are several; the detail lists them. The folder of a single database counts only if
 * `wanted` is its whole name; 0A000 if there are no others. */
enum status backup_choose_cluster(struct destination *d, const char *wanted, const char *except,
                                  const bool *cancel, struct arena *mem, const char **out_id,
                                  struct err *err) MRD_CHECKED;
/* Changes this cluster's folder to that of `wanted`. If that is NULL, it stays unless it has no
 * backups; then it becomes that of the only cluster that has some. Errors as above. */
enum status backup_choose_source(struct backup_folder *io_own, const char *wanted,
                                 struct arena *mem, struct err *err) MRD_CHECKED;

/* Lists a cluster's backups into mem. A cluster without a folder has none. */
enum status backup_list(const struct backup_folder *folder, struct arena *mem,
                        struct backup_listing *out, struct err *err) MRD_CHECKED;
/* The listing without the backups that have failed their last verification, in mem. */
struct backup_listing backup_listing_sound(const struct backup_listing *l, struct arena *mem);
/* The entry with this name, or NULL. */
struct backup_entry *backup_listing_find(const struct backup_listing *l, const char *name);

/* Backups to apply in order. Each one contributes its versions above the `to` of the one before. */
struct backup_chain {
    const struct backup_entry **entries; /* point into the listing, or into the arena */
    size_t n_entries;
    tstamp from, to; /* as requested, BACKUP_NEWEST resolved; `from` is 0 for a state */
};

/* Gives the error a detail that names the intervals nearest to t. Returns the error's status. */
enum status backup_describe_intervals(const struct backup_listing *l, tstamp t, struct err *err);
/* XX001 if an incremental backup begins after `reached`, which proves that one is missing. */
enum status backup_check_no_gap(const struct backup_listing *listing, tstamp reached,
                                struct err *err) MRD_CHECKED;

/* The shortest chain that gives the state at t, from the newest full backup at or before it.
 * 22023 if t is in no restorable interval; the detail lists the intervals. BACKUP_NEWEST fails as
 * backup_check_no_gap() does, so that an older state is never taken for the newest. */
enum status backup_chain_at(const struct backup_listing *listing, tstamp t, struct arena *mem,
                            struct backup_chain *out, struct err *err) MRD_CHECKED;
/* The same, but without backups that have failed their verification, if others give that state. */
enum status backup_chain_to_restore(const struct backup_listing *listing, tstamp t,
                                    struct arena *mem, struct backup_chain *out,
                                    struct err *err) MRD_CHECKED;
/* The incremental backups that hold the versions in (from, to]; 22023 if there is a gap. With
 * BACKUP_NEWEST it goes as far as they reach, and has no entries if none continues `from`. */
enum status backup_chain_between(const struct backup_listing *listing, tstamp from, tstamp to,
                                 struct arena *mem, struct backup_chain *out,
                                 struct err *err) MRD_CHECKED;

/* Finds the last restorable time that is not after `until`; 0 if there is none. */
enum status backup_last_time(const struct backup_folder *folder, tstamp until, struct arena *mem,
                             tstamp *out, struct err *err) MRD_CHECKED;

#endif
