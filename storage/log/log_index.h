/*
 * log_index.h - what the segments add to the table LOG, for each group: the places of its entries,
 * its newest small rows, and the cuts that LOG has yet to get. For storage/log only.
 *
 * Thread: the caller serializes all calls. Zeroed memory is an empty index.
 */
#ifndef MRD_STORAGE_LOG_INDEX_H
#define MRD_STORAGE_LOG_INDEX_H

#include "storage/log/log_rows.h"
#include "storage/log/segment.h"

/* A block_place, flattened so that the index has 24 bytes for an entry. */
struct entry_place {
    slot_no slot;
    uint32_t segment, sector, len;
    uint16_t offset;
    uint16_t row; /* where the entry's write begins in the block's rows */
};

struct index_group;

struct log_index {
    struct {
        ARRAY_OF(struct index_group *)
    } groups; /* ordered by id */
};

void log_index_fini(struct log_index *x);

/* Adds the writes of a durable block. Returns false if they are malformed. */
bool log_index_add(struct log_index *x, const struct frame_block *block);
void log_index_forget(struct log_index *x, group_id group);

/* Returns the lowest id above `after` of a group in the index, or 0. */
group_id log_index_next_group(const struct log_index *x, group_id after);
/* Copies a group's promise, head or chosen slot. Returns false if the segments have none. */
bool log_index_get(const struct log_index *x, enum row_kind kind, group_id group, struct buf *out);
/* Finds the group's first entry at or above a slot. */
bool log_index_seek(const struct log_index *x, group_id group, slot_no from,
                    struct entry_place *out);
/* Returns the first slot at or above `slot` whose row in LOG is not cut. */
slot_no log_index_skip_cuts(const struct log_index *x, group_id group, slot_no slot);
/* Returns the group's last slot in the segments below that number, or 0. */
slot_no log_index_last_below(const struct log_index *x, group_id group, uint32_t segment);

/* What LOG must get from the oldest segment before that is reused. */
struct segment_rest {
    struct buf rows; /* its cuts, and its small rows that are still the newest */
    struct {
        ARRAY_OF(struct entry_place)
    } entries;
};

bool log_index_has_entries_in(const struct log_index *x, uint32_t oldest);
void log_index_collect(const struct log_index *x, uint32_t oldest, struct segment_rest *out);
void log_index_retire(struct log_index *x, uint32_t oldest);

#endif
