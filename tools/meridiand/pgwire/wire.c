#include "tools/meridiand/pgwire/wire.h"

#include <errno.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/socket.h>

#include "base/admission.h"
#include "base/check.h"
#include "base/clock.h"
#include "sql/types/charset.h"

enum { SEALED_CHUNK = 8 * 1024, TLS_HANDSHAKE_RECORD = 0x16, TLS_MAJOR_VERSION = 3 };
enum { SEND_POLL_MS = 200, ENDING_SEND_MS = 2000 };

void wire_init(struct wire *w, int fd)
{
    *w =
        (struct wire){.fd = fd, .message_max = WIRE_STARTUP_MAX}; /* until it is known who speaks */
    wire_restore_buffers(w);
}

void wire_release_buffers(struct wire *w)
{
    ASSERT(!wire_has_more(w) && w->out.len == 0 && w->sealed.len == 0);
    free(w->in);
    w->in = NULL;
    w->in_cap = w->in_at = w->in_end = w->hold_at = 0;
    buf_fini(&w->out);
    buf_fini(&w->sealed);
    memory_charge_set(&w->in_charge, 0);
    memory_charge_set(&w->out_charge, 0);
}

void wire_restore_buffers(struct wire *w)
{
    w->in_cap = WIRE_IN_SIZE;
    w->in = xmalloc(w->in_cap);
}

void wire_fini(struct wire *w)
{
    free(w->in);
    memory_charge_set(&w->in_charge, 0);
    memory_charge_set(&w->out_charge, 0);
    tls_free(w->tls);
    buf_fini(&w->sealed);
    buf_fini(&w->out);
    w->in = NULL;
}

static uint32_t get_be32(const uint8_t *p)
{
    return (uint32_t)p[0] << 24 | (uint32_t)p[1] << 16 | (uint32_t)p[2] << 8 | p[3];
}

void wire_hold(struct wire *w)
{
    w->hold_at = w->in_at;
    w->held = true;
}

bool wire_rewind(struct wire *w)
{
    if (w->held)
        w->in_at = w->hold_at;
    return w->held;
}

/* Under TLS a whole record has to fit, however little of it is wanted. */
static size_t least_room(const struct wire *w)
{
    return w->tls == NULL ? 0 : TLS_RECORD_MAX + SEALED_CHUNK;
}

/* Room to receive into: bytes that are still wanted go to the front, and the buffer grows by what has really come, never
 * by what the peer claims will come. */
static void make_room(struct wire *w)
{
    size_t from, have;

    if (w->held && w->in_end - w->hold_at >= WIRE_HOLD_MAX)
        w->held = false;
    from = w->held ? w->hold_at : w->in_at;
    have = w->in_end - from;
    if (have == 0 && w->in_cap > WIRE_IN_KEEP) {
        free(w->in);
        w->in_cap = WIRE_IN_SIZE;
        w->in = xmalloc(w->in_cap);
    } else if (have != 0 && from != 0) {
        memmove(w->in, w->in + from, have);
    }
    w->in_at -= from;
    w->hold_at = 0;
    w->in_end = have;
    if (have == w->in_cap || w->in_cap - have < least_room(w)) {
        while (w->in_cap - have < least_room(w))
            w->in_cap *= 2;
        w->in_cap *= have == w->in_cap ? 2 : 1;
        w->in = xrealloc(w->in, w->in_cap);
    }
    memory_charge_set(&w->in_charge, w->in_cap > WIRE_IN_KEEP ? w->in_cap : 0);
}

/* False if the next make_room() would double the buffer and the node has no memory for that. */
static bool may_grow(const struct wire *w)
{
    size_t have = w->in_end - w->in_at;

    return (have < w->in_cap && w->in_cap - have >= least_room(w)) ||
           memory_pool_admits(w->in_cap, w->in_cap);
}

/* Reads the messages out of what has come. They take no more room than that. */
static void unseal(struct wire *w)
{
    enum tls_result r = TLS_DONE;

    while (r == TLS_DONE) {
        size_t n = w->in_cap - w->in_end;

        r = tls_read(w->tls, w->in + w->in_end, &n);
        if (r == TLS_DONE)
            w->in_end += n;
    }
    w->ended |= r == TLS_OVER;
}

