#include "tools/import/text.h"

#include <strings.h>
#include <xxhash.h>

#include "base/hex.h"
#include "base/utf8_valid.h"

/* The code points of the bytes 0x80 to 0x9f. All other bytes equal their code points. */
static const uint16_t latin1_high[32] = {
    0x20ac, 0x0081, 0x201a, 0x0192, 0x201e, 0x2026, 0x2020, 0x2021, 0x02c6, 0x2030, 0x0160,
    0x2039, 0x0152, 0x008d, 0x017d, 0x008f, 0x0090, 0x2018, 0x2019, 0x201c, 0x201d, 0x2022,
    0x2013, 0x2014, 0x02dc, 0x2122, 0x0161, 0x203a, 0x0153, 0x009d, 0x017e, 0x0178};

bool text_consists_of(const char *text, const char *characters)
{
    return text[0] != '\0' && text[strspn(text, characters)] == '\0';
}

bool text_is_ascii(struct bytes text)
{
    uint8_t all = 0;

    for (size_t i = 0; i < text.len; i++)
        all |= text.ptr[i];
    return all < 0x80;
}

size_t text_valid_length(struct bytes text)
{
    size_t at = 0, step;

    while (at < text.len && (step = utf8_valid_step(text.ptr + at, text.len - at)) != 0)
        at += step;
    return at;
}

struct bytes text_trim(struct bytes text)
{
    while (text.len > 0 && (text.ptr[0] == ' ' || text.ptr[0] == '\t'))
        text = bytes_of(text.ptr + 1, text.len - 1);
    while (text.len > 0 && (text.ptr[text.len - 1] == ' ' || text.ptr[text.len - 1] == '\t'))
        text.len--;
    return text;
}

void text_put_from_latin1(struct buf *out, struct bytes latin1)
{
    for (size_t i = 0; i < latin1.len; i++) {
        unsigned c = latin1.ptr[i];

        if (c >= 0x80 && c < 0xa0)
            c = latin1_high[c - 0x80];
        if (c >= 0x800) {
            buf_put_u8(out, (uint8_t)(0xe0 | c >> 12));
            buf_put_u8(out, (uint8_t)(0x80 | (c >> 6 & 0x3f)));
        } else if (c >= 0x80) {
            buf_put_u8(out, (uint8_t)(0xc0 | c >> 6));
        }
        buf_put_u8(out, (uint8_t)(c < 0x80 ? c : 0x80 | (c & 0x3f)));
    }
}

static int latin1_byte(unsigned code_point)
{
    if (code_point < 0x80 || (code_point >= 0xa0 && code_point <= 0xff))
        return (int)code_point;
    for (int i = 0; i < 32; i++)
        if (latin1_high[i] == code_point)
            return 0x80 + i;
    return -1;
}

bool text_put_as_latin1(struct buf *out, struct bytes utf8)
{
    for (size_t at = 0, len; at < utf8.len; at += len) {
        unsigned c = utf8.ptr[at];
        int byte;

        len = utf8_valid_step(utf8.ptr + at, utf8.len - at);
        if (len > 1)
            c &= 0x7fu >> len;
        for (size_t i = 1; i < len; i++)
            c = c << 6 | (utf8.ptr[at + i] & 0x3f);
        if (len == 0 || (byte = latin1_byte(c)) < 0)
            return false;
        buf_put_u8(out, (uint8_t)byte);
    }
    return true;
}

void text_put_hex(struct buf *out, struct bytes data)
{
    hex_encode(data, (char *)buf_reserve(out, 2 * data.len + 1));
    out->len += 2 * data.len;
}

void text_put_uuid(struct buf *out, const uint8_t uuid[16])
{
    for (size_t i = 0; i < 16; i++)
        buf_printf(out, "%s%02x", i == 4 || i == 6 || i == 8 || i == 10 ? "-" : "", uuid[i]);
}

void text_put_copy_value(struct buf *out, struct bytes value)
{
    static const char special[] = "\\\t\n\r", letters[] = "\\tnr";
    /* COPY would take a leading U+FEFF for a byte order mark. */
    size_t first_plain = bytes_starts(value, bytes_str("\xef\xbb\xbf")) ? 3 : 0;
    size_t at = 0, copied = 0;

    while (at < value.len) {
        uint8_t c = value.ptr[at];
        size_t step = at < first_plain ? 0 : utf8_valid_step(value.ptr + at, value.len - at);
        const char *found;

        if (step != 0 && c > '\r' && c != '\\') {
            at += step;
            continue;
        }
        buf_put(out, value.ptr + copied, at - copied);
        found = memchr(special, c, sizeof special - 1);
        buf_put_u8(out, '\\');
        buf_put_u8(out, found != NULL ? (uint8_t)letters[found - special] : 'x');
        if (found == NULL)
            text_put_hex(out, bytes_of(&c, 1));
        copied = ++at;
    }
    buf_put(out, value.ptr + copied, at - copied);
}

void text_put_unescaped(struct buf *out, struct bytes field)
{
    static const char letters[] = "bfnrtv", meanings[] = "\b\f\n\r\t\v";
    uint8_t *to = buf_reserve(out, field.len + 1);

    for (size_t i = 0; i < field.len; i++) {
        uint8_t c = field.ptr[i];

        if (c == '\\' && i + 1 < field.len) {
            const char *found = memchr(letters, field.ptr[++i], sizeof letters - 1);

            c = found != NULL ? (uint8_t)meanings[found - letters] : field.ptr[i];
        }
        *to++ = c;
    }
    out->len = (size_t)(to - out->ptr);
}

const char *text_target_name(struct arena *mem, const char *name)
{
    enum { SUFFIX_BYTES = 9 };
    char *folded = arena_strdup(mem, name);
    size_t len = strlen(name);

    for (char *p = folded; *p != '\0'; p++)
        if (*p >= 'A' && *p <= 'Z')
            *p = (char)(*p | 0x20);
    if (len <= NAME_BYTES_MAX)
        return folded;
    return arena_printf(mem, "%.*s_%08x",
                        (int)text_valid_length(bytes_of(folded, NAME_BYTES_MAX - SUFFIX_BYTES)),
                        folded, XXH32(folded, len, 0));
}

void text_put_quoted(struct buf *out, char quote, const char *text)
{
    buf_put_u8(out, (uint8_t)quote);
    for (; *text != '\0'; text++) {
        if (*text == quote)
            buf_put_u8(out, (uint8_t)quote);
        buf_put_u8(out, (uint8_t)*text);
    }
    buf_put_u8(out, (uint8_t)quote);
}

const char *text_quoted(struct arena *mem, char quote, const char *text)
{
    struct buf quoted = {0};
    const char *copy;

    text_put_quoted(&quoted, quote, text);
    copy = arena_strdup(mem, text_of(&quoted));
    buf_fini(&quoted);
    return copy;
}

void text_put_printable(struct buf *out, const char *text)
{
    struct bytes all = bytes_str(text);

    for (size_t at = 0, step; at < all.len; at += step) {
        step = utf8_valid_step(all.ptr + at, all.len - at);
        if (step == 0 || all.ptr[at] < ' ' || all.ptr[at] == 0x7f) {
            buf_put_u8(out, '?');
            step = 1;
        } else {
            buf_put(out, all.ptr + at, step);
        }
    }
}
