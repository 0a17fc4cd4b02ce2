/* FROM a destination: a reader of its backups. */
#include <stdlib.h>

#include "base/array.h"
#include "base/check.h"
#include "sql/catalog/sequence.h"
#include "sql/recovery/restore/backup_catalog.h"
#include "sql/recovery/restore/source.h"
#include "storage/mvcc/large_format.h"

/* A table is cut into parts of PART_BYTES, or into PARTS_MIN smaller ones. */
enum { PART_BYTES = 64 << 20, PART_BYTES_MIN = 512 << 10, PARTS_MIN = 6 };

struct backups_source {
    struct restore_source source;
    struct backup_folder folder;
    struct backup_reader *reader;
    struct backup_scan *scan;
    bool time_by_table;        /* SALVAGED_CONSISTENT */
    const struct table *table; /* of the cursor; may be NULL */
    struct buf large;          /* the last row, if that is a large value */
    struct arena mem;
    struct {
        ARRAY_OF(struct backup_record)
    } sequences; /* the rows of all of them, in key order; empty until one is requested */
};

struct salvaged_table restore_source_salvaged(const struct restore_source *s, const struct table *t)
{
    return salvaged_find(((const struct backups_source *)s)->reader,
                         t->n_levels > 0 ? t->levels[0].table : t->id);
}

enum status restore_source_schema_since(const struct restore_source *s, tstamp *out,
                                        struct err *err)
{
    return backup_catalog_since(((const struct backups_source *)s)->reader, out, err);
}

static struct backup_scan *open_scan(struct backups_source *b, struct key_span span)
{
    if (b->time_by_table && b->table != NULL)
        return backup_scan_open_at(b->reader, span,
                                   restore_source_salvaged(&b->source, b->table).read_at);
    return backup_scan_open(b->reader, span, BACKUP_SCAN_LIVE);
}

static enum status backups_seek(struct restore_source *s, const struct table *t, struct bytes start,
                                struct bytes end, struct err *err)
{
    struct backups_source *b = (struct backups_source *)s;
    const struct key_span span = {start, end};

    (void)err;
    if (b->scan != NULL)
        backup_scan_close(b->scan);
    b->table = t;
    b->scan = open_scan(b, span);
    return ST_OK;
}

/* The pieces have a scan of their own, because interleaved rows may come before them. */
static enum status join_large(struct backups_source *b, struct backup_record *io, struct err *err)
{
    const struct large_stub stub = large_get_stub(io->value);
    struct buf start = {0}, end = {0};
    struct backup_record piece;
    struct backup_scan *scan;
    uint8_t *whole;
    enum status st = ST_OK;

    large_put_piece_key(&start, io->key, 0);
    large_put_piece_key(&end, io->key, LARGE_PIECES_MAX - 1);
    buf_put_u8(&end, 1);
    scan = open_scan(b, (struct key_span){buf_bytes(&start), buf_bytes(&end)});
    buf_reset(&b->large);
    whole = buf_extend(&b->large, stub.len);
    for (size_t i = 0; st == ST_OK && i < large_n_pieces(stub); i++) {
        st = backup_scan_next(scan, &piece, err);
        if (st == ST_NOTFOUND || (st == ST_OK && !large_take_piece(stub, i, piece.value, whole)))
            st = err_set(err, ST_REJECT, SQLSTATE_DATA_CORRUPTED,
                         "the backup lacks a piece of a large row");
    }
    io->value = buf_bytes(&b->large);
    backup_scan_close(scan);
    buf_fini(&start);
    buf_fini(&end);
    return st;
}

static enum status backups_next(struct restore_source *s, struct bytes *out_key,
                                struct bytes *out_value, struct err *err)
{
    struct backups_source *b = (struct backups_source *)s;
    struct backup_record record;
    enum status st;

    do {
        TRY(backup_scan_next(b->scan, &record, err));
    } while (large_kind_of(record.value) == LARGE_PIECE);
    if (large_kind_of(record.value) == LARGE_STUB)
        TRY(join_large(b, &record, err));
    *out_key = record.key;
    *out_value = record.value;
out:
    return st;
}

static enum status load_sequences(struct backups_source *b, struct err *err)
{
    const struct catalog *all = b->source.all;
    struct buf start = {0}, end = {0};
    struct backup_record record;
    struct backup_scan *scan;
    enum status st;

