/*
 * text.h - character sets, SQL quoting and COPY's text format. Pure functions.
 */
#ifndef MRD_TOOLS_IMPORT_TEXT_H
#define MRD_TOOLS_IMPORT_TEXT_H

#include "base/arena.h"
#include "base/text.h"

enum { NAME_BYTES_MAX = 63 };

static inline bool text_is_digit(int c)
{
    return c >= '0' && c <= '9';
}

/* Returns the buffer's contents as a C string, without changing its length. */
static inline const char *text_of(struct buf *b)
{
    *buf_reserve(b, 1) = '\0';
    return (const char *)b->ptr;
}

bool text_is_ascii(struct bytes text);
/* Returns whether the text is not empty, and has only these characters. */
bool text_consists_of(const char *text, const char *characters);
/* Returns the length of the longest prefix that is UTF-8 without a zero byte. */
size_t text_valid_length(struct bytes text);
struct bytes text_trim(struct bytes text);

/* Appends MySQL's latin1, which is Windows-1252 with all 256 codes assigned, as UTF-8. */
void text_put_from_latin1(struct buf *out, struct bytes latin1);
/* The reverse. Returns false if latin1 lacks one of the characters. */
bool text_put_as_latin1(struct buf *out, struct bytes utf8);
void text_put_hex(struct buf *out, struct bytes data);
void text_put_uuid(struct buf *out, const uint8_t uuid[16]);

/* Appends a value in COPY's text format. The result is valid UTF-8 for any bytes. */
void text_put_copy_value(struct buf *out, struct bytes value);
/* Appends the value that COPY TO wrote as `field`. */
void text_put_unescaped(struct buf *out, struct bytes field);

/* Returns the name that a source's name gets: ASCII letters in lower case, and at most
 * NAME_BYTES_MAX bytes. A longer one ends in a hash, so that distinct names stay distinct. */
const char *text_target_name(struct arena *mem, const char *name);
/* Appends `text` between two `quote` characters, which are doubled inside it. */
void text_put_quoted(struct buf *out, char quote, const char *text);
const char *text_quoted(struct arena *mem, char quote, const char *text);
/* Appends text from a source with control characters and invalid bytes replaced by "?". */
void text_put_printable(struct buf *out, const char *text);

#endif
