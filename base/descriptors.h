/*
 * descriptors.h - keeps the last file descriptors of the process for the store.
 *
 * The store stops the node if it cannot open a file. So each kind of descriptor that others can
 * make the node open in numbers stays out of a reserve below the limit; the less important the
 * kind, the larger the reserve. A new descriptor is the lowest free one, so its number tells how
 * many are in use, and nothing needs to be counted. Thread: any.
 */
#ifndef MRD_BASE_DESCRIPTORS_H
#define MRD_BASE_DESCRIPTORS_H

#include <stdbool.h>
#include <stdint.h>

enum descriptor_use {
    DESCRIPTOR_PEER,       /* a connection to the RPC port */
    DESCRIPTOR_CONNECTION, /* one to the HTTP port, or to the SQL port until its login */
    DESCRIPTOR_SESSION     /* a SQL session's socket, event descriptors and temporary files */
};

/* Returns the limit of the process; INT64_MAX if there is none. */
int64_t descriptors_limit(void);
/* Raises the soft limit, which is often 1024, to the hard one if that is allowed. */
void descriptors_raise_limit(void);
/* Returns the lowest free descriptor; INT_MAX if there is none. */
int descriptors_next(void);
/* Returns whether the descriptor must be closed instead of being kept for this use. */
bool descriptor_is_reserved(int fd, enum descriptor_use use);
/* The same for the next free descriptor, where a library hides the one that it has opened. */
bool descriptors_are_short(enum descriptor_use use);

#endif
