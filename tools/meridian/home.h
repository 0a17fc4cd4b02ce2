/*
 * home.h - "~" at the start of a file name in the shell's commands. Thread: the shell's.
 */
#ifndef MRD_TOOLS_MERIDIAN_HOME_H
#define MRD_TOOLS_MERIDIAN_HOME_H

#include "base/bytes.h"

/* Replaces "~" or "~user" in a path that ends with a zero byte. An unknown user leaves it as is. */
void home_expand(struct buf *path);

#endif
