#include "txn/range/leader.h"

#include <stdio.h>
#include <stdlib.h>

#include "base/check.h"
#include "base/clock.h"
#include "base/log.h"
#include "base/mutant.h"
#include "base/reason.h"
#include "storage/group_scan.h"
#include "txn/cache/leader_leases.h"
#include "txn/core/lock_budget.h"
#include "txn/range/leader_int.h"
#include "txn/range/leader_rows.h"
#include "txn/txn.h"

void leader_lock_mu(struct leader *l)
{
    pthread_mutex_lock(&l->mu);
    if (!leader_rests(l))
        return;
    atomic_store_explicit(&l->rests, false, memory_order_relaxed);
    group_mark(l->o.group); /* for the ticker */
}

void leader_unlock_mu(struct leader *l)
{
    pthread_mutex_unlock(&l->mu);
}

static void end_term_locked(struct leader *l);

struct leader *leader_new(const struct leader_options *opts)
{
    struct leader *l = xcalloc(1, sizeof *l);
    struct metrics *m = opts->metrics;

    l->o = *opts;
    l->has_catalog = group_number(opts->group) == TXN_CATALOG_GROUP;
    l->load = load_new(&opts->load);
    l->marks = readmark_new();
    pthread_mutex_init(&l->mu, NULL);
    tsalloc_init(&l->ts);
    l->settling_tail = &l->settling;
    l->locks = lock_table_new(TXN_LOCKS_MAX, opts->hand != NULL ? 2 : LOCK_SINGLES);
    lock_table_use_budget(l->locks, opts->lock_budget);
    idmap_init(&l->txns);
    idmap_init(&l->flight);
    idmap_init(&l->parts);
    l->m_commits =
        metrics_counter(m, "meridian_txn_commits_total", "Commits proposed by this node.");
    l->m_aborts = metrics_counter(m, "meridian_txn_aborts_total",
                                  "Transactions aborted by a leader on this node.");
    l->m_wounds =
        metrics_counter(m, "meridian_txn_wounds_total", "Transactions wounded by an older one.");
    l->m_lock_waits =
        metrics_counter(m, "meridian_txn_lock_waits_total", "Requests that waited for a lock.");
    l->m_mark_waits = metrics_counter(m, "meridian_txn_read_waits_total",
                                      "Reads that waited for a pending write.");
    l->m_expired =
        metrics_counter(m, "meridian_txn_expired_total",
                        "Transactions aborted because their gateway stopped responding.");
    return l;
}

void leader_free(struct leader *l)
{
    if (l == NULL)
        return;
    leader_lock_mu(l);
    end_term_locked(l);
    leader_drop_parcels_locked(l, 0, INT64_MAX);
    leader_unlock_mu(l);
    ARRAY_FINI(&l->parcels);
    lcommit_forsaken(l);
    ASSERT(l->events == NULL);
    idmap_fini(&l->txns);
    idmap_fini(&l->flight);
    idmap_fini(&l->parts);
    lock_table_free(l->locks);
    tsalloc_fini(&l->ts);
    readmark_free(l->marks);
    load_free(l->load);
    buf_fini(&l->mapped);
    free(l->schema.grants);
    free(l->ended);
    free(l->handed);
    for (struct leader_served *s = l->all_served, *before; s != NULL; s = before) {
        before = s->before;
        free(s);
    }
    pthread_mutex_destroy(&l->mu);
    free(l);
}

uint64_t leader_term(struct leader *l)
{
    return atomic_load(&l->term);
}

bool leader_is_away(struct leader *l)
{
    return (atomic_load(&l->term) == 0 || atomic_load(&l->yields)) && !group_is_over(l->o.group);
}

struct group *leader_group(const struct leader *l)
{
    return l->o.group;
}

struct buf *leader_mapped(struct leader *l)
{
    return &l->mapped;
}

struct load *leader_load(const struct leader *l)
{
    return l->load;
}

const struct tablet_range *leader_range(const struct leader *l)
{
    static const struct tablet_range nothing = {.none = true};
    const struct tablet_range *served = atomic_load(&l->served), *held;

    if (served != NULL)
        return served;
    held = tablet_range(group_tablet(l->o.group));
    return held->frozen != 0 && !MUTATED(frozen_tablet_answers) ? &nothing : held;
}

