/*
 * json_writer.h - writes JSON, indented as PostgreSQL's EXPLAIN does. Pure functions.
 */
#ifndef MRD_SQL_PLAN_JSON_WRITER_H
#define MRD_SQL_PLAN_JSON_WRITER_H

#include <stdbool.h>

#include "base/bytes.h"

/* Zeroed memory is empty. The caller frees `text`. */
struct json_writer {
    struct buf text;
    int depth;
    bool needs_comma;
};

/* In these calls `key` is NULL for an item of an array. */
void json_writer_open(struct json_writer *w, const char *key, char bracket);
void json_writer_close(struct json_writer *w, char bracket);
/* The same, but removes an empty member that is not the first. It began at text.len == start. */
void json_writer_close_or_omit(struct json_writer *w, char bracket, size_t start);
void json_writer_string(struct json_writer *w, const char *key, const char *value);
void json_writer_number(struct json_writer *w, const char *key, double value, int decimals);
void json_writer_bool(struct json_writer *w, const char *key, bool value);

#endif
