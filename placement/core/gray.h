/*
 * gray.h - gray failure: a node that works, and is many times slower than the others.
 *
 * Each node tells its neighbours (base/neighbours.h) how long things take on it: a piece of work, a sync of its log, round trips. It judges itself by what they tell: it is slow once one of these has
 * taken GRAY_TIMES as long as on the median node for GRAY_SURE_MS. It has recovered after GRAY_RECOVER_S in which nothing took half of that, and after twice as long at each relapse,
 * up to GRAY_RECOVER_MAX_S; each slow second in between takes back GRAY_TAKES_BACK: so leaders do not go to and fro. This node counts in the median: where most are as slow none is, for nobody could do better;
 * and where most are still waiting for their recovery, those that are not slow at the moment have recovered.
 *
 * Where most other nodes have been half as slow within GRAY_NOISE_S, the cluster is busy and its nodes stall in turns. Another leader would be no better, so it takes
 * GRAY_SURE_BUSY_MS to be sure, of which the others may have stalled, too, for all but GRAY_SURE_MS. A node that syncs only now and then has to do so on purpose
 * once a sync was slow: two slow syncs prove little, and the next ones may be long in coming.
 *
 * A node that writes much delays its own syncs: a leader's batches are the largest, and checkpoints
 * are staggered. Its successor would fare the same. So its disk must then be slower by
 * GRAY_LOADED_SYNC_NS, and for GRAY_SURE_LOADED_MS. A stalled disk writes nothing, so it has this
 * allowance for GRAY_LOADED_S at most. On a node that is busy with reads the time of a sync includes
 * waits for a CPU, so GRAY_LOADED_SYNC_NS applies there too.
 *
 * A node that works hard in a busy cluster shares an overload, under which the turns get longer.
 * Whichever part is slow, it must then be so for GRAY_SURE_LOADED_MS.
 *
 * Distance is no fault: a round trip is compared with the shortest one to the same node since this one has started, and with GRAY_RTT_NS where that was shorter still.
 *
 * Pure and stepped. Not for two threads at once.
 */
#ifndef MRD_PLACEMENT_GRAY_H
#define MRD_PLACEMENT_GRAY_H

#include <stdbool.h>

#include "base/bytes.h"
#include "base/ids.h"

struct gray;

enum {
    GRAY_TIMES = 5, /* so that ten times is surely seen, however the measures swing */
    GRAY_SURE_MS = 1500,
    GRAY_SURE_BUSY_MS = 3000, /* with a second to notice, and one to hand over: 5 s */
    GRAY_SURE_LOADED_MS = 20000,
    GRAY_LOADED_SYNC_NS = 20000000,
    GRAY_LOADED_BYTES = 512 * 1024, /* written between two steps: the node is under load ... */
    GRAY_LOADED_S = 4,              /* ... for this long */
    GRAY_BUSY_CPU_NS = 50000000,    /* used between two steps: the node is busy for as long */
    GRAY_BUSY_RTT_NS = 20000000,    /* of a round trip may be a busy node's wait for a CPU */
    GRAY_NOISE_S = 30,
    GRAY_RECOVER_S = 30,
    GRAY_RECOVER_MAX_S = 600,
    GRAY_TAKES_BACK = 10,
    GRAY_FRESH_S = 5,                  /* what was said longer ago says nothing */
    GRAY_NODES_MAX = CLUSTER_SIZE_MAX, /* this one included */
    GRAY_RTT_NS = 1000000,             /* within a region no node is better for being nearer */
    GRAY_SYNC_NS = 5000000,            /* less than that is not worth another leader */
};

/* What may be slow. */
enum gray_part { GRAY_PROCESSOR, GRAY_DISK, GRAY_NETWORK, GRAY_PARTS };

struct gray_verdict {
    bool slow; /* else the rest says nothing */
    enum gray_part part;
    int64_t takes_ns, usual_ns; /* here, and on the median node; see gray_report */
    int64_t for_ns;             /* since when */
};

/* What a node tells its neighbours; the rest hear the verdict alone. Of the network: what a round trip of GRAY_RTT_NS takes now. -1: not known. */
struct gray_report {
    int64_t takes_ns[GRAY_PARTS];
    struct gray_verdict verdict;
};
void gray_report_put(struct buf *out, const struct gray_report *r);
/* False: malformed. A later version may have more behind it. */
bool gray_report_get(struct bytes in, struct gray_report *out);

/* What this node has measured over the last second or so. */
struct gray_rtt {
    node_id node;
    int64_t ns; /* -1: not known */
};
struct gray_sample {
    int64_t work_ns;
    int64_t sync_ns; /* -1: nothing was synced */
    const struct gray_rtt *rtts;
    size_t n_rtts;
    uint64_t bytes_written; /* to the disk, since the start */
    int64_t cpu_ns;         /* used by the process since the start */
    int64_t last_sync_ns;   /* however long ago that was; 0: there was none */
};

struct gray *gray_new(node_id self);
void gray_free(struct gray *g); /* NULL is fine */

void gray_hear(struct gray *g, node_id from, int64_t mono_ns, const struct gray_report *r);
/* Several times a second. `out`: for the others. */
void gray_step(struct gray *g, int64_t mono_ns, const struct gray_sample *s,
               struct gray_report *out);
/* This node's disk or a neighbour's is under suspicion: this node is to sync several times a step,
 * with or without work, so that both are measured at the same time. */
bool gray_wants_syncs(const struct gray *g);

/* Of any node, this one included, as it says itself. */
struct gray_verdict gray_verdict_of(const struct gray *g, node_id node, int64_t mono_ns);
/* Those that are slow; returns how many. */
size_t gray_slow(const struct gray *g, int64_t mono_ns, node_id out[static GRAY_NODES_MAX]);
/* Lists the nodes to which this one must not transfer leadership, and returns their number. They are
 * the slow ones and, while this node's disk is slow, those whose disk is not twice as fast. */
size_t gray_unfit_to_lead(const struct gray *g, int64_t mono_ns,
                          node_id out[static GRAY_NODES_MAX]);
/* "slow disk: a sync takes 43.1 ms, elsewhere 1.2 ms, for 12 s". */
void gray_say(const struct gray_verdict *v, struct buf *out);

#endif
