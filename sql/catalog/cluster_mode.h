/*
 * cluster_mode.h - whether the cluster accepts writes, and where a standby's sessions read.
 *
 * The mode is stored in the catalog's version row, and changing it is a schema change that revokes
 * all leases. So each transaction runs and commits under one mode, and checking it costs nothing
 * beyond the schema lease that the transaction holds anyway. Threads: any.
 */
#ifndef MRD_SQL_CATALOG_CLUSTER_MODE_H
#define MRD_SQL_CATALOG_CLUSTER_MODE_H

#include "sql/catalog/catalog.h"
#include "sql/types/text_rules.h"

/* The numbers are stored. */
enum cluster_mode_kind {
    CLUSTER_MODE_READ_WRITE = 0,
    CLUSTER_MODE_READ_ONLY = 1, /* by ALTER CLUSTER SET READ ONLY */
    CLUSTER_MODE_FENCED = 2,    /* read-only, because another cluster has taken over */
    CLUSTER_MODE_RESTORING = 3, /* the data is incomplete; only superusers connect */
    CLUSTER_MODE_STANDBY = 4
};

struct cluster_mode {
    enum cluster_mode_kind kind;
    /* Of a standby: the local timestamp at which the last backup was completely applied. In
     * catalog_seal_mode(), 0 stands for the timestamp of that commit. */
    tstamp read_ts;
};

struct cluster_mode catalog_mode(const struct catalog *c);
/* "read write", "read only", "fenced", "restoring" or "standby". */
const char *cluster_mode_name(enum cluster_mode_kind kind);
/* True if the newest versions of the keys may be no consistent state. */
static inline bool cluster_mode_is_loading(enum cluster_mode_kind kind)
{
    return kind == CLUSTER_MODE_RESTORING || kind == CLUSTER_MODE_STANDBY;
}
/* Adds to an error that was just raised why the cluster accepts no writes, and what to do about it.
 * Adds nothing for CLUSTER_MODE_READ_WRITE. Returns ST_REJECT. */
enum status cluster_mode_explain(enum cluster_mode_kind kind, struct err *err);

/* The mode after all changes that have released their locks. `how` may be NULL. */
enum status cluster_mode_latest(struct catalog_cache *cache, struct txn_space *space,
                                const struct txn_patience *how, struct cluster_mode *out,
                                struct err *err) MRD_CHECKED;

/* Like catalog_cache_snapshot(), but on a standby at the timestamp at which its sessions read. */
enum status catalog_cache_consistent(struct catalog_cache *cache, struct txn_space *space,
                                     const struct txn_patience *how, struct txn **out_txn,
                                     struct catalog **out, struct err *err) MRD_CHECKED;

struct mode_change {
    struct cluster_mode mode;
    /* The version row of the cluster whose objects the transaction has copied; or empty. */
    struct bytes source_version_row;
    enum text_rules text_rules; /* of those objects; TEXT_RULES_NONE: they stay */
};

/* Like catalog_seal(), but in any mode, and it sets the mode. A NULL change is catalog_seal(). */
enum status catalog_seal_mode(struct catalog_cache *cache, struct txn_space *space, struct txn *t,
                              const struct txn_patience *how, const struct mode_change *change,
                              struct err *err) MRD_CHECKED;

void catalog_version_key(struct buf *key);
bool catalog_is_version_key(struct bytes key);
/* Sets *out if no object id has ever been issued, and keeps that so until `t` ends. */
enum status catalog_is_unused(struct txn *t, const struct catalog *c, bool *out,
                              struct err *err) MRD_CHECKED;

#endif
