/* The copies only ever confirm a record. Whatever is not among them is looked up in the engine. */
#include "storage/mvcc/mvcc_ahead.h"

#include <stdlib.h>

#include "storage/mvcc/mvcc_past.h"

enum {
    LANES = 256, /* eras, so 36 minutes of history fit */
    DEPTH_MIN = 4,
    DEPTH_MAX = 32,
    LANE_BYTES_MAX = 8192
};

struct copy {
    uint16_t at, key_len, value_len; /* in the lane's bytes */
};

/* Consecutive records of one era. */
struct lane {
    uint32_t era;
    /* Of the next read. It starts at 0, because an era of a sparse history is visited only once. */
    uint8_t depth;
    uint8_t n, found; /* of the copies, and the last one that was wanted */
    struct copy copies[DEPTH_MAX];
    struct buf bytes;
};

struct mvcc_ahead {
    struct lane *lanes;  /* NULL until the first record is wanted */
    uint8_t first_depth; /* of an era's first read; 0: it reads only the wanted record */
    size_t n_wanted, n_eras;
};

struct mvcc_ahead *mvcc_ahead_new(size_t per_era)
{
    struct mvcc_ahead *a = xcalloc(1, sizeof *a);
    const size_t depth = per_era + per_era / 4;

    if (per_era >= DEPTH_MIN)
        a->first_depth = (uint8_t)(depth < DEPTH_MAX ? depth : DEPTH_MAX);
    return a;
}

size_t mvcc_ahead_free(struct mvcc_ahead *a)
{
    const size_t per_era = a->n_eras == 0 ? 0 : a->n_wanted / a->n_eras;

    for (size_t i = 0; a->lanes != NULL && i < LANES; i++)
        buf_fini(&a->lanes[i].bytes);
    free(a->lanes);
    free(a);
    return per_era;
}

static struct bytes key_of(const struct lane *l, size_t i)
{
    return bytes_of(l->bytes.ptr + l->copies[i].at, l->copies[i].key_len);
}

/* The wanted copy is usually next to the last one, so the search begins just before that. */
static bool find(struct lane *l, struct bytes wanted, struct bytes *out_value)
{
    size_t i = l->found > 0 ? l->found - 1U : 0;

    for (size_t n_tried = 0; n_tried < l->n; n_tried++, i = i + 1 < l->n ? i + 1 : 0) {
        struct bytes key = key_of(l, i);

        if (bytes_eq(key, wanted)) {
            l->found = (uint8_t)i;
            *out_value = bytes_of(key.ptr + key.len, l->copies[i].value_len);
            return true;
        }
    }
    return false;
}

/* Copies the records from `start` on, for as long as they begin with `era_prefix`. */
static enum status fill(struct lane *l, struct engine_cursor *c, struct bytes start,
                        struct bytes era_prefix, struct err *err)
{
    enum status st = engine_seek(c, start, err);

    l->n = l->found = 0;
    buf_reset(&l->bytes);
    while (st == ST_OK && bytes_starts(c->key, era_prefix) &&
           l->bytes.len + c->key.len + c->value.len <= LANE_BYTES_MAX) {
        l->copies[l->n++] =
            (struct copy){(uint16_t)l->bytes.len, (uint16_t)c->key.len, (uint16_t)c->value.len};
        buf_put(&l->bytes, c->key.ptr, c->key.len);
        buf_put(&l->bytes, c->value.ptr, c->value.len);
        if (l->n == l->depth)
            break;
        st = engine_next(c, err);
    }
    /* Reading ahead does not pay if the records are too large to be copied. */
    l->depth = l->n == 0 ? 0 : l->depth < DEPTH_MAX / 2 ? 2 * l->depth : DEPTH_MAX;
    return st == ST_NOTFOUND ? ST_OK : st;
}

enum status mvcc_ahead_predecessor(struct mvcc_ahead *a, struct engine_cursor *c,
                                   struct mvcc_version *io, struct err *err)
{
    struct past_key k;
    const struct bytes wanted = past_key_of(&k, MVCC_REGION_PAST, io->key, io->ts);
    const struct bytes first_of_key = bytes_of(wanted.ptr, wanted.len - sizeof(tstamp));
    const uint32_t era = past_era(io->ts);
    struct bytes value;
    struct lane *l;
    bool is_first;
    enum status st;

    if (a->lanes == NULL)
        a->lanes = xcalloc(LANES, sizeof *a->lanes);
    l = &a->lanes[era % LANES];
    is_first = l->era != era || l->depth == 0;
    a->n_wanted++;
    if (is_first) {
        a->n_eras++;
        l->era = era;
        l->depth = a->first_depth != 0 ? a->first_depth : DEPTH_MIN;
        l->n = 0;
        if (a->first_depth == 0)
            return past_predecessor(c, io, err);
    }
    if (find(l, wanted, &value))
        return past_decode(value, io->ts, io, err);
    /* A key with more records than a lane holds would fetch the same ones again. */
    if (l->n > 0 && bytes_starts(key_of(l, 0), first_of_key))
        return past_predecessor(c, io, err);
    TRY(fill(l, c, first_of_key, bytes_of(k.b, k.era_at + PAST_ERA_LEN), err));
    if (is_first && l->depth != 0 && a->first_depth < DEPTH_MAX) /* few more are expected */
        l->depth = DEPTH_MIN;
    st = find(l, wanted, &value) ? past_decode(value, io->ts, io, err)
                                 : past_predecessor(c, io, err);
out:
    return st;
}
