/*
 * scanner.h - a buffered stream of bytes from a file or from memory.
 *
 * Hides gzip, byte order marks and the conversion of other encodings to UTF-8. A read error looks
 * like the end of the input, so a parser calls scanner_status() before it reports anything.
 * Thread: the owner's.
 */
#ifndef MRD_TOOLS_IMPORT_SCANNER_H
#define MRD_TOOLS_IMPORT_SCANNER_H

#include <stdio.h>

#include "base/bytes.h"

struct scanner_file;

struct scanner {
    const uint8_t *at, *end;   /* the buffered bytes that are not consumed yet */
    int64_t line;              /* the current line, from 1; the parser advances it */
    struct scanner_file *file; /* NULL for memory */
};

/* Opens a regular file. `encoding` is a name that iconv knows, or NULL for UTF-8. A byte order mark
 * overrides it. */
enum status scanner_open(struct scanner *in, const char *path, const char *encoding,
                         struct err *err);
void scanner_init_memory(struct scanner *in, struct bytes text);
void scanner_close(struct scanner *in);

/* Buffers at least n bytes, where n is at most 64 KiB. Returns false if the input ends earlier. */
bool scanner_fill(struct scanner *in, size_t n);
/* Raises the error that ended the input early, if there was one. */
enum status scanner_status(const struct scanner *in, struct err *err);

/* Returns the byte that is `ahead` bytes after the next one, or EOF. */
static inline int scanner_peek(struct scanner *in, size_t ahead)
{
    return (size_t)(in->end - in->at) > ahead || scanner_fill(in, ahead + 1) ? in->at[ahead] : EOF;
}

static inline bool scanner_starts_with(struct scanner *in, const char *text)
{
    for (size_t i = 0; text[i] != '\0'; i++)
        if (scanner_peek(in, i) != (uint8_t)text[i])
            return false;
    return true;
}

#endif
