/* The helper functions of information_schema, which drivers call with a type's oid and typmod. */
#include "sql/func/func_info.h"

#include "sql/func/func_int.h"
#include "sql/types/record.h"
#include "sql/types/type_name.h"
#include "sql/types/type_ops.h"

enum {
    NONE = INT32_MIN,
    CHARACTER_BYTES_MAX = 4,
    VALUE_BYTES_MAX = 1 << 30,
    ANY_PRECISION = 0xffff
};

static int64_t max_length(enum sql_type t, int32_t typmod)
{
    if (typmod < 0)
        return NONE;
    return t == TYPE_VARCHAR || t == TYPE_BPCHAR ? typmod - TYPMOD_HEADER
           : t == TYPE_BIT || t == TYPE_VARBIT   ? typmod
                                                 : NONE;
}

static int64_t octet_length(enum sql_type t, int32_t typmod)
{
    if (t != TYPE_TEXT && t != TYPE_VARCHAR && t != TYPE_BPCHAR)
        return NONE;
    return typmod < 0 || t == TYPE_TEXT ? VALUE_BYTES_MAX
                                        : max_length(t, typmod) * CHARACTER_BYTES_MAX;
}

static bool is_integer(enum sql_type t)
{
    return t == TYPE_INT2 || t == TYPE_INT4 || t == TYPE_INT8;
}

static int64_t precision(enum sql_type t, int32_t typmod)
{
    if (t == TYPE_NUMERIC)
        return typmod < 0 ? NONE : type_numeric_precision(typmod);
    return is_integer(t)      ? 8 * type_info(t)->wire_len
           : t == TYPE_FLOAT4 ? 24
           : t == TYPE_FLOAT8 ? 53
                              : NONE;
}

static int64_t radix(enum sql_type t, int32_t typmod)
{
    return t == TYPE_NUMERIC ? 10 : precision(t, typmod) != NONE ? 2 : NONE;
}

static int64_t scale(enum sql_type t, int32_t typmod)
{
    return is_integer(t) ? 0 : t == TYPE_NUMERIC && typmod >= 0 ? type_numeric_scale(typmod) : NONE;
}

static int64_t time_precision(enum sql_type t, int32_t typmod)
{
    if (t == TYPE_DATE)
        return 0;
    if (t != TYPE_INTERVAL && type_info(t)->category != 'D')
        return NONE;
    return typmod < 0 || (typmod & ANY_PRECISION) == ANY_PRECISION ? 6 : typmod & ANY_PRECISION;
}

static struct datum measure(int64_t v)
{
    return v == NONE || v > INT32_MAX ? datum_null(TYPE_INT4)
                                      : (struct datum){.type = TYPE_INT4, .i = v};
}

#define OF_TYPE(fn)                                                               \
    static enum status call_##fn(FUNC_ARGS)                                       \
    {                                                                             \
        FUNC_UNUSED;                                                              \
        *out = measure(fn(type_by_oid((uint32_t)args[0].i), (int32_t)args[1].i)); \
        return ST_OK;                                                             \
    }
OF_TYPE(max_length)
OF_TYPE(octet_length)
OF_TYPE(precision)
OF_TYPE(radix)
OF_TYPE(scale)
OF_TYPE(time_precision)

/* The fields of an interval type in capitals, such as DAY TO SECOND(3). */
static struct datum interval_fields(enum sql_type t, int32_t typmod, struct arena *mem)
{
    const char *name = t == TYPE_INTERVAL ? type_name_format(t, typmod, mem) : "";
    char *fields = strchr(name, ' ') != NULL ? arena_strdup(mem, strchr(name, ' ') + 1) : NULL;

    for (char *c = fields; c != NULL && *c != '\0'; c++)
        *c = *c >= 'a' && *c <= 'z' ? (char)(*c - 'a' + 'A') : *c;
    return func_text(fields);
}

static enum status interval_type(FUNC_ARGS)
{
    FUNC_UNUSED;
    *out = interval_fields(type_by_oid((uint32_t)args[0].i), (int32_t)args[1].i, mem);
    return ST_OK;
}

void info_put_length(struct datum cells[static 2], enum sql_type t, int32_t typmod)
{
    cells[0] = measure(max_length(t, typmod));
    cells[1] = measure(octet_length(t, typmod));
}

void info_put_precision(struct datum cells[static 5], enum sql_type t, int32_t typmod,
                        struct arena *mem)
{
    cells[0] = measure(precision(t, typmod));
    cells[1] = measure(radix(t, typmod));
    cells[2] = measure(scale(t, typmod));
    cells[3] = measure(time_precision(t, typmod));
    cells[4] = interval_fields(t, typmod, mem);
    cells[4].type = TYPE_VARCHAR;
}

static struct datum field(const struct datum *row, const char *name, enum sql_type type,
                          struct arena *mem)
{
    struct record_iter it;
    struct record_field f;

    for (record_open(row, &it); record_next(&it, mem, &f);) {
        if (f.value.type == type && bytes_eq(f.name, bytes_str(name)))
            return f.value;
    }
    return datum_null(type);
}

/* The arguments are a row of pg_attribute and that of its type. A domain gives way to its base. */
static struct datum below_domain(const struct datum *args, const char *of_attribute,
                                 const char *of_domain, enum sql_type type, struct arena *mem)
{
    struct datum kind = field(&args[1], "typtype", TYPE_CHAR, mem);

    return !kind.null && bytes_eq(kind.s, bytes_str("d"))
               ? field(&args[1], of_domain, type, mem)
               : field(&args[0], of_attribute, type, mem);
}

static enum status true_type(FUNC_ARGS)
{
    FUNC_UNUSED;
    *out = below_domain(args, "atttypid", "typbasetype", TYPE_OID, mem);
    return ST_OK;
}

static enum status true_typmod(FUNC_ARGS)
{
    FUNC_UNUSED;
    *out = below_domain(args, "atttypmod", "typtypmod", TYPE_INT4, mem);
    return ST_OK;
}

static const struct func table[] = {
    FUNC_BINARY("_pg_char_max_length", OID, INT4, INT4, call_max_length),
    FUNC_BINARY("_pg_char_octet_length", OID, INT4, INT4, call_octet_length),
    FUNC_BINARY("_pg_numeric_precision", OID, INT4, INT4, call_precision),
    FUNC_BINARY("_pg_numeric_precision_radix", OID, INT4, INT4, call_radix),
    FUNC_BINARY("_pg_numeric_scale", OID, INT4, INT4, call_scale),
    FUNC_BINARY("_pg_datetime_precision", OID, INT4, INT4, call_time_precision),
    FUNC_BINARY("_pg_interval_type", OID, INT4, TEXT, interval_type),
    FUNC_BINARY("_pg_truetypid", RECORD, RECORD, OID, true_type),
    FUNC_BINARY("_pg_truetypmod", RECORD, RECORD, INT4, true_typmod),
};

const struct func_table func_info_table = {table, sizeof table / sizeof table[0]};
