/* Functions and operators of inet and cidr. */
#include "sql/func/func_int.h"
#include "sql/types/inet.h"

static enum status put_inet(enum sql_type type, struct inet a, struct arena *mem, struct datum *out)
{
    *out = datum_inet(type, &a, mem);
    return ST_OK;
}

static enum status refuse(const char *message, struct err *err)
{
    return err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE, "%s", message);
}

/* Parts of an address. */

static enum status host(FUNC_ARGS)
{
    struct inet a = inet_of(&args[0]);

    FUNC_UNUSED;
    return func_put_text(inet_text(&a, INET_HOST, mem), out);
}

static enum status abbrev(FUNC_ARGS)
{
    struct inet a = inet_of(&args[0]);

    FUNC_UNUSED;
    return func_put_text(
        inet_text(&a, args[0].type == TYPE_CIDR ? INET_ABBREVIATED : INET_PLAIN, mem), out);
}

static enum status family(FUNC_ARGS)
{
    FUNC_UNUSED;
    return func_put_int(TYPE_INT4, inet_of(&args[0]).len == INET_V4_BYTES ? 4 : 6, out);
}

static enum status masklen(FUNC_ARGS)
{
    FUNC_UNUSED;
    return func_put_int(TYPE_INT4, inet_of(&args[0]).prefix, out);
}

static enum status network(FUNC_ARGS)
{
    FUNC_UNUSED;
    return put_inet(TYPE_CIDR, inet_network_of(inet_of(&args[0])), mem, out);
}

static enum status broadcast(FUNC_ARGS)
{
    struct inet a = inet_of(&args[0]);

    FUNC_UNUSED;
    for (int i = 0; i < a.len; i++)
        a.bytes[i] |= (uint8_t)~inet_mask_byte(a.prefix, i);
    return put_inet(TYPE_INET, a, mem, out);
}

static struct inet netmask_of(struct inet a)
{
    for (int i = 0; i < a.len; i++)
        a.bytes[i] = inet_mask_byte(a.prefix, i);
    a.prefix = 8 * a.len;
    return a;
}

static struct inet inverted(struct inet a)
{
    for (int i = 0; i < a.len; i++)
        a.bytes[i] = (uint8_t)~a.bytes[i];
    return a;
}

static enum status netmask(FUNC_ARGS)
{
    FUNC_UNUSED;
    return put_inet(TYPE_INET, netmask_of(inet_of(&args[0])), mem, out);
}

static enum status hostmask(FUNC_ARGS)
{
    FUNC_UNUSED;
    return put_inet(TYPE_INET, inverted(netmask_of(inet_of(&args[0]))), mem, out);
}

static enum status set_masklen(FUNC_ARGS)
{
    struct inet a = inet_of(&args[0]);

    FUNC_UNUSED;
    if (args[1].i < -1 || args[1].i > 8 * a.len)
        return err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE, "invalid mask length: %d",
                       (int)args[1].i);
    a.prefix = args[1].i == -1 ? 8 * a.len : (int)args[1].i;
    return put_inet(args[0].type, args[0].type == TYPE_CIDR ? inet_network_of(a) : a, mem, out);
}

/* Two networks. */

static enum status same_family(FUNC_ARGS)
{
    FUNC_UNUSED;
    return func_put_truth(args[0].s.len == args[1].s.len, out);
}

static enum status merge(FUNC_ARGS)
{
    struct inet a = inet_of(&args[0]), b = inet_of(&args[1]);

    FUNC_UNUSED;
    if (a.len != b.len)
        return refuse("cannot merge addresses from different families", err);
    a.prefix = inet_common_bits(&a, &b);
    return put_inet(TYPE_CIDR, inet_network_of(a), mem, out);
}

/* True if `inner` lies in `outer`, and its prefix is longer by at least `more` bits. */
static bool includes(const struct datum *outer, const struct datum *inner, int more)
{
    struct inet a = inet_of(outer), b = inet_of(inner);

    return a.len == b.len && b.prefix >= a.prefix + more && inet_common_bits(&a, &b) == a.prefix;
}

#define PREDICATE(fn, condition)               \
    static enum status fn(FUNC_ARGS)           \
    {                                          \
        FUNC_UNUSED;                           \
        return func_put_truth(condition, out); \
    }
PREDICATE(subnet, includes(&args[1], &args[0], 1))
PREDICATE(subnet_or_equal, includes(&args[1], &args[0], 0))
PREDICATE(supernet, includes(&args[0], &args[1], 1))
PREDICATE(supernet_or_equal, includes(&args[0], &args[1], 0))
PREDICATE(overlaps, includes(&args[0], &args[1], 0) || includes(&args[1], &args[0], 0))

/* Addresses as numbers. */

static unsigned __int128 number_of(const struct inet *a)
{
    unsigned __int128 v = 0;

    for (int i = 0; i < a->len; i++)
        v = v << 8 | a->bytes[i];
    return v;
}

