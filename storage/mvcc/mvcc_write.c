/* Storing versions. A write is an engine edit whose arguments are the version in the old form. The
 * edit decides inside the engine transaction which form it gets, and where it goes (H1, H3, H4). */
#include "base/mutant.h"
#include "storage/mvcc/mvcc_import.h"
#include "storage/mvcc/mvcc_int.h"
#include "storage/mvcc/mvcc_pack.h"
#include "storage/mvcc/mvcc_past.h"
#include "storage/mvcc/mvcc_stubs.h"

struct write {
    struct engine_editor *ed;
    struct engine_cursor *c;
    struct bytes stored_key, stored_value; /* in the old form */
    struct bytes key, head_key;
    tstamp ts;
    bool tombstone;
    /* The rest of a run, which begins with this write; NULL if the write is alone. */
    const struct pack_row *rows;
    size_t n_rows;
    size_t n_stored; /* rows that the write has stored, itself included */
};

static struct write write_of(struct engine_editor *ed, struct bytes key, struct bytes value)
{
    struct write w = {
        .ed = ed, .c = ed->c, .stored_key = key, .stored_value = value, .n_stored = 1};
    bool is_version = mvcc_decode(key, &w.key, &w.ts);

    ASSERT(is_version);
    w.head_key = bytes_of(key.ptr, w.key.len + 1);
    w.tombstone = value.len > 0 && (value.ptr[0] & MVCC_TOMBSTONE) != 0;
    return w;
}

/* Converts a value from the old form. `out` has room for 8 more bytes. */
static void put_head_form(uint8_t *out, struct bytes old_form, tstamp ts, bool linked)
{
    uint64_t v = htole64((uint64_t)ts);

    out[0] = (uint8_t)(old_form.ptr[0] | MVCC_HEAD | (linked ? MVCC_LINKED : 0));
    memcpy(out + 1, &v, sizeof v);
    memcpy(out + MVCC_HEAD_LEN, old_form.ptr + 1, old_form.len - 1);
}

static struct bytes head_form(struct write *w, bool linked)
{
    struct buf *out = &w->ed->new_value;

    buf_reset(out);
    put_head_form(buf_extend(out, w->stored_value.len + MVCC_HEAD_LEN - 1), w->stored_value, w->ts,
                  linked);
    return buf_bytes(out);
}

static enum status put_old_form(struct write *w, struct err *err)
{
    return engine_edit_put(w->c, w->stored_key, w->stored_value, err);
}

static enum status put_in_region(struct write *w, enum mvcc_region region, tstamp end,
                                 struct bytes value, struct err *err)
{
    struct past_key k;

    return engine_edit_put(w->c, past_key_of(&k, region, w->key, end), value, err);
}

/* H5 */
static enum status add_chore(struct write *w, bool has_old_form, struct err *err)
{
    if ((w->tombstone && !MUTATED(no_chore_for_tombstone)) ||
        (has_old_form && !MUTATED(no_chore_for_old_form)))
        return put_in_region(w, MVCC_REGION_CHORES, w->ts, bytes_of(NULL, 0), err);
    return ST_OK;
}

static enum status put_first_head(struct write *w, bool has_old_form, struct err *err)
{
    enum status st = engine_edit_put(w->c, w->head_key, head_form(w, false), err);

    return st != ST_OK ? st : add_chore(w, has_old_form, err);
}

/* T48. `stored` is a version of the key that is not its newest. */
static __attribute__((noinline)) enum status
list_if_stub(struct engine_editor *ed, struct bytes key, struct bytes stored, struct err *err)
{
    struct mvcc_version v;

    if (!mvcc_decode_value(stored, &v) || v.tombstone || large_kind_of(v.value) != LARGE_STUB)
        return ST_OK;
    return mvcc_list_stub(ed, key, large_get_stub(v.value), err);
}

static struct mvcc_version version_of(const struct write *w)
{
    struct mvcc_version v = {.key = w->key, .ts = w->ts};
    bool is_good = mvcc_decode_value(w->stored_value, &v);

