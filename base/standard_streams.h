/*
 * standard_streams.h - keeps descriptors 0 to 2 from being given to other files.
 *
 * If a process starts with standard error closed, the third file that it opens receives its log.
 * Thread: the main one, before it opens anything.
 */
#ifndef MRD_BASE_STANDARD_STREAMS_H
#define MRD_BASE_STANDARD_STREAMS_H

#include <stdbool.h>

/* Occupies each closed stream with a descriptor that fails as the closed one did. If it returns
 * false, the process must exit. */
bool standard_streams_reserve(void);

#endif
