/*
 * prefetch.h - batches reads that would each take a round trip to another node (T29).
 *
 * A caller queues the keys and spans that it is about to read, and fetches them with a few
 * requests. The ordinary calls of txn.h then find their answers in a cache. Prefetching takes the
 * locks of the reads that it stands for, and never changes a result. Reads that this node can
 * serve by itself are not queued.
 *
 * Thread: the transaction's.
 */
#ifndef MRD_TXN_GATEWAY_PREFETCH_H
#define MRD_TXN_GATEWAY_PREFETCH_H

#include "txn/txn.h"

/* Returns how many requests the transaction's reads and locks have sent to other nodes. */
uint64_t txn_round_trips(const struct txn *t);

/* Starts a batch. Answers of earlier batches may be evicted. */
void txn_prefetch_begin(struct txn *t);
/* Queues a read by txn_get(), txn_get_many() or txn_lock_key(). Copies the key. */
void txn_prefetch_key(struct txn *t, struct bytes key, enum txn_lock lock);
/* Queues the first slice of a forward scan. Copies the bounds. */
void txn_prefetch_scan(struct txn *t, const struct txn_scan_options *scan);
/* Sends the queued reads, keys before spans, and empties the queue. Stops early when the cache is
 * full. *out_n, which may be NULL, is the number of reads that were answered. */
enum status txn_prefetch_fetch(struct txn *t, size_t *out_n, struct err *err) MRD_CHECKED;
/* Frees the cache. */
void txn_prefetch_clear(struct txn *t);

/* Between these two calls a read that would be sent to another node is queued instead, and fails
 * with ST_RETRY and without an error text. The second call returns whether that has happened.
 * Meanwhile txn_prefetch_begin() and txn_prefetch_fetch() do nothing. */
void txn_prefetch_record(struct txn *t);
bool txn_prefetch_stop_recording(struct txn *t);

#endif
