/*
 * legacy_crc.h - the checksum by which PostgreSQL orders the words of a tsquery and shortens
 * trigrams. A pure function.
 */
#ifndef MRD_SQL_TYPES_LEGACY_CRC_H
#define MRD_SQL_TYPES_LEGACY_CRC_H

#include "base/bytes.h"

/* It is no standard CRC: it shifts left, but has the table of one that shifts right. */
static inline uint32_t legacy_crc32(struct bytes text)
{
    uint32_t crc = UINT32_MAX;

    for (size_t i = 0; i < text.len; i++) {
        uint32_t entry = crc >> 24 ^ text.ptr[i];

        for (int bit = 0; bit < 8; bit++)
            entry = entry >> 1 ^ ((entry & 1) != 0 ? 0xedb88320u : 0);
        crc = entry ^ crc << 8;
    }
    return ~crc;
}

#endif
