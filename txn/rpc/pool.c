#include "txn/rpc/pool.h"

#include <pthread.h>
#include <stdlib.h>

#include "base/check.h"

enum { IDLE, QUEUED, RUNNING, AGAIN };

struct pool {
    pthread_mutex_t mu; /* lock 6: a leaf; guards what follows */
    pthread_cond_t work;
    struct task *head, **tail;
    unsigned n_idle;
    /* pool_await_running() ends an epoch, and waits for the tasks that began before its end. */
    uint64_t epoch;
    unsigned n_running, n_awaited;
    pthread_cond_t awaited;
    bool stop;
    unsigned n_threads; /* the owner's */
    pthread_t threads[];
};

static struct task *pop_locked(struct pool *p)
{
    struct task *j = p->head;

    if (j != NULL) {
        p->head = j->next;
        if (p->head == NULL)
            p->tail = &p->head;
    }
    return j;
}

/* *io_epoch is that of the thread's last task, or 0. */
static struct task *pop(struct pool *p, uint64_t *io_epoch)
{
    struct task *j;

    pthread_mutex_lock(&p->mu);
    if (*io_epoch == p->epoch)
        p->n_running--;
    else if (*io_epoch != 0 && --p->n_awaited == 0)
        pthread_cond_broadcast(&p->awaited);
    while (p->head == NULL && !p->stop) {
        p->n_idle++;
        pthread_cond_wait(&p->work, &p->mu);
        p->n_idle--;
    }
    j = pop_locked(p);
    p->n_running += j != NULL;
    *io_epoch = p->epoch;
    pthread_mutex_unlock(&p->mu);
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

    ASSERT(p->n_threads == 0);
    pthread_mutex_lock(&p->mu);
    j = pop_locked(p);
    pthread_mutex_unlock(&p->mu);
    if (j != NULL)
        task_run(j);
    return j != NULL;
}

bool pool_is_idle(struct pool *p)
{
    bool idle;

    pthread_mutex_lock(&p->mu);
    idle = p->head == NULL;
    pthread_mutex_unlock(&p->mu);
    return idle;
}

static void *run_thread(void *arg)
{
    struct pool *p = arg;
    uint64_t epoch = 0;
    struct task *j;

    (void)pthread_setname_np(pthread_self(), "mrd-txn");
    while ((j = pop(p, &epoch)) != NULL)
        task_run(j);
    return NULL;
}

struct pool *pool_new(unsigned n_threads)
{
    struct pool *p = xcalloc(1, sizeof *p + n_threads * sizeof p->threads[0]);

    pthread_mutex_init(&p->mu, NULL);
    pthread_cond_init(&p->work, NULL);
    pthread_cond_init(&p->awaited, NULL);
    p->epoch = 1;
    p->tail = &p->head;
    p->n_threads = n_threads;
    for (unsigned i = 0; i < n_threads; i++) {
        int rc = pthread_create(&p->threads[i], NULL, run_thread, p);

        ASSERT(rc == 0);
    }
    return p;
}

void pool_await_running(struct pool *p)
{
    pthread_mutex_lock(&p->mu);
    p->epoch++;
    p->n_awaited += p->n_running;
    p->n_running = 0;
    while (p->n_awaited > 0)
        pthread_cond_wait(&p->awaited, &p->mu);
    pthread_mutex_unlock(&p->mu);
}

void pool_stop(struct pool *p)
{
    pthread_mutex_lock(&p->mu);
    p->stop = true;
    pthread_cond_broadcast(&p->work);
    pthread_mutex_unlock(&p->mu);
    for (unsigned i = 0; i < p->n_threads; i++)
        pthread_join(p->threads[i], NULL);
    p->n_threads = 0;
}

void pool_free(struct pool *p)
{
    if (p == NULL)
        return;
    ASSERT(p->n_threads == 0);
    pthread_cond_destroy(&p->work);
    pthread_cond_destroy(&p->awaited);
    pthread_mutex_destroy(&p->mu);
    free(p);
}

static void push(struct pool *p, struct task *j)
{
    bool wake;

    pthread_mutex_lock(&p->mu);
    j->next = NULL;
    *p->tail = j;
    p->tail = &j->next;
    wake = p->n_idle > 0;
    pthread_mutex_unlock(&p->mu);
    if (wake)
        pthread_cond_signal(&p->work);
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
