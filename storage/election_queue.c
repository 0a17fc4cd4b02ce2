#include "storage/election_queue.h"

#include <stddef.h>

#include "base/clock.h"

enum {
    INTERVAL_NS = NS_PER_S / ELECTIONS_PER_S,
    BATCH_NS = 10 * NS_PER_MS /* elections that start together share their syncs and frames */
};

static int64_t interval_ns(const struct election_queue *q)
{
    return INTERVAL_NS * ((int64_t)q->n_others + 1);
}

static int64_t next_start_mono(const struct election_queue *q)
{
    return q->paid_mono - (int64_t)q->burst * interval_ns(q);
}

bool election_queue_admits(const struct election_queue *q, const struct election_entry *e,
                           int64_t mono_ns)
{
    return e == q->admitted || (q->first == NULL && mono_ns >= next_start_mono(q));
}

void election_queue_note_start(struct election_queue *q, int64_t mono_ns)
{
    q->paid_mono = (q->paid_mono > mono_ns ? q->paid_mono : mono_ns) + interval_ns(q);
}

void election_queue_add(struct election_queue *q, struct election_entry *e)
{
    if (e->is_queued)
        return;
    *e = (struct election_entry){.is_queued = true};
    *(q->first != NULL ? &q->last->next : &q->first) = e;
    q->last = e;
}

struct election_entry *election_queue_next(struct election_queue *q, int64_t mono_ns)
{
    q->admitted = mono_ns >= next_start_mono(q) ? q->first : NULL;
    if (q->admitted != NULL) {
        q->first = q->admitted->next;
        q->admitted->is_queued = false;
    }
    return q->admitted;
}

int64_t election_queue_wake(const struct election_queue *q)
{
    return q->first != NULL ? next_start_mono(q) + BATCH_NS : INT64_MAX;
}
