/*
 * Two neighbours become one tablet.
 *
 * The right one is frozen for the generation that the left one has: nothing but THAW is logged there any more. Once every replica's checkpoint holds
 * that, the left one logs MERGE, and whoever applies it has the right one here in full. Its rows stay where they are; its outcomes join the left
 * one's. The left log alone decides: VOID, and any other change of its range, gives it another generation, for which nobody is frozen.
 */
#include "base/check.h"
#include "base/mutant.h"
#include "storage/tablet/tablet_int.h"

enum { OVER_FORMAT = 1, OUTCOMES_HEAD = 9 };

/* Members. */

static bool read_config(struct bytes config, struct paxos_config *out)
{
    struct rd r = rd_of(config);

    (void)rd_u64(&r); /* its slot */
    return paxos_config_decode(&r, out) && !r.bad;
}

/* All vote and have data: then what every voter has checkpointed is everywhere. */
static bool is_plain(struct bytes config)
{
    struct paxos_config c;

    if (!read_config(config, &c) || c.joint || c.n == 0)
        return false;
    for (size_t i = 0; i < c.n; i++)
        if (c.members[i].part != PAXOS_PART_VOTER || c.members[i].witness)
            return false;
    return true;
}

static bool are_members(struct bytes members, struct bytes config)
{
    struct rd r = rd_of(members);
    uint64_t n = rd_varint(&r);
    struct paxos_config c;

    if (!is_plain(config) || !read_config(config, &c) || n != c.n)
        return false;
    for (uint64_t i = 0; i < n; i++)
        if (paxos_config_find(&c, rd_u32(&r)) == NULL)
            return false;
    return !r.bad && rd_left(&r) == 0;
}

/* The end of a replica. */

enum status tablet_bury(struct tablet *t, struct engine_txn *x, struct err *err)
{
    struct state_key from = tablet_state_key(t->group, STATE_MARK);
    struct state_key over = tablet_state_key(t->group, STATE_OVER);
    uint8_t format = OVER_FORMAT;
    struct engine_cursor *c = NULL;
    enum status st;

    if (!MUTATED(state_behind_at_removal))
        TRY(tablet_store_state(t, err));
    TRY(engine_cursor_open(t->engine, ENGINE_DATA, &c, err));
    for (st = engine_seek(c, state_key_bytes(&from), err);
         st == ST_OK && bytes_starts(engine_key(c), bytes_of(from.b, STATE_KEY_GROUP - 1));
         st = engine_next(c, err))
        TRY(engine_delete(x, ENGINE_DATA, engine_key(c), err));
    if (st != ST_NOTFOUND)
        TRY(st);
    st = engine_put(x, ENGINE_DATA, state_key_bytes(&over), bytes_of(&format, 1), err);
out:
    engine_cursor_close(c);
    return st;
}

enum status tablet_is_over(struct engine *e, group_id group, bool *out, struct err *err)
{
    struct state_key over = tablet_state_key(group, STATE_OVER);

    return tablet_has_row(e, &over, over.len, out, err);
}

/* It holds nothing any more; where it began others may still want to know. */
static void hold_nothing(struct tablet *t)
{
    struct tablet_range none = *tablet_range(t);

    none.none = true;
    tablet_set_range(t, &none);
}

void tablet_give_way(struct tablet *t, struct tablet *heir)
{
    atomic_store(&t->heir, heir);
    t->next_ceded = heir->ceded;
    heir->ceded = t;
    hold_nothing(t);
}

group_id tablet_take_joined(struct tablet *t)
{
    group_id joined = t->joined;

    t->joined = 0;
    return joined;
}

/* MERGE. */

static enum status take_row(struct tablet *t, struct apply *a, struct bytes row, struct err *err)
{
    struct rd r = rd_of(bytes_of(row.ptr + OUTCOMES_HEAD, row.len - OUTCOMES_HEAD));
    struct outcome o;

    while (rd_left(&r) > 0) {
        if (!tablet_next_outcome(&r, &o))
            return tablet_malformed(t, "malformed transaction outcomes of the adjacent tablet",
                                    a->slot, err);
        if (outcome_ts(&o) >= tablet_keep_from(a->state.s_max))
            (void)tablet_settle(t, a, &o, true, a->state.s_max);
    }
    return ST_OK;
}

/* By the rows, whose order is the same on all replicas. Both may have some: of the time before they were two. */
static enum status take_outcomes(struct tablet *t, struct apply *a, struct err *err)
{
    struct state_key from = tablet_outcomes_key(a->right->group, 0);
    struct state_key end = tablet_state_key(a->right->group, STATE_BASE);
    struct engine_cursor *c = NULL;
    enum status st;

    if (!MUTATED(state_behind_at_merge))
        TRY(tablet_store_state(a->right, err));
    TRY(engine_cursor_open(t->engine, ENGINE_DATA, &c, err));
    for (st = engine_seek(c, state_key_bytes(&from), err);
         st == ST_OK && bytes_cmp(engine_key(c), state_key_bytes(&end)) < 0;
         st = engine_next(c, err))
        if (!tablet_outcomes_expired(engine_value(c), a->state.s_max))
            TRY(take_row(t, a, engine_value(c), err));
    if (st == ST_NOTFOUND)
        st = ST_OK;
out:
    engine_cursor_close(c);
    return st;
}

