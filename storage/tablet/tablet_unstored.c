#include "storage/tablet/tablet_unstored.h"

#include <stdlib.h>

#include "base/check.h"
#include "base/mutant.h"
#include "storage/tablet/tablet_int.h"

enum {
    OUTCOMES_BYTES_MAX = 8 * 1024,
    /* Enough that most participants are prepared, decided and forgotten before their row is put. */
    XACTS_BYTES_MAX = 64 * 1024
};

/* Changes. */

void state_changes_put_xact(struct state_changes *c, group_id group, const struct xact *x)
{
    struct state_key key = tablet_xact_key(group, x);
    size_t length_at;

    buf_put(&c->xacts, key.b, STATE_KEY_XACT);
    length_at = c->xacts.len;
    buf_put_u32(&c->xacts, 0);
    xact_encode(&c->xacts, x);
    buf_set_u32(&c->xacts, length_at, (uint32_t)(c->xacts.len - length_at - sizeof(uint32_t)));
}

void state_changes_delete_xact(struct state_changes *c, group_id group, const struct xact *x)
{
    struct state_key key = tablet_xact_key(group, x);

    buf_put(&c->xacts, key.b, STATE_KEY_XACT);
    buf_put_u32(&c->xacts, 0);
}

struct xact_change {
    struct bytes key, value;
};

static bool next_xact_change(struct rd *r, struct xact_change *out)
{
    if (rd_left(r) == 0)
        return false;
    out->key = rd_raw(r, STATE_KEY_XACT);
    out->value = rd_raw(r, rd_u32(r));
    ASSERT(!r->bad); /* this file has encoded it */
    return true;
}

void state_changes_reset(struct state_changes *c)
{
    buf_reset(&c->outcomes);
    buf_reset(&c->xacts);
}

void state_changes_fini(struct state_changes *c)
{
    buf_fini(&c->outcomes);
    buf_fini(&c->xacts);
}

/* Storing. */

void unstored_keep_row(struct unstored *u, struct kept_slot row)
{
    if (u->kept_end == u->kept_cap && u->kept_first > u->kept_cap / 2) {
        memmove(u->kept, u->kept + u->kept_first, (u->kept_end - u->kept_first) * sizeof *u->kept);
        u->kept_end -= u->kept_first;
        u->kept_first = 0;
    } else if (u->kept_end == u->kept_cap) {
        u->kept_cap = u->kept_cap == 0 ? 8 : u->kept_cap * 2;
        u->kept = xrealloc(u->kept, u->kept_cap * sizeof *u->kept);
    }
    ASSERT(u->kept_first == u->kept_end || u->kept[u->kept_end - 1].slot < row.slot);
    u->kept[u->kept_end++] = row;
}

/* Orders changes by key, and those of one key as they were made. */
static int by_key_and_age(const void *a, const void *b)
{
    const struct xact_change *x = a, *y = b;
    int c = bytes_cmp(x->key, y->key);

    return c != 0 ? c : (x->key.ptr > y->key.ptr) - (x->key.ptr < y->key.ptr);
}

/* Puts the last change of each participant. */
static enum status put_xacts(struct bytes changes, struct engine_txn *x, struct err *err)
{
    struct {
        ARRAY_OF(struct xact_change)
    } all = {0};
    struct rd r = rd_of(changes);
    enum status st = ST_OK;

    for (struct xact_change c; next_xact_change(&r, &c);)
        *ARRAY_PUSH(&all) = c;
    if (all.n > 1)
        qsort(all.items, all.n, sizeof *all.items, by_key_and_age);
    for (size_t i = 0; st == ST_OK && i < all.n; i++) {
        const struct xact_change *c = &all.items[i];

        if (i + 1 < all.n && bytes_eq(c->key, c[1].key))
            continue;
        st = c->value.len > 0 ? engine_put(x, ENGINE_DATA, c->key, c->value, err)
                              : engine_delete(x, ENGINE_DATA, c->key, err);
    }
    ARRAY_FINI(&all);
    return st;
}

static enum status put_rows(void *arg, struct engine_txn *x, struct err *err)
{
    const struct tablet *t = arg;
    const struct state_changes *c = &t->unstored.changes;
    struct state_key key = tablet_state_key(t->group, STATE_ROW);
    struct buf row = {0};
    enum status st;

    tablet_encode_state(&row, &t->unstored.state);
    TRY(engine_put(x, ENGINE_DATA, state_key_bytes(&key), buf_bytes(&row), err));
    if (c->outcomes.len > 0) {
        key = tablet_outcomes_key(t->group, c->last.slot);
        buf_reset(&row);
        buf_put_u8(&row, OUTCOMES_FORMAT);
        buf_put_u64(&row, (uint64_t)c->last.ts);
        buf_put(&row, c->outcomes.ptr, c->outcomes.len);
        TRY(engine_put(x, ENGINE_DATA, state_key_bytes(&key), buf_bytes(&row), err));
    }
    st = put_xacts(buf_bytes(&c->xacts), x, err);
out:
    buf_fini(&row);
    return st;
}

static void note_stored(void *arg)
{
    struct unstored *u = &((struct tablet *)arg)->unstored;

    if (u->changes.outcomes.len > 0)
        unstored_keep_row(u, u->changes.last);
    state_changes_fini(&u->changes);
}

