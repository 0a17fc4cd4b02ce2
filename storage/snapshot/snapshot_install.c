#include <stdlib.h>

#include "base/check.h"
#include "base/mutant.h"
#include "storage/mvcc/mvcc_changes.h"
#include "storage/mvcc/mvcc_collect.h"
#include "storage/mvcc/mvcc_import.h"
#include "storage/mvcc/mvcc_layout.h"
#include "storage/snapshot/snapshot_int.h"

/* More is no longer in the engine's cache when the last chunk has come: reading it back would take a fifth of the time of the copy. */
enum { READ_BACK_BYTES_MAX = 64 * 1024 * 1024 };

struct snapshot_install {
    struct tablet *tablet; /* borrowed */
    struct buf head_bytes;
    struct snapshot_head head; /* points into head_bytes */
    uint64_t next;
    struct snapshot_sum sum;
    uint64_t bytes; /* of the rows so far */
    struct buf last_key;
    bool has_heads; /* the store, when the install began */
};

static enum status no_sense(const struct tablet *t, const char *what, struct err *err)
{
    return err_set(err, ST_REJECT, SQLSTATE_DATA_CORRUPTED, "snapshot of tablet %llu: %s",
                   (unsigned long long)t->group, what);
}

/* Beginning. */

static enum status check_head(struct tablet *t, const struct snapshot_head *h, struct err *err)
{
    struct tablet_state state;

    if (h->group != t->group || h->slot == 0 || !tablet_parse_state(h->state, &state) ||
        state.applied != h->slot || state.s_max != h->ts)
        return no_sense(t, "malformed head", err);
    if (tablet_usable(t) && h->slot <= tablet_applied(t))
        return no_sense(t, "it is older than the tablet", err);
    if (tablet_usable(t) && tablet_applied(t) > 0 && h->witness != tablet_is_witness(t))
        return no_sense(t, h->witness ? "it is for a witness" : "this replica is a witness", err);
    return ST_OK;
}

/* With the keys whose rows nobody else here may have: whoever begins anew drops them first. With it those are over that have given way. */
static enum status put_mark(struct tablet *t, const struct snapshot_head *h,
                            const struct tablet_range *claimed, struct err *err)
{
    struct state_key key = tablet_state_key(t->group, STATE_MARK);
    struct engine_txn *x = NULL;
    struct buf row = {0};
    enum status st;

    buf_put_u8(&row, TABLET_MARK_FORMAT);
    buf_put_u64(&row, h->slot);
    range_encode(&row, claimed);
    if (!MUTATED(state_behind_at_install))
        TRY(tablet_store_state(t, err));
    TRY(engine_begin(t->engine, &x, err));
    TRY(engine_put(x, ENGINE_DATA, state_key_bytes(&key), buf_bytes(&row), err));
    for (struct tablet *over = t->ceded; over != NULL; over = over->next_ceded)
        TRY(tablet_bury(over, x, err));
    st = engine_commit(x, ENGINE_NOSYNC, err);
    x = NULL;
    if (st == ST_OK)
        t->ceded = NULL;
out:
    engine_abort(x);
    buf_fini(&row);
    return st;
}

/* Everything of the group but the mark, which stands before the rest. */
static enum status drop_old(struct tablet *t, const struct tablet_range *next, struct err *err)
{
    const struct tablet_range *held = tablet_range(t);
    struct state_key from = tablet_state_key(t->group, STATE_ROW);
    struct state_key to = tablet_state_key(t->group, (enum state_kind)UINT8_MAX);
    enum status st;

    TRY(engine_truncate(t->engine, ENGINE_DATA, state_key_bytes(&from), state_key_bytes(&to), err));
    if (!held->none)
        TRY(mvcc_clear(t->engine, KEY_SPAN_OF(held), err));
    if (!next->none &&
        (held->none || !bytes_eq(held->start, next->start) || key_end_below(held->end, next->end)))
        st = mvcc_clear(t->engine, KEY_SPAN_OF(next), err);
out:
    return st;
}

/* No collection runs after this: each looks at `usable` under the same lock. */
static enum status clear_tablet(struct tablet *t, const struct snapshot_install *in,
                                struct err *err)
{
    enum status st;

    const struct tablet_range *held = tablet_range(t), *next = &in->head.range;
    /* A tablet's first key never changes: one of the two holds the other. */
    bool shrinks = !held->none && (next->none || held->end.len == 0 ||
                                   (next->end.len != 0 && bytes_cmp(held->end, next->end) > 0));

    pthread_mutex_lock(&t->sweep_mu);
    atomic_store(&t->usable, false);
    tablet_set_horizons(t, horizons_of(TSTAMP_MAX));
    TRY(put_mark(t, &in->head, shrinks ? held : next, err));
    TRY(drop_old(t, next, err));
    if (shrinks)
        TRY(put_mark(t, &in->head, next, err));
    tablet_set_range(t, next);
out:
    pthread_mutex_unlock(&t->sweep_mu);
    return st;
}

