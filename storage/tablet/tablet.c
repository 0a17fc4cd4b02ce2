#include "storage/tablet/tablet.h"

#include <stdlib.h>

#include "base/check.h"
#include "base/clock.h"
#include "base/mutant.h"
#include "storage/mvcc/mvcc.h"
#include "storage/mvcc/mvcc_dead.h"
#include "storage/tablet/size_estimate.h"
#include "storage/tablet/tablet_int.h"

enum { STATE_FORMAT = 1, BASE_FORMAT = 1, WITNESS_FORMAT = 1 };

static const int64_t keep_ns =
    (int64_t)(TABLET_OUTCOME_RETENTION_S + TABLET_OUTCOME_SLACK_S) * NS_PER_S;

struct state_key tablet_state_key(group_id group, enum state_kind kind)
{
    struct state_key k = {.len = STATE_KEY_GROUP};

    be64_put(k.b + 1, group);
    k.b[9] = (uint8_t)kind;
    return k;
}

struct state_key tablet_outcomes_key(group_id group, slot_no slot)
{
    struct state_key k = tablet_state_key(group, STATE_OUTCOMES);

    be64_put(k.b + STATE_KEY_GROUP, slot);
    k.len = STATE_KEY_SLOT;
    return k;
}

struct state_key tablet_xact_key(group_id group, const struct xact *a)
{
    struct state_key k = tablet_state_key(group, STATE_XACT);

    be64_put(k.b + STATE_KEY_GROUP, (uint64_t)a->since);
    be64_put(k.b + STATE_KEY_GROUP + 8, (uint64_t)a->id.start);
    be64_put(k.b + STATE_KEY_GROUP + 16, (uint64_t)a->id.gateway << 32 | a->id.counter);
    for (int i = 0; i < 4; i++)
        k.b[STATE_KEY_GROUP + 24 + i] = (uint8_t)(a->part >> (24 - 8 * i));
    k.len = STATE_KEY_XACT;
    return k;
}

struct state_key tablet_intents_key(group_id group, struct txn_id id, uint32_t number)
{
    struct state_key k = tablet_state_key(group, STATE_INTENTS);

    be64_put(k.b + STATE_KEY_GROUP, (uint64_t)id.start);
    be64_put(k.b + STATE_KEY_GROUP + 8, (uint64_t)id.gateway << 32 | id.counter);
    for (int i = 0; i < 4; i++)
        k.b[STATE_KEY_GROUP + 16 + i] = (uint8_t)(number >> (24 - 8 * i));
    k.len = STATE_KEY_INTENTS;
    return k;
}

struct xact *tablet_xact_of_key(const struct tablet *t, const struct state_key *key)
{
    const uint8_t *at = key->b + STATE_KEY_GROUP + 8;
    uint64_t who = be64_get(at + 8);
    struct txn_id id = {(tstamp)be64_get(at), (uint32_t)(who >> 32), (uint32_t)who};

    return xacts_find(&t->xacts, id, (uint32_t)(be64_get(at + 12) & UINT32_MAX));
}

bool tablet_intents_of_key(struct bytes key, struct txn_id *out_id, uint32_t *out_number)
{
    const uint8_t *at = key.ptr + STATE_KEY_GROUP;
    uint64_t who;

    if (key.len != STATE_KEY_INTENTS)
        return false;
    who = be64_get(at + 8);
    *out_id = (struct txn_id){(tstamp)be64_get(at), (uint32_t)(who >> 32), (uint32_t)who};
    *out_number = (uint32_t)at[16] << 24 | (uint32_t)at[17] << 16 | (uint32_t)at[18] << 8 | at[19];
    return true;
}

/* Outcomes below it count as forgotten, on every replica alike: it follows from the log alone. */
tstamp tablet_keep_from(tstamp s_max)
{
    return s_max - keep_ns;
}

const struct outcome *tablet_find_outcome(const struct outcomes *o, struct txn_id id, tstamp s_max)
{
    return outcomes_find(o, id, tablet_keep_from(s_max));
}

enum status tablet_malformed(struct tablet *t, const char *what, slot_no slot, struct err *err)
{
    return err_set(err, ST_FATAL, SQLSTATE_DATA_CORRUPTED, "group %llu: %s, slot %llu",
                   (unsigned long long)t->group, what, (unsigned long long)slot);
}

