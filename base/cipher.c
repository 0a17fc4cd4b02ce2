#include "base/cipher.h"

#include <limits.h>
#include <openssl/crypto.h>
#include <openssl/evp.h>
#include <openssl/hmac.h>
#include <openssl/kdf.h>
#include <openssl/rand.h>
#include <stdlib.h>

#include "base/check.h"

enum { NONCE = 12 };

struct cipher {
    EVP_CIPHER_CTX *gcm;
};

/* With valid arguments the library fails only for lack of memory or entropy. */
static void must(int result)
{
    ASSERT(result > 0);
}

void cipher_random(uint8_t *out, size_t len)
{
    must(RAND_bytes(out, (int)len));
}

bool cipher_md5_text(struct bytes data, char out[static CIPHER_MD5_TEXT])
{
    uint8_t sum[EVP_MAX_MD_SIZE];
    unsigned len = 0;

    return EVP_Digest(data.ptr, data.len, sum, &len, EVP_md5(), NULL) > 0 &&
           EVP_EncodeBlock((unsigned char *)out, sum, (int)len) == CIPHER_MD5_TEXT - 1;
}

void cipher_derive(const uint8_t master[static CIPHER_KEY], struct bytes salt, const char *purpose,
                   uint8_t *out, size_t len)
{
    EVP_PKEY_CTX *kdf = EVP_PKEY_CTX_new_id(EVP_PKEY_HKDF, NULL);

    ASSERT(kdf != NULL);
    must(EVP_PKEY_derive_init(kdf));
    must(EVP_PKEY_CTX_set_hkdf_md(kdf, EVP_sha256()));
    must(EVP_PKEY_CTX_set1_hkdf_key(kdf, master, CIPHER_KEY));
    if (salt.len > 0)
        must(EVP_PKEY_CTX_set1_hkdf_salt(kdf, salt.ptr, (int)salt.len));
    must(EVP_PKEY_CTX_add1_hkdf_info(kdf, (const uint8_t *)purpose, (int)strlen(purpose)));
    must(EVP_PKEY_derive(kdf, out, &len));
    EVP_PKEY_CTX_free(kdf);
}

void cipher_mac(const uint8_t key[static CIPHER_KEY], struct bytes data,
                uint8_t out[static CIPHER_MAC])
{
    uint8_t whole[EVP_MAX_MD_SIZE];

    must(HMAC(EVP_sha256(), key, CIPHER_KEY, data.ptr, data.len, whole, NULL) != NULL);
    memcpy(out, whole, CIPHER_MAC);
}

bool cipher_equal(const void *a, const void *b, size_t len)
{
    return CRYPTO_memcmp(a, b, len) == 0;
}

struct cipher *cipher_new(const uint8_t key[static CIPHER_KEY])
{
    struct cipher *c = xmalloc(sizeof *c);

    c->gcm = EVP_CIPHER_CTX_new();
    ASSERT(c->gcm != NULL);
    must(EVP_CipherInit_ex(c->gcm, EVP_aes_256_gcm(), NULL, key, NULL, true));
    return c;
}

void cipher_free(struct cipher *c)
{
    if (c != NULL)
        EVP_CIPHER_CTX_free(c->gcm);
    free(c);
}

void cipher_set_key(struct cipher *c, const uint8_t key[static CIPHER_KEY])
{
    must(EVP_CipherInit_ex(c->gcm, NULL, NULL, key, NULL, true));
}

static void begin(struct cipher *c, uint64_t nonce, struct bytes associated, bool encrypt)
{
    uint8_t iv[NONCE] = {0};
    int n;

    be64_put(iv + NONCE - sizeof nonce, nonce);
    must(EVP_CipherInit_ex(c->gcm, NULL, NULL, NULL, iv, encrypt));
    if (associated.len > 0)
        must(EVP_CipherUpdate(c->gcm, NULL, &n, associated.ptr, (int)associated.len));
}

void cipher_encrypt(struct cipher *c, uint64_t nonce, struct bytes associated, struct bytes plain,
                    uint8_t *out)
{
    int n;

    ASSERT(plain.len <= INT_MAX);
    begin(c, nonce, associated, true);
    if (plain.len > 0)
        must(EVP_CipherUpdate(c->gcm, out, &n, plain.ptr, (int)plain.len));
    must(EVP_CipherFinal_ex(c->gcm, out + plain.len, &n));
    must(EVP_CIPHER_CTX_ctrl(c->gcm, EVP_CTRL_GCM_GET_TAG, CIPHER_TAG, out + plain.len));
}

bool cipher_decrypt(struct cipher *c, uint64_t nonce, struct bytes associated, struct bytes sealed,
                    uint8_t *out)
{
    size_t len = sealed.len - CIPHER_TAG;
    uint8_t tag[CIPHER_TAG];
    int n;

    if (sealed.len < CIPHER_TAG || sealed.len > INT_MAX)
        return false;
    begin(c, nonce, associated, false);
    memcpy(tag, sealed.ptr + len, sizeof tag);
    if (len > 0)
        must(EVP_CipherUpdate(c->gcm, out, &n, sealed.ptr, (int)len));
    must(EVP_CIPHER_CTX_ctrl(c->gcm, EVP_CTRL_GCM_SET_TAG, sizeof tag, tag));
    return EVP_CipherFinal_ex(c->gcm, tag, &n) > 0;
}

void cipher_seal(const uint8_t key[static CIPHER_KEY], uint64_t nonce, struct bytes associated,
                 uint8_t *data, size_t len)
{
    struct cipher *c = cipher_new(key);

    cipher_encrypt(c, nonce, associated, bytes_of(data, len), data);
    cipher_free(c);
}

bool cipher_open(const uint8_t key[static CIPHER_KEY], uint64_t nonce, struct bytes associated,
                 struct bytes sealed, struct buf *out)
{
    struct cipher *c;
    bool authentic;

    if (sealed.len <= CIPHER_TAG || sealed.len > INT_MAX)
        return false;
    c = cipher_new(key);
    buf_reset(out);
    authentic =
        cipher_decrypt(c, nonce, associated, sealed, buf_extend(out, sealed.len - CIPHER_TAG));
    cipher_free(c);
    return authentic;
}
