/*
 * journal_segment.h - one file of the journal: blocks of one table, all from the same hour.
 *
 * A block is a frame (base/frame.h) that holds its time and its rows. The rows are compressed with
 * the previous block as the dictionary, so damage costs the rest of the file. On an encrypted node
 * the payload is sealed, and bound to its file and offset. Thread: the owner's. The calls block.
 */
#ifndef MRD_TOOLS_MERIDIAND_JOURNAL_JOURNAL_SEGMENT_H
#define MRD_TOOLS_MERIDIAND_JOURNAL_JOURNAL_SEGMENT_H

#include "storage/engine/data_keys.h"

enum { SEGMENT_BYTES_MAX = 1 << 20, SEGMENT_BLOCK_MAX = 1 << 18 };

struct segment_place {
    char *dir;
    struct data_keys *keys; /* NULL: the store is not encrypted */
};

/* The file's name is TABLE.NUMBER.HOUR. */
struct journal_segment {
    const char *table; /* static */
    uint64_t number;   /* grows within a table, from 1 */
    int64_t hour;      /* since 1970 */
    uint64_t size;
};

struct block_visitor {
    void (*fn)(void *arg, int64_t time_us, struct bytes rows);
    void *arg;
};

int64_t journal_segment_hour_of(int64_t time_us);
/* Returns false if no segment of the table has such a name. It does not set the size. */
bool journal_segment_parse_name(const char *name, const char *table, struct journal_segment *out);

/* Appends a block, and adds it to s->size. An empty segment is created, with its directory.
 * `previous` has the rows of the segment's last block. Returns 0 or an errno. */
int journal_segment_append(const struct segment_place *place, struct journal_segment *s,
                           struct bytes previous, int64_t time_us, struct bytes rows);
/* Visits the blocks within s->size. Returns false if it has met damage. A missing file and an
 * incomplete last block are not damage. */
bool journal_segment_read(const struct segment_place *place, const struct journal_segment *s,
                          struct block_visitor visit);
void journal_segment_remove(const struct segment_place *place, const struct journal_segment *s);

#endif
