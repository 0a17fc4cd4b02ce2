#include "sql/textsearch/trigram.h"

#include <stdlib.h>

#include "sql/textsearch/tokens.h"
#include "sql/types/text_rules.h"
#include "sql/types/utf8.h"

enum { CHAR_BITS = 21, CHAR_MASK = (1 << CHAR_BITS) - 1 };

struct splitter {
    struct trigrams found;
    uint32_t first, second; /* the last two characters; 0 where a wildcard hides one */
};

static void take(struct splitter *s, uint32_t c)
{
    bool in_word = (c >= 0x80 && !text_rules_are_corrected()) || ts_is_alphanumeric(c);

    if (s->first != 0 && (in_word || s->second != ' '))
        s->found.items[s->found.n++] =
            ((uint64_t)s->first << CHAR_BITS | s->second) << CHAR_BITS | (in_word ? c : ' ');
    s->first = in_word ? s->second : ' ';
    s->second = in_word ? c : ' ';
}

static int by_value(const void *a, const void *b)
{
    uint64_t x = *(const uint64_t *)a, y = *(const uint64_t *)b;

    return (x > y) - (x < y);
}

static struct trigrams split(struct bytes text, bool is_pattern, struct arena *mem)
{
    struct bytes lower = utf8_lower(text, mem);
    uint64_t *items = arena_alloc(mem, (lower.len + 1) * sizeof *items);
    struct splitter s = {{items, 0}, ' ', ' '};
    bool escaped = false;
    size_t n = 0;

    for (size_t at = 0; at < lower.len; at += utf8_step(lower, at)) {
        uint32_t c = utf8_get(lower, at);
        bool special = is_pattern && !escaped;

        escaped = special && c == '\\';
        if (special && (c == '%' || c == '_'))
            s.first = s.second = 0;
        else if (!escaped)
            take(&s, c);
    }
    take(&s, ' ');
    qsort(items, s.found.n, sizeof *items, by_value);
    for (size_t i = 0; i < s.found.n; i++)
        if (n == 0 || items[i] != items[n - 1])
            items[n++] = items[i];
    return (struct trigrams){items, n};
}

struct trigrams trigrams_of_text(struct bytes text, struct arena *mem)
{
    return split(text, false, mem);
}

struct trigrams trigrams_of_pattern(struct bytes pattern, struct arena *mem)
{
    return split(pattern, true, mem);
}

struct bytes trigram_text(uint64_t trigram, uint8_t *room)
{
    size_t len = 0;

    for (int shift = 2 * CHAR_BITS; shift >= 0; shift -= CHAR_BITS)
        len += utf8_put((uint32_t)(trigram >> shift & CHAR_MASK), room + len);
    return bytes_of(room, len);
}

static float ratio(size_t shared, size_t all)
{
    return shared == 0 ? 0 : (float)shared / (float)all;
}

float trigrams_similarity(struct trigrams a, struct trigrams b)
{
    size_t shared = 0;

    for (size_t i = 0; i < a.n; i++)
        shared += bsearch(&a.items[i], b.items, b.n, sizeof *b.items, by_value) != NULL;
    return ratio(shared, a.n + b.n - shared);
}

size_t trigrams_needed(size_t n, double similarity)
{
    size_t shared = 0;

    while (shared <= n && ratio(shared, n) < similarity)
        shared++;
    return shared;
}
