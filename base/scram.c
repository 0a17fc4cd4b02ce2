#include "base/scram.h"

#include <openssl/crypto.h>
#include <openssl/evp.h>
#include <openssl/hmac.h>
#include <openssl/rand.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/check.h"
#include "base/scram_password.h"
#include "base/sha2.h"

enum { SALT = 16, NONCE = 18, KEY_TEXT = (SCRAM_KEY + 2) / 3 * 4 };

static void hmac(const uint8_t *key, size_t key_len, struct bytes data, uint8_t out[SCRAM_KEY])
{
    bool done = HMAC(EVP_sha256(), key, (int)key_len, data.ptr, data.len, out, NULL) != NULL;

    ASSERT(done); /* it fails for want of memory alone */
}

static void hash(const uint8_t in[SCRAM_KEY], uint8_t out[SCRAM_KEY])
{
    sha2(SHA2_256, bytes_of(in, SCRAM_KEY), out);
}

/* Base64 */

/* `out` has room for 4 bytes for each 3, and a zero. */
static void put_base64(const uint8_t *in, size_t len, char *out)
{
    (void)EVP_EncodeBlock((unsigned char *)out, in, (int)len); /* its length is known */
}

/* Bytes of the text, which may have `max`; -1: it is not base64, or longer. */
static int get_base64(struct bytes text, uint8_t *out, size_t max)
{
    uint8_t room[SCRAM_MESSAGE_MAX];
    int n, padding = 0;

    if (text.len == 0 || text.len % 4 != 0 || text.len / 4 * 3 > sizeof room)
        return -1;
    for (size_t i = 0; i < text.len; i++)
        if (text.ptr[i] <= ' ') /* which OpenSSL would pass over */
            return -1;
    padding = (text.ptr[text.len - 1] == '=') + (text.ptr[text.len - 2] == '=');
    n = EVP_DecodeBlock(room, text.ptr, (int)text.len) - padding;
    if (n < 0 || (size_t)n > max)
        return -1;
    memcpy(out, room, (size_t)n);
    return n;
}

/* Verifiers */

/* Up to the next `end`, which is taken away as well; all that is left if there is none. */
static struct bytes next_part(struct bytes *text, char end)
{
    const uint8_t *at = text->len == 0 ? NULL : memchr(text->ptr, end, text->len);
    struct bytes part = {text->ptr, at == NULL ? text->len : (size_t)(at - text->ptr)};
    size_t taken = part.len + (at != NULL);

    text->ptr += taken;
    text->len -= taken;
    return part;
}

bool scram_verifier_parse(const char *text, struct scram_verifier *out)
{
    struct bytes rest = bytes_str(text);
    struct bytes mechanism = next_part(&rest, '$'), iterations = next_part(&rest, ':');
    struct bytes salt = next_part(&rest, '$'), stored = next_part(&rest, ':');
    struct scram_verifier v = {0};
    int salt_len = get_base64(salt, v.salt, sizeof v.salt);
    char *end;
    long n;

    if (!bytes_eq(mechanism, bytes_str(SCRAM_MECHANISM)) || iterations.len == 0 || salt_len <= 0 ||
        get_base64(stored, v.stored_key, SCRAM_KEY) != SCRAM_KEY ||
        get_base64(rest, v.server_key, SCRAM_KEY) != SCRAM_KEY)
        return false;
    n = strtol((const char *)iterations.ptr, &end, 10);
    if ((const uint8_t *)end != iterations.ptr + iterations.len || n < 1 || n > INT32_MAX)
        return false;
    v.iterations = (int)n;
    v.salt_len = (size_t)salt_len;
    *out = v;
    return true;
}

void scram_verifier_print(const struct scram_verifier *v, char out[SCRAM_VERIFIER_MAX])
{
    char salt[SCRAM_SALT_MAX * 2], stored[KEY_TEXT + 1], server[KEY_TEXT + 1];

    put_base64(v->salt, v->salt_len, salt);
    put_base64(v->stored_key, SCRAM_KEY, stored);
    put_base64(v->server_key, SCRAM_KEY, server);
    (void)snprintf(out, SCRAM_VERIFIER_MAX, "%s$%d:%s$%s:%s", SCRAM_MECHANISM, v->iterations, salt,
                   stored, server); /* it fits */
}

