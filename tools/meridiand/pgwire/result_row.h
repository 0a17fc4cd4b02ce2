/*
 * result_row.h - writes the rows of a result to a connection, within the statement's memory budget.
 * Thread: the connection's.
 */
#ifndef MRD_TOOLS_MERIDIAND_RESULT_ROW_H
#define MRD_TOOLS_MERIDIAND_RESULT_ROW_H

#include "sql/types/datum.h"

/* The function for sql_sink.row; `arg` is the connection. */
bool conn_sink_row(void *arg, const struct datum *values, size_t n);

#endif