enum status leader_moved(const struct leader *l, struct leader_wait *w, struct err *err)
{
    w->moved = true;
    return err_set(err, ST_RETRY, SQLSTATE_CANNOT_CONNECT_NOW,
                   "tablet %llu no longer contains the key",
                   (unsigned long long)group_number(l->o.group));
}

enum status leader_check_range(const struct leader *l, struct bytes start, struct bytes end,
                               struct leader_wait *w, struct err *err)
{
    const struct tablet_range *r = leader_range(l);

    if (!range_holds(r, start) ||
        (end.ptr != NULL && r->end.len != 0 && bytes_cmp(end, r->end) > 0))
        return leader_moved(l, w, err);
    return ST_OK;
}

enum status leader_check_writes_locked(const struct leader *l, const struct leader_commit *c,
                                       struct leader_wait *w, struct err *err)
{
    const struct tablet_range *r = leader_range(l);

    if (c->n_writes == 0 ||
        (range_holds(r, c->writes[0].key) && range_holds(r, c->writes[c->n_writes - 1].key)))
        return ST_OK;
    return leader_moved(l, w, err);
}

/* Waits. */

void leader_wake_txn_locked(struct ltxn *x)
{
    struct leader_wait *w = x->wait;

    if (w == NULL)
        return;
    x->wait = NULL;
    w->kind = LEADER_WAIT_NONE;
    w->wake(w->arg);
}

void leader_publish_locked(struct leader *l, const struct lock_events *ev)
{
    for (struct lock_owner *o = ev->granted; o != NULL; o = o->next) {
        lock_date(o, leader_mono(l));
        leader_wake_txn_locked(ltxn_of(o));
    }
    for (struct lock_owner *o = ev->wounded; o != NULL; o = o->next) {
        metric_add(l->m_wounds, 1);
        leader_wake_txn_locked(ltxn_of(o));
    }
    for (struct lock_owner *o = ev->granted; o != NULL; o = o->next)
        if (o->terms.promises != 0)
            leader_wake_awaiters_locked(l, o);
}

void leader_wound_range_locked(struct leader *l, struct bytes start, struct bytes end)
{
    struct lock_events ev;

    lock_wound_range(l->locks, start, end, &ev);
    for (struct lock_owner *o = ev.wounded; o != NULL; o = o->next)
        ltxn_of(o)->moved = true;
    leader_publish_locked(l, &ev);
}

void leader_park_event_locked(struct leader *l, struct leader_wait *w, int64_t deadline_mono_ns)
{
    ASSERT(w->kind == LEADER_WAIT_NONE); /* waits for one thing at a time */
    w->parked = true;
    w->kind = LEADER_WAIT_EVENT;
    w->deadline_mono_ns = deadline_mono_ns;
    w->prev = NULL;
    w->next = l->events;
    if (w->next != NULL)
        w->next->prev = w;
    l->events = w;
    if (leader_term(l) == 0)
        group_await_apply(l->o.group);
}

static void unlist_event_locked(struct leader *l, struct leader_wait *w)
{
    if (w->prev != NULL)
        w->prev->next = w->next;
    else
        l->events = w->next;
    if (w->next != NULL)
        w->next->prev = w->prev;
    w->kind = LEADER_WAIT_NONE;
}

void leader_wake_events_locked(struct leader *l)
{
    while (l->events != NULL) {
        struct leader_wait *w = l->events;

        unlist_event_locked(l, w);
        w->wake(w->arg);
    }
}

void leader_wake_all_locked(struct leader *l)
{
    for (size_t i = 0; i < l->txns.n_buckets; i++) {
        for (struct idnode *n = l->txns.bucket[i]; n != NULL; n = n->next)
            leader_wake_txn_locked(KEYTREE_OWNER(n, struct ltxn, node));
    }
    leader_wake_events_locked(l);
}

void leader_note_clock(struct leader *l, struct part_proof *proof)
{
    struct tt_report report;

    if (proof == NULL)
        return;
    tt_describe(l->o.tt, &report);
    (void)snprintf(proof->clock, sizeof proof->clock, "%.*s", PROOF_CLOCK_MAX - 1, report.via);
}

