/*
 * durable_file.h - creates local files that survive a power failure.
 *
 * The functions return 0 or an errno value, so that the caller can name its own object in the
 * message. Thread: any; they block.
 */
#ifndef MRD_BASE_DURABLE_FILE_H
#define MRD_BASE_DURABLE_FILE_H

#include <sys/types.h>

#include "base/bytes.h"

/* Creates a file that must not exist, writes it and syncs it. Removes it again after a failure. */
int durable_file_create(const char *path, mode_t mode, struct bytes data);
/* Syncs the directory that holds `path`, which makes a creation, rename or removal durable. */
int durable_file_sync_parent(const char *path);

#endif
