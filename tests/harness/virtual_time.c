/*
 * virtual_time.c - a clock for multi-threaded unit tests that skips the time in which every thread
 * waits.
 *
 * A test program links this file with `--wrap` for the clock, sleep, condition variable, futex and
 * thread calls (CMakeLists.txt); the code under test is unchanged. The clock advances in two ways:
 *
 *  - When the last running thread blocks, it jumps to the earliest deadline.
 *  - While threads run, it follows the CPU time of the process, so that polling loops end.
 *
 * Time in which the process is descheduled does not count: other load on the machine cannot expire
 * a lease. Every thread that waits must come from wrapped code, so programs that run WiredTiger or
 * nng cannot use it. Absolute deadlines must be on CLOCK_MONOTONIC.
 *
 * The file is compiled without sanitizers and locks with a raw futex. ThreadSanitizer would take a
 * pthread mutex here for synchronization between all threads, and miss their races.
 */
#include "virtual_time.h"

#include <errno.h>
#include <linux/futex.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

enum { NS_PER_SECOND = 1000000000, CPU_POLL_NS = 500000, THREADS_MAX = 4096 };
static const int64_t NO_DEADLINE = INT64_MAX;

/* A blocked thread. It lives on that thread's stack. */
struct waiter {
    struct waiter *next;
    const void *key; /* the condition variable, futex word or thread; NULL for a sleep */
    int64_t deadline;
    bool timed_out;
    _Atomic uint32_t woken;
};

/* A thread from its creation until it is joined. */
struct thread {
    bool used, ended;
    pthread_t id;
    void *(*run)(void *arg);
    void *arg;
};

static struct {
    _Atomic uint32_t lock; /* 0: free, 1: held, 2: held and contended. Guards all but `now`. */
    _Atomic int64_t now;
    int64_t realtime_offset;
    int running;
    bool ignores_cpu;
    struct waiter *waiters; /* in order of arrival */
    struct thread threads[THREADS_MAX];
} vt = {.running = 1};

int __real_clock_gettime(clockid_t id, struct timespec *out);
int __real_nanosleep(const struct timespec *span, struct timespec *left);
int __real_pthread_create(pthread_t *id, const pthread_attr_t *attr, void *(*run)(void *),
                          void *arg);
int __real_pthread_join(pthread_t id, void **result);
long __real_syscall(long number, ...);

static int64_t to_ns(const struct timespec *ts)
{
    return ts->tv_sec * (int64_t)NS_PER_SECOND + ts->tv_nsec;
}

static int64_t real_clock(clockid_t id)
{
    struct timespec ts;

    (void)__real_clock_gettime(id, &ts);
    return to_ns(&ts);
}

static void futex(_Atomic uint32_t *word, int op, uint32_t value)
{
    (void)__real_syscall(SYS_futex, word, op, value, NULL, NULL, 0);
}

static void lock(void)
{
    uint32_t unlocked = 0;

    if (atomic_compare_exchange_strong(&vt.lock, &unlocked, 1))
        return;
    while (atomic_exchange(&vt.lock, 2) != 0)
        futex(&vt.lock, FUTEX_WAIT_PRIVATE, 2);
}

static void unlock(void)
{
    if (atomic_exchange(&vt.lock, 0) == 2)
        futex(&vt.lock, FUTEX_WAKE_PRIVATE, 1);
}

/* Unlinks a waiter and lets its thread run. The waiter may be gone once `woken` is set. */
static void release_locked(struct waiter **link, bool timed_out)
{
    struct waiter *w = *link;

    *link = w->next;
    w->timed_out = timed_out;
    vt.running++;
    atomic_store(&w->woken, 1);
    futex(&w->woken, FUTEX_WAKE_PRIVATE, 1);
}

static void wake_locked(const void *key, int count)
{
    for (struct waiter **link = &vt.waiters; *link != NULL && count > 0;) {
        if ((*link)->key == key) {
            release_locked(link, false);
            count--;
        } else {
            link = &(*link)->next;
        }
    }
}

static void wake(const void *key, int count)
{
    lock();
    wake_locked(key, count);
    unlock();
}

static void advance_locked(int64_t ns)
{
    int64_t now = atomic_fetch_add(&vt.now, ns) + ns;

    for (struct waiter **link = &vt.waiters; *link != NULL;) {
        if ((*link)->deadline <= now)
            release_locked(link, true);
        else
            link = &(*link)->next;
    }
}

/* Counts the caller out of the running threads. The last one moves the clock on. */
static void stop_running_locked(void)
{
    int64_t earliest = NO_DEADLINE, now = atomic_load(&vt.now);

    if (--vt.running > 0)
        return;
    for (const struct waiter *w = vt.waiters; w != NULL; w = w->next)
        earliest = w->deadline < earliest ? w->deadline : earliest;
    if (earliest == NO_DEADLINE) {
        static const char text[] = "virtual time: deadlock, all threads wait without a deadline\n";

        (void)!write(STDERR_FILENO, text, sizeof text - 1);
        abort();
    }
    advance_locked(earliest > now ? earliest - now : 0);
}

/* Blocks until `key` is woken or the deadline passes, and returns true in the second case. Releases
 * the lock, and `mutex` if there is one. */