    ASSERT(is_good);
    return v;
}

/* Stores a head that the write has replaced as a past record. Its row has row_len bytes. */
static enum status retire_head(struct write *w, struct bytes key, struct bytes head, size_t row_len,
                               struct err *err)
{
    struct past_key k;
    enum status st;

    TRY(engine_edit_put(w->c, past_key_of(&k, MVCC_REGION_PAST, key, w->ts), head, err));
    w->ed->copied_bytes += head.len;
    if (row_len == LARGE_STUB_BYTES)
        st = list_if_stub(w->ed, key, head, err);
out:
    return st;
}

static bool makes_record(const struct write *w, tstamp head_ts)
{
    return w->ts > head_ts || MUTATED(equal_timestamp_makes_a_record);
}

/* H1. The cursor is on the head, which is not above the write. */
static enum status replace_head(struct write *w, const struct mvcc_version *head, struct err *err)
{
    const bool is_newer = makes_record(w, head->ts);
    enum status st;

    buf_assign(&w->ed->old_value, engine_value(w->c));
    TRY(engine_edit_replace(w->c, head_form(w, is_newer || mvcc_is_linked(head)), err));
    if (is_newer)
        TRY(retire_head(w, w->key, buf_bytes(&w->ed->old_value), head->value.len, err));
    st = add_chore(w, false, err);
out:
    return st;
}

/* PK4. The cursor is on the key's row in a pack that takes the write. */
static enum status replace_packed(struct write *w, struct err *err)
{
    const struct mvcc_version v = version_of(w);
    const struct pack_row alone = {v.key, v.value, v.ts, v.kind & MVCC_TRACKED};
    struct pack_row old[PACK_ROWS_MAX];
    struct buf *head = &w->ed->new_value;
    enum status st;

    TRY(mvcc_pack_replace(w->ed, w->rows != NULL ? w->rows : &alone,
                          w->rows != NULL ? w->n_rows : 1, old, &w->n_stored, err));
    for (size_t i = 0; i < w->n_stored; i++) {
        if (!makes_record(w, old[i].ts))
            continue;
        mvcc_encode_head(head, &old[i]);
        TRY(retire_head(w, old[i].key, buf_bytes(head), old[i].value.len, err));
    }
out:
    return st;
}

/* Returns ST_OK if the key has an old-form version at or above the write, else ST_NOTFOUND. */
static enum status find_newer_old_form(struct write *w, struct err *err)
{
    struct mvcc_version v;
    enum status st;

    if (!mvcc_may_have_old_form(w->c->e, w->key) || MUTATED(late_record_hides_old_form))
        return ST_NOTFOUND;
    TRY(mvcc_seek_old_form(w->c, w->key, TSTAMP_MAX, err));
    TRY(mvcc_version(w->c, &v, err));
    st = bytes_eq(v.key, w->key) && v.ts >= w->ts ? ST_OK : ST_NOTFOUND;
out:
    return st;
}

/* Makes the write the predecessor of the oldest version of the chain. */
static enum status extend_chain(struct write *w, const struct past_search *s, struct err *err)
{
    struct buf *value = &w->ed->old_value;
    struct past_key k;
    enum status st;

    TRY(engine_find(w->c,
                    s->above_is_start ? w->head_key
                                      : past_key_of(&k, MVCC_REGION_PAST, w->key, s->above_end),
                    err));
    buf_assign(value, engine_value(w->c));
    value->ptr[0] |= MVCC_LINKED;
    TRY(engine_edit_replace(w->c, buf_bytes(value), err));
    st = engine_edit_put(w->c, past_key_of(&k, MVCC_REGION_PAST, w->key, s->above),
                         head_form(w, false), err);
out:
    ASSERT(st != ST_NOTFOUND); /* the search has read that version in this transaction */
    return st;
}

