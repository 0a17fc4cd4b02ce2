/*
 * leases.h - the read leases that one leader has granted to client caches.
 *
 * A lease covers the key spans that one cached result depends on. It belongs to a holder, which
 * stands for one cache and one lease duration, and all leases of a holder end together. The table
 * is separate from the lock table, so FOR UPDATE and SKIP LOCKED never encounter a lease.
 * docs/internals/cache.md has the invariants. No I/O and no clock. Thread: one at a time.
 */
#ifndef MRD_TXN_CORE_LEASES_H
#define MRD_TXN_CORE_LEASES_H

#include "base/array.h"
#include "base/ids.h"
#include "base/key_span.h"
#include "base/metrics.h"
#include "timesvc/tt.h"
#include "txn/cache/cache_protocol.h"
#include "txn/core/keytree.h"

enum {
    LEASE_MEMORY_MAX = 64 * 1024 * 1024, /* of all tables of a node */
    LEASE_ACCOUNTS = 1024,  /* caches whose ids collide share their part of that memory */
    LEASE_REVOKED_MAX = 256 /* unacknowledged revocations; one more revokes the whole holder */
};

/* Random, and secret: it authorizes renewals and acknowledgements. */
struct cache_id {
    uint8_t bytes[CACHE_ID_BYTES];
};

/* Shared by the tables of a node. `bytes` is also their memory budget. */
struct lease_metrics {
    struct metric *leases, *holders, *bytes;
    struct metric *grants, *refusals, *revocations, *timeouts, *hits, *misses;
    struct hist *wait_ns;
    int64_t cache_bytes[LEASE_ACCOUNTS]; /* `bytes` by cache; atomic */
};
void lease_metrics_init(struct lease_metrics *out, struct metrics *m);

/* RL10: a cache gets leases only while it holds less memory on the node than is still free. */
bool leases_have_room(const struct lease_metrics *m, const struct cache_id *cache);

/* One instant by both clocks. It has passed only when both say so. */
struct lease_time {
    tstamp ts;
    int64_t mono_ns;
};

struct lease_clock {
    struct tt_interval now;
    int64_t mono_ns;
};

struct lease;

struct lease_holder {
    struct keynode node; /* in the table, by cache id and number */
    struct cache_id cache;
    uint64_t number;
    node_id gateway; /* that relays revocations to the cache */
    int64_t duration_ns;
    struct lease_time end;
    bool revoked;          /* as a whole: it gets no more grants or renewals */
    struct keytree leases; /* by id */
    struct {
        ARRAY_OF(struct lease *)
    } unacknowledged; /* its revoked leases */
    bool has_news;    /* it is in the list of leases_next_news() */
    struct lease_holder *next_news;
};

struct lease_table {
    struct lease_metrics *metrics;
    struct keytree holders;
    struct keytree spans; /* an interval tree */
    struct lease_holder *news;
    uint64_t last_rank;
};

struct lease_table *lease_table_new(struct lease_metrics *metrics);
void lease_table_free(struct lease_table *t); /* NULL is fine */

/* Returns the holder that takes the cache's new leases of that duration, or NULL. */
struct lease_holder *leases_open_holder(const struct lease_table *t, const struct cache_id *cache,
                                        int64_t duration_ns);
struct lease_holder *leases_find_holder(const struct lease_table *t, const struct cache_id *cache,
                                        uint64_t number);
struct lease_holder *leases_add_holder(struct lease_table *t, const struct cache_id *cache,
                                       uint64_t number, int64_t duration_ns);
void leases_drop_holder(struct lease_table *t, struct lease_holder *h);

/* Raises the holder's end by its duration, but not beyond `limit`. Returns the time from
 * now.latest until then, which may be 0. */
int64_t leases_extend(struct lease_holder *h, struct lease_clock clock, tstamp limit);

/* Enters a lease on copies of the spans. One id may have several, from repeated requests. Returns
 * a number that tells this one from those. */
uint64_t leases_add(struct lease_table *t, struct lease_holder *h, uint64_t id,
                    const struct key_span *spans, size_t n);
/* Removes the lease that leases_add() returned `serial` for; with 0, all leases of the id. Returns
 * true if a writer may be waiting for that. */
bool leases_remove(struct lease_table *t, struct lease_holder *h, uint64_t id, uint64_t serial);
/* Appends the ids of the holder's unacknowledged revocations, as numbers of a record. */
void leases_put_revoked(const struct lease_holder *h, struct buf *out);

/* Revokes the leases that contain a key from `first` to `last`, both included. If the writer has to
 * wait for one, raises *io_until_mono to the time at which that wait is over at the latest. */
void leases_revoke(struct lease_table *t, struct bytes first, struct bytes last,
                   struct lease_clock clock, int64_t *io_until_mono);
/* Revokes every holder as a whole, and drops those that are expired or have no leases. */
void leases_revoke_all(struct lease_table *t, struct lease_clock clock, int64_t *io_until_mono);
/* Returns a holder whose cache has to be notified of revocations, or NULL. The caller takes all of
 * them before it makes another call. */
struct lease_holder *leases_next_news(struct lease_table *t);

/* Drops the holders whose end has passed. */
void leases_expire(struct lease_table *t, struct lease_clock clock);
/* Returns the highest end of any holder. */
tstamp leases_end(const struct lease_table *t);

#endif
