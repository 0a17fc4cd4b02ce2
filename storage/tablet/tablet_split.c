/*
 * A tablet is cut in two.
 *
 * The left part stays what it is. The right one is born on each replica in the transaction that applies the slot, as if a snapshot of its parent
 * at that slot had been installed under a new number, cut to its keys: so its log begins behind the slot, and whoever has missed that needs a
 * snapshot of it. It has all outcomes, as a commit that is sent again may belong to either part. No row of a user moves.
 */
#include "base/check.h"
#include "base/mutant.h"
#include "storage/mvcc/mvcc_collect.h"
#include "storage/tablet/tablet_int.h"

enum { OUTCOMES_ROW_BYTES = 128 * 1024 }; /* those of many slots stand in one row of the child */

static enum status put(struct apply *a, group_id group, enum state_kind kind, struct buf *row,
                       struct err *err)
{
    struct state_key key = tablet_state_key(group, kind);
    enum status st = engine_put(a->x, ENGINE_DATA, state_key_bytes(&key), buf_bytes(row), err);

    buf_reset(row);
    return st;
}

/* Outcomes. */

struct gathered {
    struct apply *a;
    group_id child;
    slot_no slot; /* of the last that went in */
    struct buf row;
};

static enum status flush(struct gathered *g, struct err *err)
{
    struct state_key key = tablet_outcomes_key(g->child, g->slot);
    enum status st = ST_OK;

    if (g->row.len > 0)
        st = engine_put(g->a->x, ENGINE_DATA, state_key_bytes(&key), buf_bytes(&g->row), err);
    buf_reset(&g->row);
    return st;
}

/* Rows of slots join: format and time are those of the last, the rest follows. */
static enum status gather(struct gathered *g, slot_no slot, struct bytes row, struct err *err)
{
    enum { HEAD = 9 };

    if (g->row.len == 0) {
        buf_put(&g->row, row.ptr, row.len);
    } else {
        memcpy(g->row.ptr, row.ptr, HEAD);
        buf_put(&g->row, row.ptr + HEAD, row.len - HEAD);
    }
    g->slot = slot;
    return g->row.len >= OUTCOMES_ROW_BYTES ? flush(g, err) : ST_OK;
}

static slot_no slot_of(struct bytes key)
{
    slot_no slot = 0;

    for (size_t i = STATE_KEY_GROUP; i < STATE_KEY_SLOT; i++)
        slot = slot << 8 | key.ptr[i];
    return slot;
}

/* Those of slots that the engine has. What this batch has brought is not among them: a split ends its batch, and the leader lets it begin one. */
static enum status copy_outcomes(struct tablet *t, struct gathered *g, struct err *err)
{
    struct state_key from = tablet_outcomes_key(t->group, 0);
    struct state_key end = tablet_state_key(t->group, STATE_BASE);
    struct engine_cursor *c = NULL;
    enum status st;

    if (!MUTATED(state_behind_at_split))
        TRY(tablet_store_state(t, err));
    TRY(engine_cursor_open(t->engine, ENGINE_DATA, &c, err));
    for (st = engine_seek(c, state_key_bytes(&from), err);
         st == ST_OK && bytes_cmp(engine_key(c), state_key_bytes(&end)) < 0;
         st = engine_next(c, err))
        if (!tablet_outcomes_expired(engine_value(c), t->state.s_max))
            TRY(gather(g, slot_of(engine_key(c)), engine_value(c), err));
    if (st != ST_NOTFOUND)
        TRY(st);
    st = flush(g, err);
out:
    engine_cursor_close(c);
    return st;
}

static enum status copy_xacts(struct tablet *t, struct apply *a, group_id child, struct buf *row,
                              struct err *err)
{
    enum status st = ST_OK;

    for (size_t i = 0; i < t->xacts.n_buckets; i++) {
        for (const struct xact *x = t->xacts.buckets[i]; x != NULL; x = x->next) {
            struct state_key key = tablet_xact_key(child, x);

            ASSERT(x->state != XACT_PREPARED); /* T17 */
            buf_reset(row);
            xact_encode(row, x);
            TRY(engine_put(a->x, ENGINE_DATA, state_key_bytes(&key), buf_bytes(row), err));
        }
    }
out:
    buf_reset(row);
    return st;
}

/* The child. */

