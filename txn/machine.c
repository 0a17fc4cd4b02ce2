/* What a space has from the machine: its own threads, rpc and clocks, or what the simulator hands in. */
#include "base/admission.h"
#include "base/clock.h"
#include "base/time_account.h"
#include "base/wait_state.h"
#include "txn/run.h"
#include "txn/space_int.h"

void space_send(struct txn_space *s, node_id to, uint16_t type, struct bytes payload)
{
    if (s->o.hand == NULL)
        rpc_send(s->o.rpc, to, RPC_CONSENSUS, type, payload);
    else
        s->o.hand->send(s->o.hand->arg, to, type, payload);
}

void space_call(struct txn_space *s, node_id to, enum rpc_channel ch, uint16_t type,
                struct bytes payload, int64_t deadline_mono_ns, struct rpc_done done)
{
    if (s->o.hand == NULL)
        rpc_call(s->o.rpc, to, ch, type, payload, deadline_mono_ns, done);
    else
        s->o.hand->call(s->o.hand->arg, to, type, payload, deadline_mono_ns, done);
}

void space_reply(struct txn_space *s, struct rpc_token token, enum status st, struct bytes payload,
                 const struct err *err)
{
    if (s->o.hand == NULL)
        rpc_reply(s->o.rpc, token, st, payload, err);
    else
        s->o.hand->reply(s->o.hand->arg, token, st, payload, err);
}

bool space_peer_up(struct txn_space *s, node_id peer)
{
    return s->o.hand == NULL ? rpc_peer_up(s->o.rpc, peer)
                             : s->o.hand->peer_up(s->o.hand->arg, peer);
}

int64_t space_rtt_ns(struct txn_space *s, node_id peer)
{
    return s->o.hand == NULL ? rpc_peer_rtt_ns(s->o.rpc, peer) : 0;
}

int64_t space_word_ns(struct txn_space *s, node_id peer)
{
    int64_t rtt = space_rtt_ns(s, peer);

    return (SPACE_TICK_MS + SPACE_WORD_MS) * (int64_t)NS_PER_MS + (rtt > 0 ? 4 * rtt : 0);
}

void space_sleep(struct txn_space *s, struct waker *w, int64_t timeout_ns)
{
    if (s->o.hand != NULL) {
        s->o.hand->sleep(s->o.hand->arg, w, timeout_ns);
        return;
    }
    admission_release();
    waker_wait(w, timeout_ns);
}

int64_t txn_mono_now(const struct txn_space *space)
{
    return space_mono(space);
}

void txn_sleep_until(struct txn_space *space, int64_t mono_ns)
{
    struct waker nobody = {0};

    for (int64_t left; (left = mono_ns - space_mono(space)) > 0;)
        space_sleep(space, &nobody, left);
}

void space_wait(struct txn_space *s, pthread_cond_t *cond, pthread_mutex_t *mu)
{
    if (s->o.hand == NULL) {
        pthread_cond_wait(cond, mu);
        return;
    }
    pthread_mutex_unlock(mu);
    s->o.hand->run_others(s->o.hand->arg);
    pthread_mutex_lock(mu);
}

enum status space_wait_after(struct txn_space *s, tstamp t, int64_t deadline_mono_ns,
                             struct err *err)
{
    struct tt_interval now;

    if (s->o.hand == NULL) {
        struct time_span wait = time_span_begin();
        enum status st;

        wait_state_set(WAIT_COMMIT);
        st = tt_wait_after(s->o.tt, t, deadline_mono_ns, err);
        time_span_end(wait, TIME_COMMIT_WAIT);
        return st;
    }
    while (now = tt_now(s->o.tt), !tt_is_void(now) && !tt_passed(now, t) &&
                                      space_mono(s) < deadline_mono_ns && !atomic_load(&s->stopped))
        s->o.hand->sleep(s->o.hand->arg, NULL, t - now.earliest + 1);
    return tt_wait_after(s->o.tt, t, 0, err); /* how it ended */
}
