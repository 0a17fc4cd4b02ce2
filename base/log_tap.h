/*
 * log_tap.h - a copy of a logger's events above debug, whatever its level. The audit log is not
 * copied. Thread: any.
 */
#ifndef MRD_BASE_LOG_TAP_H
#define MRD_BASE_LOG_TAP_H

#include "base/bytes.h"
#include "base/log.h"

struct log_tap {
    /* Runs under the logger's lock: it may take only a leaf lock, and must not log. */
    void (*fn)(void *arg, enum log_level level, const char *event, struct bytes fields);
    void *arg;
};

/* Replaces the logger's tap; a zeroed one removes it. The old one is not called afterwards. */
void log_set_tap(struct logger *log, struct log_tap tap);

#endif
