#include "tests/sqlsim/fibers.h"

#include <errno.h>
#include <link.h>
#include <linux/futex.h>
#include <pthread.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <ucontext.h>
#include <unistd.h>

#include "base/array.h"
#include "base/check.h"
#include "base/clock.h"
#include "base/rng.h"

enum {
    STACK_BYTES = 2 * 1024 * 1024,
    GUARD_BYTES = 4096,
    GROUPS_MAX = 8,
    PROCESSORS = 2,
    READING_MAX_NS = 600,        /* that a reading of the clock takes */
    TIMER_SLACK_NS = 50000,      /* a timer fires up to so much late */
    STALL_MAX_NS = 3 * NS_PER_MS /* of one in STALL_RATIO preemptions */
};
enum { STALL_RATIO = 16, SPIN_READINGS = 200000 };
static const int64_t NEVER = INT64_MAX, BOOT_TIME = 1800000000 * (int64_t)NS_PER_S;

struct fiber {
    ucontext_t context;
    uint8_t *stack; /* NULL for the first */
    void *(*run)(void *arg);
    void *arg;
    uint64_t number;
    unsigned group;
    bool ended;
    int n_readings;   /* of the clock, since it last waited */
    const void *key;  /* the object that it waits for, or NULL */
    int64_t due;      /* when it runs again unless it is woken; 0: it is ready */
    uint8_t locals[]; /* its copy of the program's thread-local variables */
};

static struct {
    struct {
        ARRAY_OF(struct fiber *)
    } live, ready;
    struct fiber *running;
    struct rng rng;
    double preempt;
    int64_t now, skew_ns, frozen_until[GROUPS_MAX];
    uint64_t hash, n_created;
    size_t n_lock_waiters;
    /* The program's thread-local block, and its initial bytes. The rest starts as zeros. */
    void *locals;
    const void *image;
    size_t locals_size, image_size;
} sched;

/* NOLINTBEGIN(bugprone-reserved-identifier): the linker chooses these names */
int __real_pthread_mutex_unlock(pthread_mutex_t *mutex);
int __real_pthread_rwlock_unlock(pthread_rwlock_t *lock);
int __real_pthread_attr_getstack(const pthread_attr_t *attr, void **out_low, size_t *out_size);
long __real_sysconf(int name);

/* Scheduling. */

/* The first object is the program itself. */
static int find_locals(struct dl_phdr_info *program, size_t size, void *arg)
{
    (void)size;
    (void)arg;
    for (size_t i = 0; i < program->dlpi_phnum; i++) {
        const ElfW(Phdr) *segment = &program->dlpi_phdr[i];

        if (segment->p_type != PT_TLS)
            continue;
        sched.locals = program->dlpi_tls_data;
        sched.locals_size = segment->p_memsz;
        sched.image = (const void *)(program->dlpi_addr + segment->p_vaddr); /* NOLINT */
        sched.image_size = segment->p_filesz;
    }
    return 1;
}

static struct fiber *add_fiber(void)
{
    struct fiber *f = xcalloc(1, sizeof *f + sched.locals_size);

    memcpy(f->locals, sched.image, sched.image_size);
    f->number = sched.n_created++;
    *ARRAY_PUSH(&sched.live) = f;
    return f;
}

void fibers_start(uint64_t seed, double preempt)
{
    (void)dl_iterate_phdr(find_locals, NULL);
    ASSERT(sched.locals != NULL);
    rng_seed(&sched.rng, seed);
    sched.preempt = preempt;
    sched.now = 1000 * (int64_t)NS_PER_S;
    sched.running = add_fiber();
}

/* Returns one of the fibers that can run. If there is none, time passes until there is. */
static struct fiber *choose_next(void)
{
    for (;;) {
        int64_t earliest = NEVER;

        sched.ready.n = 0;
        for (size_t i = 0; i < sched.live.n; i++) {
            struct fiber *f = sched.live.items[i];
            int64_t thaw = sched.frozen_until[f->group], at = f->due > thaw ? f->due : thaw;

            if (at <= sched.now)
                *ARRAY_PUSH(&sched.ready) = f;
            else if (at < earliest)
                earliest = at;
        }
        if (sched.ready.n > 0)
            return sched.ready.items[rng_below(&sched.rng, sched.ready.n)];
        ASSERT(earliest != NEVER); /* a deadlock */
        sched.now = earliest;
    }
}

