#include <nng/nng.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/check.h"
#include "base/descriptors.h"
#include "base/resolver.h"
#include "base/rpc_int.h"
#include "base/tls.h"

/* Nothing but moving bytes: callbacks receive into the connection, hand over what is complete and
 * re-arm; connections are made and buried by the loop alone, since nng's free calls wait for
 * callbacks. nng_init happens inside the first call: signals are blocked and forks done before. */
enum { URL_BYTES = 300 };

enum { TLS_RECEIVE_BYTES = 64 * 1024, TLS_SEND_BYTES = 256 * 1024 }; /* at a time */

enum { FAILURES_KEPT = 8 };

/* So that no caller keeps sending for others, every so many sends complete on a thread of nng. */
enum { HAND_OVER_EVERY = 16 };

struct dialler {
    struct link *link;
    struct resolver *resolver;        /* NULL until the first dial */
    char name[RPC_ADDR_MAX + 1];      /* the peer's address that the resolver was made for */
    nng_stream_dialer *d;             /* NULL until the name is resolved */
    char addr[RESOLVER_ADDRESS_SIZE]; /* the numeric address that d was made for */
    nng_aio *aio;
    struct loop_ev ev; /* the dial has ended */
};

struct nng_port {
    struct rpc *rpc;
    struct tls_context *tls; /* or NULL */
    nng_stream_listener *listener;
    nng_aio *accept_aio;
    struct loop_ev accept_ev; /* the accept has ended; armed again by the loop */
    bool stopped;             /* loop thread only */
    pthread_mutex_t mu;       /* leaf; guards the rest */
    struct logged_failure {
        char why[RPC_FAILURE_MAX];
        int64_t mono;
    } logged[FAILURES_KEPT]; /* of handshakes on accepted connections */
    size_t n_logged;
};

/*
 * TLS lies between the connection's bytes and the stream. It is OpenSSL's, as for SQL clients: nng's own stops at TLS 1.2, and cannot tell a
 * node's certificate from a client's. Receiving and sending run on different threads and share its state; the handshake, which receiving
 * drives, has things to send as well.
 */
struct tls_layer {
    pthread_mutex_t mu; /* leaf; guards all but the last two */
    struct tls *tls;
    bool established;
    struct buf handshake; /* of it, what waits to be sent */
    struct bytes plain;   /* likewise, of the connection's send */
    bool owes_pump;       /* that send is not complete */
    bool sending;         /* the stream has `sealed` */
    struct buf sealed;
    uint8_t received[TLS_RECEIVE_BYTES]; /* the receiver's */
};

struct nng_conn {
    struct conn c;
    nng_stream *s;
    nng_aio *rx, *tx;
    nng_aio *direct; /* has no callback, so its completion wakes no thread */
    unsigned n_sends;
    struct bytes left;       /* of what is being sent */
    struct tls_layer *layer; /* NULL: in the clear */
};

/* ---- connections ---- */

static void on_received(void *arg);
static void on_sent(void *arg);

static struct conn *nconn_new(struct rpc *r, struct link *l, nng_stream *s)
{
    struct nng_conn *n = xcalloc(1, sizeof *n);
    struct nng_port *port = r->port;

    conn_init(&n->c, r, l);
    n->s = s;
    if (port->tls != NULL) {
        n->layer = xcalloc(1, sizeof *n->layer);
        pthread_mutex_init(&n->layer->mu, NULL);
        n->layer->tls = l != NULL ? tls_new_dialled(port->tls) : tls_new(port->tls);
    }
    ASSERT(nng_aio_alloc(&n->rx, on_received, n) == 0); /* it fails for want of memory alone */
    ASSERT(nng_aio_alloc(&n->tx, on_sent, n) == 0);
    ASSERT(nng_aio_alloc(&n->direct, NULL, NULL) == 0);
    return &n->c;
}

static void set_iov(nng_aio *aio, const void *ptr, size_t len)
{
    nng_iov iov = {.iov_len = len};

    memcpy(&iov.iov_buf, &ptr, sizeof ptr); /* nng has one type for both directions */
    ASSERT(nng_aio_set_iov(aio, 1, &iov) == 0);
}

static void send_left(struct nng_conn *n)
{
    set_iov(n->tx, n->left.ptr, n->left.len);
    nng_stream_send(n->s, n->tx);
}

/* Sends what the socket takes at once. An error leaves the data for send_left(), which meets the
 * error again and reports it. */
