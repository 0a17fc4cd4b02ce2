/*
 * lock_holders.h - finds the session and the role of a lock holder that a trace mentions.
 *
 * A leader knows a holder only by its transaction, which has usually ended when the waiter's trace
 * is complete. So each node remembers its sessions' last transactions that could have made another
 * one wait. Threads: any. The mutex is a leaf.
 */
#ifndef MRD_SQL_SERVICES_ACTIVITY_LOCK_HOLDERS_H
#define MRD_SQL_SERVICES_ACTIVITY_LOCK_HOLDERS_H

#include "sql/services/activity/trace.h"

enum {
    ENDED_TXNS_MAX = 4096,
    ENDED_TXN_MIN_US = 2000 /* a shorter one is not remembered */
};

struct activities;
struct ended_txns;

struct ended_txns *ended_txns_new(void);
void ended_txns_free(struct ended_txns *e);
void ended_txns_add(struct ended_txns *e, struct lock_holder holder);

bool lock_holders_are_wanted(const struct trace *t);
/* Fills in the holders' sessions and roles, as far as their nodes know them and answer in time. */
void lock_holders_name(struct activities *as, struct trace_list *traces);
/* Answers another node. Returns false if the question is about something else. */
bool lock_holders_serve(struct activities *as, struct bytes question, struct buf *out);

#endif
