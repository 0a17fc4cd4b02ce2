/*
 * command.h - meridian debug incident: one HTML page about a range of the cluster's history.
 */
#ifndef MRD_TOOLS_MERIDIAN_INCIDENT_COMMAND_H
#define MRD_TOOLS_MERIDIAN_INCIDENT_COMMAND_H

#include "tools/meridian/where.h"

struct incident_request {
    const struct where *where;
    const char *from, *to; /* as on the command line */
    const char *output;    /* NULL: a name with the start of the range */
};

/* Prints the page's name or an error, and returns the exit code. */
int incident_write(const struct incident_request *request);

#endif
