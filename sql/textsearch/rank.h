/*
 * rank.h - how well a document matches a query, as PostgreSQL computes it. Pure functions.
 */
#ifndef MRD_SQL_TEXTSEARCH_RANK_H
#define MRD_SQL_TEXTSEARCH_RANK_H

#include "sql/textsearch/match.h"

struct ts_ranking {
    struct tsvector document;
    const struct tsquery *query;
    float weights[TS_WEIGHTS]; /* D first */
    unsigned normalization;    /* the bits of ts_rank()'s last argument */
};

/* By how often the words occur, or how close together they are if the query wants all. 57014. */
enum status ts_rank(const struct ts_context *c, const struct ts_ranking *r, float *out) MRD_CHECKED;
/* By the covers: the shortest stretches that satisfy the query. 57014. */
enum status ts_rank_covers(const struct ts_context *c, const struct ts_ranking *r,
                           float *out) MRD_CHECKED;

#endif