enum status snapshot_begin(struct tablet *t, const struct snapshot_head *head,
                           struct snapshot_install **out, struct err *err)
{
    struct snapshot_install *in = xcalloc(1, sizeof *in);
    enum status st;
    struct rd r;
    bool good;

    in->tablet = t;
    in->next = 1;
    in->has_heads = mvcc_has_heads(t->engine);
    TRY(check_head(t, head, err));
    snapshot_head_encode(&in->head_bytes, head);
    r = rd_of(buf_bytes(&in->head_bytes));
    good = snapshot_head_decode(&r, &in->head);
    ASSERT(good); /* we built it ourselves */
    TRY(clear_tablet(t, in, err));
    *out = in;
    in = NULL;
out:
    snapshot_install_free(in);
    return st;
}

uint64_t snapshot_next(const struct snapshot_install *in)
{
    return in->next;
}

/* Chunks. */

static bool good_outcomes_row(const struct snapshot_install *in, struct bytes key,
                              struct bytes value)
{
    struct state_key first = tablet_outcomes_key(in->head.group, 0);
    struct state_key last = tablet_outcomes_key(in->head.group, in->head.slot);
    tstamp ts;

    return !in->head.witness && key.len == STATE_KEY_SLOT &&
           bytes_cmp(key, state_key_bytes(&first)) >= 0 &&
           bytes_cmp(key, state_key_bytes(&last)) <= 0 && tablet_parse_outcomes(value, &ts, NULL) &&
           ts <= in->head.ts;
}

static bool good_xact_row(const struct snapshot_install *in, struct bytes key, struct bytes value)
{
    struct xact x;
    struct state_key own;

    if (in->head.witness || key.len != STATE_KEY_XACT || !xact_decode(value, &x))
        return false;
    own = tablet_xact_key(in->head.group, &x);
    return bytes_eq(key, state_key_bytes(&own));
}

static bool good_intents_row(const struct snapshot_install *in, struct bytes key,
                             struct bytes value)
{
    struct state_key prefix = tablet_state_key(in->head.group, STATE_INTENTS);
    struct bytes first, last, body;
    struct intents x;
    struct txn_id id;
    uint32_t number;

    if (in->head.witness || !bytes_starts(key, state_key_bytes(&prefix)) ||
        !tablet_intents_of_key(key, &id, &number))
        return false;
    return number == 0 ? intents_decode(value, &x)
                       : intents_decode_part(value, &first, &last, &body);
}

static bool good_version(const struct snapshot_install *in, struct bytes key, struct bytes value)
{
    struct bytes user;
    tstamp ts;

    return !in->head.witness && mvcc_decode(key, &user, &ts) && ts <= in->head.ts &&
           range_holds(&in->head.range, user) && mvcc_value_is_good(value);
}

/* `rest` holds the rows of the chunk that follow the version. */
static enum status put_version(const struct snapshot_install *in, struct mvcc_packer *packer,
                               struct mvcc_import row, struct rd rest, struct err *err)
{
    struct bytes unused;
    enum status st;

    row.has_heads = in->has_heads;
    if (rd_left(&rest) > 0)
        (void)snapshot_row_next(&rest, &row.next, &unused); /* it is checked in its turn */
    TRY(mvcc_import(packer, &row, err));
    if (!MUTATED(stream_snapshot_not_indexed))
        st = mvcc_index_copied(packer->x, row.key, row.value, err); /* CS2 */
out:
    return st;
}

static enum status put_rows(struct snapshot_install *in, struct engine_txn *x, struct bytes rows,
                            struct snapshot_sum *sum, struct bytes *out_last, struct err *err)
{
    struct rd r = rd_of(rows);
    struct bytes key, value, last = buf_bytes(&in->last_key);
    struct mvcc_packer packer;
    enum status st;

    mvcc_packer_init(&packer, in->tablet->engine, x);
    while (rd_left(&r) > 0) {
        if (!snapshot_row_next(&r, &key, &value) || bytes_cmp(key, last) <= 0)
            return no_sense(in->tablet, "malformed chunk", err);
        if (good_version(in, key, value))
            TRY(put_version(in, &packer,
                            (struct mvcc_import){.key = key, .value = value, .previous = last}, r,
                            err));
        else if (good_outcomes_row(in, key, value) || good_xact_row(in, key, value) ||
                 good_intents_row(in, key, value))
            TRY(engine_put(x, ENGINE_DATA, key, value, err));
        else
            return no_sense(in->tablet, "it contains a row outside the tablet", err);
        snapshot_sum_add(sum, key, value);
        last = key;
    }
    TRY(mvcc_packer_flush(&packer, err));
    *out_last = last;
out:
    return st;
}

