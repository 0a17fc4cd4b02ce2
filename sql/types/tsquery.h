/*
 * tsquery.h - a query of full-text search, as a tree of lexemes and operators.
 *
 * An empty query is NULL. A tree that was opened or parsed is at most TSQUERY_DEPTH_MAX deep, so
 * code may recurse over it. Pure functions; no threads.
 */
#ifndef MRD_SQL_TSQUERY_H
#define MRD_SQL_TSQUERY_H

#include "sql/types/datum.h"

enum { TSQUERY_DEPTH_MAX = 2000, TSQUERY_DISTANCE_MAX = 16384 };

/* Operators have the numbers of PostgreSQL's binary form, which is also the stored one. */
enum tsquery_kind {
    TSQUERY_WORD = 0,
    TSQUERY_NOT = 1,
    TSQUERY_AND = 2,
    TSQUERY_OR = 3,
    TSQUERY_PHRASE = 4
};

struct tsquery {
    enum tsquery_kind kind;
    struct bytes word;
    uint8_t weights; /* a bit for each that the word may have; 0: any */
    bool prefix;
    const struct tsquery *left, *right; /* NOT has only `right` */
    int64_t distance;                   /* of a phrase */
    size_t depth;                       /* 0 for a word */
    size_t n_words;                     /* in this subtree */
};

/* Words point into `stored`. */
const struct tsquery *tsquery_open(struct bytes stored, struct arena *mem);
/* 54001 if it is too deep, 54000 if it is too long, 22023 for a distance that is too large. */
enum status tsquery_make(const struct tsquery *q, struct arena *mem, struct datum *out,
                         struct err *err) MRD_CHECKED;
/* Copies a node into mem, and sets its depth and n_words. */
const struct tsquery *tsquery_node(struct tsquery node, struct arena *mem);
/* Returns the nodes of its words from right to left: q->n_words of them. */
const struct tsquery **tsquery_words(const struct tsquery *q, struct arena *mem);
struct bytes tsquery_text(const struct tsquery *q, struct arena *mem);

/* A query from which stop words were left out. They still count in the distances of phrases. */
struct tsquery_part {
    const struct tsquery *query; /* NULL: it had only stop words */
    int64_t before, after;       /* positions that those at its ends take */
};
/* The distance is 0 unless kind is TSQUERY_PHRASE. */
struct tsquery_part tsquery_join(enum tsquery_kind kind, int64_t distance, struct tsquery_part left,
                                 struct tsquery_part right, struct arena *mem);

/* Turns an operand into what stands for it. `word` is a node of kind TSQUERY_WORD. */
struct tsquery_operands {
    enum status (*convert)(void *arg, const struct tsquery *word, struct tsquery_part *out,
                           struct err *err);
    void *arg;
};
/* Reads the text form; 42601. With `operands` NULL, they stay as they are. */
enum status tsquery_parse(struct bytes text, const struct tsquery_operands *operands,
                          struct arena *mem, struct datum *out, struct err *err) MRD_CHECKED;

#endif
