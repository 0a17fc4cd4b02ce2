/* What clients see during a drill. At other times a request costs two loads here, and no look at the clock. */
#include "base/clock.h"
#include "tools/meridiand/pgwire/frontend_int.h"

void seen_message(struct conn *c)
{
    if (atomic_load_explicit(&c->f->measures, memory_order_relaxed) && c->asked_mono == 0)
        c->asked_mono = mono_now();
}

void seen_answer(struct conn *c)
{
    int64_t asked = atomic_load_explicit(&c->asked_mono, memory_order_relaxed);

    if (asked != 0 && atomic_exchange(&c->asked_mono, 0) != 0 && !c->ended)
        hist_add(&c->f->answered, mono_now() - asked);
}

void seen_error(struct conn *c)
{
    if (c->asked_mono != 0 && !c->ended)
        c->f->n_errors++;
}

void frontend_watch(struct frontend *f)
{
    pthread_mutex_lock(&f->mu);
    for (struct conn *c = f->conns; c != NULL; c = c->next)
        c->asked_mono = 0; /* of an earlier drill */
    pthread_mutex_unlock(&f->mu);
    for (size_t i = 0; i < HIST_BUCKETS; i++)
        f->answered.bucket[i] = 0;
    f->answered.count = f->answered.sum = f->answered.max = 0;
    f->n_errors = 0;
    f->measures = true;
}

void frontend_seen(struct frontend *f, struct frontend_seen *io_sum)
{
    hist_merge(&io_sum->answered, &f->answered);
    io_sum->n_errors += f->n_errors;
    pthread_mutex_lock(&f->mu);
    for (const struct conn *c = f->conns; c != NULL; c = c->next) {
        int64_t asked = c->asked_mono;

        if (asked != 0 && !c->ended)
            hist_add(&io_sum->waiting, mono_now() - asked);
    }
    pthread_mutex_unlock(&f->mu);
}

void frontend_unwatch(struct frontend *f)
{
    f->measures = false;
}
