/*
 * copy_int.h - what the files of sql/copy share.
 */
#ifndef MRD_SQL_COPY_INT_H
#define MRD_SQL_COPY_INT_H

#include "sql/copy/copy.h"

enum { COPY_SIGNATURE_LEN = 11 };
extern const uint8_t copy_signature[COPY_SIGNATURE_LEN];

#define COPY_BYTE_ORDER_MARK "\xef\xbb\xbf"

/* copy_diagnose.c: skips a UTF-8 byte order mark. Refuses UTF-16 (22021), and a mark that
 * contradicts the specified encoding (22P04). */
enum status copy_take_byte_order_mark(struct copy_reader *r, struct err *err) MRD_CHECKED;

/* 22P04 */
enum status copy_bad(struct err *err, const char *what);
/* The byte `i` further on than the row's beginning, -1 behind the last one. Asks the source if it has to. */
enum status copy_peek(struct copy_reader *r, size_t i, int *out, struct err *err) MRD_CHECKED;
/* Has r->at + len bytes, unless the source has no more. */
enum status copy_fill(struct copy_reader *r, size_t len, struct err *err) MRD_CHECKED;
/* The next field's place; of those beyond `n` only their number counts. */
struct copy_field *copy_next_field(struct copy_reader *r, size_t n);

/* copy_lines.c: r->text is the next line, *out_next where the one behind it begins, counted from r->at. ST_NOTFOUND: the end. */
enum status copy_find_line(struct copy_reader *r, size_t *out_next, struct err *err) MRD_CHECKED;
/* copy_split.c: r->text as fields. */
enum status copy_split_text(struct copy_reader *r, size_t n, struct err *err) MRD_CHECKED;
enum status copy_split_csv(struct copy_reader *r, size_t n, struct err *err) MRD_CHECKED;

#endif
