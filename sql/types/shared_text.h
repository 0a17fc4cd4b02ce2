/*
 * shared_text.h - text that passes between a database in SQL_ASCII and the rest of the cluster.
 *
 * Such a database holds each byte as a character (charset.h). The rest of the cluster appears there
 * as the bytes of its UTF-8. Pure functions, which may return their input, also if that is NULL.
 */
#ifndef MRD_SQL_TYPES_SHARED_TEXT_H
#define MRD_SQL_TYPES_SHARED_TEXT_H

#include "base/arena.h"

const char *shared_text_to_bytes(const char *text, struct arena *mem);
/* The reverse. Bytes that are not UTF-8 stay the characters of Latin-1 that they are held as. */
const char *shared_text_from_bytes(const char *text, struct arena *mem);
/* Like shared_text_to_bytes(), for the name of a role or a database. One without a character from
 * U+0080 to U+00FF stays as it is, because clients receive the same bytes. */
const char *shared_name_to_bytes(const char *name, struct arena *mem);

#endif
