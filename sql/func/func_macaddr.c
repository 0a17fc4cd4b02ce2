/* Functions and operators of macaddr and macaddr8. */
#include "sql/func/func_int.h"
#include "sql/types/macaddr.h"

#define BITWISE(fn, bits)                         \
    static enum status fn(FUNC_ARGS)              \
    {                                             \
        uint64_t a = macaddr_of(&args[0]);        \
                                                  \
        FUNC_UNUSED;                              \
        *out = datum_macaddr(args[0].type, bits); \
        return ST_OK;                             \
    }
BITWISE(bit_not, ~a)
BITWISE(bit_and, macaddr_of(&args[1]) & a)
BITWISE(bit_or, macaddr_of(&args[1]) | a)
/* The first three bytes name the manufacturer. */
BITWISE(manufacturer, (UINT64_MAX << (args[0].type == TYPE_MACADDR ? 24 : 40)) & a)
/* The modified EUI-64 of IPv6. */
BITWISE(set_seventh_bit, a | UINT64_C(2) << 56)

static const struct func functions[] = {
    FUNC_UNARY("trunc", MACADDR, MACADDR, manufacturer),
    FUNC_UNARY("trunc", MACADDR8, MACADDR8, manufacturer),
    FUNC_UNARY("macaddr8_set7bit", MACADDR8, MACADDR8, set_seventh_bit),
};

static const struct func operators[] = {
    FUNC_BINARY("&", MACADDR, MACADDR, MACADDR, bit_and),
    FUNC_BINARY("|", MACADDR, MACADDR, MACADDR, bit_or),
    FUNC_BINARY("&", MACADDR8, MACADDR8, MACADDR8, bit_and),
    FUNC_BINARY("|", MACADDR8, MACADDR8, MACADDR8, bit_or),
};

static const struct func prefixes[] = {
    FUNC_UNARY("~", MACADDR, MACADDR, bit_not),
    FUNC_UNARY("~", MACADDR8, MACADDR8, bit_not),
};

const struct func_table func_macaddr_table = {functions, sizeof functions / sizeof functions[0]};
const struct func_table oper_macaddr_table = {operators, sizeof operators / sizeof operators[0]};
const struct func_table prefix_macaddr_table = {prefixes, sizeof prefixes / sizeof prefixes[0]};
