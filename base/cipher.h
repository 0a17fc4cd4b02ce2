/*
 * cipher.h - the cryptography of backup files, from OpenSSL: HKDF, HMAC and AES-256-GCM.
 *
 * Each file has its own key, derived from a master key and a random salt, so a counter is a safe
 * nonce. Thread: any.
 */
#ifndef MRD_BASE_CIPHER_H
#define MRD_BASE_CIPHER_H

#include "base/bytes.h"

enum { CIPHER_KEY = 32, CIPHER_TAG = 16, CIPHER_MAC = 16, CIPHER_MD5_TEXT = 25 };

/* Fills `out` with unpredictable bytes. */
void cipher_random(uint8_t *out, size_t len);
/* Derives `len` bytes from a master key. `purpose` keeps different uses of one key apart. */
void cipher_derive(const uint8_t master[static CIPHER_KEY], struct bytes salt, const char *purpose,
                   uint8_t *out, size_t len);

/* Writes the first bytes of the HMAC-SHA256 of `data`. */
void cipher_mac(const uint8_t key[static CIPHER_KEY], struct bytes data,
                uint8_t out[static CIPHER_MAC]);
/* Compares in a time that does not depend on the contents. */
bool cipher_equal(const void *a, const void *b, size_t len);

/* Writes the MD5 sum in base64, as a string. False if the system's policy forbids MD5. */
bool cipher_md5_text(struct bytes data, char out[static CIPHER_MD5_TEXT]);

/* Encrypts `len` bytes in place and writes the tag after them. */
void cipher_seal(const uint8_t key[static CIPHER_KEY], uint64_t nonce, struct bytes associated,
                 uint8_t *data, size_t len);
/* Replaces the contents of `out` with the plain text. False if the tag does not match. */
bool cipher_open(const uint8_t key[static CIPHER_KEY], uint64_t nonce, struct bytes associated,
                 struct bytes sealed, struct buf *out);

#endif
