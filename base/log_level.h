/*
 * log_level.h - changes the level of a logger that is in use. Thread: any.
 */
#ifndef MRD_BASE_LOG_LEVEL_H
#define MRD_BASE_LOG_LEVEL_H

#include "base/log.h"

void log_set_level(struct logger *log, enum log_level level);

#endif
