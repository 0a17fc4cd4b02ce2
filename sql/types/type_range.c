/* The range types: canonical and binary forms, order and keys. */
#include "base/check.h"
#include "sql/types/array.h"
#include "sql/types/range.h"
#include "sql/types/timestamp.h"

/* On the wire and on disk. */
enum { EMPTY = 1, LOWER_INCLUSIVE = 2, UPPER_INCLUSIVE = 4, NO_LOWER = 8, NO_UPPER = 16 };

enum sql_type range_subtype(enum sql_type type)
{
    static const enum sql_type subtypes[] = {
        [TYPE_INT4RANGE] = TYPE_INT4,        [TYPE_INT8RANGE] = TYPE_INT8,
        [TYPE_NUMRANGE] = TYPE_NUMERIC,      [TYPE_TSRANGE] = TYPE_TIMESTAMP,
        [TYPE_TSTZRANGE] = TYPE_TIMESTAMPTZ, [TYPE_DATERANGE] = TYPE_DATE};

    ASSERT(type_is_range(type));
    return subtypes[type];
}

bool range_is_discrete(enum sql_type type)
{
    return type == TYPE_INT4RANGE || type == TYPE_INT8RANGE || type == TYPE_DATERANGE;
}

struct range range_unbounded(enum sql_type type)
{
    struct datum none = datum_null(range_subtype(type));

    return (struct range){.lower = {.value = none}, .upper = {.value = none, .upper = true}};
}

static uint8_t flags_of(const struct range *r)
{
    return r->empty
               ? EMPTY
               : (r->lower.inclusive ? LOWER_INCLUSIVE : 0) |
                     (r->upper.inclusive ? UPPER_INCLUSIVE : 0) |
                     (r->lower.value.null ? NO_LOWER : 0) | (r->upper.value.null ? NO_UPPER : 0);
}

/* The values of the bounds that are not NULL remain to be read. */
static struct range from_flags(enum sql_type type, uint8_t flags)
{
    struct range r = range_unbounded(type);

    r.empty = (flags & EMPTY) != 0;
    r.lower.inclusive = (flags & LOWER_INCLUSIVE) != 0;
    r.upper.inclusive = (flags & UPPER_INCLUSIVE) != 0;
    r.lower.value.null = (flags & (EMPTY | NO_LOWER)) != 0;
    r.upper.value.null = (flags & (EMPTY | NO_UPPER)) != 0;
    return r;
}

static bool decode(enum sql_type type, struct bytes in, struct arena *mem, struct range *out)
{
    struct rd r = rd_of(in);
    uint8_t flags = rd_u8(&r);

    *out = from_flags(type, flags);
    return (out->lower.value.null || array_take(&r, mem, &out->lower.value)) &&
           (out->upper.value.null || array_take(&r, mem, &out->upper.value)) && !r.bad &&
           rd_left(&r) == 0 && flags == flags_of(out);
}

struct range range_of(const struct datum *d, struct arena *mem)
{
    struct range r;
    bool valid = decode(d->type, d->s, mem, &r);

    ASSERT(valid); /* see range_unpack() */
    return r;
}

static enum status range_unpack(struct bytes in, struct arena *mem, struct datum *out,
                                struct err *err)
{
    struct range r;

    if (!decode(out->type, in, mem, &r))
        return err_set(err, ST_REJECT, SQLSTATE_DATA_CORRUPTED, "a range is damaged");
    out->s = in;
    return ST_OK;
}

/* -1 or 1 for a missing bound, which lies beyond all values; 0 otherwise. */
static int infinity_of(const struct range_bound *b)
{
    return !b->value.null ? 0 : b->upper ? 1 : -1;
}

/* An exclusive bound lies just inside of its value. */
static int offset_of(const struct range_bound *b)
{
    return b->inclusive ? 0 : b->upper ? -1 : 1;
}

int range_bound_cmp(const struct range_bound *a, const struct range_bound *b)
{
    int c;

    if (a->value.null || b->value.null)
        return infinity_of(a) - infinity_of(b);
    c = datum_cmp(&a->value, &b->value);
    return c != 0 ? c : offset_of(a) - offset_of(b);
}

/* Makes a discrete lower bound inclusive, and an upper one exclusive. */
static enum status make_canonical(struct range_bound *b, struct err *err)
{
    struct datum *v = &b->value;

    if (v->null || b->inclusive != b->upper ||
        (v->type == TYPE_DATE && (v->i == TIMESTAMP_INFINITY || v->i == TIMESTAMP_NEG_INFINITY)))
        return ST_OK;
    if (v->type == TYPE_DATE && !date_ok(v->i + 1))
        return err_set(err, ST_REJECT, SQLSTATE_DATETIME_FIELD_OVERFLOW, "date out of range");
    if (v->type != TYPE_DATE && v->i == (v->type == TYPE_INT4 ? INT32_MAX : INT64_MAX))
        return err_set(err, ST_REJECT, SQLSTATE_NUMERIC_VALUE_OUT_OF_RANGE, "%s out of range",
                       type_info(v->type)->name);
    v->i++;
    b->inclusive = !b->inclusive;
    return ST_OK;
}

enum status range_make(enum sql_type type, struct range r, struct arena *mem, struct datum *out,
                       struct err *err)
{
    bool bounded = !r.empty && !r.lower.value.null && !r.upper.value.null;
    struct buf code = {0};
    enum status st = ST_OK;

