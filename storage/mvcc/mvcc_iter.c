/* The cursor is on the head of the current key while its twin follows the chain of past records.
 * It then steps through the key's old-form versions, which are older than the chain (H4). */
#include "storage/mvcc/mvcc_iter.h"

#include "storage/mvcc/mvcc_ahead.h"
#include "storage/mvcc/mvcc_int.h"
#include "storage/mvcc/mvcc_past.h"

static enum status step(struct mvcc_iter *it, struct err *err)
{
    enum status st = mvcc_next(it->c, err);

    return st != ST_OK ? st : mvcc_version(it->c, &it->v, err);
}

enum status mvcc_iter_seek(struct mvcc_iter *it, struct bytes key, tstamp t, struct err *err)
{
    enum status st;

    TRY(mvcc_seek(it->c, mvcc_range_start(key), err));
    TRY(mvcc_version(it->c, &it->v, err));
    if (it->v.ts > t && bytes_eq(it->v.key, key))
        st = mvcc_iter_skip_to(it, t, err);
out:
    return st;
}

enum status mvcc_iter_next(struct mvcc_iter *it, struct err *err)
{
    struct engine_cursor *twin;
    enum status st = ST_NOTFOUND;

    if (mvcc_is_linked(&it->v) && !it->skips_past) {
        TRY(engine_cursor_twin(it->c, &twin, err));
        st = it->ahead != NULL ? mvcc_ahead_predecessor(it->ahead, twin, &it->v, err)
                               : past_predecessor(twin, &it->v, err);
    }
    if (st == ST_NOTFOUND)
        st = step(it, err);
out:
    return st;
}

/* Passes the rows of the current key under the cursor, up to the first one at or below *t. Without
 * t, it passes them all. */
static enum status pass_rows(struct mvcc_iter *it, const tstamp *t, struct err *err)
{
    uint8_t after[ENGINE_KEY_MAX];
    struct bytes key;
    enum status st;

    ASSERT(it->v.key.len < sizeof after);
    memcpy(after, it->v.key.ptr, it->v.key.len);
    key = bytes_of(after, it->v.key.len);
    after[key.len] = 0x01; /* as mvcc_after() */
    for (int n = 0; n < MVCC_STEPS_MAX; n++) {
        TRY(step(it, err));
        if (!bytes_eq(it->v.key, key) || (t != NULL && it->v.ts <= *t))
            return ST_OK;
    }
    TRY(t != NULL ? mvcc_seek_old_form(it->c, key, *t, err)
                  : mvcc_seek(it->c, bytes_of(after, key.len + 1), err));
    st = mvcc_version(it->c, &it->v, err);
out:
    return st;
}

enum status mvcc_iter_skip_to(struct mvcc_iter *it, tstamp t, struct err *err)
{
    struct past_search search = {.t = t};
    enum status st = ST_NOTFOUND;

    if (it->v.ts <= t)
        return ST_OK;
    if (mvcc_is_linked(&it->v)) {
        TRY(engine_cursor_twin(it->c, &search.c, err));
        st = past_search(&search, &it->v, err);
    }
    if (st == ST_NOTFOUND)
        st = pass_rows(it, &t, err);
out:
    return st;
}

enum status mvcc_iter_next_key(struct mvcc_iter *it, struct err *err)
{
    return pass_rows(it, NULL, err);
}
