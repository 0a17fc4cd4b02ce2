/*
 * exec_sorter.h - an external merge sort: rows are added, and then read once, in order. Those that tie stay as they came.
 *
 * Rows that find no room in memory go to disk in sorted runs, which are merged as they are asked for. Thread: the run's.
 */
#ifndef MRD_SQL_EXEC_SORTER_H
#define MRD_SQL_EXEC_SORTER_H

#include "sql/exec/exec_buffer.h"

typedef int row_order(const void *arg, const struct datum *a, const struct datum *b);

struct sorter {
    struct run *run;
    struct arena *mem; /* borrowed; the sorter resets it */
    size_t width;
    row_order *order;
    const void *arg;
    struct row_store rows; /* in memory */
    size_t at;             /* the next of them to be read */
    struct spill **runs;   /* on disk */
    size_t n_runs;
    size_t widest;       /* bytes of the largest row in them */
    struct merge *merge; /* NULL: no runs are being read */
};

void sorter_init(struct sorter *s, struct run *r, struct arena *mem, size_t width, row_order *order,
                 const void *arg);
/* It is empty again, and holds neither memory nor disk. Zeroed memory is fine. */
void sorter_clear(struct sorter *s);

/* Copies the row. 53100, 53200, 58030 */
enum status sorter_add(struct sorter *s, const struct datum *row, struct err *err) MRD_CHECKED;
/* The rows in memory become a run, if the budget would be short with so many bytes more. */
enum status sorter_make_room(struct sorter *s, size_t more, struct err *err) MRD_CHECKED;

/* All rows have been added. */
enum status sorter_finish(struct sorter *s, struct err *err) MRD_CHECKED;
/* Good until the next call; ST_NOTFOUND: the end. */
enum status sorter_next(struct sorter *s, const struct datum **out, struct err *err) MRD_CHECKED;
/* In place of these two: all rows move to an empty buffer that has the same arena. */
enum status sorter_finish_into(struct sorter *s, struct row_buffer *b, struct err *err) MRD_CHECKED;

#endif
