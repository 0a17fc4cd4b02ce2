#include "txn/changes/change_waiter.h"

#include <stdlib.h>

#include "base/check.h"
#include "txn/gateway/async_op.h"

enum { UNBOUNDED_CLOCK_POLL_MS = 100 };

struct change_waiter {
    struct async_group *group; /* a reference: requests in flight outlive the waiter */
};

struct change_waiter *change_waiter_new(void)
{
    struct change_waiter *w = xcalloc(1, sizeof *w);

    w->group = async_group_new();
    return w;
}

void change_waiter_free(struct change_waiter *w)
{
    async_group_unref(w->group);
    free(w);
}

void change_waiter_wake(struct change_waiter *w)
{
    waker_call(&w->group->waker);
}

void change_waiter_wait(struct change_waiter *w, int64_t timeout_ns)
{
    waker_wait(&w->group->waker, timeout_ns);
}

struct async_group *change_waiter_group(struct change_waiter *w)
{
    return async_group_ref(w->group);
}

enum status change_clock_now(struct txn_space *s, tstamp *out, struct err *err)
{
    return space_now(s, out, err);
}

int64_t change_clock_until(struct txn_space *s, tstamp ts)
{
    struct tt_interval now = tt_now(s->o.tt);

    if (tt_is_void(now))
        return UNBOUNDED_CLOCK_POLL_MS * (int64_t)NS_PER_MS;
    return tt_passed(now, ts) ? 0 : ts - now.earliest + 1;
}

enum status change_clock_wait(struct txn_space *s, tstamp ts, struct err *err)
{
    return space_wait_after(s, ts, space_mono(s) + s->o.op_timeout_ns, err);
}
