/*
 * carried.h - a transaction follows its locks into the tablets that splits have created (T31).
 *
 * Thread: the transaction's, except for space_forward().
 */
#ifndef MRD_TXN_GATEWAY_CARRIED_H
#define MRD_TXN_GATEWAY_CARRIED_H

#include "txn/range/leader.h"

struct txn;

/* Call after a request to `group` has failed with REASON_LOCKS_CARRIED, and txn_take_part().
 * ST_OK: the transaction knows of one more tablet with its locks, and may repeat the request. */
enum status txn_follow_split(struct txn *t, group_id group, struct err *err) MRD_CHECKED;

/* Implements leader_options.forward; arg is the space. Any thread that holds no lock. */
void space_forward(void *arg, enum leader_news news, group_id to, struct txn_id id);

#endif
