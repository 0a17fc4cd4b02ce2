/*
 * The threads of the simulated nodes. Each has a stack of its own, so that it runs the server's straight-line code; one runs at
 * a time, and the event queue says which: after it slept, was woken, or had to leave the processor to another one.
 */
#include "sim.h"

#include <setjmp.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <ucontext.h>

#ifdef __has_feature /* clang's word for it */
#if __has_feature(address_sanitizer)
#define __SANITIZE_ADDRESS__ 1
#endif
#endif
#ifdef __SANITIZE_ADDRESS__
#include <sanitizer/common_interface_defs.h>
#endif

#include "base/check.h"

enum { STACK_BYTES = 256 * 1024, GUARD_BYTES = 4096, WAKE_NS = 20 * NS_PER_US };
#define EVER_NS (3600 * (int64_t)NS_PER_S) /* no history is so long */
enum { RESUMED_MAX = 100000 };             /* until the threads of a node that ends have ended */

struct spot {
    ucontext_t context;
    jmp_buf registers;
    bool has_registers;
};

struct fiber {
    struct spot at, back; /* where it stands, and where it was entered from */
    uint8_t *stack;
    struct world *world;
    struct sim_node *node;
    void (*fn)(void *arg);
    void *arg;
    enum { FIBER_DUE, FIBER_SLEEPS, FIBER_RUNS, FIBER_ENDED } state;
    struct waker *waker;
    uint64_t generation; /* of its event */
    struct fiber *next;  /* of the node, or spare */
    struct sanitized {
        void *own, *back; /* what ASan knows the two by */
        const void *back_stack;
        size_t back_size;
    } sanitized;
};

/* -------- what ASan is told of stacks -------- */

#ifdef __SANITIZE_ADDRESS__

static void entering(struct fiber *f)
{
    __sanitizer_start_switch_fiber(&f->sanitized.back, f->stack + GUARD_BYTES, STACK_BYTES);
}

static void entered(struct fiber *f)
{
    __sanitizer_finish_switch_fiber(f->sanitized.own, &f->sanitized.back_stack,
                                    &f->sanitized.back_size);
}

static void leaving(struct fiber *f)
{
    __sanitizer_start_switch_fiber(f->state == FIBER_ENDED ? NULL : &f->sanitized.own,
                                   f->sanitized.back_stack, f->sanitized.back_size);
}

static void left(struct fiber *f)
{
    __sanitizer_finish_switch_fiber(f->sanitized.back, NULL, NULL);
}

#else

static void entering(struct fiber *f)
{
    (void)f;
}

static void entered(struct fiber *f)
{
    (void)f;
}

static void leaving(struct fiber *f)
{
    (void)f;
}

static void left(struct fiber *f)
{
    (void)f;
}

#endif

/* -------- switching -------- */

/* swapcontext() makes a system call for the signal mask, which costs a sixth of a run. The
 * sanitizers and a fortified C library take a longjmp() to another stack for an error. */
static void jump(struct spot *from, struct spot *to)
{
#if defined(MRD_SANITIZED) || defined(_FORTIFY_SOURCE)
    if (swapcontext(&from->context, &to->context) != 0)
        abort();
#else
    from->has_registers = true;
    if (_setjmp(from->registers) != 0)
        return;
    if (to->has_registers)
        _longjmp(to->registers, 1);
    (void)setcontext(&to->context);
    abort();
#endif
}

static void enter(struct fiber *f)
{
    entering(f);
    jump(&f->back, &f->at);
    left(f);
}

static void leave(struct fiber *f)
{
    leaving(f);
    jump(&f->at, &f->back);
    entered(f);
}

/* makecontext hands on ints: the pointer comes in two halves. */
static void begin(unsigned high, unsigned low)
{
    struct fiber *f = (struct fiber *)((uintptr_t)high << 32 | low); // NOLINT

    entered(f);
    f->fn(f->arg);
    f->state = FIBER_ENDED;
    leave(f);
}

static void resume(struct fiber *f)
{
    struct world *w = f->world;
    struct fiber **at = &f->node->fibers;

    ASSERT(w->running == NULL && f->state != FIBER_ENDED);
    w->running = f;
    f->state = FIBER_RUNS;
    f->generation++;
    enter(f);
    w->running = NULL;
    if (f->state != FIBER_ENDED)
        return;
    while (*at != f)
        at = &(*at)->next;
    *at = f->next;
    f->next = w->spare;
    w->spare = f;
}

