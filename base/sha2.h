/*
 * sha2.h - digests of the SHA-2 family, from OpenSSL's libcrypto. A pure function; any thread.
 */
#ifndef MRD_BASE_SHA2_H
#define MRD_BASE_SHA2_H

#include "base/bytes.h"

/* Each is the number of bytes in its digest. */
enum sha2_kind { SHA2_224 = 28, SHA2_256 = 32, SHA2_384 = 48, SHA2_512 = 64 };

/* Writes `kind` bytes. */
void sha2(enum sha2_kind kind, struct bytes data, uint8_t *out);

#endif
