/*
 * batch.h - what a session knows of an implicit transaction: the statements of one text, or those
 * between two Syncs. Thread: the session's.
 */
#ifndef MRD_SQL_SESSION_BATCH_H
#define MRD_SQL_SESSION_BATCH_H

#include <stdint.h>

#include "base/ids.h"

struct batch {
    bool committed; /* by its last Execute, so the Sync that follows has nothing to commit */
    bool several;   /* it has more than one statement */
    bool begun;     /* others than the one that runs now belong to it */
    bool apart;     /* the one that runs now is a transaction by itself all the same */
    bool stream;    /* begun by a query that is read in portions: a snapshot, without locks */
    bool reads;     /* a text that only reads: likewise */
    tstamp read_ts; /* of that snapshot, while a read at a time of its own has closed it; 0 none */
    bool shared;    /* a transaction of several statements has begun */
    bool used;      /* statements that were prepared before it */
    bool unnamed;   /* it has used the unnamed statement */
    bool may_write; /* SET TRANSACTION READ WRITE has overridden the default */
    bool kept;      /* something in it stays done: it cannot be run again */
    uint64_t first_made; /* number of the first statement prepared in it */
};

#endif
