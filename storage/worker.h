/*
 * worker.h - the main worker thread: it steps the node's support, and runs its groups in rounds,
 * with further threads where there are several shards (shard.h).
 *
 * Hides the inbox, the timers, and how what a round produced leaves: appends as one batch to the log writer,
 * messages as one bundle to each peer. It sleeps when there is nothing to do. Threads: worker_deliver
 * from any thread; worker_send from its groups, on their shard's thread; the rest from the
 * thread that wires the store.
 */
#ifndef MRD_STORAGE_WORKER_H
#define MRD_STORAGE_WORKER_H

#include "base/rpc.h"
#include "storage/log/logwriter.h"
#include "storage/paxos/paxos.h"

struct clocks;
struct pacer;
struct shard;
struct worker;
struct group;
struct store;

/* peers: every node that this one may meet; itself among them does no harm. */
struct worker *worker_new(struct store *s, const node_id *peers, size_t n_peers, bool store_is_new);
struct shard *worker_assign_shard(struct worker *w); /* for a group that is being opened */
void worker_take(struct group *g); /* between parallel phases: steps this one, too */
struct waker *worker_waker(struct worker *w);
struct support *worker_support(struct worker *w);
struct clocks *worker_clocks(struct worker *w);
struct pacer *worker_pacer(struct worker *w);
void worker_start(struct worker *w);
/* Clean: groups give up their leases, for as long as that takes but not beyond the lease. */
void worker_stop(struct worker *w);
void worker_halt(struct worker *w);
void worker_free(struct worker *w); /* NULL is fine */

/* What the thread does, again and again; for whoever steps the store by hand (store_step.h). True if there is
 * more to do at once; otherwise *out_wake_mono is when. */
bool worker_round(struct worker *w, int64_t *out_wake_mono);
/* A clean stop, after each round: true once every group has given up its lease, or there is no more time to. */
bool worker_retire(struct worker *w);
void worker_abandon(struct worker *w); /* it ends: every command that waits is answered */

/* An rpc handler: copies the message into the inbox. */
void worker_deliver(void *arg, const struct rpc_msg *msg);

/* There is another node, and there is no such node any more. On the worker's thread, or before it runs. */
void worker_meet(struct worker *w, node_id node);
void worker_part(struct worker *w, node_id node);

/* Somebody wants something of this group. Any thread. */
void worker_call(struct worker *w, struct group *g);
/* The same, but that it may sleep on. */
void worker_note(struct group *g);
/* As worker_call, for a command to propose: the worker sleeps on while proposals pause. */
void worker_offer(struct worker *w, struct group *g);

/* For groups, within a round. */
void worker_needs(struct worker *w, node_id node); /* a leader or candidate speaks to that node */
void worker_herald(struct worker *w); /* a group that stays awake leads here: all nodes are told */
void worker_send(struct worker *w, const struct paxos_msg *m);

/* For the node's own rows, between the parallel phases. Groups use the batch of their shard. */
struct log_batch *worker_batch(struct worker *w);

#endif
