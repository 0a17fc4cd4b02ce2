/*
 * headline.h - an excerpt of a text in which the words of a query are marked. Pure functions.
 */
#ifndef MRD_SQL_TEXTSEARCH_HEADLINE_H
#define MRD_SQL_TEXTSEARCH_HEADLINE_H

#include "sql/textsearch/match.h"

struct headline_options {
    int64_t min_words, max_words;
    int64_t short_word;    /* an excerpt avoids ending with a word of at most so many bytes */
    int64_t max_fragments; /* 0: one excerpt around the best match */
    bool whole_text;
    struct bytes start, stop, delimiter;
};

/* Reads "MaxWords=10, StartSel=<<" and the like; the rest get their defaults. 22023, 42601. */
enum status headline_options_read(struct bytes text, struct arena *mem,
                                  struct headline_options *out, struct err *err) MRD_CHECKED;
/* Appends the headline. The query may be NULL. */
enum status headline_put(const struct ts_context *c, struct bytes text, const struct tsquery *query,
                         const struct headline_options *options, struct buf *out) MRD_CHECKED;

#endif
