/*
 * paxos_rest.h - tells which quiescent groups a change of lease support concerns (M12).
 */
#ifndef MRD_STORAGE_PAXOS_REST_H
#define MRD_STORAGE_PAXOS_REST_H

#include "storage/paxos/paxos.h"

/* Returns whether the replica's next step may depend on the support between its node and `node`. */
bool paxos_depends_on(const struct paxos *p, node_id node);

#endif
