/*
 * ticks.h - how timestamps map to LSNs (LR2).
 *
 * Time is cut into ticks, and all commits of a tick form one replicated transaction. Its LSNs are
 * the tick's own nanoseconds, so they mean the same on every node and in every slot.
 * Pure functions.
 */
#ifndef MRD_SQL_CHANGES_REPLICATION_TICKS_H
#define MRD_SQL_CHANGES_REPLICATION_TICKS_H

#include "base/ids.h"

enum { TICK_NS = 1024, TICK_CHANGE_LSNS = TICK_NS - 3, FIRST_XID = 3 };

/* Returns the last nanosecond of the tick that contains ts: the end LSN of its transaction. */
static inline tstamp tick_end(tstamp ts)
{
    return ts | (TICK_NS - 1);
}

/* Returns the end of the last tick that is complete at this timestamp or LSN. A stream that starts
 * at the LSN sends all later ticks. */
static inline tstamp tick_complete_at(tstamp ts)
{
    return (ts + 1) / TICK_NS * TICK_NS - 1;
}

static inline tstamp tick_begin_lsn(tstamp end)
{
    return end + 1 - TICK_NS;
}

static inline tstamp tick_change_lsn(tstamp end, uint64_t i)
{
    return tick_begin_lsn(end) + 1 + (tstamp)(i % TICK_CHANGE_LSNS);
}

static inline tstamp tick_commit_lsn(tstamp end)
{
    return end - 1;
}

static inline uint32_t tick_xid(tstamp end)
{
    uint32_t xid = (uint32_t)(end / TICK_NS);

    return xid < FIRST_XID ? FIRST_XID : xid;
}

#endif
