/*
 * readings.h - one look at the state of this node: its tablets, lock waits, disk and process.
 *
 * It reads local memory and two kernel counters, and sends no message. Thread: any.
 */
#ifndef MRD_TOOLS_MERIDIAND_MONITOR_READINGS_H
#define MRD_TOOLS_MERIDIAND_MONITOR_READINGS_H

#include "tools/meridiand/status/cluster_info.h"
#include "txn/admin/shown.h"

enum { BUSIEST_TABLETS_MAX = 100 };

struct tablet_rates {
    group_id tablet;
    uint64_t reads, writes; /* keys per second */
};

struct readings {
    int64_t replicas, leaderless;      /* on this node */
    int64_t leaders, under_replicated; /* of the tablets that this node leads */
    int64_t unreachable_nodes;
    int64_t round_trip_ns;        /* to the farthest node that answers; -1 if none does */
    int64_t disk_free, disk_size; /* bytes; 0 if unknown */
    int64_t cpu_ns, resident_bytes;

    struct tablet_rates *busiest; /* led here and not idle, the busiest first */
    size_t n_busiest;

    struct {
        group_id tablet;
        struct bytes key;
        int64_t per_s; /* 0 if no key dominates its tablet */
    } hot;

    int64_t lock_waiters;               /* at the leaders of this node */
    struct txn_shown_lock longest_wait; /* zeroed if there is no waiter */
};

/* What *out points to is in mem. */
void readings_take(const struct cluster_info *info, struct arena *mem, struct readings *out);
/* Sets the gauges, and registers them on the first call. */
void readings_publish(const struct readings *r, struct metrics *m);

#endif
