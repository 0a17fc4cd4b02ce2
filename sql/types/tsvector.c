/*
 * The stored form: the size of PostgreSQL's form and the number of lexemes, as 32-bit numbers; then
 * for each lexeme one byte, which is 1 if it has no positions, the word and a zero. Positions
 * follow as TS_POSITIONS_MAX less their number, in a byte, and ~(position << 2 | weight) for each,
 * in 16 bits. Numbers are big-endian.
 */
#include "sql/types/tsvector.h"

#include <ctype.h>
#include <stdlib.h>

#include "base/text.h"
#include "sql/types/type_ops.h"
#include "sql/types/utf8.h"

enum { HEADER_BYTES = 8, PG_ENTRY_BYTES = 4, WEIGHT_BITS = 2, WIRE_WEIGHT_SHIFT = 14 };

int ts_weight_of(int letter)
{
    letter |= 0x20;
    return letter >= 'a' && letter <= 'd' ? 'd' - letter : -1;
}

/* Words */

/* Returns the length of the word, which it writes to `out` unless that is NULL; 0 on an error. */
static size_t unescape(struct bytes text, size_t *io_at, const char *ends, uint8_t *out)
{
    bool quoted = text.ptr[*io_at] == '\'';
    size_t at = *io_at + quoted, len = 0;

    for (; at < text.len; at++, len++) {
        uint8_t c = text.ptr[at];

        if (quoted && c == '\'' && (at + 1 == text.len || text.ptr[at + 1] != '\''))
            break;
        if (!quoted && (isspace(c) || (strchr(ends, c) != NULL && (c != ':' || len > 0))))
            break;
        if ((c == '\\' || (quoted && c == '\'')) && ++at == text.len)
            return 0;
        if (out != NULL)
            out[len] = text.ptr[at];
    }
    *io_at = at + quoted;
    return quoted && at == text.len ? 0 : len;
}

bool ts_word_read(struct bytes text, size_t *io_at, const char *ends, struct arena *mem,
                  struct bytes *out)
{
    size_t len = unescape(text, &(size_t){*io_at}, ends, NULL);
    uint8_t *word;

    if (len == 0)
        return false;
    word = arena_alloc(mem, len);
    *out = bytes_of(word, unescape(text, io_at, ends, word));
    return true;
}

void ts_word_print(struct buf *out, struct bytes word)
{
    buf_put_u8(out, '\'');
    for (size_t i = 0; i < word.len; i++) {
        if (word.ptr[i] == '\'' || word.ptr[i] == '\\')
            buf_put_u8(out, word.ptr[i]);
        buf_put_u8(out, word.ptr[i]);
    }
    buf_put_u8(out, '\'');
}

enum status ts_word_check_length(struct bytes word, struct err *err)
{
    if (word.len <= TS_WORD_MAX)
        return ST_OK;
    return err_set(err, ST_REJECT, SQLSTATE_PROGRAM_LIMIT_EXCEEDED,
                   "word is too long (%zu bytes, max %d bytes)", word.len, TS_WORD_MAX);
}

struct bytes ts_word_take(struct rd *r)
{
    struct bytes word = rd_raw(r, rd_left(r) == 0 ? 0 : strnlen((const char *)r->ptr, rd_left(r)));

    (void)rd_u8(r);
    r->bad |= word.len == 0 || word.len > TS_WORD_MAX;
    return word;
}

/* The stored form */

static struct lexeme take_lexeme(struct rd *r, struct arena *mem)
{
    bool placed = rd_u8(r) == 0;
    struct lexeme l = {.word = ts_word_take(r)};
    struct bytes codes;

    if (!placed)
        return l;
    codes = rd_raw(r, 2 * (size_t)(TS_POSITIONS_MAX - rd_u8(r)));
    l.n = r->bad ? 0 : codes.len / 2;
    l.positions = arena_alloc(mem, (l.n + 1) * sizeof *l.positions);
    for (size_t i = 0; i < l.n; i++) {
        uint16_t code = (uint16_t) ~(codes.ptr[2 * i] << 8 | codes.ptr[2 * i + 1]);

        l.positions[i] = (struct ts_position){code >> WEIGHT_BITS, code % TS_WEIGHTS};
    }
    return l;
}

/* Damaged bytes yield the lexemes before the damage. */
struct tsvector tsvector_open(struct bytes stored, struct arena *mem)
{
    struct rd r = rd_of(stored);
    size_t n = (uint32_t)get_be(rd_raw(&r, HEADER_BYTES));
    struct tsvector v = {0};

    n = n < stored.len ? n : 0;
    v.items = arena_alloc(mem, (n + 1) * sizeof *v.items);
    while (v.n < n && !r.bad) {
        v.items[v.n] = take_lexeme(&r, mem);
        v.n += !r.bad;
    }
    return v;
}

static int by_word(const void *a, const void *b)
{
    return bytes_cmp(((const struct lexeme *)a)->word, ((const struct lexeme *)b)->word);
}

