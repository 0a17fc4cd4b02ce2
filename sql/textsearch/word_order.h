/*
 * word_order.h - sorts the words of a query as PostgreSQL does for ranking.
 *
 * Of equal words only the first one counts, and they may differ in being a prefix. So the result
 * depends on how an unstable sort leaves them. Pure function.
 */
#ifndef MRD_SQL_TEXTSEARCH_WORD_ORDER_H
#define MRD_SQL_TEXTSEARCH_WORD_ORDER_H

#include "sql/types/tsquery.h"

void ts_sort_words(const struct tsquery **words, size_t n);

#endif