/* Loading. */

bool tablet_parse_state(struct bytes row, struct tablet_state *out)
{
    struct rd r = rd_of(row);

    if (rd_u8(&r) != STATE_FORMAT)
        r.bad = true;
    out->applied = rd_u64(&r);
    out->s_max = (tstamp)rd_u64(&r);
    out->schema_from = (tstamp)rd_u64(&r);
    out->schema_cap = (tstamp)rd_u64(&r);
    return !r.bad && rd_left(&r) == 0;
}

bool tablet_next_outcome(struct rd *r, struct outcome *out)
{
    struct txn_id id;
    tstamp at;

    id.start = (tstamp)rd_u64(r);
    id.gateway = rd_u32(r);
    id.counter = rd_u32(r);
    at = (tstamp)rd_u64(r);
    *out = outcome_of(id, at, rd_u8(r) != 0);
    return !r->bad && at > 0 && at <= RECORD_TS_MAX;
}

bool tablet_parse_outcomes(struct bytes row, tstamp *out_ts, struct outcomes *into)
{
    struct rd r = rd_of(row);
    struct outcome o;

    if (rd_u8(&r) != OUTCOMES_FORMAT)
        r.bad = true;
    *out_ts = (tstamp)rd_u64(&r);
    while (!r.bad && rd_left(&r) > 0) {
        if (!tablet_next_outcome(&r, &o))
            return false;
        if (into != NULL)
            outcomes_add(into, &o);
    }
    return !r.bad;
}

void tablet_encode_base(struct buf *out, const struct tablet_base *base)
{
    buf_put_u8(out, BASE_FORMAT);
    buf_put_u64(out, base->slot);
    buf_put_u64(out, base->ballot.round);
    buf_put_u32(out, base->ballot.node);
    buf_put_bytes(out, base->config);
}

static bool parse_base(struct bytes row, struct tablet_base *out)
{
    struct rd r = rd_of(row);

    if (rd_u8(&r) != BASE_FORMAT)
        r.bad = true;
    out->slot = rd_u64(&r);
    out->ballot.round = rd_u64(&r);
    out->ballot.node = rd_u32(&r);
    out->config = rd_bytes(&r);
    return !r.bad && rd_left(&r) == 0;
}

static enum status load_base(struct tablet *t, struct bytes row, struct err *err)
{
    struct tablet_base base;

    if (!parse_base(row, &base))
        return tablet_malformed(t, "malformed base of the log", 0, err);
    t->base.slot = base.slot;
    t->base.ballot = base.ballot;
    buf_assign(&t->base.config, base.config);
    return ST_OK;
}

void tablet_set_range(struct tablet *t, const struct tablet_range *range)
{
    struct held_range *before = atomic_load(&t->range), *h;

    if (before != NULL && range_eq(&before->range, range))
        return;
    h = xmalloc(sizeof *h + range->start.len + range->end.len);
    h->range = *range;
    range_own(&h->range, h + 1);
    h->before = before;
    atomic_store(&t->range, h);
}

static enum status load_range(struct tablet *t, struct bytes row, struct err *err)
{
    struct tablet_range range;
    struct rd r = rd_of(row);

    if (!range_decode(&r, &range) || rd_left(&r) != 0)
        return tablet_malformed(t, "malformed range", 0, err);
    tablet_set_range(t, &range);
    return ST_OK;
}

static enum status load_xact(struct tablet *t, struct bytes row, struct err *err)
{
    struct xact a;

    if (!xact_decode(row, &a))
        return tablet_malformed(t, "malformed transaction participant record", 0, err);
    (void)xacts_add(&t->xacts, &a);
    return ST_OK;
}

static enum status load_row(struct tablet *t, struct bytes key, struct bytes value, struct err *err)
{
    struct rd r = rd_of(value);
    slot_no slot = 0;
    enum status st;
    tstamp ts;

