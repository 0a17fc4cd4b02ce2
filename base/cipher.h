/*
 * cipher.h - the cryptography of backups and stores, from OpenSSL: HKDF, HMAC and AES-256-GCM.
 *
 * A nonce must never be used twice with one key. Callers count their nonces, and take a new key
 * whenever they cannot know the last count. Thread: any; a struct cipher belongs to one at a time.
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

/* AES-256-GCM for many blocks. Preparing one costs about as much as encrypting a page. */
struct cipher;

struct cipher *cipher_new(const uint8_t key[static CIPHER_KEY]);
void cipher_free(struct cipher *c); /* erases the key; accepts NULL */
void cipher_set_key(struct cipher *c, const uint8_t key[static CIPHER_KEY]);
/* Writes plain.len + CIPHER_TAG bytes. `out` is either plain.ptr or does not overlap the input. */
void cipher_encrypt(struct cipher *c, uint64_t nonce, struct bytes associated, struct bytes plain,
                    uint8_t *out);
/* Writes sealed.len - CIPHER_TAG bytes. Returns false if they are not authentic. */
bool cipher_decrypt(struct cipher *c, uint64_t nonce, struct bytes associated, struct bytes sealed,
                    uint8_t *out) MRD_CHECKED;

#endif
