/* The functions of the extension pgcrypto: digests, random bytes, and passwords by libcrypt. */
#include <crypt.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/random.h>

#include "base/digest.h"
#include "sql/func/func_int.h"

enum {
    RANDOM_BYTES_MAX = 1024,
    GETENTROPY_BYTES = 256, /* that one call gives */
    BLOWFISH_COST_MAX = 16, /* some seconds, in which the statement cannot be cancelled */
    BLOWFISH_PASSWORD_BYTES = 72,
    DES_PASSWORD_BYTES = 8
};

static const char *c_string(struct bytes s, struct arena *mem)
{
    return arena_strndup(mem, s.len > 0 ? (const char *)s.ptr : "", s.len);
}

/* (data, algorithm), or (data, key, algorithm) for an HMAC */
static enum status hash(FUNC_ARGS)
{
    const char *algorithm = c_string(args[n - 1].s, mem);
    struct digest d;

    FUNC_UNUSED;
    if (!(n == 2 ? digest_of(algorithm, args[0].s, &d)
                 : digest_hmac(algorithm, args[1].s, args[0].s, &d)))
        return err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE,
                       "Cannot use \"%s\": No such hash algorithm", algorithm);
    *out = (struct datum){.type = TYPE_BYTEA, .s = arena_copy(mem, bytes_of(d.bytes, d.len))};
    return ST_OK;
}

static enum status random_bytes(FUNC_ARGS)
{
    size_t len = (size_t)args[0].i;
    uint8_t *bytes;

    FUNC_UNUSED;
    if (args[0].i < 1 || args[0].i > RANDOM_BYTES_MAX)
        return err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE,
                       "the length must be between 1 and %d", RANDOM_BYTES_MAX);
    bytes = arena_alloc(mem, len);
    for (size_t at = 0; at < len; at += GETENTROPY_BYTES) {
        if (getentropy(bytes + at, len - at < GETENTROPY_BYTES ? len - at : GETENTROPY_BYTES) != 0)
            return err_set(err, ST_REJECT, SQLSTATE_INTERNAL_ERROR,
                           "could not generate random values");
    }
    *out = (struct datum){.type = TYPE_BYTEA, .s = bytes_of(bytes, len)};
    return ST_OK;
}

/* Passwords. */

static enum status bad_salt_request(const char *why, struct err *err)
{
    return err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE, "gen_salt: %s", why);
}

/* (algorithm [, rounds]) */
static enum status gen_salt(FUNC_ARGS)
{
    static const struct scheme {
        const char *name, *prefix;
        int64_t rounds, min, max;
    } schemes[] = {{"des", "", 25, 25, 25},
                   {"md5", "$1$", 1000, 1000, 1000},
                   {"xdes", "_", 725, 1, 0xffffff},
                   {"bf", "$2a$", 6, 4, 31}};
    const struct scheme *s = schemes, *end = schemes + sizeof schemes / sizeof schemes[0];
    const char *name = c_string(args[0].s, mem);
    char *salt = arena_alloc(mem, CRYPT_GENSALT_OUTPUT_SIZE);
    int64_t rounds;

    FUNC_UNUSED;
    while (s < end && strcasecmp(name, s->name) != 0)
        s++;
    if (s == end)
        return bad_salt_request("Unknown salt algorithm", err);
    rounds = n > 1 && args[1].i != 0 ? args[1].i : s->rounds;
    if (rounds < s->min || rounds > s->max || (s->prefix[0] == '_' && rounds % 2 == 0))
        return bad_salt_request("Incorrect number of rounds", err);
    if (crypt_gensalt_rn(s->prefix, s->min == s->max ? 0 : (unsigned long)rounds, NULL, 0, salt,
                         CRYPT_GENSALT_OUTPUT_SIZE) == NULL)
        return bad_salt_request("Failed to generate a salt", err);
    return func_put_text(bytes_str(salt), out);
}

static enum status bad_salt(struct err *err)
{
    return err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE, "invalid salt");
}

/* (password, salt or hash). libcrypt's other schemes are refused: a salt could make them take any
 * amount of time and memory. */
static enum status hash_password(FUNC_ARGS)
{
    const char *salt = c_string(args[1].s, mem), *hashed;
    bool blowfish = strncmp(salt, "$2", 2) == 0 && args[1].s.len > strlen("$2a$");
    bool des = salt[0] != '$' && salt[0] != '_';
    size_t used = blowfish ? BLOWFISH_PASSWORD_BYTES : des ? DES_PASSWORD_BYTES : SIZE_MAX;
    struct bytes password = bytes_of(args[0].s.ptr, args[0].s.len < used ? args[0].s.len : used);
    enum status st;

    (void)n;
    if (salt[0] == '$' && !blowfish && strncmp(salt, "$1$", 3) != 0)
        return bad_salt(err);
    if (blowfish && strtol(salt + strlen("$2a$"), NULL, 10) > BLOWFISH_COST_MAX)
        return err_set(err, ST_REJECT, SQLSTATE_PROGRAM_LIMIT_EXCEEDED,
                       "the cost of a Blowfish salt may be at most %d", BLOWFISH_COST_MAX);
    if (password.len >= CRYPT_MAX_PASSPHRASE_SIZE)
        return err_set(err, ST_REJECT, SQLSTATE_PROGRAM_LIMIT_EXCEEDED,
                       "a password may have at most %d bytes", CRYPT_MAX_PASSPHRASE_SIZE - 1);
    /* libcrypt takes a longer DES salt for another scheme. */
    if (des && args[1].s.len > 2)
        salt = arena_strndup(mem, salt, 2);
    TRY(limit_progress(env, err));
    hashed = crypt_rn(c_string(password, mem), salt, arena_zalloc(mem, sizeof(struct crypt_data)),
                      sizeof(struct crypt_data));
    st = hashed == NULL ? bad_salt(err) : func_put_text(bytes_str(hashed), out);
out:
    return st;
}

#define HMAC(t)                                                                           \
    {                                                                                     \
        .name = "hmac", .n_args = 3, .args = {(t), (t), TYPE_TEXT}, .result = TYPE_BYTEA, \
        .call = hash                                                                      \
    }
#define RANDOM(fname, n, r, fn, ...)                                               \
    {                                                                              \
        .name = (fname), .n_args = (n), .args = {__VA_ARGS__}, .result = TYPE_##r, \
        .volatility = FUNC_VOLATILE, .call = (fn)                                  \
    }

static const struct func table[] = {
    FUNC_BINARY("digest", TEXT, TEXT, BYTEA, hash),
    FUNC_BINARY("digest", BYTEA, TEXT, BYTEA, hash),
    HMAC(TYPE_TEXT),
    HMAC(TYPE_BYTEA),
    FUNC_BINARY("crypt", TEXT, TEXT, TEXT, hash_password),
    RANDOM("gen_salt", 1, TEXT, gen_salt, TYPE_TEXT),
    RANDOM("gen_salt", 2, TEXT, gen_salt, TYPE_TEXT, TYPE_INT4),
    RANDOM("gen_random_bytes", 1, BYTEA, random_bytes, TYPE_INT4),
    RANDOM("gen_random_uuid", 0, UUID, func_random_uuid, TYPE_UNKNOWN),
};

const struct func_table func_pgcrypto_table = {table, sizeof table / sizeof table[0]};
