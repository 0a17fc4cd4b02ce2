#include <stdlib.h>

#include "base/check.h"
#include "base/clock.h"
#include "base/mutant.h"
#include "base/reason.h"
#include "txn/cache/leader_leases.h"
#include "txn/range/leader_int.h"
#include "txn/range/leader_rows.h"

enum { LOCKS_PER_SECTION = 256 }; /* acquired without letting go of the mutex */

/* Commands. */

struct lcommit *lcommit_new(struct leader *l, enum record_kind kind, size_t n_keys,
                            size_t key_bytes)
{
    struct lcommit *c = xmalloc(sizeof *c + n_keys * sizeof c->keys[0] + key_bytes);

    memset(c, 0, sizeof *c);
    c->l = l;
    c->kind = kind;
    c->mark.keys = c->keys;
    c->mark.n = n_keys;
    return c;
}

void lcommit_free(struct lcommit *c)
{
    buf_fini(&c->body);
    buf_fini(&c->spans);
    free(c);
}

void lcommit_enlist_locked(struct leader *l, struct lcommit *c)
{
    c->prev = NULL;
    c->next = l->commits;
    if (c->next != NULL)
        c->next->prev = c;
    l->commits = c;
    if (c->has_id)
        idmap_put(&l->flight, &c->node);
    if (lcommit_is_part(c))
        idmap_put(&l->parts, &c->part_node);
}

void lcommit_unlist_locked(struct leader *l, struct lcommit *c)
{
    if (c->prev != NULL)
        c->prev->next = c->next;
    else
        l->commits = c->next;
    if (c->next != NULL)
        c->next->prev = c->prev;
}

/* Gives back what the command kept from others: pending marks, its transaction's locks, its timestamp. */
void lcommit_end_locked(struct leader *l, struct lcommit *c)
{
    struct ltxn *x = c->txn;

    if (c->ended)
        return;
    c->ended = true;
    readmark_write_end(l->marks, &c->mark);
    if (c->state == LCOMMIT_CHOSEN && c->applied && c->mark.n > 0)
        leader_wake_row_waiters_locked(l, c);
    tsalloc_settle(&l->ts, c->cmd.ts);
    if (c->has_id)
        idmap_remove(&l->flight, &c->node);
    if (lcommit_is_part(c))
        idmap_remove(&l->parts, &c->part_node);
    if (x != NULL) {
        ASSERT(x->commit == c);
        x->commit = NULL;
        c->txn = NULL;
        if (c->state == LCOMMIT_CHOSEN)
            leader_end_locked(l, x);
        else
            leader_drop_locked(l, x); /* its gateway may send the same commit again */
    } else if (c->has_id && c->state == LCOMMIT_CHOSEN &&
               (c->kind != RECORD_PREPARE || c->decided != 0 || /* T32: an abort may be retried */
                MUTATED(aborted_participant_ends_transaction))) {
        leader_note_ended_locked(l, c->node.id);
    }
}

/* The term is over: nothing read under it will be answered any more, so nothing need be kept pending. */
void lcommit_lost_locked(struct leader *l)
{
    for (struct lcommit *c = l->commits, *next; c != NULL; c = next) {
        next = c->next;
        lcommit_end_locked(l, c);
        /* It has had its last callback. */
        if (c->state == LCOMMIT_UNKNOWN ||
            (c->kind == RECORD_PREPARE && c->applied && !c->settling)) {
            lcommit_unlist_locked(l, c);
            lcommit_free(c);
        }
    }
}

void lcommit_forsaken(struct leader *l)
{
    while (l->commits != NULL) {
        struct lcommit *c = l->commits;
        struct err err;

        l->commits = c->next;
        if (c->state == LCOMMIT_PROPOSED && c->done != NULL) {
            (void)err_set(&err, ST_UNKNOWN, SQLSTATE_STATEMENT_COMPLETION_UNKNOWN,
                          "the node stopped while the commit was in progress");
            c->done(c->done_arg, ST_UNKNOWN, c->cmd.ts, &err);
        }
        lcommit_free(c);
    }
}

