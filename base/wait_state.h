/*
 * wait_state.h - what a session is waiting for at this moment, for a thread that samples it.
 *
 * time_account.h measures waits after they have ended. This also shows those that never end.
 * Thread: the calls act on the calling thread; any thread may read an attached state.
 */
#ifndef MRD_BASE_WAIT_STATE_H
#define MRD_BASE_WAIT_STATE_H

#include <stdatomic.h>
#include <stddef.h>

enum wait_kind {
    WAIT_RUNNING, /* it executes, reads from disk or sends rows */
    WAIT_ADMISSION,
    WAIT_LOCK,
    WAIT_REMOTE,
    WAIT_LEADER, /* it is looking for a tablet's leader */
    WAIT_COMMIT, /* for replication or commit wait */
    WAIT_IDLE    /* no statement is running, or it is in pg_sleep() */
};
enum { WAIT_KINDS = WAIT_IDLE };

struct wait_state {
    _Atomic(enum wait_kind) kind;
    atomic_bool commits; /* the statement has left its commit to another thread */
};

/* The state of the statement that this thread runs, or NULL. */
extern _Thread_local struct wait_state *thread_wait;

/* Marks the start of a wait. time_span_end() marks its end. */
static inline void wait_state_set(enum wait_kind kind)
{
    if (thread_wait != NULL)
        atomic_store_explicit(&thread_wait->kind, kind, memory_order_relaxed);
}

enum wait_kind wait_state_get(const struct wait_state *state);
const char *wait_kind_name(enum wait_kind kind);

#endif
