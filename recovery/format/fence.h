/*
 * fence.h - the note in a cluster's folder that another cluster has taken over from it.
 *
 * A cluster that finds a fence in its own folder turns read-only. The file is plain JSON, so that
 * an operator can read it, and remove it to lift the fence. It is signed with the destination's
 * keys. Thread: any; calls block.
 */
#ifndef MRD_RECOVERY_FORMAT_FENCE_H
#define MRD_RECOVERY_FORMAT_FENCE_H

#include "recovery/format/folder.h"

struct backup_fence {
    tstamp at;             /* when it was written */
    tstamp restored_to;    /* the last timestamp of the fenced cluster that its successor has */
    const char *reason;    /* "promote" or "recover" */
    const char *successor; /* the name or id of the cluster that took over; may be NULL or "" */
    bool lacks_signature;  /* set by reading: the destination demands one, and none is valid */
};

/* Fences the folder's cluster. An existing fence is kept, unless it lacks a signature, or names the
 * same successor with another timestamp. */
enum status backup_fence_write(const struct backup_folder *folder, const struct backup_fence *fence,
                               struct err *err) MRD_CHECKED;
/* Lifts the fence. It is no error if there is none. */
enum status backup_fence_remove(const struct backup_folder *folder, struct err *err) MRD_CHECKED;
/* Reads the fence into mem. ST_NOTFOUND if there is none. A file that cannot be parsed is a fence
 * too, with zero times and empty strings. */
enum status backup_fence_read(const struct backup_folder *folder, struct arena *mem,
                              struct backup_fence *out, struct err *err) MRD_CHECKED;

#endif
