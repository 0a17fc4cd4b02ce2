#include "txn/gateway/ordered_fan_out.h"

#include <stdlib.h>

#include "base/check.h"
#include "base/mutant.h"
#include "txn/gateway/txn_fan_out.h"
#include "txn/gateway/unlock.h"

enum { DOUBLINGS_MAX = 16 };

struct ordered {
    struct txn *t;
    const struct ordered_work *work;
    struct buf *end;
    tstamp asked;
    struct arena mem; /* of the visits' keys */
    struct visits visits;
};

bool txn_may_fan_out_in_order(const struct txn *t, int mode)
{
    return t->n_calls >= t->fan_out_from && (mode == 0 || txn_may_unlock(t));
}

/* A refused fan-out has wasted its work. But the locks may be those of one commit that is about to
 * release them all, so the transaction tries again after ever more requests. */
void txn_note_refusal(struct txn *t)
{
    if (t->n_refusals > 0)
        t->fan_out_from = t->n_calls + ((uint64_t)2 << t->n_refusals);
    t->n_refusals += t->n_refusals < DOUBLINGS_MAX;
}

static void end_at(struct ordered *o, struct bytes key)
{
    if (key_before_end(key, buf_bytes(o->end)))
        buf_assign(o->end, key);
}

static bool narrow(void *arg, struct key_span *io_keys)
{
    const struct ordered *o = arg;

    return (o->work->narrow == NULL || o->work->narrow(o->work->arg, io_keys)) &&
           key_before_end(io_keys->start, buf_bytes(o->end));
}

static bool prepare(void *arg, struct key_span keys, struct async_op *a)
{
    struct ordered *o = arg;

    if (!o->work->prepare(o->work->arg, keys, a)) {
        end_at(o, keys.start);
        return false;
    }
    if (o->visits.savepoint != 0)
        a->op.rq.ref.terms.savepoint = o->visits.savepoint;
    if (o->work->mode != 0)
        txn_prepare_no_wait(o->t, &a->op);
    else
        txn_limit_past_read(o->t, &a->op);
    return true;
}

static enum status take(void *arg, const struct op *op, struct key_span *io_covered,
                        struct err *err)
{
    struct ordered *o = arg;

    (void)err; /* the session's own request meets the error, if it lasts */
    *ARRAY_PUSH(&o->visits) = (struct visit){op->rq.group, arena_copy(&o->mem, io_covered->start)};
    if (txn_take_answer(o->t, op, o->asked))
        o->work->take(o->work->arg, op, io_covered);
    else
        end_at(o, io_covered->start);
    return ST_OK;
}

bool visits_release_after(struct txn *t, const struct visits *v, struct bytes key)
{
    group_id *kept = xcalloc(v->n + 1, sizeof *kept);
    size_t n_kept = 0;

    for (size_t i = 0; i < v->n; i++)
        if (bytes_cmp(v->items[i].start, key) <= 0 && !MUTATED(answered_locks_released))
            kept[n_kept++] = v->items[i].group;
    if (n_kept < v->n && v->savepoint != 0)
        (void)txn_unlock_from(t, v->savepoint, kept, n_kept); /* T2 resolves what stays */
    free(kept);
    return n_kept < v->n;
}

enum status ordered_fan_out(struct txn *t, struct key_span keys, const struct ordered_work *work,
                            struct buf *out_end, struct err *err)
{
    const struct txn_patience how = {t->deadline_mono_ns, t->cancel};
    struct ordered o = {.t = t, .work = work, .end = out_end, .asked = tt_now(t->s->o.tt).earliest};
    const struct fan_out_work each = {
        .arg = &o, .narrow = narrow, .prepare = prepare, .take = take, .takes_all = true};
    enum status st;

    ASSERT(out_end->len == 0 && keys.start.len > 0);
    arena_init(&o.mem, 0);
    if (work->mode != 0 && txn_may_unlock(t))
        o.visits.savepoint = ++t->n_savepoints;
    st = fan_out_run(t->s, keys, &each, &how, err);
    if (t->lost_locks)
        st = txn_fail_lost_locks(t, err);
    if (st == ST_OK && out_end->len > 0 && !MUTATED(spans_beyond_refusal_kept) &&
        visits_release_after(t, &o.visits, buf_bytes(out_end)))
        txn_note_refusal(t);
    ARRAY_FINI(&o.visits);
    arena_fini(&o.mem);
    return st;
}
