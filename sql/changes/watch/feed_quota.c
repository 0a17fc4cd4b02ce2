/*
 * WA12: charges the hub's CPU time to the tenants that it serves.
 *
 * The time of a step is divided among its deliveries. A subscriber whose tenant is too far behind
 * with paying is treated like a client that does not read, so it loses nothing.
 */
#include "base/clock.h"
#include "sql/changes/watch/watch_int.h"

enum {
    CHARGE_MIN_US = 1000, /* a charge takes the lock of all tenants */
    /* Statements keep a busy tenant a little in debt, which must not cost it catch-up feeds. */
    GRACE_MS = 1000
};

static int64_t charge(const struct subscriber *s, int64_t cpu_ns)
{
    return payer_charge_cpu(&s->o.payer, cpu_ns) - GRACE_MS * (int64_t)NS_PER_MS;
}

void meter_start(struct watch_hub *h)
{
    if (h->meter.start_cpu_ns == 0 && quotas_limit_any(h->quotas))
        h->meter.start_cpu_ns = thread_cpu_ns();
}

void meter_count(struct watch_hub *h, struct subscriber *s)
{
    if (h->meter.start_cpu_ns == 0)
        return;
    if (s->n_served++ == 0)
        *ARRAY_PUSH(&h->meter.served) = s;
    h->meter.n_served++;
}

void meter_stop(struct watch_hub *h, bool has_converted)
{
    struct cpu_meter *m = &h->meter;
    int64_t each_ns = m->n_served == 0 ? 0 : (thread_cpu_ns() - m->start_cpu_ns) / m->n_served;

    for (size_t i = 0; i < m->served.n; i++) {
        struct subscriber *s = m->served.items[i];

        s->unpaid_ns += each_ns * s->n_served;
        s->n_served = 0;
        if (has_converted || s->unpaid_ns >= CHARGE_MIN_US * (int64_t)NS_PER_US) {
            s->resume_mono = charge(s, s->unpaid_ns);
            s->unpaid_ns = 0;
        }
    }
    m->served.n = 0;
    m->start_cpu_ns = m->n_served = 0;
}

/* The quota may have been raised. Later charges of other sessions do not prolong the wait. */
bool subscriber_is_over_quota(struct subscriber *s)
{
    if (s->resume_mono > 0 && (s->resume_mono <= mono_now() || charge(s, 0) <= mono_now()))
        s->resume_mono = 0;
    return s->resume_mono > 0;
}

bool subscriber_is_held(struct subscriber *s)
{
    return outbox_is_full(s->o.outbox) || subscriber_is_over_quota(s);
}
