/* Values: the table of types, and the calls that ask it. */
#include "sql/types/datum.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "base/check.h"
#include "base/memory_guard.h"
#include "sql/limits.h"
#include "sql/types/array_text.h"
#include "sql/types/cast.h"
#include "sql/types/charset.h"
#include "sql/types/collator.h"
#include "sql/types/composite.h"
#include "sql/types/env.h"
#include "sql/types/hstore.h"
#include "sql/types/numeric.h"
#include "sql/types/record.h"
#include "sql/types/text_rules.h"
#include "sql/types/ts_wire.h"
#include "sql/types/type_name.h"
#include "sql/types/type_ops.h"

const struct type_ops *const type_table[TYPE_COUNT] = {[TYPE_UNKNOWN] = &type_unknown,
                                                       [TYPE_BOOL] = &type_bool,
                                                       [TYPE_INT2] = &type_int2,
                                                       [TYPE_INT4] = &type_int4,
                                                       [TYPE_INT8] = &type_int8,
                                                       [TYPE_FLOAT4] = &type_float4,
                                                       [TYPE_FLOAT8] = &type_float8,
                                                       [TYPE_NUMERIC] = &type_numeric,
                                                       [TYPE_TEXT] = &type_text,
                                                       [TYPE_VARCHAR] = &type_varchar,
                                                       [TYPE_BPCHAR] = &type_bpchar,
                                                       [TYPE_BYTEA] = &type_bytea,
                                                       [TYPE_TIMESTAMPTZ] = &type_timestamptz,
                                                       [TYPE_TIMESTAMP] = &type_timestamp,
                                                       [TYPE_DATE] = &type_date,
                                                       [TYPE_TIME] = &type_time,
                                                       [TYPE_TIMETZ] = &type_timetz,
                                                       [TYPE_INTERVAL] = &type_interval,
                                                       [TYPE_UUID] = &type_uuid,
                                                       [TYPE_BIT] = &type_bit,
                                                       [TYPE_VARBIT] = &type_varbit,
                                                       [TYPE_JSON] = &type_json,
                                                       [TYPE_JSONB] = &type_jsonb,
                                                       [TYPE_JSONPATH] = &type_jsonpath,
                                                       [TYPE_RECORD] = &type_record,
                                                       [TYPE_ENUM] = &type_enum,
                                                       [TYPE_LSN] = &type_lsn,
                                                       [TYPE_TID] = &type_tid,
                                                       [TYPE_OID] = &type_of_oid,
                                                       [TYPE_REGCLASS] = &type_regclass,
                                                       [TYPE_REGTYPE] = &type_regtype,
                                                       [TYPE_REGPROC] = &type_regproc,
                                                       [TYPE_REGPROCEDURE] = &type_regprocedure,
                                                       [TYPE_REGOPER] = &type_regoper,
                                                       [TYPE_REGOPERATOR] = &type_regoperator,
                                                       [TYPE_REGNAMESPACE] = &type_regnamespace,
                                                       [TYPE_REGCOLLATION] = &type_regcollation,
                                                       [TYPE_REGROLE] = &type_regrole,
                                                       [TYPE_NAME] = &type_name_text,
                                                       [TYPE_CHAR] = &type_one_char,
                                                       [TYPE_INT2VECTOR] = &type_int2vector,
                                                       [TYPE_OIDVECTOR] = &type_oidvector,
                                                       [TYPE_REFCURSOR] = &type_refcursor,
                                                       [TYPE_CIDR] = &type_cidr,
                                                       [TYPE_INET] = &type_inet,
                                                       [TYPE_MACADDR] = &type_macaddr,
                                                       [TYPE_MACADDR8] = &type_macaddr8,
                                                       [TYPE_INT4RANGE] = &type_int4range,
                                                       [TYPE_INT8RANGE] = &type_int8range,
                                                       [TYPE_NUMRANGE] = &type_numrange,
                                                       [TYPE_TSRANGE] = &type_tsrange,
                                                       [TYPE_TSTZRANGE] = &type_tstzrange,
                                                       [TYPE_DATERANGE] = &type_daterange,
                                                       [TYPE_CITEXT] = &type_citext,
                                                       [TYPE_TSVECTOR] = &type_tsvector,
                                                       [TYPE_TSQUERY] = &type_tsquery,
                                                       [TYPE_REGCONFIG] = &type_regconfig,
                                                       [TYPE_XID] = &type_xid,
                                                       [TYPE_HSTORE] = &type_hstore,
                                                       [TYPE_INT4MULTIRANGE] = &type_multiranges[0],
                                                       [TYPE_INT8MULTIRANGE] = &type_multiranges[1],
                                                       [TYPE_NUMMULTIRANGE] = &type_multiranges[2],
                                                       [TYPE_TSMULTIRANGE] = &type_multiranges[3],
                                                       [TYPE_TSTZMULTIRANGE] = &type_multiranges[4],
                                                       [TYPE_DATEMULTIRANGE] = &type_multiranges[5],
#define ARRAY_ENTRY(T) [TYPE_ARRAY_OF(T)] = &type_arrays[TYPE_##T - TYPE_BOOL],
                                                       TYPES_OF_ITEMS(ARRAY_ENTRY)};

