/*
 * delegations.h - the batches that this node has delegated, and the proxies that it runs.
 *
 * The frontend uses it, but it must outlive the messages between nodes.
 */
#ifndef MRD_TOOLS_MERIDIAND_DELEGATIONS_H
#define MRD_TOOLS_MERIDIAND_DELEGATIONS_H

struct delegations;
struct faults;
struct rpc;
struct txn_space;

/* Before rpc_start(). All are borrowed. Only nodes with the same `build` work for each other. */
struct delegations *delegations_new(struct rpc *rpc, struct txn_space *space, struct faults *faults,
                                    const char *build);
void delegations_free(struct delegations *d); /* after rpc_close(); NULL is fine */

#endif
