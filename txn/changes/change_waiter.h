/*
 * change_waiter.h - lets one thread serve several change readers, and the clock that it needs.
 *
 * Thread: one thread waits; any thread may make the other calls.
 */
#ifndef MRD_TXN_CHANGES_CHANGE_WAITER_H
#define MRD_TXN_CHANGES_CHANGE_WAITER_H

#include "txn/txn.h"

struct async_group;
struct change_waiter;

struct change_waiter *change_waiter_new(void);
void change_waiter_free(struct change_waiter *w); /* after its readers were closed */
void change_waiter_wake(struct change_waiter *w);
/* Sleeps until a wake or an answer to one of its readers, at most for timeout_ns unless that is
 * negative. It returns at once if there was one since the last wait. */
void change_waiter_wait(struct change_waiter *w, int64_t timeout_ns);
/* For change_reader.c: returns a reference to the group whose requests wake it. */
struct async_group *change_waiter_group(struct change_waiter *w);

/* Returns a timestamp that no acknowledged commit exceeds. 57P03 if the clock is unbounded. */
enum status change_clock_now(struct txn_space *s, tstamp *out, struct err *err) MRD_CHECKED;
/* Returns about how many nanoseconds remain until `ts` has passed; 0 if it has. */
int64_t change_clock_until(struct txn_space *s, tstamp ts);
/* Waits until `ts` has passed. */
enum status change_clock_wait(struct txn_space *s, tstamp ts, struct err *err) MRD_CHECKED;

#endif
