/*
 * limits_change.h - the limits of one change that a stream, a watch or a slot delivers.
 *
 * A consumer cannot skip a change, and cannot make it smaller. So a change is not bound by the
 * limits of the statement that reads it, but only by these and by the node's memory.
 * Thread: any, each with its own allowance.
 */
#ifndef MRD_SQL_LIMITS_CHANGE_H
#define MRD_SQL_LIMITS_CHANGE_H

#include <stddef.h>

/* Holds two of the largest rows if each byte needs an escape of six. Twice as much, which is its
 * hexadecimal form, still fits in one message to a client. */
#define LIMIT_CHANGE_BYTES ((size_t)1000 * 1024 * 1024)
/* A change and the copies that are made to encode it or to send it. */
#define LIMIT_CHANGE_COPIES 4

/* Lets the rows that this thread returns exceed a statement's budget by the size of the change that
 * they may contain. 0 ends that. */
void limit_allow_change(size_t bytes);
size_t limit_change_allowance(void);

#endif
