/*
 * dropped_spans.h - the key spans of dropped tables and indexes, for code that compares replicas.
 *
 * Replicas erase dropped keys at their own pace, so only the live keys can be compared.
 * Thread: the transaction's.
 */
#ifndef MRD_TXN_ADMIN_DROPPED_SPANS_H
#define MRD_TXN_ADMIN_DROPPED_SPANS_H

#include <stdbool.h>
#include <stddef.h>

#include "txn/txn.h"

struct dropped_spans {
    struct txn_note *items;
    size_t n;
};

/* Reads all of them into mem, without locks. */
enum status dropped_spans_read(struct txn *t, struct arena *mem, struct dropped_spans *out,
                               struct err *err) MRD_CHECKED;

/* Lowers *io_end to where the keys from `start` on turn from live to dropped or back. An empty end
 * is above all keys. Returns whether the keys up to there are live. */
bool dropped_spans_next(const struct dropped_spans *spans, struct bytes start,
                        struct bytes *io_end);

#endif
