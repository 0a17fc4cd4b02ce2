#include "base/rpc.h"

#include <stdio.h>
#include <stdlib.h>

#include "base/check.h"
#include "base/err_wire.h"
#include "base/rpc_int.h"

/* ---- opening and closing ---- */

static void make_counters(struct rpc *r, struct metrics *m)
{
    static const struct {
        const char *name, *help;
        size_t at;
    } def[] = {
#define COUNTER(field, name, help) {name, help, offsetof(struct rpc_counters, field)}
        COUNTER(frames_sent, "meridian_rpc_frames_sent_total", "Frames sent to other nodes."),
        COUNTER(frames_received, "meridian_rpc_frames_received_total", "Frames received."),
        COUNTER(messages_sent, "meridian_rpc_messages_sent_total",
                "Messages queued for other nodes."),
        COUNTER(messages_received, "meridian_rpc_messages_received_total", "Messages received."),
        COUNTER(bytes_sent, "meridian_rpc_bytes_sent_total", "Bytes of frames sent."),
        COUNTER(bytes_received, "meridian_rpc_bytes_received_total", "Bytes of frames received."),
        COUNTER(dropped_down, "meridian_rpc_dropped_down_total",
                "One-way messages and replies dropped because there was no connection."),
        COUNTER(dropped_full, "meridian_rpc_dropped_full_total",
                "One-way messages and replies dropped because a queue was full or they were too "
                "large."),
        COUNTER(dropped_fault, "meridian_rpc_dropped_fault_total",
                "Messages lost by an injected fault."),
        COUNTER(bad_frames, "meridian_rpc_bad_frames_total",
                "Malformed frames; each closed its connection."),
        COUNTER(refused, "meridian_rpc_refused_total", "Connections refused."),
        COUNTER(reconnects, "meridian_rpc_connections_lost_total",
                "Established connections that were lost."),
        COUNTER(unhandled, "meridian_rpc_unhandled_total",
                "Messages of a type that has no handler."),
        COUNTER(late_replies, "meridian_rpc_late_replies_total",
                "Replies to calls that had already ended."),
        COUNTER(clock_contradictions, "meridian_rpc_clock_contradictions_total",
                "Frames whose sender's earliest time was after this node's latest time, which "
                "means that a clock exceeded its error bound."),
#undef COUNTER
    };

    for (size_t i = 0; i < sizeof def / sizeof *def; i++) {
        struct metric *c = metrics_counter(m, def[i].name, def[i].help);

        memcpy((char *)&r->n + def[i].at, &c, sizeof c);
    }
}

/* in_mu is held, or nobody else knows r yet. addr NULL: oneself. */
static struct peer *add_peer_locked(struct rpc *r, node_id node, const char *addr)
{
    struct peer *p = xcalloc(1, sizeof *p);
    size_t n = atomic_load(&r->n_peers);

    ASSERT(n < PEERS_EVER_MAX);
    p->node = node;
    p->self = addr == NULL;
    if (addr != NULL)
        (void)snprintf(p->addr, sizeof p->addr, "%s", addr); /* its length was checked */
    p->rtt_ns = p->self ? 0 : -1;
    for (int ch = 0; ch < RPC_CHANNELS; ch++) {
        link_init(&p->link[ch], r, p, (enum rpc_channel)ch);
        for (size_t i = 0; i < r->n_faults; i++)
            if (r->faults[i].node == 0 || r->faults[i].node == node)
                p->link[ch].fault = r->faults[i].fault;
        if (!p->self)
            r->ops->join(&p->link[ch]);
    }
    r->peers[n] = p;
    r->n_here++;
    atomic_store(&r->n_peers, n + 1); /* from here on the loop may dial it */
    return p;
}

static int64_t tick(void *arg, int64_t now)
{
    struct rpc *r = arg;
    int64_t next = accepted_tick(r, now);

    for (size_t i = 0; i < r->n_peers; i++)
        for (int ch = 0; ch < RPC_CHANNELS; ch++) {
            int64_t at = link_tick(&r->peers[i]->link[ch], now);

            next = at < next ? at : next;
        }
    return next;
}

