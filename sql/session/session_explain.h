/*
 * session_explain.h - EXPLAIN: plans a statement, may run it, and returns the plan as rows.
 */
#ifndef MRD_SQL_SESSION_SESSION_EXPLAIN_H
#define MRD_SQL_SESSION_SESSION_EXPLAIN_H

#include "sql/session/session_int.h"

enum status session_explain(struct session *s, const struct explain_stmt *t,
                            const struct row_out *out, struct err *err) MRD_CHECKED;
enum status session_explain_columns(struct session *s, const struct explain_stmt *t,
                                    struct arena *mem, struct column_desc **out, size_t *out_n,
                                    struct err *err) MRD_CHECKED;

#endif
