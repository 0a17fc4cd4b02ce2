/*
 * Writes that go ahead of their commit: what a leader does for them.
 *
 * Their keys are locked as all others, and the log has them before the commit begins; so that is small, whatever it commits. Nobody reads them before, and so they
 * have no marks: the commit itself goes above all that was read in the group, and keeps readers waiting among its keys for as long as it takes to be applied.
 * A transaction that ends otherwise leaves them to the next tick, which drops them; so does one whose leader was lost.
 */
#include <stdlib.h>

#include "base/check.h"
#include "base/mutant.h"
#include "txn/cache/leader_leases.h"
#include "txn/range/leader_int.h"

enum {
    ORPHANS_MAX = 16, /* at a tick */
    /* No more goes ahead for so long, where a split has found some in its way; and then it does for so long. */
    QUIET_MS = 5000,
    OPEN_MS = 20000,
    OUTRUN_MS = 20, /* until the log is looked at again that a replica does not keep up with */
    SIMULATED = 20  /* ... a part of that in a world where all transactions are small */
};

static struct tablet *tablet_of(const struct leader *l)
{
    return group_tablet(l->o.group);
}

/* Of what a transaction holds in the group, also if a leader hands that on: begun anew it is another one, also for a replica that still knows the first. */
struct txn_id leader_ahead_id(const struct leader_ref *ref, uint32_t number)
{
    return (struct txn_id){.start = (tstamp)ref->hold, .counter = leader_stage_generation(number)};
}

static enum status given_up(struct err *err)
{
    return err_set(err, ST_ABORT, SQLSTATE_SERIALIZATION_FAILURE,
                   "could not serialize access: the transaction's write intents were aborted");
}

static size_t count_up_to(const struct leader_commit *c, struct bytes last)
{
    size_t n = 0;

    while (n < c->n_writes && bytes_cmp(c->writes[n].key, last) <= 0)
        n++;
    return n;
}

/* ST_NOTFOUND: the part is new. ST_OK: it is there, or on its way. */
static enum status look_locked(struct leader *l, struct leader_ref *ref, uint32_t number,
                               const struct leader_commit *c, struct leader_wait *w, size_t *out_n,
                               struct err *err)
{
    struct record_ahead ahead;
    struct buf last = {0};
    struct txn_id id;
    struct ltxn *x;
    bool open;
    enum status st;

    TRY(leader_find_locked(l, ref, &x, err));
    id = leader_ahead_id(ref, number);
    st = tablet_intents(tablet_of(l), id, &ahead, &open);
    if (st == ST_NOTFOUND || (open && ahead.last < number)) {
        st = ST_NOTFOUND;
        if (leader_find_part(l, id, number, RECORD_INTENTS) != NULL) {
            leader_park_event_locked(l, w, 0);
            st = ST_OK;
        }
        goto out;
    }
    if (!open || !tablet_intents_end(tablet_of(l), id, number, &last)) {
        st = given_up(err);
        goto out;
    }
    *out_n = count_up_to(c, buf_bytes(&last));
out:
    buf_fini(&last);
    return st;
}

enum status leader_propose_intents_locked(struct leader *l, const struct leader_ref *ref,
                                          struct ltxn *x, uint32_t number,
                                          const struct leader_commit *c, struct leader_wait *w,
                                          struct err *err)
{
    struct record rec = {.kind = RECORD_INTENTS,
                         .id = leader_ahead_id(ref, number),
                         .number = number,
                         .until = TSTAMP_MAX,
                         .writes = c->writes,
                         .n_writes = c->n_writes,
                         .compressed = c->compressed};
    struct lcommit *lc;
    enum status st;

