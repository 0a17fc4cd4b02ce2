/* virtual_time.h - controls the clock of a test program that links virtual_time.c. */
#ifndef MRD_TESTS_HARNESS_VIRTUAL_TIME_H
#define MRD_TESTS_HARNESS_VIRTUAL_TIME_H

#include <stdbool.h>

/* With false, computing takes no time, so no time slice ends however slow the build is. The clock
 * still jumps when all threads wait. The default is true. */
void virtual_time_count_cpu(bool counts);

#endif