static void take_xacts(struct tablet *t, struct apply *a)
{
    const struct xacts *theirs = &a->right->xacts;

    for (size_t i = 0; i < theirs->n_buckets; i++) {
        for (const struct xact *x = theirs->buckets[i]; x != NULL; x = x->next) {
            struct xact *own = xacts_find(&t->xacts, x->id, x->part);

            ASSERT(x->state != XACT_PREPARED); /* M15 */
            if (own == NULL)
                tablet_add_xact(t, a, x);
            else if (x->logged_by_all)
                tablet_mark_known(t, a, own);
        }
    }
}

static enum status put_horizons(struct tablet *t, struct apply *a, struct bytes border,
                                struct err *err)
{
    struct state_key key = tablet_state_key(t->group, STATE_HORIZON);
    struct buf row = {0};
    enum status st;

    a->horizons = horizons_join(t->horizons, border, a->right->horizons);
    if (horizons_eq(a->horizons, t->horizons))
        return ST_OK;
    horizons_encode(&row, a->horizons);
    st = engine_put(a->x, ENGINE_DATA, state_key_bytes(&key), buf_bytes(&row), err);
    buf_fini(&row);
    return st;
}

static enum status apply_merge(struct tablet *t, struct apply *a, const struct record *rec,
                               struct err *err)
{
    const struct tablet_range *held = tablet_range(t), *theirs;
    struct tablet *right = t->host.tablet_of(t->host.arg, rec->child);
    enum status st = ST_OK;

    if (!t->host.is_member(t->host.arg,
                           rec->config)) /* an old merge, met by somebody who came later */
        return ST_NOTFOUND;
    if (right == NULL || !tablet_usable(right) || tablet_range(right)->frozen != rec->generation ||
        tablet_range(right)->since != rec->frozen ||
        !bytes_eq(tablet_range(right)->start, held->end))
        return tablet_malformed(t, "the adjacent tablet is missing or not in its frozen state",
                                a->slot, err);
    theirs = tablet_range(right);
    pthread_mutex_lock(&t->sweep_mu);
    a->moves = true;
    pthread_mutex_lock(&right->sweep_mu);
    a->right = right;
    a->range = *held;
    a->range.end = theirs->end;
    a->range.right = theirs->right;
    a->range.since = a->slot;
    if (theirs->generation > held->generation)
        a->range.generation = theirs->generation;
    a->range.generation++;
    TRY(tablet_put_range(t, a->x, &a->range, err));
    TRY(put_horizons(t, a, theirs->start, err));
    TRY(take_outcomes(t, a, err));
    take_xacts(t, a);
    TRY(tablet_bury(right, a->x, err));
out:
    return st;
}

/* Readers who stand on the right one meet the new horizon first, then that it holds nothing. */
void tablet_take_right(struct tablet *t, struct apply *a)
{
    struct tablet *right = a->right, **at = &t->ceded;

    ASSERT(right != t);
    ASSERT(tablet_range(right)->frozen != 0); /* M15 */
    changed_keys_invalidate(&t->changed_keys, tablet_applied_ts(right));
    tablet_set_horizons(t, a->horizons);
    a->horizons = NULL;
    atomic_store(&right->heir, t);
    pthread_mutex_lock(&right->mu);
    outcomes_fini(&right->outcomes);
    xacts_fini(&right->xacts);
    pthread_mutex_unlock(&right->mu);
    hold_nothing(right);
    while (*at != NULL && *at != right)
        at = &(*at)->next_ceded;
    if (*at != NULL) /* it had given way to a snapshot that did not come */
        *at = right->next_ceded;
    t->joined = right->group;
}

/* Does it change anything? A command for an older generation does not. */
static bool is_in_force(const struct tablet_range *held, const struct record *rec)
{
    if (rec->kind == RECORD_FREEZE)
        return held->frozen == 0 && !held->none && is_plain(rec->config);
    if (rec->kind == RECORD_THAW)
        return held->frozen == rec->generation;
    if (rec->kind == RECORD_VOID)
        return held->generation == rec->generation;
    return held->generation == rec->generation && held->right == rec->child &&
           are_members(rec->members, rec->config);
}

enum status tablet_apply_merge(struct tablet *t, struct apply *a, const struct record *rec,
                               struct err *err)
{
    const struct tablet_range *held = tablet_range(t);

    if (!is_in_force(held, rec))
        return ST_OK;
    if (rec->kind == RECORD_MERGE)
        return apply_merge(t, a, rec, err);
    pthread_mutex_lock(&t->sweep_mu);
    a->moves = true;
    a->range = *held;
    a->range.since = a->slot;
    a->range.frozen = rec->kind == RECORD_FREEZE ? rec->generation : 0;
    a->range.generation += rec->kind == RECORD_VOID;
    return tablet_put_range(t, a->x, &a->range, err);
}
