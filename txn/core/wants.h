/*
 * wants.h - the keys that a session's last attempts have written, or wanted to.
 *
 * Under contention they predict the next attempt. It locks such a key exclusively as soon as it reads it, so that no shared lock has to be
 * upgraded; and after a failure it locks the hot ones, which were wanted again and again, before anything else and in the order of keys
 * (preclaiming), so that attempts queue up instead of ending each other. A wrong prediction costs a lock, never a right answer.
 *
 * Thread: the session's. No I/O: a core. Zeroed memory is empty.
 */
#ifndef MRD_TXN_WANTS_H
#define MRD_TXN_WANTS_H

#include <stdbool.h>

#include "base/bytes.h"

enum { WANTS_MAX = 64 }; /* keys; those that were not wanted for longest make room */

struct want {
    uint64_t hash;
    uint8_t *key; /* owned; NULL until a second attempt wants it */
    uint32_t len;
    /* A bit for each of the last 16 attempts that wanted it; the highest is the present one. */
    uint16_t attempts;
};

struct wants {
    size_t n, n_present;
    struct want at[WANTS_MAX];
};

void wants_clear(struct wants *w); /* also before its memory goes */
/* The next attempt begins. One that wanted nothing does not count. */
void wants_begin(struct wants *w);
void wants_add(struct wants *w, struct bytes key); /* copies */
bool wants_has(const struct wants *w, struct bytes key);
/* The hot keys, ascending, and how many. They are good until the next wants_add, wants_begin or wants_clear. */
size_t wants_hot(const struct wants *w, struct bytes out[WANTS_MAX]);

#endif
