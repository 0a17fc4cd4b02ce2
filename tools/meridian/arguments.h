/*
 * arguments.h - the arguments of a backslash command, read by psql's rules. Thread: any.
 *
 * Blanks separate words, and an unquoted backslash begins the next command. Variables are
 * expanded outside quotes. Single quotes are removed and may hold escapes; double quotes stay.
 */
#ifndef MRD_TOOLS_MERIDIAN_ARGUMENTS_H
#define MRD_TOOLS_MERIDIAN_ARGUMENTS_H

#include "tools/meridian/vars.h"

struct arguments {
    struct buf words;  /* each with its terminating zero */
    const char *end;   /* in the line: the backslash of the next command, or the line's end */
    const char *error; /* why the command must not run, or NULL */
};

/* `end` is valid also if there is an error. */
void arguments_read(struct arguments *args, const char *line, const struct var *vars);
void arguments_fini(struct arguments *args);
/* The word after `word`, or the first one if that is NULL. NULL after the last. */
const char *arguments_next(const struct arguments *args, const char *word);
/* Appends `word` and all later ones with `separator` between them, and a terminating zero. */
void arguments_join(const struct arguments *args, const char *word, const char *separator,
                    struct buf *out);

#endif
