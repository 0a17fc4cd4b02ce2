/* Arrays of each other type; see array.h for their bytes, array_in.c for their text. */
#include <ctype.h>
#include <string.h>
#include <strings.h>

#include "base/text.h"
#include "sql/limits_work.h"
#include "sql/types/array_text.h"
#include "sql/types/cast.h"

static bool needs_quotes(struct bytes text)
{
    if (text.len == 0 || (text.len == 4 && strncasecmp((const char *)text.ptr, "null", 4) == 0))
        return true;
    for (size_t i = 0; i < text.len; i++) {
        if (isspace(text.ptr[i]) || memchr("{},\"\\", text.ptr[i], 5) != NULL)
            return true;
    }
    return false;
}

static void put_item(struct bytes text, struct buf *out)
{
    if (!needs_quotes(text)) {
        buf_put(out, text.ptr, text.len);
        return;
    }
    buf_put_u8(out, '"');
    for (size_t i = 0; i < text.len; i++) {
        if (text.ptr[i] == '"' || text.ptr[i] == '\\')
            buf_put_u8(out, '\\');
        buf_put_u8(out, text.ptr[i]);
    }
    buf_put_u8(out, '"');
}

/* [0:2]= where a dimension does not begin at 1. */
static void put_dims(const struct array_shape *s, struct arena *mem, struct buf *out)
{
    bool plain = true;

    for (int i = 0; i < s->n_dims; i++)
        plain &= s->lower[i] == 1;
    for (int i = 0; i < s->n_dims && !plain; i++) {
        const char *dim = arena_printf(mem, "[%d:%d]", s->lower[i], s->lower[i] + s->len[i] - 1);

        buf_put(out, dim, strlen(dim));
    }
    buf_put(out, "=", !plain);
}

static struct bytes array_out(const struct datum *d, const struct func_env *env, struct arena *mem)
{
    const struct arena_mark mark = arena_mark(mem);
    struct array_iter it;
    struct buf out = {0};
    struct datum item;

    array_open(d, &it);
    put_dims(&it.shape, mem, &out);
    for (size_t i = 0; array_next(&it, mem, &item); i++) {
        int begun = array_dims_begun(&it.shape, i);

        buf_put(&out, "}}}}}}", i > 0 ? (size_t)begun : 0);
        buf_put(&out, ",", i > 0);
        buf_put(&out, "{{{{{{", (size_t)begun);
        if (item.null)
            buf_put(&out, "NULL", 4);
        else
            put_item(datum_output(&item, env, mem), &out);
        array_release_items(mem, &mark);
    }
    buf_put(&out, "}}}}}}", (size_t)it.shape.n_dims);
    buf_put(&out, "{}", it.n == 0 ? 2 : 0);
    return buf_finish_bytes(&out, mem);
}

/* Dimensions, whether there are NULLs, the type of the items, length and first subscript of each dimension; the items. */
void array_send(const struct datum *d, const struct func_env *env, struct buf *out)
{
    struct array_iter it;
    struct datum item;
    struct arena mem;
    size_t flags_at = out->len + 4;

    arena_init(&mem, 0);
    array_open(d, &it);
    put_be(out, (uint64_t)it.shape.n_dims, 4);
    put_be(out, 0, 4);
    put_be(out, type_oid(it.item), 4);
    for (int i = 0; i < it.shape.n_dims; i++) {
        put_be(out, (uint32_t)it.shape.len[i], 4);
        put_be(out, (uint32_t)it.shape.lower[i], 4);
    }
    while (array_next(&it, &mem, &item)) {
        size_t at = out->len;

        put_be(out, UINT32_MAX, 4); /* the length; -1 is NULL */
        if (item.null) {
            out->ptr[flags_at + 3] = 1;
            continue;
        }
        datum_send(&item, env, out);
        for (int i = 0; i < 4; i++)
            out->ptr[at + (size_t)i] = (uint8_t)((out->len - at - 4) >> (8 * (3 - i)));
    }
    arena_fini(&mem);
}

static enum status bad_wire(struct err *err, const char *what)
{
    return err_set(err, ST_REJECT, SQLSTATE_INVALID_BINARY_REPRESENTATION, "%s", what);
}

static int32_t get_int32(struct rd *r)
{
    struct bytes b = rd_raw(r, 4);

    return r->bad ? 0 : (int32_t)get_be(b);
}

