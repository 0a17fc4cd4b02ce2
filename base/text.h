/* text.h - small operations on zero-terminated strings and their characters. */
#ifndef MRD_BASE_TEXT_H
#define MRD_BASE_TEXT_H

#include <string.h>

#include "base/arena.h"

/* Appends the string without its terminating zero. */
static inline void buf_put_str(struct buf *out, const char *s)
{
    buf_put(out, s, strlen(s));
}

/* Frees the buffer, and returns its contents as a string in `mem`. */
static inline const char *buf_finish(struct buf *text, struct arena *mem)
{
    const char *copy = arena_strndup(mem, (const char *)text->ptr, text->len);

    buf_fini(text);
    return copy;
}

/* Either may be NULL, which equals only itself. */
static inline bool same_text(const char *a, const char *b)
{
    return a == NULL || b == NULL ? a == b : strcmp(a, b) == 0;
}

/* Returns -1 unless `c` is a hexadecimal digit. */
static inline int hex_value(int c)
{
    if (c >= '0' && c <= '9')
        return c - '0';
    c |= 0x20;
    return c >= 'a' && c <= 'f' ? c - 'a' + 10 : -1;
}

#endif
