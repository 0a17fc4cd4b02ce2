#include <pthread.h>
#include <stdlib.h>
#include <string.h>

#include "base/admission.h"
#include "base/array.h"
#include "base/check.h"
#include "base/clock.h"
#include "base/memory_pressure.h"
#include "sql/catalog/change.h"
#include "sql/catalog/snapshot.h"

enum {
    CACHE_SNAPSHOTS = 8,
    LEASE_TRIES = 100,
    LOAD_TRIES = 20,
    LOAD_WAIT_MS = 200 /* for another thread's load; then each loads within its own deadline */
};

struct catalogs {
    ARRAY_OF(struct catalog *)
};

struct catalog_cache {
    struct txn_space *space;
    const struct system_views *views;
    struct memory_pool *memory;              /* borrowed; may be NULL */
    pthread_mutex_t mu;                      /* guards all below */
    pthread_cond_t loaded;                   /* `loading` has ended */
    bool loading;                            /* a thread is reading the leased version */
    struct catalog *recent[CACHE_SNAPSHOTS]; /* most recently used first; owns a reference each */
    /* Versions that have left `recent`, while others hold them. Otherwise each stream that follows
     * a series of changes would load copies of its own. It owns a reference each. */
    struct catalogs held;
};

struct catalog_cache *catalog_cache_new(struct txn_space *space, struct memory_pool *memory,
                                        const struct system_views *views)
{
    struct catalog_cache *c = xcalloc(1, sizeof *c);
    pthread_condattr_t attr;

    c->space = space;
    c->views = views;
    c->memory = memory;
    pthread_mutex_init(&c->mu, NULL);
    pthread_condattr_init(&attr);
    pthread_condattr_setclock(&attr, CLOCK_MONOTONIC);
    pthread_cond_init(&c->loaded, &attr);
    pthread_condattr_destroy(&attr);
    return c;
}

static void release_all(struct catalogs *list)
{
    for (size_t i = 0; i < list->n; i++)
        catalog_unref(list->items[i]);
    ARRAY_FINI(list);
}

void catalog_cache_free(struct catalog_cache *c)
{
    if (c == NULL)
        return;
    for (size_t i = 0; i < CACHE_SNAPSHOTS; i++)
        catalog_unref(c->recent[i]);
    release_all(&c->held);
    pthread_cond_destroy(&c->loaded);
    pthread_mutex_destroy(&c->mu);
    free(c);
}

/* Moves entry i to the front. */
static void touch_locked(struct catalog_cache *c, size_t i)
{
    struct catalog *hit = c->recent[i];

    memmove(&c->recent[1], &c->recent[0], i * sizeof c->recent[0]);
    c->recent[0] = hit;
}

struct catalog *catalog_cache_find(struct catalog_cache *c, tstamp from)
{
    struct catalog *found = NULL;

    pthread_mutex_lock(&c->mu);
    for (size_t i = 0; i < CACHE_SNAPSHOTS && c->recent[i] != NULL; i++) {
        if (c->recent[i]->from == from) {
            found = catalog_ref(c->recent[i]);
            touch_locked(c, i);
            break;
        }
    }
    for (size_t i = 0; found == NULL && i < c->held.n; i++) {
        if (c->held.items[i]->from == from)
            found = catalog_ref(c->held.items[i]);
    }
    pthread_mutex_unlock(&c->mu);
    return found;
}

void catalog_cache_sweep(struct catalog_cache *c)
{
    struct catalogs unused = {0};

    pthread_mutex_lock(&c->mu);
    for (size_t i = c->held.n; i-- > 0;) {
        if (catalog_has_other_users(c->held.items[i]))
            continue;
        *ARRAY_PUSH(&unused) = c->held.items[i];
        c->held.items[i] = c->held.items[--c->held.n];
    }
    pthread_mutex_unlock(&c->mu);
    release_all(&unused);
}

static struct catalog *newer_within(struct catalog *best, struct catalog *other, tstamp t)
{
    return other != NULL && other->from <= t && (best == NULL || other->from > best->from) ? other
                                                                                           : best;
}

/* Returns a reference to the newest version at or before t, or NULL. */
static struct catalog *find_before(struct catalog_cache *c, tstamp t)
{
    struct catalog *best = NULL;

    pthread_mutex_lock(&c->mu);
    for (size_t i = 0; i < CACHE_SNAPSHOTS; i++)
        best = newer_within(best, c->recent[i], t);
    for (size_t i = 0; t != TSTAMP_MAX && i < c->held.n; i++)
        best = newer_within(best, c->held.items[i], t);
    if (best != NULL)
        (void)catalog_ref(best);
    pthread_mutex_unlock(&c->mu);
    return best;
}