static enum status receive_shape(struct rd *r, enum sql_type item, struct array_shape *out,
                                 size_t *out_n, struct err *err)
{
    int32_t n_dims = get_int32(r), flags = get_int32(r);
    uint32_t oid = (uint32_t)get_int32(r);

    *out = (struct array_shape){0};
    if (n_dims < 0 || (flags != 0 && flags != 1))
        return bad_wire(err, n_dims < 0 ? "invalid number of dimensions" : "invalid array flags");
    if (n_dims > ARRAY_DIMS_MAX)
        return err_set(err, ST_REJECT, SQLSTATE_PROGRAM_LIMIT_EXCEEDED,
                       "number of array dimensions (%d) exceeds the maximum allowed (%d)", n_dims,
                       ARRAY_DIMS_MAX);
    if (!r->bad && !type_accepts_oid(item, oid))
        return err_set(err, ST_REJECT, SQLSTATE_DATATYPE_MISMATCH,
                       "binary data has array element type %u instead of expected %u (%s)", oid,
                       type_oid(item), type_called(item).s);
    for (int i = 0; i < n_dims; i++) {
        out->len[i] = get_int32(r);
        out->lower[i] = get_int32(r);
    }
    out->n_dims = n_dims;
    return r->bad ? bad_wire(err, "insufficient data left in message")
                  : array_count(out, out_n, err);
}

enum status array_receive(struct bytes wire, const struct func_env *env, struct arena *mem,
                          struct datum *out, struct err *err)
{
    struct rd r = rd_of(wire);
    struct array_shape shape;
    struct buf items = {0};
    struct datum item;
    size_t n;
    enum status st = ST_OK;

    TRY(receive_shape(&r, type_item_of(out->type), &shape, &n, err));
    for (size_t i = 0; i < n && !r.bad; i++) {
        int32_t len = get_int32(&r);
        struct bytes content = len > 0 ? rd_raw(&r, (size_t)len) : bytes_of(r.ptr, 0);

        r.bad |= len < -1;
        if (r.bad)
            break;
        item = datum_null(type_item_of(out->type));
        if (len >= 0)
            TRY(datum_receive(item.type, content, env, mem, &item, err));
        array_put(&items, &item);
    }
    st = r.bad || rd_left(&r) > 0 ? bad_wire(err, "insufficient data left in message")
                                  : array_make(out->type, &shape, &items, NULL, mem, out, err);
out:
    buf_fini(&items);
    return st;
}

/* Item by item, NULLs last; then the shape decides. */
static int array_cmp(const struct datum *a, const struct datum *b)
{
    struct array_iter x, y;
    struct datum p, q;
    struct arena mem;
    int c = 0;

    arena_init(&mem, 0);
    limit_note_work(a->s.len);
    array_open(a, &x);
    array_open(b, &y);
    while (c == 0 && x.at < x.n && y.at < y.n) {
        (void)array_next(&x, &mem, &p);
        (void)array_next(&y, &mem, &q);
        c = p.null || q.null ? p.null - q.null : datum_cmp(&p, &q);
    }
    arena_fini(&mem);
    if (c == 0)
        c = (x.n > y.n) - (x.n < y.n);
    return c != 0 ? c : array_shape_cmp(&x.shape, &y.shape);
}

static uint64_t array_hash(const struct datum *d)
{
    struct array_iter it;
    struct datum item;
    struct arena mem;
    uint64_t h = 1;

    limit_note_work(d->s.len);
    arena_init(&mem, 0);
    array_open(d, &it);
    while (array_next(&it, &mem, &item))
        h = (h ^ datum_hash(&item)) * UINT64_C(0x9e3779b97f4a7c15) + 1;
    arena_fini(&mem);
    return h ^ h >> 32;
}

/* In the order of array_cmp(): a byte before each item, a smaller one behind the last, then the shape. */
static void array_put_key(struct buf *out, const struct datum *d, enum key_dir dir)
{
    struct array_iter it;
    struct buf order = {0};
    struct datum item;
    struct arena mem;

    arena_init(&mem, 0);
    array_open(d, &it);
    while (array_next(&it, &mem, &item)) {
        buf_put_u8(&order, 1);
        if (item.null)
            key_put_null(&order, KEY_ASC);
        else
            type_ops(item.type)->put_key(&order, &item, KEY_ASC);
    }
    buf_put_u8(&order, 0);
    buf_put_u8(&order, (uint8_t)it.shape.n_dims);
    for (int i = 0; i < it.shape.n_dims; i++)
        key_put_int(&order, it.shape.len[i], KEY_ASC);
    for (int i = 0; i < it.shape.n_dims; i++)
        key_put_int(&order, it.shape.lower[i], KEY_ASC);
    key_put_bytes(out, buf_bytes(&order), dir);
    buf_fini(&order);
    arena_fini(&mem);
}

