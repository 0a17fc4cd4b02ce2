/*
 * request_batch.h - the leader's side of REQUEST_SCANS, REQUEST_LOCK_KEYS and REQUEST_WRITTEN.
 *
 * All answer a prefix of what they are asked, and wait as request_run() does.
 * Thread: the request's.
 */
#ifndef MRD_TXN_RPC_REQUEST_BATCH_H
#define MRD_TXN_RPC_REQUEST_BATCH_H

#include "txn/rpc/request.h"

/* Reads one slice of each span. In the answer each slice is followed by a row without a key, whose
 * value is where the scan resumes, or empty if the slice covers its span. */
enum status request_run_scans(struct leader *l, struct request *rq, struct answer *a,
                              struct leader_wait *w, struct err *err) MRD_CHECKED;
/* Locks the existence of rows exclusively. a->ts is the leader's last assigned timestamp (T30). */
enum status request_run_lock_keys(struct leader *l, struct request *rq, struct answer *a,
                                  struct leader_wait *w, struct err *err) MRD_CHECKED;
/* GETS in the mode REQUEST_WRITTEN. */
enum status request_run_written(struct leader *l, struct request *rq, struct answer *a,
                                struct leader_wait *w, struct err *err) MRD_CHECKED;

#endif
