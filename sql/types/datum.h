/*
 * datum.h - SQL types and values.
 *
 * A datum is a small value passed by copy; text, bytea and numeric point into an arena that its maker
 * names. Types are PostgreSQL's, with PostgreSQL's OIDs on the wire. Pure values; no threads.
 */
#ifndef MRD_SQL_DATUM_H
#define MRD_SQL_DATUM_H

#include <stdbool.h>
#include <stdint.h>

#include "base/arena.h"
#include "base/bytes.h"
#include "base/status.h"

enum sql_type {
    TYPE_UNKNOWN = 0, /* an untyped literal or NULL, or a parameter not yet resolved */
    TYPE_BOOL,
    TYPE_INT2,
    TYPE_INT4,
    TYPE_INT8,
    TYPE_FLOAT4, /* real: kept as double, rounded to single */
    TYPE_FLOAT8,
    TYPE_NUMERIC,
    TYPE_TEXT,
    TYPE_VARCHAR, /* typmod: max characters, -1 none */
    TYPE_BPCHAR,  /* char(n) */
    TYPE_BYTEA,
    TYPE_TIMESTAMPTZ, /* microseconds since the Unix epoch, UTC; infinity is INT64_MAX/MIN */
    TYPE_TIMESTAMP,   /* the same, as a clock somewhere shows it */
    TYPE_DATE,        /* days since the Unix epoch; infinity as above */
    TYPE_TIME,        /* microseconds since midnight */
    TYPE_TIMETZ,
    TYPE_INTERVAL,
    TYPE_UUID,
    TYPE_BIT, /* bit(n); see bits.h */
    TYPE_VARBIT,
    TYPE_JSON,     /* the text as given */
    TYPE_JSONB,    /* the text of its value; see json.h */
    TYPE_JSONPATH, /* see jsonpath.h */
    TYPE_OID,      /* of an object of the catalog; the next ones are shown and read as its name */
    TYPE_REGCLASS,
    TYPE_REGTYPE,
    TYPE_REGPROC,
    TYPE_REGPROCEDURE, /* with what it takes */
    TYPE_REGOPER,
    TYPE_REGOPERATOR,
    TYPE_REGNAMESPACE,
    TYPE_REGCOLLATION,
    TYPE_REGROLE,
    TYPE_NAME,       /* text of at most 63 bytes */
    TYPE_CHAR,       /* "char": one byte, or none */
    TYPE_INT2VECTOR, /* the bytes of a smallint[] that counts from 0 */
    TYPE_OIDVECTOR,  /* of an oid[] */
    TYPE_RECORD,     /* a row as a value; see record.h. With an id: a composite type */
    TYPE_ENUM,       /* any of those that users define: see type_user() */
    TYPE_LSN,        /* pg_lsn; see lsn.h */
    TYPE_TID,        /* ctid: block << 16 | offset. No column is of this type */
    TYPE_REFCURSOR,  /* the name of a cursor. No column is of this type */
    TYPE_CIDR,       /* see inet.h; before TYPE_INET, because casts within a key class go upwards */
    TYPE_INET,
    TYPE_MACADDR, /* see macaddr.h */
    TYPE_MACADDR8,
    TYPE_INT4RANGE, /* this and the next five: see range.h */
    TYPE_INT8RANGE,
    TYPE_NUMRANGE,
    TYPE_TSRANGE,
    TYPE_TSTZRANGE,
    TYPE_DATERANGE,
    TYPE_CITEXT,         /* text that is compared in lower case; it belongs to an extension */
    TYPE_TSVECTOR,       /* see tsvector.h */
    TYPE_TSQUERY,        /* see tsquery.h */
    TYPE_REGCONFIG,      /* see ts_config.h */
    TYPE_XID,            /* xmin: an oid in all but its name */
    TYPE_INT4MULTIRANGE, /* in the order of the ranges: see multirange.h */
    TYPE_INT8MULTIRANGE,
    TYPE_NUMMULTIRANGE,
    TYPE_TSMULTIRANGE,
    TYPE_TSTZMULTIRANGE,
    TYPE_DATEMULTIRANGE,
    TYPE_HSTORE, /* see hstore.h; it belongs to an extension */
    TYPE_ARRAYS, /* from here on, in the same order, the arrays of those above: type_array_of() */
    TYPE_COUNT = TYPE_ARRAYS + TYPE_HSTORE
};

/*
 * A type that users define is one of those above, which says how its values work, and the id of its object in the catalog, which
 * says which one it is. TYPE_ENUM by itself is none: functions that take any enum are declared with it.
 */
enum { TYPE_KIND_BITS = 8, TYPE_USER_ID_MAX = (1 << (32 - TYPE_KIND_BITS)) - 1 };
_Static_assert(TYPE_COUNT < 1 << TYPE_KIND_BITS, "a type's kind has its bits");

static inline enum sql_type type_user(enum sql_type kind, uint32_t id)
{
    return (enum sql_type)(kind | id << TYPE_KIND_BITS);
}
static inline enum sql_type type_kind(enum sql_type t)
{
    return (enum sql_type)(t & ((1 << TYPE_KIND_BITS) - 1));
}
/* 0: it is not the users'. Of an array, that of its items. */
static inline uint32_t type_user_id(enum sql_type t)
{
    return (uint32_t)t >> TYPE_KIND_BITS;
}

/* Arrays of any number of dimensions are of one type. */
static inline bool type_is_array(enum sql_type t)
{
    return type_kind(t) >= TYPE_ARRAYS && type_kind(t) < TYPE_COUNT;
}
/* Of an array: itself. Not of UNKNOWN. */
static inline enum sql_type type_array_of(enum sql_type t)
{
    return type_kind(t) >= TYPE_ARRAYS ? t : (enum sql_type)(t - TYPE_BOOL + TYPE_ARRAYS);
}
static inline enum sql_type type_item_of(enum sql_type array)
{
    return (enum sql_type)(array - TYPE_ARRAYS + TYPE_BOOL);
}

