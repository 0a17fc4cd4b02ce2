/*
 * history_holds.h - keeps the history of some spans for longer than their settings say.
 *
 * Unlike a protection, a hold is not stored and covers only its span. Each node derives the holds
 * anew whenever it reads the history settings, and lengthens those for its store. A low disk and
 * ALTER CLUSTER PURGE DROPPED override a hold. Thread: any.
 */
#ifndef MRD_TXN_ADMIN_HISTORY_HOLDS_H
#define MRD_TXN_ADMIN_HISTORY_HOLDS_H

#include "txn/txn.h"

/* Two spans, or a span and that of a history setting, are equal if they start with the same key.
 * Otherwise they nest as txn_keep_history() allows, or do not overlap. */
struct history_hold {
    const char *owner; /* for display */
    struct bytes start, end;
    int64_t history_ns; /* of the span, unless it has a setting of its own */
    tstamp since;       /* what is needed to read at this timestamp stays */
};

struct history_holds {
    struct history_hold *items;
    size_t n;
};

struct hold_source {
    /* Returns the holds at the timestamp of the read-only transaction, in mem. */
    enum status (*read)(void *arg, struct txn *t, const struct txn_patience *how, struct arena *mem,
                        struct history_holds *out, struct err *err);
    void *arg;
};

/* As txn_learn_histories(), with the holds of this source. One thread at a time. */
enum status txn_learn_held_histories(struct txn_space *s, struct hold_source source,
                                     const struct txn_patience *how, struct err *err) MRD_CHECKED;
/* A source without a function has no holds. */
enum status history_holds_read(struct hold_source source, struct txn *t,
                               const struct txn_patience *how, struct arena *mem,
                               struct history_holds *out, struct err *err) MRD_CHECKED;
/* Returns a hold that still needs the key, whose span was dropped at `died`; or NULL. */
const struct history_hold *history_holds_find(const struct history_holds *holds, struct bytes key,
                                              tstamp died);

#endif
