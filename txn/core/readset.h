/*
 * readset.h - what a transaction has read without locks: stretches of keys, for the moment when it has to lock them.
 *
 * Thread: the transaction's. No I/O: a core.
 */
#ifndef MRD_TXN_READSET_H
#define MRD_TXN_READSET_H

#include <stdbool.h>

#include "base/arena.h"
#include "base/key_span.h"

enum { READSET_MAX = 4096 }; /* stretches; who reads more locks from then on */

struct readset {
    struct arena mem;
    struct key_span *spans; /* owned */
    size_t n, cap;
};

void readset_init(struct readset *r);
void readset_fini(struct readset *r); /* zeroed memory is fine */
/* Copies. A stretch that adjoins the last one, as the slices of a scan do, makes that one longer. */
void readset_add(struct readset *r, struct key_span span);
void readset_add_key(struct readset *r, struct bytes key);
/* In order of key, and one of those that overlap or touch. */
void readset_unite(struct readset *r);
/* Widens the spans to ever shorter prefixes of their keys, until at most READSET_MAX / 2 remain. */
void readset_widen(struct readset *r);

#endif