static struct rpc *rpc_make(const struct rpc_options *opts)
{
    struct rpc *r = xcalloc(1, sizeof *r);

    r->hub = opts->hub;
    r->ops = opts->hub != NULL ? &rpc_mem_transport : &rpc_nng_transport;
    r->cluster = xstrdup(opts->cluster);
    r->node = opts->node;
    r->incarnation = opts->incarnation;
    r->log = opts->log;
    r->now = opts->now;
    r->now_arg = opts->now_arg;
    if (opts->admission != NULL)
        r->admission = *opts->admission;
    if (opts->metrics == NULL)
        r->own_metrics = metrics_new();
    make_counters(r, opts->metrics != NULL ? opts->metrics : r->own_metrics);
    pthread_mutex_init(&r->in_mu, NULL);
    loop_init(&r->loop, tick, r);
    if (opts->advertise != NULL)
        (void)snprintf(r->advertise, sizeof r->advertise, "%s", opts->advertise); /* checked */
    (void)add_peer_locked(r, opts->node, NULL);
    return r;
}

static enum status check_options(const struct rpc_options *opts, struct err *err)
{
    enum { NAME_MAX_LEN = 255 };

    if (opts->node == 0 || opts->incarnation == 0)
        return err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE,
                       "node and incarnation must be above 0");
    if (opts->cluster == NULL || *opts->cluster == '\0' || strlen(opts->cluster) > NAME_MAX_LEN)
        return err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE,
                       "the cluster's name must have 1 to %d bytes", NAME_MAX_LEN);
    if (opts->advertise != NULL && strlen(opts->advertise) > RPC_ADDR_MAX)
        return err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE,
                       "the address to advertise has more than %d bytes", RPC_ADDR_MAX);
    for (size_t i = 0; i < opts->n_peers; i++)
        for (size_t k = 0; k <= i; k++) {
            if (opts->peers[i].node == 0 || opts->peers[i].addr == NULL)
                return err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE,
                               "peer %zu has no node or no address", i);
            if (k < i && opts->peers[k].node == opts->peers[i].node)
                return err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE,
                               "node %u is specified twice", opts->peers[i].node);
        }
    return ST_OK;
}

enum status rpc_open(const struct rpc_options *opts, struct rpc **out, struct err *err)
{
    enum status st = ST_OK;
    struct rpc *r = NULL;

    TRY(check_options(opts, err));
    r = rpc_make(opts);
    for (size_t i = 0; i < opts->n_peers; i++)
        if (opts->peers[i].node != opts->node)
            TRY(rpc_meet(r, opts->peers[i].node, opts->peers[i].addr, err));
    TRY(r->ops->open(r, opts, err));
    *out = r;
out:
    if (st != ST_OK)
        rpc_close(r);
    return st;
}

void rpc_register(struct rpc *r, uint16_t type_lo, uint16_t type_hi, rpc_handler fn, void *arg)
{
    ASSERT(!r->loop.started && r->n_handlers < RPC_HANDLERS_MAX && type_lo <= type_hi);
    for (size_t i = 0; i < r->n_handlers; i++)
        ASSERT(type_hi < r->handlers[i].lo || type_lo > r->handlers[i].hi);
    r->handlers[r->n_handlers++] = (struct handler){type_lo, type_hi, fn, arg};
}

void rpc_start(struct rpc *r)
{
    loop_start(&r->loop);
    r->ops->start(r);
}

/* Dooms what is open; true if there was anything. */
static bool doom_all(struct rpc *r)
{
    bool any = r->accepted != NULL;

    for (struct conn *c = r->accepted; c != NULL; c = c->next)
        conn_doom(c, "closing");
    for (size_t i = 0; i < r->n_peers; i++)
        for (int ch = 0; ch < RPC_CHANNELS; ch++)
            any = link_close(&r->peers[i]->link[ch]) || any;
    return any;
}

