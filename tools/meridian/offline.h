/*
 * offline.h - runs a command that needs the server's code, which this program does not link.
 */
#ifndef MRD_TOOLS_MERIDIAN_OFFLINE_H
#define MRD_TOOLS_MERIDIAN_OFFLINE_H

/* Replaces this process with "meridiand MODE ARGV...". Returns an exit code only on failure. */
int offline_run(const char *mode, int argc, char **argv);

#endif
