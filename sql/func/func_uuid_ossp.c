/* The functions of the extension uuid-ossp: the UUIDs of RFC 4122. */
#include <string.h>

#include "base/digest.h"
#include "sql/func/func_int.h"

/* The clock of version 1 counts in 100 ns from 15 October 1582. */
#define TICKS_AT_UNIX_EPOCH UINT64_C(122192928000000000)
enum { TICKS_PER_US = 10, NODE_AT = 10 };

static void set_version(struct datum *d, int version)
{
    d->uuid[6] = (uint8_t)((d->uuid[6] & 0x0f) | version << 4);
    d->uuid[8] = (uint8_t)((d->uuid[8] & 0x3f) | 0x80);
}

#define CONSTANT(fn, text)                                                 \
    static enum status fn(FUNC_ARGS)                                       \
    {                                                                      \
        FUNC_UNUSED;                                                       \
        return datum_from_text(TYPE_UUID, bytes_str(text), mem, out, err); \
    }
CONSTANT(nil, "00000000-0000-0000-0000-000000000000")
CONSTANT(ns_dns, "6ba7b810-9dad-11d1-80b4-00c04fd430c8")
CONSTANT(ns_url, "6ba7b811-9dad-11d1-80b4-00c04fd430c8")
CONSTANT(ns_oid, "6ba7b812-9dad-11d1-80b4-00c04fd430c8")
CONSTANT(ns_x500, "6ba7b814-9dad-11d1-80b4-00c04fd430c8")

/* The clock sequence and the node are random in each value, so no state is shared (section 4.5). */
static enum status from_clock(FUNC_ARGS)
{
    static const uint8_t shifts[] = {24, 16, 8, 0, 40, 32, 56, 48};
    uint64_t ticks = TICKS_AT_UNIX_EPOCH + (uint64_t)func_clock_us(env) * TICKS_PER_US;
    enum status st;

    TRY(func_random_uuid(env, args, n, mem, out, err));
    for (size_t i = 0; i < sizeof shifts; i++)
        out->uuid[i] = (uint8_t)(ticks >> shifts[i]);
    out->uuid[NODE_AT] |= 3; /* multicast and locally administered: no card has this address */
    set_version(out, 1);
out:
    return st;
}

static enum status from_name(const char *algorithm, int version, const struct datum *args,
                             struct datum *out, struct err *err)
{
    struct buf input = {0};
    struct digest hash;
    bool hashed;

    buf_put(&input, args[0].uuid, sizeof args[0].uuid);
    buf_put(&input, args[1].s.ptr, args[1].s.len);
    hashed = digest_of(algorithm, buf_bytes(&input), &hash);
    buf_fini(&input);
    if (!hashed)
        return err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                       "OpenSSL on this node does not provide %s", algorithm);
    *out = (struct datum){.type = TYPE_UUID};
    memcpy(out->uuid, hash.bytes, sizeof out->uuid);
    set_version(out, version);
    return ST_OK;
}

static enum status from_md5(FUNC_ARGS)
{
    FUNC_UNUSED;
    return from_name("md5", 3, args, out, err);
}

static enum status from_sha1(FUNC_ARGS)
{
    FUNC_UNUSED;
    return from_name("sha1", 5, args, out, err);
}

#define NULLARY(fname, kind, fn)                                                      \
    {                                                                                 \
        .name = (fname), .result = TYPE_UUID, .volatility = FUNC_##kind, .call = (fn) \
    }

static const struct func table[] = {
    NULLARY("uuid_nil", IMMUTABLE, nil),
    NULLARY("uuid_ns_dns", IMMUTABLE, ns_dns),
    NULLARY("uuid_ns_url", IMMUTABLE, ns_url),
    NULLARY("uuid_ns_oid", IMMUTABLE, ns_oid),
    NULLARY("uuid_ns_x500", IMMUTABLE, ns_x500),
    NULLARY("uuid_generate_v1", VOLATILE, from_clock),
    NULLARY("uuid_generate_v1mc", VOLATILE, from_clock),
    NULLARY("uuid_generate_v4", VOLATILE, func_random_uuid),
    FUNC_BINARY("uuid_generate_v3", UUID, TEXT, UUID, from_md5),
    FUNC_BINARY("uuid_generate_v5", UUID, TEXT, UUID, from_sha1),
};

const struct func_table func_uuid_ossp_table = {table, sizeof table / sizeof table[0]};
