/*
 * config_file.h - the syntax of the configuration file. It knows no setting.
 *
 *     # A comment starts with # or ; at the start of a line or after a blank.
 *     [section]              sections only organize the file
 *     name = value           "name: value" too; indentation is ignored
 *     name = "a # b"         single or double quotes; a quote inside is doubled
 *     name                   no value
 *
 * Thread: any.
 */
#ifndef MRD_TOOLS_MERIDIAND_CONFIG_FILE_H
#define MRD_TOOLS_MERIDIAND_CONFIG_FILE_H

#include <stdbool.h>
#include <stddef.h>

#include "base/status.h"

enum { CONFIG_FILE_BYTES_MAX = 1024 * 1024 };

/* A line with a setting. The strings are valid during the callback. */
struct config_line {
    const char *name;  /* in lower case, with hyphens for underscores */
    const char *value; /* without quotes and comment; NULL if the line has none */
    const char *text;  /* the whole line without indentation and comment */
    /* The line and its value with quotes and "#" comment left in, as release 0.1.0 read them. */
    const char *verbatim_text, *verbatim_value;
    size_t section; /* the number of section headers above it */
    bool indented, quoted;
};

typedef enum status (*config_line_fn)(void *arg, const struct config_line *line, struct err *err);

/* Calls fn for each line until one fails. The error (F0000) starts with "PATH:LINE: ". */
enum status config_file_read(const char *path, config_line_fn fn, void *arg,
                             struct err *err) MRD_CHECKED;

#endif
