/*
 * locate.h - which node leads a key, as far as this node knows. It asks no other node and changes
 * nothing, so the answer may be outdated. Thread: any.
 */
#ifndef MRD_TXN_ADMIN_LOCATE_H
#define MRD_TXN_ADMIN_LOCATE_H

#include "base/arena.h"
#include "base/ids.h"

struct txn;
struct txn_space;

struct txn_location {
    node_id leader;
    struct bytes start, end; /* of the key's tablet; an empty end is above all keys */
};

enum txn_located { TXN_LED_HERE, TXN_LED_ELSEWHERE, TXN_LEADER_UNKNOWN };

/* Sets *out for TXN_LED_ELSEWHERE, with its keys in mem. TXN_LED_HERE allocates nothing. */
enum txn_located txn_locate(struct txn_space *s, struct bytes key, struct arena *mem,
                            struct txn_location *out);

struct txn_leader {
    group_id tablet;
    node_id node; /* 0: it is not known */
};
struct txn_leader txn_locate_tablet(struct txn_space *s, group_id tablet);
/* Locates the lowest key that the transaction has written. Thread: the transaction's. */
struct txn_leader txn_locate_writes(struct txn *t);
/* Returns the locality that the node has announced, in mem; empty if none is known. */
const char *txn_locality_of(struct txn_space *s, node_id node, struct arena *mem);

#endif