static struct lcommit *lcommit_of(struct command *cmd)
{
    return (struct lcommit *)cmd;
}

static enum status lost_error(const struct lcommit *c, enum status st, struct err *err)
{
    if (st == ST_UNKNOWN)
        return err_set(err, ST_UNKNOWN, SQLSTATE_STATEMENT_COMPLETION_UNKNOWN,
                       "the leader was lost while the commit was in progress");
    if (c->blind)
        return err_set(err, ST_RETRY, SQLSTATE_CANNOT_CONNECT_NOW,
                       "the leader was lost before the commit was replicated");
    return err_set(
        err, ST_ABORT, SQLSTATE_SERIALIZATION_FAILURE,
        "could not serialize access: the leader that held the transaction's locks was lost");
}

/* Surely not chosen, or nobody knows. */
static void on_lost_command(struct lcommit *c, enum status st)
{
    struct leader *l = c->l;
    void (*done)(void *arg, enum status st, tstamp s, const struct err *err) = c->done;
    void *arg = c->done_arg;
    tstamp s = c->cmd.ts;
    struct err err;

    st = lost_error(c, st, &err);
    leader_lock_mu(l);
    if (!c->ended && (l->lost == 0 || s < l->lost))
        l->lost = s;
    if (st == ST_UNKNOWN) {
        /* Perhaps chosen: its keys stay pending until `lost`, so that no read of this term misses it. */
        c->state = LCOMMIT_UNKNOWN;
    } else {
        if (c->schema)
            leader_schema_dropped_locked(l, c->txn != NULL ? c->txn->node.id : c->node.id);
        lcommit_end_locked(l, c);
        lcommit_unlist_locked(l, c);
    }
    leader_wake_events_locked(l);
    leader_unlock_mu(l);
    if (st != ST_UNKNOWN)
        lcommit_free(c);
    if (done != NULL)
        done(arg, st, s, &err);
}

static void settle_later(struct lcommit *c)
{
    struct leader *l = c->l;

    if (c->settling)
        return;
    c->settling = true;
    c->next_settling = NULL;
    *l->settling_tail = c;
    l->settling_tail = &c->next_settling;
}

/* On the group's worker. */
static void on_done(struct command *cmd, enum status st)
{
    struct lcommit *c = lcommit_of(cmd);

    if (st != ST_OK)
        on_lost_command(c, st);
    else
        settle_later(c);
}

/* On the group's worker, after on_done(ST_OK). */
static void on_applied(struct command *cmd)
{
    struct lcommit *c = lcommit_of(cmd);

    if (c->urges)
        group_urge(c->l->o.group);
    c->applied = true;
    settle_later(c);
}

static void settle_locked(struct leader *l, struct lcommit *c)
{
    if (c->state == LCOMMIT_PROPOSED) {
        c->state = LCOMMIT_CHOSEN;
        ASSERT(c->ended || l->lost == 0 || c->cmd.ts < l->lost); /* T11 */
        if (!c->ended && c->cmd.ts > l->agreed)
            l->agreed = c->cmd.ts;
    }
    if (!c->applied)
        return;
    if (!c->ended)
        leader_schema_applied_locked(l, c);
    if (c->kind == RECORD_CLOSE && !c->ended)
        l->closing = 0;
    if (c->kind == RECORD_PREPARE && !c->ended)
        return; /* until its end is known */
    if (c->kind == RECORD_DECIDE && !c->ended)
        leader_part_applied_locked(l, c);
    if (record_changes_range((uint8_t)c->kind) && !c->ended)
        leader_range_applied_locked(l, c->kind);
    lcommit_end_locked(l, c);
    lcommit_unlist_locked(l, c);
}

