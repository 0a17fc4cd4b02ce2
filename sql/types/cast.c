#include "sql/types/cast.h"

#include <math.h>

#include "base/check.h"
#include "base/memory_guard.h"
#include "sql/limits.h"
#include "sql/reject.h"
#include "sql/types/array.h"
#include "sql/types/bits.h"
#include "sql/types/cast_int.h"
#include "sql/types/hstore.h"
#include "sql/types/inet.h"
#include "sql/types/multirange.h"
#include "sql/types/numeric.h"

static enum status range_error(enum sql_type t, struct err *err)
{
    return err_set(err, ST_REJECT, SQLSTATE_NUMERIC_VALUE_OUT_OF_RANGE, "%s out of range",
                   type_info(t)->name);
}

static enum status to_int(CAST_ARGS)
{
    int64_t max = INT64_MAX >> (64 - 8 * type_info(out->type)->wire_len);
    double v;

    CAST_UNUSED;
    if (in->type == TYPE_NUMERIC)
        return numeric_to_int(in->n, type_info(out->type)->name, -max - 1, max, &out->i, err);
    if (in->type == TYPE_FLOAT4 || in->type == TYPE_FLOAT8) {
        v = rint(in->d); /* half to even, as PostgreSQL's */
        if (isnan(v) || v < -(double)max - 1 || v >= (double)max + 1)
            return range_error(out->type, err);
        out->i = (int64_t)v;
        return ST_OK;
    }
    if (in->i < -max - 1 || in->i > max)
        return range_error(out->type, err);
    out->i = in->i;
    return ST_OK;
}

static enum status bool_to_int(CAST_ARGS)
{
    CAST_UNUSED;
    out->i = in->b;
    return ST_OK;
}

static enum status to_bool(CAST_ARGS)
{
    CAST_UNUSED;
    out->b = in->i != 0;
    return ST_OK;
}

/* A negative integer stands for the number with the same bits. */
static enum status to_oid(CAST_ARGS)
{
    CAST_UNUSED;
    if (in->type == TYPE_INT8 && (in->i < 0 || in->i > UINT32_MAX))
        return err_set(err, ST_REJECT, SQLSTATE_NUMERIC_VALUE_OUT_OF_RANGE, "OID out of range");
    out->i = (uint32_t)in->i;
    return ST_OK;
}

static enum status oid_to_int4(CAST_ARGS)
{
    CAST_UNUSED;
    out->i = (int32_t)(uint32_t)in->i;
    return ST_OK;
}

static enum status char_to_int(CAST_ARGS)
{
    CAST_UNUSED;
    out->i = in->s.len > 0 ? (int8_t)in->s.ptr[0] : 0;
    return ST_OK;
}

static enum status int_to_char(CAST_ARGS)
{
    uint8_t c = (uint8_t)in->i;

    if (in->i < INT8_MIN || in->i > INT8_MAX)
        return err_set(err, ST_REJECT, SQLSTATE_NUMERIC_VALUE_OUT_OF_RANGE,
                       "\"char\" out of range");
    (void)env;
    out->s = arena_copy(mem, bytes_of(&c, c != 0));
    return ST_OK;
}

/* Its bits are those of the number, the sign's included if there are so many. */
static enum status bits_to_int(CAST_ARGS)
{
    size_t n = bits_count(in->s), most = 8 * (size_t)type_info(out->type)->wire_len;
    uint64_t v = 0;

    CAST_UNUSED;
    if (n > most)
        return range_error(out->type, err);
    for (size_t i = 0; i < n; i++)
        v = v << 1 | (in->s.ptr[i / 8] >> (7 - i % 8) & 1);
    out->i = out->type == TYPE_INT4 ? (int32_t)v : (int64_t)v;
    return ST_OK;
}

static enum status to_float8(CAST_ARGS)
{
    CAST_UNUSED;
    if (in->type == TYPE_NUMERIC)
        return numeric_to_double(in->n, &out->d, err);
    out->d = type_ops(in->type)->form == FORM_DOUBLE ? in->d : (double)in->i;
    return ST_OK;
}

static enum status to_float4(CAST_ARGS)
{
    double v;
    float f;
    enum status st = ST_OK;

