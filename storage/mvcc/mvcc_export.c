#include "storage/mvcc/mvcc_export.h"

#include "storage/mvcc/mvcc_changes.h"
#include "storage/mvcc/mvcc_int.h"

enum { SLICE_BYTES = 256 * 1024, SLICE_VERSIONS = 4096 };

struct slice {
    const struct mvcc_export *x;
    struct mvcc_export_position *at;
    struct mvcc_iter it;
    size_t next_key; /* index of the first of x->keys that is not below the position */
    size_t bytes, max_bytes, n_versions;
};

static bool is_over(const struct slice *s)
{
    return s->bytes >= s->max_bytes || s->n_versions >= SLICE_VERSIONS;
}

/* Advances next_key to the first listed key at or above `key`. False: there is none. */
static bool find_listed(struct slice *s, struct bytes key)
{
    size_t high = s->x->n_keys;

    while (s->next_key < high) {
        size_t middle = s->next_key + (high - s->next_key) / 2;

        if (bytes_cmp(s->x->keys[middle], key) < 0)
            s->next_key = middle + 1;
        else
            high = middle;
    }
    return s->next_key < s->x->n_keys;
}

static enum status seek_next_listed(struct slice *s, struct err *err)
{
    if (s->next_key == s->x->n_keys)
        return ST_NOTFOUND;
    return mvcc_iter_seek(&s->it, s->x->keys[s->next_key], s->x->to, err);
}

/* Leaves the current key, which is listed if there is a list. */
static enum status leave_key(struct slice *s, struct err *err)
{
    if (s->x->keys == NULL)
        return mvcc_iter_next_key(&s->it, err);
    s->next_key++;
    return seek_next_listed(s, err);
}

static void deliver(struct slice *s, const struct mvcc_version *v)
{
    const struct mvcc_export *x = s->x;

    s->at->next_ts = x->from == 0 ? 0 : v->ts - 1;
    if (v->tombstone && (x->from == 0 || mvcc_note_is_step(v->moved)))
        return;
    s->bytes += v->key.len + v->value.len;
    x->version(x->arg, &(struct mvcc_exported){v->key, v->ts, v->tombstone, v->value});
}

/* Returns ST_OK when the slice is over, and ST_NOTFOUND at the end of the range. */
static enum status walk(struct slice *s, struct err *err)
{
    const struct mvcc_export *x = s->x;
    struct mvcc_export_position *at = s->at;
    const struct mvcc_version *v = &s->it.v;
    enum status st;

    for (;; s->n_versions++) {
        if (!key_before_end(v->key, x->end))
            return ST_NOTFOUND;
        if (!bytes_eq(v->key, buf_bytes(&at->key))) {
            mvcc_export_seek(at, x, v->key);
            if (is_over(s))
                return ST_OK;
        }
        if (x->keys != NULL &&
            !(find_listed(s, v->key) && bytes_eq(x->keys[s->next_key], v->key))) {
            TRY(seek_next_listed(s, err));
        } else if (at->next_ts <= x->from || v->ts <= x->from) {
            TRY(leave_key(s, err));
        } else if (v->ts > at->next_ts) {
            TRY(mvcc_iter_skip_to(&s->it, at->next_ts, err));
        } else if (at->next_ts != x->to && is_over(s)) {
            return ST_OK;
        } else {
            deliver(s, v);
            TRY(at->next_ts <= x->from ? leave_key(s, err) : mvcc_iter_next(&s->it, err));
        }
    }
out:
    return st;
}

void mvcc_export_seek(struct mvcc_export_position *at, const struct mvcc_export *x,
                      struct bytes start)
{
    buf_assign(&at->key, start);
    at->next_ts = x->to;
    at->done = false;
}

enum status mvcc_export_slice(struct engine *e, const struct mvcc_export *x,
                              struct mvcc_export_position *at, struct err *err)
{
    struct slice s = {.x = x, .at = at, .max_bytes = x->max_bytes ? x->max_bytes : SLICE_BYTES};
    enum status st;

    ASSERT(!at->done && x->from >= 0 && x->from <= x->to);
    TRY(engine_cursor_open(e, ENGINE_DATA, &s.it.c, err));
    st = mvcc_iter_seek(&s.it, buf_bytes(&at->key), at->next_ts, err);
    if (st == ST_OK)
        st = walk(&s, err);
    at->n_examined += s.n_versions;
    if (st == ST_NOTFOUND) {
        mvcc_export_seek(at, x, x->end);
        at->done = true;
    }
    if (st == ST_NOTFOUND || st == ST_RETRY) /* the engine ended the snapshot: continue later */
        st = ST_OK;
out:
    engine_cursor_close(s.it.c);
    return st;
}

void mvcc_export_position_fini(struct mvcc_export_position *at)
{
    buf_fini(&at->key);
}
