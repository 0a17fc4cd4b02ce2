#include "sql/services/locks/advisory.h"

#include <pthread.h>
#include <stdlib.h>
#include <string.h>

#include "base/array.h"
#include "base/check.h"
#include "base/clock.h"
#include "base/keycodec.h"
#include "base/time_account.h"
#include "base/trace_recorder.h"
#include "base/wait_state.h"
#include "sql/catalog/catalog.h"
#include "sql/limits.h"
#include "sql/services/locks/advisory_rows.h"
#include "txn/admin/shown.h"
#include "txn/admin/version.h"
#include "txn/core/conflict.h"
#include "txn/core/idmap.h"
#include "txn/gateway/row_locks.h"
#include "txn/run.h"

enum {
    TRIES = 50,
    RELEASES_PER_TXN = 500,
    TRY_NS = NS_PER_MS, /* who does not want to wait waits so long for others' transactions */
    RELEASE_S = 2,      /* and so long for the locks of those that have ended */
    NAP_MIN_NS = 2 * NS_PER_MS,
    NAP_MAX_NS = 50 * NS_PER_MS
};

struct advisory {
    struct txn_space *space;
    int64_t lease_ns;
    pthread_mutex_t renewing; /* held while the lease is renewed, which is a commit; before mu */
    pthread_mutex_t mu;       /* a leaf; guards the rest */
    struct txn_id id;         /* of the lease; start 0: there is none */
    tstamp until;
    size_t n_holders; /* sessions that rely on it */
    int64_t n_entered;
    struct letting_go {
        struct func_lock lock;
        struct advisory_holder me;
    } * owed; /* given up, but written down still */
    size_t n_owed, cap_owed;
};

struct advisory *advisory_new(struct txn_space *space, int64_t lease_ns)
{
    struct advisory *a = xcalloc(1, sizeof *a);

    a->space = space;
    a->lease_ns = lease_ns != 0 ? lease_ns : ADVISORY_LEASE_S * (int64_t)NS_PER_S;
    pthread_mutex_init(&a->renewing, NULL);
    pthread_mutex_init(&a->mu, NULL);
    return a;
}

void advisory_free(struct advisory *a)
{
    if (a == NULL)
        return;
    free(a->owed);
    pthread_mutex_destroy(&a->mu);
    pthread_mutex_destroy(&a->renewing);
    free(a);
}

static enum status lost(struct err *err)
{
    (void)err_set(err, ST_REJECT, SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE,
                  "the session has lost its advisory locks: its node was unreachable for too long");
    return err_hint(err, "Reconnect, or release them with pg_advisory_unlock_all().");
}

/* Transactions of their own */

/* As young as can be: it wounds nobody. */
static enum status begin(struct advisory *a, const struct txn_patience *how, struct txn **out,
                         struct err *err)
{
    struct txn_options opts = {
        .mode = TXN_READ_WRITE, .deadline_mono_ns = how->deadline_mono_ns, .cancel = how->cancel};

    return txn_begin(a->space, &opts, out, err);
}

/* fn may be run several times, also after it was committed without anybody knowing: nothing here minds. */
static enum status change(struct advisory *a, const struct txn_patience *how, txn_body *fn,
                          void *arg, tstamp *out_ts, struct err *err)
{
    return txn_run(a->space, (struct txn_work){fn, arg, .idempotent = true, .out_ts = out_ts}, how,
                   err);
}

/* A lease that has lapsed */

static enum status close_lease(struct txn *t, void *arg, struct err *err)
{
    struct lease_row row;
    enum status st = advisory_lease_get(t, *(struct txn_id *)arg, TXN_LOCK_EXCLUSIVE, &row, err);

    if (st != ST_OK)
        return st;
    if (!row.closed && row.until >= txn_id_of(t).start)
        return ST_NOTFOUND; /* it was renewed meanwhile */
    row.closed = true;
    return advisory_lease_put(t, *(struct txn_id *)arg, &row, err);
}

/* With all locks that rest on it. */
static enum status remove_lease(struct txn *t, void *arg, struct err *err)
{
    const struct txn_id *id = arg;
    struct buf start = {0}, end = {0}, key = {0};
    struct txn_scan_options opts = {.lock = TXN_LOCK_SHARED};
    struct txn_scan *scan = NULL;
    struct bytes k, v;
    struct holder_row h;
    enum status st = ST_OK;

