/*
 * node_check.h - `meridian node can-stop` and `meridian node wait-ready`. Called once.
 */
#ifndef MRD_TOOLS_MERIDIAN_NODE_CHECK_H
#define MRD_TOOLS_MERIDIAN_NODE_CHECK_H

#include <stdbool.h>

enum { NODE_USAGE = 64 };

bool node_check_exists(const char *command);
/* argv[0] is the command. Returns an exit code; for NODE_USAGE the caller prints the usage. */
int node_check_run(int argc, char **argv);

#endif