/* As recv(), into the buffer: how many bytes have come, which under TLS need not make a message yet. */
static ssize_t receive(struct wire *w, int flags)
{
    size_t room = w->in_cap - w->in_end, waiting;
    uint8_t raw[SEALED_CHUNK];
    ssize_t n;

    if (admission_thread.ticket != NULL) /* COPY waits for its client */
        admission_release();
    if (w->tls == NULL) {
        n = recv(w->fd, w->in + w->in_end, room, flags);
        w->in_end += n > 0 ? (size_t)n : 0;
        w->received_mono_ns = mono_now();
        return n;
    }
    waiting = tls_waiting(w->tls);
    if (w->ended || room <= waiting)
        return 0;
    room -= waiting;
    n = recv(w->fd, raw, room < sizeof raw ? room : sizeof raw, flags);
    w->received_mono_ns = mono_now();
    if (n > 0) {
        tls_put(w->tls, bytes_of(raw, (size_t)n));
        unseal(w);
    }
    return n;
}

/* Receives until at least `want` unread bytes are there. */
static enum wire_result fill(struct wire *w, size_t want)
{
    while (w->in_end - w->in_at < want) {
        ssize_t n;

        if (w->broken)
            return WIRE_EOF;
        if (w->deadline_mono_ns != 0 && mono_now() > w->deadline_mono_ns)
            return WIRE_TIMEOUT;
        if (!may_grow(w))
            return WIRE_NO_MEMORY;
        if (w->in_at == w->in_end || w->in_end == w->in_cap || w->in_cap - w->in_at < want ||
            w->in_cap - w->in_end < least_room(w))
            make_room(w);
        n = receive(w, 0);
        if (n > 0) {
            w->bytes_in += n;
        } else if (n == 0) {
            return WIRE_EOF;
        } else if (errno == EAGAIN || errno == EWOULDBLOCK) {
            if (w->timeout == TIMEOUT_FAILS ||
                (w->timeout == TIMEOUT_IF_EMPTY && !wire_has_more(w)))
                return WIRE_TIMEOUT;
        } else if (errno != EINTR) {
            return WIRE_EOF;
        }
    }
    return WIRE_OK;
}

enum wire_result wire_read_startup(struct wire *w, struct wire_msg *out)
{
    enum wire_result r = fill(w, 4);
    uint32_t len;

    if (r != WIRE_OK)
        return r;
    len = get_be32(w->in + w->in_at);
    if (len < 8)
        return WIRE_BAD;
    if (len > WIRE_STARTUP_MAX)
        return WIRE_TOO_BIG;
    r = fill(w, len);
    if (r != WIRE_OK)
        return r;
    *out = (struct wire_msg){0, bytes_of(w->in + w->in_at + 4, len - 4)};
    w->in_at += len;
    return WIRE_OK;
}

enum wire_result wire_read(struct wire *w, struct wire_msg *out)
{
    enum wire_result r = fill(w, 5);
    uint32_t len;

    if (r != WIRE_OK)
        return r;
    len = get_be32(w->in + w->in_at + 1);
    if (len < 4 || len > INT32_MAX)
        return WIRE_BAD;
    *out = (struct wire_msg){.type = w->in[w->in_at]};
    if (len > w->message_max)
        return WIRE_TOO_BIG;
    r = fill(w, (size_t)len + 1);
    if (r != WIRE_OK)
        return r;
    *out = (struct wire_msg){w->in[w->in_at], bytes_of(w->in + w->in_at + 5, len - 4)};
    w->in_at += (size_t)len + 1;
    return WIRE_OK;
}

enum wire_result wire_drop(struct wire *w)
{
    size_t left = (size_t)get_be32(w->in + w->in_at + 1) + 1;
    enum wire_result r = WIRE_OK;

    w->held = false;
    while (left > 0 && (r = fill(w, 1)) == WIRE_OK) {
        size_t n = w->in_end - w->in_at < left ? w->in_end - w->in_at : left;

        w->in_at += n;
        left -= n;
    }
    return r;
}

bool wire_receive_now(struct wire *w)
{
    ssize_t n = 0;

    if (w->in_end < w->in_cap && !w->broken)
        n = receive(w, MSG_DONTWAIT);
    if (n <= 0)
        return false; /* an error comes again when the next message is read */
    w->bytes_in += n;
    return true;
}

