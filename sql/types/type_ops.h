/*
 * type_ops.h - what each type can do: one entry of a table for each, made by the type's own file (type_*.c).
 *
 * Whoever depends on a value's type asks its entry instead of switching over enum sql_type. A new type is a file with its
 * entry, a line in the table of datum.c, and its casts (cast.c), operators and functions (sql/func).
 * Constant tables and pure functions; no threads.
 */
#ifndef MRD_SQL_TYPE_OPS_H
#define MRD_SQL_TYPE_OPS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/arena.h"
#include "base/bytes.h"
#include "base/keycodec.h"
#include "base/status.h"
#include "sql/types/datum.h"

struct func_env;

/* Where a datum keeps its value. Rows on disk go by it, too. */
enum datum_form {
    FORM_INT,    /* d.i */
    FORM_BOOL,   /* d.b */
    FORM_DOUBLE, /* d.d */
    FORM_BYTES, /* d.s: points elsewhere. A field of a row is these bytes; `unpack` checks them, where it is there */
    FORM_NUMERIC, /* d.n: points elsewhere */
    FORM_INLINE   /* in the datum, as several numbers */
};

/* Where a cast happens; each allows what the ones before it allow. */
enum cast_context {
    CAST_IMPLICIT,   /* inside expressions */
    CAST_ASSIGNMENT, /* into a column */
    CAST_EXPLICIT    /* CAST(x AS t) */
};

/* What an input function reads, and what it may know. */
struct type_input {
    struct bytes text;
    int32_t typmod;             /* -1: none; only intervals read by it */
    const struct func_env *env; /* NULL: UTC, and 'now' is the epoch */
    struct arena *mem;
};

enum { TYPE_SPELLINGS_MAX = 6, TYPE_MODS_MAX = 2, TYPMOD_HEADER = 4 };

struct type_ops {
    struct type_info info;
    const char *spellings[TYPE_SPELLINGS_MAX]; /* in SQL, beside info.name */
    bool preferred;                            /* of its category */
    enum datum_form form;

    /* Text as PostgreSQL's input and output functions have it. out->type is set. */
    enum status (*input)(const struct type_input *in, struct datum *out, struct err *err);
    struct bytes (*output)(const struct datum *d, const struct func_env *env, struct arena *mem);
    /* PostgreSQL's binary form; NULL: it is the text. The length is right where the type has one; out->type is set. */
    void (*send)(const struct datum *d, struct buf *out);
    enum status (*receive)(struct bytes wire, struct arena *mem, struct datum *out,
                           struct err *err);

    int (*cmp)(const struct datum *a, const struct datum *b);
    uint64_t (*hash)(const struct datum *d); /* equal values hash equal */

    /* Parts of keys. Types of one class have one code: a value of one can be sought among values of another. The class is
     * named by one of its types. */
    enum sql_type key_class;
    bool
        key_inexact; /* equal values may differ (1.0 and 1.00): a row keeps the value beside its key */
    void (*put_key)(struct buf *out, const struct datum *d, enum key_dir dir);
    void (*get_key)(struct rd *r, enum key_dir dir, struct datum *out, struct arena *mem);
    /* For people, where get_key gives no value: one that has this key. NULL: there is no such function. */
    void (*show_key)(struct rd *r, enum key_dir dir, struct datum *out, struct arena *mem);

    /* As a field of a row, where the form alone does not say it. */
    void (*pack)(const struct datum *d, struct buf *out);
    enum status (*unpack)(struct bytes in, struct arena *mem, struct datum *out, struct err *err);

    /* varchar(20): NULL if the type has no modifiers. n is 0 if they are no integers. */
    enum status (*typmod_in)(const int64_t *mods, size_t n, int32_t *out, struct err *err);
    const char *(*typmod_name)(int32_t typmod, struct arena *mem);
    enum status (*typmod_apply)(int32_t typmod, enum cast_context context, struct arena *mem,
                                struct datum *value, struct err *err);
};

/* Returns key_inexact as it is under the text rules in force. */
bool type_key_is_inexact(enum sql_type type);

extern const struct type_ops *const type_table[TYPE_COUNT];

static inline const struct type_ops *type_ops(enum sql_type t)
{
    return type_table[type_kind(t)];
}

/* The entries. */
extern const struct type_ops type_unknown, type_text, type_varchar, type_bpchar; /* type_text.c */
extern const struct type_ops type_bytea;                                         /* type_bytea.c */
extern const struct type_ops type_bool, type_int2, type_int4, type_int8;         /* type_int.c */
extern const struct type_ops type_float4, type_float8;                           /* type_float.c */
extern const struct type_ops type_numeric;                                /* type_numeric.c */
extern const struct type_ops type_timestamptz, type_timestamp, type_date; /* type_timestamp.c */
extern const struct type_ops type_time, type_timetz;
extern const struct type_ops type_interval;                            /* type_interval.c */
extern const struct type_ops type_json, type_jsonb, type_jsonpath;     /* type_json.c */
extern const struct type_ops type_uuid;                                /* type_uuid.c */
extern const struct type_ops type_bit, type_varbit;                    /* type_bit.c */
extern const struct type_ops type_of_oid, type_regclass, type_regtype; /* type_catalog.c */
extern const struct type_ops type_regproc, type_regprocedure, type_regoper, type_regoperator;
extern const struct type_ops type_regnamespace, type_regcollation, type_regrole;
extern const struct type_ops type_name_text, type_one_char, type_int2vector, type_oidvector;
extern const struct type_ops type_refcursor; /* type_text.c */
extern const struct type_ops type_lsn;       /* lsn.c */
extern const struct type_ops type_tid;       /* type_tid.c */
extern const struct type_ops type_record;    /* record.c */
extern const struct type_ops type_enum;      /* type_enum.c */
extern const struct type_ops type_arrays[];  /* type_array.c: from TYPE_ARRAYS on */

