/*
 * members_int.h - what members.c and members_transfer.c share.
 */
#ifndef MRD_STORAGE_GROUP_MEMBERS_INT_H
#define MRD_STORAGE_GROUP_MEMBERS_INT_H

#include "storage/group/members.h"

/* Sleeps before the next look at the group, or fails if the wait is over. *io_pause_ns is 0 at
 * first, and grows with each call. */
enum status members_pause(struct group *g, const struct members_wait *wait, int64_t *io_pause_ns,
                          const char *what, struct err *err) MRD_CHECKED;

#endif
