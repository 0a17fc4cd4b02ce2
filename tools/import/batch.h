/*
 * batch.h - cuts the rows of a source into batches, converted to COPY's text format.
 *
 * The same rows always give the same batches (invariant I2). Thread: one at a time.
 */
#ifndef MRD_TOOLS_IMPORT_BATCH_H
#define MRD_TOOLS_IMPORT_BATCH_H

#include "tools/import/plan.h"

/* Stored progress refers to batches by number, so changing these ends unfinished imports. */
enum { BATCH_ROWS_MAX = 5000, BATCH_BYTES_MAX = 2 << 20 };

struct batch_row {
    size_t offset, len; /* in the batch's text, with the line end */
    uint64_t hash;
    int64_t line;
    const char *reason; /* why the row is rejected, without values; NULL if it is not */
    const char *detail; /* the server's message, or NULL if the conversion rejected the row */
    bool is_duplicate;  /* the server rejected it for a duplicate key */
};

struct batch {
    struct stream *stream;
    int64_t number;    /* in the stream, from 0 */
    int64_t first_row; /* in the stream, from 1 */
    struct buf text;
    struct {
        ARRAY_OF(struct batch_row)
    } rows;
    uint64_t source_checksum; /* of all rows, rejected or not */
    struct arena mem;         /* reasons and details */
};

/* Reads the streams of one file, or one stream of a server. */
struct batch_reader {
    struct stream *streams;
    size_t n_streams;
    bool counts_rules;
    void *source_reader; /* NULL until the first batch is read */
    struct row row;
    bool row_pending; /* `row` belongs to the next batch */
    bool ended;
    /* What was derived from the last row header. `stream` is NULL if its table is left out. */
    struct buf header;
    struct stream *stream;
    size_t n_fields;
    struct {
        ARRAY_OF(size_t)
    } field_of; /* by column of the definition; SIZE_MAX if the row lacks it */
    struct convert_scratch scratch;
};

void batch_init(struct batch *b);
void batch_fini(struct batch *b);

/* Fills `b` with the next rows. Returns ST_NOTFOUND at the end. Closes the reader at the end and
 * after an error. */
enum status batch_read(struct batch_reader *r, struct batch *b, struct err *err);
void batch_reader_close(struct batch_reader *r);

#endif
