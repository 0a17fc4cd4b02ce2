#include "storage/group/ask.h"

#include <pthread.h>
#include <stdlib.h>

#include "base/check.h"
#include "base/clock.h"
#include "base/rpc_types.h"
#include "storage/group/group_int.h"
#include "storage/store_int.h"

enum { FORMAT = 2, HOPS_MAX = 4 /* from one who knows the leader to the next */ };
#define ANSWER_NS (1 * (int64_t)NS_PER_S)

/* Words. */

void ask_encode_question(struct buf *out, group_id group, const struct group_ask *a)
{
    buf_put_u8(out, FORMAT);
    buf_put_u64(out, group);
    buf_put_u8(out, (uint8_t)a->wish);
    buf_put_u32(out, a->to);
    if (a->wish != GROUP_CHANGE)
        return;
    buf_put_u64(out, a->made_of);
    paxos_config_encode(out, &a->want);
    if (a->deadline != 0) /* FEATURE_MEMBERSHIP_DEADLINE */
        buf_put_u64(out, (uint64_t)a->deadline);
}

bool ask_decode_question(struct rd *r, group_id *out_group, struct group_ask *out)
{
    uint8_t format = rd_u8(r), wish;

    *out = (struct group_ask){.wish = GROUP_LOOK};
    *out_group = rd_u64(r);
    wish = rd_u8(r);
    out->to = rd_u32(r);
    if (r->bad || format != FORMAT || wish > GROUP_TRANSFER)
        return false;
    out->wish = (enum group_wish)wish;
    if (out->wish == GROUP_CHANGE) {
        out->made_of = rd_u64(r);
        if (!paxos_config_decode(r, &out->want))
            return false;
        if (rd_left(r) > 0) {
            out->deadline = (tstamp)rd_u64(r);
            r->bad |= out->deadline <= 0;
        }
    }
    return !r->bad && rd_left(r) == 0;
}

static void put_peer(struct buf *out, const struct paxos_peer_view *p)
{
    buf_put_u32(out, p->node);
    buf_put_u8(out, (uint8_t)p->part);
    buf_put_u8(out, (uint8_t)p->old_part);
    buf_put_u8(out, (uint8_t)(p->witness | p->answers << 1 | p->wants_snapshot << 2));
    buf_put_u64(out, p->match);
    buf_put_u64(out, p->kept);
}

static bool get_peer(struct rd *r, struct paxos_peer_view *out)
{
    uint8_t part, old_part, flags;

    *out = (struct paxos_peer_view){.node = rd_u32(r)};
    part = rd_u8(r);
    old_part = rd_u8(r);
    flags = rd_u8(r);
    if (part > PAXOS_PART_VOTER || old_part > PAXOS_PART_VOTER)
        return false;
    out->part = (enum paxos_part)part;
    out->old_part = (enum paxos_part)old_part;
    out->witness = flags & 1;
    out->answers = flags >> 1 & 1;
    out->wants_snapshot = flags >> 2 & 1;
    out->match = rd_u64(r);
    out->kept = rd_u64(r);
    return !r->bad;
}

void ask_encode_answer(struct buf *out, const struct group_ask *a)
{
    buf_put_u8(out, FORMAT);
    buf_put_u8(out, (uint8_t)a->verdict);
    buf_put_u32(out, a->leader);
    buf_put_u8(out, (uint8_t)(a->leads | a->settled << 1 | a->holds << 2));
    buf_put_u64(out, a->config_slot);
    buf_put_u64(out, a->last);
    buf_put_u64(out, a->chosen);
    paxos_config_encode(out, &a->config);
    buf_put_varint(out, a->n_peers);
    for (size_t i = 0; i < a->n_peers; i++)
        put_peer(out, &a->peers[i]);
}

bool ask_decode_answer(struct rd *r, struct group_ask *out)
{
    uint8_t format = rd_u8(r), verdict = rd_u8(r), flags;
    uint64_t n;

    out->leader = rd_u32(r);
    flags = rd_u8(r);
    out->leads = flags & 1;
    out->settled = flags >> 1 & 1;
    out->holds = (enum group_holds)(flags >> 2);
    out->config_slot = rd_u64(r);
    out->last = rd_u64(r);
    out->chosen = rd_u64(r);
    if (r->bad || format != FORMAT || verdict > PAXOS_FLAWED || out->holds > GROUP_HOLDS_LOG ||
        !paxos_config_decode(r, &out->config))
        return false;
    out->verdict = (enum paxos_verdict)verdict;
    n = rd_varint(r);
    if (r->bad || n > PAXOS_MEMBERS_MAX)
        return false;
    for (out->n_peers = 0; out->n_peers < n; out->n_peers++)
        if (!get_peer(r, &out->peers[out->n_peers]))
            return false;
    return rd_left(r) == 0;
}

/* Asking. */