static void send_directly(struct nng_conn *n)
{
    size_t count;

    set_iov(n->direct, n->left.ptr, n->left.len);
    nng_stream_send(n->s, n->direct);
    nng_aio_cancel(n->direct); /* no effect unless the socket was full */
    nng_aio_wait(n->direct);
    count = nng_aio_result(n->direct) == 0 ? nng_aio_count(n->direct) : 0;
    ASSERT(count <= n->left.len);
    n->left = bytes_of(n->left.ptr + count, n->left.len - count);
}

/* Returns true if all of n->left was sent. Otherwise on_sent() follows. */
static bool send_or_start(struct nng_conn *n)
{
    if (++n->n_sends % HAND_OVER_EVERY != 0)
        send_directly(n);
    if (n->left.len == 0)
        return true;
    send_left(n);
    return false;
}

/* Seals what waits, unless something is on its way. Data waits for the end of the handshake.
 * Returns true if the caller must send n->left. */
static bool layer_seal(struct nng_conn *n)
{
    struct tls_layer *t = n->layer;
    bool good = true, sends = false;

    pthread_mutex_lock(&t->mu);
    if (!t->sending) {
        size_t len = !t->established                 ? 0
                     : t->plain.len < TLS_SEND_BYTES ? t->plain.len
                                                     : TLS_SEND_BYTES;

        t->sealed.len = 0;
        buf_put(&t->sealed, t->handshake.ptr, t->handshake.len);
        t->handshake.len = 0;
        if (len > 0) {
            good = tls_seal(t->tls, bytes_of(t->plain.ptr, len), &t->sealed);
            t->plain = bytes_of(t->plain.ptr + len, t->plain.len - len);
        }
        sends = t->sending = good && t->sealed.len > 0;
    }
    pthread_mutex_unlock(&t->mu);
    if (!good)
        conn_doom(&n->c, "TLS has failed");
    if (sends)
        n->left = buf_bytes(&t->sealed);
    return sends;
}

static void layer_flush(struct nng_conn *n)
{
    if (layer_seal(n))
        send_left(n);
}

/* The stream has taken all that was sealed. Returns true if that completes the connection's send. */
static bool layer_taken(struct nng_conn *n)
{
    struct tls_layer *t = n->layer;
    bool complete;

    pthread_mutex_lock(&t->mu);
    t->sending = false;
    complete = t->owes_pump && t->plain.len == 0;
    t->owes_pump &= !complete;
    pthread_mutex_unlock(&t->mu);
    return complete;
}

static void layer_sent(struct nng_conn *n)
{
    if (layer_taken(n))
        conn_pump(&n->c);
    layer_flush(n);
}

static enum send_result layer_send(struct nng_conn *n, struct bytes data)
{
    bool complete;

    pthread_mutex_lock(&n->layer->mu);
    n->layer->plain = data;
    n->layer->owes_pump = true;
    pthread_mutex_unlock(&n->layer->mu);
    if (!layer_seal(n) || !send_or_start(n))
        return SEND_PENDING;
    complete = layer_taken(n);
    layer_flush(n);
    return complete ? SEND_DONE : SEND_PENDING;
}

/* The other side dials again and again, so each reason is logged only once in a while. */
static bool is_new_failure(struct nng_port *port, const char *why)
{
    int64_t now = mono_now();
    bool fresh = true;

    pthread_mutex_lock(&port->mu);
    for (size_t i = 0; i < FAILURES_KEPT && fresh; i++)
        fresh = strcmp(port->logged[i].why, why) != 0 ||
                now - port->logged[i].mono > RPC_FAILURE_LOG_S * (int64_t)NS_PER_S;
    if (fresh) {
        struct logged_failure *entry = &port->logged[port->n_logged++ % FAILURES_KEPT];

        (void)snprintf(entry->why, sizeof entry->why, "%s", why);
        entry->mono = now;
    }
    pthread_mutex_unlock(&port->mu);
    return fresh;
}

static void handshake_failed(struct conn *c, const char *why)
{
    char text[RPC_FAILURE_MAX];

    metric_add(c->rpc->n.refused, 1);
    (void)snprintf(text, sizeof text, "TLS handshake failed: %.160s", why);
    if (c->link != NULL ? link_failed(c->link, text) : is_new_failure(c->rpc->port, why))
        log_event(c->rpc->log, LOG_WARN, "rpc.tls", "peer=%u why=\"%s\"",
                  c->link != NULL ? c->link->peer->node : 0, why);
}

/* Takes what has come, and goes on with the handshake while there is one. */
static enum tls_result layer_put(struct nng_conn *n, size_t len)
{
    struct tls_layer *t = n->layer;
    enum tls_result r = TLS_DONE;
    bool shakes;
    char why[160];