/* Runs others until `key` is woken or the time `due` has come. Returns true in the second case. */
static bool block(const void *key, int64_t due)
{
    struct fiber *self = sched.running, *next;
    int saved_errno = errno;
    bool timed_out;

    self->key = key;
    self->due = due;
    self->n_readings = 0;
    next = choose_next();
    sched.hash = (sched.hash ^ next->number ^ (uint64_t)sched.now << 16) * 0x100000001b3U;
    if (next != self) {
        memcpy(self->locals, sched.locals, sched.locals_size);
        memcpy(sched.locals, next->locals, sched.locals_size);
        sched.running = next;
        if (swapcontext(&self->context, &next->context) != 0)
            abort();
    }
    timed_out = self->due != 0;
    self->key = NULL;
    self->due = 0;
    errno = saved_errno;
    return timed_out;
}

static void wake(const void *key, size_t count)
{
    for (size_t i = 0; i < sched.live.n && count > 0; i++) {
        struct fiber *f = sched.live.items[i];

        if (f->key == key) {
            f->key = NULL;
            f->due = 0;
            count--;
        }
    }
}

/* Returns when a timer fires that is set to `t` after `base`. NULL stands for never. */
static int64_t due_at(int64_t base, const struct timespec *t)
{
    if (t == NULL || t->tv_sec > INT32_MAX)
        return NEVER;
    return base + t->tv_sec * (int64_t)NS_PER_S + t->tv_nsec +
           rng_between(&sched.rng, 1, TIMER_SLACK_NS);
}

bool fibers_are_running(void)
{
    return sched.running != NULL;
}

bool fibers_wait(const void *key, int64_t for_ns)
{
    return !block(key, for_ns < 0 ? NEVER : sched.now + for_ns);
}

void fibers_wake(const void *key)
{
    wake(key, SIZE_MAX);
}

uint64_t fibers_hash(void)
{
    return sched.hash;
}

void fibers_join_group(unsigned group)
{
    ASSERT(group < GROUPS_MAX);
    sched.running->group = group;
}

void fibers_freeze_group(unsigned group, int64_t for_ns)
{
    sched.frozen_until[group] = sched.now + for_ns;
}

/* Threads. */

static void run_fiber(void)
{
    struct fiber *self = sched.running;
    size_t i = 0;

    self->arg = self->run(self->arg);
    self->ended = true;
    wake(self, 1);
    while (sched.live.items[i] != self)
        i++;
    ARRAY_REMOVE(&sched.live, i);
    (void)block(NULL, NEVER);
}

static void make_context(struct fiber *f)
{
    if (getcontext(&f->context) != 0)
        abort();
    f->context.uc_stack = (stack_t){.ss_sp = f->stack, .ss_size = STACK_BYTES};
    makecontext(&f->context, run_fiber, 0);
}

