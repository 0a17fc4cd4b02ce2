/*
 * escape.h - prints text from the database so that it cannot control the terminal.
 *
 * As in psql's tables, a CR is shown as \r, other control characters as \x1B or \u009B, and a tab
 * as blanks up to the next multiple of eight columns. Thread: any.
 */
#ifndef MRD_TOOLS_MERIDIAN_ESCAPE_H
#define MRD_TOOLS_MERIDIAN_ESCAPE_H

#include <stdio.h>

/* Prints `len` bytes as one line and returns its width in columns. If `to` is NULL it only
 * measures. */
int escape_line(FILE *to, const char *text, size_t len);
/* Prints a text and keeps its line feeds. */
void escape_text(FILE *to, const char *text);

#endif
