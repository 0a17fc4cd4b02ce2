#include "base/cipher.h"

#include <limits.h>
#include <openssl/crypto.h>
#include <openssl/evp.h>
#include <openssl/hmac.h>
#include <openssl/kdf.h>
#include <openssl/rand.h>

#include "base/check.h"

enum { NONCE = 12 };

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

static EVP_CIPHER_CTX *begin(const uint8_t *key, uint64_t nonce, struct bytes associated,
                             bool encrypt)
{
    EVP_CIPHER_CTX *gcm = EVP_CIPHER_CTX_new();
    uint8_t iv[NONCE] = {0};
    int n;

    ASSERT(gcm != NULL);
    be64_put(iv + NONCE - sizeof nonce, nonce);
    must(EVP_CipherInit_ex(gcm, EVP_aes_256_gcm(), NULL, key, iv, encrypt));
    must(EVP_CipherUpdate(gcm, NULL, &n, associated.ptr, (int)associated.len));
    return gcm;
}

void cipher_seal(const uint8_t key[static CIPHER_KEY], uint64_t nonce, struct bytes associated,
                 uint8_t *data, size_t len)
{
    EVP_CIPHER_CTX *gcm = begin(key, nonce, associated, true);
    int n;

    ASSERT(len <= INT_MAX);
    must(EVP_CipherUpdate(gcm, data, &n, data, (int)len));
    must(EVP_CipherFinal_ex(gcm, data + len, &n));
    must(EVP_CIPHER_CTX_ctrl(gcm, EVP_CTRL_GCM_GET_TAG, CIPHER_TAG, data + len));
    EVP_CIPHER_CTX_free(gcm);
}

bool cipher_open(const uint8_t key[static CIPHER_KEY], uint64_t nonce, struct bytes associated,
                 struct bytes sealed, struct buf *out)
{
    size_t len = sealed.len - CIPHER_TAG;
    uint8_t tag[CIPHER_TAG];
    EVP_CIPHER_CTX *gcm;
    bool authentic;
    int n;

    if (sealed.len <= CIPHER_TAG || sealed.len > INT_MAX)
        return false;
    gcm = begin(key, nonce, associated, false);
    memcpy(tag, sealed.ptr + len, sizeof tag);
    buf_reset(out);
    must(EVP_CipherUpdate(gcm, buf_extend(out, len), &n, sealed.ptr, (int)len));
    must(EVP_CIPHER_CTX_ctrl(gcm, EVP_CTRL_GCM_SET_TAG, sizeof tag, tag));
    authentic = EVP_CipherFinal_ex(gcm, tag, &n) > 0;
    EVP_CIPHER_CTX_free(gcm);
    return authentic;
}
