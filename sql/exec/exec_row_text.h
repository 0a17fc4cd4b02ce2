/*
 * exec_row_text.h - refuses a row whose text a dump could not write or load. Thread: the writer's.
 */
#ifndef MRD_SQL_EXEC_EXEC_ROW_TEXT_H
#define MRD_SQL_EXEC_EXEC_ROW_TEXT_H

#include "sql/exec/exec_write.h"

/* 54000 if the text of the row exceeds ROW_TEXT_MAX. `stored_len` counts its key and its value.
 * A row that may exceed a limit and does so marks its table (sql/catalog/oversized.h). */
enum status write_check_row_text(const struct write_env *w, const struct datum *row,
                                 size_t stored_len, struct err *err) MRD_CHECKED;

#endif