    TRY(leader_check_writes_locked(l, c, w, err));
    if (leader_mono(l) < l->small_mono && x->ahead == 0) {
        leader_park_event_locked(l, w, l->small_mono);
        goto out;
    }
    if (group_outruns(l->o.group)) {
        leader_park_event_locked(l, w, leader_mono(l) + (int64_t)OUTRUN_MS * NS_PER_MS);
        goto out;
    }
    ASSERT(c->n_writes > 0);
    if (leader_batch_awaits_leases_locked(l, x, c, w))
        goto out;
    ASSERT(leader_find_part(l, rec.id, number, RECORD_INTENTS) == NULL); /* T20: logged once */
    lc = lcommit_new(l, RECORD_INTENTS, 0, 0);
    lc->part = number;
    lc->part_node.id = rec.id;
    buf_assign(&lc->spans, c->writes[0].key);
    st = lcommit_propose_locked(l, lc, &rec, 0, err);
    if (st != ST_OK) {
        lcommit_free(lc);
        goto out;
    }
    x->ahead = number;
    leader_park_event_locked(l, w, 0);
out:
    return st;
}

static enum status propose_locked(struct leader *l, struct leader_ref *ref, uint32_t number,
                                  struct leader_commit *c, struct leader_wait *w, struct err *err)
{
    struct ltxn *x;
    enum status st = leader_find_locked(l, ref, &x, err);

    if (st != ST_OK)
        return st;
    if (x->commit != NULL || x->owner.waiting != NULL)
        return err_set(
            err, ST_RETRY, SQLSTATE_SERIALIZATION_FAILURE,
            "could not serialize access: another operation of the transaction is in progress");
    return leader_propose_intents_locked(l, ref, x, number, c, w, err);
}

enum status leader_intents(struct leader *l, struct leader_ref *ref, uint32_t number,
                           struct leader_commit *c, struct leader_wait *w, size_t *out_n,
                           struct err *err)
{
    const struct tablet_range *range = leader_range(l);
    struct leader_commit here = *c;
    enum status st;

    leader_begin(w);
    here.n_writes = here.n_locked = 0;
    here.blind = false;
    while (here.n_writes < c->n_writes && range_holds(range, c->writes[here.n_writes].key))
        here.n_writes++;
    if (here.n_writes == 0)
        return leader_moved(l, w, err);
    leader_lock_mu(l);
    st = look_locked(l, ref, number, c, w, out_n, err);
    leader_unlock_mu(l);
    if (st != ST_NOTFOUND)
        return st;
    st = MUTATED(intents_without_locks) ? ST_OK : leader_take_locks(l, ref, &here, w, err);
    if (st != ST_OK || w->parked)
        return st;
    txn_preempt(l->o.hand);
    leader_lock_mu(l);
    st = look_locked(l, ref, number, c, w, out_n,
                     err); /* a copy of the message may have been faster */
    if (st == ST_NOTFOUND)
        st = propose_locked(l, ref, number, &here, w, err);
    leader_unlock_mu(l);
    return st;
}

/* The commit. */

struct gather {
    struct buf *out;
    size_t n, bytes;
    struct readmark_span *spans; /* NULL: only counts */
    uint8_t *at;
};

static void gather_span(void *arg, struct bytes first, struct bytes last)
{
    struct gather *g = arg;

    if (g->spans != NULL) {
        memcpy(g->at, first.ptr, first.len);
        memcpy(g->at + first.len, last.ptr, last.len);
        g->spans[g->n] = (struct readmark_span){bytes_of(g->at, first.len),
                                                bytes_of(g->at + first.len, last.len)};
        g->at += first.len + last.len;
    }
    g->n++;
    g->bytes += first.len + last.len;
}

static int by_first_key(const void *a, const void *b)
{
    const struct readmark_span *x = a, *y = b;

    return bytes_cmp(x->first, y->first);
}

/* Sorts the spans and merges those that overlap, as staged ones may (T33). Returns their number. */
static size_t unite_spans(struct readmark_span *spans, size_t n)
{
    size_t kept = 0;

    if (n > 1)
        qsort(spans, n, sizeof *spans, by_first_key);
    for (size_t i = 0; i < n; i++) {
        if (kept == 0 || bytes_cmp(spans[i].first, spans[kept - 1].last) > 0)
            spans[kept++] = spans[i];
        else if (bytes_cmp(spans[i].last, spans[kept - 1].last) > 0)
            spans[kept - 1].last = spans[i].last;
    }
    return kept;
}

