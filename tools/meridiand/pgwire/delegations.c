#include <stdlib.h>

#include "base/rpc.h"
#include "base/rpc_types.h"
#include "tools/meridiand/pgwire/delegations_int.h"

static void on_message(void *arg, const struct rpc_msg *in)
{
    struct delegations *d = arg;
    struct delegation_msg msg = {in->from, in->incarnation, .rest = rd_of(in->payload)};

    if (rd_u8(&msg.rest) != DELEGATION_FORMAT)
        return;
    msg.kind = (enum delegation_message)rd_u8(&msg.rest);
    msg.batch.start = (tstamp)rd_u64(&msg.rest);
    msg.batch.gateway = rd_u32(&msg.rest);
    msg.batch.counter = rd_u32(&msg.rest);
    msg.pid = rd_u32(&msg.rest);
    if (msg.rest.bad || msg.batch.start <= 0)
        return;
    pthread_mutex_lock(&d->mu);
    if (msg.kind == DELEGATION_RUN || msg.kind == DELEGATION_POKE)
        proxies_receive_locked(d, &msg);
    else
        remote_batch_receive_locked(d, &msg);
    pthread_mutex_unlock(&d->mu);
}

struct delegations *delegations_new(struct rpc *rpc, struct txn_space *space, struct faults *faults,
                                    const char *build)
{
    struct delegations *d = xcalloc(1, sizeof *d);

    d->rpc = rpc;
    d->space = space;
    d->faults = faults;
    d->build = build;
    pthread_mutex_init(&d->mu, NULL);
    pthread_cond_init(&d->ended, NULL);
    rpc_register(rpc, DELEGATION_RPC, DELEGATION_RPC, on_message, d);
    return d;
}

void delegations_start(struct delegations *d, struct frontend *f)
{
    struct metrics *m = f->opts.metrics;

    d->m_batches = metrics_counter(m, "meridian_delegated_batches_total",
                                   "Batches of statements that were sent to another node.");
    d->m_returned = metrics_counter(m, "meridian_delegated_returns_total",
                                    "Delegated batches of which the other node finished nothing.");
    d->m_lost = metrics_counter(m, "meridian_delegated_losses_total",
                                "Delegated batches whose result did not arrive.");
    d->m_proxies = metrics_gauge(m, "meridian_delegation_proxies",
                                 "Sessions that run the delegated batches of other nodes.");
    pthread_mutex_lock(&d->mu);
    d->frontend = f;
    pthread_mutex_unlock(&d->mu);
}

void delegations_free(struct delegations *d)
{
    if (d == NULL)
        return;
    ASSERT(d->n_threads == 0);
    pthread_cond_destroy(&d->ended);
    pthread_mutex_destroy(&d->mu);
    free(d);
}

void delegation_begin_message(struct buf *out, enum delegation_message kind, struct txn_id batch,
                              uint32_t pid)
{
    buf_put_u8(out, DELEGATION_FORMAT);
    buf_put_u8(out, (uint8_t)kind);
    buf_put_u64(out, (uint64_t)batch.start);
    buf_put_u32(out, batch.gateway);
    buf_put_u32(out, batch.counter);
    buf_put_u32(out, pid);
}

void delegation_send(struct delegations *d, node_id to, struct buf *message_take)
{
    rpc_send(d->rpc, to, RPC_CONSENSUS, DELEGATION_RPC, buf_bytes(message_take));
    buf_fini(message_take);
}

bool delegation_is_connected(struct delegations *d, node_id peer)
{
    return peer == rpc_self(d->rpc) || rpc_peer_up(d->rpc, peer);
}

int64_t delegation_round_trip_ns(struct delegations *d, node_id peer)
{
    const int64_t rtt = rpc_peer_rtt_ns(d->rpc, peer);

    return rtt > 0 ? rtt : 0;
}

int64_t delegation_wait_ns(struct delegations *d, node_id peer, int ms)
{
    return ms * (int64_t)NS_PER_MS + 2 * delegation_round_trip_ns(d, peer);
}

void progress_put(struct buf *out, const struct progress *p)
{
    buf_put_varint(out, p->n_in);
    buf_put_varint(out, p->n_out);
    buf_put_varint(out, p->parse_at);
    buf_put_bytes(out, buf_bytes(&p->state));
}

void progress_get(struct rd *in, struct progress *io)
{
    io->n_in = rd_varint(in);
    io->n_out = rd_varint(in);
    io->parse_at = rd_varint(in);
    buf_assign(&io->state, rd_bytes(in));
}

void progress_copy(struct progress *to, const struct progress *from)
{
    struct buf state = to->state;

    buf_assign(&state, buf_bytes(&from->state));
    *to = *from;
    to->state = state;
}
