/*
 * digest.h - message digests and HMACs by the name of their algorithm, from OpenSSL's libcrypto.
 * Pure functions; any thread.
 */
#ifndef MRD_BASE_DIGEST_H
#define MRD_BASE_DIGEST_H

#include "base/bytes.h"

enum { DIGEST_BYTES_MAX = 64 };

struct digest {
    uint8_t bytes[DIGEST_BYTES_MAX];
    size_t len;
};

/* Both return false if OpenSSL has no such algorithm. */
bool digest_of(const char *algorithm, struct bytes data, struct digest *out);
bool digest_hmac(const char *algorithm, struct bytes key, struct bytes data, struct digest *out);

#endif
