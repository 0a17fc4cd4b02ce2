/*
 * sim_upgrade.h - finalizes the cluster version during a run, and checks U1, U2 and U4 to U7 of
 * docs/internals/upgrade.md. Every call does nothing in a world without profile.upgrades.
 */
#ifndef MRD_TESTS_SIM_SIM_UPGRADE_H
#define MRD_TESTS_SIM_SIM_UPGRADE_H

#include "sim.h"

void upgrades_start(struct world *w, struct sim_node *n); /* after its space */
void upgrades_shut(struct sim_node *n);
void upgrades_end(struct sim_node *n); /* after its fibers */

/* Add the sender's versions to a packet of the store, and take them from it. */
void upgrades_announce(struct sim_node *n, struct packet *p);
void upgrades_greet(struct sim_node *n, const struct packet *p);
/* Returns false if the packet is not a request about versions. */
bool upgrades_serve(struct sim_node *n, const struct packet *p);

void upgrades_check(struct world *w, struct sim_node *n); /* after each event of the node */
void upgrades_check_append(struct world *w, const struct sim_node *n); /* as a follower */
/* Returns a node that does not have the latest version in force yet, or 0. */
node_id upgrades_laggard(const struct world *w);

#endif
