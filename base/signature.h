/*
 * signature.h - verifies digital signatures, with OpenSSL's libcrypto. A pure function; any thread.
 */
#ifndef MRD_BASE_SIGNATURE_H
#define MRD_BASE_SIGNATURE_H

#include "base/sha2.h"

enum { SIGNATURE_RSA_BITS_MIN = 2048, SIGNATURE_RSA_BITS_MAX = 8192 };

enum public_key_kind {
    PUBLIC_KEY_RSA,
    PUBLIC_KEY_P256,
    PUBLIC_KEY_P384,
    PUBLIC_KEY_P521,
    PUBLIC_KEY_ED25519
};

/* For RSA the modulus and the exponent, and for ECDSA the coordinates x and y, all big-endian. An
 * Ed25519 key has only the first. */
struct public_key {
    enum public_key_kind kind;
    struct bytes first, second;
};

struct signature_scheme {
    enum sha2_kind digest; /* Ed25519 ignores it */
    bool is_pss;           /* for RSA: PSS with a salt as long as the digest, not PKCS #1 v1.5 */
};

/* An ECDSA signature consists of r and s, each as long as a coordinate. Returns false also if the
 * key is invalid or too short. */
bool signature_verify(const struct public_key *key, struct signature_scheme scheme,
                      struct bytes message, struct bytes signature);

#endif
