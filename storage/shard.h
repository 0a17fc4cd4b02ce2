/*
 * shard.h - the groups that one worker thread runs, with everything that they share (M19).
 *
 * A group belongs to one shard for as long as it is open. A round has two parallel phases,
 * shard_step() and shard_work(). In them a shard touches only its own groups, reads the node's
 * support, and adds messages to the node's bundles.
 *
 * Threads: in a parallel phase, one thread per shard; between them, the main worker thread.
 */
#ifndef MRD_STORAGE_SHARD_H
#define MRD_STORAGE_SHARD_H

#include "base/arena.h"
#include "base/array.h"
#include "storage/election_queue.h"
#include "storage/log/logwriter.h"
#include "storage/roster.h"

struct shard_message {
    struct group *to;
    struct paxos_msg msg;
};

struct shard {
    struct store *store;             /* borrowed */
    struct apply_round *apply_round; /* owned */
    struct roster roster;            /* roster_call: any thread */
    struct election_queue elections;
    struct shard_payloads payloads;
    struct log_batch batch; /* what its groups want written in this round */
    struct arena mem;       /* used by a group for the length of a call */
    struct arena step_mem;  /* used by Paxos for the length of a step */
    struct {
        ARRAY_OF(struct shard_message)
    } messages;               /* for the next shard_step() */
    struct arena message_mem; /* their lists of entries */
    struct {
        ARRAY_OF(struct group *)
    } exclusive;        /* for shard_work_exclusively() */
    size_t n_proposing; /* groups that proposed in the last shard_step() */
    size_t work_cost;   /* estimated for the next shard_work(), in microseconds */
};

/* What has happened to the node since the last round. */
struct shard_events {
    bool has_synced;        /* the log writer has completed a sync */
    bool has_support_moved; /* leases must be computed again */
};

/* `n_shards` is their number on this node. */
struct shard *shard_new(struct store *s, size_t n_shards);
void shard_free(struct shard *sh); /* NULL is fine */

/* Queues a copy of `m` for g. The payloads of its entries must live until shard_step() ends. */
void shard_post(struct group *g, const struct paxos_msg *m);

/* Estimates the next shard_step(), in microseconds. */
size_t shard_step_cost(const struct shard *sh, struct shard_events events);
/* Steps Paxos with messages, syncs, timers and new commands. */
void shard_step(struct shard *sh, struct shard_events events);
/* Does the work that may touch groups of other shards, so no other shard may run meanwhile. */
void shard_work_exclusively(struct shard *sh);
/* Acknowledges and applies what is chosen. Groups with nothing more to do become inactive. */
void shard_work(struct shard *sh);

bool shard_is_busy(const struct shard *sh);      /* it has more to do at once */
int64_t shard_wake_mono(const struct shard *sh); /* otherwise, when; INT64_MAX: never */

#endif
