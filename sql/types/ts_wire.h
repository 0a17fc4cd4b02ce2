/*
 * ts_wire.h - converts the words in the binary form of a tsvector or tsquery to and from the
 * client's encoding. Pure functions.
 */
#ifndef MRD_SQL_TYPES_TS_WIRE_H
#define MRD_SQL_TYPES_TS_WIRE_H

#include "sql/types/charset.h"
#include "sql/types/datum.h"

/* Converts the value that `io` has from `start` on. Its characters must exist in the encoding. */
void ts_wire_encode(enum sql_type type, const struct charset *charset, struct buf *io,
                    size_t start);
/* Appends the value in UTF-8. What is malformed stays so. */
enum status ts_wire_decode(enum sql_type type, const struct charset *charset, struct bytes wire,
                           struct buf *out, struct err *err) MRD_CHECKED;

#endif