    pthread_mutex_lock(&t->mu);
    tls_put(t->tls, bytes_of(t->received, len));
    shakes = !t->established;
    if (shakes)
        r = tls_greet(t->tls, &t->handshake, why, sizeof why);
    t->established = r == TLS_DONE;
    pthread_mutex_unlock(&t->mu);
    if (r == TLS_OVER)
        handshake_failed(&n->c, why);
    else if (shakes)
        layer_flush(n);
    return r;
}

/* Hands over all that can be read. False: the connection is dead. */
static bool layer_received(struct nng_conn *n, size_t len)
{
    struct tls_layer *t = n->layer;
    enum tls_result r = layer_put(n, len);

    while (r == TLS_DONE) {
        uint8_t *room = conn_room(&n->c, &len);

        pthread_mutex_lock(&t->mu);
        r = tls_waiting(t->tls) > 0 ? tls_read(t->tls, room, &len) : TLS_WANTS_MORE;
        pthread_mutex_unlock(&t->mu);
        n->c.rx.len += r == TLS_DONE ? len : 0;
        if (r == TLS_DONE && !conn_input(&n->c))
            return false;
    }
    if (r == TLS_OVER)
        conn_doom(&n->c, "TLS has failed");
    return r != TLS_OVER;
}

static void receive(struct nng_conn *n)
{
    size_t len = TLS_RECEIVE_BYTES;
    uint8_t *room = n->layer != NULL ? n->layer->received : conn_room(&n->c, &len);

    set_iov(n->rx, room, len);
    nng_stream_recv(n->s, n->rx);
}

static void nconn_recv(struct conn *c)
{
    struct nng_conn *n = (struct nng_conn *)c;

    if (n->layer == NULL || layer_received(n, 0)) /* who has dialled begins the handshake */
        receive(n);
}

static void on_received(void *arg)
{
    struct nng_conn *n = arg;
    int rv = nng_aio_result(n->rx);
    size_t len = nng_aio_count(n->rx);

    if (rv != 0) {
        conn_doom(&n->c, nng_strerror(rv));
        return;
    }
    if (n->layer == NULL)
        n->c.rx.len += len;
    if (n->layer != NULL ? layer_received(n, len) : conn_input(&n->c))
        receive(n);
}

static enum send_result nconn_send(struct conn *c, struct bytes data)
{
    struct nng_conn *n = (struct nng_conn *)c;

    if (n->layer != NULL)
        return layer_send(n, data);
    n->left = data;
    return send_or_start(n) ? SEND_DONE : SEND_PENDING;
}

static void on_sent(void *arg)
{
    struct nng_conn *n = arg;
    int rv = nng_aio_result(n->tx);
    size_t count;

    if (rv != 0) {
        conn_doom(&n->c, nng_strerror(rv));
        return;
    }
    count = nng_aio_count(n->tx);
    ASSERT(count <= n->left.len);
    n->left = bytes_of(n->left.ptr + count, n->left.len - count);
    if (n->left.len > 0)
        send_left(n); /* a part was taken */
    else if (n->layer != NULL)
        layer_sent(n);
    else
        conn_pump(&n->c);
}

static void nconn_close(struct conn *c)
{
    struct nng_conn *n = (struct nng_conn *)c;

    nng_stream_close(n->s);
    nng_aio_stop(n->rx); /* waits for the callback, and nothing can be started on it again */
    nng_aio_stop(n->tx);
    if (c->link != NULL && !c->greeted) /* something else may listen at this address of the name */
        resolver_skip(((struct dialler *)c->link->port)->resolver);
}

static void nconn_free(struct conn *c)
{
    struct nng_conn *n = (struct nng_conn *)c;

    nng_aio_free(n->rx);
    nng_aio_free(n->tx);
    nng_aio_free(n->direct);
    nng_stream_free(n->s);
    if (n->layer != NULL) {
        tls_free(n->layer->tls);
        buf_fini(&n->layer->handshake);
        buf_fini(&n->layer->sealed);
        pthread_mutex_destroy(&n->layer->mu);
        free(n->layer);
    }
    free(n);
}

/* ---- dialling ---- */

static void on_dial_done(void *arg)
{
    struct dialler *d = arg;

    loop_post(&d->link->rpc->loop, &d->ev);
}

static void drop_dialler(struct dialler *d)
{
    if (d->d == NULL)
        return;
    nng_stream_dialer_close(d->d);
    nng_stream_dialer_free(d->d);
    d->d = NULL;
}

