/*
 * cache_table.h - the entries of a client cache, and the cache's side of the lease protocol.
 *
 * It does no I/O and reads no clock, so the simulator runs this same code. `now` is in nanoseconds
 * of a clock that never runs slower than real time by more than 0.1%. docs/internals/cache.md has
 * the invariants. If memory is short, results are not kept. Thread: one at a time.
 */
#ifndef MRD_TOOLS_CLIENT_CACHE_TABLE_H
#define MRD_TOOLS_CLIENT_CACHE_TABLE_H

#include "txn/cache/cache_protocol.h"

#pragma GCC visibility push(hidden)

struct cache_table;

struct cache_table_options {
    size_t bytes_max;
    void (*release)(void *result); /* takes each result that leaves the table */
};

struct cache_counts {
    int64_t hits, misses, revocations, evictions;
    int64_t entries, bytes;
};

/* Returns NULL if memory is short. */
struct cache_table *cache_table_new(const struct cache_table_options *options);
void cache_table_free(struct cache_table *t); /* NULL is fine */
void cache_table_limit(struct cache_table *t, size_t bytes_max);
const struct cache_counts *cache_table_counts(const struct cache_table *t);

struct cache_key {
    const void *ptr;
    size_t len;
};

/* Returns the result if it is surely current, and otherwise NULL. *out_wants_lease is false if the
 * key is written so often that the caller should read it without a lease (RL9). */
void *cache_table_get(struct cache_table *t, struct cache_key key, int64_t now,
                      bool *out_wants_lease);

/* A request for leases, from before it is sent until its grants are known. */
struct cache_fill {
    uint64_t first_id,
        end_id; /* of the lease ids that the gateway may choose; advanced by a grant */
    /* The table's. */
    int64_t began;
    uint64_t revoked_id; /* the highest one in the range that was revoked meanwhile */
    struct cache_fill *next;
};
void cache_table_begin(struct cache_table *t, struct cache_fill *fill, int64_t now);

struct cache_answer {
    const char *grants; /* NULL: there are none */
    struct cache_key key;
    void *result; /* NULL: it is not to be kept */
    size_t result_bytes;
};
/* Ends the fill. Returns true if the table has taken the result. */
bool cache_table_finish(struct cache_table *t, struct cache_fill *fill,
                        const struct cache_answer *answer, int64_t now);
/* Tells whether there is a valid lease on the catalog version, without which nothing hits. */
bool cache_table_has_catalog(const struct cache_table *t, int64_t now);
/* Ends a fill that has requested that lease. */
void cache_table_finish_catalog(struct cache_table *t, struct cache_fill *fill, const char *grants,
                                int64_t now);

/* Obeys a message from a leader. */
void cache_table_receive(struct cache_table *t, const char *message, int64_t now);
/* Returns the time from which cache_table_next_message() may have something to do. */
int64_t cache_table_due(const struct cache_table *t);
/* Writes the next message that is due, with a terminating zero. Returns false if there is none. */
bool cache_table_next_message(struct cache_table *t, int64_t now, uint64_t *out_node,
                              char out[CACHE_MESSAGE_MAX]);
/* Makes all renewals due, so that the leaders learn of another gateway. */
void cache_table_renew_now(struct cache_table *t);
/* Gives up all leases for good. Only the remaining messages may be asked for afterwards. */
void cache_table_close(struct cache_table *t);

#pragma GCC visibility pop

#endif
