/*
 * wire.h - one PostgreSQL v3 connection as bytes: buffered messages in, buffered messages out.
 *
 * Hides the socket, TLS and the byte order. Reading takes as much as the socket has in one call and hands out whole
 * messages; writing gathers messages and sends them in one call at wire_flush(). Lengths that the peer
 * claims are checked before memory is taken for them. Thread: a wire belongs to one connection thread.
 */
#ifndef MRD_TOOLS_MERIDIAND_WIRE_H
#define MRD_TOOLS_MERIDIAND_WIRE_H

#include <stdbool.h>
#include <stdint.h>

#include "base/bytes.h"
#include "base/check.h"
#include "base/memory_pool.h"
#include "base/tls.h"

enum {
    WIRE_IN_SIZE = 16 * 1024,     /* read buffer of a quiet connection */
    WIRE_IN_KEEP = 256 * 1024,    /* a read buffer larger than this is given back when empty */
    WIRE_OUT_SOFT = 64 * 1024,    /* a result longer than this is sent in parts */
    WIRE_OUT_KEEP = 128 * 1024,   /* a write buffer larger than this is given back */
    WIRE_HOLD_MAX = 256 * 1024,   /* messages longer than this together are not read again */
    WIRE_STARTUP_MAX = 10 * 1024, /* a start-up packet, as PostgreSQL limits it */
    WIRE_MESSAGE_MAX = 160 * 1024 * 1024 /* holds the largest row in hexadecimal */
};

struct wire {
    int fd;      /* borrowed */
    bool ended;  /* TLS: the peer has said its last word, or what nobody understands */
    bool broken; /* a send failed: the rest is dropped, the next read ends the connection */
    uint8_t *in;
    size_t in_cap, in_at, in_end; /* unread bytes are in[in_at, in_end) */
    size_t hold_at;               /* what was read since is kept, if held */
    bool held;
    struct buf out;
    struct memory_charge in_charge, out_charge; /* for buffers that have grown large */
    struct tls *tls;                            /* NULL: messages travel as they are */
    struct buf sealed;        /* bytes that precede `out`, and that the socket has not taken yet */
    uint32_t message_max;     /* a longer one is not taken */
    int64_t deadline_mono_ns; /* of reading, 0 none: a client that drips bytes ends too */
    /* What the expiry of the socket's receive timeout means. */
    enum wire_timeout { TIMEOUT_FAILS, TIMEOUT_IGNORED, TIMEOUT_IF_EMPTY } timeout;
    int64_t send_until_mono_ns;    /* a send waits no longer for the peer; 0: no limit */
    const _Atomic bool *is_ending; /* once it is true, a send waits only briefly; may be NULL */
    int64_t received_mono_ns;      /* when bytes last came */
    bool is_more_coming;           /* the kernel may keep what is flushed, for up to 200 ms */
    int64_t bytes_in, bytes_out;   /* for the metrics */
    const struct charset *charset; /* the session's client_encoding; borrowed; NULL: UTF-8 */
};

struct wire_msg {
    uint8_t type;      /* 0 for a start-up packet */
    struct bytes body; /* good until the next read */
};

enum wire_result {
    WIRE_OK,
    WIRE_EOF,      /* the peer is gone, orderly or not */
    WIRE_TIMEOUT,  /* nothing came within the socket's receive timeout */
    WIRE_BAD,      /* a length that no message can have */
    WIRE_TOO_BIG,  /* longer than this server takes */
    WIRE_NO_MEMORY /* the node has no memory left for a message of this length */
};

void wire_init(struct wire *w, int fd);
void wire_fini(struct wire *w);
/* Frees the buffers, which must be empty. wire_restore_buffers() must precede any other call. */
void wire_release_buffers(struct wire *w);
void wire_restore_buffers(struct wire *w);

/* The client wants to speak TLS from here on. False: it did not come to that; `why` says it. */
bool wire_start_tls(struct wire *w, struct tls_context *context, char *why, size_t size);

void wire_end_tls(struct wire *w); /* says so, if it began */

