/*
 * reload.h - SIGHUP: reads the configuration again and applies what can change while a node runs,
 * which is the certificates, the host rules, the store key and the log level. Thread: the main one.
 */
#ifndef MRD_TOOLS_MERIDIAND_RELOAD_H
#define MRD_TOOLS_MERIDIAND_RELOAD_H

#include "tools/meridiand/server.h"

/* `running` holds the options with which the node started, and argv its command line. If anything
 * is invalid, nothing changes, except that the store key and the host rules each succeed or fail on
 * their own. The outcome is logged. */
void reload_configuration(struct server *sv, const struct options *running, int argc, char **argv,
                          struct logger *log);

#endif
