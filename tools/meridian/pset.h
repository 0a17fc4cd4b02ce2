/*
 * pset.h - \pset: how rows are shown, by the names that psql has for it. Thread: the shell's.
 */
#ifndef MRD_TOOLS_MERIDIAN_PSET_H
#define MRD_TOOLS_MERIDIAN_PSET_H

#include "tools/meridian/shell.h"

/* Without a value (NULL) a switch is turned over, the title goes, and any other option stays. Says how it is then, unless the shell is quiet.
 * False: it has been said what is wrong. */
bool pset_change(struct shell *sh, const char *name, const char *value);
void pset_list(struct shell *sh);

#endif
