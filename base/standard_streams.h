/*
 * standard_streams.h - keeps descriptors 0 to 2 from being given to other files, and reports
 * a program's failure on standard error.
 *
 * If a process starts with standard error closed, the third file that it opens receives its log.
 * Thread: the main one, which reserves the streams before it opens anything.
 */
#ifndef MRD_BASE_STANDARD_STREAMS_H
#define MRD_BASE_STANDARD_STREAMS_H

#include <stdbool.h>

#include "base/status.h"

/* Occupies each closed stream with a descriptor that fails as the closed one did. If it returns
 * false, the process must exit. */
bool standard_streams_reserve(void);

/* Prints "PROGRAM: message", then the detail and the hint if there are any. */
void print_failure(const char *program, const struct err *err);

#endif
