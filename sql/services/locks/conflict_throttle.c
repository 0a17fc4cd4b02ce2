#include "sql/services/locks/conflict_throttle.h"

#include <stdatomic.h>
#include <stdlib.h>

#include "base/admission.h"
#include "base/check.h"
#include "base/clock.h"
#include "base/metrics.h"
#include "base/time_account.h"
#include "base/wait_state.h"

#define MS(n) ((int64_t)(n)*NS_PER_MS)

enum {
    KINDS = 64,
    POLL_MS = 100,   /* for cancellation, by waiters other than the first */
    FORGET_MS = 1000 /* a limit ends so long after the last abort that lowered it */
};

/* Factors of the limit. */
static const double after_abort = 0.95;
static const double after_turn = 1.007;
static const double after_turn_with_idle_cpus = 1.02;

struct turn_list {
    struct throttle_turn *first, *last;
    unsigned n;
};

struct throttled {
    _Atomic uint64_t kind; /* 0: no limit is in force. Written under mu. */
    pthread_mutex_t mu;    /* guards the rest */
    double limit;
    int64_t aborted_mono;
    struct turn_list waiting, running; /* both in the order of arrival */
};

struct conflict_throttle {
    struct throttled entries[KINDS];
    struct metric *m_waits; /* NULL without metrics */
};

struct conflict_throttle *conflict_throttle_new(struct metrics *metrics)
{
    struct conflict_throttle *t = xcalloc(1, sizeof *t);

    for (size_t i = 0; i < KINDS; i++)
        pthread_mutex_init(&t->entries[i].mu, NULL);
    if (metrics != NULL)
        t->m_waits = metrics_counter(
            metrics, "meridian_admission_conflict_waits_total",
            "Transactions that waited to start because others like them kept being aborted.");
    return t;
}

void conflict_throttle_free(struct conflict_throttle *t)
{
    for (size_t i = 0; t != NULL && i < KINDS; i++) {
        ASSERT(t->entries[i].waiting.n == 0 && t->entries[i].running.n == 0);
        pthread_mutex_destroy(&t->entries[i].mu);
    }
    free(t);
}

static void append(struct turn_list *list, struct throttle_turn *turn)
{
    turn->next = NULL;
    turn->prev = list->last;
    *(list->last != NULL ? &list->last->next : &list->first) = turn;
    list->last = turn;
    list->n++;
}

static void unlist_locked(struct throttled *e, struct throttle_turn *turn)
{
    struct turn_list *list = turn->state == TURN_WAITING ? &e->waiting : &e->running;

    if (turn->state == TURN_OUTSIDE)
        return;
    *(turn->prev != NULL ? &turn->prev->next : &list->first) = turn->next;
    *(turn->next != NULL ? &turn->next->prev : &list->last) = turn->prev;
    list->n--;
    turn->state = TURN_OUTSIDE;
}

/* Drops overdue turns and a limit that is no longer needed, and starts the waiters that fit. */
static void dispatch_locked(struct throttled *e, int64_t now)
{
    const struct throttle_turn *first = e->waiting.first;

    while (e->running.n > 0 && now - e->running.first->started_mono >= MS(THROTTLE_TURN_MS))
        unlist_locked(e, e->running.first);
    if (e->limit > THROTTLE_LIMIT_MAX || now - e->aborted_mono >= MS(FORGET_MS))
        atomic_store(&e->kind, 0);
    while (e->waiting.n > 0 && (atomic_load(&e->kind) == 0 || e->running.n < (unsigned)e->limit)) {
        struct throttle_turn *turn = e->waiting.first;

        unlist_locked(e, turn);
        append(&e->running, turn);
        turn->state = TURN_RUNNING;
        turn->started_mono = now;
        pthread_cond_signal(turn->wake);
    }
    if (e->waiting.n > 0 && e->waiting.first != first)
        pthread_cond_signal(e->waiting.first->wake); /* it now watches for overdue turns */
}

