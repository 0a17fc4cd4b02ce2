#include "txn/admin/version.h"

#include "storage/cluster/store_version.h"
#include "txn/space_int.h"

const struct cluster_version *txn_cluster_version(struct txn_space *s)
{
    return store_cluster_version(s->o.store);
}

struct store_version *txn_store_version(struct txn_space *s)
{
    return store_version_of(s->o.store);
}

const struct cluster_version *txn_version(const struct txn *t)
{
    return txn_cluster_version(t->s);
}
