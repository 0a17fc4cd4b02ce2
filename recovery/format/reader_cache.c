/*
 * Fetches the indexes and blocks of data files for a reader, and keeps the most recently used ones
 * within a budget. Nothing is pinned: scans copy what they need.
 */
#include <stdlib.h>

#include "base/check.h"
#include "recovery/format/data_block.h"
#include "recovery/format/manifest_int.h"
#include "recovery/format/reader_int.h"

#define THE_INDEX SIZE_MAX /* in place of a block's number */

enum {
    ITEMS_MAX = 2048,
    TAIL_BYTES = 64 * 1024, /* the first request for a file; most incremental files are smaller */
    READ_AHEAD_BYTES = 2 << 20
};

struct item {
    const struct backup_file *file;
    size_t block;
    uint64_t used;              /* the cache's clock at the last use */
    size_t cost;                /* bytes */
    struct container container; /* of an index */
    struct buf bytes;           /* a block's records; with an index, the whole of a small file */
};

struct reader_cache {
    const struct backup_folder *folder;
    ARRAY_OF(struct item)
    size_t budget, cost;
    uint64_t clock;
    struct buf fetched; /* stored bytes of the current request */
    /* Consecutive stored blocks of a full backup's file, fetched with one request. */
    struct {
        const struct backup_file *file;
        uint64_t offset;
        struct buf bytes;
    } ahead;
};

struct reader_cache *reader_cache_new(const struct backup_folder *folder, size_t budget)
{
    struct reader_cache *cache = xcalloc(1, sizeof *cache);

    cache->folder = folder;
    cache->budget = budget;
    return cache;
}

static void item_fini(struct item *item)
{
    container_fini(&item->container);
    buf_fini(&item->bytes);
}

void reader_cache_free(struct reader_cache *cache)
{
    for (size_t i = 0; i < cache->n; i++)
        item_fini(&cache->items[i]);
    ARRAY_FINI(cache);
    buf_fini(&cache->fetched);
    buf_fini(&cache->ahead.bytes);
    free(cache);
}

static struct item *find(struct reader_cache *cache, const struct backup_file *file, size_t block)
{
    for (size_t i = 0; i < cache->n; i++)
        if (cache->items[i].file == file && cache->items[i].block == block) {
            cache->items[i].used = ++cache->clock;
            return &cache->items[i];
        }
    return NULL;
}

/* Takes the item, also one that exceeds the budget by itself. */
static struct item *insert(struct reader_cache *cache, struct item *item)
{
    item->used = ++cache->clock;
    item->cost = item->bytes.cap + item->container.index.cap +
                 item->container.n_blocks * sizeof *item->container.blocks;
    while (cache->n == ITEMS_MAX || (cache->n > 0 && cache->cost + item->cost > cache->budget)) {
        struct item *oldest = cache->items;

        for (size_t i = 1; i < cache->n; i++)
            if (cache->items[i].used < oldest->used)
                oldest = &cache->items[i];
        cache->cost -= oldest->cost;
        item_fini(oldest);
        *oldest = cache->items[--cache->n];
    }
    cache->cost += item->cost;
    *ARRAY_PUSH(cache) = *item;
    *item = (struct item){0};
    return &cache->items[cache->n - 1];
}

static struct stored_file file_of(const struct reader_cache *cache, const struct reader_piece *p)
{
    return stored_file_of(cache->folder, p->file->region, BACKUP_DATA, p->file->name);
}

/* Fetches exactly `len` bytes. */
static enum status fetch(struct reader_cache *cache, const struct reader_piece *p, uint64_t offset,
                         size_t len, struct buf *out, struct err *err)
{
    struct stored_file f = file_of(cache, p);
    enum status st = len == 0 ? ST_OK : destination_get(f.at, f.path, offset, len, out, err);

    if (st == ST_NOTFOUND)
        return reader_missing_file(cache->folder, p->manifest, p->file, err);
    if (st == ST_OK && (len == 0 || out->len != len)) {
        st = stored_file_damaged(&f, err, "it is cut short");
        manifest_name_objects(p->manifest, p->file->spans, p->file->n_spans, err);
    }
    return st;
}

