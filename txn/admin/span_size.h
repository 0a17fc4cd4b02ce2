/*
 * span_size.h - how many bytes a span of keys holds, in one replica. Thread: any; it may block.
 */
#ifndef MRD_TXN_SPAN_SIZE_H
#define MRD_TXN_SPAN_SIZE_H

#include "base/key_span.h"
#include "txn/txn.h"

struct engine;

enum { SPAN_SIZE_EXACT_BYTES = 2 * 1024 * 1024 };

/* Ascending keys whose tablets have one leader. 0 stands for this node. */
struct led_spans {
    node_id leader;
    const struct key_span *spans;
    size_t n;
};

/* A size that decides something, such as a quota. */
struct size_limit {
    uint64_t bytes;
    uint64_t recounted; /* set to the bytes that were read to be sure of the side */
    /* If the old versions that the size leaves out may exceed old_bytes, measure_old is called with
     * their keys, once for each leader. It may be NULL. */
    uint64_t old_bytes;
    enum status (*measure_old)(void *arg, struct led_spans keys, struct err *err);
    void *arg;
};

/* Adds the bytes of the keys and values in the spans to *io_bytes. Up to SPAN_SIZE_EXACT_BYTES of a
 * span in each tablet, the current rows are counted. Above that the tablet's own estimate is used,
 * which includes old versions only if the span has the whole tablet. All tablets are asked at once,
 * twice.
 *
 * An estimate for a part of a tablet depends on the tablet's other keys. If such estimates could
 * put the sum on the wrong side of `limit`, which may be NULL, those parts are counted instead. */
enum status txn_span_size(struct txn_space *s, const struct key_span *spans, size_t n,
                          struct size_limit *limit, const struct txn_patience *how,
                          uint64_t *io_bytes, struct err *err) MRD_CHECKED;

/* Returns the engine of this node's store, in which mvcc_measure_old() finds the old versions. */
struct engine *txn_local_engine(struct txn_space *s);

#endif
