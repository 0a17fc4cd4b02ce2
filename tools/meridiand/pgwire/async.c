/* Asynchronous messages: a connection with an outbox sends them between transactions. */
#include <errno.h>
#include <limits.h>
#include <poll.h>

#include "base/clock.h"
#include "sql/changes/stream/outbox.h"
#include "sql/types/charset.h"
#include "sql/types/utf8.h"
#include "tools/meridiand/pgwire/frontend_int.h"

struct outbox *async_open_outbox(void *conn)
{
    struct conn *c = conn;
    int fd;

    if (c->outbox == NULL && (fd = frontend_open_event_fd()) >= 0)
        c->outbox = outbox_new(fd);
    return c->outbox;
}

/* Writes UTF-8 JSON as ASCII with escapes, which every client encoding can carry. */
static void put_ascii_json(struct wire *w, struct bytes json)
{
    for (size_t at = 0; at < json.len; at += utf8_step(json, at)) {
        uint32_t code = utf8_get(json, at);

        if (code < 0x80)
            wire_put_u8(w, (uint8_t)code);
        else if (code < 0x10000)
            buf_printf(&w->out, "\\u%04x", code);
        else
            buf_printf(&w->out, "\\u%04x\\u%04x", 0xd7c0 + (code >> 10), 0xdc00 + (code & 0x3ff));
    }
    wire_put_u8(w, 0);
}

struct delivery {
    struct wire *w;
    struct err failure; /* nothing is sent after it */
};

/* As in PostgreSQL, a notification that the client's encoding cannot hold ends the session. */
static bool is_deliverable(struct delivery *d, const struct notification *n)
{
    const struct charset *charset = d->w->charset;

    return d->failure.st == ST_OK &&
           (n->pid == 0 || !charset_converts(charset) ||
            (charset_check(charset, bytes_str(n->channel), &d->failure) == ST_OK &&
             charset_check(charset, n->payload, &d->failure) == ST_OK));
}

static void put_notification(void *delivery, const struct notification *n)
{
    struct wire *w = ((struct delivery *)delivery)->w;
    size_t m;

    if (!is_deliverable(delivery, n))
        return;
    m = wire_begin(w, 'A');
    wire_put_u32(w, n->pid);
    wire_put_str(w, n->channel);
    if (n->pid == 0 && charset_converts(w->charset) && !charset_passes_bytes(w->charset))
        put_ascii_json(w, n->payload);
    else
        wire_put_str(w, (const char *)n->payload.ptr);
    wire_end(w, m);
    wire_charge_output(w); /* before the outbox releases its charge */
}

bool async_put_queued(struct conn *c)
{
    struct delivery d;
    struct err err;
    enum status st;

    d.w = &c->w;
    d.failure.st = ST_OK;
    /* A client that reads nothing is idle too. Its next message lifts this limit. */
    if (c->idle_limit_ms != 0 && c->w.send_until_mono_ns == 0)
        c->w.send_until_mono_ns = mono_now() + c->idle_limit_ms * NS_PER_MS;
    st = outbox_drain(c->outbox, put_notification, &d, &err);
    if (d.failure.st != ST_OK) {
        err = d.failure;
        (void)err_hint(&err, "Listen with client_encoding set to %s.",
                       charset_passes_bytes(c->w.charset) ? "SQL_ASCII" : "UTF8");
    } else if (st == ST_OK) {
        return true;
    }
    metric_add(c->f->m_errors, 1);
    encode_error(&c->w, "FATAL", &err);
    log_event(c->f->opts.log, LOG_INFO, "pg.fatal", "client=%s sqlstate=%s error=\"%s\"", c->peer,
              err.sqlstate, err.msg);
    return false;
}

bool async_serve_idle(struct conn *c)
{
    struct pollfd fds[] = {{.fd = c->w.fd, .events = POLLIN},
                           {.fd = outbox_fd(c->outbox), .events = POLLIN}};
    int64_t since = mono_now();

    while (!wire_has_more(&c->w) && !frontend_ends(c)) {
        int64_t left_ms = c->idle_limit_ms - (mono_now() - since) / NS_PER_MS;
        int n;

        if (c->idle_limit_ms == 0 || left_ms > INT_MAX)
            left_ms = INT_MAX;
        if (left_ms <= 0)
            return conn_idle_too_long(c);
        n = poll(fds, 2, (int)left_ms);
        if (n < 0 && errno == EINTR)
            continue;
        if (n < 0 || fds[0].revents != 0)
            break; /* the read that follows finds out what has happened */
        if (!async_put_queued(c) || !wire_flush(&c->w))
            return false;
    }
    c->w.send_until_mono_ns = 0;
    return true;
}
