/*
 * election_queue.h - limits the rate at which a node's groups start elections (M21).
 *
 * Thousands of elections at once delay each other's messages beyond their timeouts, so that all
 * fail and start again. Groups beyond the limit therefore wait in the order of their arrival.
 *
 * Thread: that of its shard.
 */
#ifndef MRD_STORAGE_ELECTION_QUEUE_H
#define MRD_STORAGE_ELECTION_QUEUE_H

#include <stdbool.h>
#include <stdint.h>

enum { ELECTIONS_PER_S = 1500, ELECTIONS_BURST = 256 };

/* Part of a group. Zeroed memory is not queued. */
struct election_entry {
    struct election_entry *next;
    bool is_queued;
};

/* Zeroed memory is an empty queue that admits one election at a time. */
struct election_queue {
    unsigned burst;    /* so many more may start at once after a quiet time */
    unsigned n_others; /* queues of the same node, with which it shares the rate */
    int64_t paid_mono; /* at the steady rate, those that have started would have taken until then */
    struct election_entry *first, *last;
    struct election_entry *admitted; /* by the last election_queue_next() */
};

bool election_queue_admits(const struct election_queue *q, const struct election_entry *e,
                           int64_t mono_ns);
void election_queue_note_start(struct election_queue *q, int64_t mono_ns);
/* Does nothing if the entry is queued already. */
void election_queue_add(struct election_queue *q, struct election_entry *e);
/* Removes and returns the first entry if the rate allows, and admits it until the next call. The
 * caller repeats the call until it returns NULL. */
struct election_entry *election_queue_next(struct election_queue *q, int64_t mono_ns);
/* Returns when to call election_queue_next() again, or INT64_MAX. */
int64_t election_queue_wake(const struct election_queue *q);

#endif
