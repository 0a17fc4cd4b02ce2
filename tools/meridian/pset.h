/*
 * pset.h - \pset: how rows are shown, by the names that psql has for it. Thread: the shell's.
 */
#ifndef MRD_TOOLS_MERIDIAN_PSET_H
#define MRD_TOOLS_MERIDIAN_PSET_H

#include "tools/meridian/shell.h"

/* Without a value (NULL) a switch is turned over, the title goes, and any other option stays. Says how it is then, unless the shell is quiet.
 * False: it has been said what is wrong. */
bool pset_change(struct shell *sh, const char *name, const char *value);
/* The same for "NAME=VALUE" or "NAME", but it prints only errors. */
bool pset_assign(struct shell *sh, const char *assignment);
/* Whether the text is "NAME=VALUE" with the name of an option. */
bool pset_is_assignment(const char *text);
void pset_list(struct shell *sh);

#endif
