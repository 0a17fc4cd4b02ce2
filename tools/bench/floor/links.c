/* nng streams between the nodes. What comes while a send is in flight shares the next. */
#include <nng/nng.h>
#include <pthread.h>
#include <sched.h>
#include <stdatomic.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "tools/bench/floor/floor.h"

enum { BUFFER_BYTES = 1 << 20, DIALS_MAX = 1200, DIAL_PAUSE_US = 50000, BUSY_CALLS = 3 };

static struct link {
    nng_stream *stream;
    nng_aio *sent;
    atomic_int n_calls;
    atomic_bool is_gathering;

    pthread_mutex_t mu; /* guards the rest */
    bool is_sending;
    int filling; /* the buffer that takes messages, while the other one leaves */
    size_t len;
    char buffers[2][BUFFER_BYTES];
} links[NODES + 1];

static struct inlet {
    nng_stream *stream;
    nng_aio *received;
    size_t len;
    char bytes[BUFFER_BYTES];
} inlets[NODES - 1];

void links_put(uint32_t to, enum message_kind kind, uint64_t id, size_t len)
{
    const struct message m = {kind, self, len, id};
    struct link *l = &links[to];

    pthread_mutex_lock(&l->mu);
    require(l->len + sizeof m + len <= BUFFER_BYTES, "send queue");
    memcpy(l->buffers[l->filling] + l->len, &m, sizeof m);
    memset(l->buffers[l->filling] + l->len + sizeof m, 0, len);
    l->len += sizeof m + len;
    pthread_mutex_unlock(&l->mu);
}

static void flush(struct link *l)
{
    pthread_mutex_lock(&l->mu);
    while (!l->is_sending && l->len > 0) {
        char *bytes = l->buffers[l->filling];
        const size_t len = l->len;

        l->filling ^= 1;
        l->len = 0;
        l->is_sending = true;
        pthread_mutex_unlock(&l->mu);
        for (size_t at = 0; at < len; at += nng_aio_count(l->sent)) {
            nng_aio_set_iov(l->sent, 1, &(nng_iov){bytes + at, len - at});
            nng_stream_send(l->stream, l->sent);
            nng_aio_wait(l->sent);
            require(nng_aio_result(l->sent) == 0, "send");
        }
        pthread_mutex_lock(&l->mu);
        l->is_sending = false;
    }
    pthread_mutex_unlock(&l->mu);
}

void links_flush(void)
{
    for (uint32_t node = 1; node <= NODES; node++)
        if (node != self)
            flush(&links[node]);
}

/* As in Meridian, a caller on a busy link yields once, so that others can join its frame. */
void links_call(uint32_t to, enum message_kind kind, uint64_t session, size_t len)
{
    struct link *l = &links[to];

    links_put(to, kind, session, len);
    if (++l->n_calls >= BUSY_CALLS) {
        if (atomic_exchange(&l->is_gathering, true))
            return;
        sched_yield();
        l->is_gathering = false;
    }
    flush(l);
}

static void handle(struct message m)
{
    if (m.kind == MESSAGE_ANSWER) {
        links[m.from].n_calls--;
        clients_reply(m.id);
    } else if (m.kind == MESSAGE_READ) {
        answer(m.from, m.id, HEADER_BYTES + ROW_BYTES);
    } else {
        replication_step(m);
    }
}

static void receive(struct inlet *in)
{
    nng_aio_set_iov(in->received, 1, &(nng_iov){in->bytes + in->len, BUFFER_BYTES - in->len});
    nng_stream_recv(in->stream, in->received);
}

static void on_received(void *inlet)
{
    struct inlet *in = inlet;
    struct message m;
    size_t at = 0;

    if (nng_aio_result(in->received) != 0)
        return;
    for (in->len += nng_aio_count(in->received); in->len - at >= sizeof m; at += sizeof m + m.len) {
        memcpy(&m, in->bytes + at, sizeof m);
        if (in->len - at - sizeof m < m.len)
            break;
        handle(m);
    }
    in->len -= at;
    memmove(in->bytes, in->bytes + at, in->len);
    links_flush();
    receive(in);
}

static const char *url_of(const char *port, char out[static NNG_MAXADDRLEN])
{
    (void)snprintf(out, NNG_MAXADDRLEN, "tcp://127.0.0.1:%s", port);
    return out;
}

static void *accept_peers(void *port)
{
    nng_stream_listener *listener = NULL;
    nng_aio *accepted = NULL;
    char url[NNG_MAXADDRLEN];

    require(nng_stream_listener_alloc(&listener, url_of(port, url)) == 0 &&
                nng_stream_listener_listen(listener) == 0 &&
                nng_aio_alloc(&accepted, NULL, NULL) == 0,
            url);
    for (struct inlet *in = inlets; in < inlets + NODES - 1; in++) {
        nng_stream_listener_accept(listener, accepted);
        nng_aio_wait(accepted);
        require(nng_aio_result(accepted) == 0 && nng_aio_alloc(&in->received, on_received, in) == 0,
                "accept");
        in->stream = nng_aio_get_output(accepted, 0);
        receive(in);
    }
    return NULL;
}

static void dial(struct link *l, const char *port)
{
    nng_stream_dialer *dialer = NULL;
    char url[NNG_MAXADDRLEN];

    require(nng_stream_dialer_alloc(&dialer, url_of(port, url)) == 0 &&
                nng_stream_dialer_set_bool(dialer, NNG_OPT_TCP_NODELAY, true) == 0 &&
                nng_aio_alloc(&l->sent, NULL, NULL) == 0,
            url);
    for (int n = 0; l->stream == NULL; n++) {
        require(n < DIALS_MAX, url);
        usleep(DIAL_PAUSE_US);
        nng_stream_dialer_dial(dialer, l->sent);
        nng_aio_wait(l->sent);
        l->stream = nng_aio_result(l->sent) == 0 ? nng_aio_get_output(l->sent, 0) : NULL;
    }
}

void links_open(char *const ports[static NODES])
{
    spawn(accept_peers, ports[self - 1]);
    for (uint32_t node = 1; node <= NODES; node++)
        if (node != self)
            dial(&links[node], ports[node - 1]);
}
