/*
 * conflict.h - what stood in the way of a transaction: a key, who has it, and for how long that was waited for.
 *
 * It goes along with an error as its detail, in a form that the floor above finds again and says in its own words. Pure values, no thread.
 */
#ifndef MRD_TXN_CONFLICT_H
#define MRD_TXN_CONFLICT_H

#include <stdbool.h>
#include <stddef.h>

#include "base/bytes.h"
#include "base/ids.h"
#include "base/status.h"

enum { CONFLICT_KEY_MAX = 72 }; /* of a longer key that many bytes */

struct conflict {
    struct txn_id by;  /* the transaction that had it, or wanted it; start 0: nobody knows */
    int64_t waited_ns; /* 0: it was not waited for */
    tstamp horizon;    /* not 0: nobody has the key, but what was before this may be forgotten */
    size_t len;        /* of the key; 0: there was no conflict */
    uint8_t key[CONFLICT_KEY_MAX];
};

void conflict_set(struct conflict *c, struct txn_id by, struct bytes key);
/* Of a read below the horizon: 72000. */
enum status conflict_too_old(struct err *err, struct bytes key, tstamp horizon);
/* Adds it to an error that was just raised, and returns err->st. Without a key nothing is added. err may be NULL. */
enum status conflict_say(struct err *err, enum status st, const struct conflict *c);
/* Rewords the 55P03 of a request with NOWAIT, as for `what` "name". Other results are unchanged. */
enum status conflict_say_refused(struct err *err, enum status st, const char *what,
                                 const char *name);
/* False: the detail is about something else. */
bool conflict_read(const char *detail, struct conflict *out);

#endif
