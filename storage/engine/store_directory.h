/*
 * store_directory.h - creates and locks the directory of a store. Thread: any; the calls block.
 */
#ifndef MRD_STORAGE_ENGINE_STORE_DIRECTORY_H
#define MRD_STORAGE_ENGINE_STORE_DIRECTORY_H

#include "base/status.h"

/* Creates the directory if it is missing, and locks it until the descriptor is closed.
 * ST_REJECT 55006: it is locked already. */
enum status store_directory_lock(const char *dir, int *out_fd, struct err *err) MRD_CHECKED;
/* Raises the error for a directory that another process has locked. */
enum status store_directory_in_use(const char *dir, struct err *err) MRD_CHECKED;

/* Returns 0 if the path still leads to the locked directory, otherwise ESTALE or another errno.
 * After that was removed or renamed, the path may belong to another store, whose files must not be
 * touched. */
int store_directory_check(int dir_fd, const char *dir);

#endif
