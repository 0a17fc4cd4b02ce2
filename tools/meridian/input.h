/*
 * input.h - where the shell's lines come from: a terminal with editing and history, or a stream.
 * Thread: the shell's.
 */
#ifndef MRD_TOOLS_MERIDIAN_INPUT_H
#define MRD_TOOLS_MERIDIAN_INPUT_H

#include <stdbool.h>
#include <stdio.h>

#include "base/bytes.h"

struct complete;
struct input;

/* Keeps its history in ~/.meridian_history; TAB completes from `words` (borrowed). */
struct input *input_terminal(struct complete *words);
struct input *input_stream(FILE *from); /* borrowed */
void input_close(struct input *in);     /* NULL is fine */

enum input_result { INPUT_LINE, INPUT_END, INPUT_INTERRUPTED, INPUT_FAILED };
/* *out without its line end (the CR of a CRLF stays), good until the next call. The prompt is shown on terminals only. */
enum input_result input_read(struct input *in, const char *prompt, const char **out);
/* The same for the data of a COPY: any bytes, with their line end. */
enum input_result input_read_data(struct input *in, const char *prompt, struct bytes *out);
/* The character that ends this input's lines: LF, or CR in a file that has no LF. */
char input_line_end(const struct input *in);
/* The reason for INPUT_FAILED. */
const struct err *input_error(const struct input *in);
/* A whole statement, for the history. */
void input_remember(struct input *in, const char *statement);

#endif
