/*
 * keyfilter.h - a Bloom filter that grows: which keys were surely never added?
 *
 * About 3 bytes for each key; a few of a thousand other keys are taken for added ones. It stops growing at 73 MiB, some
 * 28 million keys, and errs more often from then on. Zeroed memory is an empty filter. Thread: its owner's.
 */
#ifndef MRD_TXN_KEYFILTER_H
#define MRD_TXN_KEYFILTER_H

#include <stdbool.h>
#include <stdint.h>

#include "base/bytes.h"

enum { KEYFILTER_LEVELS = 4 };

struct keyfilter {
    uint64_t *levels[KEYFILTER_LEVELS]; /* owned; each is larger than the one before */
    size_t n_levels;
    size_t n_keys; /* in the last level, which takes the new ones */
};

void keyfilter_add(struct keyfilter *f, struct bytes key);
bool keyfilter_may_have(const struct keyfilter *f, struct bytes key);
void keyfilter_fini(struct keyfilter *f);

#endif
