#include "sql/types/ts_wire.h"

#include "sql/types/tsquery.h"

enum { COUNT_BYTES = 4, TAG_WORD = 1, WORD_HEAD_BYTES = 3 };

/* Returns where the next word begins, or the end. `at` is 0, or at the zero after a word. */
static size_t next_word(enum sql_type type, struct bytes wire, size_t at)
{
    if (at == 0)
        at = COUNT_BYTES;
    else if (type == TYPE_TSVECTOR && at + 2 < wire.len) /* its positions follow */
        at += 3 + 2 * ((size_t)wire.ptr[at + 1] << 8 | wire.ptr[at + 2]);
    else
        at++;
    if (type == TYPE_TSQUERY) {
        while (at + 1 < wire.len && wire.ptr[at] != TAG_WORD)
            at += wire.ptr[at + 1] == TSQUERY_PHRASE ? 4 : 2;
        at += WORD_HEAD_BYTES;
    }
    return at < wire.len ? at : wire.len;
}

/* Copies what precedes the next word, and moves *io_at past that word. */
static struct bytes take_word(enum sql_type type, struct bytes wire, size_t *io_at, struct buf *out)
{
    size_t from = next_word(type, wire, *io_at);

    buf_put(out, wire.ptr + *io_at, from - *io_at);
    for (*io_at = from; *io_at < wire.len && wire.ptr[*io_at] != 0;)
        ++*io_at;
    return bytes_of(wire.ptr + from, *io_at - from);
}

void ts_wire_encode(enum sql_type type, const struct charset *charset, struct buf *io, size_t start)
{
    struct buf plain = {0};

    buf_put(&plain, io->ptr + start, io->len - start);
    io->len = start;
    for (size_t at = 0; at < plain.len;) {
        struct bytes word = take_word(type, buf_bytes(&plain), &at, io);

        buf_put(io, word.ptr, word.len);
        charset_encode_tail(charset, io, io->len - word.len);
    }
    buf_fini(&plain);
}

enum status ts_wire_decode(enum sql_type type, const struct charset *charset, struct bytes wire,
                           struct buf *out, struct err *err)
{
    enum status st = ST_OK;

    for (size_t at = 0; st == ST_OK && at < wire.len;)
        st = charset_decode(charset, take_word(type, wire, &at, out), out, err);
    return st;
}
