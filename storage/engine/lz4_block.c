#include "storage/engine/lz4_block.h"

#include <lz4.h>

enum { LZ4_SPEED = 4 }; /* two thirds of the default's time, for a tenth more bytes */

size_t lz4_block_bound(size_t len)
{
    return len > LZ4_MAX_INPUT_SIZE ? 0 : (size_t)LZ4_compressBound((int)len);
}

size_t lz4_block_encode(struct bytes text, uint8_t *dst, size_t room)
{
    if (text.len > LZ4_MAX_INPUT_SIZE || room > LZ4_MAX_INPUT_SIZE)
        return 0;
    return (size_t)LZ4_compress_fast((const char *)text.ptr, (char *)dst, (int)text.len, (int)room,
                                     LZ4_SPEED);
}

size_t lz4_block_decode(struct bytes block, uint8_t *dst, size_t room)
{
    int len;

    if (block.len > LZ4_MAX_INPUT_SIZE || room > LZ4_MAX_INPUT_SIZE)
        return 0;
    len = LZ4_decompress_safe((const char *)block.ptr, (char *)dst, (int)block.len, (int)room);
    return len > 0 ? (size_t)len : 0;
}
