/*
 * destination.h - the places that a node stores backups in: directories and S3 buckets.
 *
 * A destination has a name, which SQL uses, and one or more entries, each a line of configuration:
 *
 *     NAME LOCATION [endpoint=URL] [credentials=FILE] [key=FILE] [region=REGION] ...
 *
 * The home entry is the one without a region, or the only one. It holds the manifests and all data
 * without a residency. The other entries hold the data that must stay in their region.
 *
 * An object is written once, whole and durably, under a name of the characters [a-z0-9/._-].
 *
 * Errors, in all of recovery/backup: ST_RETRY (58030) if the destination did not answer although
 * the request was repeated; ST_REJECT with 58030 if it is full or refuses the request, with XX001
 * if a file is damaged or missing, with F0000 if a key or credentials file is unusable, and with
 * 57014 after cancellation.
 *
 * Thread: the set is built by one thread and is immutable afterwards. Any thread may then use it.
 * Calls block, for minutes if a server is slow: never call them on a worker of the store.
 */
#ifndef MRD_RECOVERY_DESTINATION_DESTINATION_H
#define MRD_RECOVERY_DESTINATION_DESTINATION_H

#include "base/arena.h"
#include "base/ids.h"

enum {
    DESTINATION_NAME_MAX = 63,
    DESTINATION_ENTRIES_MAX = 64, /* of all destinations of a node together */
    DESTINATION_PATH_MAX = 255    /* of an object, relative to the entry's location */
};

struct destinations; /* all that are configured on a node */
struct destination;  /* the entries of one name */

struct destinations *destinations_new(void);
void destinations_free(struct destinations *set);
/* Adds the entry that a line describes. Checks only its syntax (22023). */
enum status destinations_add(struct destinations *set, const char *line,
                             struct err *err) MRD_CHECKED;
/* Checks that each destination has a home entry and that its key and credentials files are usable.
 * Does not access the locations. The files are read again at each use, so they can be replaced
 * while the node runs. */
enum status destinations_check(const struct destinations *set, struct err *err) MRD_CHECKED;

/* In the following three, a NULL set is an empty one. */
size_t destinations_count(const struct destinations *set);
struct destination *destinations_at(const struct destinations *set, size_t i);
/* 42704 if there is none of that name; the hint lists the configured names. */
enum status destinations_find(const struct destinations *set, const char *name,
                              struct destination **out, struct err *err) MRD_CHECKED;

const char *destination_name(const struct destination *d);
/* Whether an entry was configured with this region. */
bool destination_has_region(const struct destination *d, const char *region);
/* The entries by number, the home entry first. Its region is "" unless it was given one. */
size_t destination_n_entries(const struct destination *d);
const char *destination_region(const struct destination *d, size_t i);
/* "s3://bucket/prefix" or "file:///path". Holds no secret. */
const char *destination_location(const struct destination *d, size_t i);

/* Where an operation goes, and how it is interrupted. */
struct destination_ref {
    struct destination *destination;
    const char *region; /* selects the entry; NULL or "" is the home entry; 42704 if none has it */
    const bool *cancel; /* set by another thread, read atomically; may be NULL */
};

/* Stores an object. Readers see all of it or nothing. The caller chooses a name not used before. */
enum status destination_put(struct destination_ref at, const char *path, struct bytes data,
                            struct err *err) MRD_CHECKED;
/* Replaces the contents of `out` with up to `len` bytes from `offset`: fewer only if the object
 * ends earlier. ST_NOTFOUND, with err set, if it does not exist. */
enum status destination_get(struct destination_ref at, const char *path, uint64_t offset,
                            size_t len, struct buf *out, struct err *err) MRD_CHECKED;
/* ST_NOTFOUND, with err set, if the object does not exist. */
enum status destination_size(struct destination_ref at, const char *path, uint64_t *out_size,
                             struct err *err) MRD_CHECKED;
/* Succeeds also if the object does not exist. */
enum status destination_delete(struct destination_ref at, const char *path,
                               struct err *err) MRD_CHECKED;

struct destination_object {
    const char *name; /* the last component of its path */
    bool is_folder;   /* other paths continue below it; size and time are 0 */
    uint64_t size;
    tstamp modified; /* by the clock of the destination */
};

/* Lists what is directly below `folder` ("" or "a/b"), ordered by name, into mem. A folder that
 * does not exist is empty; a location that does not exist is an error. */
enum status destination_list(struct destination_ref at, const char *folder, struct arena *mem,
                             struct destination_object **out, size_t *out_n,
                             struct err *err) MRD_CHECKED;

#endif
