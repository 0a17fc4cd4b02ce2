/*
 * cache_holders.h - what a client cache knows of its holders, and the messages that it owes their
 * leaders. A part of cache_table.
 */
#ifndef MRD_TOOLS_CLIENT_CACHE_HOLDERS_H
#define MRD_TOOLS_CLIENT_CACHE_HOLDERS_H

#include "txn/cache/cache_protocol.h"

#pragma GCC visibility push(hidden)

enum { HOLDER_NAME = 3 }; /* numbers: node, tablet, the holder's own */

struct cache_holder {
    uint64_t name[HOLDER_NAME];
    int64_t until;      /* renewals have extended all its leases up to then */
    int64_t last_until; /* the latest end of any of its leases */
    int64_t used;       /* the time of its last hit or grant */
    int64_t renewed;    /* when the last renewal was sent */
    int64_t renew_at, renew_every;
    size_t n_leases;        /* of entries, each of which keeps it in memory */
    bool ended;             /* none of its leases is valid */
    bool listed;            /* it is in cache_holders.first */
    bool urgent;            /* a writer may be waiting for the next message */
    enum cache_record last; /* CACHE_END_SEEN or CACHE_CLOSED, still to be sent; or 0 */
    uint64_t *dropped;      /* ids that the leader has not been told of; owned */
    size_t n_dropped, cap_dropped;
    struct cache_holder *next;
};

/* Zeroed memory is an empty list. */
struct cache_holders {
    struct cache_holder *first;
    int64_t due; /* nothing has to be done before then */
};

/* Returns the holder of that name that has not ended, or a new one. NULL if memory is short. */
struct cache_holder *holders_get(struct cache_holders *all, const uint64_t name[HOLDER_NAME]);
/* Notes that one of its leases, or a renewal, is valid from `began` for `duration`. */
void holders_note_lease(struct cache_holders *all, struct cache_holder *h, int64_t began,
                        int64_t duration);
/* Queues the return of a lease. If that is lost, the leader asks again when it needs to. */
void holders_drop(struct cache_holders *all, struct cache_holder *h, uint64_t id, bool urgent);
void holders_end(struct cache_holders *all, struct cache_holder *h, enum cache_record last);
/* An entry no longer refers to the holder. */
void holder_release(struct cache_holder *h);

/* Writes the records that are due for one node, and returns their length; 0 if none is. */
size_t holders_next_message(struct cache_holders *all, int64_t now, uint64_t *out_node, char *out,
                            size_t size);
void holders_fini(struct cache_holders *all); /* after all entries are gone */

#pragma GCC visibility pop

#endif
