/*
 * Divides a span into parts of similar size, from the indexes of the files alone.
 */
#include <stdlib.h>

#include "recovery/format/reader_int.h"

/* A key at which a part may begin: the first key of a block, or a border of a regional piece. */
struct point {
    struct bytes key;
    uint64_t raw_bytes; /* of the block that begins here */
    bool is_border;
};

struct splitter {
    struct backup_reader *reader;
    struct key_span span;
    struct arena keys;
    ARRAY_OF(struct point)
};

static void add_border(struct splitter *s, struct bytes key)
{
    if (key.len > 0 && key_span_contains(s->span, key))
        *ARRAY_PUSH(s) = (struct point){.key = key, .is_border = true};
}

static enum status add_points(struct splitter *s, const struct reader_piece *piece, struct err *err)
{
    const struct container *index;
    enum status st;

    TRY(reader_cache_index(s->reader->cache, piece, &index, err));
    for (size_t i = 0; i < index->n_blocks; i++) {
        const struct container_block *b = &index->blocks[i];

        if (key_span_contains(piece->span, b->first) && key_span_contains(s->span, b->first))
            *ARRAY_PUSH(s) = (struct point){arena_copy(&s->keys, b->first), b->raw_size, false};
    }
    if (piece->file->region[0] != '\0') {
        add_border(s, piece->span.start);
        add_border(s, piece->span.end);
    }
out:
    return st;
}

static const char *region_at(const struct backup_reader *r, struct bytes key)
{
    for (size_t i = r->lanes.n; i-- > 0;) {
        const struct reader_lane *lane = &r->lanes.items[i];
        size_t at = reader_lane_seek(lane, key);

        if (at < lane->n && lane->items[at].file->region[0] != '\0' &&
            key_span_contains(lane->items[at].span, key))
            return lane->items[at].file->region;
    }
    return "";
}

/* At one key, borders come first, so that a block counts toward the part that it begins. */
static int by_key(const void *a, const void *b)
{
    const struct point *x = a, *y = b;
    int order = bytes_cmp(x->key, y->key);

    return order != 0 ? order : y->is_border - x->is_border;
}

static void cut(const struct splitter *s, uint64_t raw_bytes, struct arena *mem,
                struct backup_part **out, size_t *out_n)
{
    struct {
        ARRAY_OF(struct backup_part)
    } parts = {0};
    struct backup_part part = {.span.start = arena_copy(mem, s->span.start),
                               .region = arena_strdup(mem, region_at(s->reader, s->span.start))};

    for (size_t i = 0; i < s->n; i++) {
        const struct point *p = &s->items[i];
        const char *region = p->is_border ? region_at(s->reader, p->key) : part.region;

        if (bytes_cmp(p->key, part.span.start) > 0 &&
            (p->is_border ? strcmp(region, part.region) != 0 : part.raw_bytes >= raw_bytes)) {
            part.span.end = arena_copy(mem, p->key);
            *ARRAY_PUSH(&parts) = part;
            part = (struct backup_part){.span.start = part.span.end,
                                        .region = arena_strdup(mem, region)};
        }
        part.raw_bytes += p->raw_bytes;
    }
    part.span.end = arena_copy(mem, s->span.end);
    *ARRAY_PUSH(&parts) = part;
    *out = memcpy(arena_alloc(mem, parts.n * sizeof part), parts.items, parts.n * sizeof part);
    *out_n = parts.n;
    ARRAY_FINI(&parts);
}

enum status backup_reader_split(struct backup_reader *r, struct key_span span, uint64_t raw_bytes,
                                struct arena *mem, struct backup_part **out, size_t *out_n,
                                struct err *err)
{
    struct splitter s = {.reader = r, .span = span};
    enum status st = ST_OK;

    arena_init(&s.keys, 0);
    for (size_t i = 0; i < r->lanes.n; i++) {
        const struct reader_lane *lane = &r->lanes.items[i];

        for (size_t j = reader_lane_seek(lane, span.start);
             j < lane->n && key_before_end(lane->items[j].span.start, span.end); j++)
            TRY(add_points(&s, &lane->items[j], err));
    }
    if (s.n > 1)
        qsort(s.items, s.n, sizeof *s.items, by_key);
    cut(&s, raw_bytes, mem, out, out_n);
out:
    ARRAY_FINI(&s);
    arena_fini(&s.keys);
    return st;
}