/* H3. The write is below the head. It takes over the record of the version at its timestamp, and
 * that version gets a record that ends there. Two late writes into one interval conflict on that
 * record, so the engine runs one of them again. */
static enum status put_late(struct write *w, struct mvcc_version v, struct err *err)
{
    struct past_search search = {.c = w->c, .t = w->ts};
    bool is_newer;
    enum status st;

    v.key = w->key;
    st = past_search(&search, &v, err);
    if (st == ST_NOTFOUND) {
        st = find_newer_old_form(w, err);
        if (st == ST_NOTFOUND)
            return extend_chain(w, &search, err);
        return st != ST_OK ? st : put_old_form(w, err); /* H4 */
    }
    TRY(st);
    is_newer = w->ts > v.ts;
    buf_assign(&w->ed->old_value, engine_value(w->c));
    TRY(engine_edit_replace(w->c, head_form(w, is_newer || mvcc_is_linked(&v)), err));
    if (is_newer && !MUTATED(late_write_loses_version))
        st = put_in_region(w, MVCC_REGION_PAST, w->ts, buf_bytes(&w->ed->old_value), err);
out:
    return st;
}

/* Seeks the first row at or after the key. A pack that holds the key, or lies around it, is cut
 * first (PK2), unless it takes the write (PK4). */
static enum status seek_writable(struct write *w, struct mvcc_version *out, struct err *err)
{
    bool holds_key;
    enum status st;

    TRY(mvcc_seek(w->c, w->head_key, err));
    TRY(mvcc_version(w->c, out, err));
    holds_key = w->c->pack.n > 0 && bytes_eq(out->key, w->key);
    if (!holds_key && (!mvcc_is_inside_pack(w->c) || MUTATED(new_key_leaves_pack_whole)))
        return ST_OK;
    if (holds_key) {
        const struct mvcc_version v = version_of(w);

        if (mvcc_pack_takes(w->ed, &v, w->rows != NULL))
            return ST_OK;
    }
    TRY(mvcc_pack_cut(w->ed, holds_key, err));
    TRY(mvcc_seek(w->c, w->head_key, err));
    st = mvcc_version(w->c, out, err);
out:
    return st;
}

/* Finds the key's first row. ST_NOTFOUND: the key is new.
 *
 * A seek for a new key tells where the next stored one is, and ascending keys below that need no
 * lookup. If another transaction stores one of them meanwhile, the two conflict on its head. */
static enum status find_newest(struct write *w, struct mvcc_version *out, struct err *err)
{
    typeof(w->ed->run) *run = &w->ed->run;
    enum status st;

    if (run->knows_end && bytes_cmp(w->key, buf_bytes(&run->last)) > 0 &&
        (key_before_end(w->key, buf_bytes(&run->end)) || MUTATED(run_has_no_end))) {
        buf_assign(&run->last, w->key);
        return ST_NOTFOUND;
    }
    st = seek_writable(w, out, err);
    run->knows_end = st == ST_NOTFOUND || (st == ST_OK && !bytes_eq(out->key, w->key));
    if (!run->knows_end)
        return st;
    buf_assign(&run->last, w->key);
    buf_assign(&run->end, st == ST_OK ? out->key : bytes_of(NULL, 0));
    return ST_NOTFOUND;
}

static enum status store(struct write *w, struct err *err)
{
    struct mvcc_version newest;
    enum status st;

    if (!atomic_load(&w->c->e->layout.has_heads))
        return put_old_form(w, err);
    st = find_newest(w, &newest, err);
    if (st != ST_OK)
        return st == ST_NOTFOUND ? put_first_head(w, false, err) : st;
    if (!mvcc_has_head_form(&newest)) /* H4 */
        return w->ts > newest.ts || MUTATED(late_head_hides_old_form) ? put_first_head(w, true, err)
                                                                      : put_old_form(w, err);
    if (w->ts >= newest.ts || MUTATED(late_write_replaces_head))
        return w->c->pack.n > 0 ? replace_packed(w, err) : replace_head(w, &newest, err);
    st = put_late(w, newest, err);
    return st != ST_OK ? st : list_if_stub(w->ed, w->key, w->stored_value, err);
}