/* Wakes whoever waits for it: after the mutex, which the woken wants. */
static void answer(struct lcommit *c)
{
    void (*done)(void *arg, enum status st, tstamp s, const struct err *err) = c->done;

    struct leader_fate fate = {.state = XACT_PREPARED, .ts = c->cmd.ts, .until = c->until};

    c->done = NULL;
    if (done != NULL && c->proof != NULL) {
        c->proof->slot = c->cmd.slot;
        c->proof->passed = c->cmd.passed;
    }
    if (done != NULL && c->commit_wait_ns != NULL)
        *c->commit_wait_ns = c->cmd.commit_wait_ns;
    if (done != NULL && c->kind == RECORD_PREPARE)
        c->prepared(c->done_arg, &fate);
    else if (done != NULL)
        done(c->done_arg, ST_OK, c->cmd.ts, NULL);
    if (c->applied && c->ended)
        lcommit_free(c);
}

void lcommit_settle(struct leader *l)
{
    struct lcommit *first = l->settling;

    l->settling = NULL;
    l->settling_tail = &l->settling;
    leader_lock_mu(l);
    for (struct lcommit *c = first; c != NULL; c = c->next_settling)
        settle_locked(l, c);
    leader_wake_events_locked(l);
    leader_unlock_mu(l);
    for (struct lcommit *c = first, *next; c != NULL; c = next) {
        next = c->next_settling;
        c->settling = false;
        answer(c);
    }
}

enum status lcommit_propose_locked(struct leader *l, struct lcommit *c, struct record *rec,
                                   tstamp at_least, struct err *err)
{
    uint64_t term = atomic_load(&l->term);
    struct tt_interval now = tt_now(l->o.tt);
    struct tsalloc_ask ask = {.latest = now.latest, .at_least = at_least};
    enum status st = ST_OK;

    if (tt_is_void(now))
        return err_set(err, ST_RETRY, SQLSTATE_CANNOT_CONNECT_NOW,
                       "the leader's clock error is unbounded");
    if (atomic_load(&l->yields))
        return err_set(err, ST_RETRY, SQLSTATE_CANNOT_CONNECT_NOW,
                       "a leadership transfer is in progress");
    if ((l->freezing || tablet_range(group_tablet(l->o.group))->frozen != 0) &&
        rec->kind != RECORD_THAW && !MUTATED(frozen_tablet_answers))
        return err_set(err, ST_RETRY, SQLSTATE_CANNOT_CONNECT_NOW,
                       "the tablet is being merged with an adjacent tablet");
    ask.lease_end = group_lease_end(l->o.group, term);
    ask.above = readmark_write_floor(l->marks, &c->mark); /* T5: after the keys were entered */
    ask.above = MUTATED(mark_read_before_pending) ? c->cmd.ts : ask.above;
    if (!tsalloc_take(&l->ts, &ask, &rec->ts))
        return err_set(err, ST_RETRY, SQLSTATE_CANNOT_CONNECT_NOW,
                       "the leader's lease does not cover the commit timestamp");
    if (rec->ts >= rec->until) {
        st = leader_say_late(err);
        goto out;
    }
    buf_reset(&c->body);
    record_encode(&c->body, rec);
    c->cmd.body = buf_bytes(&c->body);
    c->cmd.ts = rec->ts;
    c->cmd.term = term;
    c->cmd.upkeep = (c->kind != RECORD_COMMIT && c->kind != RECORD_PREPARE &&
                     c->kind != RECORD_INTENTS && c->body.len <= HANDED_BYTES_MAX) ||
                    c->frees;
    c->cmd.done = on_done;
    c->cmd.applied = on_applied;
    if (c->mark.n + c->mark.n_spans > 0)
        readmark_write_set(l->marks, &c->mark, rec->ts);
    st = group_propose(l->o.group, &c->cmd, err);
out:
    if (st != ST_OK)
        tsalloc_settle(&l->ts, rec->ts);
    else
        lcommit_enlist_locked(l, c);
    if (st == ST_OK && c->proof != NULL) {
        leader_note_choice(l, c->proof, now, ask.lease_end, rec->until);
        c->proof->ts = rec->ts;
    }
    return st;
}

