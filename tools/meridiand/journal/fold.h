/*
 * fold.h - combines rows of a history table by the rules of its columns.
 *
 * Folding folded rows gives the same as folding the original ones, so each node folds its own and
 * the asking node folds their answers. Thread: the owner's.
 */
#ifndef MRD_TOOLS_MERIDIAND_JOURNAL_FOLD_H
#define MRD_TOOLS_MERIDIAND_JOURNAL_FOLD_H

#include "sql/sysviews/history_tables.h"
#include "tools/meridiand/monitor/rows.h"

struct fold;

/* Once the rows take bytes_max, rows with new keys are dropped. */
struct fold *fold_new(const struct history_table *table, int64_t step_us, size_t bytes_max);
void fold_free(struct fold *f);

void fold_add(struct fold *f, const char *const *row);
size_t fold_bytes(const struct fold *f);
bool fold_has_dropped(const struct fold *f);

/* Appends the rows, in the order in which their keys first came. */
void fold_rows(const struct fold *f, struct text_rows *out);

#endif