void rpc_close(struct rpc *r)
{
    bool busy = true;

    if (r == NULL)
        return;
    pthread_mutex_lock(&r->in_mu);
    r->closing = true; /* from here on nobody is introduced */
    pthread_mutex_unlock(&r->in_mu);
    loop_stop(&r->loop);
    /* From here on this thread is the loop. */
    r->ops->stop(r);
    while (busy) {
        busy = doom_all(r);
        busy = loop_drain(&r->loop) || busy;
    }
    for (size_t i = 0; i < r->n_peers; i++)
        for (int ch = 0; ch < RPC_CHANNELS; ch++)
            link_end_calls(&r->peers[i]->link[ch]);
    while (loop_drain(&r->loop))
        ; /* what those calls' callers began in answer */
    r->ops->fini(r);
    for (size_t i = 0; i < r->n_peers; i++)
        for (int ch = 0; ch < RPC_CHANNELS; ch++)
            link_fini(&r->peers[i]->link[ch]);
    for (size_t i = 0; i < r->n_peers; i++)
        free(r->peers[i]);
    loop_fini(&r->loop);
    pthread_mutex_destroy(&r->in_mu);
    metrics_free(r->own_metrics);
    free(r->parted);
    free(r->cluster);
    free(r);
}

/* ---- who there is ---- */

static bool has_parted_locked(const struct rpc *r, node_id node)
{
    for (size_t i = 0; i < r->n_parted; i++)
        if (r->parted[i] == node)
            return true;
    return false;
}

bool rpc_has_parted(struct rpc *r, node_id node)
{
    bool has;

    pthread_mutex_lock(&r->in_mu);
    has = has_parted_locked(r, node);
    pthread_mutex_unlock(&r->in_mu);
    return has;
}

/* One who is known moves. */
static struct peer *meet_locked(struct rpc *r, node_id node, const char *addr)
{
    struct peer *p = rpc_find_peer(r, node);

    if (p == NULL) {
        if (r->n_here > RPC_PEERS_MAX || atomic_load(&r->n_peers) == PEERS_EVER_MAX || r->closing ||
            has_parted_locked(r, node))
            return NULL;
        p = add_peer_locked(r, node, addr);
        log_event(r->log, LOG_INFO, "rpc.met", "peer=%u addr=%s", node, addr);
    } else if (!p->self && strcmp(p->addr, addr) != 0) {
        log_event(r->log, LOG_INFO, "rpc.moved", "peer=%u from=%s to=%s", node, p->addr, addr);
        (void)snprintf(p->addr, sizeof p->addr, "%s", addr); /* checked by whoever calls */
    }
    return p;
}

enum status rpc_meet(struct rpc *r, node_id node, const char *addr, struct err *err)
{
    struct peer *p;
    enum status st = r->ops->check_addr(addr, err);

    if (st != ST_OK)
        return st;
    if (rpc_has_parted(r, node))
        return err_set(err, ST_REJECT, SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE,
                       "node %u has left the cluster", node);
    pthread_mutex_lock(&r->in_mu);
    p = meet_locked(r, node, addr);
    pthread_mutex_unlock(&r->in_mu);
    if (p == NULL)
        return err_set(err, ST_REJECT, SQLSTATE_CONFIGURATION_LIMIT_EXCEEDED,
                       "cannot add node %u: a node can have at most %d peers", node, RPC_PEERS_MAX);
    loop_wake_by(&r->loop, 0);
    return ST_OK;
}

bool rpc_knows(struct rpc *r, node_id node)
{
    return rpc_find_peer(r, node) != NULL;
}

/* False: it had parted before. */
static bool note_parted_locked(struct rpc *r, node_id node)
{
    if (has_parted_locked(r, node))
        return false;
    if (r->n_parted == r->cap_parted) {
        r->cap_parted = r->cap_parted == 0 ? 16 : r->cap_parted * 2;
        r->parted = xrealloc(r->parted, r->cap_parted * sizeof *r->parted);
    }
    r->parted[r->n_parted++] = node;
    return true;
}

