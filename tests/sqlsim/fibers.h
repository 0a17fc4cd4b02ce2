/*
 * fibers.h - runs the threads of a program one at a time, in virtual time and in an order that a
 * seed decides.
 *
 * The program links fibers.c with `--wrap` for the calls on threads, locks, clocks and entropy
 * (CMakeLists.txt), so the code under test is unchanged. A thread runs until it blocks, or until it
 * is preempted before it locks a mutex. The clock advances a little with each reading, and jumps
 * when all threads wait.
 */
#ifndef MRD_TESTS_SQLSIM_FIBERS_H
#define MRD_TESTS_SQLSIM_FIBERS_H

#include <stdint.h>

/* Makes the caller the first thread. `preempt` is the probability of a preemption at each lock. */
void fibers_start(uint64_t seed, double preempt);
/* Returns true calendar time in nanoseconds, without advancing it. */
int64_t fibers_now(void);
/* Makes CLOCK_REALTIME differ from true time. */
void fibers_skew_calendar(int64_t error_ns);
/* Returns a hash of all switches so far, with their times. */
uint64_t fibers_hash(void);

/* Returns whether fibers_start() has been called. */
bool fibers_are_running(void);
/* Blocks until fibers_wake() is called for `key`, or for at most `for_ns` unless that is negative.
 * Returns false if the time is up. */
bool fibers_wait(const void *key, int64_t for_ns);
void fibers_wake(const void *key);

/* Moves the caller to a group, which the threads that it creates inherit. The first is in 0. */
void fibers_join_group(unsigned group);
/* Lets no thread of the group run for a while, as SIGSTOP does. */
void fibers_freeze_group(unsigned group, int64_t for_ns);

#endif