    advisory_put_table(&start, HOLDERS);
    advisory_put_table(&end, LEASES);
    opts.start = buf_bytes(&start);
    opts.end = buf_bytes(&end);
    TRY(txn_scan_open(t, &opts, &scan, err));
    while ((st = txn_scan_next(scan, &k, &v, err)) == ST_OK) {
        TRY(advisory_read_holder(v, &h, err));
        if (txn_id_eq(h.lease, *id))
            TRY(txn_delete(t, k, err));
    }
    st = st == ST_NOTFOUND ? ST_OK : st;
    TRY(st);
    advisory_put_lease(&key, *id);
    TRY(txn_delete(t, buf_bytes(&key), err));
out:
    txn_scan_close(scan);
    buf_fini(&start);
    buf_fini(&end);
    buf_fini(&key);
    return st;
}

/* Frees the locks of a node that fell silent, at a timestamp above all that its sessions can have committed under them. */
static enum status bury(struct advisory *a, struct txn_id id, tstamp until,
                        const struct txn_patience *how, struct err *err)
{
    struct func_env env = {.cancel = how->cancel, .deadline_mono_ns = how->deadline_mono_ns};
    tstamp ts = 0;
    enum status st = ST_OK;

    while (ts <= until) {
        st = change(a, how, close_lease, &id, &ts, err);
        if (st == ST_NOTFOUND) /* renewed, or another has done it */
            return ST_OK;
        TRY(st);
        TRY(limit_time(&env, err));
    }
    TRY(change(a, how, remove_lease, &id, NULL, err));
out:
    return st;
}

/* The lease of this node */

struct renewal {
    int64_t lasts_ns;
    struct txn_id id; /* start 0: a new one */
    tstamp until;
};

static enum status renew(struct txn *t, void *arg, struct err *err)
{
    struct renewal *r = arg;
    struct txn_id id = r->id;
    struct lease_row row;
    enum status st = ST_OK;

    if (id.start == 0)
        id = txn_id_of(t);
    else
        TRY(advisory_lease_get(t, id, TXN_LOCK_EXCLUSIVE, &row, err));
    if (r->id.start != 0 && row.closed)
        return ST_NOTFOUND;
    r->until = txn_id_of(t).start + r->lasts_ns;
    TRY(advisory_lease_put(t, id, &(struct lease_row){.until = r->until}, err));
    if (r->id.start == 0)
        r->id = id;
out:
    return st;
}

static struct renewal current(struct advisory *a)
{
    struct renewal r;

    pthread_mutex_lock(&a->mu);
    r = (struct renewal){a->lease_ns, a->id, a->until};
    pthread_mutex_unlock(&a->mu);
    return r;
}

/* Sees to it that there is one, and that it lasts for a while after `now`. Where it cannot be renewed the old end counts. */
static enum status keep_lease(struct advisory *a, tstamp now, const struct txn_patience *how,
                              struct renewal *out, struct err *err)
{
    const tstamp enough = a->lease_ns / 3 * 2;
    enum status st = ST_OK;

    *out = current(a);
    if (out->id.start != 0 && out->until - now >= enough)
        return ST_OK;
    pthread_mutex_lock(&a->renewing);
    *out = current(a);
    if (out->id.start == 0 || out->until - now < enough) {
        struct renewal r = *out;

        st = change(a, how, renew, &r, NULL, err);
        pthread_mutex_lock(&a->mu);
        if (st == ST_OK)
            a->id = r.id, a->until = r.until;
        else if (st == ST_NOTFOUND) /* it had lapsed, and so have the locks */
            a->id.start = 0;
        pthread_mutex_unlock(&a->mu);
        *out = st == ST_OK ? r : *out;
    }
    pthread_mutex_unlock(&a->renewing);
    return st != ST_OK && st != ST_NOTFOUND && out->id.start != 0 && out->until > now ? ST_OK : st;
}

