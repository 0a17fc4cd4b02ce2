#include "base/admission.h"

#include <sched.h>
#include <stdatomic.h>
#include <stdlib.h>

#include "base/check.h"
#include "base/clock.h"
#include "base/cond.h"
#include "base/cpu_slice.h"
#include "base/memory_pressure.h"
#include "base/metrics.h"
#include "base/time_account.h"
#include "base/wait_state.h"

#define MS(n) ((int64_t)(n)*NS_PER_MS)
#define US(n) ((int64_t)(n)*NS_PER_US)

enum {
    FLOWS = 128,
    HINTS = 1024,
    UNMEASURED_US = 500,  /* of the free time passes before the CPU clock is read */
    STALE_MS = 100,       /* A5: a slot that is held for so long is taken away */
    LOCK_CREDIT_MS = 200, /* A3: how far a tenant may exceed its share for lock holders */
    DELAY_PER_COST = 200, /* A4: work yields to later arrivals for this multiple of its cost, */
    DELAY_MAX_MS = 10000, /* but no longer than this */
    BACKGROUND_ONE_IN = 10,
    YIELD_US = 50,        /* A7: a slot's holder offers its CPU to other threads so often */
    SLICE_US = 100,       /* A7: the shortest time slice that the kernel grants */
    MEMORY_WAIT_MS = 1000 /* A8: one new statement starts so often, however short memory is */
};

/* A tenant's place in the fair queue. */
struct admission_flow {
    uint32_t tenant;
    unsigned n_tickets; /* in the queue or in a slot */
    int64_t served_ns;  /* virtual time: the flow with the least goes next */
};

struct admission {
    pthread_mutex_t mu; /* guards what follows, up to the hints */
    unsigned n_slots, n_running, n_busy_flows;
    struct admission_ticket *queue, *running;
    struct admission_ticket *watchdog; /* the one waiter that sleeps with a timeout */
    int64_t served_ns;                 /* of the flow that was last granted a slot */
    const struct memory_pool *memory;  /* may be NULL */
    int64_t started_mono;              /* when a statement last got its first slot */
    int64_t paused_mono; /* when one that holds memory last released its slot to wait */
    struct admission_flow flows[FLOWS];
    /* The upper half of a fingerprint, and the microseconds that its last run took. */
    _Atomic uint64_t hints[HINTS];
    struct metrics *own_metrics; /* owned; NULL if the registry is the caller's */
    struct metric *m_slots, *m_running, *m_waiting, *m_memory_waits;
    struct hist *m_wait;
};

_Thread_local struct admission_thread admission_thread;

unsigned admission_count_cpus(void)
{
    cpu_set_t set;

    return sched_getaffinity(0, sizeof set, &set) == 0 ? (unsigned)CPU_COUNT(&set) : CPU_SETSIZE;
}

struct admission *admission_new(struct metrics *metrics)
{
    struct admission *a = xcalloc(1, sizeof *a);

    if (metrics == NULL)
        metrics = a->own_metrics = metrics_new();
    pthread_mutex_init(&a->mu, NULL);
    a->m_slots =
        metrics_gauge(metrics, "meridian_admission_slots",
                      "Long statements and jobs that may run at once; 0 means any number.");
    a->m_running = metrics_gauge(metrics, "meridian_admission_running",
                                 "Long statements and jobs that hold an admission slot.");
    a->m_waiting = metrics_gauge(metrics, "meridian_admission_waiting",
                                 "Long statements and jobs that wait for an admission slot.");
    a->m_memory_waits = metrics_counter(
        metrics, "meridian_admission_memory_waits_total",
        "Long statements that had to wait because --sql-memory was nearly used up.");
    a->m_wait = metrics_hist(metrics, "meridian_admission_wait_ns",
                             "Duration of waits for an admission slot.");
    admission_set_slots(a, admission_count_cpus());
    return a;
}

