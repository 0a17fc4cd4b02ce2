/*
 * commit_file.h - what is noted of each commit goes into a file, for tests (--record-commits; tests/check/README.md).
 *
 * Nobody waits for the disk: lines are gathered and appended ten times a second. What finds no room, or cannot be written, is
 * counted, and the file says how much it was.
 *
 * Threads: one of its own between open and close; the taker's calls come from any.
 */
#ifndef MRD_TOOLS_MERIDIAND_COMMIT_FILE_H
#define MRD_TOOLS_MERIDIAND_COMMIT_FILE_H

#include "base/log.h"
#include "base/status.h"
#include "txn/commit/proof.h"

enum { COMMIT_FILE_BYTES = 4 * 1024 * 1024 }; /* gathered at most */

struct commit_file;

/* Appends to the file, or makes it. log is borrowed until close. */
enum status commit_file_open(const char *path, struct logger *log, struct commit_file **out,
                             struct err *err) MRD_CHECKED;
const struct proof_taker *commit_file_taker(const struct commit_file *f); /* NULL if f is */
void commit_file_close(struct commit_file *f); /* writes what is left; NULL is fine */

#endif
