/*
 * trigram.h - the trigrams of pg_trgm.
 *
 * A text is split into words of letters and digits, in lower case. Each word is padded with two
 * spaces before it and one after it. Every character outside ASCII counts as a letter. Indexes
 * store hashes of these trigrams, so the rules must not change. Pure functions; no threads.
 */
#ifndef MRD_SQL_TEXTSEARCH_TRIGRAM_H
#define MRD_SQL_TEXTSEARCH_TRIGRAM_H

#include "base/arena.h"
#include "sql/types/env.h"

enum { TRIGRAM_BYTES_MAX = 12 };

struct trigrams {
    uint64_t *items; /* ascending, each once; three code points, the first in the highest bits */
    size_t n;
};

struct trigrams trigrams_of_text(struct bytes text, struct arena *mem);
/* Returns those that every text has which matches the LIKE or ILIKE pattern. */
struct trigrams trigrams_of_pattern(struct bytes pattern, struct arena *mem);
/* Like trigrams_of_text(), but it ends with the statement's time or memory. */
enum status trigrams_within_limits(const struct func_env *env, struct bytes text, struct arena *mem,
                                   struct trigrams *out, struct err *err) MRD_CHECKED;
/* Writes at most TRIGRAM_BYTES_MAX bytes of UTF-8 to `room`. */
struct bytes trigram_text(uint64_t trigram, uint8_t *room);

enum status trigrams_similarity(const struct func_env *env, struct bytes a, struct bytes b,
                                struct arena *mem, float *out, struct err *err) MRD_CHECKED;
/* Returns how many of n trigrams a text must have for so high a similarity; n + 1 if none can. */
size_t trigrams_needed(size_t n, double similarity);

#endif
