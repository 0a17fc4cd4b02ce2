/* citext: text that keeps its case, and is compared, hashed and indexed as lower() gives it. */
#include <xxhash.h>

#include "sql/limits_work.h"
#include "sql/types/collator.h"
#include "sql/types/type_ops.h"
#include "sql/types/utf8.h"

static enum status citext_in(const struct type_input *in, struct datum *out, struct err *err)
{
    return type_text.input(in, out, err);
}

static struct bytes citext_out(const struct datum *d, const struct func_env *env, struct arena *mem)
{
    return type_text.output(d, env, mem);
}

static uint8_t ascii_lower(uint8_t c)
{
    return c >= 'A' && c <= 'Z' ? c + ('a' - 'A') : c;
}

/* Allocates only if the texts are still equal where one of them leaves ASCII. */
static int citext_cmp(const struct datum *a, const struct datum *b)
{
    struct bytes x = a->s, y = b->s;
    size_t n = x.len < y.len ? x.len : y.len, i = 0;
    struct arena mem;
    int c;

    if (type_user_id(a->type) != 0)
        return collated_cmp(a, b);
    limit_note_work(n);
    for (; i < n && (x.ptr[i] | y.ptr[i]) < 0x80; i++) {
        if (ascii_lower(x.ptr[i]) != ascii_lower(y.ptr[i]))
            return ascii_lower(x.ptr[i]) < ascii_lower(y.ptr[i]) ? -1 : 1;
    }
    if (i == n)
        return (x.len > y.len) - (x.len < y.len);
    arena_init(&mem, 0);
    c = bytes_cmp(utf8_lower(bytes_of(x.ptr + i, x.len - i), &mem),
                  utf8_lower(bytes_of(y.ptr + i, y.len - i), &mem));
    arena_fini(&mem);
    return c;
}

static uint64_t citext_hash(const struct datum *d)
{
    struct arena mem;
    struct bytes lower;
    uint64_t h;

    if (type_user_id(d->type) != 0)
        return collated_hash(d);
    limit_note_work(d->s.len);
    arena_init(&mem, 0);
    lower = utf8_lower(d->s, &mem);
    h = XXH3_64bits(lower.ptr, lower.len);
    arena_fini(&mem);
    return h;
}

static void citext_put_key(struct buf *out, const struct datum *d, enum key_dir dir)
{
    struct arena mem;

    if (type_user_id(d->type) != 0) {
        collated_put_key(out, d, dir);
        return;
    }
    arena_init(&mem, 0);
    key_put_bytes(out, utf8_lower(d->s, &mem), dir);
    arena_fini(&mem);
}

static enum status citext_receive(struct bytes wire, struct arena *mem, struct datum *out,
                                  struct err *err)
{
    return type_text.receive(wire, mem, out, err);
}

/* PostgreSQL has no fixed OID for it: drivers find it by its name in pg_type. */
const struct type_ops type_citext = {
    .info = {TYPE_CITEXT, "citext", 12960, -1, 'S'},
    .form = FORM_BYTES,
    .input = citext_in,
    .output = citext_out,
    .send = bytes_send,
    .receive = citext_receive,
    .cmp = citext_cmp,
    .hash = citext_hash,
    .key_class = TYPE_CITEXT,
    .key_inexact = true,
    .put_key = citext_put_key,
    .get_key = bytes_get_key,
};
