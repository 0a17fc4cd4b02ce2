/*
 * zone_names.h - lists the system's time zones.
 */
#ifndef MRD_SQL_ZONE_NAMES_H
#define MRD_SQL_ZONE_NAMES_H

#include "base/bytes.h"

/* Appends the names of the files in tzdata, each followed by a zero byte. A few of them are not
 * zones, and zone_find() rejects those. */
void zone_list_names(struct buf *out);

#endif
