/*
 * manifest.h - the description of one complete backup. A backup exists once its manifest does.
 *
 * A manifest is JSON inside the same container as a data file, so it is compressed, checksummed
 * and encrypted. It is never changed. Its name holds its kind and its timestamps, so that listing
 * a destination reads no manifest. Verifications are recorded beside it (verify.h).
 *
 * Thread: any; writing and loading block.
 */
#ifndef MRD_RECOVERY_FORMAT_MANIFEST_H
#define MRD_RECOVERY_FORMAT_MANIFEST_H

#include "recovery/format/data_file.h"
#include "storage/mvcc/mvcc.h"

enum backup_kind {
    BACKUP_FULL,        /* the live versions at `to`, with their own timestamps; `from` is 0 */
    BACKUP_INCREMENTAL, /* all versions in (from, to], tombstones included */
    /* Versions after `from` that were salvaged from the survivors of a lost majority. They are no
     * consistent state, need not cover all keys, and extend no restorable interval. */
    BACKUP_LATEST
};

const char *backup_kind_name(enum backup_kind kind); /* "full", "incremental", "latest" */

/* Keys that were dropped at `ts`. Readers at or above `ts` see none of them. */
struct backup_dead_span {
    struct key_span span;
    tstamp ts;
};

/* mvcc_digest() of a span at the manifest's `to`. */
struct backup_digest {
    struct key_span span;
    struct mvcc_digest digest;
    const char *region; /* of the files that hold the span; NULL or "" is the home entry */
    node_id node;       /* that computed it; 0 if unknown */
};

/* What a span of keys belongs to, for error messages: "table shop.public.orders". */
struct backup_object {
    struct key_span span;
    const char *name;
};

/* A fact that only its writer and its readers interpret. */
struct backup_property {
    const char *name, *value;
};

/* Strings may be NULL when writing. After loading they are "" instead. */
struct backup_manifest {
    const char *name; /* set by writing and loading */
    enum backup_kind kind;
    tstamp from, to;
    tstamp finished; /* when the manifest was written */
    bool merged;     /* an incremental backup that was made of smaller ones (retention.h) */

    const char *cluster_id; /* set by writing and loading, from the folder */
    const char *cluster_name;
    uint32_t cluster_version; /* at `to`; it determines the formats of rows and descriptors */
    const char *release;      /* of the program that wrote it */

    const struct backup_file *files; /* in any order; their spans may overlap */
    size_t n_files;
    /* The spans that died in (from, to], and any that were left out because they died earlier. */
    const struct backup_dead_span *dead;
    size_t n_dead;
    const struct backup_digest *digests; /* may be none */
    size_t n_digests;
    const struct backup_object *objects; /* may be none */
    size_t n_objects;
    const struct backup_property *properties;
    size_t n_properties;
    const char *schema_sql; /* of a full backup, for operators; no restore depends on it */
};

/* Completes a backup. Refuses (55000) unless the files' spans cover all keys,
 * except those that were dead at `from` (at `to`, if it is full), and unless this node sees every
 * file with its size. Sets name and cluster_id, in mem. Writing the same backup again, after an
 * unknown outcome, leaves two equivalent manifests, which is harmless. */
enum status backup_manifest_write(const struct backup_folder *folder, struct backup_manifest *m,
                                  struct arena *mem, struct err *err) MRD_CHECKED;

/* Loads a manifest into mem. ST_NOTFOUND, with err set, if it does not exist; 0A000 if it requires
 * a feature of a later release. */
enum status backup_manifest_load(const struct backup_folder *folder, const char *name,
                                 struct arena *mem, struct backup_manifest *out,
                                 struct err *err) MRD_CHECKED;

/* Sums over the files. */
struct backup_totals {
    uint64_t n_files, size, raw_bytes, n_records;
};
struct backup_totals backup_manifest_totals(const struct backup_manifest *m);
/* The value of a property, or NULL. */
const char *backup_manifest_property(const struct backup_manifest *m, const char *name);

#endif
