/*
 * login_wait.h - how long a login may wait, for another server or for its turn.
 * Thread: the client's.
 */
#ifndef MRD_TOOLS_MERIDIAND_LOGIN_LOGIN_WAIT_H
#define MRD_TOOLS_MERIDIAND_LOGIN_LOGIN_WAIT_H

#include <stdbool.h>
#include <stddef.h>

#include "base/clock.h"

enum { LOGIN_POLL_MS = 10 };

struct login_wait {
    int64_t deadline_mono_ns;
    /* Becomes true when the port wants the thread back for another client. NULL: the port cannot
     * take it back, so the login must not wait in a queue of unbounded length. */
    const _Atomic bool *evicted;
};

/* Returns the same wait, ending after `ms` at the latest. */
static inline struct login_wait login_wait_within(struct login_wait wait, int64_t ms)
{
    int64_t limit = mono_now() + ms * NS_PER_MS;

    if (limit < wait.deadline_mono_ns)
        wait.deadline_mono_ns = limit;
    return wait;
}

static inline bool login_wait_is_over(struct login_wait wait)
{
    return mono_now() >= wait.deadline_mono_ns || (wait.evicted != NULL && *wait.evicted);
}

/* Sleeps briefly. Returns false if the wait is over. */
static inline bool login_wait_pause(struct login_wait wait)
{
    mono_sleep_until(login_wait_within(wait, LOGIN_POLL_MS).deadline_mono_ns);
    return !login_wait_is_over(wait);
}

#endif
