/*
 * match.h - does a document, or a stretch of it, satisfy a tsquery? Pure functions; no threads.
 */
#ifndef MRD_SQL_TEXTSEARCH_MATCH_H
#define MRD_SQL_TEXTSEARCH_MATCH_H

#include "sql/textsearch/words.h"
#include "sql/types/tsquery.h"
#include "sql/types/tsvector.h"

struct ts_hit {
    int64_t position;
    size_t order; /* what a stretch is measured in; it does not fall where `position` rises */
};

/* Where one word of a query occurs. */
struct ts_hits {
    struct ts_hit *items; /* ascending */
    size_t n;
    bool unplaced; /* it also occurs without a position */
};

struct ts_matcher {
    const struct ts_context *context;
    const struct tsquery *query; /* not NULL */
    struct ts_hits *hits;        /* in the order of tsquery_words() */
    uint64_t work;
};

/* Looks only at hits whose order is from `first` to `last`. 57014. */
enum status ts_match_stretch(struct ts_matcher *m, size_t first, size_t last,
                             bool *out) MRD_CHECKED;
/* The operator @@. */
enum status ts_match(const struct ts_context *c, struct tsvector v, const struct tsquery *q,
                     bool *out) MRD_CHECKED;

static inline bool ts_takes_weight(const struct tsquery *word, unsigned weight)
{
    return word->weights == 0 || (word->weights >> weight & 1) != 0;
}

#endif
