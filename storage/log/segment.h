/*
 * segment.h - the format of one file of the segment log (L2, L3). For storage/log only.
 *
 * A segment is an array of sectors, all of which are written before its first use:
 *
 *     sector:  u32 CRC-32C, u32 segment number, u32 first sector of its frame, 500 bytes of body
 *     frame:   u8 format, u32 sectors, u32 segment and u32 end of the previous frame, blocks
 *     block:   u32 length, whole writes of log_rows.h; in an encrypted store these are sealed
 *
 * The CRC also covers the sector's position and the size of the file. A frame is one synced write,
 * and fills the bodies of consecutive sectors. A sector with a lower number than its segment's is
 * unused: it is as the file was made, or left from the file's life as an earlier segment. An entry
 * is read with its block, so blocks are small.
 *
 * Threads: one writes a segment, and any may read blocks that were written before.
 */
#ifndef MRD_STORAGE_SEGMENT_H
#define MRD_STORAGE_SEGMENT_H

#include "storage/engine/log_files.h"

enum { SEGMENT_FORMAT_PLAIN = 1, SEGMENT_FORMAT_SEALED = 2 };

struct segment {
    struct engine *engine;     /* borrowed: its files and keys */
    struct segment_file *file; /* owned */
    uint32_t number, n_sectors;
};

/* The sector behind a frame. Zeros: there is no such frame. */
struct frame_end {
    uint32_t segment, sector;
};

struct block_place {
    uint32_t segment, sector;
    uint32_t len;    /* as stored */
    uint16_t offset; /* in the sector's body */
};

struct frame_block {
    struct bytes rows;
    struct block_place place;
};

/* Zeroed memory is ready for use. */
struct log_frame {
    struct {
        ARRAY_OF(struct frame_block)
    } blocks;
    uint32_t n_sectors;
    struct frame_end previous;
    struct buf body, sectors; /* scratch memory */
};

void log_frame_fini(struct log_frame *f);
/* Splits the writes into blocks, which point into `rows`, and sets n_sectors. */
void log_frame_plan(struct log_frame *f, struct engine *e, struct bytes rows);

/* Creates the file of `s`, whose other fields are set, with unused sectors, and syncs its
 * content. */
enum status segment_create(struct segment *s, struct err *err) MRD_CHECKED;
/* Writes a planned frame at that sector, syncs it, and sets the places of its blocks. */
enum status segment_write(const struct segment *s, uint32_t sector, struct log_frame *f,
                          struct err *err) MRD_CHECKED;
/* Reads a block and checks its sectors. *out_rows points into `scratch`. */
enum status segment_read(const struct segment *s, struct block_place place, struct buf *scratch,
                         struct bytes *out_rows, struct err *err) MRD_CHECKED;

struct segment_replay {
    /* Called for each complete frame, in order. Its rows are valid during the call. */
    enum status (*on_frame)(void *arg, const struct log_frame *f, struct frame_end end,
                            struct err *err);
    void *arg;
    bool is_torn; /* result: an incomplete frame follows the last one */
};

/* Opens the file of `s`, whose engine and number are set, and checks all of it. ST_FATAL XX001 if
 * it is damaged or missing. The caller closes s->file in any case. */
enum status segment_open(struct segment *s, struct segment_replay *replay,
                         struct err *err) MRD_CHECKED;
/* Returns ST_FATAL XX001 if the file with that number begins with a frame of its own. */
enum status segment_check_unused(struct engine *e, uint32_t number, struct err *err) MRD_CHECKED;

#endif
