#include "txn/commit/txn_name.h"

#include "base/check.h"
#include "base/mutant.h"
#include "txn/gateway/row_locks.h"

/* An id that the gateway made itself is renewed if it is older. */
#define ID_FRESH_NS (TXN_NAME_S * (int64_t)NS_PER_S)
/* An abort record of an id is surely retained until the id is this old. */
#define RETAINED_NS ((TABLET_OUTCOME_RETENTION_S - TABLET_OUTCOME_SLACK_S) * (int64_t)NS_PER_S)

/* Tells whether a leader holds locks of the transaction: in that group, or in any if it is 0. */
static bool is_known_to_leader(const struct txn *t, group_id group)
{
    for (const struct txn_part *p = &t->part; p != NULL; p = p->more)
        if (p->at != 0 && p->term != 0 && (group == 0 || p->group == group))
            return true;
    return false;
}

struct txn_id txn_id_of(const struct txn *t)
{
    return t->id;
}

struct txn_id txn_lock_id_of(const struct txn *t)
{
    return t->ref.id;
}

enum status txn_name(struct txn *t, struct txn_id *out, struct err *err)
{
    bool is_new = !t->named;
    enum status st;
    tstamp now;

    TRY(txn_usable(t, err));
    TRY(space_now(t->s, &now, err));
    if (!t->own_id && now - t->id.start > ID_FRESH_NS) {
        t->id = t->ref.id;
        t->id.start += (now - t->id.start) / NS_PER_S * NS_PER_S;
        is_new = true;
    }
    if (is_new)
        t->name_guarded =
            leader_is_name_of(t->id, t->ref.id) && txn_may_pipeline(t) && is_known_to_leader(t, 0);
    t->ref.name_start = !t->name_guarded && !t->own_id && leader_is_name_of(t->id, t->ref.id) &&
                                txn_has_lock_terms(t)
                            ? t->id.start
                            : 0;
    t->named = true;
    *out = t->id;
out:
    return st;
}

void txn_note_name_checked(struct txn *t, const struct op *op)
{
    struct tt_interval now = tt_now(t->s->o.tt);

    if (op->rq.ref.name_start != t->id.start || !request_is_bound(&op->rq) ||
        request_kind_has(op->rq.kind, KIND_WRITES) || tt_is_void(now) ||
        MUTATED(early_id_unguarded))
        return;
    t->name_guarded |= now.latest - t->id.start < RETAINED_NS || MUTATED(forgotten_id_guarded);
    t->ref.name_start = 0;
}

bool txn_must_keep_id(const struct txn *t)
{
    return t->named && !t->own_id && t->n_retries_left > 0 && t->n_ahead == 0 &&
           txn_has_lock_terms(t) && !MUTATED(split_aborts_known_id);
}

void txn_refresh_id(struct txn *t, tstamp now)
{
    if (!t->own_id && !t->named && now - t->id.start > ID_FRESH_NS)
        t->id = space_new_id(t->s, now);
}

enum status txn_guard_name(struct txn *t, struct bytes key, struct err *err)
{
    struct arena mem;
    struct op op;
    tstamp now;
    enum status st;

    if (!t->named || t->name_guarded || !leader_is_name_of(t->id, t->ref.id))
        return ST_OK;
    st = space_now(t->s, &now, err);
    if (st != ST_OK || now - t->id.start >= RETAINED_NS)
        return st;
    arena_init(&mem, 0);
    op_init(&op, t->s, REQUEST_OUTCOME, &mem);
    op_limit(&op,
             &(struct txn_patience){.deadline_mono_ns = t->deadline_mono_ns, .cancel = t->cancel});
    op.rq.commit.id = t->id;
    op.rq.start = key;
    op.rq.look = true;
    /* Whatever else the answer is, the commit finds out by itself. */
    if (op_run(&op, NULL) == ST_NOTFOUND && is_known_to_leader(t, op.rq.group)) {
        TRY(space_now(t->s, &now, err));
        t->name_guarded = op.rq.group != 0 && now - t->id.start < RETAINED_NS;
    }
out:
    op_fini(&op);
    arena_fini(&mem);
    return st;
}
