/*
 * salvaged.h - how far a backup of the kind `latest` reaches for each table.
 *
 * Its tablets end at different times. The manifest has a property for each table family, named by
 * the id of its root. Thread: the reader's.
 */
#ifndef MRD_RECOVERY_FORMAT_SALVAGED_H
#define MRD_RECOVERY_FORMAT_SALVAGED_H

#include "recovery/format/reader.h"

struct salvaged_table {
    tstamp time;    /* of the newest state that all of its tablets have */
    tstamp read_at; /* shows that state; it differs for the remains of a table that was given up */
    tstamp newest;  /* what its newest tablet has reached */
};

struct backup_property salvaged_property(uint32_t root, const struct salvaged_table *t,
                                         struct arena *mem);
/* For a reader of backup_reader_open_latest(). Without a property, all times are the reader's. */
struct salvaged_table salvaged_find(const struct backup_reader *r, uint32_t root);

#endif
