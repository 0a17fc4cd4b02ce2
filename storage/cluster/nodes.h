/*
 * nodes.h - the nodes of this cluster as this one knows them: where each is reached and stands, and who has left.
 *
 * Each node says at its start where it is reached, and its locality; that goes from node to node until all know it, and stands in their
 * stores, so that a cluster whose members have all changed finds itself again after a restart. What a node said in a later
 * start wins. Who has left has left for good: its number is spent, nobody talks to it again.
 *
 * Nothing is sent while everybody knows everything. Threads: the worker's, but for nodes_describe, nodes_list and nodes_remove.
 */
#ifndef MRD_STORAGE_NODES_H
#define MRD_STORAGE_NODES_H

#include "storage/store.h"

struct nodes;

/* What was remembered. ST_REJECT 55000: this node has left the cluster. */
enum status nodes_open(struct store *s, struct nodes **out, struct err *err) MRD_CHECKED;
void nodes_close(struct nodes *n); /* NULL is fine */
/* rpc learns whom we remember, and whom nobody talks to any more. */
void nodes_wire(struct nodes *n);
const char *nodes_last_locality(const struct nodes *n); /* as store_last_locality */
/* Before the worker starts: this start's locality goes into the log, ahead of all that it will be sent. */
void nodes_note_own(struct nodes *n);
/* Everybody this store may meet, and does not hear of from its options: calls worker_meet. */
void nodes_greet(struct nodes *n);

/* The worker has a way to this node now, or heard of it. */
void nodes_met(struct nodes *n, node_id node);
/* What another node knows. False: malformed. */
bool nodes_on_item(struct nodes *n, node_id from, struct rd *item);
/* The next node that something must be told; 0: none. nodes_put_item appends it. Asked in every round: here those are parted
 * from who have left. */
node_id nodes_next_due(struct nodes *n);
void nodes_put_item(struct nodes *n, node_id to, struct buf *out);
int64_t nodes_wake_mono(const struct nodes *n);

size_t nodes_describe(struct nodes *n, struct store_node *out, size_t max);
size_t nodes_list(struct nodes *n, node_id *out, size_t max);
enum store_knows nodes_knows(struct nodes *n, node_id node);
/* Returns whether both nodes have announced a locality with the same region. Any thread. */
bool nodes_share_region(struct nodes *n, node_id a, node_id b);
void nodes_remove(struct nodes *n, node_id node);

#endif
