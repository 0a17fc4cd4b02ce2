/* inet and cidr: ordered by family, network, prefix length and then the whole address. */
#include <string.h>

#include "sql/types/cast_int.h"
#include "sql/types/inet.h"

enum { WIRE_V4 = 2, WIRE_V6 = 3, WIRE_HEADER = 4 };
enum { ORDER_CODE_MAX = 2 + 2 * INET_V6_BYTES };

struct inet inet_of(const struct datum *d)
{
    struct inet a = {.len = (int)d->s.len - 1, .prefix = d->s.ptr[0]};

    memcpy(a.bytes, d->s.ptr + 1, (size_t)a.len);
    return a;
}

struct datum datum_inet(enum sql_type type, const struct inet *a, struct arena *mem)
{
    uint8_t *p = arena_alloc(mem, (size_t)a->len + 1);

    p[0] = (uint8_t)a->prefix;
    memcpy(p + 1, a->bytes, (size_t)a->len);
    return (struct datum){.type = type, .s = bytes_of(p, (size_t)a->len + 1)};
}

struct inet inet_network_of(struct inet a)
{
    for (int i = 0; i < a.len; i++)
        a.bytes[i] &= inet_mask_byte(a.prefix, i);
    return a;
}

int inet_common_bits(const struct inet *a, const struct inet *b)
{
    int most = a->prefix < b->prefix ? a->prefix : b->prefix, n = 0;

    while (n < most && ((a->bytes[n / 8] ^ b->bytes[n / 8]) & 0x80 >> n % 8) == 0)
        n++;
    return n;
}

static bool has_host_bits(const struct inet *a)
{
    struct inet network = inet_network_of(*a);

    return memcmp(network.bytes, a->bytes, (size_t)a->len) != 0;
}

static enum status inet_in(const struct type_input *in, struct datum *out, struct err *err)
{
    struct inet a;

    if (!inet_parse(out->type, in->text, &a))
        return type_bad_text(out->type, in->text, err);
    if (out->type == TYPE_CIDR && has_host_bits(&a)) {
        (void)err_set(err, ST_REJECT, SQLSTATE_INVALID_TEXT_REPRESENTATION,
                      "invalid cidr value: \"%.*s\"", (int)in->text.len,
                      (const char *)in->text.ptr);
        return err_detail(err, "Value has bits set to right of mask.");
    }
    *out = datum_inet(out->type, &a, in->mem);
    return ST_OK;
}

static struct bytes inet_out(const struct datum *d, const struct func_env *env, struct arena *mem)
{
    struct inet a = inet_of(d);

    (void)env;
    return inet_text(&a, d->type == TYPE_CIDR ? INET_FULL : INET_PLAIN, mem);
}

static void inet_send(const struct datum *d, struct buf *out)
{
    struct inet a = inet_of(d);

    buf_put_u8(out, a.len == INET_V4_BYTES ? WIRE_V4 : WIRE_V6);
    buf_put_u8(out, (uint8_t)a.prefix);
    buf_put_u8(out, d->type == TYPE_CIDR);
    buf_put_u8(out, (uint8_t)a.len);
    buf_put(out, a.bytes, (size_t)a.len);
}

static enum status bad_wire(const char *what, enum sql_type type, struct err *err)
{
    return err_set(err, ST_REJECT, SQLSTATE_INVALID_BINARY_REPRESENTATION,
                   "invalid %s in external \"%s\" value", what, type_info(type)->name);
}

static enum status inet_receive(struct bytes wire, struct arena *mem, struct datum *out,
                                struct err *err)
{
    struct inet a = {0};

    if (wire.len < WIRE_HEADER)
        return bad_wire("length", out->type, err);
    if (wire.ptr[0] != WIRE_V4 && wire.ptr[0] != WIRE_V6)
        return bad_wire("address family", out->type, err);
    a.len = wire.ptr[0] == WIRE_V4 ? INET_V4_BYTES : INET_V6_BYTES;
    a.prefix = wire.ptr[1];
    if (a.prefix > 8 * a.len)
        return bad_wire("bits", out->type, err);
    if (wire.ptr[3] != a.len || wire.len != WIRE_HEADER + (size_t)a.len)
        return bad_wire("length", out->type, err);
    memcpy(a.bytes, wire.ptr + WIRE_HEADER, (size_t)a.len);
    if (out->type == TYPE_CIDR && has_host_bits(&a))
        return bad_wire("host bits", out->type, err);
    *out = datum_inet(out->type, &a, mem);
    return ST_OK;
}

static bool is_valid(struct bytes s)
{
    return (s.len == 1 + INET_V4_BYTES || s.len == 1 + INET_V6_BYTES) &&
           s.ptr[0] <= 8 * (s.len - 1);
}

static enum status inet_unpack(struct bytes in, struct arena *mem, struct datum *out,
                               struct err *err)
{
    (void)mem;
    if (!is_valid(in))
        return err_set(err, ST_REJECT, SQLSTATE_DATA_CORRUPTED, "a network address is damaged");
    out->s = in;
    return ST_OK;
}

/* Bytes in the order of the values: the address's length, its network, then the datum's bytes. */
static struct bytes order_code(const struct datum *d, uint8_t room[ORDER_CODE_MAX])
{
    size_t len = d->s.len - 1;

    room[0] = (uint8_t)len;
    for (size_t i = 0; i < len; i++)
        room[1 + i] = d->s.ptr[1 + i] & inet_mask_byte(d->s.ptr[0], (int)i);
    memcpy(room + 1 + len, d->s.ptr, d->s.len);
    return bytes_of(room, 2 * d->s.len);
}

static int inet_cmp(const struct datum *a, const struct datum *b)
{
    uint8_t x[ORDER_CODE_MAX], y[ORDER_CODE_MAX];

    return bytes_cmp(order_code(a, x), order_code(b, y));
}

static void inet_put_key(struct buf *out, const struct datum *d, enum key_dir dir)
{
    uint8_t room[ORDER_CODE_MAX];

    key_put_bytes(out, order_code(d, room), dir);
}

static void inet_get_key(struct rd *r, enum key_dir dir, struct datum *out, struct arena *mem)
{
    struct bytes code = key_get_bytes(r, dir, mem);

    out->s = code.len == 0 ? code : bytes_of(code.ptr + code.len / 2, code.len / 2);
    r->bad |= code.len % 2 != 0 || !is_valid(out->s);
}

enum status cast_inet_to_cidr(CAST_ARGS)
{
    struct inet network = inet_network_of(inet_of(in));

    CAST_UNUSED;
    *out = datum_inet(TYPE_CIDR, &network, mem);
    return ST_OK;
}

#define INET_OPS                                                                                \
    .form = FORM_BYTES, .input = inet_in, .output = inet_out, .send = inet_send,                \
    .receive = inet_receive, .cmp = inet_cmp, .hash = bytes_datum_hash, .key_class = TYPE_INET, \
    .put_key = inet_put_key, .get_key = inet_get_key, .unpack = inet_unpack

const struct type_ops type_inet = {
    .info = {TYPE_INET, "inet", 869, -1, 'I'}, .preferred = true, INET_OPS};
const struct type_ops type_cidr = {.info = {TYPE_CIDR, "cidr", 650, -1, 'I'}, INET_OPS};