static void wait_locked(struct throttled *e, struct throttle_turn *turn, const bool *cancel,
                        int64_t deadline)
{
    for (int64_t now = mono_now(); turn->state == TURN_WAITING;) {
        int64_t wake = now + MS(POLL_MS);
        struct timespec until;

        if (now >= deadline || (cancel != NULL && __atomic_load_n(cancel, __ATOMIC_RELAXED))) {
            unlist_locked(e, turn);
            if (e->waiting.n > 0)
                pthread_cond_signal(e->waiting.first->wake);
            return;
        }
        ASSERT(e->running.n > 0);
        if (turn == e->waiting.first)
            wake = e->running.first->started_mono + MS(THROTTLE_TURN_MS);
        wake = wake < deadline ? wake : deadline;
        until = cond_deadline(wake > now ? wake - now : 0);
        (void)pthread_cond_timedwait(turn->wake, &e->mu, &until); /* the state tells */
        now = mono_now();
        dispatch_locked(e, now);
    }
}

void conflict_throttle_enter(struct conflict_throttle *t, struct throttle_turn *turn, uint64_t kind,
                             const bool *cancel, int64_t deadline_mono_ns)
{
    struct throttled *e = &t->entries[kind % KINDS];
    struct time_span span;
    pthread_condattr_t monotonic;
    pthread_cond_t wake;
    int64_t deadline;
    bool waits;

    ASSERT(turn->entry == NULL);
    turn->kind = kind;
    if (kind == 0 || atomic_load_explicit(&e->kind, memory_order_relaxed) != kind)
        return;
    admission_release();
    span = time_span_begin();
    deadline = span.start_mono + MS(THROTTLE_WAIT_MAX_MS);
    if (deadline_mono_ns != 0 && deadline_mono_ns < deadline)
        deadline = deadline_mono_ns;
    pthread_condattr_init(&monotonic);
    pthread_condattr_setclock(&monotonic, CLOCK_MONOTONIC);
    pthread_cond_init(&wake, &monotonic);
    pthread_condattr_destroy(&monotonic);

    turn->entry = e;
    pthread_mutex_lock(&e->mu);
    turn->wake = &wake;
    turn->state = TURN_WAITING;
    append(&e->waiting, turn);
    dispatch_locked(e, span.start_mono);
    waits = turn->state == TURN_WAITING;
    if (waits)
        wait_state_set(WAIT_ADMISSION);
    wait_locked(e, turn, cancel, deadline);
    turn->wake = NULL;
    pthread_mutex_unlock(&e->mu);

    pthread_cond_destroy(&wake);
    if (waits)
        time_span_end(span, TIME_ADMISSION);
    if (waits && t->m_waits != NULL)
        metric_add(t->m_waits, 1);
}

void conflict_throttle_leave(struct throttle_turn *turn, struct throttle_conditions now)
{
    struct throttled *e = turn->entry;

    pthread_mutex_lock(&e->mu);
    unlist_locked(e, turn);
    if (atomic_load(&e->kind) == turn->kind)
        e->limit *= now.is_overloaded ? after_turn : after_turn_with_idle_cpus;
    dispatch_locked(e, mono_now());
    pthread_mutex_unlock(&e->mu);
    turn->entry = NULL;
}

void conflict_throttle_note_abort(struct conflict_throttle *t, uint64_t kind,
                                  struct throttle_conditions now)
{
    struct throttled *e = &t->entries[kind % KINDS];
    int64_t mono = mono_now();

    if (kind == 0 || now.min_limit == 0 || !now.is_overloaded)
        return;
    pthread_mutex_lock(&e->mu);
    dispatch_locked(e, mono);
    if (atomic_load(&e->kind) == 0) {
        atomic_store(&e->kind, kind);
        e->limit = THROTTLE_LIMIT_MAX;
    }
    if (atomic_load(&e->kind) == kind) { /* otherwise another kind has the entry for now */
        e->limit *= after_abort;
        if (e->limit < now.min_limit)
            e->limit = now.min_limit;
        e->aborted_mono = mono;
    }
    pthread_mutex_unlock(&e->mu);
}

unsigned conflict_throttle_limit(struct conflict_throttle *t, uint64_t kind)
{
    struct throttled *e = &t->entries[kind % KINDS];
    unsigned limit;

    pthread_mutex_lock(&e->mu);
    limit = atomic_load(&e->kind) == kind ? (unsigned)e->limit : 0;
    pthread_mutex_unlock(&e->mu);
    return limit;
}
