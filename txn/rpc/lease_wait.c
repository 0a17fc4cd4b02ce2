#include "txn/rpc/lease_wait.h"

#include "base/mutant.h"
#include "txn/space_int.h"

enum { WORKER_MS = 30, FIRST_LOOK_US = 700 };

static bool lacks_lease(struct txn_space *s, struct leader *l, const struct request *rq)
{
    const uint64_t term = leader_term(l);
    const bool has_timestamp = rq->mode == 0 && request_kind_has(rq->kind, KIND_READS);

    return term != 0 && request_kind_has(rq->kind, KIND_LOCKS) &&
           group_lease_end(leader_group(l), term) <
               (has_timestamp ? rq->t : tt_now(s->o.tt).latest);
}

int64_t lease_wait_next(struct txn_space *s, struct leader *l, const struct request *rq,
                        int64_t answer_by_mono, int64_t *io_since_mono)
{
    const int64_t rtt_ns = atomic_load(&s->farthest_rtt_ns);
    int64_t now, until;

    if (!lacks_lease(s, l, rq) || MUTATED(stale_lease_refuses))
        return 0;
    now = space_mono(s);
    if (*io_since_mono == 0)
        *io_since_mono = now;
    until = *io_since_mono + WORKER_MS * (int64_t)NS_PER_MS;
    if (until + rtt_ns <= answer_by_mono) /* a part of the round trip would only delay the retry */
        until += rtt_ns;
    return now < until ? now + (now - *io_since_mono) / 3 + FIRST_LOOK_US * (int64_t)NS_PER_US : 0;
}
