/*
 * long_lived.h - memory for objects that outlive the thread that allocates them.
 *
 * They get a jemalloc arena of their own. Among short-lived objects, each would keep a whole slab
 * resident, which counts with thousands of idle connections. Without jemalloc these are ordinary
 * allocations. Thread: any.
 */
#ifndef MRD_BASE_LONG_LIVED_H
#define MRD_BASE_LONG_LIVED_H

void long_lived_init(void); /* once, when the program starts */

/* All allocations of this thread between the two calls are long-lived. The second takes the result
 * of the first. Pairs may nest. Each flushes the thread's cache, so keep them off hot paths. */
unsigned long_lived_begin(void);
void long_lived_end(unsigned previous);

#endif
