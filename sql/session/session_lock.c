/* Advisory locks as a session has them: how often it has taken each, and until when. */
#include "sql/session/session_lock.h"

#include <stdlib.h>
#include <string.h>

#include "base/array.h"
#include "base/check.h"
#include "base/clock.h"
#include "sql/bind/routine.h"
#include "sql/services/activity/wait_graph.h"
#include "sql/services/locks/advisory.h"
#include "sql/session/restriction.h"
#include "sql/session/session_int.h"
#include "txn/gateway/row_locks.h"

enum { CLOSE_NS = NS_PER_S }; /* who closes waits no longer to be rid of a lock; the node goes on */

struct session_locks {
    struct func_locks calls;
    struct advisory_holder me;
    struct held_lock {
        struct func_lock lock;
        bool for_txn;
        bool is_covered;    /* for_txn, but held only through a lock of the session */
        size_t n;           /* taken so often */
        size_t n_tentative; /* of those, by an attempt that may yet be retried (L4) */
    } * items;              /* in the order of their keys, because a session may have thousands */
    size_t n, cap, n_for_txn;
    struct txn *beside;         /* has those of a transaction that only reads; or NULL */
    struct owner_locks of_load; /* these end with the transaction at the latest */
    struct activity_advisory shown;
    struct deadlock_watch watch; /* of the current wait */
};

static bool has_same_key(const struct func_lock *a, const struct func_lock *b)
{
    return a->key == b->key && a->pair == b->pair;
}

static bool is_lock(const struct func_lock *a, const struct func_lock *b)
{
    return has_same_key(a, b) && a->shared == b->shared;
}

