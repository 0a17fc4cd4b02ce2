/* bit(n), of just so many bits, and bit varying(n), of at most so many. */
#include <string.h>

#include "base/text.h"
#include "sql/types/bits.h"
#include "sql/types/type_ops.h"
#include "sql/types/utf8.h"

size_t bits_count(struct bytes v)
{
    return v.len <= 1 ? 0 : 8 * (v.len - 2) + v.ptr[v.len - 1];
}

struct bytes bits_text(struct bytes v, struct arena *mem)
{
    size_t n = bits_count(v);
    uint8_t *text = arena_alloc(mem, n + 1);

    for (size_t i = 0; i < n; i++)
        text[i] = (v.ptr[i / 8] >> (7 - i % 8) & 1) != 0 ? '1' : '0';
    return bytes_of(text, n);
}

/* Room for so many bits, all 0. */
static uint8_t *bits_room(size_t n, struct arena *mem, struct bytes *out)
{
    size_t len = (n + 7) / 8;
    uint8_t *p = arena_zalloc(mem, len + 1);

    p[len] = (uint8_t)(n == 0 ? 0 : (n - 1) % 8 + 1);
    *out = bytes_of(p, len + 1);
    return p;
}

struct bytes bits_of_text(struct bytes text, struct arena *mem)
{
    struct bytes out;
    uint8_t *p = bits_room(text.len, mem, &out);

    for (size_t i = 0; i < text.len; i++)
        p[i / 8] |= (uint8_t)((text.ptr[i] == '1') << (7 - i % 8));
    return out;
}

struct bytes bits_of_int(int64_t v, size_t count, struct arena *mem)
{
    struct bytes out;
    uint8_t *p = bits_room(count, mem, &out);

    for (size_t i = 0; i < count; i++) {
        size_t place = count - 1 - i; /* worth 2^place */

        p[i / 8] |= (uint8_t)((place < 64 ? v >> place & 1 : v < 0) << (7 - i % 8));
    }
    return out;
}

static enum status bad_digit(struct bytes text, size_t at, const char *kind, struct err *err)
{
    return err_set(err, ST_REJECT, SQLSTATE_INVALID_TEXT_REPRESENTATION,
                   "\"%.*s\" is not a valid %s digit", (int)utf8_step(text, at),
                   (const char *)text.ptr + at, kind);
}

/* 0101, b0101, or x5. */
static enum status bit_in(const struct type_input *in, struct datum *out, struct err *err)
{
    struct bytes t = in->text;
    bool marked = t.len > 0 && strchr("bBxX", t.ptr[0]) != NULL && t.ptr[0] != '\0';
    int each = marked && (t.ptr[0] | 0x20) == 'x' ? 4 : 1; /* bits of a digit */
    size_t n;
    uint8_t *p;

    if (marked)
        t = bytes_of(t.ptr + 1, t.len - 1);
    if (t.len > BITS_MAX / (size_t)each)
        return err_set(err, ST_REJECT, SQLSTATE_PROGRAM_LIMIT_EXCEEDED,
                       "bit string length exceeds the maximum allowed (%d)", BITS_MAX);
    n = t.len * (size_t)each;
    p = bits_room(n, in->mem, &out->s);
    for (size_t i = 0; i < t.len; i++) {
        int v = hex_value(t.ptr[i]);
        size_t at = i * (size_t)each;

        if (v < 0 || v >= 1 << each)
            return bad_digit(t, i, each == 1 ? "binary" : "hexadecimal", err);
        p[at / 8] |= (uint8_t)(v << (8 - each - (int)(at % 8)));
    }
    return ST_OK;
}

static struct bytes bit_out(const struct datum *d, const struct func_env *env, struct arena *mem)
{
    (void)env;
    return bits_text(d->s, mem);
}

/* How many bits, then the bits. */
static void bit_send(const struct datum *d, struct buf *out)
{
    put_be(out, bits_count(d->s), 4);
    buf_put(out, d->s.ptr, d->s.len == 0 ? 0 : d->s.len - 1);
}

static enum status bit_receive(struct bytes wire, struct arena *mem, struct datum *out,
                               struct err *err)
{
    uint64_t n = wire.len < 4 ? UINT64_MAX : get_be(bytes_of(wire.ptr, 4));
    uint8_t *p;

    if (n > BITS_MAX || (n + 7) / 8 != wire.len - 4)
        return err_set(err, ST_REJECT, SQLSTATE_INVALID_BINARY_REPRESENTATION,
                       "invalid length in external bit string");
    p = bits_room(n, mem, &out->s);
    if (n == 0)
        return ST_OK;
    memcpy(p, wire.ptr + 4, wire.len - 4);
    p[(n - 1) / 8] &= (uint8_t)(0xff << (7 - (n - 1) % 8));
    return ST_OK;
}

static enum status bit_unpack(struct bytes in, struct arena *mem, struct datum *out,
                              struct err *err)
{
    uint8_t used = in.len == 0 ? UINT8_MAX : in.ptr[in.len - 1];

