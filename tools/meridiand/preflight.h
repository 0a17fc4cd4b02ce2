/*
 * preflight.h - checks the files and directories that the options name, before a store is created.
 *
 * A new store records its initial members, so a start that is bound to fail must not leave one.
 * Thread: the main one, before there are others.
 */
#ifndef MRD_TOOLS_MERIDIAND_PREFLIGHT_H
#define MRD_TOOLS_MERIDIAND_PREFLIGHT_H

#include "tools/meridiand/options.h"

/* An error is a fault of the configuration. What is only doubtful is logged. */
enum status preflight_check(const struct options *o, struct logger *log,
                            struct err *err) MRD_CHECKED;

#endif