bool wire_receive_within(struct wire *w, int timeout_ms)
{
    ASSERT(w->held && w->in_end - w->hold_at < WIRE_HOLD_MAX);
    if (!memory_pool_admits(w->in_cap, w->in_cap) ||
        poll(&(struct pollfd){.fd = w->fd, .events = POLLIN}, 1, timeout_ms) <= 0)
        return false;
    make_room(w);
    return wire_receive_now(w);
}

bool wire_message_at(const struct wire *w, size_t *io_at, struct wire_msg *out)
{
    const size_t at = *io_at, len = at + 5 <= w->in_end ? get_be32(w->in + at + 1) : 0;

    if (len < 4 || len >= w->in_end - at)
        return false;
    *out = (struct wire_msg){w->in[at], bytes_of(w->in + at + 5, len - 4)};
    *io_at += len + 1;
    return true;
}

const char *wire_next_statement(const struct wire *w)
{
    struct wire_rd bind;
    size_t at = w->in_at;
    struct wire_msg msg;
    const char *name;

    if (!wire_message_at(w, &at, &msg) || msg.type != 'B')
        return NULL;
    bind = wire_rd_of(msg.body);
    while (wire_message_at(w, &at, &msg)) {
        if (msg.type == 'S') {
            (void)wire_get_str(&bind); /* the portal */
            name = wire_get_str(&bind);
            return bind.bad ? NULL : name;
        }
    }
    return NULL;
}

uint8_t wire_peek(struct wire *w, size_t *io_at)
{
    size_t at = w->in_at + *io_at;

    if (at + 5 > w->in_end && !(wire_receive_now(w) && at + 5 <= w->in_end))
        return 0;
    *io_at += (size_t)get_be32(w->in + at + 1) + 1;
    return w->in[at];
}

bool wire_has_message(const struct wire *w)
{
    size_t have = w->in_end - w->in_at;

    return have >= 5 && have > get_be32(w->in + w->in_at + 1);
}

bool wire_begins_with_tls(const struct wire *w)
{
    const uint8_t *first = w->in + w->in_at;

    return w->in_end - w->in_at >= 2 && first[0] == TLS_HANDSHAKE_RECORD &&
           first[1] == TLS_MAJOR_VERSION;
}

bool wire_has_more(const struct wire *w)
{
    return w->in_at < w->in_end;
}

static void clear(struct buf *b)
{
    if (b->cap > WIRE_OUT_KEEP)
        buf_fini(b);
    else
        buf_reset(b);
}

static void seal(struct wire *w, struct bytes messages)
{
    if (w->tls == NULL)
        buf_put(&w->sealed, messages.ptr, messages.len);
    else
        w->broken |= !tls_seal(w->tls, messages, &w->sealed);
}

/* What has gathered, as it leaves. */
static struct buf *outgoing(struct wire *w)
{
    if (w->tls == NULL && w->sealed.len == 0)
        return &w->out;
    seal(w, buf_bytes(&w->out));
    clear(&w->out);
    return &w->sealed;
}

static bool send_now(struct wire *w, struct buf *b)
{
    ssize_t n = send(w->fd, b->ptr, b->len, MSG_NOSIGNAL | MSG_DONTWAIT);

    if (n <= 0)
        return false; /* an error comes again with the next send */
    w->bytes_out += n;
    b->len -= (size_t)n;
    if (b->len != 0)
        memmove(b->ptr, b->ptr + n, b->len);
    return b->len == 0;
}

bool wire_send_now(struct wire *w)
{
    return send_now(w, outgoing(w));
}

void wire_send_ahead(struct wire *w, struct bytes messages)
{
    seal(w, messages);
    (void)send_now(w, &w->sealed); /* the rest stays for wire_flush */
}

/* Waits a while for a peer that reads slowly. False: it has had its time. */
static bool await_room(struct wire *w)
{
    struct pollfd room = {.fd = w->fd, .events = POLLOUT};
    int64_t now = mono_now(), last = now + ENDING_SEND_MS * (int64_t)NS_PER_MS;

    if (w->is_ending != NULL && *w->is_ending &&
        (w->send_until_mono_ns == 0 || w->send_until_mono_ns > last))
        w->send_until_mono_ns = last;
    if (w->send_until_mono_ns != 0 && now >= w->send_until_mono_ns)
        return false;
    admission_release();
    (void)poll(&room, 1, SEND_POLL_MS); /* the next send finds out what has happened */
    return true;
}

