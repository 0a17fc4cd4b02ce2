#include "storage/mvcc/mvcc_past.h"

#include "base/mutant.h"
#include "storage/mvcc/mvcc_past_size.h"

enum { GALLOP_AFTER = 4, SAMPLE_AFTER = 64 }; /* rounds of a search; most end sooner */

static void put_era(uint8_t *at, uint32_t era)
{
    uint32_t v = htobe32(era);

    memcpy(at, &v, sizeof v);
}

static uint32_t get_era(const uint8_t *at)
{
    uint32_t v;

    memcpy(&v, at, sizeof v);
    return be32toh(v);
}

static tstamp end_of(struct bytes stored)
{
    return (tstamp)(be64_get(stored.ptr + stored.len - 8) ^ (uint64_t)INT64_MIN);
}

static struct bytes aim(struct past_key *k, uint32_t era, tstamp end)
{
    put_era(k->b + k->era_at, era);
    be64_put(k->b + k->len - 8, (uint64_t)end ^ (uint64_t)INT64_MIN);
    return bytes_of(k->b, k->len);
}

struct bytes past_key_of(struct past_key *k, enum mvcc_region region, struct bytes key, tstamp end)
{
    size_t n = mvcc_table_prefix(key).len;

    ASSERT(key.len > 0 && key.len <= MVCC_KEY_MAX);
    k->b[0] = 0x00;
    k->b[1] = 0xfc;
    k->b[2] = (uint8_t)region;
    k->b[MVCC_REGION_LEN] = 0x00;
    memcpy(k->b + MVCC_REGION_LEN, key.ptr, n);
    k->era_at = MVCC_REGION_LEN + (n > 0 ? n : 1);
    memcpy(k->b + k->era_at + PAST_ERA_LEN, key.ptr + n, key.len - n);
    k->len = k->era_at + PAST_ERA_LEN + key.len - n + MVCC_SUFFIX;
    k->b[k->len - MVCC_SUFFIX] = 0x00;
    return aim(k, past_era(end), end);
}

static enum status malformed(struct err *err)
{
    return err_set(err, ST_FATAL, SQLSTATE_DATA_CORRUPTED,
                   "a stored record of a row's history is malformed");
}

enum status past_decode(struct bytes value, tstamp end, struct mvcc_version *out, struct err *err)
{
    if (!mvcc_decode_value(value, out) || !mvcc_has_head_form(out) || out->ts >= end)
        return malformed(err);
    return ST_OK;
}

static enum status read_record(struct engine_cursor *c, struct mvcc_version *out, struct err *err)
{
    return past_decode(engine_value(c), end_of(engine_key(c)), out, err);
}

enum status past_predecessor(struct engine_cursor *c, struct mvcc_version *io, struct err *err)
{
    struct past_key k;
    enum status st = engine_find(c, past_key_of(&k, MVCC_REGION_PAST, io->key, io->ts), err);

    return st != ST_OK ? st : read_record(c, io, err);
}

/*
 * Searching (H2). The wanted record is the key's first one that ends above t, and only its era is
 * unknown. A probe of an era seeks the key's first record there that ends above t. Several kinds of
 * probes take turns, because each is slow for some pattern of writes:
 *
 *   backward   The era of the oldest timestamp seen so far has a record, because that version has a
 *              predecessor. This takes one probe for each era in which the key was written.
 *   forward    The eras from that of t upwards, leaving out those in which the table has no record.
 *              This is short for a key that was written soon after t.
 *   galloping  Doubling strides below the oldest timestamp seen. This crosses a long series of
 *              writes that began long after t, if most eras have one.
 *   sampling   Eras that are spread evenly over those that are left, once galloping had its time.
 *              Whatever the pattern, k samples leave about one in k of the eras to the backward
 *              probes. So a search of n eras ends after about sqrt(n) rounds.
 */

struct search {
    struct past_search *s;
    struct past_key key;
    struct mvcc_version v; /* the record that the last successful probe found */
    bool is_linked;        /* the version at s->above has a predecessor */
    uint32_t forward;      /* the eras below it hold no record of the key that ends above t */
    uint32_t landed;       /* the era at which the last probe ended */
};

/* Returns ST_NOTFOUND if the era has no such record. */
static enum status probe(struct search *x, uint32_t era, struct err *err)
{
    struct past_search *s = x->s;
    struct bytes target = aim(&x->key, era, s->t + 1), found;
    enum status st;

