/*
 * op_list.h - a gateway's asynchronous operations, which its ticker kicks for deadlines and pauses.
 *
 * They take turns among several lists, so that no mutex is the node's. Thread: any.
 */
#ifndef MRD_TXN_RPC_OP_LIST_H
#define MRD_TXN_RPC_OP_LIST_H

#include <pthread.h>
#include <stdbool.h>
#include <stddef.h>

#include "txn/rpc/alarm.h"

struct op;

enum { OP_LISTS = 16 };

struct op_list {
    pthread_mutex_t mu; /* lock 3; guards the list */
    struct op *first;
};

struct op_lists {
    _Atomic size_t n; /* operations in all lists */
    _Atomic unsigned turn;
    struct op_list lists[OP_LISTS];
};

void op_lists_init(struct op_lists *all);
/* Lists the operation, and claims its task for the caller or kicks it. */
void op_lists_add(struct op_lists *all, struct op *op, bool claims);
/* Returns true if it was the last one. */
bool op_lists_remove(struct op_lists *all, struct op *op);
/* Kicks the operations that are due in the round, or all if it is NULL. */
void op_lists_kick(struct op_lists *all, struct alarm_round *round);
void op_lists_fini(struct op_lists *all);

#endif
