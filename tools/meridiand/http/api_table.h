/*
 * api_table.h - the JSON form of a result: {"node", "time", "columns", "rows", "warnings"}.
 *
 * 64-bit integers are strings, because JavaScript would round them. Timestamps are RFC 3339 in UTC.
 * Thread: the owner's.
 */
#ifndef MRD_TOOLS_MERIDIAND_HTTP_API_TABLE_H
#define MRD_TOOLS_MERIDIAND_HTTP_API_TABLE_H

#include "sql/bind/bind.h"

struct api_table;

struct api_table *api_table_new(node_id node);
void api_table_free(struct api_table *t);

void api_table_add_column(struct api_table *t, const char *name, enum sql_type type);
void api_table_add_datums(struct api_table *t, const struct datum *row, size_t n,
                          const struct func_env *env);
/* Adds a row of struct text_rows that has the columns of `shape`. */
void api_table_add_texts(struct api_table *t, const struct virtual_table *shape,
                         const char *const *row);
void api_table_add_warning(struct api_table *t, const char *text);

void api_table_print(const struct api_table *t, struct buf *out);
/* Prints {"error": {"sqlstate", "message", "hint"}}. */
void api_table_print_error(const struct err *err, struct buf *out);

#endif