void unstored_init(struct tablet *t)
{
    t->unstored.owner = (struct behind_owner){.put = put_rows, .stored = note_stored, .arg = t};
}

void unstored_fini(struct unstored *u)
{
    state_changes_fini(&u->changes);
    free(u->kept);
}

enum status tablet_store_state(struct tablet *t, struct err *err)
{
    return write_behind_store(t->engine, &t->unstored.owner, err);
}

/* Committing a batch. */

/* Deletes the rows whose outcomes have all expired, unless a snapshot is reading them. */
static enum status drop_expired(struct apply *a, struct engine_txn *x, struct err *err)
{
    const struct tablet *t = a->tablet;
    const struct unstored *u = &t->unstored;
    enum status st = ST_OK;

    for (size_t i = u->kept_first; atomic_load(&t->holds) == 0 && i < u->kept_end &&
                                   u->kept[i].ts < tablet_keep_from(a->state.s_max);
         i++) {
        struct state_key key = tablet_outcomes_key(t->group, u->kept[i].slot);

        TRY(engine_delete(x, ENGINE_DATA, state_key_bytes(&key), err));
        a->n_dropped++;
    }
out:
    return st;
}

/* Adds the batch's state to what is held back, and puts all of that into x if it is due. The first
 * batch is always due, because a tablet exists by its rows (tablet_exists). */
static enum status add_batch(struct apply *a, struct engine_txn *x, struct err *err)
{
    struct tablet *t = a->tablet;
    struct unstored *u = &t->unstored;
    struct state_changes *c = &u->changes;
    enum status st;

    a->before = (struct unstored_mark){c->outcomes.len, c->xacts.len, c->last};
    u->state = a->state;
    if (t->staged.outcomes.len > 0) {
        buf_put(&c->outcomes, t->staged.outcomes.ptr, t->staged.outcomes.len);
        c->last = t->staged.last;
    }
    if (t->staged.xacts.len > 0)
        buf_put(&c->xacts, t->staged.xacts.ptr, t->staged.xacts.len);
    a->stores = t->state.applied == 0 || c->outcomes.len >= OUTCOMES_BYTES_MAX ||
                c->xacts.len >= XACTS_BYTES_MAX || !write_behind_is_allowed(t->engine);
    st = drop_expired(a, x, err);
    return st == ST_OK && a->stores ? put_rows(t, x, err) : st;
}

static void keep_batch(const struct apply *a)
{
    struct tablet *t = a->tablet;
    struct unstored *u = &t->unstored;

    u->kept_first += a->n_dropped;
    if (a->stores)
        note_stored(t);
    write_behind_note(t->engine, &u->owner,
                      a->stores ? 0
                                : sizeof u->state + u->changes.outcomes.cap + u->changes.xacts.cap);
}

static void undo_batch(const struct apply *a)
{
    struct unstored *u = &a->tablet->unstored;

    u->state = a->tablet->state;
    u->changes.outcomes.len = a->before.outcomes_len;
    u->changes.xacts.len = a->before.xacts_len;
    u->changes.last = a->before.last;
}

enum status unstored_commit(struct engine_txn *x, struct apply *applies, size_t n, struct err *err)
{
    struct engine *e = applies[0].tablet->engine;
    size_t n_added = 0;
    enum status st = ST_OK;

    write_behind_enter(e);
    while (st == ST_OK && n_added < n)
        st = add_batch(&applies[n_added++], x, err);
    if (st == ST_OK)
        st = engine_commit(x, ENGINE_NOSYNC, err);
    else
        engine_abort(x);
    for (size_t i = 0; i < n_added; i++)
        (st == ST_OK ? keep_batch : undo_batch)(&applies[i]);
    write_behind_leave(e);
    return st;
}

/* Loading. */

static void replay_changes(const struct state_changes *c, struct tablet *into)
{
    struct rd r = rd_of(buf_bytes(&c->outcomes));

    for (struct outcome o; rd_left(&r) > 0 && tablet_next_outcome(&r, &o);)
        outcomes_add(&into->outcomes, &o);
    r = rd_of(buf_bytes(&c->xacts));
    for (struct xact_change change; next_xact_change(&r, &change);) {
        struct state_key key = {.len = STATE_KEY_XACT};
        struct xact *old, x;

        memcpy(key.b, change.key.ptr, STATE_KEY_XACT);
        old = tablet_xact_of_key(into, &key);
        if (old != NULL)
            xacts_remove(&into->xacts, old);
        if (change.value.len > 0 && xact_decode(change.value, &x))
            (void)xacts_add(&into->xacts, &x);
    }
}

/* The state is not stored first, because a tablet is loaded again after a commit has failed. The
 * disk may be full then, which must not stop the node (M11). */
void unstored_complete(struct tablet *t, struct tablet *loaded)
{
    struct unstored *u = &t->unstored, *fresh = &loaded->unstored;

    if (u->owner.bytes > 0 && !MUTATED(state_behind_at_load)) {
        ASSERT(atomic_load(&loaded->usable)); /* A2: the state is stored before the mark */
        loaded->state = u->state;
        replay_changes(&u->changes, loaded);
    }
    free(u->kept);
    u->kept = fresh->kept;
    u->kept_first = fresh->kept_first;
    u->kept_end = fresh->kept_end;
    u->kept_cap = fresh->kept_cap;
    fresh->kept = NULL;
}
