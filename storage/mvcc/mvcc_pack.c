/*
 * A pack is stored under the key that the head of its last row would have, so a seek finds the pack
 * that holds a key. Its rows are live, and have no note and no old-form version. No other engine
 * row lies between its first and its last key. Its value is:
 *
 *   MVCC_PACK, u8 number of rows, u8 length of their common prefix, u64 lowest timestamp,
 *   for each row a u16: the offset of its end, and from FLAGS_SHIFT up the PACK_FLAGS of its kind,
 *   for each row: u8 length of the rest of its key, that rest, varint timestamp above the lowest,
 *   its value.
 */
#include "storage/mvcc/mvcc_pack.h"

#include "base/mutant.h"
#include "storage/mvcc/mvcc_int.h"
#include "storage/mvcc/mvcc_layout.h"

enum { PACK_HEADER = 11, SHORT_REST = 16 };
enum { PACK_FLAGS = MVCC_TRACKED | MVCC_LINKED, FLAGS_SHIFT = 11, OFFSET_MAX = 8191 };

_Static_assert(((PACK_FLAGS << FLAGS_SHIFT) & OFFSET_MAX) == 0, "flags lie above the offset");

_Static_assert((int)PACK_KEY_MAX < (int)ENGINE_UNPACKED_KEY_MAX, "a head's key has one more byte");

/* Encoding */

static size_t common_prefix(struct bytes a, struct bytes b)
{
    size_t n = 0;

    while (n < a.len && n < b.len && a.ptr[n] == b.ptr[n])
        n++;
    return n;
}

static void put_entry(uint8_t *pack, size_t i, size_t end, uint8_t flags)
{
    uint16_t entry = htole16((uint16_t)(end | (size_t)flags << FLAGS_SHIFT));

    ASSERT(end <= OFFSET_MAX && (flags & ~PACK_FLAGS) == 0);
    memcpy(pack + PACK_HEADER + 2 * i, &entry, sizeof entry);
}

static void encode(struct buf *out, const struct pack_row *rows, size_t n)
{
    size_t start = out->len, prefix = common_prefix(rows[0].key, rows[n - 1].key);
    tstamp lowest = rows[0].ts;

    ASSERT(n >= 2 && n <= PACK_ROWS_MAX);
    for (size_t i = 1; i < n; i++)
        lowest = rows[i].ts < lowest ? rows[i].ts : lowest;
    buf_put_u8(out, MVCC_PACK);
    buf_put_u8(out, (uint8_t)n);
    buf_put_u8(out, (uint8_t)prefix);
    buf_put_u64(out, (uint64_t)lowest);
    (void)buf_extend(out, 2 * n);
    for (size_t i = 0; i < n; i++) {
        buf_put_u8(out, (uint8_t)(rows[i].key.len - prefix));
        buf_put(out, rows[i].key.ptr + prefix, rows[i].key.len - prefix);
        buf_put_varint(out, (uint64_t)rows[i].ts - (uint64_t)lowest);
        buf_put(out, rows[i].value.ptr, rows[i].value.len);
        put_entry(out->ptr + start, i, out->len - start, rows[i].flags);
    }
}

static size_t entry_of_row(struct bytes pack, size_t i)
{
    uint16_t entry;

    memcpy(&entry, pack.ptr + PACK_HEADER + 2 * i, sizeof entry);
    return le16toh(entry);
}

static uint8_t flags_of_row(struct bytes pack, size_t i)
{
    return (entry_of_row(pack, i) >> FLAGS_SHIFT) & PACK_FLAGS;
}

static size_t end_of_row(struct bytes pack, size_t i)
{
    return entry_of_row(pack, i) & OFFSET_MAX;
}

static size_t start_of_row(struct bytes pack, size_t i)
{
    return i == 0 ? PACK_HEADER + 2 * (size_t)pack.ptr[1] : end_of_row(pack, i - 1);
}

static uint64_t lowest_timestamp(struct bytes pack)
{
    uint64_t lowest;

    memcpy(&lowest, pack.ptr + 3, sizeof lowest);
    return le64toh(lowest);
}

