/* What a chosen slot does to a tablet: one engine transaction for a batch of them. */
#include <stdlib.h>

#include "base/check.h"
#include "base/clock.h"
#include "base/mutant.h"
#include "storage/mvcc/mvcc.h"
#include "storage/mvcc/mvcc_changes.h"
#include "storage/mvcc/mvcc_dead.h"
#include "storage/tablet/tablet_int.h"

enum { FORGET_MAX = 64 /* transactions that leave with one slot */ };

/* Somebody who asked for it may have had it buried where it never was known, while it was committed elsewhere: that is how it ended. */
static bool stands(const struct outcome *found, const struct outcome *o)
{
    return found != NULL && (!outcome_aborted(found) || outcome_aborted(o));
}

bool tablet_settle(struct tablet *t, struct apply *a, const struct outcome *o, bool joins,
                   tstamp now)
{
    const struct outcome *known = tablet_find_outcome(&t->outcomes, o->id, now);
    const struct outcome *fresh = tablet_find_outcome(&t->fresh, o->id, now);
    struct buf *row = &t->staged.outcomes;

    if (joins ? stands(known, o) || stands(fresh, o) : known != NULL || fresh != NULL) {
        a->n_duplicates++;
        return false;
    }
    outcomes_add(&t->fresh, o);
    a->n_outcomes++;
    buf_put_u64(row, (uint64_t)o->id.start);
    buf_put_u32(row, o->id.gateway);
    buf_put_u32(row, o->id.counter);
    buf_put_u64(row, (uint64_t)outcome_ts(o));
    buf_put_u8(row, outcome_aborted(o));
    return true;
}

static bool settle(struct tablet *t, struct apply *a, const struct record *rec)
{
    struct outcome o = outcome_of(rec->id, rec->ts, rec->kind == RECORD_ABORT);

    return tablet_settle(t, a, &o, false, rec->ts);
}

enum status tablet_put_version(struct mvcc_packer *p, const struct record_write *w, tstamp ts,
                               struct err *err)
{
    enum status st;

    if (!w->tracked && !w->tombstone && w->moved.len == 0)
        return mvcc_packer_put(p, (struct pack_row){.key = w->key, .value = w->value, .ts = ts},
                               err);
    st = mvcc_packer_flush(p, err);
    if (st != ST_OK)
        return st;
    if (w->tracked)
        return mvcc_put_tracked(p->x, w, ts, err); /* CS2 */
    if (w->moved.len > 0)
        return mvcc_move(p->x, w->key, ts, w->tombstone ? NULL : &w->value, w->moved, err);
    return mvcc_tombstone(p->x, w->key, ts, err);
}

static enum status apply_writes(struct tablet *t, struct apply *a, const struct record *rec,
                                struct err *err)
{
    const struct tablet_range *range = tablet_range(t);
    struct mvcc_packer packer;
    enum status st;

    mvcc_packer_init(&packer, t->engine, a->x);
    for (size_t i = 0; i < rec->n_writes; i++) {
        const struct record_write *w = &rec->writes[i];

        if (!range_holds(range, w->key)) /* M13 */
            return tablet_malformed(t, "a write outside the tablet's key range", a->slot, err);
        TRY(tablet_put_version(&packer, w, rec->ts, err));
        a->n_bytes +=
            w->key.len + MVCC_SUFFIX + 1 + w->moved.len + (w->tombstone ? 0 : w->value.len);
    }
    TRY(mvcc_packer_flush(&packer, err));
    a->n_writes += rec->n_writes;
    changed_keys_note(&t->changed_keys, rec->writes, rec->n_writes, rec->ts);
out:
    return st;
}

/* Parts of transactions over several groups. */

void tablet_add_xact(struct tablet *t, struct apply *a, const struct xact *add)
{
    const struct xact *x;

    a->touched = true;
    pthread_mutex_lock(&t->mu);
    x = xacts_add(&t->xacts, add);
    pthread_mutex_unlock(&t->mu);
    state_changes_put_xact(&t->staged, t->group, x);
}

