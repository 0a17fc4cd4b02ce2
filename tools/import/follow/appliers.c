/*
 * A batch is a run of whole transactions. It writes its rows while the batches before it are still
 * in progress, except for the rows that those may have changed too. When they have committed, it
 * writes these late rows and its position, and commits. So every state of the destination is one
 * that the source has had (I12).
 *
 * Batches can also conflict in ways that keys do not show, as in a unique index. The destination is
 * serializable, so that causes an error or a wait, and never a wrong row. After either, all batches
 * in progress give up what they have written early, and run one after another. Only an error of a
 * batch that was written whole and in its turn is reported.
 */
#include "tools/import/follow/appliers.h"

#include <errno.h>

#include "base/check.h"
#include "base/clock.h"
#include "base/cond.h"
#include "tools/import/trust.h"

enum {
    KEY_BITS = 1 << 20,
    STALL_S = 5 /* without a commit, after which the first batch may be waiting for a later one */
};

struct applier {
    struct appliers *set;
    struct mrd_conn *conn;
    pthread_t thread;
    bool is_busy;    /* its thread is not joined yet */
    int64_t version; /* of the stored state that the batch follows */
    uint64_t lsn;
    char *update; /* the statement that stores the state after it */
    struct changes changes;
    uint8_t keys[KEY_BITS / 8]; /* a bit for the hash of each changed key; the shard's thread's */
};

struct appliers {
    const struct shard *shard;
    struct {
        ARRAY_OF(struct applier *)
    } list;
    size_t n_max;
    pthread_mutex_t mu; /* guards the rest */
    pthread_cond_t changed;
    int64_t version;  /* of the stored state; the batch that follows it has its turn */
    bool is_serial;   /* no batch may keep rows that it has written before its turn */
    enum status st;   /* of the first batch that has failed */
    struct err error; /* likewise */
};

/* One batch */

enum turn { TURN_NOW, TURN_LATER, TURN_NEVER, TURN_MUST_YIELD };

static enum turn turn_locked(const struct applier *a)
{
    if (a->set->st != ST_OK)
        return TURN_NEVER;
    if (a->set->version == a->version)
        return TURN_NOW;
    return a->set->is_serial ? TURN_MUST_YIELD : TURN_LATER;
}

static void become_serial_locked(struct appliers *set)
{
    set->is_serial = true;
    pthread_cond_broadcast(&set->changed);
}

static enum turn await_turn(struct applier *a, bool has_locks)
{
    struct appliers *set = a->set;
    enum turn turn;

    pthread_mutex_lock(&set->mu);
    while ((turn = turn_locked(a)) == TURN_LATER || (turn == TURN_MUST_YIELD && !has_locks)) {
        struct timespec until = cond_deadline(STALL_S * (int64_t)NS_PER_S);

        if (pthread_cond_timedwait(&set->changed, &set->mu, &until) == ETIMEDOUT && has_locks)
            become_serial_locked(set);
    }
    pthread_mutex_unlock(&set->mu);
    return turn;
}

static void roll_back(struct applier *a)
{
    if (mrd_connected(a->conn) && mrd_txn_state(a->conn) != MRD_IDLE)
        (void)mrd_run(a->conn, "ROLLBACK", NULL); /* If it fails, so does the next statement. */
}

/* Returns whether all rows are written, in a transaction whose turn it is. */
static bool write_ahead(struct applier *a)
{
    struct appliers *set = a->set;
    struct err ignored;
    enum turn turn;

    pthread_mutex_lock(&set->mu);
    turn = turn_locked(a);
    pthread_mutex_unlock(&set->mu);
    if (turn != TURN_LATER)
        return false;
    if (shard_begin_on(set->shard, a->conn, &ignored) == ST_OK &&
        changes_write_on(&a->changes, CHANGES_EARLY, set->shard, a->conn, &ignored) == ST_OK &&
        await_turn(a, true) == TURN_NOW &&
        changes_write_on(&a->changes, CHANGES_LATE, set->shard, a->conn, &ignored) == ST_OK)
        return true;
    pthread_mutex_lock(&set->mu);
    become_serial_locked(set);
    pthread_mutex_unlock(&set->mu);
    roll_back(a);
    return false;
}

static void *apply(void *applier)
{
    struct applier *a = applier;
    struct appliers *set = a->set;
    enum status st = ST_OK;
    struct err error;

    if (!write_ahead(a)) {
        if (await_turn(a, false) == TURN_NEVER)
            return NULL;
        TRY(shard_begin_on(set->shard, a->conn, &error));
        TRY(changes_write_on(&a->changes, CHANGES_ALL, set->shard, a->conn, &error));
    }
    TRY(shard_commit_on(a->conn, a->update, &error));
out:
    roll_back(a);
    pthread_mutex_lock(&set->mu);
    ASSERT(turn_locked(a) == TURN_NOW); /* I12 */
    set->st = st;
    if (st == ST_OK)
        set->version++;
    else
        set->error = error;
    pthread_cond_broadcast(&set->changed);
    pthread_mutex_unlock(&set->mu);
    return NULL;
}

/* The shard's thread */

static struct appliers *appliers_of(struct shard *s)
{
    if (s->appliers == NULL) {
        s->appliers = xcalloc(1, sizeof *s->appliers);
        s->appliers->shard = s;
        s->appliers->n_max = (size_t)s->options->jobs;
        pthread_mutex_init(&s->appliers->mu, NULL);
        cond_init_monotonic(&s->appliers->changed);
    }
    return s->appliers;
}