void leader_note_choice(const struct leader *l, struct part_proof *proof, struct tt_interval now,
                        tstamp lease_end, tstamp until)
{
    proof->node = l->o.node;
    proof->term = atomic_load(&l->term);
    proof->now = now;
    proof->lease_end = lease_end;
    proof->until = until;
}

bool leader_gives_up_lock(struct leader *l, struct leader_wait *w)
{
    bool waits;

    leader_lock_mu(l);
    waits = w->kind == LEADER_WAIT_LOCK;
    leader_unlock_mu(l);
    if (waits)
        leader_unpark(l, w);
    return waits;
}

void leader_unpark(struct leader *l, struct leader_wait *w)
{
    struct lock_events ev;
    struct idnode *n;

    leader_lock_mu(l);
    switch (w->kind) {
    case LEADER_WAIT_NONE:
        break;
    case LEADER_WAIT_MARK:
        readmark_cancel(l->marks, &w->mark);
        break;
    case LEADER_WAIT_EVENT:
        unlist_event_locked(l, w);
        break;
    case LEADER_WAIT_LOCK:
        n = idmap_get(&l->txns, w->id);
        ASSERT(n != NULL);
        KEYTREE_OWNER(n, struct ltxn, node)->wait = NULL;
        KEYTREE_OWNER(n, struct ltxn, node)->waited.left_mono = leader_mono(l);
        lock_cancel(l->locks, &KEYTREE_OWNER(n, struct ltxn, node)->owner, &ev);
        leader_publish_locked(l, &ev);
        break;
    }
    w->kind = LEADER_WAIT_NONE;
    leader_unlock_mu(l);
}

/* Transactions. */

enum status leader_leading_locked(struct leader *l, struct err *err)
{
    if (l->stopped)
        return err_set(err, ST_RETRY, SQLSTATE_ADMIN_SHUTDOWN, "the node is shutting down");
    if (atomic_load(&l->term) == 0 ||
        (atomic_load(&l->yields) && !MUTATED(grants_after_last_words)))
        return err_set(err, ST_RETRY, SQLSTATE_CANNOT_CONNECT_NOW,
                       "node %u is not the leader of the tablet", l->o.node);
    return ST_OK;
}

enum status leader_say_late(struct err *err)
{
    return err_abort_for(err, REASON_COMMIT_TOO_LATE,
                         "the commit waited too long for a lock or for another node");
}

enum status leader_say_circle(bool weak, const struct conflict *lost, struct err *err)
{
    enum status st =
        weak ? err_set(err, ST_ABORT, SQLSTATE_DEADLOCK_DETECTED, "deadlock detected")
             : err_abort_for(
                   err, REASON_NONE,
                   "the transaction was aborted by a lock conflict with an older transaction");

    return conflict_say(err, st, lost);
}

static enum status wounded(const struct ltxn *x, struct err *err)
{
    if (x->resolved)
        return err_abort_for(err, REASON_ATTEMPT_ABORTED,
                             "the transaction was aborted by a query for its outcome");
    if (!x->moved)
        return leader_say_circle(x->weak, &x->owner.lost, err);
    (void)err_abort_for(err, REASON_BOUNDARY_CHANGED,
                        "a tablet in which the transaction held locks was split or merged");
    return conflict_say(err, ST_ABORT, &x->owner.lost);
}

/* Where it stands if it has ended: in one of LEADER_ENDED_WAYS places, the latest first, so that another gateway's ids do not push it out at once. */
static struct txn_id *ended_set(const struct leader *l, struct txn_id id)
{
    return l->ended +
           (id.counter + id.gateway * 31) % (LEADER_ENDED / LEADER_ENDED_WAYS) * LEADER_ENDED_WAYS;
}

static bool is_in(const struct txn_id *set, struct txn_id id)
{
    for (size_t i = 0; i < LEADER_ENDED_WAYS; i++)
        if (txn_id_eq(set[i], id))
            return true;
    return false;
}

/* A call may be overtaken by the end of its transaction, or by itself, sent again. What it locked then nobody would give back. */
void leader_note_ended_locked(struct leader *l, struct txn_id id)
{
    struct txn_id *set;

    if (id.gateway == l->o.node)
        return;
    if (l->ended == NULL)
        l->ended = xcalloc(LEADER_ENDED, sizeof *l->ended);
    set = ended_set(l, id);
    if (is_in(set, id))
        return;
    memmove(set + 1, set, (LEADER_ENDED_WAYS - 1) * sizeof *set);
    set[0] = id;
}