static void dial_ended(struct loop_ev *ev)
{
    struct dialler *d = (struct dialler *)((char *)ev - offsetof(struct dialler, ev));
    int rv = nng_aio_result(d->aio);
    struct link *l = d->link;

    if (rv != 0) {
        log_event(l->rpc->log, LOG_DEBUG, "rpc.dial", "peer=%u channel=%d why=\"%s\" addr=%s",
                  l->peer->node, (int)l->ch, nng_strerror(rv), d->addr);
        resolver_skip(d->resolver);
        /* A dial that was given up is not over inside nng: the next one on the same dialer can find its parts in use, and
         * nng then ends the process. */
        if (rv == NNG_ETIMEDOUT || rv == NNG_ECANCELED)
            drop_dialler(d);
        link_dialled(l, NULL);
        return;
    }
    link_dialled(l, nconn_new(l->rpc, l, nng_aio_get_output(d->aio, 0)));
}

/* Chooses the address for the next dial. The peer may have moved since the last one. nng's own
 * resolver is not used: it takes only a name's first address, and within the dial's time limit. */
static enum status aim(struct dialler *d, struct err *err)
{
    char name[RPC_ADDR_MAX + 1], addr[RESOLVER_ADDRESS_SIZE], url[URL_BYTES];
    enum status st;
    int rv;

    rpc_peer_addr(d->link->peer, d->link->rpc, name);
    if (d->resolver == NULL || strcmp(name, d->name) != 0) {
        resolver_free(d->resolver);
        d->resolver = resolver_new(name);
        memcpy(d->name, name, sizeof name);
    }
    st = resolver_address(d->resolver, addr, err);
    if (st != ST_OK || (d->d != NULL && strcmp(addr, d->addr) == 0))
        return st;
    drop_dialler(d);
    memcpy(d->addr, addr, sizeof addr);
    (void)snprintf(url, sizeof url, "tcp://%s", addr); /* it fits */
    rv = nng_stream_dialer_alloc(&d->d, url);
    if (rv == 0)
        rv = nng_stream_dialer_set_bool(d->d, NNG_OPT_TCP_NODELAY, true);
    if (rv == 0)
        return ST_OK;
    drop_dialler(d);
    resolver_skip(d->resolver);
    return err_set(err, ST_REJECT, SQLSTATE_CONNECTION_FAILURE, "cannot dial %s: %s", addr,
                   nng_strerror(rv));
}

static void nng_dial_link(struct link *l)
{
    struct dialler *d = l->port;
    struct err err;
    enum status st = aim(d, &err);

    if (st == ST_REJECT && link_failed(l, err.msg))
        log_event(l->rpc->log, LOG_WARN, "rpc.dial", "peer=%u addr=%s why=\"%s\"", l->peer->node,
                  d->name, err.msg);
    if (st != ST_OK) {
        link_dialled(l, NULL);
        return;
    }
    nng_aio_set_timeout(d->aio, RPC_DEAD_MS);
    nng_stream_dialer_dial(d->d, d->aio);
}

/* ---- listening ---- */

static void on_accept_done(void *arg)
{
    struct nng_port *port = arg;

    loop_post(&port->rpc->loop, &port->accept_ev);
}

/* nng closes the socket on a thread of its own. Accepting more before that would use up the reserve
 * of descriptors. The wait has a bound, because another thread may take the one that is freed. */
static void refuse_stream(nng_stream *stream)
{
    enum { CLOSE_WAIT_MS = 50 };
    int64_t until = mono_now() + CLOSE_WAIT_MS * (int64_t)NS_PER_MS;
    int next = descriptors_next();

    nng_stream_free(stream);
    do
        mono_sleep_until(mono_now() + NS_PER_MS);
    while (descriptors_next() >= next && mono_now() < until);
}

static void accept_ended(struct loop_ev *ev)
{
    struct nng_port *port = (struct nng_port *)((char *)ev - offsetof(struct nng_port, accept_ev));
    int rv = nng_aio_result(port->accept_aio);

    if (rv == 0 && descriptors_are_short(DESCRIPTOR_PEER)) {
        refuse_stream(nng_aio_get_output(port->accept_aio, 0));
        log_event(port->rpc->log, LOG_WARN, "rpc.accept",
                  "why=\"too few file descriptors are left; raise ulimit -n\"");
    } else if (rv == 0) {
        conn_adopt(nconn_new(port->rpc, NULL, nng_aio_get_output(port->accept_aio, 0)));
    } else if (!port->stopped) {
        log_event(port->rpc->log, LOG_WARN, "rpc.accept", "why=\"%s\"", nng_strerror(rv));
        mono_sleep_until(mono_now() + NS_PER_MS); /* out of descriptors: do not spin on it */
    }
    if (!port->stopped)
        nng_stream_listener_accept(port->listener, port->accept_aio);
}