/* The first one stands: a repetition changes nothing. */
static enum status apply_prepare(struct tablet *t, struct apply *a, const struct record *rec,
                                 struct bytes body, struct err *err)
{
    struct xact add = {.id = rec->id,
                       .part = rec->part,
                       .state = XACT_PREPARED,
                       .since = rec->since,
                       .ts = rec->ts,
                       .bound = rec->until,
                       .anchors = rec->anchors,
                       .writes = body};

    enum status st;

    if (xacts_find(&t->xacts, rec->id, rec->part) != NULL) {
        a->n_duplicates++;
        return ST_OK;
    }
    TRY(tablet_end_intents(t, a, &rec->ahead, INTENTS_PREPARED, 0, err));
    tablet_add_xact(t, a, &add);
out:
    return st;
}

static enum status apply_decide(struct tablet *t, struct apply *a, const struct record *rec,
                                struct err *err)
{
    struct xact *x = xacts_find(&t->xacts, rec->id, rec->part);
    struct xact buried = {.id = rec->id,
                          .part = rec->part,
                          .state = XACT_ABORTED,
                          .since = rec->since,
                          .heap_at = SIZE_MAX};
    struct record prepared;
    enum status st = ST_OK;

    if (x == NULL && rec->ts_arg == 0) {
        tablet_add_xact(t, a, &buried);
        return ST_OK;
    }
    if (x == NULL || x->state != XACT_PREPARED) {
        a->n_duplicates++;
        return ST_OK;
    }
    if (rec->ts_arg != 0 && (rec->ts_arg < x->ts || rec->ts_arg >= x->bound))
        return tablet_malformed(t, "a decision that contradicts the participant's state", a->slot,
                                err);
    TRY(record_decode(x->writes, &t->mem, &prepared, err));
    TRY(tablet_end_intents(t, a, &prepared.ahead,
                           rec->ts_arg != 0 ? INTENTS_COMMITTED : INTENTS_DROPPED, rec->ts_arg,
                           err));
    if (rec->ts_arg != 0) {
        prepared.ts = rec->ts_arg;
        if ((prepared.flags & RECORD_SCHEMA) != 0)
            a->state.schema_from = rec->ts_arg;
        TRY(apply_writes(t, a, &prepared, err));
        if (prepared.alias.start != 0)
            (void)settle(
                t, a,
                &(struct record){.kind = RECORD_COMMIT, .id = prepared.alias, .ts = rec->ts_arg});
    }
    a->touched = true;
    pthread_mutex_lock(&t->mu);
    x = xacts_end(&t->xacts, x, rec->ts_arg != 0 ? XACT_COMMITTED : XACT_ABORTED, rec->ts_arg);
    pthread_mutex_unlock(&t->mu);
    state_changes_put_xact(&t->staged, t->group, x);
out:
    return st;
}

void tablet_mark_known(struct tablet *t, struct apply *a, struct xact *x)
{
    if (x == NULL || x->state != XACT_COMMITTED || x->logged_by_all)
        return;
    a->touched = true;
    pthread_mutex_lock(&t->mu);
    xacts_logged_by_all(&t->xacts, x);
    pthread_mutex_unlock(&t->mu);
    state_changes_put_xact(&t->staged, t->group, x);
}

/* Nobody asks for them any more. A few with each slot, the same on every replica. */
static void forget_xacts(struct tablet *t, struct apply *a)
{
    struct xact *x;

    for (int i = 0;
         i < FORGET_MAX && (x = xacts_expired(&t->xacts, tablet_keep_from(a->state.s_max))) != NULL;
         i++) {
        state_changes_delete_xact(&t->staged, t->group, x);
        a->touched = true;
        pthread_mutex_lock(&t->mu);
        xacts_remove(&t->xacts, x);
        pthread_mutex_unlock(&t->mu);
    }
}