    (void)mem;
    if (in.len == 1 ? used != 0 : used < 1 || used > 8)
        return err_set(err, ST_REJECT, SQLSTATE_DATA_CORRUPTED, "a bit string is damaged");
    out->s = in;
    return ST_OK;
}

/* Bits one by one; where one string ends it is the smaller one. The bits behind an end are 0, so whole bytes can be compared. */
static int bit_cmp(const struct datum *a, const struct datum *b)
{
    size_t n = bits_count(a->s), m = bits_count(b->s);
    int c = bytes_cmp(bytes_of(a->s.ptr, (n + 7) / 8), bytes_of(b->s.ptr, (m + 7) / 8));

    return c != 0 ? c : (n > m) - (n < m);
}

/* The same order: the bytes, then how many bits there are. */
static void bit_put_key(struct buf *out, const struct datum *d, enum key_dir dir)
{
    size_t n = bits_count(d->s);

    key_put_bytes(out, bytes_of(d->s.ptr, (n + 7) / 8), dir);
    key_put_int(out, (int64_t)n, dir);
}

static void bit_get_key(struct rd *r, enum key_dir dir, struct datum *out, struct arena *mem)
{
    struct bytes code = key_get_bytes(r, dir, mem);
    int64_t n = key_get_int(r, dir);
    uint8_t *p;

    if (r->bad || n < 0 || n > BITS_MAX || ((size_t)n + 7) / 8 != code.len) {
        r->bad = true;
        return;
    }
    p = bits_room((size_t)n, mem, &out->s);
    if (n > 0)
        memcpy(p, code.ptr, code.len);
}

static enum status length_in(const char *type, const int64_t *mods, size_t n, int32_t *out,
                             struct err *err)
{
    if (n != 1)
        return err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE, "invalid type modifier");
    if (mods[0] < 1)
        return err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE,
                       "length for type %s must be at least 1", type);
    if (mods[0] > BITS_MAX)
        return err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE,
                       "length for type %s cannot exceed %d", type, BITS_MAX);
    *out = (int32_t)mods[0];
    return ST_OK;
}

static enum status bit_typmod_in(const int64_t *mods, size_t n, int32_t *out, struct err *err)
{
    return length_in("bit", mods, n, out, err);
}

static enum status varbit_typmod_in(const int64_t *mods, size_t n, int32_t *out, struct err *err)
{
    return length_in("bit varying", mods, n, out, err);
}

static const char *bit_name(int32_t typmod, struct arena *mem)
{
    return arena_printf(mem, "bit(%d)", typmod);
}

static const char *varbit_name(int32_t typmod, struct arena *mem)
{
    return arena_printf(mem, "bit varying(%d)", typmod);
}

/* As long as it is wanted: cut at its end, or with zeros there. */
static struct bytes bits_fit(struct bytes v, size_t want, struct arena *mem)
{
    size_t have = bits_count(v), n = have < want ? have : want;
    struct bytes out;
    uint8_t *p = bits_room(want, mem, &out);

    if (n == 0)
        return out;
    memcpy(p, v.ptr, (n + 7) / 8);
    p[(n - 1) / 8] &= (uint8_t)(0xff << (7 - (n - 1) % 8));
    return out;
}

static enum status bit_fit(int32_t typmod, enum cast_context context, struct arena *mem,
                           struct datum *value, struct err *err)
{
    size_t n = bits_count(value->s);

    if (n == (size_t)typmod)
        return ST_OK;
    if (context != CAST_EXPLICIT)
        return err_set(err, ST_REJECT, SQLSTATE_STRING_DATA_LENGTH_MISMATCH,
                       "bit string length %zu does not match type bit(%d)", n, typmod);
    value->s = bits_fit(value->s, (size_t)typmod, mem);
    return ST_OK;
}

static enum status varbit_fit(int32_t typmod, enum cast_context context, struct arena *mem,
                              struct datum *value, struct err *err)
{
    if (bits_count(value->s) <= (size_t)typmod)
        return ST_OK;
    if (context != CAST_EXPLICIT)
        return err_set(err, ST_REJECT, SQLSTATE_STRING_DATA_RIGHT_TRUNCATION,
                       "bit string too long for type bit varying(%d)", typmod);
    value->s = bits_fit(value->s, (size_t)typmod, mem);
    return ST_OK;
}

#define BITS                                                                                 \
    .form = FORM_BYTES, .input = bit_in, .output = bit_out, .send = bit_send,                \
    .receive = bit_receive, .cmp = bit_cmp, .hash = bytes_datum_hash, .key_class = TYPE_BIT, \
    .put_key = bit_put_key, .get_key = bit_get_key, .unpack = bit_unpack

const struct type_ops type_bit = {
    .info = {TYPE_BIT, "bit", 1560, -1, 'V'},
    BITS,
    .typmod_in = bit_typmod_in,
    .typmod_name = bit_name,
    .typmod_apply = bit_fit,
};
const struct type_ops type_varbit = {
    .info = {TYPE_VARBIT, "bit varying", 1562, -1, 'V'},
    .spellings = {"varbit"},
    .preferred = true,
    BITS,
    .typmod_in = varbit_typmod_in,
    .typmod_name = varbit_name,
    .typmod_apply = varbit_fit,
};
