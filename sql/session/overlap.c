#include "sql/session/overlap.h"

#include <pthread.h>
#include <stdlib.h>
#include <time.h>

#include "base/admission.h"
#include "base/check.h"
#include "base/clock.h"
#include "base/mutant.h"
#include "sql/session/currvals.h"
#include "sql/session/session_int.h"
#include "txn/commit/commit_order.h"

/* A speculative transaction may hold a lock that an earlier commit needs if that is sent again. So
 * it only listens for their ends, and after this long gives way to settling them. */
enum { AWAIT_S = 2 };

struct overlapping {
    struct overlapping *next;
    struct overlap *of;
    struct left_commit commit;
    struct commit_position position;
    struct txn_told told;         /* the frontend's */
    struct currval_mark currvals; /* as its transaction left them */
    tstamp commit_before;         /* the session's last_commit */
    int64_t start_mono;           /* of its last statement */
    enum objective_coverage coverage;
};

struct overlap {
    struct session *s;
    struct overlapping *first, *last; /* owned, in the order of their proposals */
    size_t n;
    struct currval_mark currvals; /* as they were before the first */

    pthread_mutex_t mu; /* a leaf; guards what follows */
    pthread_cond_t ended;
    size_t n_in_flight; /* not known to have succeeded */
    bool is_doomed;
    bool is_settling; /* no statement runs, so none is to be cancelled */
};

static bool is_active(const struct session *s)
{
    return s->overlap != NULL && s->overlap->n > 0;
}

size_t session_n_overlapping(const struct session *s)
{
    return s->overlap != NULL ? s->overlap->n : 0;
}

/* Runs on the thread that ends the commit. */
static void on_end(void *arg, bool committed)
{
    struct overlapping *c = arg;
    struct overlap *o = c->of;

    if (c->told.fn != NULL)
        c->told.fn(c->told.arg, committed);
    pthread_mutex_lock(&o->mu);
    ASSERT(o->n_in_flight > 0);
    o->n_in_flight -= committed;
    o->is_doomed |= !committed;
    if (!committed && !o->is_settling)
        session_cancel(o->s);
    if (o->n_in_flight == 0 || o->is_doomed)
        pthread_cond_signal(&o->ended);
    pthread_mutex_unlock(&o->mu);
}

enum state { ALL_SUCCEEDED, IN_FLIGHT, DOOMED };

static enum state state_locked(const struct overlap *o)
{
    return o->is_doomed ? DOOMED : o->n_in_flight > 0 ? IN_FLIGHT : ALL_SUCCEEDED;
}

static enum state state_of(const struct session *s)
{
    enum state state;

    if (!is_active(s))
        return ALL_SUCCEEDED;
    pthread_mutex_lock(&s->overlap->mu);
    state = state_locked(s->overlap);
    pthread_mutex_unlock(&s->overlap->mu);
    return state;
}

bool session_await_overlapping(struct session *s)
{
    struct overlap *o = s->overlap;
    enum state state = state_of(s);
    struct timespec until;

    if (state != IN_FLIGHT)
        return state == ALL_SUCCEEDED;
    admission_release();
    (void)clock_gettime(CLOCK_MONOTONIC, &until); /* that clock exists */
    until.tv_sec += AWAIT_S;
    pthread_mutex_lock(&o->mu);
    while ((state = state_locked(o)) == IN_FLIGHT) {
        if (pthread_cond_timedwait(&o->ended, &o->mu, &until) != 0 && o->n_in_flight > 0)
            o->is_doomed = true;
    }
    pthread_mutex_unlock(&o->mu);
    return state == ALL_SUCCEEDED;
}

enum status overlap_await(struct session *s, struct err *err)
{
    if (session_await_overlapping(s))
        return ST_OK;
    return err_set(err, ST_REJECT, SQLSTATE_QUERY_CANCELED,
                   "canceling statement because an earlier commit of its pipeline is in doubt");
}

enum status overlap_admit(struct session *s, const struct prepared *p, struct err *err)
{
    if (state_of(s) == IN_FLIGHT && stmt_is_planned(p->stmt) &&
        (stmt_changes_data(p->stmt) || (p->planned && p->bound.calls_write)))
        return ST_OK;
    return overlap_await(s, err);
}

void overlap_note_error(struct session *s, const struct err *err)
{
    struct overlap *o = s->overlap;
    bool repeats;

    if (!is_active(s) || __atomic_load_n(&s->cancel, __ATOMIC_RELAXED) ||
        (strcmp(err->sqlstate, SQLSTATE_QUERY_CANCELED) != 0 &&
         strcmp(err->sqlstate, SQLSTATE_LOCK_NOT_AVAILABLE) != 0))
        return;
    pthread_mutex_lock(&o->mu);
    repeats = state_locked(o) == IN_FLIGHT;
    o->is_doomed |= repeats;
    pthread_mutex_unlock(&o->mu);
    if (repeats)
        session_stats_retry(s);
}