/* Commits. */

enum status leader_say_split(struct err *err)
{
    return err_abort_for(err, REASON_BOUNDARY_CHANGED, "a tablet was split during the transaction");
}

/* Tells whether an earlier outcome of the id may have been forgotten. A commit that is not blind
 * needs its locks, which an earlier commit would have released (T34). */
static bool is_too_old(const struct leader *l, const struct leader_commit *c)
{
    return c->id.start < tablet_outcome_floor(group_tablet(l->o.group)) &&
           (!c->guarded || c->blind);
}

/* Has this id been here before? ST_NOTFOUND: not as far as is known. */
static enum status met_before(struct leader *l, const struct leader_ref *ref,
                              struct leader_commit *c, struct leader_wait *w, tstamp *out_s,
                              struct err *err)
{
    enum status st;
    struct tablet *tablet = group_tablet(l->o.group);

    if (c->fresh)
        return ST_NOTFOUND;
    leader_lock_mu(l);
    st = leader_leading_locked(l, err);
    if (st == ST_OK && idmap_get(&l->flight, c->id) == NULL)
        st = tablet_outcome(tablet, c->id, out_s);
    leader_unlock_mu(l);
    if (st == ST_NOTFOUND && is_too_old(l, c))
        return err_set(err, ST_REJECT, SQLSTATE_STATEMENT_COMPLETION_UNKNOWN,
                       "the transaction is older than the retained commit records");
    return st == ST_OK ? leader_outcome(l, ref, c->id, w, out_s, err) : st;
}

static enum status find_locked(struct leader *l, struct leader_ref *ref, bool blind,
                               struct ltxn **out, struct err *err)
{
    uint64_t last_hold = l->last_hold;
    enum status st;
    struct idnode *n;

    st = leader_find_locked(l, ref, out, err);
    if (st == ST_OK && l->last_hold != last_hold) /* it is new here */
        (*out)->blind = blind;
    if (st != ST_ABORT || !blind || err_is_abort(err, REASON_LOCKS_CARRIED))
        return st;
    if (l->has_catalog && ref->schema_from >= 0 && ref->schema_from != l->schema.from &&
        l->term != 0)
        return st; /* what it writes may be of no use any more */
    /* Nothing was read: what went wrong is no reason to give up. The wounded rest goes, a new one will come. */
    n = idmap_get(&l->txns, ref->id);
    if (n != NULL && KEYTREE_OWNER(n, struct ltxn, node)->commit == NULL)
        leader_drop_locked(l, KEYTREE_OWNER(n, struct ltxn, node));
    ref->term = 0;
    return ST_RETRY;
}

/* The keys' exclusive locks, in sections so that a large commit does not hold up all others. */
enum status leader_take_locks(struct leader *l, struct leader_ref *ref, struct leader_commit *c,
                              struct leader_wait *w, struct err *err)
{
    enum status st = ST_OK;
    struct ltxn *x;

    do {
        leader_lock_mu(l);
        st = find_locked(l, ref, c->blind, &x, err);
        if (st == ST_OK && x->owner.state == LOCK_OWNER_PROTECTED && x->commit == NULL) {
            if (!(c->schema && l->has_catalog) &&
                c->n_writes > 0) /* it was asked for its vote as if it only read here */
                st = leader_say_split(err);
            c->n_locked = c->n_writes; /* a schema change, frozen meanwhile, has all its locks */
        }
        for (int i = 0;
             st == ST_OK && !w->parked && c->n_locked < c->n_writes && i < LOCKS_PER_SECTION; i++) {
            st = leader_acquire_locked(l, x, c->writes[c->n_locked].key, bytes_of(NULL, 0),
                                       LOCK_EXCLUSIVE, w, err);
            if (st == ST_OK && !w->parked)
                c->n_locked++;
        }
        leader_unlock_mu(l);
    } while (st == ST_OK && !w->parked && c->n_locked < c->n_writes);
    return st;
}