const struct type_info *type_info(enum sql_type t)
{
    ASSERT(type_kind(t) < TYPE_COUNT);
    return &type_ops(t)->info;
}

/* Above all that PostgreSQL has itself, and below 2^31, as some drivers read them as signed: two for each object, its own and that of
 * its array. */
enum { USER_OID_FIRST = 1 << 25, COMPOSITE_OID_FIRST = 1 << 26 };

uint32_t type_oid(enum sql_type t)
{
    uint32_t id = type_user_id(t);

    if (id == 0)
        return type_info(t)->oid;
    return (type_is_record(t) ? COMPOSITE_OID_FIRST : USER_OID_FIRST) + 2 * id + type_is_array(t);
}

struct type_label type_called(enum sql_type t)
{
    uint32_t id = type_collator(t) != 0 ? 0 : type_mark_id(t); /* a collator is no object */
    struct type_label out;

    if (id == 0)
        (void)snprintf(out.s, sizeof out.s, "%s", type_info(t)->name);
    else
        (void)snprintf(out.s, sizeof out.s, TYPE_BY_ID "\"%u\"%s", id,
                       type_is_array(t) ? "[]" : "");
    return out;
}

/* What functions are declared with is no type that anybody can ask for. */
static bool is_any_enum(int t)
{
    return t == TYPE_ENUM || t == TYPE_ARRAY_OF(ENUM);
}

/* type_by_oid() runs for every field of a record, so it tries these first. */
static const enum sql_type common_types[] = {TYPE_INT4,        TYPE_INT8,    TYPE_TEXT,
                                             TYPE_TIMESTAMPTZ, TYPE_VARCHAR, TYPE_BOOL,
                                             TYPE_NUMERIC,     TYPE_JSONB,   TYPE_UUID};

enum sql_type type_by_oid(uint32_t oid)
{
    uint32_t first = oid >= COMPOSITE_OID_FIRST ? COMPOSITE_OID_FIRST : USER_OID_FIRST;
    enum sql_type kind = first == COMPOSITE_OID_FIRST ? TYPE_RECORD : TYPE_ENUM;
    uint32_t id = (oid - first) / 2;

    for (size_t i = 0; i < sizeof common_types / sizeof common_types[0]; i++)
        if (type_table[common_types[i]]->info.oid == oid)
            return common_types[i];
    if (oid >= first + 2 && id <= TYPE_USER_ID_MAX)
        return type_user(oid % 2 == 0 ? kind : type_array_of(kind), id);
    for (int t = 0; t < TYPE_COUNT; t++)
        if (type_table[t]->info.oid == oid && !is_any_enum(t))
            return type_table[t]->info.type;
    return TYPE_UNKNOWN;
}

bool type_accepts_oid(enum sql_type t, uint32_t oid)
{
    enum { FIRST_USER_OID_OF_POSTGRES = 16384 };

    return oid == type_oid(t) || (type_user_id(t) != 0 && oid >= FIRST_USER_OID_OF_POSTGRES);
}

static bool is_called(const struct type_ops *t, const char *name)
{
    if (strcasecmp(name, t->info.name) == 0)
        return true;
    for (int i = 0; i < TYPE_SPELLINGS_MAX && t->spellings[i] != NULL; i++)
        if (strcasecmp(name, t->spellings[i]) == 0)
            return true;
    return false;
}

bool type_by_name(const char *name, enum sql_type *out)
{
    for (int t = TYPE_UNKNOWN + 1; t < TYPE_COUNT; t++) {
        if (is_called(type_table[t], name) && !is_any_enum(t) &&
            type_mark_id((enum sql_type)t) == 0) {
            *out = (enum sql_type)t;
            return true;
        }
    }
    return false;
}