enum status advisory_lease(struct advisory *a, const struct advisory_holder *me, tstamp now,
                           const struct txn_patience *how, tstamp *out_until, struct err *err)
{
    struct renewal r = current(a);
    enum status st = ST_OK;

    if (txn_id_eq(r.id, me->lease))
        st = keep_lease(a, now, how, &r, err);
    if (st == ST_NOTFOUND || !txn_id_eq(r.id, me->lease))
        return lost(err);
    *out_until = r.until;
    return st;
}

/* Who holds a lock */

struct others {
    bool held;          /* by a session, in a mode that conflicts */
    uint32_t session;   /* one of those; 0: not known */
    struct txn_id dead; /* the lease of one that holds it has lapsed; start 0: none */
    tstamp dead_until;
};

static enum status weigh(struct txn *t, const struct holder_row *h, struct others *io,
                         struct err *err)
{
    struct lease_row lease;
    enum status st = advisory_lease_get(t, h->lease, TXN_LOCK_SHARED, &lease, err);

    if (st == ST_NOTFOUND)
        return ST_OK;
    if (st != ST_OK)
        return st;
    if (lease.closed || lease.until < txn_id_of(t).start) {
        io->dead = h->lease;
        io->dead_until = lease.until;
    }
    io->held = true;
    io->session = h->session;
    return ST_OK;
}

static enum status find_others(struct txn *t, const struct func_lock *lock,
                               const struct advisory_holder *me, struct others *out,
                               struct err *err)
{
    struct buf start = {0}, end = {0};
    struct txn_scan_options opts = {.lock = TXN_LOCK_SHARED};
    struct txn_scan *scan = NULL;
    struct bytes k, v;
    struct holder_row h;
    enum status st = ST_OK;

    *out = (struct others){0};
    advisory_put_lock(&start, HOLDERS, lock);
    advisory_put_lock(&end, HOLDERS, lock);
    (void)key_prefix_end(&end); /* there is one: ids begin it */
    opts.start = buf_bytes(&start);
    opts.end = buf_bytes(&end);
    TRY(txn_scan_open(t, &opts, &scan, err));
    while ((st = txn_scan_next(scan, &k, &v, err)) == ST_OK) {
        TRY(advisory_read_holder(v, &h, err));
        if ((txn_id_eq(h.lease, me->lease) && h.number == me->number) || (h.shared && lock->shared))
            continue;
        if (h.database == 0 || h.database == me->database)
            TRY(weigh(t, &h, out, err));
    }
    st = st == ST_NOTFOUND ? ST_OK : st;
out:
    txn_scan_close(scan);
    buf_fini(&start);
    buf_fini(&end);
    return st;
}

/* Taking one */

struct waiting {
    int64_t since, nap; /* mono_now(), ns */
    uint32_t holder;    /* the session for which it has waited since holder_mono */
    int64_t holder_mono;
};

static enum status nap(struct waiting *w, const struct advisory_wait *how, struct err *err)
{
    struct func_env env = {.cancel = how->patience.cancel,
                           .deadline_mono_ns = how->patience.deadline_mono_ns};
    struct time_span wait = time_span_begin();
    uint32_t holder = how->holder != NULL ? *how->holder : 0;

    if (w->nap == 0 || holder != w->holder) {
        w->holder = holder;
        w->holder_mono = wait.start_mono;
    }
    w->nap = w->nap == 0 ? NAP_MIN_NS : w->nap < NAP_MAX_NS ? 2 * w->nap : w->nap;
    wait_state_set(WAIT_LOCK);
    mono_sleep_until(mono_now() + w->nap);
    time_span_end_lock_wait(wait, holder);
    trace_cover_polls(w->holder_mono);
    if (how->lock_timeout_ns > 0 && mono_now() - w->since >= how->lock_timeout_ns)
        return err_set(err, ST_REJECT, SQLSTATE_LOCK_NOT_AVAILABLE,
                       "canceling statement due to lock timeout");
    return limit_time(&env, err);
}

/* A transaction does not wait for its locks to be released, so its client may be ahead of the
 * message. Such a lock is free already, as is one for which the leader names no holder. */
static bool is_held_by_open_txn(const struct advisory_wait *how, const struct err *refusal)
{
    struct conflict c;

    return how->is_open == NULL ||
           (conflict_read(refusal->detail, &c) && c.by.start != 0 && how->is_open(how->arg, c.by));
}