    if (bounded && datum_cmp(&r.lower.value, &r.upper.value) > 0)
        return err_set(err, ST_REJECT, SQLSTATE_DATA_EXCEPTION,
                       "range lower bound must be less than or equal to range upper bound");
    r.lower.inclusive &= !r.lower.value.null;
    r.upper.inclusive &= !r.upper.value.null;
    r.empty |= range_bound_cmp(&r.lower, &r.upper) > 0;
    if (!r.empty && range_is_discrete(type)) {
        TRY(make_canonical(&r.lower, err));
        TRY(make_canonical(&r.upper, err));
        r.empty = range_bound_cmp(&r.lower, &r.upper) > 0;
    }
    buf_put_u8(&code, flags_of(&r));
    if (!r.empty && !r.lower.value.null)
        array_put(&code, &r.lower.value);
    if (!r.empty && !r.upper.value.null)
        array_put(&code, &r.upper.value);
    *out = (struct datum){.type = type, .s = arena_copy(mem, buf_bytes(&code))};
out:
    buf_fini(&code);
    return st;
}

static void send_bound(const struct datum *value, struct buf *out)
{
    struct buf wire = {0};

    if (value->null)
        return;
    datum_to_binary(value, &wire);
    put_be(out, wire.len, 4);
    buf_put(out, wire.ptr, wire.len);
    buf_fini(&wire);
}

static void range_send(const struct datum *d, struct buf *out)
{
    struct arena mem;
    struct range r;

    arena_init(&mem, 0);
    r = range_of(d, &mem);
    buf_put_u8(out, flags_of(&r));
    send_bound(&r.lower.value, out);
    send_bound(&r.upper.value, out);
    arena_fini(&mem);
}

static enum status receive_bound(struct rd *r, struct arena *mem, struct datum *io, struct err *err)
{
    struct bytes wire;

    if (io->null)
        return ST_OK;
    wire = rd_raw(r, get_be(rd_raw(r, 4)));
    return r->bad ? ST_OK : datum_from_binary(io->type, wire, mem, io, err);
}

static enum status range_receive(struct bytes wire, struct arena *mem, struct datum *out,
                                 struct err *err)
{
    struct rd in = rd_of(wire);
    struct range r = from_flags(out->type, rd_u8(&in));
    enum status st;

    TRY(receive_bound(&in, mem, &r.lower.value, err));
    TRY(receive_bound(&in, mem, &r.upper.value, err));
    if (in.bad || rd_left(&in) > 0)
        return err_set(err, ST_REJECT, SQLSTATE_INVALID_BINARY_REPRESENTATION,
                       "incorrect binary data format: %zu bytes for type %s", wire.len,
                       type_info(out->type)->name);
    st = range_make(out->type, r, mem, out, err);
out:
    return st;
}

/* The empty range comes first; the others go by their lower bounds, then their upper ones. */
static int range_cmp(const struct datum *a, const struct datum *b)
{
    struct arena mem;
    struct range x, y;
    int c;

    arena_init(&mem, 0);
    x = range_of(a, &mem);
    y = range_of(b, &mem);
    c = x.empty || y.empty ? y.empty - x.empty : range_bound_cmp(&x.lower, &y.lower);
    if (c == 0)
        c = range_bound_cmp(&x.upper, &y.upper);
    arena_fini(&mem);
    return (c > 0) - (c < 0);
}

static uint64_t range_hash(const struct datum *d)
{
    struct arena mem;
    struct range r;
    uint64_t h;

    arena_init(&mem, 0);
    r = range_of(d, &mem);
    h = datum_hash(&r.lower.value) * UINT64_C(0x9e3779b97f4a7c15) + datum_hash(&r.upper.value);
    arena_fini(&mem);
    return h + flags_of(&r);
}

void range_put_bound_key(struct buf *out, const struct range_bound *b)
{
    buf_put_u8(out, (uint8_t)(2 + infinity_of(b)));
    if (b->value.null)
        return;
    type_ops(b->value.type)->put_key(out, &b->value, KEY_ASC);
    buf_put_u8(out, (uint8_t)(2 + offset_of(b)));
}

static void range_put_key(struct buf *out, const struct datum *d, enum key_dir dir)
{
    struct buf order = {0};
    struct arena mem;
    struct range r;

    arena_init(&mem, 0);
    r = range_of(d, &mem);
    if (!r.empty) {
        range_put_bound_key(&order, &r.lower);
        range_put_bound_key(&order, &r.upper);
    }
    key_put_bytes(out, buf_bytes(&order), dir);
    buf_fini(&order);
    arena_fini(&mem);
}

#define RANGE(type, name, oid)                                                                  \
    {                                                                                           \
        .info = {type, name, oid, -1, 'R'}, .form = FORM_BYTES, .input = range_in,              \
        .output = range_out, .send = range_send, .receive = range_receive, .cmp = range_cmp,    \
        .hash = range_hash, .key_class = (type), .key_inexact = true, .put_key = range_put_key, \
        .get_key = key_skip_bytes, .unpack = range_unpack                                       \
    }

const struct type_ops type_int4range = RANGE(TYPE_INT4RANGE, "int4range", 3904);
const struct type_ops type_int8range = RANGE(TYPE_INT8RANGE, "int8range", 3926);
const struct type_ops type_numrange = RANGE(TYPE_NUMRANGE, "numrange", 3906);
const struct type_ops type_tsrange = RANGE(TYPE_TSRANGE, "tsrange", 3908);
const struct type_ops type_tstzrange = RANGE(TYPE_TSTZRANGE, "tstzrange", 3910);
const struct type_ops type_daterange = RANGE(TYPE_DATERANGE, "daterange", 3912);