static bool has_ended(struct leader *l, struct txn_id id)
{
    return l->ended != NULL && is_in(ended_set(l, id), id) && !MUTATED(locks_after_the_end);
}

struct ltxn *leader_new_txn_locked(struct leader *l, const struct leader_ref *ref)
{
    struct ltxn *x = xcalloc(1, sizeof *x);

    x->owner.age = ref->age;
    x->owner.id = ref->id;
    x->weak = x->owner.weak = ref->weak;
    x->node.id = ref->id;
    x->gateway = ref->gateway;
    x->process = ref->process;
    x->hold = x->first_hold = ++l->last_hold;
    idmap_put(&l->txns, &x->node);
    return x;
}

/* Has it kept them, and their transaction? Nothing has come in between then (T21). */
static bool has_kept(const struct leader_ref *ref, struct idnode *n)
{
    return n != NULL && KEYTREE_OWNER(n, struct ltxn, node)->hold == ref->hold;
}

enum status leader_find_locked(struct leader *l, struct leader_ref *ref, struct ltxn **out,
                               struct err *err)
{
    uint64_t term = atomic_load(&l->term);
    struct idnode *n;
    struct ltxn *x;
    enum status st = ST_OK;

    *out = NULL;
    if (MUTATED(locks_of_another_term))
        ref->term = 0;
    if (ref->term != 0 && term == 0 && (ref->term <= l->lost_term || group_is_over(l->o.group)))
        return err_abort_for(err, REASON_LEADER_CHANGED,
                             "the transaction lost its locks in a leader change");
    TRY(leader_leading_locked(l, err));
    if (l->has_catalog && ref->schema_from >= 0 && ref->schema_from != l->schema.from &&
        !MUTATED(schema_not_compared))
        return err_abort_for(err, REASON_SCHEMA_CHANGED, "the schema has changed");
    n = idmap_get(&l->txns, ref->id);
    if (n == NULL && idmap_get(&l->flight, ref->id) != NULL) /* its locks were handed on: T11 */
        return err_set(err, ST_RETRY, SQLSTATE_SERIALIZATION_FAILURE,
                       "could not serialize access: the transaction is already committing");
    if (n != NULL)
        TRY(leader_check_carried_locked(l, KEYTREE_OWNER(n, struct ltxn, node), ref, err));
    if (ref->term != 0 && !has_kept(ref, n))
        return ref->term != term
                   ? err_abort_for(err, REASON_LEADER_CHANGED,
                                   "the transaction lost its locks in a leader change")
                   : err_abort_for(
                         err, REASON_NONE,
                         "the transaction's locks expired because its gateway stopped responding");
    if (n == NULL && has_ended(l, ref->id))
        return err_abort_for(err, REASON_NONE, "the transaction has already ended");
    if (n == NULL && leader_is_draining_locked(l))
        return err_set(err, ST_RETRY, SQLSTATE_CANNOT_CONNECT_NOW,
                       "the tablet is being merged with an adjacent tablet");
    x = n != NULL ? KEYTREE_OWNER(n, struct ltxn, node) : leader_new_txn_locked(l, ref);
    if (n == NULL)
        ref->created_hold = x->hold;
    if (x->owner.state == LOCK_OWNER_WOUNDED)
        return wounded(x, err);
    if (ref->term != term)
        ref->rests = 0; /* all that an earlier leader had proposed is chosen, and has passed */
    ref->term = term;
    ref->hold = x->hold;
    x->owner.terms = ref->terms;
    if (ref->terms.savepoint > x->savepoint)
        x->savepoint = ref->terms.savepoint;
    x->handed = false;
    x->stuck_mono = 0;
    if (x->gateway != l->o.node)
        x->heard_mono = leader_mono(l);
    *out = x;
out:
    return st;
}

static enum status out_of_lock_memory(const struct leader *l, const struct ltxn *x, struct err *err)
{
    const struct lock_budget *budget = l->o.lock_budget;