/* *out_got false: somebody else's transaction has it, and `how` says not to wait. */
static enum status lock_one(struct txn *t, const struct func_lock *lock, uint32_t database,
                            const struct advisory_wait *how, bool *out_got, struct err *err)
{
    const int64_t until_mono = mono_now() + RELEASE_S * (int64_t)NS_PER_S;
    struct buf key = {0};
    struct err why;
    enum status st;
    bool is_refused;

    advisory_put_lock(&key, POINTS, lock);
    if (database != 0)
        key_put_int(&key, database, KEY_ASC);
    txn_set_lock_timeout(t, how->never ? TRY_NS : how->lock_timeout_ns);
    do {
        st = txn_lock_name(t, buf_bytes(&key), lock->shared ? TXN_LOCK_SHARED : TXN_LOCK_EXCLUSIVE,
                           &why);
        is_refused =
            how->never && st == ST_REJECT && strcmp(why.sqlstate, SQLSTATE_LOCK_NOT_AVAILABLE) == 0;
    } while (is_refused && !is_held_by_open_txn(how, &why) && mono_now() < until_mono);
    txn_set_lock_timeout(t, how->lock_timeout_ns);
    buf_fini(&key);
    *out_got = st == ST_OK;
    if (is_refused)
        return ST_OK;
    if (st != ST_OK && err != NULL)
        *err = why;
    return st;
}

static bool databases_are_apart(const struct advisory *a)
{
    return version_allows(txn_cluster_version(a->space), FEATURE_DATABASE_LOCKS);
}

static enum status lock_point(struct advisory *a, struct txn *t, const struct func_lock *lock,
                              const struct advisory_holder *me, const struct advisory_wait *how,
                              bool *out_got, struct err *err)
{
    uint32_t own = me->database == CATALOG_THE_DATABASE ? 0 : me->database;

    if (own != 0 && !databases_are_apart(a)) {
        enum status st = lock_one(t, lock, 0, how, out_got, err);

        if (st != ST_OK || !*out_got)
            return st;
    }
    return lock_one(t, lock, own, how, out_got, err);
}

/* One look at the lock in a young transaction, which has its point meanwhile unless has_point. What the dead hold is freed. With
 * `write` it ends as a holder's row. ST_ABORT: look again. */
static enum status look(struct advisory *a, const struct func_lock *lock,
                        const struct advisory_holder *me, bool has_point, bool write,
                        const struct advisory_wait *how, bool *out_got, struct err *err)
{
    struct buf key = {0}, value = {0};
    struct others others = {0};
    struct lease_row lease;
    struct txn *t = NULL;
    enum status st = ST_OK;

    *out_got = true;
    TRY(begin(a, &how->patience, &t, err));
    if (!has_point && how->on_request != NULL)
        how->on_request(how->arg, txn_id_of(t));
    if (!has_point)
        TRY(lock_point(a, t, lock, me, how, out_got, err));
    if (!*out_got)
        goto out;
    TRY(find_others(t, lock, me, &others, err));
    *out_got = !others.held;
    if (others.held || !write) {
        TRY(txn_answer(t, err));
    } else {
        TRY(advisory_lease_get(t, me->lease, TXN_LOCK_SHARED, &lease, err));
        if (lease.closed)
            st = ST_NOTFOUND;
        TRY(st);
        advisory_put_holder(lock, me, &key, &value);
        if (me->database != 0 && databases_are_apart(a)) {
            buf_put_u32(&value, me->database);
            buf_put_u32(&value, me->session);
        }
        TRY(txn_put(t, buf_bytes(&key), buf_bytes(&value), err));
        TRY(txn_commit_wait(t, NULL, err));
    }
out:
    if (!has_point && how->on_request != NULL)
        how->on_request(how->arg, (struct txn_id){0});
    txn_free(t);
    buf_fini(&key);
    buf_fini(&value);
    if (st == ST_OK && others.dead.start != 0) {
        st = bury(a, others.dead, others.dead_until, &how->patience, err);
        return st == ST_OK ? ST_ABORT : st;
    }
    if (st == ST_OK && others.session != 0 && how->on_held != NULL)
        return how->on_held(how->arg, others.session, err);
    return st;
}

