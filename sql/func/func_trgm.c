/* The functions of pg_trgm. Every character outside ASCII counts as a letter. */
#include <stdlib.h>

#include "sql/func/func_int.h"
#include "sql/types/array.h"
#include "sql/types/type_ops.h"
#include "sql/types/utf8.h"

/* A trigram is three code points in one number, the first in the highest bits. */
enum { CHAR_BITS = 21, CHAR_MASK = (1 << CHAR_BITS) - 1, TRIGRAM_BYTES_MAX = 12 };

struct trigrams {
    uint64_t *items; /* ascending, each once */
    size_t n;
};

static bool is_in_word(uint32_t c)
{
    return c >= 0x80 || (c >= '0' && c <= '9') || (c >= 'a' && c <= 'z');
}

static int by_value(const void *a, const void *b)
{
    uint64_t x = *(const uint64_t *)a, y = *(const uint64_t *)b;

    return (x > y) - (x < y);
}

/* Each word is padded with two spaces before it and one after it. */
static struct trigrams trigrams_of(struct bytes text, struct arena *mem)
{
    const uint64_t blank = (uint64_t)' ' << CHAR_BITS | ' ';
    struct bytes s = utf8_lower(text, mem);
    struct trigrams t = {arena_alloc(mem, (s.len + 1) * sizeof *t.items), 0};
    uint64_t last_two = blank;
    size_t n = 0;

    for (size_t at = 0; at <= s.len; at += at < s.len ? utf8_step(s, at) : 1) {
        uint32_t c = at < s.len ? utf8_get(s, at) : ' ';

        if (is_in_word(c) || last_two != blank)
            t.items[n++] = last_two << CHAR_BITS | (is_in_word(c) ? c : ' ');
        last_two = is_in_word(c) ? (last_two & CHAR_MASK) << CHAR_BITS | c : blank;
    }
    qsort(t.items, n, sizeof *t.items, by_value);
    for (size_t i = 0; i < n; i++)
        if (t.n == 0 || t.items[i] != t.items[t.n - 1])
            t.items[t.n++] = t.items[i];
    return t;
}

static enum status similarity(FUNC_ARGS)
{
    struct trigrams a = trigrams_of(args[0].s, mem), b = trigrams_of(args[1].s, mem);
    size_t shared = 0;

    FUNC_UNUSED;
    for (size_t i = 0; i < a.n; i++)
        shared += bsearch(&a.items[i], b.items, b.n, sizeof *b.items, by_value) != NULL;
    *out = (struct datum){.type = TYPE_FLOAT4,
                          .d = shared == 0 ? 0 : (float)shared / (float)(a.n + b.n - shared)};
    return ST_OK;
}

static enum status show_trgm(FUNC_ARGS)
{
    struct trigrams t = trigrams_of(args[0].s, mem);
    struct array_shape shape = array_shape_of(t.n);
    struct buf items = {0};

    FUNC_UNUSED;
    for (size_t i = 0; i < t.n; i++) {
        uint8_t text[TRIGRAM_BYTES_MAX];
        size_t len = 0;

        for (int shift = 2 * CHAR_BITS; shift >= 0; shift -= CHAR_BITS)
            len += utf8_put((uint32_t)(t.items[i] >> shift & CHAR_MASK), text + len);
        array_put(&items, &(struct datum){.type = TYPE_TEXT, .s = bytes_of(text, len)});
    }
    return array_make(type_array_of(TYPE_TEXT), &shape, &items, env, mem, out, err);
}

static const struct func table[] = {
    FUNC_BINARY("similarity", TEXT, TEXT, FLOAT4, similarity),
    {.name = "show_trgm",
     .n_args = 1,
     .args = {TYPE_TEXT},
     .result = TYPE_ARRAY_OF(TEXT),
     .call = show_trgm},
};

const struct func_table func_trgm_table = {table, sizeof table / sizeof table[0]};
