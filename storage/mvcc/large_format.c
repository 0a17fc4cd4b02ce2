#include "storage/mvcc/large_format.h"

#include "base/check.h"

static const uint8_t magic[] = {LARGE_FIRST_BYTE, 'l', 'a', 'r', 'g', 'e', 0x00};
enum { HEAD_BYTES = sizeof magic + 1 + sizeof(uint64_t) };
_Static_assert(LARGE_STUB_BYTES == HEAD_BYTES + sizeof(uint64_t), "a stub ends with the length");

/* No part of a key and no id begins with 0xff, so pieces follow all rows that are interleaved. */
static const uint8_t key_tag[LARGE_KEY_SUFFIX - 1] = {0xff, 'L'};

struct large_stub large_get_stub(struct bytes value)
{
    return (struct large_stub){be64_get(value.ptr + sizeof magic + 1),
                               (size_t)be64_get(value.ptr + HEAD_BYTES)};
}

enum large_kind large_kind_by_magic(struct bytes value)
{
    if (value.len <= HEAD_BYTES || memcmp(value.ptr, magic, sizeof magic) != 0)
        return LARGE_NONE;
    if (value.ptr[sizeof magic] == LARGE_PIECE)
        return LARGE_PIECE;
    return value.ptr[sizeof magic] == LARGE_STUB && value.len == LARGE_STUB_BYTES &&
                   large_get_stub(value).len <= (size_t)LARGE_PIECES_MAX * LARGE_PIECE_BYTES
               ? LARGE_STUB
               : LARGE_NONE;
}

static void put_head(struct buf *out, enum large_kind kind, uint64_t id)
{
    buf_assign(out, bytes_of(magic, sizeof magic));
    buf_put_u8(out, (uint8_t)kind);
    be64_put(buf_extend(out, sizeof id), id);
}

void large_put_stub(struct buf *out, struct large_stub s)
{
    put_head(out, LARGE_STUB, s.id);
    be64_put(buf_extend(out, sizeof(uint64_t)), s.len);
}

void large_put_piece_key(struct buf *out, struct bytes key, size_t i)
{
    ASSERT(i < LARGE_PIECES_MAX);
    buf_assign(out, key);
    buf_put(out, key_tag, sizeof key_tag);
    buf_put_u8(out, (uint8_t)(i + 1)); /* a zero byte would begin a version */
}

struct bytes large_owner_of(struct bytes key)
{
    if (key.len <= LARGE_KEY_SUFFIX ||
        memcmp(key.ptr + key.len - LARGE_KEY_SUFFIX, key_tag, sizeof key_tag) != 0)
        return bytes_of(NULL, 0);
    return bytes_of(key.ptr, key.len - LARGE_KEY_SUFFIX);
}

struct large_stub large_stub_through(struct bytes key, struct bytes value)
{
    if (large_kind_of(value) != LARGE_PIECE || large_owner_of(key).len == 0 ||
        key.ptr[key.len - 1] > LARGE_PIECES_MAX)
        return (struct large_stub){0};
    return (struct large_stub){be64_get(value.ptr + sizeof magic + 1),
                               key.ptr[key.len - 1] * (size_t)LARGE_PIECE_BYTES};
}

static size_t piece_len(struct large_stub s, size_t i)
{
    size_t left = s.len - i * LARGE_PIECE_BYTES;

    ASSERT(i < large_n_pieces(s));
    return left < LARGE_PIECE_BYTES ? left : LARGE_PIECE_BYTES;
}

void large_put_piece(struct buf *out, struct large_stub s, struct bytes value, size_t i)
{
    put_head(out, LARGE_PIECE, s.id);
    buf_put(out, value.ptr + i * LARGE_PIECE_BYTES, piece_len(s, i));
}

bool large_is_piece_of(struct large_stub s, struct bytes value)
{
    return large_kind_of(value) == LARGE_PIECE && be64_get(value.ptr + sizeof magic + 1) == s.id;
}

bool large_take_piece(struct large_stub s, size_t i, struct bytes piece, uint8_t *to)
{
    if (!large_is_piece_of(s, piece) || piece.len != HEAD_BYTES + piece_len(s, i))
        return false;
    memcpy(to + i * LARGE_PIECE_BYTES, piece.ptr + HEAD_BYTES, piece_len(s, i));
    return true;
}
