/*
 * change_request.h - REQUEST_CHANGES at the leader, and the format of its answer.
 *
 * The request has a span, a position (t, changes.key), a size (limit) and changes.want. The answer
 * covers the span's keys in one tablet. Its `value` is a batch: the changes in order, then the
 * position of the next request. Thread: as request_run().
 */
#ifndef MRD_TXN_CHANGES_CHANGE_REQUEST_H
#define MRD_TXN_CHANGES_CHANGE_REQUEST_H

#include "storage/mvcc/mvcc_changes.h"
#include "txn/rpc/request.h"

/* Sets a->value, a->done, and in a->resume the end of the keys that it covers. A request that finds
 * nothing, and is not complete through changes.want, is parked once. */
enum status request_run_changes(struct leader *l, struct request *rq, struct answer *a,
                                struct leader_wait *w, struct err *err) MRD_CHECKED;

/* CS11: returns a timestamp such that the span has no change from `from` through it. 0 if the
 * tablet was written since, holds only a part of the span, or cannot promise a timestamp. */
tstamp change_quiet_through(struct leader *l, struct bytes start, struct bytes end, tstamp from);

/* Decodes the next item of a batch. False at the last one, which has only a position, and if the
 * batch is malformed (r->bad). */
bool change_batch_next(struct rd *r, struct row_change *out);

#endif
