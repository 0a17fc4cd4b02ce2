/*
 * notice.h - serves the messages about open transactions and schema leases that never wait. A
 * malformed one is dropped. Thread: any.
 */
#ifndef MRD_TXN_RPC_NOTICE_H
#define MRD_TXN_RPC_NOTICE_H

#include "base/bytes.h"
#include "base/ids.h"

struct txn_space;

struct notice {
    struct txn_space *s;
    uint16_t type;
    node_id from;
    struct bytes payload;
};

/* Serves WIRE_ROLLBACK, WIRE_HEARD or WIRE_STUCK. Returns false if another leader may still hold
 * locks that were to be released. */
bool notice_serve_ids(const struct notice *x);
/* Serves WIRE_RECALL or WIRE_RETURNED. */
void notice_serve_recall(const struct notice *x);

#endif
