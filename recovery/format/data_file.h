/*
 * data_file.h - writes a backup's data files, and describes them to the manifest.
 *
 * A file holds versions in the order of the store: keys ascend, and the versions of a key descend
 * by timestamp. It is built in memory, compressed and encrypted block by block, and stored at the
 * end under a new random name. reader.h reads files; docs/internals/backup.md has the bytes.
 *
 * Thread: a writer belongs to one thread at a time. Only backup_writer_finish() blocks.
 */
#ifndef MRD_RECOVERY_FORMAT_DATA_FILE_H
#define MRD_RECOVERY_FORMAT_DATA_FILE_H

#include "recovery/format/folder.h"

enum {
    BACKUP_BLOCK_BYTES = 1 << 20, /* of records, before compression */
    BACKUP_FILE_BYTES = 32 << 20, /* stored; exceeded only by the versions of the last key */
    BACKUP_SHA256 = 32
};

/* A data file as a manifest lists it. */
struct backup_file {
    const char *name;   /* "" if the spans had no versions, so that nothing was stored */
    const char *region; /* of the destination's entry that holds it; "" is the home entry */
    /* The keys that it accounts for, ascending and disjoint. Readers ignore records outside them.
     * The versions of one key may continue in another file, which then covers the key too. */
    const struct key_span *spans;
    size_t n_spans;
    uint64_t size;      /* stored bytes */
    uint64_t raw_bytes; /* bytes of records before compression */
    uint64_t n_records;
    uint8_t sha256[BACKUP_SHA256];
};

/* For messages and job rows. Decoding copies into mem and returns false for malformed input. */
void backup_file_encode(struct buf *out, const struct backup_file *file);
bool backup_file_decode(struct rd *in, struct arena *mem, struct backup_file *out);

struct backup_writer;

/* Begins a file for the entry of `region` (NULL or "": the home entry), with that entry's key. */
enum status backup_writer_open(const struct backup_folder *folder, const char *region,
                               struct backup_writer **out, struct err *err) MRD_CHECKED;
/* Discards what was not finished. */
void backup_writer_close(struct backup_writer *w);
/* Makes blocks and files smaller than the defaults above, for tests. 0 keeps a default. */
void backup_writer_set_sizes(struct backup_writer *w, size_t block_bytes, size_t file_bytes);

/* Appends a version, which must follow the previous one in the order above (asserted). */
void backup_writer_add(struct backup_writer *w, const struct backup_record *record);
/* Declares that all versions of the span's keys have been added. Their starts must not descend
 * (asserted); spans that touch are joined. Records that no span covers are harmless, so a caller
 * can add a slice first and cover it only once it knows that the slice was valid. */
void backup_writer_cover(struct backup_writer *w, struct key_span span);
/* True once the file should be finished, which the caller does before it adds another key. */
bool backup_writer_is_full(const struct backup_writer *w);

/* Stores the file, unless it has no record or no span, and describes it in mem. After success the
 * writer is empty and begins the next file, whose keys may start anywhere. After a failure it can
 * only be closed. */
enum status backup_writer_finish(struct backup_writer *w, struct arena *mem,
                                 struct backup_file *out, struct err *err) MRD_CHECKED;

#endif