int __wrap_pthread_create(pthread_t *id, const pthread_attr_t *attr, void *(*run)(void *),
                          void *arg)
{
    struct fiber *f = add_fiber();

    (void)attr;
    f->run = run;
    f->arg = arg;
    f->group = sched.running->group;
    f->stack = mmap(NULL, STACK_BYTES, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
    if (f->stack == MAP_FAILED || mprotect(f->stack, GUARD_BYTES, PROT_NONE) != 0)
        abort();
    make_context(f);
    *id = (pthread_t)f;
    return 0;
}

int __wrap_pthread_join(pthread_t id, void **out_result)
{
    struct fiber *f = (struct fiber *)id; /* NOLINT(performance-no-int-to-ptr) */

    while (!f->ended)
        (void)block(f, NEVER);
    if (out_result != NULL)
        *out_result = f->arg;
    (void)munmap(f->stack, STACK_BYTES); /* it cannot fail for a whole mapping */
    free(f);
    return 0;
}

/* The program asks only for the stack of the calling thread. */
int __wrap_pthread_attr_getstack(const pthread_attr_t *attr, void **out_low, size_t *out_size)
{
    if (sched.running->stack == NULL)
        return __real_pthread_attr_getstack(attr, out_low, out_size);
    *out_low = sched.running->stack;
    *out_size = STACK_BYTES;
    return 0;
}

/* Locks. */

static void maybe_preempt(void)
{
    if (rng_chance(&sched.rng, sched.preempt)) {
        bool stalls = rng_below(&sched.rng, STALL_RATIO) == 0;
        int n_readings = sched.running->n_readings;

        (void)block(NULL, stalls ? sched.now + rng_between(&sched.rng, 0, STALL_MAX_NS) : 0);
        sched.running->n_readings = n_readings; /* it did not choose to wait */
    }
}

static void await_unlock(const void *lock)
{
    sched.n_lock_waiters++;
    (void)block(lock, NEVER);
    sched.n_lock_waiters--;
}

static void announce_unlock(const void *lock)
{
    if (sched.n_lock_waiters > 0)
        wake(lock, SIZE_MAX);
}

int __wrap_pthread_mutex_lock(pthread_mutex_t *mutex)
{
    maybe_preempt();
    while (pthread_mutex_trylock(mutex) != 0)
        await_unlock(mutex);
    return 0;
}

int __wrap_pthread_mutex_unlock(pthread_mutex_t *mutex)
{
    announce_unlock(mutex);
    return __real_pthread_mutex_unlock(mutex);
}

int __wrap_pthread_rwlock_rdlock(pthread_rwlock_t *lock)
{
    while (pthread_rwlock_tryrdlock(lock) != 0)
        await_unlock(lock);
    return 0;
}

int __wrap_pthread_rwlock_wrlock(pthread_rwlock_t *lock)
{
    while (pthread_rwlock_trywrlock(lock) != 0)
        await_unlock(lock);
    return 0;
}

int __wrap_pthread_rwlock_unlock(pthread_rwlock_t *lock)
{
    announce_unlock(lock);
    return __real_pthread_rwlock_unlock(lock);
}

/* Deadlines are on CLOCK_MONOTONIC. */
int __wrap_pthread_cond_timedwait(pthread_cond_t *cond, pthread_mutex_t *mutex,
                                  const struct timespec *deadline)
{
    bool timed_out;

    (void)__wrap_pthread_mutex_unlock(mutex);
    timed_out = block(cond, due_at(0, deadline));
    (void)__wrap_pthread_mutex_lock(mutex);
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
    wake(cond, SIZE_MAX);
    return 0;
}

/* Supports the two futex operations of storage/waker.c, and declines base/cpu_slice.c's request. */
long __wrap_syscall(long number, const uint32_t *word, int op, uint32_t value,
                    const struct timespec *timeout)
{
    if (number == SYS_sched_getattr) {
        errno = ENOSYS;
        return -1;
    }
    ASSERT(number == SYS_futex && (op == FUTEX_WAIT_PRIVATE || op == FUTEX_WAKE_PRIVATE));
    if (op == FUTEX_WAKE_PRIVATE)
        wake(word, value);
    else if (*word == value)
        (void)block(word, due_at(sched.now, timeout));
    return 0;
}

/* Clocks. */

int64_t fibers_now(void)
{
    return BOOT_TIME + sched.now;
}

void fibers_skew_calendar(int64_t error_ns)
{
    sched.skew_ns = error_ns;
}

/* The clocks of CPU time stand still. */
int __wrap_clock_gettime(clockid_t id, struct timespec *out)
{
    int64_t ns = sched.now += rng_between(&sched.rng, 1, READING_MAX_NS);

    /* A thread that polls the clock instead of sleeping would occupy a core of a real node. */
    if (sched.running != NULL)
        ASSERT(++sched.running->n_readings < SPIN_READINGS);
    if (id == CLOCK_REALTIME || id == CLOCK_REALTIME_COARSE)
        ns += BOOT_TIME + sched.skew_ns;
    if (id == CLOCK_THREAD_CPUTIME_ID || id == CLOCK_PROCESS_CPUTIME_ID)
        ns = 0;
    *out = (struct timespec){ns / NS_PER_S, ns % NS_PER_S};
    return 0;
}

int __wrap_clock_nanosleep(clockid_t id, int flags, const struct timespec *span,
                           struct timespec *left)
{
    (void)left;
    ASSERT(id == CLOCK_MONOTONIC && flags == 0);
    (void)block(NULL, due_at(sched.now, span));
    return 0;
}

int __wrap_nanosleep(const struct timespec *span, struct timespec *left)
{
    return __wrap_clock_nanosleep(CLOCK_MONOTONIC, 0, span, left);
}

/* The machine. */

int __wrap_getentropy(void *out, size_t len)
{
    for (size_t i = 0; i < len; i++)
        ((uint8_t *)out)[i] = (uint8_t)rng_next(&sched.rng);
    return 0;
}

ssize_t __wrap_getrandom(void *out, size_t len, unsigned flags)
{
    (void)flags;
    (void)__wrap_getentropy(out, len);
    return (ssize_t)len;
}

long __wrap_sysconf(int name)
{
    return name == _SC_NPROCESSORS_ONLN ? PROCESSORS : __real_sysconf(name);
}
/* NOLINTEND(bugprone-reserved-identifier) */
