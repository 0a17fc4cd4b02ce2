/*
 * A pool has as many queues as threads, so that no mutex is shared by all tasks. Kicks and threads
 * each go round the queues in turn, which keeps the tasks nearly in order. A thread says that it is
 * idle before its last look at the queues, and a kick looks for idle threads after it has queued.
 */
#include "txn/rpc/pool.h"

#include <pthread.h>
#include <stdlib.h>

#include "base/check.h"
#include "base/clock.h"

enum { IDLE, QUEUED, RUNNING, AGAIN };

struct queue {
    pthread_mutex_t mu;        /* lock 6: a leaf; guards what follows */
    struct task *_Atomic head; /* may be compared with NULL without the mutex */
    struct task *last;
};

struct runner {
    struct pool *pool;
    pthread_t thread;
    struct waker waker;
    _Atomic uint64_t n_edges; /* counts the starts and the ends of tasks: odd while one runs */
};

struct pool {
    _Atomic uint64_t idle; /* a bit for each runner that sleeps or is about to */
    _Atomic unsigned next_put, next_take;
    _Atomic bool stop;
    unsigned n_queues, n_threads;
    struct queue *queues;   /* owned */
    struct runner *runners; /* owned */
};

static void wake_one(struct pool *p)
{
    for (uint64_t idle = p->idle; idle != 0;) {
        if (atomic_compare_exchange_weak(&p->idle, &idle, idle & (idle - 1))) {
            waker_call(&p->runners[__builtin_ctzll(idle)].waker);
            return;
        }
    }
}

static void push(struct pool *p, struct task *j)
{
    struct queue *q = &p->queues[p->next_put++ % p->n_queues];

    j->next = NULL;
    pthread_mutex_lock(&q->mu);
    if (q->head == NULL)
        q->head = j;
    else
        q->last->next = j;
    q->last = j;
    pthread_mutex_unlock(&q->mu);
    wake_one(p);
}

/* Returns NULL if each queue was empty when its turn came. */
static struct task *pop(struct pool *p)
{
    const unsigned first = p->next_take++;
    struct task *j = NULL;

    for (unsigned i = 0; j == NULL && i < p->n_queues; i++) {
        struct queue *q = &p->queues[(first + i) % p->n_queues];

        if (q->head == NULL)
            continue;
        pthread_mutex_lock(&q->mu);
        j = q->head;
        if (j != NULL)
            q->head = j->next;
        pthread_mutex_unlock(&q->mu);
    }
    return j;
}

void task_claim(struct task *j)
{
    atomic_store(&j->state, RUNNING);
}

void task_run(struct task *j)
{
    uint32_t running;

    do {
        atomic_store(&j->state, RUNNING);
        if (j->run(j))
            return;
        running = RUNNING;
    } while (!atomic_compare_exchange_strong(&j->state, &running, IDLE));
}

bool pool_step(struct pool *p)
{
    struct task *j;

    ASSERT(p->n_threads == 0 || p->stop);
    j = pop(p);
    if (j != NULL)
        task_run(j);
    return j != NULL;
}

unsigned pool_threads(const struct pool *p)
{
    return p->n_threads;
}

bool pool_is_idle(struct pool *p)
{
    for (unsigned i = 0; i < p->n_queues; i++)
        if (p->queues[i].head != NULL)
            return false;
    return true;
}

/* Returns NULL when the pool has stopped and has no more tasks. */
static struct task *await_task(struct runner *r)
{
    struct pool *p = r->pool;
    const uint64_t bit = (uint64_t)1 << (r - p->runners);
    struct task *j;

    while ((j = pop(p)) == NULL) {
        if (p->stop && pool_is_idle(p))
            return NULL;
        p->idle |= bit;
        if (pool_is_idle(p) && !p->stop)
            waker_wait(&r->waker, -1);
        p->idle &= ~bit;
    }
    if (p->idle != 0 && !pool_is_idle(p)) /* this thread may have been woken for another task */
        wake_one(p);
    return j;
}

static void *run_thread(void *arg)
{
    struct runner *r = arg;

    (void)pthread_setname_np(pthread_self(), "mrd-txn");
    for (struct task *j; (j = await_task(r)) != NULL;) {
        r->n_edges++;
        task_run(j);
        r->n_edges++;
    }
    return NULL;
}

struct pool *pool_new(unsigned n_threads)
{
    struct pool *p = xcalloc(1, sizeof *p);
    int rc;

    ASSERT(n_threads <= 8 * sizeof p->idle);
    p->n_threads = n_threads;
    p->n_queues = n_threads > 0 ? n_threads : 1;
    p->queues = xcalloc(p->n_queues, sizeof *p->queues);
    p->runners = xcalloc(p->n_queues, sizeof *p->runners);
    for (unsigned i = 0; i < p->n_queues; i++)
        pthread_mutex_init(&p->queues[i].mu, NULL);
    for (struct runner *r = p->runners; r < p->runners + n_threads; r++) {
        r->pool = p;
        rc = pthread_create(&r->thread, NULL, run_thread, r);
        ASSERT(rc == 0);
    }
    return p;
}

void pool_await_running(struct pool *p)
{
    for (struct runner *r = p->runners; r < p->runners + p->n_threads; r++) {
        const uint64_t n_edges = r->n_edges;

        while (n_edges % 2 == 1 && r->n_edges == n_edges)
            mono_sleep_until(mono_now() + NS_PER_MS);
    }
}

void pool_stop(struct pool *p)
{
    if (atomic_exchange(&p->stop, true))
        return;
    for (unsigned i = 0; i < p->n_threads; i++)
        waker_call(&p->runners[i].waker);
    for (unsigned i = 0; i < p->n_threads; i++)
        pthread_join(p->runners[i].thread, NULL);
}

void pool_free(struct pool *p)
{
    if (p == NULL)
        return;
    ASSERT(p->n_threads == 0 || p->stop);
    for (unsigned i = 0; i < p->n_queues; i++)
        pthread_mutex_destroy(&p->queues[i].mu);
    free(p->queues);
    free(p->runners);
    free(p);
}

void task_init(struct task *j, struct pool *p, bool (*run)(struct task *j))
{
    *j = (struct task){.run = run, .pool = p};
}

void task_init_own(struct task *j)
{
    *j = (struct task){.run = NULL};
}

void task_kick(struct task *j)
{
    uint32_t state = atomic_load(&j->state);

    if (j->pool == NULL) {
        waker_call(&j->waker);
        return;
    }
    for (;;) {
        if (state == QUEUED || state == AGAIN)
            return;
        if (atomic_compare_exchange_strong(&j->state, &state, state == IDLE ? QUEUED : AGAIN))
            break;
    }
    if (state == IDLE)
        push(j->pool, j);
}