void overlap_follow(struct session *s)
{
    if (is_active(s))
        txn_follow(s->txn, s->overlap->last->position);
}

static struct overlap *overlap_of(struct session *s)
{
    pthread_condattr_t attr;

    if (s->overlap != NULL)
        return s->overlap;
    s->overlap = xcalloc(1, sizeof *s->overlap);
    s->overlap->s = s;
    pthread_mutex_init(&s->overlap->mu, NULL);
    pthread_condattr_init(&attr);
    pthread_condattr_setclock(&attr, CLOCK_MONOTONIC);
    pthread_cond_init(&s->overlap->ended, &attr);
    pthread_condattr_destroy(&attr);
    return s->overlap;
}

/* A trace is only whole if its statement waits for the commit. */
static bool is_traced(const struct session *s)
{
    return s->stats.trace.keep_from_ns <= 0;
}

/* A function could move an open cursor, and a repetition would not move it back. */
static bool may_overlap(const struct session *s)
{
    if (!session_may_leave_commit(s) || s->sink->overlap == NULL || s->catch_up.pending ||
        s->batch.kept || s->has_committed_part || is_traced(s))
        return false;
    for (const struct portal *p = s->portals; p != NULL; p = p->next) {
        if (p->declared != NULL && !p->ended)
            return false;
    }
    return true;
}

static void count_in_flight(struct overlap *o, int change)
{
    pthread_mutex_lock(&o->mu);
    o->n_in_flight += (size_t)change;
    pthread_mutex_unlock(&o->mu);
}

static bool propose(struct session *s, struct txn *txn, struct txn_told told)
{
    struct overlap *o = overlap_of(s);
    struct overlapping *c = xmalloc(sizeof *c);
    struct currvals *currvals = session_currvals(s);

    *c = (struct overlapping){
        .of = o, .told = told, .commit_before = s->last_commit, .coverage = COVERS_NOTHING};
    count_in_flight(o, 1);
    if (!txn_commit_leave(txn, (struct txn_told){on_end, c})) {
        count_in_flight(o, -1);
        free(c);
        return false;
    }
    c->position = txn_commit_position(txn);
    ASSERT(c->position.term != 0);
    c->start_mono = s->stats.start_mono;
    s->last_commit = c->position.ts;
    currvals_copy(currvals, NULL, &c->currvals);
    if (o->n++ == 0)
        currvals_copy(currvals, &currvals->txn, &o->currvals);
    *(o->last != NULL ? &o->last->next : &o->first) = c;
    o->last = c;
    return true;
}

/* Proposes the commit behind those in flight, or else after them, unless `told` is NULL. The caller
 * then puts the transaction into the last entry. */
static enum status propose_in_order(struct session *s, struct txn *txn, const struct txn_told *told,
                                    bool *out_has_left, struct err *err)
{
    enum status st;

    *out_has_left = told != NULL && state_of(s) == IN_FLIGHT && propose(s, txn, *told);
    if (*out_has_left)
        return ST_OK;
    st = overlap_await(s, err);
    if (s->overlap != NULL) { /* the transaction may have begun in an earlier batch */
        txn_stop_following(txn);
        if (st != ST_OK)
            txn_commit_abandon(txn);
    }
    *out_has_left = st == ST_OK && told != NULL && propose(s, txn, *told);
    return st;
}

enum status overlap_commit(struct session *s, bool *out_has_left, struct err *err)
{
    struct txn_told told;
    const bool is_wanted = may_overlap(s) && s->sink->overlap(s->sink->arg, &told);
    enum status st;

    s->last &= !is_wanted;
    if (is_wanted)
        session_limit_waits(s);
    st = propose_in_order(s, s->txn, is_wanted ? &told : NULL, out_has_left, err);
    if (*out_has_left)
        s->overlap->last->commit = session_take_left_commit(s);
    return st;
}

bool session_overlap_unproposed(struct session *s)
{
    struct session_stats *stats = &s->stats;
    const struct txn_told nobody = {0};
    bool has_left;

    ASSERT(s->txn == NULL && s->left_commit.txn != NULL);
    if (propose_in_order(s, s->left_commit.txn, is_traced(s) ? NULL : &nobody, &has_left, NULL) !=
        ST_OK) {
        session_drop_unproposed(s);
        return false;
    }
    if (!has_left)
        return true;
    s->overlap->last->commit = s->left_commit;
    s->overlap->last->coverage = stats->objectives.in_flight;
    s->left_commit.txn = NULL;
    stats->objectives.in_flight = COVERS_NOTHING;
    session_stats_begin_settle(s);
    session_stats_end_settle(s, ST_OK, NULL);
    return true;
}