static enum status apply_commit(struct tablet *t, struct apply *a, const struct record *rec,
                                struct err *err)
{
    enum status st = ST_OK;

    if (!settle(t, a, rec))
        return ST_OK;
    if ((rec->flags & RECORD_SCHEMA) != 0)
        a->state.schema_from = rec->ts;
    TRY(tablet_end_intents(t, a, &rec->ahead, INTENTS_COMMITTED, rec->ts, err));
    st = apply_writes(t, a, rec, err);
out:
    return st;
}

static enum status apply_record(struct tablet *t, struct apply *a, const struct record *rec,
                                struct bytes body, struct err *err)
{
    if (rec->ts <= a->state.s_max) /* M1 */
        return tablet_malformed(t, "timestamps are not increasing", a->slot, err);
    if (tablet_range(t)->frozen != 0 && rec->kind != RECORD_THAW) /* M15 */
        return tablet_malformed(t, "a command after FREEZE", a->slot, err);
    a->state.s_max = rec->ts;
    a->n_commands++;
    switch (rec->kind) {
    case RECORD_COMMIT:
        return apply_commit(t, a, rec, err);
    case RECORD_ABORT:
        (void)settle(t, a, rec); /* an outcome that is there already stands */
        return ST_OK;
    case RECORD_CAP:
        if (rec->ts_arg > a->state.schema_cap)
            a->state.schema_cap = rec->ts_arg;
        return ST_OK;
    case RECORD_CLOSE:
    case RECORD_LOCKS:
        return ST_OK;
    case RECORD_PREPARE:
        return apply_prepare(t, a, rec, body, err);
    case RECORD_DECIDE:
        return apply_decide(t, a, rec, err);
    case RECORD_KNOWN:
        tablet_mark_known(t, a, xacts_find(&t->xacts, rec->id, rec->part));
        return ST_OK;
    case RECORD_SPLIT:
    case RECORD_SPLIT_ASKED:
        return tablet_apply_split(t, a, rec, err);
    case RECORD_FREEZE:
    case RECORD_THAW:
    case RECORD_VOID:
    case RECORD_MERGE:
        return tablet_apply_merge(t, a, rec, err);
    case RECORD_INTENTS:
        return tablet_apply_intents(t, a, rec, body, err);
    case RECORD_FORGO:
        return tablet_drop_intents(t, a, rec->id, err);
    }
    return tablet_malformed(t, "unknown command", a->slot, err);
}

/* A witness only looks at the timestamp. */
static enum status pass_record(struct tablet *t, struct apply *a, struct bytes body,
                               struct err *err)
{
    tstamp ts = record_ts(body);

    if (ts <= a->state.s_max) /* M1 */
        return tablet_malformed(t, "timestamps are not increasing", a->slot, err);
    a->state.s_max = ts;
    a->n_commands++;
    return ST_OK;
}

static void end_slot(struct tablet *t, struct apply *a)
{
    if (a->n_outcomes > 0)
        t->staged.last = (struct kept_slot){a->slot, a->state.s_max};
    forget_xacts(t, a);
    a->state.applied = a->slot;
    a->n_outcomes = 0;
}

static enum status apply_slot(struct tablet *t, struct apply *a, struct bytes payload,
                              struct err *err)
{
    struct record_walk walk;
    struct record rec;
    struct bytes body;
    enum status st;

    TRY(record_walk_begin(&walk, payload, err));
    while ((st = record_walk_next(&walk, &body, err)) == ST_OK) {
        if (tablet_is_witness(t) && !record_changes_range(body.ptr[0])) {
            TRY(pass_record(t, a, body, err));
            continue;
        }
        arena_reset(&t->mem);
        if (record_decode(body, &t->mem, &rec, err) != ST_OK) {
            st = tablet_malformed(t, "malformed command", a->slot, err);
            goto out;
        }
        TRY(apply_record(t, a, &rec, body, err));
    }
    if (st == ST_NOTFOUND) {
        end_slot(t, a);
        st = ST_OK;
    }
out:
    return st;
}

