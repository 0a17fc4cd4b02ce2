/*
 * engine_wt_encryptor.h - makes WiredTiger seal all its pages and log records with the store's data
 * keys (X1), and decides whether a store is encrypted (X4).
 *
 * For the WiredTiger engine only. Thread: the one that opens the store.
 */
#ifndef MRD_STORAGE_ENGINE_WT_ENCRYPTOR_H
#define MRD_STORAGE_ENGINE_WT_ENCRYPTOR_H

#include <wiredtiger.h>

#include "storage/engine/data_keys.h"
#include "storage/engine/engine.h"
#include "storage/engine/engine_wt_damage.h"

#define ENCRYPTOR_NAME "meridian_aes_gcm"

/* Returns the keys of the store, not yet started, or NULL for a plain store. A new store is
 * encrypted if there is a store key. ST_REJECT F0000: the store keys do not fit the store. It
 * writes nothing. Call it with the directory's lock, before the library opens the store. */
enum status encryptor_open_keys(const struct engine_options *opts, struct data_keys **out,
                                struct err *err) MRD_CHECKED;

/* Registers the encryptor with a connection that is being opened, which frees it when it is closed.
 * The arguments are borrowed until then. Returns a WiredTiger error code. */
int encryptor_register(WT_CONNECTION *conn, struct data_keys *keys, struct damage *damage);

#endif
