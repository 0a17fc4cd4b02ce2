/*
 * lz4_block.h - compresses pages and write intents as single lz4 blocks. Pure functions.
 */
#ifndef MRD_STORAGE_ENGINE_LZ4_BLOCK_H
#define MRD_STORAGE_ENGINE_LZ4_BLOCK_H

#include "base/bytes.h"

enum { LZ4_BLOCK_RATIO_MAX = 255 }; /* no block holds more than so many times its length */

/* Returns the room in which a text of this length always fits, or 0 if it is too long. */
size_t lz4_block_bound(size_t len);

/* Both return the length of their output, or 0 if it does not fit or the input is invalid. */
size_t lz4_block_encode(struct bytes text, uint8_t *dst, size_t room);
size_t lz4_block_decode(struct bytes block, uint8_t *dst, size_t room);

#endif