/* Of equal positions, the one with the highest weight comes first. */
static int by_position(const void *a, const void *b)
{
    const struct ts_position *x = a, *y = b;

    return x->at != y->at ? x->at - y->at : y->weight - x->weight;
}

/* All lexemes of `same` have one word. */
static struct lexeme merge(struct tsvector same, size_t positions_max, struct arena *mem)
{
    struct lexeme l = {.word = same.items[0].word};
    size_t n = 0;

    for (size_t i = 0; i < same.n; i++)
        n += same.items[i].n;
    l.positions = arena_alloc(mem, (n + 1) * sizeof *l.positions);
    n = 0;
    for (size_t i = 0; i < same.n; i++)
        for (size_t k = 0; k < same.items[i].n; k++)
            l.positions[n++] = same.items[i].positions[k];
    qsort(l.positions, n, sizeof *l.positions, by_position);
    for (size_t i = 0; i < n && l.n < positions_max; i++)
        if (l.n == 0 || l.positions[i].at != l.positions[l.n - 1].at)
            l.positions[l.n++] = l.positions[i];
    return l;
}

static void put_lexeme(struct buf *out, const struct lexeme *l)
{
    buf_put_u8(out, l->n == 0);
    buf_put(out, l->word.ptr, l->word.len);
    buf_put_u8(out, 0);
    if (l->n > 0)
        buf_put_u8(out, (uint8_t)(TS_POSITIONS_MAX - l->n));
    for (size_t i = 0; i < l->n; i++)
        put_be(out, ~(uint64_t)(l->positions[i].at << WEIGHT_BITS | l->positions[i].weight), 2);
}

enum status tsvector_make(struct tsvector v, size_t positions_max, struct arena *mem,
                          struct datum *out, struct err *err)
{
    struct buf stored = {0};
    size_t n = 0, size = 0;
    enum status st = ST_OK;

    if (v.n > 0)
        qsort(v.items, v.n, sizeof *v.items, by_word);
    (void)buf_extend(&stored, HEADER_BYTES);
    for (size_t i = 0, end; i < v.n; i = end, n++) {
        struct lexeme l;

        for (end = i + 1; end < v.n && bytes_eq(v.items[end].word, v.items[i].word);)
            end++;
        l = merge((struct tsvector){v.items + i, end - i}, positions_max, mem);
        TRY(ts_word_check_length(l.word, err));
        put_lexeme(&stored, &l);
        size += l.word.len;
        size += l.n == 0 ? 0 : size % 2 + 2 * (l.n + 1);
    }
    if (size > TS_TEXT_MAX)
        TRY(err_set(err, ST_REJECT, SQLSTATE_PROGRAM_LIMIT_EXCEEDED,
                    "string is too long for tsvector (%zu bytes, max %d bytes)", size,
                    TS_TEXT_MAX));
    be64_put(stored.ptr, (uint64_t)(size + n * PG_ENTRY_BYTES) << 32 | n);
    *out = (struct datum){.type = TYPE_TSVECTOR, .s = arena_copy(mem, buf_bytes(&stored))};
out:
    buf_fini(&stored);
    return st;
}

struct tsvector tsvector_find(struct tsvector v, struct bytes word, bool prefix)
{
    size_t low = 0, high = v.n;

    while (low < high) {
        size_t middle = low + (high - low) / 2;

        if (bytes_cmp(v.items[middle].word, word) < 0)
            low = middle + 1;
        else
            high = middle;
    }
    while (high < v.n && (prefix ? bytes_starts : bytes_eq)(v.items[high].word, word))
        high++;
    return (struct tsvector){v.items + low, high - low};
}

/* Text */

/* Reads "12A" and the like, after the colon or comma at *io_at. */
static bool read_position(struct bytes text, size_t *io_at, struct ts_position *out)
{
    size_t at = *io_at + 1;
    unsigned number = 0;

    *out = (struct ts_position){0};
    for (; at < text.len && isdigit(text.ptr[at]); at++) {
        number = 10 * number + (unsigned)(text.ptr[at] - '0');
        number = number < TS_POSITION_MAX ? number : TS_POSITION_MAX;
    }
    out->at = (uint16_t)number;
    for (; at < text.len && text.ptr[at] != ',' && !isspace(text.ptr[at]); at++) {
        int weight = ts_weight_of(text.ptr[at] == '*' ? 'a' : text.ptr[at]);

        if (isdigit(text.ptr[at]))
            continue;
        if (weight < 0 || out->weight != 0)
            return false;
        out->weight = (uint8_t)weight;
    }
    *io_at = at;
    return number > 0;
}

static bool read_lexeme(struct bytes text, size_t *io_at, struct arena *mem, struct lexeme *out)
{
    size_t n = 1;

    *out = (struct lexeme){0};
    if (!ts_word_read(text, io_at, ":", mem, &out->word))
        return false;
    if (*io_at == text.len || text.ptr[*io_at] != ':')
        return true;
    for (size_t at = *io_at; at < text.len && !isspace(text.ptr[at]); at++)
        n += text.ptr[at] == ',';
    out->positions = arena_alloc(mem, n * sizeof *out->positions);
    while (out->n < n)
        if (!read_position(text, io_at, &out->positions[out->n++]))
            return false;
    return true;
}

