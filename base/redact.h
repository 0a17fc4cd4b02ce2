/*
 * redact.h - removes what may hold users' data from status tables and log lines: keys, statements,
 * the errors of jobs and statements, and the storage engine's dumps of pages. Pure functions.
 */
#ifndef MRD_BASE_REDACT_H
#define MRD_BASE_REDACT_H

#include "base/bytes.h"

#define REDACTED "[redacted]"

/* Appends what may be shown of a value in the column with this name. */
void redact_value(const char *column, const char *value, struct buf *out);
/* Appends what may be shown of a log event: its fields or its whole line, as text or JSON. `event`
 * is its name, or the line. */
void redact_event(const char *event, const char *line, struct buf *out);
/* Appends a line of a configuration file, without its value if that may hold credentials. */
void redact_setting(const char *line, struct buf *out);

#endif