struct catalog *catalog_cache_last(struct catalog_cache *c)
{
    return find_before(c, TSTAMP_MAX);
}

/* Once the newest version has been read anew, the earlier ones alone keep dropped objects in memory. */
static void evict_outdated_locked(struct catalog_cache *c)
{
    const struct catalog *snap = c->recent[0];

    for (size_t i = 1; i < CACHE_SNAPSHOTS && c->recent[i] != NULL; i++) {
        if (c->recent[i]->from >= snap->from || catalog_shares_objects(c->recent[i], snap))
            return;
    }
    for (size_t i = 1; i < CACHE_SNAPSHOTS && c->recent[i] != NULL; i++) {
        *ARRAY_PUSH(&c->held) = c->recent[i];
        c->recent[i] = NULL;
    }
}

static void remember(struct catalog_cache *c, struct catalog *snap)
{
    size_t at = CACHE_SNAPSHOTS - 1;
    bool newest;

    pthread_mutex_lock(&c->mu);
    /* Reads of the past do not push out the version that the next one is made from. */
    newest = c->recent[at] != NULL && c->recent[at]->from > snap->from;
    for (size_t i = 0; newest && i < at; i++)
        newest = c->recent[at]->from > c->recent[i]->from;
    at -= newest;
    if (c->recent[at] != NULL)
        *ARRAY_PUSH(&c->held) = c->recent[at];
    touch_locked(c, at);
    c->recent[0] = catalog_ref(snap);
    evict_outdated_locked(c);
    pthread_mutex_unlock(&c->mu);
    catalog_cache_sweep(c);
}

/* `at` is the transaction's timestamp or version; 0 is now. */
static enum status read_version(struct catalog_cache *c, struct txn *t, tstamp at,
                                struct catalog **out, struct err *err)
{
    struct catalog *known = find_before(c, at != 0 ? at : TSTAMP_MAX);
    bool in_background = !memory_pool_is_attached();
    enum status st;

    /* Sessions share the version, so it is charged whichever thread happens to load it. */
    if (in_background)
        memory_pool_attach(c->memory);
    st = catalog_read(t, known, c->views, out, err);
    if (in_background)
        memory_pool_attach(NULL);
    catalog_unref(known);
    return st;
}

/* Reads the catalog at a timestamp; 0 is now. */
static enum status load_at(struct catalog_cache *c, tstamp t, const struct txn_patience *how,
                           struct catalog **out, struct err *err)
{
    struct txn_options opts = {.mode = TXN_READ_ONLY, .read_ts = t};
    enum status st = ST_OK;
    struct catalog *snap = NULL;
    struct txn *txn = NULL;

    if (how != NULL) {
        opts.deadline_mono_ns = how->deadline_mono_ns;
        opts.cancel = how->cancel;
    }
    TRY(txn_begin(c->space, &opts, &txn, err));
    TRY(read_version(c, txn, t, &snap, err));
    TRY(txn_answer(txn, err));
    *out = catalog_ref(snap);
out:
    catalog_unref(snap);
    txn_free(txn);
    return st;
}

/* All sessions of a node want a new version at the same moment: one reads it for all. True: that is the caller, who calls end_load(). */
static bool begin_load(struct catalog_cache *c)
{
    struct timespec until = cond_deadline(LOAD_WAIT_MS * (int64_t)NS_PER_MS);
    bool first;

    admission_release();
    pthread_mutex_lock(&c->mu);
    while (c->loading && pthread_cond_timedwait(&c->loaded, &c->mu, &until) == 0)
        ;
    first = !c->loading;
    c->loading = true;
    pthread_mutex_unlock(&c->mu);
    if (first)
        admission_pin(); /* other sessions wait for it */
    return first;
}

static void end_load(struct catalog_cache *c)
{
    admission_unpin();
    pthread_mutex_lock(&c->mu);
    c->loading = false;
    pthread_cond_broadcast(&c->loaded);
    pthread_mutex_unlock(&c->mu);
}

/* At the version's own timestamp: a read of the present would wait for the next change, and never catch up with a series of them.
 * A version older than the history is read at the present, and may turn out to be replaced. */
static enum status load_version(struct catalog_cache *c, tstamp from,
                                const struct txn_patience *how, struct catalog **out,
                                struct err *err)
{
    struct err why;
    enum status st = load_at(c, from, how, out, &why);

