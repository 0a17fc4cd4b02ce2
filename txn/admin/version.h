/*
 * version.h - the cluster version, for code that has a transaction space. Thread: any.
 */
#ifndef MRD_TXN_ADMIN_VERSION_H
#define MRD_TXN_ADMIN_VERSION_H

#include "base/version.h"

struct store_version;
struct txn;
struct txn_space;

/* For version_allows(). The result is valid as long as the space, so it may be kept. */
const struct cluster_version *txn_cluster_version(struct txn_space *s);
/* The same for the space of a transaction. */
const struct cluster_version *txn_version(const struct txn *t);
/* The record of this node's store (storage/cluster/store_version.h). */
struct store_version *txn_store_version(struct txn_space *s);

#endif
