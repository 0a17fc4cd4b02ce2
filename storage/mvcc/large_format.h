/*
 * large_format.h - how a value above 8 MiB is stored (T47).
 *
 * Its key holds a stub: the magic, LARGE_STUB, the value's id and its length. The bytes are in
 * pieces, which are ordinary rows right behind that key: the magic, LARGE_PIECE, the id and up to
 * LARGE_PIECE_BYTES. No row of a table begins with the magic. Pure functions.
 */
#ifndef MRD_STORAGE_MVCC_LARGE_FORMAT_H
#define MRD_STORAGE_MVCC_LARGE_FORMAT_H

#include "base/bytes.h"

enum {
    LARGE_VALUE_MAX_BYTES = 72 * 1024 * 1024, /* a column of 64 MiB, and the rest of its row */
    LARGE_PIECE_BYTES = 512 * 1024,
    LARGE_PIECES_MAX = 148, /* for that limit with its slack */
    LARGE_STUB_BYTES = 24,
    LARGE_KEY_SUFFIX = 3 /* bytes that the key of a piece adds */
};

enum large_kind { LARGE_NONE = 0, LARGE_STUB = 1, LARGE_PIECE = 2 };
enum { LARGE_FIRST_BYTE = 0xfe };

enum large_kind large_kind_by_magic(struct bytes value);
static inline enum large_kind large_kind_of(struct bytes value)
{
    return value.len > 0 && value.ptr[0] == LARGE_FIRST_BYTE ? large_kind_by_magic(value)
                                                             : LARGE_NONE;
}

struct large_stub {
    uint64_t id; /* tells the pieces of two values of one key apart */
    size_t len;
};

static inline size_t large_n_pieces(struct large_stub s)
{
    return (s.len + LARGE_PIECE_BYTES - 1) / LARGE_PIECE_BYTES;
}

/* These replace the content of `out`. */
void large_put_stub(struct buf *out, struct large_stub s);
void large_put_piece_key(struct buf *out, struct bytes key, size_t i);
void large_put_piece(struct buf *out, struct large_stub s, struct bytes value, size_t i);

/* The value must be of the kind LARGE_STUB. */
struct large_stub large_get_stub(struct bytes value);
bool large_is_piece_of(struct large_stub s, struct bytes value);
/* Copies piece i to its place among the s.len bytes at `to`. Returns false for another piece. */
bool large_take_piece(struct large_stub s, size_t i, struct bytes piece, uint8_t *to);
/* Returns the stub of a value that ends with this piece, as if the piece were full. Its length is 0
 * if the row is no piece. */
struct large_stub large_stub_through(struct bytes key, struct bytes value);
/* Returns the key whose piece this key would be, or nothing if it has another form. */
struct bytes large_owner_of(struct bytes key);

/* Applies a scan's filter, which may be NULL, to a stored row. A filter never sees a stub or a
 * piece: the stub passes until it has been joined, and only scans without a filter keep pieces. */
static inline bool large_passes(bool (*filter)(void *arg, struct bytes key, struct bytes value),
                                void *arg, struct bytes key, struct bytes value)
{
    enum large_kind kind;

    if (filter == NULL)
        return true;
    kind = large_kind_of(value);
    return kind == LARGE_NONE ? filter(arg, key, value) : kind == LARGE_STUB;
}

#endif
