#include "storage/engine/write_behind.h"

#include <errno.h>

#include "base/check.h"
#include "base/mutant.h"
#include "storage/engine/engine_int.h"

enum { OWNERS_AT_ONCE = 64 }; /* in one transaction, for which all other owners wait */

void write_behind_init(struct write_behind *w)
{
    pthread_rwlockattr_t attr;

    /* Busy workers would otherwise keep a checkpoint waiting for ever. */
    pthread_rwlockattr_init(&attr);
    pthread_rwlockattr_setkind_np(&attr, PTHREAD_RWLOCK_PREFER_WRITER_NONRECURSIVE_NP);
    pthread_rwlock_init(&w->gate, &attr);
    pthread_rwlockattr_destroy(&attr);
    pthread_mutex_init(&w->list_mu, NULL);
}

void write_behind_fini(struct write_behind *w)
{
    ASSERT(w->first == NULL); /* A2: closing takes a checkpoint */
    pthread_rwlock_destroy(&w->gate);
    pthread_mutex_destroy(&w->list_mu);
}

void write_behind_enter(struct engine *e)
{
    pthread_rwlock_rdlock(&e->behind.gate);
}

void write_behind_leave(struct engine *e)
{
    pthread_rwlock_unlock(&e->behind.gate);
}

bool write_behind_is_allowed(struct engine *e)
{
    return (e->behind.n_exact == 0 || MUTATED(state_behind_during_checkpoint)) &&
           atomic_load_explicit(&e->behind.bytes, memory_order_relaxed) < WRITE_BEHIND_BYTES_MAX;
}

static void link_owner(struct write_behind *w, struct behind_owner *o)
{
    pthread_mutex_lock(&w->list_mu);
    o->prev = NULL;
    o->next = w->first;
    if (o->next != NULL)
        o->next->prev = o;
    w->first = o;
    pthread_mutex_unlock(&w->list_mu);
}

static void unlink_owner(struct write_behind *w, struct behind_owner *o)
{
    pthread_mutex_lock(&w->list_mu);
    *(o->prev != NULL ? &o->prev->next : &w->first) = o->next;
    if (o->next != NULL)
        o->next->prev = o->prev;
    pthread_mutex_unlock(&w->list_mu);
}

void write_behind_note(struct engine *e, struct behind_owner *o, size_t bytes)
{
    struct write_behind *w = &e->behind;

    if (bytes == o->bytes)
        return;
    if (o->bytes == 0)
        link_owner(w, o);
    else if (bytes == 0)
        unlink_owner(w, o);
    atomic_fetch_add_explicit(&w->bytes, bytes - o->bytes, memory_order_relaxed); /* may wrap */
    o->bytes = bytes;
}

/* Stores the rows of up to n owners of the list, from `first` on. This goes past engine_commit(),
 * because a failed engine refuses commits and may still take a checkpoint when it is closed. */
static enum status store_locked(struct engine *e, struct behind_owner *first, size_t n,
                                struct err *err)
{
    struct behind_owner *end = first;
    struct engine_txn *x = NULL;
    enum status st;

    TRY(engine_fault(e, "engine.write_behind", ENOSPC, err));
    TRY(engine_begin(e, &x, err));
    for (; end != NULL && n > 0; end = end->next, n--)
        TRY(end->put(end->arg, x, err));
    TRY(e->ops->apply(e, engine_batch_of(x), ENGINE_NOSYNC, err));
    for (struct behind_owner *o = first, *next; o != end; o = next) {
        next = o->next;
        o->stored(o->arg);
        write_behind_note(e, o, 0);
    }
out:
    engine_abort(x);
    if (st == ST_FATAL)
        atomic_store(&e->failed, true); /* E4 */
    return st;
}

enum status write_behind_store(struct engine *e, struct behind_owner *o, struct err *err)
{
    enum status st;

    pthread_rwlock_wrlock(&e->behind.gate);
    st = o->bytes == 0 ? ST_OK : store_locked(e, o, 1, err);
    pthread_rwlock_unlock(&e->behind.gate);
    return st;
}

void write_behind_detach(struct engine *e, struct behind_owner *o)
{
    pthread_rwlock_wrlock(&e->behind.gate);
    if (o->bytes > 0 && !MUTATED(state_behind_at_close) && store_locked(e, o, 1, NULL) != ST_OK) {
        e->behind.is_incomplete = true;
        atomic_store(&e->failed, true);
    }
    write_behind_note(e, o, 0);
    pthread_rwlock_unlock(&e->behind.gate);
}

/* The gate is released between transactions, so that applying goes on. The list only shrinks
 * meanwhile, because every commit now takes its owner's rows along. */
enum status write_behind_suspend(struct engine *e, struct err *err)
{
    struct write_behind *w = &e->behind;
    enum status st = ST_OK;

    pthread_rwlock_wrlock(&w->gate);
    w->n_exact++;
    while (st == ST_OK && w->first != NULL && !MUTATED(state_behind_at_checkpoint)) {
        st = store_locked(e, w->first, OWNERS_AT_ONCE, err);
        pthread_rwlock_unlock(&w->gate);
        pthread_rwlock_wrlock(&w->gate);
    }
    if (st == ST_OK && w->is_incomplete)
        st = err_set(err, ST_FATAL, SQLSTATE_IO_ERROR,
                     "the state of a tablet could not be stored when it was closed");
    pthread_rwlock_unlock(&w->gate);
    return st;
}

void write_behind_resume(struct engine *e)
{
    pthread_rwlock_wrlock(&e->behind.gate);
    ASSERT(e->behind.n_exact > 0);
    e->behind.n_exact--;
    pthread_rwlock_unlock(&e->behind.gate);
}
