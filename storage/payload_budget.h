/*
 * payload_budget.h - one memory budget for the log payloads of all groups of a node (L6).
 *
 * Paxos keeps the payloads that the node appended last, as many as fit the budget. Older ones are
 * evicted as soon as they are durable, and are read from the log if they are needed again. Payloads
 * that wait for a sync, or for a leader to apply them, hold back proposals once they fill the
 * budget. Both waits end without another node's help, so a group that has lost its quorum or is
 * installing a snapshot never delays another one.
 *
 * Threads: calls with a group run on its shard; the others say where. Zeroed memory with `bytes`
 * set is ready for use.
 */
#ifndef MRD_STORAGE_PAYLOAD_BUDGET_H
#define MRD_STORAGE_PAYLOAD_BUDGET_H

#include <stdatomic.h>
#include <stdbool.h>

#include "base/array.h"
#include "base/ids.h"

struct group;
struct shard_set;

enum { PAYLOAD_BUDGET_BYTES = 32 * 1024 * 1024 }; /* the default of store_options.log_cache_bytes */

/* The entries that one step of a group appended. */
struct payload_run {
    struct group *group;
    slot_no last;
    size_t bytes; /* their payloads and the bookkeeping */
};

struct payload_budget {
    size_t bytes;
    atomic_size_t pending; /* bytes that wait for a sync or for a leader's apply */
    struct {
        ARRAY_OF(struct payload_run)
    } runs; /* oldest first, from index `oldest` on; owned by the main worker */
    size_t oldest, run_bytes;
};

/* What a shard collects during a round. */
struct shard_payloads {
    struct {
        ARRAY_OF(struct payload_run)
    } appended;
    struct {
        ARRAY_OF(struct group *)
    } waiting; /* groups whose proposals are held back, in the order of their arrival */
};

struct group_payloads {
    slot_no evict_through; /* these slots are evicted once they are durable */
    size_t unapplied;      /* this group's part of payload_budget.pending */
    bool is_waiting;
};

void payload_budget_fini(struct payload_budget *b);
void shard_payloads_fini(struct shard_payloads *p);

/* Counts entries that were just added to the shard's log batch. */
void payload_budget_append(struct group *g, size_t n_entries, size_t bytes);
/* Reports that the log writer has synced so many bytes of payload. Any thread. */
void payload_budget_synced(struct payload_budget *b, size_t bytes);
/* Counts again what the group has yet to apply as a leader. */
void payload_budget_recount(struct group *g);
/* Returns whether the group may propose. If not, it is activated when there is room. */
bool payload_budget_admits(struct group *g);

/* Evicts the oldest payloads and activates waiting groups. The main worker calls it while no shard
 * runs. */
void payload_budget_end_round(struct payload_budget *b, struct shard_set *shards);

#endif
