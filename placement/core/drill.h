/*
 * drill.h - a failure on purpose: which nodes are cut off, for how long, and what ends it early.
 *
 *     kill       region=eu    zone=eu-1    region=eu,zone=eu-1    node=3
 *     for        60s
 *     abort if   p99 > 2s or errors > 100
 *
 * Servers and `meridian placement drill` read these with the same code. Pure; no I/O.
 */
#ifndef MRD_PLACEMENT_DRILL_H
#define MRD_PLACEMENT_DRILL_H

#include "placement/core/topology.h"

enum {
    DRILL_LONGEST_S = 3600,
    DRILL_FAILOVER_S = 15, /* the limit of every rule that names no other for it */
    DRILL_TEXT_MAX = 255   /* bytes of each of the three texts */
};

/* What a rule can limit. Times are in ns. */
enum drill_measure {
    DRILL_P50, /* of clients' requests: those of the last second, and those that still wait */
    DRILL_P99,
    DRILL_PAUSE,    /* the longest of the same */
    DRILL_ERRORS,   /* that clients were sent so far */
    DRILL_FAILOVER, /* for how long some tablet has been without a leader */
    DRILL_MEASURES
};

struct drill {
    node_id node;       /* that is cut off; 0: all nodes that stand ... */
    struct locality at; /* ... here; an empty name stands for any */
    int64_t for_ns;
    int64_t limit[DRILL_MEASURES]; /* -1: there is none */
};

/* abort_if may be NULL. 22023 says what is wrong. */
enum status drill_parse(const char *kill, const char *for_how_long, const char *abort_if,
                        struct drill *out, struct err *err) MRD_CHECKED;
/* "p99 > 2s or failover > 15s" */
void drill_print_rule(const struct drill *d, struct buf *out);
bool drill_cuts(const struct drill *d, const struct topology_node *n);

/* The cluster is sound, and every tablet keeps a majority and a voter with rows without the nodes that are cut off. 42704: there is no
 * such node. 55000: why not; also if t->self would be cut off, which has to watch. */
enum status drill_prove(const struct drill *d, const struct topology *t,
                        struct err *err) MRD_CHECKED;

/* True: a limit is exceeded, and `out` says which: "p99 reached 2.31s, above 2s". */
bool drill_exceeded(const struct drill *d, const int64_t seen[static DRILL_MEASURES],
                    struct buf *out);
/* With three digits, as units_duration reads it: "2.31s", "40.2ms". */
void drill_print_time(int64_t ns, struct buf *out);

#endif