static enum status array_unpack(struct bytes in, struct arena *mem, struct datum *out,
                                struct err *err)
{
    out->s = in;
    return array_check(out->type, in, mem, err);
}

/* varchar(3)[]: of each item. */
static enum status array_typmod(int32_t typmod, enum cast_context context, struct arena *mem,
                                struct datum *value, struct err *err)
{
    struct array_iter it;
    struct buf items = {0};
    struct datum item;
    enum status st = ST_OK;

    array_open(value, &it);
    while (array_next(&it, mem, &item)) {
        TRY(typmod_apply(item.type, typmod, context, mem, &item, err));
        array_put(&items, &item);
    }
    TRY(array_make(value->type, &it.shape, &items, NULL, mem, value, err));
out:
    buf_fini(&items);
    return st;
}

/* `of` as the item's type is called, `class` the type whose keys the items' are. */
#define ARRAY_CLASS(T, of, short, number, class, typmods)                           \
    [TYPE_##T - TYPE_BOOL] = {.info = {TYPE_ARRAY_OF(T), of "[]", number, -1, 'A'}, \
                              .spellings = {"_" short},                             \
                              .form = FORM_BYTES,                                   \
                              .input = array_in,                                    \
                              .output = array_out,                                  \
                              .cmp = array_cmp,                                     \
                              .hash = array_hash,                                   \
                              .key_class = class,                                   \
                              .key_inexact = true,                                  \
                              .put_key = array_put_key,                             \
                              .get_key = key_skip_bytes,                            \
                              .unpack = array_unpack,                               \
                              .typmod_apply = typmods}
#define ARRAY(T, of, short, number, class, typmods) \
    ARRAY_CLASS(T, of, short, number, TYPE_ARRAY_OF(class), typmods)

