#include "txn/key_slack.h"

#include "txn/admin/version.h"
#include "txn/space_int.h"

static size_t key_max(struct txn_space *s)
{
    return version_allows(txn_cluster_version(s), FEATURE_SELECTIVE_RECOVERY)
               ? TXN_KEY_WITH_SLACK_MAX
               : TXN_KEY_MAX;
}

size_t txn_key_max(const struct txn *t)
{
    return t != NULL ? key_max(t->s) : TXN_KEY_WITH_SLACK_MAX;
}

enum status txn_check_key(struct txn_space *s, struct bytes key, struct err *err)
{
    if (key.len == 0 || (key.len > TXN_KEY_MAX && key.len > key_max(s)) || key.ptr[0] == 0)
        return err_set(err, ST_REJECT, SQLSTATE_PROGRAM_LIMIT_EXCEEDED,
                       "a key of %zu bytes exceeds the limit of %d or is not a valid row key",
                       key.len, TXN_KEY_MAX);
    return ST_OK;
}
