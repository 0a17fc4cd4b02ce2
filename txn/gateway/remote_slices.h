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

/* Returns NULL unless several tablets of the scan are on other nodes. It may block to find out. */
struct remote_slices *remote_slices_open(struct txn *t, struct key_span keys);
/* Sends requests, and waits for the slice at scan->start if that is in flight. If there is one, its
 * rows are added to `out`, out->resume says where it ends, and the result is true. */
bool remote_slices_take(struct remote_slices *r, const struct read_ahead_scan *scan,
                        struct answer *out);
/* Returns false once it should be closed: the transaction reads at another timestamp, or the rows
 * of large tablets would be sent although this node has replicas of them. */
bool remote_slices_are_useful(const struct remote_slices *r);
size_t remote_slices_bytes(const struct remote_slices *r); /* that are buffered; NULL is fine */
void remote_slices_close(struct remote_slices *r);         /* does not wait; NULL is fine */

#endif
