/*
 * verify_int.h - the check of one data file, which merging also applies to what it wrote.
 */
#ifndef MRD_RECOVERY_FORMAT_VERIFY_INT_H
#define MRD_RECOVERY_FORMAT_VERIFY_INT_H

#include "recovery/format/manifest.h"

/* Reads a stored file whole, decodes its blocks, and compares its size and its SHA-256.
 * ST_NOTFOUND if it does not exist. */
enum status verify_data_file(const struct backup_folder *folder, const struct backup_manifest *m,
                             const struct backup_file *file, struct err *err) MRD_CHECKED;

#endif
