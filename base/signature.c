#include "base/signature.h"

#include <openssl/core_names.h>
#include <openssl/ec.h>
#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/param_build.h>
#include <openssl/rsa.h>

enum { COORDINATE_BYTES_MAX = 66, NUMBER_BYTES_MAX = SIGNATURE_RSA_BITS_MAX / 8 + 1 };

static const struct curve {
    const char *name; /* NULL for the kinds that are not ECDSA */
    size_t coordinate_len;
} curves[PUBLIC_KEY_ED25519 + 1] = {[PUBLIC_KEY_P256] = {"P-256", 32},
                                    [PUBLIC_KEY_P384] = {"P-384", 48},
                                    [PUBLIC_KEY_P521] = {"P-521", COORDINATE_BYTES_MAX}};

/* This and the next functions return NULL if the key is invalid. */
static EVP_PKEY *key_from_parameters(const char *type, OSSL_PARAM_BLD *builder)
{
    EVP_PKEY_CTX *ctx = EVP_PKEY_CTX_new_from_name(NULL, type, NULL);
    OSSL_PARAM *parameters = OSSL_PARAM_BLD_to_param(builder);
    EVP_PKEY *key = NULL;

    if (ctx != NULL && parameters != NULL && EVP_PKEY_fromdata_init(ctx) == 1)
        (void)EVP_PKEY_fromdata(ctx, &key, EVP_PKEY_PUBLIC_KEY, parameters); /* or key stays NULL */
    OSSL_PARAM_free(parameters);
    EVP_PKEY_CTX_free(ctx);
    return key;
}

static BIGNUM *number_of(struct bytes b)
{
    return b.len <= NUMBER_BYTES_MAX ? BN_bin2bn(b.ptr, (int)b.len, NULL) : NULL;
}

static EVP_PKEY *rsa_key(const struct public_key *k, OSSL_PARAM_BLD *builder)
{
    BIGNUM *n = number_of(k->first), *e = number_of(k->second);
    EVP_PKEY *key = NULL;

    if (n != NULL && e != NULL && BN_num_bits(n) >= SIGNATURE_RSA_BITS_MIN && !BN_is_one(e) &&
        OSSL_PARAM_BLD_push_BN(builder, OSSL_PKEY_PARAM_RSA_N, n) == 1 &&
        OSSL_PARAM_BLD_push_BN(builder, OSSL_PKEY_PARAM_RSA_E, e) == 1)
        key = key_from_parameters("RSA", builder);
    BN_free(n);
    BN_free(e);
    return key;
}

/* Some issuers drop the leading zeros of a coordinate. */
static EVP_PKEY *ecdsa_key(const struct public_key *k, OSSL_PARAM_BLD *builder)
{
    uint8_t point[1 + 2 * COORDINATE_BYTES_MAX] = {POINT_CONVERSION_UNCOMPRESSED};
    const struct curve *curve = &curves[k->kind];
    size_t len = curve->coordinate_len;

    if (k->first.len == 0 || k->first.len > len || k->second.len == 0 || k->second.len > len)
        return NULL;
    memcpy(point + 1 + len - k->first.len, k->first.ptr, k->first.len);
    memcpy(point + 1 + 2 * len - k->second.len, k->second.ptr, k->second.len);
    if (OSSL_PARAM_BLD_push_utf8_string(builder, OSSL_PKEY_PARAM_GROUP_NAME, curve->name, 0) != 1 ||
        OSSL_PARAM_BLD_push_octet_string(builder, OSSL_PKEY_PARAM_PUB_KEY, point, 1 + 2 * len) != 1)
        return NULL;
    return key_from_parameters("EC", builder);
}

static EVP_PKEY *make_key(const struct public_key *k)
{
    OSSL_PARAM_BLD *builder;
    EVP_PKEY *key = NULL;

    if (k->kind == PUBLIC_KEY_ED25519)
        return EVP_PKEY_new_raw_public_key(EVP_PKEY_ED25519, NULL, k->first.ptr, k->first.len);
    builder = OSSL_PARAM_BLD_new();
    if (builder != NULL)
        key = k->kind == PUBLIC_KEY_RSA ? rsa_key(k, builder) : ecdsa_key(k, builder);
    OSSL_PARAM_BLD_free(builder);
    return key;
}

/* Converts r and s to the DER form that OpenSSL expects. Returns its length, or 0. The caller frees
 * *out with OPENSSL_free(). */
static size_t ecdsa_to_der(struct bytes signature, size_t len, unsigned char **out)
{
    ECDSA_SIG *pair;
    BIGNUM *r, *s;
    int der_len = 0;

    if (signature.len != 2 * len)
        return 0;
    pair = ECDSA_SIG_new();
    r = number_of(bytes_of(signature.ptr, len));
    s = number_of(bytes_of(signature.ptr + len, len));
    if (pair != NULL && ECDSA_SIG_set0(pair, r, s) == 1) {
        der_len = i2d_ECDSA_SIG(pair, out);
    } else {
        BN_free(r);
        BN_free(s);
    }
    ECDSA_SIG_free(pair);
    return der_len > 0 ? (size_t)der_len : 0;
}

static const EVP_MD *digest_of(enum sha2_kind kind)
{
    return kind == SHA2_512 ? EVP_sha512() : kind == SHA2_384 ? EVP_sha384() : EVP_sha256();
}

bool signature_verify(const struct public_key *key, struct signature_scheme scheme,
                      struct bytes message, struct bytes signature)
{
    const EVP_MD *digest = key->kind == PUBLIC_KEY_ED25519 ? NULL : digest_of(scheme.digest);
    EVP_MD_CTX *ctx = EVP_MD_CTX_new();
    EVP_PKEY *pkey = make_key(key);
    EVP_PKEY_CTX *settings = NULL;
    unsigned char *der = NULL;
    bool is_valid;

    if (curves[key->kind].name != NULL) {
        signature.len = ecdsa_to_der(signature, curves[key->kind].coordinate_len, &der);
        signature.ptr = der;
    }
    is_valid = ctx != NULL && pkey != NULL && signature.len > 0 &&
               EVP_DigestVerifyInit(ctx, &settings, digest, NULL, pkey) == 1;
    if (is_valid && scheme.is_pss)
        is_valid = EVP_PKEY_CTX_set_rsa_padding(settings, RSA_PKCS1_PSS_PADDING) == 1 &&
                   EVP_PKEY_CTX_set_rsa_pss_saltlen(settings, RSA_PSS_SALTLEN_DIGEST) == 1;
    is_valid = is_valid &&
               EVP_DigestVerify(ctx, signature.ptr, signature.len, message.ptr, message.len) == 1;
    OPENSSL_free(der);
    EVP_MD_CTX_free(ctx);
    EVP_PKEY_free(pkey);
    ERR_clear_error();
    return is_valid;
}
