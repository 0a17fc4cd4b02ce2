/*
 * alarm.h - the time at which a task wants to be kicked, ahead of the next tick.
 *
 * A node can have thousands of waiting tasks and an alarm every millisecond, so an alarm kicks only
 * the tasks that are due. Thread: a task sets its own time, and the ticker clears it.
 */
#ifndef MRD_TXN_RPC_ALARM_H
#define MRD_TXN_RPC_ALARM_H

#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>

struct alarm_round {
    int64_t now_mono;
    int64_t next_mono; /* the earliest time that is not due yet; 0: none */
};

/* Returns whether the task must be kicked, and then clears its time. 0 stands for no time. */
static inline bool alarm_is_due(struct alarm_round *r, _Atomic int64_t *io_at_mono)
{
    const int64_t at = atomic_load(io_at_mono);

    if (at == 0)
        return false;
    if (at <= r->now_mono) {
        atomic_store(io_at_mono, 0); /* after the kick the task sets a later time again */
        return true;
    }
    if (r->next_mono == 0 || at < r->next_mono)
        r->next_mono = at;
    return false;
}

#endif
