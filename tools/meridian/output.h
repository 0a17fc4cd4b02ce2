/*
 * output.h - where the shell's results go, and whether they arrived. Thread: the shell's.
 *
 * What follows an export in a script may delete the exported rows. So a write error stops every
 * script, with or without ON_ERROR_STOP.
 */
#ifndef MRD_TOOLS_MERIDIAN_OUTPUT_H
#define MRD_TOOLS_MERIDIAN_OUTPUT_H

#include "tools/meridian/arguments.h"
#include "tools/meridian/shell.h"

/* The functions that return false or NULL have printed the reason and set sh->failed. */

FILE *output_open(struct shell *sh, const char *path);
bool output_flush(struct shell *sh, FILE *to);
/* Standard output is only flushed. */
bool output_close(struct shell *sh, FILE *to);
/* \o: sends later results to `path`, or to standard output if that is empty. */
bool output_redirect(struct shell *sh, const char *path);
/* \g [(OPTION=VALUE ...)] [FILE]: runs `sql` with these \pset options and this destination. */
void output_run(struct shell *sh, const char *sql, const struct arguments *args);

#endif
