/*
 * func_stream.h - a row of meridian.streams: one reader that serves watches or listeners.
 */
#ifndef MRD_SQL_FUNC_FUNC_STREAM_H
#define MRD_SQL_FUNC_FUNC_STREAM_H

#include <stddef.h>

#include "base/ids.h"

struct func_stream {
    uint32_t table;    /* id of the root table; 0 for notifications */
    uint32_t pid;      /* of the session that catches up with it; 0 if it is shared */
    const char *state; /* static */
    size_t n_watchers;
    tstamp resolved;
    int64_t lag_ns;
    group_id awaited; /* the tablet whose answer it needs next, or 0 */
};

#endif
