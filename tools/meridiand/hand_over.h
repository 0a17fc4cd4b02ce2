/*
 * hand_over.h - passes a stopping node's leaderships to other nodes. Thread: the one that stops it.
 */
#ifndef MRD_TOOLS_MERIDIAND_HAND_OVER_H
#define MRD_TOOLS_MERIDIAND_HAND_OVER_H

#include <stdint.h>

struct logger;
struct store;

/* A failure is logged, and the leases then lapse. */
void hand_over(struct store *store, struct logger *log, int64_t until_mono_ns);

#endif