/* Nothing is added to them any more: the transaction's gateway commits, or it is prepared. */
void lcommit_add_spans(struct lcommit *c, struct txn_id id)
{
    struct tablet *t = tablet_of(c->l);
    struct gather g = {0};
    size_t n;

    c->ahead = id;
    tablet_intents_spans(t, id, gather_span, &g);
    n = g.n * sizeof *g.spans;
    g = (struct gather){.spans =
                            (struct readmark_span *)(void *)buf_extend(&c->spans, n + g.bytes)};
    g.at = c->spans.ptr + n;
    tablet_intents_spans(t, id, gather_span, &g);
    ASSERT(g.n * sizeof *g.spans <= n); /* no intent was added between the two passes */
    c->mark.spans = g.spans;
    c->mark.n_spans = MUTATED(staged_spans_unsorted) ? g.n : unite_spans(g.spans, g.n);
}

/* Who has them, and who only comes under the same name, is told by the transaction as this leader knows it: its locks have been here all the while. */
enum status leader_check_ahead_locked(struct leader *l, const struct leader_ref *ref,
                                      const struct ltxn *x, struct leader_commit *c,
                                      struct err *err)
{
    struct record_ahead got;
    bool open;

    if (c->ahead.count == 0)
        return ST_OK;
    c->ahead.id = leader_ahead_id(ref, c->ahead.last);
    if (x->ahead != c->ahead.last ||
        tablet_intents(tablet_of(l), c->ahead.id, &got, &open) != ST_OK || !open ||
        got.last != c->ahead.last || got.count != c->ahead.count)
        return given_up(err);
    return ST_OK;
}

/* The end of those that come to nothing. */

struct owner {
    struct txn_id id;
    bool found;
};

static void compare_hold(void *arg, struct idnode *n)
{
    const struct ltxn *x = KEYTREE_OWNER(n, struct ltxn, node);
    struct owner *o = arg;

    o->found |=
        x->hold == (uint64_t)o->id.start && leader_stage_generation(x->ahead) == o->id.counter;
}

/* Its transaction is still here, or something that names it is on its way. */
static bool is_wanted(struct leader *l, struct txn_id id)
{
    struct owner o = {.id = id};

    for (const struct lcommit *c = l->commits; c != NULL; c = c->next)
        if (!c->ended && (txn_id_eq(c->ahead, id) ||
                          (c->kind == RECORD_INTENTS && txn_id_eq(c->part_node.id, id))))
            return true;
    idmap_each(&l->txns, compare_hold, &o);
    return o.found;
}

void leader_drop_orphans_locked(struct leader *l)
{
    struct txn_id ids[ORPHANS_MAX];
    size_t n;

    if (atomic_load(&l->term) == 0)
        return;
    n = tablet_open_intents(tablet_of(l), ORPHANS_MAX, ids);
    for (size_t i = 0; i < n; i++) {
        struct record rec = {.kind = RECORD_FORGO, .id = ids[i], .until = TSTAMP_MAX};
        struct lcommit *c;
        struct err err;

        if (is_wanted(l, ids[i]))
            continue;
        c = lcommit_new(l, RECORD_FORGO, 0, 0);
        c->ahead = ids[i];
        if (lcommit_propose_locked(l, c, &rec, 0, &err) != ST_OK)
            lcommit_free(c); /* at the next tick */
    }
}

bool leader_has_ahead_locked(struct leader *l)
{
    int64_t unit = l->o.hand != NULL ? NS_PER_MS / SIMULATED : NS_PER_MS, mono = leader_mono(l);
    bool has = tablet_has_intents(tablet_of(l));

    if (has && mono >= l->small_mono + OPEN_MS * unit)
        l->small_mono = mono + QUIET_MS * unit;
    return has;
}
