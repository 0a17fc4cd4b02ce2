/*
 * report.h - what `meridian import` prints, apart from its progress. Thread: the main thread.
 */
#ifndef MRD_TOOLS_IMPORT_REPORT_H
#define MRD_TOOLS_IMPORT_REPORT_H

#include <stdio.h>

#include "tools/import/destination.h"
#include "tools/import/plan.h"

/* Prints one line without control characters. Any thread may call it. */
void report_line(FILE *to, const char *fmt, ...) MRD_PRINTF(2, 3);
/* Prints the translated schema as a script, with notes and foreign keys as comments. */
void report_schema(const struct import_plan *p);
/* Prints the notes from *io_n_printed on. */
void report_notes(const struct import_plan *p, size_t *io_n_printed);
/* Prints conversions, the first rejected rows, and each table's counts and checksums. */
enum status report_result(struct mrd_conn *c, const struct import_plan *p, struct err *err);
void report_error(const struct err *err);

#endif