    metric_add(budget->refusals, 1);
    (void)err_set(err, ST_REJECT, SQLSTATE_OUT_OF_MEMORY,
                  "out of lock memory on node %u: the transaction holds %zu kB in tablet %llu, and "
                  "all transactions hold %lld of %lld kB",
                  l->o.node, x->owner.bytes / 1024, (unsigned long long)group_number(l->o.group),
                  (long long)metric_get(budget->used) / 1024,
                  (long long)metric_get(budget->limit) / 1024);
    return err_hint(err, "Use smaller transactions, or raise --sql-memory on that node.");
}

enum status leader_acquire_locked(struct leader *l, struct ltxn *x, struct bytes start,
                                  struct bytes end, enum lock_mode mode, struct leader_wait *w,
                                  struct err *err)
{
    struct lock_events ev;
    enum lock_answer a;
    enum status st = leader_check_range(l, start, end, w, err);

    if (st != ST_OK)
        return st;
    if (x->owner.state != LOCK_OWNER_ACTIVE || x->owner.waiting != NULL) /* a repeated message */
        return err_set(
            err, ST_RETRY, SQLSTATE_SERIALIZATION_FAILURE,
            "could not serialize access: another operation of the transaction is in progress");
    x->owner.asked_mono = leader_mono(l);
    x->owner.brief = w->brief;
    x->waited.cause.len = 0;
    a = lock_acquire(l->locks, &x->owner, start, end, mode, &ev);
    leader_publish_locked(l, &ev);
    if (a == LOCK_WOUNDED)
        return wounded(x, err);
    if (a == LOCK_NO_MEMORY)
        return out_of_lock_memory(l, x, err);
    if (a == LOCK_TOO_MANY)
        return err_set(
            err, ST_REJECT, SQLSTATE_CONFIGURATION_LIMIT_EXCEEDED,
            "the transaction holds more than %d locks, or locks on more than %d MiB of keys",
            TXN_LOCKS_MAX, LOCK_KEY_BYTES_MAX >> 20);
    if (a == LOCK_WAITS) {
        w->parked = w->waited_for_lock = true;
        w->kind = LEADER_WAIT_LOCK;
        w->id = x->node.id;
        x->wait = w;
        leader_note_wait(x, start, mode);
        metric_add(l->m_lock_waits, 1);
    }
    return ST_OK;
}

/* Where both are free they are two points, of which a transaction may have many. Otherwise it waits for the range, which has no other key. */
static enum status acquire_row_locked(struct leader *l, struct ltxn *x, struct bytes row,
                                      struct bytes key, struct bytes end, struct leader_wait *w,
                                      struct err *err)
{
    enum status st;

    x->owner.brief = w->brief;
    if (!lock_is_free(l->locks, &x->owner, row, end, LOCK_EXCLUSIVE))
        return leader_acquire_locked(l, x, row, end, LOCK_EXCLUSIVE, w, err);
    st = leader_acquire_locked(l, x, key, bytes_of(NULL, 0), LOCK_EXCLUSIVE, w, err);
    return st != ST_OK
               ? st
               : leader_acquire_locked(l, x, row, bytes_of(NULL, 0), LOCK_EXCLUSIVE, w, err);
}

enum status leader_lock_row(struct leader *l, struct leader_ref *ref, struct bytes key,
                            struct leader_wait *w, struct arena *mem, struct err *err)
{
    uint8_t *p = arena_alloc(mem, key.len + 2);
    struct ltxn *x;
    enum status st;

    memcpy(p, key.ptr, key.len);
    p[key.len] = p[key.len + 1] = 0;
    w->parked = w->moved = false; /* w->row stays for the read that follows */
    leader_lock_mu(l);
    st = leader_find_locked(l, ref, &x, err);
    if (st == ST_OK) {
        x->blind = false;
        st = acquire_row_locked(l, x, key, bytes_of(p, key.len + 1), bytes_of(p, key.len + 2), w,
                                err);
    }
    leader_unlock_mu(l);
    return st;
}

enum status leader_lock(struct leader *l, struct leader_ref *ref, struct bytes start,
                        struct bytes end, enum lock_mode mode, struct leader_wait *w,
                        struct err *err)
{
    struct ltxn *x;
    enum status st;

    leader_begin(w);
    leader_lock_mu(l);
    st = leader_find_locked(l, ref, &x, err);
    if (st == ST_OK) {
        x->blind = false;
        st = leader_acquire_locked(l, x, start, end, mode, w, err);
    }
    leader_unlock_mu(l);
    return st;
}

