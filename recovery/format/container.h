/*
 * container.h - the envelope of data files and manifests: a header, blocks that are compressed,
 * checksummed and optionally encrypted, an index of the blocks, and a footer.
 *
 * It does not interpret blocks, and does no I/O. docs/internals/backup.md has the bytes.
 * Thread: each object belongs to one thread at a time.
 */
#ifndef MRD_RECOVERY_FORMAT_CONTAINER_H
#define MRD_RECOVERY_FORMAT_CONTAINER_H

#include "recovery/format/stored_file.h"

enum {
    CONTAINER_HEADER = 56,
    CONTAINER_FOOTER = 16,
    CONTAINER_BLOCK_MAX = 64 << 20 /* before compression; bounds what a damaged index can request */
};

/* What both directions derive from the header. */
struct container_seal {
    uint8_t header[CONTAINER_HEADER];
    bool encrypted;
    uint8_t key[CIPHER_KEY];
};

struct container_writer {
    struct buf file; /* the bytes so far */
    struct buf index;
    uint64_t n_blocks;
    struct container_seal seal;
    struct ZSTD_CCtx_s *compressor;
};

/* Begins a file, encrypted with the ring's first key if it has one. The writer must be zeroed or
 * have been used before. */
void container_begin(struct container_writer *w, const struct keyring *ring);
/* Appends a block that is not empty. The keys of its first and last record go into the index. */
void container_add(struct container_writer *w, struct bytes raw, struct bytes first,
                   struct bytes last);
/* Completes the file and returns it. The index holds the name, so that no file can stand in for
 * another. */
struct bytes container_end(struct container_writer *w, const char *name);
void container_writer_fini(struct container_writer *w);

struct container_block {
    uint64_t offset;
    size_t size, raw_size;
    struct bytes first, last; /* point into the container's index */
};

/* A file whose header and index have been checked. */
struct container {
    struct container_seal seal;
    struct buf index;
    struct container_block *blocks; /* heap; their keys ascend */
    size_t n_blocks;
};

/* Checks the footer at the end of `tail`, in a file of `size` bytes. Returns how many bytes the
 * index and the footer take together. */
enum status container_tail_size(const struct stored_file *f, struct bytes tail, uint64_t size,
                                size_t *out_len, struct err *err) MRD_CHECKED;
/* Opens a file of `size` bytes from its beginning and from a tail that includes the index. Both may
 * be the whole file. Reads the destination's key file. */
enum status container_open(const struct stored_file *f, struct bytes head, struct bytes tail,
                           uint64_t size, struct container *out, struct err *err) MRD_CHECKED;
void container_fini(struct container *c);
/* Appends the contents of block i to `out`, given the block's stored bytes. */
enum status container_read(const struct stored_file *f, const struct container *c, size_t i,
                           struct bytes stored, struct buf *out, struct err *err) MRD_CHECKED;

#endif
