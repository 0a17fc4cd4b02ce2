/*
 * load.h - the parallel passes over the sources.
 */
#ifndef MRD_TOOLS_IMPORT_LOAD_H
#define MRD_TOOLS_IMPORT_LOAD_H

#include "tools/import/plan.h"

/* Reads all sources, commits the batches that are not recorded yet, and compares the others with
 * their records. The tables' totals must be current. */
enum status load_sources(struct import_plan *p, struct err *err);
/* Reads the live sources again, and fails unless each batch equals its record. */
enum status load_recheck_live_sources(struct import_plan *p, struct err *err);

#endif