void leader_forget(struct leader *l, struct leader_ref *ref)
{
    struct idnode *n;
    struct ltxn *x;

    leader_lock_mu(l);
    n = idmap_get(&l->txns, ref->id);
    x = n != NULL ? KEYTREE_OWNER(n, struct ltxn, node) : NULL;
    /* A request that was routed by a stale boundary can meet the locks of earlier ones. */
    if (x != NULL && x->commit == NULL && x->owner.waiting == NULL &&
        (x->first_hold == ref->created_hold || MUTATED(misrouted_request_releases_all)))
        leader_drop_locked(l, x);
    leader_unlock_mu(l);
    ref->term = 0;
}

void leader_drop_locked(struct leader *l, struct ltxn *x)
{
    struct lock_events ev;

    ASSERT(x->commit == NULL);
    l->n_firm -= x->firm_until != 0;
    lock_release(l->locks, &x->owner, &ev);
    leader_publish_locked(l, &ev);
    leader_wake_txn_locked(x);
    if (!x->unlisted)
        idmap_remove(&l->txns, &x->node);
    leader_schema_dropped_locked(l, x->node.id);
    if (leader_is_draining_locked(l) || x->owner.age == LOCK_AGE_OF_JOB)
        leader_wake_events_locked(l);
    ARRAY_FINI(&x->carried);
    free(x);
}

void leader_end_locked(struct leader *l, struct ltxn *x)
{
    leader_note_ended_locked(l, x->node.id);
    leader_drop_locked(l, x);
}

bool leader_rollback(struct leader *l, struct txn_id id)
{
    struct forwards forwards = {0};
    struct idnode *n;
    bool away;

    leader_lock_mu(l);
    leader_note_ended_locked(l, id);
    leader_release_parts_locked(l, id);
    leader_forget_parcels_locked(l, id);
    n = idmap_get(&l->txns, id);
    if (n != NULL && KEYTREE_OWNER(n, struct ltxn, node)->commit == NULL) {
        leader_list_carried_locked(KEYTREE_OWNER(n, struct ltxn, node), &forwards);
        leader_drop_locked(l, KEYTREE_OWNER(n, struct ltxn, node));
    }
    away = leader_is_away(l);
    leader_unlock_mu(l);
    leader_forward(l, LEADER_RELEASED, &forwards);
    return !away || MUTATED(release_not_passed_on);
}

enum status leader_waits_elsewhere(struct leader *l, struct txn_id id, struct err *err)
{
    struct forwards forwards = {0};
    enum status st = ST_OK;
    struct idnode *n;

    leader_lock_mu(l);
    n = idmap_get(&l->txns, id);
    if (n != NULL) {
        struct ltxn *x = KEYTREE_OWNER(n, struct ltxn, node);

        x->stuck_mono = leader_mono(l);
        if (x->owner.state == LOCK_OWNER_WOUNDED)
            st = wounded(x, err);
        leader_list_carried_locked(x, &forwards);
    }
    leader_unlock_mu(l);
    leader_forward(l, LEADER_STUCK, &forwards);
    return st;
}

/* Upcalls. */

static void drop_each(void *arg, struct idnode *n)
{
    struct ltxn *x = KEYTREE_OWNER(n, struct ltxn, node);
    struct leader *l = arg;

    if (x->firm_until > l->firm)
        l->firm = x->firm_until;
    x->commit = NULL;
    leader_drop_locked(l, x);
}

static void end_term_locked(struct leader *l)
{
    uint64_t term = atomic_load(&l->term);

    if (term != 0 && (!atomic_load(&l->yields) || l->lost != 0))
        l->lost_term = term;
    atomic_store(&l->term, 0);
    atomic_store(&l->yields, false);
    for (const struct lcommit *c = l->commits; c != NULL; c = c->next)
        if (!c->ended && c->firm_until > l->firm)
            l->firm = c->firm_until;
    lcommit_lost_locked(l);
    idmap_each(&l->txns, drop_each, l);
    leader_end_leases_locked(l);
    leader_wake_events_locked(l);
    l->agreed = l->closing = l->lost = 0;
    l->split_mono = l->yield_mono = l->drain_mono = 0;
    /* T31: a later leader may propose the same split, after granting other locks. */
    leader_drop_parcels_locked(l, l->splitting, INT64_MIN);
    l->splitting = 0;
    l->moving = l->freezing = false;
    atomic_store(&l->served, NULL);
}

