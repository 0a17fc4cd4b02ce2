/* The schema changes that show a complete state to sessions, for reading or also for writing. */
#include "base/check.h"
#include "base/clock.h"
#include "sql/catalog/sequence.h"
#include "sql/catalog/sequence_blocks.h"
#include "sql/recovery/cluster_restore/restore_int.h"
#include "sql/recovery/restore/leftovers.h"
#include "txn/admin/protection.h"
#include "txn/admin/version.h"
#include "txn/jobs/job_import.h"

enum { RENEW_S = 60 };

static const char protection_owner[] = "standby";

struct publishing {
    struct coordinator *c;
    const char *warning;
    struct txn *txn;
    struct arena mem;
    struct restore_state state;
};

/* The protection keeps the read timestamp that is in force until this commit. So transactions that
 * began under it can finish, and the new one is kept too. */
static enum status protect_reads(struct publishing *p, struct err *err)
{
    const struct cluster_restore_options *o = &p->c->r->o;
    tstamp now = txn_id_of(p->txn).start;
    struct protection protection = {.owner = protection_owner,
                                    .expires = now + PROTECTION_LIFETIME_S * (tstamp)NS_PER_S};
    struct cluster_mode mode;
    enum status st;

    TRY(cluster_mode_latest(o->cache, o->space, &p->c->how, &mode, err));
    protection.ts = mode.kind == CLUSTER_MODE_STANDBY ? mode.read_ts : now;
    TRY(protection_set(p->txn, &protection, err));
out:
    return st;
}

static enum status seal(struct publishing *p, enum cluster_mode_kind kind, struct err *err)
{
    const struct cluster_restore_options *o = &p->c->r->o;
    enum status st;

    ASSERT(!p->state.dirty); /* R5 */
    TRY(restore_state_put(p->txn, &p->state, err));
    TRY(catalog_seal_mode(o->cache, o->space, p->txn, &p->c->how,
                          &(struct mode_change){.mode.kind = kind}, err));
out:
    return st;
}

/* A sequence that has fewer values left stops at its bound. That of txid_current() has no row
 * before its first use. */
static enum status skip_values(struct publishing *p, const struct object *o, struct err *err)
{
    struct sequence_state position = {.last = o->sequence->start};
    struct sequence_range skipped;
    enum status st = sequence_get(p->txn, o->id, TXN_LOCK_EXCLUSIVE, &position, err);

    if (st != ST_OK && (st != ST_NOTFOUND || o != &sequence_of_txns))
        return st;
    if (sequence_take(o, &position, (int64_t)p->state.skip_sequences, &skipped, NULL) != ST_OK)
        return ST_OK;
    return sequence_put(p->txn, o->id, &position, err);
}

static enum status skip_sequences(struct publishing *p, struct err *err)
{
    struct txn_schema_lease lease;
    struct catalog *c = NULL;
    enum status st;

    TRY(catalog_cache_current(p->c->r->o.cache, &p->c->how, &lease, &c, err));
    for (size_t i = 0; i < c->n_objects; i++) {
        if (c->objects[i].sequence != NULL)
            TRY(skip_values(p, &c->objects[i], err));
    }
    st = skip_values(p, &sequence_of_txns, err);
out:
    catalog_unref(c);
    if (st == ST_NOTFOUND)
        return err_set(err, ST_REJECT, SQLSTATE_DATA_CORRUPTED,
                       "the backup lacks the position of a sequence");
    return st;
}

static enum status import_job(void *arg, struct bytes key, struct bytes value, struct err *err)
{
    struct publishing *p = arg;
    enum status st = job_import(p->c->r->o.jobs, p->txn, value, err);

    return st == ST_OK ? txn_delete(p->txn, key, err) : st;
}

/* R6. Drops the spans that died up to the source timestamp `until`. */
static enum status drop_dead_spans(struct publishing *p, tstamp until, struct err *err)
{
    struct restore_state *state = &p->state;
    struct pending_drops drops = {0};
    enum status st;

    TRY(restore_dead_list(p->txn, TXN_LOCK_EXCLUSIVE, &p->mem, &drops, err));
    for (size_t i = 0; i < drops.n; i++) {
        struct key_span span = drops.items[i].span;
        tstamp died = drops.items[i].died < state->applied ? drops.items[i].died : state->applied;

        if (died > until)
            continue;
        TRY(txn_forget_range(p->txn, span.start, span.end, err));
        TRY(restore_dead_delete(p->txn, span, err));
        state->dropped_to = died > state->dropped_to ? died : state->dropped_to;
    }
out:
    ARRAY_FINI(&drops);
    return st;
}

