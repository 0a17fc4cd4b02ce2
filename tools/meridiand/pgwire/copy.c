/*
 * COPY over the wire. The session asks for the client's bytes one message at a time, on the connection's thread: so a client that sends
 * faster than rows are written has to wait, and one that reads slowly makes the query wait.
 */
#include "tools/meridiand/pgwire/frontend_int.h"
#include "tools/meridiand/pgwire/transcode.h"

/* 'G': the client shall send; 'H': rows follow. */
static void put_response(struct conn *c, char type, bool binary, size_t n_columns)
{
    size_t m = wire_begin(&c->w, type);

    wire_put_u8(&c->w, binary);
    wire_put_u16(&c->w, (uint16_t)n_columns);
    for (size_t i = 0; i < n_columns; i++)
        wire_put_u16(&c->w, binary);
    wire_end(&c->w, m);
}

static void copy_in(void *arg, bool binary, size_t n_columns)
{
    struct conn *c = arg;

    put_response(c, 'G', binary, n_columns);
    conn_follow_idle_limit(c);
    (void)conn_flush(c); /* if the client is gone the next read says so */
}

/* The connection is over, too: the next read finds the same. */
static enum status gone(struct conn *c, struct err *err)
{
    if (frontend_ends(c))
        return err_set(err, ST_REJECT, SQLSTATE_QUERY_CANCELED, "the server is shutting down");
    return err_set(err, ST_REJECT, SQLSTATE_CONNECTION_FAILURE,
                   "unexpected EOF on client connection during COPY from stdin");
}

static enum status given_up(struct conn *c, struct wire_msg *msg, struct err *err)
{
    struct wire_rd r;

    if (charset_converts(c->w.charset) &&
        transcode_message(c->w.charset, msg, &c->msg_mem, err) != ST_OK)
        return ST_REJECT;
    r = wire_rd_of(msg->body);
    return err_set(err, ST_REJECT, SQLSTATE_QUERY_CANCELED, "COPY from stdin failed: %s",
                   wire_get_str(&r));
}

static enum status too_long(struct conn *c, enum wire_result why, struct err *err)
{
    return wire_drop(&c->w) == WIRE_OK ? wire_message_error(why, err) : gone(c, err);
}

/* The COPY holds locks, so a silent client is treated like one that idles in a transaction. */
static enum status silent(struct conn *c, struct err *err)
{
    (void)conn_idle_too_long(c);
    (void)conn_flush(c);
    c->w.broken = true; /* nothing follows a fatal error */
    return gone(c, err);
}

static enum status copy_read(void *arg, struct bytes *out, struct err *err)
{
    struct conn *c = arg;

    for (;;) {
        struct wire_msg msg;
        enum wire_result r = frontend_ends(c) ? WIRE_EOF : wire_read(&c->w, &msg);

        if (r == WIRE_TIMEOUT)
            return silent(c, err);
        if (r == WIRE_TOO_BIG || r == WIRE_NO_MEMORY)
            return too_long(c, r, err);
        if (r != WIRE_OK)
            return gone(c, err);
        switch (msg.type) {
        case 'd':
            *out = msg.body;
            return ST_OK;
        case 'c':
            return ST_NOTFOUND;
        case 'f':
            return given_up(c, &msg, err);
        case 'H':
        case 'S':
            break; /* sent behind Execute, before the client knew that it was a COPY */
        default:   /* a byte off the wire, no enum */
            c->gone = true;
            return err_set(err, ST_REJECT, SQLSTATE_PROTOCOL_VIOLATION,
                           "unexpected message type 0x%02X during COPY from stdin", msg.type);
        }
    }
}

static void copy_out(void *arg, bool binary, size_t n_columns)
{
    put_response(arg, 'H', binary, n_columns);
}

static bool copy_write(void *arg, struct bytes row)
{
    struct conn *c = arg;
    size_t m = wire_begin(&c->w, 'd');

    buf_put(&c->w.out, row.ptr, row.len);
    wire_end(&c->w, m);
    return c->w.out.len < WIRE_OUT_SOFT ? !c->w.broken : conn_flush(c);
}

static void copy_end(void *arg)
{
    encode_bare(&((struct conn *)arg)->w, 'c');
}

const struct sql_copy conn_copy = {
    .in = copy_in, .read = copy_read, .out = copy_out, .write = copy_write, .end = copy_end};
