/*
 * pacer.h - makes the groups of a busy node propose their slots together.
 *
 * Slots that are proposed in the same round share their syncs and frames on every replica. So
 * after a round in which several groups proposed, the next proposals wait for a moment. That adds
 * latency to save CPU, and therefore happens only while threads are queueing for the CPUs.
 *
 * Thread: the main worker's. Shards only read it, and any thread may call pacer_is_pausing().
 */
#ifndef MRD_STORAGE_PACER_H
#define MRD_STORAGE_PACER_H

#include <stdatomic.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum { PACER_PAUSE_MAX_US = 4000 };

/* Zeroed memory is a pacer that does not pause. */
struct pacer {
    _Atomic int64_t resume_mono; /* 0: there is no pause */
    bool has_resumed;            /* a pause ended with this round */
    bool is_overloaded;          /* threads queued for the CPUs when slots were last proposed */
    size_t n_groups;             /* that have proposed in this round */
};

/* Ends a pause that is over. Must precede the worker's look at the groups that called it. */
void pacer_begin_round(struct pacer *p, int64_t mono_ns);
/* Starts a pause if one pays. `cpu_load` is the number of runnable threads per CPU. */
void pacer_end_round(struct pacer *p, int64_t mono_ns, double cpu_load);

/* If true, the worker will run at the end of the pause, and need not be woken for a command. */
static inline bool pacer_is_pausing(const struct pacer *p)
{
    return atomic_load(&p->resume_mono) != 0;
}

#endif
