/*
 * sealed_file.h - a file beside the store that is written once, and encrypted if the store is (X4).
 *
 * An encrypted file is a magic line and then blocks, each a u32 length and that many sealed bytes.
 * A block is bound to its position, and the last one is empty, so a missing block is noticed. A
 * plain file is just its content, which must not start with the magic line.
 *
 * Thread: the owner's. The calls block.
 */
#ifndef MRD_STORAGE_ENGINE_SEALED_FILE_H
#define MRD_STORAGE_ENGINE_SEALED_FILE_H

#include <stdio.h>

#include "storage/engine/data_keys.h"

/* The store's subdirectory for such files, and their pattern. A rewrite converts those. */
#define SAVED_REPLICAS_DIR   "scrub"
#define SAVED_REPLICAS_FILES "*.rows"

struct sealed_writer {
    FILE *to;               /* borrowed */
    const char *path;       /* borrowed; for errors */
    struct data_keys *keys; /* borrowed; NULL writes a plain file */
    uint64_t n_blocks;
};

/* Creates or truncates the file, and its directory if that is missing. */
enum status sealed_file_create(const char *path, struct data_keys *keys, struct sealed_writer *out,
                               struct err *err) MRD_CHECKED;
enum status sealed_file_write(struct sealed_writer *w, struct bytes data,
                              struct err *err) MRD_CHECKED;
/* Closes a file that sealed_file_create() has opened. If `outcome` is ST_OK, it is completed and
 * made durable with its directory. Otherwise, or if that fails, it is removed. Returns `outcome` or
 * the new error. */
enum status sealed_file_close(struct sealed_writer *w, enum status outcome,
                              struct err *err) MRD_CHECKED;

/* Passes the content of a file to a writer. `keys` is NULL for a plain one. ST_REJECT XX001: the
 * file is damaged, or those are not its keys. */
enum status sealed_file_copy(const char *path, struct data_keys *keys, struct sealed_writer *to,
                             struct err *err) MRD_CHECKED;

#endif
