/*
 * exec_spill.h - rows that a node keeps on disk where the statement's memory has no room for them.
 *
 * One file without a name for each run, in blocks; a spill is a sequence of these, behind a small cache of its own. What
 * a spill needed can be used again when it is freed; the file goes with the run, or with the process. Thread: the run's.
 */
#ifndef MRD_SQL_EXEC_SPILL_H
#define MRD_SQL_EXEC_SPILL_H

#include "sql/exec/exec_int.h"

struct spill;

/* The arena holds much, and with `more` bytes its budget is nearly in use. */
bool memory_is_short(const struct arena *mem, size_t more);
/* So it is, and the run has a directory: the arena's owner should go on on disk. */
bool spill_wanted(const struct run *r, const struct arena *mem, size_t more);
/* Likewise, before one entry more in a table that lies in that arena. The first one always has room. */
bool spill_wanted_for(const struct run *r, const struct arena *mem, const struct hash_table *t);

/* Rows of so many datums. 58030 */
enum status spill_new(struct run *r, size_t width, struct spill **out, struct err *err) MRD_CHECKED;
/* The same for rows that outlive their run: in a file of its own in that space, which goes with it. */
enum status spill_new_apart(struct spill_space *space, size_t width, struct spill **out,
                            struct err *err) MRD_CHECKED;
void spill_free(struct spill *s); /* NULL is fine; before spill_file_close */
/* 53100: the disk has no room for it, or soon would have none for others. 53400: the files of its
 * space would exceed their limit. */
enum status spill_put(struct spill *s, const struct datum *row, struct err *err) MRD_CHECKED;
/* Rows as they were put, into mem; ST_NOTFOUND: the end. */
enum status spill_next(struct spill *s, struct arena *mem, struct datum *out,
                       struct err *err) MRD_CHECKED;
void spill_rewind(struct spill *s);          /* the next row is the first one again */
uint64_t spill_count(const struct spill *s); /* rows that were put */
/* It will not be used for a while: its cache is written and freed. */
enum status spill_flush(struct spill *s, struct err *err) MRD_CHECKED;

/* Random access. Before anything is written: its cache gets many small pages in place of one large one. */
void spill_expect_seeks(struct spill *s);
/* Bytes of pages in memory: now for all spills of a file, and at most for one. NULL has none. */
size_t spill_file_cached(const struct spill_file *f);
size_t spill_cache_max(const struct spill *s);
uint64_t spill_size(const struct spill *s); /* in bytes: the offset of the next row that is put */
enum status spill_row_at(struct spill *s, uint64_t offset, struct arena *mem, struct datum *out,
                         struct err *err) MRD_CHECKED;
/* Plain bytes in place of rows. A write begins within the spill, or at its end. */
enum status spill_write(struct spill *s, uint64_t offset, const void *from, size_t len,
                        struct err *err) MRD_CHECKED;
enum status spill_read(struct spill *s, uint64_t offset, void *to, size_t len,
                       struct err *err) MRD_CHECKED;

/*
 * Turns: a node that tells rows apart by a key takes as many keys at once as there is room for. Rows of others are put off, in parts by their hash, and each part
 * has a turn of its own, which may put off some again.
 */
/* The row has to wait. All of one key must, from the first one on. */
enum status turns_put_off(struct node *n, struct turns *t, size_t width, uint64_t hash,
                          const struct datum *row, struct err *err) MRD_CHECKED;
/* The rows at hand are done with. True: t->rows are the next ones. */
bool turns_next(struct turns *t);
void turns_free(struct turns *t); /* zeroed memory is fine; it can be used again */

void spill_file_close(struct spill_file *f); /* NULL is fine */

#endif
