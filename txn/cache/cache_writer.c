/* Lets a transaction wait for client caches before its commit, where the wait delays no other. */
#include "txn/cache/cache_gateway.h"
#include "txn/gateway/row_locks.h"
#include "txn/space_int.h"

enum status txn_lock_from_caches(struct txn *t, struct bytes key, struct err *err)
{
    struct mvcc_item item = {.key = key};
    bool before = t->ref.awaits_caches;
    struct arena mem;
    size_t n;
    enum status st;

    arena_init(&mem, 0);
    t->ref.awaits_caches = txn_has_lock_terms(t);
    st = txn_get_many(t, &item, 1, TXN_LOCK_EXCLUSIVE, &mem, &n, err);
    t->ref.awaits_caches = before;
    arena_fini(&mem);
    return st;
}
