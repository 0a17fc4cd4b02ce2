/* Keys of interleaved tables and indexes, and how a scan tells its own from those between them. */
#include "sql/catalog/row_levels.h"

#include "base/check.h"
#include "sql/catalog/row.h"

void row_put_levels(struct buf *out, const struct table *t, const struct index *ix, size_t n_parts)
{
    for (size_t i = 0; i < index_n_levels(t, ix); i++) {
        if (t->levels[i].n_parts != n_parts)
            continue;
        key_put_id(out, row_level_at(t, ix, i + 1).table);
        key_put_id(out, row_level_at(t, ix, i + 1).index);
    }
}

static bool get_level(struct rd *r, struct key_level level)
{
    return key_get_id(r) == level.table && key_get_id(r) == level.index;
}

static bool get_levels(struct rd *r, const struct table *t, const struct index *ix, size_t n_parts)
{
    for (size_t i = 0; i < index_n_levels(t, ix); i++) {
        if (t->levels[i].n_parts == n_parts && !get_level(r, row_level_at(t, ix, i + 1)))
            return false;
    }
    return !r->bad;
}

bool row_get_leveled(struct rd *r, const struct table *t, const struct index *ix, size_t n_parts,
                     const bool *want, struct datum *slots, struct arena *mem)
{
    struct datum v;
    bool own;

    (void)key_get_id(r);
    own = get_level(r, row_level_at(t, ix, 0));
    for (size_t i = 0; own && i < n_parts; i++) {
        uint16_t c = ix->parts[i].column;

        row_get_part(r, t->columns[c].type, ix->parts[i].dir, &v, mem);
        if (want != NULL && want[c])
            slots[c] = v;
        own = get_levels(r, t, ix, i + 1);
    }
    return own && !r->bad;
}

bool row_is_mixed(const struct table *t, const struct index *ix)
{
    return index_n_levels(t, ix) > 0 || (ix->primary && t->has_inner);
}

/* Returns how many parts of a key tell whether it belongs to the index. Other rows may lie in a
 * row, but nothing lies in an entry. */
static size_t n_telling_parts(const struct table *t, const struct index *ix)
{
    return ix->primary ? ix->n_parts : index_n_shared_parts(t, ix);
}

bool row_is_in_index(const struct table *t, const struct index *ix, struct bytes key)
{
    struct rd r = rd_of(key);
    struct arena mem;
    bool own;

    arena_init(&mem, 0);
    own = row_get_leveled(&r, t, ix, n_telling_parts(t, ix), NULL, NULL, &mem);
    arena_fini(&mem);
    return own && (!ix->primary || rd_left(&r) == 0);
}

/* Below `row`, the key of an ancestor's row, the index's keys all begin with the key in io_start.
 * Makes the span of the keys of `row` that lie on the same side of them as `key`. */
static bool span_beside(struct bytes row, struct bytes key, struct buf *io_start,
                        struct buf *out_end)
{
    if (bytes_cmp(key, buf_bytes(io_start)) < 0) {
        buf_assign(out_end, buf_bytes(io_start));
        buf_assign(io_start, row);
        return out_end->len <= TXN_KEY_MAX;
    }
    buf_assign(out_end, row);
    return key_prefix_end(io_start) && key_prefix_end(out_end);
}

/* Reads the parts of a key for as long as it may belong to the index. Returns how many it has read,
 * and stops behind the last of them. 0: the key is malformed, or outside the index's range. */
static size_t get_shared_parts(struct rd *r, const struct table *t, const struct index *ix,
                               bool *out_all, struct arena *mem)
{
    const size_t n = n_telling_parts(t, ix);
    struct datum v;

    (void)key_get_id(r);
    *out_all = false;
    if (!get_level(r, row_level_at(t, ix, 0)))
        return 0;
    for (size_t i = 0; i < n; i++) {
        struct rd levels;

        row_get_part(r, t->columns[ix->parts[i].column].type, ix->parts[i].dir, &v, mem);
        if (r->bad)
            return 0;
        levels = *r;
        if (!get_levels(&levels, t, ix, i + 1))
            return i + 1;
        *r = levels;
    }
    *out_all = true;
    return n;
}

