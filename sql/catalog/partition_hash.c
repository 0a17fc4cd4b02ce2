/*
 * The hash of a partition key. A dump of PostgreSQL loads rows directly into each partition, so the
 * result must be the same as there: Bob Jenkins's lookup3 with a seed, over each value as a
 * little-endian PostgreSQL server holds it in memory. Stored rows depend on it: it never changes.
 */
#include <math.h>

#include "sql/catalog/partition.h"
#include "sql/types/lookup3.h"

#define SEED    UINT64_C(0x7a5b22367996dcfd)
#define COMBINE UINT64_C(0x49a0f4dd15e5a8e3)

enum { NUMERIC_HEADER = 8, NUMERIC_SPECIAL = 0xc0 };

static uint64_t hash_bytes(struct bytes in)
{
    return lookup3(in, SEED);
}

static uint64_t hash_number(uint64_t bits, size_t len)
{
    uint8_t bytes[sizeof bits];

    for (size_t i = 0; i < len; i++)
        bytes[i] = (uint8_t)(bits >> 8 * i);
    return hash_bytes(bytes_of(bytes, len));
}

/* Integers of all sizes agree. */
static uint64_t hash_integer(int64_t v)
{
    uint32_t high = (uint32_t)((uint64_t)v >> 32);

    return hash_number((uint32_t)v ^ (v >= 0 ? high : ~high), 4);
}

static uint64_t hash_float(double d)
{
    uint64_t bits = UINT64_C(0x7ff8000000000000);

    if (d == 0)
        return SEED;
    if (!isnan(d))
        memcpy(&bits, &d, sizeof bits);
    return hash_number(bits, sizeof bits);
}

/* The wire form has the count, weight, sign and scale, and then digits without outer zeros. */
static uint64_t hash_numeric(struct buf *wire)
{
    int16_t weight = (int16_t)(wire->ptr[2] << 8 | wire->ptr[3]);

    if ((wire->ptr[4] & NUMERIC_SPECIAL) == NUMERIC_SPECIAL)
        return SEED;
    if (wire->len == NUMERIC_HEADER)
        return SEED - 1;
    for (size_t i = NUMERIC_HEADER; i < wire->len; i += 2) {
        uint8_t high = wire->ptr[i];

        wire->ptr[i] = wire->ptr[i + 1];
        wire->ptr[i + 1] = high;
    }
    return hash_bytes(bytes_of(wire->ptr + NUMERIC_HEADER, wire->len - NUMERIC_HEADER)) ^
           (uint64_t)(int64_t)weight;
}

/* Dates and times count from PostgreSQL's epoch on the wire. */
static uint64_t hash_wire(const struct datum *v)
{
    struct buf wire = {0};
    uint64_t hash = 0;

    datum_to_binary(v, &wire);
    if (v->type == TYPE_NUMERIC) {
        hash = hash_numeric(&wire);
    } else {
        for (size_t i = 0; i < wire.len; i++)
            hash = hash << 8 | wire.ptr[i];
        hash = hash_integer((int64_t)hash);
    }
    buf_fini(&wire);
    return hash;
}

static uint64_t hash_padded(struct bytes text)
{
    while (text.len > 0 && text.ptr[text.len - 1] == ' ')
        text.len--;
    return hash_bytes(text);
}

enum method { UNHASHABLE, INTEGER, FLAG, FLOAT, BYTES, PADDED, UUID, WIRE };

static enum method method_of(enum sql_type type)
{
    static const enum method methods[TYPE_COUNT] = {
        [TYPE_BOOL] = FLAG,    [TYPE_INT2] = INTEGER,   [TYPE_INT4] = INTEGER,
        [TYPE_INT8] = INTEGER, [TYPE_OID] = INTEGER,    [TYPE_FLOAT4] = FLOAT,
        [TYPE_FLOAT8] = FLOAT, [TYPE_TEXT] = BYTES,     [TYPE_VARCHAR] = BYTES,
        [TYPE_NAME] = BYTES,   [TYPE_BYTEA] = BYTES,    [TYPE_BPCHAR] = PADDED,
        [TYPE_UUID] = UUID,    [TYPE_NUMERIC] = WIRE,   [TYPE_DATE] = WIRE,
        [TYPE_TIME] = WIRE,    [TYPE_TIMESTAMP] = WIRE, [TYPE_TIMESTAMPTZ] = WIRE};

    return methods[type_kind(type)];
}

bool partition_can_hash(enum sql_type type)
{
    return method_of(type) != UNHASHABLE;
}

static uint64_t hash_value(const struct datum *v)
{
    switch (method_of(v->type)) {
    case INTEGER:
        return hash_integer(v->i);
    case FLAG:
        return hash_integer(v->b);
    case FLOAT:
        return hash_float(v->d);
    case BYTES:
        return hash_bytes(v->s);
    case PADDED:
        return hash_padded(v->s);
    case UUID:
        return hash_bytes(bytes_of(v->uuid, sizeof v->uuid));
    case WIRE:
    case UNHASHABLE:
        break;
    }
    return hash_wire(v);
}

uint64_t partition_hash(const struct datum *key, size_t n)
{
    uint64_t all = 0;

    for (size_t i = 0; i < n; i++) {
        if (!key[i].null)
            all ^= hash_value(&key[i]) + COMBINE + (all << 54) + (all >> 7);
    }
    return all;
}