static enum status put_number(struct inet a, unsigned __int128 v, struct arena *mem,
                              struct datum *out)
{
    for (int i = a.len - 1; i >= 0; i--, v >>= 8)
        a.bytes[i] = (uint8_t)v;
    return put_inet(TYPE_INET, a, mem, out);
}

static enum status bit_not(FUNC_ARGS)
{
    FUNC_UNUSED;
    return put_inet(TYPE_INET, inverted(inet_of(&args[0])), mem, out);
}

static enum status combine(const struct datum *args, char sign, struct arena *mem,
                           struct datum *out, struct err *err)
{
    struct inet a = inet_of(&args[0]), b = inet_of(&args[1]);
    unsigned __int128 x = number_of(&a), y = number_of(&b);

    if (a.len != b.len)
        return refuse(sign == '&' ? "cannot AND inet values of different sizes"
                                  : "cannot OR inet values of different sizes",
                      err);
    return put_number(a.prefix > b.prefix ? a : b, sign == '&' ? x & y : x | y, mem, out);
}

static enum status bit_and(FUNC_ARGS)
{
    FUNC_UNUSED;
    return combine(args, '&', mem, out, err);
}

static enum status bit_or(FUNC_ARGS)
{
    FUNC_UNUSED;
    return combine(args, '|', mem, out, err);
}

static enum status out_of_range(struct err *err)
{
    return err_set(err, ST_REJECT, SQLSTATE_NUMERIC_VALUE_OUT_OF_RANGE, "result is out of range");
}

static enum status advance(const struct datum *address, __int128 by, struct arena *mem,
                           struct datum *out, struct err *err)
{
    struct inet a = inet_of(address);
    unsigned __int128 from = number_of(&a), to = from + (unsigned __int128)by;

    if ((to < from) != (by < 0) || (a.len == INET_V4_BYTES && to > UINT32_MAX))
        return out_of_range(err);
    return put_number(a, to, mem, out);
}

static enum status plus(FUNC_ARGS)
{
    bool address_first = args[0].type == TYPE_INET;

    FUNC_UNUSED;
    return advance(&args[!address_first], args[address_first].i, mem, out, err);
}

static enum status minus(FUNC_ARGS)
{
    FUNC_UNUSED;
    return advance(&args[0], -(__int128)args[1].i, mem, out, err);
}

/* As in PostgreSQL, IPv6 addresses are subtracted modulo 2^128. */
static enum status difference(FUNC_ARGS)
{
    struct inet a = inet_of(&args[0]), b = inet_of(&args[1]);
    __int128 by = (__int128)(number_of(&a) - number_of(&b));

    FUNC_UNUSED;
    if (a.len != b.len)
        return refuse("cannot subtract inet values of different sizes", err);
    return by < INT64_MIN || by > INT64_MAX ? out_of_range(err)
                                            : func_put_int(TYPE_INT8, (int64_t)by, out);
}

static const struct func functions[] = {
    FUNC_UNARY("abbrev", INET, TEXT, abbrev),
    FUNC_UNARY("abbrev", CIDR, TEXT, abbrev),
    FUNC_UNARY("broadcast", INET, INET, broadcast),
    FUNC_UNARY("family", INET, INT4, family),
    FUNC_UNARY("host", INET, TEXT, host),
    FUNC_UNARY("hostmask", INET, INET, hostmask),
    FUNC_UNARY("masklen", INET, INT4, masklen),
    FUNC_UNARY("netmask", INET, INET, netmask),
    FUNC_UNARY("network", INET, CIDR, network),
    FUNC_BINARY("inet_merge", INET, INET, CIDR, merge),
    FUNC_BINARY("inet_same_family", INET, INET, BOOL, same_family),
    FUNC_BINARY("set_masklen", INET, INT4, INET, set_masklen),
    FUNC_BINARY("set_masklen", CIDR, INT4, CIDR, set_masklen),
};

static const struct func operators[] = {
    FUNC_BINARY("<<", INET, INET, BOOL, subnet),
    FUNC_BINARY("<<=", INET, INET, BOOL, subnet_or_equal),
    FUNC_BINARY(">>", INET, INET, BOOL, supernet),
    FUNC_BINARY(">>=", INET, INET, BOOL, supernet_or_equal),
    FUNC_BINARY("&&", INET, INET, BOOL, overlaps),
    FUNC_BINARY("&", INET, INET, INET, bit_and),
    FUNC_BINARY("|", INET, INET, INET, bit_or),
    FUNC_BINARY("+", INET, INT8, INET, plus),
    FUNC_BINARY("+", INT8, INET, INET, plus),
    FUNC_BINARY("-", INET, INT8, INET, minus),
    FUNC_BINARY("-", INET, INET, INT8, difference),
};

static const struct func prefixes[] = {FUNC_UNARY("~", INET, INET, bit_not)};

const struct func_table func_inet_table = {functions, sizeof functions / sizeof functions[0]};
const struct func_table oper_inet_table = {operators, sizeof operators / sizeof operators[0]};
const struct func_table prefix_inet_table = {prefixes, sizeof prefixes / sizeof prefixes[0]};