/* Returns the index of the first item whose key is not below the lock's. */
static size_t first_of(const struct session_locks *l, const struct func_lock *lock)
{
    size_t low = 0, high = l->n;

    while (low < high) {
        const size_t middle = low + (high - low) / 2;

        if (l->items[middle].lock.key < lock->key)
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

static bool has_key_at(const struct session_locks *l, size_t i, const struct func_lock *lock)
{
    return i < l->n && l->items[i].lock.key == lock->key;
}

static struct held_lock *find(struct session_locks *l, const struct func_lock *lock, bool for_txn)
{
    for (size_t i = first_of(l, lock); has_key_at(l, i, lock); i++) {
        if (l->items[i].for_txn == for_txn && is_lock(&l->items[i].lock, lock))
            return &l->items[i];
    }
    return NULL;
}

static struct held_lock *add(struct session_locks *l, const struct func_lock *lock, bool for_txn)
{
    struct held_lock *h = find(l, lock, for_txn);
    const size_t i = first_of(l, lock);

    if (h != NULL) {
        h->n++;
        return h;
    }
    ARRAY_RESERVE(l, l->n + 1);
    h = &l->items[i];
    memmove(h + 1, h, (l->n++ - i) * sizeof *h);
    *h = (struct held_lock){.lock = *lock, .for_txn = for_txn, .n = 1};
    l->n_for_txn += for_txn;
    return h;
}

static void drop(struct session_locks *l, struct held_lock *h)
{
    l->n_for_txn -= h->for_txn;
    ARRAY_REMOVE(l, (size_t)(h - l->items));
}

/* The transaction that locks points: the session's, or one beside it where that cannot. */
static enum status locking_txn(struct session *s, struct txn **out, struct err *err)
{
    struct txn_options opts = {.mode = TXN_READ_WRITE, .cancel = &s->cancel};
    enum status st = ST_OK;

    *out = s->txn;
    if (s->txn == NULL || s->mode != TXN_READ_WRITE || s->never_writes) {
        if (s->locks->beside == NULL)
            TRY(txn_begin(s->db->opts.space, &opts, &s->locks->beside, err));
        txn_set_deadline(s->locks->beside, session_deadline(s));
        *out = s->locks->beside;
        s->locks->shown.beside = txn_id_of(*out);
    }
    s->locks->shown.locking = txn_lock_id_of(*out);
    activity_set_advisory(s->activity, &s->locks->shown);
out:
    return st;
}

static bool txn_has_point(struct session_locks *l, const struct func_lock *lock)
{
    for (size_t i = first_of(l, lock); has_key_at(l, i, lock); i++)
        if (l->items[i].for_txn && !l->items[i].is_covered && has_same_key(&l->items[i].lock, lock))
            return true;
    return false;
}

/* Returns whether a lock of the session already excludes all that this one would. The point must
 * not be requested then, because a waiter for the session's lock may have it. */
static bool is_covered(struct session *s, const struct func_lock *lock)
{
    struct func_lock exclusive = *lock;

    exclusive.shared = false;
    return find(s->locks, lock, false) != NULL || find(s->locks, &exclusive, false) != NULL;
}

static enum status take_for_txn(struct session *s, const struct func_lock *lock,
                                const struct advisory_wait *how, bool *out_got, struct err *err)
{
    struct txn *t;
    enum status st = ST_OK;

    TRY(locking_txn(s, &t, err));
    TRY(advisory_take_point(s->db->advisory, t, lock, &s->locks->me, txn_has_point(s->locks, lock),
                            how, out_got, err));
    if (*out_got)
        add(s->locks, lock, true)->is_covered = false;
out:
    return st;
}

/* Has the open transaction the lock as well? Then nobody else can, and it must not be waited for. A shared one becomes
 * exclusive where that is wanted. It is locked again, since ROLLBACK TO may have released it. */
static enum status share_point(struct session *s, const struct func_lock *lock,
                               const struct advisory_wait *how, bool *out_has, bool *out_got,
                               struct err *err)
{
    *out_got = true;
    *out_has = txn_has_point(s->locks, lock);
    return *out_has ? take_for_txn(s, lock, how, out_got, err) : ST_OK;
}

/* Does an owner's code run in a superuser's load of a dump? The code can change the search path,
 * so only check_function_bodies tells. */
static bool acts_in_load(const struct session *s)
{
    const struct func_user *loader = s->env.user;

    while (loader->on_behalf != NULL)
        loader = loader->on_behalf;
    return loader->superuser && loader->role != s->env.user->role &&
           !routine_bodies_are_checked(&s->env);
}

/* Returns NULL if the session's own code runs. */
static struct owner_locks *locks_of_owner(struct session *s)
{
    if (s->routines.restriction != NULL)
        return &s->routines.restriction->locks;
    return acts_in_load(s) ? &s->locks->of_load : NULL;
}

static enum status take_for_session(struct session *s, const struct func_lock *lock,
                                    const struct advisory_wait *how, bool *out_got, struct err *err)
{
    struct session_locks *l = s->locks;
    bool has_point;
    enum status st = ST_OK;

    *out_got = true;
    l->me.session = (uint32_t)s->env.pid;
    if (find(l, lock, false) == NULL) {
        TRY(share_point(s, lock, how, &has_point, out_got, err));
        if (!*out_got)
            return ST_OK;
        TRY(advisory_hold(s->db->advisory, lock, &l->me, has_point || is_covered(s, lock), how,
                          out_got, err));
        if (*out_got && has_point) {
            st = take_for_txn(s, lock, how, out_got, err); /* was it there all the time? */
            if (st != ST_OK)
                advisory_let_go(s->db->advisory, lock, &l->me, &how->patience);
        }
    }
    if (st == ST_OK && *out_got) {
        struct owner_locks *owners = locks_of_owner(s);

        add(l, lock, false)->n_tentative += s->routines.may_retry;
        s->routines.has_locked |= s->routines.may_retry;
        if (owners != NULL)
            *ARRAY_PUSH(owners) = *lock;
        s->batch.kept |= s->mode == TXN_READ_WRITE; /* or it would be taken twice */
    }
out:
    return st;
}

static void show_request(void *arg, struct txn_id requester)
{
    struct session *s = arg;

    s->locks->shown.requester = requester;
    activity_set_advisory(s->activity, &s->locks->shown);
}

static bool is_open(void *arg, struct txn_id holder)
{
    const struct session *s = arg;

    return activities_may_have_txn(s->db->activities, holder);
}

static void show_holder(struct session *s, uint32_t holder)
{
    s->locks->shown.holder = holder;
    activity_set_advisory(s->activity, &s->locks->shown);
}

/* The error is no ST_ABORT, because a retry would keep the session's locks, and so the cycle. */
static enum status check_deadlock(void *arg, uint32_t holder, struct err *err)
{
    struct session *s = arg;

    show_holder(s, holder);
    if (!wait_graph_is_victim(s->db->activities, &s->locks->watch, (uint32_t)s->env.pid, holder))
        return ST_OK;
    (void)err_set(err, ST_REJECT, SQLSTATE_DEADLOCK_DETECTED, "deadlock detected");
    if (err == NULL)
        return ST_REJECT;
    return err_detail(err, "Session %u holds the advisory lock and waits for this session.",
                      holder);
}

static enum status take(void *arg, const struct func_lock *lock, bool for_txn, bool wait,
                        bool *out_got, struct err *err)
{
    struct session *s = arg;
    struct advisory_wait how = {.patience = session_patience(s),
                                .lock_timeout_ns = session_lock_timeout(s),
                                .never = !wait,
                                .is_open = is_open,
                                .on_request = show_request,
                                .on_held = wait ? check_deadlock : NULL,
                                .holder = &s->locks->shown.holder,
                                .arg = s};
    enum status st;

    if (for_txn && is_covered(s, lock) && !txn_has_point(s->locks, lock)) {
        add(s->locks, lock, true)->is_covered = true;
        *out_got = true;
        return ST_OK;
    }
    if (!for_txn && (st = overlap_await(s, err)) != ST_OK)
        return st;
    s->locks->watch = (struct deadlock_watch){0};
    s->locks->shown.wanted = *lock;
    st = for_txn ? take_for_txn(s, lock, &how, out_got, err)
                 : take_for_session(s, lock, &how, out_got, err);
    show_holder(s, 0);
    return st;
}

static bool covers_txn(const struct session_locks *l, const struct func_lock *lock)
{
    for (size_t i = first_of(l, lock); has_key_at(l, i, lock); i++)
        if (l->items[i].is_covered && has_same_key(&l->items[i].lock, lock))
            return true;
    return false;
}

/* Also where nobody can be reached: the node tells them later. */
static void let_go(struct session *s, struct held_lock *h, const struct txn_patience *how)
{
    struct func_lock lock = h->lock;

    if (covers_txn(s->locks, &lock)) /* it stays, with a count of 0, until the transaction ends */
        return;
    drop(s->locks, h);
    advisory_let_go(s->db->advisory, &lock, &s->locks->me, how);
    if (s->locks->n == s->locks->n_for_txn)
        advisory_leave(s->db->advisory, &s->locks->me);
}

/* Once a lock from before the statement is gone, a retry would do the statement's work without it,
 * so there must be none. */
static void count_down(struct session *s, struct held_lock *h, size_t n)
{
    if (n > h->n_tentative) {
        s->routines.may_retry = false;
        h->n_tentative = 0;
        s->batch.kept |= s->txn != NULL && s->mode == TXN_READ_WRITE;
    } else {
        h->n_tentative -= n;
    }
    h->n -= n;
}

static void release_once(struct session *s, struct held_lock *h, const struct txn_patience *how)
{
    count_down(s, h, 1);
    if (h->n == 0)
        let_go(s, h, how);
}

/* Like let_go() for every lock with a count of 0, in few transactions. */
static void let_released_go(struct session *s, const struct txn_patience *how)
{
    struct session_locks *l = s->locks;
    struct {
        ARRAY_OF(struct func_lock)
    } gone = {0};
    size_t n_kept = 0;

    for (size_t i = 0; i < l->n; i++)
        if (l->items[i].n == 0 && !covers_txn(l, &l->items[i].lock))
            *ARRAY_PUSH(&gone) = l->items[i].lock;
    if (gone.n == 0)
        return;
    for (size_t i = 0, k = 0; i < l->n; i++) {
        if (k < gone.n && l->items[i].n == 0 && is_lock(&l->items[i].lock, &gone.items[k]))
            k++;
        else
            l->items[n_kept++] = l->items[i];
    }
    l->n = n_kept;
    advisory_let_many_go(s->db->advisory, gone.items, gone.n, &l->me, how);
    if (l->n == l->n_for_txn)
        advisory_leave(s->db->advisory, &l->me);
    ARRAY_FINI(&gone);
}

static void release_owners(struct session *s, struct owner_locks *all)
{
    while (all->n > 0) {
        const struct txn_patience how = session_patience(s);
        struct held_lock *h = find(s->locks, &all->items[--all->n], false);

        if (h != NULL && h->n > 0)
            release_once(s, h, &how);
    }
}

void session_settle_locks(struct session *s, bool undo)
{
    struct txn_patience how;

    if (!s->routines.has_locked)
        return;
    s->routines.has_locked = false;
    if (undo) /* or the list would keep locks that are gone */
        release_owners(s, &s->locks->of_load);
    for (size_t i = s->locks->n; i-- > 0;) {
        struct held_lock *h = &s->locks->items[i];

        if (undo)
            h->n -= h->n_tentative;
        h->n_tentative = 0;
    }
    how = session_patience(s);
    let_released_go(s, &how);
}

/* An owner's code can release only what it has taken. */
static bool may_release(struct owner_locks *owners, const struct func_lock *lock)
{
    for (size_t i = owners != NULL ? owners->n : 0; i-- > 0;) {
        if (is_lock(&owners->items[i], lock)) {
            ARRAY_REMOVE(owners, i);
            return true;
        }
    }
    return owners == NULL;
}

static enum status release(void *arg, const struct func_lock *lock, bool *out_held, struct err *err)
{
    struct session *s = arg;
    struct txn_patience how = session_patience(s);
    struct held_lock *h = may_release(locks_of_owner(s), lock) ? find(s->locks, lock, false) : NULL;

    (void)err;
    *out_held = h != NULL && h->n > 0;
    if (!*out_held)
        session_notice(s, SQLSTATE_WARNING, "WARNING", "you don't own a lock of type %s",
                       lock->shared ? "ShareLock" : "ExclusiveLock");
    else
        release_once(s, h, &how);
    return ST_OK;
}

static void let_all_go(struct session *s, const struct txn_patience *how)
{
    for (size_t i = s->locks->n; i-- > 0;) {
        if (!s->locks->items[i].for_txn)
            count_down(s, &s->locks->items[i], s->locks->items[i].n);
    }
    let_released_go(s, how);
}

void session_unlock_restricted(struct session *s)
{
    release_owners(s, &s->routines.restriction->locks);
}

static enum status release_all(void *arg, struct err *err)
{
    struct session *s = arg;
    struct txn_patience how = session_patience(s);
    struct owner_locks *owners = locks_of_owner(s);

    (void)err;
    if (owners != NULL)
        release_owners(s, owners);
    else
        let_all_go(s, &how);
    return ST_OK;
}

enum status session_unlock_all(struct session *s, struct err *err)
{
    return release_all(s, err);
}

enum status session_bound_commit(struct session *s, tstamp *io_until, struct err *err)
{
    struct txn_patience how = session_patience(s);
    tstamp now, until;
    enum status st = ST_OK;

    if (s->mode == TXN_READ_ONLY || s->locks->n == s->locks->n_for_txn)
        return ST_OK;
    now = s->env.txn_us * 1000 + mono_now() - s->txn_mono_ns;
    TRY(advisory_lease(s->db->advisory, &s->locks->me, now, &how, &until, err));
    *io_until = until < *io_until ? until : *io_until;
out:
    return st;
}

void session_end_txn_locks(struct session *s)
{
    struct session_locks *l = s->locks;

    release_owners(s, &l->of_load);
    if (l->n_for_txn > 0) {
        struct txn_patience how = session_patience(s);
        size_t n = 0;

        for (size_t i = 0; i < l->n; i++)
            if (!l->items[i].for_txn)
                l->items[n++] = l->items[i];
        l->n = n;
        l->n_for_txn = 0;
        let_released_go(s, &how);
    }
    if (l->shown.locking.start != 0) {
        l->shown.locking = (struct txn_id){0};
        activity_set_advisory(s->activity, &l->shown);
    }
    txn_free(l->beside);
    l->beside = NULL;
}

bool session_holds_locks(const struct session *s)
{
    return s->locks->n > s->locks->n_for_txn;
}

void session_open_locks(struct session *s)
{
    s->locks = xcalloc(1, sizeof *s->locks);
    s->locks->me.database = s->database;
    s->locks->calls =
        (struct func_locks){.take = take, .release = release, .release_all = release_all, .arg = s};
    s->env.locks = &s->locks->calls;
}

void session_close_locks(struct session *s)
{
    struct txn_patience how = {.deadline_mono_ns = mono_now() + CLOSE_NS};

    let_all_go(s, &how);
    ARRAY_FINI(&s->locks->of_load);
    free(s->locks->items);
    free(s->locks);
}
