#include "recovery/format/data_file.h"

#include <stdlib.h>

#include "base/check.h"
#include "base/sha2.h"
#include "base/text.h"
#include "recovery/format/data_block.h"

/* Ends a file of very compressible records or very long keys, so that its index stays small. */
enum { INDEX_BYTES = 256 * 1024 };

struct backup_writer {
    struct backup_folder folder;
    char *region;
    struct keyring ring;
    size_t block_bytes, file_bytes;

    struct container_writer container;
    struct buf block;    /* records that are not yet in the container */
    struct buf last_key; /* of the last record added to this file */
    tstamp last_ts;
    uint64_t raw_bytes, n_records;

    struct buf spans; /* start and end of each closed span, as backup_file_encode() writes them */
    size_t n_spans;   /* including the open one */
    struct buf open_start, open_end;
};

enum status backup_writer_open(const struct backup_folder *folder, const char *region,
                               struct backup_writer **out, struct err *err)
{
    struct stored_file f = stored_file_of(folder, region, BACKUP_DATA, "");
    struct backup_writer *w = xcalloc(1, sizeof *w);
    enum status st = stored_file_keys(&f, &w->ring, err);

    if (st != ST_OK) {
        backup_writer_close(w);
        return st;
    }
    w->folder = *folder;
    w->region = xstrdup(region != NULL ? region : "");
    backup_writer_set_sizes(w, 0, 0);
    container_begin(&w->container, &w->ring);
    *out = w;
    return ST_OK;
}

void backup_writer_close(struct backup_writer *w)
{
    if (w == NULL)
        return;
    keyring_fini(&w->ring);
    container_writer_fini(&w->container);
    buf_fini(&w->block);
    buf_fini(&w->last_key);
    buf_fini(&w->spans);
    buf_fini(&w->open_start);
    buf_fini(&w->open_end);
    free(w->region);
    free(w);
}

void backup_writer_set_sizes(struct backup_writer *w, size_t block_bytes, size_t file_bytes)
{
    w->block_bytes = block_bytes != 0 ? block_bytes : BACKUP_BLOCK_BYTES;
    w->file_bytes = file_bytes != 0 ? file_bytes : BACKUP_FILE_BYTES;
}

static void flush_block(struct backup_writer *w)
{
    struct rd first = rd_of(buf_bytes(&w->block));

    container_add(&w->container, buf_bytes(&w->block), rd_bytes(&first), buf_bytes(&w->last_key));
    w->raw_bytes += w->block.len;
    buf_reset(&w->block);
}

void backup_writer_add(struct backup_writer *w, const struct backup_record *record)
{
    struct backup_record last = {.key = buf_bytes(&w->last_key), .ts = w->last_ts};

    ASSERT(record->key.len > 0);
    ASSERT(w->n_records == 0 || data_block_compare(&last, record) < 0);
    data_block_put(&w->block, record);
    buf_assign(&w->last_key, record->key);
    w->last_ts = record->ts;
    w->n_records++;
    if (w->block.len >= w->block_bytes)
        flush_block(w);
}

static void close_span(struct backup_writer *w)
{
    if (w->n_spans == 0)
        return;
    buf_put_bytes(&w->spans, buf_bytes(&w->open_start));
    buf_put_bytes(&w->spans, buf_bytes(&w->open_end));
}

void backup_writer_cover(struct backup_writer *w, struct key_span span)
{
    struct bytes end = buf_bytes(&w->open_end);

    if (key_span_is_empty(span))
        return;
    ASSERT(w->n_spans == 0 || bytes_cmp(buf_bytes(&w->open_start), span.start) <= 0);
    if (w->n_spans == 0 || (end.len > 0 && bytes_cmp(end, span.start) < 0)) {
        close_span(w);
        w->n_spans++;
        buf_assign(&w->open_start, span.start);
        buf_assign(&w->open_end, span.end);
    } else if (key_end_below(end, span.end)) {
        buf_assign(&w->open_end, span.end);
    }
}

bool backup_writer_is_full(const struct backup_writer *w)
{
    return w->container.file.len + w->block.len >= w->file_bytes ||
           w->container.index.len >= INDEX_BYTES;
}

static bool decode_spans(struct rd *in, size_t n, struct arena *mem, struct backup_file *file)
{
    struct key_span *spans;

    if (n > rd_left(in) / 2)
        return false;
    spans = arena_alloc(mem, n * sizeof *spans);
    for (size_t i = 0; i < n; i++) {
        spans[i].start = arena_copy(mem, rd_bytes(in));
        spans[i].end = arena_copy(mem, rd_bytes(in));
    }
    file->spans = spans;
    file->n_spans = n;
    return !in->bad;
}

static enum status store(struct backup_writer *w, struct arena *mem, struct backup_file *file,
                         struct err *err)
{
    char first[BACKUP_RANDOM_TEXT], second[BACKUP_RANDOM_TEXT];
    struct stored_file f;
    struct bytes bytes;

    if (w->block.len > 0)
        flush_block(w);
    file->name = arena_printf(mem, "%s%s", backup_random_text(first), backup_random_text(second));
    bytes = container_end(&w->container, file->name);
    file->size = bytes.len;
    file->raw_bytes = w->raw_bytes;
    file->n_records = w->n_records;
    sha2(SHA2_256, bytes, file->sha256);
    f = stored_file_of(&w->folder, w->region, BACKUP_DATA, file->name);
    return destination_put(f.at, f.path, bytes, err);
}

enum status backup_writer_finish(struct backup_writer *w, struct arena *mem,
                                 struct backup_file *out, struct err *err)
{
    struct backup_file file = {.name = "", .region = arena_strdup(mem, w->region)};
    enum status st = ST_OK;

    if (w->n_spans > 0) {
        struct rd in;
        bool decoded;

        close_span(w);
        in = rd_of(buf_bytes(&w->spans));
        decoded = decode_spans(&in, w->n_spans, mem, &file);
        ASSERT(decoded);
        if (w->n_records > 0)
            TRY(store(w, mem, &file, err));
    }
    container_begin(&w->container, &w->ring);
    buf_reset(&w->block);
    buf_reset(&w->spans);
    w->n_spans = w->raw_bytes = w->n_records = 0;
    *out = file;
out:
    return st;
}

void backup_file_encode(struct buf *out, const struct backup_file *file)
{
    buf_put_bytes(out, bytes_str(file->name != NULL ? file->name : ""));
    buf_put_bytes(out, bytes_str(file->region != NULL ? file->region : ""));
    buf_put_varint(out, file->size);
    buf_put_varint(out, file->raw_bytes);
    buf_put_varint(out, file->n_records);
    buf_put(out, file->sha256, sizeof file->sha256);
    buf_put_varint(out, file->n_spans);
    for (size_t i = 0; i < file->n_spans; i++)
        key_span_put(out, file->spans[i]);
}

bool backup_file_decode(struct rd *in, struct arena *mem, struct backup_file *out)
{
    struct bytes sha256;

    out->name = rd_text(in, mem);
    out->region = rd_text(in, mem);
    out->size = rd_varint(in);
    out->raw_bytes = rd_varint(in);
    out->n_records = rd_varint(in);
    sha256 = rd_raw(in, sizeof out->sha256);
    if (in->bad)
        return false;
    memcpy(out->sha256, sha256.ptr, sha256.len);
    return decode_spans(in, rd_varint(in), mem, out);
}
