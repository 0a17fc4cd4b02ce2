/*
 * words.h - turns a text into lexemes, by the rules of a configuration (sql/types/ts_config.h).
 *
 * Hides the Snowball stemmers and the stop words. May run under a memory guard. Pure functions.
 */
#ifndef MRD_SQL_TEXTSEARCH_WORDS_H
#define MRD_SQL_TEXTSEARCH_WORDS_H

#include "sql/textsearch/tokens.h"
#include "sql/types/datum.h"

/* What the functions of this directory need of their caller. */
struct ts_context {
    uint32_t config;
    const struct func_env *env;
    struct arena *mem;
    struct err *err;
};

struct ts_word {
    struct bytes lexeme;
    uint32_t position; /* from 1 on; stop words have one too */
    uint32_t token;    /* its index */
};

struct ts_words {
    struct ts_tokens tokens;
    struct ts_word *items; /* without stop words */
    size_t n;
    uint32_t n_positions;
};

/* 42704 if there is no such configuration; 57014. */
enum status ts_words_of(const struct ts_context *c, struct bytes text,
                        struct ts_words *out) MRD_CHECKED;

/* A tsvector that is made of several texts. It starts zeroed. */
struct ts_document {
    struct lexeme *items; /* in the context's arena */
    size_t n, cap;
    uint64_t n_positions;
};
enum status ts_document_add(const struct ts_context *c, struct ts_document *d,
                            struct bytes text) MRD_CHECKED;
enum status ts_document_finish(const struct ts_context *c, const struct ts_document *d,
                               struct datum *out) MRD_CHECKED;

#endif
