/*
 * long_lived.h - memory for objects that outlive the thread that allocates them.
 *
 * They get a jemalloc arena of their own. Among short-lived objects, each would keep a whole slab
 * resident, which counts with thousands of idle connections. Without jemalloc these are ordinary
 * allocations. Thread: any.
 */
#ifndef MRD_BASE_LONG_LIVED_H
#define MRD_BASE_LONG_LIVED_H

#include <stddef.h>

void long_lived_init(void); /* once, when the program starts */

/* Like xcalloc(1, size), but slower. The caller calls free(). */
void *long_lived_alloc(size_t size);

/* All allocations of this thread between the two calls are long-lived. The second takes the result
 * of the first. */
unsigned long_lived_begin(void);
void long_lived_end(unsigned previous);

#endif