/* What was said of it when it was made. */
static enum status put_first_state(struct tablet *t, struct engine_txn *x, struct err *err)
{
    struct tablet_range initial = range_initial(t->group);
    enum status st = ST_OK;

    if (tablet_is_witness(t))
        TRY(tablet_put_witness(t, x, err));
    if (!range_eq(tablet_range(t), &initial))
        TRY(tablet_put_range(t, x, tablet_range(t), err));
out:
    return st;
}

/* The engine has committed: what was prepared beside becomes visible. */
static void accept(struct tablet *t, struct apply *a)
{
    pthread_mutex_lock(&t->mu);
    for (size_t i = 0; i < t->fresh.n_spans; i++) {
        const struct outcome_span *s = &t->fresh.spans[i];

        for (size_t k = 0; k < s->n_places; k++)
            if (s->places[k].code != 0)
                outcomes_add(&t->outcomes, &s->places[k]);
    }
    outcomes_forget(&t->outcomes, tablet_keep_from(a->state.s_max));
    pthread_mutex_unlock(&t->mu);
    t->state = a->state;
    if (a->right != NULL)
        tablet_take_right(t, a);
    if (a->moves)
        tablet_set_range(t, &a->range);
    if (a->child != 0 || a->right != NULL)
        sizing_replaced(&t->sizing);
    t->child = a->stranger ? 0 : a->child;
    if (a->touched)
        tablet_show_intents(t);
    tablet_publish(t);
    atomic_fetch_add_explicit(&t->n_commands, a->n_commands, memory_order_relaxed);
    atomic_fetch_add_explicit(&t->n_writes, a->n_writes, memory_order_relaxed);
    atomic_fetch_add_explicit(&t->sizing.written, a->n_bytes, memory_order_relaxed);
    atomic_fetch_add_explicit(&t->n_duplicates, a->n_duplicates, memory_order_relaxed);
}

/* It needs a snapshot from now on; `held` are the keys that nobody else here may have until then. */
static enum status lose_state(struct tablet *t, const struct tablet_range *held, struct err *err)
{
    struct buf row = {0};
    enum status st;

    buf_put_u8(&row, TABLET_MARK_FORMAT);
    buf_put_u64(&row, t->state.applied);
    range_encode(&row, held);
    TRY(tablet_store_state(t, err));
    TRY(tablet_put_state(t, STATE_MARK, buf_bytes(&row), err));
    st = tablet_load(t, err);
out:
    buf_fini(&row);
    return st;
}

enum status tablet_leave(struct tablet *t, struct err *err)
{
    const struct tablet_range none = {.none = true};
    enum status st;

    pthread_mutex_lock(&t->sweep_mu);
    st = lose_state(t, &none, err);
    pthread_mutex_unlock(&t->sweep_mu);
    return st;
}

enum status tablet_discard(struct tablet *t, struct err *err)
{
    enum status st;

    pthread_mutex_lock(&t->sweep_mu);
    st = lose_state(t, tablet_range(t), err);
    pthread_mutex_unlock(&t->sweep_mu);
    return st;
}

/* Adds the slots' writes to a->x. */
static enum status stage(struct tablet *t, struct apply *a, const struct bytes *payloads, size_t n,
                         struct err *err)
{
    slot_no first = t->state.applied + 1;
    enum status st = ST_OK;

    ASSERT(atomic_load(&t->usable)); /* M2 */
    for (size_t i = 0; i < n && !a->moves; i++) {
        if (i > 0 && record_is_alone(payloads[i]))
            break;
        a->slot = first + i;
        TRY(apply_slot(t, a, payloads[i], err));
    }
    if (first == 1)
        st = put_first_state(t, a->x, err);
out:
    return st;
}

