/*
 * transfer.h - the data of COPY, between the server and a file or the shell's own input and output.
 * Thread: the shell's.
 */
#ifndef MRD_TOOLS_MERIDIAN_TRANSFER_H
#define MRD_TOOLS_MERIDIAN_TRANSFER_H

#include "tools/meridian/shell.h"

/* \copy: what follows the word. False: it has been said why not. */
bool transfer_command(struct shell *sh, const char *text);
/* Whether a statement is a COPY, and has to be run by transfer_run. */
bool transfer_is_copy(const char *sql);
/* With sh->data; without, with the lines that follow up to "\." and with the shell's output. */
enum mrd_status transfer_run(struct shell *sh, const char *sql);

#endif