struct bytes datum_output(const struct datum *d, const struct func_env *env, struct arena *mem)
{
    enum { LONG_TEXT_BYTES = 1024, WORK_PER_BYTE = 8 };
    struct bytes text;

    ASSERT(!d->null);
    text = type_ops(d->type)->output(d, env, mem);
    /* An array of large numbers takes seconds to print. */
    if (text.len >= LONG_TEXT_BYTES)
        limit_count_guarded(env, WORK_PER_BYTE * text.len);
    return text;
}

struct bytes datum_text(const struct datum *d, struct arena *mem)
{
    return datum_output(d, NULL, mem);
}

struct display {
    const struct datum *value;
    const struct func_env *env;
    struct arena *mem;
    struct bytes text;
};

static enum status display(void *arg)
{
    struct display *d = arg;

    d->text = datum_output(d->value, d->env, d->mem);
    return ST_OK;
}

struct bytes datum_display(const struct datum *d, const struct func_env *env, struct arena *mem)
{
    struct display shown = {.value = d, .env = env, .mem = mem};
    struct arena_mark mark = arena_mark(mem);

    if (memory_guard_run(mem, display, &shown, NULL) == ST_OK)
        return shown.text;
    arena_cut(mem, &mark);
    return bytes_str("(a value too large to show)");
}

struct reading {
    struct type_input in;
    struct datum value;
    struct err *err;
};

/* A few bytes of input can stand for a large value. Values of a fixed size need no guard, and the
 * catalog, whose arenas have no budget, must be readable whatever the limits are. */
static enum status read_guarded(enum status (*read)(void *arg), struct reading *r,
                                struct datum *out)
{
    bool guarded =
        type_info(r->value.type)->wire_len <= 0 && r->in.mem != NULL && r->in.mem->budget != 0;
    enum status st = guarded ? memory_guard_run(r->in.mem, read, r, r->err) : read(r);

    if (st == ST_OK)
        *out = r->value;
    return st;
}

static enum status read_text(void *arg)
{
    struct reading *r = arg;

    return type_ops(r->value.type)->input(&r->in, &r->value, r->err);
}

enum status datum_input_typmod(enum sql_type t, int32_t typmod, struct bytes text,
                               const struct func_env *env, struct arena *mem, struct datum *out,
                               struct err *err)
{
    enum { WORK_PER_VALUE = 256 }; /* some take a lookup of a time zone, or in the catalog */
    struct reading r = {{text, typmod, env, mem}, {.type = t}, err};

    if (env != NULL && limit_count(env, WORK_PER_VALUE, err) != ST_OK)
        return ST_REJECT;
    return read_guarded(read_text, &r, out);
}

enum status datum_input(enum sql_type t, struct bytes text, const struct func_env *env,
                        struct arena *mem, struct datum *out, struct err *err)
{
    return datum_input_typmod(t, -1, text, env, mem, out, err);
}

enum status datum_from_text(enum sql_type t, struct bytes text, struct arena *mem,
                            struct datum *out, struct err *err)
{
    return datum_input(t, text, NULL, mem, out, err);
}

static bool has_words(enum sql_type t)
{
    return t == TYPE_TSVECTOR || t == TYPE_TSQUERY;
}

/* Returns the client's encoding if the binary form of the type has text that must be converted. */
static const struct charset *wire_charset(enum sql_type t, const struct func_env *env)
{
    if (env == NULL || env->style == NULL || !charset_converts(env->style->charset) ||
        type_is_array(t) || type_is_row(t))
        return NULL;
    return t == TYPE_UNKNOWN || t == TYPE_TEXT || t == TYPE_VARCHAR || t == TYPE_BPCHAR ||
                   t == TYPE_NAME || t == TYPE_JSON || t == TYPE_JSONB || t == TYPE_JSONPATH ||
                   t == TYPE_CITEXT || t == TYPE_HSTORE || has_words(t) || type_ops(t)->send == NULL
               ? env->style->charset
               : NULL;
}

static enum status decode_wire(enum sql_type t, const struct charset *charset, struct bytes *io,
                               struct arena *mem, struct err *err)
{
    struct buf text = {0};
    enum status st = has_words(t)       ? ts_wire_decode(t, charset, *io, &text, err)
                     : t == TYPE_HSTORE ? hstore_wire_decode(charset, *io, &text, err)
                                        : charset_decode(charset, *io, &text, err);