enum status mvcc_supersede(struct engine_editor *ed, struct bytes key, struct bytes value,
                           struct err *err)
{
    struct write w = write_of(ed, key, value);

    return store(&w, err);
}

enum status mvcc_supersede_run(struct engine_editor *ed, const struct pack_row *rows, size_t n,
                               struct err *err)
{
    uint8_t key[PACK_KEY_MAX + MVCC_SUFFIX], value[1 + PACK_VALUE_MAX] = {MVCC_VALUE};
    enum status st = ST_OK;

    for (size_t i = 0, end = 0; st == ST_OK && i < n;) {
        const struct pack_row *row = &rows[i];
        struct write w;

        while (end < n && rows[end].ts == row->ts) /* a write has one timestamp */
            end++;
        memcpy(key, row->key.ptr, row->key.len);
        mvcc_put_suffix(key + row->key.len, row->ts);
        memcpy(value + 1, row->value.ptr, row->value.len);
        w = write_of(ed, bytes_of(key, row->key.len + MVCC_SUFFIX),
                     bytes_of(value, 1 + row->value.len));
        w.rows = row;
        w.n_rows = end - i;
        st = store(&w, err);
        i += w.n_stored;
    }
    return st;
}

enum status mvcc_add_edit(struct engine_txn *x, struct engine_edit edit, struct bytes key,
                          tstamp ts, uint8_t **out_value, struct err *err)
{
    uint8_t *k;
    enum status st;

    ASSERT(key.len > 0 && key.ptr[0] != 0x00);
    edit.key_len = key.len + MVCC_SUFFIX;
    TRY(engine_edit_room(x, &edit, &k, out_value, err));
    memcpy(k, key.ptr, key.len);
    mvcc_put_suffix(k + key.len, ts);
out:
    return st;
}

/* The old form of a value */

static size_t value_size(const struct mvcc_version *v)
{
    return 1 + (v->moved.len > 0 ? MVCC_NOTE_LEN + v->moved.len : 0) +
           (v->tombstone ? 0 : v->value.len);
}

static void put_value(uint8_t *at, const struct mvcc_version *v)
{
    *at++ = (uint8_t)((v->kind & MVCC_TRACKED) | (v->tombstone ? MVCC_TOMBSTONE : MVCC_VALUE) |
                      (v->moved.len > 0 ? MVCC_MOVED : 0));
    if (v->moved.len > 0) {
        *at++ = (uint8_t)(v->moved.len >> 8);
        *at++ = (uint8_t)v->moved.len;
        at = mempcpy(at, v->moved.ptr, v->moved.len);
    }
    if (!v->tombstone && v->value.len > 0)
        memcpy(at, v->value.ptr, v->value.len);
}

void mvcc_encode_value(struct buf *out, const struct mvcc_version *v)
{
    buf_reset(out);
    put_value(buf_extend(out, value_size(v)), v);
}

size_t mvcc_version_size(const struct mvcc_version *v)
{
    return v->key.len + MVCC_SUFFIX + value_size(v);
}

static enum status put_version(struct engine_txn *x, const struct mvcc_version *v, struct err *err)
{
    const struct engine_edit edit = {.fn = mvcc_supersede, .value_len = value_size(v)};
    uint8_t *value;
    enum status st;

    ASSERT(v->moved.len <= ENGINE_KEY_MAX);
    TRY(mvcc_add_edit(x, edit, v->key, v->ts, &value, err));
    put_value(value, v);
out:
    return st;
}

enum status mvcc_put(struct engine_txn *x, struct bytes key, tstamp ts, struct bytes value,
                     struct err *err)
{
    return put_version(x, &(struct mvcc_version){.key = key, .ts = ts, .value = value}, err);
}

