/*
 * version.h - the release of this binary, the cluster versions that it supports, and feature gates.
 *
 * The cluster version says which formats may be written and sent. Writers ask version_allows();
 * readers accept every format, because nodes learn of a new version at different moments. Storage
 * code gets the node's struct cluster_version from store_cluster_version(), the layers above from
 * txn_cluster_version(). docs/internals/upgrade.md has the rules. Thread: any.
 */
#ifndef MRD_BASE_VERSION_H
#define MRD_BASE_VERSION_H

#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>

#include "base/status.h"

/* Releases 0.1.0, 0.2.0 and 0.3.0 introduce versions 1, 2 and 3. VERSION_OLDEST never rises,
 * because every release opens the stores of all earlier ones, finalized or not. */
enum { VERSION_OLDEST = 1, VERSION_LATEST = 3 };
enum { VERSION_RELEASE_MAX = 31 }; /* bytes in the name of a release */

enum feature {
#define FEATURE(name, version, description) FEATURE_##name,
#include "base/version.def"
#undef FEATURE
    FEATURE_COUNT
};

/* One node's view. Only storage/cluster/store_version.c changes it, after syncing the new value. */
struct cluster_version {
    /* The version whose features may be used. It never decreases. */
    _Atomic uint32_t in_force;
    /* The version that a binary must support to open this store or connect to this node. It is
     * above in_force only during a finalization. */
    _Atomic uint32_t minimum;
};

static inline uint32_t feature_version(enum feature feature)
{
    static const uint32_t versions[FEATURE_COUNT] = {
#define FEATURE(name, version, description) version,
#include "base/version.def"
#undef FEATURE
    };

    return versions[feature];
}

static inline bool version_allows(const struct cluster_version *v, enum feature feature)
{
    return atomic_load_explicit(&v->in_force, memory_order_acquire) >= feature_version(feature);
}

/* Returns ST_REJECT 0A000, with the hint to finalize, unless the feature is allowed. Statements
 * use cluster_require() of placement/upgrade/cluster_rows.h, which first refreshes the version. */
enum status version_require(const struct cluster_version *v, enum feature feature,
                            struct err *err) MRD_CHECKED;

/* Returns the release of this binary, such as "0.3.0". */
const char *version_release(void);

#endif
