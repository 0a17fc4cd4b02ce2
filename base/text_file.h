/*
 * text_file.h - reads text files as editors save them: configuration, policies, SQL scripts.
 *
 * A UTF-8 byte order mark is skipped. Lines may end with LF, CRLF or CR. UTF-16, UTF-32 and zero
 * bytes are refused by name (22021), because they would silently cut the text short. Other bytes
 * are not validated. Thread: the owner of the reader.
 */
#ifndef MRD_BASE_TEXT_FILE_H
#define MRD_BASE_TEXT_FILE_H

#include <stdbool.h>
#include <stdio.h>

#include "base/bytes.h"
#include "base/status.h"

/* Reads a whole file of at most max_bytes ("-" is standard input) into `out`, with every line end
 * changed to LF. A zero byte follows the text and is not counted in its length. The error message
 * names the file. */
enum status text_file_read(const char *path, size_t max_bytes, struct buf *out,
                           struct err *err) MRD_CHECKED;

/* Does to bytes from another source what text_file_read() does to those of a file. */
enum status text_normalize(const char *name, struct buf *text, struct err *err) MRD_CHECKED;

/* The text without a leading UTF-8 byte order mark. */
struct bytes text_skip_bom(struct bytes text);

/*
 * Reads a stream line by line and never reads ahead, so it suits a pipe. It changes no bytes,
 * because a CR may be part of an SQL string. For the same reason CR alone ends a line only in a
 * stream that has no other line ends.
 */
struct text_reader {
    FILE *from;  /* borrowed */
    char *chunk; /* the stream's bytes up to and including the next LF */
    size_t chunk_cap, chunk_len, chunk_at;
    bool started;
    char line_end; /* '\n' or '\r' */
};

void text_reader_init(struct text_reader *r, FILE *from);
void text_reader_fini(struct text_reader *r);
/* Returns the next line including its line end, valid until the next call. ST_NOTFOUND at the end
 * of the stream. The error message does not name the file. */
enum status text_reader_line(struct text_reader *r, struct bytes *out, struct err *err) MRD_CHECKED;
/* Like text_reader_line, for embedded data: accepts any bytes and keeps a byte order mark. */
enum status text_reader_data(struct text_reader *r, struct bytes *out, struct err *err) MRD_CHECKED;

#endif
