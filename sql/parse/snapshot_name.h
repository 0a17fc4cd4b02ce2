/*
 * snapshot_name.h - the name of an exported snapshot: its timestamp, in the shape that PostgreSQL's
 * names have. Pure functions.
 */
#ifndef MRD_SQL_PARSE_SNAPSHOT_NAME_H
#define MRD_SQL_PARSE_SNAPSHOT_NAME_H

#include "base/arena.h"
#include "base/ids.h"

const char *snapshot_name(tstamp ts, struct arena *mem);

#endif
