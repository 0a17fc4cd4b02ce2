/*
 * cluster_restore.h - RESTORE CLUSTER, the standby that follows backups, and the cluster's mode.
 *
 * One job coordinates a restore, and a loader on every node does the work. Everything that they
 * share is in system rows, so any of them may crash or stall at any moment.
 * docs/internals/recovery.md has the design and the invariants R1 to R11.
 *
 * Threads: one thread of the server calls cluster_restore_round(). The other calls are for any
 * thread, and block on the cluster and on the destination.
 */
#ifndef MRD_SQL_CLUSTER_RESTORE_H
#define MRD_SQL_CLUSTER_RESTORE_H

#include "base/fault.h"
#include "placement/core/topology.h"
#include "recovery/format/folder.h"
#include "sql/catalog/cluster_mode.h"
#include "txn/jobs/jobs.h"

struct cluster_restore;
struct upgrade;

/* Everything is borrowed. */
struct engine;

struct cluster_restore_options {
    struct txn_space *space;
    struct jobs *jobs; /* gets two kinds: none may run yet */
    struct catalog_cache *cache;
    const struct destinations *destinations;
    const struct topology_source *topology;
    struct upgrade *upgrade;
    struct engine *engine; /* this node's, which lists the large values that it loads (T48) */
    /* Is set, atomically, from when this node finds a fence until the cluster's mode says so. That
     * takes up to a schema lease after a crash, and the node's sessions must not write meanwhile.
     */
    bool *fence_pending;
    const char *cluster_name;
    struct logger *log;
    struct metrics *metrics;
    struct faults *faults; /* restore.stall and restore.lose_row; may be NULL */
};

struct cluster_restore *cluster_restore_new(const struct cluster_restore_options *opts);
/* Loads a part if one is free, or waits a while for one. */
void cluster_restore_round(struct cluster_restore *r);
void cluster_restore_stop(struct cluster_restore *r); /* ends this round and all later ones */
void cluster_restore_free(struct cluster_restore *r); /* after the jobs have ended; NULL is fine */

struct restore_request {
    const char *destination;
    const char *cluster; /* the source's id or a prefix of it; NULL: the only one there */
    tstamp as_of;        /* 0: the newest restorable timestamp */
    bool standby, drop_placement;
    bool rejoin; /* this cluster is fenced, and becomes a standby of its successor */
    uint64_t skip_sequences;
    int64_t keep_dropped_ns; /* how long a standby keeps what its source has dropped */
};

struct promote_request {
    tstamp as_of;            /* the source's timestamp; 0: the newest */
    bool has_skip_sequences; /* otherwise that of the restore applies */
    uint64_t skip_sequences;
};

/* Checks the request and creates the job that ends when the restore is complete. *out_job is 0 if
 * the cluster is a standby of that source already, which now follows it again. If another cluster
 * has taken over from the source, *out_warning says so; otherwise it is left alone. */
enum status cluster_restore_start(struct cluster_restore *r, const struct restore_request *request,
                                  const struct txn_patience *how, uint64_t *out_job,
                                  struct err *out_warning, struct err *err) MRD_CHECKED;
/* Requests the promotion of a standby. *out_job ends when the cluster accepts writes. */
enum status cluster_promote(struct cluster_restore *r, const struct promote_request *request,
                            const struct txn_patience *how, uint64_t *out_job,
                            struct err *err) MRD_CHECKED;

/* No transaction that writes user data commits after this has returned. */
enum status cluster_set_read_only(struct cluster_restore *r, const struct txn_patience *how,
                                  struct err *err) MRD_CHECKED;
/* Refuses while a destination holds a fence for this cluster. If one cannot be read, it succeeds
 * and says so in *out_warning, whose status is ST_OK otherwise. */
enum status cluster_set_read_write(struct cluster_restore *r, const struct txn_patience *how,
                                   struct err *out_warning, struct err *err) MRD_CHECKED;

/* Sets *out if a destination holds a fence for this cluster, whether or not it obeys it yet. */
enum status cluster_restore_may_follow(struct cluster_restore *r, const struct txn_patience *how,
                                       bool *out, struct err *err) MRD_CHECKED;

/* To be called before each backup of this cluster. Refuses (55000) while the cluster is being
 * restored or is a standby. Makes the cluster read-only if its folder holds a fence. Returns the
 * time of its last promotion, or 0. */
enum status cluster_restore_admit_backup(struct cluster_restore *r,
                                         const struct backup_folder *folder,
                                         tstamp *out_promoted_at, struct err *err) MRD_CHECKED;

/* Texts are "" and timestamps 0 where they do not apply. */
struct restore_status {
    enum cluster_mode_kind mode;
    const char *destination, *source; /* of the last restore */
    tstamp restored_to;               /* the source's timestamp that was last applied completely */
    tstamp promoted_at;               /* when a standby was last promoted; or 0 */
    int64_t lag_ns;                   /* of a standby: from restored_to until now */
    const char *warning;              /* of the promotion */
    uint64_t skip_sequences;
};

enum status cluster_restore_status(struct cluster_restore *r, const struct txn_patience *how,
                                   struct arena *mem, struct restore_status *out,
                                   struct err *err) MRD_CHECKED;

#endif
