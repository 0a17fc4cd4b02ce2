/*
 * rewrite.h - replaces a stopped store with a copy of itself that has new data keys, or none (X3).
 *
 * The copy has the same rows, identity and promises, so the node resumes as after any stop. It is
 * read back and compared before it replaces the store. After a failure or a crash the directory
 * holds one of the two, whole. Thread: any; it blocks.
 */
#ifndef MRD_STORAGE_REWRITE_H
#define MRD_STORAGE_REWRITE_H

#include "base/fault.h"
#include "base/keyring.h"
#include "storage/engine/page_codec.h"

struct rewrite_options {
    const char *dir;
    /* Any of them opens the store, which may also be plain. The first one encrypts the copy. */
    const struct keyring *store_keys;
    bool decrypts; /* makes a plain copy even if there are keys */
    enum page_codec compression;
    uint64_t log_file_bytes; /* as in engine_options */
    struct faults *faults;   /* "rewrite.step" stops it between two steps; may be NULL */
};

struct rewrite_result {
    uint64_t n_rows, n_bytes;
    char store_key_id[KEYRING_ID_TEXT]; /* empty if the store is now plain */
};

/* ST_REJECT 0A000: the cluster version in the store is too low. 53100: the copy does not fit. */
enum status store_rewrite(const struct rewrite_options *opts, struct rewrite_result *out,
                          struct err *err) MRD_CHECKED;

#endif
