/*
 * Isolation levels: what a transaction is asked for, and what its plain reads see from statement to statement.
 *
 * Outside of a block a statement has the session's default. Under SERIALIZABLE a block reads without locks until it writes; one that follows a
 * failure with 40001 locks from the start, keeps the age of the one that failed, and so comes through. A repetition
 * first locks the rows that its predecessors have wanted again and again.
 */
#include <ctype.h>
#include <strings.h>

#include "base/admission.h"
#include "base/check.h"
#include "base/clock.h"
#include "base/cpu_load.h"
#include "sql/catalog/compatible.h"
#include "sql/catalog/partition.h"
#include "sql/session/session_int.h"
#include "txn/admin/space_admission.h"
#include "txn/core/keytree.h"
#include "txn/gateway/isolation.h"
#include "txn/gateway/row_locks.h"

enum {
    CONTENDED_TXNS = 16,
    SHAPE_BYTES = 256,
    /* A snapshot gives age no advantage: beside steady writers an UPDATE of many rows would never get through. After so many repetitions in
     * vain REPEATABLE READ is run as SERIALIZABLE, which promises all of that and more. */
    SNAPSHOT_REPETITIONS = 3
};
#define AGE_KEPT_NS (10 * (int64_t)NS_PER_S)

enum isolation session_isolation(const struct session *s)
{
    return s->isolation != ISOLATION_UNSET ? s->isolation : settings_isolation(s->settings);
}

enum txn_isolation session_txn_isolation(const struct session *s, tstamp age)
{
    enum isolation level = session_isolation(s);

    /* One snapshot is serializable if nothing is written: it needs no read set and no locks. */
    if (s->never_writes && level >= ISOLATION_REPEATABLE_READ)
        return TXN_REPEATABLE_READ;
    if (level == ISOLATION_REPEATABLE_READ && age != 0 && s->gave_way &&
        s->n_repetitions >= SNAPSHOT_REPETITIONS)
        return TXN_SERIALIZABLE;
    return level == ISOLATION_SERIALIZABLE      ? TXN_SERIALIZABLE
           : level == ISOLATION_REPEATABLE_READ ? TXN_REPEATABLE_READ
                                                : TXN_READ_COMMITTED;
}

void session_change_isolation(struct session *s, enum isolation level)
{
    if (level == session_isolation(s))
        return;
    s->isolation = level;
    txn_set_isolation(s->txn, session_txn_isolation(s, s->aged ? s->last_age : 0));
}

/* The routines of such a query follow no schema change, since that would lock what it has read. */
static bool streams_a_snapshot(const struct session *s)
{
    return s->batch.stream && s->running != NULL && s->running->run != NULL &&
           !s->running->prepared->bound.locks && !s->running->prepared->bound.calls_write &&
           s->routines.frame != NULL && s->txn != NULL &&
           txn_isolation_of(s->txn) == TXN_SERIALIZABLE && txn_snapshot_ts(s->txn) != 0;
}

bool session_keeps_catalog(const struct session *s)
{
    return s->mode == TXN_READ_ONLY || streams_a_snapshot(s) ||
           (s->never_writes && s->txn != NULL && txn_isolation_of(s->txn) == TXN_REPEATABLE_READ &&
            txn_snapshot_ts(s->txn) != 0);
}

/* One that is alone knows what it wants: it locks what it reads while it reads. So does whatever runs again. */
static bool reads_lock(const struct session *s, bool writes)
{
    return txn_isolation_of(s->txn) == TXN_SERIALIZABLE && (writes || s->batch.apart || s->aged);
}

/* Of the beginning of its text, without numbers and strings: drivers put the values of parameters there. */
static uint64_t shape_of(const struct session *s, const struct prepared *p)
{
    struct bytes text = p->text != NULL   ? bytes_str(p->text)
                        : p == &s->simple ? bytes_of(s->text + p->stmt->begin, p->stmt->len)
                                          : bytes_str("");
    uint8_t shape[SHAPE_BYTES];
    size_t n = 0;
    bool quoted = false;
    uint64_t hash;

    if (p->text_shape != 0)
        return p->text_shape;
    for (size_t i = 0; i < text.len && n < sizeof shape; i++) {
        quoted ^= text.ptr[i] == '\'';
        if (!quoted && !isdigit(text.ptr[i]))
            shape[n++] = text.ptr[i];
    }
    hash = key_hash(bytes_of(shape, n));
    if (p->text != NULL) /* the statement is the session's, and its text never changes */
        ((struct prepared *)(uintptr_t)p)->text_shape = hash;
    return hash;
}

static bool will_not_wait(const struct stmt *stmt)
{
    for (size_t i = 0; stmt->kind == STMT_SELECT && i < stmt->select->locking.n; i++)
        if (stmt->select->locking.items[i].wait != LOCK_BLOCK)
            return true;
    return false;
}

static struct throttle_conditions throttle_conditions(const struct session *s)
{
    const double overloaded = 1.5; /* runnable threads per CPU */
    const struct admission *admission = txn_admission(s->db->opts.space);