/* -------- life -------- */

static struct fiber *fiber_new(void)
{
    struct fiber *f = xcalloc(1, sizeof *f);

    f->stack = mmap(NULL, GUARD_BYTES + STACK_BYTES, PROT_READ | PROT_WRITE,
                    MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
    if (f->stack == MAP_FAILED || mprotect(f->stack, GUARD_BYTES, PROT_NONE) != 0 ||
        getcontext(&f->at.context) != 0)
        abort();
    return f;
}

static void call(struct fiber *f, int64_t after_ns)
{
    sim_event(f->world, f->world->now + after_ns, EV_FIBER, f->node->id, ++f->generation, 0, f);
}

static void make_context(struct fiber *f)
{
    f->at.has_registers = false;
    f->at.context.uc_stack.ss_sp = f->stack + GUARD_BYTES;
    f->at.context.uc_stack.ss_size = STACK_BYTES;
    f->at.context.uc_link = NULL;
    makecontext(&f->at.context, (void (*)(void))begin, 2, (unsigned)((uintptr_t)f >> 32),
                (unsigned)(uintptr_t)f);
}

struct fiber *fiber_start(struct world *w, struct sim_node *n, void (*fn)(void *arg), void *arg)
{
    struct fiber *f = w->spare;

    if (f != NULL)
        w->spare = f->next;
    else
        f = fiber_new();
    f->world = w;
    f->node = n;
    f->fn = fn;
    f->arg = arg;
    f->state = FIBER_DUE;
    f->waker = NULL;
    f->sanitized = (struct sanitized){0};
    f->next = n->fibers;
    n->fibers = f;
    make_context(f);
    call(f, rng_between(&w->rng, 0, WAKE_NS));
    return f;
}

void fibers_drop(struct world *w)
{
    while (w->spare != NULL) {
        struct fiber *f = w->spare;

        w->spare = f->next;
        munmap(f->stack, GUARD_BYTES + STACK_BYTES);
        free(f);
    }
}

/* -------- whose turn it is -------- */

struct sim_node *fiber_node(const struct fiber *f)
{
    return f->node;
}

void fiber_event(struct world *w, struct fiber *f, uint64_t generation)
{
    (void)w;
    if (f->generation == generation)
        resume(f);
}

void fiber_sleep(struct world *w, struct waker *waker, int64_t timeout_ns)
{
    struct fiber *f = w->running;

    ASSERT(f != NULL);
    if (waker == NULL || !waker_is_called(waker)) {
        f->state = FIBER_SLEEPS;
        f->waker = waker;
        if (timeout_ns >= 0 && timeout_ns < EVER_NS) /* a little late, as every timer */
            call(f, timeout_ns + timeout_ns / 4096 + rng_between(&w->rng, NS_PER_US, WAKE_NS));
        leave(f);
        f->waker = NULL;
    }
    if (waker != NULL)
        waker_wait(waker, 0); /* takes note of the call */
}

void fiber_preempt(struct world *w, int64_t for_ns)
{
    struct fiber *f = w->running;

    f->state = FIBER_DUE;
    call(f, for_ns);
    leave(f);
}

static bool is_woken(const struct fiber *f)
{
    return f->state == FIBER_SLEEPS && f->waker != NULL && waker_is_called(f->waker);
}

void fibers_stirred(struct world *w, struct sim_node *n)
{
    for (struct fiber *f = n->fibers; f != NULL; f = f->next) {
        if (!is_woken(f))
            continue;
        f->state = FIBER_DUE;
        call(f, rng_between(&w->rng, 0, WAKE_NS));
    }
}

void fibers_run(struct world *w, struct sim_node *n, bool hurry)
{
    unsigned n_resumed = 0;
    struct fiber *f, *next;
    bool any;

    do {
        any = txn_step_task(n->space);
        for (f = n->fibers; f != NULL; f = next) {
            next = f->next;
            if (f->state != FIBER_DUE && !is_woken(f) && !hurry)
                continue;
            resume(f);
            any = true;
            if (++n_resumed > RESUMED_MAX) {
                sim_fail(w, "a thread of n%u does not end with its node", n->id);
                return;
            }
        }
    } while (any);
}
