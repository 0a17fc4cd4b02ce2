/*
 * drill_part.h - one node's part in a drill: when it is cut off, and why no cut outlasts whoever watches it.
 *
 * One node, the coordinator, sends all others the same order again and again, with the phase that the drill is in. Nodes that stay cut their
 * links to the victims, and hold that for DRILL_HOLD_MS after each order. Victims cut all their links, and hear nothing until a node that stays
 * has restored its side. So each of those, however the drill has ended for it, tells the victims so until they have answered. A victim that
 * nobody tells restores its links when the drill's time is over. Nothing is kept on disk: a node that starts is in no drill.
 *
 * Phases only advance, so orders may be lost, repeated or late. Pure; one thread.
 */
#ifndef MRD_PLACEMENT_DRILL_PART_H
#define MRD_PLACEMENT_DRILL_PART_H

#include <stdbool.h>

#include "base/bytes.h"
#include "base/ids.h"

enum { DRILL_HOLD_MS = 5000, DRILL_VICTIMS_MAX = CLUSTER_SIZE_MAX - 1 };

/* Bytes on the wire. Clients are watched in all but the first and the last. */
enum drill_phase { DRILL_NONE, DRILL_BEFORE, DRILL_CUT, DRILL_AFTER, DRILL_OVER };

struct drill_order {
    node_id coordinator;
    uint64_t id; /* among the coordinator's */
    enum drill_phase phase;
    int64_t for_ns; /* of the cut */
    node_id victims[DRILL_VICTIMS_MAX];
    size_t n_victims;
};
void drill_order_put(const struct drill_order *o, struct buf *out);
/* False: malformed, or of a later format. */
bool drill_order_get(struct rd *r, struct drill_order *out);
bool drill_order_cuts(const struct drill_order *o, node_id node);

struct drill_part { /* zeroed but for `self`: there was no drill */
    node_id self;
    struct drill_order order; /* the last drill; its phase is this node's */
    int64_t until_mono;       /* then the phase lapses; when it is over: victims are told no more */
    node_id untold[DRILL_VICTIMS_MAX]; /* victims that may not know that it is over */
    size_t n_untold;
};

/* The phase of that drill here, afterwards. DRILL_NONE: this node has no part in it, as it is in another one or has missed the beginning. */
enum drill_phase drill_part_obey(struct drill_part *p, const struct drill_order *o,
                                 int64_t now_mono);
/* Time passes: call it a few times a second. Afterwards p->order is to be sent to p->untold. */
void drill_part_tick(struct drill_part *p, int64_t now_mono);
void drill_part_told(struct drill_part *p, node_id victim); /* it has answered that */
bool drill_part_watches(const struct drill_part *p);

#endif
