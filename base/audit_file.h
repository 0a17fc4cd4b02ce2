/*
 * audit_file.h - the audit stream of a node: a file with one JSON object on each line.
 *
 * Records are numbered from 1 in each run of the process. One that cannot be written is dropped and
 * counted, and keeps its number, so that readers see the gap. Records are not buffered or synced.
 * Thread: any. The lock is a leaf.
 */
#ifndef MRD_BASE_AUDIT_FILE_H
#define MRD_BASE_AUDIT_FILE_H

#include "base/audit_record.h"
#include "base/log.h"

struct audit_file;
struct metrics;

/* Opens or creates the file for appending. Failures to write are reported to `log`. */
enum status audit_file_open(const char *path, uint32_t node, struct logger *log,
                            struct audit_file **out, struct err *err) MRD_CHECKED;
/* Opens the path again after a rotation. If that fails, the old file stays in use. NULL is fine. */
void audit_file_reopen(struct audit_file *f);
void audit_file_close(struct audit_file *f); /* NULL is fine */

/* Frees the record's fields, and returns its number. */
int64_t audit_file_write(struct audit_file *f, struct audit_record *r_take);
/* Brings the stream's metrics up to date. They are all zero if `f` is NULL. */
void audit_file_publish(struct audit_file *f, struct metrics *m);

/* The stream travels with the node's logger. Set it while no other thread uses that. In log.c. */
void log_set_audit_file(struct logger *log, struct audit_file *f);
/* Returns NULL if `log` is NULL or the node has no stream. */
struct audit_file *log_audit_file(const struct logger *log);

#endif
