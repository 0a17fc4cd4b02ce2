#include "tools/meridiand/pgwire/transcode.h"

struct transcoder {
    const struct charset *charset;
    struct wire_rd in;
    struct buf out;
};

static struct bytes pass(struct transcoder *t, size_t len)
{
    struct bytes raw = wire_get_raw(&t->in, len);

    buf_put(&t->out, raw.ptr, raw.len);
    return raw;
}

static uint16_t pass_u16(struct transcoder *t)
{
    struct bytes raw = pass(t, sizeof(uint16_t));

    return (uint16_t)(raw.len == 0 ? 0 : raw.ptr[0] << 8 | raw.ptr[1]);
}

static enum status convert_string(struct transcoder *t, struct err *err)
{
    enum status st = charset_decode(t->charset, bytes_str(wire_get_str(&t->in)), &t->out, err);

    buf_put_u8(&t->out, 0);
    return st;
}

static enum status convert_parameter(struct transcoder *t, bool binary, struct err *err)
{
    uint32_t len = wire_get_u32(&t->in);
    size_t at = t->out.len;
    enum status st = ST_OK;

    (void)buf_extend(&t->out, sizeof len); /* filled in below */
    if (len != UINT32_MAX) {
        if (binary)
            (void)pass(t, len);
        else
            st = charset_decode(t->charset, wire_get_raw(&t->in, len), &t->out, err);
        len = (uint32_t)(t->out.len - at - sizeof len);
    }
    wire_set_u32(&t->out, at, len);
    return st;
}

/* Bind has no format code (all text), one for all parameters, or one for each. */
static enum status convert_parameters(struct transcoder *t, struct err *err)
{
    size_t n_formats = pass_u16(t);
    struct bytes codes = pass(t, n_formats * sizeof(uint16_t));
    size_t n = pass_u16(t);
    enum status st = ST_OK;

    for (size_t i = 0; st == ST_OK && i < n && !t->in.bad; i++) {
        size_t at = (n_formats == 1 ? 0 : i) * sizeof(uint16_t);

        st = convert_parameter(t, at < codes.len && codes.ptr[at + 1] != 0, err);
    }
    return st;
}

enum status transcode_message(const struct charset *charset, struct wire_msg *io,
                              struct arena *msg_mem, struct err *err)
{
    struct transcoder t = {.charset = charset, .in = wire_rd_of(io->body)};
    uint8_t type = io->type;
    enum status st = ST_OK;

    if (type == 'D' || type == 'C')
        (void)pass(&t, 1); /* statement or portal */
    else if (type != 'Q' && type != 'P' && type != 'B' && type != 'E' && type != 'f')
        return ST_OK;
    TRY(convert_string(&t, err));
    if (type == 'P' || type == 'B')
        TRY(convert_string(&t, err));
    if (type == 'B')
        TRY(convert_parameters(&t, err));
    (void)pass(&t, (size_t)(t.in.end - t.in.ptr));
    if (!t.in.bad)
        io->body = arena_copy(msg_mem, buf_bytes(&t.out));
out:
    buf_fini(&t.out);
    return st;
}