static bool is_header_good(struct bytes last_key, struct bytes pack)
{
    return pack.len >= PACK_HEADER && pack.ptr[1] >= 2 && pack.ptr[1] <= PACK_ROWS_MAX &&
           pack.len >= PACK_HEADER + 2 * (size_t)pack.ptr[1] && pack.ptr[2] <= last_key.len &&
           last_key.len <= PACK_KEY_MAX;
}

/* Decodes row i of a pack whose header is good. `key` already holds the common prefix, and gets the
 * key of the row's head. Returns false if the row is malformed. */
static inline bool decode_row(struct bytes pack, size_t i, uint8_t *key, struct pack_row *out)
{
    size_t prefix = pack.ptr[2], start = start_of_row(pack, i), end = end_of_row(pack, i);
    const uint8_t *at, *stop;
    uint64_t above = 0;
    size_t n_rest;

    if (start >= end || end > pack.len)
        return false;
    at = pack.ptr + start;
    stop = pack.ptr + end;
    n_rest = *at++;
    if (n_rest >= (size_t)(stop - at) || prefix + n_rest > PACK_KEY_MAX)
        return false;
    /* A copy of constant length needs no call, and the keys of a pack differ in few bytes. */
    if (n_rest <= SHORT_REST && stop - at >= SHORT_REST && prefix + SHORT_REST <= PACK_KEY_MAX)
        memcpy(key + prefix, at, SHORT_REST);
    else
        memcpy(key + prefix, at, n_rest);
    key[prefix + n_rest] = 0x00;
    at += n_rest;
    if (*at == 0) { /* the rows of one load have one timestamp */
        at++;
    } else {
        struct rd r = {at, stop, false};

        above = rd_varint(&r);
        if (r.bad)
            return false;
        at = r.ptr;
    }
    out->ts = (tstamp)(lowest_timestamp(pack) + above);
    out->flags = flags_of_row(pack, i);
    out->key = bytes_of(key, prefix + n_rest);
    out->value = bytes_of(at, (size_t)(stop - at));
    return true;
}

static enum status malformed(struct err *err)
{
    return err_set(err, ST_FATAL, SQLSTATE_DATA_CORRUPTED, "a stored pack of rows is malformed");
}

/* A cursor within a pack */

enum status mvcc_pack_move(struct engine_cursor *c, size_t i, struct err *err)
{
    struct pack_row row;

    if (!decode_row(c->value, i, c->pack.key, &row))
        return malformed(err);
    c->pack.at = (uint8_t)i;
    c->pack.key_len = (uint8_t)row.key.len;
    c->pack.flags = row.flags;
    c->pack.ts = row.ts;
    c->pack.value = row.value;
    return ST_OK;
}

enum status mvcc_pack_enter(struct engine_cursor *c, struct bytes from, struct err *err)
{
    const struct bytes last_key = bytes_of(c->key.ptr, c->key.len - 1);
    size_t low = 0, high;
    enum status st;

    if (!is_header_good(last_key, c->value))
        return malformed(err);
    c->pack.n = c->value.ptr[1];
    memcpy(c->pack.key, c->key.ptr, c->value.ptr[2]);
    for (high = from.len == 0 ? 0 : c->pack.n - 1U; low < high;) {
        size_t middle = (low + high) / 2;

        TRY(mvcc_pack_move(c, middle, err));
        if (bytes_cmp(mvcc_row_key(c), from) < 0)
            low = middle + 1;
        else
            high = middle;
    }
    st = mvcc_pack_move(c, low, err);
out:
    return st;
}

enum status mvcc_seek_before(struct engine_cursor *c, struct bytes key, struct err *err)
{
    enum status st = key.len == 0 ? ST_NOTFOUND : mvcc_seek(c, key, err);

    if (st == ST_NOTFOUND)
        return mvcc_enter_at_end(c, engine_seek_before(c, key, err), err);
    return st != ST_OK ? st : mvcc_prev(c, err);
}