void rpc_part(struct rpc *r, node_id node)
{
    struct peer *p;
    bool news;

    pthread_mutex_lock(&r->in_mu);
    news = note_parted_locked(r, node);
    p = rpc_find_peer(r, node);
    if (news && p != NULL) {
        atomic_store(&p->parted, true);
        r->n_here--;
        for (int ch = 0; ch < RPC_CHANNELS; ch++)
            if (p->in[ch] != NULL)
                conn_doom(p->in[ch], "the node has left the cluster");
    }
    pthread_mutex_unlock(&r->in_mu);
    if (!news || p == NULL)
        return;
    log_event(r->log, LOG_INFO, "rpc.parted", "peer=%u", node);
    for (int ch = 0; ch < RPC_CHANNELS; ch++)
        link_part(&p->link[ch]);
}

struct peer *rpc_introduced(struct rpc *r, node_id node, struct bytes addr)
{
    char text[RPC_ADDR_MAX + 1];
    struct peer *p = rpc_find_peer(r, node);
    struct err err;

    if (addr.len == 0 || addr.len > RPC_ADDR_MAX || memchr(addr.ptr, '\0', addr.len) != NULL)
        return p;
    memcpy(text, addr.ptr, addr.len);
    text[addr.len] = '\0';
    if (r->ops->check_addr(text, &err) != ST_OK)
        return p;
    pthread_mutex_lock(&r->in_mu);
    p = meet_locked(r, node, text);
    pthread_mutex_unlock(&r->in_mu);
    return p;
}

void rpc_peer_addr(struct peer *p, struct rpc *r, char out[RPC_ADDR_MAX + 1])
{
    pthread_mutex_lock(&r->in_mu);
    memcpy(out, p->addr, sizeof p->addr);
    pthread_mutex_unlock(&r->in_mu);
}

/* ---- sending ---- */

struct peer *rpc_find_peer(struct rpc *r, node_id node)
{
    for (size_t i = 0; i < r->n_peers; i++)
        if (r->peers[i]->node == node)
            return r->peers[i];
    return NULL;
}

static void count_put(struct rpc *r, enum enqueued done)
{
    switch (done) {
    case ENQ_OK:
        metric_add(r->n.messages_sent, 1);
        break;
    case ENQ_DOWN:
        metric_add(r->n.dropped_down, 1);
        break;
    case ENQ_FULL:
        metric_add(r->n.dropped_full, 1);
        break;
    }
}

void rpc_send(struct rpc *r, node_id to, enum rpc_channel ch, uint16_t type, struct bytes payload)
{
    struct peer *p = rpc_find_peer(r, to);

    if (p == NULL)
        count_put(r, ENQ_DOWN);
    else if (payload.len > RPC_MESSAGE_MAX)
        count_put(r, ENQ_FULL);
    else
        count_put(r, link_put(&p->link[ch], MSG_ONEWAY, type, 0, payload, 0));
}

void rpc_call(struct rpc *r, node_id to, enum rpc_channel ch, uint16_t type, struct bytes payload,
              int64_t deadline_mono_ns, struct rpc_done done)
{
    struct peer *p = rpc_find_peer(r, to);

    if (p == NULL) {
        link_call_nobody(r, to, done); /* ST_RETRY: the map of nodes may be newer elsewhere */
        return;
    }
    metric_add(r->n.messages_sent, 1);
    link_call(&p->link[ch], type, payload, deadline_mono_ns, done);
}

static void put_error(struct buf *b, const struct err *err, enum status st)
{
    buf_put_u8(b, (uint8_t)st);
    buf_put(b, err->sqlstate, 5);
    buf_put_u32(b, (uint32_t)err->position);
    err_put_texts(b, err);
    err_put_reason(b, err); /* earlier releases ignore it */
}

static bool get_error(struct bytes payload, struct err *out)
{
    struct rd rd = rd_of(payload);
    uint8_t st = rd_u8(&rd);
    struct bytes code = rd_raw(&rd, 5);
    uint32_t position = rd_u32(&rd);

    if (rd.bad || st == ST_OK || st > ST_FATAL)
        return false;
    err_clear(out);
    (void)err_set(out, (enum status)st, SQLSTATE_INTERNAL_ERROR, "from another node");
    memcpy(out->sqlstate, code.ptr, 5);
    out->position = position <= INT32_MAX ? (int)position : 0;
    err_read_texts(&rd, out);
    err_read_reason(&rd, out);
    return !rd.bad;
}

