/*
 * reader_int.h - the inside of a reader: the files of its chain, arranged for merging.
 *
 * A piece is one span of one file. A lane is a sequence of pieces of one backup that ascend and do
 * not overlap, so that one cursor can walk it. Most backups need a single lane.
 */
#ifndef MRD_RECOVERY_FORMAT_READER_INT_H
#define MRD_RECOVERY_FORMAT_READER_INT_H

#include "base/array.h"
#include "recovery/format/container.h"
#include "recovery/format/reader.h"

struct reader_piece {
    struct key_span span;
    const struct backup_file *file;
    const struct backup_manifest *manifest;
};

struct reader_lane {
    ARRAY_OF(struct reader_piece)
    /* Earlier backups of the chain hold the versions up to this timestamp. */
    tstamp after;
};

struct reader_cache;

struct backup_reader {
    struct arena mem; /* holds the manifests and what points into them */
    struct backup_folder folder;
    tstamp from, to;
    struct backup_manifest *manifests;
    size_t n_manifests;
    struct {
        ARRAY_OF(struct reader_lane)
    } lanes;                       /* oldest backup first */
    struct backup_dead_span *dead; /* as backup_reader_dead() returns them */
    size_t n_dead;
    struct reader_cache *cache;
    int64_t deadline_mono_ns;
    size_t scan_buffers; /* BACKUP_SCAN_BUFFERS; tests lower it */
};

struct reader_cache *reader_cache_new(const struct backup_folder *folder, size_t budget);
void reader_cache_free(struct reader_cache *cache);
/* Return the index of a piece's file, and the checked records of one of its blocks. Each result is
 * valid until the next call of either function. */
enum status reader_cache_index(struct reader_cache *cache, const struct reader_piece *piece,
                               const struct container **out, struct err *err) MRD_CHECKED;
enum status reader_cache_block(struct reader_cache *cache, const struct reader_piece *piece,
                               size_t block, struct bytes *out, struct err *err) MRD_CHECKED;
/* Raises the error for a data file that does not exist: ST_RETRY if its backup was deleted too. */
enum status reader_missing_file(const struct backup_folder *folder, const struct backup_manifest *m,
                                const struct backup_file *file, struct err *err);

/* The first piece of the lane that ends above the key. */
size_t reader_lane_seek(const struct reader_lane *lane, struct bytes key);

struct reader_scan_options {
    struct key_span span;
    enum backup_scan_mode mode;
    tstamp t;           /* in place of the reader's timestamp; within its chain */
    const char *region; /* reads only the files of this entry; NULL reads all */
};
struct backup_scan *reader_scan_open(struct backup_reader *r, const struct reader_scan_options *o);

#endif