static bool block_locked(const void *key, int64_t deadline, pthread_mutex_t *mutex)
{
    struct waiter w = {.key = key, .deadline = deadline};
    struct waiter **link = &vt.waiters;

    while (*link != NULL)
        link = &(*link)->next;
    *link = &w;
    if (mutex != NULL)
        pthread_mutex_unlock(mutex);
    stop_running_locked();
    unlock();
    while (atomic_load(&w.woken) == 0)
        futex(&w.woken, FUTEX_WAIT_PRIVATE, 0);
    return w.timed_out;
}

static void *follow_cpu_time(void *arg)
{
    const struct timespec pause = {.tv_nsec = CPU_POLL_NS};
    int64_t before = real_clock(CLOCK_PROCESS_CPUTIME_ID);

    for (;;) {
        int64_t used;

        (void)__real_nanosleep(&pause, NULL);
        used = real_clock(CLOCK_PROCESS_CPUTIME_ID) - before;
        before += used;
        /* A spinning thread on another CPU must not move the clock faster than real time. */
        lock();
        if (!vt.ignores_cpu)
            advance_locked(used < CPU_POLL_NS ? used : CPU_POLL_NS);
        unlock();
    }
    return arg;
}

void virtual_time_count_cpu(bool counts)
{
    lock();
    vt.ignores_cpu = !counts;
    unlock();
}

__attribute__((constructor)) static void start_clock(void)
{
    pthread_t id;

    vt.now = real_clock(CLOCK_MONOTONIC);
    vt.realtime_offset = real_clock(CLOCK_REALTIME) - vt.now;
    if (__real_pthread_create(&id, NULL, follow_cpu_time, NULL) != 0 || pthread_detach(id) != 0)
        abort();
}

int __wrap_clock_gettime(clockid_t id, struct timespec *out)
{
    int64_t now;

    if (id != CLOCK_MONOTONIC && id != CLOCK_MONOTONIC_RAW && id != CLOCK_REALTIME)
        return __real_clock_gettime(id, out);
    now = atomic_fetch_add(&vt.now, 1); /* two readings differ, as on a real clock */
    if (id == CLOCK_REALTIME)
        now += vt.realtime_offset;
    *out = (struct timespec){now / NS_PER_SECOND, now % NS_PER_SECOND};
    return 0;
}

int __wrap_clock_nanosleep(clockid_t id, int flags, const struct timespec *span,
                           struct timespec *left)
{
    (void)left;
    if (id != CLOCK_MONOTONIC || flags != 0)
        abort();
    lock();
    (void)block_locked(NULL, vt.now + to_ns(span), NULL);
    return 0;
}

int __wrap_nanosleep(const struct timespec *span, struct timespec *left)
{
    return __wrap_clock_nanosleep(CLOCK_MONOTONIC, 0, span, left);
}

int __wrap_pthread_cond_timedwait(pthread_cond_t *cond, pthread_mutex_t *mutex,
                                  const struct timespec *deadline)
{
    bool timed_out;

    lock();
    timed_out = block_locked(cond, deadline != NULL ? to_ns(deadline) : NO_DEADLINE, mutex);
    pthread_mutex_lock(mutex);
    return timed_out ? ETIMEDOUT : 0;
}

int __wrap_pthread_cond_wait(pthread_cond_t *cond, pthread_mutex_t *mutex)
{
    return __wrap_pthread_cond_timedwait(cond, mutex, NULL);
}

int __wrap_pthread_cond_signal(pthread_cond_t *cond)
{
    wake(cond, 1);
    return 0;
}

int __wrap_pthread_cond_broadcast(pthread_cond_t *cond)
{
    wake(cond, THREADS_MAX);
    return 0;
}

/* Supports the two futex operations of storage/waker.c, and declines base/cpu_slice.c's request. */
long __wrap_syscall(long number, _Atomic uint32_t *word, int op, uint32_t value,
                    const struct timespec *timeout)
{
    if (number == SYS_sched_getattr) {
        errno = ENOSYS;
        return -1;
    }
    if (number != SYS_futex || (op != FUTEX_WAIT_PRIVATE && op != FUTEX_WAKE_PRIVATE))
        abort();
    if (op == FUTEX_WAKE_PRIVATE) {
        wake(word, (int)value);
        return 0;
    }
    lock();
    if (atomic_load(word) == value)
        (void)block_locked(word, timeout != NULL ? vt.now + to_ns(timeout) : NO_DEADLINE, NULL);
    else
        unlock();
    return 0;
}

static void *run_thread(void *arg)
{
    struct thread *t = arg;
    void *result = t->run(t->arg);

    lock();
    t->ended = true;
    wake_locked(t, 1);
    stop_running_locked();
    unlock();
    return result;
}

int __wrap_pthread_create(pthread_t *id, const pthread_attr_t *attr, void *(*run)(void *),
                          void *arg)
{
    struct thread *t = vt.threads;

    lock();
    while (t->used)
        if (++t == vt.threads + THREADS_MAX)
            abort();
    *t = (struct thread){.used = true, .run = run, .arg = arg};
    vt.running++;
    unlock();
    if (__real_pthread_create(id, attr, run_thread, t) != 0)
        abort();
    lock();
    t->id = *id;
    unlock();
    return 0;
}

int __wrap_pthread_join(pthread_t id, void **result)
{
    struct thread *t = vt.threads;

    lock();
    while (!t->used || !pthread_equal(t->id, id))
        if (++t == vt.threads + THREADS_MAX)
            abort();
    if (!t->ended) {
        (void)block_locked(t, NO_DEADLINE, NULL);
        lock();
    }
    t->used = false;
    unlock();
    return __real_pthread_join(id, result);
}
