/*
 * keyring.h - the keys of a backup destination or of a store, from a file or a command.
 *
 * Each line holds a key of 64 hexadecimal digits. The first key encrypts new files; all of them
 * decrypt. A line "unencrypted" also admits files that were written without a key, which are
 * otherwise refused because anyone who can write to their place could have forged them.
 *
 * Thread: any.
 */
#ifndef MRD_BASE_KEYRING_H
#define MRD_BASE_KEYRING_H

#include "base/cipher.h"

enum {
    KEYRING_KEYS_MAX = 64,
    KEYRING_ID = 8,
    KEYRING_ID_TEXT = 2 * KEYRING_ID + 1,
    KEYRING_SIGNATURE_TEXT = 2 * CIPHER_MAC + 1
};

struct keyring_key {
    uint8_t id[KEYRING_ID]; /* derived from the key; reveals nothing about it */
    uint8_t secret[CIPHER_KEY];
};

struct keyring {
    const char *path; /* borrowed; NULL if the keys are not from one file */
    struct keyring_key keys[KEYRING_KEYS_MAX];
    size_t n_keys;
    bool admits_unencrypted;
};

/* At most one of the two is set. */
struct key_source {
    const char *file, *command;
};

/* Reads a key file (F0000 if it is unusable). A NULL path gives a ring without keys. */
enum status keyring_load(const char *path, struct keyring *out, struct err *err) MRD_CHECKED;
/* Adds the keys of a source to a ring, which may be zeroed memory. `use` is "backup" or "store".
 * An empty source adds none. After an error the ring is erased. */
enum status keyring_add(struct keyring *ring, struct key_source source, const char *use,
                        struct err *err) MRD_CHECKED;
/* Erases the keys from memory. */
void keyring_fini(struct keyring *ring);
/* The key with this id, or NULL. */
const struct keyring_key *keyring_find(const struct keyring *ring, const uint8_t *id);

/* Writes the signature that one key gives the text, in hexadecimal. */
void keyring_sign(const struct keyring_key *key, struct bytes text,
                  char out[static KEYRING_SIGNATURE_TEXT]);
/* Whether some key of the ring gives the text this signature. */
bool keyring_has_signed(const struct keyring *ring, struct bytes text, const char *signature);

/* Creates a key file with one new key, readable only by its owner. Never replaces a file. */
enum status keyring_create(const char *path, const char *use, char out_id[static KEYRING_ID_TEXT],
                           struct err *err) MRD_CHECKED;

#endif
