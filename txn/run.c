#include "txn/run.h"

#include "base/clock.h"
#include "base/rng.h"

enum { BACKOFF_FIRST_NS = 200 * NS_PER_US, BACKOFF_MAX_NS = 20 * NS_PER_MS, DOUBLINGS_MAX = 7 };

struct run {
    struct txn_space *space;
    struct txn_work work;
    struct txn_patience how;
    tstamp age;       /* of the first attempt */
    struct txn_id id; /* of the last one */
};

int64_t txn_backoff_ns(int attempt, uint64_t random)
{
    int64_t ns = (int64_t)BACKOFF_FIRST_NS << (attempt < DOUBLINGS_MAX ? attempt : DOUBLINGS_MAX);

    ns = ns < BACKOFF_MAX_NS ? ns : BACKOFF_MAX_NS;
    return ns / 2 + (int64_t)(random % (uint64_t)ns);
}

/* Commits, and settles an unknown outcome where it can. ST_ABORT: the body may run again. */
static enum status commit(struct run *r, struct txn *t, struct err *err)
{
    tstamp ts = 0;
    enum status st = txn_commit_wait(t, &ts, err);

    if (st == ST_UNKNOWN && r->work.idempotent)
        return err_set(err, ST_ABORT, SQLSTATE_SERIALIZATION_FAILURE,
                       "could not serialize access: no leader confirmed the commit");
    if (st == ST_UNKNOWN && r->work.local == NULL) {
        struct err why;
        /* The id is read only now, because a commit may change it between its own attempts. */
        enum status outcome = txn_outcome(r->space, txn_id_of(t), &r->how, &ts, &why);

        if (outcome == ST_ABORT && err != NULL)
            *err = why;
        if (outcome == ST_OK && err != NULL)
            err_clear(err);
        if (outcome == ST_OK || outcome == ST_ABORT)
            st = outcome;
    }
    if (st == ST_OK && r->work.out_ts != NULL)
        *r->work.out_ts = ts;
    return st;
}

static enum status attempt_once(struct run *r, struct err *err)
{
    const struct txn_options opts = {.mode = r->work.mode,
                                     .age = r->age,
                                     .deadline_mono_ns = r->how.deadline_mono_ns,
                                     .cancel = r->how.cancel};
    struct txn *t = NULL;
    enum status st;

    TRY(txn_begin(r->space, &opts, &t, err));
    r->id = txn_id_of(t);
    r->age = r->age != 0 ? r->age : r->id.start;
    if (r->work.local != NULL)
        txn_use_local(t, r->work.local);
    TRY(r->work.body(t, r->work.arg, err));
    if (r->work.rollback == NULL || !*r->work.rollback)
        st = r->work.mode == TXN_READ_ONLY ? txn_answer(t, err) : commit(r, t, err);
out:
    txn_free(t);
    return st;
}

/* The jitter comes from the transaction's id, so that a simulated run repeats exactly. */
static enum status back_off(const struct run *r, int attempt, struct err *err)
{
    int64_t deadline = r->how.deadline_mono_ns, until;
    struct rng rng;

    rng_seed(&rng, (uint64_t)r->id.start ^ (uint64_t)r->id.gateway << 32U ^ r->id.counter);
    until = txn_mono_now(r->space) + txn_backoff_ns(attempt, rng_next(&rng));
    txn_sleep_until(r->space, deadline != 0 && deadline < until ? deadline : until);
    if (r->how.cancel != NULL && __atomic_load_n(r->how.cancel, __ATOMIC_RELAXED))
        return err_set(err, ST_REJECT, SQLSTATE_QUERY_CANCELED,
                       "canceling statement due to user request");
    if (deadline != 0 && txn_mono_now(r->space) >= deadline)
        return err_set(err, ST_RETRY, SQLSTATE_CANNOT_CONNECT_NOW,
                       "the transaction was aborted, and its deadline leaves no time to retry it");
    return ST_OK;
}

enum status txn_run(struct txn_space *space, struct txn_work work, const struct txn_patience *how,
                    struct err *err)
{
    struct run r = {.space = space, .work = work};
    enum status st;

    if (how != NULL)
        r.how = *how;
    for (int i = 0; (st = attempt_once(&r, err)) == ST_ABORT && i + 1 < TXN_RUN_ATTEMPTS; i++)
        TRY(back_off(&r, i, err));
out:
    return st;
}
