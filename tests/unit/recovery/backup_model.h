/*
 * backup_model.h - a scratch destination, and a random history of keys to write backups of.
 *
 * The history is the oracle: it answers what a reader must return at any timestamp.
 */
#ifndef MRD_TESTS_BACKUP_MODEL_H
#define MRD_TESTS_BACKUP_MODEL_H

#include "base/array.h"
#include "base/rng.h"
#include "recovery/format/reader.h"

enum { MODEL_KEYS = 300, MODEL_END = 1000 /* the last timestamp */, MODEL_DEAD = 3 };

struct model {
    struct arena mem;
    struct rng rng;
    char root[64]; /* holds home/, eu/ and key files */
    struct destinations *destinations;
    struct backup_folder folder;
    uint32_t cluster_version;      /* of the next backups */
    ARRAY_OF(struct backup_record) /* in the order of a file */
    struct backup_dead_span dead[MODEL_DEAD];
};

/* The destination has a home entry and one for region "eu", which holds keys 100 to 149. */
void model_init(struct model *m, uint64_t seed, bool encrypted);
void model_fini(struct model *m);
/* Configures the destination again, with a key file below the root, or with none. */
void model_configure(struct model *m, const char *key_file);

/* A path below the root. */
const char *model_path(struct model *m, const char *fmt, ...) MRD_PRINTF(2, 3);
void model_write_file(const char *path, struct bytes data);
struct bytes model_read_file(struct model *m, const char *path);

/* Key i. MODEL_KEYS gives the empty end of a span. */
struct bytes model_key(struct model *m, size_t i);
/* Writes a backup of (from, to], or a full one if `from` is 0, in files of random shapes. */
struct backup_manifest model_backup(struct model *m, tstamp from, tstamp to, bool with_digests);
/* Returns NULL if a scan of the reader equals the history of (from, to], or else what differs. */
const char *model_compare(struct model *m, struct backup_reader *r, tstamp from,
                          struct key_span span, enum backup_scan_mode mode);
/* Scans the whole state at t. Returns the first error, and aborts if any record is wrong. */
enum status model_restore(struct model *m, tstamp t, struct err *err);

/* Aborts with the error's message unless the status is ST_OK. */
void model_expect_ok(enum status st, const struct err *err);

#endif
