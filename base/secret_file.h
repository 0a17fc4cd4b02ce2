/*
 * secret_file.h - reads a small text file that holds secrets, line by line.
 *
 * The file must not be accessible to other users. Blank lines and comments are skipped, and any
 * line ends are accepted. No message quotes the contents. Thread: any.
 */
#ifndef MRD_BASE_SECRET_FILE_H
#define MRD_BASE_SECRET_FILE_H

#include "base/status.h"

enum { SECRET_FILE_BYTES_MAX = 64 * 1024, SECRET_COMMAND_TIMEOUT_S = 30 };

/* Takes a line without surrounding blanks, which it may change. Returns NULL, or what is wrong. */
typedef const char *(*secret_line_fn)(void *arg, char *line);

/* Calls fn for each line. `kind` names the file in errors (F0000): "key file". */
enum status secret_file_read(const char *kind, const char *path, secret_line_fn fn, void *arg,
                             struct err *err) MRD_CHECKED;

/* Calls fn for each line that a shell command prints. */
enum status secret_command_read(const char *command, secret_line_fn fn, void *arg,
                                struct err *err) MRD_CHECKED;

/* Removes blanks, no-break spaces included, from both ends of the text. */
char *secret_trim(char *text);

#endif
