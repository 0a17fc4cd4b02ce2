/*
 * read_ahead.h - while a scan reads one tablet, other threads read the next ones (T28).
 *
 * A lane reads one tablet for the scan, in a read-only transaction of its own at the scan's
 * timestamp, and keeps what it gets. When the scan arrives there it takes that as one slice, and
 * reads the rest of the tablet itself. So a lane is never needed: one that fails, is full, or has
 * found no thread has only done less.
 *
 * Thread: that of the scan. Lanes share nothing with it but the space, and may outlive it.
 */
#ifndef MRD_TXN_READ_AHEAD_H
#define MRD_TXN_READ_AHEAD_H

#include "txn/rpc/request.h"

enum {
    READ_AHEAD_LANES = 7,              /* of one scan */
    READ_AHEAD_BYTES = 2 * 1024 * 1024 /* a lane stops when it holds so much: back-pressure */
};

/* Zeroed memory is one without lanes. */
struct read_ahead {
    struct lane *lanes[READ_AHEAD_LANES]; /* by key */
    size_t n_lanes;
    struct buf covered; /* up to where tablets were looked at; empty: none was */
    tstamp ts;          /* of all lanes */
};

/* What is left of a scan. Bytes are copied. */
struct read_ahead_scan {
    struct bytes start, end;
    struct bytes reducer;                     /* packed, or empty */
    struct bytes (*filter_packed)(void *arg); /* asked when a lane starts; may be NULL */
    void *filter_arg;
    bool only_here; /* the tablets on other nodes need no lanes (remote_slices.h) */
    bool skips;     /* it has a txn_scan_options.skip */
};

/* Starts lanes for the tablets behind the one that holds scan->start, as many as are known and have room. */
void read_ahead_extend(struct read_ahead *ra, struct txn *t, const struct read_ahead_scan *scan);
/* True: a lane has read from `start` on, at the transaction's timestamp. Its rows are added to `out`, and
 * out->resume says how far it came. May wait for the slice that the lane is reading. */
bool read_ahead_take(struct read_ahead *ra, struct txn *t, struct bytes start, struct answer *out);
/* Does not wait. It can be used again. */
void read_ahead_fini(struct read_ahead *ra);

#endif
