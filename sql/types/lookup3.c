#include "sql/types/lookup3.h"

#define INITIAL (UINT32_C(0x9e3779b9) + 3923095)

enum { WORDS = 3, BLOCK = 4 * WORDS };

static uint32_t rotate(uint32_t x, unsigned bits)
{
    return x << bits | x >> (32 - bits);
}

static void mix(uint32_t s[WORDS])
{
    static const unsigned bits[] = {4, 6, 8, 16, 19, 4};

    for (size_t i = 0; i < sizeof bits / sizeof *bits; i++) {
        uint32_t *x = &s[i % WORDS], *next = &s[(i + 1) % WORDS], *last = &s[(i + 2) % WORDS];

        *x = (*x - *last) ^ rotate(*last, bits[i]);
        *last += *next;
    }
}

static void finish(uint32_t s[WORDS])
{
    static const unsigned bits[] = {14, 11, 25, 16, 4, 14, 24};

    for (size_t i = 0; i < sizeof bits / sizeof *bits; i++) {
        uint32_t *x = &s[(i + 2) % WORDS], other = s[(i + 1) % WORDS];

        *x = (*x ^ other) - rotate(other, bits[i]);
    }
}

uint64_t lookup3(struct bytes in, uint64_t seed)
{
    uint32_t start = INITIAL + (uint32_t)in.len;
    uint32_t s[WORDS] = {start + (uint32_t)(seed >> 32), start + (uint32_t)seed, start};
    size_t whole = in.len - in.len % BLOCK;

    if (seed != 0)
        mix(s);
    for (size_t i = 0; i < in.len; i++) {
        size_t word = i % BLOCK / 4;
        bool skips_byte = i >= whole && word == WORDS - 1; /* the last word of a partial block */

        s[word] += (uint32_t)in.ptr[i] << 8 * (i % 4 + skips_byte);
        if (i % BLOCK == BLOCK - 1)
            mix(s);
    }
    finish(s);
    return (uint64_t)s[1] << 32 | s[2];
}
