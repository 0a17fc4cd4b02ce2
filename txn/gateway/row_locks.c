#include "txn/gateway/row_locks.h"

#include "txn/admin/version.h"
#include "txn/changes/tracked.h"
#include "txn/space_int.h"

bool txn_has_lock_terms(const struct txn *t)
{
    return version_allows(txn_cluster_version(t->s), FEATURE_ROW_LOCK_TERMS);
}

bool txn_can_await(const struct txn *t)
{
    return t->isolation != TXN_SERIALIZABLE && t->mode == TXN_READ_WRITE && txn_has_lock_terms(t);
}

/* A note that names the key itself says that its row has ended. The next write inherits it. */
enum status txn_begin_row(struct txn *t, struct bytes key, struct err *err)
{
    const struct wbuf_value *own;
    enum status st;

    if (!t->has_deleted || txn_is_private(t, key) || !txn_has_lock_terms(t))
        return ST_OK;
    TRY(wbuf_get(&t->writes, key, &own, err));
    if (own == NULL || !own->tombstone || own->moved.len > 0)
        return ST_OK;
    st = own->tracked ? txn_move_tracked(t, key, key, err) : txn_move(t, key, key, err);
out:
    return st;
}
