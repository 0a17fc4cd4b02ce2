/*
 * charset.h - encodings by name, and conversion between UTF-8 and a client's single-byte encoding.
 *
 * All text inside the server is UTF-8. A charset holds the conversion tables of one encoding,
 * which are built once with the C library's iconv. Only encodings that are a superset of ASCII and
 * have one byte per character are supported, so text can be cut anywhere before it is converted.
 *
 * A database in SQL_ASCII keeps that rule: it holds each byte as the character with the same
 * number, U+0001 to U+00FF. So lengths, positions and order are those of the bytes, and only the
 * conversion for clients and the functions in sql/func/func_byte_database.c know the difference.
 * Thread: any; a loaded charset is read-only.
 */
#ifndef MRD_SQL_TYPES_CHARSET_H
#define MRD_SQL_TYPES_CHARSET_H

#include "base/arena.h"
#include "base/bytes.h"
#include "base/status.h"

struct encoding {
    const char *name, *alias; /* PostgreSQL's */
    const char *iconv;        /* NULL: SQL_ASCII, whose bytes are not converted */
    bool multibyte;
};

/* Finds an encoding as PostgreSQL does, ignoring case and punctuation. NULL if there is none. */
const struct encoding *encoding_find(struct bytes name);
const struct encoding *encoding_utf8(void);
const struct encoding *encoding_sql_ascii(void);

enum { CHARSET_HIGH = 128 }; /* the first byte that is not ASCII, and the number of such bytes */

struct charset_pair {
    uint16_t code;
    uint8_t byte;
};

/* A zeroed charset is UTF-8. */
struct charset {
    const struct encoding *encoding;                /* NULL: no conversion is needed */
    uint16_t to_unicode[CHARSET_HIGH];              /* 0: the byte is undefined */
    struct charset_pair from_unicode[CHARSET_HIGH]; /* sorted by code */
    /* The database is in SQL_ASCII. Bytes pass unchanged, and are only checked if `encoding` is
     * UTF-8. The tables are unused. */
    bool passes_bytes;
};

/* Builds the tables. 0A000 for a multibyte encoding other than UTF-8, or if iconv lacks it. */
enum status charset_load(const struct encoding *e, struct charset *out,
                         struct err *err) MRD_CHECKED;

/* Like charset_load(), for the database that *io belongs to. *io is unchanged on failure. */
enum status charset_switch(struct charset *io, const struct encoding *e,
                           struct err *err) MRD_CHECKED;

/* Returns the charset of a database in SQL_ASCII for a client that names no encoding. */
const struct charset *charset_of_bytes(void);

static inline bool charset_passes_bytes(const struct charset *c)
{
    return c != NULL && c->passes_bytes;
}

/* Convert between raw bytes and the text of a database in SQL_ASCII. They may return the input. */
struct bytes charset_text_of_bytes(struct bytes raw, struct arena *mem);
struct bytes charset_bytes_of_text(struct bytes text, struct arena *mem);

/* Returns whether JSON or a JSON path has an escape for a character beyond ASCII. */
bool charset_escapes_unicode(struct bytes json);
/* The same, but only in a database in SQL_ASCII, which cannot hold that character. */
bool charset_lacks_escaped(const struct charset *c, struct bytes json);
/* 0A000: a database in SQL_ASCII has no Unicode characters beyond ASCII. */
enum status charset_refuse_unicode(struct err *err);

/* Whether the SQL that this thread parses belongs to a database in SQL_ASCII, where E'\351' is a
 * byte. The lexer has no environment, so a session sets this when it takes the thread. */
extern _Thread_local bool thread_parses_bytes;

/* Returns whether text needs conversion. The functions below require that it does. */
static inline bool charset_converts(const struct charset *c)
{
    return c != NULL && c->encoding != NULL;
}

/* Appends the client's text as UTF-8. 22P05 for a byte that the encoding does not define. */
enum status charset_decode(const struct charset *c, struct bytes text, struct buf *out,
                           struct err *err) MRD_CHECKED;
/* 22P05 if the UTF-8 text has a character that the encoding lacks. */
enum status charset_check(const struct charset *c, struct bytes text, struct err *err) MRD_CHECKED;
/* Converts the UTF-8 text from offset `from` to the end of the buffer in place. A character that
 * the encoding lacks becomes '?': where that is not acceptable, call charset_check() first. */
void charset_encode_tail(const struct charset *c, struct buf *io, size_t from);

#endif