/* ---- ports ---- */

static enum status nng_fault(struct err *err, const char *what, const char *addr, int rv)
{
    return err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE, "cannot %s \"%s\": %s", what,
                   addr, nng_strerror(rv));
}

static enum status nng_check_addr(const char *addr, struct err *err)
{
    const char *colon = addr != NULL ? strrchr(addr, ':') : NULL;
    nng_url *url = NULL;
    char text[URL_BYTES];
    int rv = NNG_EADDRINVAL;

    if (colon != NULL && colon[1] != '\0' && strlen(addr) <= RPC_ADDR_MAX) {
        (void)snprintf(text, sizeof text, "tcp://%s", addr); /* the length was checked */
        rv = nng_url_parse(&url, text);
        nng_url_free(url);
    }
    if (rv == 0)
        return ST_OK;
    return err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE,
                   "address \"%.200s\" is not of the form host:port", addr != NULL ? addr : "");
}

static void nng_join(struct link *l)
{
    struct dialler *d = xcalloc(1, sizeof *d);

    d->link = l;
    d->ev.run = dial_ended;
    ASSERT(nng_aio_alloc(&d->aio, on_dial_done, d) == 0); /* it fails for want of memory alone */
    l->port = d;
}

static enum status open_listener(struct nng_port *port, const char *addr, struct err *err)
{
    char url[URL_BYTES];
    enum status st = nng_check_addr(addr, err);
    int rv;

    if (st != ST_OK)
        return st;
    (void)snprintf(url, sizeof url, "tcp://%s", addr); /* checked */
    port->accept_ev.run = accept_ended;
    rv = nng_stream_listener_alloc(&port->listener, url);
    if (rv == 0)
        rv = nng_stream_listener_set_bool(port->listener, NNG_OPT_TCP_NODELAY, true);
    if (rv == 0)
        rv = nng_aio_alloc(&port->accept_aio, on_accept_done, port);
    if (rv == 0)
        rv = nng_stream_listener_listen(port->listener);
    return rv == 0 ? ST_OK : nng_fault(err, "listen on", addr, rv);
}

static enum status nng_port_open(struct rpc *r, const struct rpc_options *opts, struct err *err)
{
    struct nng_port *port = xcalloc(1, sizeof *port);

    r->port = port;
    port->rpc = r;
    pthread_mutex_init(&port->mu, NULL);
    port->tls = opts->tls;
    if (opts->listen_addr == NULL) /* an embedded database accepts no peers */
        return ST_OK;
    return open_listener(port, opts->listen_addr, err); /* rpc_close follows a failure, and frees */
}

/* The port of each link to another node; NULL for those to this one. */
static void each_dialler(struct rpc *r, void (*fn)(struct dialler *d))
{
    for (size_t i = 0; i < r->n_peers; i++)
        for (int ch = 0; ch < RPC_CHANNELS; ch++)
            if (r->peers[i]->link[ch].port != NULL)
                fn(r->peers[i]->link[ch].port);
}

static void nng_port_start(struct rpc *r)
{
    struct nng_port *port = r->port;

    if (port->listener != NULL)
        nng_stream_listener_accept(port->listener, port->accept_aio);
}

static void stop_dialler(struct dialler *d)
{
    if (d->d != NULL)
        nng_stream_dialer_close(d->d);
    nng_aio_stop(d->aio);
}

static void free_dialler(struct dialler *d)
{
    nng_aio_free(d->aio);
    drop_dialler(d);
    resolver_free(d->resolver);
    free(d);
}

static void nng_port_stop(struct rpc *r)
{
    struct nng_port *port = r->port;

    each_dialler(r, stop_dialler);
    if (port == NULL)
        return;
    port->stopped = true;
    if (port->listener != NULL)
        nng_stream_listener_close(port->listener);
    nng_aio_stop(port->accept_aio);
}

static void nng_port_fini(struct rpc *r)
{
    struct nng_port *port = r->port;

    each_dialler(r, free_dialler);
    if (port == NULL)
        return;
    nng_aio_free(port->accept_aio);
    if (port->listener != NULL)
        nng_stream_listener_free(port->listener);
    pthread_mutex_destroy(&port->mu);
    free(port);
}

const struct transport rpc_nng_transport = {
    .open = nng_port_open,
    .join = nng_join,
    .check_addr = nng_check_addr,
    .start = nng_port_start,
    .stop = nng_port_stop,
    .fini = nng_port_fini,
    .dial = nng_dial_link,
    .recv = nconn_recv,
    .send = nconn_send,
    .close = nconn_close,
    .free = nconn_free,
};