void admission_free(struct admission *a)
{
    if (a == NULL)
        return;
    ASSERT(a->queue == NULL);
    ASSERT(a->running == NULL);
    pthread_mutex_destroy(&a->mu);
    if (a->own_metrics != NULL)
        metrics_free(a->own_metrics);
    free(a);
}

/* The queue */

static void move_locked(struct admission *a, struct admission_ticket *t, enum ticket_place to)
{
    struct admission_ticket **from_list = t->place == TICKET_IN_QUEUE ? &a->queue : &a->running;
    struct admission_ticket **to_list = to == TICKET_IN_QUEUE ? &a->queue : &a->running;

    if (t->place == TICKET_OUTSIDE) {
        a->n_busy_flows += t->flow->n_tickets++ == 0;
    } else {
        *(t->prev != NULL ? &t->prev->next : from_list) = t->next;
        if (t->next != NULL)
            t->next->prev = t->prev;
    }
    if (to == TICKET_OUTSIDE) {
        a->n_busy_flows -= --t->flow->n_tickets == 0;
    } else {
        t->prev = NULL;
        t->next = *to_list;
        if (t->next != NULL)
            t->next->prev = t;
        *to_list = t;
    }
    a->n_running += (to == TICKET_IN_SLOT) - (t->place == TICKET_IN_SLOT);
    metric_set(a->m_running, a->n_running);
    metric_add(a->m_waiting, (to == TICKET_IN_QUEUE) - (t->place == TICKET_IN_QUEUE));
    t->place = to;
}

/* A tenant that was idle gets one turn of credit. Beyond FLOWS busy tenants, some share a flow. */
static struct admission_flow *flow_locked(struct admission *a, uint32_t tenant)
{
    struct admission_flow *f = NULL;

    for (struct admission_flow *at = a->flows; at < a->flows + FLOWS; at++) {
        if (at->tenant == tenant) {
            f = at;
            break;
        }
        if (at->n_tickets == 0 && (f == NULL || at->served_ns < f->served_ns))
            f = at;
    }
    if (f == NULL)
        return &a->flows[tenant % FLOWS];
    f->tenant = tenant;
    if (f->n_tickets == 0 && f->served_ns < a->served_ns - MS(ADMISSION_TURN_MS))
        f->served_ns = a->served_ns - MS(ADMISSION_TURN_MS);
    return f;
}

static bool goes_before(const struct admission_ticket *x, const struct admission_ticket *y)
{
    int64_t x_ns = x->flow->served_ns - (x->claim.holds_locks ? MS(LOCK_CREDIT_MS) : 0);
    int64_t y_ns = y->flow->served_ns - (y->claim.holds_locks ? MS(LOCK_CREDIT_MS) : 0);

    return x_ns != y_ns ? x_ns < y_ns : x->due_mono < y->due_mono;
}

/* Lock holders never wait for memory: the statements that hold it may be waiting for them. */
static bool may_wait_for_memory(const struct admission_ticket *t)
{
    return !t->has_started && !t->claim.is_helper && !t->claim.holds_locks;
}

static bool any_holds_memory(const struct admission_ticket *list)
{
    for (const struct admission_ticket *t = list; t != NULL; t = t->next)
        if (t->holds_memory)
            return true;
    return false;
}

/* A8: waiting helps only while a statement that will free memory makes progress. */
static bool defers_new_work_locked(const struct admission *a, int64_t now)
{
    if (a->n_slots == 0 || a->memory == NULL || !memory_pool_is_short(a->memory) ||
        now - a->started_mono >= MS(MEMORY_WAIT_MS))
        return false;
    return now - a->paused_mono < MS(MEMORY_WAIT_MS) || any_holds_memory(a->running) ||
           any_holds_memory(a->queue);
}

/* Returns NULL if no waiter may run. */
static struct admission_ticket *next_to_run_locked(const struct admission *a, int64_t now)
{
    bool defers = defers_new_work_locked(a, now);
    struct admission_ticket *best = NULL;

