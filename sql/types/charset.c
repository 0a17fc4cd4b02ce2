#include "sql/types/charset.h"

#include <ctype.h>
#include <iconv.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "sql/types/utf8.h"

enum { UTF8_CHAR_MAX = 4 };

static const struct encoding encodings[] = {
    {"UTF8", "UNICODE", "UTF-8", true},
    {"SQL_ASCII", "", NULL, false},
    {"LATIN1", "ISO88591", "ISO-8859-1", false},
    {"LATIN2", "ISO88592", "ISO-8859-2", false},
    {"LATIN3", "ISO88593", "ISO-8859-3", false},
    {"LATIN4", "ISO88594", "ISO-8859-4", false},
    {"LATIN5", "ISO88599", "ISO-8859-9", false},
    {"LATIN6", "ISO885910", "ISO-8859-10", false},
    {"LATIN7", "ISO885913", "ISO-8859-13", false},
    {"LATIN8", "ISO885914", "ISO-8859-14", false},
    {"LATIN9", "ISO885915", "ISO-8859-15", false},
    {"LATIN10", "ISO885916", "ISO-8859-16", false},
    {"ISO_8859_5", "", "ISO-8859-5", false},
    {"ISO_8859_6", "", "ISO-8859-6", false},
    {"ISO_8859_7", "", "ISO-8859-7", false},
    {"ISO_8859_8", "", "ISO-8859-8", false},
    {"KOI8R", "KOI8", "KOI8-R", false},
    {"KOI8U", "", "KOI8-U", false},
    {"WIN866", "WINDOWS866", "CP866", false},
    {"WIN874", "WINDOWS874", "CP874", false},
    {"WIN1250", "WINDOWS1250", "CP1250", false},
    {"WIN1251", "WINDOWS1251", "CP1251", false},
    {"WIN1252", "WINDOWS1252", "CP1252", false},
    {"WIN1253", "WINDOWS1253", "CP1253", false},
    {"WIN1254", "WINDOWS1254", "CP1254", false},
    {"WIN1256", "WINDOWS1256", "CP1256", false},
    {"WIN1257", "WINDOWS1257", "CP1257", false},
    {"EUC_CN", "", "EUC-CN", true},
    {"EUC_JP", "", "EUC-JP", true},
    {"EUC_KR", "", "EUC-KR", true},
    {"SJIS", "SHIFTJIS", "CP932", true},
    {"BIG5", "", "BIG5", true},
    {"GBK", "", "GBK", true},
    {"GB18030", "", "GB18030", true},
    {"UHC", "", "UHC", true},
};

const struct encoding *encoding_utf8(void)
{
    return &encodings[0];
}

const struct encoding *encoding_sql_ascii(void)
{
    return &encodings[1];
}

_Thread_local bool thread_parses_bytes;

const struct charset *charset_of_bytes(void)
{
    static const struct charset bytes = {.encoding = &encodings[1], .passes_bytes = true};

    return &bytes;
}

static bool is_significant(uint8_t c)
{
    return c < CHARSET_HIGH && isalnum(c);
}

static bool is_spelling_of(struct bytes given, const char *name)
{
    if (*name == '\0')
        return false;
    for (size_t i = 0; i < given.len; i++) {
        if (!is_significant(given.ptr[i]))
            continue;
        name += *name == '_';
        if (toupper(given.ptr[i]) != *name++)
            return false;
    }
    return *name == '\0';
}

const struct encoding *encoding_find(struct bytes name)
{
    for (size_t i = 0; i < sizeof encodings / sizeof encodings[0]; i++) {
        if (is_spelling_of(name, encodings[i].name) || is_spelling_of(name, encodings[i].alias))
            return &encodings[i];
    }
    return NULL;
}

/* Returns 0 for an undefined byte. */
static uint16_t code_of(iconv_t to_utf8, uint8_t byte)
{
    char in = (char)byte, out[UTF8_CHAR_MAX], *in_at = &in, *out_at = out;
    size_t in_left = 1, out_left = sizeof out;

    if (iconv(to_utf8, &in_at, &in_left, &out_at, &out_left) != 0 || out_at == out)
        return 0;
    return (uint16_t)utf8_get(bytes_of(out, sizeof out - out_left), 0);
}

