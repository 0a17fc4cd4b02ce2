#include "base/version.h"

static const char *const descriptions[FEATURE_COUNT] = {
#define FEATURE(name, version, description) description,
#include "base/version.def"
#undef FEATURE
};

#define FEATURE(name, version, description)                                   \
    _Static_assert((version) > VERSION_OLDEST && (version) <= VERSION_LATEST, \
                   #name " needs a version that this binary can finalize");
#include "base/version.def"
#undef FEATURE

_Static_assert(sizeof MRD_RELEASE <= VERSION_RELEASE_MAX + 1, "the release fits into a hello");

enum status version_require(const struct cluster_version *v, enum feature feature, struct err *err)
{
    if (version_allows(v, feature))
        return ST_OK;
    (void)err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                  "%s requires cluster version %u, but the cluster is at version %u",
                  descriptions[feature], feature_version(feature), atomic_load(&v->in_force));
    return err_hint(err,
                    "Upgrade every node, then run ALTER CLUSTER SET VERSION %u. After that, "
                    "releases without that version cannot be used again.",
                    feature_version(feature));
}

const char *version_release(void)
{
    return MRD_RELEASE;
}
