/*
 * log_fields.h - formats the `key=value` fields of a log line so that no value can forge another.
 *
 * Where a conversion stands between quotes of the format (key="%s"), quotes in its text become '
 * and backslashes are doubled. Anywhere, control characters below 0x20 become blanks; other control
 * characters and bytes that are not UTF-8 are written as \xNN. Pure functions.
 */
#ifndef MRD_BASE_LOG_FIELDS_H
#define MRD_BASE_LOG_FIELDS_H

#include <stdarg.h>

#include "base/bytes.h"
#include "base/status.h"

/* Appends to `out`. Stops at the first character after `max` bytes, and closes an open quote. */
void log_put_fields(struct buf *out, size_t max, const char *fmt, va_list ap) MRD_PRINTF(3, 0);
/* The same without a limit. */
void log_add_fields(struct buf *out, const char *fmt, ...) MRD_PRINTF(2, 3);

#endif
