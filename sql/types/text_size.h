/*
 * text_size.h - the size of a value's text in a dump, which can far exceed its stored size.
 *
 * Each array or row around a value doubles its quotes and backslashes, and COPY doubles them once
 * more. Each level is also a copy of the text while it is written or read, so other characters
 * count once for each level. Names can change after a value is stored, so a label or a reg* value
 * counts as the longest name. Pure functions; no threads.
 */
#ifndef MRD_SQL_TYPES_TEXT_SIZE_H
#define MRD_SQL_TYPES_TEXT_SIZE_H

#include "sql/types/datum.h"

enum {
    ROW_TEXT_MAX = 160 * 1024 * 1024, /* of a row that is written; more is 54000 */
    ROW_TEXT_SLACK = 16 * 1024 * 1024 /* for the defaults of columns that are added later */
};

/* Returns an upper bound of the size. It looks only into row values, which use `scratch`. */
uint64_t text_size_bound(const struct datum *v, struct arena *scratch);
/* Adds the size to *io_size, and stops early beyond `limit`. 53200. */
enum status text_size_add(const struct datum *v, uint64_t limit, uint64_t *io_size,
                          struct err *err) MRD_CHECKED;

#endif