    s->n_seeks++;
    x->landed = UINT32_MAX;
    TRY(engine_seek(s->c, target, err));
    found = engine_key(s->c);
    if (found.len >= x->key.era_at + PAST_ERA_LEN &&
        memcmp(found.ptr, target.ptr, x->key.era_at) == 0)
        x->landed = get_era(found.ptr + x->key.era_at);
    if (found.len != target.len || memcmp(found.ptr, target.ptr, target.len - 8) != 0 ||
        end_of(found) > s->above)
        return ST_NOTFOUND;
    st = read_record(s->c, &x->v, err);
out:
    return st;
}

/* Takes in the record that a probe has found. Returns true if it is the version at t. */
static bool arrives(struct search *x)
{
    struct past_search *s = x->s;
    tstamp end = end_of(engine_key(s->c));

    if (x->v.ts <= s->t) {
        s->above = end;
        return true;
    }
    s->above = x->v.ts;
    s->above_end = end;
    s->above_is_start = false;
    x->is_linked = mvcc_is_linked(&x->v);
    return false;
}

static enum status probe_forward(struct search *x, bool *out_found, struct err *err)
{
    enum status st = probe(x, x->forward, err);

    if (st == ST_NOTFOUND) {
        x->forward = x->landed > x->forward ? x->landed : x->forward + 1;
        return ST_OK;
    }
    TRY(st);
    *out_found = arrives(x) || MUTATED(forward_probe_unchecked);
    x->is_linked = false; /* no record ends between t and this one */
out:
    return st;
}

static enum status gallop(struct search *x, uint32_t *io_stride, bool *out_found, struct err *err)
{
    uint32_t era = past_era(x->s->above), half = (era - x->forward) / 2;
    uint32_t stride = *io_stride < half ? *io_stride : half;
    enum status st = stride == 0 ? ST_NOTFOUND : probe(x, era - stride, err);

    if (st == ST_NOTFOUND) {
        *io_stride = stride / 2 + 1;
        return ST_OK;
    }
    TRY(st);
    *io_stride = stride * 2;
    *out_found = arrives(x);
out:
    return st;
}

/* Multiples of the golden ratio fill an interval evenly, however many are taken. */
static enum status sample(struct search *x, uint32_t round, bool *out_found, struct err *err)
{
    uint32_t fraction = (uint32_t)(round * UINT64_C(0x9e3779b9));
    uint64_t n_eras = past_era(x->s->above) - x->forward;
    enum status st = probe(x, x->forward + (uint32_t)(n_eras * fraction >> 32), err);

    if (st == ST_OK)
        *out_found = arrives(x);
    return st == ST_NOTFOUND ? ST_OK : st;
}

static bool has_eras_between(const struct search *x)
{
    return x->is_linked && x->forward < past_era(x->s->above);
}

enum status past_search(struct past_search *s, struct mvcc_version *io, struct err *err)
{
    struct search x; /* not zeroed, because its key is large */
    uint32_t stride = 2;
    bool found = false;
    enum status st = ST_OK;

    ASSERT(mvcc_has_head_form(io) && io->ts > s->t);
    s->above = io->ts;
    s->above_is_start = true;
    x.s = s;
    x.v = *io;
    x.is_linked = mvcc_is_linked(io);
    x.forward = past_era(s->t);
    (void)past_key_of(&x.key, MVCC_REGION_PAST, io->key, 0);
    for (uint32_t round = 0; !found; round++) {
        TRY(x.is_linked ? probe(&x, past_era(s->above), err) : ST_NOTFOUND);
        found = arrives(&x);
        if (!found && has_eras_between(&x))
            TRY(probe_forward(&x, &found, err));
        if (!found && has_eras_between(&x) && round >= GALLOP_AFTER)
            TRY(round < SAMPLE_AFTER || MUTATED(search_never_samples)
                    ? gallop(&x, &stride, &found, err)
                    : sample(&x, round, &found, err));
    }
    *io = x.v;
out:
    return st;
}

/* Walking */

static struct bytes table_of(const struct past_walk *w)
{
    return bytes_of(w->key.ptr, w->table_len);
}