    for (struct admission_ticket *t = a->queue; t != NULL; t = t->next)
        if (!(defers && may_wait_for_memory(t)) && (best == NULL || goes_before(t, best)))
            best = t;
    return best;
}

static void dispatch_locked(struct admission *a, int64_t now)
{
    while (a->queue != NULL && (a->n_slots == 0 || a->n_running < a->n_slots)) {
        struct admission_ticket *best = next_to_run_locked(a, now);

        if (best == NULL)
            return;
        if (may_wait_for_memory(best))
            a->started_mono = now;
        best->has_started = true;
        if (best->flow->served_ns > a->served_ns)
            a->served_ns = best->flow->served_ns;
        best->granted_mono = now;
        move_locked(a, best, TICKET_IN_SLOT);
        pthread_cond_signal(best->wake);
    }
}

void admission_set_slots(struct admission *a, unsigned n_slots)
{
    pthread_mutex_lock(&a->mu);
    a->n_slots = n_slots;
    metric_set(a->m_slots, n_slots);
    dispatch_locked(a, mono_now());
    pthread_mutex_unlock(&a->mu);
}

unsigned admission_slots(const struct admission *a)
{
    return (unsigned)metric_get(a->m_slots);
}

void admission_set_memory(struct admission *a, const struct memory_pool *pool)
{
    pthread_mutex_lock(&a->mu);
    a->memory = pool;
    pthread_mutex_unlock(&a->mu);
}

/* Charges the tenant for the slot. Among many tenants, background work pays less (A6). */
static void charge_locked(struct admission *a, struct admission_ticket *t, int64_t now)
{
    int64_t ns = now > t->granted_mono ? now - t->granted_mono : 0;

    ASSERT(t->place == TICKET_IN_SLOT);
    if (t->flow->tenant == ADMISSION_BACKGROUND && a->n_busy_flows > BACKGROUND_ONE_IN)
        ns = ns * (BACKGROUND_ONE_IN - 1) / (a->n_busy_flows - 1);
    t->flow->served_ns += ns;
}

static bool is_cancelled(const struct admission_claim *c, int64_t now)
{
    return (c->cancel != NULL && __atomic_load_n(c->cancel, __ATOMIC_RELAXED)) ||
           (c->deadline_mono_ns != 0 && now > c->deadline_mono_ns);
}

/* The watchdog's round. It looks after all waiters, so that they can sleep without a timeout. */
static void watch_locked(struct admission *a, int64_t now)
{
    struct admission_ticket *next;

    for (struct admission_ticket *t = a->running; t != NULL; t = next) {
        next = t->next;
        if (now - t->granted_mono > MS(STALE_MS)) {
            charge_locked(a, t, now);
            move_locked(a, t, TICKET_OUTSIDE);
        }
    }
    for (struct admission_ticket *t = a->queue; t != NULL; t = next) {
        next = t->next;
        if (is_cancelled(&t->claim, now)) {
            move_locked(a, t, TICKET_OUTSIDE);
            pthread_cond_signal(t->wake);
        }
    }
    dispatch_locked(a, now);
}

static void wait_locked(struct admission *a, struct admission_ticket *t)
{
    while (t->place == TICKET_IN_QUEUE) {
        struct timespec until = cond_deadline(MS(ADMISSION_TURN_MS));

        if (a->watchdog == NULL)
            a->watchdog = t;
        if (a->watchdog != t)
            pthread_cond_wait(t->wake, &a->mu);
        else if (pthread_cond_timedwait(t->wake, &a->mu, &until) != 0)
            watch_locked(a, mono_now());
    }
    if (a->watchdog != t)
        return;
    a->watchdog = a->queue; /* the latest arrival, which is likely to wait longest */
    watch_locked(a, mono_now());
    if (a->watchdog != NULL)
        pthread_cond_signal(a->watchdog->wake);
}

/* Turns */

static void describe(struct admission_ticket *t)
{
    if (t->describe != NULL)
        t->describe(t->arg, &t->claim);
}

