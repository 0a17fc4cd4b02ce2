/*
 * stream_json.h - the events of a stream as JSON. Pure functions.
 */
#ifndef MRD_SQL_CHANGES_STREAM_STREAM_JSON_H
#define MRD_SQL_CHANGES_STREAM_STREAM_JSON_H

#include "sql/changes/stream/stream.h"

/* Values of type jsonb, each NULL where the event has none. */
struct stream_json {
    struct datum key, old, new;
};

const char *stream_op_name(enum stream_op op);
/* Converts the values as to_jsonb() does, into mem. One that jsonb cannot hold becomes a string.
 * `err` must not be NULL. */
enum status stream_event_json(const struct stream_event *e, const struct func_env *env,
                              struct arena *mem, struct stream_json *out,
                              struct err *err) MRD_CHECKED;

#endif
