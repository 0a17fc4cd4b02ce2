/* Advisory locks as a session has them: how often it has taken each, and until when. */
#include <stdlib.h>

#include "base/array.h"
#include "base/check.h"
#include "base/clock.h"
#include "sql/services/locks/advisory.h"
#include "sql/session/restriction.h"
#include "sql/session/session_int.h"

enum { CLOSE_NS = NS_PER_S }; /* who closes waits no longer to be rid of a lock; the node goes on */

struct session_locks {
    struct func_locks calls;
    struct advisory_holder me;
    struct held_lock {
        struct func_lock lock;
        bool for_txn;
        size_t n; /* taken so often */
    } * items;
    size_t n, cap, n_for_txn;
    struct txn *beside; /* has those of a transaction that only reads; or NULL */
};

static bool is_lock(const struct func_lock *a, const struct func_lock *b)
{
    return a->key == b->key && a->pair == b->pair && a->shared == b->shared;
}

static struct held_lock *find(struct session_locks *l, const struct func_lock *lock, bool for_txn)
{
    for (size_t i = 0; i < l->n; i++) {
        if (l->items[i].for_txn == for_txn && is_lock(&l->items[i].lock, lock))
            return &l->items[i];
    }
    return NULL;
}

static void add(struct session_locks *l, const struct func_lock *lock, bool for_txn)
{
    struct held_lock *h = find(l, lock, for_txn);

    if (h != NULL) {
        h->n++;
        return;
    }
    *ARRAY_PUSH(l) = (struct held_lock){*lock, for_txn, 1};
    l->n_for_txn += for_txn;
}

static void drop(struct session_locks *l, struct held_lock *h)
{
    l->n_for_txn -= h->for_txn;
    *h = l->items[--l->n];
}

/* The transaction that locks points: the session's, or one beside it where that cannot. */
static enum status locking_txn(struct session *s, struct txn **out, struct err *err)
{
    struct txn_options opts = {.mode = TXN_READ_WRITE, .cancel = &s->cancel};
    enum status st = ST_OK;

    *out = s->txn;
    if (s->txn != NULL && s->mode == TXN_READ_WRITE && !s->never_writes)
        return ST_OK;
    if (s->locks->beside == NULL)
        st = txn_begin(s->db->opts.space, &opts, &s->locks->beside, err);
    if (s->locks->beside != NULL)
        txn_set_deadline(s->locks->beside, session_deadline(s));
    *out = s->locks->beside;
    return st;
}

static bool txn_has_point(struct session_locks *l, const struct func_lock *lock)
{
    struct func_lock other = *lock;

    other.shared = !lock->shared;
    return find(l, lock, true) != NULL || find(l, &other, true) != NULL;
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
        add(s->locks, lock, true);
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
        TRY(advisory_hold(s->db->advisory, lock, &l->me, has_point, how, out_got, err));
        if (*out_got && has_point) {
            st = take_for_txn(s, lock, how, out_got, err); /* was it there all the time? */
            if (st != ST_OK)
                advisory_let_go(s->db->advisory, lock, &l->me, &how->patience);
        }
    }
    if (st == ST_OK && *out_got) {
        add(l, lock, false);
        if (s->routines.restriction != NULL)
            *ARRAY_PUSH(&s->routines.restriction->locks) = *lock;
        s->batch.kept |= s->mode == TXN_READ_WRITE; /* or it would be taken twice */
    }
out:
    return st;
}

static enum status take(void *arg, const struct func_lock *lock, bool for_txn, bool wait,
                        bool *out_got, struct err *err)
{
    struct session *s = arg;
    struct advisory_wait how = {session_patience(s), session_lock_timeout(s), !wait};

    return for_txn ? take_for_txn(s, lock, &how, out_got, err)
                   : take_for_session(s, lock, &how, out_got, err);
}

/* Also where nobody can be reached: the node tells them later. */
static void let_go(struct session *s, struct held_lock *h, const struct txn_patience *how)
{
    struct func_lock lock = h->lock;

    drop(s->locks, h);
    advisory_let_go(s->db->advisory, &lock, &s->locks->me, how);
    if (s->locks->n == s->locks->n_for_txn)
        advisory_leave(s->db->advisory, &s->locks->me);
}

/* A restricted operation can release only what it has taken. */
static bool may_release(struct restriction *r, const struct func_lock *lock)
{
    for (size_t i = r != NULL ? r->locks.n : 0; i-- > 0;) {
        if (is_lock(&r->locks.items[i], lock)) {
            ARRAY_REMOVE(&r->locks, i);
            return true;
        }
    }
    return r == NULL;
}

static enum status release(void *arg, const struct func_lock *lock, bool *out_held, struct err *err)
{
    struct session *s = arg;
    struct txn_patience how = session_patience(s);
    struct held_lock *h =
        may_release(s->routines.restriction, lock) ? find(s->locks, lock, false) : NULL;

    (void)err;
    *out_held = h != NULL;
    if (h == NULL)
        session_notice(s, SQLSTATE_WARNING, "WARNING", "you don't own a lock of type %s",
                       lock->shared ? "ShareLock" : "ExclusiveLock");
    else if (--h->n == 0)
        let_go(s, h, &how);
    return ST_OK;
}

static void let_all_go(struct session *s, const struct txn_patience *how)
{
    for (size_t i = s->locks->n; i-- > 0;) {
        if (!s->locks->items[i].for_txn)
            let_go(s, &s->locks->items[i], how);
    }
}

void session_unlock_restricted(struct session *s)
{
    struct restriction *r = s->routines.restriction;
    struct txn_patience how = session_patience(s);

    while (r->locks.n > 0) {
        struct held_lock *h = find(s->locks, &r->locks.items[--r->locks.n], false);

        if (h != NULL && --h->n == 0)
            let_go(s, h, &how);
    }
}

static enum status release_all(void *arg, struct err *err)
{
    struct session *s = arg;
    struct txn_patience how = session_patience(s);

    (void)err;
    if (s->routines.restriction != NULL)
        session_unlock_restricted(s);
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

    for (size_t i = l->n; l->n_for_txn > 0 && i-- > 0;) {
        if (l->items[i].for_txn)
            drop(l, &l->items[i]);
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
    free(s->locks->items);
    free(s->locks);
}
