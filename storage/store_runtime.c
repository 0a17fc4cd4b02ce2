#include "storage/store_runtime.h"

#include <string.h>

#include "base/check.h"
#include "base/clock.h"
#include "storage/store_int.h"
#include "storage/waker.h"

struct tt_interval store_now_unjudged(const struct store *s, int64_t *out_mono_ns)
{
    return s->o.hand != NULL ? s->o.hand->now(s->o.hand->arg, out_mono_ns)
                             : tt_now_unjudged(s->o.tt, out_mono_ns);
}

struct tt_interval store_now(const struct store *s, int64_t *out_mono_ns)
{
    struct tt_interval now = store_now_unjudged(s, out_mono_ns);

    if (atomic_load_explicit(&s->distrusted, memory_order_relaxed))
        return TT_VOID;
    if (!tt_is_void(now) && now.latest - now.earliest > 2 * s->o.bound_cap_ns)
        return TT_VOID;
    return now;
}

int64_t store_mono(const struct store *s)
{
    int64_t mono;

    if (s->o.hand == NULL)
        return mono_now();
    (void)s->o.hand->now(s->o.hand->arg, &mono); /* only the monotonic half is asked for */
    return mono;
}

void store_fatal(struct store *s, const struct err *err)
{
    if (atomic_exchange(&s->failed, true))
        return;
    log_err(s->o.log, LOG_ERROR, "store.fatal", err);
    waker_call(s->waker);
    if (s->o.on_fatal != NULL)
        s->o.on_fatal(s->o.on_fatal_arg, err);
}

bool store_failed(const struct store *s)
{
    return atomic_load(&s->failed);
}

bool store_is_disk_full(enum status st, const struct err *err)
{
    return st == ST_REJECT && memcmp(err->sqlstate, SQLSTATE_DISK_FULL, 5) == 0;
}

void store_set_full(struct store *s, enum store_full what, const struct err *why)
{
    unsigned bit = what, before;

    /* The common case costs one load. */
    if (why == NULL && (atomic_load_explicit(&s->full, memory_order_relaxed) & bit) == 0)
        return;
    before = why != NULL ? atomic_fetch_or(&s->full, bit) : atomic_fetch_and(&s->full, ~bit);
    if (why != NULL && before == 0)
        log_err(s->o.log, LOG_ERROR, "store.readonly", why);
    else if (why == NULL && before == bit)
        log_event(s->o.log, LOG_INFO, "store.writable", "node=%u", s->o.node);
    metric_set(s->m.read_only, atomic_load(&s->full) != 0);
}

bool store_has_reserve(const struct store *s)
{
    return (atomic_load(&s->full) & ~(unsigned)STORE_FULL_SOON) == 0;
}

enum disk_room store_room(const struct store *s)
{
    unsigned full = atomic_load_explicit(&s->full, memory_order_relaxed);

    if (full == 0)
        return DISK_ROOM;
    return full == STORE_FULL_SOON && !engine_is_spent(s->engine) ? DISK_LOW : DISK_SPENT;
}

void store_thread(pthread_t *out, void *(*run)(void *), void *arg)
{
    int rc = pthread_create(out, NULL, run, arg);

    ASSERT(rc == 0);
}