    for (size_t i = STATE_KEY_GROUP; i < key.len && key.len == STATE_KEY_SLOT; i++)
        slot = slot << 8 | key.ptr[i];
    switch ((enum state_kind)key.ptr[9]) {
    case STATE_MARK:
        atomic_store(&t->usable, false);
        st = rd_u8(&r) != TABLET_MARK_FORMAT
                 ? ST_OK
                 : load_range(t, bytes_of(r.ptr + 8, rd_left(&r) - 8), err);
        return st == ST_OK ? ST_NOTFOUND : st; /* whatever else there is counts for nothing */
    case STATE_ROW:
        return tablet_parse_state(value, &t->state)
                   ? ST_OK
                   : tablet_malformed(t, "malformed state row", 0, err);
    case STATE_OUTCOMES:
        if (!tablet_parse_outcomes(value, &ts, &t->outcomes))
            return tablet_malformed(t, "malformed outcomes", slot, err);
        unstored_keep_row(&t->unstored, (struct kept_slot){slot, ts});
        return ST_OK;
    case STATE_HORIZON:
        free(t->horizons);
        t->horizons = horizons_decode(value);
        return t->horizons == NULL ? tablet_malformed(t, "malformed horizon", 0, err) : ST_OK;
    case STATE_BASE:
        return load_base(t, value, err);
    case STATE_WITNESS:
        atomic_store(&t->witness, true);
        return rd_u8(&r) == WITNESS_FORMAT ? ST_OK
                                           : tablet_malformed(t, "malformed witness", 0, err);
    case STATE_RANGE:
        return load_range(t, value, err);
    case STATE_XACT:
        return load_xact(t, value, err);
    case STATE_INTENTS:
        return tablet_load_intents(t, key, value, err);
    case STATE_SIZE:
        return ST_OK;
    case STATE_OVER:
        break;
    }
    return tablet_malformed(t, "unknown kind of state", 0, err);
}

static enum status load_rows(struct tablet *t, struct err *err)
{
    struct state_key prefix = tablet_state_key(t->group, STATE_MARK);
    struct engine_cursor *c = NULL;
    enum status st;

    atomic_store(&t->usable, true);
    TRY(engine_cursor_open(t->engine, ENGINE_DATA, &c, err));
    for (st = engine_seek(c, state_key_bytes(&prefix), err); st == ST_OK;
         st = engine_next(c, err)) {
        struct bytes key = engine_key(c);

        if (key.len < STATE_KEY_GROUP || memcmp(key.ptr, prefix.b, STATE_KEY_GROUP - 1) != 0)
            break;
        st = load_row(t, key, engine_value(c), err);
        if (st != ST_OK)
            break;
    }
    if (st == ST_NOTFOUND)
        st = ST_OK;
out:
    engine_cursor_close(c);
    return st;
}

void tablet_trim(struct tablet *t)
{
    outcomes_fini(&t->fresh);
    arena_fini(&t->mem);
    buf_fini(&t->row);
    state_changes_fini(&t->staged);
}

static void fini(struct tablet *t)
{
    tablet_trim(t);
    outcomes_fini(&t->outcomes);
    xacts_fini(&t->xacts);
    intents_fini(&t->intents);
    unstored_fini(&t->unstored);
    free(t->horizons);
    buf_fini(&t->base.config);
    for (struct held_range *h = atomic_load(&t->range), *before; h != NULL; h = before) {
        before = h->before;
        free(h);
    }
}

/* How far the replica can be read, when so much is applied. */
static void publish_safe_locked(struct tablet *t, tstamp applied_ts)
{
    bool reached = applied_ts >= t->closed.last || MUTATED(closed_before_applied);
    tstamp safe = t->closed.ts > applied_ts && reached ? t->closed.ts : applied_ts;

    atomic_store(&t->safe_ts, t->closed.prepared <= safe ? t->closed.prepared - 1 : safe);
}

void tablet_close_at(struct tablet *t, tstamp ts, tstamp last)
{
    pthread_mutex_lock(&t->mu);
    if (ts > t->closed.ts) {
        t->closed.ts = ts;
        t->closed.last = last;
        publish_safe_locked(t, atomic_load(&t->applied_ts));
    }
    pthread_mutex_unlock(&t->mu);
}