void session_drop_unproposed(struct session *s)
{
    if (s->left_commit.txn == NULL)
        return;
    txn_free(s->left_commit.txn);
    s->left_commit.txn = NULL;
    s->stats.wait.commits = false;
    free(s->stats.commit.text);
    s->stats.commit.text = NULL;
    usage_add(&s->stats.usage, 0, 0, USAGE_COMMITS, -1); /* its repetition is counted */
}

bool overlap_has_statement(const struct session *s)
{
    return is_active(s) && s->overlap->last->start_mono == s->stats.start_mono;
}

void overlap_count_later(struct session *s, enum objective_coverage coverage)
{
    s->overlap->last->coverage = coverage;
}

/* Settling */

static struct overlapping *take_first(struct overlap *o)
{
    struct overlapping *c = o->first;

    o->first = c->next;
    if (--o->n == 0)
        o->last = NULL;
    return c;
}

static void free_commit(struct overlapping *c)
{
    txn_free(c->commit.txn);
    currvals_drop(&c->currvals);
    free(c);
}

/* T50: they lie behind a proposal that was not chosen. */
static void abandon_all(struct session *s)
{
    while (s->overlap->n > 0) {
        struct overlapping *c = take_first(s->overlap);

        txn_commit_abandon(c->commit.txn);
        usage_add(&s->stats.usage, 0, 0, USAGE_COMMITS, -1); /* its repetition is counted */
        free_commit(c);
    }
}

/* Returns whether the batch that ran last was doomed. Its cancellation must not reach a commit. */
static bool begin_settling(struct overlap *o)
{
    bool is_doomed;

    pthread_mutex_lock(&o->mu);
    is_doomed = o->is_doomed;
    if (is_doomed && !o->is_settling)
        __atomic_store_n(&o->s->cancel, false, __ATOMIC_RELAXED);
    o->is_settling = true;
    pthread_mutex_unlock(&o->mu);
    return is_doomed;
}

/* No callback runs any more. */
static void end_settling(struct overlap *o)
{
    ASSERT(o->n == 0);
    o->n_in_flight = 0;
    o->is_doomed = o->is_settling = false;
}

/* Takes back what the undone batches have left in the session. */
static void go_back(struct session *s, struct currval_mark *currvals)
{
    ASSERT(s->txn == NULL);
    ASSERT(s->state == SESSION_IDLE);
    currvals_go_back(session_currvals(s), currvals);
    currvals_begin_txn(session_currvals(s));
    s->state_report.resend = true;
    s->has_committed_part = false;
    s->again_from = 0;
    s->tries = 0;
    s->age = 0;
}

enum status session_settle_oldest(struct session *s, bool *out_repeats, struct err *err)
{
    struct overlap *o = s->overlap;
    const bool was_doomed = begin_settling(o);
    struct overlapping *c = take_first(o);
    tstamp ts = 0;
    enum status st;
    bool is_lost;

    s->stats.before = thread_time;
    st = txn_commit_wait(c->commit.txn, &ts, err);
    /* With another timestamp the commit has been sent again, so its first proposal is lost too.
     * While its outcome is unknown, so are those of the later ones. */
    is_lost = st == ST_OK ? ts != c->position.ts : st != ST_UNKNOWN;
    if (is_lost && !MUTATED(overlap_keeps_successors))
        abandon_all(s);
    *out_repeats = o->n == 0 && (st != ST_OK || is_lost || was_doomed);
    if (*out_repeats)
        go_back(s, st == ST_ABORT ? &o->currvals : &c->currvals);
    if (st != ST_OK)
        s->last_commit = c->commit_before;
    else if (is_lost || ts > s->last_commit)
        s->last_commit = ts;
    s->stats.objectives.in_flight = c->coverage;
    session_objectives_settle(s, mono_now() - c->start_mono, st, err);
    if (st != ST_OK)
        st = session_fail_left_commit(s, &c->commit, st, err);
    currvals_drop(&o->currvals);
    if (o->n > 0) {
        o->currvals = c->currvals;
        c->currvals.saved = NULL;
    } else {
        end_settling(o);
    }
    free_commit(c);
    return st;
}

void overlap_close(struct session *s)
{
    if (s->overlap == NULL)
        return;
    ASSERT(s->overlap->n == 0);
    pthread_cond_destroy(&s->overlap->ended);
    pthread_mutex_destroy(&s->overlap->mu);
    free(s->overlap);
}
