/*
 * stop_words.h - words that are too common to be searched for. Constant tables; any thread.
 */
#ifndef MRD_SQL_TEXTSEARCH_STOP_WORDS_H
#define MRD_SQL_TEXTSEARCH_STOP_WORDS_H

#include "base/bytes.h"

/* The words in byte order, each followed by a space. */
struct stop_words {
    struct bytes list;
};

/* Some languages have none. */
struct stop_words stop_words_of(const char *language);
/* `word` is in lower case. */
bool stop_words_have(struct stop_words words, struct bytes word);

#endif