bool row_foreign_span(const struct table *t, const struct index *ix, struct bytes key,
                      struct buf *out_start, struct buf *out_end)
{
    struct rd r = rd_of(key);
    struct arena mem;
    struct bytes row;
    size_t n_parts;
    bool is_own_prefix;

    arena_init(&mem, 0);
    n_parts = get_shared_parts(&r, t, ix, &is_own_prefix, &mem);
    arena_fini(&mem);
    if (n_parts == 0 || (is_own_prefix && (!ix->primary || rd_left(&r) == 0)))
        return false;
    row = bytes_of(key.ptr, key.len - rd_left(&r));
    buf_assign(out_start, row);
    if (!is_own_prefix) {
        row_put_levels(out_start, t, ix, n_parts);
        return span_beside(row, key, out_start, out_end);
    }
    buf_put_u8(out_start, 0x01); /* above the row and its versions, below its descendants */
    buf_assign(out_end, row);
    return key_prefix_end(out_end);
}

struct bytes row_enclosing_key(const struct table *t, struct bytes key)
{
    struct rd r = rd_of(key);
    struct arena mem;

    arena_init(&mem, 0);
    if (row_get_leveled(&r, t, t->indexes, t->indexes[0].n_parts, NULL, NULL, &mem))
        key.len -= rd_left(&r);
    arena_fini(&mem);
    return key;
}

bool row_inner(const struct table *t, struct bytes key, struct key_level *out)
{
    const size_t own = row_enclosing_key(t, key).len;
    struct rd r = rd_of(bytes_of(key.ptr + own, key.len - own));

    out->table = (uint32_t)key_get_id(&r);
    out->index = (uint32_t)key_get_id(&r);
    return own < key.len && !r.bad;
}

uint32_t row_interleaved_index_of(const struct table *t, struct bytes key)
{
    const struct index *pk = &t->indexes[0];
    struct key_level found = {0};
    struct rd r = rd_of(key);
    struct arena mem;
    struct datum v;

    ASSERT(t->n_levels > 0);
    arena_init(&mem, 0);
    (void)key_get_id(&r);
    for (size_t level = 0, i = 0;; level++) {
        found.table = (uint32_t)key_get_id(&r);
        found.index = (uint32_t)key_get_id(&r);
        if (r.bad || level == t->n_levels || found.table != t->levels[level].table ||
            found.index != t->levels[level].index)
            break;
        for (; i < t->levels[level].n_parts; i++)
            row_get_part(&r, t->columns[pk->parts[i].column].type, pk->parts[i].dir, &v, &mem);
    }
    arena_fini(&mem);
    return !r.bad && found.table == t->id ? found.index : 0;
}

void row_skip_levels(struct rd *r, const struct table *t, const struct index *ix, size_t i)
{
    if (!r->bad && !get_levels(r, t, ix, i + 1))
        *r = (struct rd){.ptr = r->end, .end = r->end};
}

static bool is_own_row(void *table, struct bytes key, struct bytes value)
{
    (void)value;
    return row_is_of(table, key);
}

static bool skip_other_rows(void *table, struct bytes key, struct buf *out_start,
                            struct buf *out_end)
{
    const struct table *t = table;

    return row_foreign_span(t, t->indexes, key, out_start, out_end);
}

void row_leave_out_others(struct txn_scan_options *o, const struct table *t, const struct index *ix)
{
    ASSERT(ix->primary);
    if (!row_is_mixed(t, ix))
        return;
    o->filter = is_own_row;
    o->skip = skip_other_rows;
    o->filter_arg = (void *)(uintptr_t)t; /* only looked at */
}

static bool is_own_entry(void *scanned, struct bytes key, struct bytes value)
{
    const struct scanned_index *s = scanned;

    (void)value;
    return row_is_in_index(s->table, s->index, key);
}

static bool skip_other_entries(void *scanned, struct bytes key, struct buf *out_start,
                               struct buf *out_end)
{
    const struct scanned_index *s = scanned;

    return row_foreign_span(s->table, s->index, key, out_start, out_end);
}

void row_keep_to_index(struct txn_scan_options *o, struct scanned_index *s)
{
    if (!row_is_mixed(s->table, s->index))
        return;
    o->filter = is_own_entry;
    o->skip = skip_other_entries;
    o->filter_arg = s;
}