static bool decode_row(struct past_walk *w, struct bytes row)
{
    struct bytes all = bytes_of(row.ptr + MVCC_REGION_LEN, row.len - MVCC_REGION_LEN);
    struct bytes table = mvcc_table_prefix(all);
    size_t rest_at = (table.len > 0 ? table.len : 1) + PAST_ERA_LEN;

    if (all.len < rest_at + MVCC_SUFFIX)
        return false;
    w->table_len = table.len;
    w->end = end_of(row);
    buf_assign(&w->key, table);
    buf_put(&w->key, all.ptr + rest_at, all.len - rest_at - MVCC_SUFFIX);
    return w->key.len > 0 && get_era(all.ptr + rest_at - PAST_ERA_LEN) == past_era(w->end);
}

/* Returns the place of a bound in an era of the current table. The bound is empty or in that
 * table. */
static struct bytes place_in(struct past_walk *w, uint32_t era, struct bytes bound)
{
    mvcc_region_key(&w->target, w->region, w->table_len > 0 ? table_of(w) : bytes_of("", 1));
    put_era(buf_extend(&w->target, PAST_ERA_LEN), era);
    if (bound.len > 0)
        buf_put(&w->target, bound.ptr + w->table_len, bound.len - w->table_len);
    return buf_bytes(&w->target);
}

static struct bytes first_table(struct past_walk *w)
{
    struct bytes table = mvcc_table_prefix(w->span.start);

    mvcc_region_key(&w->target, w->region, table.len > 0 ? table : w->span.start);
    return buf_bytes(&w->target);
}

/* Returns where the next row of the walk may be, or nothing if the current row is one. */
static struct bytes next_place(struct past_walk *w)
{
    const struct bytes none = {0}, key = buf_bytes(&w->key);
    bool is_below = bytes_cmp(key, w->span.start) < 0;
    uint32_t era = past_era(w->end);

    if (is_below && !bytes_starts(w->span.start, table_of(w)))
        return first_table(w);
    if (era > past_era(w->through))
        return w->table_len == 0 ? first_table(w) : place_in(w, UINT32_MAX, none);
    if (is_below)
        return place_in(w, era, w->span.start);
    return key_before_end(key, w->span.end) ? none : place_in(w, era + 1, none);
}

enum status past_walk_look(struct past_walk *w, bool *out_wanted, struct err *err)
{
    struct bytes row = engine_key(w->c), next;

    if (!mvcc_in_region(row, w->region))
        return ST_NOTFOUND;
    if (!decode_row(w, row))
        return malformed(err);
    if (!key_before_end(table_of(w), w->span.end))
        return ST_NOTFOUND;
    next = next_place(w);
    *out_wanted = next.len == 0;
    if (*out_wanted)
        return ST_OK;
    /* A start that is a user key and a zero byte sorts before the rows of that key. */
    return bytes_cmp(next, row) > 0 ? engine_seek(w->c, next, err) : engine_next(w->c, err);
}

struct bytes past_walk_era_end(struct past_walk *w)
{
    uint32_t era = past_era(w->end);

    if (w->span.end.len > 0 && bytes_starts(w->span.end, table_of(w)))
        return place_in(w, era, w->span.end);
    return place_in(w, era + 1, bytes_of(NULL, 0));
}

enum status past_walk_version(struct past_walk *w, struct mvcc_version *out, struct err *err)
{
    out->key = buf_bytes(&w->key);
    return read_record(w->c, out, err);
}

void past_walk_fini(struct past_walk *w)
{
    buf_fini(&w->key);
    buf_fini(&w->target);
}

enum status mvcc_measure_past(struct engine *e, struct key_span span, struct mvcc_past_size *io,
                              size_t *io_rows, struct err *err)
{
    struct past_walk w = {.region = MVCC_REGION_PAST,
                          .span = {mvcc_range_start(span.start), span.end},
                          .through = TSTAMP_MAX};
    struct mvcc_version v;
    bool wanted;
    enum status st;

    if (io->at.len == 0)
        mvcc_region_key(&io->at, w.region, bytes_of(NULL, 0));
    TRY(engine_cursor_open(e, ENGINE_DATA, &w.c, err));
    TRY(engine_seek(w.c, buf_bytes(&io->at), err));
    for (; *io_rows > 0; --*io_rows) {
        TRY(past_walk_look(&w, &wanted, err));
        io->n_seeks += !wanted;
        if (!wanted)
            continue;
        TRY(past_walk_version(&w, &v, err));
        io->bytes += mvcc_version_size(&v);
        TRY(engine_next(w.c, err));
    }
    buf_assign(&io->at, engine_key(w.c));
out:
    io->done = st == ST_NOTFOUND;
    engine_cursor_close(w.c);
    past_walk_fini(&w);
    return io->done ? ST_OK : st;
}
