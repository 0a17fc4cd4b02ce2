/*
 * left.h - how long the rest of the steps will take, if it goes on as it went.
 */
#ifndef MRD_TOOLS_PLACEMENT_LEFT_H
#define MRD_TOOLS_PLACEMENT_LEFT_H

#include <stdint.h>

struct work {
    int64_t steps, bytes; /* that they copy */
};

/* -1: nothing is done yet, who would know? */
int64_t left_time(int64_t took_ns, const struct work *done, const struct work *rest);
/* Before anything is done: one step at a time, and bytes as fast as --snapshot-rate allows by default. */
int64_t left_guess(const struct work *rest);
void left_print(int64_t ns); /* "2 min 5 s", to standard output */

#endif