enum status advisory_take_point(struct advisory *a, struct txn *t, const struct func_lock *lock,
                                const struct advisory_holder *me, bool has_point,
                                const struct advisory_wait *how, bool *out_got, struct err *err)
{
    struct waiting w = {.since = mono_now()};
    enum status st = ST_OK;

    /* Whoever is told no must not keep the point: he looks first, in a transaction that ends at once. */
    if (how->never) {
        do {
            st = look(a, lock, me, has_point, false, how, out_got, err);
        } while (st == ST_ABORT &&
                 limit_time(&(struct func_env){.cancel = how->patience.cancel}, err) == ST_OK);
        if (st != ST_OK || !*out_got)
            return st;
    }
    for (;;) {
        TRY(lock_point(a, t, lock, me, how, out_got, err)); /* again: it may have been lost since */
        if (!*out_got)
            return ST_OK;
        st = look(a, lock, me, true, false, how, out_got, err);
        if ((st == ST_OK && *out_got) || (st != ST_OK && st != ST_ABORT))
            return st;
        if (st == ST_OK && how->never)
            return ST_OK;
        TRY(nap(&w, how, err));
    }
out:
    return st;
}

enum status advisory_is_free(struct advisory *a, const struct func_lock *lock,
                             const struct txn_patience *how, bool *out, struct err *err)
{
    const struct advisory_wait wait = {.patience = *how, .never = true};
    enum status st = ST_ABORT;

    for (int i = 0; i < TRIES && st == ST_ABORT; i++)
        st = look(a, lock, &(struct advisory_holder){0}, true, false, &wait, out, err);
    return st;
}

static enum status enter(struct advisory *a, struct advisory_holder *me,
                         const struct txn_patience *how, struct err *err)
{
    struct renewal r;
    struct txn *t = NULL;
    enum status st = ST_OK;

    TRY(begin(a, how, &t, err));
    do {
        st = keep_lease(a, txn_id_of(t).start, how, &r, err);
    } while (st == ST_NOTFOUND); /* the old one had lapsed: then there is a new one */
    TRY(st);
    me->lease = r.id;
    pthread_mutex_lock(&a->mu);
    me->number = ++a->n_entered;
    a->n_holders++;
    pthread_mutex_unlock(&a->mu);
out:
    txn_free(t);
    return st;
}

enum status advisory_hold(struct advisory *a, const struct func_lock *lock,
                          struct advisory_holder *me, bool has_point,
                          const struct advisory_wait *how, bool *out_got, struct err *err)
{
    struct waiting w = {.since = mono_now()};
    enum status st = ST_OK;

    if (me->lease.start == 0)
        TRY(enter(a, me, &how->patience, err));
    for (;;) {
        st = look(a, lock, me, has_point, true, how, out_got, err);
        if (st == ST_NOTFOUND)
            return lost(err);
        if ((st == ST_OK && (*out_got || how->never)) ||
            (st != ST_OK && st != ST_ABORT && st != ST_UNKNOWN))
            return st;
        TRY(nap(&w, how, err));
    }
out:
    return st;
}

struct holders {
    const struct func_lock *locks;
    size_t n;
    const struct advisory_holder *me;
};

static enum status remove_holders(struct txn *t, void *arg, struct err *err)
{
    const struct holders *h = arg;
    enum status st = ST_OK;

    for (size_t i = 0; st == ST_OK && i < h->n; i++) {
        struct buf key = {0}, value = {0};

        advisory_put_holder(&h->locks[i], h->me, &key, &value);
        st = txn_delete(t, buf_bytes(&key), err);
        buf_fini(&key);
        buf_fini(&value);
    }
    return st;
}