    ASSERT(all->n_objects > 0); /* it has the sequence that was requested */
    sequence_key(&start, 0);
    sequence_key(&end, all->objects[all->n_objects - 1].id + 1);
    scan = backup_scan_open(b->reader, (struct key_span){buf_bytes(&start), buf_bytes(&end)},
                            BACKUP_SCAN_LIVE);
    while ((st = backup_scan_next(scan, &record, err)) == ST_OK) {
        record.key = arena_copy(&b->mem, record.key);
        record.value = arena_copy(&b->mem, record.value);
        *ARRAY_PUSH(&b->sequences) = record;
    }
    if (st != ST_NOTFOUND)
        b->sequences.n = 0;
    backup_scan_close(scan);
    buf_fini(&start);
    buf_fini(&end);
    return st == ST_NOTFOUND ? ST_OK : st;
}

static int by_key(const void *key, const void *record)
{
    return bytes_cmp(*(const struct bytes *)key, ((const struct backup_record *)record)->key);
}

/* A scan reads a block of each backup in the chain, and the reader's cache may hold fewer. So one
 * scan serves all sequences. */
static enum status backups_sequence(struct restore_source *s, struct bytes key,
                                    struct bytes *out_value, struct err *err)
{
    struct backups_source *b = (struct backups_source *)s;
    enum status st = b->sequences.n == 0 ? load_sequences(b, err) : ST_OK;
    const struct backup_record *found;

    if (st != ST_OK)
        return st;
    found = b->sequences.n == 0
                ? NULL
                : bsearch(&key, b->sequences.items, b->sequences.n, sizeof *found, by_key);
    if (found == NULL)
        return ST_NOTFOUND;
    *out_value = found->value;
    return ST_OK;
}

static enum status backups_cut(struct restore_source *s, struct key_span span, size_t n_max,
                               struct arena *mem, struct restore_cuts *out, struct err *err)
{
    struct backups_source *b = (struct backups_source *)s;
    struct backup_part *parts;
    uint64_t total = 0, n_wanted;
    size_t n;
    enum status st;

    *out = (struct restore_cuts){.keys = arena_alloc(mem, n_max * sizeof *out->keys)};
    TRY(backup_reader_split(b->reader, span, UINT64_MAX, mem, &parts, &n, err));
    for (size_t i = 0; i < n; i++)
        total += parts[i].raw_bytes;
    if (total < PARTS_MIN * (uint64_t)PART_BYTES_MIN)
        return ST_OK;
    n_wanted = total / PART_BYTES > PARTS_MIN ? total / PART_BYTES : PARTS_MIN;
    TRY(backup_reader_split(b->reader, span, total / (n_wanted < n_max ? n_wanted : n_max), mem,
                            &parts, &n, err));
    for (size_t i = 1; i < n && out->n < n_max; i++)
        out->keys[out->n++] = parts[i].span.start;
out:
    return st;
}

static void backups_close(struct restore_source *s)
{
    struct backups_source *b = (struct backups_source *)s;

    if (b->scan != NULL)
        backup_scan_close(b->scan);
    if (b->reader != NULL)
        backup_reader_close(b->reader);
    catalog_unref(s->all);
    buf_fini(&b->large);
    ARRAY_FINI(&b->sequences);
    arena_fini(&b->mem);
    free(b);
}

static struct backups_source *source_new(const struct backup_folder *folder)
{
    static const struct restore_source_ops ops = {backups_seek, backups_next, backups_sequence,
                                                  backups_close, backups_cut};
    struct backups_source *b = xcalloc(1, sizeof *b);

    b->source.ops = &ops;
    b->folder = *folder;
    arena_init(&b->mem, 0);
    return b;
}

/* st is the result of opening the reader. */
static enum status finish_open(struct backups_source *b_take, enum status st,
                               struct restore_source **out, struct err *err)
{
    if (st == ST_OK)
        st = backup_check_consistent(b_take->reader, err);
    if (st == ST_OK)
        st = backup_catalog_load(b_take->reader, &b_take->source.all, err);
    if (st != ST_OK) {
        backups_close(&b_take->source);
        return st;
    }
    b_take->source.ts = backup_reader_time(b_take->reader);
    *out = &b_take->source;
    return ST_OK;
}

enum status restore_source_backup(const struct backup_folder *folder, tstamp ts,
                                  int64_t deadline_mono_ns, struct restore_source **out,
                                  struct err *err)
{
    struct backups_source *b = source_new(folder);
    enum status st = backup_reader_open(&b->folder, ts, &b->reader, err);

    if (st == ST_OK) /* reading the catalog from a long chain can take many seconds */
        backup_reader_set_deadline(b->reader, deadline_mono_ns);
    return finish_open(b, st, out, err);
}

enum status restore_source_latest(const struct backup_folder *folder, enum salvaged_rows rows,
                                  struct restore_source **out, struct err *err)
{
    struct backups_source *b = source_new(folder);

    b->time_by_table = rows == SALVAGED_CONSISTENT;
    return finish_open(b, backup_reader_open_latest(&b->folder, &b->reader, err), out, err);
}
