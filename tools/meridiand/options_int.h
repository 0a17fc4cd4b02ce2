/*
 * options_int.h - the table of meridiand's flags, shared by the parser and the help text.
 */
#ifndef MRD_TOOLS_MERIDIAND_OPTIONS_INT_H
#define MRD_TOOLS_MERIDIAND_OPTIONS_INT_H

#include "tools/meridiand/options.h"

/* How a value is parsed into its field of struct options. */
enum option_kind {
    OPTION_OTHER, /* by the flag's own function */
    OPTION_TEXT,
    OPTION_ADDRESS,
    OPTION_SIZE,
    OPTION_DURATION,
    OPTION_NUMBER,
    OPTION_NUMBER32,
    OPTION_SWITCH
};

/* A flag, which is also a setting of the configuration file; or, without a name, the heading of
 * the flags that follow. */
struct option_def {
    const char *name;
    const char *arg;  /* the placeholder for its value; NULL: a switch */
    const char *help; /* full sentences, with unit and default */
    enum option_kind kind;
    size_t at;        /* the offset of its field */
    int64_t min, max; /* of a number */
    enum status (*set)(struct options *o, const char *value, struct err *err); /* OPTION_OTHER */
};

/* False for headings, and for the flags that print something and exit. */
static inline bool option_has_setter(const struct option_def *def)
{
    return def->kind != OPTION_OTHER || def->set != NULL;
}

/* The flags under this heading are listed by --help-testing instead of --help. */
#define OPTIONS_TESTING_HEADING "Testing"

const struct option_def *options_table(size_t *out_n);
/* `value` may be NULL only for a switch. */
enum status options_set(struct options *o, const struct option_def *def, const char *value,
                        struct err *err) MRD_CHECKED;
/* Checks the flags against each other, once all are set. */
enum options_result options_check(const struct options *o, struct err *err);
/* Sets what the configuration file at `path` says. */
enum status options_read_file(struct options *o, const char *path, struct err *err) MRD_CHECKED;

#endif
