#include "sql/textsearch/trigram.h"

#include <stdlib.h>
#include <xxhash.h>

#include "base/check.h"
#include "sql/limits.h"
#include "sql/textsearch/tokens.h"
#include "sql/types/text_rules.h"
#include "sql/types/utf8.h"

enum {
    CHAR_BITS = 21,
    CHAR_MASK = (1 << CHAR_BITS) - 1,
    FIRST_SLOTS_MAX = 1024,
    TRIGRAM_WORK = 16 /* of one lookup, for limit_work() */
};

/* A hash set, so that a long text takes linear time, and memory only for its distinct trigrams. */
struct splitter {
    const struct func_env *env; /* NULL if there are no limits */
    struct arena *mem;
    uint64_t work;
    uint64_t *slots;        /* 0 is free; at most half are used */
    size_t n_slots, n;      /* the first is a power of two */
    uint32_t first, second; /* the last two characters; 0 where a wildcard hides one */
};

/* The table's address is the seed, so that no text can be made to collide. */
static uint64_t *find_slot(const struct splitter *s, uint64_t trigram)
{
    size_t i = XXH3_64bits_withSeed(&trigram, sizeof trigram, (uintptr_t)s->slots);

    while (s->slots[i &= s->n_slots - 1] != 0 && s->slots[i] != trigram)
        i++;
    return &s->slots[i];
}

static enum status count_lookup(struct splitter *s, struct err *err)
{
    return s->env != NULL ? limit_work(s->env, &s->work, TRIGRAM_WORK, err) : ST_OK;
}

static enum status resize(struct splitter *s, size_t n_slots, struct err *err)
{
    const uint64_t *old = s->slots;
    size_t n_old = s->n_slots;
    enum status st = ST_OK;

    if (s->env != NULL)
        TRY(limit_room(s->mem, n_slots * sizeof *s->slots, err));
    s->slots = arena_zalloc(s->mem, n_slots * sizeof *s->slots);
    s->n_slots = n_slots;
    for (size_t i = 0; i < n_old; i++) {
        if (old[i] != 0)
            *find_slot(s, old[i]) = old[i];
        TRY(count_lookup(s, err));
    }
out:
    return st;
}

static enum status take(struct splitter *s, uint32_t c, struct err *err)
{
    bool in_word = (c >= 0x80 && !text_rules_are_corrected()) || ts_is_alphanumeric(c);

    if (s->first != 0 && (in_word || s->second != ' ')) {
        uint64_t trigram =
            ((uint64_t)s->first << CHAR_BITS | s->second) << CHAR_BITS | (in_word ? c : ' ');
        uint64_t *slot = find_slot(s, trigram);

        s->n += *slot == 0;
        *slot = trigram;
    }
    s->first = in_word ? s->second : ' ';
    s->second = in_word ? c : ' ';
    return s->n > s->n_slots / 2 ? resize(s, 2 * s->n_slots, err) : count_lookup(s, err);
}

static enum status split(struct splitter *s, struct bytes text, bool is_pattern, struct err *err)
{
    size_t n_slots = 2;
    bool escaped = false;
    enum status st;

    while (n_slots < FIRST_SLOTS_MAX && n_slots / 2 <= text.len)
        n_slots *= 2;
    s->first = s->second = ' ';
    TRY(resize(s, n_slots, err));
    for (size_t at = 0; at < text.len; at += utf8_step(text, at)) {
        uint32_t c = utf8_char_in_case(utf8_get(text, at), false);
        bool special = is_pattern && !escaped;

        escaped = special && c == '\\';
        if (special && (c == '%' || c == '_'))
            s->first = s->second = 0;
        else if (!escaped)
            TRY(take(s, c, err));
    }
    TRY(take(s, ' ', err));
out:
    return st;
}

static int by_value(const void *a, const void *b)
{
    uint64_t x = *(const uint64_t *)a, y = *(const uint64_t *)b;

    return (x > y) - (x < y);
}

static struct trigrams into_list(struct splitter *s)
{
    size_t n = 0;

    for (size_t i = 0; i < s->n_slots; i++)
        if (s->slots[i] != 0)
            s->slots[n++] = s->slots[i];
    qsort(s->slots, n, sizeof *s->slots, by_value);
    return (struct trigrams){s->slots, n};
}

static struct trigrams split_without_limits(struct bytes text, bool is_pattern, struct arena *mem)
{
    struct splitter s = {.mem = mem};
    enum status st = split(&s, text, is_pattern, NULL);

    ASSERT(st == ST_OK);
    return into_list(&s);
}

struct trigrams trigrams_of_text(struct bytes text, struct arena *mem)
{
    return split_without_limits(text, false, mem);
}

struct trigrams trigrams_of_pattern(struct bytes pattern, struct arena *mem)
{
    return split_without_limits(pattern, true, mem);
}

enum status trigrams_within_limits(const struct func_env *env, struct bytes text, struct arena *mem,
                                   struct trigrams *out, struct err *err)
{
    struct splitter s = {.env = env, .mem = mem};
    enum status st = split(&s, text, false, err);

    if (st == ST_OK)
        *out = into_list(&s);
    return st;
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

enum status trigrams_similarity(const struct func_env *env, struct bytes a, struct bytes b,
                                struct arena *mem, float *out, struct err *err)
{
    struct splitter of_a = {.env = env, .mem = mem}, of_b = of_a;
    size_t shared = 0;
    enum status st;

    TRY(split(&of_a, a, false, err));
    TRY(split(&of_b, b, false, err));
    for (size_t i = 0; i < of_a.n_slots; i++) {
        shared += of_a.slots[i] != 0 && *find_slot(&of_b, of_a.slots[i]) != 0;
        TRY(count_lookup(&of_a, err));
    }
    *out = ratio(shared, of_a.n + of_b.n - shared);
out:
    return st;
}

size_t trigrams_needed(size_t n, double similarity)
{
    size_t shared = 0;

    while (shared <= n && ratio(shared, n) < similarity)
        shared++;
    return shared;
}
