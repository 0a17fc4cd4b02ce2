/* isolation.h - a late choice of a transaction's isolation level. Thread: the transaction's. */
#ifndef MRD_TXN_GATEWAY_ISOLATION_H
#define MRD_TXN_GATEWAY_ISOLATION_H

#include "txn/txn.h"

/* For a transaction that has not read or written yet. It keeps its id and its age. */
void txn_set_isolation(struct txn *t, enum txn_isolation level);
/* For a SERIALIZABLE transaction that will probably only read. When its read set is full, it
 * remembers wider spans instead of starting to lock. A later write may then conflict with more. */
void txn_widen_reads(struct txn *t);

#endif
