/*
 * regex_posix.h - POSIX's extended and basic regular expressions, written as PostgreSQL's advanced ones.
 *
 * What is wrong in both dialects is left for whoever compiles the result. Pure functions; no threads.
 */
#ifndef MRD_SQL_REGEX_POSIX_H
#define MRD_SQL_REGEX_POSIX_H

#include "base/bytes.h"

/* False: a quantifier follows what cannot be repeated. */
bool regex_from_extended(struct bytes pattern, struct buf *out);
bool regex_from_basic(struct bytes pattern, struct buf *out);

#endif
