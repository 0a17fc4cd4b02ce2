/*
 * load.h - how much is asked of a tablet, and of which of its keys.
 *
 * Counts keys that are read and written, and keeps a sample of them for each window of time. Where half of the sampled keys lie on either side
 * the tablet could be cut, if two windows agree: a border among keys that rise with time has nothing on one side soon after, and a single
 * hot key has none that helps. Counting is one atomic addition; one key in `every` is copied, under a mutex of its own, a leaf.
 *
 * Threads: load_turn one at a time, all else any.
 */
#ifndef MRD_TXN_LOAD_H
#define MRD_TXN_LOAD_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/arena.h"
#include "base/bytes.h"

struct load;

enum {
    LOAD_EVERY =
        61, /* one key in so many is sampled; a prime, as requests often have some round number of them */
    LOAD_WINDOW_S = 10,
    LOAD_BUSY_WINDOWS = 3 /* in a row, before it counts as busy */
};

enum load_kind { LOAD_READ, LOAD_WRITE, LOAD_KINDS };

struct load_options {
    uint32_t every;    /* 0: LOAD_EVERY */
    int64_t window_ns; /* 0: LOAD_WINDOW_S */
};

struct load *load_new(const struct load_options *opts);
void load_free(struct load *l);

/* So many keys more. True: the *out_i-th of them is to be given to load_sample. */
bool load_count(struct load *l, enum load_kind kind, size_t n, size_t *out_i);
void load_sample(struct load *l, struct bytes key);

static inline void load_note(struct load *l, enum load_kind kind, struct bytes key)
{
    size_t i;

    if (load_count(l, kind, 1, &i))
        load_sample(l, key);
}

/* Now and then: the window may be over. */
bool load_turn(struct load *l, int64_t mono_ns); /* true: keys were sampled lately */
/* The tablet's keys are others than they were: nothing that was seen counts any more. */
void load_forget(struct load *l);
/* This node begins to lead: what it has counted so far is not all that the tablet was asked for. */
void load_restart(struct load *l);

/* Keys a second, in the last window. */
struct load_rates {
    uint64_t reads, writes;
};
struct load_rates load_rates(struct load *l);
/* Keys a second, in the quietest and in the busiest of the last LOAD_BUSY_WINDOWS. */
struct load_span {
    bool known; /* all of these windows began after load_restart and load_forget */
    uint64_t least, most;
};
struct load_span load_span(struct load *l);
/* For LOAD_BUSY_WINDOWS the tablet was asked for more than that many keys a second, and a border at *out_at, at or above `least`, would share them.
 * Copied into mem. */
bool load_middle(struct load *l, uint64_t above_per_s, struct bytes least, struct arena *mem,
                 struct bytes *out_at);

#endif
