/*
 * destination_int.h - an entry of a destination, and the operations of each kind of storage.
 */
#ifndef MRD_RECOVERY_DESTINATION_DESTINATION_INT_H
#define MRD_RECOVERY_DESTINATION_DESTINATION_INT_H

#include "base/array.h"
#include "recovery/destination/destination.h"

enum {
    DESTINATION_TIMEOUT_S = 30, /* default of timeout= */
    DESTINATION_ATTEMPTS = 8    /* default of attempts= */
};

struct http_client;

/* Strings belong to the set. An option that was not given is NULL. */
struct destination_entry {
    const char *name;
    const char *region;   /* "" if it has none */
    const char *location; /* as destination_location() returns it */
    const char *key_file;
    const struct destination_ops *ops;

    const char *directory;

    const char *bucket, *prefix; /* the prefix is "" or ends with a slash */
    const char *endpoint, *credentials_file, *ca_file, *s3_region;
    const char *bucket_url; /* without a final slash */
    bool is_virtual_host;   /* the bucket is in the endpoint's host name, not in the path */
    int64_t timeout_ns;
    int64_t attempts;
    struct http_client *http; /* owned */
};

/* One operation on one object or folder. */
struct destination_call {
    const struct destination_entry *entry;
    const char *path;
    const bool *cancel;
};

/* What a listing has found so far, in any order. */
struct destination_found {
    struct arena *mem;
    ARRAY_OF(struct destination_object)
};

/* The contracts are those of destination.h. */
struct destination_ops {
    enum status (*put)(const struct destination_call *c, struct bytes data, struct err *err);
    enum status (*get)(const struct destination_call *c, uint64_t offset, size_t len,
                       struct buf *out, struct err *err);
    enum status (*size)(const struct destination_call *c, uint64_t *out, struct err *err);
    enum status (*remove)(const struct destination_call *c, struct err *err);
    enum status (*list)(const struct destination_call *c, struct destination_found *found,
                        struct err *err);
};

extern const struct destination_ops destination_directory_ops, destination_s3_ops;

/* Parses a line of configuration into mem. */
enum status destination_parse(const char *line, struct arena *mem, struct destination_entry *out,
                              struct err *err) MRD_CHECKED;
/* Finds the entry that a reference selects. */
enum status destination_select(struct destination_ref at, const struct destination_entry **out,
                               struct err *err) MRD_CHECKED;

/* Adds an object to a listing, and copies its name. */
void destination_found_add(struct destination_found *found, struct destination_object object);
/* Raises 58030 with `st`: "cannot VERB PATH in destination NAME: REASON". */
enum status destination_fail(const struct destination_call *c, enum status st, const char *verb,
                             const char *reason, struct err *err);
/* Raises 57014 if the flag, which may be NULL, is set. */
enum status destination_check_cancel(const bool *cancel, struct err *err) MRD_CHECKED;

#endif
