/*
 * wspill.h - what a write buffer has put into the node's own engine, since it would not fit in memory.
 *
 * Rows of ENGINE_DATA: 0x00 0xfe, the buffer's number (8 bytes, big-endian), user key, 0x00, the bitwise inverse of the write's
 * number: as mvcc.h has versions, the newest first. Value: u8 whether it is a tombstone, where its row has gone (varint length and key), then the value. No tablet's rows lie
 * there: group state has a group's number behind the 0x00, and user keys begin with 0x01 or more. Nothing of it outlives the
 * process, so the format has no version: wspill_clear() removes what a crash has left.
 *
 * Rows that nothing has read yet may be packed into blocks (wspill_blocks.h).
 *
 * For wbuf.c, which says what is still wanted. Each call has a cursor or a commit of its own, for one slice of work. Thread: the
 * transaction's; the room is shared by all.
 */
#ifndef MRD_TXN_WSPILL_H
#define MRD_TXN_WSPILL_H

#include <stdatomic.h>
#include <stdbool.h>

#include "base/arena.h"
#include "storage/engine/engine.h"
#include "storage/tablet/record.h"

/* What the buffers of a node share. */
struct wspill_room {
    struct engine *engine;    /* borrowed */
    size_t memory_max;        /* of one buffer; 0: they stay in memory */
    _Atomic uint64_t n_spill; /* that have spilled so far: each has a number of its own */
};

/* Removes what earlier processes have left. Before any buffer spills. */
enum status wspill_clear(struct engine *e, struct err *err) MRD_CHECKED;

struct wspill;

struct wspill *wspill_new(struct wspill_room *room);
void wspill_free(struct wspill *s); /* and all its rows; NULL is fine */

/* Writes up to this number are here. 0: none, so far. */
uint64_t wspill_upto(const struct wspill *s);
/* What was written after `after`, up to `upto`, counts no more. */
void wspill_forget(struct wspill *s, uint64_t after, uint64_t upto);

/* The newest value at or below that number. ST_NOTFOUND: there is none. Good until the next call. */
struct wspill_value {
    struct bytes value;
    bool tombstone;
    uint64_t seq;
    struct bytes moved; /* as record_write.moved */
    bool tracked;       /* as record_write.tracked */
};
enum status wspill_get(struct wspill *s, struct bytes key, uint64_t seq, struct wspill_value *out,
                       struct err *err) MRD_CHECKED;

/* Writes go there in order of key, some hundred at a time. They do not count before wspill_write_end: if anything fails,
 * nothing has changed, and the same writes may come again. */
struct wspill_writer {
    struct wspill *s;
    struct engine_txn *x;
    struct engine_cursor *c;
    bool packs;          /* rows go into blocks (wspill_blocks.h) */
    bool placed, at_end; /* c */
    size_t n, bytes;     /* in x */
};
enum status wspill_write_begin(struct wspill *s, struct wspill_writer *out,
                               struct err *err) MRD_CHECKED;
/* The last value that the key has so far. */
struct wspill_old {
    uint64_t seq; /* 0: the key is new */
    size_t bytes; /* key included */
};
enum status wspill_write_key(struct wspill_writer *x, struct bytes key, struct wspill_old *out,
                             struct err *err) MRD_CHECKED;
enum status wspill_write(struct wspill_writer *x, struct bytes key, const struct wspill_value *v,
                         struct err *err) MRD_CHECKED;
/* upto: the number of the last write. */
enum status wspill_write_end(struct wspill_writer *x, uint64_t upto, struct err *err) MRD_CHECKED;
void wspill_write_drop(struct wspill_writer *x, uint64_t upto);
/* Between another begin and end: removes a value that nobody wants any more. */
enum status wspill_erase(struct wspill_writer *x, struct bytes key, const struct wspill_old *old,
                         struct err *err) MRD_CHECKED;

/* Keys in order, each with its newest value at or below a number. A walk is one slice of a scan. ST_RETRY: what came so far
 * stands, go on with a new one. */
struct wspill_walk {
    struct wspill *s; /* NULL: it has not begun, and has nothing */
    struct engine_cursor *c;
    struct arena *mem; /* rows are copied there */
    uint64_t seq;
    struct bytes limit;
    bool reverse, placed;
    bool has; /* row is there */
    struct record_write row;
};
/* A walk ends before its limit, a reverse one with it; empty: it has none. Else it would pass all that it does not see. */
static inline bool walk_is_past(struct bytes key, struct bytes limit, bool reverse)
{
    return limit.len > 0 && (bytes_cmp(key, limit) < 0) == reverse;
}
/* From the first key at or above `from`; reverse: from the last one below it. */
enum status wspill_walk_begin(struct wspill *s, struct bytes from, struct bytes limit, bool reverse,
                              uint64_t seq, struct arena *mem, struct wspill_walk *out,
                              struct err *err) MRD_CHECKED;
enum status wspill_walk_next(struct wspill_walk *w, struct err *err) MRD_CHECKED;
void wspill_walk_end(struct wspill_walk *w);

/* Removes rows that nobody wants any more, once they take up more than what is wanted: `live` bytes of keys and last values,
 * and what is_held() held at the last sweep. is_held: may somebody look at write number seq, whose key was written again with
 * number `newer`? */
struct wspill_holders {
    bool (*is_held)(const void *arg, uint64_t seq, uint64_t newer);
    const void *arg;
};
enum status wspill_sweep(struct wspill *s, size_t live, const struct wspill_holders *h,
                         struct err *err) MRD_CHECKED;

#endif
