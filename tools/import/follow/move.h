/*
 * move.h - runs a step of a move from running servers: --follow, --compare, --cutover, --reverse,
 * --revert or --finish.
 */
#ifndef MRD_TOOLS_IMPORT_FOLLOW_MOVE_H
#define MRD_TOOLS_IMPORT_FOLLOW_MOVE_H

#include "tools/import/destination.h"
#include "tools/import/options.h"

/* `c` is NULL for a dry run. Clears *io_complete if rows differ or a constraint is not in force. */
enum status move_run(struct mrd_conn *c, const struct import_options *options, bool *io_complete,
                     struct err *err);

#endif