/* Replacing rows (PK4) */

static bool has_room(size_t pack_len, struct bytes value)
{
    return value.len <= PACK_VALUE_MAX && pack_len + value.len <= 2 * (size_t)PACK_BYTES;
}

bool mvcc_pack_takes(const struct engine_editor *ed, const struct mvcc_version *v, bool is_in_run)
{
    const struct engine_cursor *c = ed->c;
    /* Rewriting the pack for each of its rows would cost more than cutting it. */
    bool is_bulk =
        !is_in_run && v->ts == ed->replaced.ts && bytes_eq(c->key, buf_bytes(&ed->replaced.key));

    ASSERT(c->pack.n > 0);
    if (v->ts < c->pack.ts && !MUTATED(late_write_stays_packed))
        return false;
    return !v->tombstone && v->moved.len == 0 && has_room(c->value.len, v->value) && !is_bulk &&
           !ed->has_conflicted;
}

void mvcc_encode_head(struct buf *out, const struct pack_row *row)
{
    buf_reset(out);
    buf_put_u8(out, MVCC_HEAD | row->flags);
    buf_put_u64(out, (uint64_t)row->ts);
    buf_put(out, row->value.ptr, row->value.len);
}

/* Appends the rows from `from` up to `to` to the new pack in `out`, as they are. */
static enum status keep_rows(struct buf *out, struct bytes pack, size_t from, size_t to,
                             struct err *err)
{
    const size_t start = start_of_row(pack, from);
    size_t end = start;

    for (size_t i = from; i < to; i++) {
        if (end_of_row(pack, i) <= end || end_of_row(pack, i) > pack.len)
            return malformed(err);
        end = end_of_row(pack, i);
        put_entry(out->ptr, i, out->len + (end - start), flags_of_row(pack, i));
    }
    buf_put(out, pack.ptr + start, end - start);
    return ST_OK;
}

/* Appends `row` to the new pack in `out`, in place of `old`, which is row i. */
static void replace_row(struct buf *out, struct bytes pack, size_t i, const struct pack_row *old,
                        const struct pack_row *row)
{
    const uint8_t *key = pack.ptr + start_of_row(pack, i);
    const uint8_t link = row->ts > old->ts ? MVCC_LINKED : old->flags & MVCC_LINKED;

    buf_put(out, key, 1U + key[0]);
    buf_put_varint(out, (uint64_t)row->ts - lowest_timestamp(pack));
    buf_put(out, row->value.ptr, row->value.len);
    put_entry(out->ptr, i, out->len, MUTATED(packed_row_unlinked) ? 0 : row->flags | link);
}

enum status mvcc_pack_replace(struct engine_editor *ed, const struct pack_row *rows, size_t n,
                              struct pack_row *out_old, size_t *out_n, struct err *err)
{
    struct engine_cursor *c = ed->c;
    const struct bytes last_key = bytes_of(c->key.ptr, c->key.len - 1);
    struct buf *out = &ed->new_value;
    size_t n_done = 0, next = c->pack.at; /* the first row that `out` lacks */
    struct bytes pack;
    enum status st;

    buf_assign(&ed->old_value, c->value);
    pack = buf_bytes(&ed->old_value);
    buf_assign(out, bytes_of(pack.ptr, start_of_row(pack, next)));
    for (size_t i = next; n_done < n && bytes_cmp(rows[n_done].key, last_key) <= 0; i++) {
        const struct pack_row *row = &rows[n_done];
        struct pack_row old;
        int order;

        if (i == c->pack.n || !decode_row(pack, i, c->pack.key, &old))
            return malformed(err);
        order = bytes_cmp(old.key, row->key);
        if (order < 0)
            continue;
        if (order > 0 || (row->ts < old.ts && !MUTATED(late_row_of_run_stays_packed)) ||
            !has_room(out->len + (pack.len - start_of_row(pack, next)), row->value))
            break;
        TRY(keep_rows(out, pack, next, i, err));
        replace_row(out, pack, i, &old, row);
        old.key = row->key;
        out_old[n_done++] = old;
        next = i + 1;
    }
    ASSERT(n_done > 0); /* mvcc_pack_takes() has accepted the first row */
    TRY(keep_rows(out, pack, next, c->pack.n, err));
    ed->replaced.ts = rows[0].ts;
    buf_assign(&ed->replaced.key, c->key);
    TRY(engine_edit_replace(c, buf_bytes(out), err));
    *out_n = n_done;
out:
    return st;
}