tstamp tablet_first_prepared(struct tablet *t)
{
    tstamp ts;

    pthread_mutex_lock(&t->mu);
    ts = t->closed.prepared;
    pthread_mutex_unlock(&t->mu);
    return ts;
}

void tablet_publish(struct tablet *t)
{
    const struct xact *first = t->xacts.first;

    pthread_mutex_lock(&t->mu);
    t->closed.prepared = first != NULL ? first->ts : TSTAMP_MAX;
    publish_safe_locked(t, t->state.s_max);
    pthread_mutex_unlock(&t->mu);
    atomic_store(&t->schema_from, t->state.schema_from);
    atomic_store(&t->schema_cap, t->state.schema_cap);
    atomic_store(&t->applied_ts, t->state.s_max);
    atomic_store(&t->applied, t->state.applied);
}

/* Takes over what f has loaded; f gets what there was. */
static void take_loaded(struct tablet *t, struct tablet *f)
{
    struct outcomes outcomes = t->outcomes;
    struct xacts xacts = t->xacts;
    struct intents_table intents = t->intents;
    struct buf config = t->base.config;

    pthread_mutex_lock(&t->mu);
    t->outcomes = f->outcomes;
    t->xacts = f->xacts;
    t->intents = f->intents;
    pthread_mutex_unlock(&t->mu);
    f->outcomes = outcomes;
    f->xacts = xacts;
    f->intents = intents;
    t->base = f->base;
    f->base.config = config;
    t->state = f->state;
}

enum status tablet_load(struct tablet *t, struct err *err)
{
    struct tablet f = {.engine = t->engine, .group = t->group, .horizons = horizons_of(0)};
    enum status st;
    struct tablet_range initial = range_initial(t->group);
    /* Until something is applied no row says it: what it was made with stands. */
    bool made = t->state.applied == 0 && atomic_load(&t->range) != NULL;
    bool usable, witness;

    arena_init(&f.mem, 0);
    tablet_set_range(&f, made ? tablet_range(t) : &initial);
    write_behind_enter(t->engine);
    st = load_rows(&f, err);
    if (st == ST_OK)
        unstored_complete(t, &f);
    write_behind_leave(t->engine);
    TRY(st);
    take_loaded(t, &f);
    changed_keys_invalidate(&t->changed_keys, t->state.s_max);
    usable = atomic_load(&f.usable);
    witness = atomic_load(&f.witness);
    /* The horizon first: nobody may believe what is below it. */
    if (!usable || (witness && !MUTATED(witness_answers_reads)))
        tablet_set_horizons(t, horizons_of(TSTAMP_MAX));
    else
        tablet_set_horizons(t, horizons_copy(f.horizons));
    atomic_store(&t->witness, witness);
    tablet_set_range(t, &atomic_load(&f.range)->range);
    tablet_show_intents(t);
    tablet_publish(t);
    sizing_replaced(&t->sizing);
    atomic_fetch_add(&t->epoch, 1); /* N4: after the state, and before `usable` */
    atomic_store(&t->usable, usable);
out:
    fini(&f);
    return st;
}

enum status tablet_open(struct engine *e, group_id group, struct tablet **out, struct err *err)
{
    struct tablet *t = xcalloc(1, sizeof *t);
    enum status st;

    t->engine = e;
    t->group = group;
    pthread_mutex_init(&t->mu, NULL);
    pthread_mutex_init(&t->sweep_mu, NULL);
    pthread_mutex_init(&t->write_mu, NULL);
    unstored_init(t);
    sizing_init(&t->sizing);
    changed_keys_init(&t->changed_keys);
    arena_init(&t->mem, 0);
    TRY(tablet_load(t, err));
    TRY(tablet_restore_size(t, err));
    *out = t;
    t = NULL;
out:
    tablet_close(t);
    return st;
}

void tablet_close(struct tablet *t)
{
    if (t == NULL)
        return;
    write_behind_detach(t->engine, &t->unstored.owner);
    fini(t);
    sizing_fini(&t->sizing);
    changed_keys_fini(&t->changed_keys);
    pthread_mutex_destroy(&t->mu);
    pthread_mutex_destroy(&t->sweep_mu);
    pthread_mutex_destroy(&t->write_mu);
    free(t);
}

