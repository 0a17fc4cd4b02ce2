/*
 * data_keys.h - the keys with which an encrypted store seals its blocks (X1, X2).
 *
 * Data keys are random and numbered from 1. The file `data.keys` holds all of them, encrypted with
 * the operator's store key. Only the newest one seals, and only in the process that created it, so
 * a counter in memory is a safe nonce. A sealed block is: u32 number of its data key, u64 counter,
 * AES-256-GCM ciphertext, tag.
 *
 * Thread: any. Sealing and unsealing do no I/O.
 */
#ifndef MRD_STORAGE_ENGINE_DATA_KEYS_H
#define MRD_STORAGE_ENGINE_DATA_KEYS_H

#include "base/keyring.h"
#include "base/log.h"

#define DATA_KEYS_FILE     "data.keys"
#define DATA_KEYS_NEW_FILE "data.keys.new"

enum { SEAL_OVERHEAD = 12 + CIPHER_TAG };

struct data_keys;
struct engine;
struct reserve;

/* Returns the keys of an encrypted store, which live as long as the engine, or NULL. */
struct data_keys *engine_data_keys(struct engine *e);

/* Returns true unless the directory is known to have no data keys. */
bool data_keys_exist(const char *dir);

struct data_keys_options {
    const char *dir;
    const struct keyring *store_keys; /* used only during the call; NULL: none was given */
    uint32_t node;                    /* for the hint if the file is damaged; 0: unknown */
    struct logger *log;               /* borrowed */
    uint64_t blocks_max;              /* that one data key should seal; 0: 2^32 */
};

/* Reads the keys, which can then unseal. It needs no lock and writes nothing. ST_REJECT F0000: no
 * store key fits. ST_FATAL XX001: the file is missing or damaged. */
enum status data_keys_read(const struct data_keys_options *opts, struct data_keys **out,
                           struct err *err) MRD_CHECKED;
/* Returns the empty keys of a new store, under the first store key. */
struct data_keys *data_keys_new(const struct data_keys_options *opts);
/* Makes a new data key durable, after which the keys can seal. `dir_fd` holds the directory's lock,
 * and is borrowed until the keys are closed. */
enum status data_keys_start(struct data_keys *k, int dir_fd, struct reserve *reserve,
                            struct err *err) MRD_CHECKED;
void data_keys_close(struct data_keys *k); /* erases them; accepts NULL */

/* Writes plain.len + SEAL_OVERHEAD bytes to `out`, which must not overlap the input. `associated`
 * is not stored, and must be the same when the block is unsealed. */
void data_keys_seal(struct data_keys *k, struct bytes associated, struct bytes plain, uint8_t *out);
/* Writes sealed.len - SEAL_OVERHEAD bytes to `out`. Returns false if the block is damaged. */
bool data_keys_unseal(struct data_keys *k, struct bytes associated, struct bytes sealed,
                      uint8_t *out) MRD_CHECKED;

/* Starts a new data key if the current one is a day old or has sealed too many blocks. A failure is
 * logged, and the current key stays in use. May block for a sync. */
void data_keys_renew_if_due(struct data_keys *k, int64_t now_mono);

/* Encrypts the file with another store key, and starts a new data key, which the previous store key
 * has never protected (X3). Does nothing if the key is in use already. After an error the file
 * needs either of the two. */
enum status data_keys_rotate(struct data_keys *k, const struct keyring_key *store_key,
                             struct err *err) MRD_CHECKED;
/* Writes the id of the store key that is in use, and returns `out`. */
const char *data_keys_store_key_id(struct data_keys *k, char out[static KEYRING_ID_TEXT]);

#endif
