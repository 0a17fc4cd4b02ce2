/*
 * queries.h - makes a tsquery of what a person has typed. Pure functions; no threads.
 */
#ifndef MRD_SQL_TEXTSEARCH_QUERIES_H
#define MRD_SQL_TEXTSEARCH_QUERIES_H

#include "sql/textsearch/words.h"

enum ts_syntax {
    TS_SYNTAX_TSQUERY, /* with the operators of tsquery; 42601 */
    TS_SYNTAX_PLAIN,   /* all of the words */
    TS_SYNTAX_PHRASE,  /* the words in this order */
    TS_SYNTAX_WEB      /* with "quotes", or, and -word */
};

enum status ts_query_of(const struct ts_context *c, enum ts_syntax syntax, struct bytes text,
                        struct datum *out) MRD_CHECKED;

#endif
