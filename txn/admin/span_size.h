/*
 * span_size.h - how many bytes a span of keys holds, in one replica. Thread: any; it may block.
 */
#ifndef MRD_TXN_SPAN_SIZE_H
#define MRD_TXN_SPAN_SIZE_H

#include "base/key_span.h"
#include "txn/txn.h"

enum { SPAN_SIZE_EXACT_BYTES = 2 * 1024 * 1024 };

/* Adds the bytes of the keys and values in the spans to *io_bytes. Up to SPAN_SIZE_EXACT_BYTES of a
 * span in each tablet, the current rows are counted. Above that the tablet's own estimate is used,
 * which includes old versions. All tablets are asked at once, twice. */
enum status txn_span_size(struct txn_space *s, const struct key_span *spans, size_t n,
                          const struct txn_patience *how, uint64_t *io_bytes,
                          struct err *err) MRD_CHECKED;

#endif