static void stop_running(struct admission_ticket *t, int64_t now)
{
    t->used_ns += now - t->running_mono;
    t->turn_used_ns += now - t->running_mono;
    t->state = TICKET_LONG;
}

static bool holds_memory(const struct admission_ticket *t)
{
    return memory_pool_thread_balance() - t->first_balance > MEMORY_POOL_EXEMPT;
}

/* `resumes` is false at the end of the work. */
static void release(struct admission_ticket *t, int64_t now, bool resumes)
{
    struct admission *a = t->admission;

    stop_running(t, now);
    pthread_mutex_lock(&a->mu);
    if (resumes && holds_memory(t))
        a->paused_mono = now;
    if (t->place == TICKET_IN_SLOT) {
        charge_locked(a, t, now);
        move_locked(a, t, TICKET_OUTSIDE);
        dispatch_locked(a, now);
    }
    pthread_mutex_unlock(&a->mu);
}

static int64_t due_mono(const struct admission_ticket *t, int64_t now)
{
    int64_t cost_ns = t->used_ns > t->expected_ns ? t->used_ns : t->expected_ns;

    if (t->claim.is_helper)
        return now;
    return now + (cost_ns < MS(DELAY_MAX_MS) / DELAY_PER_COST ? cost_ns * DELAY_PER_COST
                                                              : MS(DELAY_MAX_MS));
}

/* Queues for a slot. A ticket that has one competes for it with the waiters. A ticket that has
 * released its slot early keeps its place in the queue until it has used up the turn. */
static void take_turn(struct admission_ticket *t, int64_t now)
{
    struct admission *a = t->admission;
    struct time_span wait = {now, thread_time.total_ns};
    pthread_cond_t wake;
    bool waits;

    cond_init_monotonic(&wake);
    describe(t); /* other threads read the claim only while the ticket is in the queue */
    pthread_mutex_lock(&a->mu);
    if (t->place == TICKET_IN_SLOT)
        charge_locked(a, t, now);
    else
        t->flow = flow_locked(a, t->claim.tenant);
    if (t->turn_used_ns == 0)
        t->due_mono = due_mono(t, now);
    t->holds_memory = t->has_started && holds_memory(t);
    if (may_wait_for_memory(t) && defers_new_work_locked(a, now))
        metric_add(a->m_memory_waits, 1);
    t->wake = &wake;
    move_locked(a, t, TICKET_IN_QUEUE);
    dispatch_locked(a, now);
    waits = t->place == TICKET_IN_QUEUE;
    if (waits)
        wait_state_set(WAIT_ADMISSION);
    wait_locked(a, t);
    t->wake = NULL;
    t->state = t->place == TICKET_IN_SLOT ? TICKET_RUNNING : TICKET_LONG;
    pthread_mutex_unlock(&a->mu);
    pthread_cond_destroy(&wake);
    if (waits)
        time_span_end(wait, TIME_ADMISSION);
    t->running_mono = t->yielded_mono = mono_now();
    if (waits)
        hist_add(a->m_wait, t->running_mono - now);
}

static _Atomic uint64_t *hint_of(const struct admission_ticket *t)
{
    return &t->admission->hints[t->claim.fingerprint % HINTS];
}

static void start_free_time(struct admission_ticket *t, int64_t now)
{
    uint64_t hint;

    describe(t);
    hint = atomic_load_explicit(hint_of(t), memory_order_relaxed);
    t->expected_ns = hint >> 32 == t->claim.fingerprint >> 32 ? US((uint32_t)hint) : 0;
    t->used_ns = t->turn_used_ns = t->first_cpu_ns = 0;
    t->first_mono = now;
    t->first_balance = memory_pool_thread_balance();
    t->has_started = false;
    t->state = t->claim.is_helper || t->expected_ns > 0 ? TICKET_LONG : TICKET_FREE;
}

