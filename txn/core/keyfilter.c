#include "txn/core/keyfilter.h"

#include <stdlib.h>

#include "base/check.h"
#include "txn/core/keytree.h"

/* All bits of a key lie in one word: one miss of the processor's cache for each level. */
enum { FIRST_WORDS = 16 * 1024, GROWTH_BITS = 3, KEYS_PER_WORD = 3, BITS_PER_KEY = 6 };

static size_t words_of(size_t level)
{
    return (size_t)FIRST_WORDS << (GROWTH_BITS * level);
}

/* From the upper 36 bits of the hash; the lower ones choose the word. */
static uint64_t bits_of(uint64_t hash)
{
    uint64_t bits = 0;

    for (int i = 0; i < BITS_PER_KEY; i++)
        bits |= UINT64_C(1) << (hash >> (58 - 6 * i) & 63);
    return bits;
}

static uint64_t *word_of(const struct keyfilter *f, size_t level, uint64_t hash)
{
    return &f->levels[level][hash & (words_of(level) - 1)];
}

void keyfilter_add(struct keyfilter *f, struct bytes key)
{
    uint64_t hash = key_hash(key);
    bool full = f->n_levels == 0 || f->n_keys >= KEYS_PER_WORD * words_of(f->n_levels - 1);

    if (full && f->n_levels < KEYFILTER_LEVELS) {
        f->levels[f->n_levels] = xcalloc(words_of(f->n_levels), sizeof(uint64_t));
        f->n_levels++;
        f->n_keys = 0;
    }
    *word_of(f, f->n_levels - 1, hash) |= bits_of(hash);
    f->n_keys++;
}

bool keyfilter_may_have(const struct keyfilter *f, struct bytes key)
{
    uint64_t hash = key_hash(key), bits = bits_of(hash);

    for (size_t i = 0; i < f->n_levels; i++)
        if ((*word_of(f, i, hash) & bits) == bits)
            return true;
    return false;
}

void keyfilter_fini(struct keyfilter *f)
{
    for (size_t i = 0; i < f->n_levels; i++)
        free(f->levels[i]);
    *f = (struct keyfilter){0};
}
