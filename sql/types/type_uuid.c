/* uuid: 128 bits, ordered as bytes. */
#include <string.h>
#include <xxhash.h>

#include "base/text.h"
#include "sql/types/type_ops.h"

/* 32 digits; a hyphen may follow each group of four, and braces may stand around all. */
static enum status uuid_in(const struct type_input *in, struct datum *out, struct err *err)
{
    struct bytes t = in->text;
    size_t at = 0;

    if (t.len >= 2 && t.ptr[0] == '{' && t.ptr[t.len - 1] == '}')
        t = bytes_of(t.ptr + 1, t.len - 2);
    for (int i = 0; i < 16; i++) {
        int high = at + 1 < t.len ? hex_value(t.ptr[at]) : -1;
        int low = high < 0 ? -1 : hex_value(t.ptr[at + 1]);

        if (low < 0)
            return type_bad_text(TYPE_UUID, in->text, err);
        out->uuid[i] = (uint8_t)(high << 4 | low);
        at += 2;
        if (i % 2 == 1 && i < 15 && at < t.len && t.ptr[at] == '-')
            at++;
    }
    return at == t.len ? ST_OK : type_bad_text(TYPE_UUID, in->text, err);
}

static struct bytes uuid_out(const struct datum *d, const struct func_env *env, struct arena *mem)
{
    static const char hex[] = "0123456789abcdef";
    char *text = arena_alloc(mem, 36);
    size_t n = 0;

    (void)env;
    for (int i = 0; i < 16; i++) {
        if (i == 4 || i == 6 || i == 8 || i == 10)
            text[n++] = '-';
        text[n++] = hex[d->uuid[i] >> 4];
        text[n++] = hex[d->uuid[i] & 15];
    }
    return bytes_of(text, n);
}

static void uuid_send(const struct datum *d, struct buf *out)
{
    buf_put(out, d->uuid, sizeof d->uuid);
}

static enum status uuid_receive(struct bytes wire, struct arena *mem, struct datum *out,
                                struct err *err)
{
    (void)mem;
    if (wire.len != sizeof out->uuid)
        return err_set(err, ST_REJECT, SQLSTATE_DATA_CORRUPTED, "a uuid is damaged");
    memcpy(out->uuid, wire.ptr, sizeof out->uuid);
    return ST_OK;
}

static int uuid_cmp(const struct datum *a, const struct datum *b)
{
    return memcmp(a->uuid, b->uuid, sizeof a->uuid);
}

static uint64_t uuid_hash(const struct datum *d)
{
    return XXH3_64bits(d->uuid, sizeof d->uuid);
}

static void uuid_put_key(struct buf *out, const struct datum *d, enum key_dir dir)
{
    key_put_bytes(out, bytes_of(d->uuid, sizeof d->uuid), dir);
}

static void uuid_get_key(struct rd *r, enum key_dir dir, struct datum *out, struct arena *mem)
{
    struct bytes code = key_get_bytes(r, dir, mem);

    if (code.len == sizeof out->uuid)
        memcpy(out->uuid, code.ptr, sizeof out->uuid);
    else
        r->bad = true;
}

const struct type_ops type_uuid = {
    .info = {TYPE_UUID, "uuid", 2950, 16, 'U'},
    .form = FORM_INLINE,
    .input = uuid_in,
    .output = uuid_out,
    .send = uuid_send,
    .receive = uuid_receive,
    .cmp = uuid_cmp,
    .hash = uuid_hash,
    .key_class = TYPE_UUID,
    .put_key = uuid_put_key,
    .get_key = uuid_get_key,
    .pack = uuid_send,
    .unpack = uuid_receive,
};