    if (in->type == TYPE_NUMERIC) {
        TRY(numeric_to_single(in->n, &v, err));
    } else {
        TRY(to_float8(env, in, mem, out, err));
        v = out->d;
    }
    f = (float)v;
    if (isinf(f) && !isinf(v))
        return err_set(err, ST_REJECT, SQLSTATE_NUMERIC_VALUE_OUT_OF_RANGE,
                       "value out of range: overflow");
    if (f == 0 && v != 0)
        return err_set(err, ST_REJECT, SQLSTATE_NUMERIC_VALUE_OUT_OF_RANGE,
                       "value out of range: underflow");
    out->d = (double)f;
out:
    return st;
}

static enum status to_numeric(CAST_ARGS)
{
    CAST_UNUSED;
    if (in->type == TYPE_FLOAT4 || in->type == TYPE_FLOAT8)
        return numeric_from_double(in->d, in->type == TYPE_FLOAT4 ? 6 : 15, mem, &out->n, err);
    out->n = numeric_from_int(in->i, mem);
    return ST_OK;
}

struct bytes datum_as_text(const struct datum *d, const struct func_env *env, struct arena *mem)
{
    struct inet address;

    if (d->type == TYPE_BOOL)
        return bytes_str(d->b ? "true" : "false");
    if (d->type != TYPE_INET)
        return datum_output(d, env, mem);
    address = inet_of(d);
    return inet_text(&address, INET_FULL, mem);
}

static enum status to_text(CAST_ARGS)
{
    CAST_UNUSED;
    out->s = datum_as_text(in, env, mem);
    if (in->type == TYPE_BPCHAR)
        while (out->s.len > 0 && out->s.ptr[out->s.len - 1] == ' ')
            out->s.len--;
    return ST_OK;
}

/* The input function cuts a text that is too long for a name. */
static enum status to_name(CAST_ARGS)
{
    return datum_input(TYPE_NAME, datum_output(in, env, mem), env, mem, out, err);
}

static enum status from_text(CAST_ARGS)
{
    return datum_input(out->type, in->s, env, mem, out, err);
}

static enum status cast_items(CAST_ARGS)
{
    const struct cast *c =
        cast_find(type_item_of(in->type), type_item_of(out->type), CAST_EXPLICIT);
    struct array_iter it;
    struct buf items = {0};
    struct datum item;
    uint64_t work = 0;
    enum status st = ST_OK;

    array_open(in, &it);
    while (array_next(&it, mem, &item)) {
        TRY(cast_run_to(type_item_of(out->type), c, env, &item, mem, &item, err));
        array_put(&items, &item);
        if (env != NULL)
            TRY(limit_work(env, &work, sizeof item, err));
    }
    TRY(array_make(out->type, &it.shape, &items, env, mem, out, err));
out:
    buf_fini(&items);
    return st;
}

struct entry {
    struct cast cast;
    enum cast_context least;
};

