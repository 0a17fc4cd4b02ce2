/* tid, the type of ctid: a 32-bit block and a 16-bit offset in one integer. */
#include <ctype.h>

#include "sql/types/type_ops.h"

enum { OFFSET_BITS = 16, WIRE_BYTES = 6 };

/* Reads `before` and then a number up to `max`. Returns -1 if the text is different. */
static int64_t read_part(struct bytes text, size_t *io_at, uint8_t before, int64_t max)
{
    size_t first = *io_at + 1;
    int64_t value = 0;

    if (*io_at >= text.len || text.ptr[*io_at] != before)
        return -1;
    for (*io_at = first; *io_at < text.len && isdigit(text.ptr[*io_at]) && value <= max; ++*io_at)
        value = value * 10 + (text.ptr[*io_at] - '0');
    return *io_at > first && value <= max ? value : -1;
}

static enum status tid_in(const struct type_input *in, struct datum *out, struct err *err)
{
    size_t at = 0;
    int64_t block = read_part(in->text, &at, '(', UINT32_MAX);
    int64_t offset = read_part(in->text, &at, ',', UINT16_MAX);

    if (block < 0 || offset < 0 || at + 1 != in->text.len || in->text.ptr[at] != ')')
        return type_bad_text(TYPE_TID, in->text, err);
    *out = (struct datum){.type = TYPE_TID, .i = block << OFFSET_BITS | offset};
    return ST_OK;
}

static struct bytes tid_out(const struct datum *d, const struct func_env *env, struct arena *mem)
{
    (void)env;
    return bytes_str(
        arena_printf(mem, "(%u,%u)", (unsigned)(d->i >> OFFSET_BITS), (unsigned)(uint16_t)d->i));
}

static void tid_send(const struct datum *d, struct buf *out)
{
    put_be(out, (uint64_t)d->i, WIRE_BYTES);
}

static enum status tid_receive(struct bytes wire, struct arena *mem, struct datum *out,
                               struct err *err)
{
    (void)mem, (void)err;
    *out = (struct datum){.type = TYPE_TID, .i = (int64_t)get_be(wire)};
    return ST_OK;
}

const struct type_ops type_tid = {
    .info = {TYPE_TID, "tid", 27, WIRE_BYTES, 'U'},
    .form = FORM_INT,
    .input = tid_in,
    .output = tid_out,
    .send = tid_send,
    .receive = tid_receive,
    .cmp = int_cmp,
    .hash = int_hash,
    .key_class = TYPE_TID,
    .put_key = int_put_key,
    .get_key = int_get_key,
};