    if (st != ST_OK && strcmp(why.sqlstate, SQLSTATE_SNAPSHOT_TOO_OLD) == 0)
        st = load_at(c, 0, how, out, &why);
    if (st == ST_OK)
        remember(c, *out);
    else if (err != NULL)
        *err = why;
    return st;
}

static enum status find_or_load(struct catalog_cache *c, tstamp from,
                                const struct txn_patience *how, struct catalog **out,
                                struct err *err)
{
    enum status st = ST_OK;
    bool first;

    *out = catalog_cache_find(c, from);
    if (*out != NULL)
        return ST_OK;
    first = begin_load(c);
    *out = catalog_cache_find(c, from);
    if (*out == NULL)
        st = load_version(c, from, how, out, err);
    if (first)
        end_load(c);
    return st;
}

enum status catalog_cache_current(struct catalog_cache *c, const struct txn_patience *how,
                                  struct txn_schema_lease *out_lease, struct catalog **out,
                                  struct err *err)
{
    return catalog_cache_for(c, how, NULL, out_lease, out, err);
}

enum status catalog_cache_for(struct catalog_cache *c, const struct txn_patience *how,
                              const struct schema_scope *uses, struct txn_schema_lease *out_lease,
                              struct catalog **out, struct err *err)
{
    enum status st;

    for (int i = 0; i < LOAD_TRIES; i++) {
        struct catalog *snap;
        struct txn_schema_lease lease;

        TRY(txn_schema_lease(c->space, how, uses, &lease, err));
        TRY(find_or_load(c, lease.from, how, &snap, err));
        if (snap->from == lease.from) {
            *out_lease = lease;
            *out = snap;
            return ST_OK;
        }
        catalog_unref(snap);
    }
    st = err_set(err, ST_ABORT, SQLSTATE_SERIALIZATION_FAILURE,
                 "could not serialize access: the schema kept changing while it was being read");
out:
    return st;
}

enum status catalog_cache_as_of(struct catalog_cache *c, tstamp t, const struct txn_patience *how,
                                struct catalog **out, struct err *err)
{
    struct txn_options opts = {.mode = TXN_READ_ONLY, .read_ts = t};
    struct txn *txn = NULL;
    struct catalog *snap;
    tstamp from;
    enum status st;

    /* A node without a replica of the catalog would ask another one, for each read. */
    snap = txn_schema_known(c->space, t, &from) ? catalog_cache_find(c, from) : NULL;
    if (snap != NULL) {
        *out = snap;
        return ST_OK;
    }
    if (how != NULL) {
        opts.deadline_mono_ns = how->deadline_mono_ns;
        opts.cancel = how->cancel;
    }
    TRY(txn_begin(c->space, &opts, &txn, err));
    TRY(catalog_version(txn, &from, err));
    /* One object per version, so that plans made for it are found again; and whoever reads the past again and again reads one row. */
    snap = catalog_cache_find(c, from);
    if (snap == NULL) {
        TRY(read_version(c, txn, from, &snap, err));
        remember(c, snap);
    }
    st = txn_answer(txn, err);
    if (st == ST_OK)
        *out = snap;
    else
        catalog_unref(snap);
out:
    txn_free(txn);
    return st;
}

enum status catalog_cache_snapshot(struct catalog_cache *c, const struct txn_patience *how,
                                   struct txn **out_txn, struct catalog **out, struct err *err)
{
    struct txn_options opts = {
        .mode = TXN_READ_ONLY, .cancel = how->cancel, .deadline_mono_ns = how->deadline_mono_ns};

    for (int i = 0; i < LEASE_TRIES; i++) {
        struct txn_schema_lease lease;
        struct catalog *snap;
        struct txn *t;
        enum status st = catalog_cache_current(c, how, &lease, &snap, err);

        if (st != ST_OK)
            return st;
        st = txn_begin(c->space, &opts, &t, err);
        if (st != ST_OK) {
            catalog_unref(snap);
            return st;
        }
        if (txn_read_ts(t) >= lease.from && txn_read_ts(t) < lease.until &&
            txn_set_schema(t, &lease)) {
            *out_txn = t;
            *out = snap;
            return ST_OK;
        }
        txn_free(t);
        catalog_unref(snap);
    }
    return err_set(err, ST_ABORT, SQLSTATE_SERIALIZATION_FAILURE,
                   "could not serialize access: the schema kept changing while a schema lease was "
                   "being acquired");
}