/* Is all chosen that the transaction has read? Otherwise it waits. */
enum status leader_chosen_locked(struct leader *l, const struct leader_ref *ref,
                                 struct leader_wait *w, struct err *err)
{
    /* A term that has ended, and lost none of its commands: all are chosen, and have passed. */
    if (ref->rests == 0 || (ref->term != atomic_load(&l->term) && ref->term > l->lost_term))
        return ST_OK;
    if (ref->term != atomic_load(&l->term) || (l->lost != 0 && ref->rests >= l->lost))
        return err_set(err, ST_ABORT, SQLSTATE_SERIALIZATION_FAILURE,
                       "could not serialize access: the leader was lost before the transaction's "
                       "reads were confirmed");
    if (ref->rests > l->agreed)
        leader_park_event_locked(l, w, 0);
    return ST_OK;
}

enum status leader_chosen(struct leader *l, const struct leader_ref *ref, struct leader_wait *w,
                          struct err *err)
{
    enum status st;

    leader_begin(w);
    leader_lock_mu(l);
    st = leader_chosen_locked(l, ref, w, err);
    leader_unlock_mu(l);
    return st;
}

/* No writes: it is enough that every lock is held at one moment within the lease, and that what was read stays. */
static enum status prove(struct leader *l, struct leader_ref *ref, struct leader_wait *w,
                         struct err *err)
{
    struct tt_interval now = tt_now(l->o.tt);
    struct ltxn *x;
    enum status st;

    leader_lock_mu(l);
    TRY(leader_find_locked(l, ref, &x, err));
    if (tt_is_void(now) || now.latest > group_lease_end(l->o.group, ref->term)) {
        st = err_set(err, ST_RETRY, SQLSTATE_CANNOT_CONNECT_NOW, "the leader's lease has expired");
        goto out;
    }
    TRY(leader_chosen_locked(l, ref, w, err));
    if (x->commit == NULL && !w->parked)
        leader_end_locked(l, x);
out:
    leader_unlock_mu(l);
    return st;
}

struct lcommit *lcommit_of_writes(struct leader *l, enum record_kind kind,
                                  const struct record_write *writes, size_t n)
{
    size_t bytes = 0;
    struct lcommit *lc;
    uint8_t *at;

    for (size_t i = 0; i < n; i++)
        bytes += writes[i].key.len;
    lc = lcommit_new(l, kind, n, bytes);
    at = (uint8_t *)&lc->keys[n];
    for (size_t i = 0; i < n; i++) {
        struct bytes key = writes[i].key;

        memcpy(at, key.ptr, key.len);
        lc->keys[i].node.key = bytes_of(at, key.len);
        at += key.len;
    }
    return lc;
}

static struct lcommit *commit_new(struct leader *l, const struct leader_commit *c, bool blind)
{
    struct lcommit *lc = lcommit_of_writes(l, RECORD_COMMIT, c->writes, c->n_writes);

    lc->blind = blind;
    lc->schema = c->schema;
    lc->frees = c->frees;
    lc->has_id = true;
    lc->node.id = c->id;
    lc->done = c->done;
    lc->done_arg = c->done_arg;
    lc->proof = c->proof;
    lc->commit_wait_ns = c->commit_wait_ns;
    return lc;
}

/* Somebody may have asked for the id and been told that it will never be committed, or it has been. */
static enum status still_open_locked(struct leader *l, const struct leader_commit *c,
                                     struct err *err)
{
    struct tablet *tablet = group_tablet(l->o.group);
    bool is_known;
    tstamp s;