static struct applier *oldest(const struct appliers *set)
{
    struct applier *found = NULL;

    for (size_t i = 0; i < set->list.n; i++) {
        struct applier *a = set->list.items[i];

        if (a->is_busy && (found == NULL || a->version < found->version))
            found = a;
    }
    return found;
}

static int64_t stored_version(struct appliers *set)
{
    int64_t version;

    pthread_mutex_lock(&set->mu);
    version = set->version;
    pthread_mutex_unlock(&set->mu);
    return version;
}

static void join(struct shard *s, struct applier *a)
{
    (void)pthread_join(a->thread, NULL); /* It is joinable. */
    if (stored_version(a->set) > a->version)
        s->stored_lsn = a->lsn;
    changes_clear(&a->changes);
    free(a->update);
    a->is_busy = false;
}

enum status appliers_wait(struct shard *s, struct err *err)
{
    struct appliers *set = s->appliers;
    enum status st;

    if (set == NULL)
        return ST_OK;
    for (struct applier *a; (a = oldest(set)) != NULL;)
        join(s, a);
    st = set->st;
    if (st != ST_OK) {
        s->version = set->version;
        *err = set->error;
    }
    set->st = ST_OK;
    set->is_serial = false;
    return st;
}

/* A destination that refuses another connection is written through those that there are. */
static struct applier *add_applier(struct shard *s, struct appliers *set)
{
    struct mrd_conn *conn = NULL;
    struct applier *a;
    struct err error;

    if (shard_connect(s, &conn, &error) != ST_OK ||
        trust_check_schema(conn, s->options, &error) != ST_OK) {
        shard_report(s, "warning: applying with fewer connections than --jobs: %s", error.msg);
        mrd_close(conn);
        set->n_max = set->list.n;
        return NULL;
    }
    a = xcalloc(1, sizeof *a);
    a->set = set;
    a->conn = conn;
    arena_init(&a->changes.mem, 0);
    *ARRAY_PUSH(&set->list) = a;
    return a;
}

/* Returns an idle applier, or NULL if there can be none. It adds one only if all are busy. */
static struct applier *find_idle(struct shard *s, struct appliers *set)
{
    struct applier *a;

    while ((a = oldest(set)) != NULL && a->version < stored_version(set))
        join(s, a);
    for (size_t i = 0; i < set->list.n; i++)
        if (!set->list.items[i]->is_busy)
            return set->list.items[i];
    if (set->list.n < set->n_max && add_applier(s, set) != NULL)
        return set->list.items[set->list.n - 1];
    if (a != NULL)
        join(s, a);
    return a;
}

static bool has_trouble(struct appliers *set)
{
    bool has;

    pthread_mutex_lock(&set->mu);
    has = set->is_serial || set->st != ST_OK;
    pthread_mutex_unlock(&set->mu);
    return has;
}

static void mark_late_rows(struct applier *a)
{
    memset(a->keys, 0, sizeof a->keys);
    for (size_t i = 0; i < a->changes.list.n; i++) {
        struct change *change = &a->changes.list.items[i];
        size_t byte = change->hash % KEY_BITS / 8;
        uint8_t bit = (uint8_t)(1u << change->hash % 8);

        a->keys[byte] |= bit;
        for (size_t k = 0; k < a->set->list.n; k++) {
            const struct applier *earlier = a->set->list.items[k];

            change->is_late |= earlier->is_busy && (earlier->keys[byte] & bit) != 0;
        }
    }
}

static void start(struct shard *s, struct applier *a, struct changes *c)
{
    struct changes empty = a->changes;
    int code;

    if (oldest(a->set) == NULL)
        a->set->version = s->version;
    a->changes = *c;
    *c = empty;
    mark_late_rows(a);
    a->version = s->version;
    a->lsn = s->position.lsn;
    a->update = xstrdup(shard_state_update(s));
    a->is_busy = true;
    code = pthread_create(&a->thread, NULL, apply, a);
    ASSERT(code == 0);
    shard_advance(s);
}

enum status appliers_commit(struct shard *s, struct changes *c, struct err *err)
{
    struct applier *a = NULL;
    enum status st;

    /* An open transaction holds a part of the batch. */
    if (c->list.n > 0 && s->options->jobs > 1 && mrd_txn_state(s->destination) == MRD_IDLE)
        a = find_idle(s, appliers_of(s));
    if (a == NULL || has_trouble(a->set))
        TRY(appliers_wait(s, err));
    if (a != NULL) {
        start(s, a, c);
        return ST_OK;
    }
    TRY(changes_write(c, s, err));
    TRY(shard_commit(s, err));
out:
    return st;
}

void appliers_close(struct shard *s)
{
    struct appliers *set = s->appliers;

    if (set == NULL)
        return;
    ASSERT(oldest(set) == NULL);
    for (size_t i = 0; i < set->list.n; i++) {
        mrd_close(set->list.items[i]->conn);
        changes_fini(&set->list.items[i]->changes);
        free(set->list.items[i]);
    }
    ARRAY_FINI(&set->list);
    pthread_mutex_destroy(&set->mu);
    pthread_cond_destroy(&set->changed);
    free(set);
    s->appliers = NULL;
}
