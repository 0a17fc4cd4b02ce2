/*
 * staged_store.h - replaces the files of a store with those of a copy, atomically (X3).
 *
 * The copy is built in a subdirectory, because a data directory is often a mount point, which
 * cannot be exchanged. The subdirectory's name is the state, and each rename of it is synced:
 *
 *     rewrite.partial   The copy is incomplete, and the store is the old one.
 *     rewrite.ready     The copy is the store. The old files are being removed.
 *     rewrite.moving    The old files are gone. The new ones are being moved up.
 *
 * Every step can be repeated, and every opening of the store settles what a crash has left. Other
 * files stay. Thread: the one that holds the directory's lock.
 */
#ifndef MRD_STORAGE_ENGINE_STAGED_STORE_H
#define MRD_STORAGE_ENGINE_STAGED_STORE_H

#include "base/fault.h"
#include "base/status.h"

#define STAGED_STORE_DIR "rewrite.partial"
/* The server's files in here are plain or sealed like the old store, so they go with it. */
#define INCIDENT_HISTORY_DIR "incident-history"

/* Makes the copy the store. It must be closed and durable. The old store may still be open, but
 * whatever is written to it from now on is lost. */
enum status staged_store_commit(const char *dir, struct err *err) MRD_CHECKED;

/* Removes a copy that was not committed. */
enum status staged_store_discard(const char *dir, struct err *err) MRD_CHECKED;

/* Returns whether a committed copy is not in place yet. The directory's files are mixed then. */
bool staged_store_is_pending(const char *dir);

/* Discards an incomplete copy, or puts a committed one in place. No engine may have the store open.
 * The fault point "rewrite.step" stops it before a file operation. */
enum status staged_store_settle(const char *dir, struct faults *faults,
                                struct err *err) MRD_CHECKED;

#endif