/* R10. Release 0.2.0 expects no pending drop between two rounds. */
static tstamp standby_drops_until(const struct publishing *p)
{
    const struct restore_state *state = &p->state;
    tstamp until = state->applied - state->keep_dropped_ns;

    if (state->promote_to != 0)
        return until < state->promote_to ? until : state->promote_to;
    return version_allows(txn_cluster_version(p->c->r->o.space), FEATURE_STANDBY_REWIND)
               ? until
               : TSTAMP_MAX;
}

static enum status note_leftovers(struct publishing *p, struct err *err)
{
    const struct cluster_restore_options *o = &p->c->r->o;
    struct txn_schema_lease lease;
    struct catalog *all = NULL;
    enum status st;

    TRY(txn_schema_latest(o->space, &p->c->how, &lease, err));
    TRY(catalog_cache_current(o->cache, &p->c->how, &lease, &all, err));
    st = leftovers_note(o->space, o->jobs, p->txn, all, err);
out:
    catalog_unref(all);
    return st;
}

static enum status open_for_writes(struct publishing *p, struct err *err)
{
    enum status st;

    TRY(drop_dead_spans(p, TSTAMP_MAX, err));
    TRY(note_leftovers(p, err)); /* R12 */
    TRY(restore_rows_each(p->txn, RESTORE_ROW_SOURCE_JOB, TXN_LOCK_EXCLUSIVE,
                          (struct row_visitor){import_job, p}, err));
    if (p->state.skip_sequences > 0)
        TRY(skip_sequences(p, err));
    TRY(protection_release(p->txn, protection_owner, err));
    TRY(seal(p, CLUSTER_MODE_READ_WRITE, err));
out:
    return st;
}

static enum status lock_state(struct publishing *p, struct txn *t, struct err *err)
{
    p->txn = t;
    txn_frees_room(t);
    return restore_state_get(t, TXN_LOCK_EXCLUSIVE, &p->mem, &p->state, err);
}

static enum status complete_round(void *arg, struct txn *t, struct err *err)
{
    struct publishing *p = arg;
    struct restore_state *state = &p->state;
    enum status st;

    TRY(lock_state(p, t, err));
    if (state->round.phase == ROUND_NONE) /* an earlier try has committed */
        return ST_OK;
    if (state->standby && state->applied == 0)
        TRY(standby_create_job(p->c->r, t, state, err));
    if (state->round.method != ROUND_REVERT)
        state->applied = state->round.to;
    state->round.phase = ROUND_NONE;
    state->dirty = false;
    TRY(restore_rows_delete(t, RESTORE_ROW_PART, err));
    if (!state->standby)
        return open_for_writes(p, err);
    TRY(drop_dead_spans(p, standby_drops_until(p), err));
    TRY(protect_reads(p, err));
    TRY(seal(p, CLUSTER_MODE_STANDBY, err));
out:
    return st;
}

static enum status renew(void *arg, struct txn *t, struct err *err)
{
    struct publishing *p = arg;
    enum status st;

    TRY(lock_state(p, t, err));
    TRY(protect_reads(p, err));
    if (!p->state.dirty) /* nothing has changed, so reads may move on and history be collected */
        TRY(seal(p, CLUSTER_MODE_STANDBY, err));
out:
    return st;
}

static enum status promote(void *arg, struct txn *t, struct err *err)
{
    struct publishing *p = arg;
    enum status st;

    TRY(lock_state(p, t, err));
    if (p->state.promotion == PROMOTION_DONE) /* an earlier try has committed */
        return ST_OK;
    if (p->state.promote_to != 0 && p->state.promote_to != p->state.applied)
        return err_set(err, ST_REJECT, SQLSTATE_OBJECT_IN_USE,
                       "another promotion was requested for a different time");
    p->state.promotion = PROMOTION_DONE;
    p->state.warning = p->warning;
    p->state.promoted_at = txn_id_of(t).start;
    TRY(open_for_writes(p, err));
out:
    return st;
}

static enum status publish(struct publishing p,
                           enum status (*body)(void *arg, struct txn *t, struct err *err),
                           struct err *err)
{
    enum status st;

    arena_init(&p.mem, 0);
    TRY(job_task_transact(p.c->task, body, &p, err));
    p.c->renewed_mono = mono_now();
    jobs_kick(p.c->r->o.jobs);
out:
    arena_fini(&p.mem);
    return st;
}

enum status publish_round(struct coordinator *c, struct err *err)
{
    return publish((struct publishing){.c = c}, complete_round, err);
}

enum status publish_renew(struct coordinator *c, struct err *err)
{
    if (c->view.state.applied == 0 ||
        (c->renewed_mono != 0 && mono_now() - c->renewed_mono < RENEW_S * (int64_t)NS_PER_S))
        return ST_OK;
    return publish((struct publishing){.c = c}, renew, err);
}

enum status publish_promotion(struct coordinator *c, const char *warning, struct err *err)
{
    return publish((struct publishing){.c = c, .warning = warning}, promote, err);
}