static int by_code(const void *a, const void *b)
{
    return ((const struct charset_pair *)a)->code - ((const struct charset_pair *)b)->code;
}

enum status charset_load(const struct encoding *e, struct charset *out, struct err *err)
{
    iconv_t to_utf8;

    if (e == encoding_utf8() || e->iconv == NULL) {
        *out = (struct charset){0};
        return ST_OK;
    }
    if (e->multibyte) {
        (void)err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                      "conversion between %s and UTF8 is not supported", e->name);
        if (err != NULL)
            (void)err_hint(err, "Use UTF8, or a single-byte encoding such as LATIN1 or WIN1252.");
        return ST_REJECT;
    }
    to_utf8 = iconv_open("UTF-8", e->iconv);
    if ((intptr_t)to_utf8 == -1)
        return err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                       "this system cannot convert from %s to UTF8", e->name);
    out->encoding = e;
    for (size_t i = 0; i < CHARSET_HIGH; i++) {
        uint8_t byte = (uint8_t)(CHARSET_HIGH + i);

        out->to_unicode[i] = code_of(to_utf8, byte);
        out->from_unicode[i] = (struct charset_pair){out->to_unicode[i], byte};
    }
    (void)iconv_close(to_utf8); /* it only frees memory */
    qsort(out->from_unicode, CHARSET_HIGH, sizeof out->from_unicode[0], by_code);
    return ST_OK;
}

enum status charset_switch(struct charset *io, const struct encoding *e, struct err *err)
{
    if (!io->passes_bytes)
        return charset_load(e, io, err);
    io->encoding = e;
    return ST_OK;
}

bool charset_escapes_unicode(struct bytes json)
{
    for (size_t i = 0; i + 5 < json.len; i++) {
        if (json.ptr[i] == '\\' && json.ptr[++i] == 'u' &&
            (memcmp(json.ptr + i + 1, "00", 2) != 0 || json.ptr[i + 3] > '7'))
            return true;
    }
    return false;
}

bool charset_lacks_escaped(const struct charset *c, struct bytes json)
{
    return charset_passes_bytes(c) && charset_escapes_unicode(json);
}

enum status charset_refuse_unicode(struct err *err)
{
    (void)err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                  "conversion between UTF8 and SQL_ASCII is not supported");
    return err != NULL ? err_hint(err, "Write the bytes instead of a Unicode escape.") : ST_REJECT;
}

/* Writes the bytes that the text stands for, and returns their number. `out` may be the text's own
 * memory. A character above U+00FF, as in the name of a role, stays in UTF-8. */
static size_t put_bytes_of(struct bytes text, uint8_t *out)
{
    size_t n = 0;

    for (size_t at = 0; at < text.len; at++) {
        uint8_t byte = text.ptr[at];

        if ((byte & 0xfe) == 0xc2 && at + 1 < text.len)
            byte = (uint8_t)((byte & 3) << 6 | (text.ptr[++at] & 0x3f));
        out[n++] = byte;
    }
    return n;
}

static bool is_ascii(struct bytes text)
{
    uint8_t all = 0;

    for (size_t i = 0; i < text.len; i++)
        all |= text.ptr[i];
    return all < CHARSET_HIGH;
}

struct bytes charset_bytes_of_text(struct bytes text, struct arena *mem)
{
    uint8_t *out;

    if (is_ascii(text))
        return text;
    out = arena_alloc(mem, text.len);
    return bytes_of(out, put_bytes_of(text, out));
}

struct bytes charset_text_of_bytes(struct bytes raw, struct arena *mem)
{
    uint8_t *out;
    size_t n = 0;

    if (is_ascii(raw))
        return raw;
    out = arena_alloc(mem, 2 * raw.len);
    for (size_t i = 0; i < raw.len; i++)
        n += utf8_put(raw.ptr[i], out + n);
    return bytes_of(out, n);
}

/* Zero bytes are the caller's matter: they separate the items of some binary forms. */
static enum status check_unless_zero(struct bytes raw, struct err *err)
{
    enum status st = ST_OK;

