/* text.h - small operations on zero-terminated strings and their characters. */
#ifndef MRD_BASE_TEXT_H
#define MRD_BASE_TEXT_H

#include <string.h>
#include <strings.h>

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

/* Likewise for bytes. */
static inline struct bytes buf_finish_bytes(struct buf *data, struct arena *mem)
{
    struct bytes copy = arena_copy(mem, buf_bytes(data));

    buf_fini(data);
    return copy;
}

/* Reads what buf_put_bytes() wrote, as a string in `mem`. */
static inline const char *rd_text(struct rd *in, struct arena *mem)
{
    struct bytes text = rd_bytes(in);

    return text.len == 0 ? "" : arena_strndup(mem, (const char *)text.ptr, text.len);
}

/* Whether `word` is one of the blank-separated words of `list`, in any case. */
static inline bool text_in_list(struct bytes word, const char *list)
{
    while (*list != '\0') {
        size_t len = strcspn(list, " ");

        if (len == word.len && strncasecmp(list, (const char *)word.ptr, len) == 0)
            return true;
        list += len + (list[len] == ' ');
    }
    return false;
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