const struct type_ops type_arrays[] = {
    ARRAY(BOOL, "boolean", "bool", 1000, BOOL, NULL),
    ARRAY(INT2, "smallint", "int2", 1005, INT8, NULL),
    ARRAY(INT4, "integer", "int4", 1007, INT8, NULL),
    ARRAY(INT8, "bigint", "int8", 1016, INT8, NULL),
    ARRAY(FLOAT4, "real", "float4", 1021, FLOAT8, NULL),
    ARRAY(FLOAT8, "double precision", "float8", 1022, FLOAT8, NULL),
    ARRAY(NUMERIC, "numeric", "numeric", 1231, NUMERIC, array_typmod),
    ARRAY(TEXT, "text", "text", 1009, TEXT, NULL),
    ARRAY(VARCHAR, "character varying", "varchar", 1015, TEXT, array_typmod),
    ARRAY(BPCHAR, "character", "bpchar", 1014, BPCHAR, array_typmod),
    ARRAY(BYTEA, "bytea", "bytea", 1001, BYTEA, NULL),
    ARRAY(TIMESTAMPTZ, "timestamp with time zone", "timestamptz", 1185, TIMESTAMPTZ, array_typmod),
    ARRAY(TIMESTAMP, "timestamp without time zone", "timestamp", 1115, TIMESTAMP, array_typmod),
    ARRAY(DATE, "date", "date", 1182, DATE, NULL),
    ARRAY(TIME, "time without time zone", "time", 1183, TIME, array_typmod),
    ARRAY(TIMETZ, "time with time zone", "timetz", 1270, TIMETZ, array_typmod),
    ARRAY(INTERVAL, "interval", "interval", 1187, INTERVAL, array_typmod),
    ARRAY(UUID, "uuid", "uuid", 2951, UUID, NULL),
    ARRAY(BIT, "bit", "bit", 1561, BIT, array_typmod),
    ARRAY(VARBIT, "bit varying", "varbit", 1563, BIT, array_typmod),
    ARRAY_CLASS(JSON, "json", "json", 199, TYPE_UNKNOWN, NULL),
    ARRAY(JSONB, "jsonb", "jsonb", 3807, JSONB, NULL),
    ARRAY_CLASS(JSONPATH, "jsonpath", "jsonpath", 4073, TYPE_UNKNOWN, NULL),
    ARRAY(OID, "oid", "oid", 1028, OID, NULL),
    ARRAY(REGCLASS, "regclass", "regclass", 2210, OID, NULL),
    ARRAY(REGTYPE, "regtype", "regtype", 2211, OID, NULL),
    ARRAY(REGPROC, "regproc", "regproc", 1008, OID, NULL),
    ARRAY(REGPROCEDURE, "regprocedure", "regprocedure", 2207, OID, NULL),
    ARRAY(REGOPER, "regoper", "regoper", 2208, OID, NULL),
    ARRAY(REGOPERATOR, "regoperator", "regoperator", 2209, OID, NULL),
    ARRAY(REGNAMESPACE, "regnamespace", "regnamespace", 4090, OID, NULL),
    ARRAY(REGCOLLATION, "regcollation", "regcollation", 4192, OID, NULL),
    ARRAY(REGROLE, "regrole", "regrole", 4097, OID, NULL),
    ARRAY(NAME, "name", "name", 1003, NAME, NULL),
    ARRAY(CHAR, "\"char\"", "char", 1002, CHAR, NULL),
    ARRAY(INT2VECTOR, "int2vector", "int2vector", 1006, INT2VECTOR, NULL),
    ARRAY(OIDVECTOR, "oidvector", "oidvector", 1013, OIDVECTOR, NULL),
    ARRAY(RECORD, "record", "record", 2287, RECORD, NULL),
    ARRAY(ENUM, "anyenum", "anyenum", 0, ENUM, NULL),
    ARRAY(LSN, "pg_lsn", "pg_lsn", 3221, LSN, NULL),
    ARRAY(TID, "tid", "tid", 1010, TID, NULL),
    ARRAY(REFCURSOR, "refcursor", "refcursor", 2201, REFCURSOR, NULL),
    ARRAY(CIDR, "cidr", "cidr", 651, INET, NULL),
    ARRAY(INET, "inet", "inet", 1041, INET, NULL),
    ARRAY(MACADDR, "macaddr", "macaddr", 1040, MACADDR, NULL),
    ARRAY(MACADDR8, "macaddr8", "macaddr8", 775, MACADDR8, NULL),
    ARRAY(INT4RANGE, "int4range", "int4range", 3905, INT4RANGE, NULL),
    ARRAY(INT8RANGE, "int8range", "int8range", 3927, INT8RANGE, NULL),
    ARRAY(NUMRANGE, "numrange", "numrange", 3907, NUMRANGE, NULL),
    ARRAY(TSRANGE, "tsrange", "tsrange", 3909, TSRANGE, NULL),
    ARRAY(TSTZRANGE, "tstzrange", "tstzrange", 3911, TSTZRANGE, NULL),
    ARRAY(DATERANGE, "daterange", "daterange", 3913, DATERANGE, NULL),
    ARRAY(CITEXT, "citext", "citext", 12961, CITEXT, NULL),
    ARRAY(TSVECTOR, "tsvector", "tsvector", 3643, TSVECTOR, NULL),
    ARRAY(TSQUERY, "tsquery", "tsquery", 3645, TSQUERY, NULL),
    ARRAY(REGCONFIG, "regconfig", "regconfig", 3735, OID, NULL),
    ARRAY(XID, "xid", "xid", 1011, OID, NULL),
    ARRAY(INT4MULTIRANGE, "int4multirange", "int4multirange", 6150, INT4MULTIRANGE, NULL),
    ARRAY(INT8MULTIRANGE, "int8multirange", "int8multirange", 6157, INT8MULTIRANGE, NULL),
    ARRAY(NUMMULTIRANGE, "nummultirange", "nummultirange", 6151, NUMMULTIRANGE, NULL),
    ARRAY(TSMULTIRANGE, "tsmultirange", "tsmultirange", 6152, TSMULTIRANGE, NULL),
    ARRAY(TSTZMULTIRANGE, "tstzmultirange", "tstzmultirange", 6153, TSTZMULTIRANGE, NULL),
    ARRAY(DATEMULTIRANGE, "datemultirange", "datemultirange", 6155, DATEMULTIRANGE, NULL),
    ARRAY(HSTORE, "hstore", "hstore", 12965, HSTORE, NULL),
};