void advisory_let_many_go(struct advisory *a, const struct func_lock *locks, size_t n,
                          const struct advisory_holder *me, const struct txn_patience *how)
{
    for (size_t at = 0; at < n; at += RELEASES_PER_TXN) {
        struct holders some = {locks + at, n - at < RELEASES_PER_TXN ? n - at : RELEASES_PER_TXN,
                               me};

        if (change(a, how, remove_holders, &some, NULL, NULL) == ST_OK)
            continue;
        pthread_mutex_lock(&a->mu);
        a->owed = array_reserve(a->owed, &a->cap_owed, a->n_owed + some.n, sizeof *a->owed);
        for (size_t i = 0; i < some.n; i++)
            a->owed[a->n_owed++] = (struct letting_go){some.locks[i], *me};
        pthread_mutex_unlock(&a->mu);
    }
}

void advisory_let_go(struct advisory *a, const struct func_lock *lock,
                     const struct advisory_holder *me, const struct txn_patience *how)
{
    advisory_let_many_go(a, lock, 1, me, how);
}

void advisory_leave(struct advisory *a, struct advisory_holder *me)
{
    if (me->lease.start == 0)
        return;
    me->lease.start = 0;
    pthread_mutex_lock(&a->mu);
    a->n_holders--;
    pthread_mutex_unlock(&a->mu);
}

static void pay(struct advisory *a, const struct txn_patience *how)
{
    struct letting_go *owed;
    size_t n;

    pthread_mutex_lock(&a->mu);
    owed = a->owed;
    n = a->n_owed;
    a->owed = NULL;
    a->n_owed = a->cap_owed = 0;
    pthread_mutex_unlock(&a->mu);
    for (size_t i = 0; i < n; i++)
        advisory_let_go(a, &owed[i].lock, &owed[i].me, how);
    free(owed);
}

int64_t advisory_round(struct advisory *a)
{
    struct txn_patience how = {.deadline_mono_ns = mono_now() + a->lease_ns / 3};
    struct renewal r;
    size_t n;

    pay(a, &how);
    pthread_mutex_lock(&a->mu);
    n = a->n_holders;
    pthread_mutex_unlock(&a->mu);
    if (n > 0) /* whoever relies on it learns of a failure: advisory_lease() */
        (void)keep_lease(a, TSTAMP_MAX / 2, &how, &r, NULL);
    return a->lease_ns / 3;
}

/* Showing them */

bool advisory_of_point(struct bytes key, struct advisory_shown *out)
{
    struct rd r = rd_of(key);

    if (!advisory_get_lock(&r, POINTS, &out->lock))
        return false;
    out->database = rd_left(&r) > 0 ? (uint32_t)key_get_int(&r, KEY_ASC) : CATALOG_THE_DATABASE;
    return !r.bad;
}

enum status advisory_each_held(struct txn_space *space, const struct txn_patience *how,
                               void (*fn)(void *arg, const struct advisory_shown *held), void *arg,
                               struct err *err)
{
    const struct txn_options now = {
        .mode = TXN_READ_ONLY, .deadline_mono_ns = how->deadline_mono_ns, .cancel = how->cancel};
    struct buf start = {0}, end = {0};
    struct txn_scan_options opts = {.lock = TXN_LOCK_NONE};
    struct txn_scan *scan = NULL;
    struct txn *t = NULL;
    struct bytes k, v;
    enum status st;

    advisory_put_table(&start, HOLDERS);
    advisory_put_table(&end, LEASES);
    opts.start = buf_bytes(&start);
    opts.end = buf_bytes(&end);
    TRY(txn_begin(space, &now, &t, err));
    TRY(txn_scan_open(t, &opts, &scan, err));
    while ((st = txn_scan_next(scan, &k, &v, err)) == ST_OK) {
        struct advisory_shown held;
        struct rd key = rd_of(k);
        struct lease_row lease;
        struct holder_row h;

        TRY(advisory_read_holder(v, &h, err));
        st = advisory_lease_get(t, h.lease, TXN_LOCK_NONE, &lease, err);
        if (st == ST_NOTFOUND)
            continue;
        TRY(st);
        if (lease.closed || lease.until < txn_now(space) ||
            !advisory_get_lock(&key, HOLDERS, &held.lock))
            continue;
        held.lock.shared = h.shared;
        held.database = h.database;
        held.session = h.session;
        fn(arg, &held);
    }
out:
    txn_scan_close(scan);
    txn_free(t);
    buf_fini(&start);
    buf_fini(&end);
    return st == ST_NOTFOUND ? ST_OK : st;
}
