#include "tools/import/scanner.h"

#include <errno.h>
#include <fcntl.h>
#include <iconv.h>
#include <inttypes.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>
#include <zlib.h>

#include "base/check.h"
#include "tools/import/error.h"

enum { RAW_BYTES = 1 << 16, BUFFER_BYTES = 1 << 18 };

struct scanner_file {
    gzFile gz;            /* also reads files that are not compressed */
    const char *encoding; /* NULL if the bytes are not converted */
    iconv_t converter;
    bool ended, undecodable;
    char read_error[128];
    size_t raw_len;
    char raw[RAW_BYTES]; /* read, but not yet converted */
    uint8_t buffer[BUFFER_BYTES];
};

#define SIGNATURE(text)                           \
    {                                             \
        (const uint8_t *)(text), sizeof(text) - 1 \
    }

static const struct signature {
    struct bytes prefix;
    const char *name;
} byte_order_marks[] =
    {
        {SIGNATURE("\xff\xfe\0\0"), "UTF-32LE"}, {SIGNATURE("\0\0\xfe\xff"), "UTF-32BE"},
        {SIGNATURE("\xff\xfe"), "UTF-16LE"},     {SIGNATURE("\xfe\xff"), "UTF-16BE"},
        {SIGNATURE("\xef\xbb\xbf"), NULL},
},
  foreign_formats[] = {
      {SIGNATURE("\x28\xb5\x2f\xfd"), "compressed with zstd"},
      {SIGNATURE("\xfd\x37zXZ"), "compressed with xz"},
      {SIGNATURE("BZh91AY"), "compressed with bzip2"},
      {SIGNATURE("\x1f\x8b"), "compressed twice"},
      {SIGNATURE("PK\3\4"), "a zip archive or a spreadsheet"},
      {SIGNATURE("\xd0\xcf\x11\xe0"), "a spreadsheet"},
};

static void read_raw(struct scanner_file *f)
{
    int code, n = gzread(f->gz, f->raw + f->raw_len, (unsigned)(RAW_BYTES - f->raw_len));

    if (n > 0) {
        f->raw_len += (size_t)n;
        return;
    }
    f->ended = true;
    (void)gzerror(f->gz, &code);
    if (code != Z_OK)
        (void)snprintf(f->read_error, sizeof f->read_error, "%s",
                       code == Z_ERRNO       ? strerror(errno)
                       : code == Z_BUF_ERROR ? "its gzip data is truncated"
                                             : "its gzip data is damaged");
}

/* Moves raw bytes to `to`, which has space for all of them in UTF-8. Returns the bytes written. */
static size_t decode_raw(struct scanner_file *f, uint8_t *to, size_t space)
{
    char *from = f->raw, *next = (char *)to;
    size_t len = f->raw_len;

    if (f->encoding == NULL) {
        memcpy(to, f->raw, len);
        f->raw_len = 0;
        return len;
    }
    if (iconv(f->converter, &from, &f->raw_len, &next, &space) == (size_t)-1)
        f->undecodable = errno == EILSEQ || (errno == EINVAL && f->ended);
    memmove(f->raw, from, f->raw_len);
    return (size_t)(next - (char *)to);
}

bool scanner_fill(struct scanner *in, size_t n)
{
    struct scanner_file *f = in->file;
    size_t len = (size_t)(in->end - in->at);

    if (f == NULL || len >= n)
        return len >= n;
    ASSERT(n <= BUFFER_BYTES - 3 * RAW_BYTES);
    memmove(f->buffer, in->at, len);
    while (len < n && !f->undecodable && (!f->ended || f->raw_len > 0)) {
        if (!f->ended && f->raw_len < RAW_BYTES)
            read_raw(f);
        len += decode_raw(f, f->buffer + len, BUFFER_BYTES - len);
    }
    in->at = f->buffer;
    in->end = f->buffer + len;
    return len >= n;
}

enum status scanner_status(const struct scanner *in, struct err *err)
{
    const struct scanner_file *f = in->file;

    if (f != NULL && f->read_error[0] != '\0')
        return import_error(err, "could not read the file: %s", f->read_error);
    if (f != NULL && f->undecodable && in->at == in->end)
        return import_error(err, "line %" PRId64 " is not valid %s", in->line, f->encoding);
    return ST_OK;
}

/* Looks at the first bytes, removes a byte order mark and sets up the conversion. */
static enum status choose_encoding(struct scanner_file *f, const char *encoding, struct err *err)
{
    struct bytes head = bytes_of(f->raw, f->raw_len);

    for (size_t i = 0; i < sizeof foreign_formats / sizeof foreign_formats[0]; i++) {
        if (!bytes_starts(head, foreign_formats[i].prefix))
            continue;
        (void)import_error(err, "the file is %s", foreign_formats[i].name);
        return err_hint(err, "Only text files and gzip are read. Unpack it, or export it as CSV.");
    }
    if (encoding == NULL && head.len >= 4 && (head.ptr[0] == 0) != (head.ptr[1] == 0))
        encoding = head.ptr[0] == 0 ? "UTF-16BE" : "UTF-16LE";
    for (size_t i = 0; i < sizeof byte_order_marks / sizeof byte_order_marks[0]; i++) {
        const struct signature *mark = &byte_order_marks[i];

        if (!bytes_starts(head, mark->prefix))
            continue;
        encoding = mark->name;
        f->raw_len -= mark->prefix.len;
        memmove(f->raw, f->raw + mark->prefix.len, f->raw_len);
        break;
    }
    if (encoding == NULL)
        return ST_OK;
    f->converter = iconv_open("UTF-8", encoding);
    if ((intptr_t)f->converter == -1) {
        (void)import_error(err, "unknown encoding \"%s\"", encoding);
        return err_hint(err, "\"iconv --list\" prints the known names.");
    }
    f->encoding = encoding;
    return ST_OK;
}

enum status scanner_open(struct scanner *in, const char *path, const char *encoding,
                         struct err *err)
{
    int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    struct stat info;

    *in = (struct scanner){.line = 1};
    if (fd < 0)
        return import_error(err, "could not open the file: %s", strerror(errno));
    if (fstat(fd, &info) != 0 || !S_ISREG(info.st_mode)) {
        (void)close(fd);
        (void)import_error(err, "not a regular file");
        return err_hint(err, "A source is read more than once, so save a pipe's output first.");
    }
    in->file = xcalloc(1, sizeof *in->file);
    in->at = in->end = in->file->buffer;
    in->file->gz = gzdopen(fd, "rb");
    ASSERT(in->file->gz != NULL);
    (void)gzbuffer(in->file->gz, RAW_BYTES);
    read_raw(in->file);
    return choose_encoding(in->file, encoding, err);
}

void scanner_init_memory(struct scanner *in, struct bytes text)
{
    *in = (struct scanner){.at = text.ptr, .end = text.ptr + text.len, .line = 1};
}

void scanner_close(struct scanner *in)
{
    if (in->file == NULL)
        return;
    if (in->file->encoding != NULL)
        (void)iconv_close(in->file->converter);
    (void)gzclose(in->file->gz);
    free(in->file);
    in->file = NULL;
}