    if (MUTATED(commit_without_outcome))
        return ST_OK;
    if (idmap_get(&l->flight, c->id) != NULL)
        return err_set(err, ST_RETRY, SQLSTATE_SERIALIZATION_FAILURE,
                       "could not serialize access: a commit or abort of the transaction is "
                       "already in progress");
    is_known = tablet_outcome(tablet, c->id, &s) == ST_OK;
    if (is_known && s != 0)
        return err_set(err, ST_UNKNOWN, SQLSTATE_STATEMENT_COMPLETION_UNKNOWN,
                       "a transaction with the same id has already committed");
    if (is_known)
        return err_abort_for(err, REASON_ATTEMPT_ABORTED, "the transaction was aborted");
    if (is_too_old(l, c))
        return err_set(err, ST_ABORT, SQLSTATE_SERIALIZATION_FAILURE,
                       "could not serialize access: the transaction's id was requested more than "
                       "%d s before its commit",
                       TABLET_OUTCOME_RETENTION_S);
    return ST_OK;
}

/* The version that it was planned under is compared under the same lock, so its lease reaches to the cap. */
static tstamp until_of(const struct leader *l, const struct leader_ref *ref,
                       const struct leader_commit *c)
{
    tstamp until = l->has_catalog && ref->schema_from >= 0 && l->schema.cap > c->until
                       ? l->schema.cap
                       : c->until;

    return c->firm_until != 0 && c->firm_until < until && !MUTATED(bounds_not_compared)
               ? c->firm_until
               : until;
}

/* T50: only a prefix of a term's records is chosen, so the commit cannot outlive the earlier one. */
static enum status check_order_locked(const struct leader *l, struct commit_position after,
                                      struct err *err)
{
    if (after.term == 0 || MUTATED(overlap_across_tablets) ||
        (after.group == group_number(l->o.group) && after.term == atomic_load(&l->term) &&
         l->lost == 0))
        return ST_OK;
    return err_set(err, ST_ABORT, SQLSTATE_SERIALIZATION_FAILURE,
                   "could not serialize access: the leader of the preceding commit has changed");
}

static enum status propose_locked(struct leader *l, struct leader_ref *ref, struct leader_commit *c,
                                  struct lcommit *lc, tstamp at_least, struct leader_wait *w,
                                  struct err *err)
{
    struct record rec = {.kind = RECORD_COMMIT,
                         .id = c->id,
                         .until = until_of(l, ref, c),
                         .flags = c->schema ? RECORD_SCHEMA : 0,
                         .writes = c->writes,
                         .n_writes = c->n_writes};
    struct ltxn *x;
    enum status st;

    TRY(find_locked(l, ref, c->blind, &x, err));
    if (x->commit != NULL || x->owner.waiting != NULL) {
        st = err_set(
            err, ST_RETRY, SQLSTATE_SERIALIZATION_FAILURE,
            "could not serialize access: another operation of the transaction is in progress");
        goto out;
    }
    st = still_open_locked(l, c, err);
    if (st == ST_OK)
        st = check_order_locked(l, c->after, err);
    if (st != ST_OK && c->blind) /* nobody would give up locks that a repeated message has taken */
        leader_drop_locked(l, x);
    TRY(st);
    TRY(leader_check_writes_locked(l, c, w, err));
    TRY(leader_check_ahead_locked(l, ref, x, c, err));
    rec.ahead = c->ahead;
    if (leader_schema_undecided_locked(l, ref, c)) {
        leader_park_event_locked(l, w, 0);
        goto out;
    }
    if (leader_awaits_leases_locked(l, x, lc, w))
        goto out;
    TRY(lcommit_propose_locked(l, lc, &rec, at_least, err));
    metric_add(l->m_commits, 1);
    c->proposed = (struct commit_position){group_number(l->o.group), lc->cmd.term, rec.ts};
    ASSERT(c->after.group != c->proposed.group || c->after.ts < rec.ts); /* T4 */
    if (!c->schema && c->ahead.count == 0 && lc->cmd.body.len <= HANDED_BYTES_MAX) {
        leader_drop_locked(l, x); /* T11 */
        goto out;
    }
    if (x->owner.state == LOCK_OWNER_ACTIVE && !MUTATED(wounded_on_its_way))
        lock_protect(&x->owner); /* T2: from here on it is never wounded */
    x->commit = lc;
    lc->txn = x;
    if (c->schema)
        l->schema.change = CHANGE_PROPOSED;
out:
    return st;
}

