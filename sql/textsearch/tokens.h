/*
 * tokens.h - splits a text into words, numbers, addresses, tags and what lies between them.
 *
 * The tokens are those of PostgreSQL's default parser in a UTF-8 locale. A URL or a hyphenated word
 * comes whole and then in parts; apart from that, the tokens make up the text. Indexes on
 * to_tsvector() depend on these rules, so they must not change. Pure functions; no threads.
 */
#ifndef MRD_SQL_TEXTSEARCH_TOKENS_H
#define MRD_SQL_TEXTSEARCH_TOKENS_H

#include "base/arena.h"
#include "base/status.h"

struct func_env;

/* PostgreSQL's numbers, which ts_parse() shows. */
enum ts_token_kind {
    TS_ASCII_WORD = 1,
    TS_WORD,
    TS_NUM_WORD, /* letters and digits */
    TS_EMAIL,
    TS_URL,
    TS_HOST,
    TS_SCIENTIFIC,
    TS_VERSION,
    TS_NUM_PART, /* of a hyphenated word, like the next two */
    TS_PART,
    TS_ASCII_PART,
    TS_BLANK,
    TS_TAG,
    TS_PROTOCOL,
    TS_NUM_HYPHENATED,
    TS_ASCII_HYPHENATED,
    TS_HYPHENATED,
    TS_URL_PATH,
    TS_FILE,
    TS_DECIMAL,
    TS_SIGNED,
    TS_UNSIGNED,
    TS_ENTITY
};

struct ts_token {
    enum ts_token_kind kind;
    struct bytes text; /* points into the whole */
};

struct ts_tokens {
    struct ts_token *items;
    size_t n;
};

/* 57014 */
enum status ts_tokenize(struct bytes text, const struct func_env *env, struct arena *mem,
                        struct ts_tokens *out, struct err *err) MRD_CHECKED;

/* Whether the character is a letter or a digit. */
bool ts_is_alphanumeric(uint32_t c);

#endif
