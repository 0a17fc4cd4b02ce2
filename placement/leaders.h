/*
 * leaders.h - the tablets of a database are led by different nodes.
 *
 * Each node asks the voters of its tablets how many they lead, and hands a few tablets at a time to those that lead at least two fewer than it does. It has to ask: of a tablet
 * that has no replica here a node knows nothing, or what was true once. The catalog's tablet stays where it is, and so does one whose leader somebody has
 * chosen (a preference). Nodes that are slow (health.h) get nothing.
 * Before that, a tablet goes to the region from which most of its locks and commits come (L15).
 *
 * Threads: one steps leaders_round.
 */
#ifndef MRD_PLACEMENT_LEADERS_H
#define MRD_PLACEMENT_LEADERS_H

#include "base/log.h"
#include "storage/store.h"

struct leaders;

enum { LEADERS_PAUSE_MS = 10000 /* a hand-over stops the writers of a tablet for a moment */ };

struct leader_count {
    node_id node;
    size_t n;
};
size_t leaders_count(struct store *s); /* the tablets that this node leads; any thread */

struct leaders_options {
    struct store *store; /* borrowed, as all below */
    /* leaders_count of those of the nodes that answer and may be given more; returns how many they are. May block. */
    size_t (*ask_others)(void *arg, const node_id *nodes, size_t n,
                         struct leader_count out[static STORE_NODES_MAX]);
    void *ask_arg;
    node_id node;
    struct logger *log;
    struct metrics *metrics;
};
struct leaders *leaders_new(const struct leaders_options *opts);
int64_t leaders_round(struct leaders *l); /* blocks; returns how long to pause until the next */
void leaders_stop(struct leaders *l);     /* any thread: what blocks ends */
void leaders_free(struct leaders *l);     /* NULL is fine */

#endif