    return (struct throttle_conditions){
        .min_limit = admission != NULL ? admission_slots(admission) : 0,
        .is_overloaded = cpu_load_now(s->db->cpu_load, mono_now()) > overloaded};
}

/* Serializable blocks that begin alike are taken for one kind. Those that cannot write are never
 * aborted, and abort nobody. */
static void await_turn(struct session *s)
{
    if (s->state == SESSION_IN_TXN && txn_isolation_of(s->txn) == TXN_SERIALIZABLE &&
        !s->no_writes && s->turn.entry == NULL)
        conflict_throttle_enter(s->db->throttle, &s->turn, s->first_shape, &s->cancel,
                                s->deadline_mono_ns);
}

void session_end_turn(struct session *s)
{
    if (s->turn.entry != NULL)
        conflict_throttle_leave(&s->turn, throttle_conditions(s));
}

/* p is the first statement of a transaction. Does that repeat the one which has just failed? Nobody says so, and a pool may have given the
 * session to somebody else: it is taken for a repetition if it begins alike. */
static enum status preclaim_if_repeated(struct session *s, const struct prepared *p,
                                        struct err *err)
{
    uint64_t before = s->first_shape;
    bool repeats;

    s->first_shape = shape_of(s, p);
    await_turn(s);
    repeats = s->gave_way && s->aged && s->first_shape == before;
    s->gave_way = false;
    s->n_repetitions = repeats ? s->n_repetitions + 1 : 0;
    return repeats && !s->no_writes && !will_not_wait(p->stmt) ? txn_preclaim(s->txn, err) : ST_OK;
}

static enum status take_snapshot(struct session *s,
                                 enum status (*renew)(struct session *s, struct err *err),
                                 struct err *err)
{
    enum status st = txn_snapshot(s->txn, err);

    /* The schema has another version by now, or the same for longer. */
    for (int i = 1; st == ST_RETRY && i <= LEASE_TRIES; i++) {
        TRY(renew(s, err));
        st = txn_snapshot(s->txn, err);
    }
out:
    return st;
}

enum status session_take_snapshot(struct session *s, const struct prepared *p, bool writes,
                                  struct err *err)
{
    enum status st = ST_OK;

    if (s->mode == TXN_READ_ONLY)
        return ST_OK;
    session_limit_waits(s);
    if (!s->touched && (s->state == SESSION_IN_TXN || s->gave_way))
        TRY(preclaim_if_repeated(s, p, err));
    if (reads_lock(s, writes))
        txn_end_snapshot(s->txn);
    else
        st = take_snapshot(s, session_renew, err);
out:
    return st;
}

struct planned_tables {
    const struct catalog *then, *now;
    const struct object *outdated;
};

static void check_table(void *arg, const struct object *o)
{
    struct planned_tables *p = arg;
    const struct table *now = catalog_table_by_id(p->now, o->id);

    if (now == NULL || !table_is_compatible(o->table, now))
        p->outdated = o;
}

static void check_accessed(void *arg, const struct object *o, unsigned rights)
{
    const struct planned_tables *p = arg;

    (void)rights;
    if (o->table == NULL || catalog_is_temp(o->id))
        return;
    check_table(arg, o);
    partition_each(p->then, o->table, check_table, arg);
}

/* The step was planned with its caller, so its plan may be older than the new snapshot. */
enum status session_snapshot_step(void *session, const struct run_options *step, struct err *err)
{
    struct session *s = session;
    struct planned_tables planned = {.then = step->catalog};
    enum status st;

    if (step->txn != s->txn || s->mode != TXN_READ_WRITE ||
        txn_isolation_of(s->txn) != TXN_READ_COMMITTED || txn_snapshot_ts(s->txn) == 0)
        return ST_OK;
    TRY(take_snapshot(s, session_renew_running, err));
    planned.now = s->catalog;
    if (planned.now != planned.then)
        bind_each_access(step->bound, check_accessed, &planned);
    if (planned.outdated != NULL)
        st = err_set(err, ST_ABORT, SQLSTATE_SERIALIZATION_FAILURE,
                     "could not serialize access: table \"%s\" was altered while a function that "
                     "uses it was running",
                     planned.outdated->name);
out:
    return st;
}

void session_keep_age(struct session *s, enum status st)
{
    if (st != ST_ABORT || s->mode != TXN_READ_WRITE)
        return;
    if (s->turn.kind != 0)
        conflict_throttle_note_abort(s->db->throttle, s->turn.kind, throttle_conditions(s));
    s->gave_way = true;
    s->contended = CONTENDED_TXNS;
    s->failed_age = s->last_age;
    s->failed_mono_ns = mono_now();
}

void session_forget_contention(struct session *s)
{
    s->gave_way = false;
    s->contended = 0;
    s->failed_age = 0;
}

tstamp session_kept_age(const struct session *s)
{
    return s->failed_age != 0 && mono_now() - s->failed_mono_ns < AGE_KEPT_NS ? s->failed_age : 0;
}
