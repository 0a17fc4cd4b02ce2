/*
 * tracing.h - a node's background work for traces: naming lock holders, and the export.
 *
 * Thread: the one that wires the node.
 */
#ifndef MRD_TOOLS_MERIDIAND_TRACING_TRACING_H
#define MRD_TOOLS_MERIDIAND_TRACING_TRACING_H

#include "tools/meridiand/options.h"

struct sql_database;
struct tracing;

/* The arguments are borrowed until tracing_stop(). */
enum status tracing_start(const struct options *o, struct sql_database *db, struct logger *log,
                          struct metrics *metrics, struct tracing **out,
                          struct err *err) MRD_CHECKED;
/* Call it when the sessions have ended, and other nodes can still be asked. NULL is fine. */
void tracing_stop(struct tracing *t);

#endif