static void end_pause(struct leader *l)
{
    struct leader_pause *p = l->o.pause;
    group_id own = group_number(l->o.group);

    if (atomic_compare_exchange_strong(&p->child, &own, 0))
        hist_add(p->took_ns, leader_mono(l) - atomic_load(&p->since_mono));
}

static void on_leading(void *arg, uint64_t term, tstamp lease_start, tstamp floor_ts)
{
    struct leader *l = arg;
    struct bytes words = group_last_words(l->o.group);
    struct buf carried = {0};

    leader_collect_parcels(l, &carried);
    leader_lock_mu(l);
    end_term_locked(l);
    l->firm = 0;
    tsalloc_lead(&l->ts, lease_start, floor_ts);
    l->lease_start = lease_start;
    l->inherited = floor_ts;
    leader_schema_lead_locked(l);
    leader_part_recover_locked(l);
    if (l->last_hold < (uint64_t)lease_start)
        l->last_hold = (uint64_t)lease_start;
    leader_take_words_locked(l, words);
    leader_take_txns_locked(l, buf_bytes(&carried));
    atomic_store(&l->term, term);
    leader_unlock_mu(l);
    buf_fini(&carried);
    load_restart(l->load);
    end_pause(l);
}

static enum yield_answer on_yield(void *arg, uint64_t term, enum yield_need need)
{
    return leader_yield(arg, term, need);
}

static void on_lost(void *arg, uint64_t term)
{
    struct leader *l = arg;
    struct forwards forwards = {0};

    leader_lock_mu(l);
    if (atomic_load(&l->term) == term) {
        leader_list_carried_of_wounded_locked(l, &forwards);
        end_term_locked(l);
    }
    leader_unlock_mu(l);
    leader_forward(l, LEADER_RELEASED, &forwards);
}

tstamp leader_promised_locked(struct leader *l)
{
    tstamp highest = readmark_highest(l->marks), leased = leader_leases_end_locked(l);

    highest = leased > highest ? leased : highest; /* RL8 */
    highest = l->ts.used > highest ? l->ts.used : highest;
    highest = l->ts.promised > highest ? l->ts.promised : highest;
    return l->firm > highest && !MUTATED(votes_not_awaited) ? l->firm : highest;
}

static tstamp on_promised(void *arg, uint64_t term)
{
    struct leader *l = arg;
    tstamp highest;

    (void)term; /* promises of earlier terms are lower, and do no harm */
    leader_lock_mu(l);
    highest = leader_promised_locked(l);
    leader_unlock_mu(l);
    return highest;
}

static void on_applied(void *arg, slot_no slot, tstamp ts)
{
    struct leader *l = arg;

    (void)slot;
    (void)ts;
    lcommit_settle(l);
}

static void on_acknowledged(void *arg)
{
    lcommit_settle(arg);
}

void leader_upcalls(struct leader *l, struct group_upcalls *out)
{
    *out = (struct group_upcalls){
        .arg = l,
        .leading = on_leading,
        .yield = on_yield,
        .lost = on_lost,
        .promised = on_promised,
        .acknowledged = on_acknowledged,
        .applied = on_applied,
    };
}

struct sweep {
    struct leader *l;
    struct tt_interval now;
    int64_t mono_ns;
};

static void drop_silent(void *arg, struct idnode *n)
{
    struct sweep *s = arg;
    struct ltxn *x = KEYTREE_OWNER(n, struct ltxn, node);

    if (x->firm_until != 0) {
        if (tt_passed(s->now, x->firm_until)) /* writers get timestamps above that now */
            leader_unpin_locked(s->l, x);
        return;
    }
    /* What came with the leadership may be of a gateway here that has ended before. */
    if ((x->gateway == s->l->o.node && !x->handed) || x->commit != NULL ||
        s->mono_ns - x->heard_mono < (int64_t)TXN_IDLE_TIMEOUT_S * NS_PER_S)
        return;
    metric_add(s->l->m_expired, 1);
    log_event(s->l->o.log, LOG_WARN, "txn.locks_expired",
              "tablet=%llu gateway=%u locks=%zu transferred=%d",
              (unsigned long long)group_number(s->l->o.group), x->gateway, (size_t)x->owner.n_held,
              x->handed);
    leader_drop_locked(s->l, x);
}

