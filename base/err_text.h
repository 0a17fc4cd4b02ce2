/*
 * err_text.h - the whole texts of an error, where they are longer than struct err has room for.
 *
 * Errors are copied by value and live on the stack, so they hold only the beginning of a long text.
 * The thread that raised the error keeps the whole text among its most recent ones. Where that is
 * gone, as on another thread or node, the beginning stands for it. Thread: any.
 */
#ifndef MRD_BASE_ERR_TEXT_H
#define MRD_BASE_ERR_TEXT_H

#include <stddef.h>

#include "base/status.h"

enum { ERR_TEXT_MAX = 1 << 20 }; /* bytes of one text; a longer one ends in "..." */

/* struct err has no room for the name of a data type, so only its thread knows that part. */
enum err_part {
    ERR_MESSAGE,
    ERR_DETAIL,
    ERR_HINT,
    ERR_CONTEXT,
    ERR_DATATYPE,
    ERR_SCHEMA,
    ERR_TABLE,
    ERR_COLUMN,
    ERR_CONSTRAINT
};

/* Replaces one text of the error. No argument may point into that part of `err`. */
void err_put_text(struct err *err, enum err_part part, const char *fmt, ...) MRD_PRINTF(3, 4);
void err_put_textv(struct err *err, enum err_part part, const char *fmt, va_list ap)
    MRD_PRINTF(3, 0);

/* Returns the whole text. Unless the error is pinned, use it before this thread raises others. */
const char *err_text(const struct err *err, enum err_part part);

/* Keeps the texts that the error has now, however many others are raised. Calls nest. */
void err_pin(const struct err *err);
void err_unpin(const struct err *err);
/* Returns the length of all texts that this thread has pinned. */
size_t err_pinned_bytes(void);

/* Frees this thread's texts that are not pinned. */
void err_forget_texts(void);

#endif
