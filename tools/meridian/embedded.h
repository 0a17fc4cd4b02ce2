/*
 * embedded.h - embedded databases: the server behind "meridian sql DIR", and the commands
 * "meridian start" and "meridian stop". Thread: the main one.
 */
#ifndef MRD_TOOLS_MERIDIAN_EMBEDDED_H
#define MRD_TOOLS_MERIDIAN_EMBEDDED_H

#include "tools/embedded/directory.h"

/* Whether the argument of "meridian sql" names a directory rather than a database or URL. */
bool embedded_is_path(const char *argument);

/* Opens or creates the database, and returns when its server accepts connections. Starts the
 * server unless one runs. Returns NULL after it has printed why that failed. */
struct embedded_dir *embedded_attach(const char *path);
/* If this was the last user, returns when the server has stopped. NULL is fine. */
void embedded_detach(struct embedded_dir *d);

int cmd_start(int argc, char **argv);
int cmd_stop(int argc, char **argv);

#endif