void wire_charge_output(struct wire *w)
{
    size_t bytes = w->out.cap + w->sealed.cap;

    if (bytes > WIRE_OUT_KEEP)
        memory_charge_set(&w->out_charge, bytes);
}

bool wire_flush(struct wire *w)
{
    struct buf *b = outgoing(w);
    int flags = MSG_NOSIGNAL | MSG_DONTWAIT | (w->is_more_coming ? MSG_MORE : 0);
    size_t at = 0;

    wire_charge_output(w); /* a slow client can make it stay for long */
    while (at < b->len && !w->broken) {
        ssize_t n = send(w->fd, b->ptr + at, b->len - at, flags);

        if (n >= 0) {
            at += (size_t)n;
        } else if (errno == EAGAIN) {
            w->broken = !await_room(w);
        } else if (errno != EINTR) {
            w->broken = true;
        }
    }
    w->bytes_out += (int64_t)at;
    clear(b);
    memory_charge_set(&w->out_charge, 0);
    return !w->broken;
}

bool wire_start_tls(struct wire *w, struct tls_context *context, char *why, size_t size)
{
    enum tls_result r;
    uint8_t raw[SEALED_CHUNK];
    ssize_t n = 1;

    w->tls = tls_new(context);
    while ((r = tls_greet(w->tls, &w->sealed, why, size)) == TLS_WANTS_MORE && n > 0) {
        (void)snprintf(why, size, "the client disconnected or timed out"); /* if so */
        if (!wire_flush(w) || (w->deadline_mono_ns != 0 && mono_now() > w->deadline_mono_ns))
            return false;
        n = recv(w->fd, raw, sizeof raw, 0);
        if (n > 0)
            tls_put(w->tls, bytes_of(raw, (size_t)n));
        w->bytes_in += n > 0 ? n : 0;
    }
    if (!wire_flush(w) || r != TLS_DONE)
        return false;
    make_room(w);
    unseal(w); /* what came with the client's last word */
    return true;
}

void wire_end_tls(struct wire *w)
{
    if (w->tls == NULL || w->broken)
        return;
    tls_end(w->tls, &w->sealed);
    (void)wire_send_now(w); /* nobody waits for a client that does not listen */
}

void wire_put_str(struct wire *w, const char *s)
{
    size_t start = w->out.len;

    buf_put(&w->out, s, strlen(s));
    if (charset_converts(w->charset))
        charset_encode_tail(w->charset, &w->out, start);
    wire_put_u8(w, 0);
}

struct wire_rd wire_rd_of(struct bytes body)
{
    return (struct wire_rd){body.ptr, body.ptr + body.len, false};
}

struct bytes wire_get_raw(struct wire_rd *r, size_t len)
{
    struct bytes got;

    if (r->bad || (size_t)(r->end - r->ptr) < len) {
        r->bad = true;
        return bytes_of(NULL, 0);
    }
    got = bytes_of(r->ptr, len);
    r->ptr += len;
    return got;
}

uint8_t wire_get_u8(struct wire_rd *r)
{
    struct bytes b = wire_get_raw(r, 1);

    return b.len == 0 ? 0 : b.ptr[0];
}

uint16_t wire_get_u16(struct wire_rd *r)
{
    struct bytes b = wire_get_raw(r, 2);

    if (b.len == 0)
        return 0;
    return (uint16_t)(b.ptr[0] << 8 | b.ptr[1]);
}

uint32_t wire_get_u32(struct wire_rd *r)
{
    struct bytes b = wire_get_raw(r, 4);

    return b.len == 0 ? 0 : get_be32(b.ptr);
}

const char *wire_get_str(struct wire_rd *r)
{
    const uint8_t *zero =
        r->bad || r->ptr == r->end ? NULL : memchr(r->ptr, 0, (size_t)(r->end - r->ptr));
    const char *s;

    if (zero == NULL) {
        r->bad = true;
        return "";
    }
    s = (const char *)r->ptr;
    r->ptr = zero + 1;
    return s;
}

bool wire_rd_done(const struct wire_rd *r)
{
    return !r->bad && r->ptr == r->end;
}

enum status wire_message_error(enum wire_result why, struct err *err)
{
    if (why == WIRE_NO_MEMORY)
        return memory_pool_refuse(err);
    return err_set(err, ST_REJECT, SQLSTATE_PROGRAM_LIMIT_EXCEEDED, "message longer than %d bytes",
                   WIRE_MESSAGE_MAX);
}
