/*
 * currvals.h - what currval() and lastval() tell a session, and random() after setseed().
 *
 * A rollback does not undo them, but work that is repeated unseen must find them as they were the
 * first time (L4). Without a seed, a mark costs nothing until they change. Thread: the session's.
 */
#ifndef MRD_SQL_SESSION_CURRVALS_H
#define MRD_SQL_SESSION_CURRVALS_H

#include <stdbool.h>
#include <stdint.h>

#include "base/array.h"
#include "base/rng.h"

struct currval_list {
    ARRAY_OF(struct currval {
        uint32_t sequence;
        int64_t value;
    })
    uint32_t latest; /* the sequence of lastval(); 0: none */
    struct rng rng;  /* only in a saved list */
};

struct currval_mark {
    struct currval_list *saved; /* owned; NULL: nothing has changed since the mark */
    struct currval_mark *next;
};

struct currvals {
    struct currval_list now;
    struct currval_mark txn;    /* the start of the latest transaction */
    struct currval_mark *marks; /* borrowed: all others */
    struct rng *rng;            /* borrowed, like the flag */
    const bool *is_seeded;
};

struct session;
struct currvals *session_currvals(struct session *s);

void currvals_fini(struct currvals *c);
/* Returns NULL if the session has no value of the sequence. */
const int64_t *currvals_find(const struct currvals *c, uint32_t sequence);
void currvals_note(struct currvals *c, uint32_t sequence, int64_t value);
void currvals_forget(struct currvals *c);

void currvals_begin_txn(struct currvals *c);
/* The mark must stay in place until it is released. */
void currvals_mark(struct currvals *c, struct currval_mark *mark);
void currvals_go_back(struct currvals *c, struct currval_mark *mark);
void currvals_release(struct currvals *c, struct currval_mark *mark);
/* Makes a mark that may be moved, of the values at another one or, if that is NULL, of the present.
 * currvals_drop() frees it. */
void currvals_copy(const struct currvals *c, const struct currval_mark *at,
                   struct currval_mark *out);
void currvals_drop(struct currval_mark *mark);

#endif
