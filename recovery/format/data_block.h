/*
 * data_block.h - the records inside a block of a data file. Pure functions.
 */
#ifndef MRD_RECOVERY_FORMAT_DATA_BLOCK_H
#define MRD_RECOVERY_FORMAT_DATA_BLOCK_H

#include "recovery/format/container.h"
#include "recovery/format/manifest.h"

void data_block_put(struct buf *out, const struct backup_record *record);
/* Reads a record, which points into the input. Sets in->bad if it is malformed. */
void data_block_get(struct rd *in, struct backup_record *out);
/* The order of records: by key, and the newest version first. */
int data_block_compare(const struct backup_record *a, const struct backup_record *b);

/* Replaces the contents of `out` with the records of block i, after checking that they are well
 * formed, in order and those that the index announces. Errors name the objects that the manifest
 * knows in the block. */
enum status data_block_read(const struct stored_file *f, const struct backup_manifest *m,
                            const struct container *c, size_t i, struct bytes stored,
                            struct buf *out, struct err *err) MRD_CHECKED;

#endif