/* Cutting (PK2) */

/* A pack's rows, copied because the engine row is about to change. */
struct unpacked {
    struct pack_row rows[PACK_ROWS_MAX];
    size_t n;
    struct buf keys;
};

static enum status unpack(struct bytes last_key, struct bytes pack, struct unpacked *out,
                          struct err *err)
{
    uint8_t key[ENGINE_UNPACKED_KEY_MAX];
    const uint8_t *at;

    ASSERT(is_header_good(last_key, pack));
    out->n = pack.ptr[1];
    memcpy(key, last_key.ptr, pack.ptr[2]);
    for (size_t i = 0; i < out->n; i++) {
        if (!decode_row(pack, i, key, &out->rows[i]))
            return malformed(err);
        buf_put(&out->keys, key, out->rows[i].key.len + 1);
    }
    at = out->keys.ptr;
    for (size_t i = 0; i < out->n; at += out->rows[i++].key.len + 1)
        out->rows[i].key.ptr = at;
    return ST_OK;
}

/* Stores unpacked rows as a pack, or one row as a head. */
static enum status put_piece(struct engine_editor *ed, const struct pack_row *rows, size_t n,
                             struct err *err)
{
    struct buf *value = &ed->new_value;

    if (n == 0)
        return ST_OK;
    buf_reset(value);
    if (n > 1)
        encode(value, rows, n);
    else
        mvcc_encode_head(value, rows);
    return engine_edit_put(ed->c, bytes_of(rows[n - 1].key.ptr, rows[n - 1].key.len + 1),
                           buf_bytes(value), err);
}

/* The last piece replaces the pack, so two transactions that cut it conflict. */
enum status mvcc_pack_cut(struct engine_editor *ed, size_t n_alone, struct err *err)
{
    struct engine_cursor *c = ed->c;
    size_t at = c->pack.at;
    struct unpacked u = {.n = 0};
    enum status st;

    ASSERT(c->pack.n > 0 && n_alone <= 1);
    buf_assign(&ed->old_value, c->value);
    TRY(unpack(bytes_of(c->key.ptr, c->key.len - 1), buf_bytes(&ed->old_value), &u, err));
    TRY(put_piece(ed, u.rows + at + n_alone, u.n - at - n_alone, err));
    TRY(put_piece(ed, u.rows + at, n_alone, err));
    st = put_piece(ed, u.rows, at, err);
out:
    buf_fini(&u.keys);
    return st;
}

static enum status cut_at_bound(struct engine_editor *ed, struct bytes key, struct bytes value,
                                struct err *err)
{
    enum status st = mvcc_seek(ed->c, bytes_of(key.ptr, key.len - MVCC_SUFFIX), err);

    (void)value;
    if (st == ST_OK && mvcc_is_inside_pack(ed->c))
        st = mvcc_pack_cut(ed, 0, err);
    return st == ST_NOTFOUND ? ST_OK : st;
}

enum status mvcc_pack_cut_at(struct engine_txn *x, struct bytes bound, struct err *err)
{
    uint8_t *unused;

    return mvcc_add_edit(x, (struct engine_edit){.fn = cut_at_bound, .removes = true}, bound, 0,
                         &unused, err);
}

/* Making (PK1) */

static enum status put_unpacked(struct engine_editor *ed, struct bytes last_key, struct bytes pack,
                                struct err *err)
{
    struct unpacked u = {.n = 0};
    enum status st = unpack(last_key, pack, &u, err);

    if (st == ST_OK)
        st = mvcc_supersede_run(ed, u.rows, u.n, err);
    buf_fini(&u.keys);
    return st;
}

