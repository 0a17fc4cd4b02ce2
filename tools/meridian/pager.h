/*
 * pager.h - long results on a terminal, a page at a time: $PAGER, else less, else more. Thread: the shell's.
 */
#ifndef MRD_TOOLS_MERIDIAN_PAGER_H
#define MRD_TOOLS_MERIDIAN_PAGER_H

#include <stddef.h>
#include <stdio.h>

size_t pager_lines(void);      /* of the terminal; SIZE_MAX if it does not say */
size_t pager_columns(void);    /* likewise */
FILE *pager_open(void);        /* NULL: there is none */
void pager_close(FILE *pager); /* waits until its reader has left; NULL is fine */

#endif
