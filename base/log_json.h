/*
 * log_json.h - a log line as one JSON object (--log-format json).
 *
 *     {"time":"...","level":"info","node":"1","event":"pg.listen","fields":{"port":5433}}
 *
 * An unquoted value that is a number of at most 15 digits becomes a JSON number. Longer ones become
 * strings, because many readers would round them. So does a SQLSTATE. A key that is repeated gets
 * an array.
 */
#ifndef MRD_BASE_LOG_JSON_H
#define MRD_BASE_LOG_JSON_H

#include "base/bytes.h"

struct logger;

/* Switches a logger to this format. Call it before other threads use the logger. In log.c. */
void log_use_json(struct logger *log);

enum { LOG_TIME_MAX = 96 };

/* Formats the current time in UTC, as in RFC 3339. In log.c. */
void log_format_time(char out[static LOG_TIME_MAX]);

struct log_line {
    const char *time, *level, *node, *event;
    struct bytes fields; /* as log_fields.h formats them */
};

/* Appends the object, without a newline. */
void log_put_json(struct buf *out, const struct log_line *line);

#endif
