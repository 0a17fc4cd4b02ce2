/*
 * shard_set.h - the shards of a node, and the threads that run them side by side (M19).
 *
 * A phase with little to do runs on the caller alone, because waking a thread would take longer.
 * Thread: the main worker thread.
 */
#ifndef MRD_STORAGE_SHARD_SET_H
#define MRD_STORAGE_SHARD_SET_H

#include "storage/shard.h"
#include "storage/store.h"

struct shard_set {
    struct store *store; /* borrowed */
    struct shard *shards[STORE_WORKERS_MAX];
    size_t n;
    size_t n_assigned;          /* groups so far */
    struct fork_join *threads;  /* owned */
    struct shard_events events; /* of this round */
};

/* Starts store_options.workers - 1 threads, unless the store is stepped by hand. */
void shard_set_init(struct shard_set *set, struct store *s);
void shard_set_fini(struct shard_set *set);

/* Returns the shard for a group that is being opened. */
struct shard *shard_set_assign(struct shard_set *set);

/* Runs shard_step() of all shards. Returns how many groups proposed. */
size_t shard_set_step(struct shard_set *set, struct shard_events events);
/* Runs their exclusive work, and then shard_work(). */
void shard_set_work(struct shard_set *set);
/* Moves what their groups want written to the end of `out`. */
void shard_set_take_writes(struct shard_set *set, struct log_batch *out);

size_t shard_set_count_quiescent(const struct shard_set *set);
bool shard_set_wants_support(const struct shard_set *set); /* a group leads, or tries to */
bool shard_set_is_busy(const struct shard_set *set);
int64_t shard_set_wake_mono(const struct shard_set *set);

#endif