/* Sets the keys of a verifier that has its salt and iterations. */
static bool derive_keys(struct scram_verifier *v, struct bytes password)
{
    uint8_t salted[SCRAM_KEY], client_key[SCRAM_KEY];

    if (PKCS5_PBKDF2_HMAC((const char *)password.ptr, (int)password.len, v->salt, (int)v->salt_len,
                          v->iterations, EVP_sha256(), SCRAM_KEY, salted) != 1)
        return false;
    hmac(salted, SCRAM_KEY, bytes_str("Client Key"), client_key);
    hmac(salted, SCRAM_KEY, bytes_str("Server Key"), v->server_key);
    hash(client_key, v->stored_key);
    OPENSSL_cleanse(salted, sizeof salted);
    OPENSSL_cleanse(client_key, sizeof client_key);
    return true;
}

bool scram_verifier_make(struct bytes password, struct scram_verifier *out)
{
    struct scram_verifier v = {.iterations = SCRAM_ITERATIONS, .salt_len = SALT};

    if (RAND_bytes(v.salt, SALT) != 1 || !derive_keys(&v, password))
        return false;
    *out = v;
    return true;
}

bool scram_password_matches(const struct scram_verifier *v, struct bytes password)
{
    struct scram_verifier given = *v;

    return v->iterations <= SCRAM_PASSWORD_ITERATIONS_MAX && derive_keys(&given, password) &&
           CRYPTO_memcmp(given.stored_key, v->stored_key, SCRAM_KEY) == 0;
}

void scram_verifier_mock(struct bytes secret, const char *name, struct scram_verifier *out)
{
    uint8_t salt[SCRAM_KEY];

    *out = (struct scram_verifier){.iterations = SCRAM_ITERATIONS, .salt_len = SALT};
    hmac(secret.ptr, secret.len, bytes_str(name), salt);
    memcpy(out->salt, salt, SALT);
    /* Keys that belong to no password: nobody finds what hashes to the first one. */
    hmac(salt, SCRAM_KEY, secret, out->stored_key);
    hmac(salt, SCRAM_KEY, bytes_of(out->stored_key, SCRAM_KEY), out->server_key);
}

/* The exchange */

/* "r=...": the value, if the next attribute is this one. */
static bool attribute(struct bytes *message, char name, struct bytes *out)
{
    struct bytes part = next_part(message, ',');

    if (part.len < 2 || part.ptr[0] != (uint8_t)name || part.ptr[1] != '=')
        return false;
    *out = bytes_of(part.ptr + 2, part.len - 2);
    return true;
}

/* "n" the client binds nothing, "y" it would have if we could, "p=..." it does. Another name than that of the login is refused. */
static bool take_header(struct scram *s, struct bytes *message)
{
    const uint8_t *begin = message->ptr;
    struct bytes binds = next_part(message, ','), other = next_part(message, ',');
    bool fits = s->plus ? bytes_eq(binds, bytes_str("p=tls-server-end-point"))
                        : bytes_eq(binds, bytes_str("n")) ||
                              (bytes_eq(binds, bytes_str("y")) && s->binding.len == 0);
    size_t len = (size_t)(message->ptr - begin);

    if (!fits || other.len != 0 || len >= sizeof s->header)
        return false;
    memcpy(s->header, begin, len);
    s->header[len] = '\0';
    return true;
}

static bool printable(struct bytes b)
{
    for (size_t i = 0; i < b.len; i++)
        if (b.ptr[i] < 0x21 || b.ptr[i] > 0x7e)
            return false;
    return b.len > 0;
}

enum scram_result scram_begin(struct scram *s, struct bytes message, struct buf *out)
{
    uint8_t random[NONCE];
    char own[NONCE / 3 * 4 + 1], salt[SCRAM_SALT_MAX * 2];
    struct bytes bare, rest, name, nonce;
    int len;

