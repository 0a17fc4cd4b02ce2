/*
 * wire_int.h - what the encodings of requests and of answers share.
 */
#ifndef MRD_TXN_RPC_WIRE_INT_H
#define MRD_TXN_RPC_WIRE_INT_H

#include "txn/rpc/wire.h"

enum status wire_malformed(struct err *err);
void wire_put_border(struct buf *b, const struct leader_border *border);
void wire_get_border(struct rd *rd, struct leader_border *out);
void wire_put_where(struct buf *b, const struct route *where);
void wire_get_where(struct rd *rd, struct route *out); /* its keys point into the input */
bool wire_wants_proof(const struct request *rq);

#endif
