/*
 * admin.h - administration of tablets: splits, merges, sizes and digests, and the periodic
 * maintenance calls. Transactions are in txn/txn.h.
 */
#ifndef MRD_TXN_ADMIN_ADMIN_H
#define MRD_TXN_ADMIN_ADMIN_H

#include "storage/paxos/config.h"
#include "txn/txn.h"

/* The keys from `at` on, up to where their tablet ends, become a tablet of their own; stays: as
 * txn_tablet has it. ST_REJECT 42710: one begins there already; 22023: the catalog's keys stay
 * together. ST_RETRY: there was no moment for it, or no leader; it may come yet. */
enum status txn_split(struct txn_space *s, struct bytes at, bool stays,
                      const struct txn_patience *how, struct err *err) MRD_CHECKED;

/* The two tablets that meet at `at` become one. The right one's keys wait meanwhile: for a
 * checkpoint on each node. ST_REJECT 42704: none begins there; 55000: they cannot be joined, as
 * they lie on different nodes. ST_RETRY as above; what was begun is taken back, if not at once then
 * by txn_tend_frozen. */
enum status txn_merge(struct txn_space *s, struct bytes at, const struct txn_patience *how,
                      struct err *err) MRD_CHECKED;
/* Tablets that are led here, and that somebody froze to join them with their neighbours and then
 * fell silent: they are joined, or thaw. Now and then. */
void txn_tend_frozen(struct txn_space *s, const struct txn_patience *how);

/* The tablet that holds the key, as its leader knows it. tablet_list.h asks many at once. */
struct txn_tablet {
    uint64_t group;
    node_id leader;
    struct bytes start, end; /* end empty: above all keys */
    uint64_t generation;     /* grows with each split and merge */
    bool stays;    /* people asked for the border at its start: it is not joined with its left
                      neighbour unless they say so */
    bool measured; /* the next two are known. About; history and entries of indexes count, too */
    uint64_t bytes, rows;
    struct load_rates rates; /* keys a second that its leader was asked for */
    tstamp safe_ts;          /* all that was committed up to then is applied there */
    uint64_t lag;            /* entries of the log that some voter does not have yet */
    node_id replicas[PAXOS_MEMBERS_MAX];
    size_t n_replicas;
};
enum status txn_tablet_at(struct txn_space *s, struct bytes key, const struct txn_patience *how,
                          struct arena *mem, struct txn_tablet *out, struct err *err) MRD_CHECKED;

/* Where a tablet should be cut that this node leads, and why. */
enum txn_excess { TXN_TOO_LARGE = 1, TXN_TOO_BUSY };
struct txn_limits {
    uint64_t bytes;      /* of a tablet; 0: any */
    uint64_t keys_per_s; /* that are asked for; 0: any */
};
struct txn_cut {
    uint64_t group;
    enum txn_excess why;
    struct bytes at;    /* for txn_split */
    struct bytes start; /* of the tablet */
};
/* The next tablet behind group `after` (0: the first) that is above a limit, and would be shared by
 * a cut. False: there is none. */
bool txn_next_cut(struct txn_space *s, const struct txn_limits *limits, uint64_t after,
                  struct arena *mem, struct txn_cut *out);
/* The next tablet behind group `after` that this node leads, and that would be at most half of each
 * limit together with its right neighbour, on the same nodes. False: there is none. */
struct txn_pair {
    uint64_t group;
    struct bytes at; /* for txn_merge */
};
bool txn_next_pair(struct txn_space *s, const struct txn_limits *limits, uint64_t after,
                   const struct txn_patience *how, struct arena *mem, struct txn_pair *out);
/* Says in the map of tablets (txn/admin/map.h) what has changed of those that this node leads. One
 * thread. */
void txn_write_map(struct txn_space *s, const struct txn_patience *how);
/* How many tablets have a replica here. */
size_t txn_count_tablets(struct txn_space *s);
/* What a tablet that this node leads has been asked for lately. */
struct load_span txn_tablet_load(struct txn_space *s, uint64_t group);

/* Digest of [start, end) at t on one node, for comparing replicas. Waits until that node has
 * applied t. */
enum status txn_digest(struct txn_space *s, node_id node, struct bytes start, struct bytes end,
                       tstamp t, struct mvcc_digest *out, struct err *err) MRD_CHECKED;
/* A timestamp at or below which this node's leader has applied everything: good for digests. */
enum status txn_stable_ts(struct txn_space *s, tstamp *out_ts, struct err *err) MRD_CHECKED;

/* Reads the history settings and the protected timestamps, and passes them to this node's store.
 * It collects only as far as the last such read allows. Call it every few seconds. */
enum status txn_learn_histories(struct txn_space *s, const struct txn_patience *how,
                                struct err *err) MRD_CHECKED;
/* Logs an empty command in each tablet led here whose old versions have expired by the clock, but
 * not yet by the time of its log, which the GC horizon follows. Call it every few seconds. */
void txn_advance_idle_tablets(struct txn_space *s, const struct txn_patience *how);

#endif
