#include "tools/meridiand/pgwire/closed_batch.h"

enum { STATEMENTS_MAX = 64 };

bool closed_batch_next(struct bytes messages, size_t *io_at, struct wire_msg *out)
{
    struct wire_rd r;
    uint32_t len;

    if (*io_at >= messages.len)
        return false;
    r = wire_rd_of(bytes_of(messages.ptr + *io_at, messages.len - *io_at));
    out->type = wire_get_u8(&r);
    len = wire_get_u32(&r);
    out->body = wire_get_raw(&r, (size_t)len - 4);
    if (r.bad)
        return false;
    *io_at += (size_t)len + 1;
    return true;
}

/* Returns the prepared statement that a message names, or NULL. */
static const char *statement_of(const struct wire_msg *msg)
{
    struct wire_rd r = wire_rd_of(msg->body);

    if (msg->type == 'B')
        (void)wire_get_str(&r); /* the portal */
    else if (msg->type != 'P' && ((msg->type != 'D' && msg->type != 'C') || wire_get_u8(&r) != 'S'))
        return NULL;
    return wire_get_str(&r);
}

/* Any other name depends on the client's encoding. */
static bool is_ascii(const char *name)
{
    while (*name != '\0' && (unsigned char)*name < 0x80)
        name++;
    return *name == '\0';
}

struct closed_batch closed_batch_find(struct bytes received)
{
    struct closed_batch b = {.messages.ptr = received.ptr};
    unsigned n_executes = 0;
    bool has_used = false;
    struct wire_msg msg;
    size_t at = 0;

    if (received.len > WIRE_HOLD_MAX)
        received.len = WIRE_HOLD_MAX;
    while (closed_batch_next(received, &at, &msg)) {
        const char *name = statement_of(&msg);
        bool defines = name != NULL && (msg.type == 'P' || msg.type == 'C');

        if (msg.type == 'Q' && msg.body.ptr == received.ptr + 5)
            return (struct closed_batch){bytes_of(received.ptr, at), 1, 1, false};
        if (msg.type == 0 || strchr("PBDECS", msg.type) == NULL ||
            (name != NULL && !is_ascii(name)) || (msg.type == 'S' && n_executes == 0) ||
            (defines && has_used && !(n_executes > 0 && msg.type == 'P' && name[0] == '\0')))
            return b;
        has_used |= (name != NULL && !defines) || msg.type == 'E';
        n_executes += msg.type == 'E';
        if (msg.type == 'S') {
            b.messages.len = at;
            b.n_transactions++;
            b.n_executes = n_executes;
        }
    }
    b.may_close = b.n_transactions == 0 && received.len < WIRE_HOLD_MAX;
    return b;
}

size_t closed_batch_skip(const struct closed_batch *b, size_t at)
{
    struct wire_msg msg;

    while (closed_batch_next(b->messages, &at, &msg) && msg.type != 'S')
        continue;
    return at;
}

bool closed_batch_each_statement(const struct closed_batch *b,
                                 bool (*fn)(void *arg, const char *name), void *arg)
{
    const char *known[STATEMENTS_MAX];
    struct wire_msg msg;
    size_t n = 0;

    for (size_t at = 0; closed_batch_next(b->messages, &at, &msg);) {
        const char *name = statement_of(&msg);
        size_t i = 0;

        while (name != NULL && i < n && strcmp(known[i], name) != 0)
            i++;
        if (name == NULL || i < n)
            continue;
        if (n == STATEMENTS_MAX || (msg.type != 'P' && msg.type != 'C' && !fn(arg, name)))
            return false;
        known[n++] = name;
    }
    return true;
}
