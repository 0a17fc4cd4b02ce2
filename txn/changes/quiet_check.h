/*
 * quiet_check.h - asks one node, in one message, up to when many spans have had no write (CS11).
 *
 * It saves a reader a request to each idle tablet whenever another tablet has a change. The node
 * reads no rows and never waits. A failed check has the result 0 for every span.
 * Thread: the reader's; quiet_check_serve() on any.
 */
#ifndef MRD_TXN_CHANGES_QUIET_CHECK_H
#define MRD_TXN_CHANGES_QUIET_CHECK_H

#include "txn/txn.h"

enum { QUIET_CHECK_FORMAT = 1 };

struct async_group;
struct quiet_check;

/* The check holds a reference to `group`, whose waker it calls when it ends. */
struct quiet_check *quiet_check_new(struct txn_space *s, node_id node, struct async_group *group);
struct quiet_check *quiet_check_ref(struct quiet_check *q);
void quiet_check_unref(struct quiet_check *q); /* NULL is fine */

/* Returns whether the check goes to that node, and has room for another span. */
bool quiet_check_takes(const struct quiet_check *q, node_id node);
/* Adds a span that has been read up to, but not including, `from`. Returns its number. */
size_t quiet_check_add(struct quiet_check *q, struct bytes start, struct bytes end, tstamp from);
void quiet_check_start(struct quiet_check *q);
bool quiet_check_has_ended(const struct quiet_check *q);
/* Returns a timestamp such that span i has no change from `from` through it, or 0. */
tstamp quiet_check_result(const struct quiet_check *q, size_t i);

/* Appends the reply to a WIRE_QUIET_CHECK message. */
void quiet_check_serve(struct txn_space *s, struct bytes request, struct buf *out);

#endif
