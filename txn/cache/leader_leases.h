/*
 * leader_leases.h - what the read leases of client caches require of a leader.
 *
 * Every function wants l->mu held, unless it says otherwise. A leader without leases has
 * l->leases == NULL, and the inline functions then cost one load.
 */
#ifndef MRD_TXN_CACHE_LEADER_LEASES_H
#define MRD_TXN_CACHE_LEADER_LEASES_H

#include "txn/core/leases.h"
#include "txn/range/leader_int.h"

static inline struct lease_clock leader_lease_clock(const struct leader *l)
{
    return (struct lease_clock){tt_now(l->o.tt), leader_mono(l)};
}

/* Extends the holder within the Paxos lease (RL3), and returns the duration for the cache. */
int64_t leader_extend_holder_locked(struct leader *l, struct lease_holder *h);

bool leader_revoke_for_write_locked(struct leader *l, struct ltxn *x, const struct lcommit *c,
                                    struct leader_wait *w);
/* RL4: revokes the leases on the keys of x's COMMIT or PREPARE. Returns true if the caller is
 * parked. Otherwise it may propose in this critical section. */
static inline bool leader_awaits_leases_locked(struct leader *l, struct ltxn *x,
                                               const struct lcommit *c, struct leader_wait *w)
{
    return (l->leases != NULL || x->lease_wait_mono != 0) &&
           leader_revoke_for_write_locked(l, x, c, w);
}

/* The same for a batch of intents, whose keys ascend. Safety does not need it, but a transaction
 * with intents is not retried when its PREPARE waits for long. */
bool leader_batch_awaits_leases_locked(struct leader *l, struct ltxn *x,
                                       const struct leader_commit *batch, struct leader_wait *w);

/* Revokes the leases on keys that the caller has locked, and parks it if some are left. Takes
 * l->mu. */
void leader_await_leases_on(struct leader *l, const struct mvcc_item *items, size_t n,
                            struct leader_wait *w);

/* RL7: revokes the leases on the catalog version, before a schema change stops any gateway. Returns
 * true if the caller is parked. Takes l->mu. */
bool leader_awaits_catalog_leases(struct leader *l, struct leader_wait *w);

/* RL8: revokes all leases before a split. Returns true if the caller is parked. */
bool leader_awaits_all_leases_locked(struct leader *l, struct leader_wait *w);
/* The same before a FREEZE. Parks the caller briefly, then fails with ST_REJECT and 55006. */
enum status leader_freeze_awaits_leases_locked(struct leader *l, struct leader_wait *w,
                                               struct err *err);
/* RL8: revokes all leases before the term ends. Returns true if the transfer has to wait. */
bool leader_transfer_awaits_leases_locked(struct leader *l, enum yield_need need);

/* Returns the time up to which a cache may rely on a lease of this term or the one that ended. */
tstamp leader_leases_end_locked(const struct leader *l);
void leader_expire_leases_locked(struct leader *l);
void leader_end_leases_locked(struct leader *l); /* with the term */

/* A record of a cache about one of its holders. */
struct holder_record {
    const struct cache_id *cache;
    node_id gateway; /* that has relayed it */
    enum cache_record kind;
    uint64_t number;
    struct cache_reader rest; /* the numbers that follow the holder */
};
/* Obeys the record. Returns false if the cache has to be told that the holder has ended; otherwise
 * appends any answer. Takes l->mu. */
bool leader_take_holder_record(struct leader *l, struct holder_record *r, struct buf *answer);

#endif