void tablet_encode_state(struct buf *out, const struct tablet_state *state)
{
    buf_put_u8(out, STATE_FORMAT);
    buf_put_u64(out, state->applied);
    buf_put_u64(out, (uint64_t)state->s_max);
    buf_put_u64(out, (uint64_t)state->schema_from);
    buf_put_u64(out, (uint64_t)state->schema_cap);
}

/* Reading. */

void tablet_begin_with(struct tablet *t, const struct tablet_range *range)
{
    if (t->state.applied == 0 && atomic_load(&t->usable))
        tablet_set_range(t, range);
}

const struct tablet_range *tablet_range(struct tablet *t)
{
    return &atomic_load_explicit(&t->range, memory_order_acquire)->range;
}

slot_no tablet_applied(struct tablet *t)
{
    return atomic_load(&t->applied);
}

tstamp tablet_applied_ts(struct tablet *t)
{
    return atomic_load(&t->applied_ts);
}

tstamp tablet_safe_ts(struct tablet *t)
{
    return atomic_load(&t->safe_ts);
}

static enum status copy_xact(const struct xact *x, struct arena *mem, struct xact *out)
{
    if (x == NULL)
        return ST_NOTFOUND;
    *out = *x;
    out->next = out->later = out->earlier = NULL;
    out->anchors = mem == NULL ? bytes_of(NULL, 0) : arena_copy(mem, x->anchors);
    out->writes = mem == NULL ? bytes_of(NULL, 0) : arena_copy(mem, x->writes);
    return ST_OK;
}

enum status tablet_xact(struct tablet *t, struct txn_id id, uint32_t part, struct arena *mem,
                        struct xact *out)
{
    enum status st;

    pthread_mutex_lock(&t->mu);
    st = copy_xact(xacts_find(&t->xacts, id, part), mem, out);
    pthread_mutex_unlock(&t->mu);
    return st;
}

void tablet_each_prepared(struct tablet *t, void (*fn)(void *arg, const struct xact *a), void *arg)
{
    for (const struct xact *x = t->xacts.first; x != NULL; x = x->later)
        fn(arg, x);
}

bool tablet_has_xacts(struct tablet *t)
{
    bool has;

    pthread_mutex_lock(&t->mu);
    has = t->xacts.n > 0;
    pthread_mutex_unlock(&t->mu);
    return has;
}

size_t tablet_unfinished(struct tablet *t, tstamp before, size_t n_max, struct arena *mem,
                         struct xact *out)
{
    size_t n = 0;

    pthread_mutex_lock(&t->mu);
    for (size_t i = 0; i < t->xacts.n_buckets && n < n_max; i++)
        for (const struct xact *x = t->xacts.buckets[i]; x != NULL && n < n_max; x = x->next)
            if (x->state == XACT_COMMITTED && x->part == 0 && !x->logged_by_all && x->ts < before &&
                copy_xact(x, mem, &out[n]) == ST_OK)
                n++;
    pthread_mutex_unlock(&t->mu);
    return n;
}

tstamp tablet_schema_from(struct tablet *t)
{
    return atomic_load(&t->schema_from);
}

tstamp tablet_schema_cap(struct tablet *t)
{
    return atomic_load(&t->schema_cap);
}

enum status tablet_outcome(struct tablet *t, struct txn_id id, tstamp *out_ts)
{
    const struct outcome *o;

    pthread_mutex_lock(&t->mu);
    o = tablet_find_outcome(&t->outcomes, id, atomic_load(&t->applied_ts));
    if (o != NULL)
        *out_ts = outcome_aborted(o) ? 0 : outcome_ts(o);
    pthread_mutex_unlock(&t->mu);
    return o != NULL ? ST_OK : ST_NOTFOUND;
}

tstamp tablet_outcome_floor(struct tablet *t)
{
    tstamp floor = atomic_load(&t->applied_ts) - (int64_t)TABLET_OUTCOME_RETENTION_S * NS_PER_S;

    return floor > 0 ? floor : 0;
}

void tablet_set_witness(struct tablet *t, bool witness)
{
    ASSERT(t->state.applied == 0 && atomic_load(&t->usable));
    tablet_set_horizons(t,
                        horizons_of(witness && !MUTATED(witness_answers_reads) ? TSTAMP_MAX : 0));
    atomic_store(&t->witness, witness);
}

