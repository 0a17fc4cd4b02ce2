#include "txn/admin/drain.h"

#include "base/clock.h"
#include "txn/space_int.h"

enum { POLL_MS = 2 };

static bool is_drained(struct txn_space *s)
{
    bool drained;

    pthread_mutex_lock(&s->mu);
    drained = s->n_many == 0 && s->n_releases == 0;
    pthread_mutex_unlock(&s->mu);
    return drained;
}

bool txn_space_drain(struct txn_space *s, int64_t deadline_mono_ns)
{
    while (!is_drained(s)) {
        if (mono_now() >= deadline_mono_ns)
            return false;
        mono_sleep_until(mono_now() + POLL_MS * (int64_t)NS_PER_MS);
    }
    return true;
}
