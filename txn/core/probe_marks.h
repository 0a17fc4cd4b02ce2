/*
 * probe_marks.h - which waiting transactions the deadlock searches have already visited (T2).
 *
 * A search is named by its origin and a number that rises with each search of that origin. Marks
 * expire after some seconds, which at worst makes a very slow search visit a waiter again.
 * Zeroed memory is an empty set. Thread: the caller provides the mutex.
 */
#ifndef MRD_TXN_PROBE_MARKS_H
#define MRD_TXN_PROBE_MARKS_H

#include <stdint.h>

#include "txn/core/idmap.h"

struct probe_marks {
    struct idmap by_origin;
    int64_t swept_mono;
};

/* Marks the waiter. Returns false if this search, or a later one of its origin, already has. */
bool probe_marks_add(struct probe_marks *m, struct txn_id origin, uint32_t search,
                     struct txn_id waiter, int64_t mono_ns);
void probe_marks_fini(struct probe_marks *m);

#endif