    if (message.len > SCRAM_MESSAGE_MAX || !take_header(s, &message))
        return SCRAM_MALFORMED;
    bare = rest = message;
    if (!attribute(&rest, 'n', &name) || !attribute(&rest, 'r', &nonce) || !printable(nonce) ||
        RAND_bytes(random, NONCE) != 1)
        return SCRAM_MALFORMED;
    put_base64(random, NONCE, own);
    put_base64(s->verifier.salt, s->verifier.salt_len, salt);
    (void)snprintf(s->nonce, sizeof s->nonce, "%.*s%s", (int)nonce.len, (const char *)nonce.ptr,
                   own);
    len = snprintf(s->first, sizeof s->first, "%.*s,r=%s,s=%s,i=%d", (int)bare.len,
                   (const char *)bare.ptr, s->nonce, salt, s->verifier.iterations);
    ASSERT(len > 0 && (size_t)len < sizeof s->first);
    buf_put(out, s->first + bare.len + 1, (size_t)len - bare.len - 1);
    return SCRAM_GOES_ON;
}

/* "c=": the header once more, and what the connection is known by. */
static bool is_bound(const struct scram *s, struct bytes said)
{
    uint8_t got[SCRAM_MESSAGE_MAX];
    int n = get_base64(said, got, sizeof got);
    size_t header = strlen(s->header), bound = s->plus ? s->binding.len : 0;

    return n >= 0 && (size_t)n == header + bound && memcmp(got, s->header, header) == 0 &&
           (bound == 0 || CRYPTO_memcmp(got + header, s->binding.ptr, bound) == 0);
}

/* The client's key is the proof without its signature; we know what it hashes to. */
static bool is_proof(const struct scram *s, struct bytes signed_text,
                     const uint8_t proof[SCRAM_KEY])
{
    uint8_t signature[SCRAM_KEY], key[SCRAM_KEY], hashed[SCRAM_KEY];

    hmac(s->verifier.stored_key, SCRAM_KEY, signed_text, signature);
    for (int i = 0; i < SCRAM_KEY; i++)
        key[i] = proof[i] ^ signature[i];
    hash(key, hashed);
    return CRYPTO_memcmp(hashed, s->verifier.stored_key, SCRAM_KEY) == 0;
}

enum scram_result scram_finish(struct scram *s, struct bytes message, struct buf *out)
{
    uint8_t proof[SCRAM_KEY], signature[SCRAM_KEY];
    char text[KEY_TEXT + 1];
    struct bytes rest = message, binding, nonce, said;
    struct buf all = {0};
    size_t proof_at;
    enum scram_result result = SCRAM_WRONG;

    if (message.len > SCRAM_MESSAGE_MAX || !attribute(&rest, 'c', &binding) ||
        !attribute(&rest, 'r', &nonce) || !bytes_eq(nonce, bytes_str(s->nonce)) ||
        !is_bound(s, binding))
        return SCRAM_MALFORMED;
    /* Extensions may stand between; the proof is the last. */
    while (rest.len > 0 && rest.ptr[0] != 'p')
        (void)next_part(&rest, ',');
    proof_at = message.len - rest.len;
    if (!attribute(&rest, 'p', &said) || rest.len != 0 ||
        get_base64(said, proof, SCRAM_KEY) != SCRAM_KEY)
        return SCRAM_MALFORMED;
    buf_put(&all, s->first, strlen(s->first));
    buf_put_u8(&all, ',');
    buf_put(&all, message.ptr, proof_at - 1);
    if (is_proof(s, buf_bytes(&all), proof)) {
        hmac(s->verifier.server_key, SCRAM_KEY, buf_bytes(&all), signature);
        put_base64(signature, SCRAM_KEY, text);
        buf_put(out, "v=", 2);
        buf_put(out, text, KEY_TEXT);
        result = SCRAM_PROVEN;
    }
    buf_fini(&all);
    return result;
}