static enum status put_child(struct tablet *t, struct apply *a, const struct record *rec,
                             const struct tablet_range *range, struct err *err)
{
    struct tablet_state state = a->state;
    struct gathered g = {.a = a, .child = rec->child};
    struct tablet_base base = {.slot = a->slot};
    struct buf row = {0};
    enum status st;

    ASSERT(range->generation == a->range.generation); /* both halves */
    ASSERT(bytes_eq(range->start, a->range.end));
    state.applied = a->slot;
    state.s_max = rec->ts;
    tablet_encode_state(&row, &state);
    TRY(put(a, rec->child, STATE_ROW, &row, err));
    base.ballot = t->host.ballot_of(t->host.arg, a->slot);
    base.config = rec->config;
    tablet_encode_base(&row, &base);
    TRY(put(a, rec->child, STATE_BASE, &row, err));
    range_encode(&row, range);
    TRY(put(a, rec->child, STATE_RANGE, &row, err));
    if (tablet_is_witness(t)) {
        struct tablet witness = {.group = rec->child};

        TRY(tablet_put_witness(&witness, a->x, err));
        goto out;
    }
    horizons_encode(&row, t->horizons);
    TRY(put(a, rec->child, STATE_HORIZON, &row, err));
    TRY(copy_outcomes(t, &g, err));
    TRY(copy_xacts(t, a, rec->child, &row, err));
out:
    buf_fini(&row);
    buf_fini(&g.row);
    return st;
}

enum status tablet_apply_split(struct tablet *t, struct apply *a, const struct record *rec,
                               struct err *err)
{
    const struct tablet_range *held = tablet_range(t);
    struct tablet_range right = *held;
    bool exists, member = t->host.is_member(t->host.arg, rec->config);
    enum status st;

    if (!range_holds(held, rec->at) || bytes_eq(held->start, rec->at) ||
        a->slot != t->state.applied + 1)
        return err_set(err, ST_FATAL, SQLSTATE_DATA_CORRUPTED,
                       "group %llu: a split at a key that its tablet does not hold, slot %llu, "
                       "generation %llu",
                       (unsigned long long)t->group, (unsigned long long)a->slot,
                       (unsigned long long)held->generation);
    /* From here on nothing is collected in either part until both know their keys: so the horizon is that of what is there. */
    pthread_mutex_lock(&t->sweep_mu);
    a->moves = true;
    a->child = rec->child;
    a->range = *held;
    buf_put(&a->at, rec->at.ptr, rec->at.len);
    a->range.end = buf_bytes(&a->at);
    a->range.right = rec->child;
    a->range.generation = right.generation = held->generation + 1;
    a->range.since = right.since = a->slot;
    right.start = rec->at;
    right.stays = rec->kind == RECORD_SPLIT_ASKED;
    TRY(tablet_put_range(t, a->x, &a->range, err));
    TRY(tablet_exists(t->engine, rec->child, &exists, err));
    a->stranger = !member; /* an old split, replayed by somebody who came later */
    if (member && !exists)
        TRY(put_child(t, a, rec, &right, err));
out:
    return st;
}

enum status tablet_drop_right(struct tablet *t, const struct apply *a, struct err *err)
{
    const struct tablet_range *before = &atomic_load(&t->range)->before->range;

    return mvcc_clear(t->engine, (struct key_span){buf_bytes(&a->at), before->end}, err);
}

void tablet_set_host(struct tablet *t, const struct tablet_host *host)
{
    t->host = *host;
}

group_id tablet_take_child(struct tablet *t)
{
    group_id child = t->child;

    t->child = 0;
    return child;
}

enum status tablet_has_row(struct engine *e, const struct state_key *from, size_t n_same, bool *out,
                           struct err *err)
{
    struct engine_cursor *c = NULL;
    enum status st;

    TRY(engine_cursor_open(e, ENGINE_DATA, &c, err));
    st = engine_seek(c, state_key_bytes(from), err);
    *out = st == ST_OK && bytes_starts(engine_key(c), bytes_of(from->b, n_same));
    if (st == ST_NOTFOUND)
        st = ST_OK;
out:
    engine_cursor_close(c);
    return st;
}

enum status tablet_exists(struct engine *e, group_id group, bool *out, struct err *err)
{
    struct state_key from = tablet_state_key(group, STATE_MARK);

    return tablet_has_row(e, &from, STATE_KEY_GROUP - 1, out, err); /* of any kind */
}

enum status tablet_reload(struct tablet *t, struct err *err)
{
    return tablet_load(t, err);
}
