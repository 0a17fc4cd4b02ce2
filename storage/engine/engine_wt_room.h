/*
 * engine_wt_room.h - holds writers back so that WiredTiger never uses its lookaside table (E5).
 *
 * A version that a snapshot may still need can leave the cache only through that table. The library
 * turns to it once the dirty share is half way from its target to its trigger. A snapshot can stay
 * open for long if its thread gets no processor, so writers wait for it when the cache grows tight.
 *
 * For engine_wt.c only. Thread: any.
 */
#ifndef MRD_STORAGE_ENGINE_WT_ROOM_H
#define MRD_STORAGE_ENGINE_WT_ROOM_H

#include "storage/engine/engine_wt_session.h"

struct wt_room {
    uint64_t cache_bytes;
    pthread_mutex_t mu; /* guards statistics */
    WT_CURSOR *statistics;
    _Atomic int64_t look_at_ns; /* when to look at the cache again */
    _Atomic int64_t cold_mono;  /* when the disk was last read, or the cache was short of room */
    atomic_bool is_tight;
    /* The last snapshot that has outlasted a writer's wait, or 0. It is the snapshot's turn times
     * ENGINE_SESSIONS_MAX, plus the number of its session. */
    _Atomic uint64_t stalled;
};

/* Called before each write to DATA, with the ENGINE_SESSIONS_MAX `readers`. The wait for them is
 * limited, because a reader may be waiting for the caller. */
void wt_make_room(struct wt_room *r, const struct wt_session *readers,
                  const atomic_bool *in_checkpoint);

#endif
