/*
 * command_output.h - runs a shell command and collects what it prints. Thread: any; it blocks.
 */
#ifndef MRD_BASE_COMMAND_OUTPUT_H
#define MRD_BASE_COMMAND_OUTPUT_H

#include "base/bytes.h"

struct command_limits {
    size_t bytes_max;
    int timeout_s;
};

/* Runs `command` with /bin/sh, without input, and with this process's standard error. A command
 * that exceeds a limit is killed. Errors (F0000) call it `name`, and quote neither the command nor
 * its output. `out` is allocated once, so erasing it leaves no copy of a secret. */
enum status command_output(const char *name, const char *command, struct command_limits limits,
                           struct buf *out, struct err *err) MRD_CHECKED;

#endif