void rpc_reply(struct rpc *r, struct rpc_token token, enum status st, struct bytes payload,
               const struct err *err)
{
    struct peer *p = rpc_find_peer(r, token.peer);
    enum msg_kind kind = MSG_REPLY;
    struct buf coded = {0};
    struct err own;

    ASSERT(p != NULL);
    if (st == ST_OK && payload.len > RPC_MESSAGE_MAX) {
        st = err_set(&own, ST_UNKNOWN, SQLSTATE_PROGRAM_LIMIT_EXCEEDED,
                     "the answer of %zu bytes is too large for one message", payload.len);
        err = &own;
    } else if (st != ST_OK && err == NULL) {
        (void)err_set(&own, st, SQLSTATE_INTERNAL_ERROR, "node %u returned %s without a reason",
                      r->node, status_name(st));
        err = &own;
    }
    if (st != ST_OK) {
        kind = MSG_ERROR;
        put_error(&coded, err, st);
        payload = buf_bytes(&coded);
    }
    count_put(r,
              link_put(&p->link[token.call & 1], kind, 0, token.call, payload, token.incarnation));
    buf_fini(&coded);
}

/* ---- delivery ---- */

void rpc_seal(struct rpc *r, struct chunk *chunk)
{
    int64_t earliest = 0, latest = 0;
    bool has = r->now != NULL && r->now(r->now_arg, &earliest, &latest);
    struct buf *b = &chunk->buf;
    size_t at = FRAME_HEADER;

    buf_set_u32(b, at, (uint32_t)r->incarnation);
    buf_set_u32(b, at + 4, (uint32_t)(r->incarnation >> 32));
    b->ptr[at + 8] = has;
    buf_set_u32(b, at + 9, (uint32_t)earliest);
    buf_set_u32(b, at + 13, (uint32_t)((uint64_t)earliest >> 32));
    buf_set_u32(b, at + 17, (uint32_t)latest);
    buf_set_u32(b, at + 21, (uint32_t)((uint64_t)latest >> 32));
    frame_end(b, 0);
}

static const struct handler *find_handler(const struct rpc *r, uint16_t type)
{
    for (size_t i = 0; i < r->n_handlers; i++)
        if (type >= r->handlers[i].lo && type <= r->handlers[i].hi)
            return &r->handlers[i];
    return NULL;
}

static void handle(struct rpc *r, const struct rpc_msg *msg)
{
    const struct handler *h = find_handler(r, msg->type);
    struct err err;

    if (h != NULL) {
        h->fn(h->arg, msg);
        return;
    }
    metric_add(r->n.unhandled, 1);
    if (msg->wants_reply) {
        enum status st = err_set(&err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                                 "node %u does not handle messages of type %u", r->node, msg->type);

        rpc_reply(r, msg->token, st, bytes_of(NULL, 0), &err);
    }
}

static bool answer(struct rpc *r, struct peer *from, uint8_t kind, uint64_t call,
                   struct bytes payload)
{
    struct rpc_done done;
    struct err err;

    if (kind == MSG_ERROR && !get_error(payload, &err))
        return false;
    if (!link_answered(&from->link[call & 1], call, &done))
        metric_add(r->n.late_replies, 1);
    else if (kind == MSG_REPLY)
        done.fn(done.arg, ST_OK, payload, NULL);
    else
        done.fn(done.arg, err.st, bytes_of(NULL, 0), &err);
    return true;
}

