/*
 * options_int.h - the table of meridiand's flags, shared by the parser and the help text.
 */
#ifndef MRD_TOOLS_MERIDIAND_OPTIONS_INT_H
#define MRD_TOOLS_MERIDIAND_OPTIONS_INT_H

#include "tools/meridiand/options.h"

/* A flag, which is also a setting of the configuration file; or, without a name, the heading of
 * the flags that follow. */
struct option_def {
    const char *name;
    const char *arg;  /* the placeholder for its value; NULL: a switch */
    const char *help; /* full sentences, with unit and default */
    enum status (*set)(struct options *o, const char *value, struct err *err);
};

/* The flags under this heading are listed by --help-testing instead of --help. */
#define OPTIONS_TESTING_HEADING "Testing"

const struct option_def *options_table(size_t *out_n);
/* Sets what the configuration file at `path` says. */
enum status options_read_file(struct options *o, const char *path, struct err *err) MRD_CHECKED;

#endif
