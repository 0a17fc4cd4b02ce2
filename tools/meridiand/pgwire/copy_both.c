/* The CopyBoth exchange of a replication stream, without blocking on the socket. */
#include "sql/changes/copy_both.h"

#include <poll.h>

#include "tools/meridiand/pgwire/frontend_int.h"

enum { PARTIAL_MESSAGE_MS = 1 }; /* a read waits so long for the rest of a message */

static void both_begin(void *arg)
{
    struct conn *c = arg;
    size_t m = wire_begin(&c->w, 'W');

    wire_put_u8(&c->w, 0);
    wire_put_u16(&c->w, 0);
    wire_end(&c->w, m);
    c->seen = true;
    seen_answer(c);
    conn_set_receive_timeout(c, PARTIAL_MESSAGE_MS);
}

static size_t buffered(const struct conn *c)
{
    return c->w.out.len + c->w.sealed.len;
}

static size_t both_write(void *arg, struct bytes head, struct bytes body)
{
    struct conn *c = arg;
    size_t m = wire_begin(&c->w, 'd');

    buf_put(&c->w.out, head.ptr, head.len);
    buf_put(&c->w.out, body.ptr, body.len);
    wire_end(&c->w, m);
    wire_charge_output(&c->w);
    return buffered(c);
}

static bool is_ready(const struct conn *c, short events, int wait_ms)
{
    struct pollfd p = {.fd = c->w.fd, .events = events};

    return poll(&p, 1, wait_ms) > 0;
}

static bool both_send(void *arg, int wait_ms)
{
    struct conn *c = arg;

    if (buffered(c) > 0 && !wire_send_now(&c->w) && is_ready(c, POLLOUT, wait_ms))
        (void)wire_send_now(&c->w);               /* a broken socket fails the next read */
    return buffered(c) == 0 && wire_flush(&c->w); /* which only gives up a large buffer */
}

/* A stream never ends by itself, so a node that drains its clients ends it at once. */
static enum status ending(struct conn *c, struct err *err)
{
    if (c->f->closing || c->ended)
        return err_set(err, ST_REJECT, SQLSTATE_ADMIN_SHUTDOWN,
                       "terminating connection due to administrator command");
    c->gone = true;
    return err_set(err, ST_REJECT, SQLSTATE_CONNECTION_FAILURE, "the client has disconnected");
}

static enum status both_read(void *arg, struct bytes *out, struct err *err)
{
    struct conn *c = arg;
    struct wire_msg msg;
    enum wire_result r = WIRE_TIMEOUT;

    if (wire_has_message(&c->w) || is_ready(c, POLLIN, 0))
        r = wire_read(&c->w, &msg);
    if (r == WIRE_TIMEOUT && !c->f->closing && !frontend_ends(c))
        return ST_RETRY;
    if (r != WIRE_OK || msg.type == 'X')
        return ending(c, err);
    *out = msg.body;
    if (msg.type == 'd' || msg.type == 'c')
        return msg.type == 'd' ? ST_OK : ST_NOTFOUND;
    c->gone = true;
    return err_set(err, ST_REJECT, SQLSTATE_PROTOCOL_VIOLATION,
                   "unexpected message type 0x%02X during replication", msg.type);
}

static void both_end(void *arg)
{
    encode_bare(&((struct conn *)arg)->w, 'c');
}

static void both_disconnect(void *arg)
{
    struct conn *c = arg;

    c->gone = true;
    c->w.broken = true;
}

const struct sql_copy_both conn_copy_both = {.begin = both_begin,
                                             .write = both_write,
                                             .send = both_send,
                                             .read = both_read,
                                             .end = both_end,
                                             .disconnect = both_disconnect};
