/*
 * remote_slices.h - reads the tablets of a scan that other nodes lead, all at once (T28, T44).
 *
 * The slices wait here in key order until the scan reaches them. The scan reads whatever is missing
 * itself, so a slice that fails or is dropped only loses time. Thread: the scan's.
 */
#ifndef MRD_TXN_GATEWAY_REMOTE_SLICES_H
#define MRD_TXN_GATEWAY_REMOTE_SLICES_H

#include "txn/gateway/read_ahead.h"

enum { REMOTE_SLICES_BYTES = 8 * 1024 * 1024 }; /* no request is sent while more is buffered */

struct remote_slices;

enum remote_extent {
    REMOTE_ALL,
    REMOTE_GROWING /* the scan may stop early, and reads ahead in proportion to its progress */
};

/* Returns NULL unless several tablets of the scan are on other nodes. It may block to find out. */
struct remote_slices *remote_slices_open(struct txn *t, struct key_span keys,
                                         enum remote_extent extent);
/* Locks and reads the next tablets as `like` would, as far as that needs no wait (T45). It sets
 * *out even if it fails. */
enum status remote_slices_lock(struct txn *t, const struct read_ahead_scan *scan,
                               const struct request *like, struct remote_slices **out,
                               struct err *err) MRD_CHECKED;
/* Reads the next tablets of a scan that goes backward without locks, a multiple of those that it
 * has passed. */
struct remote_slices *remote_slices_read_back(struct txn *t, const struct read_ahead_scan *scan,
                                              size_t n_passed);
/* Sends requests, and waits for the slice at scan->start if that is in flight. If there is one, its
 * rows are added to `out`, out->resume says where it ends, and the result is true. */
bool remote_slices_take(struct remote_slices *r, const struct read_ahead_scan *scan,
                        struct answer *out);
/* Returns false once it should be closed: the scan reads at another timestamp or in another mode,
 * the slices that were read at once are used up, or the rows of large tablets would be sent
 * although this node has replicas of them. */
bool remote_slices_are_useful(const struct remote_slices *r, int mode);
size_t remote_slices_bytes(const struct remote_slices *r); /* that are buffered; NULL is fine */
void remote_slices_close(struct remote_slices *r);         /* does not wait; NULL is fine */

#endif