bool tablet_is_witness(struct tablet *t)
{
    return atomic_load_explicit(&t->witness, memory_order_relaxed);
}

enum status tablet_put_witness(const struct tablet *t, struct engine_txn *x, struct err *err)
{
    struct state_key key = tablet_state_key(t->group, STATE_WITNESS);
    uint8_t format = WITNESS_FORMAT;

    return engine_put(x, ENGINE_DATA, state_key_bytes(&key), bytes_of(&format, 1), err);
}

enum status tablet_put_range(const struct tablet *t, struct engine_txn *x,
                             const struct tablet_range *range, struct err *err)
{
    struct state_key key = tablet_state_key(t->group, STATE_RANGE);
    struct buf row = {0};
    enum status st;

    range_encode(&row, range);
    st = engine_put(x, ENGINE_DATA, state_key_bytes(&key), buf_bytes(&row), err);
    buf_fini(&row);
    return st;
}

bool tablet_usable(struct tablet *t)
{
    return atomic_load(&t->usable);
}

uint64_t tablet_epoch(struct tablet *t)
{
    return atomic_load(&t->epoch);
}

bool tablet_same_epoch(struct tablet *t, uint64_t epoch)
{
    /* In this order: an install that has ended has advanced the epoch first. */
    return atomic_load(&t->usable) && atomic_load(&t->epoch) == epoch;
}

struct tablet_base tablet_base(struct tablet *t)
{
    return (struct tablet_base){t->base.slot, t->base.ballot, buf_bytes(&t->base.config)};
}

bool tablet_outcomes_expired(struct bytes row, tstamp s_max)
{
    tstamp ts;

    return tablet_parse_outcomes(row, &ts, NULL) && ts < tablet_keep_from(s_max);
}

enum status tablet_put_state(struct tablet *t, enum state_kind kind, struct bytes value,
                             struct err *err)
{
    struct state_key key = tablet_state_key(t->group, kind);
    struct engine_txn *x = NULL;
    enum status st;

    TRY(engine_begin(t->engine, &x, err));
    TRY(engine_put(x, ENGINE_DATA, state_key_bytes(&key), value, err));
    st = engine_commit(x, ENGINE_NOSYNC, err);
    x = NULL;
out:
    engine_abort(x);
    return st;
}

void tablet_size(struct tablet *t, struct bytes least, struct arena *mem, struct tablet_size *out)
{
    sizing_tell(&t->sizing, least, mem, out);
}

bool tablet_estimate_span(struct tablet *t, struct bytes start, struct bytes end,
                          struct span_estimate *out)
{
    return sizing_estimate(&t->sizing, start, end, out);
}

bool tablet_watch_writes(struct tablet *t, int64_t mono)
{
    return sizing_watch_writes(&t->sizing, mono);
}

bool tablet_needs_walk(struct tablet *t)
{
    return !tablet_is_witness(t) && tablet_usable(t) && !tablet_range(t)->none &&
           !sizing_is_current(&t->sizing, atomic_load(&t->sizing.epoch));
}

enum status tablet_walk(struct tablet *t, size_t *io_versions, bool *out_more, struct err *err)
{
    uint64_t epoch = atomic_load(&t->sizing.epoch);
    const struct tablet_range *range = tablet_range(t);

    *out_more = false;
    if (tablet_is_witness(t) || !tablet_usable(t) || range->none)
        return ST_OK;
    /* While the tablet has intents a walk is soon outdated, and the tablet cannot split. */
    if (sizing_can_defer(&t->sizing, epoch) && tablet_has_intents(t))
        return ST_OK;
    return sizing_walk(&t->sizing, t->engine, epoch, range, io_versions, out_more, err);
}

void tablet_stats(struct tablet *t, struct tablet_stats *out)
{
    out->commands = atomic_load_explicit(&t->n_commands, memory_order_relaxed);
    out->writes = atomic_load_explicit(&t->n_writes, memory_order_relaxed);
    out->duplicates = atomic_load_explicit(&t->n_duplicates, memory_order_relaxed);
}