/* What stands in the engine is what was sent. */
static enum status verify(struct snapshot_install *in, struct err *err)
{
    struct snapshot_walk w = snapshot_walk_of(in->tablet, &in->head);
    struct snapshot_limits limits = {0};
    struct snapshot_sum sum = {0};
    enum status st = ST_OK;

    while (!w.done) {
        st = snapshot_walk_slice(&w, &limits, NULL, &sum, err);
        if (st != ST_RETRY)
            TRY(st);
    }
    st = snapshot_sum_eq(&sum, &in->sum)
             ? ST_OK
             : no_sense(in->tablet, "the rows received differ from the rows sent", err);
out:
    buf_fini(&w.from);
    return st;
}

static enum status put_state(struct snapshot_install *in, enum state_kind kind, struct bytes value,
                             struct engine_txn *x, struct err *err)
{
    struct state_key key = tablet_state_key(in->head.group, kind);

    return engine_put(x, ENGINE_DATA, state_key_bytes(&key), value, err);
}

/* One transaction makes of all that a tablet. */
static enum status clear_mark(struct snapshot_install *in, const struct horizons *h,
                              struct err *err)
{
    struct state_key mark = tablet_state_key(in->head.group, STATE_MARK);
    struct tablet_base base = {in->head.slot, in->head.ballot, in->head.config};
    struct tablet_range initial = range_initial(in->head.group);
    struct engine_txn *x = NULL;
    struct buf row = {0};
    enum status st;

    TRY(engine_begin(in->tablet->engine, &x, err));
    TRY(put_state(in, STATE_ROW, in->head.state, x, err));
    if (in->head.witness) {
        TRY(tablet_put_witness(in->tablet, x, err));
    } else if (h->n > 1 ||
               h->at[0].ts >
                   0) { /* otherwise nothing was ever collected, and there is no such row */
        horizons_encode(&row, h);
        TRY(put_state(in, STATE_HORIZON, buf_bytes(&row), x, err));
        buf_reset(&row);
    }
    tablet_encode_base(&row, &base);
    TRY(put_state(in, STATE_BASE, buf_bytes(&row), x, err));
    if (!range_eq(&in->head.range, &initial)) {
        TRY(tablet_put_range(in->tablet, x, &in->head.range, err));
    }
    TRY(engine_delete(x, ENGINE_DATA, state_key_bytes(&mark), err));
    st = engine_commit(x, ENGINE_NOSYNC, err);
    x = NULL;
out:
    engine_abort(x);
    buf_fini(&row);
    return st;
}

static enum status finish(struct snapshot_install *in, struct bytes horizons, struct err *err)
{
    struct horizons *h = MUTATED(stream_install_raises_horizon) ? horizons_of(in->head.ts)
                                                                : horizons_decode(horizons);
    enum status st;

    if (h == NULL)
        return no_sense(in->tablet, "malformed horizons", err);
    if (in->bytes <= READ_BACK_BYTES_MAX) /* N3 */
        TRY(verify(in, err));
    TRY(clear_mark(in, h, err));
    TRY(tablet_load(in->tablet, err));
    ASSERT(tablet_usable(in->tablet) && tablet_applied(in->tablet) == in->head.slot); /* M2 */
out:
    free(h);
    return st;
}

static enum status take_chunk(struct snapshot_install *in, const struct snapshot_chunk *c,
                              struct err *err)
{
    struct snapshot_sum sum = in->sum;
    struct engine_txn *x = NULL;
    struct bytes last = {0};
    enum status st;

    TRY(engine_begin(in->tablet->engine, &x, err));
    TRY(put_rows(in, x, c->rows, &sum, &last, err));
    if (!snapshot_sum_eq(&sum, &c->sum)) {
        st = no_sense(in->tablet, "a chunk is out of sequence", err);
        goto out;
    }
    st = engine_commit(x, ENGINE_NOSYNC, err);
    x = NULL;
    TRY(st);
    if (c->rows.len > 0) {
        buf_assign(&in->last_key, last);
    }
    in->sum = sum;
    in->bytes += c->rows.len;
    in->next++;
out:
    engine_abort(x);
    return st;
}

enum status snapshot_put(struct snapshot_install *in, const struct snapshot_chunk *c,
                         bool *out_finished, struct err *err)
{
    enum status st = ST_OK;

    if (c->seq == in->next)
        TRY(take_chunk(in, c, err));
    else if (!c->last || c->seq + 1 != in->next) /* the last one again: its end failed for now */
        return no_sense(in->tablet, "unexpected chunk", err);
    if (c->last)
        TRY(finish(in, c->horizons, err));
    *out_finished = c->last;
out:
    return st;
}

void snapshot_install_free(struct snapshot_install *in)
{
    if (in == NULL)
        return;
    buf_fini(&in->head_bytes);
    buf_fini(&in->last_key);
    free(in);
}
