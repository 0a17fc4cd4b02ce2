/*
 * debug.h - meridian debug bundle: the state of a cluster in one archive, for a bug report.
 */
#ifndef MRD_TOOLS_MERIDIAN_DEBUG_H
#define MRD_TOOLS_MERIDIAN_DEBUG_H

int cmd_debug(int argc, char **argv);

#endif
