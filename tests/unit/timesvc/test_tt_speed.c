/*
 * What a reading of time costs: few instructions beyond clock_gettime(), no system call, and no
 * write that would slow down other readers. Instructions are counted only in optimized builds.
 */
#include <limits.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <malloc.h>
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/ptrace.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include <cmocka.h>

#include "timesvc/tt.h"

#if defined __OPTIMIZE__ && !defined MRD_SANITIZED
enum { JUDGED = 1 };
#else
enum { JUDGED = 0 };
#endif

enum { ROUNDS = 20, OWN_INSTRUCTIONS_MAX = 120 };

static struct tt *open_fixed(void)
{
    struct tt_options opts = {.source = "fixed:1ms"};
    struct tt *tt;

    assert_int_equal(tt_open(&opts, &tt, NULL), ST_OK);
    return tt;
}

/* Steps a child through one reading: of `tt`, or of the bare clock if that is NULL. */
static int instructions_of_reading(struct tt *tt)
{
    struct timespec ts;
    int status, n = 0;
    pid_t pid = fork();

    if (pid == 0) {
        if (ptrace(PTRACE_TRACEME, 0, NULL, NULL) != 0 || raise(SIGSTOP) != 0)
            _exit(1);
        _exit(tt != NULL ? tt_is_void(tt_now(tt)) : clock_gettime(CLOCK_MONOTONIC_RAW, &ts));
    }
    for (; waitpid(pid, &status, 0) == pid && WIFSTOPPED(status); n++)
        assert_int_equal(ptrace(PTRACE_SINGLESTEP, pid, NULL, NULL), 0);
    assert_int_equal(status, 0);
    return n;
}

/* The kernel's clock code starts over if a tick falls into it, so the least count is the true one. */
static int least_instructions(struct tt *tt)
{
    int least = INT_MAX;

    for (int i = 0; i < ROUNDS; i++) {
        int n = instructions_of_reading(tt);

        least = n < least ? n : least;
    }
    return least;
}

static void now_costs_little_more_than_a_bare_clock(void **state)
{
    struct tt *tt;
    int own;

    (void)state;
    if (!JUDGED)
        skip();
    tt = open_fixed();
    own = least_instructions(tt) - least_instructions(NULL);
    print_message("tt_now takes %d instructions more than clock_gettime\n", own);
    assert_in_range(own, 1, OWN_INSTRUCTIONS_MAX);
    tt_close(tt);
}

/* Returns the status of a child that reads the time while the clock's memory is read-only. */
static int outcome_of_protected_reading(struct tt *tt, bool also_write)
{
    size_t page = (size_t)sysconf(_SC_PAGESIZE), before = (uintptr_t)tt % page;
    int status;
    pid_t pid = fork();

    if (pid == 0) {
        (void)signal(SIGSEGV, SIG_DFL);
        if (mprotect((char *)tt - before, before + malloc_usable_size(tt), PROT_READ) != 0)
            syscall(SYS_exit, 2);
        if (also_write)
            *(volatile char *)tt = 0;
        syscall(SYS_exit, tt_is_void(tt_now(tt)));
    }
    assert_int_equal(waitpid(pid, &status, 0), pid);
    return status;
}

static void readers_write_nothing_that_they_share(void **state)
{
    struct tt *tt;

    (void)state;
    if (!JUDGED) /* a sanitizer handles the signal itself */
        skip();
    tt = open_fixed();
    assert_int_equal(WTERMSIG(outcome_of_protected_reading(tt, true)), SIGSEGV);
    assert_int_equal(outcome_of_protected_reading(tt, false), 0);
    tt_close(tt);
}

/* From here on the process is killed at any system call but exit. (Not the strict mode: that forbids rdtsc, too.) */
static int forbid_system_calls(void)
{
    struct sock_filter steps[] = {
        BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, nr)),
        BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, SYS_exit, 0, 1),
        BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW),
        BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_KILL_PROCESS),
    };
    struct sock_fprog program = {.len = sizeof steps / sizeof *steps, .filter = steps};

    if (prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) != 0)
        return -1;
    return prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &program, 0, 0);
}

static int outcome_of_reading(struct tt *tt, bool call_the_kernel)
{
    int status;
    pid_t pid = fork();

    if (pid == 0) {
        if (forbid_system_calls() != 0)
            syscall(SYS_exit, 2);
        if (call_the_kernel)
            (void)syscall(SYS_getppid);
        for (int i = 0; i < 100000; i++)
            if (tt_is_void(tt_now(tt)) || tt_after(tt, TSTAMP_MAX) || tt_before(tt, 0))
                syscall(SYS_exit, 1);
        syscall(SYS_exit, 0);
    }
    assert_int_equal(waitpid(pid, &status, 0), pid);
    return status;
}

static void now_makes_no_system_call(void **state)
{
    struct tt *tt = open_fixed();

    (void)state;
    assert_false(tt_is_void(tt_now(tt))); /* what the linker does at a first call is done */
    assert_int_equal(WTERMSIG(outcome_of_reading(tt, true)), SIGSYS); /* the trap works */
    assert_int_equal(outcome_of_reading(tt, false), 0);
    tt_close(tt);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(now_costs_little_more_than_a_bare_clock),
        cmocka_unit_test(readers_write_nothing_that_they_share),
        cmocka_unit_test(now_makes_no_system_call),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
