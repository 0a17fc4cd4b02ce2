/*
 * pool.h - a few threads that run tasks: work that must not wait, is kicked when it may go on, and runs again.
 *
 * A task is run by one thread at a time; a kick while it runs makes it run once more. Kicks may come from any
 * thread, under any lock. A task whose owner runs it itself (task_init_own) is never given to a thread: a
 * kick then calls its waker, on which the owner sleeps.
 */
#ifndef MRD_TXN_POOL_H
#define MRD_TXN_POOL_H

#include <stdatomic.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "storage/waker.h"

struct pool;

struct task {
    /* True: the task is over, and may be gone. */
    bool (*run)(struct task *j);
    struct pool *pool; /* NULL: its owner runs it */
    _Atomic uint32_t state;
    struct waker waker;
    struct task *next; /* the pool's */
};

struct pool *pool_new(unsigned n_threads); /* 0: its owner is the thread, by pool_step */
/* Waits until the tasks that the threads are running now have returned. Others may start. */
void pool_await_running(struct pool *p);
/* What is queued still runs; then the threads end. Kicks afterwards do nothing. */
void pool_stop(struct pool *p);
void pool_free(struct pool *p); /* stopped; NULL is fine */
/* Runs one task that waits for a thread. False: none does. */
bool pool_step(struct pool *p);
unsigned pool_threads(const struct pool *p);
bool pool_is_idle(struct pool *p); /* no task waits for a thread */

void task_init(struct task *j, struct pool *p, bool (*run)(struct task *j));
void task_init_own(struct task *j);
static inline bool task_is_own(const struct task *j)
{
    return j->pool == NULL;
}

void task_kick(struct task *j);
/* The caller is its thread this time: claimed before anybody else can kick it, then run. */
void task_claim(struct task *j);
void task_run(struct task *j);

#endif