extern const struct type_ops type_inet, type_cidr;                          /* type_inet.c */
extern const struct type_ops type_macaddr, type_macaddr8;                   /* type_macaddr.c */
extern const struct type_ops type_int4range, type_int8range, type_numrange; /* type_range.c */
extern const struct type_ops type_tsrange, type_tstzrange, type_daterange;
extern const struct type_ops type_citext; /* type_citext.c */

extern const struct type_ops type_tsvector;            /* tsvector.c */
extern const struct type_ops type_tsquery;             /* tsquery.c */
extern const struct type_ops type_regconfig, type_xid; /* type_catalog.c */

extern const struct type_ops type_multiranges[]; /* multirange.c: from TYPE_INT4MULTIRANGE on */
extern const struct type_ops type_hstore;        /* hstore.c */

/* X(T) for each type that arrays can be made of: all but UNKNOWN. */
/* clang-format off */
#define TYPES_OF_ITEMS(X)                                                                 \
    X(BOOL) X(INT2) X(INT4) X(INT8) X(FLOAT4) X(FLOAT8) X(NUMERIC) X(TEXT) X(VARCHAR)     \
    X(BPCHAR) X(BYTEA) X(TIMESTAMPTZ) X(TIMESTAMP) X(DATE) X(TIME) X(TIMETZ) X(INTERVAL)  \
    X(UUID) X(BIT) X(VARBIT) X(JSON) X(JSONB) X(JSONPATH) X(OID) X(REGCLASS) X(REGTYPE) X(REGPROC)                \
    X(REGPROCEDURE) X(REGOPER) X(REGOPERATOR) X(REGNAMESPACE) X(REGCOLLATION)             \
    X(REGROLE) X(NAME) X(CHAR) X(INT2VECTOR) X(OIDVECTOR) X(RECORD) X(ENUM) X(LSN) \
    X(TID) X(REFCURSOR) X(INET) X(CIDR) X(MACADDR) X(MACADDR8) TYPES_OF_RANGES(X) X(CITEXT) \
    X(TSVECTOR) X(TSQUERY) X(REGCONFIG) X(XID) TYPES_OF_MULTIRANGES(X) X(HSTORE)
#define TYPES_OF_MULTIRANGES(X) \
    X(INT4MULTIRANGE) X(INT8MULTIRANGE) X(NUMMULTIRANGE) X(TSMULTIRANGE) X(TSTZMULTIRANGE) \
    X(DATEMULTIRANGE)
#define TYPES_OF_RANGES(X) \
    X(INT4RANGE) X(INT8RANGE) X(NUMRANGE) X(TSRANGE) X(TSTZRANGE) X(DATERANGE)
/* clang-format on */
#define TYPE_ARRAY_OF(T) ((enum sql_type)(TYPE_##T - TYPE_BOOL + TYPE_ARRAYS))

/* What types that are whole numbers inside have in common. */
int int_cmp(const struct datum *a, const struct datum *b);
uint64_t int_hash(const struct datum *d);
void int_put_key(struct buf *out, const struct datum *d, enum key_dir dir);
void int_get_key(struct rd *r, enum key_dir dir, struct datum *out, struct arena *mem);
/* And those that are strings of bytes. */
int bytes_datum_cmp(const struct datum *a, const struct datum *b);
uint64_t bytes_datum_hash(const struct datum *d);
void bytes_send(const struct datum *d, struct buf *out);
void bytes_put_key(struct buf *out, const struct datum *d, enum key_dir dir);
void bytes_get_key(struct rd *r, enum key_dir dir, struct datum *out, struct arena *mem);
/* For types whose keys do not give the value back: a step over it that leaves NULL. */
void key_skip_bytes(struct rd *r, enum key_dir dir, struct datum *out, struct arena *mem);

/* May binary data of this type name this OID? Those of user-defined types differ between clusters. */
bool type_accepts_oid(enum sql_type t, uint32_t oid);
/* As many bytes of a text as a name may have. */
struct bytes type_cut_name(struct bytes s);
/* 22P02: "invalid input syntax for type ..." */
enum status type_bad_text(enum sql_type t, struct bytes text, struct err *err);
/* Without the blanks around. */
struct bytes text_trim(struct bytes t);

/* Network order. */
static inline void put_be(struct buf *out, uint64_t v, int n)
{
    uint8_t *p = buf_extend(out, (size_t)n);

    for (int i = 0; i < n; i++)
        p[i] = (uint8_t)(v >> (8 * (n - 1 - i)));
}

static inline uint64_t get_be(struct bytes w)
{
    uint64_t v = 0;

    for (size_t i = 0; i < w.len; i++)
        v = v << 8 | w.ptr[i];
    return v;
}

#endif