/* One message; msg holds what is common to all of the frame. False: malformed. */
static bool deliver_one(struct rpc *r, struct peer *from, struct rpc_msg *msg, struct rd *rd)
{
    uint8_t kind = rd_u8(rd);
    uint64_t call;

    msg->type = rd_u16(rd);
    call = kind == MSG_ONEWAY ? 0 : rd_u64(rd);
    msg->payload = rd_bytes(rd);
    if (rd->bad || kind > MSG_ERROR)
        return false;
    if (kind == MSG_VOID)
        return true; /* taken back by the sender before it left */
    metric_add(r->n.messages_received, 1);
    if (kind == MSG_REPLY || kind == MSG_ERROR)
        return answer(r, from, kind, call, msg->payload);
    msg->wants_reply = kind == MSG_CALL;
    msg->token = (struct rpc_token){msg->from, msg->incarnation, call};
    handle(r, msg);
    return true;
}

static void judge_clock(struct rpc *r, const struct rpc_msg *msg)
{
    int64_t earliest, latest;

    if (msg->has_time && r->now != NULL && r->now(r->now_arg, &earliest, &latest) &&
        msg->earliest > latest)
        metric_add(r->n.clock_contradictions, 1);
}

bool rpc_deliver(struct rpc *r, struct peer *from, uint64_t incarnation, struct bytes payload)
{
    struct rd rd = rd_of(payload);
    struct rpc_msg msg = {.from = from->node, .incarnation = rd_u64(&rd)};

    msg.has_time = rd_u8(&rd) != 0;
    msg.earliest = (int64_t)rd_u64(&rd);
    msg.latest = (int64_t)rd_u64(&rd);
    if (rd.bad || msg.incarnation != incarnation || (msg.has_time && msg.earliest > msg.latest))
        return false;
    msg.received_mono_ns = mono_now();
    judge_clock(r, &msg);
    while (rd_left(&rd) > 0)
        if (!deliver_one(r, from, &msg, &rd))
            return false;
    return true;
}

/* ---- looking ---- */

bool rpc_peer_up(struct rpc *r, node_id peer)
{
    struct peer *p = rpc_find_peer(r, peer);

    return p != NULL && link_is_up(&p->link[RPC_CONSENSUS]);
}

bool rpc_peer_refusal(struct rpc *r, node_id peer, char out[static RPC_REFUSAL_MAX])
{
    struct peer *p = rpc_find_peer(r, peer);

    return p != NULL && link_refusal(&p->link[RPC_CONSENSUS], out);
}

bool rpc_peer_failure(struct rpc *r, node_id peer, char out[static RPC_FAILURE_MAX])
{
    struct peer *p = rpc_find_peer(r, peer);

    return p != NULL && link_failure(&p->link[RPC_CONSENSUS], out);
}

int64_t rpc_peer_rtt_ns(struct rpc *r, node_id peer)
{
    struct peer *p = rpc_find_peer(r, peer);

    return p == NULL ? -1 : p->rtt_ns;
}

int64_t rpc_peer_rtt_quantile(struct rpc *r, node_id peer, size_t last, double q)
{
    struct peer *p = rpc_find_peer(r, peer);

    return p == NULL ? -1 : p->self ? 0 : recent_quantile(&p->rtts, last, q);
}

node_id rpc_self(const struct rpc *r)
{
    return r->node;
}

static void note_fault_locked(struct rpc *r, node_id peer, const struct rpc_fault *fault)
{
    size_t i = 0;

    if (peer == 0)
        r->n_faults = 0;
    while (i < r->n_faults && r->faults[i].node != peer)
        i++;
    if (i > RPC_PEERS_MAX)
        return;
    r->faults[i] = (struct peer_fault){peer, *fault};
    r->n_faults = i == r->n_faults ? i + 1 : r->n_faults;
}

void rpc_set_fault(struct rpc *r, node_id peer, const struct rpc_fault *fault)
{
    pthread_mutex_lock(&r->in_mu);
    note_fault_locked(r, peer, fault);
    for (size_t i = 0; i < r->n_peers; i++)
        if (!r->peers[i]->self && (peer == 0 || r->peers[i]->node == peer))
            for (int ch = 0; ch < RPC_CHANNELS; ch++)
                link_set_fault(&r->peers[i]->link[ch], fault);
    pthread_mutex_unlock(&r->in_mu);
}
