/*
 * units.h - durations and sizes as people write them in flags, files and settings: 200us, 2s, 64MB.
 * Pure functions; any thread.
 */
#ifndef MRD_BASE_UNITS_H
#define MRD_BASE_UNITS_H

#include <stdbool.h>
#include <stdint.h>

#include "base/status.h"

/* ns, us, ms, s, m or min, h, d, w, or their English names, in any case; fractions ("1.5h") and sums
 * ("1h30m"). A bare number is in units of bare_ns (0: a unit is required unless the number is 0).
 * 22023 if it is no duration or does not fit. */
enum status units_duration(const char *text, int64_t bare_ns, int64_t *out_ns,
                           struct err *err) MRD_CHECKED;
/* B, KB, MB, GB, TB, also written K or KiB, in any case and with fractions. All are powers of 1024;
 * a bare number is bytes. */
enum status units_size(const char *text, int64_t *out_bytes, struct err *err) MRD_CHECKED;
/* true, on, yes, t, y, 1 or their opposites, in any case; `what` names the setting in the error. */
enum status units_boolean(const char *what, const char *text, bool *out,
                          struct err *err) MRD_CHECKED;
/* A decimal number in [min, max]; `what` names it in the error. */
enum status units_number(const char *what, const char *text, int64_t min, int64_t max, int64_t *out,
                         struct err *err) MRD_CHECKED;

#endif