static enum status leader_commit_writes(struct leader *l, struct leader_ref *ref,
                                        struct leader_commit *c, struct leader_wait *w,
                                        struct err *err)
{
    struct lcommit *lc;
    tstamp at_least = 0;
    enum status st;

    if (c->schema) {
        st = leader_schema_freeze(l, ref, c->scope, w, &at_least, err);
        if (st != ST_OK || w->parked)
            return st;
    }
    leader_note_clock(l, c->proof);
    lc = commit_new(l, c, c->blind);
    if (c->ahead.count != 0)
        lcommit_add_spans(lc, leader_ahead_id(ref, c->ahead.last));
    if (MUTATED(mark_read_before_pending)) {
        lc->cmd.ts = readmark_write_floor(l->marks, &lc->mark);
        txn_preempt(l->o.hand);
    }
    readmark_write_begin(l->marks, &lc->mark);
    txn_preempt(l->o.hand);
    leader_lock_mu(l);
    st = propose_locked(l, ref, c, lc, at_least, w, err);
    if (st != ST_OK || w->parked)
        readmark_write_end(l->marks, &lc->mark);
    leader_unlock_mu(l);
    if (st != ST_OK || w->parked)
        lcommit_free(lc);
    return st;
}

/* met_before(), and the answer of then. ST_NOTFOUND: it is new; anything else, or that it is parked, is for the caller's caller. */
static enum status answer_again(struct leader *l, const struct leader_ref *ref,
                                struct leader_commit *c, struct leader_wait *w, struct err *err)
{
    tstamp s = 0;
    enum status st = met_before(l, ref, c, w, &s, err);

    if (w->parked)
        return ST_OK;
    if (st == ST_OK)
        c->done(c->done_arg, ST_OK, s, NULL);
    return st;
}

enum status leader_commit(struct leader *l, struct leader_ref *ref, struct leader_commit *c,
                          struct leader_wait *w, struct err *err)
{
    struct err why;
    tstamp s;
    enum status st;

    leader_begin(w);
    st = answer_again(l, ref, c, w, err);
    if (st != ST_NOTFOUND)
        return st;
    st = leader_take_locks(l, ref, c, w, &why);
    if (st == ST_ABORT) { /* perhaps an earlier copy of the message was through since we looked */
        st = answer_again(l, ref, c, w, err);
        if (st != ST_NOTFOUND)
            return st;
        st = ST_ABORT;
    }
    if (st == ST_OK && !w->parked && (c->n_writes > 0 || c->ahead.count != 0 || c->schema)) {
        txn_preempt(l->o.hand);
        st = leader_commit_writes(l, ref, c, w, &why);
        if (st == ST_OK)
            return ST_OK;
    }
    if (st == ST_RETRY && w->moved &&
        (c->n_writes == 0 || range_holds(leader_range(l), c->writes[0].key))) {
        if (ref->keeps_id) { /* T7: its gateway asks for the outcome if it has sent other copies */
            w->moved = false;
            return leader_say_split(err);
        }
        /* Some of its keys are another tablet's now. It is never divided: a copy of the message that comes later must find it buried, and does so where
         * its first key is. */
        c->fresh = false;
        return leader_outcome(l, ref, c->id, w, &s, err);
    }
    if (st != ST_OK && err != NULL)
        *err = why;
    if (st != ST_OK || w->parked)
        return st;
    txn_preempt(l->o.hand);
    st = prove(l, ref, w, err);
    if (st == ST_OK && !w->parked)
        c->done(c->done_arg, ST_OK, 0, NULL);
    return st;
}