    for (size_t at = 0, n; st == ST_OK && at < raw.len; at += n + 1) {
        n = strnlen((const char *)raw.ptr + at, raw.len - at);
        st = utf8_check(bytes_of(raw.ptr + at, n), err);
    }
    return st;
}

static enum status decode_bytes(const struct charset *c, struct bytes raw, struct buf *out,
                                struct err *err)
{
    if (is_ascii(raw)) {
        buf_put(out, raw.ptr, raw.len);
        return ST_OK;
    }
    if (c->encoding == encoding_utf8() && check_unless_zero(raw, err) != ST_OK)
        return ST_REJECT;
    (void)buf_reserve(out, 2 * raw.len);
    for (size_t i = 0; i < raw.len; i++)
        out->len += utf8_put(raw.ptr[i], out->ptr + out->len);
    return ST_OK;
}

static enum status check_bytes(const struct charset *c, struct bytes text, struct err *err)
{
    struct arena mem;
    enum status st;

    if (c->encoding != encoding_utf8())
        return ST_OK;
    arena_init(&mem, 0);
    st = check_unless_zero(charset_bytes_of_text(text, &mem), err);
    arena_fini(&mem);
    return st;
}

static enum status untranslatable(struct bytes character, const char *from, const char *to,
                                  struct err *err)
{
    char hex[UTF8_CHAR_MAX * sizeof " 0x00"] = "";
    size_t len = 0;

    for (size_t i = 0; i < character.len; i++)
        len += (size_t)snprintf(hex + len, sizeof hex - len, " 0x%02x", character.ptr[i]);
    return err_set(err, ST_REJECT, SQLSTATE_UNTRANSLATABLE_CHARACTER,
                   "character with byte sequence%s in encoding \"%s\" has no equivalent in "
                   "encoding \"%s\"",
                   hex, from, to);
}

enum status charset_decode(const struct charset *c, struct bytes text, struct buf *out,
                           struct err *err)
{
    if (c->passes_bytes)
        return decode_bytes(c, text, out, err);
    for (size_t i = 0; i < text.len; i++) {
        uint8_t byte = text.ptr[i];
        uint16_t code = byte < CHARSET_HIGH ? byte : c->to_unicode[byte - CHARSET_HIGH];
        uint8_t *room = buf_reserve(out, UTF8_CHAR_MAX);

        if (code == 0 && byte != 0)
            return untranslatable(bytes_of(text.ptr + i, 1), c->encoding->name, "UTF8", err);
        out->len += utf8_put(code, room);
    }
    return ST_OK;
}

/* Returns the byte of the non-ASCII character at `at`, or 0 if the encoding lacks it. */
static uint8_t byte_of(const struct charset *c, struct bytes text, size_t at)
{
    uint32_t code = utf8_get(text, at);
    const struct charset_pair key = {(uint16_t)code, 0}, *found;

    if (code == 0 || code > UINT16_MAX)
        return 0;
    found = bsearch(&key, c->from_unicode, CHARSET_HIGH, sizeof key, by_code);
    return found == NULL ? 0 : found->byte;
}

enum status charset_check(const struct charset *c, struct bytes text, struct err *err)
{
    if (c->passes_bytes)
        return check_bytes(c, text, err);
    for (size_t at = 0; at < text.len; at += utf8_step(text, at)) {
        if (text.ptr[at] >= CHARSET_HIGH && byte_of(c, text, at) == 0)
            return untranslatable(bytes_of(text.ptr + at, utf8_step(text, at)), "UTF8",
                                  c->encoding->name, err);
    }
    return ST_OK;
}

void charset_encode_tail(const struct charset *c, struct buf *io, size_t from)
{
    struct bytes text = buf_bytes(io);

    io->len = from;
    if (c->passes_bytes && from < text.len) {
        io->len += put_bytes_of(bytes_of(text.ptr + from, text.len - from), io->ptr + from);
        return;
    }
    while (from < text.len) {
        size_t step = utf8_step(text, from);
        uint8_t byte = text.ptr[from];

        if (byte >= CHARSET_HIGH) {
            byte = byte_of(c, text, from);
            byte = byte != 0 ? byte : '?';
        }
        io->ptr[io->len++] = byte;
        from += step;
    }
}
