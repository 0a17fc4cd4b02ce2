/*
 * shown.h - what people may see of the transactions of a node: the locks at its leaders, and who holds how many.
 *
 * A look at what is there now, leader by leader; nothing is changed by it. Any thread.
 */
#ifndef MRD_TXN_SHOWN_H
#define MRD_TXN_SHOWN_H

#include "txn/core/conflict.h"
#include "txn/txn.h"

enum { TXN_SHOWN_BLOCKERS = 4 };

struct txn_shown_lock {
    struct bytes start, end; /* a point k ends at k 0x00; a table lock has table_lock_key() twice */
    bool exclusive;
    bool waits;
    int64_t for_ns;   /* it waits, or is held, for so long */
    struct txn_id by; /* whose it is: txn_id_of() as the transaction began */
    struct txn_id blockers[TXN_SHOWN_BLOCKERS]; /* some of those whom it waits for */
    size_t n_blockers;
};
/* A transaction with locks, at one leader: it may have more at others. */
struct txn_shown_holder {
    struct txn_id id;
    tstamp age;
    uint64_t n_locks;
    bool waits; /* for another one */
    bool ends;  /* its commit is under way */
};

/* At most n_max, those that wait before those that are held, of each leader. True: there are more. */
bool txn_show_locks(struct txn_space *s, size_t n_max, struct arena *mem,
                    struct txn_shown_lock **out, size_t *out_n);
bool txn_show_holders(struct txn_space *s, size_t n_max, struct arena *mem,
                      struct txn_shown_holder **out, size_t *out_n);

uint64_t txn_n_writes(const struct txn *t); /* keys that it has written */
node_id txn_node(const struct txn_space *s);
/* About now, for people; 0: this node does not know. */
tstamp txn_now(const struct txn_space *s);
/* A time that has certainly passed; 0 if this node has no clock bound. */
tstamp txn_earliest(const struct txn_space *s);

#endif
