/*
 * rows.h - rows of text values, as the monitor collects them and sends them between nodes.
 *
 * A timestamp is a number of microseconds since 1970. Thread: the owner's.
 */
#ifndef MRD_TOOLS_MERIDIAND_MONITOR_ROWS_H
#define MRD_TOOLS_MERIDIAND_MONITOR_ROWS_H

#include "base/arena.h"
#include "base/array.h"

struct text_rows {
    size_t width;          /* values in a row */
    struct arena mem;      /* holds the values */
    ARRAY_OF(const char *) /* the values, row after row; NULL is null */
};

void text_rows_init(struct text_rows *rows, size_t width);
void text_rows_fini(struct text_rows *rows);

/* Each appends one value. The text is copied. A negative number is unknown, and becomes null. */
void text_rows_put_text(struct text_rows *rows, const char *text);
void text_rows_put_bytes(struct text_rows *rows, struct bytes text);
void text_rows_put_number(struct text_rows *rows, int64_t number);

size_t text_rows_count(const struct text_rows *rows);
const char *const *text_rows_at(const struct text_rows *rows, size_t i);
/* The comparison gets two rows, each as `const char *const *`. */
void text_rows_sort(struct text_rows *rows, int (*compare)(const void *a, const void *b));
/* Compares the first two columns: a time, and usually a node. */
int text_rows_by_time(const void *a, const void *b);

void text_rows_encode(const struct text_rows *rows, struct buf *out);
/* Appends encoded rows. Surplus columns of a later release are dropped, and missing ones are null.
 * Returns false, and appends nothing, if the bytes are malformed. */
bool text_rows_decode(struct bytes in, struct text_rows *rows);

/* Returns the wall clock as a timestamp. It works while the node's clock error is unbounded. */
int64_t wall_clock_us(void);

#endif