/* A1: on a busy machine elapsed time says little, so the CPU clock decides. */
static bool has_free_time(struct admission_ticket *t, int64_t now)
{
    if (now - t->first_mono < US(UNMEASURED_US))
        return true;
    if (t->first_cpu_ns == 0)
        t->first_cpu_ns = thread_cpu_ns();
    return thread_cpu_ns() - t->first_cpu_ns < US(ADMISSION_FREE_US - UNMEASURED_US);
}

/* A7: the kernel lets a running thread finish its time slice before one that has just woken. A
 * yield can forfeit the rest of the slice, so the slice is made as short as possible. */
static void yield_if_due(struct admission_ticket *t, int64_t now)
{
    const struct admission *a = t->admission;

    if (now - t->yielded_mono < US(YIELD_US) || metric_get(a->m_slots) == 0 ||
        metric_get(a->m_running) < metric_get(a->m_slots))
        return;
    if (!t->has_short_slices)
        cpu_slice_set(US(SLICE_US));
    t->has_short_slices = true;
    (void)sched_yield(); /* it cannot fail on Linux */
    t->yielded_mono = mono_now();
}

void admission_yield(void)
{
    struct admission_ticket *t = admission_thread.ticket;

    if (t != NULL && t->state == TICKET_RUNNING)
        yield_if_due(t, mono_now());
}

void admission_check(void)
{
    struct admission_ticket *t = admission_thread.ticket;
    int64_t now;

    if (t == NULL || admission_thread.n_pins > 0)
        return;
    now = mono_now();
    if (t->state == TICKET_NEW)
        start_free_time(t, now);
    if (t->state == TICKET_FREE && has_free_time(t, now))
        return;
    if (t->state == TICKET_RUNNING) {
        if (t->turn_used_ns + now - t->running_mono < MS(ADMISSION_TURN_MS)) {
            yield_if_due(t, now);
            return;
        }
        if (t->claim.throttle == NULL && !is_cancelled(&t->claim, now)) {
            stop_running(t, now);
            t->turn_used_ns = 0;
            take_turn(t, now);
            return;
        }
        release(t, now, true);
    }
    if (t->turn_used_ns >= MS(ADMISSION_TURN_MS)) {
        t->turn_used_ns = 0;
        if (t->claim.throttle != NULL) {
            t->claim.throttle(t->arg);
            now = mono_now();
        }
    }
    t->state = TICKET_LONG;
    if (!is_cancelled(&t->claim, now))
        take_turn(t, now);
}

void admission_release(void)
{
    struct admission_ticket *t = admission_thread.ticket;

    if (t != NULL && t->state == TICKET_RUNNING)
        release(t, mono_now(), true);
}

bool admission_claim_helper(struct admission_claim *out)
{
    struct admission_ticket *t = admission_thread.ticket;

    *out = (struct admission_claim){.tenant = ADMISSION_BACKGROUND, .is_helper = true};
    if (t == NULL)
        return true;
    if (t->state == TICKET_NEW)
        describe(t);
    out->tenant = t->claim.tenant;
    out->holds_locks = t->claim.holds_locks;
    return t->claim.throttle == NULL;
}

void admission_finish(struct admission_ticket *t)
{
    uint64_t us, hint = 0;

    if (t->state == TICKET_RUNNING)
        release(t, mono_now(), false);
    if (t->has_short_slices)
        cpu_slice_set(0);
    t->has_short_slices = false;
    us = (uint64_t)t->used_ns / NS_PER_US;
    if (t->used_ns >= MS(ADMISSION_TURN_MS))
        hint = t->claim.fingerprint >> 32 << 32 | (us < UINT32_MAX ? us : UINT32_MAX);
    if (t->claim.fingerprint != 0 && (hint != 0 || t->expected_ns > 0))
        atomic_store_explicit(hint_of(t), hint, memory_order_relaxed);
    t->state = TICKET_NEW;
}

void admission_enter(struct admission_ticket *t, struct admission *a, struct admission_claim claim)
{
    *t = (struct admission_ticket){.admission = a, .claim = claim};
    (void)admission_begin(t); /* otherwise the work counts against the thread's own ticket */
    admission_check();
}
