/*
 * embedded.h - meridiand as the server of an embedded database: one node without peers, on a
 * private socket and a clock of its own. Thread: the main one.
 */
#ifndef MRD_TOOLS_MERIDIAND_EMBEDDED_H
#define MRD_TOOLS_MERIDIAND_EMBEDDED_H

#include "storage/store.h"
#include "tools/embedded/directory.h"
#include "tools/meridiand/options.h"

/* Opens and locks the directory, and completes the options. The caller closes the directory after
 * the server, which lets the next one start. */
enum status embedded_begin(struct options *o, struct embedded_dir **out,
                           struct err *err) MRD_CHECKED;
/* Refuses a store that knows other nodes, before it runs on the embedded clock. */
enum status embedded_check_alone(struct store *store, const struct options *o,
                                 struct err *err) MRD_CHECKED;
/* Records the cluster's name, which the store has accepted, so that later starts need no flag. */
enum status embedded_keep_name(struct embedded_dir *d, const struct options *o,
                               struct err *err) MRD_CHECKED;
/* Prints a URL for applications and lets the shells connect. tcp_addr may be NULL. */
enum status embedded_announce(struct embedded_dir *d, const char *tcp_addr,
                              struct err *err) MRD_CHECKED;
/* Whether the last user has gone. After true, new ones wait until the directory is closed. */
bool embedded_is_unused(struct embedded_dir *d);
/* Records that the server has stopped cleanly. */
void embedded_note_clean_stop(struct embedded_dir *d);

/* Prepares the start of an ordinary node on a directory that may have been an embedded database.
 * Waits briefly, or fails, if the embedded clock was ahead of the system clock. */
enum status embedded_leave(const char *data, struct err *err) MRD_CHECKED;

#endif