enum status mvcc_tombstone(struct engine_txn *x, struct bytes key, tstamp ts, struct err *err)
{
    return put_version(x, &(struct mvcc_version){.key = key, .ts = ts, .tombstone = true}, err);
}

enum status mvcc_move(struct engine_txn *x, struct bytes key, tstamp ts, const struct bytes *value,
                      struct bytes moved, struct err *err)
{
    const struct mvcc_version v = {.key = key,
                                   .ts = ts,
                                   .tombstone = value == NULL,
                                   .value = value != NULL ? *value : bytes_of(NULL, 0),
                                   .moved = moved};

    ASSERT(moved.len > 0);
    return put_version(x, &v, err);
}

enum status mvcc_put_flagged(struct engine_txn *x, const struct mvcc_version *v, struct err *err)
{
    struct mvcc_version tracked = *v;

    tracked.kind = MVCC_TRACKED;
    return put_version(x, &tracked, err);
}

/* Importing. The edits get their value in the head form, and look nothing up. */

static enum status import_head(struct engine_editor *ed, struct bytes key, struct bytes value,
                               struct err *err)
{
    struct write w = write_of(ed, key, value);
    enum status st = engine_edit_put(w.c, w.head_key, value, err);

    return st != ST_OK ? st : add_chore(&w, false, err);
}

static bool is_version_of(struct bytes stored, struct bytes key, tstamp *out_ts)
{
    struct bytes its;

    return mvcc_decode(stored, &its, out_ts) && bytes_eq(its, key);
}

enum status mvcc_import(struct mvcc_packer *p, const struct mvcc_import *row, struct err *err)
{
    struct engine_edit edit = {.fn = import_head, .value_len = row->value.len + MVCC_HEAD_LEN - 1};
    struct mvcc_version v;
    struct past_key k;
    uint8_t *key, *value;
    tstamp end, unused;
    enum status st;
    bool is_good = mvcc_decode(row->key, &v.key, &v.ts) && mvcc_decode_value(row->value, &v);
    bool is_past, linked;

    ASSERT(is_good && !mvcc_has_head_form(&v));
    if (!row->has_heads)
        return put_version(p->x, &v, err);
    is_past = is_version_of(row->previous, v.key, &end);
    linked = row->next.len == 0 || is_version_of(row->next, v.key, &unused);
    if (!is_past && !linked && v.kind == MVCC_VALUE)
        return mvcc_packer_put(p, (struct pack_row){.key = v.key, .value = v.value, .ts = v.ts},
                               err);
    TRY(mvcc_packer_flush(p, err));
    if (is_past) {
        struct bytes stored = past_key_of(&k, MVCC_REGION_PAST, v.key, end);

        TRY(engine_put_room(p->x, ENGINE_DATA, stored.len, edit.value_len, &key, &value, err));
        memcpy(key, stored.ptr, stored.len);
    } else {
        TRY(mvcc_add_edit(p->x, edit, v.key, v.ts, &value, err));
    }
    put_head_form(value, row->value, v.ts, linked);
out:
    return st;
}

/* Removing */

static enum status remove_tombstone(struct engine_editor *ed, struct bytes key, struct bytes value,
                                    struct err *err)
{
    struct write w = write_of(ed, key, value);
    struct mvcc_version head;
    enum status st;

    TRY(mvcc_find_head(w.c, w.head_key, err));
    TRY(mvcc_version(w.c, &head, err));
    if ((head.tombstone && head.ts == w.ts) || MUTATED(head_removed_unchecked))
        st = engine_edit_delete(w.c, w.head_key, err);
out:
    return st == ST_NOTFOUND ? ST_OK : st;
}

enum status mvcc_remove_tombstone(struct engine_txn *x, struct bytes key, tstamp ts,
                                  struct err *err)
{
    uint8_t *unused;

    return mvcc_add_edit(x, (struct engine_edit){.fn = remove_tombstone, .removes = true}, key, ts,
                         &unused, err);
}
