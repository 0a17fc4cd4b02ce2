/*
 * exec_spill.h - rows that a node keeps on disk where the statement's memory has no room for them.
 *
 * One file without a name for each run, in blocks; a spill is a row of these, written to its end and then read from its beginning. What
 * a spill needed can be used again when it is freed; the file goes with the run, or with the process. Thread: the run's.
 */
#ifndef MRD_SQL_EXEC_SPILL_H
#define MRD_SQL_EXEC_SPILL_H

#include "sql/exec/exec_int.h"

struct spill;

/* The node holds much, and with `more` bytes the statement's memory is nearly in use: it should go on on disk. False where there is no directory for it. */
bool spill_wanted(const struct node *n, size_t more);

/* Rows of so many datums. 58030 */
enum status spill_new(struct run *r, size_t width, struct spill **out, struct err *err) MRD_CHECKED;
/* The same for rows that outlive their run: in a file of its own in that directory, which goes with it. */
enum status spill_new_apart(const char *dir, size_t width, struct spill **out,
                            struct err *err) MRD_CHECKED;
void spill_free(struct spill *s); /* NULL is fine; before spill_file_close */
/* 53100: the disk has no room for it, or soon would have none for others. */
enum status spill_put(struct spill *s, const struct datum *row, struct err *err) MRD_CHECKED;
/* Rows as they were put, into mem; ST_NOTFOUND: the end. After the first none is put. */
enum status spill_next(struct spill *s, struct arena *mem, struct datum *out,
                       struct err *err) MRD_CHECKED;
void spill_rewind(struct spill *s);          /* the next row is the first one again */
uint64_t spill_count(const struct spill *s); /* rows that were put */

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