/* Returns the batch whose write_mu comes next in the order of the groups, or NULL. Only the worker
 * gives a tablet intents to resolve, so one that has none has no other writer (PK3). */
static struct apply *next_to_lock(struct apply *applies, size_t n)
{
    struct apply *next = NULL;

    for (struct apply *a = applies; a < applies + n; a++)
        if (!a->holds_write_mu && atomic_load(&a->tablet->n_unmoved) > 0 &&
            (next == NULL || a->tablet->group < next->tablet->group))
            next = a;
    return MUTATED(apply_beside_resolver) ? NULL : next;
}

static enum status commit(struct engine_txn *x, struct apply *applies, size_t n, struct err *err)
{
    enum status st;

    engine_let_edits_lead(x); /* locks and the safe time keep readers from what is not applied */
    for (struct apply *a; (a = next_to_lock(applies, n)) != NULL; a->holds_write_mu = true)
        pthread_mutex_lock(&a->tablet->write_mu);
    st = unstored_commit(x, applies, n, err);
    for (struct apply *a = applies; a < applies + n; a++)
        if (a->holds_write_mu)
            pthread_mutex_unlock(&a->tablet->write_mu);
    return st;
}

/* Ends a batch with the status st, and returns the status that holds afterwards. */
static enum status conclude(struct tablet *t, struct apply *a, enum status st, struct err *err)
{
    if (a->moves)
        pthread_mutex_unlock(&t->sweep_mu);
    if (a->right != NULL)
        pthread_mutex_unlock(&a->right->sweep_mu);
    buf_fini(&a->at);
    free(a->horizons);
    state_changes_reset(&t->staged);
    outcomes_clear(&t->fresh);
    /* What was changed in memory is not so after all. */
    if (st != ST_OK && a->touched && tablet_load(t, err) != ST_OK)
        st = ST_FATAL;
    return st;
}

enum status tablet_apply(struct tablet *t, slot_no first, const struct bytes *payloads, size_t n,
                         struct err *err)
{
    struct apply a = {.tablet = t, .state = t->state};
    enum status st;

    ASSERT(first == t->state.applied + 1); /* M2 */
    TRY(engine_begin(t->engine, &a.x, err));
    TRY(stage(t, &a, payloads, n, err));
    st = commit(a.x, &a, 1, err);
    a.x = NULL;
    if (st == ST_OK)
        accept(t, &a);
    if (st == ST_OK && a.stranger)
        st = tablet_drop_right(t, &a, err);
out:
    engine_abort(a.x);
    st = conclude(t, &a, st, err);
    if (st == ST_NOTFOUND) { /* the log goes on from a state that cannot be made here */
        st = lose_state(t, tablet_range(t), err);
        st = st == ST_OK ? ST_NOTFOUND : st;
    }
    return st;
}

enum status tablet_apply_together(const struct tablet_batch *batches, size_t n, struct err *err)
{
    struct apply *applies = xmalloc(n * sizeof *applies);
    struct engine_txn *x = NULL;
    size_t n_staged = 0;
    enum status st = engine_begin(batches[0].tablet->engine, &x, err);

    for (; st == ST_OK && n_staged < n; n_staged++) {
        const struct tablet_batch *b = &batches[n_staged];
        struct apply *a = &applies[n_staged];

        *a = (struct apply){.tablet = b->tablet, .x = x, .state = b->tablet->state};
        st = stage(b->tablet, a, b->payloads, b->n, err);
        ASSERT(!a->moves && a->right == NULL && st != ST_NOTFOUND); /* M19 */
    }
    if (st == ST_OK)
        st = commit(x, applies, n, err);
    else
        engine_abort(x);
    for (size_t i = 0; i < n_staged; i++) {
        if (st == ST_OK)
            accept(batches[i].tablet, &applies[i]);
        st = conclude(batches[i].tablet, &applies[i], st, err);
    }
    free(applies);
    return st;
}