#define ONE(from, to, least, immutable, relabel, fn) \
    [from][to] = {{from, to, relabel, immutable, fn}, CAST_##least}
/* What casts a value casts arrays of such values, too. */
#define ENTRY(from, to, least, immutable, relabel, fn)          \
    ONE(TYPE_##from, TYPE_##to, least, immutable, relabel, fn), \
        ONE(TYPE_ARRAY_OF(from), TYPE_ARRAY_OF(to), least, immutable, relabel, cast_items)
#define CAST(from, to, least, fn)   ENTRY(from, to, least, true, false, fn)
#define STABLE(from, to, least, fn) ENTRY(from, to, least, false, false, fn)
#define RELABEL_TO(from, to, least) ENTRY(from, to, least, true, true, NULL)
#define RELABEL(from, to)           RELABEL_TO(from, to, IMPLICIT)
/* From and to text, through the input and output functions; untyped literals implicitly. Not immutable: it depends on the
 * session's zone, or on the clock ('now'). */
#define TEXT_FORM(t, immutable) \
    TYPE_FORM(t, immutable), TO_TEXT(t, immutable), FROM_TEXT(t, immutable)
#define TYPE_FORM(t, immutable)                                                        \
    RELABEL(t, t), ONE(TYPE_UNKNOWN, TYPE_##t, IMPLICIT, immutable, false, from_text), \
        ARRAY_TEXT(t, immutable)
#define TO_TEXT(t, immutable)                                     \
    ENTRY(t, TEXT, ASSIGNMENT, immutable, false, to_text),        \
        ENTRY(t, VARCHAR, ASSIGNMENT, immutable, false, to_text), \
        ENTRY(t, CITEXT, ASSIGNMENT, immutable, false, to_text),  \
        ENTRY(t, NAME, ASSIGNMENT, immutable, false, to_name),    \
        ENTRY(t, BPCHAR, ASSIGNMENT, immutable, false, to_text)
#define FROM_TEXT(t, immutable)                                   \
    ENTRY(TEXT, t, EXPLICIT, immutable, false, from_text),        \
        ENTRY(VARCHAR, t, EXPLICIT, immutable, false, from_text), \
        ENTRY(CITEXT, t, EXPLICIT, immutable, false, from_text),  \
        ENTRY(NAME, t, EXPLICIT, immutable, false, from_text),    \
        ENTRY(BPCHAR, t, EXPLICIT, immutable, false, from_text)
#define ARRAY_TEXT(t, immutable)                                                    \
    ONE(TYPE_ARRAY_OF(t), TYPE_TEXT, ASSIGNMENT, immutable, false, to_text),        \
        ONE(TYPE_ARRAY_OF(t), TYPE_VARCHAR, ASSIGNMENT, immutable, false, to_text), \
        ONE(TYPE_ARRAY_OF(t), TYPE_BPCHAR, ASSIGNMENT, immutable, false, to_text),  \
        ONE(TYPE_ARRAY_OF(t), TYPE_NAME, ASSIGNMENT, immutable, false, to_name),    \
        ONE(TYPE_UNKNOWN, TYPE_ARRAY_OF(t), IMPLICIT, immutable, false, from_text), \
        ONE(TYPE_NAME, TYPE_ARRAY_OF(t), EXPLICIT, immutable, false, from_text),    \
        ONE(TYPE_TEXT, TYPE_ARRAY_OF(t), EXPLICIT, immutable, false, from_text),    \
        ONE(TYPE_VARCHAR, TYPE_ARRAY_OF(t), EXPLICIT, immutable, false, from_text), \
        ONE(TYPE_BPCHAR, TYPE_ARRAY_OF(t), EXPLICIT, immutable, false, from_text)
/* regclass and its like are oids, which a session shows by their names. */
#define OID_ALIAS(t)                                                             \
    TYPE_FORM(t, false), TO_TEXT(t, false), RELABEL(t, OID), RELABEL(OID, t),    \
        CAST(INT2, t, IMPLICIT, to_oid), CAST(INT4, t, IMPLICIT, to_oid),        \
        CAST(INT8, t, IMPLICIT, to_oid), CAST(t, INT4, ASSIGNMENT, oid_to_int4), \
        RELABEL_TO(t, INT8, ASSIGNMENT)
#define RELABEL_UNKNOWN(to) ONE(TYPE_UNKNOWN, TYPE_##to, IMPLICIT, true, true, NULL)

/* PostgreSQL's pg_cast for our types: [from][to]. */
static const struct entry casts[TYPE_COUNT][TYPE_COUNT] = {
    TEXT_FORM(BOOL, true),
    TEXT_FORM(INT2, true),
    TEXT_FORM(INT4, true),
    TEXT_FORM(INT8, true),
    TEXT_FORM(FLOAT4, true),
    TEXT_FORM(FLOAT8, true),
    TEXT_FORM(NUMERIC, true),
    TEXT_FORM(BYTEA, true),
    TEXT_FORM(TIMESTAMPTZ, false),
    TEXT_FORM(TIMESTAMP, false),
    TEXT_FORM(DATE, false),
    TEXT_FORM(TIME, false),
    TEXT_FORM(TIMETZ, false),
    TEXT_FORM(INTERVAL, false),
    TEXT_FORM(UUID, true),
    TEXT_FORM(LSN, true),
    TEXT_FORM(TID, true),
    TEXT_FORM(CIDR, true),
    TEXT_FORM(INET, true),
    TEXT_FORM(MACADDR, true),
    TEXT_FORM(MACADDR8, true),
    TEXT_FORM(INT4RANGE, true),
    TEXT_FORM(INT8RANGE, true),
    TEXT_FORM(NUMRANGE, true),
    TEXT_FORM(TSRANGE, false),
    TEXT_FORM(TSTZRANGE, false),
    TEXT_FORM(DATERANGE, false),
    TEXT_FORM(INT4MULTIRANGE, true),
    TEXT_FORM(INT8MULTIRANGE, true),
    TEXT_FORM(NUMMULTIRANGE, true),
    TEXT_FORM(TSMULTIRANGE, false),
    TEXT_FORM(TSTZMULTIRANGE, false),
    TEXT_FORM(DATEMULTIRANGE, false),
    CAST(INT4RANGE, INT4MULTIRANGE, EXPLICIT, cast_to_multirange),
    CAST(INT8RANGE, INT8MULTIRANGE, EXPLICIT, cast_to_multirange),
    CAST(NUMRANGE, NUMMULTIRANGE, EXPLICIT, cast_to_multirange),
    CAST(TSRANGE, TSMULTIRANGE, EXPLICIT, cast_to_multirange),
    CAST(TSTZRANGE, TSTZMULTIRANGE, EXPLICIT, cast_to_multirange),
    CAST(DATERANGE, DATEMULTIRANGE, EXPLICIT, cast_to_multirange),
    TEXT_FORM(HSTORE, true),
    ONE(TYPE_ARRAY_OF(TEXT), TYPE_HSTORE, EXPLICIT, true, false, cast_to_hstore),
    CAST(HSTORE, JSON, EXPLICIT, cast_hstore_to_json),
    CAST(HSTORE, JSONB, EXPLICIT, cast_hstore_to_json),
    RELABEL(CIDR, INET),
    CAST(INET, CIDR, ASSIGNMENT, cast_inet_to_cidr),
    CAST(MACADDR, MACADDR8, IMPLICIT, cast_to_macaddr8),
    CAST(MACADDR8, MACADDR, IMPLICIT, cast_to_macaddr),
    /* None of these is a relabelling, because that would promise the same order. */
    TYPE_FORM(CITEXT, true),
    CAST(CITEXT, TEXT, IMPLICIT, to_text),
    CAST(CITEXT, VARCHAR, IMPLICIT, to_text),
    CAST(CITEXT, BPCHAR, ASSIGNMENT, to_text),
    CAST(TEXT, CITEXT, ASSIGNMENT, to_text),
    CAST(VARCHAR, CITEXT, ASSIGNMENT, to_text),
    CAST(BPCHAR, CITEXT, ASSIGNMENT, to_text),
    CAST(NAME, CITEXT, ASSIGNMENT, to_text),
    CAST(CITEXT, NAME, ASSIGNMENT, to_name),
    TEXT_FORM(JSON, true),
    TEXT_FORM(JSONB, true),
    TEXT_FORM(JSONPATH, true),
    TEXT_FORM(ENUM, false),
    TEXT_FORM(RECORD, false),
    TEXT_FORM(BIT, true),
    TEXT_FORM(VARBIT, true),
    RELABEL(BIT, VARBIT),
    RELABEL(VARBIT, BIT),
    CAST(BIT, INT4, EXPLICIT, bits_to_int),
    CAST(BIT, INT8, EXPLICIT, bits_to_int),
    CAST(JSON, JSONB, ASSIGNMENT, from_text),
    RELABEL_TO(JSONB, JSON, ASSIGNMENT),
    CAST(JSONB, BOOL, EXPLICIT, cast_from_jsonb),
    CAST(JSONB, INT2, EXPLICIT, cast_from_jsonb),
    CAST(JSONB, INT4, EXPLICIT, cast_from_jsonb),
    CAST(JSONB, INT8, EXPLICIT, cast_from_jsonb),
    CAST(JSONB, FLOAT4, EXPLICIT, cast_from_jsonb),
    CAST(JSONB, FLOAT8, EXPLICIT, cast_from_jsonb),
    CAST(JSONB, NUMERIC, EXPLICIT, cast_from_jsonb),
    CAST(INT2, INT4, IMPLICIT, to_int),
    CAST(INT2, INT8, IMPLICIT, to_int),
    CAST(INT2, FLOAT4, IMPLICIT, to_float4),
    CAST(INT2, FLOAT8, IMPLICIT, to_float8),
    CAST(INT2, NUMERIC, IMPLICIT, to_numeric),
    CAST(INT4, INT2, ASSIGNMENT, to_int),
    CAST(INT4, INT8, IMPLICIT, to_int),
    CAST(INT4, FLOAT4, IMPLICIT, to_float4),
    CAST(INT4, FLOAT8, IMPLICIT, to_float8),
    CAST(INT4, NUMERIC, IMPLICIT, to_numeric),
    CAST(INT4, BOOL, EXPLICIT, to_bool),
    CAST(INT8, INT2, ASSIGNMENT, to_int),
    CAST(INT8, INT4, ASSIGNMENT, to_int),
    CAST(INT8, FLOAT4, IMPLICIT, to_float4),
    CAST(INT8, FLOAT8, IMPLICIT, to_float8),
    CAST(INT8, NUMERIC, IMPLICIT, to_numeric),
    CAST(FLOAT4, INT2, ASSIGNMENT, to_int),
    CAST(FLOAT4, INT4, ASSIGNMENT, to_int),
    CAST(FLOAT4, INT8, ASSIGNMENT, to_int),
    CAST(FLOAT4, FLOAT8, IMPLICIT, to_float8),
    CAST(FLOAT4, NUMERIC, ASSIGNMENT, to_numeric),
    CAST(FLOAT8, INT2, ASSIGNMENT, to_int),
    CAST(FLOAT8, INT4, ASSIGNMENT, to_int),
    CAST(FLOAT8, INT8, ASSIGNMENT, to_int),
    CAST(FLOAT8, FLOAT4, ASSIGNMENT, to_float4),
    CAST(FLOAT8, NUMERIC, ASSIGNMENT, to_numeric),
    CAST(NUMERIC, INT2, ASSIGNMENT, to_int),
    CAST(NUMERIC, INT4, ASSIGNMENT, to_int),
    CAST(NUMERIC, INT8, ASSIGNMENT, to_int),
    CAST(NUMERIC, FLOAT4, IMPLICIT, to_float4),
    CAST(NUMERIC, FLOAT8, IMPLICIT, to_float8),
    CAST(BOOL, INT4, EXPLICIT, bool_to_int),
    CAST(DATE, TIMESTAMP, IMPLICIT, cast_to_timestamp),
    STABLE(DATE, TIMESTAMPTZ, IMPLICIT, cast_to_timestamptz),
    CAST(TIMESTAMP, DATE, ASSIGNMENT, cast_to_date),
    CAST(TIMESTAMP, TIME, ASSIGNMENT, cast_to_time),
    STABLE(TIMESTAMP, TIMESTAMPTZ, IMPLICIT, cast_to_timestamptz),
    STABLE(TIMESTAMPTZ, DATE, ASSIGNMENT, cast_to_date),
    STABLE(TIMESTAMPTZ, TIME, ASSIGNMENT, cast_to_time),
    STABLE(TIMESTAMPTZ, TIMETZ, ASSIGNMENT, cast_to_timetz),
    STABLE(TIMESTAMPTZ, TIMESTAMP, ASSIGNMENT, cast_to_timestamp),
    CAST(TIME, INTERVAL, IMPLICIT, cast_time_to_interval),
    STABLE(TIME, TIMETZ, IMPLICIT, cast_to_timetz),
    CAST(TIMETZ, TIME, ASSIGNMENT, cast_to_time),
    CAST(INTERVAL, TIME, ASSIGNMENT, cast_to_time),
    TEXT_FORM(OID, true),
    CAST(INT2, OID, IMPLICIT, to_oid),
    CAST(INT4, OID, IMPLICIT, to_oid),
    CAST(INT8, OID, IMPLICIT, to_oid),
    CAST(OID, INT4, ASSIGNMENT, oid_to_int4),
    RELABEL_TO(OID, INT8, ASSIGNMENT),
    TEXT_FORM(XID, true),
    RELABEL(XID, OID),
    CAST(INT4, XID, ASSIGNMENT, to_oid),
    CAST(INT8, XID, ASSIGNMENT, to_oid),
    RELABEL_TO(XID, INT8, ASSIGNMENT),
    OID_ALIAS(REGCLASS),
    OID_ALIAS(REGTYPE),
    FROM_TEXT(REGTYPE, false),
    OID_ALIAS(REGPROC),
    FROM_TEXT(REGPROC, false),
    OID_ALIAS(REGPROCEDURE),
    FROM_TEXT(REGPROCEDURE, false),
    RELABEL(REGPROC, REGPROCEDURE),
    RELABEL(REGPROCEDURE, REGPROC),
    OID_ALIAS(REGOPER),
    FROM_TEXT(REGOPER, false),
    OID_ALIAS(REGOPERATOR),
    FROM_TEXT(REGOPERATOR, false),
    RELABEL(REGOPER, REGOPERATOR),
    RELABEL(REGOPERATOR, REGOPER),
    OID_ALIAS(REGNAMESPACE),
    FROM_TEXT(REGNAMESPACE, false),
    OID_ALIAS(REGCOLLATION),
    FROM_TEXT(REGCOLLATION, false),
    OID_ALIAS(REGROLE),
    FROM_TEXT(REGROLE, false),
    OID_ALIAS(REGCONFIG),
    FROM_TEXT(REGCONFIG, false),
    TEXT_FORM(TSVECTOR, true),
    TEXT_FORM(TSQUERY, true),
    STABLE(TEXT, REGCLASS, IMPLICIT, from_text),
    STABLE(VARCHAR, REGCLASS, IMPLICIT, from_text),
    STABLE(BPCHAR, REGCLASS, EXPLICIT, from_text),
    STABLE(NAME, REGCLASS, EXPLICIT, from_text),
    TYPE_FORM(NAME, true),
    RELABEL(NAME, TEXT),
    RELABEL_TO(NAME, VARCHAR, ASSIGNMENT),
    RELABEL_TO(NAME, BPCHAR, ASSIGNMENT),
    CAST(TEXT, NAME, IMPLICIT, from_text),
    CAST(VARCHAR, NAME, IMPLICIT, from_text),
    CAST(BPCHAR, NAME, IMPLICIT, from_text),
    TYPE_FORM(CHAR, true),
    CAST(CHAR, TEXT, IMPLICIT, to_text),
    CAST(CHAR, VARCHAR, ASSIGNMENT, to_text),
    CAST(CHAR, BPCHAR, ASSIGNMENT, to_text),
    CAST(CHAR, NAME, ASSIGNMENT, to_name),
    CAST(NAME, CHAR, EXPLICIT, from_text),
    CAST(CHAR, INT4, EXPLICIT, char_to_int),
    CAST(INT4, CHAR, EXPLICIT, int_to_char),
    CAST(TEXT, CHAR, ASSIGNMENT, from_text),
    CAST(VARCHAR, CHAR, ASSIGNMENT, from_text),
    CAST(BPCHAR, CHAR, ASSIGNMENT, from_text),
    TEXT_FORM(INT2VECTOR, true),
    TEXT_FORM(OIDVECTOR, true),
    TEXT_FORM(REFCURSOR, true),
    ONE(TYPE_INT2VECTOR, TYPE_ARRAY_OF(INT2), IMPLICIT, true, true, NULL),
    ONE(TYPE_OIDVECTOR, TYPE_ARRAY_OF(OID), IMPLICIT, true, true, NULL),
    RELABEL_UNKNOWN(UNKNOWN),
    RELABEL_UNKNOWN(TEXT),
    RELABEL_UNKNOWN(VARCHAR),
    RELABEL_UNKNOWN(BPCHAR),
    ARRAY_TEXT(TEXT, true),
    ARRAY_TEXT(VARCHAR, true),
    ARRAY_TEXT(BPCHAR, true),
    RELABEL(TEXT, TEXT),
    RELABEL(TEXT, VARCHAR),
    RELABEL(TEXT, BPCHAR),
    RELABEL(VARCHAR, TEXT),
    RELABEL(VARCHAR, VARCHAR),
    RELABEL(VARCHAR, BPCHAR),
    CAST(BPCHAR, TEXT, IMPLICIT, to_text),
    CAST(BPCHAR, VARCHAR, IMPLICIT, to_text),
    RELABEL(BPCHAR, BPCHAR),
};

/* From anonymous records, and arrays of them. */
static const struct cast to_composite[] = {
    {TYPE_RECORD, TYPE_RECORD, false, false, cast_to_composite},
    {TYPE_ARRAY_OF(RECORD), TYPE_ARRAY_OF(RECORD), false, false, cast_items}};

const struct cast *cast_find(enum sql_type from, enum sql_type to, enum cast_context context)
{
    const struct entry *e = &casts[type_kind(from)][type_kind(to)];
    bool there = e->cast.relabel || e->cast.call != NULL;

    if (from != to && type_user_id(from) != 0 && type_user_id(to) != 0)
        return NULL; /* one enum is not another */
    if (from != to && from == type_kind(to) && type_is_record(to))
        return &to_composite[type_is_array(to)];
    return there && e->least <= context ? &e->cast : NULL;
}

struct conversion {
    const struct cast *cast;
    const struct func_env *env;
    const struct datum *in;
    struct arena *mem;
    struct datum *out;
    struct err *err;
};

static enum status convert(void *arg)
{
    const struct conversion *c = arg;

    return c->cast->call(c->env, c->in, c->mem, c->out, c->err);
}

enum status cast_run_to(enum sql_type to, const struct cast *c, const struct func_env *env,
                        const struct datum *in, struct arena *mem, struct datum *out,
                        struct err *err)
{
    struct datum d = *in;
    enum status st = ST_OK;

    d.type = to;
    if (!in->null && !c->relabel)
        st = to <= TYPE_FLOAT8 && in->type != TYPE_UNKNOWN && in->type <= TYPE_FLOAT8
                 ? c->call(env, in, mem, &d, err)
                 : memory_guard_run(mem, convert, &(struct conversion){c, env, in, mem, &d, err},
                                    err);
    if (st == ST_OK)
        *out = d;
    return st;
}

enum status cast_run(const struct cast *c, const struct func_env *env, const struct datum *in,
                     struct arena *mem, struct datum *out, struct err *err)
{
    return cast_run_to(c->to, c, env, in, mem, out, err);
}

bool typmod_matters(enum sql_type type, int32_t typmod)
{
    return typmod >= 0 && type_ops(type)->typmod_apply != NULL;
}

struct fitting {
    enum sql_type type;
    int32_t typmod;
    enum cast_context context;
    struct arena *mem;
    struct datum *value;
    struct err *err;
};

static enum status fit(void *arg)
{
    const struct fitting *f = arg;

    return type_ops(f->type)->typmod_apply(f->typmod, f->context, f->mem, f->value, f->err);
}

enum status typmod_apply(enum sql_type type, int32_t typmod, enum cast_context context,
                         struct arena *mem, struct datum *value, struct err *err)
{
    if (value->null || !typmod_matters(type, typmod))
        return ST_OK;
    return memory_guard_run(mem, fit, &(struct fitting){type, typmod, context, mem, value, err},
                            err);
}

/* PostgreSQL's manual, 10.5 (UNION, CASE, and related constructs). */
enum status type_common(const enum sql_type *list, size_t n, const char *what, int pos,
                        enum sql_type *out, struct err *err)
{
    enum sql_type t = TYPE_UNKNOWN;

    for (size_t i = 0; i < n; i++) {
        enum sql_type next = list[i];

        if (next == TYPE_UNKNOWN || next == t)
            continue;
        if (t == TYPE_UNKNOWN) {
            t = next;
        } else if (type_info(t)->category != type_info(next)->category) {
            return reject_at(err, pos, SQLSTATE_DATATYPE_MISMATCH,
                             "%s types %s and %s cannot be matched", what, type_called(t).s,
                             type_called(next).s);
        } else if (!type_ops(t)->preferred && cast_find(t, next, CAST_IMPLICIT) != NULL &&
                   cast_find(next, t, CAST_IMPLICIT) == NULL) {
            t = next;
        }
    }
    *out = t == TYPE_UNKNOWN ? TYPE_TEXT : t;
    for (size_t i = 0; i < n; i++) {
        if (cast_find(list[i], *out, CAST_IMPLICIT) == NULL)
            return reject_at(err, pos, SQLSTATE_CANNOT_COERCE, "%s could not convert type %s to %s",
                             what, type_called(list[i]).s, type_called(*out).s);
    }
    return ST_OK;
}
