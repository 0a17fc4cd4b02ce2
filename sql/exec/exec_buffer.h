/*
 * exec_buffer.h - rows that are kept to be read by their numbers, as often as one likes: in memory while the budget has room, then on disk.
 *
 * Rows may be added between reads. Thread: its owner's.
 */
#ifndef MRD_SQL_EXEC_BUFFER_H
#define MRD_SQL_EXEC_BUFFER_H

#include "base/arena.h"
#include "sql/types/datum.h"

struct run;
struct spill;
struct spill_space;

/* Datums kept in memory, in rows of equal width. */
struct row_store {
    struct datum **rows;
    size_t n, cap;
};

struct row_buffer {
    struct run *run;           /* whose file it uses; NULL: it has files of its own, */
    struct spill_space *space; /* in this space; NULL: all rows have to fit in memory */
    struct arena *mem;         /* borrowed; the buffer resets it */
    size_t width;
    size_t n;
    struct row_store first; /* these are in memory, */
    struct spill *rest;     /* and these on disk; NULL: none */
    struct spill *offsets;  /* where each of the rest begins */
    bool pinned;            /* some of the first have been read: they stay where they are */
};

void buffer_init(struct row_buffer *b, struct run *r, struct arena *mem, size_t width);
/* For rows that outlive their run. */
void buffer_init_apart(struct row_buffer *b, struct spill_space *space, struct arena *mem,
                       size_t width);
/* It is empty again, and holds neither memory nor disk. Zeroed memory is fine. */
void buffer_clear(struct row_buffer *b);
/* Keeps the first n rows. The space of the others is not freed. */
void buffer_truncate(struct row_buffer *b, size_t n);

/* Copies the row. 53100, 53200, 53400, 58030 */
enum status buffer_add(struct row_buffer *b, const struct datum *row, struct err *err) MRD_CHECKED;
/* Until another row is added, reading writes nothing: it cannot find the disk full. */
enum status buffer_flush(struct row_buffer *b, struct err *err) MRD_CHECKED;
/* Row i < b->n. One from disk is read into mem; it is good until that is reset, or the buffer cleared. */
enum status buffer_read(struct row_buffer *b, size_t i, struct arena *mem, const struct datum **out,
                        struct err *err) MRD_CHECKED;

#endif
