/*
 * wbuf.h - what a transaction has written and not committed yet, in order of key.
 *
 * A scan sees the writes that were there when it was opened: while one is open, a key that is written again
 * keeps its earlier value for it. So it does for marks, to which the whole buffer can go back. Everything lives in one
 * arena, until that is as large as the buffer's room allows: then all of it moves to the node's engine (wspill.h), where the
 * next writes join it in turn, and reads merge both. Nothing of a key that has moved stays in memory. What lies in the engine is at
 * most twice what is wanted (last values, and those that open scans and marks see), and twice the room.
 * A buffer without a room stays in memory. Thread: the transaction's.
 */
#ifndef MRD_TXN_WBUF_H
#define MRD_TXN_WBUF_H

#include <stdbool.h>

#include "base/arena.h"
#include "storage/tablet/record.h"
#include "txn/core/keytree.h"
#include "txn/gateway/wspill.h"

enum { WBUF_SCANS = 2 }; /* that need no memory of their own */

struct wbuf_undo;

/* What the buffer was. */
struct wbuf_mark {
    uint64_t seq;
    size_t bytes;
    struct wbuf_undo *undo;
    struct arena_mark mem;
    uint64_t spilled; /* wspill_upto() then: since it has changed, undo and mem are void */
    size_t twice;     /* as wbuf.bytes may count twice; while the buffer spills */
    uint32_t locks;   /* the transaction's: lock_terms.savepoint of the first locks after it */
};

struct wbuf_value {
    struct bytes value;
    bool tombstone;
    bool tracked; /* as record_write.tracked */
    uint64_t seq;
    struct wbuf_value *older; /* for scans and marks */
    struct bytes moved;       /* as record_write.moved */
};

/* Open scans that see the writes up to seq. */
struct wbuf_scans {
    uint64_t seq;
    size_t n;
};

struct wbuf {
    struct keytree tree; /* of struct wbuf_key: what is in memory */
    struct arena mem;
    uint64_t seq; /* of the last write */
    /* Of keys, and of their last values and notes. Keys that are both in memory and in the engine count twice, until they meet there. */
    size_t bytes;
    size_t n_scans;                                   /* open: wbuf_scan_begin */
    struct wbuf_scans scans[WBUF_SCANS], *more_scans; /* by seq, which differ */
    size_t n_seen, cap_more;                          /* of both; of more_scans */
    struct wbuf_mark *marks;
    size_t n_marks, cap_marks;
    struct wbuf_undo *undo;   /* values made since the first mark, the last one first */
    struct wspill_room *room; /* borrowed; NULL: everything stays in memory */
    struct wspill *spill;     /* owned; NULL: nothing has left it so far */
    struct arena first; /* what was in memory when it spilled first, while scans may point there */
    size_t n_respilled; /* keys that were spilled when the engine already had a value of them */
    struct wbuf_value found; /* what came from the engine last */
};

struct wbuf_key {
    struct keynode node;
    struct wbuf_value *newest;
};

void wbuf_init(struct wbuf *w);
/* What does not fit in memory goes to the engine from now on. The room outlives the buffer. */
void wbuf_use_room(struct wbuf *w, struct wspill_room *room);
void wbuf_fini(struct wbuf *w);
/* 54000: more than bytes_max in keys and values, or in memory for them. 53100: there is no room for them on the disk.
 * Whatever fails, nothing has changed. */
enum status wbuf_put(struct wbuf *w, struct bytes key, struct bytes value, bool tombstone,
                     size_t bytes_max, struct err *err) MRD_CHECKED;
/* Deletes it, and says where its row is from now on. That stays when the key is written again, unless it has left the memory. */
enum status wbuf_move(struct wbuf *w, struct bytes key, struct bytes to, size_t bytes_max,
                      struct err *err) MRD_CHECKED;
/* Buffers any write: one that wbuf_put or wbuf_move would make, tracked or not. */
enum status wbuf_write(struct wbuf *w, const struct record_write *write, size_t bytes_max,
                       struct err *err) MRD_CHECKED;