static enum status load_index(struct reader_cache *cache, const struct reader_piece *p,
                              struct item **out, struct err *err)
{
    struct item item = {.file = p->file, .block = THE_INDEX};
    struct stored_file f = file_of(cache, p);
    uint64_t size = p->file->size;
    size_t len = size < TAIL_BYTES ? size : TAIL_BYTES;
    struct buf *head = &item.bytes, *tail = &item.bytes;
    enum status st;

    TRY(fetch(cache, p, size - len, len, tail, err));
    if (len < size) {
        head = &cache->fetched;
        TRY(fetch(cache, p, 0, CONTAINER_HEADER, head, err));
        if (container_tail_size(&f, buf_bytes(tail), size, &len, NULL) == ST_OK && len > tail->len)
            TRY(fetch(cache, p, size - len, len, tail, err));
    }
    st = container_open(&f, buf_bytes(head), buf_bytes(tail), size, &item.container, err);
    if (st != ST_OK) {
        manifest_name_objects(p->manifest, p->file->spans, p->file->n_spans, err);
        goto out;
    }
    if (head != tail)
        buf_fini(&item.bytes);
    *out = insert(cache, &item);
out:
    item_fini(&item);
    return st;
}

static enum status get_index(struct reader_cache *cache, const struct reader_piece *p,
                             struct item **out, struct err *err)
{
    *out = find(cache, p->file, THE_INDEX);
    return *out != NULL ? ST_OK : load_index(cache, p, out, err);
}

enum status reader_cache_index(struct reader_cache *cache, const struct reader_piece *piece,
                               const struct container **out, struct err *err)
{
    struct item *index;
    enum status st = get_index(cache, piece, &index, err);

    if (st == ST_OK)
        *out = &index->container;
    return st;
}

/* A full backup is most of a chain, and a round trip for each block would bound the speed of a
 * restore. So a request that continues the previous one reads ahead. */
static enum status fetch_ahead(struct reader_cache *cache, const struct reader_piece *p,
                               const struct container_block *b, struct bytes *out, struct err *err)
{
    uint64_t end = cache->ahead.offset + cache->ahead.bytes.len;
    bool follows = cache->ahead.file == p->file && b->offset >= cache->ahead.offset;
    enum status st = ST_OK;

    if (!follows || b->offset + b->size > end) {
        size_t len = b->size;

        if (follows && b->offset <= end && len < READ_AHEAD_BYTES)
            len = p->file->size - b->offset < READ_AHEAD_BYTES ? p->file->size - b->offset
                                                               : READ_AHEAD_BYTES;
        cache->ahead.file = NULL;
        TRY(fetch(cache, p, b->offset, len, &cache->ahead.bytes, err));
        cache->ahead.file = p->file;
        cache->ahead.offset = b->offset;
    }
    *out = bytes_of(cache->ahead.bytes.ptr + (b->offset - cache->ahead.offset), b->size);
out:
    return st;
}

enum status reader_cache_block(struct reader_cache *cache, const struct reader_piece *piece,
                               size_t block, struct bytes *out, struct err *err)
{
    struct item *index, *found = find(cache, piece->file, block);
    struct item item = {.file = piece->file, .block = block};
    const struct container_block *b;
    struct stored_file f;
    struct bytes stored;
    enum status st;

    if (found != NULL) {
        *out = buf_bytes(&found->bytes);
        return ST_OK;
    }
    TRY(get_index(cache, piece, &index, err));
    f = file_of(cache, piece);
    if (block >= index->container.n_blocks)
        TRY(stored_file_damaged(&f, err, "it changed while it was being read"));
    b = &index->container.blocks[block];
    if (index->bytes.len > 0) {
        stored = bytes_of(index->bytes.ptr + b->offset, b->size);
    } else if (piece->manifest->kind == BACKUP_FULL) {
        TRY(fetch_ahead(cache, piece, b, &stored, err));
    } else {
        TRY(fetch(cache, piece, b->offset, b->size, &cache->fetched, err));
        stored = buf_bytes(&cache->fetched);
    }
    TRY(data_block_read(&f, piece->manifest, &index->container, block, stored, &item.bytes, err));
    *out = buf_bytes(&insert(cache, &item)->bytes);
out:
    item_fini(&item);
    return st;
}