    if (st == ST_OK && (t == TYPE_JSONB || t == TYPE_JSONPATH) &&
        charset_lacks_escaped(charset, *io))
        st = charset_refuse_unicode(err);
    if (st == ST_OK && text.len > io->len)
        *io = arena_copy(mem, buf_bytes(&text));
    buf_fini(&text);
    return st;
}

void datum_send(const struct datum *d, const struct func_env *env, struct buf *out)
{
    const struct charset *charset = wire_charset(d->type, env);
    size_t start = out->len;
    struct arena mem;
    struct bytes text;

    ASSERT(!d->null);
    if (charset != NULL && d->type == TYPE_HSTORE) {
        hstore_wire_encode(charset, d->s, out);
        return;
    }
    if (type_is_array(d->type)) {
        array_send(d, env, out);
    } else if (type_is_row(d->type)) {
        record_send(d, env, out);
    } else if (type_ops(d->type)->send != NULL) {
        type_ops(d->type)->send(d, out);
    } else {
        arena_init(&mem, 0);
        text = datum_output(d, env, &mem);
        buf_put(out, text.ptr, text.len);
        arena_fini(&mem);
    }
    if (charset != NULL && has_words(d->type))
        ts_wire_encode(d->type, charset, out, start);
    else if (charset != NULL)
        charset_encode_tail(charset, out, start);
}

void datum_to_binary(const struct datum *d, struct buf *out)
{
    datum_send(d, NULL, out);
}

static enum status read_binary(void *arg)
{
    struct reading *r = arg;
    enum sql_type t = r->value.type;
    const struct type_info *info = type_info(t);
    const struct charset *charset = wire_charset(t, r->in.env);
    struct bytes wire;

    if (charset != NULL && decode_wire(t, charset, &r->in.text, r->in.mem, r->err) != ST_OK)
        return ST_REJECT;
    wire = r->in.text;
    if (type_is_array(t))
        return array_receive(wire, r->in.env, r->in.mem, &r->value, r->err);
    if (type_is_composite(t))
        return composite_receive(wire, r->in.env, r->in.mem, &r->value, r->err);
    if (type_ops(t)->receive == NULL)
        return read_text(r);
    if (info->wire_len > 0 && wire.len != (size_t)info->wire_len)
        return err_set(r->err, ST_REJECT, SQLSTATE_INVALID_BINARY_REPRESENTATION,
                       "incorrect binary data format: %zu bytes for type %s", wire.len, info->name);
    return type_ops(t)->receive(wire, r->in.mem, &r->value, r->err);
}

enum status datum_receive(enum sql_type t, struct bytes wire, const struct func_env *env,
                          struct arena *mem, struct datum *out, struct err *err)
{
    struct reading r = {{wire, -1, env, mem}, {.type = t}, err};

    return read_guarded(read_binary, &r, out);
}

enum status datum_from_binary(enum sql_type t, struct bytes wire, struct arena *mem,
                              struct datum *out, struct err *err)
{
    return datum_receive(t, wire, NULL, mem, out, err);
}

int datum_cmp(const struct datum *a, const struct datum *b)
{
    const struct type_ops *t = type_ops(a->type);

    return t->form == FORM_INT ? (a->i > b->i) - (a->i < b->i) : t->cmp(a, b);
}

uint64_t datum_hash(const struct datum *d)
{
    return d->null ? 0x6e756c6cu : type_ops(d->type)->hash(d);
}

struct datum datum_copy(const struct datum *d, struct arena *mem)
{
    struct datum copy = *d;

    if (d->null)
        return copy;
    if (type_ops(d->type)->form == FORM_BYTES)
        copy.s = arena_copy(mem, d->s);
    else if (type_ops(d->type)->form == FORM_NUMERIC)
        copy.n = numeric_copy(d->n, mem);
    return copy;
}

enum status type_bad_text(enum sql_type t, struct bytes text, struct err *err)
{
    return err_set(err, ST_REJECT, SQLSTATE_INVALID_TEXT_REPRESENTATION,
                   "invalid input syntax for type %s: \"%.*s\"", type_info(t)->name, (int)text.len,
                   (const char *)text.ptr);
}

struct bytes text_trim(struct bytes t)
{
    while (t.len > 0 && isspace(t.ptr[0])) {
        t.ptr++;
        t.len--;
    }
    while (t.len > 0 && isspace(t.ptr[t.len - 1]))
        t.len--;
    return t;
}

bool type_key_is_inexact(enum sql_type type)
{
    return type_ops(type)->key_inexact || type_collator(type) != 0 ||
           (type == TYPE_TSQUERY && text_rules_are_dissected());
}
