/* A tablet's size is saved as a row of its state, so that a restart does not read all rows again
 * (H10). The row is local to the replica, and is valid only for the generation that it names. */
#include "storage/engine/engine_edit.h"
#include "storage/mvcc/mvcc_layout.h"
#include "storage/tablet/tablet_int.h"

enum { SIZE_FORMAT = 1 };

enum status tablet_restore_size(struct tablet *t, struct err *err)
{
    const struct state_key key = tablet_state_key(t->group, STATE_SIZE);
    struct engine_cursor *c = NULL;
    struct rd r;
    enum status st;

    if (!tablet_usable(t))
        return ST_OK;
    TRY(engine_cursor_open(t->engine, ENGINE_DATA, &c, err));
    TRY(engine_find(c, state_key_bytes(&key), err));
    t->sizing.saved.exists = true;
    r = rd_of(engine_value(c));
    if (rd_u8(&r) != SIZE_FORMAT ||
        (rd_u64(&r) == tablet_range(t)->generation && !sizing_decode(&t->sizing, &r)))
        st = tablet_malformed(t, "malformed size", 0, err);
out:
    engine_cursor_close(c);
    return st == ST_NOTFOUND ? ST_OK : st;
}

enum status tablet_forget_size_locked(struct tablet *t, struct err *err)
{
    const struct state_key key = tablet_state_key(t->group, STATE_SIZE);
    struct engine_txn *x = NULL;
    enum status st;

    if (!t->sizing.saved.exists)
        return ST_OK;
    TRY(engine_begin(t->engine, &x, err));
    TRY(engine_delete(x, ENGINE_DATA, state_key_bytes(&key), err));
    st = engine_commit(x, ENGINE_NOSYNC, err);
    x = NULL;
    t->sizing.saved.exists = st != ST_OK;
out:
    engine_abort(x);
    return st;
}

static enum status save_locked(struct tablet *t, struct err *err)
{
    struct buf row = {0};
    struct sizing_saved saved;
    enum status st;

    if (!tablet_usable(t) || tablet_range(t)->none || !sizing_can_save(&t->sizing))
        return tablet_forget_size_locked(t, err);
    if (sizing_is_saved(&t->sizing))
        return ST_OK;
    buf_put_u8(&row, SIZE_FORMAT);
    buf_put_u64(&row, tablet_range(t)->generation);
    saved = sizing_encode(&t->sizing, &row);
    st = tablet_put_state(t, STATE_SIZE, buf_bytes(&row), err);
    if (st == ST_OK)
        t->sizing.saved = saved;
    buf_fini(&row);
    return st;
}

enum status tablet_save_size(struct tablet *t, struct err *err)
{
    enum status st;

    /* An install holds the mutex for long. The next round tries again. */
    if (!mvcc_has_heads(t->engine) || pthread_mutex_trylock(&t->sweep_mu) != 0)
        return ST_OK;
    st = save_locked(t, err);
    pthread_mutex_unlock(&t->sweep_mu);
    return st;
}
