#include "base/text_file.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

enum { READ_BYTES = 64 * 1024 };

struct bytes text_skip_bom(struct bytes text)
{
    struct bytes bom = bytes_str("\xef\xbb\xbf");

    return bytes_starts(text, bom) ? bytes_of(text.ptr + bom.len, text.len - bom.len) : text;
}

/* Recognizes UTF-16 and UTF-32 by their byte order mark, or by the zero bytes of a first character
 * that is ASCII. Returns NULL for anything else. */
static const char *wide_encoding(struct bytes start)
{
    const uint8_t *p = start.ptr;

    if (start.len >= 4 && ((p[0] == 0 && p[1] == 0 && p[3] != 0) ||
                           (p[0] != 0 && (p[1] == 0 || p[1] == 0xfe) && p[2] == 0 && p[3] == 0)))
        return "UTF-32";
    if (start.len >= 2 && ((p[0] == 0xff && p[1] == 0xfe) || (p[0] == 0xfe && p[1] == 0xff) ||
                           (p[0] == 0) != (p[1] == 0)))
        return "UTF-16";
    return NULL;
}

static enum status check_encoding(struct bytes start, struct err *err)
{
    const char *encoding = wide_encoding(start);

    if (encoding == NULL)
        return ST_OK;
    (void)err_set(err, ST_REJECT, SQLSTATE_CHARACTER_NOT_IN_REPERTOIRE,
                  "the file is encoded in %s, not UTF-8", encoding);
    (void)err_hint(err, "Save it as UTF-8, or convert it with \"iconv -f %s -t UTF-8\".", encoding);
    return ST_REJECT;
}

static enum status refuse_zero_byte(struct err *err)
{
    (void)err_set(err, ST_REJECT, SQLSTATE_CHARACTER_NOT_IN_REPERTOIRE,
                  "the line contains a zero byte");
    (void)err_hint(err, "The file must be plain text in UTF-8.");
    return ST_REJECT;
}

/* Puts "PATH: " or "PATH:LINE: " before the message. Line 0 is no line. */
static enum status name_file(const char *path, size_t line, struct err *err)
{
    struct err cause;

    if (err == NULL)
        return ST_REJECT;
    cause = *err;
    if (line == 0)
        (void)err_set(err, ST_REJECT, cause.sqlstate, "%s: %s", path, cause.msg);
    else
        (void)err_set(err, ST_REJECT, cause.sqlstate, "%s:%zu: %s", path, line, cause.msg);
    return err_hint(err, "%s", cause.hint);
}

static enum status read_bytes(const char *path, size_t max_bytes, struct buf *out, struct err *err)
{
    FILE *from = strcmp(path, "-") == 0 ? stdin : fopen(path, "re");
    enum status st = ST_OK;

    while (from != NULL && !feof(from) && !ferror(from) && out->len <= max_bytes)
        out->len += fread(buf_reserve(out, READ_BYTES), 1, READ_BYTES, from);
    if (from == NULL || ferror(from))
        st = err_set(err, ST_REJECT, SQLSTATE_IO_ERROR, "cannot read \"%s\": %s", path,
                     strerror(errno));
    else if (out->len > max_bytes)
        st = err_set(err, ST_REJECT, SQLSTATE_PROGRAM_LIMIT_EXCEEDED,
                     "\"%s\" is too long: the limit is %zu bytes", path, max_bytes);
    if (from != NULL && from != stdin)
        (void)fclose(from); /* nothing was written */
    return st;
}

enum status text_file_read(const char *path, size_t max_bytes, struct buf *out, struct err *err)
{
    enum status st;

    buf_reset(out);
    st = read_bytes(path, max_bytes, out, err);
    return st != ST_OK ? st : text_normalize(path, out, err);
}

enum status text_normalize(const char *name, struct buf *text, struct err *err)
{
    struct bytes plain;
    size_t line = 1;

    if (check_encoding(buf_bytes(text), err) != ST_OK)
        return name_file(name, 0, err);

    /* The text only shrinks, so it is rewritten in place. */
    plain = text_skip_bom(buf_bytes(text));
    text->len = 0;
    for (size_t i = 0; i < plain.len; i++) {
        uint8_t c = plain.ptr[i];

        if (c == '\0') {
            (void)refuse_zero_byte(err);
            return name_file(name, line, err);
        }
        if (c == '\r' && i + 1 < plain.len && plain.ptr[i + 1] == '\n')
            continue;
        line += c == '\r' || c == '\n';
        text->ptr[text->len++] = c == '\r' ? '\n' : c;
    }
    *buf_reserve(text, 1) = '\0';
    return ST_OK;
}

void text_reader_init(struct text_reader *r, FILE *from)
{
    *r = (struct text_reader){.from = from, .line_end = '\n'};
}

void text_reader_fini(struct text_reader *r)
{
    free(r->chunk);
}

static enum status next_chunk(struct text_reader *r, struct err *err)
{
    ssize_t len = getline(&r->chunk, &r->chunk_cap, r->from);

    if (ferror(r->from))
        return err_set(err, ST_REJECT, SQLSTATE_IO_ERROR, "cannot read the file: %s",
                       strerror(errno));
    if (len <= 0)
        return ST_NOTFOUND;
    r->chunk_len = (size_t)len;
    r->chunk_at = 0;
    if (!r->started && r->chunk[len - 1] != '\n' && memchr(r->chunk, '\r', r->chunk_len) != NULL)
        r->line_end = '\r';
    r->started = true;
    return ST_OK;
}

enum status text_reader_data(struct text_reader *r, struct bytes *out, struct err *err)
{
    enum status st = r->chunk_at < r->chunk_len ? ST_OK : next_chunk(r, err);
    const char *line, *end;
    size_t len;

    if (st != ST_OK)
        return st;
    line = r->chunk + r->chunk_at;
    len = r->chunk_len - r->chunk_at;
    end = memchr(line, r->line_end, len);
    *out = bytes_of(line, end != NULL ? (size_t)(end - line) + 1 : len);
    r->chunk_at += out->len;
    return ST_OK;
}

enum status text_reader_line(struct text_reader *r, struct bytes *out, struct err *err)
{
    bool first = !r->started;
    struct bytes line;
    enum status st;

    TRY(text_reader_data(r, &line, err));
    if (first) {
        TRY(check_encoding(bytes_of(r->chunk, r->chunk_len), err));
        line = text_skip_bom(line);
    }
    if (memchr(line.ptr, '\0', line.len) != NULL)
        return refuse_zero_byte(err);
    *out = line;
out:
    return st;
}
