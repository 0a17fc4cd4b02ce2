/* isolation.h - a late choice of a transaction's isolation level. Thread: the transaction's. */
#ifndef MRD_TXN_GATEWAY_ISOLATION_H
#define MRD_TXN_GATEWAY_ISOLATION_H

#include "txn/txn.h"

/* For a transaction that has not read or written yet. It keeps its id and its age. */
void txn_set_isolation(struct txn *t, enum txn_isolation level);

#endif
