/*
 * ddl_entry_sorter.h - sorts the entries of an index by key, in bounded memory.
 *
 * Thread: one at a time.
 */
#ifndef MRD_SQL_DDL_ENTRY_SORTER_H
#define MRD_SQL_DDL_ENTRY_SORTER_H

#include "sql/catalog/catalog.h"

struct index_entry {
    struct bytes key, value;
};

/* Encoded entries, in the order in which they were added. Zeroed memory is empty. */
struct entry_list {
    struct buf bytes;
    size_t n;
};

/* Adds the entries of a row that the index takes. `key` is the row's row_key(). 54000 */
enum status entry_list_add_row(struct entry_list *l, const struct table *t, const struct index *ix,
                               struct bytes key, const struct datum *row, struct arena *mem,
                               struct err *err) MRD_CHECKED;
/* Takes the first entry off a reader of a list's bytes. False at the end. */
bool entry_list_next(struct rd *r, struct index_entry *out);
void entry_list_reset(struct entry_list *l);

struct entry_sorter;

/* Entries beyond `memory` bytes go to a temporary file in spill_dir, unless that is NULL. */
struct entry_sorter *entry_sorter_new(size_t memory, const char *spill_dir, const bool *cancel);
void entry_sorter_free(struct entry_sorter *s); /* NULL is fine */

/* After an error of these three calls the sorter can only be freed. 53100, 53200, 57014, 58030 */
enum status entry_sorter_add(struct entry_sorter *s, const struct entry_list *l,
                             struct err *err) MRD_CHECKED;
enum status entry_sorter_finish(struct entry_sorter *s, struct err *err) MRD_CHECKED;
/* Appends the next entries to `out`, until that has n_max of them or bytes_max, or none is left. */
enum status entry_sorter_take(struct entry_sorter *s, size_t n_max, size_t bytes_max,
                              struct entry_list *out, struct err *err) MRD_CHECKED;
/* Returns whether it has no directory, and so many entries more might exhaust its memory. */
bool entry_sorter_is_full(const struct entry_sorter *s, size_t n_more);

#endif
