/*
 * archive.h - builds a tar archive in memory, and runs the programs that feed or compress it.
 * Thread: the main one.
 */
#ifndef MRD_TOOLS_MERIDIAN_ARCHIVE_H
#define MRD_TOOLS_MERIDIAN_ARCHIVE_H

#include "base/bytes.h"
#include "base/status.h"

enum { ARCHIVE_NAME_MAX = 99 };

/* Appends a file that only its owner may read. */
void archive_add(struct buf *tar, const char *name, struct bytes content);
/* Ends the archive, and appends it to `out` as gzip compresses it. */
enum status archive_compress(struct buf *tar, struct buf *out, struct err *err) MRD_CHECKED;

/* Runs a program on `input` and appends what it prints. `command` has blanks between its words. */
enum status archive_filter(const char *command, struct bytes input, struct buf *out,
                           struct err *err) MRD_CHECKED;

#endif
