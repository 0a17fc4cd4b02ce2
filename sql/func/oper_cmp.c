/* Comparison operators: one row for each sign and type, all through datum_cmp() but the hottest. */
#include "sql/func/func_int.h"
#include "sql/types/type_ops.h"

static enum status cmp_eq(FUNC_ARGS)
{
    FUNC_UNUSED;
    return func_put_truth(datum_cmp(&args[0], &args[1]) == 0, out);
}

static enum status cmp_ne(FUNC_ARGS)
{
    FUNC_UNUSED;
    return func_put_truth(datum_cmp(&args[0], &args[1]) != 0, out);
}

static enum status cmp_lt(FUNC_ARGS)
{
    FUNC_UNUSED;
    return func_put_truth(datum_cmp(&args[0], &args[1]) < 0, out);
}

static enum status cmp_le(FUNC_ARGS)
{
    FUNC_UNUSED;
    return func_put_truth(datum_cmp(&args[0], &args[1]) <= 0, out);
}

static enum status cmp_gt(FUNC_ARGS)
{
    FUNC_UNUSED;
    return func_put_truth(datum_cmp(&args[0], &args[1]) > 0, out);
}

static enum status cmp_ge(FUNC_ARGS)
{
    FUNC_UNUSED;
    return func_put_truth(datum_cmp(&args[0], &args[1]) >= 0, out);
}

#define CMP(sign, a, b, op, fn)                                                               \
    {                                                                                         \
        .name = sign, .n_args = 2, .args = {a, b}, .result = TYPE_BOOL, .cmp = op, .call = fn \
    }
#define ALL_SIGNS(a, b)                                                  \
    CMP("=", a, b, CMP_EQ, cmp_eq), CMP("<>", a, b, CMP_NE, cmp_ne),     \
        CMP("<", a, b, CMP_LT, cmp_lt), CMP("<=", a, b, CMP_LE, cmp_le), \
        CMP(">", a, b, CMP_GT, cmp_gt), CMP(">=", a, b, CMP_GE, cmp_ge)
#define SAME(t) ALL_SIGNS(t, t)

static const struct func table[] = {
    SAME(TYPE_BOOL),
    SAME(TYPE_INT2),
    SAME(TYPE_INT4),
    SAME(TYPE_INT8),
    SAME(TYPE_FLOAT4),
    SAME(TYPE_FLOAT8),
    SAME(TYPE_NUMERIC),
    SAME(TYPE_TEXT),
    SAME(TYPE_BPCHAR),
    SAME(TYPE_BYTEA),
    SAME(TYPE_TIMESTAMPTZ),
    SAME(TYPE_TIMESTAMP),
    SAME(TYPE_DATE),
    SAME(TYPE_TIME),
    SAME(TYPE_TIMETZ),
    SAME(TYPE_INTERVAL),
    SAME(TYPE_UUID),
    SAME(TYPE_BIT),
    SAME(TYPE_VARBIT),
    SAME(TYPE_JSONB),
    SAME(TYPE_ENUM),
    SAME(TYPE_RECORD),
    SAME(TYPE_OID),
    SAME(TYPE_NAME),
    SAME(TYPE_CHAR),
    SAME(TYPE_INT2VECTOR),
    SAME(TYPE_OIDVECTOR),
    SAME(TYPE_LSN),
    SAME(TYPE_TID),
    SAME(TYPE_REFCURSOR),
    SAME(TYPE_INET),
    SAME(TYPE_MACADDR),
    SAME(TYPE_MACADDR8),
    SAME(TYPE_INT4RANGE),
    SAME(TYPE_INT8RANGE),
    SAME(TYPE_NUMRANGE),
    SAME(TYPE_TSRANGE),
    SAME(TYPE_TSTZRANGE),
    SAME(TYPE_DATERANGE),
    SAME(TYPE_CITEXT),
    SAME(TYPE_TSVECTOR),
    SAME(TYPE_TSQUERY),
    SAME(TYPE_INT4MULTIRANGE),
    SAME(TYPE_INT8MULTIRANGE),
    SAME(TYPE_NUMMULTIRANGE),
    SAME(TYPE_TSMULTIRANGE),
    SAME(TYPE_TSTZMULTIRANGE),
    SAME(TYPE_DATEMULTIRANGE),
    SAME(TYPE_HSTORE),
    /* A real is compared with a number of another type in double precision. */
    ALL_SIGNS(TYPE_FLOAT4, TYPE_FLOAT8),
    ALL_SIGNS(TYPE_FLOAT8, TYPE_FLOAT4),
    ALL_SIGNS(FUNC_ARRAY, FUNC_ARRAY),
    /* Byte by byte, as all text is compared here. */
    CMP("~<~", TYPE_TEXT, TYPE_TEXT, CMP_NONE, cmp_lt),
    CMP("~<=~", TYPE_TEXT, TYPE_TEXT, CMP_NONE, cmp_le),
    CMP("~>~", TYPE_TEXT, TYPE_TEXT, CMP_NONE, cmp_gt),
    CMP("~>=~", TYPE_TEXT, TYPE_TEXT, CMP_NONE, cmp_ge),
};

/* What those of arrays mean for each type. */
static const struct func arrays[TYPE_COUNT][CMP_GE] = {
#define ARRAYS(T) [TYPE_ARRAY_OF(T)] = {SAME(TYPE_ARRAY_OF(T))},
    TYPES_OF_ITEMS(ARRAYS)};

const struct func_table oper_cmp_table = {table, sizeof table / sizeof table[0]};

const struct func *oper_same_type(enum cmp_op cmp, enum sql_type type)
{
    type = type_kind(type);
    if (type == TYPE_VARCHAR || type == TYPE_UNKNOWN)
        type = TYPE_TEXT;
    if (type == TYPE_CIDR)
        type = TYPE_INET;
    if ((type >= TYPE_REGCLASS && type <= TYPE_REGROLE) || type == TYPE_REGCONFIG ||
        type == TYPE_XID)
        type = TYPE_OID;
    if (type_is_array(type))
        return cmp == CMP_NONE || type_ops(type)->key_class == TYPE_UNKNOWN
                   ? NULL
                   : &arrays[type][cmp - 1];
    for (size_t i = 0; i < oper_cmp_table.n; i++)
        if (cmp != CMP_NONE && table[i].cmp == cmp && table[i].args[0] == type &&
            table[i].args[1] == type)
            return &table[i];
    return NULL;
}

enum cmp_op cmp_swap(enum cmp_op op)
{
    switch (op) {
    case CMP_LT:
        return CMP_GT;
    case CMP_LE:
        return CMP_GE;
    case CMP_GT:
        return CMP_LT;
    case CMP_GE:
        return CMP_LE;
    case CMP_NONE:
    case CMP_EQ:
    case CMP_NE:
        break;
    }
    return op;
}

enum cmp_op cmp_negate(enum cmp_op op)
{
    switch (op) {
    case CMP_EQ:
        return CMP_NE;
    case CMP_NE:
        return CMP_EQ;
    case CMP_LT:
        return CMP_GE;
    case CMP_LE:
        return CMP_GT;
    case CMP_GT:
        return CMP_LE;
    case CMP_GE:
        return CMP_LT;
    case CMP_NONE:
        break;
    }
    return op;
}