struct waiting {
    struct group_ask ask; /* first */
    pthread_mutex_t mu;
    pthread_cond_t cond;
    bool answered;
};

static void tell(struct waiting *w)
{
    pthread_mutex_lock(&w->mu);
    w->answered = true;
    pthread_cond_signal(&w->cond);
    pthread_mutex_unlock(&w->mu);
}

static void on_answer(struct group_ask *a)
{
    tell((struct waiting *)a);
}

static void on_reply(void *arg, enum status st, struct bytes reply, const struct err *err)
{
    struct waiting *w = arg;
    struct rd r = rd_of(reply);

    (void)err; /* whatever it is, the question is asked again */
    if (st != ST_OK || !ask_decode_answer(&r, &w->ask)) {
        w->ask.leads = false;
        w->ask.leader = 0;
        w->ask.holds = GROUP_HOLDS_NOTHING;
    }
    tell(w);
}

static void wait_for(struct waiting *w, struct group_ask *io)
{
    pthread_mutex_lock(&w->mu);
    while (!w->answered)
        pthread_cond_wait(&w->cond, &w->mu);
    pthread_mutex_unlock(&w->mu);
    *io = w->ask;
    pthread_mutex_destroy(&w->mu);
    pthread_cond_destroy(&w->cond);
}

static struct waiting begin(const struct group_ask *question)
{
    return (struct waiting){
        .ask = *question, .mu = PTHREAD_MUTEX_INITIALIZER, .cond = PTHREAD_COND_INITIALIZER};
}

void ask_here(struct group *g, struct group_ask *io)
{
    struct waiting w = begin(io);

    w.ask.done = on_answer;
    group_ask(g, &w.ask);
    wait_for(&w, io);
}

static void ask_there(struct group *g, node_id node, struct group_ask *io)
{
    struct waiting w = begin(io);
    struct rpc_done done = {on_reply, &w};
    struct buf b = {0};

    ask_encode_question(&b, g->number, io);
    rpc_call(g->store->rpc, node, RPC_CONSENSUS, STORE_RPC_ASK, buf_bytes(&b),
             mono_now() + ANSWER_NS, done);
    buf_fini(&b);
    wait_for(&w, io);
}

/* This node may have no part in it (members_elsewhere). */
static void ask_own(struct group *g, struct group_ask *io)
{
    struct group *own = store_group(g->store, g->number);

    if (own != NULL)
        ask_here(own, io);
}

void ask_node(struct group *g, node_id node, struct group_ask *io)
{
    if (node == g->store->o.node || g->store->rpc == NULL)
        ask_own(g, io);
    else
        ask_there(g, node, io);
}

/* Another one each time: somebody has a part in the group. */
static node_id anybody(const struct group *g)
{
    node_id nodes[STORE_NODES_MAX];
    size_t n = store_node_ids(g->store, nodes);

    return n == 0 ? g->store->o.node : nodes[(uint64_t)mono_now() / NS_PER_MS % n];
}

void ask_leader(struct group *g, struct group_ask *io)
{
    const struct group_ask question = *io;
    node_id at = group_leader(g), next;

    if (at == 0)
        at = anybody(g);
    for (int hops = 0; hops < HOPS_MAX; hops++) {
        *io = question;
        ask_node(g, at, io);
        next = io->leader;
        if (io->leads && g->worker == NULL) /* members_elsewhere: nobody else tells it */
            atomic_store(&g->leader, at);
        if (io->leads)
            return;
        /* Who has left the group knows its leaders up to then. */
        at = next == 0 || next == at ? anybody(g) : next;
    }
}

/* Answering: the group's worker does, some time later. */

struct served {
    struct group_ask ask; /* first */
    struct rpc *rpc;
    struct rpc_token token;
};

static void reply(struct group_ask *a)
{
    struct served *x = (struct served *)a;
    struct buf b = {0};

    ask_encode_answer(&b, a);
    rpc_reply(x->rpc, x->token, ST_OK, buf_bytes(&b), NULL);
    buf_fini(&b);
    free(x);
}

void ask_serve(void *store, const struct rpc_msg *msg)
{
    struct store *s = store;
    struct rd r = rd_of(msg->payload);
    struct served *x;
    struct group *g;
    group_id group;
    struct err err;

    if (!msg->wants_reply)
        return;
    x = xcalloc(1, sizeof *x);
    if (!ask_decode_question(&r, &group, &x->ask) || (g = store_group(s, group)) == NULL) {
        enum status st = err_set(&err, ST_REJECT, SQLSTATE_PROTOCOL_VIOLATION,
                                 "node %u received a malformed membership request", s->o.node);

        rpc_reply(s->rpc, msg->token, st, bytes_of(NULL, 0), &err);
        free(x);
        return;
    }
    x->rpc = s->rpc;
    x->token = msg->token;
    x->ask.done = reply;
    group_ask(g, &x->ask);
}