/* Takes the note that it has inherited from the last write, which must be one of this key. */
void wbuf_drop_note(struct wbuf *w, struct bytes key);
/* As it was after write number seq, which an open scan or view holds on to. *out is good until the next call; NULL: not written. */
enum status wbuf_get_at(struct wbuf *w, struct bytes key, uint64_t seq,
                        const struct wbuf_value **out, struct err *err) MRD_CHECKED;
static inline enum status wbuf_get(struct wbuf *w, struct bytes key, const struct wbuf_value **out,
                                   struct err *err)
{
    return wbuf_get_at(w, key, UINT64_MAX, out, err);
}
/* Has it written nothing, or gone back over all that it wrote? */
static inline bool wbuf_is_empty(const struct wbuf *w)
{
    return w->bytes == 0;
}
/* Does any of it lie in the engine? */
static inline bool wbuf_is_spilled(const struct wbuf *w)
{
    return w->spill != NULL && wspill_upto(w->spill) > 0;
}

/* Tells whether a write of so many bytes would make it spill first. */
bool wbuf_is_full(const struct wbuf *w, size_t bytes);
/* Moves all that is in memory, which must be something, to the engine. */
enum status wbuf_spill(struct wbuf *w, struct err *err) MRD_CHECKED;
/* Returns the last values of the keys in memory, by key. The caller frees the array; its bytes are
 * valid until the buffer changes. */
struct record_write *wbuf_unspilled(const struct wbuf *w, size_t *out_n);

/* All, by key, each once; in the buffer's memory. The buffer is not spilled, or has gone back over all. */
const struct record_write *wbuf_writes(struct wbuf *w, size_t *out_n);
/* Those from the first key at or above `from` on: at least one, if there is any, and as many as max_bytes of keys and values
 * and max_n allow; in mem. *out_n 0: there are none. */
enum status wbuf_slice(struct wbuf *w, struct bytes from, size_t max_bytes, size_t max_n,
                       struct arena *mem, struct record_write **out, size_t *out_n,
                       struct err *err) MRD_CHECKED;

/* Marks are numbered from 1, one inside the other. */
size_t wbuf_mark(struct wbuf *w);
/* Forgets this one, and those set after it. */
void wbuf_unmark(struct wbuf *w, size_t mark);
/* Undoes the writes made since, and forgets the marks set after it. Numbers of writes are not used again. What a scan
 * that was begun before the mark sees stays; younger ones must have ended. */
void wbuf_go_back(struct wbuf *w, size_t mark);

/* A scan sees writes up to the number that begin returns, and end is told. */
uint64_t wbuf_scan_begin(struct wbuf *w);
void wbuf_scan_end(struct wbuf *w, uint64_t seq);

/* The highest number that an open scan sees; 0: none is open. */
uint64_t wbuf_newest_seen(struct wbuf *w);
/* Uses up the number of a write: scans that begin from now on differ from those before. */
static inline void wbuf_skip(struct wbuf *w)
{
    w->seq++;
}

/* Where a scan stands. Zeroed memory stands nowhere. */
struct wbuf_reader {
    struct record_write row; /* good until the next call on the reader */
    struct bytes
        limit; /* borrowed; its owner may set it: no key at or above it comes; reverse: none below it */
    uint64_t seq;
    bool reverse;
    /* Once the buffer has spilled: copies of this row and of those behind it. */
    struct arena mem;
    struct record_write *rows;
    size_t n_rows, at, max_rows;
    struct buf from;
};
/* To the first key at or above `from` (forward), or the last one below it (reverse), that was written by then. A reverse scan's
 * `from` is no key with 0x00 behind it. ST_NOTFOUND: none. */
enum status wbuf_read_from(struct wbuf *w, struct wbuf_reader *r, struct bytes from, bool reverse,
                           uint64_t seq, struct err *err) MRD_CHECKED;
/* To the one behind it. */
enum status wbuf_read_next(struct wbuf *w, struct wbuf_reader *r, struct err *err) MRD_CHECKED;
void wbuf_reader_fini(struct wbuf_reader *r);

/* The same for a buffer without a room, which meets no engine: what is in memory. */
const struct wbuf_value *wbuf_find(const struct wbuf *w, struct bytes key, uint64_t seq);
bool wbuf_scan_from(const struct wbuf *w, struct bytes from, bool reverse, uint64_t seq,
                    struct bytes *out_key, const struct wbuf_value **out);

#endif