static void end_hindrance(void *arg, struct idnode *n)
{
    const struct sweep *s = arg;

    leader_end_hindrance_locked(s->l, KEYTREE_OWNER(n, struct ltxn, node), s->mono_ns);
}

static bool is_idle_locked(struct leader *l)
{
    return l->txns.n == 0 && !tablet_has_intents(group_tablet(l->o.group)) && l->flight.n == 0 &&
           l->parts.n == 0 && l->events == NULL && l->schema.change == CHANGE_NONE &&
           l->leases == NULL;
}

void leader_tick(struct leader *l, int64_t mono_ns)
{
    struct sweep sweep = {l, tt_now(l->o.tt), mono_ns};

    if (load_turn(l->load, mono_ns)) /* reads of the past wake neither group nor leader */
        group_mark(l->o.group);
    pthread_mutex_lock(&l->mu); /* leader_lock_mu() would mark an idle group */
    if (mono_ns - l->grown_mono >= NS_PER_S && atomic_load(&l->term) != 0) {
        l->grown_mono = mono_ns;
        readmark_grow(l->marks);
    }
    if (mono_ns - l->handed_mono >= (int64_t)TXN_IDLE_TIMEOUT_S * NS_PER_S)
        leader_forget_handed_locked(l);
    leader_drop_parcels_locked(l, 0, mono_ns - (int64_t)TXN_IDLE_TIMEOUT_S * NS_PER_S);
    idmap_each(&l->txns, drop_silent, &sweep);
    idmap_each(&l->txns, end_hindrance, &sweep);
    leader_drop_orphans_locked(l);
    leader_expire_leases_locked(l);
    if (l->schema.change == CHANGE_ANNOUNCED || l->schema.change == CHANGE_FROZEN) {
        leader_wake_events_locked(l); /* leases may have lapsed */
    } else {
        for (struct leader_wait *w = l->events, *next; w != NULL; w = next) {
            next = w->next;
            if (w->deadline_mono_ns != 0 && w->deadline_mono_ns <= mono_ns) {
                unlist_event_locked(l, w);
                w->wake(w->arg);
            }
        }
    }
    atomic_store_explicit(&l->rests, is_idle_locked(l), memory_order_relaxed);
    if (!leader_rests(l))
        group_mark(l->o.group);
    leader_unlock_mu(l);
}

bool leader_rests(const struct leader *l)
{
    return atomic_load_explicit(&l->rests, memory_order_relaxed);
}

bool leader_idle(struct leader *l)
{
    bool idle;

    if (leader_rests(l))
        return true;
    leader_lock_mu(l);
    idle = is_idle_locked(l);
    leader_unlock_mu(l);
    return idle;
}

void leader_stop(struct leader *l)
{
    leader_lock_mu(l);
    l->stopped = true;
    leader_wake_all_locked(l);
    leader_unlock_mu(l);
}

enum status leader_wait_applied(struct leader *l, tstamp t, int64_t deadline_mono_ns,
                                struct leader_wait *w, struct err *err)
{
    enum status st = ST_OK;

    leader_begin(w);
    leader_lock_mu(l);
    if (tablet_safe_ts(group_tablet(l->o.group)) >= t)
        st = ST_OK;
    else if (l->stopped)
        st = err_set(err, ST_RETRY, SQLSTATE_ADMIN_SHUTDOWN, "the node is shutting down");
    else if (leader_mono(l) >= deadline_mono_ns)
        st = err_set(err, ST_RETRY, SQLSTATE_CANNOT_CONNECT_NOW,
                     "node %u has not yet applied the log up to the read timestamp", l->o.node);
    else
        leader_park_event_locked(l, w, deadline_mono_ns);
    leader_unlock_mu(l);
    return st;
}

void leader_stats(struct leader *l, struct leader_stats *out)
{
    leader_lock_mu(l);
    lock_stats(l->locks, &out->locks);
    out->txns = l->txns.n;
    out->in_flight = l->flight.n;
    leader_unlock_mu(l);
}
