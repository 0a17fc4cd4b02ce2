/* arena_copies.h - copies of arrays, buffers and encoded strings in an arena. */
#ifndef MRD_SQL_ARENA_COPIES_H
#define MRD_SQL_ARENA_COPIES_H

#include "base/arena.h"

/* Returns a copy of n items, with uninitialized room for `more`. `items` may be NULL if n is 0. */
#define ARENA_COPY(mem, items, n, more) arena_copy_items(mem, items, n, more, sizeof *(items))

static inline void *arena_copy_items(struct arena *mem, const void *items, size_t n, size_t more,
                                     size_t item_size)
{
    void *copy = arena_alloc(mem, (n + more) * item_size);

    return n == 0 ? copy : memcpy(copy, items, n * item_size);
}

/* Frees the buffer, and returns its contents in `mem`. buf_finish() returns a string. */
static inline struct bytes buf_finish_bytes(struct buf *b, struct arena *mem)
{
    struct bytes copy = arena_copy(mem, buf_bytes(b));

    buf_fini(b);
    return copy;
}

/* Reads what buf_put_bytes() wrote, as a string in `mem`. It is empty if the input is bad. */
static inline const char *rd_string(struct rd *r, struct arena *mem)
{
    struct bytes s = rd_bytes(r);

    return arena_strndup(mem, (const char *)s.ptr, s.len);
}

#endif
