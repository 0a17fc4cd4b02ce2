/* macaddr and macaddr8: hardware addresses of 6 and 8 bytes. */
#include <ctype.h>

#include "sql/types/cast_int.h"
#include "sql/types/macaddr.h"

/* A 6-byte address becomes one of 8 bytes by FF:FE between its halves. */
enum { HALF_BITS = 24, HALF_MASK = 0xffffff, FILLER = 0xfffe, FILLER_BITS = 16 };

static uint64_t widen(uint64_t bits)
{
    return ((bits >> HALF_BITS) << FILLER_BITS | FILLER) << HALF_BITS | (bits & HALF_MASK);
}

/* Reads up to max_digits digits, and returns their number. A value above 255 stays above it. */
static size_t read_hex(struct rd *r, size_t max_digits, unsigned *out)
{
    size_t n = 0;

    for (*out = 0; n < max_digits && rd_left(r) > 0 && isxdigit(*r->ptr); n++) {
        int c = tolower(*r->ptr++);

        if (*out <= UINT8_MAX)
            *out = *out << 4 | (unsigned)(isdigit(c) ? c - '0' : c - 'a' + 10);
    }
    return n;
}

/* In a layout, 'n' is a byte of any number of digits and '2' one of at most two. */
static bool fits_layout(struct bytes text, const char *layout, uint64_t *out, bool *out_overflow)
{
    struct rd r = rd_of(text);
    unsigned byte;

    *out = 0;
    *out_overflow = false;
    for (; *layout != '\0'; layout++) {
        if (*layout != 'n' && *layout != '2') {
            if (rd_u8(&r) != (uint8_t)*layout)
                return false;
            continue;
        }
        if (read_hex(&r, *layout == '2' ? 2 : SIZE_MAX, &byte) == 0)
            return false;
        *out = *out << 8 | byte;
        *out_overflow |= byte > UINT8_MAX;
    }
    return rd_left(&r) == 0;
}

static enum status macaddr_in(const struct type_input *in, struct datum *out, struct err *err)
{
    static const char *const layouts[] = {"n:n:n:n:n:n", "n-n-n-n-n-n", "222:222", "222-222",
                                          "22.22.22",    "22-22-22",    "222222"};
    uint64_t bits;
    bool overflow;

    for (size_t i = 0; i < sizeof layouts / sizeof layouts[0]; i++) {
        if (!fits_layout(text_trim(in->text), layouts[i], &bits, &overflow))
            continue;
        if (overflow)
            return err_set(err, ST_REJECT, SQLSTATE_NUMERIC_VALUE_OUT_OF_RANGE,
                           "invalid octet value in \"macaddr\" value: \"%.*s\"", (int)in->text.len,
                           (const char *)in->text.ptr);
        *out = datum_macaddr(TYPE_MACADDR, bits);
        return ST_OK;
    }
    return type_bad_text(TYPE_MACADDR, in->text, err);
}

/* 6 or 8 pairs of digits. A separator may follow each, but always the same one. */
static enum status macaddr8_in(const struct type_input *in, struct datum *out, struct err *err)
{
    struct rd r = rd_of(text_trim(in->text));
    uint8_t separator = 0;
    uint64_t bits = 0;
    unsigned byte;
    int n = 0;

    for (; n < 8 && rd_left(&r) > 0; n++) {
        if (read_hex(&r, 2, &byte) != 2)
            return type_bad_text(TYPE_MACADDR8, in->text, err);
        bits = bits << 8 | byte;
        if (rd_left(&r) > 0 && (*r.ptr == ':' || *r.ptr == '-' || *r.ptr == '.') &&
            (separator == 0 || separator == *r.ptr))
            separator = rd_u8(&r);
    }
    if (rd_left(&r) > 0 || (n != 6 && n != 8))
        return type_bad_text(TYPE_MACADDR8, in->text, err);
    *out = datum_macaddr(TYPE_MACADDR8, n == 6 ? widen(bits) : bits);
    return ST_OK;
}

static struct bytes macaddr_out(const struct datum *d, const struct func_env *env,
                                struct arena *mem)
{
    static const char hex[] = "0123456789abcdef";
    size_t n = (size_t)type_info(d->type)->wire_len;
    char *text = arena_alloc(mem, 3 * n);

    (void)env;
    for (size_t i = 0; i < n; i++) {
        uint8_t byte = (uint8_t)(macaddr_of(d) >> 8 * (n - 1 - i));

        text[3 * i] = hex[byte >> 4];
        text[3 * i + 1] = hex[byte & 15];
        text[3 * i + 2] = ':';
    }
    return bytes_of(text, 3 * n - 1);
}

static void macaddr_send(const struct datum *d, struct buf *out)
{
    put_be(out, macaddr_of(d), type_info(d->type)->wire_len);
}

static enum status macaddr_receive(struct bytes wire, struct arena *mem, struct datum *out,
                                   struct err *err)
{
    (void)mem, (void)err;
    *out = datum_macaddr(out->type, get_be(wire));
    return ST_OK;
}

enum status cast_to_macaddr8(CAST_ARGS)
{
    CAST_UNUSED;
    *out = datum_macaddr(TYPE_MACADDR8, widen(macaddr_of(in)));
    return ST_OK;
}

enum status cast_to_macaddr(CAST_ARGS)
{
    uint64_t wide = macaddr_of(in);
    uint64_t bits = wide >> (HALF_BITS + FILLER_BITS) << HALF_BITS | (wide & HALF_MASK);

    CAST_UNUSED;
    if (widen(bits) != wide) {
        (void)err_set(err, ST_REJECT, SQLSTATE_NUMERIC_VALUE_OUT_OF_RANGE,
                      "macaddr8 data out of range to convert to macaddr");
        return err_hint(err, "The fourth and fifth bytes must be ff and fe.");
    }
    *out = datum_macaddr(TYPE_MACADDR, bits);
    return ST_OK;
}

#define MACADDR_OPS                                                                            \
    .form = FORM_INT, .output = macaddr_out, .send = macaddr_send, .receive = macaddr_receive, \
    .cmp = int_cmp, .hash = int_hash, .put_key = int_put_key, .get_key = int_get_key

const struct type_ops type_macaddr = {.info = {TYPE_MACADDR, "macaddr", 829, 6, 'U'},
                                      .input = macaddr_in,
                                      .key_class = TYPE_MACADDR,
                                      MACADDR_OPS};
const struct type_ops type_macaddr8 = {.info = {TYPE_MACADDR8, "macaddr8", 774, 8, 'U'},
                                       .input = macaddr8_in,
                                       .key_class = TYPE_MACADDR8,
                                       MACADDR_OPS};