enum wire_result wire_read_startup(struct wire *w, struct wire_msg *out);
enum wire_result wire_read(struct wire *w, struct wire_msg *out);
/* After WIRE_TOO_BIG or WIRE_NO_MEMORY of wire_read, which has set the type: reads and drops the message, so that the peer can hear of it. */
enum wire_result wire_drop(struct wire *w);
/* From now on what is read can be read again, up to WIRE_HOLD_MAX. */
void wire_hold(struct wire *w);
/* Back to where wire_hold() was called. False: it was too much to keep. */
bool wire_rewind(struct wire *w);
/* Returns what has come since wire_hold(), which must still be in force. */
static inline struct bytes wire_held(const struct wire *w)
{
    return bytes_of(w->in + w->hold_at, w->in_end - w->hold_at);
}
bool wire_has_message(const struct wire *w); /* the next wire_read() will not wait */
/* Takes what the socket has by now, without waiting, and without moving what is there. */
bool wire_receive_now(struct wire *w);
/* Waits so long for more bytes. It keeps those that are held, but may move them. */
bool wire_receive_within(struct wire *w, int timeout_ms);
/* Gives the message at an offset of `in`, and moves the offset behind it. False: it is incomplete. */
bool wire_message_at(const struct wire *w, size_t *io_at, struct wire_msg *out);
/* Returns the name of the statement that the next message binds, if that and all up to a Sync have
 * come. Otherwise NULL. It is good until the next read. */
const char *wire_next_statement(const struct wire *w);
/* After a refused start-up packet: was it the beginning of a TLS handshake? */
bool wire_begins_with_tls(const struct wire *w);
bool wire_has_more(const struct wire *w); /* something has come behind what was read */
/* The type of the message behind those that were read, *io_at bytes further on, if so much has come; 0 if not. Moves
 * *io_at behind it. Start at 0. What was read last stays good. */
uint8_t wire_peek(struct wire *w, size_t *io_at);

/* Sends what has gathered. False (and broken) if the peer is gone. */
bool wire_flush(struct wire *w);
/* Charges a large output buffer to the memory pool, until the next wire_flush() has ended. */
void wire_charge_output(struct wire *w);
/* Sends without waiting, from any thread that the wire is lent to. False: the peer does not take it all now, or is gone; the rest
 * stays for wire_flush. */
bool wire_send_now(struct wire *w);
/* Does the same with messages that precede those in `out`, which it does not touch. */
void wire_send_ahead(struct wire *w, struct bytes messages);

/* A message: begin, put, end. Begin returns the handle that end wants. */
static inline void wire_set_u32(struct buf *out, size_t at, uint32_t v)
{
    v = htobe32(v);
    memcpy(out->ptr + at, &v, sizeof v);
}

static inline size_t wire_begin(struct wire *w, char type)
{
    size_t at = w->out.len;
    uint8_t *p = buf_extend(&w->out, 5);

    p[0] = (uint8_t)type;
    return at + 1;
}

static inline void wire_end(struct wire *w, size_t handle)
{
    ASSERT(handle + 4 <= w->out.len);
    wire_set_u32(&w->out, handle, (uint32_t)(w->out.len - handle));
}

static inline void wire_put_u8(struct wire *w, uint8_t v)
{
    *buf_extend(&w->out, 1) = v;
}

static inline void wire_put_u16(struct wire *w, uint16_t v)
{
    uint8_t *p = buf_extend(&w->out, 2);

    p[0] = (uint8_t)(v >> 8);
    p[1] = (uint8_t)v;
}

static inline void wire_put_u32(struct wire *w, uint32_t v)
{
    (void)buf_extend(&w->out, 4); /* filled by offset below */
    wire_set_u32(&w->out, w->out.len - 4, v);
}

void wire_put_str(struct wire *w, const char *s); /* in `charset`, with its terminating zero */

/* Reads a body front to back; after the first thing that is wrong, `bad` is set and all reads give zero. */
struct wire_rd {
    const uint8_t *ptr, *end;
    bool bad;
};
struct wire_rd wire_rd_of(struct bytes body);
uint8_t wire_get_u8(struct wire_rd *r);
uint16_t wire_get_u16(struct wire_rd *r);
uint32_t wire_get_u32(struct wire_rd *r);
const char *wire_get_str(struct wire_rd *r); /* "" if bad; points into the body */
struct bytes wire_get_raw(struct wire_rd *r, size_t len);
/* All was there, and nothing is left over. */
bool wire_rd_done(const struct wire_rd *r);

/* Raises the error for a message that wire_read() has refused with `why`. */
enum status wire_message_error(enum wire_result why, struct err *err);

#endif
