/*
 * copy.h - COPY's forms of rows: text, CSV and binary, as PostgreSQL 15 reads and writes them.
 *
 * A reader asks for bytes as it needs them and gives one row after the other as fields without a type; a writer turns one row into
 * bytes. Neither knows of tables, types or sockets. Thread: each object belongs to one thread.
 */
#ifndef MRD_SQL_COPY_H
#define MRD_SQL_COPY_H

#include "base/arena.h"
#include "base/memory_pool.h"
#include "base/status.h"
#include "sql/parse/ast.h"
#include "sql/types/charset.h"

enum {
    COPY_ROW_MAX = 160 * 1024 * 1024,      /* bytes of one row as it comes; more is 54000 */
    COPY_DUMP_ROW_MAX = 256 * 1024 * 1024, /* in a dump, since text can far exceed a stored value */
    COPY_KEEP_MIN = 512 * 1024,            /* bytes that are kept even if memory is short */
    COPY_KEEP_MAX = 16 * 1024 * 1024       /* bytes that are kept to be read again */
};

enum copy_form { COPY_TEXT, COPY_CSV, COPY_BINARY };
enum copy_header { COPY_HEADER_NONE, COPY_HEADER_SKIP, COPY_HEADER_MATCH };

struct copy_format {
    enum copy_form form;
    enum copy_header header;
    char delimiter, quote, escape;
    struct bytes null;             /* how NULL is written */
    const struct charset *charset; /* of text and CSV input; NULL: UTF-8 */
};

/* Columns that an option names. */
struct copy_columns {
    bool all;
    struct ident_list names;
};

struct copy_options {
    struct copy_format format;
    struct copy_columns force_quote;
    const struct encoding *encoding; /* NULL: the client's */
    uint64_t batch;                  /* rows of one transaction; 0: all of them */
};
/* What the statement's options say. 42601, 22023, 0A000 */
enum status copy_options_of(const struct copy_stmt *t, struct copy_options *out,
                            struct err *err) MRD_CHECKED;

/* One value: text, or the binary form of its type. */
struct copy_field {
    struct bytes value;
    bool null;
    bool quote; /* written: FORCE_QUOTE */
};

/* Gives the next bytes, good until the next call. ST_NOTFOUND: there are no more. */
struct copy_source {
    enum status (*read)(void *arg, struct bytes *out, struct err *err);
    void *arg;
};

enum copy_line_end { LINE_END_UNKNOWN, LINE_END_NL, LINE_END_CR, LINE_END_CRNL };

struct copy_reader {
    struct copy_format format;
    struct copy_source source;
    bool stops[256];             /* bytes that mean something to whoever looks for a line's end */
    enum copy_line_end line_end; /* as the first line has it */
    struct buf in;               /* what has come and is not read yet, or may be read again */
    size_t at;                   /* the next row begins here */
    size_t mark;                 /* reading may go back to here, */
    uint64_t mark_line;
    bool mark_begun;
    bool marked;         /* if so */
    bool dry;            /* the source has no more */
    bool ended;          /* the data have said that they end */
    bool begun;          /* what stands before the first row has been read */
    bool is_dump;        /* set by the caller; a leading U+FEFF is then part of the first value */
    bool source_replays; /* set by the caller: it can repeat input beyond COPY_KEEP_MIN itself */
    bool skipped_byte_order_mark;
    struct memory_charge charge; /* for the buffers */

    /* The row at hand; points into `in` and `row`, good until the next call. */
    uint64_t line; /* its number, from 1; of several lines that of the last */
    struct bytes text;
    struct copy_field *fields;
    size_t n_fields, cap_fields;
    struct buf row;     /* values that are not written as they are */
    struct buf decoded; /* the line as UTF-8, if the input has another encoding */
};

void copy_reader_init(struct copy_reader *r, const struct copy_format *f,
                      const struct copy_source *source);
void copy_reader_fini(struct copy_reader *r);
/* The next row. names: of the n columns that rows have, for a header that must name them. ST_NOTFOUND: the end, and all that the source
 * had has been taken. 22P04, 22021, 54000, and what the source says. */
enum status copy_read(struct copy_reader *r, const char *const *names, size_t n,
                      struct err *err) MRD_CHECKED;
/* Adds a detail and a hint to the error of the current row, if it does not have n fields because
 * the line is empty or uses another delimiter. */
void copy_explain_fields(const struct copy_reader *r, size_t n, struct err *err);
/* From now on reading can go back to here, as long as not more than COPY_KEEP_MAX has come since.
 * The limit is COPY_KEEP_MIN while the node is short of memory, or if the source replays. */
void copy_reader_mark(struct copy_reader *r);
bool copy_reader_back(struct copy_reader *r); /* false: it cannot */

/* Appends a row; before the first one what stands before it, and what stands behind the last. */
void copy_write_begin(struct buf *out, const struct copy_format *f);
void copy_write(struct buf *out, const struct copy_format *f, const struct copy_field *fields,
                size_t n);
void copy_write_end(struct buf *out, const struct copy_format *f);

#endif
