/*
 * cache_stamps.h - rows that tell client caches which database a schema change concerns (RL7).
 *
 * A change rewrites the stamp of each database that it touches, or the shared stamp for roles and
 * the cluster's mode, unless no table there has a cache lease. A cache leases its database's stamp
 * and the shared one like any other rows. Threads: any, each with its own transaction.
 */
#ifndef MRD_SQL_CATALOG_CACHE_STAMPS_H
#define MRD_SQL_CATALOG_CACHE_STAMPS_H

#include "sql/catalog/change.h"

struct stamped_change {
    struct catalog *before; /* the latest version, of all databases */
    const struct catalog_writes *writes;
    bool concerns_all; /* it changes the cluster's mode or its text rules */
};
/* Rewrites the stamps, and waits for the caches that have leased them. The transaction must hold
 * the schema lock. */
enum status cache_stamps_write(struct txn_space *space, struct txn *t,
                               const struct stamped_change *change, const struct txn_patience *how,
                               struct err *err) MRD_CHECKED;

/* Sets *out_ts to the last catalog version that concerned the database, or to 0 if it has no stamp
 * yet. Once it has one, every later change that matters to its caches rewrites a stamp. */
enum status cache_stamps_read(struct txn *t, uint32_t database, tstamp *out_ts,
                              struct err *err) MRD_CHECKED;

#endif
