/* The calls of the txn layer that have nothing to do in a memspace. */
#include <stdlib.h>

#include "base/check.h"
#include "txn/cache/cache_gateway.h"
#include "txn/commit/commit_order.h"
#include "txn/gateway/amend.h"
#include "txn/gateway/isolation.h"
#include "txn/gateway/key_fence.h"
#include "txn/gateway/near.h"
#include "txn/gateway/prefetch.h"
#include "txn/gateway/row_locks.h"
#include "txn/gateway/row_moves.h"

#pragma GCC diagnostic ignored "-Wunused-parameter"

/* No read goes to another node, so nothing is prefetched and no fence has a timestamp. */
bool txn_fence_is_behind(const struct txn *t, tstamp ts)
{
    abort();
}

enum status txn_fence_advance(struct txn *t, tstamp *io_ts, struct err *err)
{
    abort();
}

enum status txn_fence_finish(struct txn *t, struct err *err)
{
    abort();
}

uint64_t txn_round_trips(const struct txn *t)
{
    return 0;
}

void txn_prefetch_begin(struct txn *t) {}
void txn_prefetch_key(struct txn *t, struct bytes key, enum txn_lock lock) {}
void txn_prefetch_scan(struct txn *t, const struct txn_scan_options *scan) {}
void txn_prefetch_clear(struct txn *t) {}
void txn_end_snapshot(struct txn *t) {}
void txn_expect_read(struct txn *t, struct bytes key, struct bytes next, enum txn_lock lock) {}

enum status txn_prefetch_fetch(struct txn *t, size_t *out_n, struct err *err)
{
    ASSERT(out_n == NULL);
    return ST_OK;
}

void txn_prefetch_record(struct txn *t)
{
    abort();
}

bool txn_prefetch_stop_recording(struct txn *t)
{
    abort();
}

/* Row versions are tested on clusters. */
tstamp txn_scan_row_ts(const struct txn_scan *sc)
{
    abort();
}

enum status txn_amend(struct txn *t, struct key_span span, txn_amend_fn *fn, void *arg,
                      struct err *err)
{
    abort();
}

bool txn_has_lock_terms(const struct txn *t)
{
    return true;
}

/* A memspace keeps every lock, as a cluster below version 3 does. */
bool txn_can_await(const struct txn *t)
{
    return false;
}

enum status txn_begin_row(struct txn *t, struct bytes key, struct err *err)
{
    return ST_OK;
}

bool txn_unlock_since(struct txn *t, size_t savepoint)
{
    return false;
}

enum status txn_lock_name(struct txn *t, struct bytes key, enum txn_lock lock, struct err *err)
{
    return txn_lock_key(t, key, lock, err);
}

void txn_scan_admit_lockers(struct txn_scan *sc) {}

/* No statement is planned again here. */
uint64_t txn_write_mark(const struct txn *t)
{
    return 0;
}

bool txn_wrote_after(const struct txn *t, uint64_t mark)
{
    return true;
}

enum status txn_row_leaves(struct txn *t, struct bytes key, struct bytes to, struct err *err)
{
    return ST_OK;
}

void txn_widen_reads(struct txn *t)
{
    (void)t;
}

/* There are no client caches. */
enum status txn_lock_from_caches(struct txn *t, struct bytes key, struct err *err)
{
    return ST_OK;
}

/* The sinks of these tests let no commits overlap. */
struct commit_position txn_commit_position(const struct txn *t)
{
    abort();
}

void txn_follow(struct txn *t, struct commit_position earlier)
{
    abort();
}

void txn_stop_following(struct txn *t)
{
    abort();
}

void txn_commit_abandon(struct txn *t)
{
    abort();
}