/* The buffer holds lexemes. */
static enum status make_of(const struct buf *lexemes, struct arena *mem, struct datum *out,
                           struct err *err)
{
    struct tsvector v = {(struct lexeme *)(void *)lexemes->ptr, lexemes->len / sizeof *v.items};

    return tsvector_make(v, TS_POSITIONS_MAX, mem, out, err);
}

static enum status tsvector_in(const struct type_input *in, struct datum *out, struct err *err)
{
    struct buf lexemes = {0};
    struct lexeme l;
    enum status st;

    TRY(utf8_check(in->text, err));
    for (size_t at = 0; at < in->text.len;) {
        if (isspace(in->text.ptr[at]))
            at++;
        else if (read_lexeme(in->text, &at, in->mem, &l))
            buf_put(&lexemes, &l, sizeof l);
        else
            TRY(err_set(err, ST_REJECT, SQLSTATE_SYNTAX_ERROR, "syntax error in tsvector: \"%.*s\"",
                        (int)in->text.len, (const char *)in->text.ptr));
    }
    st = make_of(&lexemes, in->mem, out, err);
out:
    buf_fini(&lexemes);
    return st;
}

static struct bytes tsvector_out(const struct datum *d, const struct func_env *env,
                                 struct arena *mem)
{
    struct tsvector v = tsvector_open(d->s, mem);
    struct buf out = {0};

    (void)env;
    for (const struct lexeme *l = v.items; l < v.items + v.n; l++) {
        buf_put(&out, " ", out.len > 0);
        ts_word_print(&out, l->word);
        for (size_t i = 0; i < l->n; i++) {
            buf_printf(&out, "%c%u", i == 0 ? ':' : ',', l->positions[i].at);
            if (l->positions[i].weight != 0)
                buf_put_u8(&out, (uint8_t)ts_weight_letter(l->positions[i].weight));
        }
    }
    return buf_finish_bytes(&out, mem);
}

/* PostgreSQL's binary form */

static void tsvector_send(const struct datum *d, struct buf *out)
{
    struct arena mem;
    struct tsvector v;

    arena_init(&mem, 0);
    v = tsvector_open(d->s, &mem);
    put_be(out, v.n, 4);
    for (const struct lexeme *l = v.items; l < v.items + v.n; l++) {
        buf_put(out, l->word.ptr, l->word.len);
        buf_put_u8(out, 0);
        put_be(out, l->n, 2);
        for (size_t i = 0; i < l->n; i++)
            put_be(out, (uint64_t)l->positions[i].weight << WIRE_WEIGHT_SHIFT | l->positions[i].at,
                   2);
    }
    arena_fini(&mem);
}

static struct lexeme receive_lexeme(struct rd *r, struct arena *mem)
{
    struct lexeme l = {.word = ts_word_take(r)};
    size_t n = get_be(rd_raw(r, 2));

    r->bad |= n > TS_POSITIONS_MAX || utf8_check(l.word, NULL) != ST_OK;
    l.positions = arena_alloc(mem, (n + 1) * sizeof *l.positions);
    for (; l.n < n && !r->bad; l.n++) {
        uint64_t code = get_be(rd_raw(r, 2));

        l.positions[l.n] =
            (struct ts_position){code & TS_POSITION_MAX, (uint8_t)(code >> WIRE_WEIGHT_SHIFT)};
        r->bad |= l.positions[l.n].at == 0;
    }
    return l;
}

static enum status tsvector_receive(struct bytes wire, struct arena *mem, struct datum *out,
                                    struct err *err)
{
    struct rd r = rd_of(wire);
    struct buf lexemes = {0};
    enum status st;

    for (uint64_t n = get_be(rd_raw(&r, 4)); n > 0 && !r.bad; n--) {
        struct lexeme l = receive_lexeme(&r, mem);

        buf_put(&lexemes, &l, sizeof l);
    }
    if (r.bad || rd_left(&r) > 0)
        st = err_set(err, ST_REJECT, SQLSTATE_INVALID_BINARY_REPRESENTATION,
                     "incorrect binary data format for type tsvector");
    else
        st = make_of(&lexemes, mem, out, err);
    buf_fini(&lexemes);
    return st;
}

const struct type_ops type_tsvector = {
    .info = {TYPE_TSVECTOR, "tsvector", 3614, -1, 'U'},
    .form = FORM_BYTES,
    .input = tsvector_in,
    .output = tsvector_out,
    .send = tsvector_send,
    .receive = tsvector_receive,
    .cmp = bytes_datum_cmp,
    .hash = bytes_datum_hash,
    .key_class = TYPE_TSVECTOR,
    .put_key = bytes_put_key,
    .get_key = bytes_get_key,
};