/* The arguments are those of an edit that spans keys, and then the pack. */
static enum status put_pack(struct engine_editor *ed, struct bytes key, struct bytes value,
                            struct err *err)
{
    const struct bytes last = bytes_of(key.ptr, key.len - MVCC_SUFFIX);
    struct rd r = rd_of(value);
    struct bytes first = rd_bytes(&r), pack = rd_raw(&r, rd_left(&r));
    struct mvcc_version next;
    enum status st = mvcc_seek(ed->c, first, err);

    if (st == ST_OK) {
        TRY(mvcc_version(ed->c, &next, err));
        if ((bytes_cmp(next.key, last) <= 0 && !MUTATED(pack_covers_row)) ||
            (mvcc_is_inside_pack(ed->c) && !MUTATED(pack_inside_pack)))
            return put_unpacked(ed, last, pack, err);
    }
    TRY(st == ST_NOTFOUND ? ST_OK : st);
    ed->run.knows_end &= MUTATED(run_ignores_pack);
    st = engine_edit_put(ed->c, bytes_of(last.ptr, last.len + 1), pack, err);
out:
    return st;
}

static enum status add_pack(struct mvcc_packer *p, struct err *err)
{
    const struct pack_row *last = &p->rows[p->n - 1];
    struct buf value = {0};
    uint8_t *room;
    enum status st;

    buf_reserve(&value, 2 * PACK_BYTES);
    buf_put_bytes(&value, p->rows[0].key);
    encode(&value, p->rows, p->n);
    st = mvcc_add_edit(p->x,
                       (struct engine_edit){.fn = put_pack,
                                            .spans = !MUTATED(pack_hidden_by_tombstone_span),
                                            .value_len = value.len},
                       last->key, last->ts, &room, err);
    if (st == ST_OK)
        memcpy(room, value.ptr, value.len);
    buf_fini(&value);
    return st;
}

void mvcc_packer_init(struct mvcc_packer *p, struct engine *e, struct engine_txn *x)
{
    p->x = x;
    p->is_on = mvcc_has_heads(e);
    p->n = p->bytes = 0;
}

enum status mvcc_packer_flush(struct mvcc_packer *p, struct err *err)
{
    enum status st = ST_OK;

    if (p->n >= PACK_ROWS_MIN)
        st = add_pack(p, err);
    for (size_t i = 0; st == ST_OK && p->n < PACK_ROWS_MIN && i < p->n; i++)
        st = mvcc_put(p->x, p->rows[i].key, p->rows[i].ts, p->rows[i].value, err);
    p->n = p->bytes = 0;
    return st;
}

/* Returns the length of the ids of database, table and index, or 0 if the key has none. */
static size_t index_prefix_len(struct bytes key)
{
    struct rd r = rd_of(key);

    for (int i = 0; i < 3; i++)
        (void)key_get_id(&r);
    return r.bad ? 0 : key.len - rd_left(&r);
}

enum status mvcc_packer_put(struct mvcc_packer *p, struct pack_row row, struct err *err)
{
    bool fits = p->is_on && row.key.len <= PACK_KEY_MAX && row.value.len <= PACK_VALUE_MAX;
    enum status st = ST_OK;

    ASSERT(p->n == 0 || bytes_cmp(p->rows[p->n - 1].key, row.key) < 0);
    if (p->n > 0 && (!fits || !bytes_starts(row.key, bytes_of(p->rows[0].key.ptr, p->index_len))))
        TRY(mvcc_packer_flush(p, err));
    if (!fits)
        return mvcc_put(p->x, row.key, row.ts, row.value, err);
    if (p->n == 0)
        p->index_len = index_prefix_len(row.key);
    p->rows[p->n++] = row;
    p->bytes += row.key.len - p->index_len + row.value.len;
    if (p->n == PACK_ROWS_MAX || (p->bytes >= PACK_BYTES && p->n >= PACK_ROWS_MIN))
        st = mvcc_packer_flush(p, err);
out:
    return st;
}