/* An anonymous record or a composite type. */
static inline bool type_is_row(enum sql_type t)
{
    return type_kind(t) == TYPE_RECORD;
}
/* A type made by CREATE TYPE ... AS (...), or the row type of a table or view. */
static inline bool type_is_composite(enum sql_type t)
{
    return type_is_row(t) && t != TYPE_RECORD;
}
/* A row, or an array of them. */
static inline bool type_is_record(enum sql_type t)
{
    return type_is_row(t) || type_kind(t) == type_array_of(TYPE_RECORD);
}
/* An enum that a user has defined, or an array of it. */
static inline bool type_has_labels(enum sql_type t)
{
    return type_user_id(t) != 0 && !type_is_record(t);
}

/* What a vector is when somebody wants an array; other types stay. */
static inline enum sql_type type_array_behind(enum sql_type t)
{
    return t == TYPE_INT2VECTOR  ? type_array_of(TYPE_INT2)
           : t == TYPE_OIDVECTOR ? type_array_of(TYPE_OID)
                                 : t;
}

/* Exact decimal. Opaque outside sql/types/numeric.c; see sql/types/numeric.h. */
struct numeric;

/* A time of day somewhere. */
struct time_tz {
    int64_t us;     /* since midnight */
    int32_t zone_s; /* east of UTC */
};

/* The two halves of DateStyle. The order also says what the numbers of a date mean that is read. */
enum date_form { DATE_FORM_ISO, DATE_FORM_SQL, DATE_FORM_POSTGRES, DATE_FORM_GERMAN };
enum date_order { DATE_ORDER_MDY, DATE_ORDER_DMY, DATE_ORDER_YMD };

/* Months and days are as long as the calendar makes them where an interval is added. */
struct interval {
    int64_t us;
    int32_t days;
    int32_t months;
};

struct datum {
    enum sql_type type;
    bool null;
    union {
        bool b;
        int64_t
            i; /* INT2, INT4, INT8, TIMESTAMPTZ, TIMESTAMP, DATE, TIME, OID and its like; ENUM: see type_enum.h */
        double d; /* FLOAT4, FLOAT8 */
        struct bytes
            s; /* TEXT, VARCHAR, BPCHAR, NAME, CHAR, BYTEA, JSON, JSONB, JSONPATH, UNKNOWN literals; BIT, VARBIT: see bits.h; arrays: see array.h */
        const struct numeric *n; /* NUMERIC */
        struct time_tz tz;       /* TIMETZ */
        struct interval span;    /* INTERVAL */
        uint8_t uuid[16];        /* UUID */
    };
};

/* What is known of a type by itself; of those that users define, what they have in common. */
struct type_info {
    enum sql_type type;
    const char *name; /* "bigint", as format_type prints it; for messages see type_called() */
    uint32_t oid;     /* 20; see type_oid() */
    int16_t wire_len; /* typlen: 8; -1 variable */
    char category;    /* 'B' 'N' 'S' 'D' 'U' 'X' as in pg_type.typcategory */
};
const struct type_info *type_info(enum sql_type t);
/* As clients know it. Those of users' types come from the ids of their objects: nobody has to look into the catalog. */
uint32_t type_oid(enum sql_type t);
/* TYPE_UNKNOWN if not known. A user's type need not be there. */
enum sql_type type_by_oid(uint32_t oid);
/*
 * The name for messages. Where no catalog is at hand, a user's type is called by its id, which SQL understands as well (a kept default
 * has it, say); names_show_types() puts the name there that people know, at the latest when the message leaves the session.
 */
#define TYPE_BY_ID_SCHEMA "meridian.type"
#define TYPE_BY_ID        "\"" TYPE_BY_ID_SCHEMA "\"."
struct type_label {
    char s[48];
};
struct type_label type_called(enum sql_type t);
/* SQL spelling: "int", "integer", "int4", "double precision", "varchar" ... False if not known. */
bool type_by_name(const char *name, enum sql_type *out);

/* Text form as PostgreSQL prints it (extra_float_digits 1: shortest exact floats). Into mem. */
struct bytes datum_text(const struct datum *d, struct arena *mem);
/* Input functions: text form to value. 22P02, 22003, 22007, 22008 as PostgreSQL. */
enum status datum_from_text(enum sql_type t, struct bytes text, struct arena *mem,
                            struct datum *out, struct err *err) MRD_CHECKED;
/* Binary wire form (network order), as PostgreSQL's send/receive functions; of enums see datum_send() in cast.h. */
void datum_to_binary(const struct datum *d, struct buf *out);
enum status datum_from_binary(enum sql_type t, struct bytes wire, struct arena *mem,
                              struct datum *out, struct err *err) MRD_CHECKED;

/* Order within one type (NULL is the caller's matter); floats with NaN last; text by bytes (C collation). */
int datum_cmp(const struct datum *a, const struct datum *b);
uint64_t datum_hash(const struct datum *d); /* equal values (datum_cmp 0) hash equal */
struct datum datum_copy(const struct datum *d, struct arena *mem);

static inline struct datum datum_null(enum sql_type t)
{
    return (struct datum){.type = t, .null = true};
}

/* The same in place, for loops over rows: a datum that is built on the stack and copied at once stalls the processor. */
static inline void datum_set_null(struct datum *d, enum sql_type t)
{
    memset(d, 0, sizeof *d);
    d->type = t;
    d->null = true;
}

#endif
