/*
 * clock_limit.h - the widest clock bound that a node works with.
 */
#ifndef MRD_STORAGE_CLOCK_LIMIT_H
#define MRD_STORAGE_CLOCK_LIMIT_H

/* The default of store_options.bound_cap_ns. A clock with a wider bound counts as unbounded. */
enum { STORE_BOUND_CAP_MS = 500 };

#endif
